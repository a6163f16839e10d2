//! The option `--trust-keys` tells the guard that the server honours idempotency keys. If a call has no result, the
//! guard can then answer a retry by sending that call again. This file records such a *resend* in the journal.
//!
//! For example, call 7 is `set_light(on)` with the key "a". Its client times out, and requests `set_light(on)` again
//! with the key "b". The guard resends call 7 with "a", so the server does the work only once.
//!
//! The server's success may be a mere replay of its first response. The caller has already decided whether the retry
//! may have that success, and says so with a [`ResultSharing`]:
//!
//! | Since call 7 | Sharing | The retry gets |
//! |---|---|---|
//! | Nothing has happened | `Allowed` | The success |
//! | `set_light(off)` has run, so the light may be off | `Denied` | Normally a warning that it may repeat call 7 |
//!
//! A retry that itself brings the key "a" is asking for call 7's result, and so is always `Allowed`.
//!
//! The journal stores each result. Later requests can get it too, unless it is marked as *outdated*.

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, ResultSharing};
use crate::guard::record::{ReplayLimit, State};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Resends a call that is still `Running`, or that has ended with an `Unknown` outcome.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        let mut record = earlier.record.clone();
        record.is_resent = true;
        // The client has asked again without having an outcome, so assume that it has given up on its first request.
        record.client_may_have_given_up = true;

        let may_mislead_later_requests = sharing == ResultSharing::Denied || self.is_old_and_ended(earlier);
        if may_mislead_later_requests {
            record.mark_result_outdated();
        }

        // The record tracks both sides: this request now waits for a reply, and this guard waits for the server.
        record.begin_request(self.settings.client.process, self.request.client_deadline);
        record.begin_send(self.settings.client.process);

        // This send may take effect and undo other calls, so all their results become outdated.
        self.journal.mark_results_outdated_except(Some(record.id))?;

        self.journal.save(&record)?;
        // The call is running again, so an old response such as "timed out" must not pass for that of this send.
        self.journal.set_response(record.id, None)?;

        // The binding links the request to the call whose response it now waits for.
        let binding = CallBinding::new(&record, RequestRole::Sender, sharing);
        Ok(AdmissionStep::Send { binding, arguments: self.journal.payload(record.id)?.arguments, key: record.key })
    }

    /// Whether the call has ended, and is past its *replay period*, the 10 minutes after its start.
    ///
    /// For example, if the guard resends yesterday's `backup`, the server may replay yesterday's result. A later
    /// request for today's backup must not get that result. A call that is still running has no old result,
    /// however long ago it started.
    fn is_old_and_ended(&self, earlier: &EarlierCall) -> bool {
        let is_replay_period_over = matches!(earlier.record.replay_limit, ReplayLimit::Until(end) if end <= self.now);
        let has_ended = earlier.current_state == State::Unknown;
        has_ended && is_replay_period_over
    }
}
