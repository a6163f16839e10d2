//! Finds the first observable difference between runs.
//!
//! For example, `naive-retry` and `verify-then-retry` behave alike under `lost-ack` until 00:31, when one retries and
//! the other sends a lookup.
//!
//! Each event is first reduced to an `ObservableEvent`, which leaves out ids, keys and deadlines. Two simulated runs
//! must then match exactly. If either run was recorded from real systems, the comparison is approximate.
//!
//! Such a run is [observed](crate::trace). That is unrelated to *observable*, which applies to events of any run.

mod approximate;

use super::{Delivery, Event, EventKind, Message, MessageId, Payload, Trace};
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, SimDuration, Time};

// These replace every message's id and delivery. Any fixed values would do.
const BLANK_ID: MessageId = MessageId::from_index(0);
const BLANK_DELIVERY: Delivery = Delivery::Lost;

/// The first difference between two runs.
///
/// If two simulated runs have the same events at that instant, but in another order, both events here are `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The first instant at which the runs differ.
    pub at: Time,
    /// The first event at that instant that only the first run has.
    pub one: Option<Event>,
    /// The first event at that instant that only the second run has.
    pub other: Option<Event>,
}

/// The first difference between two runs, if any.
///
/// Only observable behaviour counts. A message that will be lost makes a difference when it fails to arrive, and an
/// idempotency key when the service acts on it. Message ids are ignored.
pub fn divergence(one: &Trace, other: &Trace) -> Option<Divergence> {
    if one.observed().is_some() || other.observed().is_some() {
        return approximate::divergence(one, other);
    }
    let diverges_at = parts_at(one, other)?;

    // Cross out the events of that instant that both runs have.
    let args_ids = SharedArgsIds { first_run: one };
    let mut only_in_one = Vec::new();
    let mut only_in_other: Vec<_> = with_observables(other, other.events_at(diverges_at), args_ids).collect();
    for (event, form) in with_observables(one, one.events_at(diverges_at), args_ids) {
        if let Some(index) = only_in_other.iter().position(|(_, other_form)| *other_form == form) {
            only_in_other.remove(index);
        } else {
            only_in_one.push(*event);
        }
    }
    Some(Divergence {
        at: diverges_at,
        one: only_in_one.first().copied(),
        other: only_in_other.first().map(|(event, _)| **event),
    })
}

/// The earliest divergence between the first run and any other, with the index of that other run.
pub fn first_divergence<'a>(traces: impl IntoIterator<Item = &'a Trace>) -> Option<(usize, Divergence)> {
    let mut traces = traces.into_iter();
    let first = traces.next()?;
    // Runs that all match the first also match each other.
    let divergences = traces.zip(1..).filter_map(|(trace, index)| Some((index, divergence(first, trace)?)));
    divergences.min_by_key(|(_, divergence)| divergence.at)
}

/// The time at which two simulated runs part, that is, diverge.
pub fn parts_at(one: &Trace, other: &Trace) -> Option<Time> {
    // As a shortcut, skip the identical events at the start. That is valid only if equal ids mean equal arguments.
    let identical_prefix = one.events().iter().zip(other.events()).take_while(|(left, right)| left == right);
    let skipped = if all_args(one).eq(all_args(other)) { identical_prefix.count() } else { 0 };

    let args_ids = SharedArgsIds { first_run: one };
    first_difference(
        with_observables(one, &one.events()[skipped..], args_ids).map(|(event, form)| (event.at, form)),
        with_observables(other, &other.events()[skipped..], args_ids).map(|(event, form)| (event.at, form)),
    )
}

/// The time of the first difference between two time-ordered sequences.
pub(crate) fn first_difference<T: PartialEq>(
    mut one: impl Iterator<Item = (Time, T)>,
    mut other: impl Iterator<Item = (Time, T)>,
) -> Option<Time> {
    loop {
        match (one.next(), other.next()) {
            (None, None) => return None,
            (one, other) if one == other => {}
            // Take the earlier of the two times, or the only one if a sequence has ended.
            (one, other) => return one.into_iter().chain(other).map(|(at, _)| at).min(),
        }
    }
}

/// Gives equal arguments the same id in both runs.
///
/// A trace stores each set of arguments once, and its requests refer to that set by id. "March invoice" can have the
/// id 0 in one run and 1 in the other, so the requests of both runs are translated to the ids of the first.
#[derive(Clone, Copy)]
struct SharedArgsIds<'a> {
    first_run: &'a Trace,
}

