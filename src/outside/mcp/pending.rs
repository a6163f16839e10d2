//! Matches responses to requests on the transports that have one stream for all responses: stdio and HTTP+SSE.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::{oneshot, watch};

use super::message::Message;

const ID_PREFIX: &str = "retryscope-";

/// An id for a request of this process's own.
pub(crate) fn fresh_id() -> Value {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    format!("{ID_PREFIX}{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed)).into()
}

/// Whether `fresh_id` made this id in this process, and not in another proxy of the same chain.
fn is_own(id: &Value) -> bool {
    id.as_str().is_some_and(|id| id.starts_with(&format!("{ID_PREFIX}{}-", std::process::id())))
}

#[derive(Debug, Default)]
pub(crate) struct PendingRequests {
    waiters: Mutex<HashMap<Value, oneshot::Sender<Message>>>,
    is_closed: watch::Sender<bool>,
}

pub(crate) struct PendingRequest {
    /// The id to send the request with.
    pub(crate) id: Value,
    /// Fails if no usable response will come.
    pub(crate) response: oneshot::Receiver<Message>,
}

impl PendingRequests {
    /// Uses `id` unless a request with that id is still pending.
    pub(crate) fn register(&self, id: Value) -> PendingRequest {
        let (waiter, response) = oneshot::channel();
        let mut waiters = self.waiters.lock();
        waiters.retain(|_, waiter| !waiter.is_closed());
        let id = if waiters.contains_key(&id) { fresh_id() } else { id };
        if !*self.is_closed.borrow() {
            waiters.insert(id.clone(), waiter);
        }
        PendingRequest { id, response }
    }

    /// Hands a response to its waiter. Returns any other message, which is for the client.
    pub(crate) fn route(&self, message: Message) -> Option<Message> {
        if !message.is_response() {
            return Some(message);
        }
        let waiter = self.waiters.lock().remove(message.id());
        // A response for which nobody waits here goes to the client, unless this process made up its id.
        let unclaimed = match waiter {
            Some(waiter) => waiter.send(message).err()?,
            None => message,
        };
        (!is_own(unclaimed.id())).then_some(unclaimed)
    }

    /// Fails one request. Returns whether it was pending.
    pub(crate) fn fail(&self, id: &Value) -> bool {
        self.waiters.lock().remove(id).is_some()
    }

    /// Fails all present and future requests.
    pub(crate) fn close(&self) {
        self.is_closed.send_replace(true);
        self.waiters.lock().clear();
    }

    pub(crate) async fn closed(&self) {
        _ = self.is_closed.subscribe().wait_for(|is_closed| *is_closed).await;
    }
}
