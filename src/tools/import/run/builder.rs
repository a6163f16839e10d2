//! Builds the events of a trace from the calls in a log.
//!
//! A *commit* is one effect. Each delivery becomes a request with its commits and its response. For example, a call
//! that took effect but whose response was lost becomes:
//!
//! ```text
//! AttemptStarted, Sent(request), Arrived(request), Committed, Sent(response), TimedOut
//! ```
//!
//! Events are collected kind by kind, with the log's times in nanoseconds. At the end they are sorted by time, and
//! their times become milliseconds since the first call.

mod clocks;
mod contents;

use std::sync::Arc;

use retryscope_core::model::key::canonical;
use retryscope_core::model::{AgentId, Scenario, TaskId, Text, Time};
use retryscope_core::trace::observed::Observed;
use retryscope_core::trace::{
    ChargeId, Delivery as MessageFate, Event, EventKind, Key, Message, MessageId, Payload, Recorder as _, Response,
    Trace,
};

use self::clocks::CorrectedTimes;
use self::contents::CallContent;
use super::{ROUND_TRIP_MIN_NS, ReceivedResponse, received_response, refusal_of_status};
use crate::import::input::time::MILLISECOND_NS;
use crate::import::task::{Call, CallOutcome, Delivery, Task};

/// `source` names the file, and `scenario` is the one that explains the task.
pub(in crate::import) fn build_trace(task: &Task, scenario: Scenario, source: Text) -> Trace {
    let mut builder = TraceBuilder::new(task, scenario);
    for call in 0..task.calls.len() {
        builder.add_call(call);
    }
    builder.add_commits();
    // Responses are added after all commits, because a replayed response may refer to the commit of any call.
    for response in std::mem::take(&mut builder.responses) {
        builder.add_response(&response);
    }
    builder.add_attempts();
    builder.add_report();
    builder.finish(source)
}

/// The order of events at one instant. Sending comes late, because a response or a timeout must precede the retry that
/// it causes.
///
/// A request still leaves before it arrives, because [`CorrectedTimes`] puts its arrival at least 1 ns later.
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
    /// The index into the task's calls.
    call: usize,
    request: MessageId,
    /// False if only the client logged the response, which a gateway may then have sent.
    is_from_service: bool,
    is_replay: bool,
    outcome: CallOutcome,
    sent_at: u64,
    /// `None` if the log does not show the response reaching the client.
    arrives_at: Option<u64>,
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
    call_contents: Vec<CallContent>,
    commits: Vec<Commit>,
    responses: Vec<PendingResponse>,
    /// Messages are numbered as they are added, and renumbered at the end.
    message_count: u32,
    /// The messages of which the log has only the sending or only the arrival. The run's story says that the other end
    /// "was not observed", and does not call such a message lost.
    half_logged: Vec<MessageId>,
    events: Vec<PendingEvent>,
    /// When the first call was sent.
    start: u64,
}

fn saturating_u32(index: usize) -> u32 {
    u32::try_from(index).unwrap_or(u32::MAX)
}

impl<'a> TraceBuilder<'a> {
    fn new(task: &'a Task, scenario: Scenario) -> Self {
        let task_args_json = canonical(&scenario.task.args.to_value());
        let mut trace = Trace::new(Arc::new(scenario));
        let call_contents = contents::assign_ids(&task.calls, task_args_json, &mut trace);
        let start = task.calls.iter().map(|call| call.sent_at).min().unwrap_or_default();
        Self {
            task,
            trace,
            call_contents,
            commits: Vec::new(),
            responses: Vec::new(),
            message_count: 0,
            half_logged: Vec::new(),
            events: Vec::new(),
            start,
        }
    }

    fn trace_time(&self, at: u64) -> Time {
        if self.task.has_timestamps {
            Time::from_ms(at.saturating_sub(self.start) / MILLISECOND_NS)
        } else {
            Time::ZERO
        }
    }

