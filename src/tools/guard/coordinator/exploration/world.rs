//! One state of the [model checker](super), and how an [`Event`] changes it.
//!
//! A [`World`] plays the clients, the server and a [`person`] around real guards. It reports everything to an
//! [`Observer`], which knows what the guards have promised.
//!
//! For example, the events `Request`, `CancelOnTimeout` and `Request` are a client that times out and retries. If its
//! guard simply lets the tool run again, applying the third event returns an error.

mod person;
mod possible_events;
mod sends;
mod warning_check;

use std::sync::LazyLock;

use self::person::Question;
use self::sends::OpenSend;
use super::memory::{MemoryJournal, StoredCall};
use super::observer::{Observer, PromiseResult, ResponseKind};
use super::{Defect, Event, Setup};
use crate::guard::coordinator::{CancellationReason, Coordinator, ProxyAction, ReplyContent, Settings};
use crate::guard::decision::NewRequest;
use crate::guard::environment::Environment;
use crate::guard::record::{Client, END_OF_TIME, GuardProcessId, ReplayLimit, SECOND, State, Timestamp};
use crate::guard::store::JournalTable as _;

pub(super) const CLIENT_TIMEOUT: i64 = 20 * SECOND;
/// The shortest default timeout of a known client.
const EARLY_TIMEOUT: i64 = 5 * SECOND;
/// The two sets of arguments from which a client chooses, by an `arguments_index`.
const ARGUMENTS: [&str; 2] = ["first", "reworded"];

/// The guards start with the process ids 0 and 1, and a restart adds this number to the id. So `id % GUARD_COUNT` is
/// always the guard's index.
pub(super) const GUARD_COUNT: GuardProcessId = 2;

/// Made once, because every explored crash starts a guard, and hashing its environment is slow without optimisation.
static ENVIRONMENTS: LazyLock<[Environment; 2]> = LazyLock::new(|| {
    let salt = 0;
    ["staging", "production"].map(|database| Environment::new([("DATABASE".into(), database.into())], salt))
});

/// Each client has its own guard, number 0 or 1.
type GuardIndex = usize;
/// An index into `Observer::requests`. A guard gets this in place of the client's message.
type RequestIndex = usize;
/// An index into `Observer::writes`, the executions of the tool.
type WriteIndex = usize;

/// The ID by which a client and its guard refer to a request.
fn request_id(index: RequestIndex) -> String {
    index.to_string()
}

#[derive(Clone, Hash)]
pub(super) struct World {
    setup: Setup,
    observer: Observer,
    journal: MemoryJournal,
    guards: [Coordinator<RequestIndex>; 2],
    now: Timestamp,
    /// Keeps `Event::ReachWaitLimit` from being tried a second time.
    has_reached_wait_limit: bool,
    /// The same for `Event::PassEarlyTimeout`.
    can_pass_early_timeout: bool,
    /// The same for `Event::Read`.
    can_read: bool,
    /// The guards' messages to the server that have no response yet.
    open_sends: Vec<OpenSend>,
    /// The open form, if any, in which a guard asks a person whether a write took effect.
    question: Option<Question>,
}

impl World {
    /// The guards run with the options of `actual`, and the observer judges them by the options of `promised`. The two
    /// differ only in tests which prove that the checker notices a faulty guard.
    pub(super) fn new(promised: Setup, actual: Setup) -> Self {
        let journal = MemoryJournal {
            live_processes: [0, 1],
            defect: actual.planted_defect,
            has_two_servers: actual.has_two_servers,
            ..MemoryJournal::default()
        };
        let guards = journal.live_processes.map(|process| actual.start_guard(process));
        let observer = Observer::new(promised);
        Self {
            setup: actual,
            observer,
            journal,
            guards,
            now: 0,
            has_reached_wait_limit: false,
            can_pass_early_timeout: promised.may_time_out_early,
            can_read: actual.has_read,
            open_sends: vec![],
            question: None,
        }
    }

