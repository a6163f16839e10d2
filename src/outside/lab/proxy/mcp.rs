//! A proxy for a real MCP server. Faults are injected into tool calls, and all other messages pass through unchanged.
//!
//! This file is independent of the transport. [`stdio`], `http` (Streamable HTTP) and `legacy` (HTTP+SSE) each pass a
//! tool call to `Interceptor::intercept`, with a function that sends it to the server.
//!
//! A *delivery* is one forwarding of a tool call, and a fault can cause none or several. For example, under
//! `redelivery` the server gets the call with id 7, and a copy with a fresh id. The client gets one response, with id
//! 7. A *scope* is the session or caller within which such JSON-RPC request ids are unique.

pub(super) mod http;
mod http_count;
mod legacy;
mod resume;
pub(in crate::lab) mod stdio;
mod summary;

use std::collections::{HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use hyper::StatusCode;
use hyper::header::HeaderMap;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::runtime::Handle;
use tokio::sync::{RwLock, mpsc, watch};
use tokio::time::{sleep, timeout};

use self::resume::Resumption;
pub use self::summary::executions;
use super::meter::Meter;
use crate::evidence::{self, Fingerprint, Outcome, payload};
use crate::http::ApiError;
use crate::http::key::truncate_key;
use crate::lab::engine::call::{Call, KeyKind};
use crate::lab::engine::{CallEnd, CallHooks, Engine, Ticket};
use crate::lab::error_format::mcp::failed_call_response;
use crate::mcp::message::Message;
use crate::mcp::pending;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(120);
/// How long to wait for the response to a cancelled call. Many servers finish such a call anyway, and their response is
/// evidence of its effect.
const CANCELLED_TIMEOUT: Duration = Duration::from_secs(10);
/// Once the run is ending, a cancelled call gets only this much longer.
const CANCELLED_GRACE: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const READ_ONLY_TOOLS_MAX: usize = 10_000;

const NOT_INTERCEPTED: &str = "A tool call in a batch or a malformed message passed through without fault injection, so \
    its effects are unknown. Send each call as its own request.";

#[derive(Debug)]
struct Interceptor {
    engine: Engine,
    /// Counts the server's effects before and after a delivery.
    meter: Arc<Meter>,
    read_only_tools: Mutex<HashSet<Fingerprint>>,
    /// The calls that a client is waiting for, by scope and request id.
    calls: Mutex<HashMap<Fingerprint, Weak<TrackedCall>>>,
    /// Notices if a client reconnects to a broken stream, and gets its response after all.
    resumption: Resumption,
}

#[derive(Debug, Default)]
struct TrackedCall {
    /// The engine's id for the call. Set when the engine accepts the call.
    ticket: Arc<OnceLock<Ticket>>,
    is_cancelled: watch::Sender<bool>,
    was_delivered: AtomicBool,
    /// Read-locked by each delivery that is held back while the lab counts effects. A cancellation waits for the write
    /// lock, so that it does not reach the server before the call that it cancels.
    waiting_to_send: Arc<RwLock<()>>,
}

/// What the client gets for an intercepted call. `R` is the transport's type for a response.
enum Interception<R> {
    /// The server's own response.
    Response(R),
    /// An injected error, or the lack of a usable response.
    Error(ApiError),
    /// A fault breaks the connection.
    Lost,
    /// The client cancelled the call, or a new run started.
    Abandoned,
}

/// The result of one delivery.
struct Exchange<R> {
    /// What the response shows about the effect. After a timeout, for example, the outcome is ambiguous.
    evidence: evidence::Response,
    /// The response for the client, if there is a usable one.
    response: Option<R>,
}

impl<R> Exchange<R> {
    const fn unanswered() -> Self {
        Self { evidence: evidence::Response::new(Outcome::Ambiguous), response: None }
    }
}

impl Interceptor {
    fn new(engine: Engine, meter: Arc<Meter>) -> Self {
        Self {
            engine,
            meter,
            read_only_tools: Mutex::default(),
            calls: Mutex::default(),
            resumption: Resumption::default(),
        }
    }

    /// Runs a tool call through the fault plan. `send_with_id` delivers it once, under the given request id.
    async fn intercept<R, F>(
        &self,
        scope: Fingerprint,
        request: &Message,
        headers: &HeaderMap,
        send_with_id: impl Fn(Value) -> F + Send + 'static,
    ) -> Interception<R>
    where
        R: Send + 'static,
        F: Future<Output = Exchange<R>> + Send + 'static,
    {
        self.engine.record_tool_call();
        let tracked = self.track(scope, request.id());
        self.resumption.remember_call(scope, request.id(), Arc::clone(&tracked.ticket));
        let (responses, mut server_responses) = mpsc::unbounded_channel();
        let hooks = self.delivery_hooks(Arc::clone(&tracked), request.id().clone(), send_with_id, responses);

        let key_name = self.engine.options().key.as_deref();
        let mut call = Call::mcp_tool(request.tool().unwrap_or_default(), request.arguments(), headers, key_name);
        apply_meta_key(request, &mut call, key_name);

        let run_at_start = self.engine.run();
        let result = tokio::select! {
            biased;
            result = self.engine.submit(call, hooks) => result,
            () = tracked.cancelled() => return Interception::Abandoned,
        };

        match result {
            Ok(CallEnd::Responded { response: simulated_response, .. }) => match server_responses.try_recv() {
                Ok(Some(response)) => Interception::Response(response),
                Ok(None) => Interception::Error(no_response()),
                // The channel is empty, because a fault has replaced the server's response with an error.
                Err(_) => Interception::Error(ApiError::from_service(simulated_response)),
            },
            // The engine ended the call without a response, either by a fault or because a new run began.
            Ok(CallEnd::ResetConnection) if self.engine.run() == run_at_start => Interception::Lost,
            Ok(CallEnd::ResetConnection) => Interception::Abandoned,
            Err(error) => Interception::Error(error.into()),
        }
    }

    fn track(&self, scope: Fingerprint, id: &Value) -> Arc<TrackedCall> {
        let call = Arc::default();
        let mut calls = self.calls.lock();
        calls.retain(|_, call| call.strong_count() > 0);
        calls.insert(Fingerprint::of((scope, id)), Arc::downgrade(&call));
        call
    }

    /// The hooks through which the engine starts each delivery. Unless a fault replaces it, the server's response goes
    /// to `responses`, as `None` if there is no usable one.
    fn delivery_hooks<R, F>(
        &self,
        call: Arc<TrackedCall>,
        id: Value,
        send_with_id: impl Fn(Value) -> F + Send + 'static,
        responses: mpsc::UnboundedSender<Option<R>>,
    ) -> CallHooks
    where
        R: Send + 'static,
        F: Future<Output = Exchange<R>> + Send + 'static,
    {
        let ticket = Arc::clone(&call.ticket);
        let engine = self.engine.clone();
        let meter = Arc::clone(&self.meter);
        // The engine may call the hook from a thread outside the runtime.
        let runtime = Handle::current();
        let deliver = move |dispatch| {
            // The first delivery keeps the client's request id, so that the client can still cancel it. A call that is
            // already cancelled gets a fresh id. So does each copy, because servers confuse requests that share an id.
            let is_first = !call.was_delivered.swap(true, Ordering::Relaxed);
            let keeps_client_id = is_first && !*call.is_cancelled.borrow();
            let unsent_exchange = send_with_id(if keeps_client_id { id.clone() } else { pending::fresh_id() });

            let cancellation_blocker = Arc::clone(&call.waiting_to_send).try_read_owned();
            let cancellation_timeout = Arc::clone(&call).cancellation_timeout(engine.clone());
            let exchange_with_timeout = async move {
                // The meter runs this block after it has counted. The call is sent now, so a cancellation may follow.
                drop(cancellation_blocker);
                let Exchange { evidence, response } = tokio::select! {
                    result = timeout(RESPONSE_TIMEOUT, unsent_exchange) => result.unwrap_or(Exchange::unanswered()),
                    () = cancellation_timeout, if keeps_client_id => Exchange::unanswered(),
                };
                (evidence, response)
            };

            let meter = Arc::clone(&meter);
            let responses = responses.clone();
            runtime.spawn(async move {
                meter.deliver(dispatch, exchange_with_timeout, |response| _ = responses.send(response)).await;
            });
        };
        CallHooks { ticket, work: Some(Box::new(deliver)), ..CallHooks::default() }
    }

    /// Whether the server annotates a tool as read-only, or it is the `--count-tool`.
    fn is_read_only(&self, tool: &str) -> bool {
        self.read_only_tools.lock().contains(&Fingerprint::of(tool))
            || self.engine.options().mcp.count_tool.as_ref().is_some_and(|count| count.name == tool)
    }

    /// Updates the read-only tools if a server message is a `tools/list` result.
    fn update_read_only_tools(&self, message: &Message) {
        let mut known = self.read_only_tools.lock();
        for tool in message.json["result"]["tools"].as_array().into_iter().flatten() {
            let name = Fingerprint::of(tool["name"].as_str().unwrap_or_default());
            if tool["annotations"]["readOnlyHint"] != true {
                known.remove(&name);
            } else if known.len() < READ_ONLY_TOOLS_MAX {
                known.insert(name);
            }
        }
    }

    /// Inspects a client message that is not intercepted. If it cancels a tool call, this records the cancellation.
    async fn before_pass_through(&self, scope: Fingerprint, message: &Message) {
        if message.hides_tool_call() {
            self.engine.warn_unknown(NOT_INTERCEPTED);
        }

        let Some(cancelled_id) = message.cancelled_id() else { return };
        let call = self.calls.lock().remove(&Fingerprint::of((scope, cancelled_id)));
        let Some(call) = call.and_then(|call| call.upgrade()) else { return };
        if let Some(ticket) = call.ticket.get() {
            self.engine.cancel(*ticket);
        }
        call.is_cancelled.send_replace(true);
        // Hold the cancellation back until the call itself has been sent.
        _ = timeout(CANCELLED_TIMEOUT, call.waiting_to_send.write()).await;
    }

    /// The JSON-RPC response that reports an error in the style of `--errors`.
    fn error_response(&self, request: &Message, error: &ApiError) -> Value {
        failed_call_response(request.id(), error, self.engine.setup().errors)
    }
}

impl TrackedCall {
    async fn cancelled(&self) {
        _ = self.is_cancelled.subscribe().wait_for(|is_cancelled| *is_cancelled).await;
    }

    /// Completes when a response to the cancelled call is no longer worth waiting for.
    async fn cancellation_timeout(self: Arc<Self>, engine: Engine) {
        self.cancelled().await;
        let started = Instant::now();
        while started.elapsed() + CANCELLED_GRACE < CANCELLED_TIMEOUT && !engine.is_closing() {
            sleep(POLL_INTERVAL).await;
        }
        sleep(CANCELLED_GRACE).await;
    }
}

/// A harness may send the idempotency key or the `--key` field in `_meta`, out of the model's reach.
fn apply_meta_key(request: &Message, call: &mut Call, key_name: Option<&str>) {
    let meta_key = payload::find_key(request.meta());
    let task_name = key_name.and_then(|name| payload::find_field(request.meta(), name));
    // The identity holds the features by which the lab groups calls into tasks.
    call.identity = call.identity.with_key(meta_key.as_deref()).with_name(task_name.as_deref());

    if meta_key.is_some() {
        call.key_kind = KeyKind::Idempotency;
    }
    let argument_or_header_key = call.key.take();
    call.key = meta_key.or(argument_or_header_key).or(task_name).as_deref().map(truncate_key);
}

fn no_response() -> ApiError {
    ApiError::other(StatusCode::BAD_GATEWAY, "the MCP server sent no usable response")
}
