//! Draws a challenge in the *field editor*, in which the player changes the fields of the scenario directly.
//!
//! ```text
//!  the goal
//!  the fields                           the resulting run (below the panel on a narrow screen)
//!  the panel: status and guidance
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::challenge::{Challenge, Kind, facts};
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::strategy::KeyPolicy;

use super::ChallengeInput;
use crate::explain::wording;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::screens::challenges::state::OpenChallenge;
use crate::screens::challenges::view::messages;
use crate::screens::editor::view::{self as editor, labels};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::lines::{capped_u16, styled, width_inside_margins, wrap, wrap_to_rows};

/// The height of the status and the guidance.
const PANEL_ROWS: u16 = 5;
/// The goal gets blank rows around it only if this many rows remain for the fields, the panel and the run.
const ROWS_NEEDED_BELOW_GOAL: usize = 19;

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ChallengeInput<'_>,
    challenge: &Challenge,
    open: &OpenChallenge,
) {
    let ChallengeInput { view, challenges, editor: edit } = *input;
    let goal = &challenge.ask;
    view.announce_to_screen_reader(AnnouncementTopic::Goal, goal);
    let title_status = format!("{}{}", change_count_label(input), titles::playback_label(view));
    let body = chrome::draw_title_and_footer(frame, area, view, &messages::title(challenges), &title_status);
    let body = chrome::draw_headline(frame, body, view.appearance, goal, ROWS_NEEDED_BELOW_GOAL);

    let [list, stage] = editor::list_and_stage(body);
    let field_rows = capped_u16(edit.rows().len()).min(list.height.saturating_sub(PANEL_ROWS));
    let [fields, panel] = Layout::vertical([Constraint::Length(field_rows), Constraint::Fill(1)]).areas(list);
    editor::draw_fields(frame, fields, view.appearance, edit, in_lesson_words);
    draw_panel(frame, panel, input, challenge, open);
    preview::draw_at_clock_time(frame, stage, &Scene::at_clock_time(view, view.trace()));
}

/// A count for the title bar, with two trailing spaces. If the player is fixing an agent, it counts their edits.
/// Otherwise it counts their moves, such as `1 of 2 moves`.
fn change_count_label(input: &ChallengeInput<'_>) -> String {
    let challenge_spec = input.challenges.selected_spec();
    if challenge_spec.challenge().kind == Kind::Mend {
        return editor::edit_count(input.editor);
    }
    let rules = challenge_spec.rules();
    let moves_made = rules.move_count_in(input.editor.spec());
    let moves_allowed = challenge_spec.moves_text(rules.move_limit as usize);
    format!("{moves_made} of {moves_allowed}  ")
}

/// Translates a value of a scenario file into the words that the player knows from the lesson, such as `escalate` into
/// "ask a person".
fn in_lesson_words(value: String, spec: &RunSpec) -> String {
    let strategy = &spec.base_scenario().strategy;
    match value.as_str() {
        "pinned" | "hashed" => format!("{value} key"),
        "per-intent" if spec.key_source().is_hashed() => "hashed key".to_owned(),
        "per-intent" if strategy.drift.is_some() => "same key, new words".to_owned(),
        "per-intent" => wording::key(KeyPolicy::PerIntent).to_owned(),
        "per-attempt" => wording::key(KeyPolicy::PerAttempt).to_owned(),
        "escalate" => "ask a person".to_owned(),
        _ => value,
    }
}

/// Draws an error, or the status and the guidance.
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
        return editor::draw_panel(frame, area, appearance, no_status_lines, StyleRole::Bad, &message);
    }

    let columns = width_inside_margins(area);
    let (role, guidance) = messages::grading_progress(input.view, input.challenges)
        .unwrap_or_else(|| messages::guidance(input.view, challenge, open));
    messages::announce_status(input.view, open, &guidance);

    let status_lines = match messages::result_to_reproduce_text(input.challenges.selected_spec()) {
        Some(result_to_reproduce) => {
            let rows = usize::from(area.height).saturating_sub(wrap(&guidance, columns).len());
            compare_results(input.view, &result_to_reproduce, columns, rows)
        }
        None => vec![messages::status_line(input.view, challenge, open, columns)],
    };
    editor::draw_panel(frame, area, appearance, status_lines, role, &guidance);
}

/// Some challenges ask the player to reproduce a result: a ledger and its reports. This shows that result above the
/// player's own, which is cut if there are too few rows.
fn compare_results(view: &ViewInput<'_>, result_to_reproduce: &str, columns: usize, rows: usize) -> Vec<Line<'static>> {
    const ROWS_MAX_TO_REPRODUCE: usize = 3;

    let appearance = view.appearance;
    let player_result: Vec<String> = facts(view.trace()).iter().map(ToString::to_string).collect();
    let to_reproduce = wrap_to_rows(appearance, result_to_reproduce, columns, ROWS_MAX_TO_REPRODUCE);
    let remaining_rows = rows.saturating_sub(to_reproduce.len()).max(1);
    let yours = wrap_to_rows(appearance, &format!("Yours:  {}.", player_result.join(", ")), columns, remaining_rows);
    styled(appearance, StyleRole::Title, to_reproduce).chain(styled(appearance, StyleRole::Dim, yours)).collect()
}
