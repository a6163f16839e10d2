//! What the lesson's keys do: pages, answers, hands, leaving and coming back.

use std::time::Duration;

use ratatui::layout::Size;

use super::{App, Medium, Mode, Overlay, Save, Screen, Told};
use crate::lesson::View;
use crate::model::{Text, Time};
use crate::tui::choice::Way;
use crate::tui::clock;
use crate::tui::compare::By;
use crate::tui::keys::Action;
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::presenter::Prompt;

/// How long the clock of a played-out answer runs at most, in seconds.
const PLAYED_OUT_IN: u64 = 4;
/// How long it stands where something happens, so that this can be read; and at most at all those instants together.
const READ_IN: Duration = Duration::from_secs(3);
const ALL_READ_IN: Duration = Duration::from_secs(12);

impl App {
    /// The lesson, while it decides what is shown.
    pub fn lesson(&self) -> Option<&LessonState> {
        (self.mode == Mode::Lesson).then_some(&self.lesson)
    }

    /// The lesson, given or left.
    pub const fn lesson_state(&self) -> &LessonState {
        &self.lesson
    }

    /// Whether an answer is being played out, so that its reveal waits.
    pub fn plays_out(&self) -> bool {
        self.lesson().is_some_and(|lesson| lesson.page().kind == PageKind::Answer) && self.player.playing
    }

    pub const fn is_kiosk(&self) -> bool {
        self.kiosk.is_some()
    }

    /// How long the page stays open, where the lesson plays by itself.
    pub fn turns_in(&self) -> Option<Duration> {
        self.kiosk.filter(|_| !self.player.playing).map(|open| self.reading_time().saturating_sub(open))
    }

    /// Whether the keys that turn pages go back to the lesson, as who holds a clicker expects after a stray Esc.
    pub fn turns_back(&self) -> bool {
        self.mode == Mode::Left
    }

    /// Whether the talk has begun: the first page may be open for long before it.
    pub fn talks(&self) -> bool {
        self.lesson.progress().0 > 1 || !self.talked.is_zero()
    }

    pub fn prompt(&self) -> Prompt {
        let beat = self.lesson.beat();
        let count = self.lesson.poll().count;
        let answers =
            beat.question.iter().flat_map(|question| question.options.iter().zip(self.lesson.poll().counted()));
        let answers = answers.map(|(option, counted)| (option.right, option.text.clone(), counted[count]));
        let now = match self.overlay {
            Some(Overlay::Blank) => Some("The screen is blank. Any key shows it again."),
            Some(_) => Some("Something lies over the page. Esc closes it."),
            None if self.mode != Mode::Lesson => Some("You have left the lesson. F5 goes back to this page."),
            None if self.plays_out() => Some("The answer is played out."),
            None if self.is_locked() => Some("Only the keys of a talk hold. Ctrl-L unlocks the others."),
            None => None,
        };
        // What is played out tells itself, and the next press leads to the words of its own page.
        let words = self.lesson.words();
        let after = self.lesson.next_words();
        let (say, next) = if self.plays_out() { (&[][..], words) } else { (words, after) };
        Prompt {
            title: Text::new(&self.lesson.title()),
            talked_s: self.talked.as_secs(),
            say: say.to_vec(),
            now: now.map(Text::new),
            note: beat.note.clone(),
            answers: answers.collect(),
            next: next.to_vec(),
        }
    }

    /// While it plays by itself, a page gives way to the next when its words have been read.
    pub(super) fn advance_loop(&mut self, elapsed: Duration) {
        let Some(open) = self.kiosk.filter(|_| !self.player.playing) else { return };
        let is_read = open + elapsed >= self.reading_time();
        self.kiosk = Some(if is_read { Duration::ZERO } else { open + elapsed });
        if is_read && self.lesson.is_at_end() {
            self.lesson.restart();
            self.show_page();
        } else if is_read {
            self.page_forward();
        }
    }

    /// Whether a screen of this size is large: as was chosen, else where it has room for all of the lesson, and beside that.
    pub fn is_large_on(&self, size: Size) -> bool {
        let has_room = size.width >= 160 && size.height >= 50;
        self.big.unwrap_or(has_room && self.lesson.begun && self.medium == Medium::Terminal)
    }

    /// Leaves the lesson and what stands beside the run, which is free to explore. What the lesson hid stays hidden.
    pub(super) fn leave(&mut self) {
        if self.mode != Mode::Free {
            self.future = self.shows_future();
            self.mode = Mode::Free;
        }
        self.close_analysis();
    }

    pub(super) fn resume(&mut self) {
        self.close_challenge();
        if let Some(place) = self.opened_from.iter().position(|before| before.over_page) {
            self.opened_from.truncate(place);
        } else if self.mode == Mode::Free && self.opened_from.is_empty() {
            self.opened_from.push(self.before(Screen::Run));
        }
        self.mode = Mode::Lesson;
        self.lesson.begun = true;
        self.show_page();
    }

