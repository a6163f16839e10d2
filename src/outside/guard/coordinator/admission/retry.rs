//! The guard has recognised a client's request as a retry. This file records that in the journal, and returns the
//! [`AdmissionStep`] that the guard takes next.
//!
//! For example, call 7 is `set_light(on)`. Its client times out, and requests `set_light(on)` again:
//!
//! | Method | Call 7 | The retry |
//! |---|---|---|
//! | `join` | is still running | waits for call 7 to end |
//! | `replay` | has ended | gets the stored result |
//! | `resend` | has no result, and the user trusts the server to honour keys | is sent under call 7's idempotency key |
//!
//! The parameter `sharing` says whether the retry may get call 7's success. It is [`ResultSharing::Denied`] if, for
//! example, `set_light(off)` came between the two requests. Call 7's result is then *outdated*, because the light may
//! be off. Such a retry still waits for call 7 to end, but then usually gets a warning.

use super::{Admission, AdmissionStep};
use crate::guard::coordinator::{CallBinding, ReplyContent, RequestRole};
use crate::guard::decision::{EarlierCall, ResultSharing};
use crate::guard::record::State;
use crate::guard::store::Result;

impl<Message> Admission<'_, Message> {
    /// Makes the request wait for the earlier call, without sending anything.
    pub(super) fn join(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        self.register_as_latest_request(earlier, sharing).map(AdmissionStep::Join)
    }

    /// Answers with the stored result.
    pub(super) fn replay(&mut self, earlier: &EarlierCall) -> Result<AdmissionStep> {
        let binding = self.register_as_latest_request(earlier, ResultSharing::Allowed)?;

        // A `Replay` tells the client "This call was not sent", which is false if this request went through `resend`.
        // That can happen: a resent request with `ResultSharing::Denied` is not given the server's success, and the
        // guard then decides on it a second time.
        let was_request_sent = self.request.is_sender_of(binding.send_id);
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

    /// Sends the earlier call's arguments and key again. That call is still `Running`, or its outcome is `Unknown`.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        let mut record = earlier.record.clone();
        record.is_resent = true;
        // The client has asked again without having an outcome, so assume that it has given up on its first request.
        record.client_may_have_given_up = true;

        // If this call's result is outdated or too old, keep it from any later request that joins the call.
        if sharing == ResultSharing::Denied || self.is_too_old_to_share(earlier) {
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

    /// Whether the call ended as `Unknown`, and its *replay period* is over. A stored result normally answers retries
    /// only for 10 minutes from the start of its call.
    ///
    /// For example, yesterday's `backup` ended as `Unknown`. If it is resent today, the server may recognise the key
    /// and return yesterday's result. A request for today's backup must not get that result by joining the call.
    fn is_too_old_to_share(&self, earlier: &EarlierCall) -> bool {
        let is_replay_period_over = earlier.record.replay_until.is_some_and(|until| until <= self.now);
        earlier.current_state == State::Unknown && is_replay_period_over
    }
}
