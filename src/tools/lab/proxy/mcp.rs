//! A proxy for a real MCP server. Faults are injected into tool calls, and all other messages pass through unchanged.
//!
//! This file is independent of the transport. [`stdio`], `http` (Streamable HTTP) and `legacy` (HTTP+SSE) each pass a
//! tool call to `Interceptor::intercept`, with a function that sends it to the server.
//!
//! The lab's *engine* simulates each call, to decide what the fault does to the real call. The steps are:
//!
//! 1. `intercept` submits the call to the engine, and waits.
//! 2. Whenever the call should reach the server, the engine calls a hook, which starts a [`Delivery`].
//! 3. The delivery sends the real call, and puts the server's response into a channel.
//! 4. The engine ends the call. `intercept` takes the server's response from the channel, and returns it.
//!
//! For example, under `redelivery` the hook runs twice, and the client gets one response. If a fault injects a 500, the
//! channel stays empty, and the client gets the engine's simulated error instead.
//!
//! Two clients may both use the JSON-RPC request id 7. So an id always comes with its *scope*: the session or caller.

mod delivery;
pub(super) mod http;
mod http_count;
mod legacy;
mod resume;
pub(in crate::lab) mod stdio;
mod summary;

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use hyper::StatusCode;
use hyper::header::HeaderMap;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use self::delivery::{Delivery, DeliveryResult, ServerResponse, TrackedCall};
use self::resume::ReconnectTracker;
pub use self::summary::executions;
use super::meter::EffectMeter;
use crate::evidence::{Fingerprint, payload};
use crate::http::key::truncate_key;
use crate::http::{ApiError, service_error};
use crate::lab::engine::call::{Call, ShownKeyKind};
use crate::lab::engine::{CallEnd, CallHooks, Dispatch, Engine, PendingWrite};
use crate::lab::error_format::mcp::failed_call_response;
use crate::mcp::message::Message;
use crate::mcp::rpc::CALLS_MAX;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
const READ_ONLY_TOOLS_MAX: usize = 10_000;

const NOT_INTERCEPTED: &str = "A tool call in a batch or a malformed message passed through without fault injection, so \
    its effects are unknown. Send each call as its own request.";

#[derive(Debug)]
struct Interceptor {
    engine: Engine,
    /// Runs each delivery, and counts the server's effects before and after it.
    meter: Arc<EffectMeter>,
    read_only_tools: Mutex<HashSet<Fingerprint>>,
    /// The calls that a client is waiting for, by scope and request id.
    calls: Mutex<HashMap<Fingerprint, Weak<TrackedCall>>>,
    /// Handles a client that comes back after a lost response, to a broken stream or to an ended session.
    reconnect_tracker: ReconnectTracker,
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

impl Interceptor {
    fn new(engine: Engine, meter: Arc<EffectMeter>) -> Self {
        Self {
            engine,
            meter,
            read_only_tools: Mutex::default(),
            calls: Mutex::default(),
            reconnect_tracker: ReconnectTracker::default(),
        }
    }

    /// Runs a tool call through the fault plan. `send_with_id` takes a request id, and returns a future that sends
    /// the call under that id when it is awaited.
    async fn intercept<R, F>(
        &self,
        scope: Fingerprint,
        request: &Message,
        headers: &HeaderMap,
        send_with_id: impl Fn(Value) -> F + Send + 'static,
    ) -> Interception<R>
    where
        R: Send + 'static,
        F: Future<Output = DeliveryResult<R>> + Send + 'static,
    {
        self.engine.record_tool_call();
        let tracked = self.track(scope, request.id());
        // If the client reconnects later, the tracker must name this call by its *ticket*, the engine's ID for it.
        // There is no ticket yet, so the tracker shares an empty `ticket_slot` with the hooks, and `submit` fills it.
        self.reconnect_tracker.remember_call(scope, request.id(), Arc::clone(&tracked.ticket_slot));

        let (response_sender, mut response_receiver) = mpsc::unbounded_channel();
        let start_delivery = self.delivery_hook(Arc::clone(&tracked), send_with_id, response_sender);
        let hooks = CallHooks { ticket: Arc::clone(&tracked.ticket_slot), ..CallHooks::for_proxy(start_delivery) };
        let call = describe_call(request, headers, self.engine.options().task_field());

        let run_number = self.engine.run_number();
        let result = tokio::select! {
            // Poll `submit` first, so that a result that is ready wins over a cancellation.
            biased;
            result = self.engine.submit(call, hooks) => result,
            () = tracked.cancelled() => return Interception::Abandoned,
        };

        match result {
            Ok(CallEnd::Responded { response: simulated_response, .. }) => match response_receiver.try_recv() {
                Ok(ServerResponse::Usable(response)) => Interception::Response(response),
                Ok(ServerResponse::Missing) => Interception::Error(no_response()),
                // A delivery queues its response before `submit` returns. So a fault has injected an error: either the
                // server never got the call, or the delivery discarded the response that the fault replaced.
                Err(_channel_is_empty) => Interception::Error(service_error(simulated_response)),
            },
            // The engine ended the call without a response, either by a fault or because a new run began.
            Ok(CallEnd::ResetConnection) if self.engine.run_number() == run_number => Interception::Lost,
            Ok(CallEnd::ResetConnection) => Interception::Abandoned,
            Err(error) => Interception::Error(error.into()),
        }
    }

