//! What the screen says about a submitted fix.
//!
//! A *fix* is the player's change to an agent's settings. The grader may reject it with a *counterexample*, a run in
//! which the agent still fails. An accepted fix is *at par* unless the grader asks for a better one.

use retryscope_core::challenge::Grade;
use retryscope_core::internal::recipe;
use retryscope_core::trace::Snapshot;

use super::open::ChallengeInput;
use crate::explain::causes::RunHistory;
use crate::screens::game::buttons;
use crate::screens::game::view::win::{NotePriority, WinNote, WinPanel};

/// The banner and notes for an accepted fix. A note's priority decides whether a small screen shows it.
pub(super) fn win_panel<'a>(input: &ChallengeInput<'a>, grade: &Grade) -> WinPanel<'a> {
    let challenge = input.challenges.selected_spec();
    let feedback = grade.told.clone();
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
pub(super) fn rejection_reason(input: &ChallengeInput<'_>, grade: &Grade) -> String {
    if grade.counterexample.is_some() {
        format!("Not solved. {} Try another setting.", cause(input))
    } else {
        format!("Not solved. {}", grade.told)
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
