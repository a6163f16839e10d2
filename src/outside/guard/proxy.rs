//! The event loop between an MCP client on standard input and output, and a server that runs as a child process.
//!
//! One thread handles all messages, so they keep their order unless a call has to wait.
//!
//! A *guarded* call is a write that is checked against the journal, and a *send* is its message to the server, under an
//! id that the guard chooses. Other requests are *relayed* unchanged. If a call's outcome is unknown, the guard may
//! show the user a form that asks whether the call took effect.
//!
//! An ordinary guarded call takes these steps:
//!
//! 1. The module `client` reads the request, and submits it to the [`Coordinator`], which makes the decisions.
//! 2. The coordinator records the call and returns [`ProxyAction::Send`], which [`Proxy::perform`] carries out.
//! 3. The module `server` reads the response, and passes its outcome to the coordinator, which returns
//!    [`ProxyAction::Reply`].
//! 4. The proxy writes the reply. It then hands the action's [`ReplyReceipt`] back to the coordinator, which records
//!    that the client was told.
//!
//! This file also ends the session. If the client leaves while an email is being sent, [`Proxy::run`] gives that write
//! a few seconds to finish before it shuts the server down.

mod client;
mod discovery;
mod long_line;
mod questions;
mod relayed_writes;
mod server;
mod tasks;
mod transport;

use std::collections::HashMap;
use std::io::{self, Write as _};
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use retryscope_core::model::Text;
use serde_json::Value;

use self::discovery::ToolDiscovery;
use self::questions::Questions;
use self::relayed_writes::OpenRelayedWrites;
use self::tasks::{BackgroundTaskRequest, BackgroundTaskSchemas};
use self::transport::{DescendantPolicy, Event, Peer, Transport};
use super::coordinator::{Coordinator, ProxyAction, ReplyContent, ReplyReceipt, SendId, Settings};
use super::environment::Environment;
use super::error::{Error, ErrorKind, printable_path};
use super::journal::{Journal, ServerIdentity, working_directory_id};
use super::options::Options;
use super::record::{Client, Timestamp, now};
use super::reply::{Reply, ReplyComposer, wording};
use super::request::{ToolRequest, random_i64};
use super::tools::ToolCatalog;

/// The limit on guarded requests without a reply, and on sends without a response.
const OPEN_CALLS_MAX: usize = 256;
/// Several guard processes can share the journal. This is how often a waiting request looks there for their changes.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How often the journal is checked for two things: a call that a person has stopped through another guard, and the
/// outcome of a call that the user is being asked about.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const PURGE_INTERVAL: Duration = Duration::from_secs(10);
/// How long running writes may take after the client has left.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the server may take to exit after its input is closed.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for the server's last output, and then for its exit, before killing it. This is short, because
/// clients kill the guard 2 s after they have asked it to exit.
const GRACE_PERIOD: Duration = Duration::from_secs(1);

/// Runs the guard until the client leaves, the server exits or `signal` holds a signal's number.
///
/// Returns the exit status: the server's if it exits first, and 128 plus the number after a signal.
pub fn serve(options: &Options, journal: &Path, signal: &AtomicUsize) -> Result<u8, Error> {
    options.check()?;
    let environment = Environment::new(std::env::vars_os(), random_i64());
    let settings = options.settings(Client { process: random_i64(), directory: working_directory_id(), environment });
    let mut proxy = Proxy {
        options,
        settings,
        signal,
        journal_path: journal,
        transport: Transport::start(&options.command).map_err(ErrorKind::Server)?,
        journal: Journal::for_guard(journal, ServerIdentity::new(&options.command), settings.client.process),
        coordinator: Coordinator::new(settings),
        tool_catalog: ToolCatalog::default(),
        tool_discovery: ToolDiscovery::default(),
        questions: Questions::default(),
        open_sends: HashMap::new(),
        relayed_requests: HashMap::new(),
        relayed_writes: OpenRelayedWrites::default(),
        background_task_requests: HashMap::new(),
        background_task_schemas: BackgroundTaskSchemas::default(),
        id_prefix: format!("retryscope-guard-{:x}-", settings.client.process),
        id_count: 0,
        is_client_open: true,
        is_server_open: true,
        was_last_receive_empty: false,
    };
    if let Err(error) = proxy.journal.purge_expired() {
        log_problem(&format!("writes will be refused: {}: {error}", printable_path(journal)));
    }
    Ok(proxy.run())
}

