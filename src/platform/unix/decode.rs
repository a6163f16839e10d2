//! Decodes terminal input: ECMA-48 sequences, with the keys of xterm, rxvt and the Linux console.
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
//! | C1 control | A byte from 0x80 to 0x9f, which is short for ESC and that byte minus 0x40. 0x9b is `ESC [` |
//!
//! The decoder is a state machine. For Page Up, `ESC` leads from `Idle` to `Escape`, `[` leads to `Csi`, `5` is stored
//! as a parameter, and `~` gives the event and leads back to `Idle`.

mod keys;

use std::ops::Range;
use std::time::Duration;

use crossterm::event::KeyCode;

use self::keys::{control_key, csi_key, escape_o_key, typed, unmodified_key};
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

const BEL: u8 = 0x07;
const ESC: u8 = 0x1b;
const DEL: u8 = 0x7f;
/// The string terminator as a C1 control.
const ST: u8 = 0x9c;

/// The ASCII control characters, such as Ctrl-C, are the bytes below this.
const FIRST_PRINTABLE: u8 = b' ';
const C1_FIRST: u8 = 0x80;
const C1_LAST: u8 = 0x9f;

// A multi-byte UTF-8 character is one lead byte, followed by continuation bytes.
const UTF8_LEAD_FIRST: u8 = 0xc2;
const UTF8_LEAD_LAST: u8 = 0xf4;
const UTF8_CONTINUATION: Range<u8> = 0x80..0xc0;

/// Pasted text starts with `ESC [ 200 ~`, and ends with this.
const PASTE_END: &[u8] = b"\x1b[201~";

/// Bytes kept of pasted text: more than any input field accepts.
const PASTE_MAX: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct Decoder {
    state: State,
    /// Tracks the terminal's replies to our queries, and which one is due next.
    replies: Replies,
}

/// The incomplete sequence that has been read so far.
#[derive(Debug, Default)]
enum State {
    #[default]
    Idle,
    /// After `ESC`.
    Escape,
    /// After `ESC O`. The next byte names a key.
    EscapeO,
    /// After `ESC [`.
    Csi { parameters: Vec<u8> },
    /// After `ESC [ [`. The Linux console then sends `A` to `E` for F1 to F5.
    LinuxFunctionKey,
    /// After `ESC [ M`, a mouse report in the old X10 format, which is skipped.
    X10Mouse { bytes_left: u8 },
    /// Inside a multi-byte character. Alt is sent as an ESC before the character.
    Utf8 { bytes: Vec<u8>, has_alt: bool },
    /// Inside a control string.
    String(ControlString),
    /// After an ESC inside a control string, which may be the first half of ST.
    StringEscape(ControlString),
    /// Inside pasted text.
    Paste { text: Vec<u8> },
}

#[derive(Debug)]
struct ControlString {
    /// The byte after the opening ESC.
    kind: u8,
    text: Vec<u8>,
}

impl ControlString {
    fn push(&mut self, byte: u8) {
        if self.text.len() < STRING_MAX {
            self.text.push(byte);
        }
    }
}

impl Decoder {
    /// Consumes a byte and returns the event that it completes, if any.
    pub(super) fn feed(&mut self, byte: u8) -> Option<InputEvent> {
        // Taking the state leaves `Idle`, so the sequence ends unless its handler sets the next state.
        match (std::mem::take(&mut self.state), byte) {
            (State::Escape, _) => self.after_escape(byte),
            (State::Utf8 { bytes, has_alt }, _) => self.continue_character(bytes, has_alt, byte),
            (State::String(string), _) => self.continue_string(string, byte),
            (State::StringEscape(string), _) => self.after_escape_in_string(string, byte),
            (State::Paste { text }, _) => self.continue_paste(text, byte),
            (State::Idle, _) => self.start(byte),

            // In the states below, a control character aborts the sequence, so that Ctrl-C still works.
            (_, control @ ..FIRST_PRINTABLE) => self.start(control),
            (State::Csi { parameters }, _) => self.continue_csi(parameters, byte),
            (State::EscapeO, _) => escape_o_key(byte),
            (State::LinuxFunctionKey, b'A'..=b'E') => Some(unmodified_key(KeyCode::F(byte - b'A' + 1))),
            (State::LinuxFunctionKey | State::X10Mouse { bytes_left: 1 }, _) => None,
            (State::X10Mouse { bytes_left }, _) => self.wait_in(State::X10Mouse { bytes_left: bytes_left - 1 }),
        }
    }

