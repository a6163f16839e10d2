//! Decides whether a [request](crate::guard) is sent, waits, or is answered at once, and records that in the journal.
//! All of [`next_step`] runs in one transaction, so no other guard can act in between.
//!
//! For example, call 7 is `create(a)`. Its client times out, and requests `create(a)` again:
//!
//! | Call 7 | [`Decision`] | [`AdmissionStep`] for the new request |
//! |---|---|---|
//! | had no effect | `SendAsNewWrite` | `Send` it as a new write |
//! | is still running | `Join` | `Join` call 7, `Wait` until it ends, and `Reply` with its response |
//! | is still running, but `delete(a)` followed | `Join` | `Join` call 7, `Wait` until it ends, and decide again |
//! | has only just started | `JoinAsCopy` | `Join` call 7, `Wait` until it ends, and decide again after a success |
//! | has succeeded | `Replay` | `Reply` with the stored response |
//! | has succeeded, but `delete(a)` followed | `WithholdAndWarn` | `Reply` with a warning that this may be a repeat |
//! | has an unknown outcome | `RefuseUntilResolved` | `Reply` that a person must check call 7 |
//! | has an unknown outcome, with `--trust-keys` | `Resend` | `Send` it under call 7's key |
//!
//! After `delete(a)`, call 7's result is [outdated](crate::guard). The option `--trust-keys` says that the server
//! honours idempotency keys.
//!
//! A request that has been sent, or has joined a call, has a [`CallBinding`]. Its call may end without a usable
//! response, as when the server dies. The request then needs a second decision.

mod new_write;
mod obstacles;
mod parallel_calls;

pub(super) use self::parallel_calls::ParallelCalls;
use super::{CallBinding, ClientLearns, PendingRequest, ReplyContent, RequestRole, Settings};
use crate::guard::decision::{Decision, DecisionInput, EarlierCall, ReplayForm, ResultSharing};
use crate::guard::error::JournalError;
use crate::guard::record::{CallId, Record, ReplayLimit, State, Timestamp};
use crate::guard::store::{JournalTable, RecordSelector, Result};

/// What the guard must do with a request.
pub(super) enum AdmissionStep {
    /// Nothing yet. [`next_step`] is called again later.
    Wait,
    /// Let the request wait for a call that is running.
    Join(CallBinding),
    /// Send these arguments and this key to the server, and let the request wait for the response.
    Send { binding: CallBinding, arguments: String, key: Option<String>, is_resend: bool },
    /// Reply to the client. Once the reply is written, the journal records what the client has learned, such as
    /// "call 7 has succeeded".
    Reply(ReplyContent, ClientLearns),
}

pub(super) fn next_step<Message>(
    journal: &mut dyn JournalTable,
    request: &PendingRequest<Message>,
    parallel_calls: &mut ParallelCalls,
    settings: Settings,
    now: Timestamp,
) -> Result<AdmissionStep> {
    let mut admission = Admission { journal, request, settings, now };
    if let Some(binding) = request.binding {
        match check_awaited_call(admission.journal, binding, now)? {
            AwaitedCallStatus::FirstRequestLost(earlier) => return admission.join(&earlier, binding.sharing),
            AwaitedCallStatus::StillRunning => return Ok(AdmissionStep::Wait),
            AwaitedCallStatus::Answered(answer, client_learns) => {
                return Ok(AdmissionStep::Reply(answer, client_learns));
            }
            AwaitedCallStatus::NoUsableResponse => {} // Decide again, below.
        }
    }

    let step = admission.decide_and_save(parallel_calls)?;
    let is_turned_down = matches!(
        step,
        AdmissionStep::Reply(ReplyContent::RefusedUntilResolved(_) | ReplyContent::WithheldWithWarning(_), _)
    );
    if is_turned_down && let Some(binding) = request.binding {
        // The request has waited for call 7, but gets a warning or a refusal instead of its result. Record that the
        // request no longer waits, with the same update as when a client gives up. Otherwise the client's next
        // request would find call 7 still awaited, as if its result were about to be delivered.
        admission.journal.update(&binding.gave_up_update())?;
    }
    Ok(step)
}

