//! The event loop between a client on standard input and output, and a server that runs as a child process.
//!
//! One thread handles all messages, so they keep their order unless a call has to wait.

mod client;
mod discovery;
mod server;
mod tasks;
mod transport;

use std::collections::HashMap;
use std::io::{self, Write as _};
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use serde_json::Value;

use self::discovery::Discovery;
use self::tasks::TaskRequest;
use self::transport::{Event, Peer, Transport};
use super::coordinator::{Action, Answer, Coordinator, Receipt, Settings, Ticket};
use super::error::{Error, ErrorKind, shown};
use super::journal::{Journal, Server};
use super::options::Options;
use super::record::{Timestamp, now};
use super::reply::Replies;
use super::request::{ToolRequest, random};
use super::tools::Catalog;
use crate::model::Text;

/// The limit on guarded requests without a reply, and on sends without a response.
const OPEN_CALLS_MAX: usize = 256;
/// How often a waiting request looks for news from other processes.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const PURGE_INTERVAL: Duration = Duration::from_secs(10);
/// How long running writes may take after the client has left.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the server may take to exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// The same after a signal. Clients kill the guard 2 s after they have asked it to exit.
const SIGNAL_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs the guard until the client leaves, the server exits or `signal` holds a signal's number.
///
/// Returns the exit status: the server's if it exits first, and 128 plus the number after a signal.
pub fn serve(options: &Options, journal: &Path, signal: &AtomicUsize) -> Result<u8, Error> {
    options.check()?;
    let settings = options.settings(random());
    let mut proxy = Proxy {
        options,
        settings,
        journal_path: journal,
        transport: Transport::start(&options.command).map_err(ErrorKind::Server)?,
        journal: Journal::for_guard(journal, Server::new(&options.command), settings.process),
        coordinator: Coordinator::new(settings),
        catalog: Catalog::default(),
        discovery: Discovery::default(),
        sends: HashMap::new(),
        task_requests: HashMap::new(),
        id_prefix: format!("retryscope-guard-{:x}-", settings.process),
        id_count: 0,
        is_client_open: true,
        is_server_open: true,
    };
    if let Err(error) = proxy.journal.purge() {
        warn(&format!("writes will be refused: {}: {error}", shown(journal)));
    }
    Ok(proxy.run(signal))
}

struct Proxy<'a> {
    options: &'a Options,
    settings: Settings,
    journal_path: &'a Path,
    transport: Transport,
    journal: Journal,
    coordinator: Coordinator<Rc<ToolRequest>>,
    catalog: Catalog,
    discovery: Discovery,
    /// The guarded calls that the server has, by the guard's id. A client may reuse the id of a call that it cancelled.
    sends: HashMap<Value, OpenSend>,
    /// The client's requests about tasks, by their id.
    task_requests: HashMap<Value, TaskRequest>,
    id_prefix: String,
    id_count: u64,
    is_client_open: bool,
    is_server_open: bool,
}

struct OpenSend {
    ticket: Ticket,
    request: Rc<ToolRequest>,
    overdue_at: Timestamp,
    /// Whether the server has made a request since. The tool may have started, and may pass on the client's error.
    may_have_started: bool,
}

