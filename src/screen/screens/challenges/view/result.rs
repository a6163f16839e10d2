//! What the screen says about a submitted fix.

use retryscope_core::challenge::Grade;
use retryscope_core::internal::recipe;
use retryscope_core::trace::Snapshot;

use super::open::ChallengeInput;
use crate::explain::causes::History;
use crate::screens::game::buttons;
use crate::screens::game::view::win::{Note, NotePriority, Win};

/// The banner and notes for an accepted fix. A note's priority decides whether a small screen shows it.
pub(super) fn win<'a>(input: &ChallengeInput<'a>, grade: &Grade) -> Win<'a> {
    let challenge = input.challenges.selected_spec();
    let feedback = grade.told.clone();
    let scope = format!("Not tested: {}.", challenge.untested(input.edit.spec()));
    let buttons = buttons::after_fix();

    if !grade.at_par {
        let notes = vec![
            Note { heading: "Tests", text: feedback, priority: NotePriority::Shortfall },
            Note { heading: "Scope", text: scope, priority: NotePriority::Main },
        ];
        // An accepted fix can still fail a run beyond the challenge's rules. The stage then shows that run.
        let is_flawed = !input.view.trace().worst().is_honest();
        let verdict = if is_flawed {
            "Solved, but there is a better fix: yours fails the run below."
        } else {
            "Solved, but there is a better fix."
        };
        return Win { verdict: verdict.to_owned(), is_flawed, moral: None, notes, buttons };
    }

    let notes = vec![
        Note { heading: "Tests", text: feedback, priority: NotePriority::Evidence },
        Note { heading: "Scope", text: scope, priority: NotePriority::Evidence },
        Note {
            heading: "Code",
            text: format!("For real code, run {}.", recipe::COMMAND),
            priority: NotePriority::Aside,
        },
    ];
    Win { verdict: "Solved!".to_owned(), is_flawed: false, moral: challenge.moral(), notes, buttons }
}

/// Why a fix was not accepted. If the grade has a counterexample, that is the run on screen.
pub(super) fn rejection(input: &ChallengeInput<'_>, grade: &Grade) -> String {
    if grade.counterexample.is_some() {
        format!("Not solved. {} Try another setting.", cause(input))
    } else {
        format!("Not solved. {}", grade.told)
    }
}

/// The cause of the run on screen, in one or two sentences.
fn cause(input: &ChallengeInput<'_>) -> String {
    let trace = input.view.trace();
    let snapshot = Snapshot::at(trace, trace.end());
    let cause = History { trace, snapshot: &snapshot }.explain();
    // For a duplicate, the detail says why the key did not help. It comes first, because the player can change the key
    // but cannot change the fault.
    let sentences =
        if snapshot.is_duplicate() { [cause.detail, cause.headline] } else { [cause.headline, cause.detail] };
    sentences.join(" ").trim().to_owned()
}
