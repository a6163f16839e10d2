//! Chooses which caption is shown when. If playback is sped up to fit a time limit, some captions come late or are
//! skipped.
//!
//! A *turning point* is an event that gets a caption, such as a timeout. A caption's `instant` is the simulated time
//! that it describes, and its `start` is how far into the playback it appears.
//!
//! For example, turning points play at 0, 0.4 and 0.8 s. The first caption stays until 1 s. By then the second is out
//! of date, so the third follows directly.

use std::time::Duration;

use retryscope_core::model::Time;

use super::segment::{Segment, SegmentKind};

/// No caption is replaced sooner than this.
const READING_MIN: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ScheduledCaption {
    pub(super) start: Duration,
    pub(super) instant: Time,
}

/// The captions of the turning points, in order. `segments` are the successive periods of the playback.
pub(super) fn schedule(segments: &[Segment]) -> Vec<ScheduledCaption> {
    let playback_end = segments.last().map_or(Duration::ZERO, Segment::playing_end);

    let mut captions: Vec<ScheduledCaption> = Vec::new();
    let mut turning_points = segments.iter().filter(|segment| segment.kind == SegmentKind::Caption).peekable();
    while let Some(segment) = turning_points.next() {
        let earliest = captions.last().map_or(Duration::ZERO, |previous| previous.start + READING_MIN);
        let start = segment.playing_start.max(earliest);
        let is_outdated = turning_points.peek().is_some_and(|next| next.playing_start <= start);
        let has_time_to_be_read = start + READING_MIN <= playback_end;
        if !is_outdated && has_time_to_be_read {
            captions.push(ScheduledCaption { start, instant: segment.last_event_at });
        }
    }
    captions
}
