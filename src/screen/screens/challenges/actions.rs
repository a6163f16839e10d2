//! Actions in the list of challenges and in an open challenge.
//!
//! A challenge to break an agent, or to diagnose a run (`Kind::Read`), opens as a *game*, which is graded after each
//! move. A challenge to fix an agent (`Kind::Mend`) opens as *fix-it*, a short list of settings. Tab replaces either
//! view with the *field editor*.
//!
//! The player can also *submit* a fix, or the claim that no moves can win a game. A background search grades those.
//! Another finds a game's *par*: the fewest *tricks*, such as losing a message, that win it. A grade has a `score` only
//! if the challenge is solved.

use retryscope_core::challenge::{Grade, Kind};
use retryscope_core::internal::challenge::GradedSubmission;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::strategy::Verify;
use retryscope_core::search::safety::Failure;

use super::settings::Setting;
use super::state::Challenges;
use super::state::grading::Finished;
use crate::keys::step::StepDirection;
use crate::keys::{Action, Context, Direction};
use crate::runs::task::Spawner;
use crate::screens::editor::actions as editor;
use crate::screens::editor::state::Edit;
use crate::screens::game::actions as game;
use crate::screens::reply::{Reply, SaveRequest, Target};

pub(crate) fn act_in_list(challenges: &mut Challenges, action: Action) -> Reply {
    if action == Action::Open {
        return Reply::Go(Target::SelectedChallenge);
    }
    let count = challenges.iter_with_status().len();
    Reply::handled_if(action.move_selection(&mut challenges.choice, count))
}

/// Applies an action to the open challenge. `edit` holds the run of a fix, or that of the field editor.
pub(crate) fn act(challenges: &mut Challenges, edit: &mut Edit, action: Action, spawner: &Spawner) -> Reply {
    match action {
        Action::Tab(StepDirection::Forward) => switch_view(challenges, edit),
        Action::Hint => {
            challenges.next_hint();
            Reply::Handled
        }
        Action::Check => submit(challenges, edit, spawner),
        // A game handles `PageForward` itself.
        Action::PageForward if challenges.game().is_none() => Reply::Go(Target::NextChallenge),
        _ => {
            if challenges.game().is_some() {
                act_in_game(challenges, action)
            } else if challenges.shows_fix_it() {
                act_in_fix_it(challenges, edit, action, spawner)
            } else {
                editor::act(edit, action)
            }
        }
    }
}

/// The context of the next key press in the open challenge.
pub(crate) fn context(challenges: &Challenges, edit: Option<&Edit>) -> Context {
    if let Some(state) = challenges.game() {
        game::context(state)
    } else if challenges.shows_solved_fix() {
        Context::FixSolved
    } else if challenges.shows_fix_it() {
        Context::FixIt
    } else {
        edit.map_or(Context::Edit, editor::context)
    }
}

/// The reason if an action is unavailable in the game on screen.
pub(crate) fn refusal(challenges: &Challenges, action: Action) -> Option<&'static str> {
    let state = challenges.game()?;
    match action {
        // A *level* allows only the tricks that it lists, so it has no field editor.
        Action::Tab(_) if challenges.chosen_spec().rules().lists_tricks() => {
            Some("This level is played with its buttons.")
        }
        Action::Check if challenges.selected_challenge().kind == Kind::Read => {
            Some("A diagnosis always has a solution.")
        }
        Action::Hint if challenges.selected_challenge().hints.is_empty() => Some("This challenge has no hints."),
        _ => game::refusal(state, action),
    }
}

fn act_in_game(challenges: &mut Challenges, action: Action) -> Reply {
    let Some(state) = challenges.game_mut() else { return Reply::Ignored };
    match game::act(state, action) {
        Reply::Edited => grade_game(challenges),
        reply => reply,
    }
}

fn grade_game(challenges: &mut Challenges) -> Reply {
    let needs_saving = challenges.grade_game();
    if needs_saving { Reply::Save(SaveRequest::Progress) } else { Reply::Handled }
}

/// Switches between the challenge's own view and the field editor, which takes over the moves of a game.
fn switch_view(challenges: &mut Challenges, edit: &mut Edit) -> Reply {
    // Read the game first: `game()` is `None` while the field editor is open.
    let game_with_tricks = challenges.game().filter(|state| state.game().trick_count() > 0);
    let played_run = game_with_tricks.map(|state| state.game().scenario());
    challenges.toggle_field_editor();

    let is_back_in_game = challenges.game().is_some();
    if is_back_in_game {
        return grade_game(challenges);
    }
    // Both views of a fix show the same run, so there is nothing to carry over.
    if challenges.selected_challenge().kind == Kind::Mend {
        return Reply::Handled;
    }
    if let Some(played_run) = played_run {
        edit.replace_spec(played_run);
    }
    Reply::Edited
}

