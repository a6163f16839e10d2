//! Forwards a tool call to a real MCP server, and lets the client cancel it.
//!
//! Depending on the fault, a call has no delivery, one or several. Each has these steps:
//!
//! 1. The [`EffectMeter`], which measures each call's effects, reads the server's count if it needs a fresh one.
//! 2. The call is sent, and the server responds.
//! 3. The meter counts again, and passes the response on.
//!
//! The client may cancel during step 1. Its cancellation would then overtake the call, and name a request that the
//! server does not know yet. So a cancellation waits until the call is sent.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use serde_json::Value;
use tokio::sync::{OwnedRwLockReadGuard, RwLock, mpsc, watch};
use tokio::time::{sleep, timeout};

use super::POLL_INTERVAL;
use crate::evidence::{self, Outcome};
use crate::lab::engine::{Dispatch, Engine, Ticket};
use crate::lab::proxy::meter::EffectMeter;
use crate::mcp::pending;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(120);
/// How long to wait for the response to a cancelled call, unless the run ends first. Many servers finish such a call
/// anyway, and their response is evidence of its effect.
const CANCELLED_WAIT: Duration = Duration::from_secs(9);
/// A cancelled call always gets this much more time. So it has 10 s in all, or 1 s if the run is already ending.
const CANCELLED_GRACE: Duration = Duration::from_secs(1);
/// The longest that a cancellation waits for the call to be sent.
const UNSENT_TIMEOUT: Duration = Duration::from_secs(10);

/// The state that a call's deliveries and its cancellation share.
#[derive(Debug)]
pub(super) struct TrackedCall {
    engine: Engine,
    client_request_id: Value,
    /// The engine stores its ID for the call here, when it accepts the call.
    pub(super) ticket_slot: Arc<OnceLock<Ticket>>,
    is_cancelled: watch::Sender<bool>,
    was_delivered: AtomicBool,
    /// Read-locked by each delivery until it is sent. A cancellation waits for them all by taking the write lock.
    unsent_deliveries: Arc<RwLock<()>>,
}

impl TrackedCall {
    pub(super) fn new(engine: Engine, client_request_id: Value) -> Self {
        Self {
            engine,
            client_request_id,
            ticket_slot: Arc::default(),
            is_cancelled: watch::Sender::default(),
            was_delivered: AtomicBool::default(),
            unsent_deliveries: Arc::default(),
        }
    }

    /// Records the client's cancellation, and waits until it may be forwarded to the server.
    pub(super) async fn cancel_once_sent(&self) {
        if let Some(id) = self.ticket_slot.get() {
            self.engine.cancel(*id);
        }
        self.is_cancelled.send_replace(true);
        _ = timeout(UNSENT_TIMEOUT, self.unsent_deliveries.write()).await;
    }

    pub(super) async fn cancelled(&self) {
        _ = self.is_cancelled.subscribe().wait_for(|is_cancelled| *is_cancelled).await;
    }

    /// Completes when the call has been cancelled, and its response is no longer worth waiting for.
    async fn cancellation_timeout(&self) {
        self.cancelled().await;
        let started = Instant::now();
        while started.elapsed() < CANCELLED_WAIT && !self.engine.is_closing() {
            sleep(POLL_INTERVAL).await;
        }
        sleep(CANCELLED_GRACE).await;
    }
}

pub(super) struct Delivery {
    call: Arc<TrackedCall>,
    /// Whether a cancellation applies to this delivery. It applies only to the first, and only if that began before the
    /// client cancelled.
    is_cancellable: bool,
    /// Holds back a cancellation until this delivery is sent. `None` if a cancellation was already waiting for the
    /// lock.
    unsent_guard: Option<OwnedRwLockReadGuard<()>>,
}

impl Delivery {
    pub(super) fn new(call: Arc<TrackedCall>) -> Self {
        let is_first = !call.was_delivered.swap(true, Ordering::Relaxed);
        let is_cancellable = is_first && !*call.is_cancelled.borrow();
        let unsent_guard = Arc::clone(&call.unsent_deliveries).try_read_owned().ok();
        Self { call, is_cancellable, unsent_guard }
    }

    /// A cancellation names the client's id, so the cancellable delivery keeps that id. Any other gets a fresh one,
    /// because servers confuse requests that share an id.
    pub(super) fn request_id(&self) -> Value {
        if self.is_cancellable { self.call.client_request_id.clone() } else { pending::fresh_id() }
    }

    /// Makes the delivery. `dispatch` identifies this delivery to the engine. The server's response goes to
    /// `response_sender`, unless a fault replaces that response.
    pub(super) async fn run<R>(
        self,
        meter: Arc<EffectMeter>,
        dispatch: Dispatch,
        send_future: impl Future<Output = DeliveryResult<R>>,
        response_sender: mpsc::UnboundedSender<ServerResponse<R>>,
    ) {
        // Nothing is sent until the meter awaits this future, between its two counts.
        let exchange = self.send(send_future);
        meter.deliver(dispatch, exchange, |response| _ = response_sender.send(response)).await;
    }

    async fn send<R>(
        self,
        send_future: impl Future<Output = DeliveryResult<R>>,
    ) -> (evidence::Response, ServerResponse<R>) {
        // A cancellation may now proceed: the request is first polled right below, with no `await` in between.
        drop(self.unsent_guard);
        let DeliveryResult { evidence, response } = tokio::select! {
            result = timeout(RESPONSE_TIMEOUT, send_future) => result.unwrap_or(DeliveryResult::unanswered()),
            () = self.call.cancellation_timeout(), if self.is_cancellable => DeliveryResult::unanswered(),
        };
        (evidence, response.map_or(ServerResponse::Missing, ServerResponse::Usable))
    }
}

/// What a delivery hands to the code that replies to the client.
pub(super) enum ServerResponse<R> {
    Usable(R),
    /// The server gave no usable response, for example because the call timed out.
    Missing,
}

/// `R` is the transport's type for a response.
pub(super) struct DeliveryResult<R> {
    /// What the response shows about the effect. After a timeout, for example, the outcome is ambiguous.
    pub(super) evidence: evidence::Response,
    /// The response for the client, if there is a usable one.
    pub(super) response: Option<R>,
}

impl<R> DeliveryResult<R> {
    pub(super) const fn unanswered() -> Self {
        Self { evidence: evidence::Response::new(Outcome::Ambiguous), response: None }
    }
}
