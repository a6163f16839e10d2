//! The option `--trust-keys` tells the guard that the server honours idempotency keys. If a call has no result, the
//! guard can then answer a retry by sending that call again. This file records such a *resend* in the journal.
//!
//! For example, call 7 is `set_light(on)` with the key "a". Its client times out, and requests `set_light(on)` again.
//! The guard resends call 7 with "a", whichever key the retry brings, so the server does the work only once. The server
//! may just replay its first success, and so [`ResultSharing`] says whether that success goes straight to the retry:
//!
//! | Since call 7 | The retry brings the key | Sharing |
//! |---|---|---|
//! | Nothing has happened | "a" or "b" | `Allowed` |
//! | `set_light(off)` has run | "b" | `Denied`, because the light may still be off |
//! | `set_light(off)` has run | "a" | `Allowed`, because that key asks for call 7's own result |

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, RequestRole};
use crate::guard::decision::{EarlierCall, ResultSharing};
use crate::guard::record::{ReplayLimit, State};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Resends a call that is still `Running`, or whose outcome is `Unknown`.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        let mut record = earlier.record.clone();
        record.is_resent = true;
        // The client has asked again without having an outcome, so assume that it has given up on its first request.
        record.client_may_have_given_up = true;

        // An outdated result is not shared with later requests. The exceptions are a resend for a request that brings
        // the call's key, and an operation that `--identity` allows only once.
        if sharing == ResultSharing::Denied || self.is_too_old_for_later_requests(earlier) {
            record.mark_result_outdated();
        }

        // The record tracks both sides: this request now waits for a reply, and this guard waits for the server.
        record.begin_request(self.settings.client.process, self.request.client_deadline);
        record.begin_send(self.settings.client.process);

        // This send may take effect and undo other calls, so all their results become outdated.
        self.journal.mark_results_outdated_except(Some(record.id))?;

        self.journal.save(&record)?;
        self.journal.set_response(record.id, None)?;
        let binding = CallBinding::new(&record, RequestRole::Sender, sharing);
        Ok(AdmissionStep::Send { binding, arguments: self.journal.payload(record.id)?.arguments, key: record.key })
    }

    /// A call's result counts as recent for 10 minutes from its start, and for as long as the call is running. A resend
    /// makes an ended call run again, but must not make its result recent again.
    ///
    /// For example, yesterday's `backup` ended as `Unknown`. This request brings yesterday's key, and so may have
    /// yesterday's result. But a request for today's backup, which arrives during the resend, must not get it.
    fn is_too_old_for_later_requests(&self, earlier: &EarlierCall) -> bool {
        let is_replay_period_over = matches!(earlier.record.replay_limit, ReplayLimit::Until(end) if end <= self.now);
        earlier.current_state == State::Unknown && is_replay_period_over
    }
}