    fn track(&self, scope: Fingerprint, id: &Value) -> Arc<TrackedCall> {
        let call = Arc::new(TrackedCall::new(self.engine.clone(), id.clone()));
        let mut calls = self.calls.lock();
        calls.retain(|_, call| call.strong_count() > 0);
        calls.insert(Fingerprint::of((scope, id)), Arc::downgrade(&call));
        call
    }

    /// Builds the hook that the engine calls whenever the tool call should reach the server. The `Dispatch` argument
    /// identifies that delivery.
    fn delivery_hook<R, F>(
        &self,
        call: Arc<TrackedCall>,
        send_with_id: impl Fn(Value) -> F + Send + 'static,
        response_sender: mpsc::UnboundedSender<ServerResponse<R>>,
    ) -> Box<dyn Fn(Dispatch) + Send>
    where
        R: Send + 'static,
        F: Future<Output = DeliveryResult<R>> + Send + 'static,
    {
        let meter = Arc::clone(&self.meter);
        // The engine may call the hook from a thread outside the runtime.
        let runtime = Handle::current();
        Box::new(move |dispatch: Dispatch| {
            let delivery = Delivery::new(Arc::clone(&call));
            let send_future = send_with_id(delivery.request_id());
            runtime.spawn(delivery.run(Arc::clone(&meter), dispatch, send_future, response_sender.clone()));
        })
    }

    /// A tool is read-only if the server says so, or if the lab itself calls the tool to count effects
    /// (`--count-tool`).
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

    /// Returns `None` unless a message that passes through is a tool call that could repeat a write.
    fn record_if_unmatched_write(&self, message: &Message) -> Option<PendingWrite> {
        let tool = message.called_tool_name().filter(|tool| !self.is_read_only(tool))?;
        self.engine.record_unmatched_tool_call(tool, &message.json["params"]["arguments"])
    }

    /// Inspects a client message that is about to pass through to the server. Warns if the message hides a tool call,
    /// and records any cancellation.
    async fn inspect_passing_message(&self, scope: Fingerprint, message: &Message) {
        // A tool call inside a batch or a malformed message cannot be intercepted. That makes the verdict unknown.
        if message.hides_tool_call() {
            self.engine.warn_unknown(NOT_INTERCEPTED);
        }

        let Some(cancelled_id) = message.cancelled_id() else { return };
        let call = self.calls.lock().remove(&Fingerprint::of((scope, cancelled_id)));
        let Some(call) = call.and_then(|call| call.upgrade()) else { return };
        // The call may still be unsent, because the meter counts the effects first. The server cannot cancel a call
        // that it has not received.
        call.cancel_and_wait_until_sent().await;
    }

    /// The JSON-RPC response that reports an error in the style of `--errors`.
    fn error_response(&self, request: &Message, error: &ApiError) -> Value {
        failed_call_response(request.id(), error, self.engine.setup().errors)
    }
}

/// The calls of unselected tools that await their responses on one stream, by request id. A call that is not listed
/// stays a possible retry, whatever its response.
#[derive(Debug, Default)]
struct UnmatchedCalls(Mutex<HashMap<Fingerprint, PendingWrite>>);

impl UnmatchedCalls {
    fn record_client_message(&self, message: &Message, write: Option<PendingWrite>) {
        if !message.is_request() {
            return;
        }
        let id = Fingerprint::of(message.id());
        let mut calls = self.0.lock();
        // If two requests share an id, a rejection could be meant for either.
        let is_id_reused = calls.remove(&id).is_some();
        if let Some(write) = write
            && !is_id_reused
            && calls.len() < CALLS_MAX
        {
            calls.insert(id, write);
        }
    }

    fn record_server_message(&self, message: &Message, engine: &Engine) {
        if !message.is_response() {
            return;
        }
        let Some(write) = self.0.lock().remove(&Fingerprint::of(message.id())) else { return };
        engine.record_unmatched_tool_outcome(write, message.classify_tool_response().outcome);
    }
}

fn no_response() -> ApiError {
    ApiError::other(StatusCode::BAD_GATEWAY, "the MCP server sent no usable response")
}

/// Describes a tool call for the engine, with its idempotency key and its operation ID.
///
/// Either value may be in the arguments or the headers. A harness may also put it in `_meta`, out of the model's reach.
/// For example, under `--key order_id`, a call with `"_meta": {"order_id": "A-17"}` has the operation ID `A-17`.
fn describe_call(request: &Message, headers: &HeaderMap, task_field: Option<&str>) -> Call {
    let mut call =
        Call::mcp_tool(request.called_tool_name().unwrap_or_default(), request.arguments(), headers, task_field);

    // The lab groups calls into tasks by their identity. A value in `_meta` replaces the one from the arguments or
    // headers, while `None` changes nothing.
    let meta_idempotency_key = payload::find_key(request.meta());
    let meta_operation_id = task_field.and_then(|field| payload::find_field(request.meta(), field));
    call.identity =
        call.identity.with_key(meta_idempotency_key.as_deref()).with_operation_id(meta_operation_id.as_deref());

    // The run's trace shows only one value as the call's key. An idempotency key in `_meta` takes
    // precedence over any value from the arguments or headers. An operation ID in `_meta` is the last resort.
    if meta_idempotency_key.is_some() {
        call.key_kind = ShownKeyKind::Idempotency;
    }
    let from_arguments_or_headers = call.key_or_operation_id.take();
    call.key_or_operation_id =
        meta_idempotency_key.or(from_arguments_or_headers).or(meta_operation_id).as_deref().map(truncate_key);
    call
}
