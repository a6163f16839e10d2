//! The guard has recognised a client's request as a retry, and can answer it without sending anything. This file
//! records that in the journal, and returns the [`AdmissionStep`] that the guard takes next.
//!
//! For example, call 7 is `set_light(on)`. Its client times out, and requests `set_light(on)` again. If call 7 is still
//! running, the retry *joins* it, and waits for its end. If call 7 has ended, the guard *replays* its stored result.
//! Either way, the retry gets a [`CallBinding`], which links it to call 7.

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, ReplyContent, RequestRole};
use crate::guard::decision::{EarlierCall, ResultSharing};
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Makes the request wait for the earlier call. `sharing` says whether the request then gets that call's result.
    /// For example, sharing is denied if `set_light(off)` came in between, because "the light is on" may no longer be
    /// true.
    pub(super) fn join(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        self.register_as_latest_request(earlier, sharing).map(AdmissionStep::Join)
    }

    /// Answers with the stored response. A call may have none, if the server died and a person then confirmed the
    /// effect. The reply then reports that confirmation.
    pub(super) fn replay(&mut self, earlier: &EarlierCall) -> Result<AdmissionStep> {
        let binding = self.register_as_latest_request(earlier, ResultSharing::Allowed)?;

        // A `Replay` adds the note "This call was not sent". Leave that note out if it would be false:
        // 1. The server loses call 7's background job, so the guard sends the retry under call 7's key.
        // 2. The guard stores the response, and checks again whether the retry may have it.
        // 3. If so, the retry arrives here, and the stored response is its own.
        let was_request_sent =
            self.request.binding.is_some_and(|first_binding| first_binding.was_sent_as(binding.send_id));
        let answer = match self.journal.payload(earlier.record.id)?.response {
            Some(response) if was_request_sent => ReplyContent::ServerResponse(response),
            response => ReplyContent::Replay(binding.call_label(), response),
        };

        // Once the reply is written, the journal will record that this result has reached the client.
        let delivered_result = binding.what_client_learns(earlier.current_state);
        Ok(AdmissionStep::Reply(answer, delivered_result))
    }

    /// Records that this request now waits for the call's result, in place of the previous request.
    fn register_as_latest_request(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<CallBinding> {
        let mut record = earlier.record.clone();
        let was_previous_request_abandoned = !earlier.is_awaited_by_client && !record.has_client_seen_result();
        if was_previous_request_abandoned {
            // While this flag is set, even a request with other arguments counts as a possible retry, until the client
            // has seen the result.
            record.client_may_have_given_up = true;

            // Limit the wait for the server, after which the outcome counts as unknown. A call starts with the largest
            // possible timestamp as its limit, so `min` sets the limit once, and later retries cannot extend it.
            let response_overdue_at = self.settings.response_overdue_at(self.now);
            record.response_overdue_at = record.response_overdue_at.min(response_overdue_at);
        }

        record.begin_request(self.settings.client.process, self.request.client_deadline);
        self.journal.save(&record)?;
        Ok(CallBinding::new(&record, RequestRole::Joiner, sharing))
    }
}