    /// How long to wait for the rest of the current sequence, if there is one. After that, call [`Self::time_out`].
    pub(super) fn time_limit(&self) -> Option<Duration> {
        match self.state {
            State::Idle => None,
            State::Escape => Some(ESCAPE_WAIT),
            _ => Some(REST_WAIT),
        }
    }

    /// Discards an incomplete sequence. A lone ESC is the Escape key.
    pub(super) fn time_out(&mut self) -> Option<InputEvent> {
        match std::mem::take(&mut self.state) {
            State::Escape => Some(unmodified_key(KeyCode::Esc)),
            _ => None,
        }
    }

    /// Moves to `state`. The sequence needs more bytes, so there is no event yet.
    fn wait_in(&mut self, state: State) -> Option<InputEvent> {
        self.state = state;
        None
    }

    /// Consumes a byte that is not part of an earlier sequence.
    fn start(&mut self, byte: u8) -> Option<InputEvent> {
        match byte {
            ESC => self.wait_in(State::Escape),
            ..FIRST_PRINTABLE => control_key(byte),
            b' '..=b'~' => Some(typed(char::from(byte))),
            DEL => Some(unmodified_key(KeyCode::Backspace)),
            C1_FIRST..=C1_LAST => self.after_escape(byte - 0x40),
            UTF8_LEAD_FIRST..=UTF8_LEAD_LAST => self.wait_in(State::Utf8 { bytes: vec![byte], has_alt: false }),
            _ => None,
        }
    }

    /// Consumes the byte after ESC, which tells the kind of sequence.
    fn after_escape(&mut self, byte: u8) -> Option<InputEvent> {
        match byte {
            b'[' => self.wait_in(State::Csi { parameters: Vec::new() }),
            b'O' => self.wait_in(State::EscapeO),
            b']' | b'P' | b'_' | b'^' | b'X' => {
                self.wait_in(State::String(ControlString { kind: byte, text: Vec::new() }))
            }
            // Alt with the first byte of a multi-byte UTF-8 character.
            UTF8_LEAD_FIRST..=UTF8_LEAD_LAST => self.wait_in(State::Utf8 { bytes: vec![byte], has_alt: true }),
            // Two ESCs in a row: the first was the Escape key, and the second may start a sequence.
            ESC => {
                self.state = State::Escape;
                Some(unmodified_key(KeyCode::Esc))
            }
            ..FIRST_PRINTABLE => control_key(byte),
            // Anything else is ignored, such as Alt with an ASCII key.
            _ => None,
        }
    }

    fn continue_csi(&mut self, mut parameters: Vec<u8>, byte: u8) -> Option<InputEvent> {
        match (parameters.as_slice(), byte) {
            // rxvt ends a key with `$` if Shift is held. In a reply, such as `ESC [ 4 ; 2 $ y`, a final byte follows it.
            (number @ ([b'0'..=b'9'] | [b'0'..=b'9', b'0'..=b'9']), b'$') => csi_key(number, byte),
            // A parameter byte, such as a digit or `;`.
            (_, b' '..=b'?') => {
                // Keep at most `CSI_MAX + 1` bytes. The extra byte makes the length check below reject the sequence.
                parameters.truncate(CSI_MAX);
                parameters.push(byte);
                self.wait_in(State::Csi { parameters })
            }
            (b"", b'[') => self.wait_in(State::LinuxFunctionKey),
            (b"", b'M') => self.wait_in(State::X10Mouse { bytes_left: 3 }),
            (b"200", b'~') => self.wait_in(State::Paste { text: Vec::new() }),
            // `ESC [ 1 ; 2 R` can mean Shift-F3, or that the cursor is in row 1, column 2. It is read as the latter.
            (position, b'R') => self.replies.read_position(position),
            ([b'<', numbers @ ..], b'M') => click(numbers),
            // Any other final byte.
            (numbers, b'@'..=b'~') if numbers.len() <= CSI_MAX => csi_key(numbers, byte),
            // A byte outside ASCII cannot belong to the sequence.
            (_, 0x80..) => self.start(byte),
            _ => None,
        }
    }

