//! Reduces the message in a tool's response to the words that can describe its outcome.
//!
//! A file, a test or a column can have any name, including "timeout". So before phrases are matched,
//! [`FirstAndLastLine`] keeps only the first and the last line and replaces such names with `_`, and
//! [`mask_quotations`] does the same for quotations.
//!
//! For example, `Cannot open /srv/timeout.log as "502"` becomes `Cannot open _ as _`.

use std::borrow::Cow;

use super::arguments::ArgumentIndex;

/// By default, a long line is cut down to its first and its last 500 bytes.
pub(super) const BYTES_KEPT_PER_END: usize = 500;

/// The first and the last line of a message, without names such as `timeout.log`, and without the text that repeats the
/// call's arguments.
pub(super) struct FirstAndLastLine {
    pub(super) first: String,
    /// Empty if the message has only one line.
    pub(super) last: String,
    /// Whether the middle of a line was left out.
    pub(super) is_truncated: bool,
}

impl FirstAndLastLine {
    pub(super) fn new(whole_response: &str, arguments: &ArgumentIndex<'_>, bytes_per_end: usize) -> Self {
        let mut lines = whole_response.lines().map(str::trim).filter(|line| !line.is_empty());
        let mut first = Cow::Borrowed(lines.next().unwrap_or_default());
        // A bare label, such as `Error:` or `### Error`, belongs to the next line.
        let label = first.trim_matches(['#', ':', ' ']);
        if label.eq_ignore_ascii_case("error") {
            first = format!("{label}: {}", lines.next().unwrap_or_default()).into();
        }
        let last = lines.rfind(|line| !only_closes_brackets(line)).unwrap_or_default();

        let clean = |line: &str| {
            let shortened = keep_ends(line, bytes_per_end).into_owned();
            let without_echoes = arguments.remove_echoes(shortened, whole_response);
            mask_identifiers(&without_echoes)
        };
        let is_truncated = first.len().max(last.len()) > 2 * bytes_per_end;
        Self { first: clean(&first), last: clean(last), is_truncated }
    }
}

/// Whether a line only closes brackets, and so belongs to the line before it.
pub(super) fn only_closes_brackets(line: &str) -> bool {
    line.trim_matches([')', ']', '}', '>']).is_empty()
}

/// Leaves out the frames of a stack trace: `at Socket.onTimeout (…)`, and Python's `File "…"` with the source below it.
pub(super) fn outside_stack_frames(text: &str) -> impl Iterator<Item = &str> {
    let mut frame_indent = None;
    text.lines().filter(move |line| {
        // Python draws a margin beside a group of exceptions.
        let content = line.trim_start_matches([' ', '\t', '|']);
        let indent = line.len() - content.len();
        let is_source = frame_indent.is_some_and(|frame| indent > frame);
        if !is_source {
            frame_indent = content.starts_with("File \"").then_some(indent);
        }
        let is_call_site = indent > 0 && content.starts_with("at ") && !content.contains(": ");
        frame_indent.is_none() && !is_call_site
    })
}

/// Whether a message is followed by a line that holds only a link.
pub(crate) fn ends_with_link(text: &str) -> bool {
    without_final_links(text).len() < text.len()
}

/// Removes the last lines if they hold only links, so that the message before them becomes the last line.
pub(super) fn without_final_links(mut text: &str) -> &str {
    while let Some((before, last)) = text.trim_end().rsplit_once('\n') {
        let last = last.trim_start().trim_start_matches(['<', '(']);
        let is_link = last.starts_with("https://") || last.starts_with("http://");
        if !is_link || last.contains(char::is_whitespace) {
            break;
        }
        text = before;
    }
    text
}

/// Returns the first sentence, and the rest of the line.
pub(super) fn split_first_sentence(line: &str) -> (&str, &str) {
    line.split_once(". ").unwrap_or((line, ""))
}

/// Keeps at most about [`BYTES_KEPT_PER_END`] at each end of a text.
pub(super) fn truncate_middle(text: &str) -> Cow<'_, str> {
    keep_ends(text, BYTES_KEPT_PER_END)
}

fn keep_ends(text: &str, bytes_per_end: usize) -> Cow<'_, str> {
    if text.len() <= 2 * bytes_per_end {
        return text.into();
    }
    let head = &text[..text.floor_char_boundary(bytes_per_end)];
    let tail = &text[text.floor_char_boundary(text.len() - bytes_per_end)..];
    format!("{head} {tail}").into()
}

