//! Decides on a *repeat*: a new call of the same operation as an earlier one, from the same working directory. The
//! first row that fits applies:
//!
//! | The earlier call | The repeat |
//! |---|---|
//! | has an unknown outcome, or runs with nobody waiting | is *resent* under the first key, with `--trust-keys` only |
//! | has an unknown outcome, or its response is overdue | is *refused* until a person has checked |
//! | is still running | *joins* it, and waits for its end |
//! | has started a background job | gets that job's handle |
//! | has a result that is being delivered right now | *waits* until the delivery is recorded |
//! | has a result that the client has not seen | gets a *replay* of that result |
//!
//! To *share* is to give the earlier call's result to the repeat. That is not always allowed. After `create(a)` and
//! `delete(a)`, the first "created" must not answer another `create(a)`. If sharing is denied, there is no replay. The
//! repeat still joins or resends the call, but then gets a *warning*: an error that says how the earlier call ended.
//!
//! An earlier call with other environment variables may be for another account. Its result is never shared, and only
//! the row about refusal applies to it.

use super::sharing::may_share;
use super::{Case, Decision, EarlierCall, Sharing};
use crate::guard::record::State;

impl Case<'_> {
    /// Decides on a repeat of `earlier`. Returns `None` if `earlier` neither answers nor forbids the repeat, which may
    /// then still need a warning.
    pub(super) fn decide_repeat(&self, earlier: &EarlierCall) -> Option<Decision> {
        let record = &earlier.record;
        let may_share = may_share(self.call, &self.client, earlier);
        let is_from_other_environment = self.is_from_other_environment(record);

        // With `--trust-keys`, the server is trusted to recognise a repeat, so a call without a result is sent again.
        let is_unknown = earlier.state == State::Unknown;
        let is_running_unawaited = earlier.state == State::Running && !earlier.is_awaited;
        let can_resend =
            self.safety.trust_keys && !is_from_other_environment && record.key.is_some() && self.call.key.is_some();
        if can_resend && (is_unknown || is_running_unawaited) {
            // The two calls often have different keys, because the model or the guard makes up a new key each time. If
            // the client has reused the first key, it is asking for the first result, so sharing is always allowed.
            let has_same_key = self.call.key == record.key;
            return Some(Decision::Resend(record.id, Sharing::allowed_if(may_share || has_same_key)));
        }

        // Once a client has given up, the server has until `overdue_at` to respond. After that, joining the call could
        // mean waiting for ever, so its outcome counts as unknown.
        let is_overdue = is_running_unawaited && self.call.arrived_at >= record.overdue_at;
        if is_unknown || is_overdue {
            return Some(Decision::Refuse(record.id));
        }

        if earlier.state == State::Running && !is_from_other_environment {
            return Some(Decision::Join(record.id, Sharing::allowed_if(may_share)));
        }
        if may_share { self.decide_replay(earlier) } else { None }
    }

    /// Decides on a repeat that may share the response of `earlier`. Returns `None` if no replay is called for.
    fn decide_replay(&self, earlier: &EarlierCall) -> Option<Decision> {
        let record = &earlier.record;
        if earlier.state == State::BackgroundTask {
            // The call has started a background job. The stored response is its handle, with which the client can poll.
            return Some(Decision::Replay(record.id));
        }

        // A client that has read a result, such as "email sent", and asks again wants a second write. The exception is
        // `--identity`, with which the user says that each operation may run only once.
        let means_new_write = self.saw_result_before_new_call(record) && !self.call.may_run_only_once();
        if !earlier.state.has_result() || means_new_write {
            return None;
        }
        if self.is_awaited_by_other_request(earlier) {
            // The result is being delivered, so the journal does not yet show whether the client had seen it. Decide
            // again once the delivery is recorded.
            return Some(Decision::Wait);
        }
        Some(Decision::Replay(record.id))
    }

    /// The journal tracks only one waiting request for each call. If the new call has already joined or resent
    /// `earlier`, the waiting request is taken to be the new call itself.
    pub(super) fn is_awaited_by_other_request(&self, earlier: &EarlierCall) -> bool {
        let is_awaited_by_new_call = self.awaited_call == Some(earlier.record.id);
        earlier.is_awaited && !is_awaited_by_new_call
    }
}