impl Proxy<'_> {
    fn run(mut self, signal: &AtomicUsize) -> u8 {
        let caught = || u8::try_from(signal.load(Ordering::Relaxed)).ok().filter(|number| *number != 0);
        self.relay_while(Duration::MAX, |proxy| proxy.is_client_open && caught().is_none());
        let has_server_exited = !self.is_server_open;
        if !has_server_exited {
            self.disconnect();
        }
        // Some servers abandon their work at the end of their input, so it stays open while writes run.
        self.relay_while(DRAIN_TIMEOUT, |proxy| proxy.is_busy() && caught().is_none());
        self.transport.close_server_input();
        self.relay_while(EXIT_TIMEOUT, |_| caught().is_none());
        if self.is_server_open {
            self.transport.terminate_server();
            self.relay_while(SIGNAL_TIMEOUT, |_| true);
        }
        self.abandon_sends();
        self.journal.close();
        let status = self.transport.stop(if self.is_server_open { Duration::ZERO } else { SIGNAL_TIMEOUT });
        match caught() {
            Some(number) => 128 + number,
            None if has_server_exited => status.unwrap_or(1),
            None => 0,
        }
    }

    fn is_busy(&self) -> bool {
        !self.sends.is_empty() || self.coordinator.pending_count() > 0 || self.discovery.is_holding()
    }

    /// Also ends when the server closes its output.
    fn relay_while(&mut self, timeout: Duration, condition: impl Fn(&Self) -> bool) {
        let started = Instant::now();
        let mut polled = started;
        let mut purged = started;
        while self.is_server_open && condition(self) && started.elapsed() < timeout {
            match self.transport.receive(POLL_INTERVAL) {
                Some(Event::Message { from: Peer::Client, line, at }) if self.is_client_open => {
                    self.on_client_line(line, at);
                }
                Some(Event::Message { from: Peer::Server, line, .. }) => self.on_server_line(line),
                Some(Event::Closed(Peer::Client)) => self.is_client_open = false,
                Some(Event::Closed(Peer::Server)) => self.is_server_open = false,
                Some(Event::Message { .. }) | None => {}
            }
            if self.is_server_open && polled.elapsed() >= POLL_INTERVAL {
                self.expire_discovery();
                self.poll();
                polled = Instant::now();
            }
            if purged.elapsed() >= PURGE_INTERVAL {
                // The next write reports a failure.
                _ = self.journal.purge();
                purged = Instant::now();
            }
        }
    }

    fn disconnect(&mut self) {
        self.is_client_open = false;
        self.coordinator.disconnect(&mut self.journal);
    }

    fn poll(&mut self) {
        let actions = self.coordinator.poll(&mut self.journal, now());
        self.perform(actions);
    }

    fn perform(&mut self, actions: impl IntoIterator<Item = Action<Rc<ToolRequest>>>) {
        for action in actions {
            match action {
                Action::Send { message: request, ticket, arguments, key } => {
                    let id = self.new_id();
                    self.transport.send_to_server(request.to_server(&id, &arguments, key.as_deref()));
                    let overdue_at = self.settings.overdue_at(now());
                    self.sends.insert(id, OpenSend { ticket, request, overdue_at, may_have_started: false });
                }
                Action::Reply { message: request, answer, receipt } => {
                    if let Answer::Unavailable(reason) = &answer {
                        warn(&format!("refused {}: {}: {reason}", request.name(), shown(self.journal_path)));
                    }
                    let reply = self.replies(&request).write(answer);
                    self.deliver(reply.line, receipt, reply.is_complete);
                }
            }
        }
    }

    fn replies<'a>(&'a self, request: &'a ToolRequest) -> Replies<'a> {
        Replies { request, journal: self.journal_path, is_strict: self.options.strict }
    }

    /// Writes a reply, and records whether the client now knows what the receipt describes.
    fn deliver(&mut self, line: String, receipt: Receipt, is_complete: bool) {
        // The client's next call may arrive before the write returns.
        let at = now();
        if self.send_to_client(line) && is_complete {
            self.coordinator.confirm(&mut self.journal, receipt, at);
        } else {
            self.coordinator.retract(&mut self.journal, &receipt);
        }
    }

    /// Returns whether a connected client was written to.
    fn send_to_client(&mut self, line: String) -> bool {
        self.is_client_open &= transport::send_to_client(line).is_ok();
        self.is_client_open
    }

    fn new_id(&mut self) -> Value {
        self.id_count += 1;
        format!("{}{}", self.id_prefix, self.id_count).into()
    }

    fn is_own(&self, id: &Value) -> bool {
        id.as_str().is_some_and(|id| id.starts_with(&self.id_prefix))
    }
}

/// Clients keep a server's standard error in their logs.
fn warn(problem: &str) {
    // One write, because the server shares this stream.
    _ = io::stderr().write_all(format!("retryscope guard: {}\n", Text::new(problem)).as_bytes());
}
