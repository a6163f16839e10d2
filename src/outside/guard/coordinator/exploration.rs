//! Runs the real coordinator through every order of events for three calls and two processes, and checks the promise.
//!
//! The check uses only what a client, a server and a person could observe. It never reads the journal.

mod memory;

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher as _};

use self::memory::Memory;
use super::{Action, Answer, Coordinator, Settings, Ticket};
use crate::guard::decision::{Call, Policy};
use crate::guard::record::{Blame, CallId, Change, Outcome, ProcessId, Resolution, Timestamp};
use crate::guard::store::{Table as _, Update};

const CALLS: usize = 3;
const CLIENT_TIMEOUT: i64 = 1_000;
const OPERATIONS: [&str; 2] = ["first", "reworded"];
/// The text of a successful response. That of an error is the index of its write.
const SUCCESS: &str = "success";

#[derive(Clone, Copy, Debug)]
enum Event {
    Call {
        guard: usize,
        operation: usize,
    },
    /// Also models a cancellation that crosses the reply.
    Cancel {
        request: usize,
    },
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
    Poll {
        guard: usize,
    },
    Resolve {
        write: usize,
        resolution: Resolution,
    },
}

#[derive(Clone, Copy, Debug)]
enum Response {
    Success,
    Rejection,
    AmbiguousError,
}

/// A set of writes, by index.
type Writes = u8;

#[derive(Clone, Copy, Default, Hash)]
struct Knowledge {
    /// The client has their results.
    results: Writes,
    warnings: Writes,
    /// The client has a reason to retry them.
    doubts: Writes,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Status {
    Waiting,
    /// It has a reply, and no call has been made since.
    JustAnswered,
    Done,
}

#[derive(Clone, Hash)]
struct Request {
    guard: usize,
    operation: usize,
    status: Status,
    known_when_made: Knowledge,
    learned: Knowledge,
}

/// An execution at a server that honours keys.
#[derive(Clone, Hash)]
struct Write {
    operation: usize,
    key: Option<String>,
    call: CallId,
    sends: u8,
    is_rejected: bool,
    resolution: Option<Resolution>,
}

impl Write {
    fn may_have_effect(&self) -> bool {
        !self.is_rejected && self.resolution != Some(Resolution::NotApplied)
    }
}

#[derive(Clone, Copy, Hash)]
struct Flight {
    guard: usize,
    ticket: Ticket,
    write: usize,
}

#[derive(Clone, Hash)]
struct World {
    policy: Policy,
    memory: Memory,
    guards: [Coordinator<usize>; 2],
    now: Timestamp,
    requests: Vec<Request>,
    writes: Vec<Write>,
    flights: Vec<Flight>,
    is_eventful: bool,
}

type Checked = Result<(), &'static str>;

fn start_guard(process: ProcessId, policy: Policy) -> Coordinator<usize> {
    Coordinator::new(Settings { process, policy, client_timeout: CLIENT_TIMEOUT })
}

impl World {
    /// The guards follow `actual`, and are held to the promise of `policy`.
    fn new(policy: Policy, actual: Policy) -> Self {
        let memory = Memory { alive: [0, 1], ..Memory::default() };
        let guards = memory.alive.map(|process| start_guard(process, actual));
        Self { policy, memory, guards, now: 0, requests: vec![], writes: vec![], flights: vec![], is_eventful: false }
    }

    fn events(&self) -> Vec<Event> {
        // The guards and the operations are interchangeable, so the first call is fixed.
        if self.requests.is_empty() {
            return vec![Event::Call { guard: 0, operation: 0 }];
        }
        let mut events = Vec::new();
        let can_call = self.requests.len() < CALLS;
        let can_send = |guard: &Coordinator<usize>| {
            guard.pending.iter().any(|pending| pending.binding.is_none_or(|binding| !binding.is_sender))
        };
        if !can_call && !self.guards.iter().any(can_send) {
            return events;
        }
        for guard in 0..2 {
            events.extend((0..OPERATIONS.len()).filter(|_| can_call).map(|operation| Event::Call { guard, operation }));
            if self.guards[guard].pending_count() > 0 {
                events.push(Event::Poll { guard });
            }
            if self.memory.alive[guard] < 2 && self.requests.iter().any(|request| request.guard == guard) {
                events.push(Event::Crash { guard });
            }
        }
        let open = (0..self.requests.len()).filter(|request| self.requests[*request].status != Status::Done);
        events.extend(open.map(|request| Event::Cancel { request }));
        if self.now < CLIENT_TIMEOUT && self.requests.iter().any(|request| request.status == Status::Waiting) {
            events.push(Event::Timeout);
        }
        for flight in 0..self.flights.len() {
            let responses = [Response::Success, Response::Rejection, Response::AmbiguousError];
            events.extend(responses.map(|response| Event::Respond { flight, response }));
            events.push(Event::CrashWhileReplying { flight });
        }
        for (write, found) in self.writes.iter().enumerate() {
            if found.resolution.is_none() && self.memory.calls[&found.call].0.is_unresolved() {
                let resolutions = [Resolution::Applied, Resolution::NotApplied];
                events.extend(resolutions.map(|resolution| Event::Resolve { write, resolution }));
            }
        }
        events
    }

