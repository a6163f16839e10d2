//! The reverse proxy. A request that matches `--match` is buffered, and delivered when and as often as the fault says.
//! Everything else is streamed through.

mod body;
mod disconnect;
mod headers;
pub(super) mod tunnel;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::header::LOCATION;
use hyper::http::request::Parts;
use hyper::{Method, Request, Response, StatusCode, Uri};
use tokio::runtime::Handle;
use tokio::sync::mpsc::unbounded_channel;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

pub(super) use self::disconnect::{ClientConnection, Disconnect};
use super::api::{self, ApiError, BoxError, Reply, into_reply, reset};
use super::call::Call;
use super::client::{Client, ClientError};
use super::counter::Counter;
use super::dialect::Dialect;
use super::encoding;
use super::engine::{CallHooks, Engine, LAND_TIMEOUT};
use super::mcp::proxy::http::{self as mcp, HttpCounter, HttpProxy};
use super::meter::Meter;
use super::upstream::{Pattern, Upstream};
use crate::evidence::{self, Outcome};
use crate::model::text::capital;

/// The largest matching request body, and the largest response body that is inspected.
pub(crate) const BODY_BYTES_MAX: usize = 1024 * 1024;
/// The total size of buffered requests.
const BUFFER_KB: usize = 64 * 1024;
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(120);
const REDIRECTS_MAX: usize = 5;

#[derive(Debug)]
pub(crate) struct Proxy {
    patterns: Vec<Pattern>,
    client: Client,
    pub(super) engine: Engine,
    pub(super) meter: Arc<Meter>,
    pub(super) mcp: HttpProxy,
    /// One permit per KB.
    buffer_space: Arc<Semaphore>,
}

/// A matching request, kept for as long as it may be delivered.
#[derive(Debug)]
pub(super) struct HeldRequest {
    pub head: Parts,
    pub body: Bytes,
    _space: OwnedSemaphorePermit,
}

impl Proxy {
    pub(crate) fn new(upstream: Upstream, engine: Engine) -> Result<Self, ClientError> {
        let options = engine.options();
        let client = Client::new(&upstream.address, options.ca_cert.as_deref())?;
        let by_command = options.count_command.as_ref().map(|command| Counter::command(command, &options.pointer));
        let counter = upstream.count.map(|query| Counter::http(client.clone(), query)).or(by_command);
        let by_tool = options.mcp.count_tool.clone().map(HttpCounter::new);
        let counter = counter.or_else(|| by_tool.clone().map(HttpCounter::counter));
        let meter = Meter::new(engine.clone(), counter, LAND_TIMEOUT);
        let mcp = HttpProxy::new(engine.clone(), Arc::clone(&meter), by_tool);
        Ok(Self {
            patterns: upstream.struck,
            client,
            engine,
            meter,
            mcp,
            buffer_space: Arc::new(Semaphore::new(BUFFER_KB)),
        })
    }

    /// An error resets the client's connection.
    pub(crate) async fn handle(self: &Arc<Self>, request: Request<Incoming>) -> io::Result<Reply> {
        let (head, body) = request.into_parts();
        let dialect = Dialect::of(head.uri.path());
        if head.method == Method::CONNECT {
            let message = "CONNECT is not supported; use the lab's URL as the service's base URL";
            return Ok(into_reply(dialect.error(&ApiError::other(StatusCode::NOT_IMPLEMENTED, message))));
        }
        if self.patterns_for(&head).next().is_none() || headers::is_websocket(&head.headers) {
            return Ok(mcp::watch_stream(self, &head, self.pass(&head, body).await?));
        }
        let request = match self.buffer(head, body).await {
            Ok(request) => request,
            Err(error) => {
                self.engine.note_refused(&error.message);
                return Ok(into_reply(api::closing(dialect.error(&error))));
            }
        };
        let decoded = encoding::decode(&request.head.headers, &request.body).unwrap_or_else(|| request.body.clone());
        let is_matched = self.patterns_for(&request.head).any(|pattern| pattern.matches_body(&decoded));
        if let Some(message) = self.mcp.recognize(&request.head, &decoded) {
            return mcp::handle(self, request, message, is_matched).await;
        }
        if !is_matched {
            return self.pass(&request.head, Full::new(request.body)).await;
        }
        drop(decoded);
        self.intercept(request).await
    }

    pub(super) const fn upstream_url(&self) -> &Uri {
        self.client.url()
    }

    fn patterns_for(&self, head: &Parts) -> impl Iterator<Item = &Pattern> {
        self.patterns.iter().filter(|pattern| pattern.matches_route(&head.method, head.uri.path()))
    }

    /// Streams a request and its response through, without faults.
    pub(super) async fn pass<B>(&self, head: &Parts, body: B) -> io::Result<Reply>
    where
        B: Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static,
    {
        self.engine.record_unmatched();
        match self.send_once(head, body, Disconnect::never()).await {
            Ok(response) => Ok(response.map(|body| body.map_err(Into::into).boxed_unsync())),
            Err(error) => {
                // Only a warning: the client may be polling a service that is still starting.
                self.engine.warn(&format!("{}.", capital(&error.to_string())));
                failure_reply(head, &error)
            }
        }
    }

