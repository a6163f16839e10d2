//! Says whether an action is available right now. For example, `Code` is refused on the summary, which has no code.
//!
//! A key press asks this before it acts. The key bar, the help and the menu ask too, in order to offer only the actions
//! that work. The rules that hold on any screen come first, and those of the open screen last.

use crate::app::{App, PlaceView};
use crate::keys::Action::{
    self, Code, Compare, Details, Edit, Move, PageBack, PageForward, PreparedAnswers, Quiz, Save, SearchAndMap,
    SearchAndMapTab, WhatIf, Why,
};
use crate::keys::Context;
use crate::screens::challenges::actions as challenges;

impl App {
    /// Why an action is unavailable, or `None` if it may run. The first rule that applies decides.
    pub(crate) fn refusal_reason(&self, action: Action) -> Option<&'static str> {
        // A player's seat in a workshop may not present the lesson, write files or quit.
        if let Some(reason) = self.refusal_of_seat(action) {
            return Some(reason);
        }
        if matches!(self.active_key_context(), Context::Game | Context::GameOver)
            && let Some(reason) = challenges::refusal_reason(self.challenges(), action)
        {
            return Some(reason);
        }
        // A *spoiler* would give away the answer to a question or a challenge.
        if let Some(reason) = self.refusal_of_spoiler(action) {
            return Some(reason);
        }

        match action {
            Why | WhatIf | Compare | Edit | SearchAndMap | SearchAndMapTab(_) | Details if self.has_no_run() => {
                Some("No run is open. Play a challenge, or choose Explore in the menu.")
            }
            // This action lists likely questions from the audience. The answer to each is an advanced chapter.
            PreparedAnswers if self.lesson_or_quiz.advanced_chapters().is_empty() => {
                Some("This lesson has no prepared questions.")
            }
            Code if !self.has_code() => Some("This screen has no code to show."),
            // Phones can vote only on what their room started with. `retryscope quiz --room` starts with a single quiz,
            // so the message points to the whole workshop, which has two.
            Quiz if self.has_phone_voting() => Some("This room has no other quiz. retryscope --room has both quizzes."),
            // In the menu, `Save` writes the results of a workshop's quizzes, if there are new ones.
            Save if self.active_key_context() == Context::Menu => self.reason_not_to_save(),
            // Outside the menu, `Save` writes the run as HTML. This keeps that entry out of a quiz's help.
            Save if self.is_on_workshop_quiz() => Some("A quiz saves only its results."),

            // Allow the keys that a popup uses itself, even if the screen below would refuse them.
            PageBack | PageForward if self.active_key_context() == Context::PreparedAnswers => None,
            Move(_) if self.active_key_context() == Context::Details => None,

            _ => match self.lesson_on_screen() {
                Some(lesson) => self.refusal_on_page(lesson, action),
                None => self.refusal_outside_lesson(action),
            },
        }
    }

    /// `retryscope challenge` starts on the list of levels, without a previous screen that could supply a run.
    fn has_no_run(&self) -> bool {
        self.active_view() == PlaceView::Levels && self.place_below().is_none()
    }
}
