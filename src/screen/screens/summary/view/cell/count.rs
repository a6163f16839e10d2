//! The usual cell of the summary: the number of charges at a given time, and the agent's status.
//!
//! ```text
//!  Normal type      Large type          On a phone
//!                   ▀▀█
//!   2 CHARGES       █▀▀  CHARGES            2
//!  "completed"      ▀▀▀  "completed"     CHARGES
//! ```
//!
//! The *caption* is the text that goes with a number that stands alone, such as `CHARGES`. A *label* has the number and
//! its text in one string. A duplicate is an *alarm*, whose colour fills the whole cell.

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
use retryscope_core::model::text::width;
use retryscope_core::model::{Effect, Time};
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{OutcomeKind, Report, Snapshot, Trace, names};

use super::{TEXT_COLUMNS_MIN, count_label, effect_for_cell, joined_counts};
use crate::lesson::input::PageInput;
use crate::screens::summary::view::is_large_type;
use crate::stage::pending::Pending;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::letters::{self, FULL_LETTER_SIZE, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{
    best_fit, capped_u16, first_fitting, join_values, skip_rows, width_inside_margins, write_centered, write_line,
};
use crate::widgets::outcome::outcome_style;
use crate::widgets::{geometry, pane};

/// The width of `"completed"`.
const REPORT_COLUMNS: u16 = 11;
/// The space and the check mark in `charge ✓`.
const CHECK_MARK_COLUMNS: usize = 2;
/// A cell up to this wide is laid out for a phone.
const PHONE_CELL_COLUMNS_MAX: u16 = 9;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, run: &Trace, now: Time) {
    let appearance = input.view.appearance;
    let effect = effect_for_cell(area, input, run);
    let snapshot = Snapshot::at(run, now);
    let count = Count::of(appearance, run, &snapshot, &effect);
    let role = count.role;
    let status_labels = agent_status_labels(run, &snapshot);

    let is_alarm = role == StyleRole::Alarm;
    let count_style = appearance.line_style(role);
    let status_style = if is_alarm { appearance.without_emphasis(role) } else { appearance.style(StyleRole::Dim) };
    if is_alarm {
        pane::fill(frame, area, " ", count_style);
    }

    // Large type. Every form of the noun gets the same columns, so that the number stays in place while the run plays.
    let caption_columns =
        capped_u16(width(&effect.plural).max(width(&effect.noun)) + CHECK_MARK_COLUMNS).max(TEXT_COLUMNS_MIN);
    if is_large_type(input)
        && let Some(layout) = LargeLayout::fit(area, &count.number, caption_columns)
    {
        let status = first_fitting(&status_labels, layout.text.width.into()).map_or("", String::as_str);
        letters::draw_centered(frame, layout.number, appearance, layout.letter_size, &count.number, count_style);
        write_line(frame, layout.text, &Line::styled(count.caption, count_style));
        write_line(frame, skip_rows(layout.text, 1), &Line::styled(status, status_style));
        return;
    }

    // Normal type.
    let columns = usize::from(area.width);
    let first_row = skip_rows(area, usize::from(area.height.saturating_sub(1) / 2));
    let second_row = skip_rows(first_row, 1);
    write_centered(frame, first_row, &best_fit(appearance, &count.normal_type_labels, columns), count_style);

    // On a phone, the noun may not fit beside the number. It then takes the place of the agent's status.
    let [label_with_noun, _] = &count.normal_type_labels;
    let is_phone = area.width <= PHONE_CELL_COLUMNS_MAX;
    let needs_row_for_noun = is_phone && width(label_with_noun) > columns;
    let phone_caption = count.phone_caption(&effect.noun);
    if needs_row_for_noun && width(phone_caption) <= columns {
        write_centered(frame, second_row, phone_caption, count_style);
    } else {
        let status = first_fitting(&status_labels, width_inside_margins(area)).map_or("", String::as_str);
        write_centered(frame, second_row, status, status_style);
    }
}

/// A number in block letters, and two rows of text to its right.
struct LargeLayout {
    /// The size of one block letter.
    letter_size: Size,
    number: Rect,
    text: Rect,
}

