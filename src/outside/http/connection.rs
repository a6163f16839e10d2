//! A client's connection, with three things that hyper's server lacks: interim responses, waiting for a flush, and
//! telling a half-close from a disconnect.
//!
//! An *interim* response has a 1xx status. In a *half-close*, a client shuts down its sending side after the request,
//! and still waits for the response.
//!
//! To the server, a half-close and a disconnect both read as end of file. They differ only once it sends data, so the
//! first byte of the response, which is always the `H` of `HTTP/1.1`, is sent early:
//!
//! ```text
//! request, end of file ──▶ send "H" ─┬─ TCP reset: the client has gone
//!                                    └─ no reset:  send "TTP/1.1 200 OK ..." when the response is ready
//! ```
//!
//! That byte and interim responses are *sent ahead*: they are written to the socket without hyper's knowledge.

use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Wake, Waker, ready};
use std::time::{Duration, Instant};

use hyper::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// A half-close follows its request at once. A later end of file means that the client has timed out.
const HALF_CLOSE_WINDOW: Duration = Duration::from_millis(100);
/// How long a half-closed client may wait. The server cannot detect that such a client has given up.
const HALF_CLOSE_TIMEOUT: Duration = Duration::from_secs(120);
const RESET_POLL_INTERVAL: Duration = Duration::from_millis(5);
const UNSENT_BYTES_MAX: usize = 64 * 1024;
const RESPONSE_FIRST_BYTE: &[u8] = b"H";

/// Clones share the socket. hyper must be set to `half_close(true)`, because [`Self::run_until_disconnect`] detects
/// disconnects.
#[derive(Clone, Debug)]
pub(crate) struct Connection(Arc<Mutex<Socket>>);

#[derive(Debug)]
struct Socket {
    stream: TcpStream,
    /// The number of the current request on this connection, from 1.
    request_number: u64,
    /// When the current request arrived. `None` if no request is waiting for its response.
    pending_since: Option<Instant>,
    /// Whether hyper has flushed since its last write. If not, bytes sent ahead could land inside an earlier response.
    is_flushed: bool,
    /// How often hyper has flushed.
    flushes: u64,
    /// Wakes the task that waits for the next flush.
    flush_waker: Option<Waker>,
    /// Whether the next response's first byte was sent ahead.
    has_sent_first_byte: bool,
    /// Bytes to send ahead that the socket has not taken yet. They must go out before hyper's next write.
    unsent: Vec<u8>,
}

/// The lab can break off a response body halfway. The first half must reach the client, but hyper discards its buffer
/// as soon as a body returns an error. So the body waits for the next flush before it returns its error.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FlushNumber(u64);

/// Sends 1xx responses to one request, until its final response is ready.
#[derive(Clone, Debug)]
pub(crate) struct InterimSender {
    /// Weak, because a delayed request outlives its connection.
    socket: Weak<Mutex<Socket>>,
    request_number: u64,
}

impl Connection {
    pub(crate) fn new(stream: TcpStream) -> Self {
        let socket = Socket {
            stream,
            request_number: 0,
            pending_since: None,
            is_flushed: true,
            flushes: 0,
            flush_waker: None,
            has_sent_first_byte: false,
            unsent: Vec::new(),
        };
        Self(Arc::new(Mutex::new(socket)))
    }

    pub(crate) fn begin_request(&self) -> InterimSender {
        let mut socket = self.0.lock();
        socket.request_number += 1;
        socket.pending_since = Some(Instant::now());
        InterimSender { socket: Arc::downgrade(&self.0), request_number: socket.request_number }
    }

    /// Call this before the final response is handed to hyper.
    pub(crate) fn end_request(&self) {
        self.0.lock().pending_since = None;
    }

    pub(crate) fn next_flush(&self) -> FlushNumber {
        FlushNumber(self.0.lock().flushes + 1)
    }

    pub(crate) fn poll_flushed(&self, flush: FlushNumber, context: &Context<'_>) -> Poll<()> {
        let mut socket = self.0.lock();
        if socket.flushes >= flush.0 {
            return Poll::Ready(());
        }
        socket.flush_waker = Some(context.waker().clone());
        Poll::Pending
    }

    /// Makes closing the connection send a TCP reset.
    pub(crate) fn reset_on_close(&self) {
        _ = self.0.lock().stream.set_zero_linger();
    }

    /// Runs `http`, which is hyper's side of the connection. If the client disconnects first, returns `None`.
    pub(crate) async fn run_until_disconnect<F: Future + Unpin>(&self, mut http: F) -> Option<F::Output> {
        // Serve until the end of file.
        tokio::select! {
            biased;
            output = &mut http => return Some(output),
            () = poll_fn(|context| self.poll_end_of_file(context)) => {}
        }

        let client_may_be_waiting = self.0.lock().probe_for_half_close();
        // A request that arrived just before the end of file must still reach its handler.
        if let Poll::Ready(output) = poll_until_idle(&mut http) {
            return Some(output);
        }
        if !client_may_be_waiting {
            return None;
        }

        // The client may have half-closed. Keep serving until a reset shows that it has gone.
        tokio::select! {
            biased;
            output = http => Some(output),
            () = self.wait_for_reset() => None,
        }
    }