    /// Consumes the next byte of a UTF-8 character. Characters typed with Alt are ignored.
    fn continue_character(&mut self, mut bytes: Vec<u8>, has_alt: bool, byte: u8) -> Option<InputEvent> {
        // If the character was cut short, decoding restarts at this byte.
        if !UTF8_CONTINUATION.contains(&byte) {
            return self.start(byte);
        }

        bytes.push(byte);
        let character = match str::from_utf8(&bytes) {
            Ok(text) => text.chars().next()?,
            // An error without a length means that the character is valid so far, but incomplete.
            Err(error) if error.error_len().is_none() => return self.wait_in(State::Utf8 { bytes, has_alt }),
            Err(_) => return None,
        };
        if has_alt {
            return None;
        }
        // A C1 control may also arrive encoded as UTF-8.
        match u8::try_from(character) {
            Ok(c1_control @ C1_FIRST..=C1_LAST) => self.start(c1_control),
            _ => Some(typed(character)),
        }
    }

    fn continue_string(&mut self, mut string: ControlString, byte: u8) -> Option<InputEvent> {
        match byte {
            BEL | ST => self.finish_string(&string),
            ESC => self.wait_in(State::StringEscape(string)),
            // The text may contain backspaces, tabs and line breaks. Any other control character aborts it.
            0x08..=0x0d | FIRST_PRINTABLE.. => {
                string.push(byte);
                self.wait_in(State::String(string))
            }
            _ => control_key(byte),
        }
    }

    fn after_escape_in_string(&mut self, mut string: ControlString, byte: u8) -> Option<InputEvent> {
        match byte {
            b'\\' | BEL | ST => self.finish_string(&string),
            ESC => {
                string.push(ESC);
                self.wait_in(State::StringEscape(string))
            }
            // An ESC that is not part of ST abandons the control string, and starts a new sequence.
            _ => self.after_escape(byte),
        }
    }

    /// Reads the reply in a complete control string: the background colour or the terminal's name.
    fn finish_string(&mut self, string: &ControlString) -> Option<InputEvent> {
        match string.kind {
            b']' => background_event(&string.text),
            b'P' => {
                self.replies.read_name(&string.text);
                None
            }
            _ => None,
        }
    }

    fn continue_paste(&mut self, mut text: Vec<u8>, byte: u8) -> Option<InputEvent> {
        text.push(byte);
        if let Some(pasted) = text.strip_suffix(PASTE_END) {
            return Some(InputEvent::Pasted(String::from_utf8_lossy(pasted).into_owned()));
        }
        // Keep the start of a long paste, and enough of its tail to recognise the end delimiter.
        if text.len() >= PASTE_MAX + PASTE_END.len() {
            text.remove(PASTE_MAX);
        }
        self.wait_in(State::Paste { text })
    }
}

/// The events in input that arrives at once, and is followed by a pause.
pub fn decode_input(bytes: &[u8]) -> Vec<InputEvent> {
    let mut decoder = Decoder::default();
    let mut events: Vec<InputEvent> = bytes.iter().filter_map(|byte| decoder.feed(*byte)).collect();
    events.extend(decoder.time_out());
    events
}

