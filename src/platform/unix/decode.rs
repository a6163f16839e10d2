//! Decodes terminal input: ECMA-48 sequences, with the keys of xterm and the Linux console.
//!
//! A terminal also sends mouse reports, pasted text and late replies to queries. crossterm's Unix parser can report
//! parts of those as keys, so a stray `q` would end a talk. This decoder consumes each sequence whole, however it is
//! split across reads, and ignores malformed input.
//!
//! | Term | Meaning |
//! |---|---|
//! | CSI sequence | `ESC [`, parameters and a final byte. `ESC [ 5 ~` is Page Up |
//! | control string | `ESC ]`, `ESC P` or the like, and then text. It carries a reply to a query |
//! | ST | The string terminator, `ESC \` |

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::replies::Replies;
use crate::input::{InputEvent, background_event};

/// How long to wait after ESC before treating it as the Escape key.
const ESCAPE_WAIT: Duration = Duration::from_millis(50);

/// How long to wait for the rest of a sequence, for example over a slow connection.
const REST_WAIT: Duration = Duration::from_secs(1);

/// The longest CSI sequence that is decoded, in bytes. Longer ones are discarded.
const CSI_MAX: usize = 64;

/// Bytes kept of a control string: enough for a colour reply.
const STRING_MAX: usize = 32;

const ESC: u8 = 0x1b;

/// The bracketed paste delimiters.
const PASTE: [&[u8]; 2] = [b"\x1b[200~", b"\x1b[201~"];

/// Bytes kept of pasted text: more than any input field accepts.
const PASTE_MAX: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct Decoder {
    /// The incomplete sequence read so far.
    head: Vec<u8>,
    /// The start of the current or most recent control string.
    string: Vec<u8>,
    replies: Replies,
}

impl Decoder {
    /// Consumes a byte and returns the event that it completes, if any.
    #[expect(clippy::match_same_arms, reason = "one arm per kind of sequence")]
    pub(super) fn byte(&mut self, byte: u8) -> Option<InputEvent> {
        let mut head = std::mem::take(&mut self.head);
        if head.starts_with(PASTE[0]) {
            return self.paste(head, byte);
        }

        // An arm that does not return adds the byte to the sequence. One that returns ends the sequence, unless it puts
        // `head` back.
        match (&*head, byte) {
            // A control string ends with BEL, or with ST in its one-byte or two-byte form.
            ([ESC, b']' | b'P' | b'_' | b'^' | b'X', ..], 0x07 | 0x9c) | ([ESC, _, ESC], b'\\') => {
                if head[1] == b'P' {
                    self.replies.read_name(&self.string);
                }
                return if head[1] == b']' { background_event(&self.string) } else { None };
            }
            // Text inside a control string goes to `string`, so `head` keeps only the opening bytes and any ESC.
            ([ESC, _, ESC], ESC) | ([ESC, b']' | b'P' | b'_' | b'^' | b'X'], 0x08..=0x0d | b' '..) => {
                if self.string.len() < STRING_MAX {
                    self.string.push(byte);
                }
                self.head = head;
                return None;
            }
            ([ESC, b']' | b'P' | b'_' | b'^' | b'X'], ESC) => {}
            // An ESC that is not part of ST abandons the control string, and starts a new sequence.
            ([ESC, _, ESC], _) => return self.begin_with_escape(byte),

            // Any other control character aborts the sequence, so Ctrl-C always works.
            (_, ..b' ') if byte != ESC => return control(byte),
            // Two ESCs in a row: the first was the Escape key, and the second may start a sequence.
            ([ESC], ESC) => {
                self.head = head;
                return Some(plain(KeyCode::Esc));
            }
            (_, ESC) => head.clear(),
            ([], 0x7f) => return Some(plain(KeyCode::Backspace)),
            ([], ..0x80) => return Some(typed(char::from(byte))),
            // A C1 control is short for ESC and the byte minus 0x40. For example, 0x9b is `ESC [`.
            ([], 0x80..0xa0) => return self.begin_with_escape(byte - 0x40),

            // A multi-byte UTF-8 character. If it is truncated, decoding restarts at this byte.
            ([] | [ESC], 0xc2..0xf5) => {}
            ([0xc2..0xf5, ..] | [ESC, 0xc2..0xf5, ..], 0x80..0xc0) => return self.character(head, byte),
            ([0xc2..0xf5, ..] | [ESC, 0xc2..0xf5, ..], _) => return self.byte(byte),

            // The second byte tells which kind of sequence follows.
            ([ESC], b'[' | b'O' | b']' | b'P' | b'_' | b'^' | b'X') => self.string.clear(),
            ([ESC, b'O'], _) => return final_key(byte).map(plain),
            // Linux console function keys, and X10 mouse reports, which have three more bytes.
            ([ESC, b'['], b'[' | b'M') | ([ESC, b'[', b'M'] | [ESC, b'[', b'M', _], _) => {}
            ([ESC, b'[', b'['], b'A'..=b'E') => return Some(plain(KeyCode::F(byte - b'A' + 1))),
            ([ESC, b'[', b'M' | b'[', ..], _) => return None,
            // Parameter bytes. An overlong sequence stays overlong, so it is discarded at its end.
            ([ESC, b'[', numbers @ ..], b' '..=b'?') => head.truncate(2 + numbers.len().min(CSI_MAX)),
            // The start of pasted text.
            ([ESC, b'[', b'2', b'0', b'0'], b'~') => {}
            // The cursor position reply, which looks like F3.
            ([ESC, b'[', place @ ..], b'R') => return self.replies.read_position(place),
            ([ESC, b'[', b'<', numbers @ ..], b'M') => return click(numbers),
            ([ESC, b'[', numbers @ ..], b'@'..=b'~') if numbers.len() <= CSI_MAX => return csi_key(numbers, byte),
            ([ESC, b'[', ..], 0x80..) => return self.byte(byte),
            _ => return None,
        }
        head.push(byte);
        self.head = head;
        None
    }

