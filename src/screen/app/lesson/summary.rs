//! Keyboard handling in the summary, the table of runs with a column for each strategy and a row for each fault.
//!
//! Two screens show the table with a cursor:
//!
//! - The *summary screen*, which `s` opens.
//! - A *selectable page* of the lesson. A talk may show the table on several pages, but only the last of those is
//!   selectable. The optional chapters after the talk can have a selectable page of their own.
//!
//! Some speakers have a remote control that sends only arrows. So on a selectable page, the arrows must also be able
//! to turn the page:
//!
//! | Key | Turns | If the cursor |
//! |---|---|---|
//! | `←` | back | has not moved yet, or is in the first column |
//! | `→` | forward | has not moved yet, or is in the last column |
//! | `↑` | back | is in a top corner |
//! | `↓` | forward | is in the last row |
//!
//! Elsewhere, or if there is no next page to turn to, an arrow moves the cursor.

use super::Progress;
use crate::app::{App, Layer, Place, PlaceOrigin, PlaceView};
use crate::keys::{Action, Direction};
use crate::lesson::state::LessonState;
use crate::runs::grid::Cell;
use crate::screens::reply::ScreenReply;
use crate::screens::summary;

impl App {
    pub(crate) fn is_on_selectable_summary(&self) -> bool {
        self.lesson_on_screen().is_some_and(LessonState::is_on_selectable_summary)
    }

    /// Whether `←` turns the page back or closes the summary screen, instead of moving the cursor.
    pub(in crate::app) fn left_arrow_leaves_summary(&self) -> bool {
        let is_unmoved = !self.place.has_moved_summary_cursor;
        let column = self.grid().cursor().strategy;
        let is_leftmost = column == 0;
        let can_go_back = self.is_on_lesson_page() || self.can_left_arrow_close_summary_screen();
        can_go_back && (is_unmoved || is_leftmost)
    }

    /// `←` can lead from the summary screen back to a finished run, or back to a lesson page.
    fn can_left_arrow_close_summary_screen(&self) -> bool {
        // Pressing `→` at the end of a run opens the summary, so `←` returns to that run.
        if matches!(self.place.origin, PlaceOrigin::EndOfRun) {
            return true;
        }

        let covers_page = self.place_below().map(Place::view) == Some(PlaceView::LessonPage);
        if !covers_page {
            return false;
        }
        // Returning to a selectable page would show the table again, so the key would seem to do nothing.
        let is_page_selectable = self.lesson_or_quiz.is_on_selectable_summary();
        !is_page_selectable
    }

    /// Applies an action to the table itself, for example by moving its cursor. Both screens use this.
    pub(in crate::app) fn act_on_summary_table(&mut self, action: Action) -> ScreenReply {
        let is_summary_screen = !self.is_on_lesson_page();
        if action == Action::Move(Direction::Left) && is_summary_screen && self.left_arrow_leaves_summary() {
            return ScreenReply::Close;
        }
        let before = self.grid().cursor();
        let reply = summary::actions::act(&mut self.place.grid, action);
        self.place.has_moved_summary_cursor |= self.grid().cursor() != before;
        reply
    }

    /// Handles an action on the selectable page. Returns `false` if the page ignores it.
    pub(in crate::app) fn act_on_summary_page(&mut self, action: Action) -> bool {
        let Cell { strategy: column, fault: row } = self.place.grid.cursor();
        let is_unmoved = !self.place.has_moved_summary_cursor;
        let is_rightmost = column + 1 == self.place.grid.strategies.len();
        let is_lowest = row + 1 == self.place.grid.faults.len();
        let is_in_top_corner = row == 0 && (column == 0 || is_rightmost);
        let has_next_page = self.lesson_or_quiz.next_index().is_some();

        match action {
            Action::Move(Direction::Left) if self.left_arrow_leaves_summary() => {
                self.turn_page_back_without_rewinding();
            }
            Action::Move(Direction::Right) if has_next_page && (is_unmoved || is_rightmost) => {
                self.act(Action::PageForward);
            }
            Action::Move(Direction::Up) if is_in_top_corner => self.act(Action::PageBack),
            Action::Move(Direction::Down) if is_lowest && has_next_page => self.act(Action::PageForward),

            // Any other arrow, or a digit, moves the cursor.
            Action::Move(_) | Action::Nth(_) => return self.offer_to_summary_table(action),
            Action::Open => self.open_run_under_cursor(),
            // `s` leads to the talk's selectable page, and the user is already there.
            Action::Summary if self.lesson_or_quiz.is_on_selectable_summary_of_talk() => {
                self.show_hint("This is the summary. Enter opens the selected run.");
            }
            // These keys add strategies or faults to the table, or switch its contract. That would make the page's
            // text wrong, so open the summary screen over the page, and change the table there.
            Action::EveryStrategy | Action::EveryFault | Action::Contract(_) => {
                self.push_place(Place::new(PlaceView::Summary, self.grid().clone(), self.clock_time()));
                return self.offer_to_summary_table(action);
            }
            // The page's own contract never changes, so there is nothing to reset.
            Action::ResetContract => {}
            _ => return self.act_in_lesson(action),
        }
        true
    }

    /// Calls [`Self::act_on_summary_table`], and does what its `ScreenReply` asks for. Returns `false` if the table
    /// ignores the action.
    fn offer_to_summary_table(&mut self, action: Action) -> bool {
        self.offer_to_layer(Layer::Screen(PlaceView::Summary), action)
    }

    /// Goes to the previous page. If a page has played, and has a planned pause for the speaker, `PageBack` rewinds to
    /// that pause instead of turning the page. So this first marks the page as not played.
    fn turn_page_back_without_rewinding(&mut self) {
        self.place.page_progress = Progress::OpenedAtEnd;
        self.act(Action::PageBack);
    }
}
