//! Why a run went as it did, in at most four causes. The Why screen and the run's closing sentences show them.
//!
//! An explanation uses only the events up to its snapshot, so it never reveals the future.
//!
//! For example: response 1 was lost, so the agent timed out; it retried; and without a key, the service could not spot
//! the repeat. A `Charge` is any effect in the ledger, and one with `nth > 1` is a duplicate.

pub(super) mod initiator;
mod key;
mod lookup;
mod outcome;
mod person;
mod repeats;
mod retry;
mod wait;

use retry::Repeat;
use retryscope_core::internal::steps::HarnessStep;
use retryscope_core::model::text::capital;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{ChargeId, Event, EventKind, Message, MessageId, Payload, Snapshot, Trace};

use crate::runs::clock::events_until;

const CAUSES_MAX: usize = 4;

#[derive(Debug)]
pub(crate) struct Explanation {
    /// The cause that says most about this run, as a sentence that can stand alone.
    pub(crate) headline: String,
    /// The sentence that completes the headline. It may be empty.
    pub(crate) detail: String,
    /// In time order.
    pub(crate) causes: Vec<Cause>,
}

#[derive(Clone, Debug)]
pub(crate) struct Cause {
    pub(crate) at: Time,
    pub(crate) place: Place,
    pub(crate) sentence: String,
}

/// Where a cause can be seen on the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    Arrow(MessageId),
    /// The agent's entry for an event.
    Agent(Event),
    /// The entry for a step of the harness.
    Step(HarnessStep),
    /// The agent's entry from which a request leaves.
    Sender(MessageId),
    /// The last thing that the service did with a request or a lookup.
    Service(MessageId),
    Duplicate(ChargeId),
}

/// A run, as far as it is known.
#[derive(Clone, Copy)]
pub(crate) struct History<'a> {
    pub(crate) trace: &'a Trace,
    /// The run's state at the time on the clock.
    pub(crate) world: &'a Snapshot<'a>,
}

impl<'a> History<'a> {
    /// Explains the latest duplicate under a headline for all of them, or else the outcome.
    pub(crate) fn explain(self) -> Explanation {
        let Some(duplicate) = self.world.ledger.iter().rfind(|charge| charge.nth > 1) else {
            return self.explain_outcome();
        };
        let latest = self.explain_duplicate(duplicate);
        Explanation { headline: self.headline_of_repeats(duplicate).unwrap_or(latest.headline), ..latest }
    }

    /// Why the task was sent again, and why the service did not recognise the repeat.
    pub(crate) fn explain_duplicate(self, duplicate: &Charge) -> Explanation {
        let Some(original) = self.original_of(duplicate) else {
            return Explanation::of(format!("{} repeats an earlier entry.", self.trace.effect_id(duplicate.id)));
        };
        // With three or more effects, these can differ: `original` is chosen by its key, and `repeated` by who sent it.
        let repeated = self.effect_repeated_by(duplicate).unwrap_or(original);
        let Repeat { reason, mut causes } = self.explain_repeat(repeated, duplicate);
        let has_same_key = duplicate.key.is_some() && original.key == duplicate.key;
        let unrecognised = self.why_unrecognised(if has_same_key { original } else { repeated }, duplicate);

        let detail = unrecognised.sentence.clone();
        causes.truncate(CAUSES_MAX - 1);
        causes.push(unrecognised);
        Explanation { headline: sentence(&reason.clause), detail, causes }
    }

    /// The earlier effect of its task that best explains a duplicate.
    fn effect_repeated_by(self, duplicate: &Charge) -> Option<&'a Charge> {
        let earlier = self.world.ledger[..duplicate.id.index()].iter();
        self.repeated_by(duplicate, earlier.filter(|other| other.task == duplicate.task))
    }

    /// The charge that a duplicate repeats: the latest of its task with the same key, or else the latest.
    pub(crate) fn original_of(self, duplicate: &Charge) -> Option<&'a Charge> {
        let earlier = self.world.ledger[..duplicate.id.index()].iter().rev();
        let mut of_task = earlier.filter(|other| other.task == duplicate.task);
        let with_same_key = duplicate.key.and_then(|key| of_task.clone().find(|other| other.key == Some(key)));
        with_same_key.or_else(|| of_task.next())
    }

    /// The effect that best explains why this one's request exists: the last of `others` that came from the same
    /// request, or else from the same agent, or else from anyone.
    fn repeated_by<'c>(self, effect: &Charge, others: impl Iterator<Item = &'c Charge>) -> Option<&'c Charge> {
        let sent = |charge: &Charge| charge.request.map(|id| self.as_sent(id).id);
        others.max_by_key(|other| (sent(other).is_some() && sent(other) == sent(effect), other.agent == effect.agent))
    }

    /// The request that the agent sent, of which this may be a copy.
    fn as_sent(self, id: MessageId) -> &'a Message {
        match self.trace.message(id).payload {
            Payload::Request { copy_of: Some(original), .. } => self.trace.message(original),
            _ => self.trace.message(id),
        }
    }

    /// The arrival time alone does not tell. A message that is due after the run's horizon, the time limit for late
    /// messages, stays in flight even if the clock passes its arrival time.
    fn has_arrived(self, message: &Message) -> bool {
        let is_in_flight = self.world.wire.binary_search_by_key(&message.id, |sent| sent.message.id).is_ok();
        message.arrives_at().is_some_and(|at| at <= self.world.at) && !is_in_flight
    }

    /// Whether the service was down when a message reached it.
    fn met_outage(self, id: MessageId) -> bool {
        let arrival = self.trace.message(id).arrives_at().filter(|at| *at <= self.world.at);
        arrival.is_some_and(|at| self.trace.scenario().fault.plan.outage(at).is_some())
    }

    /// The known events of a message's agent, after it was sent.
    fn events_after(self, message: &'a Message) -> impl Iterator<Item = &'a Event> {
        let is_at_start = message.sent_at == Time::ZERO;
        let first = if is_at_start { 0 } else { events_until(self.trace, message.sent_at.back(SimDuration::ms(1))) };
        let known = (first..).map_while(move |index| self.trace.event(index));
        known
            .take_while(move |event| event.at <= self.world.at)
            .skip_while(move |event| !matches!(event.what, EventKind::Sent(sent) if sent.id == message.id))
            .skip(1)
            .filter(move |event| event.agent == message.agent)
    }
}

impl Explanation {
    /// An explanation without causes.
    pub(crate) const fn of(headline: String) -> Self {
        Self { headline, detail: String::new(), causes: Vec::new() }
    }
}

impl Cause {
    fn new(at: Time, place: Place, clause: &str) -> Self {
        Self { at, place, sentence: sentence(clause) }
    }

    fn of_agent(event: &Event, clause: &str) -> Self {
        Self::new(event.at, Place::Agent(*event), clause)
    }

    fn of_sender(request: &Message, clause: &str) -> Self {
        Self::new(request.sent_at, Place::Sender(request.id), clause)
    }
}

/// Turns a clause into a sentence. The clause must not start with the user's own text, which would get a capital.
fn sentence(clause: &str) -> String {
    format!("{}.", capital(clause))
}