impl LargeLayout {
    /// Centres the number and the text in a cell, with the largest letters that fit. `None` if none do.
    fn fit(cell: Rect, number: &str, caption_columns: u16) -> Option<Self> {
        const GAP: u16 = 1;
        let digits = capped_u16(number.len());
        let letter_size = [FULL_LETTER_SIZE, QUARTER_LETTER_SIZE]
            .into_iter()
            .find(|size| size.height <= cell.height && size.width * digits + GAP + caption_columns <= cell.width)?;

        // Only the caption had to fit, because the status can be shortened or left out. The centring still allows for
        // the usual status, `"completed"`.
        let number_columns = letter_size.width * digits + GAP;
        let content = geometry::centered_columns(cell, number_columns + caption_columns.max(REPORT_COLUMNS));
        let top_margin = (cell.height - letter_size.height).div_ceil(2);
        let [number, text] = geometry::split_at_column(skip_rows(content, top_margin.into()), number_columns);

        // The two rows of text lie on either side of the number's middle, and may extend to the edge of the cell.
        let text = skip_rows(Rect { width: cell.right() - text.x, ..text }, usize::from(letter_size.height / 2 - 1));
        Some(Self { letter_size, number, text })
    }
}

/// A run's count at one time.
struct Count {
    /// For example `2`, or `2/1` for two tasks.
    number: String,
    /// The charges of all tasks together.
    total: usize,
    /// For example `CHARGES`, `charge ✓` or `so far`.
    caption: String,
    /// The count in normal type, with its noun and without: `✓ 1 charge` and `✓ 1`.
    normal_type_labels: [String; 2],
    role: StyleRole,
}

impl Count {
    fn of(appearance: Appearance, run: &Trace, snapshot: &Snapshot<'_>, effect: &Effect) -> Self {
        let counts_per_task = snapshot.charged_each();
        let number = joined_counts(&counts_per_task);
        let noun = if counts_per_task == [1] { &effect.noun } else { &effect.plural };
        let neutral_labels = [effect.counted_each(&counts_per_task), number.clone()];
        let is_completed = run.agents().all(|agent| matches!(snapshot.report_of(agent), Some((_, Report::Completed))));

        let (role, caption, normal_type_labels) = if snapshot.is_duplicate() {
            (StyleRole::Alarm, noun.to_uppercase(), neutral_labels.map(|label| label.to_uppercase()))
        } else if snapshot.charged() == 0 {
            (StyleRole::Dim, noun.to_string(), neutral_labels)
        } else if !is_completed || counts_per_task.contains(&0) {
            // It is too early for a check mark: an agent has not reported "completed", or a task has no charge.
            (StyleRole::Title, noun.to_string(), neutral_labels)
        } else if Pending::in_run(run, snapshot).is_some() {
            // The count can still grow, for example because a request is in flight.
            (StyleRole::WARNING, "so far".to_owned(), [format!("{number} so far"), number.clone()])
        } else {
            let right = outcome_style(OutcomeKind::Right);
            let labels_with_mark = neutral_labels.map(|label| count_label(appearance, OutcomeKind::Right, &label));
            (right.role, format!("{noun} {}", appearance.glyph(right.glyph)), labels_with_mark)
        };
        Self { number, caption, normal_type_labels, role, total: snapshot.charged() }
    }

    /// The caption below the number on a phone. The usual success reads `✓ 1` above `charge`, without a second check
    /// mark. Every other count has the same caption as in large type.
    fn phone_caption<'a>(&'a self, singular_noun: &'a str) -> &'a str {
        let is_single_success = self.role == StyleRole::Good && self.total == 1;
        if is_single_success { singular_noun } else { &self.caption }
    }
}

/// The status in a long and a short form. It is the activity of the first agent that has not reported, such as `agent
/// waits` and `waits`. Once all have reported, it is their reports, with and without quotes.
fn agent_status_labels(run: &Trace, snapshot: &Snapshot<'_>) -> [String; 2] {
    if let Some(agent) = run.agents().find(|agent| snapshot.report_of(*agent).is_none()) {
        let verb = match snapshot.doing_of(agent) {
            Activity::Attempting(2..) => "retries",
            Activity::LookingUp(_) => "checks",
            Activity::Down { .. } => "crashed",
            _ => "waits",
        };
        return [format!("agent {verb}"), verb.to_owned()];
    }
    let reports = run.agents().filter_map(|agent| snapshot.report_of(agent));
    let status = join_values(reports.map(|(_, report)| names::status_word(report).to_owned()));
    [format!("\"{status}\""), status]
}
