//! Records a request as a further attempt of an earlier call, and links the two with a [`Binding`].
//!
//! The request *joins* the call if that is still running, or gets a *replay* of its stored result. With `--trust-keys`,
//! a call without a result can also be *resent*.
//!
//! [`Sharing`] says whether the request may get the call's result. After `set_light(on)` and `set_light(off)`, a second
//! `set_light(on)` is denied the first one's success, because the light may be off. Such a request still waits for the
//! call to end, and is then decided on again.

use super::{Admission, Step};
use crate::guard::coordinator::{Answer, Binding, Role};
use crate::guard::decision::{EarlierCall, Sharing};
use crate::guard::record::{Record, State};
use crate::guard::store::Result;

impl<M> Admission<'_, M> {
    /// Makes the request wait for the earlier call, without sending anything.
    pub(super) fn join(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Binding> {
        let record = self.record_with_next_attempt(earlier);
        self.table.save(&record)?;
        Ok(Binding::new(&record, Role::Follower, sharing))
    }

    /// Answers with the stored result. The request joins the call first, so that its reply can count as seen.
    pub(super) fn replay(&mut self, earlier: &EarlierCall) -> Result<Step> {
        let binding = self.join(earlier, Sharing::Allowed)?;
        let response = self.table.payload(earlier.record.id)?.response;
        // This request may itself have resent the call, and be on its second decision. The stored response is then its
        // own, and must not be labelled as a replay.
        let answers_own_send = self.request.has_role(Role::ResenderDeniedResponse)
            && self.request.binding.is_some_and(|previous| previous.send_id == binding.send_id);
        let answer = match response {
            Some(response) if answers_own_send => Answer::Response(response),
            response => Answer::Replay(binding.citation(), response),
        };
        Ok(Step::Reply(answer, binding.reply_content(earlier.state)))
    }

    /// Sends the earlier call's arguments and key again, so that a server that honours keys runs it only once.
    pub(super) fn resend(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Step> {
        let mut record = self.record_with_next_attempt(earlier);
        record.is_resent = true;
        record.was_abandoned = true;

        // Suppose that a `backup` call from yesterday is resent, and the server replays yesterday's result. Resending
        // makes the call run again, and a running call shares its result even after `replay_until`. Today's `backup`
        // could then join it and be lost. So `replay_until` becomes `None`, which forbids that too.
        let has_replay_period_ended = record.replay_until.is_some_and(|until| until <= self.now);
        let is_too_old_to_share = has_replay_period_ended && earlier.state != State::Running;
        if is_too_old_to_share || sharing == Sharing::Denied {
            record.replay_until = None;
        }

        record.begin_send(self.settings.client.process);
        self.table.mark_results_outdated_except(Some(record.id))?;
        self.table.save(&record)?;
        self.table.set_response(record.id, None)?;
        let binding = Binding::new(&record, Role::Sender, sharing);
        Ok(Step::Send { binding, arguments: self.table.payload(record.id)?.arguments, key: record.key })
    }

    /// The earlier call's record, with this request as the one that waits for its result.
    fn record_with_next_attempt(&self, earlier: &EarlierCall) -> Record {
        let mut record = earlier.record.clone();
        let gave_up_without_result = !earlier.is_awaited && record.seen_at.is_none();
        if gave_up_without_result {
            // The server's time to respond is now limited. `min` keeps a further retry from extending that limit.
            record.was_abandoned = true;
            record.overdue_at = record.overdue_at.min(self.settings.overdue_at(self.now));
        }
        record.begin_attempt(self.settings.client.process, self.request.deadline);
        record
    }
}