    /// Returns after a TCP reset or [`HALF_CLOSE_TIMEOUT`]. The longer it has waited, the less often it checks.
    async fn wait_for_reset(&self) {
        let started = Instant::now();
        while started.elapsed() < HALF_CLOSE_TIMEOUT && !self.was_reset() {
            tokio::time::sleep(RESET_POLL_INTERVAL.max(started.elapsed() / 10)).await;
        }
    }

    fn poll_end_of_file(&self, context: &mut Context<'_>) -> Poll<()> {
        match ready!(self.0.lock().stream.poll_peek(context, &mut ReadBuf::new(&mut [0]))) {
            Ok(0) | Err(_) => Poll::Ready(()),
            // There is unread data. No waker is needed: hyper runs in this task, and wakes it to read that data.
            Ok(_) => Poll::Pending,
        }
    }

    fn was_reset(&self) -> bool {
        !matches!(self.0.lock().stream.take_error(), Ok(None))
    }
}

/// Polls a future for as long as it wakes itself, as hyper does for each chunk of a buffered body.
fn poll_until_idle<F: Future + Unpin>(future: F) -> Poll<F::Output> {
    struct WakeFlag(AtomicBool);

    impl Wake for WakeFlag {
        fn wake(self: Arc<Self>) {
            self.0.store(true, Ordering::Relaxed);
        }
    }

    let flag = Arc::new(WakeFlag(AtomicBool::new(true)));
    let waker = Waker::from(Arc::clone(&flag));
    // Once a task has used up its budget, Tokio makes even a ready future return `Pending`. Turn that off.
    let mut future = tokio::task::unconstrained(future);
    let mut result = Poll::Pending;
    while result.is_pending() && flag.0.swap(false, Ordering::Relaxed) {
        result = Pin::new(&mut future).poll(&mut Context::from_waker(&waker));
    }
    result
}

impl InterimSender {
    /// Sends an interim response if that is still possible, and otherwise drops it.
    pub(crate) fn send(&self, status: StatusCode, headers: &HeaderMap) {
        let Some(socket) = self.socket.upgrade() else { return };
        let mut socket = socket.lock();
        let is_request_pending = socket.request_number == self.request_number && socket.pending_since.is_some();
        if !is_request_pending || !socket.is_flushed {
            return;
        }

        let reason = status.canonical_reason().unwrap_or_default();
        let mut head = format!("HTTP/1.1 {} {reason}\r\n", status.as_u16()).into_bytes();
        for (name, value) in headers {
            head.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
        }
        head.extend(b"\r\n");

        if socket.unsent.len() + head.len() <= UNSENT_BYTES_MAX {
            // If an `H` was sent ahead, it becomes the start of this response, and the final one needs its own.
            let already_sent =
                if std::mem::take(&mut socket.has_sent_first_byte) { RESPONSE_FIRST_BYTE.len() } else { 0 };
            socket.send_ahead(&head[already_sent..]);
        }
    }
}

impl Socket {
    /// After an end of file, sends the response's first byte ahead, to which a closed socket answers with a reset.
    /// Returns false if the client already counts as gone: the end of file came late, or the byte cannot be sent now.
    fn probe_for_half_close(&mut self) -> bool {
        let closely_follows_request = self.pending_since.is_some_and(|since| since.elapsed() < HALF_CLOSE_WINDOW);
        let should_probe = closely_follows_request && self.is_flushed;
        self.has_sent_first_byte = should_probe;
        if !should_probe {
            return false;
        }
        self.send_ahead(RESPONSE_FIRST_BYTE)
    }

    /// Returns whether everything was sent without waiting.
    fn send_ahead(&mut self, bytes: &[u8]) -> bool {
        self.unsent.extend(bytes);
        let sent = self.stream.try_write(&self.unsent).unwrap_or(0);
        self.unsent.drain(..sent);
        self.unsent.is_empty()
    }
}

impl AsyncRead for Connection {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, to: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0.lock().stream).poll_read(context, to)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let Socket { stream, is_flushed, has_sent_first_byte, unsent, .. } = &mut *self.0.lock();
        *is_flushed = false;
        while !unsent.is_empty() {
            let sent = ready!(Pin::new(&mut *stream).poll_write(context, unsent))?;
            unsent.drain(..sent);
        }
        // The `H` of `HTTP/1.1` is already sent, so report it as written, and hyper continues after it.
        if std::mem::take(has_sent_first_byte) {
            return Poll::Ready(Ok(RESPONSE_FIRST_BYTE.len()));
        }
        Pin::new(stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    /// hyper flushes only after it has written all that it had buffered.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut socket = self.0.lock();
        socket.is_flushed = true;
        socket.flushes += 1;
        if let Some(waker) = socket.flush_waker.take() {
            waker.wake();
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0.lock().stream).poll_shutdown(context)
    }
}
