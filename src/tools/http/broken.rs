//! Responses that break off in their body: the client gets the status, the headers and a part of the body, and then the
//! connection ends.
//!
//! That happens in two ways. The lab injects it as a fault with a [`ResponseBreaker`], or an upstream service's
//! response really breaks off, and the proxy reproduces that for its client with [`reproduce_break`].

use std::error::Error;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::{io, iter, mem};

use http_body_util::BodyExt as _;
use hyper::Response;
use hyper::body::{Body, Bytes, Frame, SizeHint};
use hyper::http::response::Parts;

use super::connection::{Connection, FlushNumber};
use super::{BoxError, Reply, ReplyBody};

tokio::task_local! {
    static BREAKER: ResponseBreaker;
}

/// Breaks off the response to one request. Clones share their state.
///
/// The server gives each handler one as a task-local value, so that the functions between the handler and the code that
/// injects faults need no further argument.
#[derive(Clone, Debug, Default)]
pub(crate) struct ResponseBreaker(Arc<AtomicBool>);

impl ResponseBreaker {
    /// Runs a request's handler, within which [`Self::current`] returns this breaker.
    pub(crate) async fn attach<F: Future>(&self, handler: F) -> F::Output {
        BREAKER.scope(self.clone(), handler).await
    }

    /// `None` outside the handler of an HTTP request.
    pub(crate) fn current() -> Option<Self> {
        BREAKER.try_with(Self::clone).ok()
    }

    /// Makes the response end in the middle of its next piece of data.
    pub(crate) fn cut_when_sent(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(crate) fn will_cut(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// Wraps a reply so that this breaker can cut it off. If its body fails, the client first gets everything before
    /// the failure.
    pub(crate) fn wrap_reply(self, reply: Reply, connection: Connection) -> Reply {
        reply.map(|body| OutgoingBody { body, breaker: self, connection, failure: None }.boxed_unsync())
    }
}

/// Marks a reply that [`reproduce_break`] has made.
#[derive(Clone, Copy, Debug)]
struct BrokenOff;

/// The reply for a response that failed with `error` after the bytes `received`.
pub(crate) fn reproduce_break(mut head: Parts, received: Bytes, error: BoxError) -> Reply {
    head.extensions.insert(BrokenOff);
    Response::from_parts(head, PartialBody { received, error: Some(error) }.boxed_unsync())
}

/// Whether a reply is known to break off. Call it in the handler of its request.
pub(crate) fn is_broken(reply: &Reply) -> bool {
    is_reproduced_break(reply) || ResponseBreaker::current().is_some_and(|breaker| breaker.will_cut())
}

/// Whether [`reproduce_break`] has made this reply.
pub(crate) fn is_reproduced_break(reply: &Reply) -> bool {
    reply.extensions().get::<BrokenOff>().is_some()
}

/// Whether a body failed because its sender closed the connection, as opposed to resetting it.
pub(crate) fn is_early_close(error: &(dyn Error + 'static)) -> bool {
    let mut causes = iter::successors(Some(error), |&error| error.source());
    causes.any(|cause| cause.downcast_ref::<io::Error>().is_some_and(|it| it.kind() == io::ErrorKind::UnexpectedEof))
}

fn early_close() -> BoxError {
    Box::new(io::Error::from(io::ErrorKind::UnexpectedEof))
}

type FrameResult = Option<Result<Frame<Bytes>, BoxError>>;

/// Yields the bytes that were received, and then the error.
struct PartialBody {
    received: Bytes,
    error: Option<BoxError>,
}

impl Body for PartialBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<FrameResult> {
        if self.received.is_empty() {
            return Poll::Ready(self.error.take().map(Err));
        }
        Poll::Ready(Some(Ok(Frame::data(mem::take(&mut self.received)))))
    }
}

/// hyper discards what it has buffered if a body fails, so this body holds its error back until the next flush.
struct OutgoingBody {
    body: ReplyBody,
    breaker: ResponseBreaker,
    connection: Connection,
    /// The error that is held back, and the flush that it waits for.
    failure: Option<(BoxError, FlushNumber)>,
}

impl OutgoingBody {
    fn fail_after_next_flush(&mut self, error: BoxError) {
        self.failure = Some((error, self.connection.next_flush()));
    }
}

impl Body for OutgoingBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<FrameResult> {
        loop {
            if let Some((_, flush)) = &self.failure {
                ready!(self.connection.poll_flushed(*flush, context));
                return Poll::Ready(self.failure.take().map(|(error, _)| Err(error)));
            }
            match ready!(Pin::new(&mut self.body).poll_frame(context)) {
                // The next iteration waits for the flush, and then returns the error.
                Some(Err(error)) => self.fail_after_next_flush(error),
                // Send the first half of this frame, and then close the connection. If there is no data to send, as at
                // the end of the body, the next iteration goes straight to waiting for the flush.
                frame if self.breaker.will_cut() => {
                    self.fail_after_next_flush(early_close());
                    if let Some(data) = frame.and_then(|frame| frame.ok()?.into_data().ok()) {
                        return Poll::Ready(Some(Ok(Frame::data(data.slice(..data.len() / 2)))));
                    }
                }
                frame => return Poll::Ready(frame),
            }
        }
    }

    fn is_end_stream(&self) -> bool {
        self.failure.is_none() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
