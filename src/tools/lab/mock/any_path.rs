//! `--any-path`: a mock that stands in for any vendor's API, by accepting every request.
//!
//! A *write* is a request that `--match` selects, or by default a POST or PATCH. It goes through the engine, which
//! injects faults and records an effect. For example, `POST /v2/messages` gets `{"id":"ch_1","ok":true}`. Any other
//! request succeeds at once, and has no effect.

use std::io;

use hyper::body::{Bytes, Incoming};
use hyper::http::request::Parts;
use hyper::{Method, Request};
use retryscope_core::trace::{self, ChargeId};
use serde_json::json;

use crate::http::buffer::RequestBuffer;
use crate::http::{ApiError, BufferedResponse, Reply, closing, encoding, into_reply, reset, service_error};
use crate::lab::engine::call::{Call, ShownKeyKind, read_payload, with_key_sources};
use crate::lab::engine::key::{KeyRule, VendorRule};
use crate::lab::engine::{AttemptHandle, CallEnd, CallHooks, Engine, UrlWrite};
use crate::lab::error_format::{ErrorFormat, mark_replayed, with_guessed_type};

#[derive(Clone, Debug)]
pub(super) struct AnyPathMock {
    engine: Engine,
    buffer: RequestBuffer,
}

impl AnyPathMock {
    /// `None` unless the user passed `--any-path`.
    pub(super) fn new(engine: &Engine) -> Option<Self> {
        let is_enabled = engine.options().any_path.is_some();
        is_enabled.then(|| Self { engine: engine.clone(), buffer: RequestBuffer::default() })
    }

    /// An error resets the connection.
    pub(super) async fn handle(&self, request: Request<Incoming>) -> io::Result<Reply> {
        let (head, body) = request.into_parts();
        // The engine compares attempts, to find a retry that has lost something, such as its body.
        let mut attempt = self.engine.begin_attempt(&head);
        let reply = self.respond(&head, body, &mut attempt).await;
        attempt.end(reply)
    }

    async fn respond(&self, head: &Parts, body: Incoming, attempt: &mut AttemptHandle) -> io::Result<Reply> {
        let (body, buffer_space) = match self.buffer.read(body, |bytes| attempt.set_bytes_received(bytes)).await {
            Ok(read) => read,
            Err(error) => {
                // The body was too large, too slow or cut short, or the lab's buffer is full. The report treats all
                // four cases alike.
                self.engine.record_unreadable_write(&error.message);
                return Ok(into_reply(closing(ErrorFormat::ProblemJson.response(&error))));
            }
        };

        let is_write = self.is_write(head, &body);
        if !is_write {
            self.record_non_write(head, &body);
            attempt.set_body(&body, is_write);
            return Ok(into_reply(self.success(None)));
        }

        let call = self.describe_write(head, &body);
        attempt.set_body(&body, is_write);
        // A vendor may have rules for its keys, such as a maximum length.
        if let Some(vendor) = VendorRule::for_contract(&self.engine.setup().scenario.contract)
            && let Err(error) = with_key_sources(head, &body, |sources| vendor.validate(sources))
        {
            self.engine.record_invalid_write(&error);
            return Ok(into_reply(ErrorFormat::ProblemJson.response(&error)));
        }

        // A fault may delay the call, so free its share of the buffer for other requests.
        drop((body, buffer_space));
        self.submit(call).await
    }

    async fn submit(&self, call: Call) -> io::Result<Reply> {
        let error_response = |error: ApiError| ErrorFormat::ProblemJson.injected_error(&error, self.engine.options());
        let response = match self.engine.submit(call, CallHooks::default()).await {
            Ok(CallEnd::Responded { response: trace::Response::Success { charge, replayed }, .. }) => {
                let mut response = self.success(charge);
                if replayed {
                    mark_replayed(&mut response);
                }
                response
            }
            Ok(CallEnd::Responded { response: failure, .. }) => error_response(service_error(failure)),
            Ok(CallEnd::ResetConnection) => return Err(reset()),
            Err(error) => error_response(error.into()),
        };
        Ok(into_reply(response))
    }

    fn is_write(&self, head: &Parts, body: &Bytes) -> bool {
        let patterns = &self.engine.options().any_path_writes;
        if !self.engine.options().has_any_path_with_match() {
            // Repeating a PUT or a DELETE is harmless by definition (RFC 9110, section 9.2.2).
            return matches!(head.method, Method::POST | Method::PATCH);
        }
        let body = encoding::decode(&head.headers, body).unwrap_or_else(|| body.clone());
        !self.engine.select(patterns, head, &body).is_empty()
    }

    /// The report may warn about requests that were not treated as writes.
    fn record_non_write(&self, head: &Parts, body: &Bytes) {
        if !self.engine.options().has_any_path_with_match() && matches!(head.method, Method::PUT | Method::DELETE) {
            // A PUT or DELETE changes data but is not tested by default, so it gets a warning of its own.
            self.engine.record_unmatched_put_patch_or_delete();
        }
        self.engine.record_unmatched();

        // The real API might carry out a retry that the mock ignores.
        if let Some(write) = self.engine.record_if_unmatched_write(head) {
            let payload = read_payload(body, &head.headers, self.engine.options().task_field());
            self.engine.record_unmatched_payload(write, &payload);
        }
    }

    fn describe_write(&self, head: &Parts, body: &Bytes) -> Call {
        let options = self.engine.options();
        let key_rule = KeyRule::for_lab(options, &self.engine.setup().scenario.contract);
        let mut call = Call::http(head, body, options.task_field(), &key_rule);
        // With `--match`, the user has declared that this request writes. Otherwise that is a guess from its method.
        call.identity = call.identity.with_declared_write(options.has_any_path_with_match());
        // If `--match` selects a PUT, the engine must know that repeating the PUT only overwrites, and adds no effect.
        call.url_write = Some(UrlWrite::of(head, body));

        // With `--key order_id`, `key_or_operation_id` may hold the order's ID, and the mock would deduplicate by it. A
        // real vendor deduplicates only by an idempotency key, so remove any other value.
        if call.key_kind != ShownKeyKind::Idempotency {
            call.key_or_operation_id = None;
        }
        call
    }

    /// Responds with the body that the user passed to `--any-path`, or else with a default.
    fn success(&self, effect: Option<ChargeId>) -> BufferedResponse {
        let body = match self.engine.options().any_path.as_deref() {
            // The option holds the response body, which is empty if `--any-path` was passed without a value.
            Some("") | None => {
                // A client may need an id even from a request without an effect, such as one that opens a session.
                let id = effect.map_or_else(|| format!("req_{}", self.engine.number_request()), |id| id.to_string());
                json!({ "ok": true, "id": id }).to_string()
            }
            Some(body) => body.to_owned(),
        };
        with_guessed_type(body)
    }
}
