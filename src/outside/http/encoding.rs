//! Decompresses HTTP bodies for inspection. The proxy always forwards the original bytes.

use std::io::Read;

use flate2::read::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use hyper::body::Bytes;
use hyper::header::{CONTENT_ENCODING, HeaderMap};
use ruzstd::decoding::StreamingDecoder;

/// The largest decompressed body.
const DECODED_BYTES_MAX: u64 = 16 * 1024 * 1024;
const CODINGS_MAX: usize = 4;

/// Undoes `Content-Encoding`: gzip, deflate, br or zstd. `None` if the coding is unknown, or the body is corrupt or too large.
pub fn decode(headers: &HeaderMap, body: &Bytes) -> Option<Bytes> {
    let mut codings = Vec::new();
    for value in headers.get_all(CONTENT_ENCODING) {
        codings.extend(value.to_str().ok()?.split(',').map(|coding| coding.trim().to_ascii_lowercase()));
    }
    if codings.len() > CODINGS_MAX {
        return None;
    }
    // Codings are listed in the order in which they were applied (RFC 9110, section 8.4).
    codings.iter().rev().try_fold(body.clone(), |body, coding| match coding.as_str() {
        _ if body.is_empty() => Some(body),
        "" | "identity" => Some(body),
        "gzip" | "x-gzip" => read(MultiGzDecoder::new(&*body)),
        // Some servers omit the zlib wrapper (RFC 9110, section 8.4.1.2).
        "deflate" => read(ZlibDecoder::new(&*body)).or_else(|| read(DeflateDecoder::new(&*body))),
        "br" => read(brotli_decompressor::Decompressor::new(&*body, 4096)),
        "zstd" => read(StreamingDecoder::new(&*body).ok()?),
        _ => None,
    })
}

fn read(decoder: impl Read) -> Option<Bytes> {
    let mut output = Vec::new();
    let length = decoder.take(DECODED_BYTES_MAX + 1).read_to_end(&mut output).ok()?;
    (length as u64 <= DECODED_BYTES_MAX).then(|| output.into())
}
