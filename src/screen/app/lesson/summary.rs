//! Keyboard handling in the summary, the table of runs with a column for each strategy and a row for each fault.
//!
//! Two screens show the table with a cursor:
//!
//! - The *summary screen*, which `s` opens.
//! - A *selectable page* of the lesson. A talk may show the table on several pages, but only the last of those is
//!   selectable. The optional chapters after the talk can have a selectable page of their own.
//!
//! On the summary screen, an action goes straight to the table. A selectable page sees each action first, because some
//! speakers have a remote control that sends only arrows. For example, `↓` moves the cursor down to the last row, and
//! one more `↓` turns the page.

use super::Progress;
use crate::app::{App, Layer, Place, PlaceOrigin, PlaceView};
use crate::keys::{Action, Direction};
use crate::lesson::state::LessonState;
use crate::runs::grid::Cell;
use crate::screens::reply::ScreenReply;
use crate::screens::summary;

impl App {
    /// Handles an action on the selectable page. Returns `false` if the page ignores it.
    pub(in crate::app) fn act_on_summary_page(&mut self, action: Action) -> bool {
        match action {
            Action::Move(arrow) if self.arrow_turns_summary_page(arrow) => self.turn_summary_page(arrow),
            // Any other arrow, or a digit, moves the cursor.
            Action::Move(_) | Action::Nth(_) => return self.offer_to_summary_table(action),
            Action::Open => self.open_run_under_cursor(),
            // `s` leads to this page, so there is nowhere to go.
            Action::Summary if self.lesson_or_quiz.is_on_last_summary_of_main_lesson() => {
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

    fn arrow_turns_summary_page(&self, arrow: Direction) -> bool {
        let Cell { strategy: column, fault: row } = self.place.grid.cursor();
        let is_unmoved = !self.place.has_moved_summary_cursor;
        let is_rightmost = column + 1 == self.place.grid.strategies.len();
        let is_lowest = row + 1 == self.place.grid.faults.len();
        let is_in_top_corner = row == 0 && (column == 0 || is_rightmost);
        let has_next_page = self.lesson_or_quiz.next_index().is_some();

        match arrow {
            Direction::Left => self.left_arrow_leaves_summary(),
            Direction::Up => is_in_top_corner,
            Direction::Right => has_next_page && (is_unmoved || is_rightmost),
            Direction::Down => has_next_page && is_lowest,
        }
    }

    fn turn_summary_page(&mut self, arrow: Direction) {
        match arrow {
            Direction::Left => {
                // If a page has played, and has a planned pause for the speaker, `PageBack` only rewinds to that pause.
                // A page that was opened at its end turns at once, so treat this page as one.
                self.place.page_progress = Progress::OpenedAtEnd;
                self.act(Action::PageBack);
            }
            Direction::Up => self.act(Action::PageBack),
            Direction::Right | Direction::Down => self.act(Action::PageForward),
        }
    }

    /// Handles an action as the summary screen would: `offer_to_layer` routes it to [`Self::act_on_summary_table`], and
    /// carries out the reply. Returns `false` if the table ignores the action.
    fn offer_to_summary_table(&mut self, action: Action) -> bool {
        self.offer_to_layer(Layer::Screen(PlaceView::Summary), action)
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

    pub(crate) fn is_on_selectable_summary(&self) -> bool {
        self.lesson_on_screen().is_some_and(LessonState::is_on_selectable_summary)
    }
}
