//! Decides what happens next to one request, and records that in the journal.
//!
//! [`step`] runs within one transaction, so no other guard can act between the decision and its record. It has three
//! stages:
//!
//! 1. If the request already waits for a call, check whether that call has a result for it.
//! 2. Otherwise load the earlier calls to the tool, and let [`Case::decide`] choose.
//! 3. Write the choice to the journal, and tell the coordinator what to send or reply.
//!
//! A *request* is one message from the client, a *call* is one operation in the journal, and a *send* is one message to
//! the server. A *foreign* call was made with other environment variables, so perhaps for another account.

use super::{Answer, Binding, Content, Obstacle, Pending, Role, Settings};
use crate::guard::decision::{Call, Case, Decision, Doubt, Earlier, Relation, Release, Sharing};
use crate::guard::error::JournalError;
use crate::guard::record::{CallId, REPLAY_PERIOD, Record, State, Timestamp, Warning};
use crate::guard::store::{Payload, Result, Table, Target};

/// How many earlier calls a warning quotes. It lists the ids of the others.
const QUOTED_CALLS_MAX: usize = 3;

/// What the coordinator must do with a request.
pub(super) enum Step {
    /// Nothing yet. The next poll asks again.
    Wait,
    /// Let the request wait for a call that is running.
    Join(Binding),
    /// Send these arguments and this key to the server.
    Send { binding: Binding, arguments: String, key: Option<String> },
    /// Reply with this answer. The content is what the client learns from it.
    Reply(Answer, Content),
}

pub(super) fn step<M>(table: &mut dyn Table, request: &Pending<M>, settings: Settings, now: Timestamp) -> Result<Step> {
    let Some(binding) = request.binding else { return Admission { table, request, settings, now }.run() };
    if let Some(step) = check_awaited_call(table, binding, now)? {
        return Ok(step);
    }
    let step = Admission { table, request, settings, now }.run()?;
    if matches!(step, Step::Reply(Answer::Refused(_) | Answer::Withheld(_), _)) {
        // The journal still shows this request as waiting for the result, which it will not get.
        table.update(&binding.leave())?;
    }
    Ok(step)
}

/// `None` if the call that a request waits for has ended without a response that the request may take.
fn check_awaited_call(table: &dyn Table, binding: Binding, now: Timestamp) -> Result<Option<Step>> {
    let Some(record) = table.find(&Target::Call(binding.ticket.call))? else {
        return Ok(Some(Step::Reply(Answer::Expired, Content::Nothing)));
    };
    if record.state == State::Running && table.is_alive(record.sender) {
        return Ok(Some(Step::Wait));
    }
    // Since the last poll, a new call may have taken over the record, or its task may have been cancelled.
    let has_changed = record.started_at != binding.sent_at || record.has_dead_task(now);
    if binding.sharing == Sharing::Denied || has_changed {
        return Ok(None);
    }
    let reply = |response| Step::Reply(Answer::Joined(binding.citation(), response), binding.content(record.state));
    Ok(table.payload(record.id)?.response.map(reply))
}

/// A request that needs a decision. Each method below `run` carries out one kind of [`Decision`].
struct Admission<'a, M> {
    table: &'a mut dyn Table,
    request: &'a Pending<M>,
    settings: Settings,
    now: Timestamp,
}

