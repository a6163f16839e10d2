//! Reads text as UTF-8. Windows PowerShell 5.1 writes UTF-16 for `> file`, and Windows editors may add a byte order mark.

use std::io::Read;

use encoding_rs_io::DecodeReaderBytesBuilder;

/// Drops a byte order mark, and converts the UTF-16 that has one. Other bytes pass unchanged, so that the caller can
/// report the position of invalid UTF-8.
pub fn to_utf8(reader: impl Read) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(reader)
}

/// Whether text starts with two ASCII characters in UTF-16. After [`to_utf8`], that means that it had no byte order
/// mark, which an error should name as its cause.
pub const fn starts_as_utf16(head: &[u8]) -> bool {
    matches!(head, [b'\t'..=b'~', 0, b'\t'..=b'~', 0, ..] | [0, b'\t'..=b'~', 0, b'\t'..=b'~', ..])
}