    fn apply(&mut self, event: Event) -> Checked {
        let is_routine = matches!(
            event,
            Event::Call { .. } | Event::Poll { .. } | Event::Respond { response: Response::Success, .. }
        );
        self.is_eventful |= !is_routine;
        match event {
            Event::Call { guard, operation } => return self.call(guard, operation),
            Event::Cancel { request } => {
                self.give_up(request);
                self.guards[self.requests[request].guard].cancel(&mut self.memory, &request.to_string(), self.now);
            }
            Event::Timeout => {
                self.now += CLIENT_TIMEOUT;
                self.give_up_if(|_| true);
                for guard in &mut self.guards {
                    guard.give_up(&mut self.memory, self.now);
                }
            }
            Event::Respond { flight, response } => {
                let (guard, actions) = self.respond(flight, response);
                return self.perform(guard, actions);
            }
            Event::CrashWhileReplying { flight } => {
                let guard = self.flights[flight].guard;
                self.give_up_if(|request| request.guard == guard);
                self.respond(flight, Response::Success);
                self.crash(guard);
            }
            Event::Crash { guard } => self.crash(guard),
            Event::Poll { guard } => {
                let actions = self.guards[guard].poll(&mut self.memory, self.now);
                return self.perform(guard, actions);
            }
            Event::Resolve { write, resolution } => {
                self.writes[write].resolution = Some(resolution);
                self.memory.update(&Update::of_call(self.writes[write].call, Change::Resolve(resolution))).unwrap();
            }
        }
        Ok(())
    }

    /// Clears what can no longer matter, so that more orders of events reach the same state.
    fn normalise(&mut self) {
        let is_last_call_made = self.requests.len() == CALLS;
        self.is_eventful |= is_last_call_made;
        for (index, request) in self.requests.iter_mut().enumerate() {
            let guard = &mut self.guards[request.guard];
            if request.status == Status::Done {
                guard.reuse_id(&index.to_string());
            }
            if is_last_call_made {
                request.learned = Knowledge::default();
                if guard.pending.iter().all(|pending| pending.message != index) {
                    request.known_when_made = Knowledge::default();
                }
            }
        }
    }

    fn call(&mut self, guard: usize, operation: usize) -> Checked {
        let mut known = Knowledge::default();
        for request in &mut self.requests {
            known.results |= request.learned.results;
            known.warnings |= request.learned.warnings;
            known.doubts |= request.learned.doubts;
            if request.status == Status::JustAnswered {
                request.status = Status::Done;
            }
        }
        let is_waiting = |request: &Request| request.status == Status::Waiting && request.operation == operation;
        let must_forward = !self.is_eventful && !self.requests.iter().any(is_waiting);
        let index = self.requests.len();
        let learned = Knowledge::default();
        self.requests.push(Request { guard, operation, status: Status::Waiting, known_when_made: known, learned });

        // Time only advances with calls, so that orders with the same result reach the same state.
        self.now += 2;
        // The model writes a new key each time.
        let key = Some(index.to_string());
        let call = Call { operation: OPERATIONS[operation].into(), key, arrived_at: self.now - 1, ..Call::default() };
        let action = self.guards[guard].submit(&mut self.memory, index.to_string(), index, call, self.now);
        if must_forward && !matches!(action, Some(Action::Send { .. })) {
            return Err("a call was held although nothing had gone wrong");
        }
        self.perform(guard, action)
    }

    fn respond(&mut self, flight: usize, response: Response) -> (usize, Vec<Action<usize>>) {
        let Flight { guard, ticket, write } = self.flights.remove(flight);
        let (outcome, text) = match response {
            Response::Success => (Outcome::Success, SUCCESS.to_owned()),
            Response::Rejection => (Outcome::Rejected, write.to_string()),
            Response::AmbiguousError => (Outcome::Ambiguous(Blame::new()), write.to_string()),
        };
        self.writes[write].is_rejected = outcome == Outcome::Rejected && self.writes[write].sends == 1;
        (guard, self.guards[guard].finish(&mut self.memory, ticket, outcome, Some(&text), self.now))
    }

    fn crash(&mut self, guard: usize) {
        self.give_up_if(|request| request.guard == guard);
        self.flights.retain(|flight| flight.guard != guard);
        self.memory.alive[guard] += 2;
        self.guards[guard] = start_guard(self.memory.alive[guard], self.guards[guard].settings.policy);
        for request in self.requests.iter_mut().filter(|request| request.guard == guard) {
            request.status = Status::Done;
        }
    }

    fn give_up_if(&mut self, condition: impl Fn(&Request) -> bool) {
        for index in 0..self.requests.len() {
            if self.requests[index].status == Status::Waiting && condition(&self.requests[index]) {
                self.give_up(index);
            }
        }
    }

