//! The event loop between an MCP client on standard input and output, and a server that runs as a child process. One
//! thread handles all messages, so they keep their order unless a call has to wait.
//!
//! [`Proxy::submit`] passes each [guarded](crate::guard) write to the [`Coordinator`], and [`Proxy::perform`] carries
//! out the resulting [`ProxyAction`].
//!
//! Start reading at [`serve`], and then at [`client`] and [`server`], which route the messages from each side.

mod client;
mod discovery;
mod id_scanner;
mod long_line;
mod questions;
mod relayed_writes;
mod resolved_sends;
mod server;
mod shutdown;
mod task_outcome;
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
use self::task_outcome::BackgroundTaskSchemas;
use self::tasks::BackgroundTaskRequest;
use self::transport::{Event, Peer, Transport};
use super::clock::Clock;
use super::coordinator::{Coordinator, ProxyAction, ReplyContent, ReplyReceipt, SendId, Settings};
use super::environment::Environment;
use super::error::{Error, ErrorKind, printable_path};
use super::journal::{Journal, ServerIdentity, working_directory_id};
use super::options::Options;
use super::record::{Client, SECOND, Timestamp};
use super::reply::{Reply, ReplyComposer, wording};
use super::request::{ToolRequest, random_i64};
use super::tool_kind::ToolKind;
use super::tools::ToolCatalog;
use crate::mcp::message::Message;

/// The limit on guarded requests without a reply, and on sends without a response.
const OPEN_CALLS_MAX: usize = 256;
/// Several guard processes can share the journal. This is how often a waiting request looks there for their changes.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a client that keeps writing can put off the held responses and the waiting requests. The time is counted in those
/// intervals, so that a pause of the whole process does not use it up.
const POSTPONEMENT_MAX: Duration = Duration::from_secs(1);
/// How often the journal is checked for a call that a person has stopped through another guard, for the outcome of a
/// call that the user is being asked about, and for the need to purge it.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const PURGE_INTERVAL: i64 = 10 * SECOND;

/// Runs the guard until the client leaves, the server exits or `signal` holds a signal's number.
///
/// Returns the exit status: the server's if it exits first, and 128 plus the number after a signal.
pub fn serve(options: &Options, journal: &Path, signal: &AtomicUsize, clock: &'static dyn Clock) -> Result<u8, Error> {
    options.check()?;
    let environment = Environment::new(std::env::vars_os(), random_i64());
    let settings = options.settings(Client { process: random_i64(), directory: working_directory_id(), environment });
    let mut proxy = Proxy {
        options,
        settings,
        clock,
        purged_at: clock.now(),
        signal,
        journal_path: journal,
        transport: Transport::start(&options.command, clock).map_err(ErrorKind::Server)?,
        journal: Journal::for_guard(journal, ServerIdentity::new(&options.command), settings.client.process, clock),
        coordinator: Coordinator::new(settings),
        handshake_client_name: None,
        tool_catalog: ToolCatalog::default(),
        tool_discovery: ToolDiscovery::default(),
        questions: Questions::default(),
        open_sends: HashMap::new(),
        held_responses: Vec::new(),
        relayed_requests: HashMap::new(),
        relayed_writes: OpenRelayedWrites::default(),
        background_task_requests: HashMap::new(),
        background_task_schemas: BackgroundTaskSchemas::default(),
        id_prefix: format!("retryscope-guard-{:x}-", settings.client.process),
        id_count: 0,
        is_client_open: true,
        is_server_output_open: true,
        is_idle: false,
        is_decision_due: false,
    };
    if let Err(error) = proxy.journal.purge_expired() {
        log_problem(&format!("writes will be refused: {}: {error}", printable_path(journal)));
    }

    proxy.relay_while(Duration::MAX, |proxy| proxy.is_client_open && proxy.caught_signal().is_none());
    Ok(proxy.shut_down())
}

