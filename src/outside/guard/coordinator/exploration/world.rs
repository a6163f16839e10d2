//! One state of the guard's model checker: the events that can happen next, and how each changes the state.
//!
//! A [`World`] plays the clients, the server and the person around real [`Coordinator`]s, which make the guards'
//! decisions. It reports everything to an [`Observer`], which returns an error if a guard breaks a promise.
//!
//! For example:
//!
//! 1. `Event::Call` makes *request* 0, a message from a client. The guard records it in the journal as a *call*, and
//!    sends it. The server runs the tool, which is *write* 0. Until its response, the sent message is *flight* 0.
//! 2. `Event::Cancel` says that the client has timed out.
//! 3. The same `Event::Call` makes request 1. It *joins* the recorded call: it waits for that result, and is not sent.
//! 4. `Event::Respond` ends flight 0. The guard's [`Answer`] to request 1 is the result of write 0.
//!
//! If a guard cannot share a result, it may *withhold* the request and answer with a warning. Each earlier call that
//! the warning names is an *obstacle*, whose `doubt` field holds the call's id and the condition for sending a repeat.
//! A guard that trusts keys may instead *resend* a call under its first key, which is a new flight for the same write.

use std::sync::LazyLock;

use super::memory::{MemoryJournal, StoredCall};
use super::observer::{Checked, Observer, Response, Status};
use super::{Defect, Event, Setup};
use crate::guard::coordinator::{Action, Answer, CancellationReason, Coordinator, Role, SendId, Settings};
use crate::guard::decision::{NewCall, WithheldUntil};
use crate::guard::environment::Environment;
use crate::guard::record::{Change, Client, NEVER, Outcome, ProcessId, Resolution, SECOND, State, Timestamp};
use crate::guard::store::{Table as _, Update};

const CLIENT_TIMEOUT: i64 = 20 * SECOND;
/// The guards start with the process ids 0 and 1, and a restart adds this number. So the second guard's id is odd.
const RESTART_ID_STEP: ProcessId = 2;
const OPERATIONS: [&str; 2] = ["first", "reworded"];
const RESOLUTIONS: [Resolution; 2] = [Resolution::Applied, Resolution::NotApplied];

/// Made once, because every explored crash starts a guard, and hashing its environment is slow without optimisation.
static ENVIRONMENTS: LazyLock<[Environment; 2]> = LazyLock::new(|| {
    ["staging", "production"].map(|database| Environment::new([("DATABASE".into(), database.into())], 0))
});

/// An index into `Observer::requests`. The coordinator gets this in place of the client's message.
type RequestIndex = usize;

/// A send without a response.
#[derive(Clone, Copy, Hash)]
struct Flight {
    guard: usize,
    send_id: SendId,
    write: usize,
    is_resend: bool,
}

/// A refused request, which the proxy holds while it asks the person.
#[derive(Clone, Hash)]
struct Question {
    request: usize,
    /// The earlier send, and its write, about which the person is asked.
    subject: SendId,
    write: usize,
}

#[derive(Clone, Hash)]
pub(super) struct World {
    setup: Setup,
    observer: Observer,
    journal: MemoryJournal,
    guards: [Coordinator<RequestIndex>; 2],
    now: Timestamp,
    has_reached_wait_limit: bool,
    flights: Vec<Flight>,
    question: Option<Question>,
}

impl Setup {
    fn start_guard(self, process: ProcessId) -> Coordinator<RequestIndex> {
        let guard = process % RESTART_ID_STEP;
        let directory = if self.has_two_directories { guard } else { 0 };
        let [staging, production] = *ENVIRONMENTS;
        let environment = if self.has_two_environments && guard == 1 { production } else { staging };
        let client = Client { process, directory, environment };
        let Self { policy, trusts_late_replies, .. } = self;
        Coordinator::new(Settings { client, policy, client_timeout: CLIENT_TIMEOUT, trusts_late_replies })
    }
}

impl World {
    /// The guards follow `actual`, and are held to the promises of `promised`.
    pub(super) fn new(promised: Setup, actual: Setup) -> Self {
        let journal = MemoryJournal { live_processes: [0, 1], defect: actual.defect, ..MemoryJournal::default() };
        let guards = journal.live_processes.map(|process| actual.start_guard(process));
        let observer = Observer::new(promised);
        Self {
            setup: actual,
            observer,
            journal,
            guards,
            now: 0,
            has_reached_wait_limit: false,
            flights: vec![],
            question: None,
        }
    }

