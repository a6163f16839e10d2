//! Reads text files as UTF-8, however they were saved. Windows PowerShell 5.1 writes UTF-16 for `> file`, and Windows
//! editors may add a byte order mark.

use std::io::{self, Cursor, Read};
use std::ops::Range;

const UTF8_BOM: &[u8] = b"\xEF\xBB\xBF";
/// How many bytes are needed to recognise an encoding.
const HEAD_BYTES: u64 = 4;
const CHUNK_BYTES: u64 = 1 << 16;
/// A byte that never occurs in UTF-8.
const NOT_UTF8: u8 = 0xff;
/// The UTF-16 code units that are the first half of a surrogate pair.
const HIGH_SURROGATES: Range<u16> = 0xD800..0xDC00;

/// How to convert invalid UTF-16, such as half of a surrogate pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InvalidUtf16 {
    /// Write U+FFFD instead, and drop an incomplete last character.
    Replace,
    /// Write invalid UTF-8 instead, so that the caller reports the position.
    KeepInvalid,
}

/// Combines two bytes into a code unit.
type ByteOrder = fn([u8; 2]) -> u16;

/// Whether a file that starts with `head` is UTF-16: it has a byte order mark, or starts like JSON in UTF-16.
pub fn is_utf16(head: &[u8]) -> bool {
    utf16_format(head).is_some()
}

struct Utf16Format {
    order: ByteOrder,
    /// The length of the byte order mark, or 0 if there is none.
    mark_bytes: usize,
}

fn utf16_format(head: &[u8]) -> Option<Utf16Format> {
    match head {
        [0xff, 0xfe, ..] => Some(Utf16Format { order: u16::from_le_bytes, mark_bytes: 2 }),
        [0xfe, 0xff, ..] => Some(Utf16Format { order: u16::from_be_bytes, mark_bytes: 2 }),
        // Without a mark, only JSON is recognised. In little-endian UTF-16, a zero byte follows its opening bracket.
        [b'{' | b'[', 0, ..] => Some(Utf16Format { order: u16::from_le_bytes, mark_bytes: 0 }),
        // In big-endian, the zero comes first. This matches the bracket and one more character, as in `{"`.
        [0, b'{' | b'[', 0, 1..=255, ..] => Some(Utf16Format { order: u16::from_be_bytes, mark_bytes: 0 }),
        _ => None,
    }
}

/// Returns a reader that drops the byte order mark and converts UTF-16 to UTF-8. Other bytes pass unchanged.
pub fn to_utf8<'a>(mut reader: impl Read + 'a, invalid: InvalidUtf16) -> io::Result<Box<dyn Read + 'a>> {
    let mut head = Vec::new();
    reader.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
    if let Some(Utf16Format { order, mark_bytes }) = utf16_format(&head) {
        let pending = head.split_off(mark_bytes);
        return Ok(Box::new(Utf16Reader { reader, order, invalid, pending, converted: Cursor::default() }));
    }
    let head = head.strip_prefix(UTF8_BOM).unwrap_or(&head).to_vec();
    Ok(Box::new(Cursor::new(head).chain(reader)))
}

/// The character of a byte in Windows-1252, the "ANSI" encoding of Western editions of Windows.
///
/// It differs from Latin-1 only in 0x80 to 0x9f. The five bytes that it leaves undefined give control characters.
pub fn from_windows_1252(byte: u8) -> char {
    const FROM_0X80: &str = "\u{20ac}\u{81}\u{201a}\u{192}\u{201e}\u{2026}\u{2020}\u{2021}\u{2c6}\u{2030}\u{160}\u{2039}\
        \u{152}\u{8d}\u{17d}\u{8f}\u{90}\u{2018}\u{2019}\u{201c}\u{201d}\u{2022}\u{2013}\u{2014}\u{2dc}\u{2122}\u{161}\
        \u{203a}\u{153}\u{9d}\u{17e}\u{178}";
    let special = if (0x80..0xa0).contains(&byte) { FROM_0X80.chars().nth(usize::from(byte - 0x80)) } else { None };
    special.unwrap_or(char::from(byte))
}

