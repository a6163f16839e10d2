//! A model checker for the guard. It runs the real coordinator through every order of events for a few calls.
//!
//! A [`World`] holds one or two guards, their shared journal and an [`Observer`]. [`explore`] applies each possible
//! [`Event`] to a copy of the world, depth first. The observer fails the test if a guard breaks one of its three
//! promises: no silent repeat, no lost write, and no trouble if nothing has gone wrong. For example, after `Call`,
//! `Cancel` and the same `Call` again, the server must not run the tool a second time.
//!
//! Events refer to things by index. A *request* is a message from a client, a *flight* is a message to the server that
//! has no response yet, and a *write* is an execution of the tool. An *operation* is a choice of arguments.
//!
//! A guard *withholds* a possible retry by answering it with a warning or a refusal. If it trusts keys, it may instead
//! *resend* the call under its first key, which starts a new flight for the same write.
//!
//! | Run | Explores |
//! |---|---|
//! | `cargo test` | Two calls through two guards, in each setup |
//! | `RETRYSCOPE_THOROUGH=1` | Also three calls through one guard, in three of the setups |
//! | `RETRYSCOPE_EXHAUSTIVE=1` | Three calls through two guards, in each setup |

mod memory;
mod observer;

use std::collections::HashSet;
use std::hash::BuildHasher as _;
use std::sync::LazyLock;

use foldhash::quality::FixedState;

use self::memory::{MemoryJournal, StoredCall};
use self::observer::{Checked, Observer, Response, Status};
use super::{Action, Answer, CancellationReason, Coordinator, Role, SendId, Settings};
use crate::guard::decision::{NewCall, Policy, WithheldUntil};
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

#[derive(Clone, Copy, Debug)]
enum Event {
    Call {
        guard: usize,
        operation: usize,
    },
    /// The client times out and says so. Also models a cancellation that crosses the reply.
    Cancel {
        request: usize,
    },
    /// A person stops a request, or the client cancels one whose reply it has read.
    Stop {
        request: usize,
    },
    /// A call has waited as long as it may for another.
    ReachWaitLimit,
    /// Every waiting request times out, without a cancellation.
    Timeout,
    Respond {
        flight: usize,
        response: Response,
    },
    /// The guard is killed after it has recorded a success, and before it has replied.
    CrashWhileReplying {
        flight: usize,
    },
    Crash {
        guard: usize,
    },
    /// The guard reconsiders its waiting requests.
    Poll {
        guard: usize,
    },
    /// A person runs `guard resolve`.
    Resolve {
        write: usize,
        resolution: Resolution,
    },
    /// A person answers the question that a refused request caused.
    Answer {
        request: usize,
        resolution: Resolution,
    },
}

#[derive(Clone, Copy, Debug, Default, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "the switches are independent")]
struct Setup {
    calls: usize,
    guards: usize,
    policy: Policy,
    /// Whether a reply after the client's timeout counts as seen, unless the client cancels it.
    trusts_late_replies: bool,
    has_two_directories: bool,
    has_two_environments: bool,
    /// Whether the server's timeouts come as ordinary results that only read like one, instead of as errors. Exploring
    /// both kinds together would take too long.
    has_guessed_timeouts: bool,
    defect: Option<Defect>,
}

/// A deliberate fault in the guard, which the exploration must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Defect {
    /// The journal forgets that another write has followed a call.
    IgnoresLaterWrites,
    /// The journal notes that another write was sent, but forgets that it has ended.
    IgnoresEndedWrites,
    /// A warning to a call with other arguments lets an identical retry through.
    CountsWarningToOtherCall,
    /// A warning to a client in another environment lets a retry through.
    CountsForeignWarning,
    /// A warning after the client's timeout lets a retry through.
    CountsLateWarning,
    /// No warning lets a retry through.
    ForgetsWarnings,
}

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
struct World {
    setup: Setup,
    observer: Observer,
    journal: MemoryJournal,
    guards: [Coordinator<RequestIndex>; 2],
    now: Timestamp,
    has_reached_wait_limit: bool,
    flights: Vec<Flight>,
    question: Option<Question>,
}

/// Returns the number of states, or the first order of events that breaks a promise.
fn explore(world: &World, path: &mut Vec<Event>, visited: &mut HashSet<u64>) -> Result<usize, String> {
    for event in world.possible_events() {
        path.push(event);
        let mut next = world.clone();
        next.apply(event).map_err(|problem| format!("{problem}: {path:?}"))?;
        next.normalise();
        if !next.possible_events().is_empty() && visited.insert(FixedState::default().hash_one(&next)) {
            explore(&next, path, visited)?;
        }
        path.pop();
    }
    Ok(visited.len())
}

