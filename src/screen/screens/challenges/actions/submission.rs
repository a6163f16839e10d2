//! Submits a player's solution for grading, and applies the result.
//!
//! What the player submits depends on the challenge:
//!
//! - In a *fix-it challenge* (`Kind::Mend`), the player changes an agent's settings, and submits that fix.
//! - In a *game*, the player makes moves against an agent, and can submit the claim that no moves can win.
//!
//! A single run cannot prove a fix or a claim, so a background search tries every combination of the challenge's moves.
//! It may find a *counterexample*, such as a lost response that still causes a duplicate. The counterexample's moves
//! are then added to `edit`, the run that the player is editing, so that the player sees the failure.
//!
//! A second background search works out a game's par. Its result is applied here too.

use retryscope_core::challenge::{Grade, Kind};
use retryscope_core::internal::challenge::GradedSubmission;
use retryscope_core::search::safety::Failure;

use crate::runs::task::Spawner;
use crate::screens::challenges::state::Challenges;
use crate::screens::challenges::state::grading::FinishedSearch;
use crate::screens::editor::state::Edit;
use crate::screens::reply::ScreenReply;

pub(super) fn submit(challenges: &mut Challenges, edit: &Edit, spawner: &Spawner) -> ScreenReply {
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

/// Applies the result of either search. Returns `None` if the par was found but the player has not won yet, because
/// there is then nothing to grade.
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
    let is_fix_it_challenge = challenges.selected_challenge().kind == Kind::Mend;
    if is_fix_it_challenge && !challenges.shows_fix_it_view() {
        edit.typed = None;
        challenges.toggle_field_editor();
    }
}

const fn is_solved(grade: &Grade) -> bool {
    grade.score.is_some()
}
