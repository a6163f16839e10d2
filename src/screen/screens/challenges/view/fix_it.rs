//! A fix-it challenge: the task, its settings, and the run that they lead to.
//!
//! ```text
//! ─ 4 Fix a reworded retry ─────────────────────────────────────────────────
//!  With a hashed key, acme paid twice. Prevent that …                         goal
//! ▸Idempotency key   no key [hashed key] pinned key   │ key = hash(args)      settings, and the code if there is room
//!  Lookup           [no lookup] by arguments          │ send(key, args)
//!  The harness computes the key from the arguments …                          the value's meaning, a hint or a verdict
//! ─ This run: response 1 is lost ──────────────────── Enter tests your fix ─
//!        ╭ Agent ──────╮   In flight   ╭ Ledger ──────╮                       stage
//! ```

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::text::width;

use super::open::ChallengeInput;
use super::{result, setting_rows};
use crate::explain::code::CodeView;
use crate::explain::wording;
use crate::frame::annotations::Topic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::screens::challenges::settings::Setting;
use crate::screens::challenges::state::OpenChallenge;
use crate::screens::challenges::view as challenges;
use crate::screens::game::view::{ROOMY_FROM, content};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::code;
use crate::widgets::geometry::PHONE_BELOW;
use crate::widgets::lines::{capped_u16, columns_in, indented, paragraph, skip_rows, styled, wrap_to_rows};

/// The width from which the code is beside the settings.
const WIDE: u16 = 116;
/// The code keeps this height whatever its length, so that the stage stays in place.
const CODE_ROWS: u16 = 11;
/// The code is shown only if this many rows remain for the stage and its heading.
const RUN_ROWS: u16 = 17;
/// The list of settings shrinks to leave this many rows for the stage and its heading. In a seat it shrinks sooner,
/// because the browser also shows the settings as buttons.
const RUN_ROWS_MIN: u16 = 8;
const SEAT_RUN_ROWS_MIN: u16 = RUN_ROWS;
/// The sentence that explains a value is dropped if it would leave fewer rows than this for the run and its status.
const RUN_ROWS_WITH_STATUS: u16 = 10;
const MESSAGE_ROWS_MAX: usize = 4;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let Some((challenge, open)) = input.challenges.opened() else { return };
    let view = input.view;
    let title = challenges::title(input.challenges);
    let status = if area.width < PHONE_BELOW { String::new() } else { titles::status(view, area.width) };
    let body = content(chrome::page(frame, area, view, &title, &status));
    view.announce(Topic::Goal, &format!("{title}. {}", challenge.ask));

    let scene = scene(view);
    // A grade has a score only if the challenge is solved.
    if let Some(grade) = open.judged.as_ref().filter(|grade| grade.score.is_some()) {
        return result::win(input, grade).draw(frame, body, view, &scene);
    }

    let rest = chrome::headline(frame, body, view.appearance, &challenge.ask, ROOMY_FROM.into());
    let run = if rest.width >= WIDE && rest.height >= CODE_ROWS + RUN_ROWS {
        let [form, code] = Layout::horizontal([Fill(1), Length(code::GENERATED_COLUMNS)]).areas(rest);
        draw_form(frame, form, input, open);
        draw_code(frame, code, &scene);
        skip_rows(rest, CODE_ROWS.into())
    } else {
        let rest = draw_form(frame, rest, input, open);
        let has_code = rest.height >= CODE_ROWS + RUN_ROWS;
        if has_code {
            draw_code(frame, indented(rest), &scene);
        }
        skip_rows(rest, if has_code { CODE_ROWS.into() } else { 0 })
    };

    // `point` is the height that the stage needs to show the outcome, such as both charges. If the heading would take
    // one of those rows, drop it, provided that a verdict describes the run too, or a phone would cut it anyway.
    let is_heading_optional = open.judged.is_some() || area.width < PHONE_BELOW;
    if is_heading_optional && run.height <= preview::heights(&Scene::whole(view.appearance, scene.trace)).point {
        return preview::draw_current(frame, run, &scene);
    }
    let [heading, stage] = Layout::vertical([Length(1), Fill(1)]).areas(run);
    draw_heading(frame, heading, input, open);
    preview::draw_current(frame, stage, &scene);
}

