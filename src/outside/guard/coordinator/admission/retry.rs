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
//! resends then has [`Sharing::Denied`]. It does not receive that success, and the guard decides on it anew once call 7
//! has ended.

use super::{Admission, Step};
use crate::guard::coordinator::{Answer, Binding, Role, SendId};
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
        let answer = match self.journal.payload(earlier.record.id)?.response {
            // A replay tells the model "This call was not sent", which would be false for this request.
            Some(response) if self.was_request_sent_as(binding.send_id) => Answer::Response(response),
            response => Answer::Replay(binding.call_label(), response),
        };
        Ok(Step::Reply(answer, binding.client_learns(earlier.state)))
    }

    /// Whether this request itself made the given send. That is rare in a replay:
    ///
    /// 1. The request resends a call, with sharing denied.
    /// 2. The server responds. The coordinator stores the response, and makes the request a `FormerSender`.
    /// 3. The new decision finds that the reason for the denial has gone. For example, `--identity` says that the
    ///    operation runs only once, and the resend has replaced an expired background job with a result.
    fn was_request_sent_as(&self, send_id: SendId) -> bool {
        self.request.binding.is_some_and(|binding| binding.role == Role::FormerSender && binding.send_id == send_id)
    }

    /// Sends the earlier call's arguments and key again, so that a server that honours keys runs it only once.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Step> {
        let mut record = self.record_with_next_attempt(earlier);
        record.is_resent = true;
        // The first send left the client without an outcome, so further calls to the tool may be retries too.
        record.was_abandoned = true;

        // A resend must not make an old result look fresh. Suppose that yesterday's `backup` is resent, and the server
        // replays yesterday's result. The state is `Running` meanwhile, and a running call shares its result at any
        // age. Today's `backup` could join it, and would never run. So the result is marked as outdated.
        let has_replay_period_ended = record.replay_until.is_some_and(|until| until <= self.now);
        let is_too_old_to_share = has_replay_period_ended && earlier.state != State::Running;
        if is_too_old_to_share || sharing == Sharing::Denied {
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

    /// The earlier call's record, with this request as the one that waits for its result.
    fn record_with_next_attempt(&self, earlier: &EarlierCall) -> Record {
        let mut record = earlier.record.clone();
        let gave_up_without_result = !earlier.is_awaited && record.seen_at.is_none();
        if gave_up_without_result {
            // The server now has until `overdue_at` to respond, or the outcome counts as unknown. `min` keeps a further
            // retry from extending that limit.
            record.was_abandoned = true;
            record.overdue_at = record.overdue_at.min(self.settings.overdue_at(self.now));
        }
        record.begin_attempt(self.settings.client.process, self.request.deadline);
        record
    }
}
