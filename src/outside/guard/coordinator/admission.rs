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
//!
//! An *attempt* is a request from the client, and a *send* is a message to the server. A client's *environment* is its
//! environment variables. A call from another environment is *foreign*, and may have used another account.
//!
//! If the request may be a retry of call 7 but cannot share its result, the guard may *withhold* it and reply with a
//! warning. A [`Doubt`] is the reason: "call 7 has the same arguments, so warn once". An [`Obstacle`] adds call 7's
//! record, arguments and response, from which the warning is written.
//!
//! These fields of a [`Record`] are set here, and steer the decision on the next request:
//!
//! | Field | What it decides |
//! |---|---|
//! | `was_abandoned` | The client gave up on a request, so until it sees the result, its next call may be a retry |
//! | `overdue_at` | From then on, a running call for which no request waits counts as unknown |
//! | `replay_until` | Until then, the stored result may answer a retry. With `None`, it may not |
//! | `is_resent` | An error leaves the outcome unknown, because an earlier send may have taken effect |

use super::{Answer, Binding, Obstacle, PendingRequest, ReplyContent, Role, Settings};
use crate::guard::decision::{Case, Decision, Doubt, EarlierCall, NewCall, Relation, Sharing, WithheldUntil};
use crate::guard::error::JournalError;
use crate::guard::record::{CallId, REPLAY_PERIOD, Record, State, Timestamp, Warning};
use crate::guard::store::{Payload, Result, Table, Target};

