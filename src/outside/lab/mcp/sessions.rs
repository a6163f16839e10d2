//! Sessions: who speaks, and what of theirs is under way.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, OnceLock, Weak};

use hyper::body::Bytes;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::Notify;
use tokio::sync::mpsc::UnboundedSender;

use crate::lab::engine::{Engine, Ticket};

/// The most sessions at once. One more, and the oldest is over.
const SESSIONS_MAX: usize = 1_000;
/// The most calls of a session that are under way at once, and the most streams of it that a client may come back to.
const CALLS_MAX: usize = 256;

/// The sessions over HTTP, the oldest first.
#[derive(Debug, Default)]
pub(super) struct Sessions(VecDeque<Arc<Session>>);

impl Sessions {
    pub(super) fn take_in(&mut self, session: Arc<Session>) {
        if self.0.len() >= SESSIONS_MAX {
            self.0.pop_front().inspect(|oldest| oldest.end());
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

/// Who speaks with the lab.
#[derive(Debug, Default)]
pub(super) struct Session {
    /// How the client names it over HTTP.
    pub(super) id: String,
    /// Set once the versions are agreed on.
    pub(super) agreed: OnceLock<()>,
    /// Notified once it is over.
    pub(super) over: Notify,
    /// By their ids; those that are over are gone.
    calls: Mutex<BTreeMap<String, Weak<UnderWay>>>,
    /// The streams that a client may come back to, the newest last.
    streams: Mutex<VecDeque<Arc<Stream>>>,
}

/// A call that its client waits for, as long as anyone holds it.
#[derive(Debug, Default)]
pub(super) struct UnderWay {
    /// Which call of the engine it is, once that is known.
    pub(super) ticket: Arc<OnceLock<Ticket>>,
    /// Notified once its client has given it up.
    pub(super) stopped: Notify,
}

impl Session {
    /// One that its client can name.
    pub(super) fn named() -> Arc<Self> {
        // Nobody can guess it: these are hashes under keys that the system's randomness gave.
        let id = ["a", "session"].map(|half| format!("{:016x}", RandomState::new().hash_one(half))).concat();
        Arc::new(Self { id, ..Self::default() })
    }

    pub(super) fn begin_call(&self, id: &Value) -> Result<Arc<UnderWay>, &'static str> {
        let mut calls = self.calls.lock();
        calls.retain(|_, call| call.strong_count() > 0);
        if calls.len() >= CALLS_MAX {
            return Err("the session has as many calls under way as it may have");
        }
        if calls.contains_key(&id.to_string()) {
            return Err("a call with this id is under way");
        }
        let call = Arc::default();
        calls.insert(id.to_string(), Arc::downgrade(&call));
        Ok(call)
    }

    /// The client cancels a call, which is taken down; whether that one is under way.
    pub(super) fn cancel(&self, id: &Value, engine: &Engine) -> bool {
        let call = self.calls.lock().remove(&id.to_string()).and_then(|call| call.upgrade());
        let Some(call) = call else { return false };
        call.ticket.get().inspect(|ticket| engine.cancel(**ticket));
        call.stopped.notify_one();
        true
    }

    /// Begins a stream of what is told about a call. Where the client may come back to it, its first event says nothing, so
    /// that there is one to come back to.
    pub(super) fn begin_stream(&self, call: &Arc<UnderWay>, to: Listener, resumes: bool) -> Arc<Stream> {
        let mut streams = self.streams.lock();
        let next = streams.back().and_then(|last| last.number).map_or(1, |last| last + 1);
        let number = resumes.then_some(next);
        let told = Mutex::new((Vec::new(), Some(to)));
        let stream = Arc::new(Stream { number, told, call: Arc::downgrade(call) });
        if resumes {
            stream.tell("data:");
            if streams.len() == CALLS_MAX {
                streams.pop_front();
            }
            streams.push_back(Arc::clone(&stream));
        }
        stream
    }

    /// The client comes back to the stream of which it knows this event: it hears what came after it, and gets the answer
    /// that was lost, or waits on. None where there is no such stream any more.
    pub(super) fn resume(&self, event: &str, to: Listener, engine: &Engine) -> Option<()> {
        let (number, event) = event.split_once('-')?;
        let number = number.parse().ok()?;
        let event = event.parse::<usize>().ok()?;
        let stream = self.streams.lock().iter().find(|stream| stream.number == Some(number)).cloned()?;
        let mut told = stream.told.lock();
        for bytes in told.0.iter().skip(event.saturating_add(1)) {
            _ = to.send(Some(bytes.clone()));
        }
        let call = stream.call.upgrade();
        // Where the call is over, all has been told.
        told.1 = call.is_some().then_some(to);
        drop(told);
        if let Some(ticket) = call.and_then(|call| call.ticket.get().copied()) {
            engine.answer_again(ticket);
        }
        Some(())
    }

    pub(super) fn end(&self) {
        self.streams.lock().clear();
        let calls = std::mem::take(&mut *self.calls.lock());
        calls.values().filter_map(Weak::upgrade).for_each(|call| call.stopped.notify_one());
        self.over.notify_one();
    }
}

/// Whoever hears what is told on a stream; nothing, where the connection is to be reset.
pub(super) type Listener = UnboundedSender<Option<Bytes>>;

/// What is told about a call: its progress, and its answer.
#[derive(Debug)]
pub(super) struct Stream {
    /// Where the client may come back to it.
    number: Option<u64>,
    /// What was told, kept for whoever comes back, and who hears it.
    told: Mutex<(Vec<Bytes>, Option<Listener>)>,
    call: Weak<UnderWay>,
}

impl Stream {
    pub(super) fn say(&self, value: &Value) {
        self.tell(&format!("event: message\ndata: {value}"));
    }

    fn tell(&self, event: &str) {
        let (all, to) = &mut *self.told.lock();
        let id = self.number.map_or_else(String::new, |number| format!("id: {number}-{}\n", all.len()));
        let bytes = Bytes::from(format!("{id}{event}\n\n"));
        all.push(bytes.clone());
        to.as_ref().map(|to| to.send(Some(bytes)));
    }

    /// The stream ends, with its answer or without. It is no reset: that would take back what the client has not read yet,
    /// and with it the event to come back to.
    pub(super) fn end(&self) {
        self.told.lock().1 = None;
    }

    pub(super) fn reset(&self) {
        self.told.lock().1.take().map(|to| to.send(None));
    }
}
