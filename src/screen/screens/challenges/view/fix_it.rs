//! A fix-it challenge: the task, its settings with their values, the resulting code, and how to submit.
//!
//! ```text
//! ─ 4 Fix naive retry ─────────────────────────────────────────────────────
//!  Change the strategy so that no single fault causes a second charge …     headline
//! ▸Idempotency key  [no key] new each attempt  pinned key                   settings
//!  Lookup           [no lookup] by arguments  by key
//!  Not submitted yet. Press Enter to test it against every fault.           status
//!  │ for attempt in 1 to 3:                                                 code
//! ─ This run: request 1 is delayed ───────────────────────────────────────  the stage, if there is room
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use retryscope_core::internal::recipe;

use super::open::ChallengeInput;
use super::result;
use crate::challenge::Challenge;
use crate::explain::code::CodeView;
use crate::explain::wording;
use crate::frame::annotations::Topic;
use crate::frame::{chrome, titles};
use crate::keys::Action;
use crate::screens::challenges::settings::{Setting, Value};
use crate::screens::challenges::state::OpenChallenge;
use crate::screens::challenges::view as challenges;
use crate::stage::scene::Scene;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::code;
use crate::widgets::geometry::split;
use crate::widgets::lines::{
    LineBuilder, columns_in, extent, indented, lower, paragraph, styled, wrap, wrap_to_rows, write,
};

const VALUE_COLUMN: usize = 18;
/// The width from which the code is beside the settings.
const WIDE: u16 = 116;
/// The rows that the settings, the status and the code need more than the headline needs air.
const ROWS_MIN: usize = 20;
/// The fewest rows of a stage and its heading.
const STAGE_MIN: u16 = 7;
/// The rows that the stage needs more than the other settings do.
const COUNTEREXAMPLE_ROWS: usize = 11;
/// The rows that the reason why a fix fails gets even on a low screen.
const CAUSE_ROWS: usize = 3;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let Some((challenge, open)) = input.challenges.opened() else { return };
    let title = challenges::title(input.challenges);
    let body = chrome::page(frame, area, input.view, &title, &titles::status(input.view, area.width));
    let body = chrome::headline(frame, body, input.view.appearance, &challenge.ask, ROWS_MIN);
    input.view.announce(Topic::Goal, &format!("{title}. {}", challenge.ask));
    if open.judged.as_ref().is_some_and(|grade| grade.counterexample.is_some()) {
        return draw_counterexample(frame, body, input);
    }
    let scene = Scene::of(input.view, input.view.trace());
    let listing = CodeView::harness(scene.trace, &scene.world, None);
    let code_rows = extent(listing.lines.len() + 1);
    let rest = if body.width >= WIDE {
        let [form, code] =
            Layout::horizontal([Constraint::Fill(1), Constraint::Length(code::GENERATED_COLUMNS)]).areas(body);
        let form_rows = draw_form(frame, form, input, challenge, open).y - body.y;
        let height = form_rows.max(code_rows).min(body.height);
        code::draw(frame, Rect { height, ..code }, scene.appearance, &listing);
        lower(body, height.into())
    } else {
        let rest = draw_form(frame, body, input, challenge, open);
        let height = code_rows.min(rest.height);
        code::draw(frame, indented(Rect { height, ..rest }), scene.appearance, &listing);
        lower(rest, height.into())
    };
    if rest.height >= STAGE_MIN {
        let heading = format!("This run: {}", moves(input));
        chrome::rule(frame, Rect { height: 1, ..rest }, input.view.appearance, &[(0, &heading)], Glyph::TeeUp);
        result::draw_run(frame, lower(rest, 1), input);
    }
}

/// The faults of the run on screen, after the circumstances in which a submitted fix failed.
fn moves(input: &ChallengeInput<'_>) -> String {
    let scenario = input.view.trace().scenario();
    let chosen = input.challenges.chosen_spec().rules().chosen_in(input.view.spec());
    let mut clauses: Vec<String> = chosen.map(|circumstance| circumstance.describe(&scenario.task)).collect();
    if clauses.is_empty() || !scenario.fault.plan.is_empty() {
        clauses.push(wording::faults(&scenario.fault.plan));
    }
    clauses.join(", and ")
}

/// The run that breaks a submitted fix takes the place of the code, until a setting changes.
fn draw_counterexample(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let appearance = input.view.appearance;
    let verdict = format!("Not solved. {} Try another setting.", result::cause(input));
    input.view.announce(Topic::Result, &verdict);
    let rows = usize::from(area.height).saturating_sub(COUNTEREXAMPLE_ROWS + 1).max(CAUSE_ROWS);
    let verdict = wrap_to_rows(appearance, &verdict, columns_in(area), rows);
    let rest = paragraph(frame, area, &styled(appearance, StyleRole::Bad, verdict).collect::<Vec<_>>());
    let mut settings = Setting::offered_by(input.challenges.chosen_spec());
    if usize::from(rest.height) < settings.len() + COUNTEREXAMPLE_ROWS {
        settings = vec![input.challenges.fix_it_setting()];
    }
    draw_settings(frame, rest, input, &settings);
    result::draw_run(frame, lower(rest, settings.len()), input);
}