impl<M> Admission<'_, M> {
    fn run(mut self) -> Result<Step> {
        let related = self.table.related(&self.request.call)?;
        let earlier: Vec<_> = related.into_iter().map(|record| self.table.observe(record, self.now)).collect();
        let find = |id| find(&earlier, id);
        match self.case().decide(&earlier) {
            Decision::Wait => Ok(Step::Wait),
            Decision::Forward { continues, polls } => {
                self.forward(continues.map(find).transpose()?, polls.map(find).transpose()?)
            }
            Decision::Resend(id, sharing) => self.resend(find(id)?, sharing),
            Decision::Join(id, sharing) => self.join(find(id)?, sharing).map(Step::Join),
            Decision::Replay(id) => self.replay(find(id)?),
            Decision::Refuse(id) => self.refuse(find(id)?),
            Decision::Withhold(doubts) => self.withhold(doubts, &earlier),
        }
    }

    fn case(&self) -> Case<'_> {
        let call = &self.request.call;
        let mut policy = self.settings.policy;
        // A request is resent at most once. Otherwise a response that settles nothing would start a loop.
        if self.request.binding.is_some_and(|binding| binding.role == Role::FormerSender) {
            policy.trust_keys = false;
        }

        let can_wait = self.now < call.arrived_at + self.settings.wait_max();
        let bound_to = self.request.binding.map(|binding| binding.ticket.call);
        Case { call, client: self.settings.client, policy, can_wait, bound_to }
    }

    /// Sends the request as a new write. Both arguments are earlier calls of the same operation. `continued` had no
    /// effect, and passes its key on. `polled` answered that its work was still going on, and the model now asks again.
    fn forward(&mut self, continued: Option<&Earlier>, polled: Option<&Earlier>) -> Result<Step> {
        let call = &self.request.call;
        let client = self.settings.client;
        let mut record = self.new_record();
        if let Some(polled) = polled {
            // The warning about the first poll covers the later ones, for as long as their results are pending.
            let read = polled.record.warnings_to(client).filter(|warning| warning.is_repeat);
            record.warnings = read.map(|warning| Warning { is_foreign: false, ..warning }).collect();
        }

        let mut reuses_record = false;
        if let Some(Earlier { record: first, .. }) = continued {
            inherit_key(&mut record, first, call);
            reuses_record = first.has_environment(&client.environment);
            if reuses_record {
                // The counters go on, so that a late response to the first send is recognised as such.
                record = Record { id: first.id, send: first.send, attempt: first.attempt, ..record };
                // The first send may still have a request, which this record no longer tracks.
                record.was_abandoned = first.state == State::NotApplied;
            } else {
                // A late response must stay in its own environment, so only the key moves to the new record.
                self.table.save(&Record { key: None, ..first.clone() })?;
            }
        }

        record.begin_attempt(client.process, self.request.deadline);
        record.begin_send(client.process);
        // This write may undo earlier ones, so their stored results become out of date.
        self.table.supersede_all_but(None)?;
        if reuses_record {
            self.table.save(&record)?;
            self.table.set_arguments(record.id, &call.arguments)?;
            self.table.set_response(record.id, None)?;
        } else {
            record.id = self.table.insert(&record, &call.arguments)?;
        }
        let binding = Binding::new(&record, Role::Sender, Sharing::Allowed);
        Ok(Step::Send { binding, arguments: call.arguments.clone(), key: record.key })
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
    fn resend(&mut self, earlier: &Earlier, sharing: Sharing) -> Result<Step> {
        let mut record = self.next_attempt(earlier);
        record.is_resent = true;
        record.was_abandoned = true;
        // The call is running again, which must not make an old result look recent.
        let is_old = record.replay_until.is_some_and(|until| until <= self.now) && earlier.state != State::Running;
        if is_old || sharing == Sharing::Denied {
            record.replay_until = None;
        }
        record.begin_send(self.settings.client.process);
        self.table.supersede_all_but(Some(record.id))?;
        self.table.save(&record)?;
        self.table.set_response(record.id, None)?;
        let binding = Binding::new(&record, Role::Sender, sharing);
        Ok(Step::Send { binding, arguments: self.table.payload(record.id)?.arguments, key: record.key })
    }

    /// Makes the request wait for the earlier call, without sending anything.
    fn join(&mut self, earlier: &Earlier, sharing: Sharing) -> Result<Binding> {
        let record = self.next_attempt(earlier);
        self.table.save(&record)?;
        Ok(Binding::new(&record, Role::Follower, sharing))
    }

    /// Answers with the stored result. The request joins the call first, so that its reply can count as seen.
    fn replay(&mut self, earlier: &Earlier) -> Result<Step> {
        let binding = self.join(earlier, Sharing::Allowed)?;
        let response = self.table.payload(earlier.record.id)?.response;
        // If the stored response answers this request's own send, it must not be labelled as a replay.
        let was_sent =
            self.request.binding.is_some_and(|it| it.role == Role::FormerSender && it.ticket == binding.ticket);
        let answer = match response {
            Some(response) if was_sent => Answer::Response(response),
            response => Answer::Replay(binding.citation(), response),
        };
        Ok(Step::Reply(answer, binding.content(earlier.state)))
    }

    /// Answers that the same operation is unknown, and that a person must resolve it.
    fn refuse(&mut self, earlier: &Earlier) -> Result<Step> {
        let doubt = Doubt { call: earlier.record.id, relation: Relation::SameOperation, release: Release::Resolution };
        let mut obstacle = self.obstacle(doubt, earlier);
        self.quote(&mut obstacle)?;
        Ok(Step::Reply(Answer::Refused(Box::new(obstacle)), Content::Nothing))
    }

    /// Answers with a warning about the calls that the request may repeat, from the latest.
    fn withhold(&mut self, doubts: Vec<Doubt>, earlier: &[Earlier]) -> Result<Step> {
        let is_late = self.now >= self.request.deadline;
        let mut obstacles = Vec::new();
        for mut doubt in doubts.iter().rev().copied() {
            // A warning after the client's timeout does not count as read, so the repeat will get another.
            if is_late && doubt.release == Release::Warning {
                doubt.release = Release::NextWarning;
            }
            let mut obstacle = self.obstacle(doubt, find(earlier, doubt.call)?);
            if obstacles.len() < QUOTED_CALLS_MAX && doubt.relation != Relation::OtherDirectory {
                self.quote(&mut obstacle)?;
            }
            obstacles.push(obstacle);
        }
        Ok(Step::Reply(Answer::Withheld(obstacles), Content::Warning(doubts)))
    }

    fn obstacle(&self, doubt: Doubt, earlier: &Earlier) -> Obstacle {
        let is_foreign = !earlier.record.has_environment(&self.settings.client.environment);
        Obstacle { doubt, earlier: earlier.clone(), is_foreign, payload: Payload::default() }
    }

    /// Adds the earlier call's arguments to an obstacle, and its response unless that is from another environment.
    fn quote(&mut self, obstacle: &mut Obstacle) -> Result<()> {
        let record = &obstacle.earlier.record;
        obstacle.payload = self.table.payload(record.id)?;
        if obstacle.is_foreign {
            obstacle.payload.response = None;
        } else if record.state.has_result() && !record.was_shown {
            self.table.save(&Record { was_shown: true, ..record.clone() })?;
        }
        Ok(())
    }

    /// The earlier call's record, with this request as the one that waits for its result.
    fn next_attempt(&self, earlier: &Earlier) -> Record {
        let mut record = earlier.record.clone();
        if !earlier.is_awaited && record.seen_at.is_none() {
            // The client has given up on the earlier request, so the server's time to respond is now limited.
            record.was_abandoned = true;
            record.overdue_at = record.overdue_at.min(self.settings.overdue_at(self.now));
        }
        record.begin_attempt(self.settings.client.process, self.request.deadline);
        record
    }
}

fn find(earlier: &[Earlier], id: CallId) -> Result<&Earlier> {
    earlier.iter().find(|earlier| earlier.record.id == id).ok_or(JournalError::Corrupt)
}

/// Gives `record` the key of the call that it continues, in case the first request still reaches the service.
///
/// A key is dropped once two calls with it were not applied, because the service may have stored an error under it.
fn inherit_key(record: &mut Record, first: &Record, call: &Call) {
    if call.key.is_none() || first.key.is_none() {
        return;
    }
    let was_not_applied = first.state == State::NotApplied;
    let has_failed_twice = was_not_applied && first.has_failed_key;
    if !has_failed_twice {
        record.key.clone_from(&first.key);
        record.has_failed_key = was_not_applied || first.has_failed_key;
    } else if call.key == first.key && call.new_key.is_some() {
        // The client itself has repeated the failed key, so the guard replaces it.
        record.key.clone_from(&call.new_key);
    }
}
