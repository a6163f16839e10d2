//! Decides what happens next to one request, and records that in the journal.
//!
//! [`next_step`] runs within one transaction, so no other guard can act before the decision is saved. It has three
//! stages:
//!
//! 1. If the request already waits for a call, check whether that call has a result for it.
//! 2. Otherwise load the earlier calls to the tool, and let [`Case::decide`] choose.
//! 3. Write the choice to the journal, and tell the coordinator what to send or reply.
//!
//! For example, call 7 in the journal is still running when the client sends a request that retries it. Stage 2 chooses
//! to join call 7. Stage 3 saves the request as that call's second attempt, and links the two with a [`Binding`]. The
//! coordinator keeps asking, and stage 1 says to wait until call 7 has a response.

mod new_write;
mod obstacles;
mod retry;

use super::{Answer, Binding, PendingRequest, ReplyContent, Role, Settings};
use crate::guard::decision::{Case, Decision, EarlierCall, Sharing};
use crate::guard::error::JournalError;
use crate::guard::record::{CallId, State, Timestamp};
use crate::guard::store::{Result, Table, Target};

/// What the coordinator must do with a request.
pub(super) enum Step {
    /// Nothing yet. The coordinator asks again later.
    Wait,
    /// Let the request wait for a call that is running.
    Join(Binding),
    /// Send these arguments and this key to the server.
    Send { binding: Binding, arguments: String, key: Option<String> },
    /// Reply with this answer. The content is what the client learns from it.
    Reply(Answer, ReplyContent),
}

pub(super) fn next_step<M>(
    table: &mut dyn Table,
    request: &PendingRequest<M>,
    settings: Settings,
    now: Timestamp,
) -> Result<Step> {
    if let Some(binding) = request.binding
        && let Some(step) = check_awaited_call(table, binding, now)?
    {
        return Ok(step);
    }

    let step = Admission { table, request, settings, now }.decide_and_save()?;
    if let Some(binding) = request.binding
        && matches!(step, Step::Reply(Answer::Refused(_) | Answer::Withheld(_), _))
    {
        // The journal still shows this request as waiting for the result, which it will not get.
        table.update(&binding.stop_waiting())?;
    }
    Ok(step)
}

/// The step for a request that already waits for a call. Returns `None` if the request needs a new decision, because
/// the call has ended without a response that the request may get.
fn check_awaited_call(table: &dyn Table, binding: Binding, now: Timestamp) -> Result<Option<Step>> {
    let Some(record) = table.find(&Target::Call(binding.send_id.call))? else {
        return Ok(Some(Step::Reply(Answer::Expired, ReplyContent::Nothing)));
    };
    if record.state == State::Running && table.is_alive(record.sender) {
        return Ok(Some(Step::Wait));
    }

    // The request was only to wait for the call's end, for example because another write may have undone the call.
    if binding.sharing == Sharing::Denied {
        return Ok(None);
    }
    // If the call had no effect, a new write may have taken over its record. The response is then that write's.
    if record.started_at != binding.sent_at {
        return Ok(None);
    }
    // The response is the handle of a background job that was cancelled or has expired, so it is of no use.
    if record.has_dead_task(now) {
        return Ok(None);
    }

    let Some(response) = table.payload(record.id)?.response else { return Ok(None) };
    Ok(Some(Step::Reply(Answer::Joined(binding.citation(), response), binding.reply_content(record.state))))
}

/// A request that needs a decision. There is one method to carry out each kind of [`Decision`].
struct Admission<'a, M> {
    table: &'a mut dyn Table,
    request: &'a PendingRequest<M>,
    settings: Settings,
    now: Timestamp,
}

impl<M> Admission<'_, M> {
    fn decide_and_save(mut self) -> Result<Step> {
        let related = self.table.records_affecting(&self.request.call)?;
        let earlier_calls: Vec<_> =
            related.into_iter().map(|record| self.table.with_current_state(record, self.now)).collect();
        let find = |id| find_call(&earlier_calls, id);
        match self.case().decide(&earlier_calls) {
            Decision::Wait => Ok(Step::Wait),
            Decision::Forward { continued, polled } => {
                self.forward(continued.map(find).transpose()?, polled.map(find).transpose()?)
            }
            Decision::Resend(id, sharing) => self.resend(find(id)?, sharing),
            Decision::Join(id, sharing) => self.join(find(id)?, sharing).map(Step::Join),
            Decision::Replay(id) => self.replay(find(id)?),
            Decision::Refuse(id) => self.refuse(find(id)?),
            Decision::Withhold(doubts) => self.withhold(doubts, &earlier_calls),
        }
    }

    fn case(&self) -> Case<'_> {
        let call = &self.request.call;
        let mut policy = self.settings.policy;
        // With `--trust-keys`, a request resends a call whose outcome is unknown. If the request may not get the
        // response, it comes back here, and the outcome may still be unknown. To prevent an endless loop, it resends
        // only once.
        if self.request.has_role(Role::ResenderDeniedResponse) {
            policy.trust_keys = false;
        }

        let can_wait = self.now < call.arrived_at + self.settings.wait_max();
        let awaited_call = self.request.binding.map(|binding| binding.send_id.call);
        Case { call, client: self.settings.client, policy, can_wait, awaited_call }
    }
}

fn find_call(calls: &[EarlierCall], id: CallId) -> Result<&EarlierCall> {
    calls.iter().find(|earlier| earlier.record.id == id).ok_or(JournalError::Corrupt)
}
