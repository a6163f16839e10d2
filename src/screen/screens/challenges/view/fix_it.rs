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
//! the fix fails, the message becomes a *rejection*, which describes the failing run. The stage then shows that run.

mod layout;

use layout::{Areas, Content};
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
use crate::widgets::lines::{capped_u16, styled, wrap_to_rows, write_paragraph};

const MESSAGE_ROWS_MAX: usize = 4;
/// An error or a rejection has the same colour as a lost message.
const ERROR_ROLE: StyleRole = StyleRole::Lost;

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

    // The goal gets blank rows around it only if enough rows remain below it.
    let rows_needed_below = usize::from(HEIGHT_MIN_FOR_GAPS);
    let below_goal = chrome::draw_headline(frame, body, view.appearance, goal, rows_needed_below);

    let feedback = feedback(input, open);
    let is_explanation = feedback.is_none();
    let (role, message) = feedback.unwrap_or_else(|| (StyleRole::Text, explanation_of_selected_value(input)));
    let wrapped = wrap_to_rows(view.appearance, &message, layout::message_columns(below_goal), MESSAGE_ROWS_MAX);
    let message_lines: Vec<Line<'_>> = styled(view.appearance, role, wrapped).collect();

    let content = Content {
        setting_count: capped_u16(FixSetting::offered_by(input.challenges.selected_spec()).len()),
        message_rows: capped_u16(message_lines.len()),
        is_message_optional: is_explanation,
        is_seat: view.is_seat(),
    };
    let areas = Areas::new(below_goal, content);

    setting_rows::draw(frame, areas.settings, input);
    write_paragraph(frame, areas.message, &message_lines);
    messages::announce_status(view, open, &message);
    if let Some(code_area) = areas.code {
        draw_code(frame, code_area, &scene);
    }

    // If rows are short, the stage may take the heading's row. That is allowed if a rejection already describes the
    // run, or on a phone, which would cut the heading anyway.
    let is_heading_optional = open.failing_grade().is_some() || is_phone;
    if is_heading_optional && stage_needs_every_row(areas.run, &scene) {
        preview::draw_at_clock_time(frame, areas.run, &scene);
    } else {
        let [heading, stage] = Layout::vertical([Length(1), Fill(1)]).areas(areas.run);
        draw_heading(frame, heading, input, open);
        preview::draw_at_clock_time(frame, stage, &scene);
    }
}

/// The run as far as it has played.
fn scene<'a>(view: &ViewInput<'a>) -> Scene<'a> {
    let trace = view.trace();
    if view.clock.at >= trace.end() {
        // This scene scrolls to the last duplicate, if the run has one.
        return Scene::of_result(view.appearance, trace);
    }
    Scene {
        shows_future: false,
        // Space the rows for the whole run, so that they do not move while it plays.
        page_end: Some(trace.end()),
        allows_large_type: false,
        ..Scene::at_clock_time(view, trace)
    }
}

/// Whether the stage needs all of `area` to show the run's outcome, such as both charges of a duplicate.
fn stage_needs_every_row(area: Rect, scene: &Scene<'_>) -> bool {
    // Measure the finished run, so that the answer does not change while the run plays.
    let finished_run = Scene::at_end_of_run(scene.appearance, scene.trace);
    area.height <= preview::heights(&finished_run).up_to_outcome
}

fn draw_code(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    const CAPTION_ROWS: usize = 1;

    let run_to_diff_against = None;
    let listing = CodeView::for_harness(scene.trace, &scene.snapshot, run_to_diff_against);
    let height = capped_u16(listing.lines.len() + CAPTION_ROWS).min(area.height);
    code::draw(frame, Rect { height, ..area }, scene.appearance, &listing);
}

/// A message that replaces the explanation: an error, a rejection, the grader's progress, or a hint.
fn feedback(input: &ChallengeInput<'_>, open: &OpenChallenge) -> Option<(StyleRole, String)> {
    if let Some(error) = &input.editor.refused {
        return Some((ERROR_ROLE, error.clone()));
    }
    if let Some(grade) = open.failing_grade() {
        return Some((ERROR_ROLE, result::rejection_reason(input, grade)));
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
    // After a rejection, the fix has been tested already.
    let prompt = if has_room && open.failing_grade().is_none() { &submit } else { "" };
    chrome::draw_rule_with_titles(frame, row, input.view.appearance, &title, prompt);
}

/// What goes wrong in the run on screen, such as `response 1 is lost`.
///
/// Usually the run has only tricks that the level offers. But the grader can also break a fix with something else, such
/// as a 503, and then supplies its own description.
fn describe_run(input: &ChallengeInput<'_>) -> String {
    match &input.challenges.failure_outside_level_rules {
        Some(failure) => failure.describe(),
        None => describe_tricks(input),
    }
}

/// Lists the level's tricks that the run uses: first any circumstances, such as a restart, and then the faults.
fn describe_tricks(input: &ChallengeInput<'_>) -> String {
    let scenario = input.view.trace().scenario();
    let level_rules = input.challenges.selected_spec().rules();
    let circumstances = level_rules.chosen_circumstances_in(input.view.spec());
    let mut clauses: Vec<String> = circumstances.map(|circumstance| circumstance.describe(&scenario.task)).collect();
    let has_faults = !scenario.fault.plan.is_empty();
    // Mention that there are no faults only if the heading would otherwise be blank.
    if has_faults || clauses.is_empty() {
        clauses.push(wording::faults_clause(&scenario.fault.plan));
    }
    clauses.join(", and ")
}
