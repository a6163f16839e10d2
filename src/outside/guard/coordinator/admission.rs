//! A client's request to run a tool has reached the guard. Should it be sent, wait, or be answered at once? This file
//! gets that decision, and records it in the journal of calls. All of [`next_step`] runs in one transaction, so no
//! other guard can act in between.
//!
//! For example, call 7 is `create(a)`. Its client times out, and requests `create(a)` again:
//!
//! | Call 7 | [`Decision`] | [`Step`] for the new request |
//! |---|---|---|
//! | had no effect | `Forward` | `Send` it as a new write |
//! | is still running | `Join` | `Join` call 7, `Wait` until it ends, and `Reply` with its response |
//! | has succeeded | `Replay` | `Reply` with the stored response |
//! | has succeeded, but `delete(a)` followed | `Withhold` | `Reply` with a warning that this may be a repeat |
//! | has an unknown outcome | `Refuse` | `Reply` that a person must check call 7 |
//! | has an unknown outcome, with `--trust-keys` | `Resend` | `Send` it under call 7's key |
//!
//! The option `--trust-keys` says that the server honours idempotency keys.
//!
//! A request that waits for a call has a [`Binding`], which names that call. If the call ends without a response that
//! the request can use, the guard decides on the request again.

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
    if let Some(binding) = request.binding {
        match check_awaited_call(journal, binding, now)? {
            AwaitedCall::StillRunning => return Ok(Step::Wait),
            AwaitedCall::Answered(answer, client_learns) => return Ok(Step::Reply(answer, client_learns)),
            AwaitedCall::NoUsableResponse => {} // Decide again, below.
        }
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

/// What has become of the call that a request waits for.
enum AwaitedCall {
    StillRunning,
    Answered(Answer, ClientLearns),
    NoUsableResponse,
}

fn check_awaited_call(journal: &dyn Table, binding: Binding, now: Timestamp) -> Result<AwaitedCall> {
    let Some(record) = journal.find(&Target::Call(binding.send_id.call))? else {
        return Ok(AwaitedCall::Answered(Answer::EndedElsewhereAndDeleted, ClientLearns::NothingToRecord));
    };
    // Wait only while the guard that sent the call is alive. A guard that dies leaves its call marked as `Running`.
    if record.state == State::Running && journal.is_alive(record.sending_process) {
        return Ok(AwaitedCall::StillRunning);
    }

    // The request may be barred from sharing the call's response. For example, if `delete(a)` came between the two
    // `create(a)`, the response "created" may no longer be true.
    if binding.sharing == Sharing::Denied {
        return Ok(AwaitedCall::NoUsableResponse);
    }
    // If a call had no effect, the next identical write reuses its record, and sets a new start time. The binding
    // still holds the old time.
    let belongs_to_later_write = record.started_at != binding.sent_at;
    if belongs_to_later_write {
        return Ok(AwaitedCall::NoUsableResponse);
    }
    // The response is only the handle of a background task, and that task was cancelled or has expired.
    if record.has_dead_background_task(now) {
        return Ok(AwaitedCall::NoUsableResponse);
    }
    let Some(response) = journal.payload(record.id)?.response else {
        // No response was stored, for example because the server or the sending guard died first.
        return Ok(AwaitedCall::NoUsableResponse);
    };

    let answer = Answer::Joined(binding.call_label(), response);
    Ok(AwaitedCall::Answered(answer, binding.what_client_learns(record.state)))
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
            // A new write usually has neither field. Each field names an identical earlier call to inherit from.
            Decision::Forward { call_without_effect, previous_poll } => {
                // A call that had no effect passes on its key and record.
                let call_without_effect = call_without_effect.map(find).transpose()?;
                // A model polls a slow tool by repeating its call, and the first repeat gets a warning. Each poll
                // passes on the fact that the model was warned, so that the next poll needs no warning.
                let previous_poll = previous_poll.map(find).transpose()?;
                self.record_new_write(call_without_effect, previous_poll)
            }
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
        // If a request has resent call 7 and cannot use the response, the guard decides again. With `--trust-keys`
        // still on, the guard could choose another resend, and so on without end.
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
