//! Revises the outcome of a call by what the identical call did later.

use std::collections::HashMap;

use serde_json::Value;

use super::{Conversation, Write};
use crate::evidence::Fingerprint;
use crate::import::access::{self, Access};
use crate::import::failure::Receipt;
use crate::import::task::{End, Outcome};

impl Conversation {
    /// Makes a call ambiguous if a repeat contradicts its worded refusal, or follows a result that confirmed nothing.
    pub(super) fn revise_outcomes(&self, writes: &mut [Write]) {
        let effective = writes.iter().filter(|write| !write.is_refused()).map(|write| write.call.sent_at);
        let mut changes: Vec<u64> = effective.collect();
        changes.sort_unstable();
        let mut next_success: HashMap<Fingerprint, usize> = HashMap::new();
        for index in (0..writes.len()).rev() {
            let write = &writes[index];
            let Some(end) = write.call.end else { continue };
            let identity = Fingerprint::of((&write.operation, write.call.stable_payload()));
            let repeat = next_success.get(&identity).map(|repeat| &writes[*repeat]);
            let repeat = repeat.filter(|repeat| repeat.number != write.number);
            let is_direct = repeat.is_some_and(|repeat| !self.has_change_between(write, repeat, &changes));
            if end.outcome.is_success() {
                next_success.insert(identity, index);
                if let Some(outcome) = repeat.and_then(|repeat| write.outcome_before(repeat, is_direct)) {
                    writes[index].call.end = Some(End { outcome, ..end });
                    writes[index].call.response = None;
                }
            } else if end.outcome == Outcome::Declined {
                let outcome = if is_direct { Outcome::SERVER_ERROR } else { Outcome::REJECTED };
                writes[index].call.end = Some(End { outcome, ..end });
            }
        }
    }

    /// Whether the agent did something that explains why the repeat ended differently. `changes` are the steps of writes.
    fn has_change_between(&self, write: &Write, repeat: &Write, changes: &[u64]) -> bool {
        let ended_at = write.call.ended_at().unwrap_or(write.call.sent_at);
        let has_between = |steps: &[u64]| {
            steps.get(steps.partition_point(|step| *step <= ended_at)).is_some_and(|step| *step < repeat.call.sent_at)
        };
        // A command such as `gh auth login` meets a condition, although it is not recognised as a write.
        has_between(changes)
            || has_between(&self.idempotent_steps)
            || (write.command.is_some() && has_between(&self.command_steps))
    }
}

impl Write {
    fn is_refused(&self) -> bool {
        self.call.outcome().is_some_and(|outcome| !outcome.is_success() && !outcome.is_ambiguous())
    }

    /// The whole command line.
    fn line(&self) -> Option<Value> {
        let mut input = self.call.arguments.as_ref()?.to_map();
        input.remove("command").or_else(|| input.remove("cmd"))
    }

    /// How a call without an error ended, given that the agent repeated it. `None` if it still counts as a success.
    fn outcome_before(&self, repeat: &Self, is_direct: bool) -> Option<Outcome> {
        let responses = self.call.response.as_deref().zip(repeat.call.response.as_deref());
        let is_same_object = responses.and_then(|(own, other)| own.same_object(other));
        let creates = self.access == Access::Create;
        // Two ids say more than the status, and a status changes while it is polled.
        if is_same_object.is_some_and(|is_same| is_same || creates) || access::reports_status(&self.operation) {
            return None;
        }
        // In a later turn, the user may have asked for another.
        let is_same_turn = repeat.turn == self.turn;
        let is_usual = self.receipt == repeat.receipt;
        match self.receipt {
            Receipt::Running if is_same_turn => Some(Outcome::TimedOut),
            Receipt::Empty if is_same_turn && creates && self.command.is_none() => Some(Outcome::SERVER_ERROR),
            Receipt::Empty | Receipt::Unclear(_) if is_direct && !is_usual => {
                // Some tools, such as a click in a browser, describe whatever they lead to.
                let is_known_write = match self.command {
                    // Another line may simply print something else.
                    Some(_) => self.receipt == Receipt::Empty || self.line() == repeat.line(),
                    None => access::is_named_write(&self.operation),
                };
                let is_retry = repeat.receipt == Receipt::Confirmed || (is_same_turn && is_known_write);
                is_retry.then_some(Outcome::SERVER_ERROR)
            }
            _ => None,
        }
    }
}
