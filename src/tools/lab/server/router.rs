//! Serves the lab's HTTP connections, and routes each request to the control API, the proxy or the mock.
//!
//! Unlike an ordinary server, this one must be able to fail on purpose. If a handler returns an error, the client's
//! connection is reset. Under the fault `broken-response`, a reply stops in the middle of its body.

use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::net::{IpAddr, TcpListener as StdListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hyper::body::{Body as _, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, StatusCode, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use retryscope_io::http::{HEAD_TIMEOUT, accept};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::rustls::ServerConfig;

use crate::http::broken::{ResponseBreaker, is_early_close};
use crate::http::connection::{ClientStream, Connection, HandshakeError};
use crate::http::{ApiError, Reply, closing, into_reply, reset};
use crate::lab::control;
use crate::lab::engine::{CertificateDistrust, Engine};
use crate::lab::error_format::ErrorFormat;
use crate::lab::mock::{Mock, REPORT_PATH};
use crate::lab::proxy::Proxy;
use crate::lab::proxy::tunnel::Tunnel;

/// The limit on a request's *head*: its URL and headers.
const HEAD_BYTES_MAX: usize = 64 * 1024;
const HEAD_TOO_LONG: &str = "the request head exceeds 64 KiB";
const NOT_HTTPS: &str = "the request used http://, but with --https the lab's URL starts with https://";
const NO_BODY_TO_BREAK: &str = "The response had no body to break off in, so the lab reset the connection instead.";

pub(super) async fn serve(
    listener: StdListener,
    engine: Engine,
    proxy: Option<Arc<Proxy>>,
    tls: Option<Arc<ServerConfig>>,
) -> io::Result<Infallible> {
    let router = Router { mock: Mock::new(engine.clone()), engine, proxy, tls };
    accept(listener, |stream, peer, has_request| router.clone().serve_connection(stream, peer.ip(), has_request)).await
}

/// Serves the proxy if there is one, otherwise the mock service.
#[derive(Clone)]
struct Router {
    engine: Engine,
    mock: Mock,
    proxy: Option<Arc<Proxy>>,
    /// `None` without `--https`.
    tls: Option<Arc<ServerConfig>>,
}

impl Router {
    /// Serves one client until it disconnects. Sets `has_request` to tell the listener that a request has arrived.
    async fn serve_connection(self, stream: TcpStream, peer: IpAddr, has_request: Arc<AtomicBool>) {
        let Some(stream) = self.open(stream).await else { return };
        let socket = Connection::new(stream);
        let half_close_window = self.engine.options().time_limits.half_close;
        // If the real service accepts a WebSocket upgrade, this tunnel relays the rest of the connection.
        let tunnel = Tunnel::default();
        let service = service_fn(|mut request: Request<Incoming>| {
            has_request.store(true, Ordering::Relaxed);
            // The request now counts as pending, until `respond` calls `end_request`. During that time, the proxy can
            // pass on interim (1xx) responses through this sender. HTTP/1.0 does not have them.
            let interim_sender = socket.begin_request();
            if self.proxy.is_some() && request.version() == Version::HTTP_11 {
                request.extensions_mut().insert(interim_sender);
            }
            Box::pin(self.respond(request, peer, &socket, &tunnel))
        });

        let mut settings = http1::Builder::new();
        settings.timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
        settings.half_close(true).preserve_header_case(self.proxy.is_some());
        let mut http = settings.serve_connection(TokioIo::new(socket.clone()), service);
        let serving = poll_fn(|context| http.poll_without_shutdown(context));
        // `run_until_disconnect` returns `None` if the client disconnects first. The early return drops the pending
        // request, so the engine learns that the client gave up.
        let Some(ended) = socket.run_until_disconnect(serving, half_close_window).await else {
            return;
        };
        if let Err(error) = ended {
            return self.handle_error(&error, &socket);
        }

        // If the last reply accepted a WebSocket upgrade, the tunnel takes over. Otherwise it returns at once.
        let parts = http.into_parts();
        let mut socket = parts.io.into_inner();
        tunnel.run(&mut socket, &parts.read_buf).await;
        _ = socket.shutdown().await;
    }

    /// Completes the TLS handshake, if there is one. `None` if the connection ends before it has carried any data.
    async fn open(&self, tcp: TcpStream) -> Option<ClientStream> {
        _ = tcp.set_nodelay(true);
        let Some(config) = self.tls.clone() else { return Some(ClientStream::plain(tcp)) };
        // The socket closes only afterwards, so that a client cannot end its run before the error is recorded.
        let record = |error| match error {
            HandshakeError::Silent => {}
            HandshakeError::CertificateRejected => self.engine.record_distrust(CertificateDistrust::Shown),
            HandshakeError::Abandoned => self.engine.record_distrust(CertificateDistrust::Suspected),
            HandshakeError::Incompatible(error) => {
                self.engine.record_invalid_request(&format!("the TLS handshake failed ({error})"));
            }
        };
        timeout(HEAD_TIMEOUT, ClientStream::accept_tls(tcp, config, record)).await.ok()?
    }

    /// Routes one request, and prepares its reply for sending. An error resets the connection.
    async fn respond(
        &self,
        request: Request<Incoming>,
        peer: IpAddr,
        socket: &Connection,
        tunnel: &Tunnel,
    ) -> io::Result<Reply> {
        // `attach` makes this switch a task-local value while `route` runs. The engine finds it there, and trips it if
        // a fault is to cut the reply's body short.
        let breaker = ResponseBreaker::default();
        let result = breaker.attach(self.route(request, peer, socket)).await;
        socket.end_request();
        let mut reply = result?;

        let has_no_body = reply.body().is_end_stream();
        if breaker.will_cut() && has_no_body {
            self.engine.warn(NO_BODY_TO_BREAK);
            return Err(reset());
        }

        tunnel.remember_upgrade(&mut reply);
        Ok(breaker.wrap_reply(reply, socket.clone()))
    }

    async fn route(&self, request: Request<Incoming>, peer: IpAddr, socket: &Connection) -> io::Result<Reply> {
        let path = request.uri().path();
        if self.tls.is_some() && !socket.is_tls() {
            let not_https = ApiError::other(StatusCode::BAD_REQUEST, NOT_HTTPS);
            self.engine.record_invalid_write(&not_https);
            return Ok(into_reply(closing(ErrorFormat::for_path(path).response(&not_https))));
        }
        if head_bytes(&request) > HEAD_BYTES_MAX {
            let too_long = self.refuse_long_head();
            return Ok(into_reply(closing(ErrorFormat::for_path(path).response(&too_long))));
        }
        if control::is_control_path(path) {
            return Ok(control::respond(request, peer, &self.engine).await);
        }

        // A client reports its status to the lab itself, so the mock handles that path even if there is a proxy.
        match &self.proxy {
            Some(proxy) if path != REPORT_PATH => proxy.handle(request).await,
            _ => self.mock.handle(request).await,
        }
    }

    /// Records the request as a refused write, because it may have been one, and returns the error for the client.
    fn refuse_long_head(&self) -> ApiError {
        let error = ApiError::other(StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, HEAD_TOO_LONG);
        self.engine.record_invalid_write(&error);
        error
    }

    /// Handles the error that ended a connection. hyper has already responded to a malformed request.
    fn handle_error(&self, error: &hyper::Error, socket: &Connection) {
        // hyper calls an error from `route` or from a reply's body a "user" error. Such an error asks for a TCP reset,
        // except that a body which ends early closes the connection normally.
        if error.is_user() && !is_early_close(error) {
            socket.reset_on_close();
        } else if error.is_parse_too_large() {
            // This call only records the refusal.
            _ = self.refuse_long_head();
        } else if error.is_parse() {
            let scheme_hint = if self.tls.is_some() { "" } else { " without TLS, which needs --https" };
            self.engine.record_invalid_request(&format!("invalid request ({error}); expected HTTP/1.1{scheme_hint}"));
        }
    }
}

/// The size of a request head. hyper's own limit is approximate, because its buffer grows in steps.
fn head_bytes(request: &Request<Incoming>) -> usize {
    let target_bytes = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    let header_bytes: usize = request
        .headers()
        .iter()
        .map(|(name, value)| name.as_str().len() + ": ".len() + value.len() + "\r\n".len())
        .sum();
    target_bytes + header_bytes
}
