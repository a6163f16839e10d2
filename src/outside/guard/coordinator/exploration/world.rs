//! The guard's model checker is a test that tries every order of a few events. This file holds one state of that
//! search, and applies an [`Event`] to it.
//!
//! A [`World`] plays the clients, the server and the person around real [`Coordinator`]s, which make the guards'
//! decisions. It reports everything to an [`Observer`], which knows what the guards have promised. If a guard breaks
//! a promise, applying the event returns an error.
//!
//! Up to two guards run side by side, one for each client. They may have different working directories, as for two
//! projects, or different environment variables, as for two databases.
//!
//! Five things are numbered. For example, a client asks for an email, times out and retries. Its guard runs with
//! `--trust-keys`, and so passes the retry to the server under the first idempotency key:
//!
//! | Term | Meaning | The first try | The retry |
//! |---|---|---|---|
//! | Request | A message from a client to its guard | Request 0 | Request 1 |
//! | Call | An entry in the journal, the guards' shared database | A new call | The same call |
//! | Send | A message from a guard to the server | Send 1 of that call | Send 2 of that call |
//! | Open send | A send that has no response yet | `open_sends[0]` | `open_sends[1]` |
//! | Write | One execution of the tool | Write 0 | Still write 0, as the server knows the key |
//!
//! Some tests plant a bug, a [`Defect`], or give the guards the wrong options, to prove that the checker notices.

mod possible_events;
mod warning_check;

use std::sync::LazyLock;

use super::memory::{MemoryJournal, StoredCall};
use super::observer::{Observer, PromiseResult, RequestStatus, ResponseKind};
use super::{Defect, Event, Setup};
use crate::guard::coordinator::{CancellationReason, Coordinator, ProxyAction, ReplyContent, SendId, Settings};
use crate::guard::decision::NewRequest;
use crate::guard::environment::Environment;
use crate::guard::record::{
    Client, END_OF_TIME, GuardProcessId, RecordChange, Resolution, SECOND, SendOutcome, State, Timestamp,
};
use crate::guard::store::{JournalTable as _, JournalUpdate};

const CLIENT_TIMEOUT: i64 = 20 * SECOND;
/// The guards start with the process ids 0 and 1, and a restart adds this number to the id. So `id % GUARD_COUNT` is
/// always the guard's index.
const GUARD_COUNT: GuardProcessId = 2;
const ARGUMENTS: [&str; 2] = ["first", "reworded"];

/// Made once, because every explored crash starts a guard, and hashing its environment is slow without optimisation.
static ENVIRONMENTS: LazyLock<[Environment; 2]> = LazyLock::new(|| {
    let salt = 0;
    ["staging", "production"].map(|database| Environment::new([("DATABASE".into(), database.into())], salt))
});

/// An index into `Observer::requests`. The coordinator gets this in place of the client's message.
type RequestIndex = usize;

/// The ID by which a client and its guard refer to a request.
fn request_id(index: RequestIndex) -> String {
    index.to_string()
}

#[derive(Clone, Copy, Hash)]
struct OpenSend {
    guard: usize,
    send_id: SendId,
    write: usize,
    /// Whether the server recognised the key, so that `write` is an earlier write.
    is_resend: bool,
}

/// A form in which a guard asks a person, "Did the earlier call take effect?".
#[derive(Clone, Hash)]
struct Question {
    /// The request that the coordinator has refused. It is submitted again once the person has answered.
    request: RequestIndex,
    /// The earlier send, and its write, about which the person is asked.
    send_in_doubt: SendId,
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
    open_sends: Vec<OpenSend>,
    question: Option<Question>,
}

