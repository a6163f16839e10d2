//! The tasks in a record that the lab or the simulator saved. The record's own verdict is kept.
//!
//! A *record* is a saved trace. This module reads its events back into calls, with their *deliveries*: their arrivals
//! at the service.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use retryscope_core::model::AgentId;
use retryscope_core::model::task::payee;
use retryscope_core::trace::event::{agent_event, any_event};
use retryscope_core::trace::{self, Event, EventKind, Message, MessageId, Payload, Response, Trace, Verdict};

use crate::evidence::arguments::Arguments;
use crate::evidence::history::{self, Link, LoggedCall};
use crate::evidence::{self, Fingerprint, Source};
use crate::import::format::Format;
use crate::import::input::time::MILLISECOND_NS;
use crate::import::options::TrackedOptions;
use crate::import::task::{
    Call, Delivery, End, Evidence, Found, Key, Lookup, Outcome, Task, TimedReport, split_into_tasks,
};

/// The tasks of the agents that `--trace` allows.
pub(in crate::import) fn tasks(trace: &Trace, options: &TrackedOptions) -> Vec<Task> {
    let is_selected =
        |agent: &AgentId| options.given.selection.trace.as_ref().is_none_or(|only| *only == number(*agent));
    let whole: Vec<Task> = trace.agents().filter(is_selected).filter_map(|agent| read_agent(trace, agent)).collect();
    let mut tasks: Vec<Task> = whole.iter().flat_map(|task| split(trace, task.clone())).collect();

    let has_duplicate = tasks.iter().any(|task| task.effects() > 1);
    if trace.verdict() == Verdict::Duplicate && !has_duplicate && options.given.selection.trace.is_none() {
        // Several agents share the task, or the lab knew more about the calls than the record does.
        tasks = merged(whole).into_iter().collect();
    }

    for task in &mut tasks {
        if trace.knows_ledger() {
            task.evidence = Evidence::Observed;
            task.effect_source = Some(Source::Observed);
        } else {
            let responses: Vec<evidence::Response> = task.calls.iter().map(Call::client_view).collect();
            task.uncertain_effects = (evidence::estimate(&responses).max as usize).saturating_sub(task.effects());
        }
    }
    tasks
}

fn number(agent: AgentId) -> String {
    (agent.index() + 1).to_string()
}

fn merged(tasks: Vec<Task>) -> Option<Task> {
    let mut merged = tasks.into_iter().reduce(|mut all, mut next| {
        all.calls.append(&mut next.calls);
        all
    })?;
    merged.calls.sort_by_key(|call| call.sent_at);
    Some(merged)
}

/// A simulated agent has one task. A real client may have had many.
fn split(trace: &Trace, mut whole: Task) -> Vec<Task> {
    if trace.observed().is_none() {
        return vec![whole];
    }

    let calls = std::mem::take(&mut whole.calls);
    let route = Fingerprint::of(&whole.operation);
    let logged = calls.iter().map(|call| LoggedCall {
        // For the lab's own service, each customer is one task.
        name: trace.knows_contract().then(|| Fingerprint::of(payee(&call.argument_map()))),
        ..call.logged(route)
    });
    let memberships = history::group(&logged.collect::<Vec<_>>());

    let mut tasks: Vec<Task> = Vec::new();
    for calls in split_into_tasks(calls, &memberships, |call| call) {
        // Without a duplicate in the record, each effect but the last ends a task.
        let mut effects_left: usize = calls.iter().map(Call::effects).sum();
        let mut current = Vec::new();
        for call in calls {
            let effects = call.effects();
            effects_left -= effects;
            current.push(call);
            if trace.verdict() != Verdict::Duplicate && effects > 0 && effects_left > 0 {
                tasks.push(Task { calls: std::mem::take(&mut current), ..whole.clone() });
            }
        }
        tasks.push(Task { calls: current, ..whole.clone() });
    }
    tasks
}

/// `None` if the agent made no call.
fn read_agent(trace: &Trace, agent: AgentId) -> Option<Task> {
    let mut task = Task::new(Format::Record, (*trace.tool_call_of(agent).0).into(), Vec::new());
    task.trace = (trace.agents().len() > 1).then(|| number(agent).into());
    let mut reader = Reader {
        trace,
        task,
        last_calls: HashMap::new(),
        calls: HashMap::new(),
        deliveries: BTreeMap::new(),
        lookups: BTreeMap::new(),
    };
    for event in trace.events().iter().filter(|event| event.agent == agent) {
        reader.read(event);
    }
    if reader.task.calls.is_empty() { None } else { Some(reader.task) }
}

#[derive(Clone, Copy)]
struct DeliveryIndex {
    call: usize,
    delivery: usize,
}

/// The maps hold indices into the task.
struct Reader<'a> {
    trace: &'a Trace,
    task: Task,
    /// The latest call of each attempt.
    last_calls: HashMap<u32, usize>,
    /// Each call by its number.
    calls: HashMap<u32, usize>,
    deliveries: BTreeMap<MessageId, DeliveryIndex>,
    lookups: BTreeMap<MessageId, usize>,
}