    pub(super) fn possible_events(&self) -> Vec<Event> {
        let requests = &self.observer.requests;
        // The guards and the operations are interchangeable, so the first call is fixed.
        if requests.is_empty() {
            return vec![Event::Call { guard: 0, operation: 0 }];
        }
        let pending = || self.guards.iter().flat_map(|guard| &guard.pending);
        let can_call = requests.len() < self.setup.calls;
        // A `Sender` has been sent already. Any other pending request may still be sent after a new decision.
        let may_send_waiting_request = pending().any(|pending| !pending.has_role(Role::Sender));

        let mut events = Vec::new();
        if let Some(Question { request, .. }) = self.question {
            events.extend(RESOLUTIONS.map(|resolution| Event::ResolveInForm { request, resolution }));
        }
        if !can_call && !may_send_waiting_request {
            // Nothing more can be sent. But the success of a resend is another call's result, so it is still checked.
            let resends = (0..self.flights.len()).filter(|flight| self.flights[*flight].is_resend);
            events.extend(resends.map(|flight| Event::Respond { flight, response: Response::Success }));
            return events;
        }

        // What can happen to each guard.
        for guard in 0..self.setup.guards {
            if can_call {
                events.extend((0..OPERATIONS.len()).map(|operation| Event::Call { guard, operation }));
            }
            if self.guards[guard].pending_count() > 0 {
                events.push(Event::Poll { guard });
            }
            let has_restarted = self.journal.live_processes[guard] >= RESTART_ID_STEP;
            if !has_restarted && requests.iter().any(|request| request.guard == guard) {
                events.push(Event::Crash { guard });
            }
        }

        // What the clients and the clock can do. `Timeout` and `ReachWaitLimit` each happen at most once.
        for request in (0..requests.len()).filter(|request| requests[*request].status.can_be_cancelled()) {
            events.extend([Event::Cancel { request }, Event::Stop { request }]);
        }
        if self.now < CLIENT_TIMEOUT && requests.iter().any(|request| request.status == Status::Waiting) {
            events.push(Event::Timeout);
        }
        // A request without a binding has neither been sent nor joined another call, so it waits for a decision.
        if !self.has_reached_wait_limit && pending().any(|pending| pending.binding.is_none()) {
            events.push(Event::ReachWaitLimit);
        }

        // What the server can do.
        let timeout = if self.setup.has_guessed_timeouts { Response::GuessedTimeout } else { Response::AmbiguousError };
        for flight in 0..self.flights.len() {
            let responses = [Response::Success, Response::Rejection, Response::OrdinaryError, timeout];
            events.extend(responses.map(|response| Event::Respond { flight, response }));
            events.push(Event::CrashWhileReplying { flight });
        }

        // What a person can do.
        for (index, write) in self.observer.writes.iter().enumerate() {
            if write.resolution.is_none() && self.journal.calls[&write.call].record.is_unresolved() {
                events.extend(RESOLUTIONS.map(|resolution| Event::Resolve { write: index, resolution }));
            }
        }
        events
    }

    pub(super) fn apply(&mut self, event: Event) -> Checked {
        match event {
            Event::Call { guard, operation } => self.call(guard, operation)?,
            Event::Cancel { request } => {
                self.observer.cancel(request);
                self.cancel(request, CancellationReason::Timeout);
            }
            Event::Stop { request } => {
                self.observer.stop(request);
                self.cancel(request, CancellationReason::Other);
            }
            Event::ReachWaitLimit => {
                self.has_reached_wait_limit = true;
                self.now += self.guards[0].settings.wait_max();
            }
            Event::Timeout => {
                self.now += CLIENT_TIMEOUT;
                self.observer.time_out();
                self.guards.iter_mut().for_each(|guard| guard.note_passed_deadlines(&mut self.journal, self.now));
            }
            Event::Respond { flight, response } => {
                let guard = self.flights[flight].guard;
                let actions = self.respond(flight, response);
                self.perform(guard, actions)?;
            }
            Event::CrashWhileReplying { flight } => {
                let guard = self.flights[flight].guard;
                let _lost_replies = self.respond(flight, Response::Success);
                self.crash(guard);
            }
            Event::Crash { guard } => self.crash(guard),
            Event::Poll { guard } => {
                let actions = self.guards[guard].poll(&mut self.journal, self.now);
                self.perform(guard, actions)?;
            }
            Event::Resolve { write, resolution } => {
                self.observer.resolve(write, resolution);
                let change = Change::Resolve(resolution);
                let update = Update::of_call(self.observer.writes[write].call, change);
                self.journal.update(&update).unwrap();
            }
            Event::ResolveInForm { request, resolution } => self.resolve_in_form(request, resolution)?,
        }

        // `guard list` would ask a person to resolve every unknown call.
        let mut records = self.journal.calls.values().map(|stored| stored.record.clone());
        if records.any(|record| self.journal.with_current_state(record, self.now).state == State::Unknown) {
            self.observer.check_person_may_be_needed()?;
        }
        Ok(())
    }