/// Converts UTF-16 to UTF-8, one chunk at a time.
struct Utf16Reader<R> {
    reader: R,
    order: ByteOrder,
    invalid: InvalidUtf16,
    /// Bytes that were read, but are not converted yet.
    pending: Vec<u8>,
    /// The latest chunk as UTF-8.
    converted: Cursor<Vec<u8>>,
}

impl<R: Read> Utf16Reader<R> {
    fn convert_chunk(&mut self) -> io::Result<Vec<u8>> {
        let count = self.reader.by_ref().take(CHUNK_BYTES).read_to_end(&mut self.pending)?;
        let is_last_chunk = (count as u64) < CHUNK_BYTES;

        let mut units: Vec<u16> = self.pending.chunks_exact(2).map(|pair| (self.order)([pair[0], pair[1]])).collect();
        // If the chunk ends inside a surrogate pair, the first half stays pending until the next chunk.
        units.pop_if(|unit| HIGH_SURROGATES.contains(unit));
        self.pending.drain(..2 * units.len());

        let mut text = Vec::with_capacity(units.len());
        for character in char::decode_utf16(units) {
            if character.is_err() && self.invalid == InvalidUtf16::KeepInvalid {
                text.push(NOT_UTF8);
            } else {
                let character = character.unwrap_or(char::REPLACEMENT_CHARACTER);
                text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
            }
        }

        // The file ends in the middle of a character.
        if is_last_chunk && !self.pending.is_empty() {
            self.pending.clear();
            if self.invalid == InvalidUtf16::KeepInvalid {
                text.push(NOT_UTF8);
            }
        }
        Ok(text)
    }
}

impl<R: Read> Read for Utf16Reader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.converted.position() == self.converted.get_ref().len() as u64 {
            self.converted = Cursor::new(self.convert_chunk()?);
        }
        self.converted.read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn converted(bytes: &[u8], invalid: InvalidUtf16) -> Vec<u8> {
        // The first byte arrives alone, as it may through a pipe.
        let (first, rest) = bytes.split_at(bytes.len().min(1));
        let mut text = Vec::new();
        to_utf8(first.chain(rest), invalid).unwrap().read_to_end(&mut text).unwrap();
        text
    }

    #[test]
    fn every_encoding_gives_the_same_text() {
        // The two long texts have a surrogate pair on and across each chunk boundary.
        let keys = "\u{1f511}".repeat(40_000);
        for text in ["", "a", "{\"name\": \"Zo\u{eb}\"}\r\n", &keys, &format!("a{keys}")] {
            let marked = format!("\u{feff}{text}");
            let utf16 = |order: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(order).collect::<Vec<u8>>();
            for bytes in [text.into(), marked.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
                assert!(converted(&bytes, InvalidUtf16::KeepInvalid) == text.as_bytes(), "{} bytes", bytes.len());
            }
        }
    }

    #[test]
    fn windows_1252_has_letters_where_latin_1_has_controls() {
        assert_eq!(b"a\x80\x92\x9f\xe9".map(from_windows_1252), ['a', '\u{20ac}', '\u{2019}', '\u{178}', '\u{e9}']);
    }

    #[test]
    fn invalid_utf16_is_replaced_or_stays_invalid() {
        for (bytes, replaced, kept) in [
            // Each input starts with a byte order mark and `a`. Here, a lone low surrogate and `b` follow.
            (&b"\xff\xfea\0\0\xdcb\0"[..], "a\u{fffd}b", &b"a\xffb"[..]),
            // These end too early: after a high surrogate, and after one byte of `b`.
            (b"\xff\xfea\0\0\xd8", "a", b"a\xff"),
            (b"\xff\xfea\0b", "a", b"a\xff"),
        ] {
            assert_eq!(converted(bytes, InvalidUtf16::Replace), replaced.as_bytes());
            assert_eq!(converted(bytes, InvalidUtf16::KeepInvalid), kept);
        }
    }
}
