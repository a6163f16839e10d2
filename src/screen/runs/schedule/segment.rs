//! A stretch of playback: a *hold*, in which the simulated clock stands still, or a *movement*, in which it advances.
//!
//! A segment's `clock_from` and `clock_to` are simulated time. Its `playing_start` and `length` are *playing time*,
//! which passes for the viewer. For example, a wait from 00:04 to 00:30 can play in 2.4 s.

use std::time::Duration;

use retryscope_core::model::{SimDuration, Time};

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