fn act_in_fix_it(challenges: &mut Challenges, edit: &mut Edit, action: Action, spawner: &Spawner) -> Reply {
    match action {
        // Removing the grade closes the banner of the win, so that the player can change the settings again.
        Action::Start | Action::Move(_) if challenges.shows_solved_fix() => {
            challenges.clear_feedback();
            Reply::Handled
        }
        Action::Open => submit(challenges, edit, spawner),
        _ => act_on_settings(challenges, edit, action),
    }
}

fn act_on_settings(challenges: &mut Challenges, edit: &mut Edit, action: Action) -> Reply {
    let rows = Setting::offered_by(challenges.chosen_spec()).len();
    // A click on a value also selects its row.
    if let Action::Value { row, .. } | Action::NextValue(row) = action {
        challenges.fix_it_row = row.min(rows - 1);
    }

    let setting = challenges.fix_it_setting();
    let challenge = challenges.chosen_spec();
    let changed = match action {
        Action::Move(direction @ (Direction::Left | Direction::Right)) => {
            setting.step(challenge, edit.spec(), direction.way())
        }
        Action::Value { index, .. } => setting.choose(challenge, edit.spec(), index),
        Action::NextValue(_) => setting.cycle(challenge, edit.spec()),
        _ => {
            let has_moved = action.move_selection(&mut challenges.fix_it_row, rows);
            return if has_moved { Reply::Handled } else { editor::act(edit, action) };
        }
    };
    changed.map_or(Reply::Handled, |changed| change_setting(edit, changed))
}

/// Takes over the run with the changed setting or, if that run is invalid, shows the reason.
fn change_setting(edit: &mut Edit, changed: RunSpec) -> Reply {
    let Err(errors) = changed.check() else {
        edit.replace_spec(changed);
        return Reply::Edited;
    };
    edit.refused = Some(if changed.base_scenario().strategy.verify == Verify::ByKey {
        "A lookup by key needs a key, and a service that supports it.".to_owned()
    } else {
        errors.without_lines().to_string()
    });
    Reply::Handled
}

fn submit(challenges: &mut Challenges, edit: &Edit, spawner: &Spawner) -> Reply {
    // In a game, the player claims that no moves can win, so the run is submitted without their moves.
    let run = if challenges.game().is_some() { challenges.chosen_spec().start() } else { edit.spec().clone() };
    challenges.submit(run, spawner);
    Reply::Handled
}

/// The grade from a background search, and the run that the app should show with it.
pub(crate) struct Graded {
    pub(crate) grade: Grade,
    /// Whether the editor now holds the run that breaks the submitted fix.
    pub(crate) editor_has_counterexample: bool,
    /// A run in which the fix fails for a reason other than the challenge's moves, such as a crash. The app shows this
    /// run without copying it to the editor.
    pub(crate) failure: Option<Failure>,
}

/// Applies the result of a background search, for the par or for the grade of a submission. `None` if the search was
/// for the par, and there is no won game to grade against it.
pub(crate) fn apply_finished_search(
    challenges: &mut Challenges,
    edit: &mut Edit,
    finished: Finished,
) -> Option<Graded> {
    match finished {
        // The player may have won before the par was known, so grade that game again.
        Finished::Par => {
            let winning_grade = challenges.grade_of_game().filter(|grade| grade.score.is_some())?;
            Some(Graded { grade: winning_grade, editor_has_counterexample: false, failure: None })
        }
        Finished::Submission(submission) => Some(apply_submission(challenges, edit, *submission)),
    }
}

fn apply_submission(challenges: &mut Challenges, edit: &mut Edit, submission: GradedSubmission) -> Graded {
    let GradedSubmission { grade, counterexample, failure } = submission;
    let is_solved = grade.score.is_some();
    if let Some(moves) = &counterexample {
        let failing_run = challenges.chosen_spec().under(edit.spec(), moves);
        edit.replace_without_undo(failing_run);
    }

    // In a game, the submission was the claim that no moves can win.
    if is_solved && let Some(state) = challenges.game_mut() {
        state.accept_claim();
    }
    // Only the fix-it view has the banner for a win, so switch to it if the fix came from the field editor.
    if is_solved && challenges.selected_challenge().kind == Kind::Mend && !challenges.shows_fix_it() {
        // Discard any text that the player was still typing into a field.
        edit.typed = None;
        challenges.toggle_field_editor();
    }
    Graded { grade, editor_has_counterexample: counterexample.is_some(), failure }
}