    fn give_up(&mut self, index: usize) {
        let request = &self.requests[index];
        let unknown = self.select(|write| write.operation == request.operation) & !request.known_when_made.results;
        self.requests[index].learned = Knowledge { doubts: unknown, ..Knowledge::default() };
        self.requests[index].status = Status::Done;
    }

    fn select(&self, condition: impl Fn(&Write) -> bool) -> Writes {
        self.writes.iter().enumerate().filter(|(_, write)| condition(write)).map(|(index, _)| 1 << index).sum()
    }

    fn perform(&mut self, guard: usize, actions: impl IntoIterator<Item = Action<usize>>) -> Checked {
        for action in actions {
            match action {
                Action::Send { message, ticket, key, .. } => {
                    let write = self.execute(message, ticket.call, key)?;
                    self.flights.push(Flight { guard, ticket, write });
                }
                Action::Reply { message, answer, receipt } => {
                    if self.requests[message].status == Status::Waiting {
                        self.requests[message].learned = self.lesson(message, &answer);
                        self.requests[message].status = Status::JustAnswered;
                    }
                    self.guards[guard].confirm(&mut self.memory, receipt, self.now);
                }
            }
        }
        Ok(())
    }

    fn lesson(&self, request: usize, answer: &Answer) -> Knowledge {
        let own = self.select(|write| write.operation == self.requests[request].operation);
        let mut learned = Knowledge::default();
        match answer {
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) if text == SUCCESS => {
                learned.results = own;
            }
            Answer::Response(write) | Answer::Joined(_, write) => learned.doubts = 1 << write.parse::<u8>().unwrap(),
            Answer::Replay(_, None) => learned.results = own,
            Answer::Withheld(calls) => {
                learned.warnings = self.select(|write| calls.iter().any(|(call, _)| call.record.id == write.call));
            }
            _ => learned.doubts = own,
        }
        learned
    }

    /// The server receives a request. This is where the promise is checked.
    fn execute(&mut self, request: usize, call: CallId, key: Option<String>) -> Result<usize, &'static str> {
        let Request { operation, known_when_made: known, .. } = self.requests[request];
        if self.policy.trust_keys
            && let Some(index) = self.writes.iter().rposition(|write| write.key == key && write.may_have_effect())
        {
            self.writes[index].sends += 1;
            return Ok(index);
        }
        let unknown = self.select(Write::may_have_effect) & !known.results;
        if unknown & self.select(|write| write.operation == operation) != 0 {
            return Err("an operation was repeated although the client did not know its outcome");
        }
        let is_warning_enough = self.select(|write| !self.policy.is_strict || write.resolution.is_some());
        if unknown & known.doubts & !(known.warnings & is_warning_enough) != 0 {
            return Err("a possible retry was sent without a warning");
        }
        self.writes.push(Write { operation, key, call, sends: 1, is_rejected: false, resolution: None });
        Ok(self.writes.len() - 1)
    }
}

/// Returns the number of states, or the first order of events that breaks the promise.
fn explore(world: &World, path: &mut Vec<Event>, visited: &mut HashSet<u64>) -> Result<usize, String> {
    for event in world.events() {
        path.push(event);
        let mut next = world.clone();
        next.apply(event).map_err(|problem| format!("{problem}: {path:?}"))?;
        next.normalise();
        let mut hasher = DefaultHasher::new();
        next.hash(&mut hasher);
        if visited.insert(hasher.finish()) {
            explore(&next, path, visited)?;
        }
        path.pop();
    }
    Ok(visited.len())
}

fn check(policy: Policy, actual: Policy) -> Result<usize, String> {
    explore(&World::new(policy, actual), &mut Vec::new(), &mut HashSet::new())
}

const DEFAULT: Policy = Policy { trust_keys: false, is_strict: false };
const TRUSTING: Policy = Policy { trust_keys: true, ..DEFAULT };
const STRICT: Policy = Policy { is_strict: true, ..DEFAULT };

fn assert_promise_holds(policy: Policy) {
    let states = check(policy, policy).unwrap();
    eprintln!("{policy:?}: {states} states");
    assert!(states > 10_000, "the exploration ended early");
}

#[test]
fn no_order_of_events_repeats_a_write_silently() {
    assert_promise_holds(DEFAULT);
}

#[test]
fn with_trusted_keys_every_repeat_has_the_first_key() {
    assert_promise_holds(TRUSTING);
}

#[test]
fn a_strict_guard_sends_no_possible_retry_until_a_person_decides() {
    assert_promise_holds(STRICT);
}

#[test]
fn the_exploration_finds_a_guard_that_is_weaker_than_its_promise() {
    assert!(check(DEFAULT, TRUSTING).unwrap_err().starts_with("an operation was repeated"));
    assert!(check(STRICT, DEFAULT).unwrap_err().starts_with("a possible retry"));
}