    /// How long to wait for the rest of the current sequence, if there is one.
    pub(super) fn timeout(&self) -> Option<Duration> {
        match *self.head {
            [] => None,
            [ESC] => Some(ESCAPE_WAIT),
            _ => Some(REST_WAIT),
        }
    }

    /// Discards an incomplete sequence. A lone ESC is the Escape key.
    pub(super) fn time_out(&mut self) -> Option<InputEvent> {
        (std::mem::take(&mut self.head) == [ESC]).then(|| plain(KeyCode::Esc))
    }

    fn begin_with_escape(&mut self, byte: u8) -> Option<InputEvent> {
        self.head = vec![ESC];
        self.byte(byte)
    }

    /// Consumes a UTF-8 continuation byte. Characters typed with Alt are ignored.
    fn character(&mut self, mut head: Vec<u8>, byte: u8) -> Option<InputEvent> {
        head.push(byte);
        let (has_alt, bytes) = head.strip_prefix(&[ESC]).map_or((false, &*head), |bytes| (true, bytes));
        match str::from_utf8(bytes).map(|text| text.chars().next()) {
            Ok(Some(head @ '\u{80}'..'\u{a0}')) if !has_alt => self.begin_with_escape(u8::try_from(head).ok()? - 0x40),
            Ok(_) if has_alt => None,
            Ok(c) => c.map(typed),
            Err(error) => {
                if error.error_len().is_none() {
                    self.head = head;
                }
                None
            }
        }
    }

    fn paste(&mut self, mut head: Vec<u8>, byte: u8) -> Option<InputEvent> {
        let [start, end] = PASTE;
        head.push(byte);
        if let Some(text) = head[start.len()..].strip_suffix(end) {
            return Some(InputEvent::Pasted(String::from_utf8_lossy(text).into_owned()));
        }
        // Keep the start of a long paste, and enough of its tail to recognise the end delimiter.
        if head.len() >= start.len() + PASTE_MAX + end.len() {
            head.remove(start.len() + PASTE_MAX);
        }
        self.head = head;
        None
    }
}

/// The events in input that arrives at once, and is followed by a pause.
pub fn decode_input(bytes: &[u8]) -> Vec<InputEvent> {
    let mut decoder = Decoder::default();
    let mut events: Vec<InputEvent> = bytes.iter().filter_map(|byte| decoder.byte(*byte)).collect();
    events.extend(decoder.time_out());
    events
}

const fn key(code: KeyCode, modifiers: KeyModifiers) -> InputEvent {
    InputEvent::Key(KeyEvent::new(code, modifiers))
}

const fn plain(code: KeyCode) -> InputEvent {
    key(code, KeyModifiers::NONE)
}

fn typed(c: char) -> InputEvent {
    key(KeyCode::Char(c), if c.is_uppercase() { KeyModifiers::SHIFT } else { KeyModifiers::NONE })
}

