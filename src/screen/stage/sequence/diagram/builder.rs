//! Turns events into rows.
//!
//! Three sources are merged in time order: the trace's events, the *steps* of a harness with a pinned key (such as
//! saving its record), and *changes* in the service that no event records (a key expires, or an outage starts). Related
//! events share a row: an attempt, its prompt request and the resulting charge are one row.

mod calls;
mod rows;

use std::collections::BTreeSet;
use std::ops::Range;

use calls::Caller;
use retryscope_core::internal::steps;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::{Event, EventKind, Message, MessageId, Payload, Report, Response, Snapshot, Trace, world};
use rows::Rows;

use super::{Activity, AgentEntry, Cell, Diagram, Earlier, Highlight, LedgerEntry, Request};

pub(super) struct Builder<'a> {
    request: Request<'a>,
    trace: &'a Trace,
    rows: Rows<'a>,
    /// By agent.
    callers: Vec<Caller>,
    /// The index of the first step of a harness that has not been laid out.
    next_step: usize,
    /// Attempts that have just started. Each gets its row together with its request.
    unsent: Vec<Event>,
    /// Changes in the service that no event records, latest first.
    changes: Vec<(Time, LedgerEntry)>,
    /// The messages that arrived after their agent had stopped waiting for them.
    ignored: BTreeSet<MessageId>,
}

impl<'a> Builder<'a> {
    /// Lays out the events with these indices. The range starts with the first event of an instant.
    pub(super) fn build(request: Request<'a>, range: Range<usize>) -> Diagram {
        let trace = request.trace;
        let time_of = |index| trace.event(index).map(|event| event.at);
        let start = if range.start == 0 { Time::ZERO } else { time_of(range.start).unwrap_or(request.until) };
        let continues = time_of(range.end).is_some_and(|next| next <= request.until);
        let end = if continues { time_of(range.end - 1).unwrap_or(start) } else { request.until };

        let mut builder = Self {
            request,
            trace,
            rows: Rows::new(request, start),
            callers: vec![Caller::default(); trace.agents().len()],
            next_step: steps::all(trace).partition_point(|step| step.at < start),
            unsent: Vec::new(),
            changes: changes(trace, start, end),
            ignored: BTreeSet::new(),
        };
        let earlier = if range.start > 0 { Some(builder.resume(start)) } else { None };

        for (event, index) in trace.during(start, end).iter().zip(range.clone()) {
            builder.add_steps(index, end);
            builder.add_unsent(|started| started < event.at);
            builder.add_changes(event.at);
            builder.add(event);
        }

        // These come after the last event.
        builder.add_steps(range.end, end);
        builder.add_unsent(|_| true);
        builder.add_changes(end);

        Diagram { earlier, continues, ignored: builder.ignored, ..builder.rows.finish(end) }.without(request.hidden)
    }

    /// For a diagram that starts midway through a long run: takes over the messages in flight and each agent's activity
    /// from just before `start`. Returns the counts of the attempts and effects until then.
    fn resume(&mut self, start: Time) -> Earlier {
        let before = Snapshot::at(self.trace, start.back(SimDuration::ms(1)));
        for in_flight in &before.wire {
            self.rows.resume(&in_flight.message);
        }
        for agent in self.trace.agents() {
            let attempt = before.last_attempt_of(agent);
            let caller = &mut self.callers[agent.index()];
            caller.attempt = attempt.map_or(0, |attempt| attempt.number);
            caller.last_args = attempt.and_then(|attempt| attempt.args);
            let activity = match (before.doing_of(agent), attempt) {
                (world::Activity::Attempting(_), Some(attempt)) => Activity::Waiting { since: attempt.started_at },
                (world::Activity::LookingUp(id), _) => Activity::Waiting { since: self.trace.message(id).sent_at },
                // These began at some time before the first row.
                (world::Activity::Pausing { .. }, _) => Activity::BackingOff { since: Time::ZERO },
                (world::Activity::Down { .. }, _) => Activity::Down { since: Time::ZERO },
                _ => Activity::Idle,
            };
            self.rows.set_activity(agent, activity);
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
            // `Remembered` means that the agent finds a saved success and sends nothing. With a pinned key, the
            // harness's step already has a row that says so.
            EventKind::Remembered if steps::unsent_call(self.trace, agent, at).is_some() => {}
            EventKind::Remembered if self.request.script.highlight == Highlight::Arguments => {
                self.rows.push_action(Cell { entry: AgentEntry::SkippedOperation, ..own });
                self.rows.push_agent(own);
            }
            any_event!(TimedOut | LookupTimedOut | NothingToRead | Remembered | HarnessResumed) => {
                self.rows.push_agent(own);
                self.rows.set_activity(agent, Activity::Idle);
            }
            EventKind::HarnessCrashed { .. } => {
                self.rows.push_agent(own);
                self.rows.set_activity(agent, Activity::Down { since: at });
            }
            EventKind::Paused { .. } => self.rows.set_activity(agent, Activity::BackingOff { since: at }),
            EventKind::Resending { .. } => {
                // An error that causes the retry has its own row.
                if self.just_received(own).is_none() {
                    self.rows.push_agent(own);
                }
                self.rows.set_activity(agent, Activity::BackingOff { since: at });
            }
            EventKind::Reported(report) => self.report(own, report),
            // The end gets a row only if some messages had yet to arrive.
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
            // A request that starts no attempt is a retry by the SDK.
            Payload::Request { .. } | Payload::Lookup { .. } => {
                self.rows.push_action(own);
                self.rows.set_activity(agent, Activity::Waiting { since: at });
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

    fn arrive(&mut self, at: Time, id: MessageId, is_awaited: bool) {
        let message = self.trace.message(id);
        let agent = message.agent;
        let is_received = is_awaited && !message.is_outbound();
        self.rows.land(message, at, is_received.then_some(Cell { at, agent, entry: AgentEntry::Received(id) }));
        // A notice, such as one of progress, does not end the wait for a response.
        if is_received && !matches!(message.payload, Payload::Notice { .. }) {
            self.rows.set_activity(agent, Activity::Idle);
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

    /// Adds the agent's report. `completed` directly after a successful response takes over that response's row.
    fn report(&mut self, own: Cell<AgentEntry>, report: Report) {
        let payload = self.just_received(own).map(|message| message.payload);
        let follows_success = matches!(payload, Some(Payload::Response { answer: Response::Success { .. }, .. }));
        if report == Report::Completed && follows_success {
            self.rows.replace_last_agent_cell(own);
        } else {
            self.rows.push_agent(own);
        }
        self.rows.set_activity(own.agent, Activity::Idle);
    }

    fn serve(&mut self, event: &Event) {
        let cell = Cell { at: event.at, agent: event.agent, entry: LedgerEntry::Event(event.what) };
        self.rows.push_ledger(cell, event.what.message());

        let has_second_line = match event.what {
            EventKind::Replayed { charge, .. } => charge.is_some(),
            // The second line holds `with key 25D8`, or the time of a duplicate if `DUPLICATE` fills the first.
            EventKind::Committed { charge, key, .. } => {
                key.is_some() || self.trace.ledger().get(charge.index()).is_some_and(|charge| charge.nth > 1)
            }
            _ => false,
        };
        if has_second_line {
            self.rows.lengthen_ledger_entry();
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
