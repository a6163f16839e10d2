//! Lesson actions: turning pages, answering and quitting.
//!
//! A *beat* is an entry of the lesson file. It gives one page, or a question and its answer. A page plays a run, and is
//! *unfinished* until that has ended. Meanwhile, an *interim sentence* may replace its text, and the run may wait for
//! the speaker at a *stop*. `lesson.room` means that an audience votes, instead of a single user.

mod final_pane;
mod opening;
mod playback;
mod room;
mod unsaved;

use std::time::Duration;

pub(super) use playback::Progress;
use retryscope_core::lesson::Slide;
use retryscope_core::model::Text;

use super::command::Command;
use super::gate::Prompt;
use super::risk::Risk;
use super::{App, Layer, Modal, Origin, Overlay, View};
use crate::frame::input::{Medium, StatusMessage};
use crate::keys::step::StepDirection;
use crate::keys::{Action, Direction};
use crate::lesson::notes::PresenterNotes;
use crate::lesson::state::{LessonState, PageKind};
use crate::runs::grid::Cell;

impl App {
    /// The lesson, if it currently controls the screen.
    pub fn lesson(&self) -> Option<&LessonState> {
        (self.place.view() == View::Page).then_some(&self.talk.lesson)
    }

    /// The lesson, even if the user has left it.
    pub const fn lesson_state(&self) -> &LessonState {
        &self.talk.lesson
    }

    /// The slide that covers the run screen, if the lesson is on one.
    pub fn slide(&self) -> Option<&Slide> {
        self.lesson()?.staging().slide.as_ref()
    }

    /// Whether the page has only text: a question without a picture, or the results of a quiz.
    pub(super) fn is_on_plain_page(&self) -> bool {
        self.lesson().is_some_and(|lesson| lesson.is_on_plain_page(self.medium))
    }

    pub(super) fn is_on_recipe(&self) -> bool {
        self.lesson().is_some_and(LessonState::is_on_recipe)
    }

    /// Whether the lesson is in loop mode (autoplay), in which the pages turn by themselves.
    pub const fn is_kiosk(&self) -> bool {
        self.talk.kiosk.is_some()
    }

    /// The time until the next automatic page turn, in loop mode.
    pub fn time_to_next_page(&self) -> Option<Duration> {
        if self.player.playing {
            return None;
        }
        self.talk.kiosk.map(|open| self.reading_time().saturating_sub(open))
    }

    /// Whether the page keys resume the lesson, so that a clicker recovers from an accidental Esc.
    pub fn page_keys_resume(&self) -> bool {
        matches!(self.place.origin, Origin::LeftPage)
    }

    /// Whether the talk timer runs. It starts when the first page is left.
    pub fn is_talk_timer_running(&self) -> bool {
        !self.main_lesson().is_first_page() || !self.talk.time.is_zero()
    }

    pub fn presenter_notes(&self) -> PresenterNotes {
        let beat = self.talk.lesson.beat();
        let round = self.talk.lesson.poll().count;
        let answers =
            beat.question.iter().flat_map(|question| question.options.iter().zip(self.talk.lesson.poll().counted()));
        let answers = answers.map(|(option, counted)| (option.right, option.text.clone(), counted[round]));
        let now = match self.overlay {
            Some(Overlay::Blank) => Some("The screen is blank. Press any key to restore it."),
            Some(_) => Some("An overlay covers the page. Esc closes it."),
            None if self.lesson().is_none() => Some("You have left the lesson. F5 goes back to this page."),
            None if self.is_at_stop() => Some("The run waits at its stop. The forward key plays on."),
            None if self.is_playing_answer() => Some("The answer is playing. Its explanation follows."),
            None if self.is_locked() => Some("Locked to the presentation keys. Ctrl-L unlocks."),
            None => None,
        };
        let (say, next) = self.words_now_and_next();
        PresenterNotes {
            title: Text::new(&self.talk.lesson.title()),
            talked_s: self.talk.time.as_secs(),
            say,
            now: now.map(Text::new),
            note: self.talk.lesson.note().cloned(),
            answers: answers.collect(),
            next,
        }
    }

