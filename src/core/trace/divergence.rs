//! Finds the first observable difference between runs.
//!
//! For example, `naive-retry` and `verify-then-retry` behave alike under `lost-ack` until 00:31, when one retries and
//! the other sends a lookup. Events are *normalised* before they are compared, which blanks ids, keys and deadlines.

use super::event::{ledger_event, service_event};
use super::{Delivery, Event, EventKind, Message, MessageId, Payload, Response, Trace};
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, SimDuration, Time};

/// The first difference between two runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The first instant at which something happens in one run and not in the other.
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
    if one.observed().or(other.observed()).is_some() {
        return observed_divergence(one, other);
    }
    let at = parts_at(one, other)?;

    // Cross out the events of that instant that both runs have.
    let mut only_in_one = Vec::new();
    let mut only_in_other: Vec<_> = normalise_all(other, other.events_at(at), one).collect();
    for (event, own) in normalise_all(one, one.events_at(at), one) {
        if let Some(index) = only_in_other.iter().position(|(_, theirs)| *theirs == own) {
            only_in_other.remove(index);
        } else {
            only_in_one.push(*event);
        }
    }
    Some(Divergence { at, one: only_in_one.first().copied(), other: only_in_other.first().map(|(event, _)| **event) })
}

/// The time at which two simulated runs diverge.
pub fn parts_at(one: &Trace, other: &Trace) -> Option<Time> {
    let args = |trace: &Trace| (0..trace.args_known()).map(|n| trace.args(ArgsId(n)).clone()).collect::<Vec<_>>();

    // Skip the identical prefix without normalising it. That works only if both runs number their arguments alike.
    let prefix = one.events().iter().zip(other.events()).take_while(|(own, theirs)| own == theirs);
    let skipped = if args(one) == args(other) { prefix.count() } else { 0 };

    let own = normalise_all(one, &one.events()[skipped..], one);
    let theirs = normalise_all(other, &other.events()[skipped..], one);
    first_difference(
        own.map(|(event, observable)| (event.at, observable)),
        theirs.map(|(event, observable)| (event.at, observable)),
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
            (one, other) => return one.into_iter().chain(other).map(|(at, _)| at).min(),
        }
    }
}

/// Normalises `events` for comparison. Two runs can give the same arguments different ids, so each id becomes the one
/// that run `one` uses, or `u32::MAX` if that run lacks those arguments.
fn normalise_all<'a>(
    trace: &'a Trace,
    events: &'a [Event],
    one: &Trace,
) -> impl Iterator<Item = (&'a Event, Observable)> + use<'a> {
    let number = |args: &Args| (0..one.args_known()).map(ArgsId).find(|own| one.args(*own) == args);
    let numbers: Vec<Option<ArgsId>> = (0..trace.args_known()).map(|n| number(trace.args(ArgsId(n)))).collect();

    events.iter().filter_map(move |event| {
        let (agent, mut what, mut carried) = observable(event, |id| trace.message(id).payload)?;
        let sent = if let EventKind::Sent(message) = &mut what { Some(&mut message.payload) } else { None };
        for payload in sent.into_iter().chain(&mut carried) {
            if let Payload::Request { args, .. } = payload {
                *args = numbers[args.index()].unwrap_or(ArgsId(u32::MAX));
            }
        }
        Some((event, (agent, what, carried)))
    })
}

/// [`divergence`] for observed runs. Real timing errors accumulate, so this compares the intervals between events.
fn observed_divergence(one: &Trace, other: &Trace) -> Option<Divergence> {
    let mut own_events = comparable_events(one, other);
    let mut their_events = comparable_events(other, one);
    let mut own_previous = Time::ZERO;
    let mut their_previous = Time::ZERO;
    loop {
        let next = [own_events.next(), their_events.next()];
        if let [Some((own, own_form)), Some((theirs, their_form))] = &next
            && own_form == their_form
            && is_near(own.at.since(own_previous), theirs.at.since(their_previous))
        {
            own_previous = own.at;
            their_previous = theirs.at;
            continue;
        }

        // Unless both runs have ended, they diverge at the earlier of the two events.
        let [own, theirs] = next.map(|pair| pair.map(|(event, _)| event));
        let at = own.iter().chain(&theirs).map(|event| event.at).min()?;
        let is_simultaneous = |event: &Event| is_near(event.at.since(at), SimDuration::ZERO);
        return Some(Divergence { at, one: own.filter(is_simultaneous), other: theirs.filter(is_simultaneous) });
    }
}

/// The events of `trace` whose kind was observed in both runs, each with its normalised form.
fn comparable_events(trace: &Trace, other: &Trace) -> impl Iterator<Item = (Event, Observable)> {
    let ledger_known = trace.knows_ledger() && other.knows_ledger();
    let report_known = !trace.misses_report() && !other.misses_report();

    trace.events().iter().filter_map(move |event| {
        let (agent, what, carried) = as_logged(observable(event, |id| trace.message(id).payload)?)?;
        let is_known = match (what, carried) {
            (ledger_event!() | service_event!(), _)
            | (EventKind::Arrived(_), Some(Payload::Request { .. } | Payload::Lookup { .. })) => ledger_known,
            (EventKind::Reported(_), _) => report_known,
            _ => true,
        };
        if is_known { Some((*event, (agent, what, carried))) } else { None }
    })
}

/// Whether two intervals match, allowing 250 ms for process start-up and 5 % for the importer's rounding.
const fn is_near(one: SimDuration, other: SimDuration) -> bool {
    let one = one.as_ms();
    let other = other.as_ms();
    // A fortieth of the sum is 5 % of the mean.
    one.abs_diff(other) <= 250 + (one + other) / 40
}

/// Reduces an event to what real logs reliably show: no deadlines, arguments or response details. Responses only count
/// on arrival, because few systems log a response that was lost.
const fn as_logged((agent, mut what, mut carried): Observable) -> Option<Observable> {
    match &mut what {
        EventKind::Sent(Message {
            payload: Payload::Response { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. },
            ..
        })
        | EventKind::Paused { .. }
        | EventKind::Resending { .. }
        | EventKind::Began { .. }
        | EventKind::Held { .. } => return None,
        EventKind::HarnessCrashed { until } => *until = Time::ZERO,
        EventKind::Committed { nth, earlier, .. } => (*nth, *earlier) = (None, false),
        EventKind::Sent(message) => {
            message.sent_at = Time::ZERO;
            if let Payload::Request { args, .. } = &mut message.payload {
                *args = ArgsId(0);
            }
        }
        _ => {}
    }
    match &mut carried {
        Some(Payload::Request { args, .. }) => *args = ArgsId(0),
        Some(Payload::Response { answer: Response::Success { charge, replayed }, .. }) => {
            (*charge, *replayed) = (None, false);
        }
        _ => {}
    }
    Some((agent, what, carried))
}

/// The earliest divergence between the first run and any other, with the index of that other run.
pub fn first_divergence<'a>(traces: impl IntoIterator<Item = &'a Trace>) -> Option<(usize, Divergence)> {
    let mut traces = traces.into_iter();
    let first = traces.next()?;
    // Runs that all match the first also match each other.
    let parted = traces.zip(1..).filter_map(|(trace, place)| Some((place, divergence(first, trace)?)));
    parted.min_by_key(|(_, divergence)| divergence.at)
}