    pub(super) fn apply(&mut self, event: Event) -> PromiseResult {
        match event {
            Event::Request { guard, arguments_index } => self.make_request(guard, arguments_index)?,
            Event::CancelOnTimeout { request } => {
                self.observer.cancel_on_timeout(request);
                self.cancel(request, CancellationReason::TimeoutOrBrokenConnection);
            }
            Event::PersonStops { request } => {
                self.observer.press_stop(request);
                let reason = if self.setup.stops_through_sdk {
                    CancellationReason::CallerGotNoResult
                } else {
                    CancellationReason::Other
                };
                self.cancel(request, reason);
            }
            Event::Read { guard } => {
                self.can_read = false;
                self.observer.send_other_call(guard, None);
                self.guards[guard].note_relayed_call(&mut self.journal, self.now);
            }
            Event::PassEarlyTimeout => {
                self.can_pass_early_timeout = false;
                self.now += EARLY_TIMEOUT;
                self.observer.mark_replies_read();
            }
            // A guard delays a possible retry for a few seconds, in case the earlier call ends. That time is now up.
            Event::ReachWaitLimit => {
                self.has_reached_wait_limit = true;
                self.now += self.guards[0].settings.wait_max_micros();
            }
            // The clients give up without sending a cancellation.
            Event::SilentTimeout => {
                self.now += CLIENT_TIMEOUT;
                self.observer.time_out_all_silently();
                self.guards.iter_mut().for_each(|guard| guard.note_passed_deadlines(&mut self.journal, self.now));
            }
            Event::Respond { open_send, response } => {
                let guard = self.open_sends[open_send].guard;
                let actions = self.respond(open_send, response);
                self.perform(guard, actions)?;
            }
            Event::CrashWhileReplying { open_send } => {
                let guard = self.open_sends[open_send].guard;
                let _lost_replies = self.respond(open_send, ResponseKind::Success);
                self.crash(guard);
            }
            Event::Crash { guard } => self.crash(guard),
            Event::ReconsiderRequests { guard } => {
                let actions = self.guards[guard].reconsider_waiting_requests(&mut self.journal, self.now);
                self.perform(guard, actions)?;
            }
            // A person says whether a write took effect, with `guard resolve` or in a form that the guard shows.
            Event::Resolve { write, resolution } => self.resolve_by_command(write, resolution),
            Event::ResolveInForm { request, resolution } => self.resolve_in_form(request, resolution)?,
        }
        self.check_unknown_outcomes_are_justified()
    }

    /// A call with an unknown outcome needs a person's check. Fails if nothing, such as a crash, justifies that.
    fn check_unknown_outcomes_are_justified(&self) -> PromiseResult {
        // The stored state is not enough. If a guard dies, for example, its call is still stored as `Running`.
        let mut records = self.journal.calls.values().map(|stored| stored.record.clone());
        if records.any(|record| self.journal.with_current_state(record, self.now).current_state == State::Unknown) {
            self.observer.check_asking_person_is_justified()?;
        }
        Ok(())
    }

    /// Clears what can no longer matter, so that more orders of events reach the same state.
    pub(super) fn normalise(&mut self) {
        // A stored result may be replayed to a retry until a time limit. The simulated clock never gets that far, so
        // the exact time makes no difference.
        for StoredCall { record, .. } in self.journal.calls.values_mut() {
            if let ReplayLimit::Until(end) = &mut record.replay_limit {
                *end = END_OF_TIME;
            }
        }
        // A guard remembers an ended request only in case the client cancels it afterwards.
        for (index, request) in self.observer.requests.iter().enumerate() {
            if !request.status.can_be_cancelled() {
                self.guards[request.guard].forget_ended_request(&request_id(index));
            }
        }
        // To judge a guard's answer to a request, the observer remembers what the client knew when it made the request.
        // Once the clients have made all their requests, only the unanswered ones remain to be judged.
        if self.observer.requests.len() == self.setup.requests_max {
            let pending = self.guards.iter().flat_map(|guard| &guard.pending).map(|pending| pending.client_message);
            let unanswered: Vec<RequestIndex> =
                pending.chain(self.question.iter().map(|question| question.request)).collect();
            self.observer.forget_unneeded_knowledge(&unanswered);
        }
    }