impl SharedArgsIds<'_> {
    const NOT_IN_FIRST_RUN: ArgsId = ArgsId(u32::MAX);

    fn id_of(self, args: &Args) -> ArgsId {
        let mut ids = (0..self.first_run.args_known()).map(ArgsId);
        ids.find(|id| self.first_run.args(*id) == args).unwrap_or(Self::NOT_IN_FIRST_RUN)
    }
}

/// Pairs each of `events`, which belong to `trace`, with its observable form. Events without one are left out.
fn with_observables<'a>(
    trace: &'a Trace,
    events: &'a [Event],
    args_ids: SharedArgsIds<'_>,
) -> impl Iterator<Item = (&'a Event, ObservableEvent)> + use<'a> {
    let shared_ids: Vec<ArgsId> = all_args(trace).map(|args| args_ids.id_of(args)).collect();
    events.iter().filter_map(move |event| {
        let mut form = observable(event, |id| trace.message(id).payload)?;
        if let Some(Payload::Request { args, .. }) = form.payload_mut() {
            *args = shared_ids[args.index()];
        }
        Some((event, form))
    })
}

/// Every set of arguments in a run, in the order of their ids.
fn all_args(trace: &Trace) -> impl Iterator<Item = &Args> {
    (0..trace.args_known()).map(|id| trace.args(ArgsId(id)))
}

/// What can be seen of an event when it happens. Every other detail has a fixed value, so that `==` ignores it.
///
/// For example, two runs send a request at 00:00, and one of the requests will be lost. The two `Sent` events record
/// those different fates, but have the same observable form. The runs differ only at 00:02, when one request arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ObservableEvent {
    agent: AgentId,
    kind: EventKind,
    /// The contents of the message, if the event is an arrival. The event itself has only the message's id.
    arriving_payload: Option<Payload>,
}

impl ObservableEvent {
    /// The contents of the message that is sent or arrives.
    const fn payload_mut(&mut self) -> Option<&mut Payload> {
        match &mut self.kind {
            EventKind::Sent(message) => Some(&mut message.payload),
            _ => self.arriving_payload.as_mut(),
        }
    }
}

/// The observable form of an event, or `None` if it has no observable effect.
pub(crate) fn observable(event: &Event, payload_of: impl Fn(MessageId) -> Payload) -> Option<ObservableEvent> {
    let mut kind = event.what;
    let mut arriving_payload = None;
    match &mut kind {
        // Nobody can notice a copy of a request before it arrives. A notification never has an effect.
        EventKind::Sent(Message {
            payload: Payload::Request { copy_of: Some(_), .. } | Payload::Notice { .. },
            ..
        })
        | EventKind::Ended { .. } => return None,
        EventKind::Arrived(id) if matches!(payload_of(*id), Payload::Notice { .. }) => return None,

        EventKind::Sent(message) => {
            // Nobody can tell yet whether or when it will arrive.
            message.delivery = BLANK_DELIVERY;
            message.payload = without_key_and_message_ids(message.payload);
        }
        EventKind::Arrived(id) | EventKind::ArrivedToNobody(id) | EventKind::DroppedInOutage { message: id } => {
            arriving_payload = Some(without_key_and_message_ids(payload_of(*id)));
        }

        // A key only becomes observable when the service acts on it, and a deadline when it passes.
        EventKind::AttemptStarted { key, times_out_at, .. } => {
            *key = None;
            *times_out_at = None;
        }
        EventKind::Committed { key, .. } => *key = None,
        EventKind::ServiceCrashed { key_recorded, .. } => *key_recorded = false,
        EventKind::HarnessResumed { key_kept, .. } => *key_kept = false,
        // The client cannot see how stale a read is.
        EventKind::Read { lag, .. } => *lag = SimDuration::ZERO,
        _ => {}
    }

    if let Some(id) = kind.message_mut() {
        *id = BLANK_ID;
    }
    Some(ObservableEvent { agent: event.agent, kind, arriving_payload })
}

fn without_key_and_message_ids(mut payload: Payload) -> Payload {
    match &mut payload {
        Payload::Request { copy_of, key, .. } => (*copy_of, *key) = (None, None),
        Payload::Response { to, .. } | Payload::LookupResult { to, .. } | Payload::LookupFailed { to } => {
            *to = BLANK_ID;
        }
        Payload::Lookup { .. } | Payload::Notice { .. } => {}
    }
    payload
}
