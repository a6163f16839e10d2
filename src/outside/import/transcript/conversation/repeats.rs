//! Revises the outcome of a write if the agent sent the same call again, which suggests that it saw no success.
//!
//! | First result | Alone, it counts as | If the repeat | It becomes |
//! |---|---|---|---|
//! | "Error: something went wrong" | `Failed`, with no effect | follows no edit or other change | `AmbiguousError` |
//! | "Error: template not found" | `Declined`, with no effect | succeeds with no change in between | `AmbiguousError` |
//! | The work is still running | a success | succeeds in the same turn | `TimedOut` |
//! | `{}` from `create_ticket` | a success | succeeds in the same turn | `Unconfirmed` |
//!
//! Each revised outcome means that the first call may have taken effect, so the repeat is a possible duplicate.
//!
//! A *turn* starts whenever the user speaks, and a *step* is a position in the conversation.

use std::collections::HashMap;

use serde_json::Value;

use super::{Conversation, Write};
use crate::evidence::Fingerprint;
use crate::import::access::{self, Access};
use crate::import::failure::Receipt;
use crate::import::task::{End, Outcome};

impl Conversation {
    pub(super) fn revise_outcomes(&self, writes: &mut [Write]) {
        self.revise_repeated_errors(writes);
        self.revise_calls_that_later_succeed(writes);
    }

    /// Makes an ordinary error ambiguous, if the same call is made twice with no change in between.
    fn revise_repeated_errors(&self, writes: &mut [Write]) {
        let mut latest: HashMap<Fingerprint, usize> = HashMap::new();
        for later in 0..writes.len() {
            let payload = writes[later].call.payload_ignoring_caller_ids().map(|payload| payload.stable);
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

    fn revise_calls_that_later_succeed(&self, writes: &mut [Write]) {
        // For each distinct call, the index of its nearest success after `index`.
        let mut next_success: HashMap<Fingerprint, usize> = HashMap::new();
        for index in (0..writes.len()).rev() {
            let write = &writes[index];
            // The hash is equal for the same call, whatever its idempotency key.
            let identity = Fingerprint::of((&write.operation, write.call.stable_payload()));
            let repeat = next_success.get(&identity).map(|repeat| &writes[*repeat]);
            let revised = repeat.and_then(|repeat| self.revised_outcome(write, repeat));
            if write.call.succeeded() {
                next_success.insert(identity, index);
            }
            if let Some(outcome) = revised {
                writes[index].revise(outcome);
            }
        }
    }

    /// How a call ended, given that the same call later succeeded. `None` if that changes nothing.
    fn revised_outcome(&self, write: &Write, repeat: &Write) -> Option<Outcome> {
        match write.call.outcome()? {
            // If the same call succeeds although nothing changed, its arguments were not the reason for the error.
            Outcome::Declined if self.is_direct_repeat(write, repeat) => Some(Outcome::AmbiguousError),
            outcome if outcome.is_success() && !write.is_explained_by_results(repeat) => {
                self.revised_success(write, repeat)
            }
            _ => None,
        }
    }

    /// Revises a result that has no error. Its `receipt` says how far that result confirms the work.
    fn revised_success(&self, write: &Write, repeat: &Write) -> Option<Outcome> {
        // In a later turn, the user may have asked for another.
        let is_same_turn = repeat.turn == write.turn;
        // A command may succeed silently, but a tool says what it has created.
        let should_report_result = write.access == Access::Create && !write.is_command();
        match write.receipt {
            Receipt::Running if is_same_turn => Some(Outcome::TimedOut),
            Receipt::Empty if is_same_turn && should_report_result => Some(Outcome::Unconfirmed),
            // A result that confirms nothing is suspect if the repeat gets a different one, such as "Done".
            Receipt::Empty | Receipt::Unclear(_) if self.is_direct_repeat(write, repeat) => {
                if write.has_unusual_result_for_success(repeat) { Some(Outcome::Unconfirmed) } else { None }
            }
            _ => None,
        }
    }

    /// Whether the agent did nothing that explains why the repeat ended differently.
    fn is_direct_repeat(&self, write: &Write, repeat: &Write) -> bool {
        // A command such as `gh auth login` can make the repeat succeed, although it is not recognised as a write.
        let follows_command = write.is_command() && has_step_between(&self.command_steps, write, repeat);
        !follows_command && !self.has_change_between(write, repeat)
    }

    /// Whether another write, an edit or code on the same server succeeded between the two calls.
    fn has_change_between(&self, write: &Write, repeat: &Write) -> bool {
        // Code on a tool's own server may change what the tool works on, as `browser_evaluate` does for
        // `browser_click`.
        let server = Fingerprint::of(access::server_name(&write.operation));
        let follows_code = !write.is_command()
            && self.command_success_steps.get(&server).is_some_and(|steps| has_step_between(steps, write, repeat));
        follows_code || has_step_between(&self.change_steps, write, repeat)
    }
}

/// Whether any of the sorted `steps` is after the end of `write` and before the start of `repeat`.
fn has_step_between(steps: &[u64], write: &Write, repeat: &Write) -> bool {
    let ended_at = write.call.ended_at().unwrap_or(write.call.sent_at);
    let first_after_write = steps.partition_point(|step| *step <= ended_at);
    steps.get(first_after_write).is_some_and(|step| *step < repeat.call.sent_at)
}

impl Write {
    fn revise(&mut self, outcome: Outcome) {
        self.call.end = self.call.end.map(|end| End { outcome, ..end });
        self.call.response = None;
    }

    /// Whether this success and its successful repeat can be taken at face value.
    fn is_explained_by_results(&self, repeat: &Self) -> bool {
        // If both results have an id, the ids show that there is one object, or that two were created.
        if let (Some(first), Some(second)) = (&self.call.response, &repeat.call.response)
            && let Some(is_same_object) = first.same_object(second)
            && (is_same_object || self.access == Access::Create)
        {
            return true;
        }
        // An agent polls a tool such as `deployment_status` on purpose.
        access::reports_status(&self.operation)
    }

    /// Whether the repeat shows that a success of this tool normally looks different from this write's result.
    fn has_unusual_result_for_success(&self, repeat: &Self) -> bool {
        if repeat.receipt == Receipt::Confirmed {
            return true;
        }
        if repeat.receipt == self.receipt || repeat.turn != self.turn {
            return false;
        }

        // The two results differ, and the repeat's is not a confirmation either.
        if self.is_command() {
            // A different command line may simply print something else.
            self.receipt == Receipt::Empty || self.command_line() == repeat.command_line()
        } else {
            // A tool such as `browser_click` describes whatever it leads to, so its results differ anyway.
            access::is_named_write(&self.operation)
        }
    }

    fn command_line(&self) -> Option<Value> {
        let mut input = self.call.arguments.as_ref()?.to_map();
        input.remove("command").or_else(|| input.remove("cmd"))
    }
}
