//! The mock payment service over HTTP. Routes each request to the plain JSON API, the Stripe API or the MCP server.

pub(super) mod identity;
pub(super) mod key;

use std::io;
use std::sync::Arc;

use hyper::body::Incoming;
use hyper::{Method, Request, Response};

use super::api::{self, ApiError, BODY_BYTES_MAX, BufferedResponse, Reply, into_reply, reset};
use super::dialect::Dialect;
use super::engine::Engine;
use super::mcp::server::McpServer;
use super::stripe::Stripe;
use super::{mcp, plain};

/// A payment form, for testing a browser.
const PAGE: &str = include_str!("../assets/lab/pay.html");

/// Clones share their state.
#[derive(Clone, Debug)]
pub(super) struct Mock {
    engine: Engine,
    mcp: McpServer,
    stripe: Arc<Stripe>,
}

impl Mock {
    pub(super) fn new(engine: Engine) -> Self {
        Self { mcp: McpServer::new(engine.clone()), stripe: Arc::new(Stripe::new(engine.clone())), engine }
    }

    /// An error resets the connection.
    pub(super) async fn handle(&self, request: Request<Incoming>) -> io::Result<Reply> {
        let (head, body) = request.into_parts();
        let request = match api::read_body(body, BODY_BYTES_MAX).await {
            Ok(body) => Request::from_parts(head, body),
            Err(error) => {
                note_rejected(&self.engine, &head.method, &error);
                return Ok(into_reply(api::closing(body_error(head.uri.path(), &error))));
            }
        };
        let response = match request.uri().path() {
            mcp::http::PATH => return mcp::http::handle(&self.mcp, &request).await,
            "/" if matches!(*request.method(), Method::GET | Method::HEAD) => Some(page()),
            path if Dialect::of(path) == Dialect::Stripe => self.stripe.handle(&request).await,
            _ => plain::handle(&self.engine, &request).await,
        };
        response.map(into_reply).ok_or_else(reset)
    }
}

/// Counts a write that never reached the ledger. Reads are not counted: browsers ask for `/favicon.ico` and the like.
pub(super) fn note_rejected(engine: &Engine, method: &Method, error: &ApiError) {
    if method == Method::POST {
        engine.note_refused(&error.message);
    }
}

fn body_error(path: &str, error: &ApiError) -> BufferedResponse {
    match path {
        mcp::http::PATH => mcp::http::invalid_request(error.status, &error.message),
        _ => Dialect::of(path).error(error),
    }
}

fn page() -> BufferedResponse {
    let mut page = Response::new(PAGE.into());
    api::set_header(&mut page, "content-type", "text/html; charset=utf-8");
    page
}