/// How many earlier calls a warning quotes. It lists the ids of the others.
const QUOTED_CALLS_MAX: usize = 3;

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
        table.update(&binding.give_up_without_time_limit())?;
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

    // Since the last check, a new write may have reused the record (see `forward_in_place_of`). Or the stored response
    // may be the handle of a task (MCP's background job) that has been cancelled.
    let was_record_reused = record.started_at != binding.sent_at;
    if binding.sharing == Sharing::Denied || was_record_reused || record.has_dead_task(now) {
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
        // If this request has already been resent under an earlier call's key, it must not be resent again. Otherwise a
        // response that leaves the outcome unknown would start an endless loop.
        if self.request.has_role(Role::FormerSender) {
            policy.trust_keys = false;
        }

        let can_wait = self.now < call.arrived_at + self.settings.wait_max();
        let awaited_call = self.request.binding.map(|binding| binding.send_id.call);
        Case { call, client: self.settings.client, policy, can_wait, awaited_call }
    }

    /// Sends the request as a new write. Usually both arguments are `None`. Each is an earlier call of the same
    /// operation:
    ///
    /// - `continued` had no effect, because the server asked for input or a person resolved it as not applied. The new
    ///   write inherits its idempotency key.
    /// - `polled` returned a result such as "Still running", and the model now asks again.
    fn forward(&mut self, continued: Option<&EarlierCall>, polled: Option<&EarlierCall>) -> Result<Step> {
        let call = &self.request.call;
        let client = self.settings.client;
        let mut record = self.new_record();
        if let Some(polled) = polled {
            // The new record inherits the warning about the first poll, so that a polling model is warned only once.
            // The new record has this client's environment, so a warning to this client is not foreign to it.
            let repeat_warnings = polled.record.warnings_to(client).filter(|warning| warning.is_repeat);
            record.warnings = repeat_warnings.map(|warning| Warning { is_foreign: false, ..warning }).collect();
        }

        if let Some(EarlierCall { record: previous, .. }) = continued {
            inherit_key(&mut record, previous, call);
            if previous.has_environment(&client.environment) {
                return self.forward_in_place_of(previous, record);
            }
            // Other environment variables may mean another account, whose late response must not answer this request.
            // So the records stay separate, and only the key moves.
            self.table.save(&Record { key: None, ..previous.clone() })?;
        }

        self.begin_write(&mut record)?;
        record.id = self.table.insert(&record, &call.arguments)?;
        let binding = Binding::new(&record, Role::Sender, Sharing::Allowed);
        Ok(Step::Send { binding, arguments: call.arguments.clone(), key: record.key })
    }

    /// Sends the request as a new write, whose `record` overwrites `previous` in the journal.
    fn forward_in_place_of(&mut self, previous: &Record, mut record: Record) -> Result<Step> {
        record.id = previous.id;
        // The counters go on, so that a late response to the previous send is recognised as such.
        record.latest_send = previous.latest_send;
        record.latest_attempt = previous.latest_attempt;
        // A request may have been waiting when a person resolved the call as not applied. The new record does not
        // track that request, so it counts as given up.
        record.was_abandoned = previous.state == State::NotApplied;

        let arguments = &self.request.call.arguments;
        self.begin_write(&mut record)?;
        self.table.save(&record)?;
        self.table.set_arguments(record.id, arguments)?;
        self.table.set_response(record.id, None)?;
        let binding = Binding::new(&record, Role::Sender, Sharing::Allowed);
        Ok(Step::Send { binding, arguments: arguments.clone(), key: record.key })
    }

    fn begin_write(&mut self, record: &mut Record) -> Result<()> {
        record.begin_attempt(self.settings.client.process, self.request.deadline);
        record.begin_send(self.settings.client.process);
        // This write may undo earlier ones, so their stored results become out of date.
        self.table.mark_all_results_outdated()
    }

    fn new_record(&self) -> Record {
        let call = &self.request.call;
        Record {
            tool: call.tool.clone(),
            operation: call.operation.clone(),
            identity: call.identity.clone(),
            inputs: call.inputs.clone(),
            key: call.key.clone(),
            directory: Some(self.settings.client.directory),
            environment: Some(self.settings.client.environment.fingerprint()),
            is_strict: self.settings.policy.is_strict,
            started_at: self.now,
            replay_until: Some(self.now + REPLAY_PERIOD),
            ..Record::default()
        }
    }

    /// Sends the earlier call's arguments and key again, so that a server that honours keys runs it only once.
    fn resend(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Step> {
        let mut record = self.record_with_next_attempt(earlier);
        record.is_resent = true;
        record.was_abandoned = true;

        // If yesterday's backup is resent, the server may replay yesterday's result. The call counts as running again,
        // so today's requests could be given that result. Clearing `replay_until` prevents this.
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

    /// Makes the request wait for the earlier call, without sending anything.
    fn join(&mut self, earlier: &EarlierCall, sharing: Sharing) -> Result<Binding> {
        let record = self.record_with_next_attempt(earlier);
        self.table.save(&record)?;
        Ok(Binding::new(&record, Role::Follower, sharing))
    }

    /// Answers with the stored result. The request joins the call first, so that its reply can count as seen.
    fn replay(&mut self, earlier: &EarlierCall) -> Result<Step> {
        let binding = self.join(earlier, Sharing::Allowed)?;
        let response = self.table.payload(earlier.record.id)?.response;
        // If the stored response answers this request's own send, it must not be labelled as a replay.
        let answers_own_send = self.request.has_role(Role::FormerSender)
            && self.request.binding.is_some_and(|previous| previous.send_id == binding.send_id);
        let answer = match response {
            Some(response) if answers_own_send => Answer::Response(response),
            response => Answer::Replay(binding.citation(), response),
        };
        Ok(Step::Reply(answer, binding.reply_content(earlier.state)))
    }

    /// Answers that the same operation is unknown, and that a person must resolve it.
    fn refuse(&mut self, earlier: &EarlierCall) -> Result<Step> {
        let doubt = Doubt {
            call: earlier.record.id,
            relation: Relation::SameOperation,
            withheld_until: WithheldUntil::Resolved,
        };
        let mut obstacle = self.obstacle(doubt, earlier);
        self.add_quotation(&mut obstacle)?;
        Ok(Step::Reply(Answer::Refused(Box::new(obstacle)), ReplyContent::Nothing))
    }

    /// Answers with a warning about the calls that the request may repeat, from the latest.
    fn withhold(&mut self, doubts: Vec<Doubt>, earlier_calls: &[EarlierCall]) -> Result<Step> {
        let has_client_timed_out = self.now >= self.request.deadline;
        let mut obstacles = Vec::new();
        for mut doubt in doubts.iter().rev().copied() {
            // A warning after the client's timeout does not count as read, so the repeat will get another.
            if has_client_timed_out && doubt.withheld_until == WithheldUntil::Warned {
                doubt.withheld_until = WithheldUntil::WarnedAgain;
            }
            let mut obstacle = self.obstacle(doubt, find_call(earlier_calls, doubt.call)?);
            // A call from another working directory is never quoted.
            if obstacles.len() < QUOTED_CALLS_MAX && doubt.relation != Relation::SameOperationElsewhere {
                self.add_quotation(&mut obstacle)?;
            }
            obstacles.push(obstacle);
        }
        Ok(Step::Reply(Answer::Withheld(obstacles), ReplyContent::Warning(doubts)))
    }

    fn obstacle(&self, doubt: Doubt, earlier: &EarlierCall) -> Obstacle {
        let is_foreign = !earlier.record.has_environment(&self.settings.client.environment);
        Obstacle { doubt, earlier: earlier.clone(), is_foreign, payload: Payload::default() }
    }

    /// Adds the earlier call's arguments to an obstacle, and its response unless that is from another environment.
    fn add_quotation(&mut self, obstacle: &mut Obstacle) -> Result<()> {
        let record = &obstacle.earlier.record;
        obstacle.payload = self.table.payload(record.id)?;
        if obstacle.is_foreign {
            obstacle.payload.response = None;
        } else if record.state.has_result() && !record.was_shown_in_warning {
            // A client that reads the result here and still calls again means a new write, and must not get a replay.
            self.table.save(&Record { was_shown_in_warning: true, ..record.clone() })?;
        }
        Ok(())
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

fn find_call(calls: &[EarlierCall], id: CallId) -> Result<&EarlierCall> {
    calls.iter().find(|earlier| earlier.record.id == id).ok_or(JournalError::Corrupt)
}

/// Gives `record` the key of the call that it continues, in case the previous request still reaches the service.
///
/// A key has *failed* if a person resolved a call with that key as not applied. After the second failure the key is
/// dropped, because the service may have stored an error under it.
fn inherit_key(record: &mut Record, previous: &Record, call: &NewCall) {
    if call.key.is_none() || previous.key.is_none() {
        return;
    }
    let was_not_applied = previous.state == State::NotApplied;
    let has_failed_twice = was_not_applied && previous.has_failed_key;
    if !has_failed_twice {
        record.key.clone_from(&previous.key);
        record.has_failed_key = was_not_applied || previous.has_failed_key;
    } else if call.key == previous.key && call.new_key.is_some() {
        // The client itself has repeated the failed key, so the guard replaces it.
        record.key.clone_from(&call.new_key);
    }
}