    fn add_event(&mut self, at: u64, phase: Phase, kind: EventKind) {
        self.events.push(PendingEvent { at, phase, kind });
    }

    /// Adds a call's requests, and notes their commits and responses for later.
    fn add_call(&mut self, index: usize) {
        let call = &self.task.calls[index];
        // The client received one response at most. It is attributed to a delivery whose status fits, if there is one.
        let received = received_response(call);
        // Every further delivery is shown as a copy of the first request.
        let mut first_request = None;
        for (delivery_index, delivery) in call.deliveries.iter().enumerate() {
            let own_response = received.filter(|response| response.delivery_index == Some(delivery_index));
            let request = self.add_delivery(index, delivery, first_request, own_response);
            first_request.get_or_insert(request);
        }

        // A call without a delivery still has a request, although no arrival was logged.
        let request = first_request.unwrap_or_else(|| self.add_request(index, None, None));
        // The client may have received a response that no delivery sent, such as a gateway's 504.
        if let Some(ReceivedResponse { at, outcome, delivery_index: None }) = received {
            self.responses.push(PendingResponse {
                call: index,
                request,
                is_from_service: false,
                is_replay: false,
                outcome,
                sent_at: at,
                arrives_at: Some(at),
            });
        }
    }

    /// Returns the delivery's request. `received` is this delivery's response, if the client logged it.
    fn add_delivery(
        &mut self,
        call: usize,
        delivery: &Delivery,
        copy_of: Option<MessageId>,
        received: Option<ReceivedResponse>,
    ) -> MessageId {
        // The service has its own clock, so its times are moved between the client's sending and receiving.
        let received_at = received.map(|response| response.at);
        let CorrectedTimes { arrived_at, responded_at, effect_times } =
            CorrectedTimes::new(delivery, self.task.calls[call].sent_at, received_at);

        let request = self.add_request(call, copy_of, Some(arrived_at));
        let key = self.call_contents[call].key;
        self.commits.extend(effect_times.into_iter().map(|at| Commit { at, request, key }));

        // If the service did not log the status of its response, the client's log supplies it.
        let outcome = delivery.status.map(CallOutcome::Status).or(received.map(|response| response.outcome));
        if let (Some(responded_at), Some(outcome)) = (responded_at, outcome) {
            self.responses.push(PendingResponse {
                call,
                request,
                is_from_service: true,
                is_replay: delivery.is_replay,
                outcome,
                sent_at: responded_at,
                arrives_at: received_at,
            });
        }
        request
    }

    fn add_message(&mut self, at: u64, phase: Phase, arrives_at: Option<u64>, payload: Payload) -> MessageId {
        let id = MessageId::from_index(self.message_count);
        self.message_count += 1;
        // `Lost` is the only fate without an arrival, so it also serves for an arrival that is missing from the log.
        let fate = arrives_at.map_or(MessageFate::Lost, |at| MessageFate::Arrives(self.trace_time(at)));
        let message = Message { id, agent: AgentId::default(), sent_at: self.trace_time(at), delivery: fate, payload };
        self.add_event(at, phase, EventKind::Sent(message));
        id
    }

    fn add_request(&mut self, index: usize, copy_of: Option<MessageId>, arrives_at: Option<u64>) -> MessageId {
        let call = &self.task.calls[index];
        let CallContent { attempt, key, args } = self.call_contents[index];
        let payload = Payload::Request { attempt, call: saturating_u32(index + 1), copy_of, key, args };
        let id = self.add_message(call.sent_at, Phase::RequestLeaves, arrives_at, payload);
        match arrives_at {
            Some(at) => self.add_event(at, Phase::RequestArrives, EventKind::Arrived(id)),
            // The request never left, so no arrival is missing from the log.
            None if call.outcome() == Some(CallOutcome::NotSent) => {}
            None => self.half_logged.push(id),
        }
        id
    }

