//! Draws the four pages of the [Advice screen](super::state): the questions, the advice, its details, and the recipe.

mod details;
mod questions;
mod recipe;
mod verdict;

pub(super) use details::first_sentence_of_next_screenful;
use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
pub(super) use recipe::{has_more_of_recipe, last_screenful_of_recipe};
use retryscope_core::advise::ticket::{Ticket, TicketLine};
use retryscope_core::model::number::counted;

use super::state::{AdviceState, Page};
use crate::explain::wording;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::runs::task::AnyTask as _;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{self, LineBuilder, skip_rows, width_inside_margins, write_paragraph};

/// Sentences that are longer than this are hard to read, however wide the terminal is.
const COLUMNS_MAX: u16 = 120;
/// The title bar and the footer.
const FRAME_ROWS: u16 = 2;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, state: &AdviceState, input: &ViewInput<'_>) {
    let title = match state.page() {
        Page::Questions if state.is_choosing_service() => "Advice  services".to_owned(),
        Page::Questions => format!("Advice  question {} of {}", state.cursor + 1, state.questions.len()),
        Page::Advice => "Advice".to_owned(),
        Page::Details => "Advice  details".to_owned(),
        Page::Recipe => "Advice  the recipe".to_owned(),
    };
    let service = format!("service: {}", wording::service_name(&state.spec().settings().contract));
    let body = chrome::draw_title_and_footer(frame, area, input, &title, &service);

    let width = body.width.min(COLUMNS_MAX);
    let body = Rect { x: body.x + (body.width - width) / 2, width, ..body };
    match state.page() {
        Page::Questions if state.is_choosing_service() => questions::draw_services(frame, body, input, state),
        Page::Questions => questions::draw(frame, body, input, state),
        Page::Advice => draw_when_ready(frame, body, input, state, verdict::draw),
        Page::Details => draw_when_ready(frame, body, input, state, details::draw),
        Page::Recipe => recipe::draw(frame, body, input, state),
    }
}

/// An area of the size that a page gets in this window.
fn page_area(window: Size) -> Rect {
    Rect::new(0, 0, window.width.min(COLUMNS_MAX), window.height.saturating_sub(FRAME_ROWS))
}

/// Draws a page that needs the complete advice, or the progress of its search.
fn draw_when_ready(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    state: &AdviceState,
    draw_page: fn(&mut Frame<'_>, Rect, &ViewInput<'_>, &AdviceState, &Ticket),
) {
    if let Some(ticket) = state.ticket() {
        return draw_page(frame, area, input, state, ticket);
    }
    let status = search_status(input.appearance, state, width_inside_margins(area));
    input.announce_lines_to_screen_reader(AnnouncementTopic::Prompt, &status);
    write_paragraph(frame, skip_rows(area, 1), &status);
}

/// The steps for the user's own client, below their heading.
fn client_lines(state: &AdviceState) -> Vec<TicketLine> {
    let Some(ticket) = state.ticket_for_real_client() else { return Vec::new() };
    let mut lines = ticket.client_lines();
    if state.answers_include_fix() {
        lines[0] = TicketLine::Heading("Make these changes in your own code".to_owned());
    }
    lines
}

/// Wraps and styles one line of a ticket.
fn wrap_sentence(appearance: Appearance, sentence: &TicketLine, columns: usize) -> Vec<Line<'static>> {
    let (marker, text) = match sentence {
        TicketLine::Heading(_) => return lines::wrap_styled(appearance, StyleRole::Title, &sentence.text(), columns),
        TicketLine::Text(text) => return lines::wrap_styled(appearance, StyleRole::Text, text, columns),
        TicketLine::Step(number, step) => (format!("{number}. "), step),
        TicketLine::Bullet(item) => ("- ".to_owned(), item),
    };
    let indent = marker.len();
    let marker = LineBuilder::new(appearance).text(StyleRole::Highlight, marker);
    lines::wrap_beside_heading(marker, indent, StyleRole::Text, text, columns)
}

/// Draws a prompt, such as "Enter shows more.", in the last row. Returns the area above that row.
fn draw_prompt(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, text: &str) -> Rect {
    let height = area.height.saturating_sub(1);
    let last_row = skip_rows(area, height.into());
    let prompt = lines::wrap_styled(appearance, StyleRole::Highlight, text, width_inside_margins(area));
    write_paragraph(frame, last_row, &prompt);
    Rect { height, ..area }
}

/// Why there is no result to show: the search is still running, or it would take too long.
fn search_status(appearance: Appearance, state: &AdviceState, columns: usize) -> Vec<Line<'static>> {
    let search = &state.search;
    let is_waiting_to_start = search.is_due();
    // A search that would take too long ends without a result.
    let has_ended = !search.is_running() && !is_waiting_to_start;
    if has_ended {
        let reason = format!("Not checked: {}.", state.refusal());
        return lines::wrap_styled(appearance, StyleRole::WARNING, &reason, columns);
    }
    let pending_save = if state.is_save_requested { ", then saving" } else { "" };
    let progress = match state.simulated_runs() {
        0 => "waiting to start".to_owned(),
        runs => format!("{} so far", counted(runs, "run")),
    };
    let text = format!("Simulating faults{pending_save}: {progress}{}", search.dots());
    lines::wrap_styled(appearance, StyleRole::Text, &text, columns)
}
