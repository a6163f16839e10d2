//! Long and short descriptions of a contract.

use super::{Contract, InProgress, Keys, Mismatch, ReadPath, Recorded, Repeat, Stores, Unfinished};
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
        let mut say = |full: &str, short: &str| clauses.push(if brief { short } else { full }.to_owned());
        match self.keys {
            Keys::Ignored => say(
                "idempotency keys are ignored: every request is a new charge",
                "idempotency keys are ignored, so every request is a new charge",
            ),
            Keys::Refused => say(
                "a request with an idempotency key is refused: every other request is a new charge",
                "a request with an idempotency key is refused; any other is a new charge",
            ),
            Keys::Stored | Keys::Required => self.say_keys(&mut say),
        }
        if self.processing > SimDuration::ZERO {
            let takes = format!("a charge takes {}", self.processing.human());
            say(&format!("{takes} to make"), &takes);
        }
        match (self.reads.path, self.reads.lag) {
            (ReadPath::Works, SimDuration::ZERO) => {}
            (ReadPath::Works, lag) => {
                let sees = format!("lookups lag {} behind the ledger", lag.human());
                say(&sees, &sees);
            }
            (ReadPath::Fails, _) => say("lookups get an error", "lookups fail"),
            (ReadPath::None, _) => say("there is no way to look a charge up", "there are no lookups"),
        }
        clauses.retain(|clause| !clause.is_empty());
        clauses
    }

    fn say_keys(&self, say: &mut impl FnMut(&str, &str)) {
        let required = self.keys == Keys::Required;
        if required {
            say("", "a key is required");
        }
        let (again, gets) = match self.repeat {
            Repeat::Replay => ("replays the first response", "is replayed"),
            Repeat::Conflict => ("gets a conflict", "is a conflict"),
        };
        match self.mismatch {
            Mismatch::Refuse => say(
                &format!(
                    "a known idempotency key with the same arguments {again}; with different arguments it is refused"
                ),
                &format!("a known idempotency key {gets}, or refused if arguments differ"),
            ),
            Mismatch::Answer => say(
                &format!("a known idempotency key {again}, whatever its arguments"),
                &format!("a known idempotency key {gets}, whatever its arguments"),
            ),
        }
        say(if required { "a request without a key is refused" } else { "no key, or a new one, is a new charge" }, "");
        match self.retention.limit().map(|kept| format!("keys are kept for {}", kept.human())) {
            None => say("", "keys never expire"),
            Some(kept) => say(&kept, &kept),
        }
        if self.stores == Stores::Everything {
            say("server errors are stored and replayed", "errors are stored too");
        }
        let before = "the key is recorded before the charge";
        let after = "the key is recorded after the charge";
        match (self.recorded, self.unfinished) {
            (Recorded::WithEffect, _) => {}
            (Recorded::Before, Unfinished::InProgress) => say(before, before),
            (Recorded::Before, Unfinished::Success) => say(
                "the key is recorded before the charge, and replayed as a success even without one",
                "a key is recorded before the charge, and counts as a success even without it",
            ),
            (Recorded::After, _) => say(after, after),
        }
        let (full, short) = match self.in_progress {
            InProgress::Conflict => ("gets a conflict", ""),
            InProgress::Wait => ("waits for it", "a concurrent retry waits"),
            InProgress::BothRun => ("runs concurrently", "a concurrent retry runs too"),
        };
        let runs = self.processing > SimDuration::ZERO;
        say(&if runs { format!("a retry of a request in progress {full}") } else { String::new() }, short);
        if let Some(locked) = self.lock.limit().map(SimDuration::human) {
            say(
                &format!("a request in progress locks its key for {locked}, after which a retry runs"),
                &format!("a request in progress locks its key for {locked}"),
            );
        }
    }
}
