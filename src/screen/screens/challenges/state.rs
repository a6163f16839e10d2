//! The list of challenges, the player's progress, and the open challenge.
//!
//! In a fix-it challenge (`Kind::Mend`), the player repairs a strategy by changing its settings. The other kinds are
//! played as a game, move by move. In both, Tab opens the *field editor*, which edits the run's fields directly.
//!
//! A background search finds a game's par. A win with that few tricks is *optimal*, or at par.
//!
//! A challenge starts with `open_selected`. Three methods give a grade:
//!
//! | The player | In | Method |
//! |---|---|---|
//! | Makes a move | A game | `record_game_grade` |
//! | Sets the faults in the field editor, instead of making moves | A game | `grade_run` |
//! | Claims that no faults can break the strategy | A game | `submit` |
//! | Submits a fix | A fix-it challenge | `submit` |
//!
//! Each grade ends up in `record_grade`, which updates the progress. If the player leaves a challenge unsolved, their
//! moves stay in `games`, and their edits in `drafts`.

mod feedback;
mod games;
pub(crate) mod grading;
mod results;

use std::collections::BTreeMap;
use std::sync::Arc;

use grading::{GradeCache, Grading};
use retryscope_core::challenge::{Challenge, Grade, Kind};
use retryscope_core::internal::challenge::{ChallengeSpec, HEADINGS};
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Task;
use retryscope_core::search::safety::Failure;
use retryscope_core::trace::{MessageId, Trace};

use super::audience::Standing;
use super::settings::FixSetting;
use crate::runs::message_faults::WhatIf;
use crate::runs::task::Spawner;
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

/// The public fields here and in [`OpenChallenge`] are released, so they keep their names.
#[derive(Debug)]
pub struct Challenges {
    // ── The list, and the player's progress ──
    all: Vec<ChallengeSpec>,
    /// The key under which the progress of each challenge is saved.
    progress_keys: Vec<String>,
    is_from_user_files: bool,
    /// The index of the selected challenge. While `open` is set, this is the open challenge.
    pub choice: usize,
    pub progress: Progress,
    /// Whether progress is saved to disk.
    pub is_kept: bool,

