//! What a contract promises: in full, and in one sentence that is short enough for a screen.

use super::{Contract, InProgress, Keys, Mismatch, ReadPath, Recorded, Repeat, Stores, Unfinished};
use crate::model::text::capital;
use crate::model::time::Span;

impl Contract {
    /// The promise in plain words.
    pub fn describe(&self) -> String {
        self.clauses(false).join("; ")
    }

    /// The promise in one short sentence: what is done with keys, and what is out of the ordinary besides.
    pub fn brief(&self) -> String {
        capital(&self.clauses(true).join("; ")) + "."
    }

    /// Each part of the promise, in full or in short. Of some only one of the two speaks.
    fn clauses(&self, brief: bool) -> Vec<String> {
        let mut clauses = Vec::new();
        let mut say = |full: &str, short: &str| clauses.push(if brief { short } else { full }.to_owned());
        match self.keys {
            Keys::Ignored => say(
                "keys are ignored: every request is a new charge",
                "keys are ignored, and every request is a new charge",
            ),
            Keys::Refused => say(
                "a request with a key is refused: every other request is a new charge",
                "a request with a key is refused, and every other one is a new charge",
            ),
            Keys::Stored | Keys::Required => self.say_keys(&mut say),
        }
        if self.processing > Span::ZERO {
            let takes = format!("a charge takes {}", self.processing.human());
            say(&format!("{takes} to make"), &takes);
        }
        match (self.reads.path, self.reads.lag) {
            (ReadPath::Works, Span::ZERO) => {}
            (ReadPath::Works, lag) => {
                let sees = format!("a lookup sees what was there {} ago", lag.human());
                say(&sees, &sees);
            }
            (ReadPath::Fails, _) => say("lookups get an error", "lookups fail"),
            (ReadPath::None, _) => say("there is no way to look a charge up", "nothing can be looked up"),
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
            Repeat::Replay => ("gets the first charge again", "gets the first answer"),
            Repeat::Conflict => ("gets a conflict", "gets a conflict"),
        };
        match self.mismatch {
            Mismatch::Refuse => say(
                &format!("a known key with the same arguments {again}; with other arguments it is refused"),
                &format!("a known key {gets}, with other arguments a refusal"),
            ),
            Mismatch::Answer => say(
                &format!("a known key {again}, whatever its arguments"),
                &format!("a known key {gets}, whatever its arguments"),
            ),
        }
        say(if required { "a request without a key is refused" } else { "no key, or a new one, is a new charge" }, "");
        match self.retention.limit().map(|kept| format!("keys are kept for {}", kept.human())) {
            None => say("", "keys never expire"),
            Some(kept) => say(&kept, &kept),
        }
        if self.stores == Stores::Everything {
            say("server errors are stored and answered again", "errors are stored too");
        }
        let before = "the key is recorded before the charge";
        let after = "the key is recorded after the charge";
        match (self.recorded, self.unfinished) {
            (Recorded::WithEffect, _) => {}
            (Recorded::Before, Unfinished::InProgress) => say(before, before),
            (Recorded::Before, Unfinished::Success) => say(
                "the key is recorded before the charge, and answered as success even without one",
                "a key is recorded before the charge, and is a success even without it",
            ),
            (Recorded::After, _) => say(after, after),
        }
        let (full, short) = match self.in_progress {
            InProgress::Conflict => ("gets a conflict", ""),
            InProgress::Wait => ("waits for it", "a repeat of a running request waits"),
            InProgress::BothRun => ("runs beside it", "a repeat of a running request runs too"),
        };
        let runs = self.processing > Span::ZERO;
        say(&if runs { format!("a repeat of a running request {full}") } else { String::new() }, short);
        if let Some(locked) = self.lock.limit().map(Span::human) {
            say(
                &format!("a request in progress keeps its key for {locked}, and then a repeat runs"),
                &format!("a request in progress locks its key for {locked}"),
            );
        }
    }
}
