//! What a terminal sends: keys, for the most part.
//!
//! A terminal sends more than keys: late replies to what another program asked, reports of the mouse, pasted text. All
//! of that is swallowed whole, however it is split over reads. What is malformed is nothing: no byte can end the
//! program, and none that stands inside a sequence counts as a key.
//!
//! The shapes are those of ECMA-48, the keys those of xterm and of the Linux console.

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

/// How long an escape may be the head of a sequence, before it is the key.
const ESCAPE_WAIT: Duration = Duration::from_millis(50);

/// How long the rest of anything longer may take: a reply over a slow line, and not the next thing that is typed.
const REST_WAIT: Duration = Duration::from_secs(1);

/// The longest report that is read; a longer one is swallowed.
const CSI_MAX: usize = 64;

/// How much is kept of a string, in bytes: more than a colour takes.
const STRING_MAX: usize = 32;

const ESC: u8 = 0x1b;

/// What stands around pasted text.
const PASTE: [&[u8]; 2] = [b"\x1b[200~", b"\x1b[201~"];

/// The most bytes that are kept of a pasted text; nothing that is typed here may be as long.
const PASTE_MAX: usize = 1024;

/// What a terminal sends and is not swallowed.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Told {
    Key(KeyEvent),
    Pasted(String),
    /// It can show ASCII alone.
    Ascii,
    /// Its background is light.
    Light,
}

#[derive(Debug, Default)]
pub(super) struct Decoder {
    /// What has come of a sequence that goes on.
    head: Vec<u8>,
    /// The beginning of the string that goes on, or went on last.
    string: Vec<u8>,
    /// Whether the terminal has said where the cursor is.
    is_placed: bool,
}

impl Decoder {
    /// What this byte completes, if it does.
    #[expect(clippy::match_same_arms, reason = "each sequence is told by itself")]
    pub(super) fn byte(&mut self, byte: u8) -> Option<Told> {
        let mut head = std::mem::take(&mut self.head);
        match (&*head, byte) {
            _ if head.starts_with(PASTE[0]) => return self.paste(head, byte),
            // A string goes on to BEL, or to ST in one byte or two.
            ([ESC, b']' | b'P' | b'_' | b'^' | b'X', ..], 0x07 | 0x9c) | ([ESC, _, ESC], b'\\') => {
                return (head[1] == b']' && is_light(&self.string)).then_some(Told::Light);
            }
            ([ESC, _, ESC], ESC) | ([ESC, b']' | b'P' | b'_' | b'^' | b'X'], 0x08..=0x0d | b' '..) => {
                self.string.extend((self.string.len() < STRING_MAX).then_some(byte));
                self.head = head;
                return None;
            }
            ([ESC, b']' | b'P' | b'_' | b'^' | b'X'], ESC) => {}
            // Any other escape cuts it short.
            ([ESC, _, ESC], _) => return self.begin_with_escape(byte),
            // No sequence holds any other control character: it is cut short, and a Ctrl-C counts.
            (_, ..b' ') if byte != ESC => return control(byte),
            // Twice: the first was the key.
            ([ESC], ESC) => {
                self.head = head;
                return Some(plain(KeyCode::Esc));
            }
            (_, ESC) => head.clear(),
            ([], 0x7f) => return Some(plain(KeyCode::Backspace)),
            ([], ..0x80) => return Some(typed(char::from(byte))),
            // The heads of sequences in one byte each.
            ([], 0x80..0xa0) => return self.begin_with_escape(byte - 0x40),
            // A character of several bytes. Where it is cut short, this byte begins anew.
            ([] | [ESC], 0xc2..0xf5) => {}
            ([0xc2..0xf5, ..] | [ESC, 0xc2..0xf5, ..], 0x80..0xc0) => return self.character(head, byte),
            ([0xc2..0xf5, ..] | [ESC, 0xc2..0xf5, ..], _) => return self.byte(byte),
            ([ESC], b'[' | b'O' | b']' | b'P' | b'_' | b'^' | b'X') => self.string.clear(),
            ([ESC, b'O'], _) => return final_key(byte).map(plain),
            // The Linux console begins its function keys so; and a mouse report of the old form has three bytes more.
            ([ESC, b'['], b'[' | b'M') | ([ESC, b'[', b'M'] | [ESC, b'[', b'M', _], _) => {}
            ([ESC, b'[', b'['], b'A'..=b'E') => return Some(plain(KeyCode::F(byte - b'A' + 1))),
            ([ESC, b'[', b'M' | b'[', ..], _) => return None,
            // Numbers and a last byte. Once too long it stays so, whatever comes.
            ([ESC, b'[', numbers @ ..], b' '..=b'?') => head.truncate(2 + numbers.len().min(CSI_MAX)),
            ([ESC, b'[', b'2', b'0', b'0'], b'~') => {}
            // The cursor's place, which is told with the letter of F3, and asked for once: after one sign, in column 3 where
            // that took two.
            ([ESC, b'[', place @ ..], b'R') => {
                let is_answer = !std::mem::replace(&mut self.is_placed, true);
                return (is_answer && place.ends_with(b";3")).then_some(Told::Ascii);
            }
            ([ESC, b'[', numbers @ ..], b'@'..=b'~') if numbers.len() <= CSI_MAX => return csi_key(numbers, byte),
            ([ESC, b'[', ..], 0x80..) => return self.byte(byte),
            _ => return None,
        }
        head.push(byte);
        self.head = head;
        None
    }

