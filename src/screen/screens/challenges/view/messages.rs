//! The texts around an open challenge: its title, its target, hints, and feedback on the player's solution.
//!
//! Each solution gets a grade, whose field `told` is the feedback for the player.

use ratatui::text::Line;
use retryscope_core::challenge::{Challenge, Kind, facts};
use retryscope_core::model::number::thousands;

use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::screens::challenges::state::{Challenges, OpenChallenge};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::LineBuilder;
use crate::widgets::outcome::effect_count_text;

/// The number and the name of the open challenge.
pub(super) fn title(challenges: &Challenges) -> String {
    format!("{} {}", challenges.choice + 1, challenges.selected_challenge().name)
}

/// The ledger and reports that a `read` challenge asks the player to reproduce.
pub(super) fn result_to_reproduce_text(spec: &Challenge) -> Option<String> {
    if spec.kind != Kind::Read {
        return None;
    }
    let target_run = spec.target_run()?;
    let facts: Vec<String> = facts(&target_run).iter().map(ToString::to_string).collect();
    Some(format!("Target: {}.", facts.join(", ")))
}

/// Says whether the challenge is solved. The run's usual verdict would mislead here, because it shows a duplicate as a
/// failure, and causing a duplicate may be the player's goal.
pub(super) fn status_line(
    view: &ViewInput<'_>,
    challenge: &Challenge,
    open: &OpenChallenge,
    columns: usize,
) -> Line<'static> {
    let is_fix = challenge.kind == Kind::Fix;
    let line = LineBuilder::new(view.appearance);
    let line = if open.is_solved() {
        line.glyph(StyleRole::Good, Glyph::Done).text(StyleRole::Good, " Solved!")
    } else if open.grade().is_none() && is_fix {
        line.text(StyleRole::WARNING, "Not submitted yet.")
    } else {
        line.text(StyleRole::WARNING, "Not solved yet.")
    };

    line.truncated_text(StyleRole::Text, &format!(" This run: {}.", effect_count_text(view.trace())), columns)
        .into_line()
}

/// Passes the status on to a screen reader.
pub(super) fn announce_status(view: &ViewInput<'_>, open: &OpenChallenge, status: &str) {
    let topic = if open.grade().is_some() { AnnouncementTopic::Result } else { AnnouncementTopic::Prompt };
    view.announce_to_screen_reader(topic, status);
}

/// The progress of a submission that is being graded.
pub(super) fn grading_progress(view: &ViewInput<'_>, challenges: &Challenges) -> Option<(StyleRole, String)> {
    let runs = thousands(challenges.grading.runs_graded_so_far()?);
    let stop = if view.is_seat() { "" } else { " Esc stops." };
    Some((StyleRole::WARNING, format!("Trying every combination: {runs} simulations so far.{stop}")))
}

/// The hint that the player has asked for, if any.
pub(super) fn hint(challenge: &Challenge, open: &OpenChallenge) -> Option<(StyleRole, String)> {
    // The number counts from 1, and is 0 while no hint is shown.
    let hint_number = open.hints;
    let hint = challenge.hints.get(hint_number.checked_sub(1)?)?;
    Some((StyleRole::Hint, format!("Hint {hint_number} of {}: {hint}", challenge.hints.len())))
}

/// The feedback on the latest solution, or else the current hint, or else the keys that help.
pub(super) fn guidance(view: &ViewInput<'_>, challenge: &Challenge, open: &OpenChallenge) -> (StyleRole, String) {
    let Some(grade) = open.grade() else {
        return hint(challenge, open).unwrap_or_else(|| (StyleRole::Text, key_instructions(view, challenge)));
    };
    if !open.is_solved() {
        return (StyleRole::WARNING, grade.feedback.clone());
    }

    // A `Read` challenge shows its target in place of the status line, so nothing else would say "Solved!".
    let status = if challenge.kind == Kind::Read { "Solved! " } else { "" };
    let back = if view.is_seat() { "" } else { " Esc returns to the list." };
    (StyleRole::Good, format!("{status}{}{back}", grade.feedback))
}

fn key_instructions(view: &ViewInput<'_>, challenge: &Challenge) -> String {
    let submit = view.control_name("=", "submit");
    let mut sentences = match challenge.kind {
        Kind::Break => vec![format!("Press {submit} if you think it is impossible.")],
        Kind::Fix => vec![format!("Press {submit} to submit your fix.")],
        Kind::Read => Vec::new(),
    };
    if !challenge.hints.is_empty() {
        sentences.push(format!("Press {} for a hint.", view.control_name("!", "hint")));
    }
    sentences.join(" ")
}
