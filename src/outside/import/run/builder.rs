//! Builds the events of a trace from a task's calls.
//!
//! Each *delivery* of a call, which is one arrival at the service, becomes a request with its commits and its response.
//! Times are the log's nanoseconds until the events are recorded. Adding 1 or 2 ns keeps an arrival after its sending.

use std::collections::BTreeMap;
use std::sync::Arc;

use retryscope_core::model::{AgentId, ArgsId, Scenario, TaskId, Text, Time, key};
use retryscope_core::trace::observed::Observed;
use retryscope_core::trace::{
    ChargeId, Delivery, Event, EventKind, Key, Message, MessageId, Payload, Recorder as _, Response, Trace,
};

use super::{ReceivedResponse, received_response, refusal, scenario_args};
use crate::import::input::time::MILLISECOND_NS;
use crate::import::task::{self, Call, Outcome, Task};

/// `source` names the file, and `scenario` is the one that explains the task.
pub(in crate::import) fn trace(task: &Task, scenario: Scenario, source: Text) -> Trace {
    let mut builder = TraceBuilder::new(task, scenario);
    // Responses come after all commits, because a replay may name any of them.
    let responses: Vec<PendingResponse> = (0..task.calls.len()).flat_map(|call| builder.add_requests(call)).collect();
    builder.add_commits();
    for response in &responses {
        builder.add_response(response);
    }
    builder.add_attempts();
    builder.finish(source)
}

/// The order of events at one instant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    RequestArrives,
    ServiceActs,
    ResponseLeaves,
    ResponseArrives,
    Timeout,
    Backoff,
    AttemptStarts,
    RequestLeaves,
    Report,
}

struct PendingEvent {
    at: u64,
    phase: Phase,
    kind: EventKind,
}

struct PendingResponse {
    call: usize,
    request: MessageId,
    /// Whether the service's log has it.
    is_from_service: bool,
    is_replay: bool,
    outcome: Outcome,
    sent_at: u64,
    arrives_at: Option<u64>,
}

/// What a call carries, in the trace's terms.
#[derive(Clone, Copy)]
struct CallContent {
    attempt: u32,
    key: Option<Key>,
    args: ArgsId,
}

#[derive(Clone, Copy)]
struct Commit {
    at: u64,
    request: MessageId,
    key: Option<Key>,
}

/// Collects events in any order, and records them in time order.
struct TraceBuilder<'a> {
    task: &'a Task,
    trace: Trace,
    contents: Vec<CallContent>,
    commits: Vec<Commit>,
    /// Messages are numbered as they are added, and renumbered at the end.
    message_count: u32,
    /// The messages of which only one end was logged.
    half_logged: Vec<MessageId>,
    events: Vec<PendingEvent>,
    start: u64,
}

fn narrow(index: usize) -> u32 {
    u32::try_from(index).unwrap_or(u32::MAX)
}

impl<'a> TraceBuilder<'a> {
    fn new(task: &'a Task, scenario: Scenario) -> Self {
        let mut known_args = BTreeMap::from([(key::canonical(&scenario.task.args.to_value()), ArgsId::default())]);
        let mut known_keys = BTreeMap::new();
        let mut trace = Trace::new(Arc::new(scenario));

        let mut contents = Vec::new();
        let mut attempt = 0;
        for call in &task.calls {
            if attempt == 0 || !call.is_resend {
                attempt += 1;
            }
            let mut learn = |key: &str| Key::Given(trace.learn_key(Text::new(key)));
            let key = match &call.key {
                task::Key::Absent => None,
                // Each is a key of its own, because they may differ.
                task::Key::Unknown => Some(learn("[not known]")),
                task::Key::Known(key) => Some(*known_keys.entry(key).or_insert_with(|| learn(key))),
            };
            let args = scenario_args(call.argument_map());
            // A call without logged arguments is shown with those of the task, which have the default id.
            let args = if args.map().is_empty() {
                ArgsId::default()
            } else {
                *known_args.entry(key::canonical(&args.to_value())).or_insert_with(|| trace.learn_args(args))
            };
            contents.push(CallContent { attempt, key, args });
        }

        let start = task.calls.iter().map(|call| call.sent_at).min().unwrap_or_default();
        Self {
            task,
            trace,
            contents,
            commits: Vec::new(),
            message_count: 0,
            half_logged: Vec::new(),
            events: Vec::new(),
            start,
        }
    }

    fn time(&self, at: u64) -> Time {
        if self.task.is_timed { Time::from_ms(at.saturating_sub(self.start) / MILLISECOND_NS) } else { Time::ZERO }
    }

    fn add(&mut self, at: u64, phase: Phase, kind: EventKind) {
        self.events.push(PendingEvent { at, phase, kind });
    }

