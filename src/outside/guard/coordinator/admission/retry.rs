//! The guard has recognised a client's request as the retry of an earlier call. This file records that in the journal,
//! and links the request to the call with a [`Binding`].
//!
//! For example, call 7 is `set_light(on)`. Its client times out, and requests `set_light(on)` again:
//!
//! | Call 7 | The retry |
//! |---|---|
//! | is still running | *joins* it, and waits for its end |
//! | has ended | gets a *replay* of the stored result |
//! | has a key but no result, and the user passed `--trust-keys` | *resends* it under its first idempotency key |
//!
//! `--trust-keys` says that the server honours idempotency keys, so that a resend cannot cause a duplicate.
//!
//! Now suppose that `set_light(off)` came between the two requests. Any success that call 7 reports is then
//! *outdated*, because the light may be off. The retry still joins or resends call 7, but only to find out how the call
//! ends. [`Sharing::Denied`] marks such a retry. Once call 7 has ended, the guard makes a *second decision* on the
//! retry, which is normally to reply with a warning that describes call 7.
//!
//! An [`Admission`] holds the request and the journal. A [`Step`] tells the caller what to send or reply.

use super::{Admission, Step};
use crate::guard::coordinator::{Answer, Binding, Role};
use crate::guard::decision::{EarlierCall, Sharing};
use crate::guard::record::State;
use crate::guard::store::Result;

impl<M> Admission<'_, M> {
    /// Makes the request wait for the earlier call, without sending anything.
    pub(super) fn join(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Binding> {
        let mut record = earlier.record.clone();
        let has_client_left_without_result = !earlier.is_awaited && record.seen_at.is_none();
        if has_client_left_without_result {
            // This flag makes the guard watch for reworded retries too.
            record.client_may_have_given_up = true;
            // The server now has until `overdue_at` to respond, or the outcome counts as unknown. `min` keeps a further
            // retry from extending that limit.
            record.overdue_at = record.overdue_at.min(self.settings.overdue_at(self.now));
        }

        record.begin_attempt(self.settings.client.process, self.request.deadline);
        self.journal.save(&record)?;
        Ok(Binding::new(&record, Role::Follower, sharing))
    }

    /// Answers with the stored result.
    pub(super) fn replay(&mut self, earlier: &EarlierCall) -> Result<Step> {
        // Join the call, although it has ended. That makes this request the call's latest, and only a reply to the
        // latest request can mark the result as seen by the client.
        let binding = self.join(earlier, Sharing::Allowed)?;

        // A second decision can be a replay too, if the user has said that the operation may run only once
        // (`--identity`). The request may then have resent call 7 already. `Answer::Replay` would wrongly say
        // "This call was not sent", so such a request gets the plain response.
        let was_this_request_sent = self.request.is_sender_of(binding.send_id);
        let answer = match self.journal.payload(earlier.record.id)?.response {
            Some(response) if was_this_request_sent => Answer::Response(response),
            response => Answer::Replay(binding.call_label(), response),
        };
        Ok(Step::Reply(answer, binding.client_learns_result(earlier.state)))
    }

    /// Sends the earlier call's arguments and key again. That call is still `Running`, or its outcome is `Unknown`.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Step> {
        let mut record = earlier.record.clone();
        record.is_resent = true;
        // The client has asked again without having an outcome, so assume that it has given up on its first request.
        record.client_may_have_given_up = true;
        if sharing == Sharing::Denied || self.would_revive_old_call(earlier) {
            record.mark_result_outdated();
        }

        record.begin_attempt(self.settings.client.process, self.request.deadline);
        record.begin_send(self.settings.client.process);
        // If the first send never arrived, this one takes effect, and may undo other calls.
        self.journal.mark_results_outdated_except(Some(record.id))?;
        self.journal.save(&record)?;
        self.journal.set_response(record.id, None)?;
        let binding = Binding::new(&record, Role::Sender, sharing);
        Ok(Step::Send { binding, arguments: self.journal.payload(record.id)?.arguments, key: record.key })
    }

    /// Whether a resend would make an old result look fresh. The guard replays only recent results, but lets a request
    /// join a running call of any age. A resend could thus get around the age limit:
    ///
    /// 1. Yesterday's `backup` call ended as `Unknown`.
    /// 2. Today, request A retries it. The guard resends the call, which is now `Running` again.
    /// 3. Request B asks for today's backup, and joins the running call.
    /// 4. The server recognises the key, and returns yesterday's result. If B got that result, today's backup would
    ///    never run.
    fn would_revive_old_call(&self, earlier: &EarlierCall) -> bool {
        let is_too_old_to_replay = earlier.record.replay_until.is_some_and(|until| until <= self.now);
        earlier.state == State::Unknown && is_too_old_to_replay
    }
}