/// The run as far as it has played. It is spaced like the finished run, so that its rows do not move meanwhile.
fn scene<'a>(view: &ViewInput<'a>) -> Scene<'a> {
    let trace = view.trace();
    if view.clock.at >= trace.end() {
        return Scene::of_result(view.appearance, trace);
    }
    Scene { future: false, page_end: Some(trace.end()), allows_large_type: false, ..Scene::of(view, trace) }
}

fn draw_code(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let listing = CodeView::harness(scene.trace, &scene.world, None);
    let height = capped_u16(listing.lines.len() + 1).min(CODE_ROWS);
    code::draw(frame, Rect { height, ..area }, scene.appearance, &listing);
}

/// Draws the settings and the message below them. Returns the remaining area.
fn draw_form(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, open: &OpenChallenge) -> Rect {
    let appearance = input.view.appearance;
    let settings = capped_u16(Setting::offered_by(input.challenges.chosen_spec()).len());
    let room = area.height.saturating_sub(if input.view.is_seat() { SEAT_RUN_ROWS_MIN } else { RUN_ROWS_MIN });

    let notice = notice(input, open);
    let is_notice = notice.is_some();
    let (role, text) = notice.unwrap_or_else(|| (StyleRole::Text, explanation(input)));
    let mut message: Vec<Line<'_>> =
        styled(appearance, role, wrap_to_rows(appearance, &text, columns_in(area), MESSAGE_ROWS_MAX)).collect();
    if !is_notice && !input.view.is_seat() && settings + capped_u16(message.len()) + RUN_ROWS_WITH_STATUS > area.height
    {
        message.clear();
    }

    let message_rows = capped_u16(message.len());
    let rows = [Length(room.saturating_sub(message_rows).clamp(1, settings)), Length(message_rows), Fill(1)];
    let gap = u16::from(area.height >= ROOMY_FROM);
    let [list, message_area, rest] = Layout::vertical(rows).spacing(gap).areas(area);
    setting_rows::draw(frame, list, input);
    paragraph(frame, message_area, &message);
    challenges::announce_status(input, open, &text);
    rest
}

/// An error, the verdict on a submission, its progress, or a hint.
fn notice(input: &ChallengeInput<'_>, open: &OpenChallenge) -> Option<(StyleRole, String)> {
    let problem = input.edit.refused.clone().or_else(|| Some(result::rejection(input, open.judged.as_ref()?)));
    problem
        .map(|problem| (StyleRole::Lost, problem))
        .or_else(|| challenges::grading(input))
        .or_else(|| challenges::hint(input.challenges.chosen(), open))
}

/// The meaning of the selected value.
fn explanation(input: &ChallengeInput<'_>) -> String {
    let run = input.edit.spec();
    let value = input.challenges.fix_it_setting().value_in(input.challenges.chosen_spec(), run);
    run.plain().task.effect().reword(value.explanation())
}

/// Names the run. One right run is not yet a solution, so the heading also says how to submit, if there is room.
fn draw_heading(frame: &mut Frame<'_>, row: Rect, input: &ChallengeInput<'_>, open: &OpenChallenge) {
    /// The rule and the spaces around the two texts.
    const RULE_COLUMNS: usize = 7;
    let title = format!("This run: {}", events(input));
    let submit = format!("{} tests your fix", input.view.control("Enter", "submit"));
    let has_room = width(&title) + submit.len() + RULE_COLUMNS <= row.width.into();
    chrome::bar(
        frame,
        row,
        input.view.appearance,
        &title,
        if has_room && open.judged.is_none() { &submit } else { "" },
    );
}

/// The faults of the run on screen, after the circumstances in which a submitted fix failed.
fn events(input: &ChallengeInput<'_>) -> String {
    if let Some(failure) = &input.challenges.failure {
        return failure.describe();
    }
    let scenario = input.view.trace().scenario();
    let chosen = input.challenges.chosen_spec().rules().chosen_in(input.view.spec());
    let mut clauses: Vec<String> = chosen.map(|circumstance| circumstance.describe(&scenario.task)).collect();
    if clauses.is_empty() || !scenario.fault.plan.is_empty() {
        clauses.push(wording::faults(&scenario.fault.plan));
    }
    clauses.join(", and ")
}
