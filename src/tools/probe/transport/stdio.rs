//! An MCP server that runs as a child process, with several requests in flight on its standard input.
//!
//! Each message is one line. A request registers its JSON-RPC id as *pending*, and a background task hands it the line
//! of the server's output that has the same id.
//!
//! Sending takes two steps, so that several requests can leave at once. [`Server::prepare`] builds a [`PreparedLine`],
//! and [`PreparedLine::send`] later writes it and waits for the response.

use std::ffi::OsString;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use hyper::Response;
use serde_json::{Value, json};
use tokio::sync::mpsc::{Receiver, Sender, WeakSender};
use tokio::time::{Instant, sleep, timeout};

use super::{Completion, SendMode};
use crate::http::client::ClientError;
use crate::mcp::client::Request;
use crate::mcp::message::Message;
use crate::mcp::pending::PendingRequests;
use crate::mcp::pipes::{self, Line};
use crate::mcp::rpc::{self, ErrorCode};
use crate::process::{Process, StartError};

/// How long the server may take to exit after the end of its input.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// Dropping it stops the server.
pub(super) struct Server {
    /// All other senders are weak, so dropping this field closes the server's input, which tells the server to exit.
    /// Fields are dropped in order, so this field must come before `_process`.
    input: Sender<String>,
    pending: Arc<PendingRequests>,
    _process: GracefulExit,
}

/// Gives the process time to exit before dropping it, which kills it.
struct GracefulExit(Process);

impl Drop for GracefulExit {
    fn drop(&mut self) {
        let stop_waiting = AtomicBool::new(false);
        self.0.wait_for_exit(SHUTDOWN_TIMEOUT, &stop_waiting);
    }
}

impl Server {
    pub(super) fn start(command: &[OsString]) -> Result<Self, StartError> {
        let (process, pipes) = pipes::start_server(command)?;
        let pending = Arc::new(PendingRequests::default());
        let server_input = pipes.outgoing;
        let server_output = pipes.incoming;
        tokio::spawn(dispatch(server_output, server_input.downgrade(), Arc::clone(&pending)));
        Ok(Self { input: server_input, pending, _process: GracefulExit(process) })
    }

    pub(super) fn prepare(&self, message: Request, cancellation: Option<Request>) -> PreparedLine {
        // JSON has line breaks only between tokens, so replacing them changes no value.
        let line = message.text.replace(['\r', '\n'], " ");
        let cancellation = cancellation.map(|notification| notification.text);
        PreparedLine {
            input: self.input.downgrade(),
            pending: Arc::clone(&self.pending),
            id: message.id,
            line,
            cancellation,
        }
    }
}

/// Hands responses to their requests, and answers the server's own requests.
async fn dispatch(mut lines: Receiver<Line>, input: WeakSender<String>, pending: Arc<PendingRequests>) {
    while let Some(line) = lines.recv().await {
        let message = match line {
            Ok(text) => Message::parse(text),
            // The line was too long or not UTF-8. The reader has made an error response for it, with the line's id if
            // that could be recovered. Fail the request that has this id.
            Err(error_response) => {
                pending.fail(&error_response["id"]);
                continue;
            }
        };
        // `deliver_or_return` gives the message back if no request is waiting for it.
        if let Some(unclaimed) = pending.deliver_or_return(message)
            && unclaimed.is_request()
        {
            _ = write(&input, response_to_server(&unclaimed).to_string()).await;
        }
    }
    pending.close();
}

fn response_to_server(request: &Message) -> Value {
    if request.json["method"] == "ping" {
        rpc::result(request.id(), &json!({}))
    } else {
        rpc::error(ErrorCode::MethodNotFound, request.id(), "the probe has no client capabilities")
    }
}

async fn write(input: &WeakSender<String>, line: String) -> Result<(), ClientError> {
    input.upgrade().ok_or(ClientError::Unreachable)?.send(line).await.map_err(|_| ClientError::Unreachable)
}

pub(in crate::probe) struct PreparedLine {
    input: WeakSender<String>,
    pending: Arc<PendingRequests>,
    /// `None` for a notification.
    id: Option<Value>,
    line: String,
    /// The line that cancels the request, if the probe abandons it.
    cancellation: Option<String>,
}

impl PreparedLine {
    /// Writes the message, and waits for its response unless it is a notification or is cancelled.
    ///
    /// The time of the write goes into `sent_at`, so that the caller has it even if a timeout drops this future.
    pub(super) async fn send(self, send_mode: SendMode, sent_at: &mut Instant) -> Result<Completion, ClientError> {
        let request = self.id.map(|id| self.pending.register(id));
        // Simultaneous copies wait for each other, so that they leave at once.
        if let SendMode::Simultaneous { barrier, barrier_timeout, .. } = &send_mode {
            _ = timeout(*barrier_timeout, barrier.wait()).await;
        }
        *sent_at = Instant::now();
        write(&self.input, self.line).await?;

        let Some(request) = request else { return Ok(Completion::NotAwaited) };
        // Stdio has no connection to cut, so either kind of hang-up is a cancellation.
        if let SendMode::HangUpAfterRequest(wait) | SendMode::HangUpMidBody(wait) = send_mode
            && let Some(cancellation) = self.cancellation
        {
            sleep(wait).await;
            write(&self.input, cancellation).await?;
            return Ok(Completion::NotAwaited);
        }
        let message = request.response.await.map_err(|_| ClientError::NoResponse)?;
        Ok(Completion::Response(Response::new(message.text.into())))
    }
}