    /// Reads a request body once there is buffer space for it.
    async fn buffer(&self, head: Parts, body: Incoming) -> Result<HeldRequest, ApiError> {
        let announced = body.size_hint().upper().and_then(|size| usize::try_from(size).ok()).unwrap_or(usize::MAX);
        let permits = |bytes: usize| u32::try_from(bytes / 1024 + 1).unwrap_or(u32::MAX);
        let reserving = Arc::clone(&self.buffer_space).acquire_many_owned(permits(announced.min(BODY_BYTES_MAX)));
        let Ok(Ok(mut space)) = timeout(api::BODY_TIMEOUT, reserving).await else {
            let message = format!("the lab's {} MB request buffer is full", BUFFER_KB / 1024);
            return Err(ApiError::other(StatusCode::SERVICE_UNAVAILABLE, message));
        };
        let body = api::read_body(body, BODY_BYTES_MAX).await?;
        let unused = space.num_permits().saturating_sub(permits(body.len()) as usize);
        drop(space.split(unused));
        Ok(HeldRequest { head, body, _space: space })
    }

    /// Submits a request to the engine, which decides when it is delivered and what the client receives.
    async fn intercept(self: &Arc<Self>, request: HeldRequest) -> io::Result<Reply> {
        let dialect = Dialect::of(request.head.uri.path());
        let call = Call::http(&request.head, &request.body, self.engine.options().key.as_deref());
        let request = Arc::new(request);
        let (replies, mut received) = unbounded_channel();
        let connection = ClientConnection::default();
        let next_disconnect = connection.per_delivery();
        let proxy = Arc::clone(self);
        // The engine may call the hook from a thread outside the runtime.
        let runtime = Handle::current();
        let forward = move |dispatch| {
            let proxy = Arc::clone(&proxy);
            let request = Arc::clone(&request);
            let replies = replies.clone();
            let disconnect = next_disconnect();
            runtime.spawn(async move {
                let exchange = proxy.exchange(&request, disconnect);
                proxy.meter.deliver(dispatch, exchange, |reply| _ = replies.send(reply)).await;
            });
        };
        let result =
            self.engine.submit(call, CallHooks { work: Some(Box::new(forward)), ..CallHooks::default() }).await;
        connection.complete();
        match result {
            Ok(Some((answer, _))) => {
                received.try_recv().unwrap_or_else(|_| Ok(into_reply(dialect.error(&ApiError::from_service(answer)))))
            }
            Ok(None) => Err(reset()),
            Err(full) => Ok(into_reply(dialect.error(&full.into()))),
        }
    }

    /// Delivers a request once. Returns the evidence, and the reply for the client.
    async fn exchange(&self, request: &HeldRequest, disconnect: Disconnect) -> (evidence::Response, io::Result<Reply>) {
        let exchange = async {
            body::inspect(self.send(&request.head, &request.body, disconnect.clone()).await?, disconnect).await
        };
        match timeout(RESPONSE_TIMEOUT, exchange).await.unwrap_or(Err(ClientError::NoResponse)) {
            Ok((evidence, reply)) => (evidence, Ok(reply)),
            Err(error) => (failure_evidence(&error), failure_reply(&request.head, &error)),
        }
    }

    /// Sends a request, following 307 and 308 so that the fault applies to the request that writes.
    pub(super) async fn send(
        &self,
        head: &Parts,
        body: &Bytes,
        disconnect: Disconnect,
    ) -> Result<Response<Incoming>, ClientError> {
        let mut head = head.clone();
        let mut redirects = 0;
        loop {
            let result = self.send_once(&head, Full::new(body.clone()), disconnect.clone()).await;
            let unreachable = result.as_ref().err().filter(|error| !error.may_have_arrived());
            self.engine.set_connection_error(unreachable.map(ClientError::to_string));
            let response = result?;
            let Some(target) = redirect_target(&response) else { return Ok(response) };
            if let Some(host) = target.host() {
                self.engine.record_fatal_error(format!("the service redirects to {host}, bypassing the lab"));
                return Ok(response);
            }
            if redirects == REDIRECTS_MAX {
                return Ok(response);
            }
            redirects += 1;
            head.uri = target;
        }
    }

    async fn send_once<B>(
        &self,
        head: &Parts,
        body: B,
        disconnect: Disconnect,
    ) -> Result<Response<Incoming>, ClientError>
    where
        B: Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static,
    {
        let outgoing = headers::for_upstream(&self.client, head).ok_or(ClientError::Unreachable)?;
        let stream = disconnect.relay_to(self.client.connect().await?);
        let mut response = self.client.send_on(stream, Request::from_parts(outgoing, body)).await?;
        headers::for_client(self.client.url(), &head.uri, &mut response);
        Ok(response)
    }
}

fn redirect_target(response: &Response<Incoming>) -> Option<Uri> {
    if !matches!(response.status(), StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT) {
        return None;
    }
    response.headers().get(LOCATION)?.to_str().ok()?.parse().ok()
}

pub(super) const fn failure_evidence(error: &ClientError) -> evidence::Response {
    if error.may_have_arrived() {
        return evidence::Response::new(Outcome::Ambiguous);
    }
    let mut unavailable = evidence::Response::new(Outcome::Rejected);
    unavailable.status = Some(503);
    unavailable
}

/// A dropped connection stays a dropped connection, because clients retry that differently from a 502.
pub(super) fn failure_reply(head: &Parts, error: &ClientError) -> io::Result<Reply> {
    if *error == ClientError::NoResponse {
        return Err(reset());
    }
    Ok(into_reply(Dialect::of(head.uri.path()).error(&ApiError::other(StatusCode::BAD_GATEWAY, error.to_string()))))
}
