//! The pipes to the client and the server.
//!
//! Unlike [`Pipes`](crate::mcp::pipes::Pipes), these note when a request arrived and whether a reply was written. The
//! guard needs both to tell what the client knew when it made a call.

use std::ffi::OsString;
use std::io::{self, BufReader, Read, Write as _};
use std::process::{ChildStdin, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel, sync_channel};
use std::thread::{self, Builder};
use std::time::Duration;

use crate::guard::record::{Timestamp, now};
use crate::mcp::pipes::{Line, read_line, read_line_lossily};
use crate::process::{Process, StartError};

const MESSAGE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// How many messages are read ahead.
const QUEUE_MAX: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Peer {
    Client,
    Server,
}

#[derive(Debug)]
pub(super) enum Event {
    Message { from: Peer, line: Line, at: Timestamp },
    Closed(Peer),
}

#[derive(Debug)]
pub(super) struct Transport {
    process: Process,
    events: Receiver<Event>,
    /// `None` once the server's input is closed.
    server: Option<Sender<String>>,
    /// The bytes that the server has yet to read.
    unread: Arc<AtomicUsize>,
}

impl Transport {
    /// Starts the server, which inherits standard error.
    pub(super) fn start(command: &[OsString]) -> Result<Self, StartError> {
        let mut process = Process::start(command, |process| process.stdin(Stdio::piped()))?;
        let (Some(stdin), Some(stdout)) = process.take_pipes() else {
            return Err(StartError::Pipes(io::ErrorKind::BrokenPipe.into()));
        };
        let (sender, events) = sync_channel(QUEUE_MAX);
        let (server, outgoing) = channel();
        let unread = Arc::<AtomicUsize>::default();
        spawn_reader(Peer::Server, stdout, sender.clone(), Arc::default()).map_err(StartError::Pipes)?;
        spawn_reader(Peer::Client, io::stdin(), sender, Arc::clone(&unread)).map_err(StartError::Pipes)?;
        spawn_writer(stdin, outgoing, Arc::clone(&unread)).map_err(StartError::Pipes)?;
        Ok(Self { process, events, server: Some(server), unread })
    }

    pub(super) fn receive(&self, timeout: Duration) -> Option<Event> {
        self.events.recv_timeout(timeout).ok()
    }

    /// Never blocks, because the server may not read until the guard has read its output.
    pub(super) fn send_to_server(&self, line: String) {
        if let Some(server) = &self.server {
            self.unread.fetch_add(line.len(), Ordering::Relaxed);
            _ = server.send(line);
        }
    }

    /// The end of its input tells the server to exit.
    pub(super) fn close_server_input(&mut self) {
        self.server = None;
    }

    pub(super) fn terminate_server(&mut self) {
        self.process.terminate();
    }

    /// Waits for the server to exit, and then kills what is left of it. Returns its exit status if it exited by itself.
    pub(super) fn stop(mut self, grace: Duration) -> Option<u8> {
        self.close_server_input();
        self.process.wait_within(grace, &AtomicBool::new(false));
        // A signal, or a Windows status beyond one byte, is a plain failure.
        self.process.ended().map(|status| status.code().and_then(|code| code.try_into().ok()).unwrap_or(1))
    }
}

pub(super) fn send_to_client(mut line: String) -> io::Result<()> {
    line.push('\n');
    let mut output = io::stdout().lock();
    output.write_all(line.as_bytes())?;
    output.flush()
}

/// Reading pauses while `unread` is over the size of one message.
fn spawn_reader(
    from: Peer,
    input: impl Read + Send + 'static,
    events: SyncSender<Event>,
    unread: Arc<AtomicUsize>,
) -> io::Result<()> {
    let read = move || {
        let mut input = BufReader::new(input);
        // A write's arguments must not change on their way, but a damaged result is better than none.
        let next_line = if from == Peer::Server { read_line_lossily } else { read_line };
        while let Some(line) = next_line(&mut input, MESSAGE_BYTES_MAX) {
            let is_blank = line.as_ref().is_ok_and(|text| text.trim().is_empty());
            if !is_blank && events.send(Event::Message { from, line, at: now() }).is_err() {
                return;
            }
            while unread.load(Ordering::Relaxed) > MESSAGE_BYTES_MAX {
                thread::sleep(Duration::from_millis(10));
            }
        }
        _ = events.send(Event::Closed(from));
    };
    Builder::new().spawn(read).map(drop)
}

fn spawn_writer(mut output: ChildStdin, lines: Receiver<String>, unread: Arc<AtomicUsize>) -> io::Result<()> {
    let write = move || {
        for mut line in lines {
            let bytes = line.len();
            line.push('\n');
            // If the server has gone, its reader reports that.
            _ = output.write_all(line.as_bytes());
            unread.fetch_sub(bytes, Ordering::Relaxed);
        }
    };
    Builder::new().spawn(write).map(drop)
}
