//! The speaker's schedule: when each page should be on screen, and how the talk timer compares with that.
//!
//! A lesson plans a duration for each chapter, which its pages share evenly. The first page can stay up while people
//! arrive, so both the talk timer and the schedule start when that page is turned. For example, if the first chapter
//! has three pages and 90 s, page 2 has the *slot* from 0:00 to 0:30, and page 3 from 0:30 to 1:00. The first
//! page's 30 s are not counted.

use serde::{Deserialize, Serialize};

use super::LessonState;

/// A speaker who is closer than this to the plan is on schedule.
const TOLERANCE_S: u64 = 20;

/// The times of the talk timer at which a page should appear and be turned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slot {
    from_s: u64,
    until_s: u64,
}

impl Slot {
    /// `1:30 behind` or `0:45 ahead`. `None` if the speaker is on schedule.
    pub(crate) fn deviation_text(self, talked_s: u64) -> Option<String> {
        let behind_s = talked_s.saturating_sub(self.until_s);
        let ahead_s = self.from_s.saturating_sub(talked_s);
        let (seconds, side) = if behind_s > 0 { (behind_s, "behind") } else { (ahead_s, "ahead") };
        (seconds > TOLERANCE_S).then(|| format!("{}:{:02} {side}", seconds / 60, seconds % 60))
    }

    pub(crate) const fn is_overrun(self, talked_s: u64) -> bool {
        talked_s > self.until_s + TOLERANCE_S
    }

    /// `1:30 behind. The plan turns this page at 12:40.`
    pub(crate) fn describe(self, talked_s: u64) -> String {
        let pace = self.deviation_text(talked_s).unwrap_or_else(|| "On schedule".to_owned());
        format!("{pace}. The plan turns this page at {:02}:{:02}.", self.until_s / 60, self.until_s % 60)
    }
}

impl LessonState {
    /// The current page's slot. The first page has none, nor do the optional advanced chapters or a chapter without a
    /// duration.
    pub(crate) fn schedule_slot(&self) -> Option<Slot> {
        if self.is_first_page() || self.is_advanced() {
            return None;
        }
        let duration_ms = self.planned_ms(self.page_index)?;
        let from_ms = self.planned_start_ms();
        Some(Slot { from_s: from_ms.div_ceil(1_000), until_s: (from_ms + duration_ms).div_ceil(1_000) })
    }

    /// The time of the talk timer at which the current page should appear.
    pub(crate) fn planned_start_ms(&self) -> u64 {
        // Index 0 is the first page, which is not timed.
        (1..self.page_index).filter_map(|index| self.planned_ms(index)).sum()
    }

    /// A page's share of its chapter's duration.
    fn planned_ms(&self, index: usize) -> Option<u64> {
        let beat = self.pages[index].beat;
        let pages = self.pages_of_chapter(self.lesson.beats[beat].chapter).len();
        // Each beat keeps a copy of its chapter's duration in its staging.
        let duration = self.lesson.beats[beat].staging.chapter_duration?;
        Some(duration.as_ms() / pages as u64)
    }
}
