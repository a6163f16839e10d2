//! The mock MCP server, independent of its transport: version negotiation, method dispatch and tool calls.
//!
//! A transport passes each message to `McpServer::dispatch`, which answers everything but a valid tool call at once. A
//! tool call may be delayed by a fault, so the transport then awaits `McpServer::execute`.
//!
//! A [`stateless`] message needs no `initialize` first.

use std::sync::Arc;

use hyper::header::HeaderMap;
use parking_lot::Mutex;
use retryscope_core::model::json::quote;
use serde_json::{Map, Value, json};

use super::sessions::{InFlightCall, Session, Sessions};
use super::{stateless, tools};
use crate::http::ApiError;
use crate::lab::engine::key::KeyPlace;
use crate::lab::engine::{CallHooks, Engine};
use crate::lab::error_format::mcp::failed_call_response;
use crate::lab::mock::api::ApiRequest;
use crate::mcp::rpc::{self, ErrorCode, ValidatedMessage};

/// The revisions that `initialize` can negotiate, newest first. 2025-03-26 is omitted because it requires batches.
pub const HANDSHAKE_VERSIONS: [&str; 3] = ["2025-11-25", "2025-06-18", "2024-11-05"];

/// The mock payment service as an MCP server. Clones share their sessions.
#[derive(Clone, Debug)]
pub(crate) struct McpServer {
    pub(super) engine: Engine,
    pub(super) sessions: Arc<Mutex<Sessions>>,
}

/// The next step for an incoming message.
pub(super) enum NextStep {
    Ignore,
    Respond(Value),
    Execute(ToolCall),
}

/// A validated `tools/call` request.
#[derive(Debug)]
pub(super) struct ToolCall {
    pub(super) id: Value,
    pub(super) is_stateless: bool,
    pub(super) in_flight: Arc<InFlightCall>,
    request: ApiRequest,
    progress_token: Option<Value>,
}

#[derive(Debug)]
pub(super) enum CallOutcome {
    /// The JSON-RPC response, and the error that it reports, if any.
    Response { message: Value, reported_error: Option<ApiError> },
    /// The client cancelled the call or ended its session.
    Cancelled,
    /// A fault broke the connection.
    Lost,
    /// The lab started a new run while the call was waiting.
    Superseded,
}

impl McpServer {
    pub(crate) fn new(engine: Engine) -> Self {
        Self { engine, sessions: Arc::default() }
    }

    pub(super) fn dispatch(&self, session: &Session, message: &ValidatedMessage) -> NextStep {
        let Some(id) = &message.id else {
            // A message without an id is a notification, and gets no response.
            if message.method == "notifications/cancelled"
                && let Some(id) = message.params.get("requestId")
            {
                session.cancel(id, &self.engine);
            }
            return NextStep::Ignore;
        };
        if !stateless::is_declared_in_body(message) {
            return self.dispatch_in_session(session, id, message);
        }
        match self.dispatch_stateless(session, id, message) {
            NextStep::Respond(response) => NextStep::Respond(stateless::with_result_type_and_server_info(response)),
            other => other,
        }
    }

    fn dispatch_in_session(&self, session: &Session, id: &Value, message: &ValidatedMessage) -> NextStep {
        NextStep::Respond(match message.method.as_str() {
            "ping" => rpc::result(id, &json!({})),
            "initialize" => initialize(session, id, message),
            _ if !session.is_initialized() => message.error(ErrorCode::InvalidRequest, "send initialize first"),
            "tools/list" => rpc::result(id, &json!({ "tools": self.tools() })),
            "tools/call" => return self.dispatch_tool_call(session, id, message),
            _ => unknown_method(message, "initialize, ping, tools/list, tools/call"),
        })
    }

    fn dispatch_stateless(&self, session: &Session, id: &Value, message: &ValidatedMessage) -> NextStep {
        if let Err(response) = stateless::validate_meta(message) {
            return NextStep::Respond(response);
        }
        let result = match message.method.as_str() {
            "server/discover" => {
                json!({ "supportedVersions": stateless::supported_versions(), "capabilities": capabilities() })
            }
            "tools/list" => json!({ "tools": self.tools() }),
            "tools/call" => return self.dispatch_tool_call(session, id, message),
            _ => return NextStep::Respond(unknown_method(message, "server/discover, tools/list, tools/call")),
        };
        NextStep::Respond(rpc::result(id, &stateless::with_caching_disabled(result)))
    }

    fn dispatch_tool_call(&self, session: &Session, id: &Value, message: &ValidatedMessage) -> NextStep {
        match self.begin_call(session, id, message) {
            Ok(call) => NextStep::Execute(call),
            Err(refusal) => NextStep::Respond(refusal),
        }
    }

    fn tools(&self) -> Vec<Value> {
        let setup = self.engine.setup();
        tools::definitions(&setup.scenario.contract, setup.annotations)
    }

