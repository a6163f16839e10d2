//! Decides whether an earlier call is a reason to *withhold* a new request: to answer it with a warning instead of
//! sending it. The guard asks this only if it cannot answer the request with that call's result.
//!
//! Suppose that call 7 emails "Hello" to Ada. A retry is either a *repeat* of "Hello", or a rewording such as "Hi":
//!
//! - If the client has timed out, the outcome is *in doubt*. Both "Hello" and "Hi" are withheld.
//! - If it has just read "disk full", the email may still have gone out. Only "Hello" is withheld.
//! - If it has read "sent", nothing is withheld.
//!
//! One warning is normally enough, and the client's next try is sent. [`WithheldUntil`] lists the longer blocks. For
//! example, with `--strict`, a person must first check whether a call in doubt took effect.

use super::{DecisionInput, EarlierCall, RelationToEarlierCall};
use crate::guard::record::{CallId, Record, State};

/// A reason to withhold the new request: it may be a retry of `earlier_call`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct WithholdReason {
    pub(in crate::guard) earlier_call: CallId,
    pub(in crate::guard) relation: RelationToEarlierCall,
    pub(in crate::guard) withheld_until: WithheldUntil,
}

/// The event after which a withheld request is sent, if the client repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum WithheldUntil {
    /// The client has had one warning.
    ClientWarnedOnce,
    /// The client has had a second warning, because the first came after its timeout and may never have been read.
    /// This file never returns this variant. It is chosen later, when the guard builds the warning.
    ClientWarnedTwice,
    /// The earlier call has ended.
    EarlierCallEnds,
    /// A person has *resolved* the earlier call, by saying whether it took effect.
    ResolvedByPerson,
    /// The request is never sent. The operation may run only once, and a person has confirmed that it did.
    Forever,
}

impl DecisionInput<'_> {
    pub(super) fn reason_to_withhold(&self, earlier: &EarlierCall) -> Option<WithholdReason> {
        if !earlier.current_state.may_have_effect() {
            return None;
        }
        // A request is normally related to a call if it has the same arguments or the same working directory. So "Hi"
        // from another directory is unrelated.
        let relation = self.relation(earlier)?;
        let withheld_until = self.withheld_until(earlier, relation)?;
        Some(WithholdReason { earlier_call: earlier.record.id, relation, withheld_until })
    }

    /// What must happen before the new request is sent, if anything. The strictest rule comes first.
    fn withheld_until(&self, earlier: &EarlierCall, relation: RelationToEarlierCall) -> Option<WithheldUntil> {
        let record = &earlier.record;
        let has_person_confirmed_effect = earlier.current_state == State::Applied;

        // With `--identity`, the user has said that each operation may run only once. A repeat is then sent only if a
        // person finds that the earlier call had no effect.
        if relation.is_repeat() && self.new_request.may_run_only_once() {
            return Some(if has_person_confirmed_effect {
                WithheldUntil::Forever
            } else {
                WithheldUntil::ResolvedByPerson
            });
        }

        // With `--strict`, a warning is not enough: a person must check a call whose outcome is in doubt.
        let is_in_doubt = self.is_outcome_in_doubt(earlier, relation);
        if self.safety.is_strict && is_in_doubt && !has_person_confirmed_effect {
            return Some(WithheldUntil::ResolvedByPerson);
        }

        // "Hello" is requested again, while the server is still sending the first "Hello".
        if relation.is_repeat_in_same_directory() && earlier.is_server_still_working(self.new_request.arrived_at) {
            return Some(WithheldUntil::EarlierCallEnds);
        }

        let needs_warning = if relation.is_repeat_in_same_directory() {
            is_in_doubt || self.is_suspicious_repeat(record)
        } else {
            // A request with other arguments, or from another directory, is less likely to be a retry.
            is_in_doubt
        };
        if !needs_warning {
            return None;
        }

        // One warning is enough, if the client had it before making this request. A repeat needs a warning that
        // answered a repeat: a warning in reply to "Hi" does not let a second "Hello" through.
        let was_warned = record.was_client_warned(self.client, relation.is_repeat(), self.new_request.arrived_at);
        if was_warned { None } else { Some(WithheldUntil::ClientWarnedOnce) }
    }

    /// Whether the client was left without the outcome of `earlier`, as after a timeout, and so may be retrying it.
    fn is_outcome_in_doubt(&self, earlier: &EarlierCall, relation: RelationToEarlierCall) -> bool {
        let record = &earlier.record;
        // A call that a person has ended with the client's Stop button may have taken effect first.
        if matches!(earlier.current_state, State::Unknown | State::Stopped) {
            return true;
        }

        // A vague reply, such as "Error executing tool send", may hide a timeout, so reading it does not end the doubt.
        if earlier.current_state.may_hide_timeout() {
            // A repeat may be a retry however late it comes.
            if relation.is_repeat() {
                return true;
            }
            // A rewording is suspected until the end of the warning period, 10 minutes after the client got the reply.
            // If the client never got the reply, the end is `None`, and the doubt remains.
            return record.warning_period_ends_at.is_none_or(|end| self.new_request.arrived_at < end);
        }

        if let Some(seen_at) = record.client_saw_result_at {
            // The client has the result now. But it may have given up, and made the new request, before the result
            // came.
            let was_requested_before_result = self.new_request.arrived_at < seen_at;
            return record.client_may_have_given_up && was_requested_before_result;
        }

        // The client has no result yet. That is normal while its earlier request still waits. But the client may have
        // timed out, or its request may have been lost when a guard crashed.
        record.client_may_have_given_up || !self.is_earlier_request_waiting(earlier)
    }

    /// Whether a repeat may be a retry, although the earlier call's outcome is not in doubt.
    fn is_suspicious_repeat(&self, earlier: &Record) -> bool {
        if self.client_saw_result_before_request(earlier) {
            // In the warning period after an error such as "disk full", the client is probably retrying. A timely
            // "sent" starts no such period, because a client that asks again then wants a second email.
            return self.is_in_warning_period(earlier);
        }
        // The repeat came before the client had the first result, so it may be an early retry. But if the two calls
        // were made with different environment variables, the guard assumes two clients, each of which wants its own
        // write.
        !self.is_from_other_environment(earlier)
    }
}
