//! One cell of the summary, which shows one run.
//!
//! Usually every run reports "completed", so the number of charges tells the outcome. [`count`] draws such a cell. In
//! any other case, [`draw_with_outcome`] also names the outcome in words, in one of two layouts:
//!
//! ```text
//!  Three rows            Two rows
//!  <outcome>
//!  <count>               <count>: <outcome>
//!  reported: <report>    reported: <report>
//! ```
//!
//! A *caveat* is a problem that the count does not show, such as a request that is still in flight when the run ends.
//! It takes the place of the outcome. Each text is a list of *labels*, longest first, and the first that fits is drawn.

mod count;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use retryscope_core::internal::caveat::{self, Caveat};
use retryscope_core::internal::names;
use retryscope_core::internal::outcome::outcome_words;
use retryscope_core::trace::{OutcomeKind, Tally, Trace};

use crate::lesson::input::PageInput;
use crate::runs::grid::Cell;
use crate::theme::{Appearance, StyleRole, Theme};
use crate::widgets::letters::{self, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{best_fit, capped_u16, join_values, skip_rows, write_centered};
use crate::widgets::outcome::{WITH_CAVEAT, is_wrong, outcome_style};
use crate::widgets::{geometry, pane};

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

    let caveat = caveat::of_run(run);
    // A cell shows only its count if that tells the outcome, and if a sentence on the page gives every run's report.
    if is_count_enough(kind, caveat) && super::should_state_common_report(input) {
        count::draw(frame, area, input, run, run.end());
    } else {
        draw_with_outcome(frame, area, input, run, &tally, kind, caveat);
    }
}

/// Whether the count alone tells the outcome.
fn is_count_enough(kind: OutcomeKind, caveat: Option<Caveat>) -> bool {
    matches!(kind, OutcomeKind::Right | OutcomeKind::QuietDuplicate) && caveat.is_none()
}

/// Draws a finished run in up to three rows: the outcome, the count and the report.
fn draw_with_outcome(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &PageInput<'_>,
    run: &Trace,
    tally: &Tally,
    kind: OutcomeKind,
    caveat: Option<Caveat>,
) {
    let appearance = input.view.appearance;
    let scenario = run.scenario();
    let look = if caveat.is_some() { WITH_CAVEAT } else { outcome_style(kind) };
    let counts = tally.charged_each(scenario);
    let number = joined_counts(&counts);
    let with_noun = scenario.task.effect().counted_each(&counts);

    // An alarm fills the whole cell. Without colours, that fill is all that sets a wrong outcome apart.
    let is_alarm = look.role == StyleRole::Bad || (appearance.theme == Theme::Mono && is_wrong(kind));
    let roles = if is_alarm { [StyleRole::Alarm; 3] } else { [StyleRole::Dim, look.role, StyleRole::Text] };
    let [outcome_row_style, count_style, report_style] = roles.map(|role| appearance.style(role));
    if is_alarm {
        pane::fill(frame, area, " ", count_style);
    }
    let text_area = if super::is_large_type(input) {
        draw_large_number(frame, area, appearance, &number, count_style)
    } else {
        area
    };

    let words = outcome_words(kind);
    let outcome_labels = caveat.map_or([words.label, words.short_label], Caveat::long_and_short_label);
    let mut count_labels = if is_count_enough(kind, caveat) {
        // Use the same labels as a cell that shows only its count.
        vec![count_label(appearance, kind, &with_noun), count_label(appearance, kind, &number)]
    } else {
        let glyph = appearance.glyph(look.glyph);
        vec![format!("{glyph} {with_noun}"), format!("{glyph}{with_noun}"), format!("{glyph} {number}")]
    };

    // The outcome gets its own row only if three rows can be centred, which needs an odd height. Otherwise, if the run
    // has a problem, the outcome's label follows the count.
    let has_outcome_row = text_area.height >= 3 && text_area.height % 2 == 1;
    let has_problem = kind != OutcomeKind::Right || caveat.is_some();
    if has_problem && !has_outcome_row {
        let longest_count = &count_labels[0];
        let with_outcome = outcome_labels.map(|label| format!("{longest_count}: {label}"));
        count_labels = with_outcome.into_iter().chain(count_labels).collect();
    }

    let columns = usize::from(text_area.width);
    let text_rows = if has_outcome_row { 3 } else { 2 };
    let top_margin = text_area.height.saturating_sub(text_rows) / 2;
    let mut row = skip_rows(text_area, top_margin.into());
    if has_outcome_row {
        write_centered(frame, row, &best_fit(appearance, &outcome_labels, columns), outcome_row_style);
        row = skip_rows(row, 1);
    }
    write_centered(frame, row, &best_fit(appearance, &count_labels, columns), count_style);
    write_centered(frame, skip_rows(row, 1), &best_fit(appearance, &report_labels(run, tally), columns), report_style);
}

/// Draws a number in small block letters at the left of a cell, if it fits. Returns the area that remains for text.
fn draw_large_number(frame: &mut Frame<'_>, cell: Rect, appearance: Appearance, number: &str, style: Style) -> Rect {
    const MARGIN: u16 = 1;
    let letter_size = QUARTER_LETTER_SIZE;
    let [number_area, text_area] =
        geometry::split_at_column(cell, letter_size.width * capped_u16(number.len()) + 2 * MARGIN);
    if cell.height < letter_size.height || text_area.width < TEXT_COLUMNS_MIN {
        return cell;
    }

    let top_margin = (cell.height - letter_size.height).div_ceil(2);
    letters::draw_centered(frame, skip_rows(number_area, top_margin.into()), appearance, letter_size, number, style);
    Rect { width: text_area.width - MARGIN, ..text_area }
}

/// The reports of a run's agents, longest form first.
fn report_labels(run: &Trace, tally: &Tally) -> [String; 3] {
    let reports = tally.reports_per_agent(run.scenario());
    let short = join_values(reports.iter().map(|report| report.map_or("nothing", names::status_word).to_owned()));
    let full = join_values(reports.iter().map(|report| match report {
        Some(report) => report.to_string(),
        None => "nothing".to_owned(),
    }));
    [format!("reported: {full}"), full, short]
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
