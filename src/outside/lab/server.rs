//! Runs a lab on its own thread, and routes each request to the control API, the proxy or the mock.

use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener as StdListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use hyper::body::{Body as _, Incoming as Body};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, StatusCode, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::runtime::Builder;
use tokio::sync::oneshot;

use super::config::options::Options;
use super::config::upstream::Upstream;
use super::control;
pub use super::deprecated::server::*;
use super::engine::{Engine, Setup};
use super::error_format::ErrorFormat;
use super::mock::{Mock, REPORT_PATH};
use super::proxy::Proxy;
use super::proxy::tunnel::Tunnel;
use crate::http::broken::{ResponseBreaker, is_early_close};
use crate::http::connection::Connection;
pub use crate::http::listener::{DeferredEof, HEAD_TIMEOUT, accept, defer_eof, listen};
use crate::http::{ApiError, Reply, closing, into_reply, reset};

/// The limit on a request's *head*: its URL and headers.
const HEAD_BYTES_MAX: usize = 64 * 1024;
const HEAD_TOO_LONG: &str = "the request head exceeds 64 KiB";
const NO_BODY_TO_BREAK: &str = "The response had no body to break off in, so the lab reset the connection instead.";

/// A running lab. Dropping it stops the server.
#[derive(Debug)]
pub struct Lab {
    /// The current run.
    pub engine: Engine,
    /// The address that it listens on.
    pub address: SocketAddr,
    _server_thread: ServerThread,
}

impl Lab {
    /// Starts serving on a new thread: as a reverse proxy if there is an upstream, otherwise as the mock service.
    pub fn open(address: SocketAddr, setup: Setup, upstream: Option<Upstream>) -> io::Result<Self> {
        Self::open_with(address, setup, upstream, Options::default())
    }

    /// Like [`Lab::open`], with options. An unusable CA file is an error of kind `InvalidData`.
    pub fn open_with(
        address: SocketAddr,
        setup: Setup,
        upstream: Option<Upstream>,
        mut options: Options,
    ) -> io::Result<Self> {
        // `key` is the name of the field that identifies a task, such as `order_id`. The options take precedence.
        options.key = options.key.or_else(|| upstream.as_ref()?.key.clone());
        let engine = Engine::with_options(setup, options);
        let proxy = match upstream.map(|upstream| Proxy::new(upstream, engine.clone())) {
            Some(Ok(proxy)) => Some(Arc::new(proxy)),
            Some(Err(error)) => return Err(io::Error::new(io::ErrorKind::InvalidData, error)),
            None => None,
        };

        let listener = listen(address)?;
        let address = listener.local_addr()?;
        let server_thread = start_thread(engine.clone(), move |engine| {
            if let Some(proxy) = proxy.clone() {
                tokio::spawn(proxy.serve_count_requests());
            }
            tokio::spawn(serve(listener, engine.clone(), proxy));
        })?;
        Ok(Self { engine, address, _server_thread: server_thread })
    }

    /// The base URL for clients.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

/// The server thread. Dropping it stops the thread and its child processes.
#[derive(Debug)]
pub(super) struct ServerThread {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

/// Starts a thread that runs the engine's clock and the tasks that `spawn_tasks` spawns.
pub(super) fn start_thread(
    engine: Engine,
    spawn_tasks: impl FnOnce(&Engine) + Send + 'static,
) -> io::Result<ServerThread> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let (stop, stopped) = oneshot::channel();
    let thread = thread::Builder::new().name("lab".to_owned()).spawn(move || {
        runtime.block_on(async move {
            spawn_tasks(&engine);
            tokio::spawn(async move { engine.run_clock().await });
            // Resolves when the sender is dropped.
            _ = stopped.await;
        });
        runtime.shutdown_background();
    })?;
    Ok(ServerThread { stop: Some(stop), thread: Some(thread) })
}

impl Drop for ServerThread {
    /// Joins the thread, so that an MCP server that it started has exited.
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            _ = thread.join();
        }
    }
}

async fn serve(listener: StdListener, engine: Engine, proxy: Option<Arc<Proxy>>) -> io::Result<Infallible> {
    let router = Router { mock: Mock::new(engine.clone()), engine, proxy };
    accept(listener, |stream, peer, has_request| router.clone().serve_connection(stream, peer.ip(), has_request)).await
}

/// Serves the proxy if there is one, otherwise the mock service.
#[derive(Clone)]
struct Router {
    engine: Engine,
    mock: Mock,
    proxy: Option<Arc<Proxy>>,
}

impl Router {
    /// Serves one client until it disconnects. Sets `has_request` to tell the listener that a request has arrived.
    async fn serve_connection(self, stream: TcpStream, peer: IpAddr, has_request: Arc<AtomicBool>) {
        _ = stream.set_nodelay(true);
        let socket = Connection::new(stream);
        // If the real service accepts a WebSocket upgrade, this tunnel relays the rest of the connection.
        let tunnel = Tunnel::default();
        let service = service_fn(|mut request: Request<Body>| {
            has_request.store(true, Ordering::Relaxed);
            let interim_sender = socket.begin_request();
            // Lets the proxy pass on interim (1xx) responses, which HTTP/1.0 does not have.
            if self.proxy.is_some() && request.version() == Version::HTTP_11 {
                request.extensions_mut().insert(interim_sender);
            }
            Box::pin(self.respond(request, peer, &socket, &tunnel))
        });

        let mut settings = http1::Builder::new();
        settings.timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
        settings.half_close(true).preserve_header_case(self.proxy.is_some());
        let mut http = settings.serve_connection(TokioIo::new(socket.clone()), service);
        // `run_until_disconnect` returns `None` if the client disconnects first. The early return drops the pending
        // request, so the engine learns that the client gave up.
        let Some(ended) = socket.run_until_disconnect(poll_fn(|context| http.poll_without_shutdown(context))).await
        else {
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

    /// Routes one request, and prepares its reply for sending. An error resets the connection.
    async fn respond(
        &self,
        request: Request<Body>,
        peer: IpAddr,
        socket: &Connection,
        tunnel: &Tunnel,
    ) -> io::Result<Reply> {
        // While `route` runs, the fault `broken-response` can trip this switch, to cut the reply's body short.
        let breaker = ResponseBreaker::default();
        let result = breaker.attach(self.route(request, peer)).await;
        socket.end_request();
        let mut reply = result?;

        let has_no_body = reply.body().is_end_stream();
        if breaker.is_tripped() && has_no_body {
            self.engine.warn(NO_BODY_TO_BREAK);
            return Err(reset());
        }

        tunnel.remember_upgrade(&mut reply);
        Ok(breaker.wrap_reply(reply, socket.clone()))
    }

    async fn route(&self, request: Request<Body>, peer: IpAddr) -> io::Result<Reply> {
        let path = request.uri().path();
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
            _ = self.refuse_long_head();
        } else if error.is_parse() {
            self.engine.record_invalid_request(&format!("invalid request ({error}); expected HTTP/1.1 without TLS"));
        }
    }
}

/// The size of a request head. hyper's own limit is approximate, because its buffer grows in steps.
fn head_bytes(request: &Request<Body>) -> usize {
    let target_bytes = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    let header_bytes: usize = request
        .headers()
        .iter()
        .map(|(name, value)| name.as_str().len() + ": ".len() + value.len() + "\r\n".len())
        .sum();
    target_bytes + header_bytes
}
