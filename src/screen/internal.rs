//! Items that retryscope's own crates and tests share. They are not part of the API, and can change in any release.
//!
//! The modules mirror the crate's own, so `internal::lesson::voting::Phones` is in `lesson/voting.rs`. Most functions
//! here only forward to a crate-private method, which would become API if it were `pub`.

use std::time::Duration;

use crossterm::event::KeyEvent;
use retryscope_core::challenge::Challenge;
use retryscope_core::internal::challenge::Game;
use retryscope_core::internal::spec::RunSpec;

use crate::app::App;
use crate::keys::{Action, ControlFlow};
use crate::lesson::quiz_score::QuestionScore;
use crate::lesson::state::LessonState;
use crate::runs::schedule::PlaybackSchedule;
use crate::screens::challenges::state::{Challenges, Progress};
use crate::screens::findings::state::FindingEntry;
use crate::screens::game::buttons::GameButton;
use crate::screens::run::tried_fixes::TriedFixes;
use crate::screens::summary::view as summary;
use crate::terminal::runtime::Runtime;

macro_rules! mirror {
    ($($module:ident),*) => { $(pub mod $module { pub use crate::$module::*; })* };
}
mirror!(app, explain, frame, keys, lesson, runs, screens, terminal, theme, widgets);

// Running in a terminal

pub const fn app_of(runtime: &mut Runtime) -> &mut App {
    runtime.app_mut()
}

/// Performs an action as its key would.
pub fn perform(app: &mut App, action: Action) -> ControlFlow {
    app.apply_action(Some(action))
}

/// Like [`App::key`]. `repeated_after` is the time since the last press, if this press repeats it.
pub fn timed_key(app: &mut App, key: KeyEvent, repeated_after: Option<Duration>) -> ControlFlow {
    app.timed_key(key, repeated_after)
}

// Quizzes

/// The counts of each question's answers, as saved in a results file.
pub fn quiz_results(quiz: &LessonState) -> Vec<QuestionScore> {
    quiz.answer_counts()
}

/// Whether a quiz has reached its results.
pub fn is_quiz_finished(quiz: &LessonState) -> bool {
    quiz.is_quiz_finished()
}

// A lesson's pages

pub use crate::lesson::slide::text::is_web_address;
pub use crate::stage::pending::requests_in_flight;

/// Opens the lesson's next chapter, at the end of its first page's playback.
pub fn turn_chapter(app: &mut App) {
    perform(app, Action::Chapter(keys::step::StepDirection::Forward));
    if app.is_page_unfinished() {
        app.finish_playback();
    }
}

/// The playback of a lesson's open page, which shows these runs.
pub fn page_schedule(lesson: &LessonState, runs: &[&retryscope_core::trace::Trace]) -> PlaybackSchedule {
    lesson.playback_schedule(runs, lesson.page_start())
}

/// The caption that has replaced the sentence of the open page's stop, if any.
pub fn caption_after_stop(app: &App) -> Option<retryscope_core::model::Text> {
    app.with_page_input(crate::lesson::page::caption_after_stop)
}

/// Whether the open page is the lesson's last summary, which points the reader to the recipe and the tools.
pub fn offers_next_steps(lesson: &LessonState) -> bool {
    lesson.is_on_selectable_summary()
}

/// What a lesson's advanced chapters are called together, such as `Questions from the audience`.
pub fn advanced_heading(lesson: &LessonState) -> &'static str {
    lesson.advanced_heading()
}

/// The sentences that a summary page derives from its runs, and adds to the lesson's text.
pub fn summary_sentences(app: &App) -> Vec<String> {
    app.with_page_input(summary::exported_sentences)
}

/// Whether the summary says `All 16 runs report "completed"` above its table, instead of repeating that in each cell.
pub fn should_state_common_report(app: &App) -> bool {
    app.with_page_input(summary::should_state_common_report)
}

/// The fixes that the lesson has tried up to the open page, such as `× naive retry  ✓ pinned key`. `None` if that page
/// tries no fix.
pub fn tried_fixes(app: &App) -> Option<String> {
    let fixes = app.with_page_input(|page| TriedFixes::before_current_page(page.lesson).line(page, usize::MAX))?;
    Some(fixes.into_line().to_string().trim().to_owned())
}

// The game and the other screens

/// Like [`Challenges::new`], for challenges whose run is a `RunSpec`.
pub fn challenges(users_challenges: Vec<Challenge>, progress: Progress) -> Challenges {
    Challenges::new(users_challenges, progress)
}

/// The game on screen, as far as it has been played.
pub fn game(app: &App) -> Option<&Game> {
    Some(app.visible_game_state()?.game())
}

/// The buttons of the game on screen. There are none on any other screen.
pub fn game_buttons(app: &App) -> Vec<GameButton> {
    app.visible_game_state().map(crate::screens::game::buttons::available).unwrap_or_default()
}

/// The run to save as a scenario file: the one that breaks a player's fix, the moves of a game, or the editor's run.
pub fn scenario_to_save(app: &App) -> Option<RunSpec> {
    let shows_failure_of_fix = app.is_in_level() && app.challenges().failure_outside_level_rules.is_some();
    if shows_failure_of_fix {
        return Some(app.spec().clone());
    }
    if let Some(game) = game(app) {
        return Some(game.to_spec());
    }
    Some(app.editor_state()?.spec().clone())
}

/// The advice that Ctrl-S saves on the Advice screen, once its search has ended.
pub fn advice_to_save(app: &App) -> Option<retryscope_core::internal::advise::SpecAdvice> {
    app.advice_state()?.advice_for_real_client()
}

/// Tells the open Advice screen which preset and which answers the command line has named.
pub fn set_given_answers(
    app: &mut App,
    contract: &retryscope_core::model::Contract,
    given: retryscope_core::internal::advise::GivenAnswers,
) {
    if let Some(advising) = app.advice_state_mut() {
        advising.set_given_answers(contract, given);
    }
}

/// Says where in a log `retryscope import` made a finding, in a form that fits a narrow column, such as `app.log:12`.
pub fn set_short_location(entry: &mut FindingEntry, location: String) {
    entry.short_location = Some(location);
}
