//! The mock payment service over HTTP. Routes each request to the lab's own JSON API, the Stripe API or the MCP
//! server.

mod any_path;
pub(super) mod api;
mod identity;
mod json_api;
pub(super) mod key;
pub(crate) mod mcp;
mod stripe;

use std::io;
use std::sync::Arc;

use hyper::body::Incoming;
use hyper::{HeaderMap, Method, Request, Response};
use retryscope_core::model::task::Args;
use retryscope_core::trace;

use self::any_path::AnyPathMock;
use self::api::{RequestPurpose, record_rejected_post};
use self::identity::{Payer, charge_call};
pub(super) use self::json_api::REPORT_PATH;
use self::mcp::server::McpServer;
use self::stripe::StripeMock;
use super::engine::{CallEnd, CallError, CallHooks, CallResult, ChargeResponse, Engine};
use super::error_format::ErrorFormat;
use crate::http::{self, ApiError, BODY_BYTES_MAX, BufferedResponse, Reply, into_reply, reset};

/// A payment form, for testing a browser.
const PAYMENT_FORM: &str = include_str!("../assets/lab/pay.html");

/// Clones share their state.
#[derive(Clone, Debug)]
pub(super) struct Mock {
    engine: Engine,
    mcp: McpServer,
    stripe: Arc<StripeMock>,
    /// Set by `--any-path`. It accepts every request, in place of the JSON API, the Stripe API and the MCP server.
    any_path: Option<AnyPathMock>,
}

impl Mock {
    pub(super) fn new(engine: Engine) -> Self {
        let stripe = Arc::new(StripeMock::new(engine.clone()));
        Self { mcp: McpServer::new(engine.clone()), stripe, any_path: AnyPathMock::new(&engine), engine }
    }

    /// An error resets the connection.
    pub(super) async fn handle(&self, request: Request<Incoming>) -> io::Result<Reply> {
        if let Some(any_path) = &self.any_path
            && request.uri().path() != REPORT_PATH
        {
            return any_path.handle(request).await;
        }
        let (head, body) = request.into_parts();
        // `attempt` records the request, so that the engine can compare a retry with its first attempt.
        let mut attempt = self.engine.begin_attempt(&head);
        let request = match http::read_body(body, BODY_BYTES_MAX).await {
            Ok(body) => Request::from_parts(head, body),
            Err(error) => {
                // The request is reported as rejected, so it must not be reported as an unfinished attempt too.
                attempt.ignore();
                record_rejected_post(&self.engine, &head.method, &error, RequestPurpose::Charge);
                return Ok(into_reply(http::closing(unreadable_body_response(head.uri.path(), &error))));
            }
        };
        if request.uri().path() == mcp::http::PATH {
            // The engine does not compare the attempts of an MCP call.
            attempt.ignore();
            return mcp::http::handle(&self.mcp, &request).await;
        }

        let is_write = request.method() == Method::POST;
        attempt.set_body(request.body(), is_write);
        let response = match request.uri().path() {
            "/" if matches!(*request.method(), Method::GET | Method::HEAD) => Some(payment_form()),
            path if ErrorFormat::for_path(path) == ErrorFormat::Stripe => self.stripe.handle(&request).await,
            _ => json_api::handle(&self.engine, &request).await,
        };
        attempt.end(response.map(into_reply).ok_or_else(reset))
    }
}

fn unreadable_body_response(path: &str, error: &ApiError) -> BufferedResponse {
    match path {
        mcp::http::PATH => mcp::http::invalid_request(error.status, &error.message),
        _ => ErrorFormat::for_path(path).response(error),
    }
}

fn payment_form() -> BufferedResponse {
    let mut response = Response::new(PAYMENT_FORM.into());
    http::set_header(&mut response, "content-type", "text/html; charset=utf-8");
    response
}

impl Engine {
    /// Requests a charge directly, without HTTP, and waits for the response.
    ///
    /// Returns `Ok(None)` if a fault resets the connection. Returns an error if the run accepts no more requests,
    /// because it is ending or has reached a size limit. Dropping the future records a client disconnect.
    pub async fn charge(&self, key: Option<&str>, args: Args, hooks: CallHooks) -> CallResult<ChargeResponse> {
        let call = charge_call(self, &HeaderMap::new(), &Payer::from_args(&args), key.map(str::to_owned), args);
        match self.submit(call, hooks).await {
            Ok(CallEnd::Responded { response, charge }) => Ok(Some((response, charge))),
            Ok(CallEnd::ResetConnection) => Ok(None),
            Err(CallError::Full(run_is_full)) => Err(run_is_full),
            // To the client, a gateway's 502 is a response like any other server error.
            Err(CallError::Gateway(_)) => Ok(Some((trace::Response::Error { replayed: false }, None))),
        }
    }
}
