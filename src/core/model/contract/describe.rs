//! Long and short descriptions of a contract.

use super::{Contract, InProgress, KeyRecording, Keys, Mismatch, ReadPath, Repeat, StoredOutcomes, UnfinishedKey};
use crate::model::text::capital;
use crate::model::time::SimDuration;

impl Contract {
    /// The full description, as clauses separated by semicolons.
    pub fn describe(&self) -> String {
        self.clauses(false).join("; ")
    }

    /// One short sentence: key handling, followed by anything unusual.
    pub fn brief(&self) -> String {
        capital(&self.clauses(true).join("; ")) + "."
    }

    /// The clauses of the long or short description. An empty string omits a clause from that version.
    fn clauses(&self, brief: bool) -> Vec<String> {
        let mut clauses = Vec::new();
        let mut add = |full: &str, short: &str| clauses.push(if brief { short } else { full }.to_owned());
        match self.keys {
            Keys::Ignored => add(
                "idempotency keys are ignored: every request is a new charge",
                "idempotency keys are ignored, so every request is a new charge",
            ),
            Keys::Refused => add(
                "a request with an idempotency key is refused: every other request is a new charge",
                "a request with an idempotency key is refused; any other is a new charge",
            ),
            Keys::Stored | Keys::Required => self.add_key_clauses(&mut add),
        }
        if self.processing > SimDuration::ZERO {
            let takes = format!("a charge takes {}", self.processing.human());
            add(&format!("{takes} to make"), &takes);
        }
        match (self.reads.path, self.reads.lag) {
            (ReadPath::Works, SimDuration::ZERO) => {}
            (ReadPath::Works, lag) => {
                let sees = format!("lookups lag {} behind the ledger", lag.human());
                add(&sees, &sees);
            }
            (ReadPath::Fails, _) => add("lookups get an error", "lookups fail"),
            (ReadPath::None, _) => add("there is no way to look a charge up", "there are no lookups"),
        }
        clauses.retain(|clause| !clause.is_empty());
        clauses
    }

    fn add_key_clauses(&self, add: &mut impl FnMut(&str, &str)) {
        let required = self.keys == Keys::Required;
        if required {
            add("", "a key is required");
        }
        let (again, gets) = match self.repeat {
            Repeat::Replay => ("replays the first response", "is replayed"),
            Repeat::Conflict => ("gets a conflict", "is a conflict"),
        };
        match self.mismatch {
            Mismatch::Refuse => add(
                &format!(
                    "a known idempotency key with the same arguments {again}; with different arguments it is refused"
                ),
                &format!("a known idempotency key {gets}, or refused if arguments differ"),
            ),
            Mismatch::Answer => add(
                &format!("a known idempotency key {again}, whatever its arguments"),
                &format!("a known idempotency key {gets}, whatever its arguments"),
            ),
        }
        add(if required { "a request without a key is refused" } else { "no key, or a new one, is a new charge" }, "");
        match self.retention.limit().map(|kept| format!("keys are kept for {}", kept.human())) {
            None => add("", "keys never expire"),
            Some(kept) => add(&kept, &kept),
        }
        if self.stores == StoredOutcomes::Everything {
            add("server errors are stored and replayed", "errors are stored too");
        }
        let before = "the key is recorded before the charge";
        let after = "the key is recorded after the charge";
        match (self.recorded, self.unfinished) {
            (KeyRecording::WithEffect, _) => {}
            (KeyRecording::Before, UnfinishedKey::InProgress) => add(before, before),
            (KeyRecording::Before, UnfinishedKey::Success) => add(
                "the key is recorded before the charge, and replayed as a success even without one",
                "a key is recorded before the charge, and counts as a success even without it",
            ),
            (KeyRecording::After, _) => add(after, after),
        }
        let (full, short) = match self.in_progress {
            InProgress::Conflict => ("gets a conflict", ""),
            InProgress::Wait => ("waits for it", "a concurrent retry waits"),
            InProgress::BothRun => ("runs concurrently", "a concurrent retry runs too"),
        };
        let runs = self.processing > SimDuration::ZERO;
        add(&if runs { format!("a retry of a request in progress {full}") } else { String::new() }, short);
        if let Some(locked) = self.lock.limit().map(SimDuration::human) {
            add(
                &format!("a request in progress locks its key for {locked}, after which a retry runs"),
                &format!("a request in progress locks its key for {locked}"),
            );
        }
    }
}
