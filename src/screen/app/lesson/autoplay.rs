//! Autoplay, also called kiosk mode, in which the lesson turns its own pages and starts again after the last one.
//!
//! Each page plays its run, and then stays for its reading time. A page with 20 words stays for 2.5 s + 20 × 0.35 s.
//! Some pages pause their run midway. Such a stop lasts 0.35 s for each word of its sentence. The 2.5 s count only once
//! for each page, when its run has ended.

use std::time::Duration;

use crate::app::App;

const MS_PER_WORD: u64 = 350;
const BASE_MS_PER_PAGE: u64 = 2_500;
/// The assumed lengths of a question and of each of its options.
const WORDS_PER_QUESTION: usize = 8;
const WORDS_PER_OPTION: usize = 6;

impl App {
    pub(in crate::app) const fn is_autoplaying(&self) -> bool {
        self.talk.autoplay_elapsed.is_some()
    }

    /// Whether autoplay is on. This is the released name of `is_autoplaying`.
    pub const fn is_kiosk(&self) -> bool {
        self.is_autoplaying()
    }

    /// The time until the next automatic page turn. `None` while a run plays, or if autoplay is off.
    pub fn time_to_next_page(&self) -> Option<Duration> {
        if self.player.playing {
            return None;
        }
        self.talk.autoplay_elapsed.map(|shown_for| self.reading_time().saturating_sub(shown_for))
    }

    /// Lets wall time pass, and moves on once the reading time is over.
    pub(in crate::app) fn advance_autoplay(&mut self, elapsed: Duration) {
        let Some(shown_for) = self.talk.autoplay_elapsed else { return };
        if self.player.playing {
            return;
        }
        if shown_for + elapsed < self.reading_time() {
            self.talk.autoplay_elapsed = Some(shown_for + elapsed);
            return;
        }

        self.talk.autoplay_elapsed = Some(Duration::ZERO);
        let is_last_page = self.lesson_or_quiz.is_at_end();
        if self.is_page_unfinished() {
            self.start_or_resume_playback();
        } else if is_last_page {
            self.lesson_or_quiz.restart();
            // The first page loads with its run already played. `play_page` rewinds that run, and plays it.
            self.load_page_at_end();
            self.play_page();
        } else {
            self.turn_page_and_play();
        }
    }

    fn reading_time(&self) -> Duration {
        // If the run has paused midway, only one sentence about that moment is on screen.
        if let Some(sentence) = self.sentence_while_playing() {
            return Duration::from_millis(MS_PER_WORD * sentence.split_whitespace().count() as u64);
        }

        let lesson = &self.lesson_or_quiz;
        let text_words: usize = lesson.page_text().iter().map(|text| text.split_whitespace().count()).sum();
        let question_words = match &lesson.beat().question {
            Some(question) => WORDS_PER_QUESTION + WORDS_PER_OPTION * question.options.len(),
            None => 0,
        };
        Duration::from_millis(BASE_MS_PER_PAGE + MS_PER_WORD * (text_words + question_words) as u64)
    }
}
