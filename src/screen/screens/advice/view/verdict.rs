//! The page after the last question: one verdict, the run that proves it, and the first steps of the fix.
//!
//! ```text
//!  Stripe (v1): retries can charge a customer twice          the verdict
//!  Example: the first response is lost.                      its conditions, or the cause of the failure
//!     Agent          In flight          Ledger               the run
//!  Change the client (pin the key):
//!  1. Before sending, insert a record …                       as many steps as fit
//!  Enter shows all 7 steps.
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect, Size};
use ratatui::text::Line;
use retryscope_core::advise::ticket::{Ticket, TicketLine, TicketVerdict};

use super::{client_lines, draw_prompt, wrap_sentence};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::AdviceState;
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::Appearance;
use crate::widgets::lines::{capped_u16, width_inside_margins, write_paragraph};

const PREVIEW: &str = "Preview with the fix";
/// The picture shrinks to make space for this many steps. Later steps use only the rows that it leaves free.
const MAIN_STEPS: usize = 3;
const PROMPT_ROWS: usize = 1;
/// The rows to reserve for the picture of the run. Steps that would take them go to the next page.
const PICTURE_ROWS: usize = 8;
/// A smaller picture is left out.
const PICTURE_ROWS_MIN: u16 = 5;
/// The limit keeps the steps close to the picture on a tall screen.
const PICTURE_ROWS_MAX: u16 = 22;
/// The blank rows above and below the picture.
const GAP_ROWS: usize = 2;
/// With at least this many spare rows, the picture gets a blank row above and below it.
const SPARE_ROWS_FOR_GAPS: usize = 5;
/// In a smaller area, the paragraph about the harm would displace the steps, so it waits for the next page.
const SIZE_WITH_HARM: Size = Size::new(80, 28);

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState, ticket: &Ticket) {
    let appearance = input.appearance;
    let columns = width_inside_margins(area);
    let headline = headline(state, ticket);
    let reasons = wrap_all(appearance, &reasons(state, ticket, area), columns);
    let first_step = state.ticket_for_real_client().and_then(|own| own.first_step.clone());
    let fix = [Vec::from_iter(first_step.map(TicketLine::Text)), client_lines(state)].concat();
    let step_count = fix.iter().filter(|line| matches!(line, TicketLine::Step(..))).count();
    let rows_with_steps = |count| {
        let picture_rows = if count <= MAIN_STEPS { PICTURE_ROWS } else { usize::from(PICTURE_ROWS_MAX) + GAP_ROWS };
        picture_rows + wrap_all(appearance, first_steps(&fix, count), columns).len() + PROMPT_ROWS
    };

    let rows_needed_below = reasons.len() + rows_with_steps(MAIN_STEPS);
    let below_headline = chrome::draw_headline(frame, area, appearance, &headline, rows_needed_below);
    let below_reasons = write_paragraph(frame, below_headline, &reasons);

    // List as many steps as leave space for the picture. The first one may shrink the picture, but not displace it.
    let free_rows = usize::from(below_reasons.height);
    let rows_with_first_step = wrap_all(appearance, first_steps(&fix, 1), columns).len() + PROMPT_ROWS;
    let steps_min = usize::from(rows_with_first_step + usize::from(PICTURE_ROWS_MIN) <= free_rows);
    let shown_steps = (1..=step_count).rev().find(|count| rows_with_steps(*count) <= free_rows).unwrap_or(steps_min);
    let steps = wrap_all(appearance, first_steps(&fix, shown_steps), columns);

    let control = input.control_name("Enter", "next page");
    let prompt = if shown_steps < step_count {
        format!("{control} shows all {step_count} steps.")
    } else {
        format!("{control} shows the rest of the advice.")
    };
    let above_prompt = draw_prompt(frame, below_reasons, appearance, &prompt);

    let [picture, steps_area] = picture_and_steps_areas(above_prompt, steps.len());
    if let Some(run) = state.example_trace()
        && picture.height >= PICTURE_ROWS_MIN
    {
        preview::draw_at_clock_time(frame, picture, &Scene::at_end_of_run(appearance, run));
    }
    write_paragraph(frame, steps_area, &steps);

    input.announce_to_screen_reader(AnnouncementTopic::Goal, &headline);
    input.announce_lines_to_screen_reader(AnnouncementTopic::Result, reasons.iter().chain(&steps));
}

fn picture_and_steps_areas(area: Rect, step_rows: usize) -> [Rect; 2] {
    let has_gaps = usize::from(area.height) >= PICTURE_ROWS + step_rows + SPARE_ROWS_FOR_GAPS;
    // The empty first part makes the layout put a gap above the picture too.
    let heights = [Constraint::Length(0), Constraint::Max(PICTURE_ROWS_MAX), Constraint::Min(capped_u16(step_rows))];
    let [_, picture, steps] = Layout::vertical(heights).spacing(u16::from(has_gaps)).areas(area);
    [picture, steps]
}

fn headline(state: &AdviceState, ticket: &Ticket) -> String {
    if !state.answers_include_fix() {
        return ticket.title();
    }
    match ticket.verdict {
        TicketVerdict::Safe { .. } => ticket.verdict.title(PREVIEW),
        TicketVerdict::NotSafe { .. } => format!("{PREVIEW}: a risk remains."),
    }
}

/// The lines between the headline and the picture.
fn reasons(state: &AdviceState, ticket: &Ticket, area: Rect) -> Vec<TicketLine> {
    let mut lines = ticket.verdict.reasons();
    if matches!(ticket.verdict, TicketVerdict::Safe { .. }) {
        lines.push(TicketLine::Text("In this run, the first response is lost.".to_owned()));
    } else if let Some(failure) =
        state.completed_advice_on_answers().and_then(|advice| advice.simulate_example_failure())
    {
        if area.width < SIZE_WITH_HARM.width || area.height < SIZE_WITH_HARM.height {
            lines.clear();
        }
        // In a preview, the duplicate in the picture could otherwise be mistaken for the one that was just fixed.
        let lead = if state.answers_include_fix() { "The fix does not cover this case" } else { "Example" };
        lines.push(TicketLine::Text(format!("{lead}: {}.", failure.describe())));
    }
    lines
}

/// The lines before the steps, and the first `count` steps.
fn first_steps(fix: &[TicketLine], count: usize) -> &[TicketLine] {
    let opening = fix.iter().take_while(|line| !matches!(line, TicketLine::Step(..))).count();
    fix.get(..opening + count).unwrap_or(fix)
}

fn wrap_all(appearance: Appearance, sentences: &[TicketLine], columns: usize) -> Vec<Line<'static>> {
    sentences.iter().flat_map(|sentence| wrap_sentence(appearance, sentence, columns)).collect()
}