/// Decodes the mouse press in `ESC [ < … M`: `button;column;row` counted from 1. Only the left button (0) is a click.
fn click(numbers: &[u8]) -> Option<InputEvent> {
    let (column, row) = str::from_utf8(numbers).ok()?.strip_prefix("0;")?.split_once(';')?;
    let cell = |number: &str| number.parse::<u16>().ok()?.checked_sub(1);
    Some(InputEvent::Click { column: cell(column)?, row: cell(row)? })
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyEvent, KeyModifiers};
    use proptest::prelude::{any, prop, prop_oneof, proptest};

    use super::*;

    fn keys(bytes: &[u8]) -> Vec<KeyEvent> {
        let key = |event| if let InputEvent::Key(key) = event { Some(key) } else { None };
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
            // The extended keys of kitty and xterm, and then a key release. 57441 is Shift alone, which gives no key.
            (b"\x1b[113u\x1b[27;5;99~\x1b[27u\x1b[57441u", &[Char('q'), Char('c'), Esc]),
            (b"\x1b[113;1:3u", &[]),
            // Escape and Alt
            (b"\x1b", &[Esc]),
            (b"\x1b\x1b", &[Esc, Esc]),
            (b"\x1b\x1b[C", &[Esc, Right]),
            ("\u{1b}q\u{1b}йx".as_bytes(), &[Char('x')]),
            // Control keys, also inside an unfinished sequence
            (b"\x03\x1a", &[Char('c'), Char('z')]),
            (b"\x1b[\x03", &[Char('c')]),
            (b"\x1b]0;\x03", &[Char('c')]),
            (b"\x1b]0;\x1b\x03", &[Char('c')]),
            // A key after incomplete UTF-8
            (b"\x1b\xc3q", &[Char('q')]),
        ];
        for (bytes, expected) in table {
            assert_eq!(codes(bytes), expected, "{:?}", String::from_utf8_lossy(bytes));
        }
        assert_eq!(keys(b"\x1b[1;5C")[0].modifiers, KeyModifiers::CONTROL);
        assert_eq!(keys(b"F")[0].modifiers, KeyModifiers::SHIFT);
    }

    #[test]
    fn rxvts_modified_keys_equal_xterms_and_leave_the_next_key() {
        for (rxvt, xterm) in [
            ("[3$", "[3;2~"),
            ("[7$", "[1;2H"),
            ("[23$", "[23;2~"),
            ("[6^", "[6;5~"),
            ("[8@", "[1;6F"),
            ("[c", "[1;2C"),
            ("Od", "[1;5D"),
        ] {
            let decoded = keys(format!("\x1b{rxvt}q").as_bytes());

            assert_eq!(decoded.len(), 2, "{rxvt}");
            assert_eq!(decoded, keys(format!("\x1b{xterm}q").as_bytes()), "{rxvt}");
        }
    }

    #[test]
    fn the_opacity_of_a_background_is_ignored() {
        assert_eq!(decode_input(b"\x1b]11;rgba:ffff/ffff/ffff/1111\x07"), [InputEvent::LightBackground]);
        assert_eq!(decode_input(b"\x1b]11;rgba:0000/0000/0000/eeee\x07"), []);
    }

    #[test]
    fn other_sequences_produce_no_keys() {
        let sequences: [&[u8]; 30] = [
            // Mouse reports in the formats SGR (`ESC [ <`), X10 (`ESC [ M`) and urxvt (only numbers). Most name
            // column 0, which does not exist.
            b"\x1b[<0;0;0M",
            b"\x1b[M   ",
            b"\x1b[Mqqq",
            b"\x1b[32;0;0M",
            b"\x1b[<65;0;5M",
            // Reports of the cursor's position.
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
            b"\x1b[?2026;2$y",
            b"\x1b[4;2$y",
            // rxvt's Shift with a key that has no meaning here.
            b"\x1b[29$",
            // Malformed.
            b"\x1b[;;;;m",
            b"\x1b[<q",
            b"\x1b[99999999999999999999A",
            b"\x1b[1;999C",
            b"\x1b[1;2;3;4;5;6;7u",
            b"\x80\xbf\xc0\xff\xfe\xed\xa0\x80",
            // A valid paste, whose content must not count as keys
            b"\x1b[200~q\x1b[C\x03\x1b\x1b[201~",
        ];
        for bytes in sequences {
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
        let events: Vec<_> = bytes.iter().filter_map(|byte| decoder.feed(*byte)).collect();
        assert_eq!(events, [InputEvent::Click { column: 11, row: 0 }]);
    }

    #[test]
    fn only_a_light_background_gives_an_event() {
        let events = |bytes: &str| {
            let mut decoder = Decoder::default();
            bytes.bytes().filter_map(|byte| decoder.feed(byte)).collect::<Vec<_>>()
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
        for (colours, expected) in [(&light[..], &[InputEvent::LightBackground][..]), (&dark, &[])] {
            for colour in colours {
                assert_eq!(events(&format!("\x1b]11;rgb:{colour}")), expected, "{colour:?}");
            }
        }
        // The reply to another query, and a string of another kind after one that was cut short.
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
            bytes.filter_map(|byte| decoder.feed(byte)).collect::<Vec<_>>()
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
                let _ = decoder.feed(byte);
            }
            assert_eq!(decoder.time_limit(), Some(REST_WAIT), "{head:?}");
            assert_eq!(decoder.time_out(), None, "{head:?}");
            assert_eq!(decoder.time_limit(), None);
            assert_eq!(decoder.feed(b'q'), Some(typed('q')), "{head:?}");
        }
    }

    proptest! {
        #[test]
        fn the_decoder_recovers_after_any_bytes(
            bytes in prop::collection::vec(prop_oneof![prop::sample::select(b"\x1b[]OPM<;:~201\x07".to_vec()), any::<u8>()], 0..60),
        ) {
            let mut decoder = Decoder::default();
            for byte in bytes.iter().chain(PASTE_END) {
                let _ = decoder.feed(*byte);
            }
            let _ = decoder.time_out();
            assert_eq!(decoder.feed(b'w'), Some(typed('w')));
        }
    }
}
