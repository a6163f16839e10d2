//! Translates a key's action into the action that it means on the open lesson page, before anything is applied.
//!
//! Some speakers' remote controls send only arrows, so an arrow turns the page unless there is something to select.
//! For example, `↓` means `PageForward` on a page of text, but moves to the next option on a question.

use crate::app::App;
use crate::keys::{Action, Direction};

impl App {
    pub(in crate::app) fn meaning_on_lesson_page(&self, action: Action) -> Action {
        match action {
            Action::Move(_) | Action::Open if self.page_offers_selection() => action,
            Action::Move(Direction::Down | Direction::Right) | Action::Open => Action::PageForward,
            Action::Move(Direction::Up | Direction::Left) => Action::PageBack,
            Action::Play if self.space_turns_page() => Action::PageForward,
            // Without an audience there are no hands to count, so the same keys change the speed.
            Action::CountHand(step) if !self.has_voting_audience() => Action::Speed(step),
            _ => action,
        }
    }

    /// Whether the user can select an option of a question, or a run in the *summary*, the table of all runs.
    fn page_offers_selection(&self) -> bool {
        // Some questions withhold their options until the page has played to its end. A pause does not show them.
        let shows_options = self.lesson_or_quiz.has_open_question() && !self.is_page_text_withheld();
        // Only some summaries have a cursor, and it always waits for the page to play to its end.
        let shows_cursor = self.is_on_selectable_summary() && !self.is_page_unfinished();
        shows_options || shows_cursor
    }

    /// Space plays or pauses a page until the clock is at the page's end, and then turns the page. A summary on the
    /// last page plays again instead.
    fn space_turns_page(&self) -> bool {
        let is_summary_on_last_page = self.is_on_selectable_summary() && self.lesson_or_quiz.next_index().is_none();
        !is_summary_on_last_page && !self.has_more_to_play()
    }
}
