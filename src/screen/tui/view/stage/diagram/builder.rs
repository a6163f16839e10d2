//! Turns events into rows.

mod rows;

use std::collections::BTreeSet;
use std::ops::Range;

use rows::Rows;

use super::spacing::Spacing;
use super::{Activity, AgentEntry, Cell, Diagram, Earlier, LedgerEntry, Origin, RecordRow, Request};
use crate::model::{AgentId, ArgsId, SimDuration, Time};
use crate::trace::event::any_event;
use crate::trace::{Event, EventKind, Key, Message, MessageId, Payload, Report, Response, Snapshot, Trace, world};
use crate::tui::key_kind::rewords;

pub(super) struct Builder<'a> {
    request: Request<'a>,
    trace: &'a Trace,
    rows: Rows<'a>,
    /// The arguments of each agent's latest attempt.
    last_args: Vec<Option<ArgsId>>,
    /// Attempts that have just started. Each gets its row together with its request.
    unsent: Vec<Event>,
    /// Changes in the service that no event records, latest first.
    changes: Vec<(Time, LedgerEntry)>,
    ignored: BTreeSet<MessageId>,
}

impl<'a> Builder<'a> {
    /// Lays out the events with these indices. The range starts with the first event of an instant.
    pub(super) fn build(request: Request<'a>, spacing: Spacing, range: Range<usize>) -> Diagram {
        let trace = request.trace;
        let time_of = |index| trace.event(index).map(|event| event.at);
        let start = if range.start == 0 { Time::ZERO } else { time_of(range.start).unwrap_or(request.until) };
        let continues = time_of(range.end).is_some_and(|next| next <= request.until);
        let end = if continues { time_of(range.end - 1).unwrap_or(start) } else { request.until };
        let mut builder = Self {
            request,
            trace,
            rows: Rows::new(request, spacing, start),
            last_args: vec![None; trace.agents().len()],
            unsent: Vec::new(),
            changes: changes(trace, start, end),
            ignored: BTreeSet::new(),
        };
        let earlier = (range.start > 0).then(|| builder.resume(start));
        for event in trace.during(start, end).iter().take(range.len()) {
            builder.add_unsent(|started| started < event.at);
            builder.add_changes(event.at);
            builder.add(event);
        }
        builder.add_unsent(|_| true);
        builder.add_changes(end);
        Diagram { earlier, continues, ignored: builder.ignored, ..builder.rows.finish(end) }
    }

    /// Takes over the state just before `start`.
    fn resume(&mut self, start: Time) -> Earlier {
        let before = Snapshot::at(self.trace, start.back(SimDuration::ms(1)));
        for in_flight in &before.wire {
            self.rows.resume(&in_flight.message);
        }
        for agent in self.trace.agents() {
            let attempt = before.last_attempt_of(agent);
            self.last_args[agent.index()] = attempt.and_then(|attempt| attempt.args);
            let activity = match (before.doing_of(agent), attempt) {
                (world::Activity::Attempting(_), Some(attempt)) => Activity::Waiting { since: attempt.started_at },
                (world::Activity::LookingUp(id), _) => Activity::Waiting { since: self.trace.message(id).sent_at },
                // These began at some time before the first row.
                (world::Activity::Pausing { .. }, _) => Activity::BackingOff { since: Time::ZERO },
                (world::Activity::Down { .. }, _) => Activity::Down { since: Time::ZERO },
                _ => Activity::Idle,
            };
            self.rows.set_activity(activity);
        }
        Earlier { attempts: before.attempts().len(), effects: before.charged() }
    }

    /// A change precedes an event at the same instant.
    fn add_changes(&mut self, until: Time) {
        while let Some((at, entry)) = self.changes.pop_if(|(at, _)| *at <= until) {
            self.rows.push_ledger(Cell { at, agent: AgentId::default(), entry }, None);
        }
    }

