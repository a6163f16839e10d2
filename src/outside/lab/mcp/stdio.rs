//! The stdio transport: one JSON-RPC message per line.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::sync::Arc;
use std::thread::{Builder, JoinHandle};

use hyper::header::HeaderMap;
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::mpsc::{Receiver, Sender, channel};

use super::rpc::{self, ErrorCode};
use super::server::{Action, CallOutcome, McpServer, ToolCall};
use super::sessions::Session;
use crate::lab::engine::Engine;

/// How many messages are queued in each direction before the sender blocks.
const QUEUE_MAX: usize = 64;
/// An oversized message is read up to this multiple of the limit, to find its id.
const OVERSIZE_FACTOR: u64 = 4;

/// An incoming line, or the error response to one that is too long or not UTF-8.
pub(super) type Line = Result<String, Value>;

/// A pair of pipes to a peer. Pipe I/O blocks, so each direction has a thread.
#[derive(Debug)]
pub struct Pipes {
    pub(super) incoming: Receiver<Line>,
    pub(super) outgoing: Sender<String>,
}

impl Pipes {
    /// Accepts lines of at most `bytes_max` bytes. Also returns the writer thread, which ends when all senders are
    /// dropped and the queue is flushed, or when the peer closes its end.
    pub fn open(
        input: impl Read + Send + 'static,
        mut output: impl Write + Send + 'static,
        bytes_max: usize,
    ) -> io::Result<(Self, JoinHandle<()>)> {
        let (received, incoming) = channel(QUEUE_MAX);
        let (outgoing, mut unsent) = channel::<String>(QUEUE_MAX);
        Builder::new().spawn(move || {
            let mut input = BufReader::new(input);
            while let Some(line) = read_line(&mut input, bytes_max) {
                let is_blank = line.as_ref().is_ok_and(|text| text.trim().is_empty());
                if !is_blank && received.blocking_send(line).is_err() {
                    break;
                }
            }
        })?;
        let writer = Builder::new().spawn(move || {
            while let Some(line) = unsent.blocking_recv() {
                if writeln!(output, "{line}").and_then(|()| output.flush()).is_err() {
                    break;
                }
            }
        })?;
        Ok((Self { incoming, outgoing }, writer))
    }

    /// Runs the mock server until the client disconnects or a fault drops the session.
    pub async fn serve(mut self, engine: Engine) {
        let server = McpServer::new(engine);
        let session = Arc::new(Session::default());
        while let Some(line) = self.next_line(&session).await {
            let message = line.and_then(|line| rpc::parse(line.as_bytes()));
            match message.map_or_else(Action::Respond, |message| server.dispatch(&session, &message)) {
                Action::Ignore => {}
                Action::Respond(response) => {
                    if self.outgoing.send(response.to_string()).await.is_err() {
                        break;
                    }
                }
                Action::Execute(call) => {
                    tokio::spawn(execute(server.clone(), Arc::clone(&session), call, self.outgoing.clone()));
                }
            }
        }
        session.end();
    }

    async fn next_line(&mut self, session: &Session) -> Option<Line> {
        tokio::select! {
            biased;
            line = self.incoming.recv() => line,
            () = session.ended.notified() => None,
        }
    }
}

async fn execute(server: McpServer, session: Arc<Session>, call: ToolCall, client: Sender<String>) {
    let progress = client.clone();
    // Progress is optional, so it is dropped if the client is not reading.
    let notify = move |notification: Value| _ = progress.try_send(notification.to_string());
    match server.execute(call, &HeaderMap::new(), notify, None).await {
        CallOutcome::Response { message, .. } => _ = client.send(message.to_string()).await,
        CallOutcome::Lost => session.end(),
        CallOutcome::Cancelled | CallOutcome::Superseded => {}
    }
}

/// `None` at the end of the input.
fn read_line(input: &mut impl BufRead, bytes_max: usize) -> Option<Line> {
    let mut line = Vec::new();
    if input.by_ref().take(OVERSIZE_FACTOR * bytes_max as u64).read_until(b'\n', &mut line).ok()? == 0 {
        return None;
    }
    let is_complete = line.ends_with(b"\n");
    if line.len() > bytes_max + usize::from(is_complete) {
        if !is_complete {
            _ = input.skip_until(b'\n');
        }
        // Without the id, the peer could not match the error to its request.
        let id = serde_json::from_slice(&line).map_or(Value::Null, |MessageId { id }| id);
        let message = format!("the message has more than {bytes_max} bytes");
        return Some(Err(rpc::error(ErrorCode::InvalidRequest, &id, &message)));
    }
    Some(match std::str::from_utf8(&line) {
        Ok(text) => Ok(text.trim_end_matches(['\r', '\n']).to_owned()),
        Err(_) => Err(rpc::error(ErrorCode::Parse, &Value::Null, "the message is not valid UTF-8")),
    })
}

#[derive(Deserialize)]
struct MessageId {
    #[serde(default)]
    id: Value,
}
