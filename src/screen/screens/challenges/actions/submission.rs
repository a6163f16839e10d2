//! Submits a player's solution for grading, and applies the result.
//!
//! A player can submit a fixed agent, or the claim that no moves can win a game. No single run proves either, so a
//! background search tries every combination of the challenge's moves. If it finds a *counterexample*, such as a lost
//! response that still causes a duplicate, the player sees their fix fail under those moves.

use retryscope_core::challenge::{Grade, Kind};
use retryscope_core::internal::challenge::GradedSubmission;
use retryscope_core::search::safety::Failure;

use crate::runs::task::Spawner;
use crate::screens::challenges::state::Challenges;
use crate::screens::challenges::state::grading::Finished;
use crate::screens::editor::state::Edit;
use crate::screens::reply::Reply;

pub(super) fn submit(challenges: &mut Challenges, edit: &Edit, spawner: &Spawner) -> Reply {
    // In a game, the player claims that no moves can win, so submit the run from before their first move.
    let run = if challenges.game().is_some() { challenges.selected_level().initial_run() } else { edit.spec().clone() };
    challenges.submit(run, spawner);
    Reply::Handled
}

/// The grade from a background search, and the run that the app should show with it.
pub(crate) struct Graded {
    pub(crate) grade: Grade,
    /// Whether the editor now holds the run that breaks the submitted fix.
    pub(crate) editor_has_counterexample: bool,
    /// A fix without a counterexample may be tested further, with events that this challenge does not offer as moves,
    /// such as a 503. This is a run in which such a test fails. The app shows it without copying it to the editor.
    pub(crate) failure_in_further_test: Option<Failure>,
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
            let winning_grade = challenges.current_game_grade().filter(is_solved)?;
            Some(Graded { grade: winning_grade, editor_has_counterexample: false, failure_in_further_test: None })
        }
        Finished::Submission(submission) => Some(apply_submission(challenges, edit, *submission)),
    }
}

fn apply_submission(challenges: &mut Challenges, edit: &mut Edit, submission: GradedSubmission) -> Graded {
    let GradedSubmission { grade, counterexample, failure: failure_in_further_test } = submission;
    if let Some(moves) = &counterexample {
        let failing_run = challenges.selected_level().run_with_moves(edit.spec(), moves);
        edit.replace_without_undo(failing_run);
    }

    if is_solved(&grade) {
        show_win(challenges, edit);
    }
    Graded { grade, editor_has_counterexample: counterexample.is_some(), failure_in_further_test }
}

fn show_win(challenges: &mut Challenges, edit: &mut Edit) {
    if let Some(game) = challenges.game_mut() {
        game.accept_claim();
    }

    // A fix can be submitted from the field editor, which has no banner for a win. So leave the editor, and discard any
    // text that the player was still typing.
    let is_fix = challenges.selected_challenge().kind == Kind::Mend;
    let is_fix_in_field_editor = is_fix && !challenges.shows_settings_list();
    if is_fix_in_field_editor {
        edit.typed = None;
        challenges.toggle_field_editor();
    }
}

const fn is_solved(grade: &Grade) -> bool {
    grade.score.is_some()
}
