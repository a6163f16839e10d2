//! The key that a character or a complete escape sequence from the terminal stands for.
//!
//! For example, the [CSI sequence](super) `ESC [ 1;5 C` is Ctrl+Right: the final byte `C` names the key, and the second
//! parameter, 5, means that Ctrl is held.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use crate::input::InputEvent;

const fn key(code: KeyCode, modifiers: KeyModifiers) -> InputEvent {
    InputEvent::Key(KeyEvent::new(code, modifiers))
}

pub(super) const fn unmodified_key(code: KeyCode) -> InputEvent {
    key(code, KeyModifiers::NONE)
}

pub(super) fn typed(c: char) -> InputEvent {
    key(KeyCode::Char(c), if c.is_uppercase() { KeyModifiers::SHIFT } else { KeyModifiers::NONE })
}

/// A control character: Enter, Tab, Backspace, or a letter with Ctrl.
pub(super) fn control_key(byte: u8) -> Option<InputEvent> {
    match byte {
        b'\r' => Some(unmodified_key(KeyCode::Enter)),
        b'\t' => Some(unmodified_key(KeyCode::Tab)),
        0x08 => Some(unmodified_key(KeyCode::Backspace)),
        1..=26 => Some(key(KeyCode::Char(char::from(byte - 1 + b'a')), KeyModifiers::CONTROL)),
        _ => None,
    }
}

/// The key that the final byte of a CSI sequence names, or the byte after `ESC O`.
const fn key_for_final_byte(byte: u8) -> Option<KeyCode> {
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

/// The key that the byte after `ESC O` names. rxvt sends an arrow with Ctrl in lower case.
pub(super) fn escape_o_key(byte: u8) -> Option<InputEvent> {
    match byte {
        b'a'..=b'd' => Some(key(key_for_final_byte(byte.to_ascii_uppercase())?, KeyModifiers::CONTROL)),
        _ => key_for_final_byte(byte).map(unmodified_key),
    }
}

/// Decodes a complete CSI sequence, if it is a key. Ctrl+Right, `ESC [ 1;5 C`, has the parameters `1;5`.
pub(super) fn csi_key(parameters: &[u8], final_byte: u8) -> Option<InputEvent> {
    let [[key_number, _], [modifier_number, event_type], [code_point, _]] = parse_parameters(parameters)?;
    // rxvt has no parameter for the modifiers, and changes the final byte instead.
    let (final_byte, modifiers) = match final_byte {
        b'$' => (b'~', KeyModifiers::SHIFT),
        b'^' => (b'~', KeyModifiers::CONTROL),
        b'@' => (b'~', KeyModifiers::CONTROL | KeyModifiers::SHIFT),
        b'a'..=b'd' if parameters.is_empty() => (final_byte.to_ascii_uppercase(), KeyModifiers::SHIFT),
        _ => (final_byte, modifiers(modifier_number)?),
    };
    // kitty's keyboard protocol also reports the release of a key.
    let is_release = event_type == 3;
    if is_release {
        return None;
    }

    let code = match (final_byte, key_number, code_point) {
        // `M` is Enter only after `ESC O`. Here it ends a mouse report.
        (b'M', ..) => None,
        // If a letter names the key, the key's number is either missing (0) or the placeholder 1.
        (b'Z', 0 | 1, 0) => Some(KeyCode::BackTab),
        (b'A'..=b'S', 0 | 1, 0) => key_for_final_byte(final_byte),
        (b'~', 1 | 7, 0) => Some(KeyCode::Home),
        (b'~', 2, 0) => Some(KeyCode::Insert),
        (b'~', 3, 0) => Some(KeyCode::Delete),
        (b'~', 4 | 8, 0) => Some(KeyCode::End),
        (b'~', 5, 0) => Some(KeyCode::PageUp),
        (b'~', 6, 0) => Some(KeyCode::PageDown),
        // F1 to F12 have the numbers 11 to 24, without 16 and 22.
        (b'~', 11..=15, 0) => function_key(key_number - 10),
        (b'~', 17..=21, 0) => function_key(key_number - 11),
        (b'~', 23..=24, 0) => function_key(key_number - 12),
        // Ctrl+C is `27;5;99~` with xterm's modifyOtherKeys, and `99;5u` in kitty's keyboard protocol.
        (b'~', 27, character) | (b'u', character, 0) => character_key(character),
        _ => None,
    }?;
    Some(key(code, modifiers))
}

/// Parses up to three parameters, each with an optional sub-parameter after a colon. A missing number is 0, so
/// `113;1:3` gives `[[113, 0], [1, 3], [0, 0]]`.
fn parse_parameters(parameters: &[u8]) -> Option<[[u16; 2]; 3]> {
    let mut numbers = [[0; 2]; 3];
    for (index, parameter) in str::from_utf8(parameters).ok()?.split(';').enumerate() {
        for (sub_index, digits) in parameter.split(':').enumerate() {
            let number = if digits.is_empty() { 0 } else { digits.parse().ok()? };
            *numbers.get_mut(index)?.get_mut(sub_index)? = number;
        }
    }
    Some(numbers)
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
fn modifiers(number: u16) -> Option<KeyModifiers> {
    let bits = u8::try_from(number.saturating_sub(1)).ok()?;
    // crossterm has Ctrl 2 and Alt 4, so swap those two bits.
    let alt = (bits & 0b010) << 1;
    let ctrl = (bits & 0b100) >> 1;
    let others = bits & !0b110;
    Some(KeyModifiers::from_bits_truncate(others | alt | ctrl))
}
