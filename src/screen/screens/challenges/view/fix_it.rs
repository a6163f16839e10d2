//! A fix-it challenge, in which the player repairs a strategy: the goal, the settings, and the run that they lead to.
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
use super::{messages, result, setting_rows};
use crate::explain::code::CodeView;
use crate::explain::wording;
use crate::frame::annotations::Topic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::screens::challenges::settings::Setting;
use crate::screens::challenges::state::OpenChallenge;
use crate::screens::game::view::{HEIGHT_FOR_BLANK_ROWS, content_area};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::code;
use crate::widgets::geometry::PHONE_BELOW_COLUMNS;
use crate::widgets::lines::{capped_u16, columns_in, indented, skip_rows, styled, wrap_to_rows, write_paragraph};

/// The width from which the code is beside the settings.
const CODE_BESIDE_FORM_FROM: u16 = 116;
/// The code keeps this height whatever its length, so that the stage stays in place.
const CODE_ROWS: u16 = 11;
/// The code is shown only if this many rows remain for the stage and its heading.
const RUN_ROWS_WITH_CODE: u16 = 17;
/// The list of settings shrinks to leave this many rows for the stage and its heading. In a seat it shrinks sooner,
/// because the browser also shows the settings as buttons.
const RUN_ROWS_MIN: u16 = 8;
const SEAT_RUN_ROWS_MIN: u16 = RUN_ROWS_WITH_CODE;
/// The sentence that explains a value is dropped if it would leave fewer rows than this for the run and its status.
const RUN_ROWS_WITH_EXPLANATION: u16 = 10;
const MESSAGE_ROWS_MAX: usize = 4;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let Some((challenge, open)) = input.challenges.opened() else { return };
    let view = input.view;
    let title = messages::title(input.challenges);
    let status = if area.width < PHONE_BELOW_COLUMNS { String::new() } else { titles::status(view, area.width) };
    let body = content_area(chrome::draw_title_and_footer(frame, area, view, &title, &status));
    view.announce_to_screen_reader(Topic::Goal, &format!("{title}. {}", challenge.ask));

    let scene = scene(view);
    if let Some(grade) = open.winning_grade() {
        return result::win(input, grade).draw(frame, body, view, &scene);
    }

    // The goal gets margins only if the form below it still has room for the gaps between its parts.
    let rows_needed_below = usize::from(HEIGHT_FOR_BLANK_ROWS);
    let below_goal = chrome::headline(frame, body, view.appearance, &challenge.ask, rows_needed_below);
    let run_area = draw_form_and_code(frame, below_goal, input, open, &scene);

    // The heading names the run. It is optional if a rejection above describes that run already, or if a phone would
    // cut it anyway. It then gives its row to a stage that is too short to show the outcome.
    let shows_rejection = open.grade().is_some();
    let is_heading_optional = shows_rejection || area.width < PHONE_BELOW_COLUMNS;
    if is_heading_optional && run_area.height <= rows_to_show_outcome(&scene) {
        return preview::draw_current(frame, run_area, &scene);
    }
    let [heading, stage] = Layout::vertical([Length(1), Fill(1)]).areas(run_area);
    draw_heading(frame, heading, input, open);
    preview::draw_current(frame, stage, &scene);
}

/// Draws the settings and, if the run keeps enough rows, the code beside or below them. Returns the area for the run.
fn draw_form_and_code(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ChallengeInput<'_>,
    open: &OpenChallenge,
    scene: &Scene<'_>,
) -> Rect {
    if area.width >= CODE_BESIDE_FORM_FROM && area.height >= CODE_ROWS + RUN_ROWS_WITH_CODE {
        let [form, code] = Layout::horizontal([Fill(1), Length(code::GENERATED_COLUMNS)]).areas(area);
        draw_form(frame, form, input, open);
        draw_code(frame, code, scene);
        return skip_rows(area, CODE_ROWS.into());
    }

    let below_form = draw_form(frame, area, input, open);
    if below_form.height < CODE_ROWS + RUN_ROWS_WITH_CODE {
        return below_form;
    }
    draw_code(frame, indented(below_form), scene);
    skip_rows(below_form, CODE_ROWS.into())
}

/// The height that the stage needs to show the outcome of the finished run, such as both charges of a duplicate.
fn rows_to_show_outcome(scene: &Scene<'_>) -> u16 {
    preview::heights(&Scene::finished(scene.appearance, scene.trace)).up_to_outcome
}

/// The run as far as it has played. `page_end` spaces its rows for the whole run, so that they do not move meanwhile.
fn scene<'a>(view: &ViewInput<'a>) -> Scene<'a> {
    let trace = view.trace();
    if view.clock.at >= trace.end() {
        return Scene::of_result(view.appearance, trace);
    }
    Scene { shows_future: false, page_end: Some(trace.end()), allows_large_type: false, ..Scene::of(view, trace) }
}

