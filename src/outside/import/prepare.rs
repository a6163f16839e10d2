//! Prepares a counted task for display: merges redirects, aligns clocks, separates resends, and notes what is unknown.

use super::format::Format;
use super::input::time::MILLISECOND_NS;
use super::run;
use super::task::{Call, Delivery, End, Evidence, Found, Key, Outcome, Task};
use crate::evidence::Source;
use crate::model::SimDuration;
use crate::model::number::counted;

/// A redirect that is followed within this time is not a retry.
const REDIRECT_WINDOW_NS: u64 = 500 * MILLISECOND_NS;

pub(super) fn for_display(task: &mut Task) {
    if task.format == Format::Record {
        return;
    }
    merge_redirects(task);
    align_clocks(task);
    separate_resends(task);
    note_effects(task);
    note_gaps(task);
}

fn merge_redirects(task: &mut Task) {
    let is_redirect = |status| matches!(status, Some(301 | 302 | 307 | 308));
    let mut followed = 0;
    // One client span may cover the whole chain.
    for call in &mut task.calls {
        let last = call.deliveries.pop();
        followed += call.deliveries.extract_if(.., |hop| is_redirect(hop.status) && hop.effects.is_empty()).count();
        call.deliveries.extend(last);
    }
    task.calls.dedup_by(|next, call| {
        let is_immediate = |at| next.has_client && (at..at + REDIRECT_WINDOW_NS).contains(&next.sent_at);
        let is_followed =
            is_redirect(call.status()) && call.effects() == 0 && call.ended_at().is_some_and(is_immediate);
        if is_followed {
            *call = Call { sent_at: call.sent_at, link: call.link, line: call.line, ..std::mem::take(next) };
            followed += 1;
        }
        is_followed
    });
    if followed > 0 {
        task.note(format!("The client followed {}. A redirect is not a retry.", counted(followed, "redirect")));
    }
}

/// Shifts the service's times if a request would otherwise arrive before it was sent.
fn align_clocks(task: &mut Task) {
    let difference = |later: u64, earlier: u64| i128::from(later) - i128::from(earlier);
    let calls = || task.calls.iter().filter(|call| call.has_client);
    let least_shift = calls()
        .flat_map(|call| call.deliveries.iter().map(|delivery| difference(call.sent_at, delivery.arrived_at)))
        .max();
    let greatest_shift = calls()
        .filter(|call| call.deliveries.len() == 1)
        .filter_map(|call| {
            let received = run::received_response(call)?;
            Some(difference(received.at, call.deliveries[received.delivery?].responded_at?))
        })
        .min();
    let Some(least_shift) = least_shift else { return };
    let shift = match greatest_shift {
        _ if least_shift <= 0 && greatest_shift.is_none_or(|greatest| greatest >= 0) => return,
        // Assume the same latency in both directions.
        Some(greatest) if greatest >= least_shift => i128::midpoint(least_shift, greatest),
        _ => least_shift,
    };
    let shifted = |time: u64| u64::try_from(i128::from(time) + shift).unwrap_or_default();
    for delivery in task.deliveries_mut() {
        delivery.arrived_at = shifted(delivery.arrived_at);
        delivery.responded_at = delivery.responded_at.map(shifted);
        delivery.effects.iter_mut().for_each(|at| *at = shifted(*at));
    }
    let readable = |ns: i128| {
        SimDuration::ms(u64::try_from(ns.unsigned_abs().div_ceil(MILLISECOND_NS.into())).unwrap_or(u64::MAX)).human()
    };
    let direction = if shift > 0 { "behind" } else { "ahead of" };
    task.note(format!(
        "The service's clock was {direction} the client's, so its times are shifted by {}. The order of events that \
         close together is unknown.",
        readable(shift)
    ));
    if let Some(greatest) = greatest_shift.filter(|greatest| *greatest < least_shift) {
        let remainder = readable(least_shift - greatest);
        task.note(format!("No single shift aligns the clocks; {remainder} remain."));
    }
}

/// If one HTTP client span reached the service several times, its library sent the request again.
fn separate_resends(task: &mut Task) {
    let before = task.calls.len();
    task.calls = std::mem::take(&mut task.calls).into_iter().flat_map(requests_of).collect();
    task.calls.sort_by_key(|call| call.sent_at);
    let resends = task.calls.len() - before;
    if resends > 0 {
        let requests = counted(resends, "extra request");
        task.note(format!("The service received {requests} for the same call, assumed to be transport-level retries."));
    }
}