/// A normalised event: its agent, its kind, and the payload that arrives.
pub(crate) type Observable = (AgentId, EventKind, Option<Payload>);

/// Removes message ids and anything that is not observable yet. `payload` resolves a message id. Returns `None` for an
/// event with no observable effect.
pub(crate) fn observable(event: &Event, payload: impl Fn(MessageId) -> Payload) -> Option<Observable> {
    let mut what = event.what;
    // A copy of a request is left out when it is sent, because nobody can notice it before it arrives.
    let carried = match &mut what {
        EventKind::Sent(Message {
            payload: Payload::Request { copy_of: Some(_), .. } | Payload::Notice { .. },
            ..
        })
        | EventKind::Ended { .. } => return None,
        // Notifications have no effect.
        EventKind::Arrived(id) if matches!(payload(*id), Payload::Notice { .. }) => return None,
        EventKind::Sent(message) => {
            // Nobody can tell yet whether or when it will arrive, so every message gets the same delivery.
            message.delivery = Delivery::Lost;
            message.payload = blanked_payload(message.payload);
            None
        }
        // The deadline only becomes observable when it passes.
        EventKind::AttemptStarted { key, times_out_at, .. } => {
            (*key, *times_out_at) = (None, None);
            None
        }
        EventKind::Committed { key, .. } => {
            *key = None;
            None
        }
        // A surviving key only becomes observable when it is used.
        EventKind::ServiceCrashed { key_recorded: key_kept, .. } | EventKind::HarnessResumed { key_kept, .. } => {
            *key_kept = false;
            None
        }
        // The client cannot see how stale a read is.
        EventKind::Read { lag, .. } => {
            *lag = SimDuration::ZERO;
            None
        }
        EventKind::Arrived(id) | EventKind::ArrivedToNobody(id) | EventKind::Unheard { message: id } => {
            Some(blanked_payload(payload(*id)))
        }
        _ => None,
    };
    if let Some(id) = what.message_mut() {
        *id = ANY;
    }
    Some((event.agent, what, carried))
}

/// Replaces every message id.
const ANY: MessageId = MessageId::from_index(0);

fn blanked_payload(mut payload: Payload) -> Payload {
    match &mut payload {
        Payload::Request { copy_of, key, .. } => (*copy_of, *key) = (None, None),
        Payload::Response { to, .. } | Payload::Finding { to, .. } | Payload::LookupFailed { to } => *to = ANY,
        Payload::Lookup { .. } | Payload::Notice { .. } => {}
    }
    payload
}
