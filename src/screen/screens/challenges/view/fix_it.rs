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

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::text::Line;
use retryscope_core::challenge::Grade;
use retryscope_core::model::text::width;
use retryscope_core::recipe;
use retryscope_core::trace::Snapshot;

use super::messages;
use super::open::ChallengeInput;
use crate::explain::causes::RunHistory;
use crate::explain::code::CodeView;
use crate::explain::wording;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::keys::Action;
use crate::screens::challenges::settings::{FixSetting, SettingValue};
use crate::screens::challenges::state::OpenChallenge;
use crate::screens::game::buttons;
use crate::screens::game::view::win::{NotePriority, WinNote, WinPanel};
use crate::screens::game::view::{HEIGHT_MIN_FOR_GAPS, content_area};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::geometry::{DESKTOP_COLUMNS_MIN, split_at_column};
use crate::widgets::lines::{LineBuilder, capped_u16, styled, wrap_to_rows, write_line, write_paragraph};
use crate::widgets::{code, list};
use layout::{Areas, Content};

const MESSAGE_ROWS_MAX: usize = 4;
/// An error or a rejection has the same colour as a lost message.
const ERROR_ROLE: StyleRole = StyleRole::Lost;

const VALUE_COLUMN: usize = 18;
/// The brackets or spaces around a label.
const LABEL_PADDING: usize = 2;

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
        return win_panel(input, grade).draw(frame, body, view, &scene);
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

    draw_settings(frame, areas.settings, input);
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
        return Some((ERROR_ROLE, rejection_reason(input, grade)));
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

// ── The settings ─────────────────────────────────────────────────────────────────────────────────

/// Draws as many settings around the selected one as fit.
fn draw_settings(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let settings = FixSetting::offered_by(input.challenges.selected_spec());
    let visible = list::visible_range(input.challenges.selected_setting_index, settings.len(), area.height);
    for (row, row_area) in visible.zip(area.rows()) {
        draw_setting(frame, row_area, input, row, settings[row]);
    }
}

/// Draws a setting with all its values, or with only the current one if they do not fit.
///
/// ```text
/// ▸Lookup   [no lookup] by arguments    If all values fit, a click on a value selects it.
/// ▸Lookup   [no lookup] 1 of 2          Otherwise, a click on the row selects the next value.
/// ```
fn draw_setting(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>, row: usize, setting: FixSetting) {
    let appearance = input.view.appearance;
    let is_selected = setting == input.challenges.selected_setting();
    let level = input.challenges.selected_spec();
    let edited_run = input.editor.spec();
    let current = setting.value_in(level, edited_run);
    let values = setting.values(level, edited_run);
    let current_style =
        if is_selected { appearance.filled(StyleRole::Highlight) } else { appearance.style(StyleRole::Highlight) };

    let mut line =
        LineBuilder::list_row(appearance, is_selected).text(StyleRole::Text, setting.name()).pad_to(VALUE_COLUMN);
    if let Some(labels) = labels_that_fit(&values, area.width.into()) {
        for (index, label) in labels.iter().enumerate() {
            let [_, free_area] = split_at_column(area, capped_u16(line.width()));
            let [label_area, _] = split_at_column(free_area, capped_u16(label.len() + LABEL_PADDING));
            input.view.add_click_target(label_area, Action::Value { row, index });
            line = if values[index] == current {
                line.styled_text(format!("[{label}]"), current_style)
            } else {
                line.text(StyleRole::Text, format!(" {label} "))
            };
        }
    } else {
        input.view.add_click_target(area, Action::NextValue(row));
        if let Some(index) = values.iter().position(|value| *value == current) {
            let position = format!(" {} of {}", index + 1, values.len());
            line = line.styled_text(format!("[{}]", current.label()), current_style).text(StyleRole::Dim, position);
        }
    }

    if is_selected {
        let text = format!("{}: {}.", setting.name(), current.label());
        input.view.announce_to_screen_reader(AnnouncementTopic::Prompt, &text);
    }
    write_line(frame, area, &line.into_line());
}

/// The full labels of all values if they fit in a row of `columns`, or else the short labels if those fit.
fn labels_that_fit(values: &[SettingValue], columns: usize) -> Option<Vec<String>> {
    for label_of in [SettingValue::label, SettingValue::short_label] {
        let labels: Vec<String> = values.iter().map(label_of).collect();
        let width: usize = labels.iter().map(|label| label.len() + LABEL_PADDING).sum();
        if VALUE_COLUMN + width <= columns {
            return Some(labels);
        }
    }
    None
}

// ── The result of a submitted fix ────────────────────────────────────────────────────────────────

/// The banner and notes for an accepted fix. A note's priority decides whether a small screen shows it.
fn win_panel<'a>(input: &ChallengeInput<'a>, grade: &Grade) -> WinPanel<'a> {
    let challenge = input.challenges.selected_spec();
    let feedback = grade.feedback.clone();
    let scope = format!("Not tested: {}.", challenge.describe_untested(input.editor.spec()));
    let buttons = buttons::after_fix();

    if !grade.at_par {
        let notes = vec![
            WinNote { heading: "Tests", text: feedback, priority: NotePriority::Shortfall },
            WinNote { heading: "Scope", text: scope, priority: NotePriority::Main },
        ];
        // An accepted fix can still duplicate or misreport beyond the challenge's rules. The stage shows that run.
        let is_flawed = !input.view.trace().worst().is_honest();
        let verdict = if is_flawed {
            "Solved, but there is a better fix: yours fails the run below."
        } else {
            "Solved, but there is a better fix."
        };
        return WinPanel { verdict: verdict.to_owned(), is_flawed, moral: None, notes, buttons };
    }

    let notes = vec![
        WinNote { heading: "Tests", text: feedback, priority: NotePriority::SearchCoverage },
        WinNote { heading: "Scope", text: scope, priority: NotePriority::SearchCoverage },
        WinNote {
            heading: "Code",
            text: format!("For real code, run {}.", recipe::COMMAND),
            priority: NotePriority::Aside,
        },
    ];
    WinPanel { verdict: "Solved!".to_owned(), is_flawed: false, moral: challenge.moral(), notes, buttons }
}

/// If the grade has a counterexample, that is the run on screen.
fn rejection_reason(input: &ChallengeInput<'_>, grade: &Grade) -> String {
    if grade.counterexample.is_some() {
        format!("Not solved. {} Try another setting.", cause(input))
    } else {
        format!("Not solved. {}", grade.feedback)
    }
}

/// Why the run on screen ends as it does, in one or two sentences.
fn cause(input: &ChallengeInput<'_>) -> String {
    let trace = input.view.trace();
    let snapshot = Snapshot::at(trace, trace.end());
    let cause = RunHistory { trace, snapshot: &snapshot }.explain();
    // For a duplicate, the detail says why the key did not help. It comes first, because the player can change the key
    // but cannot change the fault.
    let sentences =
        if snapshot.is_duplicate() { [cause.detail, cause.headline] } else { [cause.headline, cause.detail] };
    sentences.join(" ").trim().to_owned()
}
