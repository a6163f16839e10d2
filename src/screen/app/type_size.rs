//! Enlarges two pieces of text, so that an audience can read them. Pressing `g` switches both between large and normal
//! text.
//!
//! - A run's verdict is drawn in a [`LetterSize`]. `Normal` is ordinary text, and `Large` and `Huge` letters are built
//!   from block characters.
//! - A *headline* states the point of a page in one line. The terminal itself enlarges that line, if it supports lines
//!   of *double size*.

use ratatui::layout::{Position, Rect, Size};

use super::{App, PlaceView, draw};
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

/// The text size that the user has asked for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Preference {
    /// The user has not chosen a size.
    Automatic,
    Largest,
    Normal,
}

impl App {
    const fn text_size_preference(&self) -> Preference {
        match self.big {
            None => Preference::Automatic,
            Some(true) => Preference::Largest,
            Some(false) => Preference::Normal,
        }
    }

    /// Whether the user has asked for large text. `_size` remains for API compatibility.
    pub fn is_large_on(&self, _size: Size) -> bool {
        self.wants_large_type()
    }

    pub(super) fn wants_large_type(&self) -> bool {
        self.text_size_preference() == Preference::Largest
    }

    /// The size of the verdict's letters.
    pub(crate) const fn letter_size(&self, screen: Size) -> LetterSize {
        match self.text_size_preference() {
            Preference::Largest => largest_letter_size(screen),
            Preference::Normal => LetterSize::Normal,
            Preference::Automatic => {
                // A run that was observed from a real client needs all the rows of the screen.
                let has_room = fits(screen, LARGE_FROM) && !self.is_observed();
                let has_block_characters = !self.appearance().ascii;
                if has_room && has_block_characters { LetterSize::Large } else { LetterSize::Normal }
            }
        }
    }

    /// Records that the terminal can draw a line in double size.
    pub(crate) const fn enable_double_lines(&mut self) {
        self.line_sizes = LineSizes::NormalAndDouble;
    }

    pub(super) fn allows_double_headline(&self) -> bool {
        self.line_sizes == LineSizes::NormalAndDouble && self.text_size_preference() != Preference::Normal
    }

    /// Whether the headline is in double size now. That depends on its length, so this draws a frame off screen.
    fn shows_double_headline(&self, screen: Size) -> bool {
        let mut double_headline_row = None;
        Picture::painted((screen.width, screen.height), |frame| {
            double_headline_row = draw::draw_with_double_headline(frame, self);
        });
        double_headline_row.is_some()
    }

    /// Switches large text off if it appears to be on, and on otherwise. This goes by what is drawn, because
    /// `Automatic` can give either large or normal text.
    pub(super) fn toggle_letter_size(&mut self) {
        let screen = self.terminal_size();
        let looks_large = self.shows_double_headline(screen) || self.has_largest_verdict(screen);
        self.big = Some(!looks_large);
    }

    fn has_largest_verdict(&self, screen: Size) -> bool {
        // The run screen sometimes reduces the verdict to a status bar of ordinary text, whatever the letter size. It
        // does so during an unfinished run, for example, unless the user has asked for large text.
        if self.drawn_view() == PlaceView::Run {
            let view_input = self.view_input(Rect::from((Position::ORIGIN, screen)));
            let page_input = self.page_input(&view_input);
            if run::view::is_status_a_bar(&self.run_input(&page_input)) {
                return false;
            }
        }
        self.letter_size(screen) == largest_letter_size(screen)
    }
}

const fn largest_letter_size(screen: Size) -> LetterSize {
    if fits(screen, HUGE_FROM) { LetterSize::Huge } else { LetterSize::Large }
}

const fn fits(screen: Size, least: Size) -> bool {
    screen.width >= least.width && screen.height >= least.height
}