    /// Clears what can no longer matter, so that more orders of events reach the same state.
    pub(super) fn normalise(&mut self) {
        // No exploration lasts as long as the replay period, so it only matters whether a result may be replayed.
        for StoredCall { record, .. } in self.journal.calls.values_mut() {
            record.replay_until = record.replay_until.map(|_| NEVER);
        }
        for (index, request) in self.observer.requests.iter().enumerate() {
            if !request.status.can_be_cancelled() {
                self.guards[request.guard].forget_ended_request(&index.to_string());
            }
        }
        // After the last call, what the client knew matters only for the requests that still await a decision.
        if self.observer.requests.len() == self.setup.calls {
            let pending = self.guards.iter().flat_map(|guard| &guard.pending).map(|pending| pending.message);
            let undecided: Vec<_> = pending.chain(self.question.iter().map(|question| question.request)).collect();
            self.observer.forget_all_but(&undecided);
        }
    }

    fn call(&mut self, guard: usize, operation: usize) -> Checked {
        // Responses, polls and crashes take no time, so that orders with the same result reach the same state.
        // The call's own time lies strictly between the earlier events and the later ones.
        let made_at = self.now + 1;
        self.now = made_at + 1;
        let must_forward = self.observer.must_forward_at_once(guard, operation);
        self.observer.call(guard, operation, made_at);
        let action = self.submit(self.observer.requests.len() - 1);
        if must_forward && !matches!(action, Some(Action::Send { .. })) {
            return Err("a call was delayed although nothing had gone wrong");
        }
        self.perform(guard, action)
    }

    fn submit(&mut self, index: usize) -> Option<Action<RequestIndex>> {
        let request = &self.observer.requests[index];
        // The model writes a new key each time.
        let key = Some(index.to_string());
        let operation = OPERATIONS[request.operation].into();
        let call = NewCall { operation, key, arrived_at: request.made_at, ..NewCall::default() };
        self.guards[request.guard].submit(&mut self.journal, index.to_string(), index, call, self.now)
    }

    fn cancel(&mut self, request: usize, reason: CancellationReason) {
        self.question.take_if(|question| question.request == request);
        let guard = self.observer.requests[request].guard;
        self.guards[guard].cancel(&mut self.journal, &request.to_string(), reason, self.now);
    }

    fn resolve_in_form(&mut self, request: usize, resolution: Resolution) -> Checked {
        let Question { subject, write, .. } = self.question.take().unwrap();
        let guard = self.observer.requests[request].guard;
        self.observer.resolve(write, resolution);

        // The refused request now goes on, although its client may have timed out in the meantime.
        let refused = &mut self.observer.requests[request];
        refused.status = if self.now < refused.made_at + CLIENT_TIMEOUT { Status::Waiting } else { Status::TimedOut };
        self.guards[guard].forget_ended_request(&request.to_string());
        self.guards[guard].resolve(&mut self.journal, subject, resolution, self.now).unwrap();
        let action = self.submit(request);
        self.perform(guard, action)
    }

