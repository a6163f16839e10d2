//! A fix-it challenge, in which the player repairs a strategy: the goal, the settings, and the run that they lead to.
//!
//! ```text
//! ─ 4 Fix a reworded retry ─────────────────────────────────────────────────
//!  With a hashed key, acme paid twice. Prevent that …                         goal
//! ▸Idempotency key   no key [hashed key] pinned key   │ key = hash(args)      settings, and the code if there is room
//!  Lookup           [no lookup] by arguments          │ send(key, args)
//!  The harness computes the key from the arguments …                          message
//! ─ This run: response 1 is lost ──────────────────── Enter tests your fix ─  heading
//!        ╭ Agent ──────╮   In flight   ╭ Ledger ──────╮                       stage
//! ```
//!
//! The message normally explains the selected value. When the player submits the fix, a *grader* tries to break it. If
//! the fix fails, the message becomes a *rejection*, which describes the failing run.
//!
//! A short window keeps room for the stage by giving up other parts: first the code, then the explanation, and then
//! some rows of the settings list. The heading may go too.

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::text::width;

use super::open::ChallengeInput;
use super::{messages, result, setting_rows};
use crate::explain::code::CodeView;
use crate::explain::wording;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::screens::challenges::settings::FixSetting;
use crate::screens::challenges::state::OpenChallenge;
use crate::screens::game::view::{HEIGHT_MIN_FOR_GAPS, content_area};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::code;
use crate::widgets::geometry::DESKTOP_COLUMNS_MIN;
use crate::widgets::lines::{
    capped_u16, skip_rows, styled, width_inside_margins, without_left_margin, wrap_to_rows, write_paragraph,
};

/// The width from which the code is beside the settings.
const CODE_BESIDE_SETTINGS_FROM: u16 = 116;
/// The code keeps this height whatever its length, so that the stage stays in place.
const CODE_ROWS: u16 = 11;
/// The height of a comfortable stage with its heading. The code is shown only if this many rows remain below it.
const COMFORTABLE_RUN_ROWS: u16 = 17;
const MESSAGE_ROWS_MAX: usize = 4;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let Some((challenge, open)) = input.challenges.opened() else { return };
    let view = input.view;
    let goal = &challenge.ask;
    let is_phone = area.width < DESKTOP_COLUMNS_MIN;
    let title = messages::title(input.challenges);
    let status = if is_phone { String::new() } else { titles::status_label(view, area.width) };
    let body = content_area(chrome::draw_title_and_footer(frame, area, view, &title, &status));
    view.announce_to_screen_reader(AnnouncementTopic::Goal, &format!("{title}. {goal}"));

    let scene = scene(view);
    if let Some(grade) = open.winning_grade() {
        return result::win_panel(input, grade).draw(frame, body, view, &scene);
    }

    // The goal gets blank rows around it only if `HEIGHT_MIN_FOR_GAPS` rows remain below it.
    let below_goal = chrome::draw_headline(frame, body, view.appearance, goal, HEIGHT_MIN_FOR_GAPS.into());
    let run_area = draw_settings_and_code(frame, below_goal, input, open, &scene);

    // The heading adds little in two cases: a rejection already describes the run, or a phone would cut the heading.
    let is_heading_optional = open.failing_grade().is_some() || is_phone;
    // Drop an optional heading if the stage needs every row to show the outcome.
    if is_heading_optional && run_area.height <= rows_to_show_outcome(&scene) {
        return preview::draw_at_clock_time(frame, run_area, &scene);
    }
    let [heading, stage] = Layout::vertical([Length(1), Fill(1)]).areas(run_area);
    draw_heading(frame, heading, input, open);
    preview::draw_at_clock_time(frame, stage, &scene);
}

/// Draws the settings and, if the run keeps enough rows, the code beside or below them. Returns the area for the run.
fn draw_settings_and_code(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ChallengeInput<'_>,
    open: &OpenChallenge,
    scene: &Scene<'_>,
) -> Rect {
    if area.width >= CODE_BESIDE_SETTINGS_FROM && area.height >= CODE_ROWS + COMFORTABLE_RUN_ROWS {
        let [settings, code] = Layout::horizontal([Fill(1), Length(code::GENERATED_COLUMNS)]).areas(area);
        draw_settings(frame, settings, input, open);
        draw_code(frame, code, scene);
        return skip_rows(area, CODE_ROWS.into());
    }

    let below_settings = draw_settings(frame, area, input, open);
    if below_settings.height < CODE_ROWS + COMFORTABLE_RUN_ROWS {
        return below_settings;
    }
    draw_code(frame, without_left_margin(below_settings), scene);
    skip_rows(below_settings, CODE_ROWS.into())
}

/// The height that the stage needs to show the outcome of the finished run, such as both charges of a duplicate.
fn rows_to_show_outcome(scene: &Scene<'_>) -> u16 {
    preview::heights(&Scene::at_end_of_run(scene.appearance, scene.trace)).up_to_outcome
}

/// The run as far as it has played. `page_end` spaces its rows for the whole run, so that they do not move meanwhile.
fn scene<'a>(view: &ViewInput<'a>) -> Scene<'a> {
    let trace = view.trace();
    if view.clock.at >= trace.end() {
        return Scene::of_result(view.appearance, trace);
    }
    Scene {
        shows_future: false,
        page_end: Some(trace.end()),
        allows_large_type: false,
        ..Scene::at_clock_time(view, trace)
    }
}