fn outcome(response: Response) -> Outcome {
    match response {
        Response::Broken { refused: true } => Outcome::NotSent,
        _ => response.status().map_or(Outcome::Reset, Outcome::Status),
    }
}

impl Reader<'_> {
    fn delivery(&mut self, request: MessageId) -> Option<&mut Delivery> {
        let index = self.deliveries.get(&request)?;
        self.task.calls[index.call].deliveries.get_mut(index.delivery)
    }

    fn end_lookup(&mut self, lookup: MessageId, found: Found) {
        if let Some(index) = self.lookups.get(&lookup) {
            self.task.lookups[*index].found = found;
        }
    }

    fn end_attempt(&mut self, attempt: u32, end: End) {
        if let Some(index) = self.last_calls.get(&attempt) {
            self.task.calls[*index].end.get_or_insert(end);
        }
    }

    fn sent(&mut self, at: u64, message: &Message) {
        let is_lost = message.delivery == trace::Delivery::Lost;
        match message.payload {
            Payload::Request { copy_of: None, attempt, call, key, args } => {
                let index = self.task.calls.len();
                let previous = self.last_calls.insert(attempt, index);
                let arguments = self.trace.args(args).map();
                self.calls.insert(call, index);
                self.task.calls.push(Call {
                    sent_at: at,
                    has_client: true,
                    key: key.map_or(Key::Absent, |key| Key::Known(self.trace.key_text(key).into())),
                    arguments: (!arguments.is_empty()).then(|| Arc::new(Arguments::from_payload(arguments.clone()))),
                    is_resend: previous.is_some_and(|previous| previous + 1 == index),
                    link: (index > 0).then_some(Link::Name),
                    ..Call::default()
                });
            }
            Payload::Response { to, answer, .. } => {
                if let Some(delivery) = self.delivery(to) {
                    delivery.responded_at = Some(at);
                    delivery.status = answer.status();
                    delivery.is_replay |= matches!(answer, Response::Success { replayed: true, .. });
                    delivery.is_response_lost = is_lost;
                }
            }
            // A read before the first call does not check on it.
            Payload::Lookup { .. } if !self.task.calls.is_empty() => {
                self.lookups.insert(message.id, self.task.lookups.len());
                // A later event replaces `Nothing` if the lookup fails or finds an effect.
                let found = if is_lost { Found::Lost } else { Found::Nothing };
                self.task.lookups.push(Lookup { at, operation: "lookup".into(), by_key: false, found });
            }
            Payload::Finding { to, .. } | Payload::LookupFailed { to } if is_lost => self.end_lookup(to, Found::Lost),
            _ => {}
        }
    }

    fn arrived(&mut self, at: u64, id: MessageId) {
        match self.trace.message(id).payload {
            Payload::Request { call, .. } => {
                let Some(&call) = self.calls.get(&call) else { return };
                let deliveries = &mut self.task.calls[call].deliveries;
                self.deliveries.insert(id, DeliveryIndex { call, delivery: deliveries.len() });
                deliveries.push(Delivery { arrived_at: at, ..Delivery::default() });
            }
            Payload::Response { attempt, answer, .. } => {
                self.end_attempt(attempt, End { at, outcome: outcome(answer) });
            }
            Payload::Finding { to, found: Some(_), .. } => self.end_lookup(to, Found::Something),
            _ => {}
        }
    }

    fn read(&mut self, event: &Event) {
        let at = event.at.as_ms().saturating_mul(MILLISECOND_NS);
        match event.what {
            EventKind::Sent(message) => self.sent(at, &message),
            EventKind::Arrived(id) => self.arrived(at, id),
            EventKind::Committed { request, .. } => {
                if let Some(delivery) = self.delivery(request) {
                    delivery.effects.push(at);
                }
            }
            EventKind::TimedOut { attempt } | EventKind::Resending { attempt, .. } => {
                self.end_attempt(attempt, End { at, outcome: Outcome::TimedOut });
            }
            EventKind::Reported(status) => self.task.report = Some(TimedReport { at, status }),
            EventKind::ArrivedToNobody(id) => {
                if let Payload::Response { to, answer, .. } = self.trace.message(id).payload
                    && let Some(index) = self.deliveries.get(&to)
                    && let call = &mut self.task.calls[index.call]
                    && call.timed_out_at().is_some()
                {
                    call.late_response = answer.status().map(|status| End { at, outcome: Outcome::Status(status) });
                }
            }
            EventKind::ReadFailed { lookup } => self.end_lookup(lookup, Found::Failed),
            // The service was down, so the message did not reach it after all.
            EventKind::Unheard { message } => {
                self.end_lookup(message, Found::Lost);
                if let Some(index) = self.deliveries.remove(&message) {
                    self.task.calls[index.call].deliveries.pop();
                }
            }
            agent_event!()
            | any_event!(Refused | Began | Held | Failed | ServiceCrashed | Read)
            | EventKind::Stood { .. }
            | EventKind::AttemptStarted { .. }
            | EventKind::Replayed { .. }
            | EventKind::LookupTimedOut { .. }
            | EventKind::Ended { .. } => {}
        }
    }
}