    fn add_response(&mut self, pending: &PendingResponse) {
        let PendingResponse { call, request, is_from_service, outcome, sent_at, arrives_at, .. } = *pending;
        let (answer, service_event) = if outcome.status().is_none() {
            // The connection broke or was never made. Every real response has a status, because the importer gives
            // even a tool's result the nearest HTTP status.
            (Response::Broken { refused: outcome == CallOutcome::NotSent }, None)
        } else if let Some(refusal) = outcome.status().and_then(refusal_of_status) {
            // The service turned the request down, as with a 409.
            (Response::Refused(refusal), Some(EventKind::Refused { refusal, request }))
        } else if outcome.is_success() {
            self.success_response(pending)
        } else {
            (Response::Error { replayed: false }, Some(EventKind::Failed { request, replayed: false }))
        };
        // If only the client logged the response, it may be a gateway's, so the service is not shown acting.
        if is_from_service && let Some(service_event) = service_event {
            self.add_event(sent_at, Phase::ServiceActs, service_event);
        }

        let payload = Payload::Response {
            to: request,
            attempt: self.call_contents[call].attempt,
            call: saturating_u32(call + 1),
            answer,
        };
        let id = self.add_message(sent_at, Phase::ResponseLeaves, arrives_at, payload);
        if let Some(at) = arrives_at {
            // A late response arrives "to nobody", because the client has stopped waiting for it.
            let is_late = self.task.calls[call].late_response.is_some();
            self.add_event(
                at,
                Phase::ResponseArrives,
                if is_late { EventKind::ArrivedToNobody(id) } else { EventKind::Arrived(id) },
            );
        }

        // A broken connection is not a message from the service, so no log could show its sending.
        let has_both_ends = is_from_service && arrives_at.is_some();
        if outcome.status().is_some() && !has_both_ends {
            self.half_logged.push(id);
        }
    }

    /// The response for a success and, if it is a replay, the service's `Replayed` event.
    ///
    /// | The response | Refers to |
    /// |---|---|
    /// | Is the service's, after its request committed | That commit |
    /// | Is a replay, after some commit | The first commit with the same key, or else the latest commit |
    /// | Is any other success | No commit, because the log does not show which one it confirms |
    fn success_response(&self, pending: &PendingResponse) -> (Response, Option<EventKind>) {
        let request = pending.request;
        let earlier_commits = &self.commits[..self.commits.partition_point(|commit| commit.at <= pending.sent_at)];
        let charge = |index: usize| Some(ChargeId::from_index(saturating_u32(index)));
        if pending.is_from_service
            && let Some(own_commit) = earlier_commits.iter().rposition(|commit| commit.request == request)
        {
            return (Response::Success { charge: charge(own_commit), replayed: false }, None);
        }
        if !pending.is_replay || earlier_commits.is_empty() {
            return (Response::Success { charge: None, replayed: false }, None);
        }
        let key = self.call_contents[pending.call].key;
        let same_key = earlier_commits.iter().position(|commit| key.is_some() && commit.key == key);
        let charge = charge(same_key.unwrap_or(earlier_commits.len() - 1));
        (Response::Success { charge, replayed: true }, Some(EventKind::Replayed { charge, request }))
    }

    fn add_commits(&mut self) {
        self.commits.sort_by_key(|commit| commit.at);
        for index in 0..self.commits.len() {
            let Commit { at, request, key } = self.commits[index];
            let charge = ChargeId::from_index(saturating_u32(index));
            // The trace has a single task, so its charges need no separate numbering for each task.
            let number_within_task = None;
            let was_made_before_run = false;
            let kind = EventKind::Committed {
                charge,
                request,
                key,
                task: TaskId::default(),
                nth: number_within_task,
                earlier: was_made_before_run,
                is_unintended: false,
            };
            self.add_event(at, Phase::ServiceActs, kind);
        }
    }

    fn add_report(&mut self) {
        if let Some(report) = self.task.report {
            let last_end = self.task.calls.iter().filter_map(Call::ended_at).max().unwrap_or_default();
            self.add_event(report.at.max(last_end), Phase::Report, EventKind::Reported(report.status));
        }
    }

