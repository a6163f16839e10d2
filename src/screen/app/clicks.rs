//! Mouse clicks in the terminal, and taps in a player's browser.
//!
//! While a screen is drawn, it lists its *click targets*: the clickable areas, each with the meaning of a click.

use ratatui::layout::Position;

use super::command::Command;
use super::gate::CommandSource;
use super::{App, Layer, Modal, PlaceOrigin, PlaceView, draw};
use crate::frame::input::Click;
use crate::keys::Action;
use crate::runs::grid::Cell;

impl App {
    /// Whether the app captures the mouse. Capturing it stops the terminal from selecting text, so screens that are
    /// mainly text to read or copy, such as a slide or the result of Advice, are not clickable.
    pub(crate) fn is_clickable(&self) -> bool {
        match self.top_layer() {
            Layer::Screen(PlaceView::LessonPage) => self.slide().is_none(),
            Layer::Screen(PlaceView::Advice) => !self.shows_advice_result(),
            // A host may want to copy the room's address.
            Layer::Screen(PlaceView::Levels) => !self.is_hosting_seats(),
            Layer::Screen(PlaceView::Incidents | PlaceView::Why | PlaceView::Search | PlaceView::Editor) => false,
            Layer::Screen(_) => true,
            // Of the layers that cover a screen, only the menu takes clicks.
            layer => matches!(layer, Layer::Modal(Modal::Menu { .. })),
        }
    }

    /// Handles a left click at a column and row of the terminal.
    pub(crate) fn click_at(&mut self, position: Position) {
        // Click targets are not kept between frames, so draw the screen again to find them.
        let size = self.terminal_size();
        let (_, annotations) = draw::draw_with_annotations(self, (size.width, size.height));
        if let Some(click) = annotations.target_at(position) {
            self.click(click);
        }
    }

    pub(super) fn click(&mut self, click: Click) {
        // `App::screen` is public, so a program that embeds the app can assign to it without updating the stack of
        // open screens. Update the stack first, so that the click acts on the screen that the user sees.
        self.sync_stack_with_screen_field();
        let command = match click {
            Click::Action(action) => self.resolve_command(Some(action)),
            Click::Seek(at) => Command::Seek(at),
            Click::Run(cell) => Command::OpenRun(cell),
        };
        self.submit_command(command, CommandSource::Click);
    }

    /// Handles a click that names a run: on a cell of the summary, or on a strategy or a fault of the run screen.
    pub(super) fn open_clicked_run(&mut self, cell: Cell) {
        if !self.shows_summary() {
            // A speaker who left a lesson page with Esc can return with PgDn, in case Esc was an accident. Picking a
            // run shows that it was not, so PgDn no longer returns.
            if self.place.origin.is_escape_from_page() {
                self.place.origin = PlaceOrigin::Ordinary;
            }
            return self.switch_run_and_rewind(cell);
        }

        self.finish_playback();
        // Some lesson pages show the summary without a cursor. From there, `Action::Summary` leads to a summary
        // with a cursor.
        if self.is_on_lesson_page() && !self.is_on_selectable_summary() {
            self.act(Action::Summary);
        }
        self.move_summary_cursor_to(cell);
        self.act(Action::Open);
    }
}
