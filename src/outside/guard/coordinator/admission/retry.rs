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
//! If `set_light(off)` came in between, call 7's success is *outdated*: the light may be off. A retry that joins or
//! resends then has [`Sharing::Denied`]. It does not receive that success. Once call 7 has ended, the guard makes a
//! second decision on the same request, which is normally to warn the model.

use super::{Admission, Step};
use crate::guard::coordinator::{Answer, Binding, Role};
use crate::guard::decision::{EarlierCall, Sharing};
use crate::guard::record::{Record, State};
use crate::guard::store::Result;

impl<M> Admission<'_, M> {
    /// Makes the request wait for the earlier call, without sending anything.
    pub(super) fn join(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Binding> {
        let record = self.record_with_next_attempt(earlier);
        self.journal.save(&record)?;
        Ok(Binding::new(&record, Role::Follower, sharing))
    }

    /// Answers with the stored result.
    pub(super) fn replay(&mut self, earlier: &EarlierCall) -> Result<Step> {
        // Once the client has this result, a further identical request is a new write. The journal tracks delivery only
        // for a call's latest request, so this request joins the call first.
        let binding = self.join(earlier, Sharing::Allowed)?;
        let client_learns = binding.result_learned(earlier.state);

        // A replay carries the note "This call was not sent". But this may be the second decision on a request that
        // the first decision resent. The note would then be false, so that request gets its response without it.
        let was_this_request_sent = self.request.is_sender_of(binding.send_id);
        let answer = match self.journal.payload(earlier.record.id)?.response {
            Some(response) if was_this_request_sent => Answer::Response(response),
            response => Answer::Replay(binding.call_label(), response),
        };
        Ok(Step::Reply(answer, client_learns))
    }

    /// Sends the earlier call's arguments and key again, so that a server that honours keys runs it only once. That
    /// call is either still `Running`, or its outcome is `Unknown`.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Step> {
        let mut record = self.record_with_next_attempt(earlier);
        record.is_resent = true;
        // The first send left the client without an outcome, so further calls to the tool may be retries too.
        record.client_may_have_given_up = true;
        if sharing == Sharing::Denied || self.would_revive_old_call(earlier) {
            record.mark_result_outdated();
        }

        record.begin_send(self.settings.client.process);
        // If the first send never arrived, this one takes effect, and may undo other calls.
        self.journal.mark_results_outdated_except(Some(record.id))?;
        self.journal.save(&record)?;
        self.journal.set_response(record.id, None)?;
        let binding = Binding::new(&record, Role::Sender, sharing);
        Ok(Step::Send { binding, arguments: self.journal.payload(record.id)?.arguments, key: record.key })
    }

    /// Whether a resend would make an old result look fresh:
    ///
    /// 1. Yesterday's `backup` ended as `Unknown`. It is too old to answer a request of today.
    /// 2. A resend makes it `Running` again, although the server may only look up yesterday's result.
    /// 3. A running call can be joined at any age. So today's `backup` could get that result, and would never run.
    ///
    /// A call that has been running all along has no old result.
    fn would_revive_old_call(&self, earlier: &EarlierCall) -> bool {
        let is_too_old_to_replay = earlier.record.replay_until.is_some_and(|until| until <= self.now);
        earlier.state == State::Unknown && is_too_old_to_replay
    }

    /// The earlier call's record, with this request as the one that waits for its result.
    fn record_with_next_attempt(&self, earlier: &EarlierCall) -> Record {
        let mut record = earlier.record.clone();
        let gave_up_without_result = !earlier.is_awaited && record.seen_at.is_none();
        if gave_up_without_result {
            // The server now has until `overdue_at` to respond, or the outcome counts as unknown. `min` keeps a further
            // retry from extending that limit.
            record.client_may_have_given_up = true;
            record.overdue_at = record.overdue_at.min(self.settings.overdue_at(self.now));
        }
        record.begin_attempt(self.settings.client.process, self.request.deadline);
        record
    }
}
