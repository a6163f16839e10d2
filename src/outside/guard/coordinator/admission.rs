//! A client's request to run a tool has reached the guard. Should it be sent, wait, or be answered at once? This file
//! gets that decision, and records it in the journal of calls. All of [`next_step`] runs in one transaction, so no
//! other guard can act in between.
//!
//! For example, call 7, `create(a)`, is still running when its client times out and requests `create(a)` again:
//!
//! 1. [`Case::decide`] chooses to *join* call 7, so the request is not sent. The request gets a [`Binding`], which
//!    links a request to the call whose response it awaits.
//! 2. The coordinator keeps asking for the next step, which is to wait while call 7 runs.
//! 3. Call 7 ends, and *shares* its response with the request.
//!
//! The option `--trust-keys` says that the server honours idempotency keys. In step 1, the request then *resends* call
//! 7 under its first key, instead of only waiting.
//!
//! Now suppose that `delete(a)` came between the two `create(a)`. The request still joins or resends call 7, to find
//! out how that call ends. But "created" may no longer be true, so the binding says [`Sharing::Denied`]. In step 3, the
//! request does not get the response, and needs a *second decision*.
//!
//! There are two ways to turn a request down:
//!
//! - A *withheld* request gets a warning that it may repeat an earlier call. Normally the client gets through if it
//!   tries again. This is the usual result of a second decision.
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
    /// Send these arguments and this key to the server, and let the request wait for the response.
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
        && matches!(step, Step::Reply(Answer::Refused(_) | Answer::Warning(_), _))
    {
        // The request was waiting for a call, and has now been turned down. It no longer waits, which the journal
        // records in the same way as a client that gives up.
        journal.update(&binding.client_gave_up())?;
    }
    Ok(step)
}

/// The step for a request that already waits for a call. Returns `None` if that call is over but cannot answer the
/// request, which then needs a second decision.
fn step_from_awaited_call(journal: &dyn Table, binding: Binding, now: Timestamp) -> Result<Option<Step>> {
    let Some(record) = journal.find(&Target::Call(binding.send_id.call))? else {
        return Ok(Some(Step::Reply(Answer::EndedElsewhereAndDeleted, ClientLearns::NothingToRecord)));
    };
    if record.state == State::Running && journal.is_alive(record.sending_process) {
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
    Ok(Some(Step::Reply(Answer::Joined(binding.call_label(), response), binding.what_client_learns(record.state))))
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
        let related = self.journal.records_affecting(&self.request.incoming)?;
        let earlier_calls: Vec<_> =
            related.into_iter().map(|record| self.journal.with_current_state(record, self.now)).collect();
        let find = |id| find_call(&earlier_calls, id);
        match self.case().decide(&earlier_calls) {
            Decision::Wait => Ok(Step::Wait),
            // Send a new write. Usually both fields are `None`.
            Decision::Forward { call_without_effect, previous_poll } => {
                // If an identical call had no effect, the new write takes over that call's key and record.
                let call_without_effect = call_without_effect.map(find).transpose()?;
                // If an identical call returned "Still running", the model is polling. The new write remembers any
                // warning about that call, so that the model is not warned at every poll.
                let previous_poll = previous_poll.map(find).transpose()?;
                self.record_new_write(call_without_effect, previous_poll)
            }
            // These three treat the request as a retry: send call `id` again, wait for it, or return its stored result.
            Decision::Resend(id, sharing) => self.resend(find(id)?, sharing),
            Decision::Join(id, sharing) => self.join(find(id)?, sharing),
            Decision::Replay(id) => self.replay(find(id)?),
            Decision::Refuse(id) => self.refuse(find(id)?),
            Decision::Withhold(reasons) => self.warn(reasons, &earlier_calls),
        }
    }

    /// The inputs of the decision, apart from the earlier calls.
    fn case(&self) -> Case<'_> {
        let call = &self.request.incoming;
        let mut safety = self.settings.safety;
        // A request that has resent call 7 can come back here for its second decision. With `--trust-keys` still on,
        // that decision could be to resend call 7 again, and so on without end.
        let has_already_resent = self.request.has_role(Role::FormerSender);
        if has_already_resent {
            safety.trust_keys = false;
        }

        let can_wait = self.now < call.arrived_at + self.settings.wait_max();
        let awaited_call = self.request.binding.map(|binding| binding.send_id.call);
        Case { call, client: self.settings.client, safety, can_wait, awaited_call }
    }
}

fn find_call(calls: &[EarlierCall], id: CallId) -> Result<&EarlierCall> {
    calls.iter().find(|earlier| earlier.record.id == id).ok_or(JournalError::Corrupt)
}
