//! Turns events into rows.
//!
//! Three sources are merged in time order: the trace's events, the [steps](crate::stage#terms) of a harness with a
//! pinned key, and *changes* in the service that no event records (a key expires, or an outage starts). Related events
//! share a row: if a request is not delayed, it is in one row with its attempt and the resulting charge.
//!
//! | Events | Row |
//! |---|---|
//! | `AttemptStarted`, `Sent`, `Arrived`, `Committed` | `attempt 1 ── req 1 ──▶ ch_1` |
//! | `Sent`, `Arrived`, `Reported` | `completed ◀─ charged ──` |
//!
//! Rows are grouped into [exchanges](crate::stage::sequence#terms).
//!
//! This file hands the entries to [`rows`] one by one, and `rows` decides whether an arrival or a charge joins the last
//! row. [`calls`] adds the steps, and [`attempts`] adds each attempt together with the model's call.

mod attempts;
mod calls;
mod rows;

use std::collections::BTreeSet;
use std::ops::Range;

use calls::CallState;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{
    Event, EventKind, Message, MessageId, Payload, Report, Response, Snapshot, Trace, snapshot, steps,
};
use rows::RowsBuilder;

use super::{AgentActivity, AgentEntry, Cell, Diagram, Highlight, LayoutInput, LedgerEntry, RunningTotals};

pub(super) struct DiagramBuilder<'a> {
    input: LayoutInput<'a>,
    trace: &'a Trace,
    rows: RowsBuilder<'a>,
    /// What [`calls`] remembers of each agent's calls, such as the last arguments. Indexed by agent.
    call_states: Vec<CallState>,
    /// The index of the harness's next step to lay out.
    next_step: usize,
    /// The `AttemptStarted` events that wait for their `Sent` event, because an attempt shares a row with its request.
    attempts_without_row: Vec<Event>,
    /// Changes in the service that no event records. The latest is first, so that `pop` takes the next one.
    service_changes: Vec<(Time, LedgerEntry)>,
    /// The messages that arrived after their agent had stopped waiting for them.
    unread_messages: BTreeSet<MessageId>,
    /// On a page that compares operations, the agent that was the latest to start one.
    latest_starter: Option<AgentId>,
}

impl<'a> DiagramBuilder<'a> {
    /// Lays out the events with these indices, which may be only a part of a long run. The range must not start between
    /// two events that have the same time.
    pub(super) fn build(input: LayoutInput<'a>, range: Range<usize>) -> Diagram {
        let trace = input.trace;
        let Period { start, end, ends_midway } = Period::of_events(input, &range);
        let mut builder = Self {
            input,
            trace,
            rows: RowsBuilder::new(input, start),
            call_states: vec![CallState::default(); trace.agents().len()],
            next_step: steps::all(trace).partition_point(|step| step.at < start),
            attempts_without_row: Vec::new(),
            service_changes: service_changes(trace, start, end),
            unread_messages: BTreeSet::new(),
            latest_starter: None,
        };
        let totals_before_start = if range.start > 0 { Some(builder.start_midway(start)) } else { None };
        builder.add_in_time_order(range, start, end);

        Diagram {
            starts_midway: totals_before_start.is_some(),
            totals_before_start,
            ends_midway,
            unread_messages: builder.unread_messages,
            ..builder.rows.finish(end)
        }
        .without_panes(input.hidden_panes)
    }

    /// Merges the events in `range` with the steps and changes from `start` to `end`.
    fn add_in_time_order(&mut self, range: Range<usize>, start: Time, end: Time) {
        // The range may leave out some of the events at `end`.
        let events = self.trace.during(start, end).iter().take(range.len());
        for (offset, event) in events.enumerate() {
            self.add_steps_before_event(range.start + offset, end);
            self.add_rows_due_by(event.at);
            self.add_event(event);
        }

        // Steps, attempts and changes may remain after the last event. Those attempts have no request in the range.
        self.add_steps_before_event(range.end, end);
        for attempt in std::mem::take(&mut self.attempts_without_row) {
            self.add_attempt(attempt, None);
        }
        self.add_service_changes_until(end);
    }

    /// Adds the waiting attempts and changes that belong above an event or a step at `now`.
    fn add_rows_due_by(&mut self, now: Time) {
        // A request leaves as its attempt starts. So once time has moved on, the attempt need not wait for it.
        while self.attempts_without_row.first().is_some_and(|attempt| attempt.at < now) {
            let attempt = self.attempts_without_row.remove(0);
            self.add_attempt(attempt, None);
        }
        self.add_service_changes_until(now);
    }

    /// Adds the expiries and outages up to and including `until`, so that they precede an event at the same instant.
    fn add_service_changes_until(&mut self, until: Time) {
        while let Some((at, entry)) = self.service_changes.pop_if(|(at, _)| *at <= until) {
            let causing_message = None;
            self.rows.push_ledger(Cell { at, agent: AgentId::default(), entry }, causing_message);
        }
    }

