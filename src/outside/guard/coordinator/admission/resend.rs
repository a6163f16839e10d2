//! The option `--trust-keys` tells the guard that the server honours idempotency keys. If a call has no result, the
//! guard can then answer a retry by sending that call again. This file records such a *resend* in the journal.
//!
//! For example, call 7 is `set_light(on)` with the key "a". Its client times out, and requests `set_light(on)` with the
//! key "b". The guard sends call 7's arguments with "a", so the server does the work only once.

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, ResultSharing};
use crate::guard::record::{ReplayLimit, State};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Resends a call that is still `Running`, or whose outcome is `Unknown`.
    ///
    /// `sharing` alone decides whether the server's success goes to this request. It is `Denied` if, for example,
    /// `set_light(off)` came in between, as the server may replay its first success with the light still off. The
    /// request then normally gets a warning instead.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        let mut record = earlier.record.clone();
        record.is_resent = true;
        // The client has asked again without having an outcome, so assume that it has given up on its first request.
        record.client_may_have_given_up = true;

        // Later requests are normally not answered with a result that is marked as outdated.
        if sharing == ResultSharing::Denied || self.is_too_old_for_later_requests(earlier) {
            record.mark_result_outdated();
        }

        record.begin_request(self.settings.client.process, self.request.client_deadline);
        record.begin_send(self.settings.client.process);

        // This send may take effect and undo other calls, so all their results become outdated.
        self.journal.mark_results_outdated_except(Some(record.id))?;

        self.journal.save(&record)?;
        self.journal.set_response(record.id, None)?;
        let binding = CallBinding::new(&record, RequestRole::Sender, sharing);
        Ok(AdmissionStep::Send { binding, arguments: self.journal.payload(record.id)?.arguments, key: record.key })
    }

    /// A call's result normally answers retries only for 10 minutes from its start, or while the call is running. A
    /// resend makes an ended call run again, but must not make its result count as recent.
    ///
    /// For example, yesterday's `backup` ended as `Unknown`. This request brings yesterday's key, and so may have
    /// yesterday's result. But a request for today's backup, which arrives during the resend, must not get it.
    fn is_too_old_for_later_requests(&self, earlier: &EarlierCall) -> bool {
        let is_replay_period_over = matches!(earlier.record.replay_limit, ReplayLimit::Until(end) if end <= self.now);
        earlier.current_state == State::Unknown && is_replay_period_over
    }
}