    /// How long the rest of what has begun may take to come; none where nothing has begun.
    pub(super) fn timeout(&self) -> Option<Duration> {
        match *self.head {
            [] => None,
            [ESC] => Some(ESCAPE_WAIT),
            _ => Some(REST_WAIT),
        }
    }

    /// The rest does not come. An escape alone is the key; all else is nothing.
    pub(super) fn time_out(&mut self) -> Option<Told> {
        (std::mem::take(&mut self.head) == [ESC]).then(|| plain(KeyCode::Esc))
    }

    fn begin_with_escape(&mut self, byte: u8) -> Option<Told> {
        self.head = vec![ESC];
        self.byte(byte)
    }

    /// One byte more of a character beyond ASCII. With Alt it means nothing here.
    fn character(&mut self, mut head: Vec<u8>, byte: u8) -> Option<Told> {
        head.push(byte);
        let (has_alt, bytes) = head.strip_prefix(&[ESC]).map_or((false, &*head), |bytes| (true, bytes));
        match str::from_utf8(bytes).map(|text| text.chars().next()) {
            Ok(Some(head @ '\u{80}'..'\u{a0}')) if !has_alt => self.begin_with_escape(u8::try_from(head).ok()? - 0x40),
            Ok(c) => c.filter(|_| !has_alt).map(typed),
            Err(error) => {
                if error.error_len().is_none() {
                    self.head = head;
                }
                None
            }
        }
    }

    fn paste(&mut self, mut head: Vec<u8>, byte: u8) -> Option<Told> {
        let [start, end] = PASTE;
        head.push(byte);
        if let Some(text) = head[start.len()..].strip_suffix(end) {
            return Some(Told::Pasted(String::from_utf8_lossy(text).into_owned()));
        }
        // Of a long text the beginning is kept, and what may be the head of its end.
        if head.len() >= start.len() + PASTE_MAX + end.len() {
            head.remove(start.len() + PASTE_MAX);
        }
        self.head = head;
        None
    }
}

/// Whether a string says that the background is light, in the form of X11: `11;rgb:` and red, green and blue, each in one to four
/// hexadecimal digits, of which the first tells enough. Weighted as bright as the eye sees them (Rec. 601).
fn is_light(string: &[u8]) -> bool {
    let parts = string.strip_prefix(b"11;rgb:").into_iter().flat_map(|colour| colour.split(|byte| *byte == b'/'));
    let weighted = parts.zip([3, 6, 1]).filter_map(|(part, weight)| {
        let first = char::from(*part.first()?);
        Some(first.to_digit(16)? * weight)
    });
    weighted.sum::<u32>() > 75
}