#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
struct Proxy<'a> {
    options: &'a Options,
    settings: Settings,
    clock: &'static dyn Clock,

    // The connections.
    transport: Transport,
    signal: &'a AtomicUsize,
    is_client_open: bool,
    is_server_output_open: bool,
    /// Whether the latest wait brought no message, which means that all messages so far have been handled.
    is_idle: bool,
    /// Whether the waiting requests need a new decision, because time has passed or a send has ended.
    is_decision_due: bool,
    /// The guard's own requests have ids that consist of this prefix and `id_count`.
    id_prefix: String,
    id_count: u64,
    /// The name that the client gave in `initialize`.
    handshake_client_name: Option<String>,

    // The guarded calls.
    journal: Journal,
    journal_path: &'a Path,
    /// When this guard last deleted the journal's expired calls.
    purged_at: Timestamp,
    coordinator: Coordinator<Rc<ToolRequest>>,
    /// The sends that have no response yet, by the id that the guard chose. The client's id would not be unique,
    /// because a client may reuse the id of a request that it has cancelled.
    open_sends: HashMap<Value, OpenSend>,
    /// The responses to those sends that wait until the client's queued messages are handled.
    held_responses: Vec<Message>,

    // Only the child modules use the remaining fields.
    tool_catalog: ToolCatalog,
    /// The progress of the guard's own request for the server's list of tools.
    tool_discovery: ToolDiscovery,
    /// The forms that ask the user whether a call took effect.
    questions: Questions,
    /// The relayed requests that have no response yet, by their id. Cancelled and batched ones are left out.
    relayed_requests: HashMap<Value, RelayedRequest>,
    /// The relayed writes that may still take effect, including cancelled and batched ones.
    relayed_writes: OpenRelayedWrites,
    /// The client's open requests about the server's background jobs, by their id.
    background_task_requests: HashMap<Value, BackgroundTaskRequest>,
    background_task_schemas: BackgroundTaskSchemas,
}

#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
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
    /// Whether the server has reported a success for another send of the same call.
    has_other_send_succeeded: bool,
    /// Whether the call's latest send from this guard was a resend, so that only one of its successes is an effect.
    is_call_resent: bool,
}

/// A request that passed unchanged.
#[derive(Clone, Copy)]
enum RelayedRequest {
    ToolList,
    /// A write that is safe to repeat, and so is not guarded.
    IdempotentWrite {
        sent_at: Timestamp,
        tool_kind: ToolKind,
    },
    Other,
}