/// Draws the settings and the status. Returns the remaining area.
fn draw_form(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ChallengeInput<'_>,
    challenge: &Challenge,
    open: &OpenChallenge,
) -> Rect {
    let appearance = input.view.appearance;
    let columns = columns_in(area);
    let is_low = area.height < 17;
    let text = |role, text: &str, rows| styled(appearance, role, wrap_to_rows(appearance, text, columns, rows));

    let settings = Setting::offered_by(input.challenges.chosen_spec());
    draw_settings(frame, area, input, &settings);
    let mut rest = lower(area, settings.len());
    if !is_low {
        let scenario = input.view.trace().scenario();
        let explanation =
            input.challenges.fix_it_setting().value_in(input.challenges.chosen_spec(), input.view.spec()).explanation();
        let explanation = scenario.task.effect().reword(explanation);
        paragraph(frame, lower(rest, 1), &text(StyleRole::Text, &explanation, 2).collect::<Vec<_>>());
        rest = lower(rest, 3);
    }
    let (role, status) = status(input, challenge, open);
    challenges::announce_status(input, open, &status);
    // A result is never cut. On a low screen, a short status leaves its rows to the code.
    let usual_rows = if is_low { 1 } else { 3 + usize::from(area.height >= 26) * 2 };
    let status_rows = wrap(&status, columns).len().max(usual_rows);
    let status_area = Rect { height: extent(status_rows).min(rest.height), ..rest };
    paragraph(frame, status_area, &text(role, &status, status_rows).collect::<Vec<_>>());
    lower(rest, status_rows)
}

fn draw_settings(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, shown: &[Setting]) {
    let offered = Setting::offered_by(input.challenges.chosen_spec()).into_iter().enumerate();
    for ((row, setting), area) in offered.filter(|(_, setting)| shown.contains(setting)).zip(area.rows()) {
        draw_setting(frame, area, input, row, setting);
    }
}

/// Draws a setting with all its values, or with only the current one if they do not fit.
fn draw_setting(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, row: usize, setting: Setting) {
    let columns = usize::from(area.width);
    let appearance = input.view.appearance;
    let is_selected = setting == input.challenges.fix_it_setting();
    let current = setting.value_in(input.challenges.chosen_spec(), input.view.spec());
    let values = setting.values(input.challenges.chosen_spec(), input.view.spec());
    let fits_with = |label: fn(Value) -> String| {
        VALUE_COLUMN + values.iter().map(|value| label(*value).len() + 2).sum::<usize>() <= columns
    };
    let fits = fits_with(Value::short_label);
    let label = if fits && !fits_with(Value::label) { Value::short_label } else { Value::label };
    let mut line =
        LineBuilder::list_row(appearance, is_selected).text(StyleRole::Text, setting.name()).pad_to(VALUE_COLUMN);
    for (index, value) in values.iter().enumerate() {
        let [_, start] = split(area, extent(line.width()));
        if fits {
            let [place, _] = split(start, extent(label(*value).len() + 2));
            input.view.add_target(place, Action::Value { row, index });
        }
        if *value == current {
            let style = if is_selected { appearance.filled(StyleRole::Key) } else { appearance.style(StyleRole::Key) };
            let position = if fits { String::new() } else { format!(" {} of {}", index + 1, values.len()) };
            line = line.styled_text(format!("[{}]", label(*value)), style).text(StyleRole::Dim, position);
        } else if fits {
            line = line.text(StyleRole::Text, format!(" {} ", label(*value)));
        }
    }
    if !fits {
        input.view.add_target(area, Action::NextValue(row));
    }
    if is_selected {
        input.view.announce(Topic::Prompt, &format!("{}: {}.", setting.name(), current.label()));
    }
    write(frame, area, &line.line());
}

fn status(input: &ChallengeInput<'_>, challenge: &Challenge, open: &OpenChallenge) -> (StyleRole, String) {
    if let Some(problem) = input.edit.refused.clone() {
        return (StyleRole::Bad, problem);
    }
    let Some(grade) = &open.judged else {
        let submit = || (StyleRole::Late, "Not submitted yet. Press Enter to test this code.".to_owned());
        let notice = challenges::grading(input.challenges).or_else(|| challenges::hint(challenge, open));
        return notice.unwrap_or_else(submit);
    };
    if grade.score.is_some() {
        let done = input.view.appearance.glyph(Glyph::Done);
        let not_tested = format!("Not tested: {}.", input.challenges.chosen_spec().untested(input.view.spec()));
        let verdict = match input.challenges.chosen_spec().moral() {
            Some(moral) if grade.at_par => format!("Solved! {moral}"),
            None if grade.at_par => "Solved!".to_owned(),
            _ => "Solved, but there is a better fix.".to_owned(),
        };
        // The comparison with the best solution takes the room of the next step.
        let next = if grade.at_par { format!(" For real code, run {}.", recipe::COMMAND) } else { String::new() };
        return (StyleRole::Good, format!("{done} {verdict} {} {not_tested}{next}", grade.told));
    }
    (StyleRole::Bad, format!("Not solved. {}", grade.told))
}
