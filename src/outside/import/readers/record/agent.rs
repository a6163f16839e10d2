//! Reads one agent's events in a saved run back into calls and their deliveries.
//!
//! For example, `Sent, Arrived, Committed, TimedOut` is one call that timed out, although its delivery had an effect.
//!
//! Events refer to a call in three ways. A timeout names its *attempt*, which may have several calls. A request has the
//! call's *number*, which the network's copies share. An effect names the *message* of one such copy.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use retryscope_core::model::AgentId;
use retryscope_core::trace::event::{agent_event, any_event};
use retryscope_core::trace::{self, Event, EventKind, Message, MessageId, Payload, Response, Trace};

use super::agent_number;
use crate::evidence::arguments::Arguments;
use crate::evidence::history::LinkReason;
use crate::import::format::LogFormat;
use crate::import::input::time::MILLISECOND_NS;
use crate::import::task::{Call, CallOutcome, Delivery, Found, LoggedKey, Lookup, Task, TimedOutcome, TimedReport};

/// Puts all of an agent's calls into one task, even if they are for several operations. `None` if it made no call.
pub(super) fn read_as_one_task(trace: &Trace, agent: AgentId) -> Option<Task> {
    let (tool, _) = trace.tool_call_of(agent);
    let mut task = Task::new(LogFormat::SavedRun, tool.into(), Vec::new());
    task.trace_or_session_id = (trace.agents().len() > 1).then(|| agent_number(agent).into());
    let mut reader = Reader {
        trace,
        task,
        last_call_by_attempt: HashMap::new(),
        call_by_number: HashMap::new(),
        delivery_by_request: BTreeMap::new(),
        lookup_by_message: BTreeMap::new(),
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

/// Builds a task from one agent's events. The maps hold indices into the task's calls, deliveries and lookups.
struct Reader<'a> {
    trace: &'a Trace,
    task: Task,
    last_call_by_attempt: HashMap<u32, usize>,
    call_by_number: HashMap<u32, usize>,
    delivery_by_request: BTreeMap<MessageId, DeliveryIndex>,
    lookup_by_message: BTreeMap<MessageId, usize>,
}

impl Reader<'_> {
    fn read(&mut self, event: &Event) {
        let at = event.at.as_ms().saturating_mul(MILLISECOND_NS);
        match event.what {
            EventKind::Sent(message) => self.read_sent(at, &message),
            EventKind::Arrived(id) => self.read_arrived(at, id),
            EventKind::Committed { request, .. } => {
                if let Some(delivery) = self.delivery(request) {
                    delivery.effect_times.push(at);
                }
            }
            // If the transport resends a call that has no outcome yet, that call counts as timed out too.
            EventKind::TimedOut { attempt } | EventKind::Resending { attempt, .. } => {
                self.end_attempt(attempt, TimedOutcome { at, outcome: CallOutcome::TimedOut });
            }
            EventKind::Reported(status) => self.task.report = Some(TimedReport { at, status }),
            // A response arrived after the client had stopped waiting.
            EventKind::ArrivedToNobody(id) => {
                if let Payload::Response { to, answer, .. } = self.trace.message(id).payload
                    && let Some(index) = self.delivery_by_request.get(&to)
                    && let call = &mut self.task.calls[index.call]
                    && call.timed_out_at().is_some()
                {
                    call.late_response =
                        answer.status().map(|status| TimedOutcome { at, outcome: CallOutcome::Status(status) });
                }
            }
            EventKind::ReadFailed { lookup } => self.end_lookup(lookup, Found::Failed),
            // The service was down, so the message did not reach it after all.
            EventKind::Unheard { message } => {
                self.end_lookup(message, Found::Lost);
                if let Some(index) = self.delivery_by_request.remove(&message) {
                    // `Unheard` normally follows its `Arrived` directly, so the call's latest delivery is taken back.
                    self.task.calls[index.call].deliveries.pop();
                }
            }
            // These events add nothing to the calls. `agent_event!` matches events such as the agent's pauses and
            // crashes, and `any_event!` matches the listed kinds, whatever their fields.
            agent_event!()
            | any_event!(Refused | Began | Held | Failed | ServiceCrashed | Read)
            | EventKind::Stood { .. }
            | EventKind::AttemptStarted { .. }
            | EventKind::Replayed { .. }
            | EventKind::LookupTimedOut { .. }
            | EventKind::Ended { .. } => {}
        }
    }

    fn delivery(&mut self, request: MessageId) -> Option<&mut Delivery> {
        let index = self.delivery_by_request.get(&request)?;
        self.task.calls[index.call].deliveries.get_mut(index.delivery)
    }

    fn end_lookup(&mut self, lookup: MessageId, found: Found) {
        if let Some(index) = self.lookup_by_message.get(&lookup) {
            self.task.lookups[*index].found = found;
        }
    }

    /// Gives the attempt's latest call its outcome, unless that call already has one.
    fn end_attempt(&mut self, attempt: u32, end: TimedOutcome) {
        if let Some(index) = self.last_call_by_attempt.get(&attempt) {
            self.task.calls[*index].end.get_or_insert(end);
        }
    }

    fn read_sent(&mut self, at: u64, message: &Message) {
        let is_lost = message.delivery == trace::Delivery::Lost;
        match message.payload {
            // Each request is a new call, unless it is a copy that the network made.
            Payload::Request { copy_of: None, attempt, call: number, key, args } => {
                let index = self.task.calls.len();
                let previous = self.last_call_by_attempt.insert(attempt, index);
                let arguments = self.trace.args(args).map();
                self.call_by_number.insert(number, index);
                self.task.calls.push(Call {
                    sent_at: at,
                    is_logged_by_client: true,
                    key: key.map_or(LoggedKey::Absent, |key| LoggedKey::Known(self.trace.key_text(key).into())),
                    arguments: (!arguments.is_empty()).then(|| Arc::new(Arguments::from_payload(arguments.clone()))),
                    // Two calls in a row within one attempt mean that the HTTP library sent the request again.
                    is_transport_retry: previous.is_some_and(|previous| previous + 1 == index),
                    // All calls of a simulated agent belong together, so link them as if they shared an operation ID.
                    // A real client's calls get their true reasons later, when they are split into tasks.
                    link_reason: (index > 0).then_some(LinkReason::SameOperationId),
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
            // A read before the first call is not a check for that call's effect.
            Payload::Lookup { .. } if !self.task.calls.is_empty() => {
                self.lookup_by_message.insert(message.id, self.task.lookups.len());
                // A later event replaces `Nothing` if the lookup fails or finds an effect.
                let found = if is_lost { Found::Lost } else { Found::Nothing };
                self.task.lookups.push(Lookup { at, operation: "lookup".into(), is_by_key: false, found });
            }
            Payload::Finding { to, .. } | Payload::LookupFailed { to } if is_lost => self.end_lookup(to, Found::Lost),
            _ => {}
        }
    }

    fn read_arrived(&mut self, at: u64, id: MessageId) {
        match self.trace.message(id).payload {
            Payload::Request { call: number, .. } => {
                let Some(&call) = self.call_by_number.get(&number) else { return };
                let deliveries = &mut self.task.calls[call].deliveries;
                self.delivery_by_request.insert(id, DeliveryIndex { call, delivery: deliveries.len() });
                deliveries.push(Delivery { arrived_at: at, ..Delivery::default() });
            }
            Payload::Response { attempt, answer, .. } => {
                self.end_attempt(attempt, TimedOutcome { at, outcome: outcome(answer) });
            }
            Payload::Finding { to, found: Some(_), .. } => self.end_lookup(to, Found::Something),
            _ => {}
        }
    }
}

fn outcome(response: Response) -> CallOutcome {
    match response {
        Response::Broken { refused: true } => CallOutcome::NotSent,
        _ => response.status().map_or(CallOutcome::ConnectionReset, CallOutcome::Status),
    }
}
