//! Relays a client's disconnect to the upstream, since some services cancel the handler or release the key then.
//!
//! The proxy closes only its sending half. The service reads the same end of file as after a full close, and if it
//! carries on, the lab still learns when and how it finished.

use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::watch;

use crate::http::client::Stream;

/// Held by a request handler. hyper drops the handler when the client disconnects, which signals [`Disconnect`].
#[derive(Debug, Default)]
pub(crate) struct ClientConnection {
    is_complete: watch::Sender<bool>,
}

impl ClientConnection {
    /// Gives each delivery its signal. Only the first is tied to the client, and only if the client is still there:
    /// copies and late requests come from the network.
    pub(crate) fn per_delivery(&self) -> impl Fn() -> Disconnect + Send + use<> {
        let receiver = self.is_complete.subscribe();
        let is_first = AtomicBool::new(true);
        move || {
            let is_connected = receiver.has_changed().is_ok();
            Disconnect((is_first.swap(false, Ordering::Relaxed) && is_connected).then(|| receiver.clone()))
        }
    }

    /// Ends the request normally.
    pub(crate) fn complete(self) {
        self.is_complete.send_replace(true);
    }
}

/// Signals that the client has gone before its response.
#[derive(Clone, Debug)]
pub(crate) struct Disconnect(Option<watch::Receiver<bool>>);

impl Disconnect {
    pub(crate) const fn never() -> Self {
        Self(None)
    }

    pub(crate) async fn wait(self) {
        if let Some(mut receiver) = self.0
            && receiver.wait_for(|is_complete| *is_complete).await.is_err()
        {
            return;
        }
        std::future::pending::<()>().await;
    }

    pub(super) fn relay_to(self, stream: Box<dyn Stream>) -> impl Stream {
        RelayStream { stream, disconnect: Box::pin(self.wait()), phase: Phase::Unsent }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Unsent,
    Sent,
    Closing,
    Closed,
}

struct RelayStream {
    stream: Box<dyn Stream>,
    disconnect: Pin<Box<dyn Future<Output = ()> + Send>>,
    phase: Phase,
}

impl AsyncRead for RelayStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for RelayStream {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        if self.phase == Phase::Unsent {
            self.phase = Phase::Sent;
        }
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    /// Closes the sending half if the client has gone. This is the place for it, because hyper flushes whenever its
    /// task wakes, but only after writing all of a buffered request.
    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_flush(context))?;
        if self.phase == Phase::Sent && self.disconnect.as_mut().poll(context).is_ready() {
            self.phase = Phase::Closing;
        }
        if self.phase == Phase::Closing {
            // If this fails, the service has closed first.
            _ = ready!(Pin::new(&mut self.stream).poll_shutdown(context));
            self.phase = Phase::Closed;
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
