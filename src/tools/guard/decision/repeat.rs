//! Decides on a *repeat*: a new request for the same operation as an earlier call, from the same working directory.
//!
//! For example, call 7 is `create(a)`. Its client times out, and requests `create(a)` again. Instead of running the
//! tool twice, the guard tries to *share* call 7's result: to give it to the repeat as well.
//!
//! Sharing is not always allowed. If `delete(a)` came in between, call 7's "created" is no longer true. The guard then
//! still finds out how call 7 ends, so that it can tell the model in a warning.

use super::sharing::may_share_result;
use super::{Decision, DecisionInput, EarlierCall, ResultSharing};
use crate::guard::record::{Record, State};

impl DecisionInput<'_> {
    /// Returns `None` if `earlier` neither answers nor forbids the repeat. The repeat may then still need a warning.
    pub(super) fn decide_repeat(&self, earlier: &EarlierCall) -> Option<Decision> {
        let record = &earlier.record;
        let may_share = may_share_result(self.new_request, &self.client, earlier);
        let is_unknown = earlier.current_state == State::Unknown;
        let is_abandoned = earlier.current_state == State::Running && !earlier.is_awaited_by_client;

        // Call 7 has left its client without a result. Ask the server again, if a key makes that safe.
        if (is_unknown || is_abandoned) && self.can_resend_under_key(record) {
            // A repeat often comes with a new key. A client that reuses call 7's key is asking for call 7's result, so
            // it may have that result even after `delete(a)`.
            let has_same_key = self.new_request.key == record.key;
            return Some(Decision::Resend(record.id, ResultSharing::allowed_if(may_share || has_same_key)));
        }

        // No result is expected any more. Refuse the repeat until a person has checked whether `a` was created.
        let is_response_overdue = is_abandoned && self.new_request.arrived_at >= record.response_overdue_at;
        if is_unknown || is_response_overdue {
            return Some(Decision::RefuseUntilResolved(record.id));
        }

        // A call with other environment variables may be for another account, so its result is of no use to the repeat.
        if self.is_from_other_environment(record) {
            return None;
        }

        // The result is still to come. The repeat *joins* call 7: it is not sent, and waits for that call's end.
        let is_copy = self.is_copy_of(earlier);
        if earlier.current_state == State::Running {
            let sharing = ResultSharing::allowed_if(may_share);
            let is_first_request_waiting = self.is_earlier_request_waiting(earlier) && !earlier.has_lost_its_request;
            return Some(if is_copy || (is_first_request_waiting && !may_share) {
                Decision::JoinAsCopy(record.id, sharing)
            } else {
                Decision::Join(record.id, sharing)
            });
        }

        // The success belongs to the first request. If it is being delivered right now, that delivery may yet fail.
        if is_copy && earlier.current_state.may_be_success() {
            let is_being_delivered = earlier.is_awaited_by_client && earlier.current_state != State::BackgroundTask;
            return is_being_delivered.then_some(Decision::Wait);
        }

        if may_share { self.decide_replay(earlier) } else { None }
    }

    /// With `--trust-keys`, the user says that the server honours idempotency keys. But other environment variables may
    /// mean another account, in which the key is new.
    fn can_resend_under_key(&self, earlier: &Record) -> bool {
        let both_have_keys = earlier.key.is_some() && self.new_request.key.is_some();
        self.safety.trust_keys && both_have_keys && !self.is_from_other_environment(earlier)
    }

    /// Decides whether to *replay* the stored response of `earlier`, given that sharing is allowed.
    fn decide_replay(&self, earlier: &EarlierCall) -> Option<Decision> {
        let record = &earlier.record;
        if earlier.current_state == State::BackgroundTask {
            // The call has started a background job. The stored response is the job's ID, which the client can poll.
            return Some(Decision::Replay(record.id));
        }

        // For example, a stopped call has no result. A rejection is not replayed either, as its repeat is safe to send.
        if !earlier.current_state.has_replayable_result() {
            return None;
        }

        // A client that has read "created", and asks again, wants a second write. The exception is `--identity`, with
        // which the user says that each operation may run only once.
        let means_new_write = self.client_saw_result_before_request(record) && !self.new_request.may_run_only_once();
        if means_new_write {
            return None;
        }
        if self.is_earlier_request_waiting(earlier) {
            // "Created" is being delivered to the first request right now. The journal does not yet show whether the
            // client read it before asking again, so decide once the delivery is recorded.
            return Some(Decision::Wait);
        }
        Some(Decision::Replay(record.id))
    }
}
