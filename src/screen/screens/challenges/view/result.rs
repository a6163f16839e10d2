//! What the screen says about a submitted fix.

use retryscope_core::challenge::Grade;
use retryscope_core::internal::recipe;
use retryscope_core::trace::Snapshot;

use super::open::ChallengeInput;
use crate::explain::causes::History;
use crate::screens::game::buttons;
use crate::screens::game::view::win::{Note, Weight, Win};

/// The banner and notes for an accepted fix. `grade.told` is the grader's feedback, and a note's `Weight` decides which
/// notes are dropped first on a small screen.
pub(super) fn win<'a>(input: &ChallengeInput<'a>, grade: &Grade) -> Win<'a> {
    let challenge = input.challenges.chosen_spec();
    let note = |heading, weight, text| Note { heading, text, weight };
    let limits = note("Scope", Weight::Evidence, format!("Not tested: {}.", challenge.untested(input.edit.spec())));
    let buttons = buttons::after_fix();
    if !grade.at_par {
        let notes = vec![note("Tests", Weight::Shortfall, grade.told.clone()), Note { weight: Weight::Main, ..limits }];
        let is_flawed = !input.view.trace().worst().is_honest();
        let verdict = if is_flawed {
            "Solved, but there is a better fix: yours fails the run below."
        } else {
            "Solved, but there is a better fix."
        };
        return Win { verdict: verdict.to_owned(), is_flawed, moral: None, notes, buttons };
    }

    let notes = vec![
        note("Tests", Weight::Evidence, grade.told.clone()),
        limits,
        note("Code", Weight::Aside, format!("For real code, run {}.", recipe::COMMAND)),
    ];
    Win { verdict: "Solved!".to_owned(), is_flawed: false, moral: challenge.moral(), notes, buttons }
}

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
    let world = Snapshot::at(trace, trace.end());
    let cause = History { trace, world: &world }.explain();
    let mut sentences = [cause.headline, cause.detail];
    // The player of a fix cannot change the fault, so the reason why the key did not help comes first.
    if world.is_duplicate() {
        sentences.reverse();
    }
    sentences.join(" ").trim().to_owned()
}
