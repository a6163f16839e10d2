//! Accepts HTTP connections, with limits on their number, head size and idle time.

use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::net::{SocketAddr, TcpListener as StdListener};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use hyper::body::Incoming as Body;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use retryscope_platform::net;
use tokio::io::{AsyncRead, Join, ReadBuf, join};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::runtime::Builder;
use tokio::task::JoinHandle;

use super::api::{ApiError, closing, into_reply};
pub use super::deprecated::server::*;
use super::dialect::Dialect;
use super::engine::Engine;
use super::mock::Mock;
use super::proxy::Proxy;
use super::proxy::tunnel::Tunnel;
use super::{control, plain};

/// The maximum number of concurrent connections.
pub(crate) const CONNECTIONS_MAX: usize = 2_048;
/// How long a peer may take to send the head of a request, or leave a connection idle.
pub const HEAD_TIMEOUT: Duration = Duration::from_secs(20);
const HEAD_BYTES_MAX: usize = 64 * 1024;
const TOO_LONG: &str = "the request head exceeds 64 KiB";

const TOO_MANY: &[u8] = b"HTTP/1.1 503 Service Unavailable\r\ncontent-type: text/plain\r\ncontent-length: 21\r\n\
connection: close\r\n\r\ntoo many connections\n";

/// Listens with a backlog as large as the connection limit. The standard library's is only 128.
pub fn listen(address: SocketAddr) -> io::Result<StdListener> {
    // Each connection may need a second one to the upstream.
    net::raise_open_file_limit(2 * CONNECTIONS_MAX as u64 + 256);
    let listen = async {
        let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
        socket.set_reuseaddr(net::REUSE_ADDRESS)?;
        socket.bind(address)?;
        socket.listen(u32::try_from(CONNECTIONS_MAX).unwrap_or(u32::MAX))?.into_std()
    };
    // `TcpSocket` needs a runtime; the caller moves the listener into its own.
    Builder::new_current_thread().enable_io().build()?.block_on(listen)
}

/// Serves the proxy if there is one, otherwise the mock service.
pub(crate) async fn serve(listener: StdListener, engine: Engine, proxy: Option<Arc<Proxy>>) -> io::Result<Infallible> {
    let mock = Mock::new(engine.clone());
    accept(listener, |stream, _, has_request| {
        let engine = engine.clone();
        let mock = mock.clone();
        let proxy = proxy.clone();
        async move { connection(stream, &has_request, &engine, &mock, proxy.as_ref()).await }
    })
    .await
}

/// Spawns a task per connection. `serve` sets its flag on the first request. At the limit, the oldest connection
/// without a request is closed, so that idle peers cannot lock others out.
pub async fn accept<S: Future<Output = ()> + Send + 'static>(
    listener: StdListener,
    serve: impl Fn(TcpStream, SocketAddr, Arc<AtomicBool>) -> S,
) -> io::Result<Infallible> {
    let listener = TcpListener::from_std(listener)?;
    let mut open: Vec<(JoinHandle<()>, Arc<AtomicBool>)> = Vec::new();
    loop {
        let accepted = listener.accept().await;
        open.retain(|(served, _)| !served.is_finished());
        if (accepted.is_err() || open.len() >= CONNECTIONS_MAX)
            && let Some(idle) = open.iter().position(|(_, has_request)| !has_request.load(Ordering::Relaxed))
        {
            open.remove(idle).0.abort();
        }
        match accepted {
            Ok((stream, _)) if open.len() >= CONNECTIONS_MAX => _ = stream.try_write(TOO_MANY),
            Ok((stream, from)) => {
                let has_request = Arc::<AtomicBool>::default();
                open.push((tokio::spawn(serve(stream, from, Arc::clone(&has_request))), has_request));
            }
            // Out of file descriptors: wait for a connection to close.
            Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Wraps a connection's reading half in [`DeferredEof`].
pub fn defer_eof(stream: TcpStream) -> TokioIo<Join<DeferredEof, OwnedWriteHalf>> {
    let (stream, to) = stream.into_split();
    TokioIo::new(join(DeferredEof { stream, has_ended: false }, to))
}

/// Delays EOF by one poll, so that hyper handles a request sent just before the client closed.
#[derive(Debug)]
pub struct DeferredEof {
    stream: OwnedReadHalf,
    has_ended: bool,
}

impl AsyncRead for DeferredEof {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, to: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = to.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(context, to);
        let ends = read.is_ready() && to.filled().len() == before;
        if ends && !std::mem::replace(&mut self.has_ended, true) {
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        read
    }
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
                return Ok(into_reply(closing(Dialect::of(request.uri().path()).error(&too_long))));
            }
            if control::handles(request.uri().path()) {
                return Ok(control::respond(request, peer, engine).await);
            }
            match proxy {
                Some(proxy) if request.uri().path() != plain::REPORT_PATH => {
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
    let (DeferredEof { stream, .. }, to) = parts.io.into_inner().into_inner();
    let Ok(mut stream) = stream.reunite(to) else { return };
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
