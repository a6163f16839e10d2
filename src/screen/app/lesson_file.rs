//! Shows a lesson file again when its author saves it. The runtime watches and reads the file.
//!
//! | The saved file | The app |
//! |---|---|
//! | Is invalid | Keeps the lesson, and shows the error |
//! | Arrives in front of an audience | Keeps the lesson, so that no vote loses its question, and says so once |
//! | Changes a page | Opens the first such page, at the moment that shows the edit |
//! | Changes no page | Stays where it is |
//! | Has warnings | Shows the first, unless it keeps the lesson |

use retryscope_core::model::number::counted;

use super::App;
use crate::lesson::state::{EditedPart, LessonState, QuestionIdentity};
use crate::runs::playback_state::StoppedBy;

const RESTART: &str = "The lesson file has changed. A restart loads it.";
const RESTART_LOSES_VOTES: &str = "The lesson file has changed. A restart loads it, but loses the votes.";
const RESTART_LOSES_SOME_VOTES: &str =
    "The lesson file has changed. A restart loads it, but loses the votes on changed questions.";
const RESTART_LEAVES_WORKSHOP: &str =
    "The lesson file has changed. A restart loads it as another lesson, because its title and questions differ.";

/// A valid lesson file that its author has just saved.
#[derive(Debug)]
pub struct ReloadedLesson {
    pub lesson: LessonState,
    /// What `lesson check` has to say about it, in file order.
    pub warnings: Vec<String>,
}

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
        let would_discard_edits = self.is_on_prepared_answer() && self.places.has_edits();
        self.is_on_lesson_page() && !self.has_popup() && !would_discard_edits
    }

    pub(crate) fn reload_lesson(&mut self, edited: Result<ReloadedLesson, String>) {
        // A prompt must not outlive its question, which the messages below replace.
        self.prompt = None;
        if self.status_message().is_some_and(|message| Some(message.text()) != self.lesson_file.restart_notice) {
            self.clear_message();
        }

        self.lesson_file.is_invalid = edited.is_err();
        match edited {
            Err(error) => self.show_in_key_bar(format!("Not shown: {error}")),
            Ok(edited) if self.must_keep_lesson() => self.offer_restart_for(&edited.lesson),
            Ok(edited) => {
                self.show_edited_lesson(edited.lesson);
                self.show_first_warning(&edited.warnings);
            }
        }
    }

    /// The count comes first, because a long warning may be cut.
    fn show_first_warning(&mut self, warnings: &[String]) {
        match warnings {
            [] => {}
            [only] => self.show_in_key_bar(format!("Warning: {only}")),
            [first, others @ ..] => {
                self.show_in_key_bar(format!("Warning (and {}): {first}", counted(others.len(), "other")));
            }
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

        // Only a workshop resumes with its votes.
        let notice = match self.workshop {
            Some(_) if is_other_lesson(lesson, edited) => RESTART_LEAVES_WORKSHOP,
            Some(_) if lesson.polls_dropped_by(edited).any(|poll| !poll.is_unanswered()) => RESTART_LOSES_SOME_VOTES,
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
        self.talk.jump = None;
        let Some(changed_page) = self.lesson_or_quiz.first_changed_page(&edited) else {
            return self.lesson_or_quiz.adopt_edited(edited);
        };

        let edited_part = self.lesson_or_quiz.edited_part_of(&edited, changed_page);

        // A prepared answer, and the screens between it and the talk, refer to the old pages.
        self.close_screens_above(self.places.depth_without_quiz_or_prepared_answer());
        self.return_to_lesson();
        self.load_page_at_end();
        self.lesson_or_quiz.adopt_edited(edited);

        // If the page is in an advanced chapter, this opens it over the talk, to which Esc then returns.
        self.open_chapter(self.lesson_or_quiz.chapter_of_page(changed_page));
        self.lesson_or_quiz.open_page(changed_page);
        self.load_page_at_end();
        self.turn_to_moment_of(edited_part);
    }

    /// The page is open, and finished.
    fn turn_to_moment_of(&mut self, part: EditedPart) {
        match part {
            EditedPart::Setup if self.page_phase().has_clock() => {
                self.play_page();
                self.player.pause();
                self.places.playhead_mut().mark_stopped_by(StoppedBy::User);
            }
            EditedPart::Stop => {
                self.play_page();
                self.skip_to_stop_or_end();
            }
            EditedPart::Feedback(option) => self.lesson_or_quiz.previewed_option = Some(option),
            EditedPart::Setup | EditedPart::FinishedPage => {}
        }
    }
}

/// Whether a workshop would not resume with this version of its lesson's file.
fn is_other_lesson(lesson: &LessonState, edited: &LessonState) -> bool {
    let [old, new] = [lesson, edited].map(QuestionIdentity::all_of);
    let has_same_question =
        QuestionIdentity::are_all_in_both(&old, &new) || QuestionIdentity::is_any_in_both(&old, &new);
    lesson.lesson.title != edited.lesson.title && !has_same_question
}