    fn add(&mut self, event: &Event) {
        let Event { at, agent, what } = *event;
        let own = Cell { at, agent, entry: AgentEntry::Event(what) };
        match what {
            EventKind::Sent(message) => self.send(&message),
            EventKind::Arrived(id) => self.arrive(at, id, true),
            EventKind::ArrivedToNobody(id) => {
                self.ignored.insert(id);
                self.arrive(at, id, false);
            }
            EventKind::AttemptStarted { .. } => self.unsent.push(*event),
            any_event!(TimedOut | LookupTimedOut | NothingToRead | Remembered | HarnessResumed) => {
                self.rows.push_agent(own);
                self.rows.set_activity(Activity::Idle);
            }
            EventKind::HarnessCrashed { .. } => {
                self.rows.push_agent(own);
                self.rows.set_activity(Activity::Down { since: at });
            }
            EventKind::Paused { .. } => self.rows.set_activity(Activity::BackingOff { since: at }),
            EventKind::Resending { .. } => {
                // An error that causes the retry has its own row.
                if self.just_received(own).is_none() {
                    self.rows.push_agent(own);
                }
                self.rows.set_activity(Activity::BackingOff { since: at });
            }
            EventKind::Reported(report) => self.report(own, report),
            EventKind::Ended { never_landed: 0 } => {}
            any_event!(Stood | Committed | Replayed | Refused | Began | Held | Failed | ServiceCrashed | Unheard)
            | any_event!(Read | ReadFailed | Ended) => self.serve(event),
        }
    }

    fn send(&mut self, message: &Message) {
        let at = message.sent_at;
        let agent = message.agent;
        let own = Cell { at, agent, entry: AgentEntry::Sent(message.id) };
        if let Payload::Request { attempt, args, copy_of: None, .. } = message.payload
            && let Some(start) = self.take_unsent(agent, attempt)
        {
            self.add_attempt(start, Some(args));
            return self.rows.send_to_service(message);
        }
        match message.payload {
            Payload::Request { copy_of: Some(original), .. } => return self.rows.send_copy(message, original),
            Payload::Request { .. } | Payload::Lookup { .. } => {
                self.rows.push_action(own);
                self.rows.set_activity(Activity::Waiting { since: at });
            }
            _ if message.is_outbound() => self.rows.push_action(own),
            _ => return self.rows.send_to_agent(message),
        }
        self.rows.send_to_service(message);
    }

    fn take_unsent(&mut self, agent: AgentId, number: u32) -> Option<Event> {
        let index = self.unsent.iter().position(|start| {
            start.agent == agent && matches!(start.what, EventKind::AttemptStarted { attempt, .. } if attempt == number)
        });
        Some(self.unsent.remove(index?))
    }

    /// Adds the attempts whose request is not in the trace.
    fn add_unsent(&mut self, is_overdue: impl Fn(Time) -> bool) {
        while self.unsent.first().is_some_and(|start| is_overdue(start.at)) {
            let start = self.unsent.remove(0);
            self.add_attempt(start, None);
        }
    }

    fn add_attempt(&mut self, start: Event, args: Option<ArgsId>) {
        let Event { at, agent, what: EventKind::AttemptStarted { attempt: number, key, .. } } = start else {
            return;
        };
        let origin = args.map_or(Origin::Unstated, |args| self.add_call(start, number, key, args));
        let cell = Cell { at, agent, entry: AgentEntry::Attempt { number, key, origin } };
        if origin == Origin::Unstated {
            self.rows.push_action(cell);
        } else {
            self.rows.continue_action(cell);
        }
        if let (Origin::SavedCall, Some(args)) = (origin, args) {
            self.rows.continue_action(Cell { entry: AgentEntry::Wording { attempt: 1, args }, ..cell });
        }
        self.rows.set_activity(Activity::Waiting { since: at });
    }

    /// Gives the call behind an attempt a row, if it is part of the story.
    fn add_call(&mut self, Event { at, agent, .. }: Event, attempt: u32, key: Option<Key>, args: ArgsId) -> Origin {
        let previous = self.last_args[agent.index()].replace(args);
        let is_scripted = agent.index() == 0 && (1..=self.request.script.calls).contains(&(attempt as usize));
        let can_change = self.trace.observed().is_some() || rewords(self.trace.strategy_of(agent));
        let is_new = previous != Some(args);
        if !(is_scripted || (can_change && is_new)) {
            return Origin::Unstated;
        }
        let cell = |entry| Cell { at, agent, entry };
        let Request { script, is_narrow, .. } = self.request;
        // A narrow run has room only for a simulated model's retry.
        if is_narrow && (attempt == 1 || self.trace.observed().is_some()) {
            return Origin::Unstated;
        }
        if let Some(key) = key.filter(|_| is_scripted && script.has_record && !is_narrow) {
            let is_new = previous.is_none();
            let source = (is_new && script.names_operation).then_some(RecordRow::OperationId);
            let rows = source.into_iter().chain([RecordRow::Call { attempt }, RecordRow::Top { key, is_new }]);
            self.rows.push_actions(rows.map(|row| cell(AgentEntry::Record(row))));
            return Origin::Record(args);
        }

        self.rows.push_action(cell(AgentEntry::Call { attempt, args, previous }));
        if self.trace.observed().is_none() {
            self.rows.continue_action(cell(AgentEntry::Wording { attempt, args }));
        } else if self.trace.args(args).map().keys().any(|name| name != "tool") {
            self.rows.continue_action(cell(AgentEntry::Arguments { args, previous }));
        }
        if is_new || is_narrow { Origin::Call } else { Origin::SavedCall }
    }

