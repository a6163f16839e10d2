//! A cell of the summary that spells out a finished run: its outcome, its count and the agent's report.
//!
//! ```text
//!     Three rows                 Two rows
//!   FALSE FAILURE
//!     ! 1 charge        ! 1 charge: FALSE FAILURE
//!  reported: failed          reported: failed
//! ```
//!
//! Each row has a list of *labels*, longest first, and the first that fits is drawn.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use retryscope_core::judgement::caveat::Caveat;
use retryscope_core::model::kind::words::outcome_words;
use retryscope_core::trace::{OutcomeKind, Tally, Trace, names};

use super::{TEXT_COLUMNS_MIN, count_label, effect_for_cell, joined_counts};
use crate::lesson::input::PageInput;
use crate::screens::summary::view::is_large_type;
use crate::theme::{Appearance, StyleRole, Theme};
use crate::widgets::letters::{self, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{best_fit, capped_u16, join_values, skip_rows, write_centered};
use crate::widgets::outcome::{OutcomeStyle, WITH_CAVEAT, is_wrong, outcome_style};
use crate::widgets::{geometry, pane};

#[derive(Clone, Copy)]
pub(super) struct Outcome {
    pub(super) kind: OutcomeKind,
    /// A problem that the count does not show, such as a request that is still in flight when the run ends. Its labels
    /// and style replace those of `kind`.
    pub(super) caveat: Option<Caveat>,
}

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &PageInput<'_>,
    run: &Trace,
    tally: &Tally,
    outcome: Outcome,
) {
    let appearance = input.view.appearance;
    let counts_per_task = tally.charged_each(run.scenario());
    let number = joined_counts(&counts_per_task);
    let number_with_noun = effect_for_cell(area, input, run).counted_each(&counts_per_task);

    let is_alarm = outcome.is_alarm(appearance.theme);
    let roles = if is_alarm { [StyleRole::Alarm; 3] } else { [StyleRole::Dim, outcome.style().role, StyleRole::Text] };
    let [outcome_row_style, count_style, report_style] = roles.map(|role| appearance.style(role));
    if is_alarm {
        pane::fill(frame, area, " ", count_style);
    }
    let text_area =
        if is_large_type(input) { draw_large_number(frame, area, appearance, &number, count_style) } else { area };

    // The outcome gets its own row only if three rows can be centred, which needs an odd height.
    let has_outcome_row = text_area.height >= 3 && text_area.height % 2 == 1;
    let count_labels = outcome.count_labels(appearance, &number_with_noun, &number);
    let count_labels = if has_outcome_row { count_labels } else { outcome.add_problem_to(count_labels) };

    let columns = usize::from(text_area.width);
    let text_rows = if has_outcome_row { 3 } else { 2 };
    let top_margin = text_area.height.saturating_sub(text_rows) / 2;
    let mut row = skip_rows(text_area, top_margin.into());
    if has_outcome_row {
        write_centered(frame, row, &best_fit(appearance, &outcome.labels(), columns), outcome_row_style);
        row = skip_rows(row, 1);
    }
    write_centered(frame, row, &best_fit(appearance, &count_labels, columns), count_style);
    write_centered(frame, skip_rows(row, 1), &best_fit(appearance, &report_labels(run, tally), columns), report_style);
}

impl Outcome {
    /// Whether `✓ 1 charge` or `2 CHARGES` says it all: the agent reported "completed", and there is no caveat.
    pub(super) fn is_clear_from_count(self) -> bool {
        matches!(self.kind, OutcomeKind::Right | OutcomeKind::QuietDuplicate) && self.caveat.is_none()
    }

    fn style(self) -> OutcomeStyle {
        if self.caveat.is_some() { WITH_CAVEAT } else { outcome_style(self.kind) }
    }

    /// An alarm fills the whole cell. With colours, only an outcome in the `Bad` style gets one. Without colours, every
    /// wrong outcome does, because nothing else would set it apart.
    fn is_alarm(self, theme: Theme) -> bool {
        self.style().role == StyleRole::Bad || (theme == Theme::Mono && is_wrong(self.kind))
    }

    /// For example `FALSE FAILURE` and `FALSE`.
    fn labels(self) -> [&'static str; 2] {
        let words = outcome_words(self.kind);
        self.caveat.map_or([words.label, words.short_label], Caveat::long_and_short_label)
    }

    /// For example `! 1 charge`, `!1 charge` and `! 1`.
    fn count_labels(self, appearance: Appearance, number_with_noun: &str, number: &str) -> Vec<String> {
        if self.is_clear_from_count() {
            // The count keeps its usual form, `✓ 1 charge` or `2 CHARGES`.
            return vec![
                count_label(appearance, self.kind, number_with_noun),
                count_label(appearance, self.kind, number),
            ];
        }
        let glyph = appearance.glyph(self.style().glyph);
        vec![format!("{glyph} {number_with_noun}"), format!("{glyph}{number_with_noun}"), format!("{glyph} {number}")]
    }

    /// If the run has a problem, adds longer labels that name it, such as `! 1 charge: FALSE FAILURE`.
    fn add_problem_to(self, count_labels: Vec<String>) -> Vec<String> {
        if self.kind == OutcomeKind::Right && self.caveat.is_none() {
            return count_labels;
        }
        let longest_count = &count_labels[0];
        let with_problem = self.labels().map(|problem| format!("{longest_count}: {problem}"));
        with_problem.into_iter().chain(count_labels).collect()
    }
}

/// Draws a number in block letters at the left of a cell, if it fits. Returns the area that remains for text.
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
