//! The Advice screen says whether the user's client retries safely, and its Details page has the whole ticket. If the
//! sentences do not fit, Enter shows the next screenful.
//!
//! ```text
//!  Your client sends no key. If a …                          the harm
//!
//!  Change the client (pin the key):
//!  1. Before sending, insert a record …                      the steps of the client, and then of a person
//!
//!  Result: none of 659 simulated runs …                      the evidence, its limits and the answers
//!  Enter shows the recipe.
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
use retryscope_core::advise::ticket::{Ticket, TicketLine, TicketVerdict};

use super::{client_lines, draw_prompt, page_area, wrap_sentence};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::{AdviceState, Page};
use crate::theme::Appearance;
use crate::widgets::lines::{width_inside_margins, write_paragraph};

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState, ticket: &Ticket) {
    let sentences = sentences(state, ticket);
    let shown = visible_sentences(state, &sentences, area);
    let control = input.control_name("Enter", "next page");
    let prompt = if shown.end < sentences.len() {
        format!("{control} shows more.")
    } else if input.is_seat() {
        format!("{control} shows the recipe.")
    } else {
        format!("{control} shows the recipe. Ctrl-S saves a checklist.")
    };

    let text: Vec<Line<'_>> =
        shown.flat_map(|index| sentence_rows(input.appearance, &sentences, index, area)).collect();
    input.announce_lines_to_screen_reader(AnnouncementTopic::Result, &text);
    let above_prompt = draw_prompt(frame, area, input.appearance, &prompt);
    write_paragraph(frame, above_prompt, &text);
}

/// The index of the first sentence that does not fit on the current screen. `None` if no more details follow.
pub(in crate::screens::advice) fn first_sentence_of_next_screenful(state: &AdviceState, screen: Size) -> Option<usize> {
    if state.page() != Page::Details {
        return None;
    }
    let sentences = sentences(state, state.ticket()?);
    let end = visible_sentences(state, &sentences, page_area(screen)).end;
    (end < sentences.len()).then_some(end)
}

fn sentences(state: &AdviceState, ticket: &Ticket) -> Vec<TicketLine> {
    let own = state.ticket_for_real_client().unwrap_or(ticket);
    let reasons = match &own.verdict {
        // The harms are those of the client without the fix.
        TicketVerdict::NotSafe { .. } if state.answers_include_fix() => Vec::new(),
        // As one paragraph, they could be taller than a phone's screen.
        TicketVerdict::NotSafe { harms, .. } => harms.iter().cloned().map(TicketLine::Text).collect(),
        // A small screen may have cut the conditions on the previous page.
        TicketVerdict::Safe { .. } => [vec![TicketLine::Text(own.title())], own.verdict.reasons()].concat(),
    };
    let procedure = [own.opening_lines(), client_lines(state), own.person_lines(), own.deployment_lines()].concat();
    [reasons, procedure, own.other_change_lines(), own.outlook_lines(), own.answer_lines()].concat()
}

/// The sentences that fit above the last row of the current screen. There is at least one.
fn visible_sentences(state: &AdviceState, sentences: &[TicketLine], body: Rect) -> Range<usize> {
    let start = state.first_visible_detail().min(sentences.len());
    let mut height = 0;
    for index in start..sentences.len() {
        // The rows are only counted here, so any appearance will do.
        height += sentence_rows(Appearance::default(), sentences, index, body).len();
        let reaches_prompt_row = height >= body.height.into();
        if reaches_prompt_row && index > start {
            // A heading moves to the next screen with its first step, unless that would leave this screen empty.
            let ends_with_heading = matches!(sentences[index - 1], TicketLine::Heading(_));
            let fitting_count = index - start;
            let end = if ends_with_heading && fitting_count > 1 { index - 1 } else { index };
            return start..end;
        }
    }
    start..sentences.len()
}

/// The rows of one sentence. A blank row sets each list apart, and also the line that introduces the steps.
fn sentence_rows(appearance: Appearance, sentences: &[TicketLine], index: usize, body: Rect) -> Vec<Line<'static>> {
    let sentence = &sentences[index];
    let first_heading = sentences.iter().position(|line| matches!(line, TicketLine::Heading(_)));
    let introduces_steps = first_heading == Some(index + 1);
    let starts_group = index == 0
        || introduces_steps
        || match sentence {
            TicketLine::Heading(_) => true,
            TicketLine::Text(_) => matches!(sentences[index - 1], TicketLine::Step(..) | TicketLine::Bullet(_)),
            TicketLine::Step(..) | TicketLine::Bullet(_) => false,
        };

    let mut rows = wrap_sentence(appearance, sentence, width_inside_margins(body));
    if starts_group {
        rows.insert(0, Line::default());
    }
    rows
}