    /// Adds the first row of an operation, below two rows that compare it with the previous operation.
    fn start_compared_operation(&mut self, cell: Cell<AgentEntry>) {
        let Some(previous) = self.latest_starter.replace(cell.agent) else { return self.rows.start_exchange(cell) };
        self.rows.start_exchange(Cell { entry: AgentEntry::ComparedId(previous), ..cell });
        self.rows.continue_exchange(Cell { entry: AgentEntry::ComparedArguments(previous), ..cell });
        self.rows.push_agent_cell(cell);
    }

    fn add_event(&mut self, event: &Event) {
        let Event { at, agent, what } = *event;
        let cell = Cell { at, agent, entry: AgentEntry::Event(what) };
        match what {
            EventKind::Sent(message) => self.add_departure(&message),
            EventKind::Arrived(id) => self.add_arrival(at, id),
            EventKind::ArrivedToNobody(id) => {
                self.unread_messages.insert(id);
                let agent_entry = None;
                self.rows.push_arrival(self.trace.message(id), at, agent_entry);
            }
            EventKind::AttemptStarted { .. } => self.attempts_without_row.push(*event),
            // With a pinned key, the harness's step already has a row that says that nothing is sent.
            EventKind::FoundInCache if steps::call_ended_unsent(self.trace, agent, at).is_some() => {}
            // A lesson page that highlights arguments compares operations, so it names the skipped operation first:
            // `invoice-8 acme $49.00`, and below that `skips it as a repeat`.
            EventKind::FoundInCache if self.input.options.highlight == Highlight::Arguments => {
                self.start_compared_operation(Cell { entry: AgentEntry::SkippedOperation, ..cell });
                self.rows.push_agent_cell(cell);
            }
            any_event!(TimedOut | LookupTimedOut | LookupImpossible | FoundInCache | HarnessResumed) => {
                self.rows.push_agent_cell(cell);
                self.rows.set_activity(agent, AgentActivity::Idle);
            }
            EventKind::HarnessCrashed { .. } => {
                self.rows.push_agent_cell(cell);
                self.rows.set_activity(agent, AgentActivity::Down { since: at });
            }
            EventKind::Paused { .. } => self.rows.set_activity(agent, AgentActivity::BackingOff { since: at }),
            EventKind::Resending { .. } => {
                // The SDK is about to retry. If an error response is the cause, the row of that response is enough.
                if self.just_received(cell).is_none() {
                    self.rows.push_agent_cell(cell);
                }
                self.rows.set_activity(agent, AgentActivity::BackingOff { since: at });
            }
            EventKind::Reported(report) => self.add_report(cell, report),
            // The end gets a row only to explain why some messages never land: `run ends without 1 message`.
            EventKind::Ended { never_landed: 0 } => {}
            any_event!(
                ChargeExisted
                    | Committed
                    | Replayed
                    | Refused
                    | Began
                    | Held
                    | Failed
                    | ServiceCrashed
                    | DroppedInOutage
            )
            | any_event!(Read | ReadFailed | Ended) => self.add_service_event(event),
        }
    }

    fn add_departure(&mut self, message: &Message) {
        let at = message.sent_at;
        let agent = message.agent;
        let cell = Cell { at, agent, entry: AgentEntry::Sent(message.id) };
        match message.payload {
            Payload::Request { copy_of: Some(original), .. } => self.rows.send_copy(message, original),
            Payload::Request { attempt, args, .. } => {
                if let Some(event) = self.take_attempt_without_row(agent, attempt) {
                    self.add_attempt(event, Some(args));
                } else {
                    // A request that starts no attempt is a retry by the SDK.
                    self.rows.start_exchange(cell);
                    self.rows.set_activity(agent, AgentActivity::Waiting { since: at });
                }
                self.rows.send_to_service(message);
            }
            Payload::Lookup { .. } => {
                self.rows.start_exchange(cell);
                self.rows.set_activity(agent, AgentActivity::Waiting { since: at });
                self.rows.send_to_service(message);
            }
            // The agent cancels a request, and awaits no response to that.
            _ if message.is_outbound() => {
                self.rows.start_exchange(cell);
                self.rows.send_to_service(message);
            }
            _ => self.rows.send_to_agent(message),
        }
    }

    fn take_attempt_without_row(&mut self, agent: AgentId, number: u32) -> Option<Event> {
        let index = self.attempts_without_row.iter().position(|event| {
            event.agent == agent && matches!(event.what, EventKind::AttemptStarted { attempt, .. } if attempt == number)
        });
        Some(self.attempts_without_row.remove(index?))
    }

    fn add_arrival(&mut self, at: Time, id: MessageId) {
        let message = self.trace.message(id);
        if message.is_outbound() {
            let agent_entry = None;
            self.rows.push_arrival(message, at, agent_entry);
            return;
        }

        let agent = message.agent;
        self.rows.push_arrival(message, at, Some(Cell { at, agent, entry: AgentEntry::Received(id) }));
        // A notice, such as one of progress, does not end the wait for a response.
        if !matches!(message.payload, Payload::Notice { .. }) {
            self.rows.set_activity(agent, AgentActivity::Idle);
        }
    }