    // ── The open challenge, and unfinished work ──
    pub open: Option<OpenChallenge>,
    /// An index into the settings that the open fix-it challenge offers.
    pub(crate) selected_setting_index: usize,
    /// Whether the field editor replaces the game, or the settings of a fix.
    shows_field_editor: bool,
    /// The game of the open challenge, and of each that was left unsolved, by its index.
    games: BTreeMap<usize, GameState>,
    pub(crate) grading: Grading,
    /// A run in which the submitted fix fails. It is on screen in place of the edited run, until the next edit.
    pub(crate) shown_failure: Option<Failure>,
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
    all: Vec<ChallengeSpec>,
    is_from_user_files: bool,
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
    /// The old fault picker, which no screen shows. Only the deprecated `toggle_fault_picker` sets it.
    pub placing: Option<WhatIf>,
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
        Self::of_specs(own.into_iter().map(ChallengeSpec::from_challenge).collect(), progress)
    }

    pub(crate) fn of_specs(own: Vec<ChallengeSpec>, progress: Progress) -> Self {
        let is_from_user_files = !own.is_empty();
        let all = if is_from_user_files { own } else { ChallengeSpec::built_in(&Task::default()) };
        Self::of_catalogue(Catalogue { all, is_from_user_files, grade_cache: Arc::default() }, progress)
    }

    pub(crate) fn catalogue(&self) -> Catalogue {
        Catalogue {
            all: self.all.clone(),
            is_from_user_files: self.is_from_user_files,
            grade_cache: Arc::clone(&self.grade_cache),
        }
    }

    pub(crate) fn of_catalogue(catalogue: Catalogue, progress: Progress) -> Self {
        let Catalogue { all, is_from_user_files, grade_cache } = catalogue;
        let mut challenges = Self {
            progress_keys: all.iter().map(|spec| progress_key(spec.challenge(), is_from_user_files)).collect(),
            all,
            is_from_user_files,
            choice: 0,
            progress,
            is_kept: true,
            open: None,
            selected_setting_index: 0,
            shows_field_editor: false,
            games: BTreeMap::new(),
            grading: Grading::default(),
            shown_failure: None,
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
        let rebuilt = ChallengeSpec::built_in(task);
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
    pub(crate) fn iter_with_status(&self) -> impl ExactSizeIterator<Item = (&Challenge, Option<bool>)> {
        self.all.iter().zip(&self.progress_keys).map(|(spec, key)| (spec.challenge(), self.progress.get(key).copied()))
    }

    /// The heading above the challenge with this index, if one starts there.
    pub(crate) fn heading_above(&self, index: usize) -> Option<&'static str> {
        if self.is_from_user_files {
            return None;
        }
        HEADINGS.iter().find(|(first_index, _)| *first_index == index).map(|(_, heading)| *heading)
    }

    pub(crate) fn selected_challenge(&self) -> &Challenge {
        self.selected_spec().challenge()
    }

    /// The selected challenge together with its rules and its initial run.
    pub(crate) fn selected_spec(&self) -> &ChallengeSpec {
        &self.all[self.selected_index()]
    }

    /// `choice` is a public field, so it may be out of range.
    fn selected_index(&self) -> usize {
        self.choice.min(self.all.len() - 1)
    }

    pub fn opened(&self) -> Option<(&Challenge, &OpenChallenge)> {
        self.open.as_ref().map(|open| (self.selected_challenge(), open))
    }

    /// Closes the open challenge and, if it was solved, selects the next unsolved one. Returns whether one was open.
    pub fn close(&mut self) -> bool {
        let Some(open) = self.open.take() else { return false };
        self.grading = Grading::default();
        if open.is_solved() {
            self.games.remove(&self.choice);
            self.choice = self.next_unsolved(self.choice).unwrap_or(self.choice);
        }
        true
    }

    /// Keeps the work on the open challenge until it is opened again, unless it is solved.
    pub(crate) fn keep_draft(&mut self, edit: Edit) {
        if self.open.as_ref().is_some_and(|open| !open.is_solved()) {
            self.drafts.insert(self.choice, edit);
        }
    }

    /// The unfinished work on the selected challenge.
    pub(crate) fn take_draft(&mut self) -> Option<Edit> {
        self.drafts.remove(&self.choice)
    }

    /// Opens the selected challenge, with any unfinished game.
    pub(crate) fn open_selected(&mut self, spawner: &Spawner) {
        self.open = Some(OpenChallenge::default());
        self.selected_setting_index = 0;
        self.shown_failure = None;
        self.dismissed_hint = None;
        self.grading = Grading::start(self.selected_spec(), &self.grade_cache, spawner);
        self.shows_field_editor = false;

        let needs_new_game = self.selected_challenge().kind != Kind::Mend && !self.games.contains_key(&self.choice);
        if needs_new_game && let Some(game) = self.new_game() {
            self.games.insert(self.choice, game);
        }
    }

    pub(crate) fn game_on_screen(&self) -> Option<&GameState> {
        if self.open.is_some() && !self.shows_field_editor { self.games.get(&self.choice) } else { None }
    }

    pub(crate) fn game_mut(&mut self) -> Option<&mut GameState> {
        self.game_on_screen()?;
        self.games.get_mut(&self.choice)
    }

    /// The grade of the game on screen, if it is over and has done harm, such as a duplicate charge.
    pub(crate) fn current_game_grade(&self) -> Option<Grade> {
        let game = self.game_on_screen()?.game();
        if !game.is_over() {
            return None;
        }
        let grade = self.selected_spec().judge_game(game, self.grading.par)?;
        // No win counts as optimal until the search for the par has ended.
        Some(Grade { at_par: grade.at_par && !self.grading.awaits_par(), ..grade })
    }

    /// Grades the game after a move. Returns whether progress needs saving.
    pub(crate) fn record_game_grade(&mut self) -> bool {
        self.clear_feedback();
        self.record_grade(self.current_game_grade())
    }

    /// Starts a background search that grades the player's fix, or their claim that no faults can break the strategy.
    pub(super) fn submit(&mut self, run: RunSpec, spawner: &Spawner) {
        self.clear_feedback();
        let spec = self.selected_spec().clone();
        self.grading.submit(&spec, run, &self.grade_cache, spawner);
    }

    /// Whether a fix-it challenge is open and shows its short list of settings.
    pub(crate) fn shows_fix_it_view(&self) -> bool {
        self.open.is_some() && self.selected_challenge().kind == Kind::Mend && !self.shows_field_editor
    }

    pub(crate) fn shows_solved_fix(&self) -> bool {
        self.shows_fix_it_view() && self.open.as_ref().is_some_and(OpenChallenge::is_solved)
    }

    pub(crate) fn selected_setting(&self) -> FixSetting {
        FixSetting::offered_by(self.selected_spec())[self.selected_setting_index]
    }

    /// Switches between the challenge's usual view and the field editor.
    pub(crate) const fn toggle_field_editor(&mut self) {
        self.shows_field_editor = !self.shows_field_editor;
    }

    /// Grades the run that an edit has produced, such as a run with a new fault. Returns whether progress needs saving.
    ///
    /// In a fix-it challenge, an edit only clears the previous grade, because a fix has to be submitted.
    pub fn grade_run(&mut self, trace: &Trace) -> bool {
        self.grading.cancel_submission();
        self.shown_failure = None;
        self.update_deprecated_fault_picker(trace);

        let spec = self.selected_spec();
        let grade = match self.grading.par {
            Some(par) => {
                let find_par = || Some(par);
                spec.judge_run_against(trace, find_par)
            }
            // The background search has given no par. If the run wins, `judge_run` may search for the par itself.
            None => spec.judge_run(trace),
        };
        self.record_grade(grade)
    }

    /// Records a grade. Returns whether progress improved and needs saving.
    pub fn record_grade(&mut self, grade: Option<Grade>) -> bool {
        let Some(open) = &mut self.open else { return false };
        open.judged = grade;
        let Some(&Grade { at_par, .. }) = open.winning_grade() else { return false };

        // A later, worse solution does not replace an optimal one.
        let key = &self.progress_keys[self.selected_index()];
        let has_improved = match self.progress.get(key) {
            None => true,
            Some(was_at_par) => at_par && !was_at_par,
        };
        if has_improved {
            self.progress.insert(key.clone(), at_par);
        }
        let saves_to_disk = self.is_kept;
        has_improved && saves_to_disk
    }
}

fn progress_key(challenge: &Challenge, is_from_user_files: bool) -> String {
    let name = challenge.name.as_str();
    if is_from_user_files {
        return format!("own: {name}");
    }
    PROGRESS_KEYS.iter().find(|(title, _)| *title == name).map_or(name, |(_, key)| key).to_owned()
}

// Compatibility: keeps the released field `OpenChallenge::placing` up to date.
impl Challenges {
    /// If the fault picker is open, moves it to a new run, in which it keeps its selected message.
    fn update_deprecated_fault_picker(&mut self, trace: &Trace) {
        if let Some(picker) = self.open.as_mut().and_then(|open| open.placing.as_mut()) {
            let selected = picker.selected_message().map_or(MessageId::from_index(0), |message| message.id);
            *picker = WhatIf::for_fault_picker(trace, selected);
        }
    }
}
