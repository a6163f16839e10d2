//! Lets an export choose the page and the frame to draw, without keys or wall time.

use super::App;
use crate::runs::schedule::Position;

impl App {
    /// Shows what is open as playing at a position, or with `None` as finished.
    pub(crate) fn show_position(&mut self, position: Option<Position>) {
        self.player.pause();
        self.position = position;
        if let Some(position) = position {
            self.set_clock(position.at);
            self.player.toggle();
        }
    }

    /// Opens the lesson's next page, finished. Returns `false` on a last page.
    pub(crate) fn show_next_page(&mut self) -> bool {
        let has_turned = self.talk.lesson.forward();
        self.show_page();
        has_turned
    }
}