    /// Validates a tool call, and registers it in the session.
    fn begin_call(&self, session: &Session, id: &Value, message: &ValidatedMessage) -> Result<ToolCall, Value> {
        let progress_token = message.meta("progressToken").cloned();
        if progress_token.as_ref().is_some_and(|token| !rpc::is_valid_id_or_token(token)) {
            return Err(message.error(ErrorCode::InvalidParams, &format!("progressToken {}", rpc::TOKEN_RULE)));
        }
        let request = self.parse_tool_request(id, message)?;

        let in_flight = session.begin_call(id)?;
        self.engine.record_tool_call();
        if matches!(request, ApiRequest::Charge { key: Some(_), .. }) {
            self.engine.record_accepted_key_place(KeyPlace::Field("idempotencyKey".to_owned()));
        }
        Ok(ToolCall {
            id: id.clone(),
            is_stateless: stateless::is_declared_in_body(message),
            in_flight,
            request,
            progress_token,
        })
    }

    /// A malformed call gives a protocol error. Invalid arguments give a tool error, which the model can correct.
    fn parse_tool_request(&self, id: &Value, message: &ValidatedMessage) -> Result<ApiRequest, Value> {
        let invalid = |problem: &str| Err(message.error(ErrorCode::InvalidParams, problem));
        let arguments = match message.params.get("arguments") {
            None | Some(Value::Null) => Map::new(),
            Some(Value::Object(arguments)) => arguments.clone(),
            Some(_) => return invalid("arguments must be an object"),
        };

        let Some(Value::String(name)) = message.params.get("name") else { return invalid("name must be a string") };
        let tools = self.tools();
        let names: Vec<&str> = tools.iter().filter_map(|tool| tool["name"].as_str()).collect();
        if !names.contains(&name.as_str()) {
            return invalid(&format!("unknown tool {}; available: {}", quote(name), names.join(", ")));
        }

        tools::parse(name, arguments).map_err(|error| {
            if name == "create_charge" {
                self.engine.record_invalid_write(&error);
            } else {
                self.engine.record_invalid_request(&error.message);
            }
            rpc::tool_error(id, &error.message)
        })
    }

    /// Runs a tool call through the engine, which injects the faults.
    ///
    /// A fault may lose the response and break the connection. Normally the call then ends as [`CallOutcome::Lost`].
    ///
    /// If the client can reconnect to fetch a lost response, pass `on_lost_response`. The engine then runs that
    /// callback when the response is lost, and the call stays open.
    pub(super) async fn execute(
        &self,
        call: ToolCall,
        headers: &HeaderMap,
        send_progress: impl FnOnce(Value) + Send + 'static,
        on_lost_response: Option<Box<dyn FnOnce() + Send>>,
    ) -> CallOutcome {
        // A client that sent a progress token is notified when its request reaches the service.
        let on_arrival = call
            .progress_token
            .map(|token| Box::new(move || send_progress(progress(&token))) as Box<dyn FnOnce() + Send>);
        // The engine fills in this id, which the session needs in order to cancel or resume the call.
        let call_id_slot = Arc::clone(&call.in_flight.engine_call_id);
        let hooks = CallHooks::for_mock(call_id_slot, on_arrival, on_lost_response);

        let run_number = self.engine.run_number();
        let result = tokio::select! {
            // Poll the request first, so that it reaches the engine even if the client has already cancelled it.
            biased;
            result = call.request.execute(&self.engine, headers, hooks) => result,
            () = call.in_flight.cancelled.notified() => return CallOutcome::Cancelled,
        };
        let Some(result) = result else {
            // The engine ended the call without a response.
            return if self.engine.run_number() == run_number { CallOutcome::Lost } else { CallOutcome::Superseded };
        };

        let message = match &result {
            Ok(response) => tools::success(&call.id, response),
            Err(error) => failed_call_response(&call.id, error, self.engine.setup().errors),
        };
        let message = if call.is_stateless { stateless::with_result_type_and_server_info(message) } else { message };
        CallOutcome::Response { message, reported_error: result.err() }
    }
}

/// Offers the requested revision, or else the newest earlier one, which the client is likely to know too.
fn initialize(session: &Session, id: &Value, message: &ValidatedMessage) -> Value {
    if session.is_initialized() {
        return message.error(ErrorCode::InvalidRequest, "this session is already initialized");
    }
    let Some(requested) = message.params.get("protocolVersion").and_then(Value::as_str) else {
        return message.error(ErrorCode::InvalidParams, "protocolVersion must be a string such as 2025-06-18");
    };
    session.mark_initialized();
    // Revisions are dates, so they sort as text.
    let version = HANDSHAKE_VERSIONS.into_iter().find(|version| *version <= requested).unwrap_or(HANDSHAKE_VERSIONS[0]);
    rpc::result(id, &json!({ "protocolVersion": version, "capabilities": capabilities(), "serverInfo": server_info() }))
}

fn unknown_method(message: &ValidatedMessage, supported: &str) -> Value {
    message
        .error(ErrorCode::MethodNotFound, &format!("unknown method {}; supported: {supported}", quote(&message.method)))
}

fn capabilities() -> Value {
    json!({ "tools": { "listChanged": false } })
}

pub(super) fn server_info() -> Value {
    json!({ "name": "payments", "title": "Payments", "version": env!("CARGO_PKG_VERSION") })
}

fn progress(token: &Value) -> Value {
    let params = json!({ "progressToken": token, "progress": 1, "total": 2, "message": "request received" });
    json!({ "jsonrpc": "2.0", "method": "notifications/progress", "params": params })
}