    /// The words that the room sees, and those that it sees next. A page's own words may wait for the end of its run.
    fn words_now_and_next(&self) -> (Vec<Text>, Vec<Text>) {
        let lesson = &self.talk.lesson;
        let page_text = lesson.text_with_question(lesson.page());
        let is_playing_summary = self.is_page_unfinished() && self.picture() == View::Summary;

        if let Some(sentence) = self.interim_sentence() {
            (vec![sentence.clone()], page_text)
        } else if self.is_playing_answer() || is_playing_summary {
            (Vec::new(), page_text)
        } else {
            (page_text, lesson.next_page_text())
        }
    }

    /// Runs after the clock has advanced. In loop mode, turns the page once its reading time has passed.
    pub(super) fn advance_loop(&mut self, elapsed: Duration) {
        // `kiosk` is how long the current text has been shown, or `None` outside loop mode.
        let Some(open) = self.talk.kiosk else { return };
        if self.player.playing {
            return;
        }
        if open + elapsed < self.reading_time() {
            self.talk.kiosk = Some(open + elapsed);
            return;
        }

        self.talk.kiosk = Some(Duration::ZERO);
        if self.is_page_unfinished() {
            self.play_on();
        } else if self.talk.lesson.is_at_end() {
            self.talk.lesson.restart();
            self.show_page();
            self.play_page();
        } else {
            self.page_forward();
        }
    }

    /// Returns whether the page had a use for the action.
    pub(super) fn act_in_lesson(&mut self, action: Action) -> bool {
        let is_text_hidden = self.interim_sentence().is_some();
        let lesson = &mut self.talk.lesson;
        match action {
            // The title page has no options, so a digit plays its run with that strategy, outside the lesson.
            Action::Nth(strategy) if lesson.is_title_page() => {
                self.explore_page();
                self.switch_run(Cell { strategy, ..self.grid().chosen });
                self.play_on();
            }
            // An option that was not on screen cannot have been meant.
            Action::Nth(_) if is_text_hidden => self.seek_in_lesson(self.page_time()),
            Action::Nth(n) if lesson.page().kind == PageKind::Question => lesson.pick(n),
            Action::Move(direction) => lesson.choose(direction.way()),
            Action::Hand(way) => lesson.count_hand(way),
            Action::TypeCounts => lesson.start_typing_counts(),
            Action::Count => lesson.switch_round(),
            Action::Room if lesson.phones => lesson.show_votes(),
            Action::Room => lesson.room = !lesson.room,
            Action::Lock => lesson.locked = !lesson.locked,
            Action::PageForward => self.press_forward(),
            Action::PageBack => self.press_back(),
            // An export has no list to pick from, and takes the advanced chapters in order.
            Action::Chapter(StepDirection::Forward)
                if lesson.leads_to_advanced_chapters() && self.medium == Medium::Terminal =>
            {
                self.open_modal(Modal::Questions { selected: 0 });
                return true;
            }
            Action::Summary if lesson.is_advanced() => lesson.summary_page(),
            Action::Chapter(StepDirection::Forward) => lesson.chapter_forward(),
            Action::Chapter(StepDirection::Back) => lesson.chapter_back(),
            Action::FirstPage => self.go_to_first_page(),
            Action::End => lesson.summary_page(),
            Action::Kiosk => self.talk.kiosk = Some(Duration::ZERO),
            _ => return false,
        }
        if matches!(action, Action::Chapter(_) | Action::FirstPage | Action::End | Action::Summary | Action::Kiosk) {
            self.show_page();
        }
        self.close_finished_answer(action);
        true
    }

