//! Actions in the list of challenges and in an open challenge.
//!
//! An open challenge passes most actions to the view that is on screen:
//!
//! | `Kind` | The player has to | View | Graded |
//! |---|---|---|---|
//! | `Break` | Make an agent go wrong | [`game`] | After each move |
//! | `Read` | Diagnose a result by reproducing it | [`game`] | After each move |
//! | `Fix` | Fix an agent | The fix-it view, a short list of settings | On [`submit`] |
//!
//! Tab switches between that view and the field [`editor`], in which the player changes the run's fields directly.

use retryscope_core::challenge::judge::GradedSubmission;
use retryscope_core::challenge::{Grade, Kind};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::strategy::Verify;
use retryscope_core::search::safety::Failure;

use super::settings::FixSetting;
use super::state::Challenges;
use super::state::grading::FinishedSearch;
use crate::keys::step::StepDirection;
use crate::keys::{Action, Context, Direction};
use crate::runs::task::Spawner;
use crate::screens::editor::actions as editor;
use crate::screens::editor::state::Edit;
use crate::screens::game::actions as game;
use crate::screens::reply::{NavigationTarget, SaveRequest, ScreenReply};

pub(crate) fn act_in_list(challenges: &mut Challenges, action: Action) -> ScreenReply {
    if action == Action::Open {
        return ScreenReply::Go(NavigationTarget::SelectedChallenge);
    }
    let count = challenges.iter_with_status().len();
    ScreenReply::handled_if(action.move_selection(&mut challenges.choice, count))
}

/// Applies an action to the open challenge. `edit` holds the run that the fix-it view and the field editor change.
pub(crate) fn act(challenges: &mut Challenges, edit: &mut Edit, action: Action, spawner: &Spawner) -> ScreenReply {
    match action {
        Action::Tab(StepDirection::Forward) => switch_view(challenges, edit),
        Action::Hint => {
            challenges.next_hint();
            ScreenReply::Handled
        }
        Action::Check => submit(challenges, edit, spawner),
        // A game handles `PageForward` itself.
        Action::PageForward if challenges.game_on_screen().is_none() => {
            ScreenReply::Go(NavigationTarget::NextChallenge)
        }
        _ => {
            if challenges.game_on_screen().is_some() {
                act_in_game(challenges, action)
            } else if challenges.shows_fix_it_view() {
                act_in_fix_it_view(challenges, edit, action, spawner)
            } else {
                editor::act(edit, action)
            }
        }
    }
}

/// Selects the key bindings of the open challenge.
pub(crate) fn key_context(challenges: &Challenges, edit: &Edit) -> Context {
    if let Some(state) = challenges.game_on_screen() {
        game::key_context(state)
    } else if challenges.shows_solved_fix() {
        Context::FixSolved
    } else if challenges.shows_fix_it_view() {
        Context::FixIt
    } else {
        editor::key_context(edit)
    }
}

/// The reason if an action is unavailable in the game on screen.
pub(crate) fn refusal_reason(challenges: &Challenges, action: Action) -> Option<&'static str> {
    let state = challenges.game_on_screen()?;
    let level = challenges.selected_spec();
    match action {
        // In the field editor, the player could inject faults that are not among the listed tricks.
        Action::Tab(_) if level.rules().lists_tricks() => Some("This level is played with its buttons."),
        Action::Check if level.kind == Kind::Read => Some("A diagnosis always has a solution."),
        Action::Hint if level.hints.is_empty() => Some("This challenge has no hints."),
        _ => game::refusal_reason(state, action),
    }
}

fn act_in_game(challenges: &mut Challenges, action: Action) -> ScreenReply {
    let Some(state) = challenges.game_mut() else { return ScreenReply::Ignored };
    match game::act(state, action) {
        ScreenReply::RunEdited => record_grade_and_request_save(challenges),
        reply => reply,
    }
}

fn record_grade_and_request_save(challenges: &mut Challenges) -> ScreenReply {
    let needs_saving = challenges.record_game_grade();
    if needs_saving { ScreenReply::Save(SaveRequest::Progress) } else { ScreenReply::Handled }
}

fn switch_view(challenges: &mut Challenges, edit: &mut Edit) -> ScreenReply {
    if challenges.selected_challenge().kind == Kind::Fix {
        // The fix-it view and the field editor show the same run, so there is nothing to carry over.
        challenges.toggle_field_editor();
        return ScreenReply::Handled;
    }

    // If no game is on screen, the field editor is open.
    let Some(state) = challenges.game_on_screen() else { return return_to_game(challenges) };

    // Leave the game for the field editor, which starts from any tricks that the player has played.
    if state.game().trick_count() > 0 {
        edit.replace_spec(state.game().to_spec());
    }
    challenges.toggle_field_editor();
    // The app must now show and grade the editor's run instead of the game.
    ScreenReply::RunEdited
}

fn return_to_game(challenges: &mut Challenges) -> ScreenReply {
    challenges.toggle_field_editor();
    if challenges.game_on_screen().is_some() {
        // Replace the grade of the editor's run with that of the game.
        return record_grade_and_request_save(challenges);
    }
    // This challenge cannot be played move by move, so the editor's run stays on screen.
    ScreenReply::RunEdited
}

/// Up and Down select a setting, Left and Right change its value, and Enter (`Open`) submits the fix. `edit` holds the
/// run with the player's settings.
fn act_in_fix_it_view(challenges: &mut Challenges, edit: &mut Edit, action: Action, spawner: &Spawner) -> ScreenReply {
    match action {
        // After a win, Home (`Start`) or an arrow closes the banner, so that the player can change the settings again.
        Action::Start | Action::Move(_) if challenges.shows_solved_fix() => {
            challenges.clear_feedback();
            ScreenReply::Handled
        }
        Action::Open => submit(challenges, edit, spawner),
        _ => act_on_settings(challenges, edit, action),
    }
}

