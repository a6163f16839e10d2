//! What a solved game says: the verdict, the moves, the cause and the fix.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::number::counted;

use super::GameInput;
use super::win::{Note, Weight, Win};
use crate::screens::game::state::Phase;
use crate::screens::game::{buttons, words};

pub(super) fn of<'a>(input: &GameInput<'a>) -> Win<'a> {
    let moral = input.state.game().challenge().moral();
    Win { is_flawed: false, verdict: verdict(input), moral, notes: notes(input), buttons: buttons::of(input.state) }
}

fn verdict(input: &GameInput<'_>) -> String {
    if input.state.phase() == Phase::Proved {
        return "Solved: it is impossible.".to_owned();
    }
    let is_par = input.grade.is_some_and(|grade| grade.at_par);
    format!("Solved with {}{}", counted(input.state.game().tricks(), "trick"), if is_par { ": par!" } else { "." })
}

fn notes(input: &GameInput<'_>) -> Vec<Note> {
    let note = |heading, weight, text| Note { heading, text, weight };
    let game = input.state.game();
    if input.state.phase() == Phase::Proved {
        return Vec::from_iter(input.grade.map(|grade| note("Proof", Weight::Evidence, grade.told.clone())));
    }

    let mut notes = vec![note("Moves", Weight::Aside, words::moves(game))];
    if let Some(grade) = input.grade.filter(|grade| !grade.at_par && input.par.is_some()) {
        notes.push(note("Par", Weight::Shortfall, grade.told.clone()));
    }
    // The *moral* is the level's one-sentence lesson, in the banner. It sums up the cause, so with a moral, the full
    // cause gets a lower weight, and is dropped sooner on a small screen.
    let weight = if game.challenge().moral().is_some() { Weight::Explanation } else { Weight::Main };
    notes.push(note("Cause", weight, words::cause(game.trace())));
    if let Some(fix) = input.state.fix() {
        notes.push(note("Fix", Weight::Main, words::remedy(game.trace().spec(), fix)));
        // These are changes to the service, which the agent does not have to wait for.
        notes.extend((!fix.later.is_empty()).then(|| note("Later", Weight::Aside, fix.later.join(" "))));
    }
    notes
}
