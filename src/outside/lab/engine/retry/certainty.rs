//! Decides how sure it is that a request is a defective retry, and not a correct request for another task.
//!
//! Suppose that the order `{"item": "book", "note": "gift"}` has failed, and the next request lacks the note:
//!
//! | The next request | The client's number of tasks | Certainty |
//! |---|---|---|
//! | `{"item": "lamp"}` | Any | `Possible` |
//! | `{"item": "book"}` | Several | `Likely` |
//! | `{"item": "book"}` | Unknown | `AlmostCertain` |
//! | `{"item": "book"}` | One | `Certain` |
//! | `{"item": "book"}`, with a new key | Any | `Possible` |
//! | An empty body | Any | `Certain` |
//! | An empty body, with a new key | Several | `AlmostCertain` |
//! | Anything, with the failed order's idempotency key | Any | `Certain` |
//!
//! These rules are heuristics. `attempts::suspicions` decides when each level fails the run.

use super::defect::{DefectDetail, DefectKind};
use super::request::{Pairing, TaskCount};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::lab::engine) enum Certainty {
    Possible,
    Likely,
    AlmostCertain,
    Certain,
}

/// How a later request differs from the failed one.
pub(super) struct Clues<'a> {
    /// How their paths and idempotency keys compare.
    pub pairing: Pairing,
    pub defect: &'a DefectDetail,
    /// Whether a value that can tell tasks apart has changed, such as the item.
    pub has_other_values: bool,
    pub has_lost_whole_body: bool,
}

impl Clues<'_> {
    pub(super) fn certainty(&self, tasks: TaskCount) -> Certainty {
        if self.pairing.is_same_task() {
            return Certainty::Certain;
        }
        if self.has_other_values {
            return Certainty::Possible;
        }

        // A new key suggests another task, which may need fewer fields or headers. It does not explain cut content.
        let has_new_key = self.pairing == Pairing::NewKeyOnSamePath;
        let is_empty_or_cut_short = self.defect.kind() == DefectKind::Content;
        if has_new_key && !is_empty_or_cut_short {
            return Certainty::Possible;
        }

        // Without a new key, nothing suggests another task. An empty or garbled body, or a dropped key or header, is
        // then taken for a mistake in a retry.
        let looks_accidental = self.has_lost_whole_body || !self.defect.may_be_intended();
        if looks_accidental && !has_new_key {
            return Certainty::Certain;
        }

        // The request itself leaves the question open, so ask whether the client has another task that it could be.
        match tasks {
            TaskCount::One => Certainty::Certain,
            // Nothing shows that a second task exists.
            TaskCount::Unknown => Certainty::AlmostCertain,
            // A second task exists, but would hardly have an empty body.
            TaskCount::Several if self.has_lost_whole_body => Certainty::AlmostCertain,
            TaskCount::Several => Certainty::Likely,
        }
    }
}