const fn key(code: KeyCode, modifiers: KeyModifiers) -> Told {
    Told::Key(KeyEvent::new(code, modifiers))
}

const fn plain(code: KeyCode) -> Told {
    key(code, KeyModifiers::NONE)
}

fn typed(c: char) -> Told {
    key(KeyCode::Char(c), if c.is_uppercase() { KeyModifiers::SHIFT } else { KeyModifiers::NONE })
}

/// A control character: Enter, Tab, Backspace, or a letter with Ctrl.
fn control(byte: u8) -> Option<Told> {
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

/// The key that a whole report tells of; most tell of none.
fn csi_key(bytes: &[u8], last: u8) -> Option<Told> {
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
    let code = match (last, first, third) {
        // It was released.
        _ if kind == 3 => None,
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
        // What xterm and kitty send where they were told to name every key by its character.
        (b'~', 27, character) | (b'u', character, 0) => character_key(character),
        _ => None,
    }?;
    Some(key(code, modifiers))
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
        // Where kitty numbers keys that are no characters.
        0xe000..=0xf8ff => None,
        _ => char::from_u32(number.into()).filter(|c| !c.is_control()).map(KeyCode::Char),
    }
}

/// What is held down; none where the number stands for nothing.
fn modifiers(held: u16) -> Option<KeyModifiers> {
    let bits = u8::try_from(held.max(1) - 1).ok()?;
    // As crossterm numbers them, but for Alt and Ctrl, which change places.
    let alt_and_ctrl = (bits & 0b010) << 1 | (bits & 0b100) >> 1;
    Some(KeyModifiers::from_bits_truncate((bits & !0b110) | alt_and_ctrl))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, prop, prop_oneof, proptest};

    use super::*;

    fn keys(bytes: &[u8]) -> Vec<KeyEvent> {
        let mut decoder = Decoder::default();
        let told: Vec<_> = bytes.iter().filter_map(|byte| decoder.byte(*byte)).collect();
        let key = |told| if let Told::Key(key) = told { Some(key) } else { None };
        told.into_iter().chain(decoder.time_out()).filter_map(key).collect()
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
    fn what_is_no_key_is_swallowed_whole() {
        let told: [&[u8]; 27] = [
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
        for bytes in told {
            assert_eq!(codes(bytes), [], "{:?}", String::from_utf8_lossy(bytes));
            let after = [bytes, b"w"].concat();
            assert_eq!(codes(&after), [KeyCode::Char('w')], "{:?}", String::from_utf8_lossy(bytes));
        }
        let long = [b"\x1b[".as_slice(), &[b'1'; 5_000], b"~w"].concat();
        assert_eq!(codes(&long), [KeyCode::Char('w')]);
    }

    #[test]
    fn the_background_is_light_or_not() {
        let told = |bytes: &str| {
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
        for (colours, right) in [(&light[..], &[Told::Light][..]), (&dark, &[])] {
            for colour in colours {
                assert_eq!(told(&format!("\x1b]11;rgb:{colour}")), right, "{colour:?}");
            }
        }
        // Another question's answer, and a string of another kind after one that was cut short.
        for other in
            ["\x1b]10;rgb:ffff/ffff/ffff\x07", "\x1b]11;rgb:ffff/ffff/ffff\x1b]0;\x07", "\x1bP11;rgb:f/f/f\x07"]
        {
            assert_eq!(told(other), [], "{other:?}");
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
            assert_eq!(pasted(text), [Told::Pasted(text.to_owned())]);
        }
        for length in [PASTE_MAX - 3, 5_000] {
            assert_eq!(pasted(&"x".repeat(length)), [Told::Pasted("x".repeat(length.min(PASTE_MAX)))]);
        }
    }

    #[test]
    fn what_never_ends_is_given_up() {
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
