//! What is kept in small files: what was done of the challenges, between starts, and what a quiz came to.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::input;
use super::out::write_beside;
use crate::lab::save;
use crate::model::text::cause;
use crate::model::{Text, json};
use crate::report::json::pretty;
use crate::tui::app::App;
use crate::tui::challenges::Progress;

/// Where it is kept, by the XDG Base Directory Specification; nowhere without a home.
pub(super) fn place() -> Option<PathBuf> {
    Some(retryscope_platform::files::state_dir()?.join("challenges.json"))
}

/// What was done so far; nothing where nothing is kept or can be read.
pub(super) fn progress() -> Progress {
    place().and_then(|place| load(&place).ok()).unwrap_or_default()
}

/// Reads what was done; nothing where there is no file yet.
pub(super) fn load(place: &Path) -> Result<Progress, String> {
    if place.try_exists().is_ok_and(|is_there| !is_there) {
        return Ok(Progress::default());
    }
    let wrong = |errors| format!("{}; --reset begins anew, --no-save leaves it", input::in_file(place, errors));
    json::from_str(&input::text(place)?).map_err(wrong)
}

/// Keeps what was done. A file that cannot be read is not written over.
pub(super) fn keep(progress: &Progress) -> Result<(), String> {
    let Some(place) = place() else { return Ok(()) };
    let not = |why: String| format!("What is done is not kept: {why}.");
    let mut all = load(&place).map_err(not)?;
    for (name, at_par) in progress {
        *all.entry(name.clone()).or_insert(false) |= at_par;
    }
    let made = place.parent().map_or(Ok(()), fs::create_dir_all);
    made.and_then(|()| write_beside(&place, &pretty(&all))).map_err(|error| not(save::problem(&place, &error)))
}

pub(super) fn forget(place: Option<&Path>) -> Result<(), String> {
    match place.map_or(Ok(()), fs::remove_file) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(format!("cannot forget what was done: {}", cause(&error)))
        }
        _ => Ok(()),
    }
}

/// What a quiz came to, as it is kept.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Outcome {
    pub(super) title: Text,
    pub(super) items: Vec<Item>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Item {
    /// What it is about, the same in both forms.
    pub(super) about: Text,
    pub(super) answered: u32,
    pub(super) right: u32,
}

impl Outcome {
    /// How many took part: as many as answered the question that most did. Who answered one and not another was not right
    /// there.
    pub(super) fn people(&self) -> u32 {
        self.items.iter().map(|item| item.answered).max().unwrap_or(0)
    }

    /// How many answers are right, and how many could be.
    pub(super) fn right_of(&self) -> (u32, u32) {
        let right = self.items.iter().fold(0, |all: u32, item| all.saturating_add(item.right));
        (right, self.people().saturating_mul(u32::try_from(self.items.len()).unwrap_or(u32::MAX)))
    }
}

/// Keeps what a quiz came to, where that was asked for.
pub(super) fn keep_quiz(app: &App) -> Result<String, String> {
    let Some(out) = &app.analysis.quiz_out else { return Ok(String::new()) };
    let lesson = app.lesson_state();
    let items = lesson.items().map(|(beat, question, poll)| {
        let votes: Vec<u32> = poll.counted().map(|votes| votes[0].into()).collect();
        let own = |is: bool| u32::from(is);
        let (answered, right) = if lesson.room {
            (votes.iter().sum(), votes[question.right])
        } else {
            (own(poll.picked.is_some()), own(poll.picked == Some(question.right)))
        };
        Item { about: beat.title.clone(), answered, right }
    });
    let outcome = Outcome { title: lesson.lesson.title.clone(), items: items.collect() };
    write_beside(out, &pretty(&outcome)).map_err(|error| save::problem(out, &error))?;
    let (right, all) = outcome.right_of();
    Ok(format!("{right} of {all} answers are right. Kept in {}. The next page shows each answer.", input::shown(out)))
}