fn explore_from_start(promised: Setup, actual: Setup) -> Result<usize, String> {
    explore(&World::new(promised, actual), &mut Vec::new(), &mut HashSet::new())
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
    fn new(promised: Setup, actual: Setup) -> Self {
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

    fn possible_events(&self) -> Vec<Event> {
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
            events.extend(RESOLUTIONS.map(|resolution| Event::Answer { request, resolution }));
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

    fn apply(&mut self, event: Event) -> Checked {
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
            Event::Answer { request, resolution } => self.answer(request, resolution)?,
        }

        // `guard list` would ask a person to resolve every unknown call.
        let mut records = self.journal.calls.values().map(|stored| stored.record.clone());
        if records.any(|record| self.journal.with_current_state(record, self.now).state == State::Unknown) {
            self.observer.check_person_may_be_needed()?;
        }
        Ok(())
    }

    /// Clears what can no longer matter, so that more orders of events reach the same state.
    fn normalise(&mut self) {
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

    fn answer(&mut self, request: usize, resolution: Resolution) -> Checked {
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
            // The journal ignores other writes only while it records this response.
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
                    if self.setup.defect == Some(Defect::CountsLateWarning) && matches!(answer, Answer::Withheld(_)) {
                        // Without a deadline, even a warning after the client's timeout seems to be in time.
                        receipt.deadline = NEVER;
                    }
                    self.guards[guard].note_reply_written(&mut self.journal, receipt, self.now);
                    self.check_repeat_gets_through(message, &answer)?;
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

const DEFAULT: Setup = Setup {
    calls: 3,
    guards: 1,
    policy: Policy { trust_keys: false, is_strict: false },
    trusts_late_replies: true,
    has_two_directories: false,
    has_two_environments: false,
    has_guessed_timeouts: false,
    defect: None,
};
const STATED_TIMEOUT: Setup = Setup { trusts_late_replies: false, ..DEFAULT };
const TRUSTING_KEYS: Setup = Setup { policy: Policy { trust_keys: true, is_strict: false }, ..DEFAULT };
const STRICT: Setup = Setup { policy: Policy { trust_keys: false, is_strict: true }, ..STATED_TIMEOUT };

fn assert_two_guards_keep_promises(setup: Setup) {
    let calls = if std::env::var_os("RETRYSCOPE_EXHAUSTIVE").is_some() { 3 } else { 2 };
    assert_explored(Setup { calls, guards: 2, ..setup });
}

/// Three calls take most of a minute without optimisation, so a plain `cargo test` explores two.
fn assert_one_guard_keeps_promises(setup: Setup) {
    let is_thorough = std::env::var_os("RETRYSCOPE_THOROUGH").is_some_and(|value| !value.is_empty() && value != "0");
    assert_explored(Setup { calls: if is_thorough { 3 } else { 2 }, ..setup });
}

fn assert_explored(setup: Setup) {
    let states = explore_from_start(setup, setup).unwrap();
    eprintln!("{setup:?}: {states} states");
    // These rough lower bounds catch an exploration that passes only because it has tried almost nothing.
    let states_min = if setup.calls == 3 { 5_000 } else { 50 };
    assert!(states > states_min, "the exploration ended early");
}

#[test]
fn no_order_of_events_breaks_a_promise() {
    assert_one_guard_keeps_promises(DEFAULT);
    assert_two_guards_keep_promises(DEFAULT);
}

#[test]
fn with_a_stated_timeout_a_late_reply_excuses_nothing() {
    assert_two_guards_keep_promises(STATED_TIMEOUT);
}

#[test]
fn a_guessed_timeout_needs_no_person_and_is_not_repeated_silently() {
    assert_one_guard_keeps_promises(Setup { has_guessed_timeouts: true, ..DEFAULT });
}

#[test]
fn guards_in_two_directories_share_only_warnings() {
    assert_two_guards_keep_promises(Setup { has_two_directories: true, ..DEFAULT });
}

#[test]
fn guards_in_two_environments_share_only_refusals_and_warnings() {
    assert_two_guards_keep_promises(Setup { has_two_environments: true, ..DEFAULT });
    assert_explored(Setup { calls: 2, guards: 2, has_two_environments: true, ..TRUSTING_KEYS });
}

#[test]
fn with_trusted_keys_every_repeat_has_the_first_key() {
    assert_one_guard_keeps_promises(TRUSTING_KEYS);
    assert_two_guards_keep_promises(TRUSTING_KEYS);
}

#[test]
fn a_strict_guard_sends_no_possible_retry_until_a_person_decides() {
    assert_two_guards_keep_promises(STRICT);
}

#[test]
fn the_exploration_finds_a_guard_that_is_weaker_than_its_promises() {
    for (promised, actual, problem) in [
        (DEFAULT, TRUSTING_KEYS, "an operation was repeated"),
        (STRICT, STATED_TIMEOUT, "a possible retry"),
        (STATED_TIMEOUT, DEFAULT, "a possible retry"),
        (STATED_TIMEOUT, STRICT, "a person was needed"),
    ] {
        let violation = explore_from_start(Setup { calls: 2, ..promised }, Setup { calls: 2, ..actual }).unwrap_err();
        assert!(violation.starts_with(problem), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_replays_a_result_after_another_write() {
    for defect in [Defect::IgnoresLaterWrites, Defect::IgnoresEndedWrites] {
        let mut world = World::new(DEFAULT, Setup { defect: Some(defect), ..DEFAULT });
        // Starting with two different writes, like "set on" and "set off", only shortens the search.
        for operation in [0, 1] {
            world.apply(Event::Call { guard: 0, operation }).unwrap();
        }
        let violation = explore(&world, &mut Vec::new(), &mut HashSet::new()).unwrap_err();
        assert!(violation.starts_with("a write was lost"), "{violation}");
    }
}

#[test]
fn the_exploration_finds_a_guard_that_takes_two_environments_for_one() {
    let actual = Setup { calls: 2, guards: 2, ..DEFAULT };
    let mut world = World::new(Setup { has_two_environments: true, ..actual }, actual);
    world.apply(Event::Call { guard: 0, operation: 0 }).unwrap();
    // The second call is joined instead of sent, and then gets the first one's success.
    let delay = world.apply(Event::Call { guard: 1, operation: 0 }).unwrap_err();
    assert!(delay.starts_with("a call was delayed"), "{delay}");
    world.apply(Event::Respond { flight: 0, response: Response::Success }).unwrap();
    let loss = world.apply(Event::Poll { guard: 1 }).unwrap_err();
    assert!(loss.starts_with("a write was lost"), "{loss}");
}

/// A guard warns once about a doubtful retry, and sends the next one. Each row must pass without its defect, and fail
/// with it. The first events are given, because some defects only show after a fourth call or a restart.
#[test]
fn a_warning_is_used_up_only_by_the_retry_that_it_protects() {
    let call = |guard, operation| Event::Call { guard, operation };
    let respond = |flight, response| Event::Respond { flight, response };
    let guessed = [call(0, 0), respond(0, Response::GuessedTimeout)];
    let stopped_before_restart = [call(0, 0), Event::Stop { request: 0 }, Event::Crash { guard: 0 }];
    let joined_too_long = [
        call(0, 0),
        call(0, 1),
        respond(1, Response::Success),
        call(0, 0),
        Event::Cancel { request: 0 },
        Event::Timeout,
    ];
    let two_environments = Setup { guards: 2, has_two_environments: true, ..DEFAULT };
    for (setup, start, defect, problem) in [
        (
            Setup { has_guessed_timeouts: true, ..DEFAULT },
            &guessed[..],
            Defect::CountsWarningToOtherCall,
            "an operation was repeated",
        ),
        (two_environments, &stopped_before_restart, Defect::CountsForeignWarning, "an operation was repeated"),
        (Setup { calls: 4, ..DEFAULT }, &joined_too_long, Defect::CountsLateWarning, "an operation was repeated"),
        (DEFAULT, &guessed, Defect::ForgetsWarnings, "a client was withheld again"),
    ] {
        let explore_with = |defect| {
            let mut world = World::new(setup, Setup { defect, ..setup });
            start.iter().try_for_each(|event| world.apply(*event))?;
            explore(&world, &mut start.to_vec(), &mut HashSet::new())
        };
        explore_with(None).unwrap();
        let violation = explore_with(Some(defect)).unwrap_err();
        assert!(violation.starts_with(problem) || violation.starts_with("a possible retry"), "{defect:?}: {violation}");
    }
}
