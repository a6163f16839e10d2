//! The first page of the Advice screen, on which the user answers questions about their own client and service. Below
//! the answers, a *verdict* says whether that client retries safely.
//!
//! ```text
//!  Does the service accept an idempotency key?               the question
//!  (x) yes, optional   ( ) yes, required   ( ) no            its choices
//!
//! ▸Key support    yes, optional                              all answers
//!  Key retention  24 hours
//!
//!  Not safe: …                                               the verdict, and the failing run if there is room
//! ```

use std::iter;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::advise::questionnaire::{RETENTION, answer_index_in, answer_text_in};
use retryscope_core::advise::ticket::service_title;
use retryscope_core::advise::{Question, without_fault_or_expectations};
use retryscope_core::model::Contract;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::text::width;

use crate::frame::annotations::AnnouncementTopic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::keys::Action;
use crate::screens::advice::state::AdviceState;
use crate::stage::preview;
use crate::theme::StyleRole;
use crate::widgets::geometry::DESKTOP_COLUMNS_MIN;
use crate::widgets::lines::{self, LineBuilder, capped_u16, skip_rows, width_inside_margins, write_paragraph};
use crate::widgets::list;

/// The list of answers shrinks to this many rows to make room for the verdict.
const LIST_ROWS_MIN: usize = 3;
/// The rows that are reserved for the verdict. They do not depend on its text, so that the answers stand still while a
/// search runs.
const VERDICT_ROWS: usize = 4;
const VERDICT_ROWS_ON_PHONE: usize = 6;
/// Replaces a verdict whose conditions do not fit.
const SHORT_SAFE_VERDICT: &str = "Safe, but only under the conditions that the advice lists.";
/// The blank row above the list of answers, and likewise the one below it.
const GAP_ROWS: usize = 1;
/// The space between a question's label and its answer.
const GAP_COLUMNS: usize = 2;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState) {
    let appearance = input.appearance;
    let columns = width_inside_margins(area);
    let questions = &state.questions;
    let question_text = in_words_of_task(state, &state.question().ask);
    let current_choices = choice_lines(input, state.question(), state, columns);
    let verdict_rows = if area.width < DESKTOP_COLUMNS_MIN { VERDICT_ROWS_ON_PHONE } else { VERDICT_ROWS };
    let choice_heights = questions.iter().map(|question| choice_lines(input, question, state, columns).len());
    let choice_rows_max = choice_heights.max().unwrap_or(0);

    // The question is the page's headline. It gets blank rows around it only if everything below still fits.
    let answers = answer_rows(state, columns);
    let rows_with_full_list = choice_rows_max + GAP_ROWS + answers.len() + GAP_ROWS + verdict_rows;
    let below_question = chrome::draw_headline(frame, area, appearance, &question_text, rows_with_full_list);
    write_paragraph(frame, below_question, &current_choices);
    if input.is_seat() {
        // A seat appears in a browser, where the user can tap a choice or use a screen reader.
        make_choices_clickable(below_question, input, state);
        let answer = answer_text_in(state.question(), state.spec());
        input.announce_to_screen_reader(AnnouncementTopic::Goal, &question_text);
        input.announce_to_screen_reader(AnnouncementTopic::Prompt, &format!("Your answer: {answer}."));
    }

    // The choices of some questions take more rows than others. If there is room, always reserve the maximum, so that
    // the list of answers does not move from question to question.
    let rows_with_short_list = choice_rows_max + GAP_ROWS + LIST_ROWS_MIN + GAP_ROWS + verdict_rows;
    let choice_rows =
        if rows_with_short_list <= below_question.height.into() { choice_rows_max } else { current_choices.len() };
    let below_choices = skip_rows(below_question, choice_rows + GAP_ROWS);

    let [list_area, verdict_area] = list_and_verdict_areas(below_choices, answers.len(), verdict_rows);
    draw_answers(frame, list_area, input, state, &answers);

    let verdict_or_notice = verdict_or_notice(input, state, verdict_area);
    if input.is_seat() {
        input.announce_lines_to_screen_reader(AnnouncementTopic::Result, &verdict_or_notice);
    }
    if state.has_described_client() {
        // The example is a failing run or, for a safe client, a lost response that it survives.
        preview::draw_text_and_run(frame, verdict_area, appearance, &verdict_or_notice, state.example_trace());
    } else {
        // The user has yet to describe their client, so a notice replaces the verdict. A failing run would suggest
        // "not safe", so show a run without a fault.
        let faultless_run = without_fault_or_expectations(state.spec()).simulate().ok();
        preview::draw_text_and_run(frame, verdict_area, appearance, &verdict_or_notice, faultless_run.as_ref());
    }
}

