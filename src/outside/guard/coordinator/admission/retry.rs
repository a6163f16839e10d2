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
    /// Makes the request wait for the earlier call. `sharing` says whether the request may then get that call's result.
    /// If `set_light(off)` came in between, it may not, and usually gets a warning that says how the call ended.
    pub(super) fn join(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        self.register_as_latest_request(earlier, sharing).map(AdmissionStep::Join)
    }

    /// Answers with the stored response. If a person has confirmed the effect and there is no response, the reply
    /// reports that confirmation.
    pub(super) fn replay(&mut self, earlier: &EarlierCall) -> Result<AdmissionStep> {
        let binding = self.register_as_latest_request(earlier, ResultSharing::Allowed)?;

        // A `Replay` tells the client "This call was not sent". In rare cases, the guard has sent this very request,
        // and is now deciding on it a second time. It then passes on the response without that note.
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
            // The client has stopped waiting without a result. Its model may reword the next retry, so this flag makes
            // the guard suspect requests with other arguments too.
            record.client_may_have_given_up = true;

            // Once its client has given up, a running call gets a deadline, after which its outcome counts as unknown.
            // If it already has a deadline, a retry must not extend it.
            let response_overdue_at = self.settings.response_overdue_at(self.now);
            record.response_overdue_at = record.response_overdue_at.min(response_overdue_at);
        }

        record.begin_request(self.settings.client.process, self.request.client_deadline);
        self.journal.save(&record)?;
        Ok(CallBinding::new(&record, RequestRole::Joiner, sharing))
    }
}
