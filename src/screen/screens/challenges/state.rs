//! The list of challenges, and the player's progress through it.
//!
//! In a fix-it challenge (`Kind::Fix`), the player repairs a strategy by changing its settings. The other kinds are
//! played as a game, move by move. A solution is *optimal* if it is at [par](retryscope_core::challenge#terms). For
//! example, if the par is 1, a win with two tricks solves the challenge, but is not optimal.
//!
//! `open` acts on the open challenge, and `grading` runs its searches.

pub(crate) mod grading;
mod open;

use std::collections::BTreeMap;
use std::sync::Arc;

use grading::{GradeCache, Grading};
use retryscope_core::challenge::built_in::HEADINGS;
use retryscope_core::challenge::{Challenge, Grade};
use retryscope_core::model::Task;
use retryscope_core::model::joiner::escape_joiners;
use retryscope_core::search::safety::Failure;

use super::audience::Standing;
use crate::screens::editor::state::Edit;
use crate::screens::game::state::GameState;

/// The solved challenges, each with whether the solution was optimal. Keys of user files start with `own: `.
pub type Progress = BTreeMap<String, bool>;

/// `(title, progress key)` for each built-in challenge in which the two differ. Saved files use these keys, so they
/// must not change.
const PROGRESS_KEYS: &[(&str, &str)] = &[
    ("Break naive retry", "One answer too few"),
    ("Break the lookup", "It looks first"),
    ("Test the pinned key", "One key for one order"),
    ("Hidden retries", "Beneath the agent"),
];

/// The list of challenges, the progress, and the open challenge.
#[derive(Debug)]
pub struct Challenges {
    // ── The list, and the player's progress ──
    all: Vec<Challenge>,
    /// The key under which the progress of each challenge is saved.
    progress_keys: Vec<String>,
    is_from_user_files: bool,
    /// The task that the built-in challenges are about.
    task: Task,
    /// The index of the selected challenge. While `open` is set, this is the open challenge.
    pub choice: usize,
    pub progress: Progress,
    /// Whether progress is saved to disk.
    pub is_kept: bool,

    // ── The open challenge, and unfinished work ──
    pub open: Option<OpenChallenge>,
    /// An index into the settings that the open fix-it challenge offers.
    pub(crate) selected_setting_index: usize,
    /// Whether the field editor is on screen, in which the player edits the scenario directly.
    shows_field_editor: bool,
    /// The game of the open challenge, and of each that was left unsolved, by its index.
    games: BTreeMap<usize, GameState>,
    pub(crate) grading: Grading,
    /// A run that breaks the submitted fix with a fault that the level does not offer, such as a 503. It is on screen
    /// in place of the edited run, until the next edit.
    pub(crate) failure_outside_level_rules: Option<Failure>,
    grade_cache: Arc<GradeCache>,
    /// A move hides the hint on screen. This keeps that hint's number, counted from 1, so that the hints do not start
    /// over.
    dismissed_hint: Option<usize>,
    /// The edits to each challenge that was left unsolved, by its index.
    drafts: BTreeMap<usize, Edit>,
}

/// The challenges without any player's work on them. Each player's [`Challenges`] is made from the same catalogue, so
/// all players share one cache of grades.
#[derive(Clone, Debug)]
pub(crate) struct Catalogue {
    all: Vec<Challenge>,
    is_from_user_files: bool,
    pub(crate) task: Task,
    grade_cache: Arc<GradeCache>,
}

impl Default for Challenges {
    fn default() -> Self {
        Self::new(Vec::new(), Progress::default())
    }
}

#[derive(Debug, Default)]
pub struct OpenChallenge {
    /// The number of the hint on screen; 0 shows the instructions.
    pub hints: usize,
    /// The grade of the player's latest solution, while it is on screen. It has a `score` only if the solution works.
    pub judged: Option<Grade>,
}

impl OpenChallenge {
    pub(super) const fn grade(&self) -> Option<&Grade> {
        self.judged.as_ref()
    }

    pub(super) fn winning_grade(&self) -> Option<&Grade> {
        self.grade().filter(|grade| grade.score.is_some())
    }

    pub(super) fn failing_grade(&self) -> Option<&Grade> {
        self.grade().filter(|grade| grade.score.is_none())
    }

    pub(crate) fn is_solved(&self) -> bool {
        self.winning_grade().is_some()
    }
}