    fn make_request(&mut self, guard: GuardIndex, arguments_index: usize) -> PromiseResult {
        // Advance the clock before and after the request, so that no other event has the same time. The guard compares
        // times to tell whether a reply came before the request or after it.
        let made_at = self.now + if self.setup.has_simultaneous_requests { 1 } else { SECOND };
        self.now = made_at + 1;
        let must_send = self.observer.must_send_at_once(guard, arguments_index);
        self.observer.make_request(guard, arguments_index, made_at);
        let action = self.submit(self.observer.requests.len() - 1);
        if must_send && !matches!(action, Some(ProxyAction::Send { .. })) {
            return Err("a call was delayed although nothing had gone wrong");
        }
        self.perform(guard, action)
    }

    /// Hands the request to its guard. Returns `None` if the guard lets the request wait.
    fn submit(&mut self, index: RequestIndex) -> Option<ProxyAction<RequestIndex>> {
        let request = &self.observer.requests[index];
        // Each request has its own idempotency key, as if a language model had made one up each time.
        let key = Some(index.to_string());
        let arguments_digest = ARGUMENTS[request.arguments_index].into();
        let incoming = NewRequest {
            tool_kind: self.setup.tool_kind,
            arguments_digest,
            key,
            may_time_out_early: self.setup.may_time_out_early,
            arrived_at: request.made_at,
            ..NewRequest::default()
        };
        let client_message = index;
        self.guards[request.guard].submit(&mut self.journal, request_id(index), client_message, incoming, self.now)
    }

    fn cancel(&mut self, request: RequestIndex, reason: CancellationReason) {
        // Close any form that the guard is showing to a person for this request.
        self.question.take_if(|question| question.request == request);
        let guard = self.observer.requests[request].guard;
        self.guards[guard].cancel(&mut self.journal, &request_id(request), reason, self.now);
    }

    fn perform(
        &mut self,
        guard: GuardIndex,
        actions: impl IntoIterator<Item = ProxyAction<RequestIndex>>,
    ) -> PromiseResult {
        for action in actions {
            match action {
                ProxyAction::Send { message: request, send_id, key, .. } => {
                    self.send_to_server(guard, request, send_id, key)?;
                }
                ProxyAction::Reply { message: request, answer, mut receipt } => {
                    self.observer.reply(request, &answer, self.now)?;

                    let is_warning = matches!(answer, ReplyContent::WithheldWithWarning(_));
                    if is_warning && self.setup.planted_defect == Some(Defect::AcceptsLateWarning) {
                        // This bug is planted to test the checker. The guard believes that the client has read the
                        // warning, even if the client had already timed out.
                        receipt.client_deadline = END_OF_TIME;
                    }
                    self.guards[guard].note_reply_written(&mut self.journal, receipt, self.now);

                    // The guard promises to send a request that the client repeats after reading a warning.
                    self.check_warned_client_gets_through(request, &answer)?;
                    self.ask_person_if_needed(request, &answer);
                }
            }
        }
        Ok(())
    }

    /// Replaces the guard with a new process. Any question that it was asking a person is lost, and so are the
    /// responses that it was waiting for.
    fn crash(&mut self, guard: GuardIndex) {
        self.observer.crash(guard);
        self.question.take_if(|question| self.observer.requests[question.request].guard == guard);
        self.open_sends.retain(|send| send.guard != guard);
        self.journal.live_processes[guard] += GUARD_COUNT;
        self.guards[guard] = self.setup.start_guard(self.journal.live_processes[guard]);
    }

    const fn has_restarted(&self, guard: GuardIndex) -> bool {
        self.journal.live_processes[guard] >= GUARD_COUNT
    }
}

impl Setup {
    pub(super) fn start_guard(self, process: GuardProcessId) -> Coordinator<RequestIndex> {
        let guard = process % GUARD_COUNT;
        let directory = if self.has_two_directories { guard } else { 0 };
        let [staging, production] = *ENVIRONMENTS;
        let environment = if self.has_two_environments && guard == 1 { production } else { staging };
        let client = Client { process, directory, environment };
        let Self { safety, assumes_late_replies_are_read, .. } = self;
        Coordinator::new(Settings {
            client,
            safety,
            client_timeout_micros: CLIENT_TIMEOUT,
            assumes_late_replies_are_read,
        })
    }
}
