//! Applies an action to a page of the lesson or of a quiz, such as answering its question, or jumping to another page.
//!
//! The talk goes through the lesson's main chapters. Its *closing page* is normally the summary, the table of all runs.
//! The *advanced* chapters follow, each of which answers a likely question from the audience. If the speaker picks one
//! from a list, it opens as a screen of its own, a *prepared answer*.

use std::time::Duration;

use crate::app::command::Command;
use crate::app::risk::Risk;
use crate::app::{App, Modal};
use crate::frame::input::Medium;
use crate::keys::Action;
use crate::keys::step::StepDirection;
use crate::lesson::state::{LessonState, PageKind};
use crate::runs::grid::Cell;

impl App {
    /// Returns whether the page had a use for the action. An arrow that turns the page arrives here as `PageForward`
    /// or `PageBack`.
    pub(in crate::app) fn act_in_lesson(&mut self, action: Action) -> bool {
        let is_page_text_withheld = self.is_page_text_withheld();
        let lesson = &mut self.lesson_or_quiz;
        match action {
            // On the title page, a digit picks a strategy. The page's run opens in Explore, and plays with it.
            Action::Nth(strategy) if lesson.is_title_page() => {
                self.explore_page();
                self.switch_run_and_rewind(Cell { strategy, ..self.grid().chosen });
                self.start_or_resume_playback();
            }
            // A question may withhold its text until its run has ended. `2` then skips to that end, and a second
            // `2` picks option 2.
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
                // No page has turned, so there is no prepared answer to close below.
                return true;
            }
            Action::End => self.jump_with(LessonState::go_to_closing_page),
            // From an advanced chapter, `s` returns to the closing page. A main chapter leaves `s` to the app, which
            // opens the summary over the page.
            Action::Summary if lesson.is_advanced() => self.jump_with(LessonState::go_to_closing_page),
            Action::Chapter(StepDirection::Forward) => self.jump_with(LessonState::chapter_forward),
            Action::Chapter(StepDirection::Back) => self.jump_with(LessonState::chapter_back),
            Action::FirstPage => {
                self.go_to_first_page_and_offer_restart();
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

    /// Handles a first press of Home. Setting `self.prompt` shows nothing, but makes a second press restart the lesson.
    /// If that would clear any votes, a hint warns the user.
    fn go_to_first_page_and_offer_restart(&mut self) {
        self.lesson_or_quiz.go_to_first_page();
        let risk = Risk::ClearsVotes;
        self.prompt = Some(self.prompt_for(Command::RestartLesson, risk));
        if self.lesson_or_quiz.has_any_vote() {
            self.show_in_key_bar(risk.confirmation_prompt("Press Home again"));
        }
    }

    /// Clears all answers, which cannot be undone, and returns to the first page.
    pub(in crate::app) fn restart_lesson(&mut self) {
        if self.lesson_or_quiz.has_any_vote() {
            self.show_in_key_bar("All answers cleared.");
        }
        self.lesson_or_quiz.restart();
        // The server for the phones keeps its own copy of the votes.
        self.forget_votes();
        // Reset the talk timer, unless only a quiz within the talk is restarting.
        if !self.is_quiz_open_over_lesson() {
            self.talk.elapsed = Duration::ZERO;
        }
        self.load_page_at_end();
        self.close_prepared_answer_if_exited(Action::FirstPage);
    }
}
