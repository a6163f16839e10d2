//! The proxy between an MCP client on standard input and output and a server that runs as a child process.
//!
//! Each line is one JSON-RPC message. One task relays the client's lines, and another the server's. A call of a
//! selected tool is *intercepted* instead: the engine decides when and how often the server gets it, and what the
//! client gets back. The engine does that by passing the call through a simulated network.
//!
//! The proxy also makes calls of its own. With `--count-tool list_orders`, it calls that tool to count the effects, and
//! keeps the response from the client.
//!
//! # Shutdown
//!
//! 1. The proxy disconnects the client if the client closes its output (`relay_client`, after a wait for responses), if
//!    the server's output ends (`relay_server`), or if a fault breaks the connection (`intercept`).
//! 2. `StdioLab`, which runs the proxy, notices that and tells the engine to finish the run. A signal or the lab's time
//!    limit starts the shutdown at this step.
//! 3. The engine delivers delayed requests, waits for the server's responses, and asks for the final count of effects.
//! 4. The proxy's `EffectMeter` takes that count. The server's input is still open, because `--count-tool` needs it.
//! 5. The future from `StdioProxy::start` disconnects the client if it is still connected, stops both relay tasks, and
//!    closes the server's input.
//! 6. That future gives the server up to [`SHUTDOWN_TIMEOUT`] to exit, and then kills it by dropping its `Process`.

use std::ffi::OsString;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use hyper::header::HeaderMap;
use parking_lot::Mutex;
use retryscope_core::model::text::matches_pattern;
use serde_json::Value;
use tokio::sync::mpsc::{Receiver, Sender};
use tokio::sync::watch;
use tokio::task::{JoinSet, spawn_blocking, yield_now};
use tokio::time::sleep;

use super::{DeliveryResult, Interception, Interceptor, POLL_INTERVAL, no_response};
use crate::count::{CountTool, Counter};
use crate::evidence::{Fingerprint, object_id};
use crate::http::BoxError;
use crate::lab::engine::Engine;
use crate::lab::proxy::meter::EffectMeter;
use crate::mcp::client::Session;
use crate::mcp::message::Message;
use crate::mcp::pending::{PendingRequests, fresh_id};
use crate::mcp::pipes::{Line, Pipes, start_server};
use crate::mcp::rpc::{CALLS_MAX, too_many_calls};
use crate::process::Process;

/// How long the server may take to finish its calls after the client has gone, and then again to exit.
pub const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);
/// A client may close its output and keep reading. The lab then waits up to this long for its running tool calls.
const HALF_CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// After the wait of [`HALF_CLOSE_TIMEOUT`], the client still gets responses for this long.
const HALF_CLOSE_GRACE: Duration = Duration::from_millis(500);

type LineSender = Sender<String>;

/// A running MCP server.
#[derive(Debug)]
pub struct ServerProcess {
    process: Process,
    pipes: Pipes,
    tool_patterns: Vec<String>,
}

impl ServerProcess {
    /// Starts a server. Dropping it ends the server and its children.
    ///
    /// `patterns` name the tools to intercept, with `*` as a wildcard. If empty, all but read-only tools are
    /// intercepted.
    pub fn start(command: &[OsString], patterns: Vec<String>) -> Result<Self, String> {
        let (process, pipes) = start_server(command).map_err(|error| error.to_string())?;
        Ok(Self { process, pipes, tool_patterns: patterns })
    }
}

#[derive(Debug)]
pub(in crate::lab) struct StdioProxy {
    interceptor: Interceptor,
    tool_patterns: Vec<String>,
    /// `None` once the server's input is closed.
    server_input: Mutex<Option<LineSender>>,
    /// `None` once the client has gone.
    client: watch::Sender<Option<LineSender>>,
    pending: PendingRequests,
    /// The protocol version and capabilities of the client's latest call, which `--count-tool` calls repeat.
    count_session: Mutex<Session>,
}

