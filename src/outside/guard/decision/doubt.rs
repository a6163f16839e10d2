//! Was the client left without the outcome of an earlier call? Such a client is *in doubt*, so its new request may be a
//! retry, even if the model has reworded the arguments.
//!
//! For example, a client asks for an email at 0 s, and times out at 60 s. It is in doubt from then on, even if the
//! guard knows that the email went out. The doubt ends when the client reads "sent".

use super::{DecisionInput, EarlierCall, RelationToEarlierCall};
use crate::guard::record::State;

impl DecisionInput<'_> {
    /// Whether the client was in doubt about `earlier` when it made the new request.
    pub(super) fn is_client_in_doubt(&self, earlier: &EarlierCall, relation: RelationToEarlierCall) -> bool {
        let record = &earlier.record;
        // Nobody knows the outcome. Even a call that a person has stopped may have taken effect first.
        if matches!(earlier.current_state, State::Unknown | State::Stopped) {
            return true;
        }

        // A vague reply, such as "Error executing tool send", may hide a timeout, so reading it does not end the doubt.
        if earlier.current_state.may_hide_timeout() {
            // A repeat of the same arguments may be a retry however late it comes.
            if relation.is_repeat() {
                return true;
            }
            // Other arguments count as a possible retry only in the *warning period*, the 10 minutes after the client
            // got the reply. If it never got the reply, no period has started (`None`), and the doubt remains.
            return record.warning_period_ends_at.is_none_or(|end| self.new_request.arrived_at < end);
        }

        if self.client_saw_result_before_request(record) {
            return false;
        }
        // The client made the new request without having the result, and may have timed out.
        if record.client_may_have_given_up {
            return true;
        }

        // Without a timeout, the earlier request should have got its result by now, or still be waiting. If neither is
        // true, that request was lost, as when a guard crashes.
        !record.has_client_seen_result() && !self.is_earlier_request_waiting(earlier)
    }
}
