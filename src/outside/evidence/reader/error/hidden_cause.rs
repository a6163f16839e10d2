//! A tool times out, but its SDK reports only "Error executing tool pay". That looks like a plain failure, although the
//! payment may have been made. This file recognises such errors, from which an SDK or a proxy has removed the cause.
//!
//! Each [`PhraseList`] is a section of `assets/phrases.txt`.

use crate::evidence::reader::phrases::{self, PhraseList, PhraseMatches};
use crate::evidence::reader::{lines, page};

const GENERIC_ERROR_BYTES_MAX: usize = lines::BYTES_KEPT_PER_END;

/// If a text ends with a generic error such as "Error executing tool pay", returns the text before it.
///
/// For "Request timed out: Error executing tool pay", that is "Request timed out". It may also be empty.
pub(super) fn text_before_generic_error(text: &str) -> Option<&str> {
    let text = text.trim_end_matches([':', '.', ' ']);
    let (prefix, ending) = text.rsplit_once(": ").unwrap_or(("", text));
    // A generic error is one short line.
    if ending.len() > GENERIC_ERROR_BYTES_MAX || ending.contains('\n') {
        return None;
    }
    let (without_tool_name, _) = ending.rsplit_once(' ').unwrap_or_default();
    (is_generic_error(ending) || is_generic_error(without_tool_name)).then_some(prefix)
}

fn is_generic_error(text: &str) -> bool {
    let matches = PhraseMatches::new(text);
    let whole_text = 0..matches.words.len();
    matches.word_ranges(PhraseList::GenericError).any(|phrase| phrase == whole_text)
}

/// Whether a proxy passes on only the body of an HTTP error, as in `Error POSTing to endpoint: try again`. The
/// missing status may have been a 504, so the error cannot count as a plain failure.
pub(super) fn omits_http_status(text: &str) -> bool {
    let first_line = lines::truncate_middle(text.lines().next().unwrap_or_default());
    if !PhraseMatches::new(&first_line).has(PhraseList::HttpBodyPrefix) {
        return false;
    }
    // An HTML body may show a 4xx status after all, as in `<title>413 Request Entity Too Large</title>`.
    // Only a 4xx matters, because a 5xx would leave the outcome unknown anyway.
    // The *headlines* are the page's title and its first heading.
    let headlines = page::headlines(text);
    let mut statuses = headlines.iter().flat_map(|headline| headline.split(' ')).filter_map(phrases::error_status);
    let shows_4xx = statuses.any(|status| status < 500);
    !shows_4xx
}
