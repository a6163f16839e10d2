//! The mock MCP server's sessions, their in-flight calls and their resumable streams.
//!
//! Each event of a resumable stream has the id `{stream}-{index}`. For example, a session's second stream starts with
//! event `2-0`. If it then breaks, the client sends `Last-Event-ID: 2-0`, and gets the events from `2-1` on.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use hyper::body::Bytes;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::Notify;

use crate::http;
use crate::http::sse::EventSender;
use crate::lab::engine::{Engine, Ticket};
use crate::mcp::rpc::{self, CALLS_MAX, ErrorCode, too_many_calls};

/// Beyond this, the oldest session is ended.
const SESSIONS_MAX: usize = 1_000;
/// Beyond this, a session's oldest resumable stream is forgotten.
const STREAMS_MAX: usize = CALLS_MAX;

/// An event id is malformed, or names a stream that the session does not have.
pub(super) struct UnknownStream;

/// The HTTP sessions, oldest first.
#[derive(Debug, Default)]
pub(super) struct Sessions(VecDeque<Arc<Session>>);

impl Sessions {
    pub(super) fn insert(&mut self, session: Arc<Session>) {
        if self.0.len() >= SESSIONS_MAX
            && let Some(oldest) = self.0.pop_front()
        {
            oldest.end();
        }
        self.0.push_back(session);
    }

    pub(super) fn get(&self, id: &str) -> Option<Arc<Session>> {
        self.0.iter().find(|session| session.id == id).cloned()
    }

    pub(super) fn end(&mut self, session: &Session) {
        self.0.retain(|other| other.id != session.id);
        session.end();
    }
}

/// The scope of request ids: an HTTP session, a stdio connection or one stateless HTTP request.
#[derive(Debug, Default)]
pub(super) struct Session {
    /// The `Mcp-Session-Id`. Empty for stdio and for a stateless request.
    pub(super) id: String,
    pub(super) ended: Notify,
    initialized: AtomicBool,
    calls_by_request_id: Mutex<BTreeMap<String, Weak<InFlightCall>>>,
    /// The resumable streams, oldest first.
    streams: Mutex<VecDeque<Arc<ResponseStream>>>,
}

/// A call is in flight until this is dropped.
#[derive(Debug, Default)]
pub(super) struct InFlightCall {
    /// The id by which to cancel or resume the call. The engine fills it in when it accepts the call.
    pub(super) engine_call_id: Arc<OnceLock<Ticket>>,
    pub(super) cancelled: Notify,
}

impl Session {
    pub(super) fn with_random_id() -> Arc<Self> {
        Arc::new(Self { id: uuid::Uuid::new_v4().simple().to_string(), ..Self::default() })
    }

    pub(super) fn is_initialized(&self) -> bool {
        self.initialized.load(Ordering::Relaxed)
    }

    pub(super) fn mark_initialized(&self) {
        self.initialized.store(true, Ordering::Relaxed);
    }

    /// Registers a call, so that the client can cancel it. If the call is refused, `Err` has the response to send.
    pub(super) fn begin_call(&self, id: &Value) -> Result<Arc<InFlightCall>, Value> {
        let mut calls = self.calls_by_request_id.lock();
        calls.retain(|_, call| call.strong_count() > 0);
        if calls.len() >= CALLS_MAX {
            return Err(too_many_calls(id));
        }
        if calls.contains_key(&id.to_string()) {
            return Err(rpc::error(ErrorCode::InvalidRequest, id, "a call with this id is already in flight"));
        }
        let call = Arc::default();
        calls.insert(id.to_string(), Arc::downgrade(&call));
        Ok(call)
    }

    /// Records a cancellation and stops waiting for the call. Its effect is not undone.
    pub(super) fn cancel(&self, id: &Value, engine: &Engine) {
        let Some(call) = self.calls_by_request_id.lock().remove(&id.to_string()).and_then(|call| call.upgrade()) else {
            return;
        };
        if let Some(engine_call_id) = call.engine_call_id.get() {
            engine.cancel(*engine_call_id);
        }
        call.cancelled.notify_one();
    }

