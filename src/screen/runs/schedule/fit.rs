//! Speeds playback up or slows it down, to bring its total time towards the limits that a screen's [`Pace`] sets.
//!
//! Playback is a list of segments. The simulated clock stands still in a *hold*, and advances in a *movement*.

use std::time::Duration;

use super::segment::{Segment, SegmentKind};
use crate::runs::pace::Pace;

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
    // The holds at both ends are never scaled. Nor is the `Stop`, at which a lesson page waits for the speaker.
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