struct Proxy<'a> {
    options: &'a Options,
    settings: Settings,
    signal: &'a AtomicUsize,
    journal_path: &'a Path,
    transport: Transport,
    journal: Journal,
    coordinator: Coordinator<Rc<ToolRequest>>,
    tool_catalog: ToolCatalog,
    /// The guard's own request for the list of tools.
    tool_discovery: ToolDiscovery,
    /// The forms that ask the user whether a call took effect.
    questions: Questions,
    /// The sends that have no response yet, by the id that the guard chose. The client's id would not be unique,
    /// because a client may reuse the id of a request that it has cancelled.
    open_sends: HashMap<Value, OpenSend>,
    /// The client's other requests that have no response yet, by their id.
    relayed_requests: HashMap<Value, RelayedRequest>,
    /// The relayed writes that may still take effect. Unlike `relayed_requests`, this includes cancelled and batched
    /// ones.
    relayed_writes: OpenRelayedWrites,
    /// The client's requests about *background tasks*, by their id. A server can start such a task for a slow call, and
    /// the client then polls for the result.
    background_task_requests: HashMap<Value, BackgroundTaskRequest>,
    /// The output schema that each task's result must fit.
    background_task_schemas: BackgroundTaskSchemas,
    id_prefix: String,
    id_count: u64,
    is_client_open: bool,
    is_server_open: bool,
    /// Whether the latest wait for a message ended without one.
    was_last_receive_empty: bool,
}

struct OpenSend {
    send_id: SendId,
    request: Rc<ToolRequest>,
    /// From this time on, the send may be abandoned to make room for new calls.
    response_overdue_at: Timestamp,
    /// Whether the server has asked the client anything since this send. If so, the tool may have started, and an error
    /// response no longer proves that the call had no effect.
    has_server_made_request: bool,
    /// Whether the server was told to cancel it. It then owes no response.
    is_cancelled: bool,
}

/// A request that passed unchanged.
#[derive(Clone, Copy)]
enum RelayedRequest {
    ToolList,
    /// A write that is safe to repeat, and so is not guarded.
    IdempotentWrite {
        sent_at: Timestamp,
    },
    Other,
}