fn act_on_settings(challenges: &mut Challenges, edit: &mut Edit, action: Action) -> ScreenReply {
    let row_count = FixSetting::offered_by(challenges.selected_spec()).len();
    // A click on a value also selects its row.
    if let Action::Value { row, .. } | Action::NextValue(row) = action {
        challenges.selected_setting_index = row.min(row_count - 1);
    }

    let setting = challenges.selected_setting();
    let level = challenges.selected_spec();
    let new_spec = match action {
        // An arrow stops at the first or last value.
        Action::Move(direction @ (Direction::Left | Direction::Right)) => {
            setting.run_with_adjacent_value(level, edit.spec(), direction.way())
        }
        Action::Value { index, .. } => setting.run_with_value_at(level, edit.spec(), index),
        // A click on the row wraps around after the last value.
        Action::NextValue(_) => setting.run_with_next_valid_value(level, edit.spec()),
        _ => {
            let has_moved = action.move_selection(&mut challenges.selected_setting_index, row_count);
            // The editor handles the remaining actions, such as undo.
            return if has_moved { ScreenReply::Handled } else { editor::act(edit, action) };
        }
    };
    new_spec.map_or(ScreenReply::Handled, |new_spec| change_setting(edit, new_spec))
}

/// Applies a changed setting or, if that makes the run invalid, shows the reason.
fn change_setting(edit: &mut Edit, new_spec: RunSpec) -> ScreenReply {
    if let Err(errors) = new_spec.check() {
        // A lookup by key is valid only if other settings match it. So if the run has one, assume that it is the cause.
        edit.refused = Some(if new_spec.base_scenario().strategy.verify == Verify::ByKey {
            "A lookup by key needs a key, and a service that supports it.".to_owned()
        } else {
            errors.without_lines().to_string()
        });
        return ScreenReply::Handled;
    }
    edit.replace_spec(new_spec);
    ScreenReply::RunEdited
}

// ── Submissions ──────────────────────────────────────────────────────────────────────────────────

/// Submits a [fix or a claim](retryscope_core::challenge#terms).
///
/// A single run cannot prove a fix or a claim, so a background search tries every combination of the challenge's moves.
/// It may find a *counterexample*, such as a lost response that still causes a duplicate. The counterexample's moves
/// are then added to `edit`, the run that the player is editing, so that the player sees the failure.
fn submit(challenges: &mut Challenges, edit: &Edit, spawner: &Spawner) -> ScreenReply {
    // In a game, the player claims that no moves can win, so submit the run from before their first move.
    let run = if challenges.game_on_screen().is_some() {
        challenges.selected_spec().initial_run()
    } else {
        edit.spec().clone()
    };
    challenges.submit(run, spawner);
    ScreenReply::Handled
}

/// The grade from a background search, and the run that the app should show with it.
pub(crate) struct GradeAndRun {
    pub(crate) grade: Grade,
    /// Whether the run that the player is editing now includes the moves of a counterexample.
    pub(crate) is_failing_run_in_editor: bool,
    /// A fix without a counterexample may be tested further, with events that this challenge does not offer as moves,
    /// such as a 503. This is a run in which such a test fails. The app shows it, but leaves the player's run
    /// unchanged.
    pub(crate) failing_run_outside_editor: Option<Failure>,
}

/// Applies the result of the search for a grade or for the par. Returns `None` if the par was found but the player has
/// not won yet, because there is then nothing to grade.
pub(crate) fn apply_finished_search(
    challenges: &mut Challenges,
    edit: &mut Edit,
    finished: FinishedSearch,
) -> Option<GradeAndRun> {
    match finished {
        // The player may have won before the par was known, so grade that game again.
        FinishedSearch::Par => {
            let winning_grade = challenges.current_game_grade().filter(is_solved)?;
            Some(GradeAndRun {
                grade: winning_grade,
                is_failing_run_in_editor: false,
                failing_run_outside_editor: None,
            })
        }
        FinishedSearch::Submission(submission) => Some(apply_submission(challenges, edit, *submission)),
    }
}

fn apply_submission(challenges: &mut Challenges, edit: &mut Edit, submission: GradedSubmission) -> GradeAndRun {
    let GradedSubmission { grade, failing_moves, failure_outside_moves } = submission;
    if let Some(moves) = &failing_moves {
        let failing_run = challenges.selected_spec().run_with_moves(edit.spec(), moves);
        edit.replace_without_undo(failing_run);
    }

    if is_solved(&grade) {
        show_win(challenges, edit);
    }
    GradeAndRun {
        grade,
        is_failing_run_in_editor: failing_moves.is_some(),
        failing_run_outside_editor: failure_outside_moves,
    }
}

fn show_win(challenges: &mut Challenges, edit: &mut Edit) {
    if let Some(game) = challenges.game_mut() {
        game.accept_claim();
    }

    // A fix-it challenge has two views: a short list of settings, and an editor for the run's fields. Only the list can
    // announce a win. So if the field editor is open, discard any half-typed text and switch to the list.
    let is_fix_it_challenge = challenges.selected_challenge().kind == Kind::Fix;
    if is_fix_it_challenge && !challenges.shows_fix_it_view() {
        edit.typed = None;
        challenges.toggle_field_editor();
    }
}

const fn is_solved(grade: &Grade) -> bool {
    grade.score.is_some()
}
