//! The pipes to the client and the server.
//!
//! When a call arrives, the guard must know whether the client had already received the earlier reply. So these pipes
//! note when each request arrived, and [`send_to_client`] returns whether a reply was written.
//!
//! Three threads do the blocking work. Only replies to the client are written by the event loop itself.
//!
//! ```text
//! client -> read_client -+                  +-> write_to_server -> server
//!                        +-> event loop ----+
//! server -> read_server -+                  +--------------------> client
//! ```

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Write as _};
use std::process::{ChildStdin, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, SendError, Sender, SyncSender, channel, sync_channel};
use std::thread::{self, Builder};
use std::time::{Duration, Instant};

use retryscope_platform::stdin;

use crate::guard::clock::Clock;
use crate::guard::record::Timestamp;
use crate::mcp::pipes::{Line, read_line};
use crate::process::{Process, StartError};

/// The limit on a message that the guard must read, such as a request or a guarded call's result.
pub(super) const MESSAGE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The guard stops reading from the client while the server has more than this left to read.
const UNREAD_BYTES_MAX: usize = MESSAGE_BYTES_MAX;
/// A longer line from the server arrives in pieces of this size.
const PIECE_BYTES: usize = 256 * 1024;
/// More than the buffer of `io::stdin`, which therefore keeps no bytes that [`stdin::is_readable`] would miss.
const CLIENT_BUFFER_BYTES: usize = 64 * 1024;
/// How many messages are read ahead.
const QUEUE_MAX: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Peer {
    Client,
    Server,
}

#[derive(Debug)]
pub(super) enum Event {
    ClientLine {
        line: Line,
        arrived_at: Timestamp,
    },
    ServerLine(String),
    /// The pieces of one line, with its line break. A large result, such as a file's content, can thus pass without
    /// being held in memory.
    LongServerLine(Receiver<Vec<u8>>),
    Closed(Peer),
}

/// What becomes of the processes that the server has started, when the guard stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DescendantPolicy {
    /// They outlive a server that exits by itself, as they would without the guard.
    KeepIfServerExits,
    Kill,
}

#[derive(Debug)]
pub(super) struct Transport {
    process: Process,
    events: Receiver<Event>,
    /// `None` once the server's input is closed.
    server_input: Option<Sender<String>>,
    /// The bytes that the server has yet to read.
    unread_bytes: Arc<AtomicUsize>,
    /// The client's messages that the event loop has yet to receive, plus one unless [`ClientInput`] waits for bytes.
    client_backlog: Arc<AtomicUsize>,
}

impl Transport {
    /// Starts the server, which inherits standard error.
    pub(super) fn start(command: &[OsString], clock: &'static dyn Clock) -> Result<Self, StartError> {
        let mut process = Process::start(command, |process| process.stdin(Stdio::piped()))?;
        let (Some(stdin), Some(stdout)) = process.take_pipes() else {
            return Err(StartError::Pipes(io::ErrorKind::BrokenPipe.into()));
        };
        let (client_events, events) = sync_channel(QUEUE_MAX);
        let (server_input, lines) = channel();
        let unread_bytes = Arc::<AtomicUsize>::default();
        let client_backlog = Arc::new(AtomicUsize::new(1));

        let server_events = client_events.clone();
        Builder::new().spawn(move || read_server(stdout, &server_events)).map_err(StartError::Pipes)?;
        let (unread, backlog) = (Arc::clone(&unread_bytes), Arc::clone(&client_backlog));
        Builder::new()
            .spawn(move || read_client(&client_events, &unread, &backlog, clock))
            .map_err(StartError::Pipes)?;
        let unread = Arc::clone(&unread_bytes);
        Builder::new().spawn(move || write_to_server(stdin, lines, &unread)).map_err(StartError::Pipes)?;

        Ok(Self { process, events, server_input: Some(server_input), unread_bytes, client_backlog })
    }

    pub(super) fn receive(&self, timeout: Duration) -> Option<Event> {
        let event = self.events.recv_timeout(timeout).ok();
        if matches!(event, Some(Event::ClientLine { .. })) {
            self.client_backlog.fetch_sub(1, Ordering::SeqCst);
        }
        event
    }

    /// Whether the client has written a message, or has closed its output, and [`Self::receive`] has yet to return it.
    pub(super) fn has_client_backlog(&self) -> bool {
        // The reader raises the count before it takes bytes from the pipe, so the pipe must be checked first.
        stdin::is_readable() || self.client_backlog.load(Ordering::SeqCst) > 0
    }

    /// Never blocks, because the server might not read until the guard has read its output.
    pub(super) fn send_to_server(&self, line: String) {
        if let Some(server_input) = &self.server_input {
            self.unread_bytes.fetch_add(line.len(), Ordering::Relaxed);
            _ = server_input.send(line);
        }
    }

    /// The end of its input tells the server to exit.
    pub(super) fn close_server_input(&mut self) {
        self.server_input = None;
    }

