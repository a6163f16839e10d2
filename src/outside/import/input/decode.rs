//! Undoes compression and converts text to UTF-8.

use std::io::{self, BufReader, Cursor, ErrorKind, Read};

use flate2::read::MultiGzDecoder;
use retryscope_platform::encoding::{InvalidUtf16, is_utf16, to_utf8};

use super::unsupported::{self, Unsupported};
use crate::http::zstd;
use crate::import::ImportError;

/// How many bytes are inspected to recognise a format.
const HEAD_BYTES: u64 = 512;
/// How often a file may have been compressed.
const LAYERS_MAX: usize = 2;
const UTF8_BOM: &[u8] = b"\xEF\xBB\xBF";

type Reader<'a> = Box<dyn Read + 'a>;

pub(in crate::import) enum DecodeError {
    Io(io::Error),
    Unsupported(Unsupported),
}

impl From<io::Error> for DecodeError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl From<DecodeError> for ImportError {
    fn from(error: DecodeError) -> Self {
        match error {
            DecodeError::Io(error) => error.into(),
            DecodeError::Unsupported(format) => format.into(),
        }
    }
}

/// Returns a reader of the file's UTF-8 text. Decompresses gzip and zstd, converts UTF-16 and drops a byte order mark.
pub fn decode<'a>(reader: impl Read + 'a) -> Result<Box<dyn Read + 'a>, ImportError> {
    Ok(open_text(reader)?)
}

/// Like [`decode`], with an error that says what an unsupported file may hold.
pub(in crate::import) fn open_text<'a>(reader: impl Read + 'a) -> Result<Reader<'a>, DecodeError> {
    let mut reader: Reader<'a> = Box::new(reader);
    for _ in 0..=LAYERS_MAX {
        let mut head = Vec::new();
        reader.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        let skip = |bytes: usize| Cursor::new(head[bytes..].to_vec());
        reader = match head.as_slice() {
            [0x1f, 0x8b, ..] => Box::new(Decompressed(MultiGzDecoder::new(skip(0).chain(reader)))),
            data if zstd::starts_with_frame(data) => {
                Box::new(Decompressed(zstd::Decoder::new(BufReader::new(skip(0).chain(reader)))))
            }
            text if is_utf16(text) => return Ok(to_utf8(skip(0).chain(reader), InvalidUtf16::Replace)?),
            text => {
                let start = if text.starts_with(UTF8_BOM) { UTF8_BOM.len() } else { 0 };
                return json_text(text[start..].to_vec(), reader);
            }
        };
    }
    Err(DecodeError::Unsupported(Unsupported::COMPRESSED_REPEATEDLY))
}

/// Refuses text that does not start like JSON, unless it is a log behind a banner or a damaged line.
fn json_text(mut head: Vec<u8>, mut rest: Reader<'_>) -> Result<Reader<'_>, DecodeError> {
    if let Some(format) = unsupported::by_first_bytes(&head) {
        if !format.may_be_preamble() {
            return Err(DecodeError::Unsupported(format));
        }
        rest.by_ref().take(unsupported::SEARCHED_BYTES).read_to_end(&mut head)?;
        if !unsupported::mentions_calls(&head) {
            return Err(DecodeError::Unsupported(format));
        }
        // The text mentions calls, but no later line starts like JSON.
        if !head.windows(2).any(|pair| matches!(pair, [b'\n' | b'\r', b'{' | b'['])) {
            return Err(DecodeError::Unsupported(Unsupported::UNREAD_CALLS));
        }
    }
    Ok(Box::new(Cursor::new(head).chain(rest)))
}

/// Joins the start of a text to its rest. If the lines of the start end with a bare CR, each CR becomes an LF.
pub(in crate::import) fn with_line_feeds<'a>(head: &'a [u8], rest: Reader<'a>) -> Reader<'a> {
    let lines = head.trim_ascii_end();
    let text = head.chain(rest);
    if !lines.contains(&b'\n') && lines.contains(&b'\r') { Box::new(LineFeeds(text)) } else { Box::new(text) }
}

struct LineFeeds<R>(R);

impl<R: Read> Read for LineFeeds<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.0.read(buffer)?;
        for byte in buffer[..length].iter_mut().filter(|byte| **byte == b'\r') {
            *byte = b'\n';
        }
        Ok(length)
    }
}

fn damaged(cause: impl std::fmt::Display) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, format!("the compressed data is damaged or truncated: {cause}"))
}

/// Explains a decompressor's errors.
struct Decompressed<R>(R);

impl<R: Read> Read for Decompressed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(|error| if error.raw_os_error().is_some() { error } else { damaged(error) })
    }
}
