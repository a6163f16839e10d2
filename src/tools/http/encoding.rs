//! Decompresses HTTP bodies for inspection. The proxy always forwards the original bytes.

use std::io::Read;

use flate2::read::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use hyper::body::Bytes;
use hyper::header::{CONTENT_ENCODING, HeaderMap};

use super::zstd;

/// The largest decompressed body.
const DECODED_BYTES_MAX: u64 = 16 * 1024 * 1024;
const CODINGS_MAX: usize = 4;

/// Why a body was not decompressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DecodeError {
    UnknownCoding,
    TooLarge,
    /// The body is not what its header says.
    Corrupt,
}

/// Undoes `Content-Encoding`: gzip, deflate, br or zstd. `None` if the coding is unknown, or the body is corrupt or too
/// large.
pub(crate) fn decode(headers: &HeaderMap, body: &Bytes) -> Option<Bytes> {
    try_decode(headers, body).ok()
}

pub(crate) fn try_decode(headers: &HeaderMap, body: &Bytes) -> Result<Bytes, DecodeError> {
    let mut codings = Vec::new();
    for value in headers.get_all(CONTENT_ENCODING) {
        let value = value.to_str().map_err(|_| DecodeError::UnknownCoding)?;
        codings.extend(value.split(',').map(|coding| coding.trim().to_ascii_lowercase()));
    }
    if codings.len() > CODINGS_MAX {
        return Err(DecodeError::UnknownCoding);
    }
    // Codings are listed in the order in which they were applied (RFC 9110, section 8.4).
    codings.iter().rev().try_fold(body.clone(), |body, coding| match coding.as_str() {
        _ if body.is_empty() => Ok(body),
        "" | "identity" => Ok(body),
        "gzip" | "x-gzip" => read(MultiGzDecoder::new(&*body)),
        // Some servers omit the zlib wrapper (RFC 9110, section 8.4.1.2).
        "deflate" => match read(ZlibDecoder::new(&*body)) {
            Err(DecodeError::Corrupt) => read(DeflateDecoder::new(&*body)),
            result => result,
        },
        "br" => read(brotli_decompressor::Decompressor::new(&*body, 4096)),
        "zstd" => read(zstd::Decoder::new(&*body)),
        _ => Err(DecodeError::UnknownCoding),
    })
}

fn read(decoder: impl Read) -> Result<Bytes, DecodeError> {
    let mut output = Vec::new();
    let length = decoder.take(DECODED_BYTES_MAX + 1).read_to_end(&mut output).map_err(|_| DecodeError::Corrupt)?;
    if length as u64 > DECODED_BYTES_MAX { Err(DecodeError::TooLarge) } else { Ok(output.into()) }
}