impl Proxy<'_> {
    /// Handles messages and timers until `condition` fails, the time is up, or the server closes its output.
    fn relay_while(&mut self, timeout: Duration, condition: impl Fn(&mut Self) -> bool) {
        let started = Instant::now();
        let [mut polled_at, mut journal_checked_at] = [started; 2];
        let mut postponement = Duration::ZERO;
        self.is_idle = false;
        while self.is_server_output_open && condition(self) && started.elapsed() < self.clock.timeout(timeout) {
            let event = self.transport.receive(POLL_INTERVAL);
            self.is_idle = event.is_none();
            match event {
                Some(Event::ClientLine { line, arrived_at }) if self.is_client_open => {
                    self.on_client_line(line, arrived_at);
                }
                Some(Event::ServerLine(line)) => self.on_server_line(line),
                Some(Event::LongServerLine(pieces)) => self.on_long_line(&pieces),
                Some(Event::Closed(Peer::Client)) => self.is_client_open = false,
                Some(Event::Closed(Peer::Server)) => self.is_server_output_open = false,
                // A line may still be queued after the client has gone. Drop it, so that it starts no new write.
                Some(Event::ClientLine { .. }) | None => {}
            }

            if polled_at.elapsed() >= POLL_INTERVAL {
                self.is_decision_due = true;
                postponement += POLL_INTERVAL;
                polled_at = Instant::now();
            }
            // A decision may send a waiting request. So the session must still be open, and the client's queued
            // messages come first, because they may cancel that request.
            if self.is_decision_due && self.is_server_output_open && condition(self) {
                // Take the time first, so that a wait which ends during a pause after the check is not yet over.
                let now = self.clock.now();
                if !self.has_client_backlog() || postponement > self.clock.timeout(POSTPONEMENT_MAX) {
                    self.release_held_responses();
                    self.reconsider_waiting_requests(now);
                    self.end_discovery_if_timed_out();
                    postponement = Duration::ZERO;
                }
            }
            if journal_checked_at.elapsed() >= CHECK_INTERVAL {
                // A person may have stopped a call through another guard process. The journal records the stop, but
                // not the reason that the client gave.
                let cancellation_reason = None;
                self.cancel_stopped_calls_at_server(cancellation_reason);
                self.close_settled_questions();
                self.purge_if_due();
                journal_checked_at = Instant::now();
            }
        }
    }

    fn has_client_backlog(&self) -> bool {
        self.is_client_open && self.transport.has_client_backlog()
    }

    fn purge_if_due(&mut self) {
        let now = self.clock.now();
        // The clock may also have been set back.
        if (now - self.purged_at).abs() >= PURGE_INTERVAL {
            // If the journal is broken, the next guarded call reports that.
            _ = self.journal.purge_expired();
            self.purged_at = now;
        }
    }

    fn caught_signal(&self) -> Option<u8> {
        u8::try_from(self.signal.load(Ordering::Relaxed)).ok().filter(|number| *number != 0)
    }

    /// Tells the coordinator that the client has left. A closed input or a failed write only clears `is_client_open`,
    /// and the shutdown then calls this method.
    fn disconnect_client(&mut self) {
        self.is_client_open = false;
        self.coordinator.note_client_disconnected(&mut self.journal, self.clock.now());
    }

    fn submit(&mut self, request: Rc<ToolRequest>) {
        let id = request.message.id().to_string();
        let new_request = request.to_new_request(self.options, self.handshake_client_name.as_deref());
        let action = self.coordinator.submit(&mut self.journal, id, request, new_request, self.clock.now());
        self.perform(action);
    }

    fn reconsider_waiting_requests(&mut self, now: Timestamp) {
        self.is_decision_due = false;
        let actions = self.coordinator.reconsider_waiting_requests(&mut self.journal, now);
        self.perform(actions);
    }

    fn perform(&mut self, actions: impl IntoIterator<Item = ProxyAction<Rc<ToolRequest>>>) {
        for action in actions {
            match action {
                ProxyAction::Send { message: request, send_id, arguments, key, is_resend } => {
                    for earlier in self.open_sends.values_mut().filter(|earlier| earlier.send_id.call == send_id.call) {
                        earlier.is_call_resent = is_resend;
                    }

                    let id = self.new_guard_request_id();
                    self.transport.send_to_server(request.line_for_server(&id, &arguments, key.as_deref()));
                    let response_overdue_at = self.settings.response_overdue_at(self.clock.now());
                    let send = OpenSend {
                        send_id,
                        request,
                        response_overdue_at,
                        has_server_made_request: false,
                        is_cancelled: false,
                        has_other_send_succeeded: false,
                        is_call_resent: is_resend,
                    };
                    self.open_sends.insert(id, send);
                }
                ProxyAction::Reply { message: request, answer: content, receipt } => {
                    self.ask_user_or_reply(request, content, receipt);
                }
            }
        }
    }

    fn reply(&mut self, request: &ToolRequest, content: ReplyContent, receipt: ReplyReceipt) {
        let reply = self.log_and_compose_reply(request, content);
        self.write_and_record_reply(reply, receipt);
    }

    fn log_and_compose_reply(&self, request: &ToolRequest, content: ReplyContent) -> Reply {
        if let Some(line) = wording::log_line(&content, request.tool_name(), self.journal_path) {
            log_problem(&line);
        }
        self.composer(request).compose(content)
    }

    fn composer<'a>(&'a self, request: &'a ToolRequest) -> ReplyComposer<'a> {
        ReplyComposer { request, journal_path: self.journal_path, now: self.clock.now() }
    }

    fn write_and_record_reply(&mut self, reply: Reply, receipt: ReplyReceipt) {
        // Take the time first. The client may read the reply and make its next call before `send_to_client` returns,
        // and that call must count as later than the reply.
        let replied_at = self.clock.now();
        let was_written = self.send_to_client(reply.line);

        // The content may be the handle of a background task. A client that does not support tasks gets an error
        // instead. That client has not received the content, so the reply counts as lost.
        if was_written && reply.conveys_content {
            self.coordinator.note_reply_written(&mut self.journal, receipt, replied_at);
        } else {
            self.coordinator.note_reply_lost(&mut self.journal, &receipt);
        }
    }

    /// Returns whether the client is still connected. If the line cannot be written, the client counts as disconnected.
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