    pub(super) fn act_in_lesson(&mut self, action: Action) -> bool {
        let plays_out = self.plays_out();
        let lesson = &mut self.lesson;
        match action {
            Action::Nth(n) => lesson.pick(n),
            Action::Move(direction) => lesson.choose(direction.way()),
            Action::Hand(way) => lesson.count_hand(way),
            Action::Count => lesson.turn_count(),
            Action::Room if lesson.phones => lesson.show_votes(),
            Action::Room => lesson.room = !lesson.room,
            Action::Lock => lesson.locked = !lesson.locked,
            Action::PageForward => self.page_forward(),
            Action::PageBack if plays_out => lesson.back_in_time(),
            Action::PageBack => lesson.back(),
            Action::Chapter(Way::Forward) => lesson.chapter_forward(),
            Action::Chapter(Way::Back) => lesson.chapter_back(),
            // Two presses, one after the other, since nothing brings the answers back.
            Action::FirstPage => {
                let again = self.asks.take().is_some();
                let told = if again { "All answers are cleared." } else { "Home once more clears all answers." };
                let is_news = lesson.items().any(|(.., poll)| !poll.is_unanswered());
                self.told = is_news.then(|| Told::Elsewhere(told.to_owned()));
                if again {
                    lesson.restart();
                    self.talked = Duration::ZERO;
                    self.analysis.phones.iter_mut().for_each(|phones| phones.ballot.forget());
                } else {
                    lesson.first_page();
                    self.asks = Some(action);
                }
            }
            Action::Kiosk => self.kiosk = Some(Duration::ZERO),
            _ => return false,
        }
        if matches!(action, Action::PageBack | Action::Chapter(_) | Action::FirstPage | Action::Kiosk) {
            self.show_page();
        }
        true
    }

    /// Whether the lesson is held against all keys but those of a talk. The others do nothing, and say nothing to the room.
    pub fn is_locked(&self) -> bool {
        self.lesson().is_some_and(|lesson| lesson.locked)
    }

    /// Whether a room or a test would end with the program, and what was answered there be lost.
    fn loses_answers(&self) -> bool {
        let lesson = &self.lesson;
        let phones = &self.analysis.phones;
        let counts = lesson.room || (lesson.is_quiz() && lesson.page().kind == PageKind::Question);
        phones.as_ref().is_some_and(|phones| phones.ballot.joined() > 0)
            || (counts && lesson.items().any(|(.., poll)| !poll.is_unanswered()))
    }

    /// Asks once more before that. Whether it does.
    pub(super) fn stays(&mut self) -> bool {
        if self.asks.take().is_some() || !self.loses_answers() {
            return false;
        }
        (self.asks, self.overlay) = (Some(Action::Quit), None);
        self.told = Some(Told::Elsewhere("q once more quits, and all answers are lost.".to_owned()));
        true
    }

    /// A page forward. An answer is played out first; who presses again has seen enough of that.
    pub(super) fn page_forward(&mut self) {
        if self.plays_out() {
            return self.show_page();
        }
        if !self.lesson.forward() {
            return;
        }
        if self.lesson.page().kind == PageKind::Results && self.lesson.is_quiz() {
            self.save = Some(Save::Quiz);
        }
        // From where its question was asked, whatever stood on the page before.
        let beat = self.lesson.beat();
        let reveal_run = beat.question.as_ref().and_then(|question| question.reveal_run.as_ref());
        let is_other = reveal_run.is_some();
        let asked_at = if is_other { Time::ZERO } else { beat.at };
        self.show_page();
        let until = self.at;
        if self.lesson.page().kind == PageKind::Answer && asked_at < until {
            self.at = asked_at;
            let ticks = (until - asked_at).as_ms() / 1_000;
            let next = |at: &Time| clock::next_event(&self.on_screen(), *at).filter(|next| *next < until);
            let events = std::iter::successors(next(&asked_at), next).count() + usize::from(is_other);
            let dwells = READ_IN.min(ALL_READ_IN / u32::try_from(events.max(1)).unwrap_or(u32::MAX));
            self.player.play_until(until, ticks.div_ceil(PLAYED_OUT_IN), dwells);
            // Where it begins was on the screen already, but for another run.
            _ = is_other && self.player.dwell();
        }
    }

    pub(super) fn show_page(&mut self) {
        let beat = self.lesson.beat();
        let view = beat.screen;
        let (scenario, at) = match (&beat.question, self.lesson.page().kind) {
            (Some(question), PageKind::Answer) => {
                (question.reveal_run.as_ref().unwrap_or(&beat.scenario).clone(), question.reveal_at)
            }
            _ => (beat.scenario.clone(), beat.at),
        };
        // The lesson speaks of four strategies and four faults, whatever was looked at before.
        self.open_anew(&scenario);
        self.step(at.min(self.trace().end()));
        match view {
            View::Run => self.screen = Screen::Run,
            View::Summary => self.screen = Screen::Summary,
            View::CompareStrategies => self.compare(self.grid.chosen, By::Strategies),
            View::CompareFaults => self.compare(self.grid.chosen, By::Faults),
        }
    }

    fn reading_time(&self) -> Duration {
        let beat = self.lesson.beat();
        let words = beat.say.iter().map(|text| text.split_whitespace().count()).sum::<usize>();
        let question = beat.question.as_ref().map_or(0, |question| 8 + 6 * question.options.len());
        Duration::from_millis(2_500 + 350 * (words + question) as u64)
    }
}