    fn finish(mut self, source: Text) -> Trace {
        let mut events = std::mem::take(&mut self.events);
        events.sort_by_key(|event| (event.at, event.phase));
        let end = events.last().map_or(0, |last| last.at);
        // `never_landed` counts the messages that are still in flight at the end.
        events.push(PendingEvent { at: end, phase: Phase::Report, kind: EventKind::Ended { never_landed: 0 } });

        self.renumber_messages_in_sending_order(&mut events);
        for PendingEvent { at, kind, .. } in events {
            self.trace.record(Event { at: self.trace_time(at), agent: AgentId::default(), what: kind });
        }

        self.trace.observe(Observed {
            ledger_known: self.task.effect_visibility.is_conclusive(),
            report_known: self.task.report.is_some(),
            // A log does not state the service's contract.
            contract_known: false,
            unseen: self.half_logged,
            notes: self.task.notes.iter().map(|note| Text::new(note)).collect(),
            ..Observed::whole(source)
        });
        self.trace
    }

    /// A trace requires this numbering. The events must already be in time order.
    fn renumber_messages_in_sending_order(&mut self, events: &mut [PendingEvent]) {
        let mut final_ids = vec![MessageId::from_index(0); self.message_count as usize];
        let mut sent_count = 0;
        for event in &*events {
            if let EventKind::Sent(message) = event.kind {
                final_ids[message.id.index()] = MessageId::from_index(sent_count);
                sent_count += 1;
            }
        }

        let renumber = |id: &mut MessageId| *id = final_ids[id.index()];
        for PendingEvent { kind, .. } in events {
            if let Some(id) = kind.message_mut() {
                renumber(id);
            }
            if let EventKind::Sent(Message { payload, .. }) = kind
                && let Payload::Request { copy_of: Some(id), .. } | Payload::Response { to: id, .. } = payload
            {
                renumber(id);
            }
        }
        self.half_logged.iter_mut().for_each(renumber);
        self.half_logged.sort_unstable();
    }

    /// For example, an attempt that times out and is retried later gives `AttemptStarted, TimedOut, Paused`.
    ///
    /// Each event has a `Phase`, which orders the events that have the same time.
    fn add_attempts(&mut self) {
        let task = self.task;
        for (index, call) in task.calls.iter().enumerate() {
            let CallContent { attempt, key, .. } = self.call_contents[index];
            if index == 0 || !call.is_transport_retry {
                self.add_event(
                    call.sent_at,
                    Phase::AttemptStarts,
                    EventKind::AttemptStarted { attempt, key, times_out_at: None },
                );
            }
            self.add_end_of_call(attempt, call, task.calls.get(index + 1));
        }
    }

    fn add_end_of_call(&mut self, attempt: u32, call: &Call, next: Option<&Call>) {
        let Some(end) = call.end else { return };
        // A log may give the end of a call the same time as its start, but the end must be sorted later.
        let at = end.at.max(call.sent_at + ROUND_TRIP_MIN_NS);

        // If the transport resends the call, the attempt is still open. So it has neither timed out nor paused.
        if let Some(resend) = next.filter(|next| next.is_transport_retry) {
            // Some libraries send again before the first request has ended.
            if at <= resend.sent_at {
                self.add_event(
                    at,
                    Phase::Backoff,
                    EventKind::Resending { attempt, until: self.trace_time(resend.sent_at) },
                );
            }
            return;
        }

        if end.outcome == CallOutcome::TimedOut {
            self.add_event(at, Phase::Timeout, EventKind::TimedOut { attempt });
        }
        // Only the client's own log shows when it sent the next call, and so how long it paused.
        if self.task.has_timestamps
            && let Some(next) = next.filter(|next| at < next.sent_at && next.is_logged_by_client)
        {
            self.add_event(at, Phase::Backoff, EventKind::Paused { until: self.trace_time(next.sent_at) });
        }
    }
}
