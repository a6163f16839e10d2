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
use retryscope_core::judgement::caveat;
use retryscope_core::model::Effect;
use retryscope_core::trace::{OutcomeKind, Trace, names};

use crate::lesson::input::PageInput;
use crate::runs::grid::Cell;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::letters::QUARTER_LETTER_SIZE;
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

/// The run's effect, with nouns that fit beside a count if possible: `2 PICKUPS` says more than `2`.
fn effect_for_cell(area: Rect, input: &PageInput<'_>, run: &Trace) -> Effect {
    /// A check mark, and a space on each side of the digit.
    const MARK_AND_SPACES: u16 = 3;

    let digit_columns = if super::is_large_type(input) { QUARTER_LETTER_SIZE.width } else { 1 };
    let noun_columns = area.width.saturating_sub(digit_columns + MARK_AND_SPACES);
    names::with_nouns_shortened_to(run.scenario().task.effect(), noun_columns.into())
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
