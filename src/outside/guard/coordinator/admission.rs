//! A client's request to run a tool has reached the guard. Should it be sent, wait, or be answered at once? This file
//! gets that decision, and records it in the journal of calls. All of [`next_step`] runs in one transaction, so no
//! other guard can act in between.
//!
//! For example, call 7, `create(a)`, is still running when its client times out and requests `create(a)` again:
//!
//! 1. [`Case::decide`] sees call 7, and chooses to *join* it. The request gets a [`Binding`] to call 7, and is not
//!    sent.
//! 2. The coordinator keeps asking for the next step, which is to wait while call 7 runs.
//! 3. Call 7 ends, and *shares* its response with the request.
//!
//! Had the client sent `delete(a)` before the second `create(a)`, call 7's "created" might no longer be true. The
//! binding would then say [`Sharing::Denied`], and in step 3 the guard would decide on the request a second time.
//!
//! There are two ways to turn a request down:
//!
//! - A *withheld* request gets a warning that it may repeat an earlier call. Normally the client gets through if it
//!   tries again. This is what happens to the `create(a)` that follows `delete(a)`.
//! - A *refused* request is told that a person must first check whether the earlier call took effect.

mod new_write;
mod obstacles;
mod retry;

use super::{Answer, Binding, ClientLearns, PendingRequest, Role, Settings};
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
    /// Reply with this answer. Once the reply is written, the journal records what the client has learned.
    Reply(Answer, ClientLearns),
}

/// `M` is the proxy's form of the client's message, which is not read here.
pub(super) fn next_step<M>(
    journal: &mut dyn Table,
    request: &PendingRequest<M>,
    settings: Settings,
    now: Timestamp,
) -> Result<Step> {
    if let Some(binding) = request.binding
        && let Some(step) = step_from_awaited_call(journal, binding, now)?
    {
        return Ok(step);
    }

    let step = Admission { journal, request, settings, now }.decide_and_save()?;
    if let Some(binding) = request.binding
        && matches!(step, Step::Reply(Answer::Refused(_) | Answer::Withheld(_), _))
    {
        // The request was waiting for a call, and has now been turned down. Record that it no longer waits.
        journal.update(&binding.stopped_waiting())?;
    }
    Ok(step)
}

/// The step for a request that already waits for a call. Returns `None` if that call is over but cannot answer the
/// request, which then needs a new decision.
fn step_from_awaited_call(journal: &dyn Table, binding: Binding, now: Timestamp) -> Result<Option<Step>> {
    let Some(record) = journal.find(&Target::Call(binding.send_id.call))? else {
        return Ok(Some(Step::Reply(Answer::Expired, ClientLearns::NothingToRecord)));
    };
    if record.state == State::Running && journal.is_alive(record.sender) {
        return Ok(Some(Step::Wait));
    }

    if binding.sharing == Sharing::Denied {
        return Ok(None);
    }
    // If a call had no effect, the next identical write reuses its record, with a new start time. The stored response
    // then belongs to that write.
    if record.started_at != binding.sent_at {
        return Ok(None);
    }
    // The response is the handle of a background job that was cancelled or has expired, so it is of no use.
    if record.has_dead_background_task(now) {
        return Ok(None);
    }

    let Some(response) = journal.payload(record.id)?.response else { return Ok(None) };
    Ok(Some(Step::Reply(Answer::Joined(binding.call_label(), response), binding.result_learned(record.state))))
}

/// A request that needs a decision. There is one method to carry out each kind of [`Decision`].
struct Admission<'a, M> {
    journal: &'a mut dyn Table,
    request: &'a PendingRequest<M>,
    settings: Settings,
    now: Timestamp,
}

impl<M> Admission<'_, M> {
    fn decide_and_save(mut self) -> Result<Step> {
        let related = self.journal.records_affecting(&self.request.call)?;
        let earlier_calls: Vec<_> =
            related.into_iter().map(|record| self.journal.with_current_state(record, self.now)).collect();
        let find = |id| find_call(&earlier_calls, id);
        match self.case().decide(&earlier_calls) {
            Decision::Wait => Ok(Step::Wait),
            // Send a new write.
            Decision::Forward { call_without_effect, previous_poll } => {
                let call_without_effect = call_without_effect.map(find).transpose()?;
                // A previous poll is an identical call to which the tool replied "Still running".
                let previous_poll = previous_poll.map(find).transpose()?;
                self.forward(call_without_effect, previous_poll)
            }
            // These three treat the request as a retry: send call `id` again, wait for it, or return its stored result.
            Decision::Resend(id, sharing) => self.resend(find(id)?, sharing),
            Decision::Join(id, sharing) => self.join(find(id)?, sharing).map(Step::Join),
            Decision::Replay(id) => self.replay(find(id)?),
            Decision::Refuse(id) => self.refuse(find(id)?),
            Decision::Withhold(reasons) => self.withhold(reasons, &earlier_calls),
        }
    }

    /// The inputs of the decision, apart from the earlier calls.
    fn case(&self) -> Case<'_> {
        let call = &self.request.call;
        let mut policy = self.settings.policy;
        // `--trust-keys` lets a retry resend the earlier call under its first idempotency key. A `FormerSender` is a
        // request that has already done so, but could not use the response because sharing was denied. Turn the option
        // off for this second decision, or the request could resend the call again and again.
        let has_already_resent = self.request.has_role(Role::FormerSender);
        if has_already_resent {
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
