//! The current question, all answers so far, and the verdict on them.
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

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::advise::Question;
use retryscope_core::internal::advise::{RETENTION, answer_text_in, faultless, given_in};
use retryscope_core::model::text::width;

use crate::frame::annotations::Topic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::keys::Action;
use crate::screens::advice::state::AdviceState;
use crate::stage::preview;
use crate::theme::StyleRole;
use crate::widgets::lines::{self, LineBuilder, capped_u16, columns_in, paragraph, skip_rows};
use crate::widgets::list;

/// The list of answers shrinks to this many rows to make room for the verdict.
const LIST_ROWS_MIN: usize = 3;
/// The rows that a verdict usually takes.
const VERDICT_ROWS: usize = 4;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, advising: &AdviceState) {
    let appearance = input.appearance;
    let columns = columns_in(area);
    let scenario = advising.scenario();
    let questions = &advising.questions;
    let choices_of = |question| lines::flow(appearance, choices(input, question, advising, columns), columns);
    let current = choices_of(advising.question());
    let verdict = verdict(input, advising, columns);
    // The tallest set of choices keeps the list in place from one question to the next.
    let tallest = questions.iter().map(|question| choices_of(question).len()).max().unwrap_or(0);
    let needed = tallest + questions.len() + VERDICT_ROWS + 2;
    let ask = scenario.task.effect().reword(&advising.question().ask);
    let rest = chrome::headline(frame, area, appearance, &ask, needed);
    let fits = tallest + LIST_ROWS_MIN + verdict.len() + 2 <= rest.height.into();
    paragraph(frame, rest, &current);
    if input.is_seat() {
        add_answer_targets(rest, input, advising);
        input.announce(Topic::Goal, &ask);
        input.announce(
            Topic::Prompt,
            &format!("Your answer: {}.", answer_text_in(advising.question(), advising.spec())),
        );
        input.announce_lines(Topic::Result, &verdict);
    }
    let rest = skip_rows(rest, if fits { tallest } else { current.len() } + 1);

    let list_rows = usize::from(rest.height).saturating_sub(verdict.len() + 1).clamp(LIST_ROWS_MIN, questions.len());
    let list_area = Rect { height: capped_u16(list_rows).min(rest.height), ..rest };
    let label_width = questions.iter().map(|question| width(&question.label)).max().unwrap_or(0);
    let rows = list::draw(frame, list_area, appearance, (advising.cursor, questions.len()), |n, room| {
        let label = LineBuilder::new(appearance).text(StyleRole::Dim, questions[n].label.to_string());
        label.pad_to(label_width + 2).cut(StyleRole::Text, &answer_text_in(&questions[n], advising.spec()), room)
    });
    for (row, index) in rows {
        input.add_target(row, Action::Nth(index));
    }
    let rest = skip_rows(rest, list_rows);
    let rest = skip_rows(rest, usize::from(verdict.len() < rest.height.into()));
    if advising.knows_client() {
        let shown = advising.search().latest.as_ref().and_then(|assessment| assessment.shown.as_ref());
        preview::below(frame, rest, appearance, &verdict, shown);
    } else {
        // The user has not described their client yet. A failing run would imply "not safe", so show no fault.
        preview::below(frame, rest, appearance, &verdict, faultless(advising.spec()).simulate().ok().as_ref());
    }
}

/// Makes each choice of the current question clickable. The choices are at the top of `area`.
fn add_answer_targets(area: Rect, input: &ViewInput<'_>, advising: &AdviceState) {
    let question = advising.question();
    let columns = columns_in(area);
    let places = lines::flow_places(&choices(input, question, advising, columns), columns);
    let start = lines::indented(area);
    for (place, index) in places.into_iter().zip(0..question.answers.len()) {
        let place = Rect { x: start.x + place.x, y: start.y + place.y, ..place }.intersection(area);
        input.add_target(place, Action::Value { row: advising.cursor, index });
    }
}

fn choices(input: &ViewInput<'_>, question: &Question, advising: &AdviceState, columns: usize) -> Vec<LineBuilder> {
    let current = answer_text_in(question, advising.spec());
    let choice = |text: &str, is_chosen| {
        let (role, mark) = if is_chosen { (StyleRole::Key, "(x)") } else { (StyleRole::Text, "( )") };
        LineBuilder::new(input.appearance).cut(role, &format!("{mark} {text}"), columns)
    };
    let typed = if question.id == RETENTION { advising.typed() } else { None };

    let texts = question.answers.iter().map(|answer| advising.scenario().task.effect().reword(&answer.say));
    let mut choices: Vec<_> = texts.map(|text| choice(&text, text == current && typed.is_none())).collect();
    if question.id == RETENTION {
        // One more choice stands for a typed time. `given_in` is `None` if the retention is none of the listed ones.
        // Tab starts the typing, which a seat does not mention, because a phone has no Tab key.
        choices.extend(match (typed, given_in(question, advising.spec())) {
            (Some(typed), _) => Some(choice(&format!("a time such as 5m: {typed}_"), true)),
            (None, None) if input.is_seat() => Some(choice(&current, true)),
            (None, None) => Some(choice(&format!("{current} (Tab to change)"), true)),
            (None, Some(_)) if input.is_seat() => None,
            (None, Some(_)) => Some(choice("another time: Tab on a keyboard", false)),
        });
    }
    choices
}

/// The verdict with its example or its limits, unless there is something more urgent to say.
fn verdict(input: &ViewInput<'_>, advising: &AdviceState, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.appearance;
    let wrapped = |role, text: &str| lines::wrapped(appearance, role, text, columns);
    if let Some(problem) = &advising.refused {
        return wrapped(StyleRole::Late, problem);
    }
    if advising.asks_for_retention() {
        let control = input.control("Enter", "next question");
        return wrapped(
            StyleRole::Late,
            &format!("A key only protects you until it expires. Choose an answer, then press {control}."),
        );
    }
    if !advising.knows_client() {
        return wrapped(
            StyleRole::Text,
            "These are defaults. A verdict appears when you answer the questions about your client.",
        );
    }
    let Some(assessment) = &advising.search().latest else { return super::progress(appearance, advising, columns) };
    let first = if assessment.advice.is_safe() { StyleRole::Good } else { StyleRole::Bad };
    let lines = [first, StyleRole::Text].into_iter().zip(advising.about_answers(&assessment.advice).verdict_lines());
    let mut text: Vec<_> = lines.flat_map(|(role, line)| wrapped(role, &line)).collect();
    if advising.is_preview() {
        let saving = if input.is_seat() { "" } else { " Ctrl-S saves its steps." };
        text.extend(wrapped(StyleRole::Text, &format!("These answers include the fix.{saving}")));
    }
    text
}
