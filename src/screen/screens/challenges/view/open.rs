//! Draws the challenge that the player has opened, in one of three views:
//!
//! - In the [`game`], the player makes one move at a time.
//! - In [`fix_it`], the player fixes an agent by choosing a few settings.
//! - In the *field editor*, which Tab opens, the player changes the fields of the scenario directly.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::challenge::{Challenge, Kind, facts};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::strategy::KeySource;

use super::{fix_it, messages};
use crate::explain::wording;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::screens::challenges::state::{Challenges, OpenChallenge};
use crate::screens::editor::state::Edit;
use crate::screens::editor::view::{self as editor_view, labels};
use crate::screens::game::view::{self as game, GameInput};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::lines::{capped_u16, styled, width_inside_margins, wrap, wrap_to_rows};

/// The height of the status and the guidance.
const PANEL_ROWS: u16 = 5;
/// The goal gets blank rows around it only if this many rows remain for the fields, the panel and the run.
const ROWS_NEEDED_BELOW_GOAL: usize = 19;

pub(crate) struct ChallengeInput<'a> {
    pub(crate) view: &'a ViewInput<'a>,
    pub(crate) challenges: &'a Challenges,
    /// The run as the player has changed it.
    pub(crate) editor: &'a Edit,
}

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ChallengeInput<'_>) {
    let ChallengeInput { view, challenges, .. } = *input;
    let Some((challenge, open)) = challenges.opened() else { return };
    if let Some(state) = challenges.game_on_screen() {
        let input = GameInput {
            view,
            state,
            title: messages::title(challenges),
            par: challenges.grading.par,
            grade: open.grade(),
            result_to_reproduce: messages::result_to_reproduce_text(challenges.selected_spec()),
            notice: messages::grading_progress(view, challenges).or_else(|| messages::hint(challenge, open)),
        };
        return game::draw(frame, area, &input);
    }
    if challenges.shows_fix_it_view() {
        return fix_it::draw(frame, area, input);
    }
    draw_field_editor(frame, area, input, challenge, open);
}

/// ```text
///  the goal
///  the fields                           the resulting run (below the panel on a narrow screen)
///  the panel: status and guidance
/// ```
fn draw_field_editor(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ChallengeInput<'_>,
    challenge: &Challenge,
    open: &OpenChallenge,
) {
    let ChallengeInput { view, challenges, editor } = *input;
    let goal = &challenge.ask;
    view.announce_to_screen_reader(AnnouncementTopic::Goal, goal);
    let title_status = format!("{}{}", change_count_label(input), titles::playback_label(view));
    let body = chrome::draw_title_and_footer(frame, area, view, &messages::title(challenges), &title_status);
    let body = chrome::draw_headline(frame, body, view.appearance, goal, ROWS_NEEDED_BELOW_GOAL);

    let [fields_and_panel, stage] = editor_view::list_and_stage(body);
    let field_rows = capped_u16(editor.rows().len()).min(fields_and_panel.height.saturating_sub(PANEL_ROWS));
    let [fields, panel] =
        Layout::vertical([Constraint::Length(field_rows), Constraint::Fill(1)]).areas(fields_and_panel);
    editor_view::draw_fields(frame, fields, view.appearance, editor, in_lesson_words);
    draw_panel(frame, panel, input, challenge, open);
    preview::draw_at_clock_time(frame, stage, &Scene::at_clock_time(view, view.trace()));
}

/// A count for the title bar, with two trailing spaces. If the player is fixing an agent, it counts their edits.
/// Otherwise it counts their moves, such as `1 of 2 moves`.
fn change_count_label(input: &ChallengeInput<'_>) -> String {
    let challenge_spec = input.challenges.selected_spec();
    if challenge_spec.kind == Kind::Fix {
        return editor_view::edit_count(input.editor);
    }
    let rules = challenge_spec.rules();
    let moves_made = rules.move_count_in(input.editor.spec());
    let moves_allowed = challenge_spec.moves_text(rules.move_limit as usize);
    format!("{moves_made} of {moves_allowed}  ")
}

/// Translates a value of a scenario file into the words that the player knows from the lesson, such as `escalate` into
/// "ask a person".
fn in_lesson_words(value: String, spec: &RunSpec) -> String {
    match value.as_str() {
        "pinned" | "hashed" => format!("{value} key"),
        "per-intent" => per_intent_key_name(spec),
        "per-attempt" => wording::key(&KeySource::PerAttempt).to_owned(),
        "escalate" => "ask a person".to_owned(),
        _ => value,
    }
}

/// The meaning of `"key": "per-intent"` depends on the strategy's `drift`, which changes the arguments of a retry.
fn per_intent_key_name(spec: &RunSpec) -> String {
    if spec.settings().strategy.hashes_arguments() {
        // The drift has `"keyFollows": true`, so the key changes with the arguments.
        "hashed key".to_owned()
    } else if spec.base_scenario().strategy.drift.is_some() {
        // The arguments change, but the key stays.
        "same key, new words".to_owned()
    } else {
        wording::key(&KeySource::PerIntent).to_owned()
    }
}

/// Draws the status, and below it the guidance, such as a hint. If an edit was refused, its error replaces both.
///
/// Some challenges ask the player to reproduce a *target*: a ledger and its reports. Their status compares the target
/// with the player's result.
fn draw_panel(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ChallengeInput<'_>,
    challenge: &Challenge,
    open: &OpenChallenge,
) {
    let appearance = input.view.appearance;
    if let Some(error) = &input.editor.refused {
        let no_status_lines = Vec::new();
        let message = labels::replace_field_names(error);
        return editor_view::draw_panel(frame, area, appearance, no_status_lines, StyleRole::Bad, &message);
    }

    let columns = width_inside_margins(area);
    let (role, guidance) = messages::grading_progress(input.view, input.challenges)
        .unwrap_or_else(|| messages::guidance(input.view, challenge, open));
    messages::announce_status(input.view, open, &guidance);

    let status_lines = match messages::result_to_reproduce_text(input.challenges.selected_spec()) {
        Some(target) => {
            let rows = usize::from(area.height).saturating_sub(wrap(&guidance, columns).len());
            compare_results(input.view, &target, columns, rows)
        }
        None => vec![messages::status_line(input.view, challenge, open, columns)],
    };
    editor_view::draw_panel(frame, area, appearance, status_lines, role, &guidance);
}

/// The target above the player's result, which is cut if there are too few rows.
fn compare_results(view: &ViewInput<'_>, target: &str, columns: usize, rows: usize) -> Vec<Line<'static>> {
    const TARGET_ROWS_MAX: usize = 3;

    let appearance = view.appearance;
    let player_result: Vec<String> = facts(view.trace()).iter().map(ToString::to_string).collect();
    let target_lines = wrap_to_rows(appearance, target, columns, TARGET_ROWS_MAX);
    let remaining_rows = rows.saturating_sub(target_lines.len()).max(1);
    let yours = wrap_to_rows(appearance, &format!("Yours:  {}.", player_result.join(", ")), columns, remaining_rows);
    styled(appearance, StyleRole::Title, target_lines).chain(styled(appearance, StyleRole::Dim, yours)).collect()
}
