//! Shows a lesson file again when its author saves it. The runtime watches and reads the file.
//!
//! | The saved file | The app |
//! |---|---|
//! | Is invalid | Keeps the lesson, and shows the error |
//! | Arrives in front of an audience | Keeps the lesson, so that no vote loses its question, and says so once |
//! | Changes a page | Opens the first such page, finished |
//! | Changes no page | Stays where it is |

use super::App;
use crate::lesson::state::LessonState;

const RESTART: &str = "The lesson file has changed. A restart loads it.";
const RESTART_LOSES_VOTES: &str = "The lesson file has changed. A restart loads it, but loses the votes.";
const RESTART_LOSES_WORKSHOP: &str =
    "The lesson file has changed. A restart loads it, but loses the votes, because its questions differ.";

/// What the user has been told about the saved file.
#[derive(Debug, Default)]
pub(super) struct LessonFileStatus {
    pub(super) is_invalid: bool,
    /// An editor may save every few seconds, so the same notice is not shown again.
    restart_notice: Option<&'static str>,
}

impl App {
    /// Whether the user is on a page. If not, a saved file waits until they return.
    pub(crate) fn follows_lesson_file(&self) -> bool {
        // A reload closes the screens below a prepared answer, which must not discard an edited run.
        let would_discard_edits = self.places.top().origin().is_prepared_answer() && self.places.has_edits();
        self.is_on_lesson_page() && !self.has_popup() && !would_discard_edits
    }

    pub(crate) fn reload_lesson(&mut self, edited: Result<LessonState, String>) {
        // A prompt must not outlive its question, which the messages below replace.
        self.prompt = None;
        if self.status_message().is_some_and(|message| Some(message.text()) != self.lesson_file.restart_notice) {
            self.clear_message();
        }

        self.lesson_file.is_invalid = edited.is_err();
        match edited {
            Err(error) => self.show_in_key_bar(format!("Not shown: {error}")),
            Ok(edited) if self.must_keep_lesson() => self.offer_restart_for(&edited),
            Ok(edited) => self.show_edited_lesson(edited),
        }
    }

    fn must_keep_lesson(&self) -> bool {
        let lesson = &self.lesson_or_quiz;
        lesson.has_voting_audience() || lesson.has_counted_hands() || lesson.is_quiz_in_any_phase() || lesson.locked
    }

    fn offer_restart_for(&mut self, edited: &LessonState) {
        let lesson = self.main_lesson();
        if lesson.first_changed_page(edited).is_none() {
            return;
        }

        // Only a workshop resumes with its votes, and only if its questions are the same.
        let notice = match self.workshop {
            Some(_) if lesson.question_wordings() != edited.question_wordings() => RESTART_LOSES_WORKSHOP,
            None if lesson.has_any_vote() || self.lesson_or_quiz.has_any_vote() => RESTART_LOSES_VOTES,
            _ => RESTART,
        };
        if self.lesson_file.restart_notice != Some(notice) {
            self.lesson_file.restart_notice = Some(notice);
            self.show_in_key_bar(notice);
        }
    }

    fn show_edited_lesson(&mut self, edited: LessonState) {
        self.lesson_file.restart_notice = None;
        // Undoing a jump would bring the old lesson back.
        self.talk.page_before_jump = None;
        let Some(changed_page) = self.lesson_or_quiz.first_changed_page(&edited) else {
            return self.lesson_or_quiz.adopt_edited(edited);
        };

        // A prepared answer, and the screens between it and the talk, refer to the old pages.
        self.close_screens_above(self.places.depth_without_quiz_or_prepared_answer());
        self.return_to_lesson();
        self.lesson_or_quiz.adopt_edited(edited);

        // If the page is in an advanced chapter, this opens it over the talk, to which Esc then returns.
        self.open_chapter(self.lesson_or_quiz.chapter_of_page(changed_page));
        self.lesson_or_quiz.open_page(changed_page);
        self.load_page_at_end();
    }
}
