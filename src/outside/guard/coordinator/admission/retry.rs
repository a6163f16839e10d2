//! The guard has recognised a client's request as a retry, and can answer it without sending anything. This file
//! records that in the journal, and returns the [`AdmissionStep`] that the guard takes next.
//!
//! For example, call 7 is `set_light(on)`. Its client times out, and requests `set_light(on)` again. If call 7 is still
//! running, the retry *joins* it, and waits for its end. If call 7 has ended, the guard *replays* its stored result.

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, ReplyContent, RequestRole};
use crate::guard::decision::{EarlierCall, ResultSharing};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Makes the request wait for the earlier call. `sharing` says whether the request may then get that call's result.
    /// If `set_light(off)` came in between, it may not, and usually gets a warning that says how the call ended.
    pub(super) fn join(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        self.register_as_latest_request(earlier, sharing).map(AdmissionStep::Join)
    }

    /// Answers with the stored result.
    pub(super) fn replay(&mut self, earlier: &EarlierCall) -> Result<AdmissionStep> {
        let binding = self.register_as_latest_request(earlier, ResultSharing::Allowed)?;

        // A `Replay` tells the client "This call was not sent". In a rare case, that would be false:
        // 1. Call 7's background job was cancelled, so this request was barred from sharing call 7's result.
        // 2. With `--trust-keys`, it was resent under call 7's key. The response was stored, but not passed on.
        // 3. The guard is now deciding on the request again. The cancelled job is gone, and `--identity` says that the
        //    operation may run only once, so the request gets the stored response after all.
        let was_request_sent = self.request.binding.is_some_and(|previous| previous.was_sent_as(binding.send_id));
        let answer = match self.journal.payload(earlier.record.id)?.response {
            Some(response) if was_request_sent => ReplyContent::ServerResponse(response),
            response => ReplyContent::Replay(binding.call_label(), response),
        };
        // Once the reply is written, the journal will record that this result has reached the client.
        let delivered_result = binding.what_client_learns(earlier.current_state);
        Ok(AdmissionStep::Reply(answer, delivered_result))
    }

    /// Records that this request now waits for the call's result, in place of the previous request. Returns the link
    /// from the request to the call.
    fn register_as_latest_request(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<CallBinding> {
        let mut record = earlier.record.clone();
        let was_previous_request_abandoned = !earlier.is_awaited_by_client && !record.has_client_seen_result();
        if was_previous_request_abandoned {
            // With this flag, even a request with other arguments counts as a possible retry, because the model may
            // have reworded its call.
            record.client_may_have_given_up = true;

            // If the call is still running, the server must respond by this deadline, or the outcome counts as unknown.
            // An earlier deadline stays, so that retries cannot keep extending it.
            let response_overdue_at = self.settings.response_overdue_at(self.now);
            record.response_overdue_at = record.response_overdue_at.min(response_overdue_at);
        }

        record.begin_request(self.settings.client.process, self.request.client_deadline);
        self.journal.save(&record)?;
        Ok(CallBinding::new(&record, RequestRole::Joiner, sharing))
    }
}
