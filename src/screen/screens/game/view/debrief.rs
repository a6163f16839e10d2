//! What a solved game says: the verdict, the moves, the cause and the fix.
//!
//! A small screen drops notes by priority: first `Aside`, then `Explanation`, then `Main`. The others always stay.
//! `grade.told` is the grader's feedback.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::number::counted;

use super::GameInput;
use super::win::{NotePriority, WinNote, WinPanel};
use crate::screens::game::state::GamePhase;
use crate::screens::game::{buttons, words};

pub(super) fn win_panel<'a>(input: &GameInput<'a>) -> WinPanel<'a> {
    // The *moral* is the level's one-sentence lesson, which appears in the banner.
    let moral = input.state.game().level().moral();
    WinPanel {
        // Only a fix can be flawed, by solving its challenge but failing a further test.
        is_flawed: false,
        verdict: verdict(input),
        moral,
        notes: notes(input),
        buttons: buttons::available(input.state),
    }
}

fn verdict(input: &GameInput<'_>) -> String {
    if input.state.phase() == GamePhase::ProvedUnwinnable {
        return "Solved: it is impossible.".to_owned();
    }
    let is_par = input.grade.is_some_and(|grade| grade.at_par);
    format!("Solved with {}{}", counted(input.state.game().trick_count(), "trick"), if is_par { ": par!" } else { "." })
}

fn notes(input: &GameInput<'_>) -> Vec<WinNote> {
    let note = |heading, priority, text| WinNote { heading, text, priority };
    let game = input.state.game();
    if input.state.phase() == GamePhase::ProvedUnwinnable {
        let Some(grade) = input.grade else { return Vec::new() };
        return vec![note("Proof", NotePriority::SearchCoverage, grade.told.clone())];
    }

    let mut notes = vec![note("Moves", NotePriority::Aside, words::result::moves(game))];
    if let Some(grade) = input.grade
        && !grade.at_par
        && input.par.is_some()
    {
        notes.push(note("Par", NotePriority::Shortfall, grade.told.clone()));
    }

    // The moral already sums up the cause. So if the level has a moral, the full cause gets a lower priority, and is
    // dropped sooner on a small screen.
    let priority = if game.level().moral().is_some() { NotePriority::Explanation } else { NotePriority::Main };
    notes.push(note("Cause", priority, words::result::cause(game.trace())));

    if let Some(fix) = input.state.fix() {
        notes.push(note("Fix", NotePriority::Main, words::result::remedy(game.trace().spec(), fix)));
        // Changing the agent is enough for this run, but other faults would need these changes to the service.
        if !fix.postponed_changes.is_empty() {
            notes.push(note("Later", NotePriority::Aside, fix.postponed_changes.join(" ")));
        }
    }
    notes
}