/// Replaces paths, addresses, options and the names of tests with `_`, because they may contain any word.
pub(super) fn mask_identifiers(line: &str) -> String {
    line.split_whitespace().map(mask_identifier).collect::<Vec<_>>().join(" ")
}

fn mask_identifier(token: &str) -> String {
    let bare = token.trim_matches(|letter: char| "\"'`()[]{}<>,.:;".contains(letter));
    if bare.starts_with("HTTP/") {
        // `HTTP/1.1` looks like a path, but shows that the next number is a status.
        "HTTP".to_owned()
    } else if is_file_name(bare) || is_path_or_address(bare) || bare.starts_with("--") || bare.contains("test_") {
        token.replacen(bare, "_", 1)
    } else {
        // `timeout=30` is a setting, and reports no timeout. The brackets of `attempt(s)` end no clause.
        token.replace("timeout=", "").replace("(s)", "s")
    }
}

/// True for `timeout.py` and `timeout.py:12`, and false for `asyncio.TimeoutError`.
fn is_file_name(token: &str) -> bool {
    let without_position = token.split(':').next().unwrap_or_default();
    let Some((_, extension)) = without_position.rsplit_once('.') else { return false };
    extension.len() <= 4 && extension.bytes().all(|byte| byte.is_ascii_lowercase())
}

fn is_path_or_address(token: &str) -> bool {
    const PATH_PUNCTUATION: [char; 4] = ['/', '.', '-', '_'];

    // `/tmp` and `src/timeout.d` are paths. `502/timeout` is not, because a slash between plain words may mean "or".
    let has_directories = token.split_once('/').is_some_and(|(before, after)| {
        let is_absolute = before.is_empty();
        let has_path_punctuation_after_slash = after.contains(PATH_PUNCTUATION);
        is_absolute || has_path_punctuation_after_slash
    });
    // `{"url":"/v1/pay","code":"ECONNRESET"}` is one token, and its code must not be removed with its path.
    (has_directories || token.contains(['\\', '@'])) && !is_compact_json(token)
}

fn is_compact_json(token: &str) -> bool {
    token.contains("\":")
}

/// The quotations that [`mask_quotations`] removes.
#[derive(Clone, Copy)]
pub(super) enum QuotesToRemove<'a> {
    /// Every quotation. In a text that reports no error, a quotation is data: `Ticket "Login timed out" is open`.
    All,
    /// Quoted single words that the predicate accepts, as in `no column "timeout"`. For example, a predicate may
    /// accept the words that occur in the call's arguments.
    ///
    /// An error may quote its cause, so `"timed out"` always stays. So does a value in JSON: `{"code": "EPIPE"}`.
    WordsIf(&'a dyn Fn(&str) -> bool),
}

/// Replaces the selected quotations with `_`, and drops the quotation marks of the others. The name of a JSON member
/// always stays.
pub(super) fn mask_quotations(line: &str, selected: QuotesToRemove<'_>) -> String {
    let mut has_json_started = false;
    let mut kept = String::new();
    let mut unread = line;
    while let Some(start) = unread.find(['"', '\'', '`']) {
        let (before, quoted) = unread.split_at(start);
        let (mark, after_mark) = quoted.split_at(1);
        kept.push_str(before);
        has_json_started |= before.contains('{');

        // An apostrophe, or a mark that nothing closes, starts no quotation.
        let is_apostrophe = mark == "'" && kept.ends_with(char::is_alphanumeric);
        let closed_quotation = if is_apostrophe { None } else { after_mark.split_once(mark) };
        let Some((quotation, after)) = closed_quotation else {
            kept.push_str(mark);
            unread = after_mark;
            continue;
        };

        let is_member_name = after.starts_with(':') && before.trim_end().ends_with(['{', ',']);
        let is_member_value = has_json_started && before.trim_end().ends_with(':');
        let is_removed = match selected {
            QuotesToRemove::All => !is_member_name,
            QuotesToRemove::WordsIf(is_selected) => {
                !is_member_name && !is_member_value && !quotation.contains(' ') && is_selected(quotation)
            }
        };
        if is_removed {
            kept.push('_');
        } else {
            kept.push_str(quotation);
            // JSON may start inside a quotation: `body: '{"code": 5}'`.
            has_json_started |= quotation.contains('{');
        }
        unread = after;
    }
    kept + unread
}
