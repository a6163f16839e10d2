//! Has the client disconnected, or only *half-closed* its connection? In a half-close, a client shuts down its sending
//! side after the request, and still waits for the response.
//!
//! To the server, a half-close and a disconnect both read as end of file. They differ only once it sends data, so the
//! first byte of the response, which is always the `H` of `HTTP/1.1`, is sent early:
//!
//! ```text
//! request, end of file ──▶ send "H" ─┬─ TCP reset: the client has gone
//!                                    └─ no reset:  send "TTP/1.1 200 OK ..." when the response is ready
//! ```

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker, ready};
use std::time::{Duration, Instant};

use super::{Connection, Socket};

/// How long a half-closed client may wait. The server cannot detect that such a client has given up.
const HALF_CLOSE_TIMEOUT: Duration = Duration::from_secs(120);
const RESET_POLL_INTERVAL: Duration = Duration::from_millis(5);

impl Connection {
    /// Runs `http`, which is hyper's side of the connection. If the client disconnects first, returns `None`.
    ///
    /// An end of file can only be a half-close if it follows its request within `half_close_window`.
    pub(crate) async fn run_until_disconnect<F: Future + Unpin>(
        &self,
        mut http: F,
        half_close_window: Duration,
    ) -> Option<F::Output> {
        // Serve until the end of file.
        tokio::select! {
            biased;
            output = &mut http => return Some(output),
            () = poll_fn(|context| self.poll_end_of_file(context)) => {}
        }

        let client_may_be_waiting = self.probe_for_half_close(half_close_window);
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

    /// After an end of file, sends the response's first byte, to which a closed socket answers with a reset. Returns
    /// false if the client already counts as gone: the end of file came late, or the byte cannot be sent now.
    fn probe_for_half_close(&self, window: Duration) -> bool {
        let Socket { stream, sent_ahead, pending_since, is_flushed, .. } = &mut *self.0.lock();
        let closely_follows_request = pending_since.is_some_and(|since| since.elapsed() < window);
        // Until hyper has flushed, the byte could land inside an earlier response.
        if !closely_follows_request || !*is_flushed {
            return false;
        }
        sent_ahead.send_first_byte(stream);
        sent_ahead.is_all_sent()
    }

    /// Returns after a TCP reset or [`HALF_CLOSE_TIMEOUT`]. The longer it has waited, the less often it checks.
    async fn wait_for_reset(&self) {
        let started = Instant::now();
        while started.elapsed() < HALF_CLOSE_TIMEOUT && !self.was_reset() {
            tokio::time::sleep(RESET_POLL_INTERVAL.max(started.elapsed() / 10)).await;
        }
    }

    fn poll_end_of_file(&self, context: &mut Context<'_>) -> Poll<()> {
        let has_data = ready!(self.0.lock().stream.poll_has_data(context));
        // Unread data needs no waker: hyper runs in this task, and wakes it to read that data.
        if has_data { Poll::Pending } else { Poll::Ready(()) }
    }

    fn was_reset(&self) -> bool {
        self.0.lock().stream.was_reset()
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
