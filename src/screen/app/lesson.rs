//! The actions on a page of the lesson or of a quiz, such as turning it, answering its question, and restarting.
//!
//! A quiz has the same type as the lesson, and can open over the lesson. The field `lesson_or_quiz` then holds the
//! quiz. `main_lesson()` returns the lesson below it.
//!
//! The talk goes through the lesson's main chapters. The lesson also has *advanced* chapters, each of which answers a
//! likely question from the audience. The speaker can open one over the current page, as a *prepared answer*.
//!
//! Some pages show the *summary*, the table of all runs. A summary is *selectable* if it has a cursor for picking a
//! run.
//!
//! A key's meaning depends on how far the page has played its run. For example, a question may withhold its options
//! until its run has ended. `2` then skips to the end of the run, and a second `2` picks option 2.
//!
//! This file also says whether a talk is under way. On page 2, both `is_mid_talk` and `is_presenting` hold. On the
//! talk's last page, only `is_presenting` does.
//!
//! | Modules | Job |
//! |---|---|
//! | `opening`, `chapters`, `quiz`, `task` | Open the lesson, a chapter or a quiz, and choose the example task |
//! | `playback`, `autoplay`, `summary` | Play and turn pages, and handle keys in the table of runs |
//! | `room`, `notes` | Update the phones and the presenter's notes |
//! | `saving`, `quit_warning` | Save a quiz's results, and warn before quitting |

mod autoplay;
mod chapters;
mod notes;
mod opening;
mod playback;
mod quit_warning;
mod quiz;
mod room;
mod saving;
mod summary;
mod task;

use std::time::Duration;

pub(super) use playback::Progress;
use retryscope_core::lesson::Slide;

use super::command::Command;
use super::gate::Prompt;
use super::risk::Risk;
use super::{App, Modal, PlaceView};
use crate::frame::input::Medium;
use crate::keys::step::StepDirection;
use crate::keys::{Action, Direction};
use crate::lesson::state::{LessonState, PageKind};
use crate::runs::grid::Cell;

impl App {
    /// Whether the screen that was opened last is a page of the lesson or of a quiz. The help or the menu may cover it.
    pub(super) fn is_on_lesson_page(&self) -> bool {
        self.place.view() == PlaceView::LessonPage
    }

    /// The lesson or the quiz whose page is the open screen.
    pub(super) fn lesson_on_screen(&self) -> Option<&LessonState> {
        self.is_on_lesson_page().then_some(&self.lesson_or_quiz)
    }

    /// The released name of `lesson_on_screen`.
    pub fn lesson(&self) -> Option<&LessonState> {
        self.lesson_on_screen()
    }

    /// The released getter of `lesson_or_quiz`.
    pub const fn lesson_state(&self) -> &LessonState {
        &self.lesson_or_quiz
    }

    /// Whether an audience answers the questions, by hand or by phone, instead of a single user.
    pub(super) const fn has_voting_audience(&self) -> bool {
        self.lesson_or_quiz.has_voting_audience()
    }

    /// The slide that covers the run screen, if the lesson is on one.
    pub fn slide(&self) -> Option<&Slide> {
        self.lesson_on_screen()?.staging().slide.as_ref()
    }

    /// Whether the page has only text: a question without a picture, or the results of a quiz.
    pub(super) fn is_on_text_only_page(&self) -> bool {
        self.lesson_on_screen().is_some_and(|lesson| lesson.is_on_text_only_page(self.medium))
    }

    pub(super) fn is_on_recipe(&self) -> bool {
        self.lesson_on_screen().is_some_and(LessonState::is_on_recipe)
    }

    /// Whether `PgDn` and `PgUp` return to the lesson. They do so on a screen that the user opened by pressing Esc on a
    /// page, because that may have been an accident.
    pub fn page_keys_resume(&self) -> bool {
        self.place.origin.is_escape_from_page()
    }

    /// Whether the talk timer runs. It starts when the first page is left.
    pub fn is_talk_timer_running(&self) -> bool {
        !self.main_lesson().is_first_page() || !self.talk.elapsed.is_zero()
    }

    /// Returns whether the page had a use for the action.
    pub(super) fn act_in_lesson(&mut self, action: Action) -> bool {
        let is_page_text_withheld = self.is_page_text_withheld();
        let lesson = &mut self.lesson_or_quiz;
        match action {
            // On the title page, a digit picks a strategy. The page's run opens in Explore, and plays with it.
            Action::Nth(strategy) if lesson.is_title_page() => {
                self.explore_page();
                self.switch_run_and_rewind(Cell { strategy, ..self.grid().chosen });
                self.start_or_resume_playback();
            }
            // The withheld text includes the options, so a digit only skips to the end of the page, where they appear.
            Action::Nth(_) if is_page_text_withheld => self.seek_in_lesson(self.page_end_time()),
            Action::Nth(n) if lesson.page().kind == PageKind::Question => lesson.pick(n),
            Action::Move(direction) => lesson.move_selection(direction.way()),
            Action::CountHand(step) => lesson.count_hand(step),
            Action::TypeCounts => lesson.start_typing_counts(),
            // An audience can vote in two rounds, before and after a discussion.
            Action::SwitchVotingRound => lesson.switch_round(),
            // One key shows or hides the phones' votes. Without phones, it turns the counting of hands on or off.
            Action::HandsOrVotes if lesson.votes_by_phone() => lesson.toggle_votes(),
            Action::HandsOrVotes => lesson.toggle_hand_counting(),
            Action::LockKeyboard => lesson.locked = !lesson.locked,

            Action::PageForward => self.press_forward(),
            Action::PageBack => self.press_back(),
            // At the end of the talk, "next chapter" lists the advanced chapters, and the page stays as it is. An
            // export of the talk needs no list, because it goes through all chapters in order.
            Action::Chapter(StepDirection::Forward)
                if lesson.leads_to_advanced_chapters() && self.medium == Medium::Terminal =>
            {
                self.open_modal(Modal::PreparedAnswers { selected: 0 });
                return true;
            }
            Action::End => self.jump_with(LessonState::go_to_summary_page),
            Action::Summary if lesson.is_advanced() => self.jump_with(LessonState::go_to_summary_page),
            Action::Chapter(StepDirection::Forward) => self.jump_with(LessonState::chapter_forward),
            Action::Chapter(StepDirection::Back) => self.jump_with(LessonState::chapter_back),
            Action::FirstPage => {
                self.go_to_first_page();
                self.load_page_at_end();
            }
            // Autoplay starts from a finished page, which it turns after some time for reading.
            Action::Autoplay => {
                self.talk.autoplay_elapsed = Some(Duration::ZERO);
                self.load_page_at_end();
            }
            _ => return false,
        }

        // If the action has led from a prepared answer back to the main chapters, close the answer's screen.
        self.close_prepared_answer_if_exited(action);
        true
    }

