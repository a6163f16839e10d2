//! Tells a held key from deliberate presses.
//!
//! A held key arrives as a series of presses, so only the gaps between them give it away. Its first repeat comes after
//! a delay: by default 500 ms on macOS and GNOME, and 660 ms on X11. The shortest setting of macOS or Windows gives
//! about 250 ms. Fast repeats follow.

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent};

use crate::keys;
use crate::keys::step::StepDirection;

/// No key repeats this quickly. Such presses were queued, as on a slow connection, so their gap says nothing.
const READ_TOGETHER_WITHIN: Duration = Duration::from_millis(5);
/// The fast repeats of a held key are at most this far apart.
const HELD_WITHIN: Duration = Duration::from_millis(100);
/// A *double press* is quicker than this, and so quicker than a held key's first repeat, even at a delay of 200 ms.
const DOUBLE_PRESS_WITHIN: Duration = Duration::from_millis(180);
/// A gap this long is a *pause*. It is too long for any repeat, so the key has been released.
const PAUSE_MIN: Duration = Duration::from_millis(700);

#[derive(Debug, Default)]
pub(crate) struct Keyboard {
    is_key_held: bool,
    /// Whether the terminal delivers pasted text as key presses.
    pub(crate) pastes_as_keys: bool,
}

impl Keyboard {
    /// `repeated_after` is the time since the previous key, if that was the same one.
    pub(super) fn press(&mut self, key: KeyEvent, repeated_after: Option<Duration>) -> CommandSource {
        self.is_key_held = match repeated_after {
            Some(gap) if gap < READ_TOGETHER_WITHIN => self.is_key_held,
            Some(gap) => gap <= HELD_WITHIN,
            None => false,
        };
        CommandSource::Key { key, repeated_after, is_held: self.is_key_held }
    }

    pub(super) const fn may_have_pasted(&self, source: CommandSource) -> bool {
        self.pastes_as_keys && matches!(source, CommandSource::Key { key: KeyEvent { code: KeyCode::Char(_), .. }, .. })
    }
}

/// How a command was given.
#[derive(Clone, Copy, Debug)]
pub(super) enum CommandSource {
    Key {
        key: KeyEvent,
        /// The time since the previous key, if that was the same one.
        repeated_after: Option<Duration>,
        is_held: bool,
    },
    Click,
    /// A method call, instead of a key press or a click.
    Program,
}

impl CommandSource {
    pub(super) const fn is_held(self) -> bool {
        matches!(self, Self::Key { is_held: true, .. })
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

    pub(super) fn is_page_down(self) -> bool {
        matches!(self, Self::Key { key, .. } if keys::page_key_direction(&key) == Some(StepDirection::Forward))
    }

    pub(super) fn is_f5(self) -> bool {
        matches!(self, Self::Key { key, .. } if key.code == KeyCode::F(5))
    }
}
