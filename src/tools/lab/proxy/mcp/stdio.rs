//! The proxy between an MCP client on standard input and output and a server that runs as a child process.
//!
//! Each line is one JSON-RPC message. One task relays the client's lines, and another the server's. A call of a
//! selected tool is *intercepted* instead: the engine decides when and how often the server gets it, and what the
//! client gets back. The engine does that by passing the call through a simulated network.
//!
//! The proxy outlives its client. Suppose that a fault delays a call, and the client closes its output:
//!
//! 1. `relay_client` leaves a little time for the last responses, and disconnects the client. The run starts to close.
//! 2. The engine delivers the delayed call, waits for the response, and asks for a final count of the effects.
//! 3. `count_until_run_ends` takes that count.
//! 4. `shut_down` ends the server.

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

use super::{DeliveryResult, Interception, Interceptor, POLL_INTERVAL, UnmatchedCalls, no_response};
use crate::count::{CountTool, Counter};
use crate::evidence::{self, Fingerprint, object_id};
use crate::http::BoxError;
use crate::lab::engine::Engine;
use crate::lab::proxy::meter::EffectMeter;
use crate::mcp::client::Session;
use crate::mcp::message::Message;
use crate::mcp::pending::{PendingRequests, fresh_id};
use crate::mcp::pipes::{Line, Pipes, start_server};
use crate::mcp::rpc::{CALLS_MAX, too_many_calls};
use crate::process::Process;

// If the client closes its output, these two waits follow one another. The server then gets `TimeLimits::exit` to
// finish its calls, and as long again to exit.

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
    /// Sends lines to the client, and is `None` once the client has gone. Calls watch it to learn of that disconnect.
    client: watch::Sender<Option<LineSender>>,
    pending: PendingRequests,
    unmatched_calls: UnmatchedCalls,
    /// The protocol version and capabilities of the client's latest call, which `--count-tool` calls repeat.
    count_session: Mutex<Session>,
}

impl StdioProxy {
    /// Attaches to the engine. The future relays messages until the run ends, and then shuts the server down.
    pub(in crate::lab) fn start(client: Pipes, server: ServerProcess, engine: Engine) -> impl Future<Output = ()> {
        let ServerProcess { process, pipes: server_pipes, tool_patterns } = server;
        let last_responses_timeout = engine.options().time_limits.exit;
        // The meter counts the server's effects, and may do so by calling a tool through this same proxy.
        let proxy = Arc::new_cyclic(|proxy| {
            let meter =
                EffectMeter::new(engine.clone(), effect_counter(&engine, proxy.clone()), last_responses_timeout);
            Self {
                interceptor: Interceptor::new(engine, meter),
                tool_patterns,
                server_input: Mutex::new(Some(server_pipes.outgoing)),
                client: watch::Sender::new(Some(client.outgoing)),
                pending: PendingRequests::default(),
                unmatched_calls: UnmatchedCalls::default(),
                count_session: Mutex::default(),
            }
        });
        async move {
            let mut relays = JoinSet::new();
            relays.spawn(Arc::clone(&proxy).relay_client(client.incoming));
            relays.spawn(Arc::clone(&proxy).relay_server(server_pipes.incoming));

            proxy.count_until_run_ends().await;
            proxy.shut_down(relays, process).await;
        }
    }

    /// Takes each count that the engine asks for. The run starts to close if the client is disconnected, a signal
    /// arrives or the time is up. The engine then completes the calls in flight, and asks for a final count.
    async fn count_until_run_ends(&self) {
        while self.interceptor.meter.serve_next_count_request().await {
            if self.interceptor.engine.is_closing() {
                break;
            }
        }
    }