impl Setup {
    fn start_guard(self, process: GuardProcessId) -> Coordinator<RequestIndex> {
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

impl World {
    /// The guards run with the options of `actual`, and the observer judges them by the options of `promised`.
    pub(super) fn new(promised: Setup, actual: Setup) -> Self {
        let journal =
            MemoryJournal { live_processes: [0, 1], defect: actual.planted_defect, ..MemoryJournal::default() };
        let guards = journal.live_processes.map(|process| actual.start_guard(process));
        let observer = Observer::new(promised);
        Self {
            setup: actual,
            observer,
            journal,
            guards,
            now: 0,
            has_reached_wait_limit: false,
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
                self.cancel(request, CancellationReason::Other);
            }
            // A guard delays a possible retry for a few seconds, in case the earlier call ends. That time is now up.
            Event::ReachWaitLimit => {
                self.has_reached_wait_limit = true;
                self.now += self.guards[0].settings.wait_max_micros();
            }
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
            Event::Poll { guard } => {
                let actions = self.guards[guard].reconsider_waiting_requests(&mut self.journal, self.now);
                self.perform(guard, actions)?;
            }
            // A person says whether a write took effect, with `guard resolve` or in a form that the guard shows.
            Event::Resolve { write, resolution } => {
                self.observer.resolve(write, resolution);
                let change = RecordChange::ResolvedByPerson(resolution);
                let update = JournalUpdate::for_call(self.observer.writes[write].call, change);
                self.journal.update(&update).unwrap();
            }
            Event::ResolveInForm { request, resolution } => self.resolve_in_form(request, resolution)?,
        }

        // A call with an unknown outcome needs a person's check. The observer fails the test if nothing, such as a
        // timeout or a crash, justifies that check.
        let mut records = self.journal.calls.values().map(|stored| stored.record.clone());
        if records.any(|record| self.journal.with_current_state(record, self.now).current_state == State::Unknown) {
            self.observer.check_asking_person_is_justified()?;
        }
        Ok(())
    }

    /// Clears what can no longer matter, so that more orders of events reach the same state.
    pub(super) fn normalise(&mut self) {
        // A stored result may be replayed to a retry until `replay_until`. The simulated clock never gets that far, so
        // the exact time makes no difference.
        for StoredCall { record, .. } in self.journal.calls.values_mut() {
            record.replay_until = record.replay_until.map(|_| END_OF_TIME);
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
            let unanswered: Vec<_> = pending.chain(self.question.iter().map(|question| question.request)).collect();
            self.observer.forget_unneeded_knowledge(&unanswered);
        }
    }

    fn make_request(&mut self, guard: usize, arguments_index: usize) -> PromiseResult {
        // Advance the clock before and after the request, so that no other event has the same time. The guard compares
        // times to tell whether a reply came before the request or after it.
        let made_at = self.now + 1;
        self.now = made_at + 1;
        let must_send = self.observer.must_send_at_once(guard, arguments_index);
        self.observer.make_request(guard, arguments_index, made_at);
        let action = self.submit(self.observer.requests.len() - 1);
        if must_send && !matches!(action, Some(ProxyAction::Send { .. })) {
            return Err("a call was delayed although nothing had gone wrong");
        }
        self.perform(guard, action)
    }

    fn submit(&mut self, index: RequestIndex) -> Option<ProxyAction<RequestIndex>> {
        let request = &self.observer.requests[index];
        // Each request has its own idempotency key, as if a language model had made one up each time.
        let key = Some(index.to_string());
        let arguments_digest = ARGUMENTS[request.arguments_index].into();
        let incoming = NewRequest { arguments_digest, key, arrived_at: request.made_at, ..NewRequest::default() };
        let client_message = index;
        self.guards[request.guard].submit(&mut self.journal, request_id(index), client_message, incoming, self.now)
    }

    fn cancel(&mut self, request: RequestIndex, reason: CancellationReason) {
        self.question.take_if(|question| question.request == request);
        let guard = self.observer.requests[request].guard;
        self.guards[guard].cancel(&mut self.journal, &request_id(request), reason, self.now);
    }

    fn resolve_in_form(&mut self, request: RequestIndex, resolution: Resolution) -> PromiseResult {
        let Question { send_in_doubt, write, .. } = self.question.take().unwrap();
        let guard = self.observer.requests[request].guard;
        self.observer.resolve(write, resolution);

        // Reopen the refused request, in order to submit it again. Its client may have timed out in the meantime.
        let refused = &mut self.observer.requests[request];
        refused.status =
            if self.now < refused.made_at + CLIENT_TIMEOUT { RequestStatus::Waiting } else { RequestStatus::TimedOut };
        // The guard remembers the request as refused, and is about to get the same id again.
        self.guards[guard].forget_ended_request(&request_id(request));
        self.guards[guard].resolve(&mut self.journal, send_in_doubt, resolution, self.now).unwrap();
        let action = self.submit(request);
        self.perform(guard, action)
    }

    fn respond(&mut self, open_send: usize, response: ResponseKind) -> Vec<ProxyAction<RequestIndex>> {
        let OpenSend { guard, send_id, write, .. } = self.open_sends.remove(open_send);
        let outcome = match response {
            ResponseKind::Success => SendOutcome::Success,
            ResponseKind::Rejection => SendOutcome::Rejected,
            ResponseKind::OrdinaryError => SendOutcome::Failed,
            ResponseKind::ReadsLikeTimeout => SendOutcome::ReadsLikeTimeout,
            ResponseKind::AmbiguousError => SendOutcome::Unknown,
        };
        let text = self.observer.respond(write, response);
        // One of the planted bugs acts only while the journal records a response. This flag tells it when.
        self.journal.is_recording_response = true;
        let actions = self.guards[guard].finish_send(&mut self.journal, send_id, outcome, Some(&text), self.now);
        self.journal.is_recording_response = false;
        actions
    }

    fn crash(&mut self, guard: usize) {
        self.observer.crash(guard);
        self.question.take_if(|question| self.observer.requests[question.request].guard == guard);
        self.open_sends.retain(|send| send.guard != guard);
        self.journal.live_processes[guard] += GUARD_COUNT;
        self.guards[guard] = self.setup.start_guard(self.journal.live_processes[guard]);
    }

    const fn has_restarted(&self, guard: usize) -> bool {
        self.journal.live_processes[guard] >= GUARD_COUNT
    }

    fn perform(&mut self, guard: usize, actions: impl IntoIterator<Item = ProxyAction<RequestIndex>>) -> PromiseResult {
        for action in actions {
            match action {
                ProxyAction::Send { message: request, send_id, key, .. } => {
                    let write_count_before = self.observer.writes.len();
                    let write = self.observer.server_receives(request, send_id.call, key)?;
                    // If the server recognises the key, it returns an existing write instead of adding one.
                    let is_resend = write < write_count_before;
                    self.open_sends.push(OpenSend { guard, send_id, write, is_resend });
                }
                ProxyAction::Reply { message: request, answer, mut receipt } => {
                    self.observer.reply(request, &answer)?;

                    let is_warning = matches!(answer, ReplyContent::WithheldWithWarning(_));
                    if is_warning && self.setup.planted_defect == Some(Defect::AcceptsLateWarning) {
                        // The planted bug: the guard believes that the client has read the warning, even if the client
                        // had already timed out.
                        receipt.client_deadline = END_OF_TIME;
                    }
                    // Returning the receipt tells the guard that its reply has been written to the client.
                    self.guards[guard].note_reply_written(&mut self.journal, receipt, self.now);

                    // The guard promises to send a request that the client repeats after reading a warning.
                    self.check_warned_client_gets_through(request, &answer)?;
                    self.ask_person_if_needed(request, &answer);
                }
            }
        }
        Ok(())
    }

    /// Opens a form if the request was refused because of an unknown outcome. Only one form is open at a time.
    fn ask_person_if_needed(&mut self, request: RequestIndex, answer: &ReplyContent) {
        if self.question.is_none()
            && let Some(blocking) = answer.call_to_ask_about()
        {
            let record = &blocking.earlier.record;
            let send_in_doubt = SendId { call: record.id, send_number: record.latest_send_number };
            // If a person finds that a write had no effect, the guard reuses its call for the next identical request. A
            // call can therefore have several writes, and the question is about the latest.
            let write = self.observer.writes.iter().rposition(|write| write.call == send_in_doubt.call).unwrap();
            self.question = Some(Question { request, send_in_doubt, write });
        }
    }
}
