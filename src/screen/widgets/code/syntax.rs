//! Colours a line of code, and finds its comment, without knowing its language.
//!
//! In `if key in seen: # a repeat`, `if` and `in` are keywords, `key` stands out as the idempotency key, and the
//! comment is dim.

use ratatui::style::Modifier;
use retryscope_core::model::text::width;

use crate::explain::code::{Change, CodeLine};
use crate::theme::StyleRole;
use crate::widgets::lines::LineBuilder;

/// The words that are coloured as keywords.
const KEYWORDS: [&str; 15] =
    ["and", "def", "elif", "else", "else:", "for", "if", "in", "is", "not", "or", "return", "to", "while", "with"];

/// Appends the line, with separate colours for the idempotency key, keywords and comments.
pub(super) fn with_highlighted_code(mut builder: LineBuilder, line: &CodeLine) -> LineBuilder {
    let appearance = builder.appearance;
    if line.change == Change::Removed {
        let style = appearance.style(StyleRole::Lost).add_modifier(Modifier::CROSSED_OUT);
        let code = line.text.trim_start();
        let indent = width(&line.text) - width(code);
        return builder.text(StyleRole::Text, " ".repeat(indent)).styled_text(code.to_owned(), style);
    }

    let role = if line.flaw.is_some() {
        StyleRole::Bad
    } else if line.change == Change::Added {
        StyleRole::Good
    } else if line.is_current {
        StyleRole::Title
    } else {
        StyleRole::Text
    };

    let (code, comment) = split_comment(&line.text);
    let mut quotes = 0_usize;
    for token in code.split_inclusive(' ') {
        let is_outside_string = quotes.is_multiple_of(2);
        quotes += token.matches('"').count();

        // In generated code, `op` is the record that holds a pinned key.
        let is_key = is_outside_string && matches!(token, "key " | "key, " | "op ");
        let style = if line.is_marked || is_key {
            // The idempotency key, and any line that the speaker has marked, look like inline code.
            appearance.code_style()
        } else if is_outside_string && role == StyleRole::Text && KEYWORDS.contains(&token.trim_end()) {
            // Keywords borrow the colour of requests.
            appearance.style(StyleRole::Request)
        } else {
            appearance.style(role)
        };
        builder = builder.styled_text(token.to_owned(), style);
    }
    builder.text(StyleRole::Dim, comment.to_owned())
}

/// The code of a line, which is empty if the line is blank or only a comment.
pub(super) fn without_comment(line: &CodeLine) -> &str {
    let (code, _) = split_comment(&line.text);
    code.trim_end()
}

/// Splits a line into its code and its `#` or `//` comment. The language is unknown, so the comment marker must stand
/// alone and outside quotes.
fn split_comment(text: &str) -> (&str, &str) {
    let is_comment = |start: &usize| {
        let before = &text[..*start];
        (before.is_empty() || before.ends_with(' ')) && before.matches(['"', '\'']).count().is_multiple_of(2)
    };
    let starts = ["# ", "// "].into_iter().filter_map(|marker| text.find(marker));
    text.split_at(starts.filter(is_comment).min().unwrap_or(text.len()))
}
