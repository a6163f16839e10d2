//! Splits a multipart body into its parts (RFC 2046, section 5.1). The body may be cut short.

use std::borrow::Cow;

use hyper::header::{CONTENT_TYPE, HeaderMap};
use memchr::memmem;

pub(crate) struct Multipart<'a> {
    pub parts: Vec<Part<'a>>,
    /// Whether the body has its closing delimiter.
    pub is_complete: bool,
}

pub(crate) struct Part<'a> {
    head: Cow<'a, str>,
    pub content: &'a [u8],
    /// Everything between two delimiters.
    pub whole: &'a [u8],
}

impl<'a> Multipart<'a> {
    /// `None` if the content type names no boundary.
    pub(crate) fn read(headers: &HeaderMap, body: &'a [u8]) -> Option<Self> {
        let content_type = headers.get(CONTENT_TYPE)?.to_str().ok()?;
        let start = content_type.to_ascii_lowercase().find("boundary=")? + "boundary=".len();
        let delimiter = format!("--{}", content_type[start..].split(';').next()?.trim_matches('"'));

        let starts: Vec<usize> = memmem::find_iter(body, &delimiter).collect();
        let ends = starts.iter().skip(1).copied().chain([body.len()]);
        let pieces = starts.iter().zip(ends).map(|(start, end)| &body[start + delimiter.len()..end]);
        let is_complete = pieces.clone().last().is_some_and(|last| last.starts_with(b"--"));
        Some(Self { parts: pieces.filter_map(Part::read).collect(), is_complete })
    }
}

impl<'a> Part<'a> {
    fn read(whole: &'a [u8]) -> Option<Self> {
        let (head, rest) = whole.split_at(memmem::find(whole, b"\r\n\r\n")? + 4);
        Some(Self { head: String::from_utf8_lossy(head), content: rest.strip_suffix(b"\r\n").unwrap_or(rest), whole })
    }

    pub(crate) fn name(&self) -> Option<&str> {
        self.parameter(" name=")
    }

    pub(crate) fn file_name(&self) -> Option<&str> {
        self.parameter("filename=")
    }

    pub(crate) fn is_file(&self) -> bool {
        self.file_name().is_some()
    }

    fn parameter(&self, start: &str) -> Option<&str> {
        let (_, rest) = self.head.split_once(start)?;
        rest.split([';', '\r']).next().map(|value| value.trim_matches('"'))
    }
}
