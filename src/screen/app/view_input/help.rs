//! Which keys does the help list?
//!
//! The help opens over a screen, and lists the keys that work on that screen. For example, it leaves out Esc if there
//! is nothing to go back to.

use crate::app::App;
use crate::keys::{self, Action, Binding};
use crate::screens::help::view::HelpInput;

impl App {
    pub(in crate::app) fn help_input(&self) -> HelpInput<'_> {
        // A *context* names a set of key bindings, such as the lesson's. It selects the help's instructions.
        let context_below_help = self.active_key_context();
        // These are the bindings of that context. The lesson's title page adds keys to pick a run.
        let bindings_below_help = keys::bindings(self.context_of_listed_keys());
        HelpInput {
            appearance: self.appearance(),
            trace: self.trace(),
            context: context_below_help,
            bindings: bindings_below_help.filter(|binding| self.is_listed_in_help(binding)).collect(),
            escape_help: self.escape_help(),
            has_timeline: self.shows_run_screen() && self.modal.is_none(),
            is_quiz_hiding_answers: self.lesson_or_quiz.is_quiz_hiding_answers(),
        }
    }

    fn is_listed_in_help(&self, binding: &Binding) -> bool {
        if self.is_seat() && !binding.action.works_in_seat() {
            return false;
        }
        match binding.action {
            Action::Lesson => !self.is_on_lesson_page(),
            // These are refused on the first or the last page, but the help should be the same on every page.
            Action::PageForward | Action::PageBack | Action::Chapter(_) => true,
            Action::Close if self.escape_effect().is_none() => false,
            action => {
                // If a screen such as Why was opened from a lesson page, PgDn and PgUp return to that page. Their usual
                // action is then not listed.
                let leads_to_lesson_instead =
                    matches!(binding.main_key(), "PgDn" | "PgUp") && self.is_side_screen_of_page();
                !leads_to_lesson_instead && self.refusal_reason(action).is_none()
            }
        }
    }
}