fn draw_code(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    const CAPTION_ROWS: usize = 1;

    let run_to_diff_against = None;
    let listing = CodeView::for_harness(scene.trace, &scene.snapshot, run_to_diff_against);
    let height = capped_u16(listing.lines.len() + CAPTION_ROWS).min(CODE_ROWS);
    code::draw(frame, Rect { height, ..area }, scene.appearance, &listing);
}

/// Draws the settings and the message. Returns the remaining area.
fn draw_settings(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, open: &OpenChallenge) -> Rect {
    /// The explanation is dropped if it would leave fewer rows than this for the run.
    const RUN_ROWS_BELOW_EXPLANATION: u16 = 10;
    /// The list of settings shrinks to leave this many rows for the run.
    const RUN_ROWS_MIN: u16 = 8;

    let appearance = input.view.appearance;
    let is_seat = input.view.is_seat();
    let setting_count = capped_u16(FixSetting::offered_by(input.challenges.selected_spec()).len());

    let feedback = feedback(input, open);
    let is_explanation = feedback.is_none();
    let (role, text) = feedback.unwrap_or_else(|| (StyleRole::Text, explanation_of_selected_value(input)));
    let mut message: Vec<Line<'_>> =
        styled(appearance, role, wrap_to_rows(appearance, &text, width_inside_margins(area), MESSAGE_ROWS_MAX))
            .collect();

    // A terminal makes room for the run by dropping the explanation.
    let crowds_out_run = setting_count + capped_u16(message.len()) + RUN_ROWS_BELOW_EXPLANATION > area.height;
    if is_explanation && crowds_out_run && !is_seat {
        message.clear();
    }

    // A seat shrinks the list further instead, because its browser also shows the settings as buttons.
    let run_rows = if is_seat { COMFORTABLE_RUN_ROWS } else { RUN_ROWS_MIN };
    let message_rows = capped_u16(message.len());
    let list_rows = area.height.saturating_sub(run_rows + message_rows).clamp(1, setting_count);

    let rows = [Length(list_rows), Length(message_rows), Fill(1)];
    let gap = u16::from(area.height >= HEIGHT_MIN_FOR_GAPS);
    let [list, message_area, below_settings] = Layout::vertical(rows).spacing(gap).areas(area);
    setting_rows::draw(frame, list, input);
    write_paragraph(frame, message_area, &message);
    messages::announce_status(input.view, open, &text);
    below_settings
}

/// A message that replaces the explanation: an error, a rejection, the grader's progress, or a hint.
fn feedback(input: &ChallengeInput<'_>, open: &OpenChallenge) -> Option<(StyleRole, String)> {
    if let Some(error) = &input.editor.refused {
        return Some((StyleRole::Lost, error.clone()));
    }
    if let Some(grade) = open.failing_grade() {
        return Some((StyleRole::Lost, result::rejection_reason(input, grade)));
    }
    messages::grading_progress(input.view, input.challenges)
        .or_else(|| messages::hint(input.challenges.selected_challenge(), open))
}

fn explanation_of_selected_value(input: &ChallengeInput<'_>) -> String {
    let run = input.editor.spec();
    let value = input.challenges.selected_setting().value_in(input.challenges.selected_spec(), run);
    run.base_scenario().task.effect().substitute_nouns(value.explanation())
}

/// Names the run. A fix that survives this run may fail others, so the heading also says how to test it, if that fits.
fn draw_heading(frame: &mut Frame<'_>, row: Rect, input: &ChallengeInput<'_>, open: &OpenChallenge) {
    /// The rule and the spaces around the two texts.
    const RULE_COLUMNS: usize = 7;
    let title = format!("This run: {}", describe_run(input));
    let submit = format!("{} tests your fix", input.view.control_name("Enter", "submit"));
    let has_room = width(&title) + submit.len() + RULE_COLUMNS <= row.width.into();
    let prompt = if has_room && open.failing_grade().is_none() { &submit } else { "" };
    chrome::rule_with_titles(frame, row, input.view.appearance, &title, prompt);
}

/// What happens to the run on screen: any circumstances that the grader added to break the fix, and then its faults.
fn describe_run(input: &ChallengeInput<'_>) -> String {
    // The grader also tries runs that the level's own tricks cannot produce, such as one with a 503. Such a failure
    // describes itself.
    if let Some(failure) = &input.challenges.shown_failure {
        return failure.describe();
    }
    let scenario = input.view.trace().scenario();
    let level_rules = input.challenges.selected_spec().rules();
    // The grader chooses among the level's optional circumstances, such as a restart, as a player would in a game.
    let added_by_grader = level_rules.chosen_circumstances_in(input.view.spec());
    let mut clauses: Vec<String> = added_by_grader.map(|circumstance| circumstance.describe(&scenario.task)).collect();
    let has_faults = !scenario.fault.plan.is_empty();
    if has_faults || clauses.is_empty() {
        clauses.push(wording::faults_clause(&scenario.fault.plan));
    }
    clauses.join(", and ")
}