    /// Jumps to another page, and shows it with its run already at the end.
    fn jump_with(&mut self, change_page: fn(&mut LessonState)) {
        change_page(&mut self.lesson_or_quiz);
        self.load_page_at_end();
    }

    /// What an action means on a page. Some speakers' remote controls send arrows, so an arrow turns the page unless
    /// there is something to select.
    pub(super) fn meaning_on_lesson_page(&self, action: Action) -> Action {
        let lesson = &self.lesson_or_quiz;
        let selects_answer = lesson.has_open_question() && !self.is_page_text_withheld();
        let selects_run = self.is_on_selectable_summary() && !self.is_page_unfinished();
        let arrows_turn_page = !selects_answer && !selects_run;
        let is_summary_on_last_page = self.is_on_selectable_summary() && lesson.next_index().is_none();
        match action {
            Action::Move(Direction::Down | Direction::Right) | Action::Open if arrows_turn_page => Action::PageForward,
            Action::Move(Direction::Up | Direction::Left) if arrows_turn_page => Action::PageBack,
            // Space plays a page, and then turns it. A summary on the last page plays again instead.
            Action::Play if !is_summary_on_last_page && !self.has_more_to_play() => Action::PageForward,
            // Without an audience there are no hands to count, so the same keys change the speed.
            Action::CountHand(step) if !self.has_voting_audience() => Action::Speed(step),
            _ => action,
        }
    }

    /// Handles a first press of Home. The `Prompt` is invisible, and only makes a second press restart the lesson. A
    /// hint says so if there are votes to clear.
    fn go_to_first_page(&mut self) {
        self.lesson_or_quiz.go_to_first_page();
        let risk = Risk::ClearsVotes;
        self.prompt = Some(Prompt::new(Command::RestartLesson, self.confirmation_for(risk)));
        if self.lesson_or_quiz.has_any_vote() {
            self.show_hint(risk.confirmation_prompt("Press Home again"));
        }
    }

    /// Clears all answers, which cannot be undone, and returns to the first page.
    pub(super) fn restart_lesson(&mut self) {
        if self.lesson_or_quiz.has_any_vote() {
            self.show_hint("All answers cleared.");
        }
        self.lesson_or_quiz.restart();
        // The server for the phones keeps its own copy of the votes.
        self.forget_votes();
        // Reset the talk timer, unless only a quiz within the talk is restarting.
        if !self.quiz_covers_lesson() {
            self.talk.elapsed = Duration::ZERO;
        }
        self.load_page_at_end();
        self.close_prepared_answer_if_exited(Action::FirstPage);
    }

    /// Whether all keys except the presentation keys are silently ignored. The lock does not apply in a modal list,
    /// such as the menu.
    pub fn is_locked(&self) -> bool {
        self.lesson_on_screen().is_some_and(|lesson| lesson.locked) && self.modal.is_none()
    }

    /// Whether quitting would lose the speaker's place: the talk has left its first page, and is not over yet.
    pub(super) fn is_mid_talk(&self) -> bool {
        let lesson = self.main_lesson();
        // A speaker in an advanced chapter is still answering a question, even on that chapter's last page.
        let is_talk_over = lesson.is_at_end() && !lesson.is_advanced();
        self.was_lesson_ever_shown() && !lesson.is_first_page() && !is_talk_over
    }

    /// Whether an audience may be watching. This includes the talk's last page, which stays up for questions.
    pub(super) fn is_presenting(&self) -> bool {
        let has_left_first_page = !self.main_lesson().is_first_page();
        // A speaker can also open the talk's summary straight from the first page, with `s`.
        let shows_summary_of_talk = self.started_with_lesson() && self.shows_summary();
        self.was_lesson_ever_shown() && (has_left_first_page || shows_summary_of_talk)
    }

    /// Whether the user has opened the lesson, at startup or later.
    fn was_lesson_ever_shown(&self) -> bool {
        let lesson = self.main_lesson();
        // A program that was started with a quiz has no lesson, so `main_lesson()` returns the quiz.
        let has_only_a_quiz = lesson.is_quiz_in_any_phase();
        lesson.begun && !has_only_a_quiz
    }
}