    fn arrive(&mut self, at: Time, id: MessageId, is_awaited: bool) {
        let message = self.trace.message(id);
        let agent = message.agent;
        let is_received = is_awaited && !message.is_outbound();
        self.rows.land(message, at, is_received.then_some(Cell { at, agent, entry: AgentEntry::Received(id) }));
        if is_received && !matches!(message.payload, Payload::Notice { .. }) {
            self.rows.set_activity(Activity::Idle);
        }
    }

    /// The message that the same agent received in the last row, at the same instant.
    fn just_received(&self, own: Cell<AgentEntry>) -> Option<&Message> {
        match self.rows.last_agent_cell()? {
            Cell { at, agent, entry: AgentEntry::Received(id) } if at == own.at && agent == own.agent => {
                Some(self.trace.message(id))
            }
            _ => None,
        }
    }

    fn report(&mut self, own: Cell<AgentEntry>, report: Report) {
        let payload = self.just_received(own).map(|message| message.payload);
        let follows_success = matches!(payload, Some(Payload::Response { answer: Response::Success { .. }, .. }));
        if report == Report::Completed && follows_success {
            self.rows.replace_last_agent_cell(own);
        } else {
            self.rows.push_agent(own);
        }
        // A page about the model's retry needs its rows for that.
        if self.request.script.calls < 2 {
            self.rows.remark_on_agent(Cell { entry: AgentEntry::Belief, ..own });
        }
        self.rows.set_activity(Activity::Idle);
    }

    fn serve(&mut self, event: &Event) {
        let cell = Cell { at: event.at, agent: event.agent, entry: LedgerEntry::Event(event.what) };
        if let EventKind::ServiceCrashed { key_recorded: false, .. } = event.what {
            self.rows.withdraw_key_remark(event.at);
        }
        self.rows.push_ledger(cell, event.what.message());
        if let EventKind::Replayed { charge: Some(_), .. } = event.what {
            self.rows.remark_on_ledger(Cell { entry: LedgerEntry::NoNewEffect, ..cell });
        }
        if let EventKind::Committed { charge, key, .. } = event.what {
            let is_duplicate = self.trace.ledger().get(charge.index()).is_some_and(|charge| charge.nth > 1);
            if is_duplicate {
                self.rows.remark_on_ledger(Cell { entry: LedgerEntry::Duplicate(charge), ..cell });
            } else if key.is_some() && self.trace.knows_contract() {
                self.rows.remark_on_ledger(Cell { entry: LedgerEntry::KeyOf(charge), ..cell });
            }
        }
    }
}

/// The expiries and outages from `start` to `end`, latest first.
fn changes(trace: &Trace, start: Time, end: Time) -> Vec<(Time, LedgerEntry)> {
    let expiries = trace.expiries(end);
    let expiries = &expiries[expiries.partition_point(|(at, _)| *at < start)..];
    let mut changes: Vec<_> = expiries.iter().map(|(at, expiry)| (*at, LedgerEntry::Expired(*expiry))).collect();
    for outage in &trace.scenario().fault.plan.outages {
        let edges = [(outage.from, LedgerEntry::OutageStarts), (outage.until, LedgerEntry::OutageEnds)];
        let edges = edges.into_iter().map(|(after, entry)| (Time::ZERO + after, entry));
        changes.extend(edges.filter(|(at, _)| (start..=end).contains(at)));
    }
    changes.sort_by_key(|(at, _)| *at);
    changes.reverse();
    changes
}