    /// Adds a call's requests and notes their commits. Returns their responses.
    fn add_requests(&mut self, index: usize) -> Vec<PendingResponse> {
        let call = &self.task.calls[index];
        let received = received_response(call);
        // The first request. Every further delivery is a copy of it.
        let mut original = None;
        let mut responses = Vec::new();
        for (position, delivery) in call.deliveries.iter().enumerate() {
            let received = received.filter(|received| received.delivery == Some(position));
            let arrives_at = received.map(|received| received.at);

            // Whatever the clocks say, the service worked after the request left and before its response arrived.
            let clamp = |at: u64| at.min(arrives_at.unwrap_or(at)).max(call.sent_at + 1);
            let reached_at = clamp(delivery.arrived_at);
            let request = self.add_request(index, original, Some(reached_at));
            original = original.or(Some(request));

            let sent_at = delivery.responded_at.or(arrives_at).map(|at| clamp(at).max(reached_at));
            let outcome = delivery.status.map(Outcome::Status).or(received.map(|received| received.outcome));
            if let (Some(sent_at), Some(outcome)) = (sent_at, outcome) {
                let is_replay = delivery.is_replay;
                responses.push(PendingResponse {
                    call: index,
                    request,
                    is_from_service: true,
                    is_replay,
                    outcome,
                    sent_at,
                    arrives_at,
                });
            }

            for &at in &delivery.effects {
                // A service may respond first and act later.
                let is_deferred = delivery.responded_at.is_some_and(|responded_at| at > responded_at);
                let at = if is_deferred { at } else { clamp(at).min(sent_at.unwrap_or(at)) };
                self.commits.push(Commit { at: at.max(reached_at), request, key: self.contents[index].key });
            }
        }

        // The service's log may lack the request, and a gateway may have sent the response.
        let request = original.unwrap_or_else(|| self.add_request(index, None, None));
        if let Some(ReceivedResponse { at, outcome, delivery: None }) = received {
            let arrives_at = Some(at);
            responses.push(PendingResponse {
                call: index,
                request,
                is_from_service: false,
                is_replay: false,
                outcome,
                sent_at: at,
                arrives_at,
            });
        }
        responses
    }

    fn add_message(&mut self, at: u64, phase: Phase, arrives_at: Option<u64>, payload: Payload) -> MessageId {
        let id = MessageId::from_index(self.message_count);
        self.message_count += 1;
        let delivery = arrives_at.map_or(Delivery::Lost, |at| Delivery::Arrives(self.time(at)));
        let message = Message { id, agent: AgentId::default(), sent_at: self.time(at), delivery, payload };
        self.add(at, phase, EventKind::Sent(message));
        id
    }

    fn add_request(&mut self, index: usize, copy_of: Option<MessageId>, arrives_at: Option<u64>) -> MessageId {
        let call = &self.task.calls[index];
        let CallContent { attempt, key, args } = self.contents[index];
        let payload = Payload::Request { attempt, call: narrow(index + 1), copy_of, key, args };
        let id = self.add_message(call.sent_at, Phase::RequestLeaves, arrives_at, payload);
        match arrives_at {
            Some(at) => self.add(at, Phase::RequestArrives, EventKind::Arrived(id)),
            None if call.outcome() == Some(Outcome::NotSent) => {}
            None => self.half_logged.push(id),
        }
        id
    }

    fn add_response(&mut self, pending: &PendingResponse) {
        let PendingResponse { call, request, is_from_service, outcome, sent_at, arrives_at, .. } = *pending;
        let (answer, action) = match (outcome.status(), outcome.status().and_then(refusal)) {
            (None, _) => (Response::Broken { refused: outcome == Outcome::NotSent }, None),
            (_, Some(refusal)) => (Response::Refused(refusal), Some(EventKind::Refused { refusal, request })),
            _ if outcome.is_success() => self.success(pending),
            _ => (Response::Error { replayed: false }, Some(EventKind::Failed { request, replayed: false })),
        };
        if is_from_service && let Some(action) = action {
            self.add(sent_at, Phase::ServiceActs, action);
        }
        let payload =
            Payload::Response { to: request, attempt: self.contents[call].attempt, call: narrow(call + 1), answer };
        let id = self.add_message(sent_at, Phase::ResponseLeaves, arrives_at, payload);
        if let Some(at) = arrives_at {
            let is_late = self.task.calls[call].late_response.is_some();
            self.add(
                at,
                Phase::ResponseArrives,
                if is_late { EventKind::ArrivedToNobody(id) } else { EventKind::Arrived(id) },
            );
        }
        let has_both_ends = is_from_service && arrives_at.is_some();
        if outcome.status().is_some() && !has_both_ends {
            self.half_logged.push(id);
        }
    }

