//! A request has failed, and the next request has a *defect*: it lacks or garbles a part of the failed request. Is it a
//! broken retry, or a correct request for another task? This file rates how certain it is to be a retry.
//!
//! In the examples, the failed request is the order `{"item": "book", "note": "gift"}`.
//!
//! These rules are heuristics. `attempts::suspicions` decides when each level fails the run.

use super::defect::DefectKind;
use super::request::{Pairing, TaskCount};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::lab::engine) enum RetryCertainty {
    Possible,
    Likely,
    AlmostCertain,
    Certain,
}

/// How a later request differs from the failed one.
pub(super) struct RetryClues {
    /// How their paths and idempotency keys compare.
    pub pairing: Pairing,
    pub defect: DefectKind,
    /// Whether a value that can tell tasks apart has changed, such as the item.
    pub has_other_values: bool,
    pub has_lost_whole_body: bool,
}

impl RetryClues {
    /// The first matching row applies:
    ///
    /// | The later request | Certainty |
    /// |---|---|
    /// | Names the same task, as by its key | `Certain` |
    /// | Has other values | `Possible` |
    /// | Has a new key, and has lost content | By the number of tasks |
    /// | Has a new key, and any other defect | `Possible` |
    /// | Has lost its whole body, its key or a header, or is garbled | `Certain` |
    /// | Lacks or repeats only some values | By the number of tasks |
    pub(super) fn certainty(&self, task_count: TaskCount) -> RetryCertainty {
        // The request identifies itself as a retry, for example by repeating the failed order's idempotency key.
        if self.pairing.is_same_task() {
            return RetryCertainty::Certain;
        }
        // `{"item": "lamp"}` is probably another order.
        if self.has_other_values {
            return RetryCertainty::Possible;
        }

        // A new idempotency key suggests another order too.
        if self.pairing == Pairing::NewKeyOnSamePath {
            return match self.defect {
                // Content that is empty or cut short, such as half of a file, is suspicious even under a new key.
                DefectKind::LostContent => self.certainty_by_task_count(task_count),
                _ => RetryCertainty::Possible,
            };
        }

        // From here on, neither a value nor a key points to another order. An empty body is then a broken retry.
        if self.has_lost_whole_body {
            return RetryCertainty::Certain;
        }
        match self.defect {
            // A dropped key or header, or a garbled body or path, is hardly intended.
            DefectKind::MissingKey
            | DefectKind::MissingHeader
            | DefectKind::EncodedTwice
            | DefectKind::BodyContradictsHeader
            | DefectKind::RepeatedPathPart => RetryCertainty::Certain,
            // A second order may have no note, a shorter note, fewer query parameters, or the same item twice.
            DefectKind::MissingFields
            | DefectKind::LostContent
            | DefectKind::IncompleteQuery
            | DefectKind::RepeatedValue => self.certainty_by_task_count(task_count),
        }
    }

    /// Rates a request that could be either a retry or a second task, by whether the client has a second task at all.
    const fn certainty_by_task_count(&self, task_count: TaskCount) -> RetryCertainty {
        match task_count {
            TaskCount::One => RetryCertainty::Certain,
            // Nothing shows that a second task exists.
            TaskCount::Unknown => RetryCertainty::AlmostCertain,
            // A second task exists, but would hardly have an empty body, even under a new key.
            TaskCount::Several if self.has_lost_whole_body => RetryCertainty::AlmostCertain,
            TaskCount::Several => RetryCertainty::Likely,
        }
    }
}
