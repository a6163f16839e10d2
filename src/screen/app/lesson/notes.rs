//! Gathers the presenter's notes: what the audience sees now and next, the speaker's note, and the votes.

use retryscope_core::model::Text;

use crate::app::{App, Overlay};
use crate::lesson::notes::PresenterNotes;

impl App {
    pub fn presenter_notes(&self) -> PresenterNotes {
        let lesson = &self.lesson_or_quiz;

        // The audience can vote twice on a question, before and after discussing it. The round is 0 or 1.
        let voting_round = lesson.poll().round();
        let options = lesson.beat().question.iter().flat_map(|question| &question.options);
        let options_with_votes = options
            .zip(lesson.poll().totals_by_option())
            .map(|(option, votes_by_round)| (option.right, option.text.clone(), votes_by_round[voting_round]));

        // A page may withhold its text until its run has ended. Meanwhile it shows a sentence that
        // introduces the run. If an answer page or a summary has no such sentence, it plays without any text.
        let page_text = lesson.text_with_question(lesson.page());
        let is_playing_summary = self.is_page_unfinished() && self.shows_summary();
        let (text_on_screen, next_text) = if let Some(sentence) = self.sentence_while_playing() {
            (vec![sentence.clone()], page_text)
        } else if self.is_playing_answer() || is_playing_summary {
            (Vec::new(), page_text)
        } else {
            (page_text, lesson.next_page_text_with_question())
        };

        PresenterNotes {
            title: Text::new(&lesson.title()),
            talked_s: self.talk.elapsed.as_secs(),
            say: text_on_screen,
            now: self.projector_status().map(Text::new),
            note: lesson.presenter_note().cloned(),
            answers: options_with_votes.collect(),
            next: next_text,
        }
    }

    /// A remark for the speaker about the state of the audience's screen. `None` if nothing needs pointing out.
    fn projector_status(&self) -> Option<&'static str> {
        match self.overlay {
            Some(Overlay::Blank) => Some("The screen is blank. Press any key to restore it."),
            Some(_) => Some("An overlay covers the page. Esc closes it."),
            None if !self.is_on_lesson_page() => Some("You have left the lesson. F5 goes back to this page."),
            None if self.is_at_planned_stop() => Some("The run waits at its stop. The forward key plays on."),
            None if self.is_playing_answer() => Some("The answer is playing. Its explanation follows."),
            None if self.is_locked() => Some("Locked to the presentation keys. Ctrl-L unlocks."),
            None => None,
        }
    }
}
