//! Finds the idempotency key and the operation ID of an MCP tool call, and describes the call for the lab's engine.
//!
//! Either value may be in the arguments or the headers. A harness may also put it in `_meta`, out of the model's reach.
//! For example, under `--key order_id`, a call with `"_meta": {"order_id": "A-17"}` has the operation ID `A-17`.

use hyper::header::HeaderMap;

use crate::evidence::payload;
use crate::http::key::truncate_key;
use crate::lab::engine::call::{Call, ShownKeyKind};
use crate::mcp::message::Message;

pub(super) fn describe_call(request: &Message, headers: &HeaderMap, task_field: Option<&str>) -> Call {
    let mut call =
        Call::mcp_tool(request.called_tool_name().unwrap_or_default(), request.arguments(), headers, task_field);

    // The lab groups calls into tasks by their identity. A value in `_meta` replaces the one from the arguments or
    // headers, while `None` changes nothing.
    let meta_idempotency_key = payload::find_key(request.meta());
    let meta_operation_id = task_field.and_then(|field| payload::find_field(request.meta(), field));
    call.identity = call.identity.with_key(meta_idempotency_key.as_deref()).with_name(meta_operation_id.as_deref());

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
