//! A run that was not simulated, but seen from outside: what of it is not known.

use serde::{Deserialize, Serialize};

use super::event::MessageId;
use crate::model::Text;
use crate::model::by_name::is_usual;

/// What is to be known of a run that was seen, and what is not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Observed {
    /// Where it was seen: a file's name and its form.
    pub source: Text,
    /// Whether the service's side was seen. Where it was not, nobody knows what stands in the ledger.
    pub ledger_known: bool,
    /// Whether what the client reported was heard, or that it reported nothing.
    #[serde(default = "heard", skip_serializing_if = "is_heard")]
    pub report_known: bool,
    /// Whether it is known what the service promises.
    #[serde(default = "heard", skip_serializing_if = "is_heard")]
    pub promise_known: bool,
    /// How many of several tasks that were asked for are known never to have taken effect.
    #[serde(default, skip_serializing_if = "is_usual")]
    pub tasks_missing: usize,
    /// Messages of which only one end was seen, in sending order.
    pub unseen: Vec<MessageId>,
    /// What could not be known, and what was taken for granted: a sentence each.
    pub notes: Vec<Text>,
}

impl Observed {
    /// A run of which the client, the service and the report were seen.
    pub const fn whole(source: Text) -> Self {
        Self {
            source,
            ledger_known: true,
            report_known: true,
            promise_known: true,
            tasks_missing: 0,
            unseen: Vec::new(),
            notes: Vec::new(),
        }
    }
}

const fn heard() -> bool {
    true
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes it so")]
const fn is_heard(known: &bool) -> bool {
    *known
}