fn draw_code(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let listing = CodeView::harness(scene.trace, &scene.snapshot, None);
    let height = capped_u16(listing.lines.len() + 1).min(CODE_ROWS);
    code::draw(frame, Rect { height, ..area }, scene.appearance, &listing);
}

/// Draws the settings, and below them a [`notice`] or else the meaning of the selected value. Returns the remaining
/// area.
fn draw_form(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, open: &OpenChallenge) -> Rect {
    let appearance = input.view.appearance;
    let setting_count = capped_u16(Setting::offered_by(input.challenges.selected_level()).len());
    let run_rows_min = if input.view.is_seat() { SEAT_RUN_ROWS_MIN } else { RUN_ROWS_MIN };
    let form_rows_max = area.height.saturating_sub(run_rows_min);

    let notice = notice(input, open);
    let is_message_optional = notice.is_none() && !input.view.is_seat();
    let (role, text) = notice.unwrap_or_else(|| (StyleRole::Text, meaning_of_selected_value(input)));
    let mut message: Vec<Line<'_>> =
        styled(appearance, role, wrap_to_rows(appearance, &text, columns_in(area), MESSAGE_ROWS_MAX)).collect();
    let crowds_out_run = setting_count + capped_u16(message.len()) + RUN_ROWS_WITH_EXPLANATION > area.height;
    if is_message_optional && crowds_out_run {
        message.clear();
    }

    let message_rows = capped_u16(message.len());
    let list_rows = form_rows_max.saturating_sub(message_rows).clamp(1, setting_count);
    let rows = [Length(list_rows), Length(message_rows), Fill(1)];
    let gap = u16::from(area.height >= HEIGHT_FOR_BLANK_ROWS);
    let [list, message_area, below_form] = Layout::vertical(rows).spacing(gap).areas(area);
    setting_rows::draw(frame, list, input);
    write_paragraph(frame, message_area, &message);
    messages::announce_status(input.view, open, &text);
    below_form
}

/// An error, the verdict on a submission, its progress, or a hint.
fn notice(input: &ChallengeInput<'_>, open: &OpenChallenge) -> Option<(StyleRole, String)> {
    if let Some(error) = &input.edit.refused {
        return Some((StyleRole::Lost, error.clone()));
    }
    if let Some(grade) = open.grade() {
        return Some((StyleRole::Lost, result::rejection(input, grade)));
    }
    messages::grading_progress(input.view, input.challenges)
        .or_else(|| messages::hint(input.challenges.selected_challenge(), open))
}

fn meaning_of_selected_value(input: &ChallengeInput<'_>) -> String {
    let run = input.edit.spec();
    let value = input.challenges.selected_setting().value_in(input.challenges.selected_level(), run);
    run.base_scenario().task.effect().substitute_nouns(value.explanation())
}

/// Names the run. A fix that survives this run may fail others, so the heading also says how to test it, if that fits.
fn draw_heading(frame: &mut Frame<'_>, row: Rect, input: &ChallengeInput<'_>, open: &OpenChallenge) {
    /// The rule and the spaces around the two texts.
    const RULE_COLUMNS: usize = 7;
    let title = format!("This run: {}", describe_run(input));
    let submit = format!("{} tests your fix", input.view.control_name("Enter", "submit"));
    let has_room = width(&title) + submit.len() + RULE_COLUMNS <= row.width.into();
    let prompt = if has_room && open.grade().is_none() { &submit } else { "" };
    chrome::rule_with_titles(frame, row, input.view.appearance, &title, prompt);
}

/// What happens to the run on screen: any circumstances that the grader added to break the fix, and then its faults.
fn describe_run(input: &ChallengeInput<'_>) -> String {
    // The grader also tries runs that the level's own tricks cannot produce, such as one with a 503. Such a failure
    // describes itself.
    if let Some(failure) = &input.challenges.failure {
        return failure.describe();
    }
    let scenario = input.view.trace().scenario();
    let level_rules = input.challenges.selected_level().rules();
    // The grader chooses among the level's optional circumstances, such as a restart, as a player would in a game.
    let added_by_grader = level_rules.chosen_in(input.view.spec());
    let mut clauses: Vec<String> = added_by_grader.map(|circumstance| circumstance.describe(&scenario.task)).collect();
    let has_faults = !scenario.fault.plan.is_empty();
    if has_faults || clauses.is_empty() {
        clauses.push(wording::faults(&scenario.fault.plan));
    }
    clauses.join(", and ")
}
