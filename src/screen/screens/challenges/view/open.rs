//! Draws the challenge that the player has opened, in one of three views:
//!
//! - The *game*, in which the player makes one move at a time. [`game`] draws it.
//! - The *fix-it view*, in which the player fixes an agent (`Kind::Mend`) by choosing a few settings. [`fix_it`]
//!   draws it.
//! - The *field editor*, which Tab opens, to change the fields of the scenario directly. This file draws it:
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

use super::{fix_it, messages};
use crate::explain::wording;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::screens::challenges::state::{Challenges, OpenChallenge};
use crate::screens::editor::state::Edit;
use crate::screens::editor::view::{self as editor, labels};
use crate::screens::game::view::{self as game, GameInput};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::lines::{capped_u16, styled, width_inside_margins, wrap, wrap_to_rows};

/// The height of the status and the guidance.
const PANEL_ROWS: u16 = 5;
/// The most rows for the *target*: the ledger and reports that some games ask the player to reproduce.
const TARGET_ROWS: usize = 3;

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

fn draw_field_editor(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ChallengeInput<'_>,
    challenge: &Challenge,
    open: &OpenChallenge,
) {
    let ChallengeInput { view, challenges, editor: edit } = *input;
    let goal = &challenge.ask;
    view.announce_to_screen_reader(AnnouncementTopic::Goal, goal);
    let title_status = format!("{}{}", change_count(input), titles::playback_label(view));
    let body = chrome::draw_title_and_footer(frame, area, view, &messages::title(challenges), &title_status);
    let rows_needed_below_goal = editor::ROWS_MIN_FOR_PADDED_HEADLINE - 1;
    let body = chrome::draw_headline(frame, body, view.appearance, goal, rows_needed_below_goal);

    let [list, stage] = editor::list_and_stage(body);
    let field_rows = capped_u16(edit.rows().len()).min(list.height.saturating_sub(PANEL_ROWS));
    let [fields, panel] = Layout::vertical([Constraint::Length(field_rows), Constraint::Fill(1)]).areas(list);
    editor::draw_fields(frame, fields, view.appearance, edit, in_lesson_words);
    draw_panel(frame, panel, input, challenge, open);
    preview::draw_at_clock_time(frame, stage, &Scene::at_clock_time(view, view.trace()));
}

/// A count for the title bar, with two trailing spaces. If the player is fixing an agent, it counts their edits.
/// Otherwise it counts their moves, such as `1 of 2 moves`.
fn change_count(input: &ChallengeInput<'_>) -> String {
    let level = input.challenges.selected_spec();
    if level.challenge().kind == Kind::Mend {
        return editor::edit_count(input.editor);
    }
    let rules = level.rules();
    format!("{} of {}  ", rules.move_count_in(input.editor.spec()), level.moves_text(rules.move_limit as usize))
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
    let lines = match messages::result_to_reproduce_text(input.challenges.selected_spec()) {
        Some(target) => {
            let rows = usize::from(area.height).saturating_sub(wrap(&guidance, columns).len());
            target_and_facts(input.view, &target, columns, rows)
        }
        None => vec![messages::status_line(input.view, challenge, open, columns)],
    };
    editor::draw_panel(frame, area, appearance, lines, role, &guidance);
}

/// The target, and below it the *facts* of the player's run: its ledger and reports. If there are too few rows, the
/// facts are cut.
fn target_and_facts(view: &ViewInput<'_>, target: &str, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let appearance = view.appearance;
    let facts: Vec<String> = facts(view.trace()).iter().map(ToString::to_string).collect();
    let target = wrap_to_rows(appearance, target, columns, TARGET_ROWS);
    let remaining_rows = rows.saturating_sub(target.len()).max(1);
    let yours = wrap_to_rows(appearance, &format!("Yours:  {}.", facts.join(", ")), columns, remaining_rows);
    styled(appearance, StyleRole::Title, target).chain(styled(appearance, StyleRole::Dim, yours)).collect()
}
