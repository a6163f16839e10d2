//! The mock server on standard input and output.

use std::sync::Arc;

use hyper::header::HeaderMap;
use serde_json::Value;
use tokio::sync::mpsc::Sender;

use super::server::{CallOutcome, McpServer, NextStep, ToolCall};
use super::sessions::Session;
use crate::lab::engine::Engine;
use crate::mcp::pipes::{Line, Pipes};
use crate::mcp::rpc;

impl Pipes {
    /// Runs the mock server until the client disconnects or a fault drops the session.
    pub(crate) async fn serve(mut self, engine: Engine) {
        let server = McpServer::new(engine);
        let session = Arc::new(Session::default());
        while let Some(line) = self.next_line(&session).await {
            let next_step = match line.and_then(|line| rpc::parse(line.as_bytes())) {
                Ok(message) => server.dispatch(&session, &message),
                Err(error_response) => NextStep::Respond(error_response),
            };
            match next_step {
                NextStep::Ignore => {}
                NextStep::Respond(response) => {
                    if self.outgoing.send(response.to_string()).await.is_err() {
                        break;
                    }
                }
                NextStep::Execute(call) => {
                    tokio::spawn(execute(server.clone(), Arc::clone(&session), call, self.outgoing.clone()));
                }
            }
        }
        session.end();
    }

    /// A [`Line`] is a `Result`: the text, or the error response for a line that could not be read.
    async fn next_line(&mut self, session: &Session) -> Option<Line> {
        tokio::select! {
            // Handle the lines that have already arrived, even if the session has ended.
            biased;
            line = self.incoming.recv() => line,
            () = session.ended.notified() => None,
        }
    }
}

async fn execute(server: McpServer, session: Arc<Session>, call: ToolCall, client: Sender<String>) {
    let progress = client.clone();
    // Progress is optional, so it is dropped if the client is not reading.
    let send_progress = move |notification: Value| _ = progress.try_send(notification.to_string());
    let on_lost_response = None;
    match server.execute(call, &HeaderMap::new(), send_progress, on_lost_response).await {
        CallOutcome::Response { message, .. } => _ = client.send(message.to_string()).await,
        // Stdio has no connection for each call, so only the whole session can break.
        CallOutcome::Lost => session.end(),
        // The client has cancelled the call, or the lab has started a new run. Neither case gets a response.
        CallOutcome::Cancelled | CallOutcome::Superseded => {}
    }
}
