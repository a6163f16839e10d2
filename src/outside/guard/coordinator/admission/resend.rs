//! The option `--trust-keys` tells the guard that the server honours idempotency keys. If a call has no result, the
//! guard can then safely send it again to learn its outcome. This file records such a *resend* in the journal.
//!
//! For example, call 7 is `set_light(on)` with the key "a". Its client times out, and requests `set_light(on)` again
//! with the key "b". The guard resends call 7 with "a". The server either does the work now, or replays its first
//! response. Either way, a success settles call 7, and no person has to check it.
//!
//! Whether the retry also gets that success is a separate decision, which arrives here as a [`ResultSharing`]:
//!
//! - `Allowed` is the usual case, and the retry gets the success.
//! - `Denied` means that the success could mislead. If `set_light(off)` has run since call 7, the light may be off. The
//!   guard then uses the outcome in a warning: "Call 7 has succeeded. Ask again if you want another write."
//!
//! The journal also stores the result for later retries. Marking it as *outdated* keeps it from answering them.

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

        // The server may replay a success that has since been undone, or that is too old to answer a later request.
        let may_mislead_later_requests = sharing == ResultSharing::Denied || self.is_old_and_ended(earlier);
        if may_mislead_later_requests {
            record.mark_result_outdated();
        }

        // The client now waits for this guard, and this guard waits for the server.
        let this_guard = self.settings.client.process;
        record.begin_request(this_guard, self.request.client_deadline);
        record.begin_send(this_guard);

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
        let has_ended = earlier.current_state != State::Running;
        has_ended && is_replay_period_over
    }
}
