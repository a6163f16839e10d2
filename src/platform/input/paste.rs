//! Tells pasted text from key presses by their timing.
//!
//! The Windows console has no paste event: it delivers pasted text, and the terminal's replies to queries, as key
//! presses. They arrive together, whereas a fast typist, a held key or a presenter remote leaves about 30 ms or more.
//!
//! Keys that arrive together form a *burst*. The burst `q`, `u`, `i`, `t` becomes one event, `Pasted("quit")`. A lone
//! `q` stays a key press, and so does each space in a burst of spaces from a held key.

use std::io;
use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{InputEvent, background_event};

/// Characters that follow each other within this time belong together. Every typed character is delayed by it.
const KEY_GAP: Duration = Duration::from_millis(10);
/// The longest pause within a paste. A long paste arrives in parts.
const PASTE_GAP: Duration = Duration::from_millis(100);
/// Characters kept of pasted text: more than any input field accepts.
const PASTE_MAX: usize = 1024;

/// Blocks until there is input, and returns its events.
///
/// `wait_for_event` takes an optional time limit, and returns `None` if that passes without an event.
pub(super) fn next_events(
    mut wait_for_event: impl FnMut(Option<Duration>) -> io::Result<Option<InputEvent>>,
) -> io::Result<Vec<InputEvent>> {
    let mut burst = Burst::default();
    let event_after_burst = loop {
        match wait_for_event(burst.time_limit())? {
            Some(InputEvent::Key(key)) if character(key).is_some() => burst.push(key),
            other => break other,
        }
    };
    let mut events = burst.into_events();
    events.extend(event_after_burst);
    Ok(events)
}

/// Character keys that arrived together.
#[derive(Default)]
struct Burst {
    keys: Vec<KeyEvent>,
    is_paste: bool,
}

impl Burst {
    fn push(&mut self, key: KeyEvent) {
        if let Some(previous) = self.keys.last() {
            // In a remote session, the repeats of a held space bar can arrive together, and are no paste.
            // Letters never count as held, because a pasted `qq` would then quit.
            let is_letter = character(key).is_some_and(char::is_alphabetic);
            let is_held_key = *previous == key && !is_letter;
            if !is_held_key {
                self.is_paste = true;
            }
        }
        if self.keys.len() < PASTE_MAX {
            self.keys.push(key);
        }
    }

    /// How long to wait for the next key of this burst. The wait for the first key has no limit.
    fn time_limit(&self) -> Option<Duration> {
        let gap = if self.is_paste { PASTE_GAP } else { KEY_GAP };
        (!self.keys.is_empty()).then_some(gap)
    }

    fn into_events(self) -> Vec<InputEvent> {
        if !self.is_paste {
            return self.keys.into_iter().map(InputEvent::Key).collect();
        }

        // Drop control characters, which arrive as a letter with Ctrl.
        let printable = self.keys.into_iter().filter(|key| !key.modifiers.contains(KeyModifiers::CONTROL));
        let text: String = printable.filter_map(character).collect();

        // The burst may report the background colour, as in `ESC ]11;rgb:ffff/ffff/ffff ESC \`. Read after the `]`.
        match text.find("]11;rgb") {
            Some(start) => background_event(&text.as_bytes()[start + 1..]).into_iter().collect(),
            None => vec![InputEvent::Pasted(text)],
        }
    }
}

/// The character of pasted text that would arrive as this key.
const fn character(key: KeyEvent) -> Option<char> {
    match key.code {
        KeyCode::Char(character) => Some(character),
        KeyCode::Enter => Some('\n'),
        KeyCode::Tab => Some('\t'),
        KeyCode::Esc => Some('\u{1b}'),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;

    /// The events for keys, each of which arrives the given number of milliseconds after the one before.
    fn events(keys: impl IntoIterator<Item = (u64, KeyCode)>) -> Vec<InputEvent> {
        let mut keys: VecDeque<_> = keys.into_iter().map(|(ms, code)| (Duration::from_millis(ms), code)).collect();
        let mut events = Vec::new();
        while !keys.is_empty() {
            let next = |limit: Option<Duration>| {
                let has_arrived = keys.front().is_some_and(|(delay, _)| limit.is_none_or(|limit| *delay <= limit));
                Ok(if has_arrived { keys.pop_front().map(|(_, code)| pressed(code)) } else { None })
            };
            events.extend(next_events(next).unwrap());
        }
        events
    }

    fn pressed(code: KeyCode) -> InputEvent {
        InputEvent::Key(code.into())
    }

    /// The keys of a text that arrives at once, after a delay.
    fn text(delay_ms: u64, text: &str) -> impl Iterator<Item = (u64, KeyCode)> {
        let codes = text.chars().map(|character| match character {
            '\n' => KeyCode::Enter,
            '\u{1b}' => KeyCode::Esc,
            _ => KeyCode::Char(character),
        });
        std::iter::once(delay_ms).chain(std::iter::repeat(0)).zip(codes)
    }

    #[test]
    fn pasted_text_is_one_event() {
        for pasted in ["quit", "qq", "q\n", "\nq", "  q", "\u{439}\u{439}"] {
            assert_eq!(events(text(0, pasted)), [InputEvent::Pasted(pasted.to_owned())]);
        }
        assert_eq!(events(text(0, &"q".repeat(5000))), [InputEvent::Pasted("q".repeat(PASTE_MAX))]);
    }

    #[test]
    fn a_paste_continues_after_a_short_pause_but_not_after_a_long_one() {
        let keys = text(0, "fa").chain(text(60, "q")).chain(text(300, "s"));
        assert_eq!(events(keys), [InputEvent::Pasted("faq".to_owned()), pressed(KeyCode::Char('s'))]);
    }

    #[test]
    fn typing_held_keys_and_remotes_stay_keys() {
        use KeyCode::{Char, Enter, Esc, F, PageDown, Right};
        for (delay_ms, codes) in [
            (30, vec![Char('m'), Char('w'), Enter, Esc]),
            (30, vec![Char('f'); 20]),
            (0, vec![Char(' '); 20]),
            (0, vec![Char('>'); 20]),
            (0, vec![Right; 20]),
            (0, vec![F(5), Esc, PageDown, Char('.'), PageDown, Char('b')]),
        ] {
            let expected: Vec<InputEvent> = codes.iter().copied().map(pressed).collect();
            assert_eq!(events(codes.into_iter().map(|code| (delay_ms, code))), expected);
        }
    }

    #[test]
    fn the_reply_about_the_background_is_not_read_as_keys() {
        assert_eq!(events(text(0, "\u{1b}]11;rgb:ffff/ffff/ffff\u{1b}\\")), [InputEvent::LightBackground]);
        assert_eq!(events(text(0, "\u{1b}]11;rgb:0c0c/0c0c/0c0c\u{1b}\\")), []);
    }
}
