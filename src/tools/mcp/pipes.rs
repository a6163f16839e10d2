//! The stdio transport: one JSON-RPC message per line.

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::Stdio;
use std::thread::{Builder, JoinHandle};

use serde::Deserialize;
use serde_json::Value;
use tokio::sync::mpsc::{Receiver, Sender, channel};

use super::MESSAGE_BYTES_MAX;
use super::rpc::{self, ErrorCode};
use crate::process::{Process, StartError};

/// How many messages are queued in each direction before the sender blocks.
const QUEUE_MAX: usize = 64;
/// An oversized message is read up to this multiple of the limit, to find its id.
const OVERSIZE_FACTOR: u64 = 4;

/// An incoming line, or the error response to one that is too long or not UTF-8.
pub(crate) type Line = Result<String, Value>;

/// A pair of pipes to a peer. Pipe I/O blocks, so each direction has a thread.
#[derive(Debug)]
pub(crate) struct Pipes {
    pub(crate) incoming: Receiver<Line>,
    pub(crate) outgoing: Sender<String>,
}

impl Pipes {
    /// Accepts lines of at most `bytes_max` bytes. Also returns the writer thread, which ends when all senders are
    /// dropped and the queue is flushed, or when the peer closes its end.
    pub(crate) fn open(
        input: impl Read + Send + 'static,
        mut output: impl Write + Send + 'static,
        bytes_max: usize,
    ) -> io::Result<(Self, JoinHandle<()>)> {
        let (incoming_sender, incoming) = channel(QUEUE_MAX);
        let (outgoing, mut outgoing_receiver) = channel::<String>(QUEUE_MAX);
        Builder::new().spawn(move || {
            let mut input = BufReader::new(input);
            while let Some(line) = read_line(&mut input, bytes_max) {
                let is_blank = line.as_ref().is_ok_and(|text| text.trim().is_empty());
                if !is_blank && incoming_sender.blocking_send(line).is_err() {
                    break;
                }
            }
        })?;
        let writer = Builder::new().spawn(move || {
            while let Some(line) = outgoing_receiver.blocking_recv() {
                if writeln!(output, "{line}").and_then(|()| output.flush()).is_err() {
                    break;
                }
            }
        })?;
        Ok((Self { incoming, outgoing }, writer))
    }
}

/// Starts a server and connects to its standard input and output. Its standard error is inherited.
pub(crate) fn start_server(command: &[OsString]) -> Result<(Process, Pipes), StartError> {
    let mut process = Process::start(command, |process| process.stdin(Stdio::piped()))?;
    let (Some(stdin), Some(stdout)) = process.take_pipes() else {
        return Err(StartError::Pipes(io::ErrorKind::BrokenPipe.into()));
    };
    let (pipes, _writer) = Pipes::open(stdout, stdin, MESSAGE_BYTES_MAX).map_err(StartError::Pipes)?;
    Ok((process, pipes))
}

/// `None` at the end of the input.
pub(crate) fn read_line(input: &mut impl BufRead, bytes_max: usize) -> Option<Line> {
    let mut line = Vec::new();
    let bytes_read = input.by_ref().take(OVERSIZE_FACTOR * bytes_max as u64).read_until(b'\n', &mut line).ok()?;
    if bytes_read == 0 {
        return None;
    }

    let without_newline = line.strip_suffix(b"\n").unwrap_or(&line);
    if without_newline.len() > bytes_max {
        if !line.ends_with(b"\n") {
            _ = input.skip_until(b'\n');
        }
        // Without the id, the peer could not match the error to its request.
        let id = serde_json::from_slice(&line).map_or(Value::Null, |MessageId { id }| id);
        let message = format!("the message has more than {bytes_max} bytes");
        return Some(Err(rpc::error(ErrorCode::InvalidRequest, &id, &message)));
    }

    while matches!(line.last(), Some(b'\r' | b'\n')) {
        line.pop();
    }
    let text = String::from_utf8(line);
    Some(text.map_err(|_| rpc::error(ErrorCode::Parse, &Value::Null, "the message is not valid UTF-8")))
}

#[derive(Deserialize)]
struct MessageId {
    #[serde(default)]
    id: Value,
}
