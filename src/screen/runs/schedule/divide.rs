//! Divides playback into [holds and movements](crate::runs#terms).
//!
//! ```text
//! 00:00 request sent               00:02 charge made          00:04 end
//! lead-in, hold ---- movement ---> hold ------ movement ----> lead-out
//! ```
//!
//! Each is a [`Segment`], whose length comes from the [`Pace`]. The *lead-in* and *lead-out* are the first and last
//! holds.
//!
//! A lesson page can also have a [stop](crate::lesson#terms). Suppose that it stops when a retry is sent. After the
//! speaker goes on, the retry pauses in flight, so that the audience can compare its key with the key of the first
//! request:
//!
//! ```text
//! 00:31 retry sent              keys compared          00:33 retry arrives
//! stop, hold ---- movement ---> hold --- movement ---> hold
//! ```

use std::time::Duration;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Trace;

use super::PlaybackRange;
use super::instants::{self, PlaybackInstant};
use super::segment::{Segment, SegmentKind, fit_to_pace, scaled};
use crate::runs::pace::{Pace, Picture};

/// One latency always plays for the same real time. With a latency of 1 ms, a gap of only 10 ms would last as long as
/// ten crossings. To avoid that, any lower latency counts as this much.
const LATENCY_MIN: SimDuration = SimDuration::ms(100);
/// A stop needs some length. Otherwise, playback would count as finished while it waits at a stop at the very end.
const STOP_LENGTH: Duration = Duration::from_millis(1);

/// The segments that play a range of simulated time, in order and without gaps.
///
/// Playback moves from instant to instant. An instant combines all events and harness steps that have the same time.
pub(super) fn divide_range(runs: &[&Trace], pace: &Pace, range: PlaybackRange) -> Vec<Segment> {
    if range.start == range.end && range.stop.is_none() {
        return Vec::new();
    }
    let latency = runs.iter().map(|run| run.scenario().network.latency).fold(LATENCY_MIN, Ord::max);
    let instants = instants::in_range(runs, pace, range);

    let mut segments = vec![Segment::hold(SegmentKind::LeadInOrOut, range.start, pace.lead_in)];
    for (index, instant) in instants.iter().enumerate() {
        let is_stop = range.stop.is_some_and(|stop| stop.at == instant.at);
        if is_stop {
            segments.push(Segment::hold(SegmentKind::Stop, instant.at, STOP_LENGTH));
        }
        // Only the lead-out follows the last instant.
        let Some(next) = instants.get(index + 1) else { break };

        // The range's start and its stop are instants even if nothing happens then, as in the middle of a wait.
        if instant.has_event_or_step {
            segments.push(hold_at(instant, pace, range));
        }

        let mut movements = movements(instant, next, pace, latency);
        let is_stop_at_event = is_stop && instant.has_event_or_step;
        let pauses_to_compare_keys = is_stop_at_event && next.keyed_request_arrives;
        if pauses_to_compare_keys {
            hold_before_arrival(&mut movements, pace.key_comparison_hold);
        }
        segments.extend(movements);
    }
    segments.push(Segment::hold(SegmentKind::LeadInOrOut, range.end, pace.lead_out));

    // Adjust the total length: a long run gets shorter holds and faster movements, and a short run is slowed down.
    fit_to_pace(&mut segments, pace);
    segments
}

/// The hold in which the viewer takes in an instant's events, and reads its caption.
fn hold_at(instant: &PlaybackInstant, pace: &Pace, range: PlaybackRange) -> Segment {
    let length = if has_unseen_events(instant, range) { instant.hold_duration } else { Duration::ZERO };
    if instant.has_caption {
        Segment::hold(SegmentKind::Caption, instant.at, length.max(pace.caption_hold))
    } else {
        Segment::hold(SegmentKind::Event, instant.at, length)
    }
}

/// Whether an instant has events that were not already on screen during the stop or the lead-in.
fn has_unseen_events(instant: &PlaybackInstant, range: PlaybackRange) -> bool {
    match range.stop {
        // A stop normally shows all events of its instant. A stop with an `event_limit` shows only the first few, such
        // as a timeout without its retry.
        Some(stop) if stop.at == instant.at => stop.event_limit.is_some(),
        // The lead-in has already shown the first instant.
        _ => instant.at != range.start,
    }
}

/// The movements from one instant to the next. A short gap is one steady movement, and a long gap has three parts.
///
/// For example, with a latency of 2 s, a request that takes 90 s leaves steadily until 00:02, is fast-forwarded until
/// 01:28, and arrives steadily. The first or last part is empty if no arrow leaves or arrives.
fn movements(instant: &PlaybackInstant, next: &PlaybackInstant, pace: &Pace, latency: SimDuration) -> Vec<Segment> {
    // At steady speed, one latency of simulated time plays for `pace.message_crossing`.
    let steady_length =
        |from: Time, to: Time| scaled(pace.message_crossing, to.since(from).as_ms().into(), latency.as_ms().into());
    let steady = |clock_from: Time, clock_to: Time| Segment {
        kind: SegmentKind::Steady,
        last_event_at: instant.at,
        clock_from,
        clock_to,
        // `fit_to_pace` fills this in later.
        playing_start: Duration::ZERO,
        length: steady_length(clock_from, clock_to),
    };

    // Find the idle part of the gap, in which no arrow is leaving or arriving.
    let has_arrows = pace.picture == Picture::Diagram;
    let idle_from = if has_arrows && instant.has_departure { instant.at + latency } else { instant.at };
    let idle_to = if has_arrows && next.has_arrival { next.at.back(latency) } else { next.at };

    let is_long_gap = idle_from < idle_to && steady_length(idle_from, idle_to) > pace.wait_max;
    if !is_long_gap {
        return vec![steady(instant.at, next.at)];
    }
    let fast_forward = Segment { kind: SegmentKind::FastForward, length: pace.wait_max, ..steady(idle_from, idle_to) };
    vec![steady(instant.at, idle_from), fast_forward, steady(idle_to, next.at)]
}

/// Interrupts the last movement after three quarters of its way, with a hold of `length`.
fn hold_before_arrival(movements: &mut Vec<Segment>, length: Duration) {
    if length.is_zero() {
        return;
    }
    // The last movement is empty if no arrow arrives, and then there is nothing to interrupt.
    let Some(last) = movements.pop_if(|last| last.clock_from < last.clock_to) else { return };

    let near_end = last.clock_from + SimDuration::ms(last.clock_to.since(last.clock_from).as_ms() * 3 / 4);
    movements.extend([
        Segment { clock_to: near_end, length: last.length * 3 / 4, ..last },
        // Nothing happens at `near_end`, so the hold keeps the time of the previous event.
        Segment { last_event_at: last.last_event_at, ..Segment::hold(SegmentKind::Event, near_end, length) },
        Segment { clock_from: near_end, length: last.length / 4, ..last },
    ]);
}
