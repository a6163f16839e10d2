//! The limits of the evidence for a run that was observed rather than simulated.

use serde::{Deserialize, Serialize};

use super::event::MessageId;
use crate::model::Text;
use crate::model::by_name::is_default;

/// What is and is not known about an observed run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Observed {
    /// Where it was observed, such as a file's name and format.
    pub source: Text,
    /// Whether the ledger is complete. If not, the run may have had more effects.
    pub ledger_known: bool,
    /// Whether a report from the client would have been observed.
    #[serde(default = "known", skip_serializing_if = "is_known")]
    pub report_known: bool,
    /// Whether the service's idempotency contract is known.
    #[serde(default = "known", skip_serializing_if = "is_known")]
    pub promise_known: bool,
    /// How many of the run's tasks are known to have had no effect.
    #[serde(default, skip_serializing_if = "is_default")]
    pub tasks_missing: usize,
    /// The messages of which only one end was observed, in sending order.
    pub unseen: Vec<MessageId>,
    /// Assumptions and gaps, one sentence each.
    pub notes: Vec<Text>,
}

impl Observed {
    /// A run whose client, service and report were all observed.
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

const fn known() -> bool {
    true
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_known(known: &bool) -> bool {
    *known
}
