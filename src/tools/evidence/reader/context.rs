//! A response is read from the outside in. In `{"isError": true, "content": [{"text": "busy"}]}`, the code that reads
//! "busy" must know that it is inside an error. A [`Context`] carries such facts down.

use super::arguments::ArgumentIndex;
use super::{Basis, Classification, Reason};

/// The limit on nesting, which bounds how often the same bytes are parsed again. An object, an array and a string that
/// holds JSON each count as one level.
pub(super) const DEPTH_MAX: usize = 32;

/// The call, and the surroundings of the part that is being read.
#[derive(Clone, Copy, Debug)]
pub(super) struct Context<'a> {
    pub(super) tool: Option<&'a str>,
    pub(super) arguments: &'a ArgumentIndex<'a>,
    pub(super) origin: TextOrigin,
    /// Whether something around the part, such as `"isError": true`, has flagged it as an error.
    pub(super) is_inside_error: bool,
    depth: usize,
}

/// Where a text comes from. This decides whether "Invalid arguments for tool pay" means that the call never ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TextOrigin {
    /// An HTTP body, or a string inside JSON.
    Service,
    /// A tool wrote the text. The tool may have run, and be quoting another tool's error.
    Tool,
    /// A log mixes the tool's messages with those of the harness and its SDK. The reader assumes that the harness or
    /// the SDK wrote that error, and so that the call never ran.
    Log,
}

impl<'a> Context<'a> {
    pub(super) const fn new(tool: Option<&'a str>, arguments: &'a ArgumentIndex<'a>, origin: TextOrigin) -> Self {
        Self { tool, arguments, origin, is_inside_error: false, depth: 0 }
    }

    pub(super) const fn inside_error(self) -> Self {
        Self { is_inside_error: true, ..self }
    }

    pub(super) const fn with_origin(self, origin: TextOrigin) -> Self {
        Self { origin, ..self }
    }

    /// Calls `read` with the context for the next level of nesting, unless that is beyond the limit.
    pub(super) fn descend(self, read: impl FnOnce(Self) -> Classification) -> Classification {
        if self.depth < DEPTH_MAX { read(Self { depth: self.depth + 1, ..self }) } else { self.classify_unread_part() }
    }

    /// The result for a part that is too deep or too large to read. That part may report a timeout, so `TooLargeToRead`
    /// counts as an error with an unknown outcome.
    pub(super) fn classify_unread_part(self) -> Classification {
        // Without an error flag, the part may just be the data of a successful call. `Basis::Guess` lets the `guard`
        // command tell this case from an error that the tool really reported.
        let basis = if self.is_inside_error { Basis::Stated } else { Basis::Guess };
        Classification { basis, ..Classification::from(Reason::TooLargeToRead) }
    }

    /// The result for a part that says nothing itself, such as an empty list. Only an error flag around it decides.
    pub(super) fn classify_by_error_flag(self) -> Classification {
        if self.is_inside_error { Reason::OtherError.into() } else { Reason::NoSignOfError.into() }
    }
}
