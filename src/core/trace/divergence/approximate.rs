//! Compares two runs of which at least one was observed on real systems.
//!
//! Logs are incomplete, so only the events and details that both runs can show are compared. Real timing errors
//! accumulate, so each event is timed from the previous one. For example, a timeout after 30.2 s matches a simulated
//! timeout after 30 s, even on the tenth attempt, when the two runs are 2 s apart.

use super::{Divergence, ObservableEvent, observable};
use crate::model::{ArgsId, SimDuration, Time};
use crate::trace::event::{any_event, ledger_event, service_event};
use crate::trace::{Event, EventKind, Payload, Response, Trace};

/// The tolerance for the time that a real process takes to start.
const START_UP_MS: u64 = 250;

pub(super) fn divergence(left: &Trace, right: &Trace) -> Option<Divergence> {
    let mut left_events = comparable_events(left, right);
    let mut right_events = comparable_events(right, left);
    let mut left_previous_at = Time::ZERO;
    let mut right_previous_at = Time::ZERO;
    loop {
        let left_next = left_events.next();
        let right_next = right_events.next();
        if let Some((left_event, left_details)) = left_next
            && let Some((right_event, right_details)) = right_next
            && left_details == right_details
            && is_near(left_event.at.since(left_previous_at), right_event.at.since(right_previous_at))
        {
            left_previous_at = left_event.at;
            right_previous_at = right_event.at;
        } else {
            return divergence_at_earlier(left_next.map(|(event, _)| event), right_next.map(|(event, _)| event));
        }
    }
}

/// The divergence at the earlier of two events that do not match. `None` if neither run has an event left.
/// The later event is left out, unless both are nearly simultaneous.
fn divergence_at_earlier(left: Option<Event>, right: Option<Event>) -> Option<Divergence> {
    let at = left.iter().chain(&right).map(|event| event.at).min()?;
    let is_simultaneous = |event: &Event| is_near(event.at.since(at), SimDuration::ZERO);
    Some(Divergence { at, one: left.filter(is_simultaneous), other: right.filter(is_simultaneous) })
}

/// The events of `trace` whose kind was observed in both runs, each with the details to compare.
fn comparable_events(trace: &Trace, other: &Trace) -> impl Iterator<Item = (Event, ObservableEvent)> {
    let both_show_service = trace.knows_ledger() && other.knows_ledger();
    let both_show_report = !trace.misses_report() && !other.misses_report();

    trace.events().iter().filter_map(move |event| {
        let all_details = observable(event, |id| trace.message(id).payload)?;
        let details = without_unlogged_details(all_details)?;
        let is_comparable = match (details.kind, details.arriving_payload) {
            (ledger_event!() | service_event!(), _)
            | (EventKind::Arrived(_), Some(Payload::Request { .. } | Payload::Lookup { .. })) => both_show_service,
            (EventKind::Reported(_), _) => both_show_report,
            _ => true,
        };
        is_comparable.then_some((*event, details))
    })
}

/// Blanks what real logs do not show reliably: scheduled times, arguments and the details of a commit or a success.
/// `None` if they do not reliably show the event at all.
const fn without_unlogged_details(mut details: ObservableEvent) -> Option<ObservableEvent> {
    match &mut details.kind {
        // The client's backoff, and the service beginning or holding a request.
        any_event!(Paused | Resending | Began | Held) => return None,
        // A response only counts on arrival, because few systems log a response that was lost.
        EventKind::Sent(message) if message.answers().is_some() => return None,
        EventKind::Sent(message) => message.sent_at = Time::ZERO,
        EventKind::HarnessCrashed { until } => *until = Time::ZERO,
        EventKind::Committed { nth, earlier, .. } => {
            *nth = None;
            *earlier = false;
        }
        _ => {}
    }
    match details.payload_mut() {
        Some(Payload::Request { args, .. }) => *args = ArgsId(0),
        Some(Payload::Response { answer: Response::Success { charge, replayed }, .. }) => {
            *charge = None;
            *replayed = false;
        }
        _ => {}
    }
    Some(details)
}

/// Whether two intervals match. Besides the start-up time, they may differ by 5 %, because `import` rounds times.
const fn is_near(left: SimDuration, right: SimDuration) -> bool {
    let mean_ms = u64::midpoint(left.as_ms(), right.as_ms());
    let five_percent_ms = mean_ms / 20;
    left.as_ms().abs_diff(right.as_ms()) <= START_UP_MS + five_percent_ms
}