    /// Opens a resumable stream. It starts with an empty event, so that the client has an event id to resume from.
    pub(super) fn open_resumable_stream(&self, call: &Arc<InFlightCall>, client: EventSender) -> Arc<ResponseStream> {
        let mut streams = self.streams.lock();
        let number = streams.back().and_then(|last| last.number).map_or(1, |last| last + 1);
        let stream = Arc::new(ResponseStream { number: Some(number), ..ResponseStream::new(call, client) });
        stream.push("data:");
        if streams.len() == STREAMS_MAX {
            streams.pop_front();
        }
        streams.push_back(Arc::clone(&stream));
        stream
    }

    /// The stream that an event id such as `2-0` names, and the event's index in that stream.
    fn locate_event(&self, event_id: &str) -> Option<(Arc<ResponseStream>, usize)> {
        let (number, index) = event_id.split_once('-')?;
        let number = number.parse().ok()?;
        let index = index.parse::<usize>().ok()?;
        let stream = self.streams.lock().iter().find(|stream| stream.number == Some(number)).cloned()?;
        Some((stream, index))
    }

    /// Replays the events after `last_event_id`, then delivers a lost response.
    pub(super) fn resume(
        &self,
        last_event_id: &str,
        client: EventSender,
        engine: &Engine,
    ) -> Result<(), UnknownStream> {
        let (stream, last_index) = self.locate_event(last_event_id).ok_or(UnknownStream)?;

        let mut state = stream.state.lock();
        for event in state.history.iter().skip(last_index.saturating_add(1)) {
            _ = client.try_send(Ok(event.clone()));
        }
        // Keep the client for further events only if the call is still in flight. Otherwise the client is dropped,
        // which ends its stream.
        let call = stream.call.upgrade();
        state.client = call.is_some().then_some(client);
        drop(state);

        // A response that a fault has lost never reached `history`, so the engine must resend it.
        if let Some(engine_call_id) = call.and_then(|call| call.engine_call_id.get().copied()) {
            engine.resend_response(engine_call_id);
        }
        Ok(())
    }

    pub(super) fn end(&self) {
        self.streams.lock().clear();
        let calls = std::mem::take(&mut *self.calls_by_request_id.lock());
        calls.values().filter_map(Weak::upgrade).for_each(|call| call.cancelled.notify_one());
        self.ended.notify_one();
    }
}

/// The server-sent events of one call. There are at most three (the empty first event, progress and the response), so
/// `try_send` never finds the client's [`EventSender`] full.
#[derive(Debug)]
pub(super) struct ResponseStream {
    /// `None` unless the stream is resumable.
    number: Option<u64>,
    state: Mutex<StreamState>,
    call: Weak<InFlightCall>,
}

#[derive(Debug)]
struct StreamState {
    history: Vec<Bytes>,
    /// `None` while the stream is closed.
    client: Option<EventSender>,
}

impl ResponseStream {
    pub(super) fn new(call: &Arc<InFlightCall>, client: EventSender) -> Self {
        let state = Mutex::new(StreamState { history: Vec::new(), client: Some(client) });
        Self { number: None, state, call: Arc::downgrade(call) }
    }

    pub(super) fn send(&self, message: &Value) {
        self.push(&format!("event: message\ndata: {message}"));
    }

    fn push(&self, fields: &str) {
        let mut state = self.state.lock();
        let id = self.number.map_or_default(|number| format!("id: {number}-{}\n", state.history.len()));
        let event = Bytes::from(format!("{id}{fields}\n\n"));
        state.history.push(event.clone());
        if let Some(client) = &state.client {
            _ = client.try_send(Ok(event));
        }
    }

    /// Ends the stream cleanly. A reset could discard unread events, including the id to resume from.
    pub(super) fn close(&self) {
        self.state.lock().client = None;
    }

    pub(super) fn reset(&self) {
        if let Some(client) = self.state.lock().client.take() {
            _ = client.try_send(Err(http::reset()));
        }
    }
}
