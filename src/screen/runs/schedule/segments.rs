//! Divides a span into holds and movements, and fits them into the playing time that the pace allows.
//!
//! The *span* is the part of the runs that plays, and an *instant* is a time in it at which something happens. The
//! simulated clock stands still in a *hold*, and advances in a *movement*. At the *stop*, a lesson page waits for the
//! speaker.
//!
//! A segment's `from` and `to` are simulated time. Its `start` and `length` are *playing time*, which passes for the
//! viewer. For example, a *hurried* wait from 00:04 to 00:30 plays in 2.4 s.

use std::time::Duration;

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Trace;

use super::Span;
use super::instants::{self, Instant};
use crate::runs::pace::{Pace, Picture};

/// A faster network is paced as if it had this latency, so that a pause of a few milliseconds is not a wait.
const LATENCY_MIN: SimDuration = SimDuration::ms(100);
/// Without a length, a stop at the very end of the span could not be told from the end of playback.
const STOP_LENGTH: Duration = Duration::from_millis(1);
/// The speed at both ends of a hurried wait, relative to its average speed.
const EDGE_SPEED: f64 = 0.35;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Segment {
    pub(super) kind: SegmentKind,
    /// The latest instant before or at the segment's start.
    pub(super) latest_instant: Time,
    pub(super) from: Time,
    pub(super) to: Time,
    pub(super) start: Duration,
    length: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SegmentKind {
    /// The hold before or after the whole span (the lead-in or lead-out). It is never shortened.
    Lead,
    Stop,
    /// The hold at an event. Its length may be zero.
    Hold,
    /// The hold in which the caption of a *turning point*, such as a timeout or a retry, is read.
    Caption,
    /// A movement at normal speed, at which one network latency takes the playing time `Pace::message`.
    Steady,
    /// A wait that is fast-forwarded.
    Hurried,
}

/// The segments of a span, in order and without gaps.
pub(super) fn divide_span(runs: &[&Trace], pace: &Pace, span: Span) -> Vec<Segment> {
    if span.start == span.end && span.stop.is_none() {
        return Vec::new();
    }
    let latency = runs.iter().map(|run| run.scenario().network.latency).fold(LATENCY_MIN, Ord::max);
    let instants = instants::in_span(runs, pace, span);

    let mut segments = vec![Segment::still(SegmentKind::Lead, span.start, pace.lead_in)];
    for (index, instant) in instants.iter().enumerate() {
        let stop_here = span.stop.filter(|stop| stop.at == instant.at);
        if stop_here.is_some() {
            segments.push(Segment::still(SegmentKind::Stop, instant.at, STOP_LENGTH));
        }
        let Some(next) = instants.get(index + 1) else { break };

        // An instant has no `hold` if nothing happens in it, as when the span starts in the middle of a wait.
        if let Some(usual_hold) = instant.hold {
            // Events that were on screen during the stop or the lead-in need no hold. But an `event_limit` stops the
            // page within an instant, as between a timeout and its retry, so the retry is still unseen.
            let follows_lead_in = index == 0;
            let is_already_seen = match stop_here {
                Some(stop) => stop.event_limit.is_none(),
                None => follows_lead_in,
            };
            let hold = if is_already_seen { Duration::ZERO } else { usual_hold };
            segments.push(if instant.is_turning_point {
                Segment::still(SegmentKind::Caption, instant.at, hold.max(pace.caption))
            } else {
                Segment::still(SegmentKind::Hold, instant.at, hold)
            });
        }

        // A request that leaves at the stop pauses before it arrives, so that the audience can compare its key. If the
        // stop has no events, the request was already in flight, and its key has been seen.
        let mut movements = movements(instant, next, pace, latency);
        let has_events = instant.hold.is_some();
        if stop_here.is_some() && has_events && next.has_arrival_of_key {
            hold_before_arrival(&mut movements, pace.comparison);
        }
        segments.extend(movements);
    }
    segments.push(Segment::still(SegmentKind::Lead, span.end, pace.lead_out));

    fit_to_pace(&mut segments, pace);
    segments
}

/// The movements from one instant to the next. A short gap is one steady movement, and a long gap has three parts.
///
/// For example, with a latency of 2 s, a request that takes 90 s leaves steadily until 00:02, is hurried until 01:28,
/// and arrives steadily. The first or last part is empty if no arrow leaves or arrives.
fn movements(instant: &Instant, next: &Instant, pace: &Pace, latency: SimDuration) -> Vec<Segment> {
    let steady = |from: Time, to: Time| {
        let length = scaled(pace.message, to.since(from).as_ms().into(), latency.as_ms().into());
        Segment { from, to, ..Segment::still(SegmentKind::Steady, instant.at, length) }
    };
    let has_arrows = pace.picture == Picture::Diagram;
    let wait_from = if has_arrows && instant.has_departure { instant.at + latency } else { instant.at };
    let wait_to = if has_arrows && next.has_arrival { next.at.back(latency) } else { next.at };

    let wait = steady(wait_from, wait_to.max(wait_from));
    let wait_length_max = pace.wait;
    if wait.length <= wait_length_max {
        return vec![steady(instant.at, next.at)];
    }
    let hurried = Segment { kind: SegmentKind::Hurried, length: wait_length_max, ..wait };
    vec![steady(instant.at, wait_from), hurried, steady(wait_to, next.at)]
}

/// Interrupts the last movement after three quarters of its way, with a hold of `length`.
fn hold_before_arrival(movements: &mut Vec<Segment>, length: Duration) {
    if length.is_zero() {
        return;
    }
    let Some(last) = movements.pop_if(|last| last.from < last.to) else { return };

    let near_end = last.from + SimDuration::ms(last.to.since(last.from).as_ms() * 3 / 4);
    movements.extend([
        Segment { to: near_end, length: last.length * 3 / 4, ..last },
        Segment { latest_instant: last.latest_instant, ..Segment::still(SegmentKind::Hold, near_end, length) },
        Segment { from: near_end, length: last.length / 4, ..last },
    ]);
}

/// Scales the segments to the limits of the pace, and gives each its start.
///
/// `pace.shortest` and `pace.longest` are limits for the total playing time. For example, if `longest` leaves 10 s for
/// holds and movements:
///
/// | Holds + movements | Fitted    | Reason                                               |
/// |-------------------|-----------|------------------------------------------------------|
/// | 3 s + 6 s         | 3 s + 6 s | Both fit.                                            |
/// | 6 s + 7 s         | 3 s + 7 s | Shorter holds are enough.                            |
/// | 6 s + 20 s        | 2 s + 8 s | The holds keep a fifth, and the movements speed up.  |
fn fit_to_pace(segments: &mut [Segment], pace: &Pace) {
    let length_of = |kinds: &[SegmentKind]| -> Duration {
        segments.iter().filter(|segment| kinds.contains(&segment.kind)).map(|segment| segment.length).sum()
    };
    let fixed = length_of(&[SegmentKind::Lead, SegmentKind::Stop]);
    let holding = length_of(&[SegmentKind::Hold, SegmentKind::Caption]);
    let moving = length_of(&[SegmentKind::Steady, SegmentKind::Hurried]);

    // If the run is too long, its holds shrink first. They may keep a fifth of the time, so that it still has a rhythm.
    let available = pace.longest.saturating_sub(fixed);
    let holding_max = available.saturating_sub(moving).max(available / 5);
    let fitted_holding = holding.min(holding_max);

    // A short run is slowed towards the pace's shortest time, but to no less than half its speed.
    let stretched = pace.shortest.saturating_sub(fixed + holding).clamp(moving, moving * 2);
    let fitted_moving = stretched.min(available.saturating_sub(fitted_holding));

    let mut start = Duration::ZERO;
    for segment in segments {
        segment.start = start;
        segment.length = match segment.kind {
            SegmentKind::Lead | SegmentKind::Stop => segment.length,
            SegmentKind::Hold | SegmentKind::Caption => {
                scaled(segment.length, fitted_holding.as_nanos(), holding.as_nanos())
            }
            SegmentKind::Steady | SegmentKind::Hurried => {
                scaled(segment.length, fitted_moving.as_nanos(), moving.as_nanos())
            }
        };
        start = segment.end();
    }
}

/// `length * numerator / denominator`, or zero if the denominator is zero.
fn scaled(length: Duration, numerator: u128, denominator: u128) -> Duration {
    let nanoseconds = (length.as_nanos() * numerator).checked_div(denominator).unwrap_or(0);
    Duration::from_nanos(u64::try_from(nanoseconds).unwrap_or(u64::MAX))
}

impl Segment {
    /// A segment in which the clock stays at `at`. Its `start` is set later, by `fit_to_pace`.
    const fn still(kind: SegmentKind, at: Time, length: Duration) -> Self {
        Self { kind, latest_instant: at, from: at, to: at, start: Duration::ZERO, length }
    }

    pub(super) fn end(&self) -> Duration {
        self.start + self.length
    }

    /// The simulated time at a playing time within the segment. A movement reaches `to` only once it has ended.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the result is a part of the distance, and is clamped to it"
    )]
    pub(super) fn time_at(&self, played: Duration) -> Time {
        let linear = played.saturating_sub(self.start).div_duration_f64(self.length);
        let progress = if self.kind == SegmentKind::Hurried { eased(linear) } else { linear };
        let distance_ms = self.to.since(self.from).as_ms();
        let covered_ms = (distance_ms as f64 * progress) as u64;
        self.from + SimDuration::ms(covered_ms.min(distance_ms.saturating_sub(1)))
    }

    /// The inverse of [`Self::time_at`], by bisection.
    pub(super) fn playing_time(&self, time: Time) -> Duration {
        let mut candidates = self.start..self.end();
        while !candidates.is_empty() {
            let middle = (candidates.start + candidates.end) / 2;
            if self.time_at(middle) < time {
                candidates.start = middle + Duration::from_nanos(1);
            } else {
                candidates.end = middle;
            }
        }
        candidates.start
    }
}

/// Blends constant speed with the smoothstep curve, so that a wait starts and ends slowly but never stands still.
fn eased(linear: f64) -> f64 {
    let smoothstep = linear * linear * (3.0 - 2.0 * linear);
    EDGE_SPEED * linear + (1.0 - EDGE_SPEED) * smoothstep
}
