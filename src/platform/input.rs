//! Terminal input as events.
//!
//! Windows uses crossterm's event reader. Unix uses our own decoder (`unix/decode.rs` explains why), unless
//! `RETRYSCOPE_INPUT=crossterm` is set, which lets tests exercise the portable reader in a pseudo-terminal.

mod paste;

use std::io;
use std::time::{Duration, Instant};

use crossterm::event::{self, Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers, MouseButton, MouseEventKind};

/// Input from the user, or the terminal's reply to [`queries`].
#[derive(Debug, PartialEq, Eq)]
pub enum InputEvent {
    /// A key was pressed or repeated.
    Key(KeyEvent),
    /// The left mouse button was pressed on this cell, counted from 0.
    Click { column: u16, row: u16 },
    /// Text was pasted.
    Pasted(String),
    /// The terminal was resized.
    Resized,
    /// The terminal only displays ASCII correctly.
    AsciiOnly,
    /// The terminal has a light background.
    LightBackground,
    /// The terminal can draw a line in double size.
    DoubleSizeLines,
}

fn uses_crossterm() -> bool {
    cfg!(windows) || std::env::var_os("RETRYSCOPE_INPUT").is_some_and(|reader| reader == "crossterm")
}

/// Whether the terminal marks pasted text. If it does not, one pasted character cannot be told from a key press.
pub fn marks_pasted_text() -> bool {
    !uses_crossterm()
}

/// Escape sequences that ask what the terminal can display. The replies arrive later as input.
///
/// The queries print a test character, which the first frame overwrites.
pub fn queries() -> &'static str {
    // crossterm's reader does not report the cursor's position, so ask only for the background colour.
    if uses_crossterm() {
        return "\u{1b}]11;?\u{1b}\\";
    }
    concat!(
        // The background colour.
        "\u{1b}]11;?\u{1b}\\",
        // Print a middle dot, and ask for the cursor's position (`ESC [6n`). The dot takes two columns instead of one
        // if the terminal lacks UTF-8 or uses East Asian widths.
        "\r\u{b7}\u{1b}[6n",
        // The terminal's name (XTVERSION), because some terminals give misleading replies to the next two queries.
        "\u{1b}[>0q",
        // Measure a line: move 999 columns right, and ask for the position. Only a relative move stops at the end.
        "\r\u{1b}[999C\u{1b}[6n",
        // Measure it again in double size (`ESC #3`, undone by `ESC #5`). If that works, it has half the columns.
        "\u{1b}#3\r\u{1b}[999C\u{1b}[6n\u{1b}#5\r",
    )
}

/// Blocks and passes each event to `deliver` until it returns false or reading fails.
///
/// Each event comes with the time at which it was read. Events that were read together have the same time.
pub fn read_events(mut deliver: impl FnMut(InputEvent, Instant) -> bool) -> io::Result<()> {
    #[cfg(unix)]
    if !uses_crossterm() {
        return crate::unix::input::read_events(deliver);
    }
    loop {
        let events = paste::next_events(next_event)?;
        let read_at = Instant::now();
        for event in events {
            if !deliver(event, read_at) {
                return Ok(());
            }
        }
    }
}

/// Waits for an event from crossterm's reader. Returns `None` if `limit` passes first.
fn next_event(limit: Option<Duration>) -> io::Result<Option<InputEvent>> {
    let start = Instant::now();
    loop {
        if let Some(limit) = limit
            && !event::poll(limit.saturating_sub(start.elapsed()))?
        {
            return Ok(None);
        }
        if let Some(event) = convert(event::read()?) {
            return Ok(Some(event));
        }
    }
}

/// Reads the reply to the background query, such as `11;rgb:fdfd/f6f6/e3e3`. Only a light background gives an event.
///
/// A colour is light if it is more than half as bright as white. Its brightness is the sum of the first hex digits of
/// red, green and blue, weighted 3:6:1 (Rec. 601 luma). So black scores 0, white 150, and the example 149.
pub(crate) fn background_event(reply: &[u8]) -> Option<InputEvent> {
    // With a translucent background, rxvt-unicode adds the opacity as a fourth channel, which is ignored.
    let colour = reply.strip_prefix(b"11;rgb:").or_else(|| reply.strip_prefix(b"11;rgba:"))?;
    let channels = colour.split(|byte| *byte == b'/');
    let weighted = channels.zip([3, 6, 1]).filter_map(|(channel, weight)| {
        let first = char::from(*channel.first()?);
        Some(first.to_digit(16)? * weight)
    });
    (weighted.sum::<u32>() > 75).then_some(InputEvent::LightBackground)
}

fn convert(event: Event) -> Option<InputEvent> {
    match event {
        // Windows also reports releases, which would make every key act twice.
        Event::Key(key) if key.kind != KeyEventKind::Release => Some(InputEvent::Key(without_alt_gr(key))),
        Event::Mouse(mouse) if mouse.kind == MouseEventKind::Down(MouseButton::Left) => {
            Some(InputEvent::Click { column: mouse.column, row: mouse.row })
        }
        Event::Paste(text) => Some(InputEvent::Pasted(text)),
        Event::Resize(..) => Some(InputEvent::Resized),
        _ => None,
    }
}

/// Windows reports `AltGr` as Ctrl+Alt, and many keyboard layouts need it to type `[` and `]`. So a symbol with
/// Ctrl+Alt counts as the symbol alone.
fn without_alt_gr(key: KeyEvent) -> KeyEvent {
    let alt_gr = KeyModifiers::CONTROL | KeyModifiers::ALT;
    let is_symbol = matches!(key.code, KeyCode::Char(c) if !c.is_ascii_alphanumeric());
    let modifiers = if is_symbol && key.modifiers.contains(alt_gr) { key.modifiers - alt_gr } else { key.modifiers };
    KeyEvent::new(key.code, modifiers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn presses_and_repeats_count_but_releases_do_not() {
        let event = |kind| convert(Event::Key(KeyEvent::new_with_kind(KeyCode::Right, KeyModifiers::NONE, kind)));
        assert_eq!(event(KeyEventKind::Press), Some(InputEvent::Key(KeyCode::Right.into())));
        assert_eq!(event(KeyEventKind::Repeat), event(KeyEventKind::Press));
        assert_eq!(event(KeyEventKind::Release), None);
    }

    #[test]
    fn alt_gr_types_a_plain_symbol() {
        let key = |c| KeyEvent::new(KeyCode::Char(c), KeyModifiers::CONTROL | KeyModifiers::ALT);
        assert_eq!(without_alt_gr(key(']')), KeyCode::Char(']').into());
        assert_eq!(without_alt_gr(key('q')), key('q'));
    }
}
