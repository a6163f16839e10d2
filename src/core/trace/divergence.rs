//! Where two runs part: the first instant at which not the same happens in both.

use super::event::{ledger_event, service_event};
use super::{Answer, Delivery, Event, Message, MessageId, Payload, Trace, What};
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Span, Time};

/// Where two runs part, and what then happens in each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The first instant at which something happens in one run and not in the other.
    pub at: Time,
    /// What happens then in the one and not in the other, if anything does.
    pub one: Option<Event>,
    pub other: Option<Event>,
}

/// Where two runs part; none where all is alike to the end.
///
/// What happens counts, not what will: a message that will be lost or copied leaves as any other does, so two
/// runs part when it arrives in one of them. Nor do they part because of the key that a request
/// carries, but when the service acts on it; nor because messages have other numbers.
pub fn divergence(one: &Trace, other: &Trace) -> Option<Divergence> {
    if one.observed().or(other.observed()).is_some() {
        return from_what_was_seen(one, other);
    }
    let at = parts_at(one, other)?;
    let [mut own, mut theirs] = [one, other].map(|trace| all_seen(trace, trace.happening(at), one).collect::<Vec<_>>());
    own.retain(|(_, seen)| {
        let both = theirs.iter().position(|(_, other)| other == seen);
        both.map(|place| theirs.remove(place)).is_none()
    });
    let [one, other] = [own, theirs].map(|left| left.first().map(|(event, _)| **event));
    Some(Divergence { at, one, other })
}

/// When two simulated runs part.
pub fn parts_at(one: &Trace, other: &Trace) -> Option<Time> {
    let args = |trace: &Trace| (0..trace.args_known()).map(|n| trace.args(ArgsId(n)).clone()).collect::<Vec<_>>();
    // What is the same to the last number need not be looked at any closer.
    let both = one.events().iter().zip(other.events()).take_while(|(one, other)| one == other);
    let same = if args(one) == args(other) { both.count() } else { 0 };
    let [own, theirs] = [one, other].map(|trace| all_seen(trace, &trace.events()[same..], one));
    first_difference(own.map(|(event, seen)| (event.at, seen)), theirs.map(|(event, seen)| (event.at, seen)))
}

/// When two runs part, of each of which it is told in order what happens when.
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

