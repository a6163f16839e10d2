//! The page after the last question: one verdict, the run that proves it, and the first actions.
//!
//! ```text
//!  Not safe: it can cause a duplicate …                      the verdict
//!  Example: call 1: the response is lost.                    its assumptions, or the cause of the failure
//!     Agent          In flight          Ledger               the run
//!  Your client needs 4 changes:
//!  - Pin the key: save it and the first …                    at most three actions
//!  Enter shows 1 more change.
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::assumption::proviso;
use retryscope_core::internal::recipe::fix::FixLine;
use retryscope_core::model::number::counted;

use super::{prompt, styled};
use crate::frame::annotations::Topic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::AdviceState;
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::Appearance;
use crate::widgets::geometry::PHONE_BELOW;
use crate::widgets::lines::{capped_u16, columns_in, paragraph};

const ACTIONS_MAX: usize = 3;
/// Later actions go to the next page, to leave the picture this many rows.
const PICTURE_ROWS: usize = 8;
/// A smaller picture is left out.
const PICTURE_ROWS_MIN: u16 = 5;
/// A picture needs no more rows, so the actions stay close to it.
const PICTURE_ROWS_MAX: u16 = 22;

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    advising: &AdviceState,
    advice: &SpecAdvice,
) {
    let appearance = input.appearance;
    let columns = columns_in(area);
    let (headline, reasons) = verdict(advice, area.width < PHONE_BELOW);
    let reasons = rows(appearance, &reasons, columns);
    let changes: Vec<FixLine> =
        advice.fix_outline().into_iter().filter(|line| !matches!(line, FixLine::Remark(_))).collect();
    let actions = |count| rows(appearance, first_steps(&changes, count), columns);

    let needed = reasons.len() + PICTURE_ROWS + actions(ACTIONS_MAX).len() + 1;
    let rest = chrome::headline(frame, area, appearance, &headline, needed);
    let rest = paragraph(frame, rest, &reasons);

    // List as many changes as leave room for the picture, but at least one.
    let fits = |count: &usize| PICTURE_ROWS + actions(*count).len() < rest.height.into();
    let count = (1..=ACTIONS_MAX).rev().find(fits).unwrap_or(1);
    let control = input.control("Enter", "next page");
    let next = match changes.iter().filter(|line| is_step(line)).count().saturating_sub(count) {
        0 => format!("{control} shows the details."),
        more => format!("{control} shows {}.", counted(more, "more change")),
    };
    let rest = prompt(frame, rest, appearance, &next);

    let actions = actions(count);
    let spacing = u16::from(usize::from(rest.height) > PICTURE_ROWS + actions.len() + 4);
    let heights =
        [Constraint::Length(0), Constraint::Max(PICTURE_ROWS_MAX), Constraint::Min(capped_u16(actions.len()))];
    let [_, picture, below] = Layout::vertical(heights).spacing(spacing).areas(rest);
    let run = advising.search().latest.as_ref().and_then(|assessment| assessment.shown.as_ref());
    if let Some(run) = run
        && picture.height >= PICTURE_ROWS_MIN
    {
        preview::draw_current(frame, picture, &Scene::whole(appearance, run));
    }
    paragraph(frame, below, &actions);

    input.announce(Topic::Goal, &headline);
    input.announce_lines(Topic::Result, reasons.iter().chain(&actions));
}

/// The headline, and the lines between it and the picture.
fn verdict(advice: &SpecAdvice, is_phone: bool) -> (String, Vec<FixLine>) {
    if !advice.results().is_safe() {
        let example = advice.failure().map(|failure| FixLine::Remark(format!("Example: {}.", failure.describe())));
        return (advice.objection(), example.into_iter().collect());
    }

    let named = advice.assumptions().named;
    let example = FixLine::Remark("In this run, the first response is lost.".to_owned());
    // A single assumption goes into the headline, except on a phone. Otherwise they are listed below it.
    if named.len() <= usize::from(!is_phone) {
        return (format!("Safe{}.", proviso(&named)), vec![example]);
    }
    let conditions = named.iter().map(|assumption| FixLine::Step(assumption.sentence()));
    let headline = if named.len() == 1 { "Safe, if this holds:" } else { "Safe, if all of these hold:" };
    (headline.to_owned(), conditions.chain([example]).collect())
}

const fn is_step(line: &FixLine) -> bool {
    matches!(line, FixLine::Step(_))
}

/// The start of a fix, up to its step number `count`.
fn first_steps(changes: &[FixLine], count: usize) -> &[FixLine] {
    let steps = changes.iter().enumerate().filter(|(_, line)| is_step(line));
    &changes[..steps.take(count).last().map_or(0, |(index, _)| index + 1)]
}

fn rows(appearance: Appearance, sentences: &[FixLine], columns: usize) -> Vec<Line<'static>> {
    sentences.iter().flat_map(|sentence| styled(appearance, sentence, columns)).collect()
}