/// A control character: Enter, Tab, Backspace, or a letter with Ctrl.
fn control(byte: u8) -> Option<InputEvent> {
    match byte {
        b'\r' => Some(plain(KeyCode::Enter)),
        b'\t' => Some(plain(KeyCode::Tab)),
        0x08 => Some(plain(KeyCode::Backspace)),
        1..=26 => Some(key(KeyCode::Char(char::from(byte - 1 + b'a')), KeyModifiers::CONTROL)),
        _ => None,
    }
}

/// A key after `ESC O`, or after `ESC [` alone.
const fn final_key(byte: u8) -> Option<KeyCode> {
    Some(match byte {
        b'A' => KeyCode::Up,
        b'B' => KeyCode::Down,
        b'C' => KeyCode::Right,
        b'D' => KeyCode::Left,
        b'F' => KeyCode::End,
        b'H' => KeyCode::Home,
        b'M' => KeyCode::Enter,
        b'P'..=b'S' => KeyCode::F(byte - b'P' + 1),
        _ => return None,
    })
}

/// Decodes a complete CSI sequence, if it is a key. In `ESC [ 1;5 C`, Ctrl+Right, `bytes` is `1;5` and `last` is `C`.
fn csi_key(bytes: &[u8], last: u8) -> Option<InputEvent> {
    let mut numbers = [[0_u16; 2]; 3];
    let text = str::from_utf8(bytes).ok()?;
    for (n, number) in text.split(';').enumerate() {
        // After a colon come details of the same number, such as whether the key was released.
        for (detail, number) in number.split(':').enumerate() {
            let number = if number.is_empty() { 0 } else { number.parse().ok()? };
            *numbers.get_mut(n)?.get_mut(detail)? = number;
        }
    }
    let [[first, _], [held, kind], [third, _]] = numbers;
    let modifiers = modifiers(held)?;
    let is_release = kind == 3;
    if is_release {
        return None;
    }

    let code = match (last, first, third) {
        (b'M', ..) => None,
        (b'Z', 0 | 1, 0) => Some(KeyCode::BackTab),
        (b'A'..=b'S', 0 | 1, 0) => final_key(last),
        (b'~', 1 | 7, 0) => Some(KeyCode::Home),
        (b'~', 2, 0) => Some(KeyCode::Insert),
        (b'~', 3, 0) => Some(KeyCode::Delete),
        (b'~', 4 | 8, 0) => Some(KeyCode::End),
        (b'~', 5, 0) => Some(KeyCode::PageUp),
        (b'~', 6, 0) => Some(KeyCode::PageDown),
        // A number is left out after F5, and another after F10.
        (b'~', 11..=15, 0) => function_key(first - 10),
        (b'~', 17..=21, 0) => function_key(first - 11),
        (b'~', 23..=24, 0) => function_key(first - 12),
        // xterm's modifyOtherKeys and kitty's keyboard protocol.
        (b'~', 27, character) | (b'u', character, 0) => character_key(character),
        _ => None,
    }?;
    Some(key(code, modifiers))
}

/// Decodes an SGR mouse press, `button;column;row` counted from 1. Only the left button (0) is a click.
fn click(numbers: &[u8]) -> Option<InputEvent> {
    let (column, row) = str::from_utf8(numbers).ok()?.strip_prefix("0;")?.split_once(';')?;
    let cell = |number: &str| number.parse::<u16>().ok()?.checked_sub(1);
    Some(InputEvent::Click { column: cell(column)?, row: cell(row)? })
}

fn function_key(number: u16) -> Option<KeyCode> {
    u8::try_from(number).ok().map(KeyCode::F)
}

fn character_key(number: u16) -> Option<KeyCode> {
    match number {
        9 => Some(KeyCode::Tab),
        13 => Some(KeyCode::Enter),
        27 => Some(KeyCode::Esc),
        8 | 127 => Some(KeyCode::Backspace),
        // kitty uses the private use area for non-character keys.
        0xe000..=0xf8ff => None,
        _ => char::from_u32(number.into()).filter(|c| !c.is_control()).map(KeyCode::Char),
    }
}

