//! Decides on one request and records the decision, within a transaction.

use super::{Answer, Binding, Content, Pending, Settings, Ticket};
use crate::guard::decision::{Decision, Earlier, decide};
use crate::guard::error::JournalError;
use crate::guard::record::{CallId, Change, Record, State, Timestamp};
use crate::guard::store::{Payload, Result, Table, Target, Update};

/// How many earlier calls a warning quotes. It lists the ids of the others.
const QUOTED_CALLS_MAX: usize = 3;

pub(super) enum Step {
    Wait,
    Join(Binding),
    Send { binding: Binding, arguments: String, key: Option<String> },
    Reply(Answer, Content),
}

pub(super) fn step<M>(table: &mut dyn Table, pending: &Pending<M>, settings: Settings, now: Timestamp) -> Result<Step> {
    let Some(binding) = pending.binding else { return Admission { table, pending, settings, now }.run() };
    if let Some(step) = follow(table, binding, now)? {
        return Ok(step);
    }
    let step = Admission { table, pending, settings, now }.run()?;
    if matches!(step, Step::Reply(_, Content::Nothing | Content::Warning(_))) {
        table.update(&binding.give_up())?;
    }
    Ok(step)
}

/// Checks on the call that a request has joined. `None` if it ended without a response, and needs a new decision.
fn follow(table: &dyn Table, binding: Binding, now: Timestamp) -> Result<Option<Step>> {
    let id = binding.ticket.call;
    let Some(record) = table.find(&Target::Call(id))? else {
        return Ok(Some(Step::Reply(Answer::Expired, Content::Nothing)));
    };
    let content = binding.content(record.has_succeeded());
    if table.observe(record, now).state == State::Running {
        return Ok(Some(Step::Wait));
    }
    Ok(table.payload(id)?.response.map(|response| Step::Reply(Answer::Joined(id, response), content)))
}

struct Admission<'a, M> {
    table: &'a mut dyn Table,
    pending: &'a Pending<M>,
    settings: Settings,
    now: Timestamp,
}

impl<M> Admission<'_, M> {
    fn run(mut self) -> Result<Step> {
        let call = &self.pending.call;
        let related = self.table.related(call)?;
        let earlier: Vec<_> = related.into_iter().map(|record| self.table.observe(record, self.now)).collect();
        let find = |id: CallId| earlier.iter().find(|earlier| earlier.record.id == id).ok_or(JournalError::Corrupt);
        Ok(match decide(call, self.settings.process, &earlier, self.settings.policy) {
            Decision::Wait => Step::Wait,
            Decision::Forward { continues, corrects } => {
                for id in corrects {
                    self.table.update(&Update::of_call(id, Change::Correct))?;
                }
                self.forward(continues.map(find).transpose()?)?
            }
            Decision::Resend(id) => self.resend(find(id)?)?,
            Decision::Join(id) => Step::Join(self.join(find(id)?)?),
            Decision::Replay(id) => {
                let replayed = find(id)?;
                let content = self.join(replayed)?.content(replayed.record.has_succeeded());
                Step::Reply(Answer::Replay(id, self.table.payload(id)?.response), content)
            }
            Decision::Refuse(id) => {
                let refused = (find(id)?.clone(), self.table.payload(id)?);
                Step::Reply(Answer::Refused(Box::new(refused)), Content::Nothing)
            }
            Decision::Withhold(ids) => {
                let mut doubts = Vec::new();
                for id in ids.iter().rev().copied() {
                    let is_quoted = doubts.len() < QUOTED_CALLS_MAX;
                    let payload = if is_quoted { self.table.payload(id)? } else { Payload::default() };
                    doubts.push((find(id)?.clone(), payload));
                }
                Step::Reply(Answer::Withheld(doubts), Content::Warning(ids))
            }
        })
    }

    fn forward(&mut self, continued: Option<&Earlier>) -> Result<Step> {
        let call = &self.pending.call;
        let mut record = Record {
            tool: call.tool.clone(),
            operation: call.operation.clone(),
            identity: call.identity.clone(),
            key: call.key.clone(),
            is_strict: self.settings.policy.is_strict,
            started_at: self.now,
            ..Record::default()
        };
        if let Some(Earlier { record: first, .. }) = continued {
            let key = record.key.map(|new| first.key.clone().unwrap_or(new));
            // The counters go on, so that late news of the first send is recognised as such.
            record = Record { id: first.id, send: first.send, attempt: first.attempt, key, ..record };
            // The first send may still have a request, which this record no longer tracks.
            record.was_abandoned = first.state == State::NotApplied;
        }
        record.begin_attempt(self.settings.process, self.pending.deadline);
        record.begin_send(self.settings.process, self.settings.overdue_at(self.now));
        if continued.is_some() {
            self.table.save(&record)?;
            self.table.set_arguments(record.id, &call.arguments)?;
            self.table.set_response(record.id, None)?;
        } else {
            record.id = self.table.insert(&record, &call.arguments)?;
        }
        Ok(send(record, call.arguments.clone()))
    }

    fn resend(&mut self, earlier: &Earlier) -> Result<Step> {
        let mut record = self.next_attempt(earlier);
        record.is_resent = true;
        record.was_abandoned = true;
        record.begin_send(self.settings.process, self.settings.overdue_at(self.now));
        self.table.save(&record)?;
        self.table.set_response(record.id, None)?;
        let arguments = self.table.payload(record.id)?.arguments;
        Ok(send(record, arguments))
    }

    fn join(&mut self, earlier: &Earlier) -> Result<Binding> {
        let record = self.next_attempt(earlier);
        self.table.save(&record)?;
        Ok(binding(&record))
    }

    fn next_attempt(&self, earlier: &Earlier) -> Record {
        let mut record = earlier.record.clone();
        record.was_abandoned |= !earlier.is_awaited && record.seen_at.is_none();
        record.begin_attempt(self.settings.process, self.pending.deadline);
        record
    }
}

const fn binding(record: &Record) -> Binding {
    Binding { ticket: Ticket { call: record.id, send: record.send }, attempt: record.attempt, is_sender: false }
}

fn send(record: Record, arguments: String) -> Step {
    Step::Send { binding: Binding { is_sender: true, ..binding(&record) }, arguments, key: record.key }
}
