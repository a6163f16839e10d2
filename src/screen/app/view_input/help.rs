//! Which keys does the help list?
//!
//! The help opens over a screen, and lists the keys that work on that screen. For example, it leaves out Esc if there
//! is nothing to go back to.

use crate::app::App;
use crate::keys::{self, Action, Binding};
use crate::screens::help::view::HelpInput;

impl App {
    pub(in crate::app) fn help_input(&self) -> HelpInput<'_> {
        // The help has instructions and a list of keys. Both normally come from the same `Context`. The exception is
        // the lesson's title page, which has the lesson's instructions, but also lists the keys that pick a run.
        let context_of_instructions = self.active_key_context();
        let bindings = keys::bindings(self.context_of_listed_keys());

        let is_screen_covered = self.modal.is_some();
        HelpInput {
            appearance: self.appearance(),
            trace: self.trace(),
            context: context_of_instructions,
            bindings: bindings.filter(|binding| self.is_listed_in_help(binding)).collect(),
            escape_help: self.escape_help(),
            has_timeline: self.shows_run_screen() && !is_screen_covered,
            is_quiz_hiding_answers: self.lesson_or_quiz.is_quiz_hiding_answers(),
        }
    }

    fn is_listed_in_help(&self, binding: &Binding) -> bool {
        if self.is_seat() && !binding.action.works_in_seat() {
            return false;
        }
        match binding.action {
            // The key that opens the lesson is of no use if the lesson is already open.
            Action::Lesson => !self.is_on_lesson_page(),
            // These are listed even if there is no page to turn to, so that the help is the same on every page.
            Action::PageForward | Action::PageBack | Action::Chapter(_) => true,
            Action::Close if self.escape_effect().is_none() => false,
            action => {
                // If a screen such as Why was opened from a lesson page, PgDn and PgUp return to that page. The
                // binding's description would then be wrong.
                let leads_to_lesson_instead =
                    matches!(binding.main_key(), "PgDn" | "PgUp") && self.is_side_screen_of_page();
                !leads_to_lesson_instead && self.refusal_reason(action).is_none()
            }
        }
    }
}