    /// Some clickers send ↓ and ↑, which turn the page unless they select an answer. Space turns a finished page.
    pub(super) fn action_on_page(&self, action: Action) -> Action {
        if self.layer() != Layer::Place(View::Page) {
            return action;
        }
        let lesson = &self.talk.lesson;
        let selects_answer = lesson.has_open_question() && self.interim_sentence().is_none();
        // The *final pane* is the lesson's last summary. Once it has played, the arrows select a run in it.
        let selects = selects_answer || (self.is_on_final_pane() && !self.is_page_unfinished());
        let is_last_summary = self.is_on_final_pane() && lesson.next_index().is_none();
        match action {
            Action::Move(Direction::Down | Direction::Right) | Action::Open if !selects => Action::PageForward,
            Action::Move(Direction::Up | Direction::Left) if !selects => Action::PageBack,
            Action::Play if !self.has_more_to_play() && !is_last_summary => Action::PageForward,
            // Without an audience there are no hands to count, so the same keys change the speed.
            Action::Hand(way) if !lesson.room => Action::Speed(way),
            _ => action,
        }
    }

    pub(super) fn undo_jump(&mut self) {
        if let Some(lesson) = self.talk.before_jump.take() {
            self.talk.lesson = *lesson;
            self.show_page();
        }
    }

    /// Jumps at once, and lets a second press restart the lesson.
    fn go_to_first_page(&mut self) {
        self.talk.lesson.first_page();
        let risk = Risk::ClearsAnswers;
        self.prompt = Some(Prompt { command: Command::Restart, confirmation: self.confirmation_for(risk) });
        if self.talk.lesson.has_answers() {
            self.told = Some(StatusMessage::Elsewhere(risk.question("Press Home again")));
        }
    }

    /// Clears all answers, which cannot be undone, and returns to the first page.
    pub(super) fn restart_lesson(&mut self) {
        if self.talk.lesson.has_answers() {
            self.told = Some(StatusMessage::Elsewhere("All answers cleared.".to_owned()));
        }
        self.talk.lesson.restart();
        self.forget_votes();
        if !self.is_in_menu_quiz() {
            self.talk.time = Duration::ZERO;
        }
        self.show_page();
        self.close_finished_answer(Action::FirstPage);
    }

    /// Whether all keys except the presentation keys are silently ignored.
    pub fn is_locked(&self) -> bool {
        self.lesson().is_some_and(|lesson| lesson.locked) && self.modal.is_none()
    }

    /// Whether quitting would lose the speaker's place: the lesson is past its first page, and not on its last.
    pub(super) fn is_mid_talk(&self) -> bool {
        let lesson = self.main_lesson();
        let is_on_last_page = lesson.is_at_end() && !lesson.is_advanced();
        // A lesson with a results page is a quiz, and not a talk.
        lesson.begun && !lesson.has_results_page() && !lesson.is_first_page() && !is_on_last_page
    }

    /// Whether a talk has reached its last page or shows its summary. Either stays up while the audience asks
    /// questions.
    pub(super) fn is_taking_questions(&self) -> bool {
        let lesson = self.main_lesson();
        let shows_summary = self.is_talk() && self.picture() == View::Summary;
        lesson.begun && !lesson.has_results_page() && (shows_summary || !lesson.is_first_page())
    }

    /// How long loop mode shows the current text.
    fn reading_time(&self) -> Duration {
        const WORD_MS: u64 = 350;
        const PICTURE_MS: u64 = 2_500;

        if let Some(sentence) = self.interim_sentence() {
            return Duration::from_millis(WORD_MS * sentence.split_whitespace().count() as u64);
        }
        let beat = self.talk.lesson.beat();
        let words = self.talk.lesson.page_text().iter().map(|text| text.split_whitespace().count()).sum::<usize>();
        // A question counts as 8 words, and each of its options as 6.
        let question = beat.question.as_ref().map_or(0, |question| 8 + 6 * question.options.len());
        Duration::from_millis(PICTURE_MS + WORD_MS * (words + question) as u64)
    }
}
