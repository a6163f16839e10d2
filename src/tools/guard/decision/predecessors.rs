//! The guard has decided to send a request as a new write. Does it inherit anything from an identical earlier call?
//!
//! For example, call 7 is a payment with the idempotency key "a", to which the server replies "Confirm?". The client
//! repeats its request with the answer. That request *continues* call 7, and so is sent with the key "a".

use super::{DecisionInput, EarlierCall};
use crate::guard::record::{CallId, RecordedEnvironment, State};

/// The identical earlier calls from which a new write inherits something. Usually there are none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::guard) struct Predecessors {
    /// A call that has had no effect. It passes on its idempotency key. If the two have the same environment variables,
    /// the new write also reuses the call's record in the journal.
    pub(in crate::guard) continued_call: Option<CallId>,
    /// A call that has recently returned "Still running". It passes on which warnings the client has had, so that a
    /// model that polls is warned only once.
    pub(in crate::guard) previous_poll: Option<CallId>,
    /// Whether the previous call has recently succeeded after a long wait, and the client has had a warning about that.
    pub(in crate::guard) follows_slow_call: bool,
    /// The calls whose records are no longer needed, because a later call causes every warning that they would.
    pub(in crate::guard) superseded_calls: Vec<CallId>,
}

impl DecisionInput<'_> {
    /// `repeated_calls` holds the identical earlier calls in order of preference, which is not always by time.
    pub(super) fn predecessors(&self, repeated_calls: &[&EarlierCall]) -> Predecessors {
        let continued_call = repeated_calls.iter().find(|earlier| self.can_continue(earlier));

        // Only the latest call can be the previous poll, whichever environment variables it had.
        let latest = repeated_calls.iter().max_by_key(|earlier| earlier.record.id);
        let recent = latest.filter(|earlier| self.is_in_warning_period(&earlier.record));
        let previous_poll = recent.filter(|earlier| earlier.current_state == State::RepliedStillRunning);

        Predecessors {
            continued_call: continued_call.map(|earlier| earlier.record.id),
            previous_poll: previous_poll.map(|earlier| earlier.record.id),
            follows_slow_call: recent.is_some_and(|earlier| earlier.record.client_saw_success_late()),
            superseded_calls: latest.map_or_default(|latest| self.superseded_by(latest, repeated_calls)),
        }
    }

    /// If one call fails in the same way again and again, each repeat would otherwise have more records to load.
    fn superseded_by(&self, latest: &EarlierCall, repeated_calls: &[&EarlierCall]) -> Vec<CallId> {
        let has_ended_alike = |earlier: &EarlierCall| {
            let record = &earlier.record;
            earlier.current_state == latest.current_state
                && record.has_client_seen_result() == latest.record.has_client_seen_result()
                && record.directory == latest.record.directory
                && record.has_environment(&self.client.environment)
                && record.identity_digest.is_none()
                && !record.is_unresolved()
                && !earlier.is_awaited_by_client
        };
        // A record without an effect holds a key, and an unseen effect holds a result that the client still lacks.
        let is_unseen_effect = latest.current_state.has_confirmed_effect() && !latest.record.has_client_seen_result();
        if !latest.current_state.may_have_effect() || is_unseen_effect || !has_ended_alike(latest) {
            return Vec::new();
        }
        let older = repeated_calls.iter().filter(|earlier| earlier.record.id != latest.record.id);
        older.filter(|earlier| has_ended_alike(earlier)).map(|earlier| earlier.record.id).collect()
    }

    fn can_continue(&self, earlier: &EarlierCall) -> bool {
        let record = &earlier.record;
        let has_same_environment = record.has_environment(&self.client.environment);
        let has_key = record.key.is_some();
        match earlier.current_state {
            // A person found no effect, but the call may only be late, and then only its key prevents a duplicate.
            // Some clients change an environment variable at each start, so the key is kept in any environment.
            State::NotApplied => has_same_environment || has_key,
            // The server has asked "Confirm?". If the call's environment is unknown, as in the journal of an older
            // release, the call may be this client's own, so its key is kept too.
            State::NeedsInput => {
                has_same_environment || (has_key && record.environment == RecordedEnvironment::Unknown)
            }
            _ => false,
        }
    }
}
