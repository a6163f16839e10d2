//! The size of the type in which a verdict and a headline are shown.
//!
//! A verdict is a plain *bar*, or a *banner* whose large letters are drawn with block characters. A headline is
//! enlarged by the terminal itself, if that supports lines in double size. `App::big` is the user's choice for both,
//! and `None` until the user makes one.

use ratatui::layout::{Position, Rect, Size};

use super::{App, View, draw};
use crate::frame::input::LetterSize;
use crate::screens::run;
use crate::widgets::picture::Picture;

/// The smallest terminal in which a banner and the summary are in large type without being asked for.
const LARGE_FROM: Size = Size::new(100, 36);
/// The smallest terminal that has room for the full-size font.
const HUGE_FROM: Size = Size::new(160, 46);

/// The sizes in which the terminal can draw a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LineSizes {
    Normal,
    NormalAndDouble,
}

impl App {
    /// Whether the user has asked for large type. `_size` remains for API compatibility.
    pub fn is_large_on(&self, _size: Size) -> bool {
        self.big == Some(true)
    }

    pub(crate) const fn type_size(&self, screen: Size) -> LetterSize {
        match self.big {
            Some(true) => largest_type(screen),
            // A recorded run has no rows to spare, and ASCII lacks the block characters that form large letters.
            None if fits(screen, LARGE_FROM) && !self.is_observed() && !self.appearance().ascii => LetterSize::Large,
            None | Some(false) => LetterSize::Normal,
        }
    }

    /// Records that the terminal can draw a line in double size.
    pub(crate) const fn enable_double_lines(&mut self) {
        self.line_sizes = LineSizes::NormalAndDouble;
    }

    pub(super) fn allows_double_headline(&self) -> bool {
        self.line_sizes == LineSizes::NormalAndDouble && self.big != Some(false)
    }

    /// Draws a frame off screen to find out, because the answer depends on the length of the headline.
    fn shows_double_headline(&self, screen: Size) -> bool {
        let mut double_headline_row = None;
        Picture::painted((screen.width, screen.height), |frame| {
            double_headline_row = draw::draw_with_double_headline(frame, self);
        });
        double_headline_row.is_some()
    }

    /// Selects the largest type. If that is already on screen, or the headline is in double size, selects normal type.
    pub(super) fn toggle_type_size(&mut self) {
        let screen = self.terminal_size();
        if self.shows_double_headline(screen) {
            self.big = Some(false);
            return;
        }

        let area = Rect::from((Position::ORIGIN, screen));
        let view = self.view_input(area);
        // A bar is in normal type whatever the terminal's size.
        let is_verdict_a_bar =
            self.drawn_view() == View::Run && run::view::is_status_a_bar(&self.run_input(&self.page_input(&view)));
        let current_size = if is_verdict_a_bar { LetterSize::Normal } else { self.type_size(screen) };
        let can_grow = current_size != largest_type(screen);
        self.big = Some(can_grow);
    }
}

const fn largest_type(screen: Size) -> LetterSize {
    if fits(screen, HUGE_FROM) { LetterSize::Huge } else { LetterSize::Large }
}

const fn fits(screen: Size, least: Size) -> bool {
    screen.width >= least.width && screen.height >= least.height
}