impl StdioProxy {
    /// Attaches to the engine. The future relays messages until the run ends, and then shuts the server down.
    pub(in crate::lab) fn start(client: Pipes, server: ServerProcess, engine: Engine) -> impl Future<Output = ()> {
        let ServerProcess { mut process, pipes: server_pipes, tool_patterns } = server;
        // The proxy owns the meter, which counts the server's effects by calling `--count-tool` through that same
        // proxy.
        let proxy = Arc::new_cyclic(|proxy| {
            // The meter only passes the timeout to the engine, which waits that long for responses in shutdown step 3.
            let meter = EffectMeter::new(engine.clone(), effect_counter(&engine, proxy.clone()), SHUTDOWN_TIMEOUT);
            Self {
                interceptor: Interceptor::new(engine, meter),
                tool_patterns,
                server_input: Mutex::new(Some(server_pipes.outgoing)),
                client: watch::Sender::new(Some(client.outgoing)),
                pending: PendingRequests::default(),
                count_session: Mutex::default(),
            }
        });
        async move {
            let mut relays = JoinSet::new();
            relays.spawn(Arc::clone(&proxy).relay_client(client.incoming));
            relays.spawn(Arc::clone(&proxy).relay_server(server_pipes.incoming));

            // Take each count that the engine asks for, up to the one that ends the run. The loop also ends if the
            // engine can never ask again.
            while proxy.interceptor.meter.serve_next_count_request().await {
                if proxy.interceptor.engine.is_closing() {
                    break;
                }
            }

            proxy.disconnect_client();
            relays.shutdown().await;
            // The end of its input tells the server to exit.
            *proxy.server_input.lock() = None;
            let never_interrupted = AtomicBool::new(false);
            _ = spawn_blocking(move || process.wait_for_exit(SHUTDOWN_TIMEOUT, &never_interrupted)).await;
        }
    }

    async fn relay_client(self: Arc<Self>, mut lines: Receiver<Line>) {
        while let Some(line) = lines.recv().await {
            match line {
                Ok(line) => self.on_client_message(Message::parse(line)).await,
                Err(error_response) => self.send_to_client(error_response.to_string()).await,
            }
        }

        // The client has closed its output, but may still be reading.
        let closed = Instant::now();
        while closed.elapsed() < HALF_CLOSE_TIMEOUT && self.is_client_waiting_for_server() {
            sleep(POLL_INTERVAL).await;
        }
        sleep(HALF_CLOSE_GRACE).await;
        self.disconnect_client();
    }

    fn is_client_waiting_for_server(&self) -> bool {
        // `waiting()` counts the intercepted calls that the client still waits for, even if a fault has lost them.
        // `upstream_in_flight()` counts the deliveries that the server is handling.
        self.interceptor.engine.inspect(|simulator, _| simulator.waiting() > 0 && simulator.upstream_in_flight() > 0)
    }

    async fn on_client_message(self: &Arc<Self>, message: Message) {
        if !message.called_tool_name().is_some_and(|tool| self.should_intercept(tool)) {
            self.interceptor.inspect_passing_message(request_id_scope(), &message).await;
            self.send_to_server(message.text).await;
        } else if self.interceptor.engine.inspect(|simulator, _| simulator.waiting()) >= CALLS_MAX {
            self.send_to_client(too_many_calls(message.id()).to_string()).await;
        } else {
            *self.count_session.lock() = Session::with_meta_of(&message);
            tokio::spawn(Arc::clone(self).intercept(Arc::new(message)));
            // Lets the call register before the next message, which may cancel it.
            yield_now().await;
        }
    }

    fn should_intercept(&self, tool: &str) -> bool {
        if self.tool_patterns.is_empty() {
            return !self.interceptor.is_read_only(tool);
        }
        self.tool_patterns.iter().any(|pattern| matches_pattern(pattern, tool))
    }

    async fn intercept(self: Arc<Self>, request: Arc<Message>) {
        let deliver_once = {
            let proxy = Arc::clone(&self);
            let request = Arc::clone(&request);
            move |id| Arc::clone(&proxy).deliver_once(Arc::clone(&request), id)
        };
        let no_headers = HeaderMap::new();
        let mut client = self.client.subscribe();
        let result = tokio::select! {
            // Poll in order, so that the engine gets the call even if the client has already gone. In random order, the
            // second branch could win before the call is submitted.
            biased;
            result = self.interceptor.intercept(request_id_scope(), &request, &no_headers, deliver_once) => result,
            _ = client.wait_for(Option::is_none) => Interception::Abandoned,
        };
        match result {
            Interception::Response(response) => self.send_to_client(response).await,
            Interception::Error(error) => {
                self.send_to_client(self.interceptor.error_response(&request, &error).to_string()).await;
            }
            // Stdio has no connection for each call, so only the whole session can break.
            Interception::Lost => self.disconnect_client(),
            Interception::Abandoned => {}
        }
    }

