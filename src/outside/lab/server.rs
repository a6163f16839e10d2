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
use crate::http::broken::{Breaker, is_early_close};
use crate::http::connection::Connection;
pub use crate::http::listener::{DeferredEof, HEAD_TIMEOUT, accept, defer_eof, listen};
use crate::http::{ApiError, Reply, closing, into_reply, reset};

/// The limit on a request's *head*: its URL and headers.
const HEAD_BYTES_MAX: usize = 64 * 1024;
const TOO_LONG: &str = "the request head exceeds 64 KiB";
const NO_BODY: &str = "The response had no body to break off in, so the lab reset the connection instead.";

/// A running lab. Dropping it stops the server.
#[derive(Debug)]
pub struct Lab {
    /// The current run.
    pub engine: Engine,
    /// The address that it listens on.
    pub address: SocketAddr,
    _serving: Serving,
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
        options.key = options.key.or_else(|| upstream.as_ref()?.key.clone());
        let engine = Engine::with_options(setup, options);
        let proxy = upstream.map(|upstream| Proxy::new(upstream, engine.clone())).transpose();
        let proxy = proxy.map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?.map(Arc::new);

        let listener = listen(address)?;
        let address = listener.local_addr()?;
        let serving = start(engine.clone(), move |engine| {
            if let Some(proxy) = proxy.clone() {
                tokio::spawn(async move { while proxy.count_at_end().await {} });
            }
            tokio::spawn(serve(listener, engine.clone(), proxy));
        })?;
        Ok(Self { engine, address, _serving: serving })
    }

    /// The base URL for clients.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

/// The server thread. Dropping it stops the thread and its child processes.
#[derive(Debug)]
pub(super) struct Serving {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

/// Starts a thread that runs the engine's clock and the tasks that `begin` spawns.
pub(super) fn start(engine: Engine, begin: impl FnOnce(&Engine) + Send + 'static) -> io::Result<Serving> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let (stop, stopped) = oneshot::channel();
    let thread = thread::Builder::new().name("lab".to_owned()).spawn(move || {
        runtime.block_on(async move {
            begin(&engine);
            tokio::spawn(async move { engine.run_clock().await });
            // Resolves when the sender is dropped.
            _ = stopped.await;
        });
        runtime.shutdown_background();
    })?;
    Ok(Serving { stop: Some(stop), thread: Some(thread) })
}

impl Drop for Serving {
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
    accept(listener, |stream, peer, has_request| router.clone().serve(stream, peer.ip(), has_request)).await
}

/// Serves the proxy if there is one, otherwise the mock service.
#[derive(Clone)]
struct Router {
    engine: Engine,
    mock: Mock,
    proxy: Option<Arc<Proxy>>,
}

impl Router {
    async fn serve(self, stream: TcpStream, peer: IpAddr, has_request: Arc<AtomicBool>) {
        _ = stream.set_nodelay(true);
        let client = Connection::new(stream);
        let tunnel = Tunnel::default();
        let service = service_fn(|mut request: Request<Body>| {
            has_request.store(true, Ordering::Relaxed);
            let interim = client.begin_request();
            // HTTP/1.0 has no interim responses.
            if self.proxy.is_some() && request.version() == Version::HTTP_11 {
                request.extensions_mut().insert(interim);
            }
            Box::pin(async {
                // The `broken-response` fault trips the breaker, which then cuts the reply's body short.
                let breaker = Breaker::default();
                let reply = breaker.attach(self.route(request, peer)).await;
                client.end_request();
                let reply = reply?;
                if breaker.is_tripped() && reply.body().is_end_stream() {
                    self.engine.warn(NO_BODY);
                    return Err(reset());
                }
                Ok(breaker.guard(tunnel.prepare(reply), client.clone()))
            })
        });

        let mut settings = http1::Builder::new();
        settings.timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
        settings.half_close(true).preserve_header_case(self.proxy.is_some());
        let mut connection = settings.serve_connection(TokioIo::new(client.clone()), service);
        // Dropping the handler of a client that has gone tells the engine.
        let Some(ended) = client.drive(poll_fn(|context| connection.poll_without_shutdown(context))).await else {
            return;
        };
        if let Err(error) = ended {
            return self.handle_error(&error, &client);
        }

        let parts = connection.into_parts();
        let mut client = parts.io.into_inner();
        tunnel.run(&mut client, &parts.read_buf).await;
        _ = client.shutdown().await;
    }

    /// An error resets the connection.
    async fn route(&self, request: Request<Body>, peer: IpAddr) -> io::Result<Reply> {
        let path = request.uri().path();
        if head_bytes(&request) > HEAD_BYTES_MAX {
            let too_long = self.refuse_head();
            return Ok(into_reply(closing(ErrorFormat::of(path).error(&too_long))));
        }
        if control::handles(path) {
            return Ok(control::respond(request, peer, &self.engine).await);
        }

        match &self.proxy {
            Some(proxy) if path != REPORT_PATH => proxy.handle(request).await,
            _ => self.mock.handle(request).await,
        }
    }

    /// The request may have been a write, which is lost through no fault of the client.
    fn refuse_head(&self) -> ApiError {
        let error = ApiError::other(StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, TOO_LONG);
        self.engine.refuse_write(&error);
        error
    }

    /// A handler's error asks for a TCP reset, unless a body has ended early. hyper has already responded to a
    /// malformed request.
    fn handle_error(&self, error: &hyper::Error, client: &Connection) {
        if error.is_user() && !is_early_close(error) {
            client.reset_on_close();
        } else if error.is_parse_too_large() {
            self.refuse_head();
        } else if error.is_parse() {
            self.engine.note_refused(&format!("invalid request ({error}); expected HTTP/1.1 without TLS"));
        }
    }
}

/// The size of a request head. hyper's own limit is approximate, because its buffer grows in steps.
fn head_bytes(request: &Request<Body>) -> usize {
    let target_bytes = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    // A colon, a space and the end of the line.
    request.headers().iter().fold(target_bytes, |sum, (name, value)| sum + name.as_str().len() + value.len() + 4)
}
