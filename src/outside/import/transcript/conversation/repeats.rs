//! Revises the outcome of a call by what the agent did next. A repeat of the same call shows that it saw no success.
//!
//! For example, "Error: something went wrong" usually counts as no effect. If the agent then sends the same call,
//! having changed nothing, the error becomes ambiguous. A *receipt* says how far a result without an error confirms the
//! work.

use std::collections::HashMap;

use serde_json::Value;

use super::{Conversation, Write};
use crate::evidence::Fingerprint;
use crate::import::access::{self, Access};
use crate::import::failure::Receipt;
use crate::import::task::{End, Outcome};

impl Conversation {
    pub(super) fn revise_outcomes(&self, writes: &mut [Write]) {
        self.suspect_repeated_errors(writes);

        let mut next_success: HashMap<Fingerprint, usize> = HashMap::new();
        for index in (0..writes.len()).rev() {
            let write = &writes[index];
            let identity = write.identity();
            let repeat = next_success.get(&identity).map(|repeat| &writes[*repeat]);
            let revised = repeat.and_then(|repeat| self.outcome_before_success(write, repeat));
            if write.call.succeeded() {
                next_success.insert(identity, index);
            }
            if let Some(outcome) = revised {
                writes[index].revise(outcome);
            }
        }
    }

    /// An ordinary error is suspect if the same call is made twice with no successful write in between.
    fn suspect_repeated_errors(&self, writes: &mut [Write]) {
        let mut latest: HashMap<Fingerprint, usize> = HashMap::new();
        for later in 0..writes.len() {
            let payload = writes[later].call.payload_with_any_ids().map(|payload| payload.stable);
            let request = Fingerprint::of((&writes[later].operation, payload));
            let Some(earlier) = latest.insert(request, later) else { continue };
            if self.has_change_between(&writes[earlier], &writes[later]) {
                continue;
            }
            for index in [earlier, later] {
                if writes[index].call.outcome() == Some(Outcome::Failed) {
                    writes[index].revise(Outcome::AmbiguousError);
                }
            }
        }
    }

    /// How a call ended, given that the same call later succeeded. `None` if that changes nothing.
    fn outcome_before_success(&self, write: &Write, repeat: &Write) -> Option<Outcome> {
        match write.call.outcome()? {
            // Nothing changed, so the arguments were not the reason for the refusal.
            Outcome::Declined => self.is_direct_repeat(write, repeat).then_some(Outcome::AmbiguousError),
            outcome if outcome.is_success() && !write.is_explained_by_results(repeat) => {
                self.outcome_without_error(write, repeat)
            }
            _ => None,
        }
    }

    fn outcome_without_error(&self, write: &Write, repeat: &Write) -> Option<Outcome> {
        // In a later turn, the user may have asked for another.
        let is_same_turn = repeat.turn == write.turn;
        match write.receipt {
            Receipt::Running if is_same_turn => Some(Outcome::TimedOut),
            // A command may succeed silently, but a tool says what it has created.
            Receipt::Empty if is_same_turn && write.access == Access::Create && write.command.is_none() => {
                Some(Outcome::Unconfirmed)
            }
            Receipt::Empty | Receipt::Unclear(_) if self.is_direct_repeat(write, repeat) => {
                write.was_answered_better(repeat).then_some(Outcome::Unconfirmed)
            }
            _ => None,
        }
    }

    /// Whether the agent did nothing that explains why the repeat ended differently.
    fn is_direct_repeat(&self, write: &Write, repeat: &Write) -> bool {
        // A command such as `gh auth login` meets a condition, although it is not recognised as a write.
        let follows_command = write.command.is_some() && has_step_between(&self.command_steps, write, repeat);
        !follows_command && !self.has_change_between(write, repeat)
    }

    /// Code that runs on a tool's own server may change what the tool works on, as a script does in a browser.
    fn has_change_between(&self, write: &Write, repeat: &Write) -> bool {
        let server = Fingerprint::of(access::server_name(&write.operation));
        let follows_code = write.command.is_none()
            && self.server_command_steps.get(&server).is_some_and(|steps| has_step_between(steps, write, repeat));
        follows_code || has_step_between(&self.change_steps, write, repeat)
    }
}

/// `steps` must be sorted.
fn has_step_between(steps: &[u64], write: &Write, repeat: &Write) -> bool {
    let ended_at = write.call.ended_at().unwrap_or(write.call.sent_at);
    steps.get(steps.partition_point(|step| *step <= ended_at)).is_some_and(|step| *step < repeat.call.sent_at)
}

impl Write {
    /// Equal for the same call, whatever its idempotency key.
    fn identity(&self) -> Fingerprint {
        Fingerprint::of((&self.operation, self.call.stable_payload()))
    }

    fn revise(&mut self, outcome: Outcome) {
        self.call.end = self.call.end.map(|end| End { outcome, ..end });
        self.call.response = None;
    }

    /// Whether two successes need no guess: their ids say what happened, or the agent only polled a status.
    fn is_explained_by_results(&self, repeat: &Self) -> bool {
        let responses = self.call.response.as_deref().zip(repeat.call.response.as_deref());
        match responses.and_then(|(own, other)| own.same_object(other)) {
            Some(true) => true,
            Some(false) if self.access == Access::Create => true,
            _ => access::reports_status(&self.operation),
        }
    }

    /// Whether the repeat's result shows that this one's was not the usual answer to a success.
    fn was_answered_better(&self, repeat: &Self) -> bool {
        if repeat.receipt == Receipt::Confirmed {
            return true;
        }
        if repeat.receipt == self.receipt || repeat.turn != self.turn {
            return false;
        }
        match self.command {
            // Another line may simply print something else.
            Some(_) => self.receipt == Receipt::Empty || self.line() == repeat.line(),
            // Some tools, such as a click in a browser, describe whatever they lead to.
            None => access::is_named_write(&self.operation),
        }
    }

    /// The whole command line.
    fn line(&self) -> Option<Value> {
        let mut input = self.call.arguments.as_ref()?.to_map();
        input.remove("command").or_else(|| input.remove("cmd"))
    }
}