    /// Sends the call under the request id `id`, and waits for its response. Each delivery has its own id, because the
    /// server may get the call twice.
    async fn deliver_once(self: Arc<Self>, request: Arc<Message>, id: Value) -> DeliveryResult<String> {
        let pending = self.pending.register(id);
        self.send_to_server(request.with_id(&pending.id)).await;
        let Ok(response) = pending.response.await else { return DeliveryResult::unanswered() };
        // Two results that both name `order_7` may be one execution and its replay. Without such an id, a replay cannot
        // be recognised, so `as_execution()` makes each success without an idempotency key count as an effect, even if
        // the tool always returns the same "done".
        let evidence = response.classify_tool_response();
        let evidence =
            if object_id(&response.tool_return_value()).is_some() { evidence } else { evidence.as_execution() };
        DeliveryResult { evidence, response: Some(response.with_id(request.id())) }
    }

    async fn count(&self, tool: &CountTool) -> Result<u64, BoxError> {
        let pending = self.pending.register(fresh_id());
        let request = tool.request(&self.count_session.lock(), pending.id, &[]);
        self.send_to_server(request.text).await;
        let response = pending.response.await.map_err(|_| no_response().message)?;
        let count_json_pointer = &self.interceptor.engine.options().pointer;
        Ok(CountTool::read_count(&response, count_json_pointer)?)
    }

    async fn relay_server(self: Arc<Self>, mut lines: Receiver<Line>) {
        while let Some(line) = lines.recv().await {
            match line {
                Ok(line) => self.on_server_message(Message::parse(line)).await,
                Err(error_response) => self.on_unreadable_server_line(&error_response).await,
            }
        }
        self.interceptor.engine.record_fatal_error("the MCP server exited unexpectedly".to_owned());
        self.pending.close();
        self.disconnect_client();
    }

    async fn on_server_message(&self, message: Message) {
        // A response that `deliver_once` or `count` waits for is taken here. Any other message goes on to the client.
        let Some(message) = self.pending.deliver_or_return(message) else { return };
        self.interceptor.update_read_only_tools(&message);
        self.send_to_client(message.text).await;
    }

    /// Handles a line that is too long or not UTF-8. If its request id is known, that request fails.
    async fn on_unreadable_server_line(&self, error_response: &Value) {
        let problem = error_response["error"]["message"].as_str().unwrap_or_default();
        self.interceptor.engine.record_fatal_error(format!("cannot read the MCP server's output: {problem}"));

        let id = &error_response["id"];
        if id.is_null() {
            return;
        }
        let was_awaited_by_lab = self.pending.fail(id);
        if !was_awaited_by_lab {
            self.send_to_client(error_response.to_string()).await;
        }
    }

    async fn send_to_server(&self, line: String) {
        let server_input = self.server_input.lock().clone();
        if let Some(server_input) = server_input {
            _ = server_input.send(line).await;
        }
    }

    async fn send_to_client(&self, line: String) {
        let client = self.client.borrow().clone();
        if let Some(client) = client {
            _ = client.send(line).await;
        }
    }

    /// Closes the lab's standard output. `StdioLab` notices that, and ends the engine's run. Requests in flight are
    /// still delivered.
    fn disconnect_client(&self) {
        self.client.send_replace(None);
    }
}

/// The scope in which request ids are unique. It is constant, because there is only one client.
fn request_id_scope() -> Fingerprint {
    Fingerprint::of(())
}

fn effect_counter(engine: &Engine, proxy: Weak<StdioProxy>) -> Option<Counter> {
    let options = engine.options();
    let Some(tool) = options.mcp.count_tool.clone() else {
        return options.count_command.as_ref().map(|command| Counter::command(command, &options.pointer));
    };
    Some(Counter::custom(move || {
        let proxy = proxy.upgrade();
        let tool = tool.clone();
        async move {
            let proxy = proxy.ok_or_else(|| tool.describe_error("the lab has stopped"))?;
            proxy.count(&tool).await.map_err(|error| tool.describe_error(&error))
        }
    }))
}