    /// The message in the last row, if the agent of `cell` received it at the time of `cell`.
    fn just_received(&self, cell: Cell<AgentEntry>) -> Option<&Message> {
        match self.rows.last_agent_cell()? {
            Cell { at, agent, entry: AgentEntry::Received(id) } if at == cell.at && agent == cell.agent => {
                Some(self.trace.message(id))
            }
            _ => None,
        }
    }

    /// Adds the agent's report. `completed` directly after a successful response takes over that response's row.
    fn add_report(&mut self, cell: Cell<AgentEntry>, report: Report) {
        let payload = self.just_received(cell).map(|message| message.payload);
        let follows_success = matches!(payload, Some(Payload::Response { answer: Response::Success { .. }, .. }));
        if report == Report::Completed && follows_success {
            self.rows.replace_last_agent_cell(cell);
        } else {
            self.rows.push_agent_cell(cell);
        }
        self.rows.set_activity(cell.agent, AgentActivity::Idle);
    }

    fn add_service_event(&mut self, event: &Event) {
        let cell = Cell { at: event.at, agent: event.agent, entry: LedgerEntry::Event(event.what) };
        self.rows.push_ledger(cell, event.what.message());

        let has_second_line = match event.what {
            // The second line reads `no new charge`.
            EventKind::Replayed { charge, .. } => charge.is_some(),
            // The second line has the key (`with key 25D8`), or a duplicate's time (`at 00:33`).
            EventKind::Committed { charge, key, .. } => {
                let is_duplicate = |charge: &Charge| charge.nth > 1;
                key.is_some() || self.trace.ledger().get(charge.index()).is_some_and(is_duplicate)
            }
            _ => false,
        };
        if has_second_line {
            self.rows.add_second_ledger_line();
        }
    }

    /// For a diagram that starts midway through a long run: takes over the messages in flight and each agent's activity
    /// from just before `start`. Returns the counts of the attempts and effects until then.
    fn start_midway(&mut self, start: Time) -> RunningTotals {
        /// Stands in for the start of a backoff or a crash that precedes the diagram.
        const BEFORE_FIRST_ROW: Time = Time::ZERO;

        let before = Snapshot::at(self.trace, start.back(SimDuration::ms(1)));
        for in_flight in &before.wire {
            self.rows.open_lane_from_above(&in_flight.message);
        }
        for agent in self.trace.agents() {
            let attempt = before.last_attempt_of(agent);
            if let Some(attempt) = attempt {
                self.call_states[agent.index()] = CallState::after_attempt(attempt.number, attempt.args);
            }
            let activity = match (before.doing_of(agent), attempt) {
                (snapshot::Activity::Attempting(_), Some(attempt)) => {
                    AgentActivity::Waiting { since: attempt.started_at }
                }
                (snapshot::Activity::LookingUp(id), _) => {
                    AgentActivity::Waiting { since: self.trace.message(id).sent_at }
                }
                (snapshot::Activity::Pausing { .. }, _) => AgentActivity::BackingOff { since: BEFORE_FIRST_ROW },
                (snapshot::Activity::Down { .. }, _) => AgentActivity::Down { since: BEFORE_FIRST_ROW },
                _ => AgentActivity::Idle,
            };
            self.rows.set_activity(agent, activity);
        }
        RunningTotals { attempts: before.attempts().len(), effects: before.charged() }
    }
}

/// The time that a diagram covers: from 00:00 to `input.until`, unless events are left out at either end.
struct Period {
    start: Time,
    end: Time,
    /// Whether any events between the range and `input.until` are left out.
    ends_midway: bool,
}

impl Period {
    fn of_events(input: LayoutInput<'_>, range: &Range<usize>) -> Self {
        let time_of = |index| input.trace.event(index).map(|event| event.at);
        let start = if range.start == 0 { Time::ZERO } else { time_of(range.start).unwrap_or(input.until) };
        let ends_midway = time_of(range.end).is_some_and(|next| next <= input.until);
        let end = if ends_midway { time_of(range.end - 1).unwrap_or(start) } else { input.until };
        Self { start, end, ends_midway }
    }
}

/// The expiries and outages from `start` to `end`, latest first.
fn service_changes(trace: &Trace, start: Time, end: Time) -> Vec<(Time, LedgerEntry)> {
    let expiries = trace.expiries(end);
    let expiries = &expiries[expiries.partition_point(|(at, _)| *at < start)..];
    let mut changes: Vec<_> = expiries.iter().map(|(at, expiry)| (*at, LedgerEntry::Expired(*expiry))).collect();
    for outage in &trace.scenario().fault.plan.outages {
        let edges = [(outage.from, LedgerEntry::OutageStarts), (outage.until, LedgerEntry::OutageEnds)];
        let edges = edges.into_iter().map(|(since_run_start, entry)| (Time::ZERO + since_run_start, entry));
        changes.extend(edges.filter(|(at, _)| (start..=end).contains(at)));
    }
    changes.sort_by_key(|(at, _)| *at);
    changes.reverse();
    changes
}
