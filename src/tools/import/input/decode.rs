//! Undoes compression and converts text to UTF-8.

use std::io::{self, BufReader, Cursor, ErrorKind, Read};

use flate2::read::MultiGzDecoder;
use retryscope_io::text::to_utf8;

use super::unsupported::{self, UnsupportedFormat};
use crate::http::zstd;
use crate::import::ImportError;

/// How many bytes are inspected to recognise a format.
const HEAD_BYTES: u64 = 512;
/// How many times a file may have been compressed.
const LAYERS_MAX: usize = 2;
const GZIP_SIGNATURE: &[u8] = b"\x1F\x8B";

type Reader<'a> = Box<dyn Read + 'a>;

pub(in crate::import) enum DecodeError {
    Io(io::Error),
    Unsupported(UnsupportedFormat),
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
    // Each round removes one layer of compression, or finds the text.
    for _ in 0..=LAYERS_MAX {
        let mut head = Vec::new();
        reader.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;

        if head.starts_with(GZIP_SIGNATURE) {
            reader = Box::new(ExplainErrors(MultiGzDecoder::new(rejoin(head, reader))));
        } else if zstd::starts_with_frame(&head) {
            reader = Box::new(ExplainErrors(zstd::Decoder::new(BufReader::new(rejoin(head, reader)))));
        } else {
            return require_json(Box::new(to_utf8(rejoin(head, reader))));
        }
    }
    Err(DecodeError::Unsupported(UnsupportedFormat::COMPRESSED_REPEATEDLY))
}

/// Puts the bytes that were inspected back in front of the rest of the file.
fn rejoin(head: Vec<u8>, rest: impl Read) -> impl Read {
    Cursor::new(head).chain(rest)
}

/// Refuses text that does not start like JSON. A banner or a damaged first line is allowed, if the text mentions tool
/// calls and a later line starts like JSON.
fn require_json(mut rest: Reader<'_>) -> Result<Reader<'_>, DecodeError> {
    let mut head = Vec::new();
    rest.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
    let Some(format) = unsupported::by_first_bytes(&head) else {
        // The text starts like JSON.
        return Ok(Box::new(rejoin(head, rest)));
    };

    if !format.may_be_preamble() {
        return Err(DecodeError::Unsupported(format));
    }
    rest.by_ref().take(unsupported::SEARCHED_BYTES).read_to_end(&mut head)?;
    if !unsupported::mentions_calls(&head) {
        return Err(DecodeError::Unsupported(format));
    }
    let has_json_line = head.windows(2).any(|pair| matches!(pair, [b'\n' | b'\r', b'{' | b'[']));
    if !has_json_line {
        // The text names tool calls, but no line of it is JSON.
        return Err(DecodeError::Unsupported(UnsupportedFormat::UNREAD_CALLS));
    }
    Ok(Box::new(rejoin(head, rest)))
}

/// Returns a reader of `head` and then `rest`. If the lines in `head` end with a bare CR, every CR is read as an LF.
pub(in crate::import) fn rejoin_with_line_feeds<'a>(head: &'a [u8], rest: Reader<'a>) -> Reader<'a> {
    // A final LF does not count, because the lines before it may still end with CR.
    let lines = head.trim_ascii_end();
    let text = head.chain(rest);
    if !lines.contains(&b'\n') && lines.contains(&b'\r') { Box::new(CrToLf(text)) } else { Box::new(text) }
}

struct CrToLf<R>(R);

impl<R: Read> Read for CrToLf<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.0.read(buffer)?;
        for byte in buffer[..length].iter_mut().filter(|byte| **byte == b'\r') {
            *byte = b'\n';
        }
        Ok(length)
    }
}

/// Wraps a decompressor, to explain its errors. An error from the operating system is passed on unchanged.
struct ExplainErrors<R>(R);

impl<R: Read> Read for ExplainErrors<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.0.read(buffer) {
            Err(cause) if cause.raw_os_error().is_none() => {
                let message = format!("the compressed data is damaged or truncated: {cause}");
                Err(io::Error::new(ErrorKind::InvalidData, message))
            }
            result => result,
        }
    }
}
