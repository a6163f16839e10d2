//! The last page of Advice: the recipe as code.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::lesson::Code;
use retryscope_core::lesson::outline::code_outline;
use retryscope_core::lesson::staging::Step;
use retryscope_core::model::Task;
use retryscope_core::recipe;

use crate::explain::code::{CodeLine, CodeView};
use crate::frame::chrome;
use crate::screens::advice::state::AdviceState;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::code::wrap_code_line;
use crate::widgets::geometry::DESKTOP_COLUMNS_MIN;
use crate::widgets::lines::{capped_u16, skip_rows, width_inside_margins, write_paragraph};
use crate::widgets::listing::Listing;
use crate::widgets::text_block::wrap_prose;

const RECIPE_HEADLINE: &str = "Pin the key. If the outcome stays unknown, ask a person.";
/// The operation ID in a comment of the built-in listing. Advice on another task shows that task's ID instead.
const EXAMPLE_ID: &str = "invoice-7";
/// The columns before a line of the recipe: a margin and the number of its step.
const CODE_COLUMN: usize = 5;
/// The rows to reserve for the sentence below the listing.
const STARTER_HINT_ROWS: usize = 2;
/// Without this limit, the listing would spread over the whole screen.
const SPARE_ROWS_MAX: u16 = 4;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, state: &AdviceState) {
    // If resending is not yet safe with the user's service, the headline says so: "Send once for now. …".
    let warning = state.completed_advice_on_answers().and_then(|advice| advice.send_once_warning());
    let headline = warning.unwrap_or(RECIPE_HEADLINE);

    let (code, steps) = wrapped_code(&state.spec().settings().task, area.width);
    let listing = Listing::new(appearance, &code, &steps, area.width);
    let rows_needed = usize::from(listing.boxed_rows()) + STARTER_HINT_ROWS;
    let below_headline = chrome::draw_headline(frame, area, appearance, headline, rows_needed);
    draw_listing(frame, below_headline, appearance, &listing);
}

/// The code of the lesson's recipe page, and its numbered steps. On a phone, long lines wrap, so the line number of
/// each step moves down by the rows that were added above it.
fn wrapped_code(task: &Task, columns: u16) -> (CodeView, Vec<Step>) {
    let source = code_outline();
    let mut code = CodeView::from_lesson_listing(source);
    if *task != Task::default() {
        for line in &mut code.lines {
            line.text = line.text.replace(EXAMPLE_ID, &task.id);
        }
    }
    let mut steps = Code::Own(source.clone()).steps().to_vec();
    if columns >= DESKTOP_COLUMNS_MIN {
        return (code, steps);
    }

    let code_columns = usize::from(columns).saturating_sub(CODE_COLUMN);
    let wrapped_lines: Vec<Vec<CodeLine>> = code.lines.iter().map(|line| wrap_code_line(line, code_columns)).collect();
    for step in &mut steps {
        // Line numbers start at 1.
        let lines_above = usize::from(step.line) - 1;
        let rows_above = wrapped_lines.iter().take(lines_above).map(Vec::len).sum();
        step.line = capped_u16(rows_above) + 1;
    }
    code.lines = wrapped_lines.concat();
    (code, steps)
}

/// Draws the listing with its steps, and below it where to find runnable code.
fn draw_listing(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, listing: &Listing<'_>) {
    let starter_hint = wrap_prose(appearance, StyleRole::Text, recipe::STARTER_HINT, width_inside_margins(area));
    let rows_above_hint_max = area.height.saturating_sub(capped_u16(starter_hint.len()));
    let rows_above_hint = rows_above_hint_max.min(listing.boxed_rows() + SPARE_ROWS_MAX);
    let has_spare_row = rows_above_hint > listing.boxed_rows();
    let gap_rows = u16::from(has_spare_row);

    listing.draw(frame, Rect { height: rows_above_hint - gap_rows, ..area });
    write_paragraph(frame, skip_rows(area, rows_above_hint.into()), &starter_hint);
}
