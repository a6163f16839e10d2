//! A response is read from the outside in. In `{"isError": true, "content": [{"text": "busy"}]}`, the code that reads
//! "busy" must know that it is inside an error. A [`Context`] carries such facts down.

use super::arguments::Arguments;
use super::{Reading, Rule};

/// The limit on nesting, which bounds how often the same bytes are parsed again. An object, an array and a string that
/// holds JSON each count as one level.
pub(super) const DEPTH_MAX: usize = 32;

/// The call, and the surroundings of the part that is being read.
#[derive(Clone, Copy, Debug)]
pub(super) struct Context<'a> {
    pub(super) tool: Option<&'a str>,
    pub(super) arguments: &'a Arguments<'a>,
    pub(super) origin: Origin,
    /// Whether something around the part, such as `"isError": true`, has flagged it as an error.
    pub(super) is_inside_error: bool,
    depth: usize,
}

/// Who may have written a text.
///
/// From the harness or an SDK, "Invalid arguments for tool pay" proves that the tool never ran. From a tool it proves
/// nothing: the tool may have had an effect, and then passed on the error of another tool that it called.
/// Only a log holds the harness's own messages, so only there does such a text count as proof.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// A service or a tool.
    Service,
    /// The text is in a log. The tool, the harness or an SDK may have written it.
    Log,
}

impl<'a> Context<'a> {
    pub(super) const fn new(tool: Option<&'a str>, arguments: &'a Arguments<'a>, origin: Origin) -> Self {
        Self { tool, arguments, origin, is_inside_error: false, depth: 0 }
    }

    pub(super) const fn inside_error(self) -> Self {
        Self { is_inside_error: true, ..self }
    }

    pub(super) const fn with_origin(self, origin: Origin) -> Self {
        Self { origin, ..self }
    }

    /// Calls `read` with the context for the next level of nesting, unless that is beyond the limit.
    pub(super) fn descend(self, read: impl FnOnce(Self) -> Reading) -> Reading {
        if self.depth < DEPTH_MAX {
            read(Self { depth: self.depth + 1, ..self })
        } else {
            self.reading_for_unread_part()
        }
    }

    /// The result for a part that is too deep or too large to read. That part may report a timeout, so the call's
    /// outcome is in doubt. If nothing has flagged an error, the doubt is only a precaution, or *guess*.
    pub(super) fn reading_for_unread_part(self) -> Reading {
        let reading = Reading::from(Rule::OverLimit);
        if self.is_inside_error { reading } else { reading.into_guess_if_ambiguous() }
    }

    /// The result for a part that says nothing itself, such as an empty list. Only an error flag around it decides.
    pub(super) fn reading_by_error_flag(self) -> Reading {
        if self.is_inside_error { Rule::OtherError.into() } else { Rule::NoError.into() }
    }
}
