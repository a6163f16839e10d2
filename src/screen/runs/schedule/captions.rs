//! Chooses which caption is shown when. In a run that had to be shortened, some captions come late or are skipped.

use std::time::Duration;

use super::segments::{Segment, SegmentKind};
use crate::model::Time;

/// No caption is replaced sooner than this.
const READING_MIN: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Caption {
    pub(super) start: Duration,
    /// `None` describes the wait in progress.
    pub(super) instant: Option<Time>,
}

/// The captions in order. An event's caption gives way to that of a hurried wait once `reading` has passed.
pub(super) fn of(segments: &[Segment], reading: Duration) -> Vec<Caption> {
    if reading.is_zero() {
        return Vec::new();
    }
    let duration = segments.last().map_or(Duration::ZERO, Segment::end);

    let mut captions: Vec<Caption> = Vec::new();
    for group in segments.chunk_by(|one, other| one.instant == other.instant) {
        let has = |kind| group.iter().any(|segment| segment.kind == kind);
        let earliest = captions.last().map_or(Duration::ZERO, |previous| previous.start + READING_MIN);
        let start = group[0].start.max(earliest);
        let end = group[group.len() - 1].end();
        if !has(SegmentKind::Hold) || start >= end || start + READING_MIN > duration {
            continue;
        }

        captions.push(Caption { start, instant: Some(group[0].instant) });
        if has(SegmentKind::Hurried) && start + reading + READING_MIN <= end {
            captions.push(Caption { start: start + reading, instant: None });
        }
    }
    captions
}
