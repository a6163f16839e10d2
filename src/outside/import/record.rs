//! A record, such as the lab saves: all of it was seen, so that it is shown as it is. What explains it is asked of it as of
//! any other task.

use std::collections::BTreeMap;

use super::conventions::Asked;
use super::task::{Call, Effects, End, Form, Found, Look, Served, Task};
use crate::model::AgentId;
use crate::trace::Trace;
use crate::trace::event::{Answer, Delivery, Event, Message, MessageId, Payload, What, agent_event, any_event};

/// The task in a record that is meant, or one that took effect more than once, or else the one with the most calls.
pub fn recorded(trace: &Trace, asked: &Asked) -> Result<Task, String> {
    let meant = |of: &AgentId| asked.trace.as_ref().is_none_or(|number| *number == (of.index() + 1).to_string());
    let counted = |of, is: fn(&Event) -> bool| trace.events().iter().filter(|it| it.agent == of && is(it)).count();
    let count = |of: AgentId| counted(of, asks);
    let is_twice = |of: AgentId| counted(of, |event| matches!(event.what, What::Committed { .. })) > 1;
    // Among equals the first.
    let most = trace.agents().filter(meant).max_by_key(|of| (is_twice(*of), count(*of), std::cmp::Reverse(*of)));
    let of =
        most.filter(|of| count(*of) > 0).ok_or("found no call in it that --trace leaves, allowed: at least one")?;
    let effects = if trace.knows_ledger() { Effects::Seen } else { Effects::NotSeen };
    let mut task = Task::new(Form::Record, &trace.tool_call_of(of).0, effects);
    let working = trace.agents().filter(|of| count(*of) > 0).count();
    if working > 1 {
        let number = of.index() + 1;
        let calls = count(of);
        let note = format!("{working} agents work in the record; this is agent {number}, with {calls} of the calls.");
        task.note(note);
    }
    let (places, served, reads) = Default::default();
    let mut reader = Reader { trace, task, attempts: Vec::new(), places, served, reads };
    trace.events().iter().filter(|event| event.agent == of).for_each(|event| reader.take(event));
    // A simulated agent has one task, whatever it asks for.
    if trace.observed().is_some() {
        // Of a service of the lab's own it is known what it promises, and what tells its tasks apart.
        if trace.knows_contract() { reader.task.part_by_customer() } else { reader.task.part_by_content() }
    }
    Ok(reader.task)
}

/// Whether a call leaves.
const fn asks(event: &Event) -> bool {
    matches!(&event.what, What::Sent(message) if matches!(message.payload, Payload::Request { copy_of: None, .. }))
}

struct Reader<'a> {
    trace: &'a Trace,
    task: Task,
    /// Which attempt each call is of.
    attempts: Vec<u32>,
    /// Where the calls stand, by their numbers.
    places: BTreeMap<u32, usize>,
    /// For each request that has arrived, the place of its call, and of what served it there.
    served: BTreeMap<MessageId, (usize, usize)>,
    /// The places of the reads.
    reads: BTreeMap<MessageId, usize>,
}

impl Reader<'_> {
    fn served(&mut self, request: MessageId) -> Option<&mut Served> {
        self.served.get(&request).map(|(call, served)| &mut self.task.calls[*call].served[*served])
    }

    fn found(&mut self, lookup: MessageId, found: Found) {
        if let Some(place) = self.reads.get(&lookup) {
            self.task.reads[*place].found = found;
        }
    }

    fn ends(&mut self, attempt: u32, at: u64, end: End) {
        let place = self.attempts.iter().rposition(|of| *of == attempt);
        if let Some(call) = place.map(|place| &mut self.task.calls[place]) {
            call.end.get_or_insert((at, end));
        }
    }

    fn sent(&mut self, at: u64, message: &Message) {
        match message.payload {
            Payload::Request { copy_of: None, attempt, call, key, args } => {
                self.places.insert(call, self.task.calls.len());
                self.task.calls.push(Call {
                    sent: at,
                    by_client: true,
                    key: key.map(|key| self.trace.key_text(key)),
                    args: self.trace.args(args).map().clone(),
                    resent: self.attempts.last() == Some(&attempt),
                    ..Call::default()
                });
                self.attempts.push(attempt);
            }
            Payload::Response { to, answer, .. } => {
                if let Some(served) = self.served(to) {
                    (served.to, served.status) = (Some(at), answer.status());
                    served.replayed |= matches!(answer, Answer::Success { replayed: true, .. });
                    served.lost = message.delivery == Delivery::Lost;
                }
            }
            // Before its first call there is nothing to look for.
            Payload::Lookup { .. } if self.task.calls.is_empty() => {}
            Payload::Lookup { .. } => {
                self.reads.insert(message.id, self.task.reads.len());
                let found = if message.delivery == Delivery::Lost { Found::Lost } else { Found::Nothing };
                self.task.reads.push(Look { at, by_key: false, found });
            }
            Payload::Finding { to, .. } | Payload::LookupFailed { to } if message.delivery == Delivery::Lost => {
                self.found(to, Found::Lost);
            }
            _ => {}
        }
    }

    fn arrived(&mut self, at: u64, id: MessageId) {
        match self.trace.message(id).payload {
            Payload::Request { call, .. } => {
                let place = self.places[&call];
                let all = &mut self.task.calls[place].served;
                self.served.insert(id, (place, all.len()));
                all.push(Served { from: at, ..Served::default() });
            }
            Payload::Response { attempt, answer, .. } => {
                let end = answer.status().map_or(End::Broke, End::Answered);
                self.ends(attempt, at, end);
            }
            Payload::Finding { to, found: Some(_), .. } => self.found(to, Found::Something),
            _ => {}
        }
    }

    fn take(&mut self, event: &Event) {
        let at = event.at.as_ms() * 1_000_000;
        match event.what {
            What::Sent(message) => self.sent(at, &message),
            What::Arrived(id) => self.arrived(at, id),
            What::Committed { request, .. } => {
                if let Some(served) = self.served(request) {
                    served.effects.push(at);
                }
            }
            What::TimedOut { attempt } | What::Resending { attempt, .. } => self.ends(attempt, at, End::TimedOut),
            What::Reported(report) => self.task.report = Some((at, report)),
            What::ArrivedToNobody(id) => {
                if let Payload::Response { to, answer, .. } = self.trace.message(id).payload
                    && let Some((call, _)) = self.served.get(&to)
                    && let call = &mut self.task.calls[*call]
                    && call.gave_up().is_some()
                {
                    call.late = answer.status().map(|status| (at, status));
                }
            }
            What::ReadFailed { lookup } => self.found(lookup, Found::Failed),
            // Nobody was there to serve it.
            What::Unheard { message } => {
                self.found(message, Found::Lost);
                if let Some((call, _)) = self.served.remove(&message) {
                    self.task.calls[call].served.pop();
                }
            }
            agent_event!()
            | any_event!(Refused | Began | Held | Failed | ServiceCrashed | Read)
            | What::Stood { .. }
            | What::AttemptStarted { .. }
            | What::Replayed { .. }
            | What::LookupTimedOut { .. }
            | What::Ended { .. } => {}
        }
    }
}
