//! The last page of Advice: the recipe as code. If its statements do not fit, Enter shows the next screenful.

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
use retryscope_core::lesson::Code;
use retryscope_core::lesson::outline::code_outline;
use retryscope_core::lesson::staging::Step;
use retryscope_core::model::Task;
use retryscope_core::recipe;

use super::{draw_prompt, page_area};
use crate::explain::code::{CodeLine, CodeView};
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::{AdviceState, Page};
use crate::theme::{Appearance, StyleRole};
use crate::widgets::code::wrap_code_line;
use crate::widgets::lines::{
    capped_u16, skip_rows, width_inside_margins, without_left_margin, write_all, write_paragraph,
};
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

/// The prompt below a screenful.
const PROMPT_ROWS: u16 = 1;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState) {
    let appearance = input.appearance;
    if let Some(screenfuls) = screenfuls(area, appearance, state) {
        return draw_screenful(frame, area, input, state, &screenfuls);
    }

    let (code, steps) = wrapped_code(&state.spec().settings().task, area.width);
    let listing = Listing::new(appearance, &code, &steps, area.width);
    let rows_needed = usize::from(listing.boxed_rows()) + STARTER_HINT_ROWS;
    let below_headline = chrome::draw_headline(frame, area, appearance, headline(state), rows_needed);
    draw_listing(frame, below_headline, appearance, &listing);
}

/// Whether the recipe is open, and goes on beyond the visible screenful.
pub(in crate::screens::advice) fn has_more_of_recipe(state: &AdviceState, window: Size) -> bool {
    state.page() == Page::Recipe && state.recipe_screenful() < last_screenful_of_recipe(state, window)
}

pub(in crate::screens::advice) fn last_screenful_of_recipe(state: &AdviceState, window: Size) -> usize {
    // The rows are only counted here, so any appearance will do.
    screenfuls(page_area(window), Appearance::default(), state).map_or(0, |screenfuls| screenfuls.len() - 1)
}

/// If resending is not yet safe with the user's service, the headline says so: "Send once for now. …".
fn headline(state: &AdviceState) -> &str {
    let warning = state.completed_advice_on_answers().and_then(|advice| advice.send_once_warning());
    warning.unwrap_or(RECIPE_HEADLINE)
}

/// The rows of each screenful below the headline: first the code, and then the steps. `None` if every statement fits at once.
fn screenfuls(area: Rect, appearance: Appearance, state: &AdviceState) -> Option<Vec<Vec<Line<'static>>>> {
    let (code, steps) = wrapped_code(&state.spec().settings().task, area.width);
    let listing = Listing::new(appearance, &code, &steps, area.width);
    let below_headline = skip_rows(area, chrome::headline_lines(area, appearance, headline(state)).len());
    let starter_hint = starter_hint(area, appearance);
    let listing_rows = below_headline.height.saturating_sub(capped_u16(starter_hint.len()));
    if listing.shows_every_statement(Rect { height: listing_rows, ..below_headline }) {
        return None;
    }

    let rows = usize::from(below_headline.height.saturating_sub(PROMPT_ROWS)).max(1);
    let columns = without_left_margin(area).width;
    let listing = Listing::new(appearance, &code, &steps, columns);
    let blank_row = vec![Line::default()];
    let mut screenfuls: Vec<Vec<Line<'static>>> = listing.code_lines(columns).chunks(rows).map(<[_]>::to_vec).collect();
    // Neither a step nor the hint is split between two screenfuls.
    for paragraph in [&blank_row].into_iter().chain(listing.explanations()).chain([&blank_row, &starter_hint]) {
        match screenfuls.last_mut() {
            Some(last) if last.len() + paragraph.len() <= rows => last.extend_from_slice(paragraph),
            _ => screenfuls.push(paragraph.clone()),
        }
    }
    Some(screenfuls)
}

fn draw_screenful(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    state: &AdviceState,
    screenfuls: &[Vec<Line<'static>>],
) {
    // The window may have grown since the user went on.
    let index = state.recipe_screenful().min(screenfuls.len() - 1);
    let below_headline = write_paragraph(frame, area, &chrome::headline_lines(area, input.appearance, headline(state)));
    write_all(frame, without_left_margin(below_headline), &screenfuls[index]);
    if index + 1 < screenfuls.len() {
        let prompt = format!("{} continues the recipe.", input.control_name("Enter", "next page"));
        draw_prompt(frame, below_headline, input.appearance, &prompt);
    }
}

/// Where to find runnable code.
fn starter_hint(area: Rect, appearance: Appearance) -> Vec<Line<'static>> {
    wrap_prose(appearance, StyleRole::Text, recipe::STARTER_HINT, width_inside_margins(area))
}

/// The code of the lesson's recipe page, and its numbered steps. In a narrow window, long lines wrap, so the line number of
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
    let starter_hint = starter_hint(area, appearance);
    let rows_above_hint_max = area.height.saturating_sub(capped_u16(starter_hint.len()));
    let rows_above_hint = rows_above_hint_max.min(listing.boxed_rows() + SPARE_ROWS_MAX);
    let has_spare_row = rows_above_hint > listing.boxed_rows();
    let gap_rows = u16::from(has_spare_row);

    listing.draw(frame, Rect { height: rows_above_hint - gap_rows, ..area });
    write_paragraph(frame, skip_rows(area, rows_above_hint.into()), &starter_hint);
}