/// What has become of the call that a request waits for.
enum AwaitedCallStatus {
    StillRunning,
    /// The call has ended, and the request gets this reply.
    Answered(ReplyContent, ClientLearns),
    NoUsableResponse,
    /// The request is a copy, and can now take the place of the first request.
    FirstRequestLost(Box<EarlierCall>),
}

fn check_awaited_call(journal: &dyn JournalTable, binding: CallBinding, now: Timestamp) -> Result<AwaitedCallStatus> {
    let Some(record) = journal.find(&RecordSelector::Call(binding.send_id.call))? else {
        // The call has ended in another guard, and its record expired before this guard looked.
        return Ok(AwaitedCallStatus::Answered(ReplyContent::EndedElsewhereAndDeleted, ClientLearns::NothingToRecord));
    };
    // If a call had no effect, the next identical write reuses its record, and sets a new start time. The stored
    // response then belongs to that later write.
    let is_record_reused = record.started_at != binding.call_started_at;
    if binding.is_copy()
        && !is_record_reused
        && record.has_lost_its_request(|process| journal.is_process_alive(process))
    {
        return Ok(AwaitedCallStatus::FirstRequestLost(Box::new(journal.with_current_state(record, now))));
    }

    // Wait only while the guard that sent the call is alive. A guard that dies leaves its call marked as `Running`.
    if record.state == State::Running && journal.is_process_alive(record.sending_process) {
        return Ok(AwaitedCallStatus::StillRunning);
    }

    // A request that may not share the call's response has waited only so that its warning can say how the call ended.
    let is_first_requests_success = binding.is_copy() && record.state.may_be_success();
    if binding.sharing == ResultSharing::Denied || is_first_requests_success || is_record_reused {
        return Ok(AwaitedCallStatus::NoUsableResponse);
    }
    // The response is only the ID of a background job on the server, and that job was cancelled or has expired.
    if record.has_dead_background_task(now) {
        return Ok(AwaitedCallStatus::NoUsableResponse);
    }
    let Some(response) = journal.payload(record.id)?.response else {
        // No response was stored, for example because the server or the sending guard died first.
        return Ok(AwaitedCallStatus::NoUsableResponse);
    };

    let answer = ReplyContent::JoinedCallResponse(binding.call_label(), response);
    Ok(AwaitedCallStatus::Answered(answer, binding.what_client_learns(record.state)))
}

/// A request that needs a decision. There is one method to carry out each kind of [`Decision`].
struct Admission<'a, Message> {
    journal: &'a mut dyn JournalTable,
    request: &'a PendingRequest<Message>,
    settings: Settings,
    now: Timestamp,
}