impl Proxy<'_> {
    /// Relays messages until the session ends. Then lets running writes finish, closes the server's input, asks the
    /// server to terminate, and finally kills it, as far as each is needed. Returns the exit status.
    fn run(mut self) -> u8 {
        self.relay_while(Duration::MAX, |proxy| proxy.is_client_open && proxy.caught_signal().is_none());
        let has_server_left_first = !self.is_server_open;
        if !has_server_left_first {
            self.disconnect_client();
        }

        // Some servers abandon their work when their input is closed, so let the running writes finish first.
        self.relay_while(DRAIN_TIMEOUT, |proxy| proxy.has_open_calls() && proxy.caught_signal().is_none());
        self.transport.close_server_input();
        self.relay_while(EXIT_TIMEOUT, |proxy| proxy.caught_signal().is_none() && !proxy.has_server_finished());

        let (time_to_exit, descendant_policy) = self.terminate_server_if_running();

        self.abandon_sends();
        let signal = self.caught_signal();
        self.journal.close();
        let server_status = self.transport.stop(time_to_exit, descendant_policy);

        match signal {
            Some(number) => 128 + number,
            None if has_server_left_first => server_status.unwrap_or(1),
            None => 0,
        }
    }

    /// Returns how much longer the server may take to exit, and what becomes of the processes that it has started.
    fn terminate_server_if_running(&mut self) -> (Duration, DescendantPolicy) {
        if !self.is_server_open || self.has_server_finished() {
            // Those processes may outlive the server, as they would without the guard.
            return (GRACE_PERIOD, DescendantPolicy::KeepIfServerExits);
        }
        self.transport.terminate_server();
        self.relay_while(GRACE_PERIOD, |_| true);
        // A server whose output is still open has ignored the signal, and gets no more time to exit.
        let time_to_exit = if self.is_server_open { Duration::ZERO } else { GRACE_PERIOD };
        (time_to_exit, DescendantPolicy::Kill)
    }

    fn caught_signal(&self) -> Option<u8> {
        u8::try_from(self.signal.load(Ordering::Relaxed)).ok().filter(|number| *number != 0)
    }

    fn has_open_calls(&self) -> bool {
        self.open_sends.values().any(|send| !send.is_cancelled)
            || self.coordinator.pending_count() > 0
            || self.tool_discovery.is_listing()
    }

    /// Whether the server has exited, and all its messages are handled. The server's output may still be open then,
    /// because a process that the server started may have inherited the pipe.
    fn has_server_finished(&mut self) -> bool {
        !self.has_open_calls() && self.was_last_receive_empty && self.transport.has_server_exited()
    }

    /// Handles messages and timers until `condition` fails, the time is up, or the server closes its output.
    fn relay_while(&mut self, timeout: Duration, condition: impl Fn(&mut Self) -> bool) {
        let started = Instant::now();
        let [mut polled_at, mut journal_checked_at, mut purged_at] = [started; 3];
        self.was_last_receive_empty = false;
        while self.is_server_open && condition(self) && started.elapsed() < timeout {
            let event = self.transport.receive(POLL_INTERVAL);
            self.was_last_receive_empty = event.is_none();
            match event {
                Some(Event::ClientLine { line, arrived_at }) if self.is_client_open => {
                    self.on_client_line(line, arrived_at);
                }
                Some(Event::ServerLine(line)) => self.on_server_line(line),
                Some(Event::LongServerLine(pieces)) => self.on_long_line(&pieces),
                Some(Event::Closed(Peer::Client)) => self.is_client_open = false,
                Some(Event::Closed(Peer::Server)) => self.is_server_open = false,
                Some(Event::ClientLine { .. }) | None => {}
            }

            if self.is_server_open && polled_at.elapsed() >= POLL_INTERVAL {
                self.expire_discovery();
                self.reconsider_waiting_requests();
                polled_at = Instant::now();
            }
            if journal_checked_at.elapsed() >= CHECK_INTERVAL {
                // A person may have stopped a call through another guard process. The journal records the stop, but
                // not the reason that the client gave.
                let cancellation_reason = None;
                self.cancel_stopped_calls_at_server(cancellation_reason);
                self.close_settled_questions();
                journal_checked_at = Instant::now();
            }
            if purged_at.elapsed() >= PURGE_INTERVAL {
                // If the journal is broken, the next guarded call reports that.
                _ = self.journal.purge_expired();
                purged_at = Instant::now();
            }
        }
    }

    fn disconnect_client(&mut self) {
        self.is_client_open = false;
        self.coordinator.note_client_disconnected(&mut self.journal, now());
    }

    fn reconsider_waiting_requests(&mut self) {
        let actions = self.coordinator.reconsider_waiting_requests(&mut self.journal, now());
        self.perform(actions);
    }

    fn perform(&mut self, actions: impl IntoIterator<Item = ProxyAction<Rc<ToolRequest>>>) {
        for action in actions {
            match action {
                ProxyAction::Send { message: request, send_id, arguments, key } => {
                    let id = self.new_guard_request_id();
                    self.transport.send_to_server(request.line_for_server(&id, &arguments, key.as_deref()));
                    let response_overdue_at = self.settings.response_overdue_at(now());
                    let send = OpenSend {
                        send_id,
                        request,
                        response_overdue_at,
                        has_server_made_request: false,
                        is_cancelled: false,
                    };
                    self.open_sends.insert(id, send);
                }
                ProxyAction::Reply { message: request, answer, receipt } => {
                    self.ask_user_or_reply(request, answer, receipt);
                }
            }
        }
    }

    fn submit(&mut self, request: Rc<ToolRequest>) {
        let id = request.message.id().to_string();
        let new_request = request.to_new_request(self.options);
        let action = self.coordinator.submit(&mut self.journal, id, request, new_request, now());
        self.perform(action);
    }

    fn reply(&mut self, request: &ToolRequest, content: ReplyContent, receipt: ReplyReceipt) {
        let reply = self.log_and_compose_reply(request, content);
        self.write_and_record_reply(reply, receipt);
    }

    fn log_and_compose_reply(&self, request: &ToolRequest, content: ReplyContent) -> Reply {
        if let Some(line) = wording::log_line(&content, request.tool_name(), self.journal_path) {
            log_problem(&line);
        }
        ReplyComposer { request, journal_path: self.journal_path }.compose(content)
    }

    fn write_and_record_reply(&mut self, reply: Reply, receipt: ReplyReceipt) {
        // Take the time first. The client may read the reply and make its next call before `send_to_client` returns,
        // and that call must count as later than the reply.
        let replied_at = now();
        let was_written = self.send_to_client(reply.line);

        // The content may be the handle of a background task. A client that does not support tasks gets an error
        // instead. That client has not received the content, so the reply counts as lost.
        if was_written && reply.conveys_content {
            self.coordinator.note_reply_written(&mut self.journal, receipt, replied_at);
        } else {
            self.coordinator.note_reply_lost(&mut self.journal, &receipt);
        }
    }

    /// Returns whether a connected client was written to.
    fn send_to_client(&mut self, line: String) -> bool {
        self.is_client_open &= transport::send_to_client(line).is_ok();
        self.is_client_open
    }

    fn new_guard_request_id(&mut self) -> Value {
        self.id_count += 1;
        format!("{}{}", self.id_prefix, self.id_count).into()
    }

    fn is_guard_request_id(&self, id: &Value) -> bool {
        id.as_str().is_some_and(|id| id.starts_with(&self.id_prefix))
    }
}

/// Writes to standard error, which clients keep in their logs.
fn log_problem(problem: &str) {
    // One write, because the server shares this stream.
    _ = io::stderr().write_all(format!("retryscope guard: {}\n", Text::new(problem)).as_bytes());
}
