//! The size of the letters in which a verdict and a headline are shown.
//!
//! A run's verdict appears either as a *bar* of ordinary text, or as a taller *banner*. The run screen chooses between
//! them. For example, it shows a bar until the run has finished. This module chooses the banner's [`LetterSize`]:
//! `Normal` is ordinary text, and `Large` and `Huge` are drawn with block characters.
//!
//! A headline is enlarged in another way: some terminals can draw a whole line in *double size*.
//!
//! `App::big` holds the user's choice:
//!
//! | `big` | Verdict | Headline |
//! |---|---|---|
//! | `None` (no choice yet) | `Large` letters if it is a banner and the terminal has room | Double size if possible |
//! | `Some(true)` | Always a banner, in the largest letters that fit | Double size if possible |
//! | `Some(false)` | `Normal` letters | Normal size |

use ratatui::layout::{Position, Rect, Size};

use super::{App, View, draw};
use crate::frame::input::LetterSize;
use crate::screens::run;
use crate::widgets::picture::Picture;

/// The smallest terminal that gets `Large` letters by default.
const LARGE_FROM: Size = Size::new(100, 36);
/// The smallest terminal that has room for `Huge` letters.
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

    pub(crate) const fn letter_size(&self, screen: Size) -> LetterSize {
        match self.big {
            Some(true) => largest_letter_size(screen),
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

    /// Whether the headline is in double size now. That depends on its length, so this draws a frame off screen.
    fn shows_double_headline(&self, screen: Size) -> bool {
        let mut double_headline_row = None;
        Picture::painted((screen.width, screen.height), |frame| {
            double_headline_row = draw::draw_with_double_headline(frame, self);
        });
        double_headline_row.is_some()
    }

    /// Switches to the largest type, or back to normal type if the text is already as large as it can be.
    pub(super) fn toggle_letter_size(&mut self) {
        let screen = self.terminal_size();
        // A double headline counts as the largest size.
        if self.shows_double_headline(screen) {
            self.big = Some(false);
            return;
        }

        let current_size =
            if self.shows_verdict_as_bar(screen) { LetterSize::Normal } else { self.letter_size(screen) };
        let can_grow = current_size != largest_letter_size(screen);
        self.big = Some(can_grow);
    }

    /// Asks the run screen, with the input from which it would be drawn. That screen calls the verdict its *status*.
    fn shows_verdict_as_bar(&self, screen: Size) -> bool {
        let view = self.view_input(Rect::from((Position::ORIGIN, screen)));
        if self.drawn_view() != View::Run {
            return false;
        }
        let page = self.page_input(&view);
        run::view::is_status_a_bar(&self.run_input(&page))
    }
}

const fn largest_letter_size(screen: Size) -> LetterSize {
    if fits(screen, HUGE_FROM) { LetterSize::Huge } else { LetterSize::Large }
}

const fn fits(screen: Size, least: Size) -> bool {
    screen.width >= least.width && screen.height >= least.height
}
