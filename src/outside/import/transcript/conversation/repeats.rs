//! Revises the outcome of a call by what the identical call did later.

use std::collections::HashMap;

use super::{Conversation, Write};
use crate::evidence::Fingerprint;
use crate::import::access::Access;
use crate::import::failure::Unconfirmed;
use crate::import::task::{End, Outcome};

impl Conversation {
    /// Makes a call ambiguous if a repeat contradicts its worded refusal, or follows a result that confirmed nothing.
    pub(super) fn revise_outcomes(&self, writes: &mut [Write]) {
        let effective = writes.iter().filter(|write| !write.is_refused()).map(|write| write.call.sent_at);
        let mut changes: Vec<u64> = effective.chain(self.idempotent_steps.iter().copied()).collect();
        changes.sort_unstable();
        let mut next_success: HashMap<Fingerprint, usize> = HashMap::new();
        for index in (0..writes.len()).rev() {
            let write = &writes[index];
            let identity = Fingerprint::of((&write.operation, write.call.stable_payload()));
            let repeat = next_success.get(&identity).map(|repeat| &writes[*repeat]);
            if write.call.succeeded() {
                let previous = repeat.filter(|repeat| repeat.number != write.number);
                let end = previous.map_or(write.call.end, |repeat| write.end_before(repeat));
                let call = &mut writes[index].call;
                if end != call.end {
                    call.end = end;
                    call.response = None;
                }
                next_success.insert(identity, index);
            } else if let Some(End { at, outcome: Outcome::Declined }) = write.call.end {
                let is_contradicted = repeat.is_some_and(|repeat| {
                    let has_between = |steps: &[u64]| {
                        steps
                            .get(steps.partition_point(|step| *step <= at))
                            .is_some_and(|step| *step < repeat.call.sent_at)
                    };
                    // A command such as `gh auth login` meets a condition, although it is not recognised as a write.
                    !(has_between(&changes) || (write.command.is_some() && has_between(&self.command_steps)))
                });
                let outcome = if is_contradicted { Outcome::SERVER_ERROR } else { Outcome::REJECTED };
                writes[index].call.end = Some(End { at, outcome });
            }
        }
    }
}

impl Write {
    fn is_refused(&self) -> bool {
        self.call.outcome().is_some_and(|outcome| !outcome.is_success() && !outcome.is_ambiguous())
    }

    /// How a call without an error ended, given that the agent repeated it.
    fn end_before(&self, repeat: &Self) -> Option<End> {
        let responses = self.call.response.as_deref().zip(repeat.call.response.as_deref());
        let is_same_object = responses.and_then(|(own, other)| own.same_object(other));
        let creates = self.access == Access::Create;
        // The user may have asked again, and two ids say more than the status.
        if repeat.turn != self.turn || is_same_object.is_some_and(|is_same| is_same || creates) {
            return self.call.end;
        }
        match self.unconfirmed {
            Some(Unconfirmed::Running) => self.call.end.map(|end| End { outcome: Outcome::TimedOut, ..end }),
            Some(Unconfirmed::Empty) if creates => None,
            _ => self.call.end,
        }
    }
}
