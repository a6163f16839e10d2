//! The questions about one's own service and client, what is said of the answers, and the run that goes wrong.
//!
//! ```text
//! │ your service and client                               keyed │ bar
//! │▸takes a key    yes, where one is sent                       │
//! │ keeps it       24 hours                                     │
//! ├── Does the service take an idempotency key? (answer 1 of 3) ┤
//! │ Not safe: …                                                 │
//! │ (the ladder of the smallest run that goes wrong)            │
//! │ ←→ answer  = mend  Enter play  Ctrl-S save                  │ footer
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Rect};
use ratatui::text::Line;

use super::lines::{self, Words, columns_in};
use super::{chrome, list, whole};
use crate::advise::{Remedy, TOO_LONG, checklist};
use crate::model::text::width;
use crate::tui::advising::{Advising, Told};
use crate::tui::app::App;
use crate::tui::theme::{Glyph, StyleRole};

/// The least rows of the questions beside what would mend the policy, which is long.
const QUESTIONS_MIN: usize = 3;
/// The least columns in which the run stands beside the questions.
const SIDE_BY_SIDE: u16 = 132;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let Some(advising) = app.advising() else { return };
    let look = app.look;
    let scenario = advising.scenario();
    let questions = &advising.questions;
    let body = chrome::page(frame, area, app, "your service and client", &scenario.contract.name);
    let is_wide = body.width >= SIDE_BY_SIDE;
    let widths = [Constraint::Fill(2), Constraint::Fill(3)];
    let [left, beside] = if is_wide { chrome::side_by_side(frame, body, look, widths) } else { [body, Rect::ZERO] };
    let columns = columns_in(left);
    let height = usize::from(left.height);
    let mended = advising.mend_known();
    let least = if mended.is_some() { QUESTIONS_MIN } else { height / 2 };
    let mut said = advice_lines(app, advising, columns, height.saturating_sub(1 + least));
    let [top, rule, words] = list::above(left, questions.len(), said.len(), least);
    let column = questions.iter().map(|question| width(&question.label)).max().unwrap_or(0);
    list::draw(frame, top, look, (advising.cursor, questions.len()), |n, room| {
        let words = Words::new(look).say(StyleRole::Dim, questions[n].label.to_string()).upto(column + 2);
        words.cut(StyleRole::Text, &questions[n].said(scenario), room)
    });
    chrome::rule(frame, rule, look, &[], Glyph::TeeUp);
    if let Some(advice) = mended.filter(|_| is_wide) {
        // What is left to do: the run leaves room for it.
        let items = checklist::of(advice).into_iter();
        said.push(Line::default());
        said.extend(items.flat_map(|item| lines::wrapped(look, StyleRole::Text, &format!("[ ] {item}"), columns)));
    }
    let below = lines::lower(lines::paragraph(frame, words, &said), 1);
    if let Some(trace) = advising.told.latest.as_ref().and_then(|told| told.shown.as_ref()) {
        whole::draw(frame, if is_wide { beside } else { below }, look, trace);
    }
}

const TAKE_ON: &str = "= again takes it on. Ctrl-S saves it all as a checklist.";

fn advice_lines(app: &App, advising: &Advising, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let look = app.look;
    let say = |role, text: &str| lines::wrapped(look, role, text, columns);
    let question = advising.question();
    let all = question.answers.len();
    let place =
        question.given(advising.scenario()).map_or(String::new(), |given| format!(" (answer {} of {all})", given + 1));
    let search = |what: &str| {
        let saves = if advising.saves { ". It is saved when that is done" } else { "" };
        say(StyleRole::Dim, &format!("{what}{saves}{}", advising.told.dots()))
    };
    let mut lines = say(StyleRole::Title, &format!("{}{place}", advising.scenario().task.effect().say(&question.ask)));
    if let Some(problem) = &advising.refused {
        lines.extend(say(StyleRole::Late, problem));
        return lines;
    }
    if let Some(advice) = advising.mend_known() {
        // Whole sentences, and below them where the rest is.
        let taken = lines.len() + say(StyleRole::Dim, TAKE_ON).len();
        let told = advice.mend_told();
        let told = lines::sentences(&told, |part| say(StyleRole::Text, part).len() + taken <= rows);
        lines.extend(say(StyleRole::Text, told));
        if !matches!(advice.mend, Remedy::Unneeded | Remedy::None) {
            lines.extend(say(StyleRole::Dim, TAKE_ON));
        }
    } else if let Some(Told { advice, .. }) = &advising.told.latest {
        lines.extend(say(if advice.is_safe() { StyleRole::Good } else { StyleRole::Bad }, &advice.told()));
        if advising.mended {
            lines.extend(search("Looking for the smallest mend"));
        } else if !advice.is_safe() || advice.now.false_failures > 0 {
            lines.extend(say(StyleRole::Dim, "= finds the smallest mend."));
        }
    } else if advising.told.is_over() {
        lines.extend(say(StyleRole::Late, &format!("Not judged: {TOO_LONG}.")));
    } else {
        lines.extend(search("Trying every fault plan"));
    }
    lines
}