/// Draws the preset services, each of which fills in the answers about the service.
pub(super) fn draw_services(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState) {
    let question = "Which service do you call?";
    let presets = Contract::known();
    let selected = presets.iter().position(|preset| preset.name == state.spec().settings().contract.name).unwrap_or(0);

    let below_question = chrome::draw_headline(frame, area, input.appearance, question, presets.len());
    let rows = list::draw(frame, below_question, input.appearance, selected, presets.len(), |index, columns| {
        LineBuilder::new(input.appearance).truncated_text(StyleRole::Text, &service_title(&presets[index]), columns)
    });
    for (row, index) in rows {
        input.add_click_target(row, Action::Nth(index));
    }

    input.announce_to_screen_reader(AnnouncementTopic::Goal, question);
    input.announce_to_screen_reader(
        AnnouncementTopic::Prompt,
        &format!("Your answer: {}.", service_title(&presets[selected])),
    );
}

/// The list of answers gets the rows that the verdict does not need: at least [`LIST_ROWS_MIN`], and at most all its
/// rows. The gap between the two is dropped if it would cut the verdict.
fn list_and_verdict_areas(area: Rect, answer_rows: usize, verdict_rows: usize) -> [Rect; 2] {
    let free_rows = usize::from(area.height).saturating_sub(GAP_ROWS + verdict_rows);
    let list_rows = free_rows.clamp(LIST_ROWS_MIN, answer_rows);
    let list_area = Rect { height: capped_u16(list_rows).min(area.height), ..area };

    let below_list = skip_rows(area, list_rows);
    let gap = if verdict_rows < below_list.height.into() { GAP_ROWS } else { 0 };
    [list_area, skip_rows(below_list, gap)]
}

/// A row of the list of answers. An answer that is too wide continues in further rows, which have no label.
struct AnswerRow<'a> {
    question: usize,
    label: Option<&'a str>,
    text: String,
}

fn label_columns(state: &AdviceState) -> usize {
    state.questions.iter().map(|question| width(&question.label)).max().unwrap_or(0) + GAP_COLUMNS
}

fn answer_rows(state: &AdviceState, columns: usize) -> Vec<AnswerRow<'_>> {
    let text_columns = columns.saturating_sub(label_columns(state));
    let mut rows = Vec::new();
    for (index, question) in state.questions.iter().enumerate() {
        let mut label = Some(&*question.label);
        for text in lines::wrap(&state.marked_answer(question), text_columns) {
            rows.push(AnswerRow { question: index, label: label.take(), text });
        }
    }
    rows
}

