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
//! Now suppose that `set_light(off)` came between the two requests. Call 7's success is then *outdated*, because the
//! light may be off. The retry still joins or resends call 7, to find out how the call ends. But the retry may not
//! receive call 7's success, which is what [`Sharing::Denied`] means.
//!
//! An [`Admission`] holds the request and the journal. A [`Step`] says what the guard must send or reply.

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
            // A model that has given up may reword its next retry. This flag makes the guard watch for that.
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

        let is_own_response = self.request.is_sender_of(binding.send_id);
        let answer = match self.journal.payload(earlier.record.id)?.response {
            // `Answer::Replay` tells the client "This call was not sent", which would be false after these steps:
            //
            // 1. This request resends call 7 with `Sharing::Denied`.
            // 2. Call 7 succeeds. The request does not receive that response, so the guard decides on it again.
            // 3. The user has said that the operation may run only once (`--identity`), so the guard chooses a replay.
            Some(response) if is_own_response => Answer::Response(response),
            response => Answer::Replay(binding.call_label(), response),
        };
        let to_record_on_delivery = binding.what_client_learns(earlier.state);
        Ok(Step::Reply(answer, to_record_on_delivery))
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
