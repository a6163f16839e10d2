//! A page without a picture: a question, as in the quiz, or the results of a quiz.

use ratatui::Frame;
use ratatui::layout::Rect;

use super::{NOTE_ROWS, draw_notes_below, question, score};
use crate::frame::chrome;
use crate::lesson::input::PageInput;
use crate::lesson::state::PageKind;
use crate::lesson::workshop::WorkshopQuiz;
use crate::theme::StyleRole;
use crate::widgets::geometry;
use crate::widgets::lines::{skip_rows, width_inside_margins, without_left_margin, write_all};
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};

/// The width in which the text is still easy to read.
const COLUMNS_MAX: u16 = 100;

pub(crate) fn draw(frame: &mut Frame<'_>, screen: Rect, input: &PageInput<'_>) {
    let (text, area) = lay_out_text(screen, input);
    write_all(frame, area, text.lines());
    input.view.add_buttons(area, &text);
    let quiz_name = input.lesson.workshop_quiz.map_or("", WorkshopQuiz::name);
    let body = chrome::draw_title_and_footer(frame, screen, input.view, &input.lesson.title(), quiz_name);
    draw_notes_below(frame, body, input, NOTE_ROWS);
}

/// The text and its area.
fn lay_out_text(screen: Rect, input: &PageInput<'_>) -> (TextBlock, Rect) {
    let body = chrome::body_area(screen, input.view);
    let body = geometry::centered_columns(body, COLUMNS_MAX);
    let columns = width_inside_margins(body);
    let mut text = TextBlock::for_screen(screen.height);
    if input.lesson.page().kind == PageKind::Results {
        score::add_quiz_results(&mut text, input, columns);
    } else {
        add_question(&mut text, input, columns);
    }

    text.fit_to_height(body.height);
    // A third of the spare rows goes above the text.
    let top_margin = body.height.saturating_sub(text.row_count()) / 3;
    let area = without_left_margin(skip_rows(body, top_margin.into()));
    (text, area)
}

/// Adds the sentences that set the question up, and then the question. The last sentence is the situation that is asked
/// about, so it stands out from the sentences before it.
fn add_question(text: &mut TextBlock, input: &PageInput<'_>, columns: usize) {
    let beat = input.lesson.beat();
    let sentences = &beat.say;
    text.add_optional_space();
    for (index, sentence) in sentences.iter().enumerate() {
        let role = if index + 1 == sentences.len() { StyleRole::Title } else { StyleRole::Text };
        text.add(SectionPriority::Required, wrap_prose(input.view.appearance, role, sentence, columns));
        text.add_optional_space();
    }
    if let Some(question) = &beat.question {
        question::add_without_picture(text, input, question, columns);
    }
}