impl Challenges {
    /// Lists `own`, or the built-in challenges if that is empty, and selects the first unsolved one.
    pub fn new(own: Vec<Challenge>, progress: Progress) -> Self {
        let is_from_user_files = !own.is_empty();
        let task = Task::default();
        let all = if is_from_user_files { own } else { Challenge::built_in(&task) };
        Self::of_catalogue(Catalogue { all, is_from_user_files, task, grade_cache: Arc::default() }, progress)
    }

    pub(crate) fn catalogue(&self) -> Catalogue {
        Catalogue {
            all: self.all.clone(),
            is_from_user_files: self.is_from_user_files,
            task: self.task.clone(),
            grade_cache: Arc::clone(&self.grade_cache),
        }
    }

    pub(crate) fn of_catalogue(catalogue: Catalogue, progress: Progress) -> Self {
        let Catalogue { all, is_from_user_files, task, grade_cache } = catalogue;
        let mut challenges = Self {
            progress_keys: all.iter().map(|spec| progress_key(spec, is_from_user_files)).collect(),
            all,
            is_from_user_files,
            task,
            choice: 0,
            progress,
            is_kept: true,
            open: None,
            selected_setting_index: 0,
            shows_field_editor: false,
            games: BTreeMap::new(),
            grading: Grading::default(),
            failure_outside_level_rules: None,
            grade_cache,
            dismissed_hint: None,
            drafts: BTreeMap::new(),
        };
        challenges.choice = challenges.next_unsolved(0).unwrap_or(0);
        challenges
    }

    /// Restores the progress of a seat. Selects the challenge that the seat had open or, if that is solved, the next
    /// unsolved one.
    pub(crate) fn restore_standing(&mut self, standing: &Standing) {
        // `marks` has the status of each challenge: `None` if unsolved, otherwise whether the solution was optimal.
        let marks = self.progress_keys.iter().zip(&standing.marks);
        self.progress = marks.filter_map(|(key, mark)| mark.map(|at_par| (key.clone(), at_par))).collect();

        let open_index = standing.open.filter(|index| *index < self.all.len()).unwrap_or(0);
        self.choice = self.next_unsolved(open_index).unwrap_or(open_index);
    }

    /// Rebuilds the built-in challenges around `task`, such as sending an email. The user's files keep their tasks.
    pub(crate) fn adopt_task(&mut self, task: &Task) {
        if self.is_from_user_files {
            return;
        }
        self.task.clone_from(task);
        let rebuilt = Challenge::built_in(task);
        if rebuilt != self.all {
            self.all = rebuilt;
            self.drafts.clear();
            self.games.clear();
        }
    }

    /// The first unsolved challenge at or after index `start`, wrapping around.
    fn next_unsolved(&self, start: usize) -> Option<usize> {
        let mut indices = (start..self.all.len()).chain(0..start);
        indices.find(|index| !self.progress.contains_key(&self.progress_keys[*index]))
    }

    pub(crate) fn is_all_solved(&self) -> bool {
        self.next_unsolved(0).is_none()
    }

    pub(crate) const fn is_from_user_files(&self) -> bool {
        self.is_from_user_files
    }

    /// Each challenge with its status: `None` if unsolved, otherwise whether the solution was optimal.
    pub fn iter_with_status(&self) -> impl ExactSizeIterator<Item = (&Challenge, Option<bool>)> {
        self.all.iter().zip(&self.progress_keys).map(|(spec, key)| (spec, self.progress.get(key).copied()))
    }

    /// The heading above the challenge with this index, if one starts there.
    pub(crate) fn heading_above(&self, index: usize) -> Option<&'static str> {
        if self.is_from_user_files {
            return None;
        }
        HEADINGS.iter().find(|(first_index, _)| *first_index == index).map(|(_, heading)| *heading)
    }

    pub fn selected_challenge(&self) -> &Challenge {
        self.selected_spec()
    }

    /// The selected challenge together with its rules and its initial run.
    pub(crate) fn selected_spec(&self) -> &Challenge {
        &self.all[self.selected_index()]
    }

    fn selected_index(&self) -> usize {
        self.choice.min(self.all.len() - 1)
    }
}

fn progress_key(challenge: &Challenge, is_from_user_files: bool) -> String {
    let name = challenge.name.as_str();
    if is_from_user_files {
        return format!("own: {}", escape_joiners(name));
    }
    PROGRESS_KEYS.iter().find(|(title, _)| *title == name).map_or(name, |(_, key)| key).to_owned()
}
