//! A request has failed, and the next request has a *defect*: it lacks or garbles a part of the failed request. Is it a
//! broken retry, or a correct request for another task? This file rates how certain it is to be a retry.
//!
//! The rules are heuristics. In their examples, the failed request is the order `{"item": "book", "note": "gift"}`.

use super::defect::DefectKind;
use super::pairing::Pairing;
use super::request::TaskCount;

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
    pub has_changed_identifying_value: bool,
    /// Whether the body has become blank, such as `{}`. This is the extreme case of lost content.
    pub has_lost_whole_body: bool,
}

impl RetryClues {
    /// `task_count` is the number of tasks that the client intends, according to `--expect` or a run without a fault.
    pub(super) fn certainty(&self, task_count: TaskCount) -> RetryCertainty {
        // The request identifies itself as a retry, for example by repeating the failed order's idempotency key.
        if self.pairing.is_same_task() {
            return RetryCertainty::Certain;
        }
        // `{"item": "lamp"}` is probably another order.
        if self.has_changed_identifying_value {
            return RetryCertainty::Possible;
        }

        // A new idempotency key suggests another order too. But *lost content* is suspicious even then: a body or a
        // value that is empty or cut short, as in `{"item": "book", "note": ""}`.
        if self.pairing == Pairing::NewKeyOnSamePath {
            return match self.defect {
                DefectKind::LostContent => self.certainty_by_task_count(task_count),
                _ => RetryCertainty::Possible,
            };
        }

        // From here on, neither a value nor a key points to another order. An empty body is then a broken retry.
        if self.has_lost_whole_body {
            return RetryCertainty::Certain;
        }
        match self.defect {
            // A correct request for another order has no reason to drop a key or header, or garble its body or path.
            DefectKind::MissingKey
            | DefectKind::MissingHeader
            | DefectKind::EncodedTwice
            | DefectKind::BodyContradictsHeader
            | DefectKind::RepeatedPathPart => RetryCertainty::Certain,
            // These may be intended. A second order for a book may have no note, an empty note, fewer query
            // parameters, or the same item twice.
            DefectKind::MissingFields
            | DefectKind::LostContent
            | DefectKind::IncompleteQuery
            | DefectKind::RepeatedValue
            | DefectKind::ChangedPayment => self.certainty_by_task_count(task_count),
        }
    }

    /// Rates a request that could be either a retry or a second task, by whether the client has a second task at all.
    const fn certainty_by_task_count(&self, task_count: TaskCount) -> RetryCertainty {
        match task_count {
            TaskCount::One => RetryCertainty::Certain,
            // Nothing shows that a second task exists.
            TaskCount::Unknown => RetryCertainty::AlmostCertain,
            // A second task exists, but its request is unlikely to have an empty body, even under a new key.
            TaskCount::Several if self.has_lost_whole_body => RetryCertainty::AlmostCertain,
            TaskCount::Several => RetryCertainty::Likely,
        }
    }
}
