//! Checks that `--strict` and `--identity` never let through a request that the default withholds.
//!
//! Two [`Installation`]s, one without options and one with them, get the same events in every order. The search leaves
//! a path once their histories differ: the options have withheld more, or a request has got a result in only one of
//! them. A client that has read "sent" may ask for a second write. All calls have the same identity, so `--identity`
//! tells none of them apart.

use std::collections::HashSet;
use std::hash::BuildHasher as _;

use foldhash::quality::FixedState;

use super::memory::MemoryJournal;
use super::world::{CLIENT_TIMEOUT, GUARD_COUNT};
use super::{DEFAULT, Defect, STRICT, Setup, is_thorough};
use crate::guard::coordinator::{CancellationReason, Coordinator, PendingRequest, ProxyAction, ReplyContent, SendId};
use crate::guard::decision::NewRequest;
use crate::guard::record::{RecordChange, Resolution, SECOND, SendOutcome, State, Timestamp};
use crate::guard::store::{JournalTable as _, JournalUpdate};
use crate::guard::tool_kind::ToolKind;

const ARGUMENTS: [&str; 2] = ["first", "reworded"];
const OUTCOMES: [SendOutcome; 5] = [
    SendOutcome::Success,
    SendOutcome::Failed,
    SendOutcome::VagueError,
    SendOutcome::ErrorWithoutCause,
    SendOutcome::Unknown,
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Protection {
    Default,
    Strict,
    Identity,
}

/// Requests and open sends are numbered from 0.
#[derive(Clone, Debug)]
enum Event {
    Request { guard: usize, arguments: &'static str },
    Cancel { request: usize, reason: CancellationReason },
    Respond { open_send: usize, outcome: SendOutcome },
    SilentTimeout,
    Crash { guard: usize },
    Resolve { open_send: usize, resolution: Resolution },
}

#[derive(Clone, Copy, Hash)]
struct OpenSend {
    guard: usize,
    send_id: SendId,
}

/// Two guards and their journal.
#[derive(Clone, Hash)]
struct Installation {
    setup: Setup,
    protection: Protection,
    journal: MemoryJournal,
    guards: [Coordinator<usize>; 2],
    now: Timestamp,
    /// The guard of each request, until the request is cancelled.
    requests: Vec<Option<usize>>,
    /// The requests that have reached a server.
    sent_requests: Vec<usize>,
    /// The requests that have got a result, and not a warning or a refusal.
    requests_with_result: Vec<usize>,
    open_sends: Vec<OpenSend>,
}

impl Installation {
    fn new(situation: Setup, protection: Protection) -> Self {
        let Setup { safety, tool_kind, assumes_late_replies_are_read, .. } = match protection {
            Protection::Default => situation,
            Protection::Strict => STRICT,
            Protection::Identity => Setup { tool_kind: ToolKind::Protected, ..situation },
        };
        let setup = Setup { safety, tool_kind, assumes_late_replies_are_read, ..situation };
        let journal = MemoryJournal {
            live_processes: [0, 1],
            has_two_servers: setup.has_two_servers,
            defect: setup.planted_defect.filter(|_| protection != Protection::Default),
            ..MemoryJournal::default()
        };
        let guards = journal.live_processes.map(|process| setup.start_guard(process));
        Self {
            setup,
            protection,
            journal,
            guards,
            now: 0,
            requests: vec![],
            sent_requests: vec![],
            requests_with_result: vec![],
            open_sends: vec![],
        }
    }

    fn possible_events(&self) -> Vec<Event> {
        let mut events = Vec::new();
        if self.requests.len() < self.setup.requests_max {
            // The guards and the arguments are interchangeable, so the first request is fixed.
            let guard_count = if self.requests.is_empty() { 1 } else { 2 };
            // Three requests are only ever repeats, because rewordings would multiply the states.
            let wordings = if self.requests.is_empty() || self.setup.requests_max > 2 { 1 } else { 2 };
            for guard in 0..guard_count {
                events.extend(ARGUMENTS[..wordings].iter().map(|arguments| Event::Request { guard, arguments }));
            }
        } else if self.guards.iter().flat_map(|guard| &guard.pending).all(PendingRequest::is_in_flight) {
            // Nothing is left that could be sent.
            return events;
        }

        for request in (0..self.requests.len()).filter(|request| self.requests[*request].is_some()) {
            let reasons = [CancellationReason::TimeoutOrBrokenConnection, CancellationReason::Other];
            events.extend(reasons.map(|reason| Event::Cancel { request, reason }));
        }
        for open_send in 0..self.open_sends.len() {
            events.extend(OUTCOMES.map(|outcome| Event::Respond { open_send, outcome }));
            if self.journal.calls[&self.open_sends[open_send].send_id.call].record.state == State::Running {
                let resolutions = [Resolution::Applied, Resolution::NotApplied];
                events.extend(resolutions.map(|resolution| Event::Resolve { open_send, resolution }));
            }
        }
        if !self.requests.is_empty() && self.now < CLIENT_TIMEOUT {
            events.push(Event::SilentTimeout);
        }
        if !self.requests.is_empty() && self.journal.live_processes[0] < GUARD_COUNT {
            events.push(Event::Crash { guard: 0 });
        }
        events
    }

    fn apply(&mut self, event: &Event) {
        match *event {
            Event::Request { guard, arguments } => self.make_request(guard, arguments),
            Event::Cancel { request, reason } => {
                let guard = self.requests[request].take().unwrap();
                self.guards[guard].cancel(&mut self.journal, &request.to_string(), reason, self.now);
            }
            Event::Respond { open_send, ref outcome } => {
                let OpenSend { guard, send_id } = self.open_sends.remove(open_send);
                let (kind, outcome) = (self.setup.tool_kind, outcome.clone());
                let actions =
                    self.guards[guard].finish_send(&mut self.journal, send_id, kind, outcome, Some(""), self.now);
                self.perform(guard, actions);
            }
            Event::SilentTimeout => self.now += CLIENT_TIMEOUT,
            Event::Crash { guard } => {
                self.open_sends.retain(|send| send.guard != guard);
                self.requests.iter_mut().for_each(|request| _ = request.take_if(|its_guard| *its_guard == guard));
                self.journal.live_processes[guard] += GUARD_COUNT;
                self.guards[guard] = self.setup.start_guard(self.journal.live_processes[guard]);
            }
            Event::Resolve { open_send, resolution } => {
                let call = self.open_sends[open_send].send_id.call;
                self.journal
                    .update(&JournalUpdate::for_call(call, RecordChange::ResolvedByPerson(resolution)))
                    .unwrap();
            }
        }

        for guard in 0..self.guards.len() {
            let actions = self.guards[guard].reconsider_waiting_requests(&mut self.journal, self.now);
            self.perform(guard, actions);
        }
    }

    fn make_request(&mut self, guard: usize, arguments: &str) {
        let arrived_at = self.now + if self.setup.has_simultaneous_requests { 1 } else { SECOND };
        self.now = arrived_at + 1;
        let incoming = NewRequest {
            tool_kind: self.setup.tool_kind,
            arguments_digest: arguments.into(),
            identity_digest: (self.protection == Protection::Identity).then(|| "invoice 7".into()),
            arrived_at,
            ..NewRequest::default()
        };

        let request = self.requests.len();
        self.requests.push(Some(guard));
        let action = self.guards[guard].submit(&mut self.journal, request.to_string(), request, incoming, self.now);
        self.perform(guard, action);
    }

    fn perform(&mut self, guard: usize, actions: impl IntoIterator<Item = ProxyAction<usize>>) {
        for action in actions {
            match action {
                ProxyAction::Send { message: request, send_id, .. } => {
                    self.sent_requests.push(request);
                    self.open_sends.push(OpenSend { guard, send_id });
                }
                ProxyAction::Reply { message: request, answer, receipt } => {
                    if !matches!(answer, ReplyContent::WithheldWithWarning(_) | ReplyContent::RefusedUntilResolved(_)) {
                        self.requests_with_result.push(request);
                    }
                    self.guards[guard].note_reply_written(&mut self.journal, receipt, self.now);
                }
            }
        }
    }
}

/// Returns the first order of events after which only `protected` has sent a possible duplicate.
fn explore(
    default: &Installation,
    protected: &Installation,
    path: &mut Vec<Event>,
    visited: &mut HashSet<u64>,
) -> Result<(), String> {
    for event in protected.possible_events() {
        let mut next = [default.clone(), protected.clone()];
        for installation in &mut next {
            installation.apply(&event);
        }
        // A request may wait longer under an option, and so learn that the earlier call had no effect.
        let rules_out_effect = matches!(event, Event::Resolve { resolution: Resolution::NotApplied, .. });
        path.push(event);

        let [default, protected] = &next;
        let has_sent_more = !protected.sent_requests.iter().all(|request| default.sent_requests.contains(request));
        if has_sent_more && !rules_out_effect {
            return Err(format!("{:?} sent a request that the default withholds: {path:?}", protected.protection));
        }
        let has_same_history = protected.sent_requests == default.sent_requests
            && protected.requests_with_result == default.requests_with_result;
        if has_same_history && visited.insert(FixedState::default().hash_one(&next)) {
            explore(default, protected, path, visited)?;
        }
        path.pop();
    }
    Ok(())
}

/// Returns the number of states.
fn compare_with_default(situation: Setup, protection: Protection) -> Result<usize, String> {
    let default = Installation::new(situation, Protection::Default);
    let protected = Installation::new(situation, protection);
    let mut visited = HashSet::new();
    explore(&default, &protected, &mut Vec::new(), &mut visited)?;
    Ok(visited.len())
}

const TWO_SERVERS: Setup = Setup { requests_max: 2, has_two_servers: true, ..DEFAULT };

/// The default withholds most from a tool that creates, so the other kinds need no exploration.
fn assert_protects_no_less(protection: Protection) {
    let one_server = Setup { has_two_servers: false, ..TWO_SERVERS };
    let mut situations = vec![TWO_SERVERS, one_server, Setup { has_simultaneous_requests: true, ..TWO_SERVERS }];
    if is_thorough() {
        situations.push(Setup { has_simultaneous_requests: true, ..one_server });
        for setup in [TWO_SERVERS, one_server] {
            situations.extend([
                Setup { requests_max: 3, ..setup },
                Setup { has_two_directories: true, ..setup },
                Setup { has_two_environments: true, ..setup },
            ]);
        }
    }

    for situation in situations {
        let states = compare_with_default(situation, protection).unwrap();
        eprintln!("{situation:?}: {states} states");
        assert!(states > 50, "the exploration ended early");
    }
}

#[test]
fn strict_sends_nothing_that_the_default_withholds() {
    assert_protects_no_less(Protection::Strict);
}

#[test]
fn an_identity_sends_nothing_that_the_default_withholds() {
    assert_protects_no_less(Protection::Identity);
}

#[test]
fn the_exploration_finds_an_option_that_overlooks_a_failover() {
    let situation = Setup { planted_defect: Some(Defect::OverlooksEndedCallsOfOtherServers), ..TWO_SERVERS };

    let violation = compare_with_default(situation, Protection::Identity).unwrap_err();

    assert!(violation.starts_with("Identity sent a request"), "{violation}");
}
