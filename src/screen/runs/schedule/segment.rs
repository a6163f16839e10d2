//! The [holds and movements](crate::runs#terms) of playback, and how they are fitted to a [`Pace`].
//!
//! A segment's `clock_from` and `clock_to` are simulated time. Its `playing_start` and `length` are playing time. For
//! example, a wait from 00:04 to 00:30 can play in 2.4 s.

use std::time::Duration;

use retryscope_core::model::{SimDuration, Time};

use crate::runs::pace::Pace;

/// The speed at both ends of a fast-forwarded wait, relative to its average speed.
const EDGE_SPEED: f64 = 0.35;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Segment {
    pub(super) kind: SegmentKind,
    /// The time of the last event or [`SegmentKind::Stop`] at or before `clock_from`. If there is none, it is the
    /// simulated time at which playback starts.
    ///
    /// The clock on screen rounds down to whole seconds, but never below this time. For example, after an event at
    /// 2.5 s, the clock must not go back to 2 s.
    pub(super) last_event_at: Time,
    pub(super) clock_from: Time,
    pub(super) clock_to: Time,
    pub(super) playing_start: Duration,
    pub(super) length: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SegmentKind {
    /// The hold before or after the whole playback. It is never shortened.
    LeadInOrOut,
    /// The point at which a lesson page waits for the speaker.
    Stop,
    /// The hold at an event, or shortly before a message arrives. Its length may be zero.
    Event,
    /// The hold in which the caption of an event, such as a timeout or a retry, is read.
    Caption,
    /// A movement at normal speed: a message that is on time crosses the stage in `Pace::message_crossing`.
    Steady,
    FastForward,
}

impl Segment {
    /// A segment in which the clock stays at `at`. Its `playing_start` is set later, by `fit_to_pace`.
    pub(super) const fn hold(kind: SegmentKind, at: Time, length: Duration) -> Self {
        Self { kind, last_event_at: at, clock_from: at, clock_to: at, playing_start: Duration::ZERO, length }
    }

    pub(super) fn playing_end(&self) -> Duration {
        self.playing_start + self.length
    }

    /// The simulated time at a playing time within the segment. In a movement, the result stays at least 1 ms short of
    /// `clock_to`, because `clock_to` belongs to the next segment.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the result is a part of the distance, and is clamped to it"
    )]
    pub(super) fn time_at(&self, played: Duration) -> Time {
        let linear = played.saturating_sub(self.playing_start).div_duration_f64(self.length);
        let progress = if self.kind == SegmentKind::FastForward { eased(linear) } else { linear };
        let distance_ms = self.clock_to.since(self.clock_from).as_ms();
        let covered_ms = (distance_ms as f64 * progress) as u64;
        self.clock_from + SimDuration::ms(covered_ms.min(distance_ms.saturating_sub(1)))
    }

    /// The inverse of [`Self::time_at`], by bisection.
    pub(super) fn playing_time(&self, time: Time) -> Duration {
        let mut candidates = self.playing_start..self.playing_end();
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

/// Scales the segments to the limits of the pace, and gives each its start.
///
/// For example, if `pace.playing_time_max` leaves 10 s for holds and movements:
///
/// | Holds + movements | Fitted    | Reason                                               |
/// |-------------------|-----------|------------------------------------------------------|
/// | 3 s + 6 s         | 3 s + 6 s | Both fit.                                            |
/// | 6 s + 7 s         | 3 s + 7 s | Shorter holds are enough.                            |
/// | 6 s + 20 s        | 2 s + 8 s | The holds keep a fifth, and the movements speed up.  |
pub(super) fn fit_to_pace(segments: &mut [Segment], pace: &Pace) {
    let length_of = |kinds: &[SegmentKind]| -> Duration {
        segments.iter().filter(|segment| kinds.contains(&segment.kind)).map(|segment| segment.length).sum()
    };
    // The holds at both ends are never scaled. Nor is the `Stop`.
    let fixed = length_of(&[SegmentKind::LeadInOrOut, SegmentKind::Stop]);
    let holding = length_of(&[SegmentKind::Event, SegmentKind::Caption]);
    let moving = length_of(&[SegmentKind::Steady, SegmentKind::FastForward]);

    // If the run is too long, its holds shrink first. They may keep a fifth of the time, so that playback still pauses
    // at events.
    let available = pace.playing_time_max.saturating_sub(fixed);
    let holding_max = available.saturating_sub(moving).max(available / 5);
    let fitted_holding = holding.min(holding_max);

    // A short run is slowed towards the target, but to no less than half its speed.
    let stretched_moving = pace.playing_time_target.saturating_sub(fixed + holding).clamp(moving, moving * 2);
    // If the run is still too long, its movements speed up.
    let fitted_moving = stretched_moving.min(available.saturating_sub(fitted_holding));

    let mut start = Duration::ZERO;
    for segment in segments {
        segment.playing_start = start;
        segment.length = match segment.kind {
            SegmentKind::LeadInOrOut | SegmentKind::Stop => segment.length,
            SegmentKind::Event | SegmentKind::Caption => {
                scaled(segment.length, fitted_holding.as_nanos(), holding.as_nanos())
            }
            SegmentKind::Steady | SegmentKind::FastForward => {
                scaled(segment.length, fitted_moving.as_nanos(), moving.as_nanos())
            }
        };
        start = segment.playing_end();
    }
}

/// `length * numerator / denominator`, or zero if the denominator is zero.
pub(super) fn scaled(length: Duration, numerator: u128, denominator: u128) -> Duration {
    let nanoseconds = (length.as_nanos() * numerator).checked_div(denominator).unwrap_or(0);
    Duration::from_nanos(u64::try_from(nanoseconds).unwrap_or(u64::MAX))
}