    /// A success names its own effect. A replay names the effect with its key, or else the latest.
    fn success(&self, pending: &PendingResponse) -> (Response, Option<EventKind>) {
        let request = pending.request;
        let earlier = &self.commits[..self.commits.partition_point(|commit| commit.at <= pending.sent_at)];
        let charge = |index: usize| Some(ChargeId::from_index(narrow(index)));
        if pending.is_from_service
            && let Some(own) = earlier.iter().rposition(|commit| commit.request == request)
        {
            return (Response::Success { charge: charge(own), replayed: false }, None);
        }
        if !pending.is_replay || earlier.is_empty() {
            return (Response::Success { charge: None, replayed: false }, None);
        }
        let key = self.contents[pending.call].key;
        let same_key = earlier.iter().position(|commit| key.is_some() && commit.key == key);
        let charge = charge(same_key.unwrap_or(earlier.len() - 1));
        (Response::Success { charge, replayed: true }, Some(EventKind::Replayed { charge, request }))
    }

    fn add_commits(&mut self) {
        self.commits.sort_by_key(|commit| commit.at);
        for index in 0..self.commits.len() {
            let Commit { at, request, key } = self.commits[index];
            let charge = ChargeId::from_index(narrow(index));
            let kind =
                EventKind::Committed { charge, request, key, task: TaskId::default(), nth: None, earlier: false };
            self.add(at, Phase::ServiceActs, kind);
        }
    }

    fn add_attempts(&mut self) {
        let task = self.task;
        for (index, call) in task.calls.iter().enumerate() {
            let CallContent { attempt, key, .. } = self.contents[index];
            if index == 0 || !call.is_resend {
                self.add(
                    call.sent_at,
                    Phase::AttemptStarts,
                    EventKind::AttemptStarted { attempt, key, times_out_at: None },
                );
            }

            let Some(end) = call.end else { continue };
            let at = end.at.max(call.sent_at + 2);
            let next = task.calls.get(index + 1);
            if let Some(resend) = next.filter(|next| next.is_resend) {
                // Some libraries send again before the first request has ended.
                if at <= resend.sent_at {
                    self.add(at, Phase::Backoff, EventKind::Resending { attempt, until: self.time(resend.sent_at) });
                }
                continue;
            }
            if end.outcome == Outcome::TimedOut {
                self.add(at, Phase::Timeout, EventKind::TimedOut { attempt });
            }
            if task.is_timed
                && let Some(next) = next.filter(|next| at < next.sent_at && next.has_client)
            {
                self.add(at, Phase::Backoff, EventKind::Paused { until: self.time(next.sent_at) });
            }
        }

        if let Some(report) = task.report {
            let last_end = task.calls.iter().filter_map(Call::ended_at).max().unwrap_or_default();
            self.add(report.at.max(last_end), Phase::Report, EventKind::Reported(report.status));
        }
    }

    fn finish(mut self, source: Text) -> Trace {
        let mut events = std::mem::take(&mut self.events);
        events.sort_by_key(|event| (event.at, event.phase));
        let end = events.last().map_or(0, |last| last.at);
        events.push(PendingEvent { at: end, phase: Phase::Report, kind: EventKind::Ended { never_landed: 0 } });

        // A trace numbers its messages in sending order.
        let mut final_ids = vec![MessageId::from_index(0); self.message_count as usize];
        let mut sent_count = 0;
        for event in &events {
            if let EventKind::Sent(message) = event.kind {
                final_ids[message.id.index()] = MessageId::from_index(sent_count);
                sent_count += 1;
            }
        }

        let renumber = |id: &mut MessageId| *id = final_ids[id.index()];
        for PendingEvent { at, mut kind, .. } in events {
            if let Some(id) = kind.message_mut() {
                renumber(id);
            }
            if let EventKind::Sent(Message { payload, .. }) = &mut kind
                && let Payload::Request { copy_of: Some(id), .. } | Payload::Response { to: id, .. } = payload
            {
                renumber(id);
            }
            self.trace.record(Event { at: self.time(at), agent: AgentId::default(), what: kind });
        }
        self.half_logged.iter_mut().for_each(renumber);
        self.half_logged.sort_unstable();

        self.trace.observe(Observed {
            ledger_known: self.task.evidence.gives_verdict(),
            report_known: self.task.report.is_some(),
            promise_known: false,
            unseen: self.half_logged,
            notes: self.task.notes.iter().map(|note| Text::new(note)).collect(),
            ..Observed::whole(source)
        });
        self.trace
    }
}
