//! How a command was given, and whether its key may be held down.
//!
//! A held key arrives as a series of presses, so only the gaps between them can tell it from deliberate presses. Its
//! first repeat comes after a delay: 500 ms on macOS and GNOME, and 660 ms on X11. Fast repeats follow.

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent};

/// The fast repeats of a held key are less than this apart.
const FAST_REPEAT_WITHIN: Duration = Duration::from_millis(140);
/// A *double press* is quicker than this, and so quicker than a held key's first repeat.
const DOUBLE_PRESS_WITHIN: Duration = Duration::from_millis(400);
/// A gap this long is a *pause*. It is too long for any repeat, so the key has been released.
const PAUSE_MIN: Duration = Duration::from_millis(700);

/// How a command was given.
#[derive(Clone, Copy, Debug)]
pub(in crate::app) enum CommandSource {
    Key {
        key: KeyEvent,
        /// The time since the previous key, if that was the same one.
        repeated_after: Option<Duration>,
    },
    Click,
    /// A method call, instead of a key press or a click.
    Library,
}

impl CommandSource {
    pub(super) fn is_fast_repeat(self) -> bool {
        self.repeats_within(FAST_REPEAT_WITHIN)
    }

    /// The fast repeats of a held key are quick enough to pass this test too.
    pub(super) fn looks_like_double_press(self) -> bool {
        self.repeats_within(DOUBLE_PRESS_WITHIN)
    }

    /// An input that does not repeat a key, such as a click, always counts as following a pause.
    pub(super) fn follows_pause(self) -> bool {
        !self.repeats_within(PAUSE_MIN)
    }

    fn repeats_within(self, limit: Duration) -> bool {
        matches!(self, Self::Key { repeated_after: Some(interval), .. } if interval < limit)
    }

    pub(super) fn is_f5(self) -> bool {
        matches!(self, Self::Key { key, .. } if key.code == KeyCode::F(5))
    }
}