/// What can be seen of some events of a run. Arguments have the number of the first that are the same in run `one`.
fn all_seen<'a>(
    trace: &'a Trace,
    events: &'a [Event],
    one: &Trace,
) -> impl Iterator<Item = (&'a Event, Seen)> + use<'a> {
    let number = |args: &Args| (0..one.args_known()).map(ArgsId).find(|own| one.args(*own) == args);
    let numbers: Vec<Option<ArgsId>> = (0..trace.args_known()).map(|n| number(trace.args(ArgsId(n)))).collect();
    events.iter().filter_map(move |event| {
        let (agent, mut what, mut carried) = seen(event, |id| trace.message(id).payload)?;
        let sent = if let What::Sent(message) = &mut what { Some(&mut message.payload) } else { None };
        for payload in sent.into_iter().chain(&mut carried) {
            if let Payload::Request { args, .. } = payload {
                *args = numbers[args.index()].unwrap_or(ArgsId(u32::MAX));
            }
        }
        Some((event, (agent, what, carried)))
    })
}

/// The same where a run is of real programs. Those take a little longer for everything, each time another, and that adds up:
/// what counts is how long after the one before a thing happens.
fn from_what_was_seen(one: &Trace, other: &Trace) -> Option<Divergence> {
    // Of what was not seen nobody can say that it was another.
    let ledger_known = one.knows_ledger() && other.knows_ledger();
    let report_known = !one.misses_report() && !other.misses_report();
    let [mut own, mut theirs] = [one, other].map(|trace| {
        let told = move |event: &Event| {
            let (agent, what, carried) = as_told(seen(event, |id| trace.message(id).payload)?)?;
            let is_known = match (what, carried) {
                (ledger_event!() | service_event!(), _)
                | (What::Arrived(_), Some(Payload::Request { .. } | Payload::Lookup { .. })) => ledger_known,
                (What::Reported(_), _) => report_known,
                _ => true,
            };
            is_known.then_some((*event, (agent, what, carried)))
        };
        trace.events().iter().filter_map(told)
    });
    let mut last = [Time::ZERO; 2];
    loop {
        let next = [own.next(), theirs.next()];
        let at = next.iter().flatten().map(|(event, _)| event.at).min()?;
        if let [Some((one, what)), Some((other, same))] = &next
            && what == same
            && is_near(one.at.since(last[0]), other.at.since(last[1]))
        {
            last = [one.at, other.at];
            continue;
        }
        let then = |event: &Event| is_near(event.at.since(at), Span::ZERO);
        let [one, other] = next.map(|next| next.map(|(event, _)| event).filter(then));
        return Some(Divergence { at, one, other });
    }
}

/// Whether a program that waits for the one may take the other. A quarter of a second is what it needs to start or to end; of
/// a long wait, a twentieth is what an import rounds away.
const fn is_near(one: Span, other: Span) -> bool {
    let one = one.as_ms();
    let other = other.as_ms();
    one.abs_diff(other) <= 250 + (one + other) / 40
}

/// What of an event is known from outside: not what is still to come, nor what exactly a real client asks for and is told. An
/// answer counts when it arrives: that one left which was lost, few write down.
const fn as_told((agent, mut what, mut carried): Seen) -> Option<Seen> {
    match &mut what {
        What::Sent(Message {
            payload: Payload::Response { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. },
            ..
        })
        | What::Paused { .. }
        | What::Resending { .. }
        | What::Began { .. }
        | What::Held { .. } => return None,
        What::HarnessCrashed { until } => *until = Time::ZERO,
        What::Committed { nth, earlier, .. } => (*nth, *earlier) = (None, false),
        What::Sent(message) => {
            message.sent_at = Time::ZERO;
            if let Payload::Request { args, .. } = &mut message.payload {
                *args = ArgsId(0);
            }
        }
        _ => {}
    }
    match &mut carried {
        Some(Payload::Request { args, .. }) => *args = ArgsId(0),
        Some(Payload::Response { answer: Answer::Success { charge, replayed }, .. }) => {
            (*charge, *replayed) = (None, false);
        }
        _ => {}
    }
    Some((agent, what, carried))
}

/// Where any two of several runs part first: the first of them and the one of that place, counted from 0.
pub fn first_divergence<'a>(traces: impl IntoIterator<Item = &'a Trace>) -> Option<(usize, Divergence)> {
    let mut traces = traces.into_iter();
    let first = traces.next()?;
    // As long as all are like the first, no two differ.
    let parted = traces.zip(1..).filter_map(|(trace, place)| Some((place, divergence(first, trace)?)));
    parted.min_by_key(|(_, divergence)| divergence.at)
}

/// Whose event it is, what happens, and what arrives.
pub(crate) type Seen = (AgentId, What, Option<Payload>);

/// What happens in an event, without what nobody can see yet and without the numbers of messages, of which `payload` tells
/// what they are. None where nothing happens that could be seen.
pub(crate) fn seen(event: &Event, payload: impl Fn(MessageId) -> Payload) -> Option<Seen> {
    let mut what = event.what;
    let carried = match &mut what {
        What::Sent(Message { payload: Payload::Request { copy_of: Some(_), .. } | Payload::Notice { .. }, .. })
        | What::Ended { .. } => return None,
        // What is only told along the way changes nothing.
        What::Arrived(id) if matches!(payload(*id), Payload::Notice { .. }) => return None,
        What::Sent(message) => {
            message.delivery = Delivery::Lost;
            message.payload = plain_payload(message.payload);
            None
        }
        // When its timer runs out is seen then.
        What::AttemptStarted { key, times_out_at, .. } => {
            (*key, *times_out_at) = (None, None);
            None
        }
        What::Committed { key, .. } => {
            *key = None;
            None
        }
        // Whoever still knows a key acts on it later, if at all.
        What::ServiceCrashed { key_recorded: key_kept, .. } | What::HarnessResumed { key_kept, .. } => {
            *key_kept = false;
            None
        }
        // How old what it saw is, nobody is told.
        What::Read { lag, .. } => {
            *lag = Span::ZERO;
            None
        }
        What::Arrived(id) | What::ArrivedToNobody(id) | What::Unheard { message: id } => {
            Some(plain_payload(payload(*id)))
        }
        _ => None,
    };
    if let Some(id) = what.message_mut() {
        *id = ANY;
    }
    Some((event.agent, what, carried))
}

/// In place of the number of a message.
const ANY: MessageId = MessageId::from_index(0);

fn plain_payload(mut payload: Payload) -> Payload {
    match &mut payload {
        Payload::Request { copy_of, key, .. } => (*copy_of, *key) = (None, None),
        Payload::Response { to, .. } | Payload::Finding { to, .. } | Payload::LookupFailed { to } => *to = ANY,
        Payload::Lookup { .. } | Payload::Notice { .. } => {}
    }
    payload
}
