//! Long and short descriptions of a contract.
//!
//! Both are lists of clauses, such as "keys are kept for 20 s; lookups fail". They are built together, so that the two
//! wordings of each fact are side by side.

use super::{Contract, InProgress, KeyRecording, Keys, Mismatch, ReadPath, Repeat, StoredOutcomes, UnfinishedKey};
use crate::model::text::capital;
use crate::model::time::SimDuration;

/// The clauses of both descriptions. A fact may appear in only one of them.
#[derive(Default)]
struct Clauses {
    full: Vec<String>,
    brief: Vec<String>,
}

impl Clauses {
    fn add(&mut self, full: &str, brief: &str) {
        self.add_to_full(full);
        self.add_to_brief(brief);
    }

    fn add_to_both(&mut self, clause: &str) {
        self.add(clause, clause);
    }

    fn add_to_full(&mut self, clause: &str) {
        self.full.push(clause.to_owned());
    }

    fn add_to_brief(&mut self, clause: &str) {
        self.brief.push(clause.to_owned());
    }
}

impl Contract {
    /// The full description, as clauses separated by semicolons.
    pub fn describe(&self) -> String {
        self.clauses().full.join("; ")
    }

    /// One short sentence: key handling, followed by anything unusual.
    pub fn brief(&self) -> String {
        capital(&self.clauses().brief.join("; ")) + "."
    }

    fn clauses(&self) -> Clauses {
        let mut clauses = Clauses::default();
        match self.keys {
            Keys::Ignored => clauses.add(
                "idempotency keys are ignored: every request is a new charge",
                "idempotency keys are ignored, so every request is a new charge",
            ),
            Keys::Refused => clauses.add(
                "a request with an idempotency key is refused: every other request is a new charge",
                "a request with an idempotency key is refused; any other is a new charge",
            ),
            Keys::Stored | Keys::Required => {
                self.add_key_clauses(&mut clauses);
                self.add_storage_clauses(&mut clauses);
                self.add_concurrency_clauses(&mut clauses);
            }
        }

        if self.processing > SimDuration::ZERO {
            let takes = format!("a charge takes {}", self.processing.human());
            clauses.add(&format!("{takes} to make"), &takes);
        }

        match (self.reads.path, self.reads.lag) {
            (ReadPath::Works, SimDuration::ZERO) => {}
            (ReadPath::Works, lag) => {
                clauses.add_to_both(&format!("lookups lag {} behind the ledger", lag.human()));
            }
            (ReadPath::Fails, _) => clauses.add("lookups get an error", "lookups fail"),
            (ReadPath::None, _) => clauses.add("there is no way to look a charge up", "there are no lookups"),
        }
        clauses
    }

    fn add_key_clauses(&self, clauses: &mut Clauses) {
        let required = self.keys == Keys::Required;
        if required {
            clauses.add_to_brief("a key is required");
        }

        let (outcome, brief_outcome) = match self.repeat {
            Repeat::Replay => ("replays the first response", "is replayed"),
            Repeat::Conflict => ("gets a conflict", "is a conflict"),
        };
        match self.mismatch {
            Mismatch::Refuse => clauses.add(
                &format!(
                    "a known idempotency key with the same arguments {outcome}; with different arguments it is refused"
                ),
                &format!("a known idempotency key {brief_outcome}, or refused if arguments differ"),
            ),
            // The service does not compare the arguments.
            Mismatch::Answer => clauses.add(
                &format!("a known idempotency key {outcome}, whatever its arguments"),
                &format!("a known idempotency key {brief_outcome}, whatever its arguments"),
            ),
        }

        clauses.add_to_full(if required {
            "a request without a key is refused"
        } else {
            "no key, or a new one, is a new charge"
        });
    }

    fn add_storage_clauses(&self, clauses: &mut Clauses) {
        match self.retention.limit() {
            None => clauses.add_to_brief("keys never expire"),
            Some(limit) => clauses.add_to_both(&format!("keys are kept for {}", limit.human())),
        }
        if self.stores == StoredOutcomes::Everything {
            clauses.add("server errors are stored and replayed", "errors are stored too");
        }

        match (self.recorded, self.unfinished) {
            (KeyRecording::WithEffect, _) => {}
            (KeyRecording::Before, UnfinishedKey::InProgress) => {
                clauses.add_to_both("the key is recorded before the charge");
            }
            (KeyRecording::Before, UnfinishedKey::Success) => clauses.add(
                "the key is recorded before the charge, and replayed as a success even without one",
                "a key is recorded before the charge, and counts as a success even without it",
            ),
            (KeyRecording::After, _) => clauses.add_to_both("the key is recorded after the charge"),
        }
    }

    /// The full description mentions a concurrent retry only if processing takes time, so that requests can overlap.
    fn add_concurrency_clauses(&self, clauses: &mut Clauses) {
        if self.processing > SimDuration::ZERO {
            let outcome = match self.in_progress {
                InProgress::Conflict => "gets a conflict",
                InProgress::Wait => "waits for it",
                InProgress::BothRun => "runs concurrently",
            };
            clauses.add_to_full(&format!("a retry of a request in progress {outcome}"));
        }
        match self.in_progress {
            InProgress::Conflict => {}
            InProgress::Wait => clauses.add_to_brief("a concurrent retry waits"),
            InProgress::BothRun => clauses.add_to_brief("a concurrent retry runs too"),
        }

        if let Some(locked) = self.lock.limit().map(SimDuration::human) {
            clauses.add(
                &format!("a request in progress locks its key for {locked}, after which a retry runs"),
                &format!("a request in progress locks its key for {locked}"),
            );
        }
    }
}