    async fn shut_down(&self, mut relays: JoinSet<()>, mut server: Process) {
        self.disconnect_client();
        // Stop the relays first, or `relay_server` would report the server's exit as unexpected.
        relays.shutdown().await;

        // The end of its input tells the server to exit. If it does not, dropping its `Process` kills it.
        *self.server_input.lock() = None;
        let never_interrupted = AtomicBool::new(false);
        let limit = self.interceptor.engine.options().time_limits.exit;
        _ = spawn_blocking(move || server.wait_for_exit(limit, &never_interrupted)).await;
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

    /// Only a server that is at work keeps the client connected. A call that a fault has lost or is still delaying does
    /// not, so its client is disconnected after [`HALF_CLOSE_GRACE`].
    fn is_client_waiting_for_server(&self) -> bool {
        self.interceptor.engine.inspect(|simulator, _| {
            let has_unanswered_call = simulator.waiting() > 0;
            has_unanswered_call && simulator.upstream_in_flight() > 0
        })
    }

    async fn on_client_message(self: &Arc<Self>, message: Message) {
        if !message.called_tool_name().is_some_and(|tool| self.should_intercept(tool)) {
            self.interceptor.inspect_passing_message(request_id_scope(), &message).await;
            let write = self.interceptor.record_if_unmatched_write(&message);
            self.unmatched_calls.record_client_message(&message, write);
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
        let selecting: Vec<_> = self.tool_patterns.iter().filter(|pattern| matches_pattern(pattern, tool)).collect();
        for pattern in &selecting {
            self.interceptor.engine.record_used_pattern(pattern);
        }
        !selecting.is_empty()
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
        DeliveryResult { evidence: evidence_of_effect(&response), response: Some(response.with_id(request.id())) }
    }

    async fn relay_server(self: Arc<Self>, mut lines: Receiver<Line>) {
        while let Some(line) = lines.recv().await {
            match line {
                Ok(line) => self.on_server_message(Message::parse(line)).await,
                Err(error_response) => self.on_unreadable_server_line(&error_response).await,
            }
        }

        // A normal shutdown stops this task before the server exits, and so never gets here.
        self.interceptor.engine.record_fatal_error("the MCP server exited unexpectedly".to_owned());
        self.pending.close();
        self.disconnect_client();
    }

    async fn on_server_message(&self, message: Message) {
        // A response to a delivery or to `--count-tool` is taken here. Any other message goes on to the client.
        let Some(message) = self.pending.deliver_or_return(message) else { return };
        self.interceptor.update_read_only_tools(&message);
        self.unmatched_calls.record_server_message(&message, &self.interceptor.engine);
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
        // If the lab merely relayed the request, it is the client that waits, and would otherwise never get a response.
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

    async fn count(&self, tool: &CountTool) -> Result<u64, BoxError> {
        let pending = self.pending.register(fresh_id());
        let request = tool.request(&self.count_session.lock(), pending.id, &[]);
        self.send_to_server(request.text).await;
        let response = pending.response.await.map_err(|_| no_response().message)?;
        let count_json_pointer = &self.interceptor.engine.options().pointer;
        Ok(CountTool::read_count(&response, count_json_pointer)?)
    }
}

fn evidence_of_effect(response: &Message) -> evidence::Response {
    let evidence = response.classify_tool_response();
    if object_id(&response.tool_return_value()).is_some() {
        // The ledger can compare the results. If two name `order_7`, the second may be a replay.
        evidence
    } else {
        // A result such as "done" cannot reveal a replay. Count each success without an idempotency key as an effect.
        evidence.as_execution()
    }
}

/// The scope in which request ids are unique. It is constant, because there is only one client.
fn request_id_scope() -> Fingerprint {
    Fingerprint::of(())
}

/// Counts the server's effects by `--count-tool` or `--count-command`.
///
/// `None` if the user has passed neither option. The reference is weak, because the proxy owns its counter.
///
/// With `--count-tool list_orders`, the proxy calls that tool itself, through the pipes that also carry the client's
/// calls. The client never sees the response. With `--count-command`, the lab runs the user's command instead.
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

#[cfg(all(test, unix))]
mod tests {
    use std::{fs, io};

    use retryscope_core::model::{Fault, Scenario, Strategy};

    use super::*;
    use crate::lab::config::options::Options;
    use crate::lab::config::time_limits::TimeLimits;
    use crate::lab::engine::Setup;

    #[tokio::test]
    async fn the_server_reads_end_of_file_and_gets_time_to_exit() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("ended");
        let script = r#"cat >/dev/null; sleep 0.2; echo in order > "$0""#;
        let command = ["sh".into(), "-c".into(), script.into(), file.clone().into()];
        let server = ServerProcess::start(&command, Vec::new()).unwrap();
        let (client, _writer) = Pipes::open(io::empty(), io::sink(), 1_024).unwrap();
        let [no_fault, ..] = Fault::presets();
        let setup = Setup::new(Scenario::new(Strategy::presets()[0].clone(), no_fault));
        let time_limits = TimeLimits { exit: Duration::from_mins(1), ..TimeLimits::default() };
        let engine = Engine::with_options(setup, Options { time_limits, ..Options::default() });

        let proxy = StdioProxy::start(client, server, engine.clone());
        let (finished, ()) = tokio::join!(spawn_blocking(move || engine.finish(engine.run_number())), proxy);

        finished.unwrap();
        assert_eq!(fs::read_to_string(file).unwrap(), "in order\n");
    }
}
