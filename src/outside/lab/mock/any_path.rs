//! `--any-path`: stands in for any vendor's API. Every request succeeds, and each write is an effect, except a PUT that
//! changes nothing.

use std::io;

use hyper::body::{Bytes, Incoming};
use hyper::http::request::Parts;
use hyper::{Method, Request};
use retryscope_core::trace::{self, ChargeId};
use serde_json::json;

use crate::http::buffer::RequestBuffer;
use crate::http::{ApiError, BufferedResponse, Reply, closing, encoding, into_reply, reset};
use crate::lab::engine::call::{Call, validate_key};
use crate::lab::engine::key::{KeyRule, VendorRule};
use crate::lab::engine::{Attempt, CallHooks, Engine, UrlWrite};
use crate::lab::error_format::{ErrorFormat, mark_replayed, with_guessed_type};

#[derive(Clone, Debug)]
pub(super) struct AnyPath {
    engine: Engine,
    buffer: RequestBuffer,
}

impl AnyPath {
    /// `None` unless the options ask for it.
    pub(super) fn new(engine: &Engine) -> Option<Self> {
        engine.options().any_path.as_ref()?;
        Some(Self { engine: engine.clone(), buffer: RequestBuffer::default() })
    }

    /// An error resets the connection.
    pub(super) async fn handle(&self, request: Request<Incoming>) -> io::Result<Reply> {
        let (head, body) = request.into_parts();
        let mut attempt = self.engine.begin_attempt(&head);
        let reply = self.respond(&head, body, &mut attempt).await;
        attempt.end(reply)
    }

    async fn respond(&self, head: &Parts, body: Incoming, attempt: &mut Attempt) -> io::Result<Reply> {
        let (body, space) = match self.buffer.read(body, |bytes| attempt.set_progress(bytes)).await {
            Ok(read) => read,
            Err(error) => {
                self.engine.drop_write(&error.message);
                return Ok(into_reply(closing(ErrorFormat::Problem.error(&error))));
            }
        };
        let call = self.call(head, &body);
        attempt.set_body(&body, call.is_some());
        let Some(call) = call else { return Ok(into_reply(self.success(None))) };
        if let Some(vendor) = VendorRule::of(&self.engine.setup().scenario.contract)
            && let Err(error) = validate_key(head, &body, vendor)
        {
            self.engine.refuse_write(&error);
            return Ok(into_reply(ErrorFormat::Problem.error(&error)));
        }
        drop((body, space));

        let injected = |error: ApiError| ErrorFormat::Problem.injected_error(&error, self.engine.options());
        let response = match self.engine.submit(call, CallHooks::default()).await {
            Ok(Some((trace::Response::Success { charge, replayed }, _))) => {
                let mut response = self.success(charge);
                if replayed {
                    mark_replayed(&mut response);
                }
                response
            }
            Ok(Some((failure, _))) => injected(ApiError::from_service(failure)),
            Ok(None) => return Err(reset()),
            Err(error) => injected(error.into()),
        };
        Ok(into_reply(response))
    }

    /// `None` if the request is no write.
    fn call(&self, head: &Parts, body: &Bytes) -> Option<Call> {
        let options = self.engine.options();
        let patterns = &options.any_path_writes;
        let is_write = if patterns.is_empty() {
            // Repeating a PUT or a DELETE is harmless by definition (RFC 9110, section 9.2.2).
            if matches!(head.method, Method::PUT | Method::DELETE) {
                self.engine.record_unmatched_write();
            }
            matches!(head.method, Method::POST | Method::PATCH)
        } else {
            let body = encoding::decode(&head.headers, body).unwrap_or_else(|| body.clone());
            patterns
                .iter()
                .any(|pattern| pattern.matches_route(&head.method, head.uri.path()) && pattern.matches_body(&body))
        };
        if !is_write {
            self.engine.record_unmatched();
            return None;
        }
        let rule = KeyRule::of(options, &self.engine.setup().scenario.contract);
        let mut call = Call::http(head, body, options.key.as_deref(), &rule);
        call.identity = call.identity.with_declared_write(!patterns.is_empty());
        call.write = Some(UrlWrite::of(head, body));
        // The value only names the task, as with `--key order_id`. If it stayed the key, the mock would deduplicate by
        // it, which the vendor does not.
        if call.is_key_a_name {
            call.key = None;
        }
        Some(call)
    }

    fn success(&self, effect: Option<ChargeId>) -> BufferedResponse {
        let body = match self.engine.options().any_path.as_deref() {
            Some("") | None => json!({ "ok": true, "id": effect.map(|id| id.to_string()) }).to_string(),
            Some(body) => body.to_owned(),
        };
        with_guessed_type(body)
    }
}
