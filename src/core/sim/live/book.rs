//! What is written down of a live run: the trace, as far as it is kept, and the ledger, which counts on.

use crate::model::task::Args;
use crate::model::{TaskId, Time};
use crate::trace::{ChargeId, Delivery, Event, Key, Payload, Recorder, Tally, Trace, What};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    pub charge: ChargeId,
    pub at: Time,
    pub call: u32,
    pub key: Option<Key>,
    /// What it was made for: a place in [`Live::charged_each`](super::Live::charged_each).
    pub task: TaskId,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Charge {
    pub id: ChargeId,
    pub args: Args,
    /// The key that the request carried, safe to show.
    pub key: Option<String>,
    pub at: Time,
}

/// How many events beyond those that are kept are taken down all the same, where they are reports or the end.
const LAST_WORDS: usize = 100;

#[derive(Debug)]
pub(super) struct Book {
    pub(super) trace: Trace,
    pub(super) charges: Vec<Entry>,
    /// How many charges each task has that has any.
    pub(super) charged: Vec<u32>,
    /// The task that the present step is for.
    pub(super) task: TaskId,
    /// Whether that charge had been made unseen.
    pub(super) earlier: bool,
    /// What it comes to, whatever the trace keeps.
    pub(super) tally: Tally,
    /// How many events the trace does not keep.
    pub(super) let_go: u64,
    /// The call that the present step is about.
    pub(super) call: u32,
    /// Whether something came to nothing in the present step, and the answer where that was one.
    pub(super) lost: bool,
    pub(super) lost_answer: Option<Payload>,
    /// The first charge that the client is told of that looked last, and whether it is told of more.
    pub(super) told: Option<(Option<ChargeId>, bool)>,
    kept: usize,
}

impl Book {
    pub(super) fn new(trace: Trace, kept: usize) -> Self {
        Self {
            trace,
            charges: Vec::new(),
            charged: Vec::new(),
            task: TaskId::default(),
            earlier: false,
            tally: Tally::default(),
            let_go: 0,
            call: 0,
            lost: false,
            lost_answer: None,
            told: None,
            kept,
        }
    }
}

impl Recorder for Book {
    fn record(&mut self, mut event: Event) {
        if self.trace.has_ended() {
            // Whoever still waits may hang up now: that is no part of the run any more.
            return;
        }
        let mut room = self.kept;
        match &mut event.what {
            What::Committed { charge, key, task, nth, earlier, .. } => {
                *task = self.task;
                *earlier = self.earlier;
                self.charged.resize(self.charged.len().max(task.index() + 1), 0);
                let charged = &mut self.charged[task.index()];
                *charged += 1;
                *nth = Some(*charged);
                self.charges.push(Entry { charge: *charge, at: event.at, call: self.call, key: *key, task: *task });
            }
            What::Read { found, .. } => {
                *found = self.told.map_or(*found, |(first, _)| first);
            }
            What::Sent(message) => {
                if let (Payload::Finding { found, more, .. }, Some(told)) = (&mut message.payload, self.told) {
                    (*found, *more) = told;
                }
                let comes_alone = !matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
                self.lost |= message.delivery == Delivery::Lost && comes_alone;
                if let (Payload::Response { .. }, Delivery::Lost) = (message.payload, message.delivery) {
                    self.lost_answer = Some(message.payload);
                }
            }
            What::ServiceCrashed { .. } | What::Unheard { .. } | What::Held { until: None, .. } => self.lost = true,
            What::Reported(_) | What::Ended { .. } => room += LAST_WORDS,
            _ => {}
        }
        self.tally.record(event);
        // Once one event is let go, nothing that came of it is drawn either.
        if self.trace.recorded() >= room {
            self.let_go += 1;
        } else {
            self.trace.record(event);
        }
    }
}
