//! One cell of the summary, which shows one run.
//!
//! Usually the page states a *common report*, as in `All 16 runs report "completed"`, and the number of charges tells
//! each run's outcome. [`count`] draws such a cell. Otherwise, [`outcome`] spells out the outcome and the report:
//!
//! ```text
//!     count            outcome
//!                   FALSE FAILURE
//!   2 CHARGES         ! 1 charge
//!  "completed"     reported: failed
//! ```

mod count;
mod outcome;

use outcome::Outcome;
use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::caveat;
use retryscope_core::trace::OutcomeKind;

use crate::lesson::input::PageInput;
use crate::runs::grid::Cell;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::write_centered;
use crate::widgets::outcome::outcome_style;

/// The width that the text keeps next to a count in block letters.
const TEXT_COLUMNS_MIN: u16 = 9;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, cell: Cell) {
    let grid = input.view.grid;
    let (Some((tally, kind)), Some(run)) = (grid.outcome(cell), grid.run(cell)) else {
        // The run has too many events to simulate.
        return write_centered(frame, area, "too long", input.view.appearance.style(StyleRole::Bad));
    };

    let playback_time = input.view.clock.summary_playback_time;
    if let Some(now) = playback_time
        && now < run.end()
    {
        // The run is still playing, so it has no outcome yet.
        return count::draw(frame, area, input, run, now);
    }

    let outcome = Outcome { kind, caveat: caveat::of_run(run) };
    if outcome.is_clear_from_count() && super::should_state_common_report(input) {
        count::draw(frame, area, input, run, run.end());
    } else {
        outcome::draw(frame, area, input, run, &tally, outcome);
    }
}

/// `✓ 1 charge`, or `2 CHARGES`. A duplicate has capitals instead of its glyph, `×`, which would read as "times".
pub(super) fn count_label(appearance: Appearance, kind: OutcomeKind, counted: &str) -> String {
    match kind {
        OutcomeKind::QuietDuplicate => counted.to_uppercase(),
        _ => format!("{} {counted}", appearance.glyph(outcome_style(kind).glyph)),
    }
}

/// The count of each task: `2` for the usual single task, or `2/1` for two tasks.
fn joined_counts(counts: &[u32]) -> String {
    counts.iter().map(u32::to_string).collect::<Vec<_>>().join("/")
}
