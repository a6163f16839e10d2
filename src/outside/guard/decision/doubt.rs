//! Decides whether an earlier call is a reason to *withhold* a new one: to answer with a warning instead of sending it.
//!
//! A new call is withheld if it may be a retry. Suppose that call 7 emails "Hello" to Ada. A retry is then either a
//! *repeat*, with the same arguments, or a rewording, such as "Hi":
//!
//! | Call 7's client has got | "Hello" again | "Hi" |
//! |---|---|---|
//! | "sent" | is sent | is sent |
//! | "disk full", although the email may have gone out | is withheld in the warning period | is sent |
//! | a vague "Error executing tool" | is withheld | is withheld in the warning period |
//! | nothing, and has timed out | is withheld, unless call 7's result can answer it | is withheld |
//!
//! The *warning period* is the 10 minutes after the error has reached the client. In the last two rows, the client does
//! not know what happened, so the outcome is *in doubt*.
//!
//! The warning describes call 7. If the model then tries again, its call is normally sent.
//!
//! All guards of a user share one journal, so call 7 may also come from a client in another working directory.
//!
//! A [`DecisionInput`] is the new call with its client and options.

use super::{DecisionInput, EarlierCall, RelationToEarlierCall};
use crate::guard::record::{CallId, Record, State};

/// A reason to withhold the new call: it may be a retry of `new_request`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct WithholdReason {
    pub(in crate::guard) earlier_call: CallId,
    pub(in crate::guard) relation: RelationToEarlierCall,
    pub(in crate::guard) withheld_until: WithheldUntil,
}

/// The event after which a withheld call is sent, if the client repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum WithheldUntil {
    /// The client has had one warning.
    ClientWarnedOnce,
    /// The client has had a second warning, because the first came after its timeout and may never have been read.
    /// `Admission::warn` puts this in place of `ClientWarnedOnce` if the client has already timed out.
    ClientWarnedTwice,
    /// The earlier call has ended.
    EarlierCallEnds,
    /// A person has *resolved* the earlier call, by saying whether it took effect.
    ResolvedByPerson,
    /// The call is never sent. The operation may run only once, and a person has confirmed that it did.
    Forever,
}

impl DecisionInput<'_> {
    pub(super) fn reason_to_withhold(&self, earlier: &EarlierCall) -> Option<WithholdReason> {
        if !earlier.current_state.may_have_effect() {
            return None;
        }
        // Some calls are unrelated, such as one with other arguments from another directory.
        let relation = self.relation(earlier)?;
        let withheld_until = self.withheld_until(earlier, relation)?;
        Some(WithholdReason { earlier_call: earlier.record.id, relation, withheld_until })
    }

    /// What must happen before the new call is sent, if anything. The strictest rule comes first.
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
            // A call with other arguments, or from another directory, is less likely to be a retry.
            is_in_doubt
        };
        // A client is warned only once. But a warning in reply to "Hi" does not count for a repeat of "Hello".
        if needs_warning && !record.was_client_warned(self.client, relation.is_repeat(), self.new_request.arrived_at) {
            return Some(WithheldUntil::ClientWarnedOnce);
        }
        None
    }

    /// Whether the client was left without the outcome of `earlier`, as after a timeout, and so may be retrying it.
    fn is_outcome_in_doubt(&self, earlier: &EarlierCall, relation: RelationToEarlierCall) -> bool {
        let record = &earlier.record;
        // A call that a person has stopped may have taken effect first.
        if matches!(earlier.current_state, State::Unknown | State::Stopped) {
            return true;
        }

        // A vague reply, such as "Error executing tool send", may hide a timeout, so reading it does not end the doubt.
        // "Hello" may be a retry however late it comes. "Hi" is suspected only until the warning period is over.
        if earlier.current_state.may_hide_timeout() {
            let is_warning_period_over =
                record.warning_period_ends_at.is_some_and(|until| until <= self.new_request.arrived_at);
            return relation.is_repeat() || !is_warning_period_over;
        }

        if let Some(seen_at) = record.client_saw_result_at {
            // The client has the result now. But it may have given up, and made the new call, before the result came.
            return record.client_may_have_given_up && self.new_request.arrived_at < seen_at;
        }

        // The client has no result yet. That is normal while its first request still waits. But the client may have
        // timed out, or its request may have been lost when a guard crashed.
        record.client_may_have_given_up || !self.is_other_request_waiting(earlier)
    }

    /// Whether a repeat may be a retry, although the earlier call's outcome is not in doubt.
    fn is_suspicious_repeat(&self, earlier: &Record) -> bool {
        if self.client_saw_result_before_request(earlier) {
            // After "sent", the client wants a second email. Soon after "disk full", it is probably retrying.
            return self.is_in_warning_period(earlier);
        }
        // The repeat came before the client had the first result, so it may be an early retry. But if the two calls
        // were made with different environment variables, the guard assumes two clients, each of which wants its own
        // write.
        !self.is_from_other_environment(earlier)
    }
}