    fn respond(&mut self, flight: usize, response: Response) -> Vec<Action<RequestIndex>> {
        let Flight { guard, send_id, write, .. } = self.flights.remove(flight);
        let outcome = match response {
            Response::Success => Outcome::Success,
            Response::Rejection => Outcome::Rejected,
            Response::OrdinaryError => Outcome::Failed,
            Response::GuessedTimeout => Outcome::GuessedTimeout,
            Response::AmbiguousError => Outcome::Unknown,
        };
        let text = self.observer.respond(write, response);
        if self.setup.defect == Some(Defect::IgnoresEndedWrites) {
            // The journal marks other results as outdated both when a write is sent and when it ends.
            // `IgnoresLaterWrites` disables both marks, so setting it just for `finish_send` disables only the second.
            self.journal.defect = Some(Defect::IgnoresLaterWrites);
        }
        let actions = self.guards[guard].finish_send(&mut self.journal, send_id, outcome, Some(&text), self.now);
        self.journal.defect = self.setup.defect;
        actions
    }

    fn crash(&mut self, guard: usize) {
        self.observer.crash(guard);
        self.question.take_if(|question| self.observer.requests[question.request].guard == guard);
        self.flights.retain(|flight| flight.guard != guard);
        self.journal.live_processes[guard] += RESTART_ID_STEP;
        self.guards[guard] = self.setup.start_guard(self.journal.live_processes[guard]);
    }

    fn perform(&mut self, guard: usize, actions: impl IntoIterator<Item = Action<RequestIndex>>) -> Checked {
        for action in actions {
            match action {
                Action::Send { message, send_id, key, .. } => {
                    let earlier_writes = self.observer.writes.len();
                    let write = self.observer.execute(message, send_id.call, key)?;
                    self.flights.push(Flight { guard, send_id, write, is_resend: write < earlier_writes });
                }
                Action::Reply { message, answer, mut receipt } => {
                    self.observer.reply(message, &answer)?;
                    // The receipt says what the client learns from the reply. The guard records that once the receipt
                    // is handed back through `note_reply_written`.
                    if self.setup.defect == Some(Defect::CountsLateWarning) && matches!(answer, Answer::Withheld(_)) {
                        // Without a deadline, even a warning after the client's timeout seems to be in time.
                        receipt.deadline = NEVER;
                    }
                    self.guards[guard].note_reply_written(&mut self.journal, receipt, self.now);
                    self.check_repeat_gets_through(message, &answer)?;

                    // After a refusal, the person is asked whether the earlier call took effect.
                    if self.question.is_none()
                        && let Some(obstacle) = answer.call_to_ask_about()
                    {
                        let subject = SendId { call: obstacle.doubt.call, send: obstacle.earlier.record.latest_send };
                        let write = self.observer.writes.iter().rposition(|write| write.call == subject.call).unwrap();
                        self.question = Some(Question { request: message, subject, write });
                    }
                }
            }
        }
        Ok(())
    }

    /// A client that reads a warning and repeats its call gets through. A warning after the client's timeout may
    /// have gone unread (`WarnedAgain`), so the first repeat is then warned too, and the second must get through.
    fn check_repeat_gets_through(&self, request: usize, answer: &Answer) -> Checked {
        let Answer::Withheld(obstacles) = answer else { return Ok(()) };
        let all_withheld_until = |event| obstacles.iter().all(|obstacle| obstacle.doubt.withheld_until == event);
        let repeats_needed = if all_withheld_until(WithheldUntil::Warned) {
            1
        } else if all_withheld_until(WithheldUntil::WarnedAgain) {
            2
        } else {
            return Ok(());
        };

        // The repeats run on copies, so that they do not become part of the explored world.
        let request = &self.observer.requests[request];
        let mut guard = self.guards[request.guard].clone();
        let mut journal = self.journal.clone();
        let call =
            NewCall { operation: OPERATIONS[request.operation].into(), arrived_at: self.now, ..NewCall::default() };
        let mut still_blocking: Vec<_> = obstacles.iter().map(|obstacle| obstacle.doubt.call).collect();
        for repeat in 1..=repeats_needed {
            let Some(Action::Reply { answer: Answer::Withheld(again), receipt, .. }) =
                guard.submit(&mut journal, "repeat".into(), 0, call.clone(), self.now)
            else {
                return Ok(());
            };
            // A call that was made while the first request waited may be a new reason for a warning. So only the calls
            // that every warning so far has named count against the guard.
            still_blocking.retain(|call| again.iter().any(|obstacle| obstacle.doubt.call == *call));
            if repeat == repeats_needed && !still_blocking.is_empty() {
                return Err("a client was withheld again after it had read the warning");
            }
            guard.note_reply_written(&mut journal, receipt, self.now);
        }
        Ok(())
    }
}
