//! The guard has decided to send a request as a new write. Does it inherit anything from an identical earlier call? It
//! does in only two cases:
//!
//! - The earlier call had no effect, as when the server has asked "Confirm?". The new request *continues* it, and
//!   inherits its idempotency key, if any, and normally its record in the journal.
//! - The earlier call returned "Still running", and the model soon asks again. The new request inherits the record of
//!   its warnings, so that a model that polls is warned only once.

use super::{Decision, DecisionInput, EarlierCall};
use crate::guard::record::{CallId, RecordedEnvironment, State};

/// The identical earlier calls from which a new write inherits something. Usually there are none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::guard) struct Predecessors {
    /// The call that had no effect.
    pub(in crate::guard) continued_call: Option<CallId>,
    /// The call that returned "Still running".
    pub(in crate::guard) previous_poll: Option<CallId>,
}

impl DecisionInput<'_> {
    /// `same_operation` holds the earlier calls that the request repeats, latest first. Calls that were made with other
    /// *environment* variables may be another account's, and come after all the rest.
    pub(super) fn decide_new_write(&self, same_operation: &[&EarlierCall]) -> Decision {
        let continued_call = same_operation.iter().find(|earlier| self.continues_call(earlier));
        let latest = same_operation.iter().max_by_key(|earlier| earlier.record.id);
        let previous_poll = latest.filter(|earlier| {
            earlier.current_state == State::RepliedStillRunning && self.is_in_warning_period(&earlier.record)
        });
        Decision::SendAsNewWrite(Predecessors {
            continued_call: continued_call.map(|earlier| earlier.record.id),
            previous_poll: previous_poll.map(|earlier| earlier.record.id),
        })
    }

    fn continues_call(&self, earlier: &EarlierCall) -> bool {
        let record = &earlier.record;
        let has_same_environment = record.has_environment(&self.client.environment);
        let has_key = record.key.is_some();
        match earlier.current_state {
            // A person found no effect, but the request may only be late, and then only its key prevents a duplicate.
            // Some clients change an environment variable at each start, so the key is kept in any environment.
            State::NotApplied => has_same_environment || has_key,
            // Older releases stored no environment. Such a call may be this client's own, so its key is kept too.
            State::NeedsInput => {
                has_same_environment || (has_key && record.environment == RecordedEnvironment::MatchesNoClient)
            }
            _ => false,
        }
    }
}
