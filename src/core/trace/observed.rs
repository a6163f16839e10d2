//! The limits of the evidence for a run that was observed rather than simulated.

use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};

use super::Trace;
use super::event::MessageId;
use crate::model::Text;
use crate::model::by_name::is_default;

/// The source of an observed run that has not named one.
const DEFAULT_SOURCE: &str = "a record";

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
    #[serde(rename = "promiseKnown", default = "known", skip_serializing_if = "is_known")]
    pub contract_known: bool,
    /// How many of the run's tasks are known to have had no effect.
    #[serde(default, skip_serializing_if = "is_default")]
    pub tasks_missing: usize,
    /// The messages of which only the sending or only the arrival was observed, in sending order.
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
            contract_known: true,
            tasks_missing: 0,
            unseen: Vec::new(),
            notes: Vec::new(),
        }
    }
}

impl Trace {
    /// The limits of the evidence for an observed run. `None` for a simulated run.
    pub fn observed(&self) -> Option<&Observed> {
        self.observed.as_deref()
    }

    /// Marks the run as observed, replacing any earlier description.
    pub fn observe(&mut self, observed: Observed) {
        self.observed = Some(Arc::new(observed));
        // The cached timeline depends on what was observed, so discard it.
        self.timeline = OnceLock::new();
    }

    /// Edits the description of an observed run, creating it if needed.
    pub fn amend(&mut self, change: impl FnOnce(&mut Observed)) {
        let mut observed = self.observed().cloned().unwrap_or_else(|| Observed::whole(Text::new(DEFAULT_SOURCE)));
        change(&mut observed);
        self.observe(observed);
    }

    /// Whether the whole ledger is known. Always true for a simulated run.
    pub fn knows_ledger(&self) -> bool {
        self.observed().is_none_or(|observed| observed.ledger_known)
    }

    /// Whether the run's source can capture a report. [`Trace::misses_report`] says whether the run lacks one.
    ///
    /// Both are true if a log records reports, but the client crashed before it made one.
    pub fn knows_report(&self) -> bool {
        self.observed().is_none_or(|observed| observed.report_known)
    }

    /// Whether the service's contract is known.
    pub fn knows_contract(&self) -> bool {
        self.observed().is_none_or(|observed| observed.contract_known)
    }

    /// The scenario's [warnings](crate::model::Scenario::warnings). Empty if the service's contract is unknown, because
    /// the scenario's settings are then guesses.
    pub fn warnings(&self) -> Vec<String> {
        if self.knows_contract() { self.spec.warnings() } else { Vec::new() }
    }

    /// Whether this is an observed run without a report, either because the client made none or because none was
    /// captured. The outcome of such a run cannot be judged.
    pub fn misses_report(&self) -> bool {
        self.observed().is_some() && self.tally().report().is_none()
    }

    /// Whether only the sending or only the arrival of a message was observed.
    pub fn is_unseen(&self, id: MessageId) -> bool {
        self.observed().is_some_and(|observed| observed.unseen.binary_search(&id).is_ok())
    }
}

const fn known() -> bool {
    true
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_known(known: &bool) -> bool {
    *known
}