/// One call per delivery. Each is assumed to have had the latency of the first.
fn requests_of(mut call: Call) -> Vec<Call> {
    if call.deliveries.len() < 2 || !call.deliveries.iter().all(|delivery| delivery.is_direct) {
        return vec![call];
    }
    let latency = call.deliveries[0].arrived_at.saturating_sub(call.sent_at);
    let mut requests: Vec<Call> = Vec::new();
    for delivery in std::mem::take(&mut call.deliveries) {
        let arrived_at = delivery.arrived_at;
        let mut next = Call { deliveries: vec![delivery], ..call.clone() };
        if let Some(previous) = requests.last_mut() {
            let error = match previous.deliveries[0] {
                Delivery { status: Some(status @ (429 | 500..)), responded_at: Some(at), .. } if at <= arrived_at => {
                    Some(End { at, outcome: Outcome::Status(status) })
                }
                _ => None,
            };
            next.sent_at = arrived_at.saturating_sub(latency).max(error.map_or(previous.sent_at, |error| error.at));
            next.is_resend = true;
            previous.end = error.or(Some(End { at: next.sent_at, outcome: Outcome::TimedOut }));
            previous.response = None;
        }
        requests.push(next);
    }
    requests
}

fn note_effects(task: &mut Task) {
    match task.effect_source {
        None => task.note("The log has only the client's side, so the effects are unknown."),
        Some(Source::Inferred) if task.deliveries().all(|delivery| !delivery.is_from_response) => task.note(
            "The log shows no writes for this task, so each successful response counts as one effect. Pass --effect \
             to name the spans that are effects.",
        ),
        Some(_) => {}
    }
    if task.deliveries().any(|delivery| delivery.writes > delivery.effects.len().max(1)) {
        task.note("Several writes in one request count as one effect. Pass --effect to count a particular write.");
    }
    if task.calls.iter().any(|call| call.link.is_some_and(|link| !link.is_certain())) {
        task.note(
            "A later call may belong to another task, so its effects are not counted. Pass --task-field to decide.",
        );
    }
    if task.effect_source.is_some() && task.uncertain_effects > 0 {
        task.note(format!("There may be {} more than the log shows.", counted(task.uncertain_effects, "effect")));
    }
}

fn note_gaps(task: &mut Task) {
    let count = |task: &Task, is_counted: fn(&Call) -> bool| task.calls.iter().filter(|call| is_counted(call)).count();
    if !task.is_timed {
        task.note("The log has no usable timestamps. Events are shown in order, all at time 0.");
    }
    let service_only = count(task, |call| !call.has_client && call.end.is_none());
    if service_only == task.calls.len() {
        task.note("The log has only the service's side. What the client saw is unknown.");
    } else if service_only > 0 {
        task.note(format!("The log lacks the client's side of {}.", counted(service_only, "request")));
    }
    let has_service =
        task.evidence != Evidence::Unobserved && task.deliveries().any(|delivery| !delivery.is_from_response);
    let gaps = [
        (count(task, |call| !call.has_client && call.end.is_some()), "The log lacks the sending time of"),
        (count(task, |call| call.has_client && call.end.is_none()), "The log has no result for"),
        (count(task, |call| call.outcome() == Some(Outcome::NotSent)), "No connection was made, and so no effect, for"),
        (count(task, |call| call.key == Key::Unknown), "The log hides or lacks the idempotency key of"),
        (
            if has_service {
                count(task, |call| call.deliveries.is_empty() && call.outcome() != Some(Outcome::NotSent))
            } else {
                0
            },
            "The service has no record of",
        ),
    ];
    for (calls, gap) in gaps.into_iter().filter(|(calls, _)| *calls > 0) {
        task.note(format!("{gap} {}.", counted(calls, "call")));
    }
    if !task.has_logged_statuses() && task.calls.iter().any(|call| call.status() >= Some(400)) {
        task.note("A tool's error is shown as the nearest HTTP status.");
    }
    let lookups = task.lookups.iter().filter(|lookup| lookup.found == Found::Unknown).count();
    if lookups > 0 {
        task.note(format!("The client made {} during the task, perhaps to check on a call.", counted(lookups, "read")));
    }
}