    pub(super) fn terminate_server(&mut self) {
        self.process.terminate();
    }

    pub(super) fn has_server_exited(&mut self) -> bool {
        self.process.exit_status().is_some()
    }

    /// Returns the exit status if the server exits within `grace`. Otherwise kills the server, and returns `None`.
    pub(super) fn stop(mut self, grace: Duration, descendant_policy: DescendantPolicy) -> Option<u8> {
        self.close_server_input();
        let started = Instant::now();
        while !self.has_server_exited() && started.elapsed() < grace {
            thread::sleep(Duration::from_millis(5));
        }

        // Dropping the process kills it and its descendants, unless `leave_running` is called.
        let status = self.process.exit_status();
        if descendant_policy == DescendantPolicy::KeepIfServerExits && status.is_some() {
            self.process.leave_running();
        } else {
            // Either the policy is `Kill`, or the server has not exited. Give the whole process tree what is left of
            // the grace period, and then kill it.
            let should_hurry = AtomicBool::new(false);
            self.process.wait_for_exit(grace.saturating_sub(started.elapsed()), &should_hurry);
            drop(self.process);
        }
        // A signal, or a Windows status beyond one byte, is a plain failure.
        status.map(|status| status.code().and_then(|code| code.try_into().ok()).unwrap_or(1))
    }
}

pub(super) fn send_to_client(mut line: String) -> io::Result<()> {
    line.push('\n');
    let mut output = io::stdout().lock();
    output.write_all(line.as_bytes())?;
    output.flush()
}

/// Standard input. A buffer above it reads only after it has given out all whole lines, so a wait here means that the
/// reader has nothing left to pass on.
struct ClientInput<'a> {
    backlog: &'a AtomicUsize,
}

impl Read for ClientInput<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.backlog.fetch_sub(1, Ordering::SeqCst);
        stdin::wait_until_readable();
        self.backlog.fetch_add(1, Ordering::SeqCst);
        io::stdin().read(buffer)
    }
}

/// Pauses while the server is behind with its reading, which bounds the queue. Fails if the event loop has ended.
fn read_client(
    events: &SyncSender<Event>,
    unread_bytes: &AtomicUsize,
    backlog: &AtomicUsize,
    clock: &dyn Clock,
) -> Result<(), SendError<Event>> {
    let mut input = BufReader::with_capacity(CLIENT_BUFFER_BYTES, ClientInput { backlog });
    while let Some(line) = read_line(&mut input, MESSAGE_BYTES_MAX) {
        let is_blank = line.as_ref().is_ok_and(|text| text.trim().is_empty());
        if !is_blank {
            backlog.fetch_add(1, Ordering::SeqCst);
            events.send(Event::ClientLine { line, arrived_at: clock.now() })?;
        }
        while unread_bytes.load(Ordering::Relaxed) > UNREAD_BYTES_MAX {
            thread::sleep(Duration::from_millis(10));
        }
    }
    events.send(Event::Closed(Peer::Client))
}

/// Fails if the event loop has ended.
fn read_server(output: impl Read, events: &SyncSender<Event>) -> Result<(), SendError<Event>> {
    let mut output = BufReader::with_capacity(PIECE_BYTES, output);
    while let Some(mut piece) = read_piece(&mut output) {
        if !ends_line(&piece) {
            let (pieces, receiver) = sync_channel(1);
            events.send(Event::LongServerLine(receiver))?;
            while !ends_line(&piece) {
                _ = pieces.send(piece);
                piece = read_piece(&mut output).unwrap_or_default();
            }
            _ = pieces.send(piece);
        } else if !piece.trim_ascii().is_empty() {
            // Invalid UTF-8 is replaced, because a damaged result is better than none. From the client it is refused,
            // because a write's arguments must not change on their way.
            let line = String::from_utf8_lossy(&piece).trim_end_matches(['\r', '\n']).to_owned();
            events.send(Event::ServerLine(line))?;
        }
    }
    events.send(Event::Closed(Peer::Server))
}

/// A short piece without a line break is the end of the input, which ends the line too.
fn ends_line(piece: &[u8]) -> bool {
    piece.len() < PIECE_BYTES || piece.ends_with(b"\n")
}

/// `None` at the end of the input.
fn read_piece(input: &mut impl BufRead) -> Option<Vec<u8>> {
    let mut piece = Vec::new();
    let length = input.take(PIECE_BYTES as u64).read_until(b'\n', &mut piece).ok()?;
    (length > 0).then_some(piece)
}

fn write_to_server(mut stdin: ChildStdin, lines: Receiver<String>, unread_bytes: &AtomicUsize) {
    for mut line in lines {
        let bytes = line.len();
        line.push('\n');
        // If the server has gone, `read_server` reports that.
        _ = stdin.write_all(line.as_bytes());
        unread_bytes.fetch_sub(bytes, Ordering::Relaxed);
    }
}