fn draw_answers(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState, rows: &[AnswerRow<'_>]) {
    let appearance = input.appearance;
    let indent = label_columns(state);
    let selected = rows.iter().position(|row| row.question == state.cursor);
    let is_continuation = |index: usize| rows[index].label.is_none();
    let shown = list::draw_with_headings(frame, area, appearance, selected, rows.len(), is_continuation, |index, _| {
        let AnswerRow { label, text, .. } = &rows[index];
        LineBuilder::new(appearance)
            .text(StyleRole::Dim, label.unwrap_or_default().to_owned())
            .pad_to(indent)
            .text(StyleRole::Text, text.clone())
    });

    let question_of = |(_, index): &(Rect, usize)| rows[*index].question;
    for answer in shown.chunk_by(|one, next| question_of(one) == question_of(next)) {
        let question = question_of(&answer[0]);
        let answer_area = answer.iter().map(|(row, _)| *row).reduce(Rect::union).unwrap_or_default();
        input.add_click_target(answer_area, Action::Nth(question));
        if question == state.cursor {
            let highlight = appearance.filled(StyleRole::Highlight);
            frame.buffer_mut().set_style(lines::without_left_margin(answer_area), highlight);
        }
    }
}

/// Adapts a text about a charge to the effect of the user's task, such as an email.
fn in_words_of_task(state: &AdviceState, text: &str) -> String {
    state.spec().settings().task.effect().substitute_nouns(text)
}

/// Makes the choices at the top of `area` clickable, except for the extra one that takes a typed time.
fn make_choices_clickable(area: Rect, input: &ViewInput<'_>, state: &AdviceState) {
    let question = state.question();
    let columns = width_inside_margins(area);
    let choices = choices(input, question, state, columns);
    let row_counts: Vec<usize> = choices.iter().map(Vec::len).collect();
    let rows: Vec<LineBuilder> = choices.into_iter().flatten().collect();

    let start = lines::without_left_margin(area);
    let mut places = lines::flow_places(&rows, columns).into_iter();
    for (index, row_count) in row_counts.into_iter().take(question.answers.len()).enumerate() {
        let place = places.by_ref().take(row_count).reduce(Rect::union).unwrap_or_default();
        let place = Rect { x: start.x + place.x, y: start.y + place.y, ..place }.intersection(area);
        input.add_click_target(place, Action::Value { row: state.cursor, index });
    }
}

fn choice_lines(input: &ViewInput<'_>, question: &Question, state: &AdviceState, columns: usize) -> Vec<Line<'static>> {
    let rows = choices(input, question, state, columns).into_iter().flatten().collect();
    lines::flow_into_lines(input.appearance, rows, columns)
}

/// The rows of a radio button. If its text wraps, each row fills the width, so that no other button starts beside it.
fn radio_button(input: &ViewInput<'_>, role: StyleRole, mark: &str, text: &str, columns: usize) -> Vec<LineBuilder> {
    let indent = " ".repeat(mark.len());
    let rows = lines::wrap(text, columns.saturating_sub(mark.len()));
    let row_columns = if rows.len() > 1 { columns } else { 0 };
    let starts = iter::once(mark).chain(iter::repeat(indent.as_str()));
    let rows = starts.zip(rows).map(|(start, row)| format!("{start}{row}"));
    rows.map(|row| LineBuilder::new(input.appearance).text(role, row).pad_to(row_columns)).collect()
}

/// One radio button for each of a question's choices.
fn choices(input: &ViewInput<'_>, question: &Question, state: &AdviceState, columns: usize) -> Vec<Vec<LineBuilder>> {
    let current = answer_text_in(question, state.spec());
    let checked = |text: &str| radio_button(input, StyleRole::Highlight, "(x) ", text, columns);
    let unchecked = |text: &str| radio_button(input, StyleRole::Text, "( ) ", text, columns);
    let typed = if question.id == RETENTION { state.typed_retention() } else { None };

    // The checked choice may say more than its listed text, such as the lifetime of a pinned key.
    let current_index = answer_index_in(question, state.spec());
    let mut choices = Vec::new();
    for (index, answer) in question.answers.iter().enumerate() {
        let is_checked = current_index == Some(index) && typed.is_none();
        choices.push(if is_checked { checked(&current) } else { unchecked(&in_words_of_task(state, &answer.say)) });
    }
    if question.id != RETENTION {
        return choices;
    }

    // The question on key retention has one more choice, for a typed time. Tab starts the typing. A seat does not
    // mention Tab, because a phone has no such key.
    let has_unlisted_time = current_index.is_none();
    if let Some(typed) = typed {
        choices.push(checked(&format!("a time such as 5m: {typed}_")));
    } else if has_unlisted_time {
        let text = if input.is_seat() { current } else { format!("{current} (Tab to change)") };
        choices.push(checked(&text));
    } else if !input.is_seat() {
        choices.push(unchecked("another time: Tab on a keyboard"));
    }
    choices
}

/// The text below the list of answers. It is the first of these that applies: an error, a request for the key
/// retention, a request to describe the client, the status of a search that has no result yet, or the verdict.
fn verdict_or_notice(input: &ViewInput<'_>, state: &AdviceState, area: Rect) -> Vec<Line<'static>> {
    let appearance = input.appearance;
    let columns = width_inside_margins(area);
    let wrapped = |role, text: &str| lines::wrap_styled(appearance, role, text, columns);
    if let Some(error_message) = &state.refused {
        return wrapped(StyleRole::WARNING, error_message);
    }
    if state.is_advice_waiting_for_retention() {
        let control = input.control_name("Enter", "next question");
        return wrapped(
            StyleRole::WARNING,
            &format!("A key only protects you until it expires. Choose an answer, then press {control}."),
        );
    }
    if !state.has_described_client() {
        let origin = if state.is_service_from_file() {
            "The answers about the service are from your file."
        } else {
            "These are defaults."
        };
        return wrapped(
            StyleRole::Text,
            &format!("{origin} A verdict appears when you answer the questions about your client."),
        );
    }
    let Some(assessment) = &state.search.latest else {
        return super::search_status(appearance, state, columns);
    };

    // The notice comes first, so that a small screen never shows the fix's verdict without it.
    let mut text = Vec::new();
    if let Some(notice) = state.preview_notice() {
        let saving = if state.answers_include_fix() && !input.is_seat() { " Ctrl-S saves its steps." } else { "" };
        text = wrapped(StyleRole::Highlight, &format!("{notice}{saving}"));
    }

    let rows = usize::from(area.height);
    let is_safe = assessment.advice.is_safe();
    let verdict_lines = state.advice_on_answers(&assessment.advice).verdict_lines();
    let verdict = wrapped(if is_safe { StyleRole::Good } else { StyleRole::Bad }, &verdict_lines[0]);
    let would_cut_conditions = is_safe && text.len() + verdict.len() > rows;
    text.extend(if would_cut_conditions { wrapped(StyleRole::Good, SHORT_SAFE_VERDICT) } else { verdict });

    // The second line gives an example of a failure, or explains what "safe" means.
    let explanation = verdict_lines.get(1).map_or_default(|line| wrapped(StyleRole::Text, line));
    if text.len() + explanation.len() <= rows {
        text.extend(explanation);
    }
    text
}