/// Decodes the modifier parameter, if it is valid. It is 1 plus the held keys: Shift 1, Alt 2 and Ctrl 4.
fn modifiers(held: u16) -> Option<KeyModifiers> {
    let bits = u8::try_from(held.max(1) - 1).ok()?;
    // The bits match crossterm's, except that Alt and Ctrl are swapped.
    let alt_and_ctrl = (bits & 0b010) << 1 | (bits & 0b100) >> 1;
    Some(KeyModifiers::from_bits_truncate((bits & !0b110) | alt_and_ctrl))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, prop, prop_oneof, proptest};

    use super::*;

    fn keys(bytes: &[u8]) -> Vec<KeyEvent> {
        let key = |events| if let InputEvent::Key(key) = events { Some(key) } else { None };
        decode_input(bytes).into_iter().filter_map(key).collect()
    }

    fn codes(bytes: &[u8]) -> Vec<KeyCode> {
        keys(bytes).into_iter().map(|key| key.code).collect()
    }

    #[test]
    fn keys_are_what_terminals_send_for_them() {
        use KeyCode::{
            BackTab, Backspace, Char, Down, End, Enter, Esc, F, Home, Left, PageDown, PageUp, Right, Tab, Up,
        };
        let table: [(&[u8], &[KeyCode]); 21] = [
            ("qй\u{1f600}".as_bytes(), &[Char('q'), Char('й'), Char('\u{1f600}')]),
            (b"\r\t\x7f\x08", &[Enter, Tab, Backspace, Backspace]),
            (b"\x1b[A\x1b[B\x1b[C\x1b[D\x1b[H\x1b[F", &[Up, Down, Right, Left, Home, End]),
            (b"\x1bOA\x1bOB\x1bOC\x1bOD\x1bOH\x1bOF", &[Up, Down, Right, Left, Home, End]),
            (b"\x1b[1~\x1b[7~\x1b[4~\x1b[8~\x1b[5~\x1b[6~", &[Home, Home, End, End, PageUp, PageDown]),
            (b"\x1bOP\x1bOQ\x1bOR\x1bOS", &[F(1), F(2), F(3), F(4)]),
            (b"\x1b[11~\x1b[15~\x1b[17~\x1b[21~\x1b[23~\x1b[24~", &[F(1), F(5), F(6), F(10), F(11), F(12)]),
            (b"\x1b[[A\x1b[[E", &[F(1), F(5)]),
            (b"\x1b[Z\x1b[1;2Z", &[BackTab, BackTab]),
            (b"\x1b[1;5C\x1b[3;5~", &[Right, KeyCode::Delete]),
            (b"\x1b[113u\x1b[27;5;99~\x1b[27u\x1b[57441u", &[Char('q'), Char('c'), Esc]),
            (b"\x1b[113;1:3u", &[]),
            (b"\x1b", &[Esc]),
            (b"\x1b\x1b", &[Esc, Esc]),
            (b"\x1b\x1b[C", &[Esc, Right]),
            ("\u{1b}q\u{1b}йx".as_bytes(), &[Char('x')]),
            (b"\x03\x1a", &[Char('c'), Char('z')]),
            (b"\x1b[\x03", &[Char('c')]),
            (b"\x1b]0;\x03", &[Char('c')]),
            (b"\x1b]0;\x1b\x03", &[Char('c')]),
            (b"\x1b\xc3q", &[Char('q')]),
        ];
        for (bytes, expected) in table {
            assert_eq!(codes(bytes), expected, "{:?}", String::from_utf8_lossy(bytes));
        }
        assert_eq!(keys(b"\x1b[1;5C")[0].modifiers, KeyModifiers::CONTROL);
        assert_eq!(keys(b"F")[0].modifiers, KeyModifiers::SHIFT);
    }

    #[test]
    fn other_sequences_produce_no_keys() {
        let events: [&[u8]; 27] = [
            // A mouse report with coordinates that do not exist, in its three forms; the cursor's place.
            b"\x1b[<0;0;0M",
            b"\x1b[M   ",
            b"\x1b[Mqqq",
            b"\x1b[32;0;0M",
            b"\x1b[<65;0;5M",
            b"\x1b[0;0R",
            b"\x1b[24;80R",
            // Late replies to what another program asked.
            b"\x1b]11;rgb:ffff/ffff/ffff\x07",
            b"\x1b]11;rgb:ffff/ffff/ffff\x1b\\",
            b"\x1b]52;c;cTtxO3E=\x9c",
            b"\x1bP>|XTerm(q;q)\x1b\\",
            b"\x1b_Gi=31;q;OK\x1b\\",
            b"\x1b^q;q\x1b\\",
            b"\x1bXq;q\x1b\\",
            b"\x9d11;q;q\x9c",
            "\u{9d}11;q;q\u{9c}".as_bytes(),
            b"\x1b[?62;22c",
            b"\x1b[?1u",
            b"\x1b[>41;390;0c",
            b"\x1b[8;24;80t",
            // Malformed.
            b"\x1b[;;;;m",
            b"\x1b[<q",
            b"\x1b[99999999999999999999A",
            b"\x1b[1;999C",
            b"\x1b[1;2;3;4;5;6;7u",
            b"\x80\xbf\xc0\xff\xfe\xed\xa0\x80",
            b"\x1b[200~q\x1b[C\x03\x1b\x1b[201~",
        ];
        for bytes in events {
            assert_eq!(codes(bytes), [], "{:?}", String::from_utf8_lossy(bytes));
            let after = [bytes, b"w"].concat();
            assert_eq!(codes(&after), [KeyCode::Char('w')], "{:?}", String::from_utf8_lossy(bytes));
        }
        let long = [b"\x1b[".as_slice(), &[b'1'; 5_000], b"~w"].concat();
        assert_eq!(codes(&long), [KeyCode::Char('w')]);
    }

    #[test]
    fn only_a_left_press_on_a_real_cell_is_a_click() {
        let mut decoder = Decoder::default();
        let bytes = b"\x1b[<0;12;1M\x1b[<0;12;1m\x1b[<2;3;4M\x1b[<64;3;4M\x1b[<0;0;0M\x1b[<0;99999;1M";
        let events: Vec<_> = bytes.iter().filter_map(|byte| decoder.byte(*byte)).collect();
        assert_eq!(events, [InputEvent::Click { column: 11, row: 0 }]);
    }

    #[test]
    fn the_background_is_light_or_not() {
        let events = |bytes: &str| {
            let mut decoder = Decoder::default();
            bytes.bytes().filter_map(|byte| decoder.byte(byte)).collect::<Vec<_>>()
        };
        let light = ["ffff/ffff/ffff\x07", "fdfd/f6f6/e3e3\x1b\\", "ff/ff/ff\u{9c}", "f/f/f\x07", "0000/ffff/ffff\x07"];
        let dark = [
            "0000/0000/0000\x07",
            "1c1c/1c1c/1c1c\x1b\\",
            "0000/0000/ffff\x07",
            "ffff/0000/0000\x07",
            "\x07",
            "x/\x07",
        ];
        for (colours, right) in [(&light[..], &[InputEvent::Light][..]), (&dark, &[])] {
            for colour in colours {
                assert_eq!(events(&format!("\x1b]11;rgb:{colour}")), right, "{colour:?}");
            }
        }
        // Another question's answer, and a string of another kind after one that was cut short.
        for other in
            ["\x1b]10;rgb:ffff/ffff/ffff\x07", "\x1b]11;rgb:ffff/ffff/ffff\x1b]0;\x07", "\x1bP11;rgb:f/f/f\x07"]
        {
            assert_eq!(events(other), [], "{other:?}");
        }
    }

    #[test]
    fn pasted_text_is_given_once_and_whole() {
        let pasted = |text: &str| {
            let mut decoder = Decoder::default();
            let bytes = format!("\x1b[200~{text}\x1b[201~").into_bytes().into_iter();
            bytes.filter_map(|byte| decoder.byte(byte)).collect::<Vec<_>>()
        };
        for text in ["", "45s", "q\x1b[C\n\x1b[201", "é\u{1f600}"] {
            assert_eq!(pasted(text), [InputEvent::Pasted(text.to_owned())]);
        }
        for length in [PASTE_MAX - 3, 5_000] {
            assert_eq!(pasted(&"x".repeat(length)), [InputEvent::Pasted("x".repeat(length.min(PASTE_MAX)))]);
        }
    }

    #[test]
    fn incomplete_sequences_time_out() {
        for head in ["\x1b]11;", "\x1bP", "\x1b[", "\x1b[1;", "\x1bO", "\x1b[M", "\x1b[[", "\x1b[200~", "\u{1b}\u{1b}["]
        {
            let mut decoder = Decoder::default();
            for byte in head.bytes() {
                let _ = decoder.byte(byte);
            }
            assert_eq!(decoder.timeout(), Some(REST_WAIT), "{head:?}");
            assert_eq!(decoder.time_out(), None, "{head:?}");
            assert_eq!(decoder.timeout(), None);
            assert_eq!(decoder.byte(b'q'), Some(typed('q')), "{head:?}");
        }
    }

    proptest! {
        #[test]
        fn after_any_bytes_a_key_is_a_key(
            bytes in prop::collection::vec(prop_oneof![prop::sample::select(b"\x1b[]OPM<;:~201\x07".to_vec()), any::<u8>()], 0..60),
        ) {
            let mut decoder = Decoder::default();
            for byte in bytes.iter().chain(PASTE[1]) {
                let _ = decoder.byte(*byte);
            }
            let _ = decoder.time_out();
            assert_eq!(decoder.byte(b'w'), Some(typed('w')));
        }
    }
}
