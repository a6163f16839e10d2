//! Runs a lab on its own thread, and routes each request to the control API, the proxy or the mock.

use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::net::{SocketAddr, TcpListener as StdListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use hyper::body::Incoming as Body;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioTimer;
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
use crate::http::listener::into_stream;
pub use crate::http::listener::{DeferredEof, HEAD_TIMEOUT, accept, defer_eof, listen};
use crate::http::{ApiError, closing, into_reply};

const HEAD_BYTES_MAX: usize = 64 * 1024;
const TOO_LONG: &str = "the request head exceeds 64 KiB";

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
        self.thread.take().map(JoinHandle::join);
    }
}

/// Serves the proxy if there is one, otherwise the mock service.
async fn serve(listener: StdListener, engine: Engine, proxy: Option<Arc<Proxy>>) -> io::Result<Infallible> {
    let mock = Mock::new(engine.clone());
    accept(listener, |stream, _, has_request| {
        let engine = engine.clone();
        let mock = mock.clone();
        let proxy = proxy.clone();
        async move { connection(stream, &has_request, &engine, &mock, proxy.as_ref()).await }
    })
    .await
}

async fn connection(
    stream: TcpStream,
    has_request: &AtomicBool,
    engine: &Engine,
    mock: &Mock,
    proxy: Option<&Arc<Proxy>>,
) {
    _ = stream.set_nodelay(true);
    let peer = stream.peer_addr().ok().map(|address| address.ip());
    let tunnel = &Tunnel::default();
    let service = service_fn(|request| {
        has_request.store(true, Ordering::Relaxed);
        Box::pin(async move {
            if head_bytes(&request) > HEAD_BYTES_MAX {
                engine.note_refused(TOO_LONG);
                let too_long = ApiError::other(StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, TOO_LONG);
                return Ok(into_reply(closing(ErrorFormat::of(request.uri().path()).error(&too_long))));
            }
            if control::handles(request.uri().path()) {
                return Ok(control::respond(request, peer, engine).await);
            }
            match proxy {
                Some(proxy) if request.uri().path() != REPORT_PATH => {
                    proxy.handle(request).await.map(|reply| tunnel.prepare(reply))
                }
                _ => mock.handle(request).await,
            }
        })
    });
    let mut settings = http1::Builder::new();
    settings.timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
    settings.preserve_header_case(proxy.is_some());
    let mut connection = settings.serve_connection(defer_eof(stream), service);
    let ended = poll_fn(|context| connection.poll_without_shutdown(context)).await;
    let parts = connection.into_parts();
    let Some(mut stream) = into_stream(parts.io) else { return };
    match ended {
        Ok(()) => {
            tunnel.run(&mut stream, &parts.read_buf).await;
            _ = tokio::io::AsyncWriteExt::shutdown(&mut stream).await;
        }
        Err(error) => handle_error(&error, &stream, engine),
    }
}

/// A handler's error asks for a TCP reset. hyper has already responded to a malformed request.
fn handle_error(error: &hyper::Error, stream: &TcpStream, engine: &Engine) {
    if error.is_user() {
        _ = stream.set_zero_linger();
    } else if error.is_parse_too_large() {
        engine.note_refused(TOO_LONG);
    } else if error.is_parse() {
        engine.note_refused(&format!("invalid request ({error}); expected HTTP/1.1 without TLS"));
    }
}

/// The size of a request head. hyper's own limit is approximate, because its buffer grows in steps.
fn head_bytes(request: &Request<Body>) -> usize {
    let target_bytes = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    // A colon, a space and the end of the line.
    request.headers().iter().fold(target_bytes, |sum, (name, value)| sum + name.as_str().len() + value.len() + 4)
}
