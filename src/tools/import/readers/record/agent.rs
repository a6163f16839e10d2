//! Reads one agent's events in a saved run back into calls and their deliveries.
//!
//! For example, `Sent, Arrived, Committed, TimedOut` is one call that timed out, although its delivery had an effect.
//!
//! Events refer to a call in three ways. A timeout names its *attempt*, which may have several calls. A request has the
//! call's *number*, which the network's copies share. An effect names the *message* of one such copy.
//!
//! `Sent` and `Arrived` occur for messages in both directions. In a response or a lookup's result, `to` names the
//! message that it answers.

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
        attempt_of_latest_call: None,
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
    attempt_of_latest_call: Option<u32>,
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
            EventKind::ArrivedToNobody(id) => self.read_unawaited_response(at, id),
            EventKind::ReadFailed { lookup } => self.end_lookup(lookup, Found::Failed),
            EventKind::DroppedInOutage { message } => self.read_dropped_by_service(message),
            // These events add nothing to the calls. `agent_event!` matches events such as the agent's pauses and
            // crashes, and `any_event!` matches the listed kinds, whatever their fields.
            agent_event!()
            | any_event!(Refused | Began | Held | Failed | ServiceCrashed | Read)
            | EventKind::ChargeExisted { .. }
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

    /// Stores the result of a lookup. Does nothing if the message is not a known lookup.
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
                // Two calls in a row within one attempt mean that the transport sent the request again.
                let is_transport_retry = self.attempt_of_latest_call == Some(attempt);
                self.attempt_of_latest_call = Some(attempt);

                let index = self.task.calls.len();
                self.last_call_by_attempt.insert(attempt, index);
                let arguments = self.trace.args(args).map();
                self.call_by_number.insert(number, index);
                self.task.calls.push(Call {
                    sent_at: at,
                    is_logged_by_client: true,
                    key: key.map_or(LoggedKey::Absent, |key| LoggedKey::Known(self.trace.key_text(key).into())),
                    arguments: (!arguments.is_empty()).then(|| Arc::new(Arguments::from_payload(arguments.clone()))),
                    is_transport_retry,
                    // Each call after the first says why it belongs to the task. A simulated agent has one operation.
                    // A real client may have several, so the caller regroups its calls and replaces this reason.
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
            Payload::LookupResult { to, .. } | Payload::LookupFailed { to } if is_lost => {
                self.end_lookup(to, Found::Lost);
            }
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
            Payload::LookupResult { to, found: Some(_), .. } => self.end_lookup(to, Found::Something),
            _ => {}
        }
    }

    /// Reads a response for which the client was not waiting. It is kept only if its call timed out. Otherwise it may
    /// be the second response to a redelivered request, which must not replace the response that the client acted on.
    fn read_unawaited_response(&mut self, at: u64, id: MessageId) {
        let Payload::Response { to, answer, .. } = self.trace.message(id).payload else { return };
        let Some(index) = self.delivery_by_request.get(&to) else { return };
        let call = &mut self.task.calls[index.call];
        if call.timed_out_at().is_some() {
            call.late_response =
                answer.status().map(|status| TimedOutcome { at, outcome: CallOutcome::Status(status) });
        }
    }

    /// The service was down, and dropped a message that had arrived. That message is a lookup or a request.
    fn read_dropped_by_service(&mut self, message: MessageId) {
        // If it is a lookup, it counts as lost.
        self.end_lookup(message, Found::Lost);

        // If it is a request, take back the delivery that its `Arrived` event added.
        let Some(dropped) = self.delivery_by_request.remove(&message) else { return };
        self.task.calls[dropped.call].deliveries.remove(dropped.delivery);

        // Copies may have arrived while the request waited for its key. Their deliveries have now moved up by one.
        for index in self.delivery_by_request.values_mut() {
            if index.call == dropped.call && index.delivery > dropped.delivery {
                index.delivery -= 1;
            }
        }
    }
}

fn outcome(response: Response) -> CallOutcome {
    match response {
        Response::Broken { refused: true } => CallOutcome::NotSent,
        _ => response.status().map_or(CallOutcome::ConnectionReset, CallOutcome::Status),
    }
}