impl<Message> Admission<'_, Message> {
    fn decide_and_save(&mut self, parallel_calls: &mut ParallelCalls) -> Result<AdmissionStep> {
        let earlier_calls = self.journal.calls_affecting(&self.decision_input(), self.now)?;
        parallel_calls.add_from(&self.decision_input(), &earlier_calls);
        let earlier_calls = parallel_calls.remove_answered(self.journal, earlier_calls)?;
        let find = |id| find_call(&earlier_calls, id);
        let step = match self.decision_input().decide(&earlier_calls) {
            Decision::Wait => Ok(AdmissionStep::Wait),
            Decision::SendAsNewWrite(predecessors) => self.record_new_write(&predecessors, &earlier_calls),
            Decision::Resend(id, sharing) => self.resend(find(id)?, sharing),
            Decision::Join(id, sharing) => self.join(find(id)?, sharing),
            Decision::JoinAsCopy(id, sharing) => self.join_as_copy(find(id)?, sharing),
            Decision::Replay(id) => self.replay(find(id)?),
            Decision::RefuseUntilResolved(id) => self.refuse(find(id)?),
            Decision::WithholdAndWarn(reasons) => self.withhold_and_warn(reasons, &earlier_calls),
        }?;

        if matches!(step, AdmissionStep::Send { .. }) {
            self.journal.note_call_sent(&self.settings.client, Some(&self.request.incoming), self.now)?;
        }
        Ok(step)
    }

    /// The inputs of the decision, apart from the earlier calls.
    fn decision_input(&self) -> DecisionInput<'_> {
        let new_request = &self.request.incoming;
        let mut safety = self.settings.safety;
        // A request gets at most one `Resend`. Otherwise each unusable response could lead to another, without end. A
        // `Resend` needs `trust_keys`, so turn that off.
        if self.request.has_role(RequestRole::ResentWithoutUsableResponse) {
            safety.trust_keys = false;
        }

        // Before it warns, the guard may wait for a running call to end. It must stop before the client times out.
        let has_time_to_wait = self.now < new_request.arrived_at + self.settings.wait_max_micros();
        let has_time_to_wait_for_failover =
            self.now < new_request.arrived_at + self.settings.failover_wait_max_micros();
        let (already_awaited_call, call_awaited_as_copy) = match self.request.binding {
            Some(binding) if binding.is_copy() => (None, Some(binding.send_id.call)),
            binding => (binding.map(|binding| binding.send_id.call), None),
        };
        let Settings { client, client_timeout_micros, .. } = self.settings;
        DecisionInput {
            new_request,
            client,
            safety,
            client_timeout_micros,
            has_time_to_wait,
            has_time_to_wait_for_failover,
            already_awaited_call,
            call_awaited_as_copy,
        }
    }

    /// Makes the request wait for the earlier call. `sharing` says whether the request then gets that call's result.
    fn join(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        self.register_as_latest_request(earlier, sharing).map(AdmissionStep::Join)
    }

    /// Makes a copy wait for the earlier call, whose first request stays its latest one.
    fn join_as_copy(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        let this_guard = self.settings.client.process;
        let record = Record { waiting_copy_process: Some(this_guard), ..earlier.record.clone() };
        self.journal.save(&record)?;
        Ok(AdmissionStep::Join(CallBinding::new(&record, RequestRole::Copy(this_guard), sharing)))
    }

    /// Answers with the stored response. A call may have none, if the server died and a person then confirmed the
    /// effect. The reply then reports that confirmation.
    fn replay(&mut self, earlier: &EarlierCall) -> Result<AdmissionStep> {
        let response = self.journal.payload(earlier.record.id)?.response;
        let incoming = &self.request.incoming;
        let comes_as_error = match incoming.replay_form {
            ReplayForm::Success => false,
            ReplayForm::SuccessIfStored => response.is_none(),
            ReplayForm::Error => true,
        };
        // Under `--identity`, no repeat is ever sent, so it does not matter what the client makes of the reply.
        let invites_retry =
            comes_as_error && earlier.current_state.has_confirmed_effect() && !incoming.may_run_only_once();
        if invites_retry && self.request.binding.is_none() {
            return self.replay_as_warning(earlier, response);
        }

        let binding = self.register_as_latest_request(earlier, ResultSharing::Allowed)?;

        // A `Replay` adds the note "This call was not sent". Leave that note out if it would be false:
        // 1. The server loses call 7's background job, so the guard sends the retry under call 7's key.
        // 2. The guard stores the response, and checks again whether the retry may have it.
        // 3. If so, the retry arrives here, and the stored response is its own.
        let was_request_sent =
            self.request.binding.is_some_and(|first_binding| first_binding.was_sent_as(binding.send_id));
        let answer = match response {
            Some(response) if was_request_sent => ReplyContent::ServerResponse(response),
            response => ReplyContent::Replay(binding.call_label(), response),
        };

        let delivered_result = binding.what_client_learns(earlier.current_state);
        Ok(AdmissionStep::Reply(answer, delivered_result))
    }

    /// Records that this request now waits for the call's result, in place of the previous request.
    fn register_as_latest_request(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<CallBinding> {
        let mut record = earlier.record.clone();
        let was_previous_request_abandoned = !earlier.is_awaited_by_client && !record.has_client_seen_result();
        if was_previous_request_abandoned {
            // While this flag is set, even a request with other arguments counts as a possible retry, until the client
            // has seen the result.
            record.client_may_have_given_up = true;

            // Limit the wait for the server, after which the outcome counts as unknown. A call starts with the largest
            // possible timestamp as its limit, so `min` sets the limit once, and later retries cannot extend it.
            let response_overdue_at = self.settings.response_overdue_at(self.now);
            record.response_overdue_at = record.response_overdue_at.min(response_overdue_at);
        }

        record.begin_request(self.settings.client.process, self.request.client_deadline);
        // If this request was a copy, it now waits as the latest request instead.
        record.waiting_copy_process.take_if(|process| *process == self.settings.client.process);
        self.journal.save(&record)?;
        Ok(CallBinding::new(&record, RequestRole::Joiner, sharing))
    }

    /// Resends a call that is still `Running`, or that has ended with an `Unknown` outcome.
    ///
    /// For example, call 7 is `set_light(on)` with the key "a". Its client times out, and requests `set_light(on)`
    /// again with the key "b". The guard resends call 7 with "a". The server either does the work now, or replays its
    /// first response. Either way, a success settles call 7, and no person has to check it.
    ///
    /// Whether the retry also gets that success is a separate decision, which arrives here as a [`ResultSharing`]:
    ///
    /// - `Allowed` is the usual case, and the retry gets the success.
    /// - `Denied` means that the success could mislead. If `set_light(off)` has run since call 7, the light may be off.
    ///   The guard then uses the outcome in a warning: "Call 7 has succeeded. Ask again if you want another write."
    ///
    /// The journal also stores the result for later retries. Marking it as outdated keeps it from answering them.
    fn resend(&mut self, earlier: &EarlierCall, sharing: ResultSharing) -> Result<AdmissionStep> {
        let mut record = earlier.record.clone();
        record.is_resent = true;
        // The client has asked again without having an outcome, so assume that it has given up on its first request.
        record.client_may_have_given_up = true;

        // The server may replay a success that has since been undone, or that is too old to answer a later request.
        let may_mislead_later_requests = sharing == ResultSharing::Denied || self.is_old_and_ended(earlier);
        if may_mislead_later_requests {
            record.mark_result_outdated();
        }

        // The client now waits for this guard, and this guard waits for the server.
        let this_guard = self.settings.client.process;
        record.begin_request(this_guard, self.request.client_deadline);
        record.begin_send(this_guard);

        // This send may take effect and undo other calls, so all their results become outdated.
        self.journal.mark_results_outdated_except(Some(record.id))?;

        self.journal.save(&record)?;
        // The call is running again, so an old response such as "timed out" must not pass for that of this send.
        self.journal.set_response(record.id, None)?;

        let binding = CallBinding::new(&record, RequestRole::Sender, sharing);
        let arguments = self.journal.payload(record.id)?.arguments;
        Ok(AdmissionStep::Send { binding, arguments, key: record.key, is_resend: true })
    }

    /// Whether the call has ended, and is past its [replay period](crate::guard::record::REPLAY_PERIOD), which counts
    /// from its start.
    ///
    /// For example, if the guard resends yesterday's `backup`, the server may replay yesterday's result. A later
    /// request for today's backup must not get that result. A call that is still running has no old result,
    /// however long ago it started.
    fn is_old_and_ended(&self, earlier: &EarlierCall) -> bool {
        let is_replay_period_over = matches!(earlier.record.replay_limit, ReplayLimit::Until(end) if end <= self.now);
        let has_ended = earlier.current_state != State::Running;
        has_ended && is_replay_period_over
    }
}

fn find_call(calls: &[EarlierCall], id: CallId) -> Result<&EarlierCall> {
    calls.iter().find(|earlier| earlier.record.id == id).ok_or(JournalError::Corrupt)
}
