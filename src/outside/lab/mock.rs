//! The mock payment service over HTTP. Routes each request to the lab's own JSON API (`plain`), the Stripe API or the
//! MCP server.

mod any_path;
pub(super) mod api;
mod identity;
pub(super) mod key;
pub(super) mod mcp;
mod plain;
mod stripe;

use std::io;
use std::sync::Arc;

use hyper::body::Incoming;
use hyper::{Method, Request, Response};

use self::any_path::AnyPath;
use self::api::{Purpose, note_rejected};
use self::mcp::server::McpServer;
pub(super) use self::plain::REPORT_PATH;
use self::stripe::Stripe;
use super::engine::Engine;
use super::error_format::ErrorFormat;
use crate::http::{self, ApiError, BODY_BYTES_MAX, BufferedResponse, Reply, into_reply, reset};

/// A payment form, for testing a browser.
const PAGE: &str = include_str!("../assets/lab/pay.html");

/// Clones share their state.
#[derive(Clone, Debug)]
pub(super) struct Mock {
    engine: Engine,
    mcp: McpServer,
    stripe: Arc<Stripe>,
    /// Set by `--any-path`. It accepts every request, in place of the JSON API, the Stripe API and the MCP server.
    any_path: Option<AnyPath>,
}

impl Mock {
    pub(super) fn new(engine: Engine) -> Self {
        let stripe = Arc::new(Stripe::new(engine.clone()));
        Self { mcp: McpServer::new(engine.clone()), stripe, any_path: AnyPath::new(&engine), engine }
    }

    /// An error resets the connection.
    pub(super) async fn handle(&self, request: Request<Incoming>) -> io::Result<Reply> {
        if let Some(any_path) = &self.any_path
            && request.uri().path() != REPORT_PATH
        {
            return any_path.handle(request).await;
        }
        let (head, body) = request.into_parts();
        let mut attempt = self.engine.begin_attempt(&head);
        let request = match http::read_body(body, BODY_BYTES_MAX).await {
            Ok(body) => Request::from_parts(head, body),
            Err(error) => {
                // The refusal below reports a body that did not arrive in full.
                attempt.ignore();
                note_rejected(&self.engine, &head.method, &error, Purpose::Charge);
                return Ok(into_reply(http::closing(body_error(head.uri.path(), &error))));
            }
        };
        if request.uri().path() == mcp::http::PATH {
            attempt.ignore();
            return mcp::http::handle(&self.mcp, &request).await;
        }

        attempt.set_body(request.body(), request.method() == Method::POST);
        let response = match request.uri().path() {
            "/" if matches!(*request.method(), Method::GET | Method::HEAD) => Some(page()),
            path if ErrorFormat::of(path) == ErrorFormat::Stripe => self.stripe.handle(&request).await,
            _ => plain::handle(&self.engine, &request).await,
        };
        attempt.end(response.map(into_reply).ok_or_else(reset))
    }
}

fn body_error(path: &str, error: &ApiError) -> BufferedResponse {
    match path {
        mcp::http::PATH => mcp::http::invalid_request(error.status, &error.message),
        _ => ErrorFormat::of(path).error(error),
    }
}

fn page() -> BufferedResponse {
    let mut page = Response::new(PAGE.into());
    http::set_header(&mut page, "content-type", "text/html; charset=utf-8");
    page
}
