//! Finds where the value after a name begins and ends. It may be quoted, escaped, in a list or a bare word.

use super::{QUOTES, is_scheme, is_word_letter, offset};
use crate::evidence::secrets::MASK_START;
use crate::evidence::secrets::shapes::looks_random;

/// The value after the name of a secret: `name=value`, `"name": "value"`, `<name>value`, `("name", "value")` and
/// others.
pub(super) fn named_value<'a>(before: &str, after: &'a str) -> Option<&'a str> {
    // Skip what closes the name, as in `"password"` or `user[password]`. `%5D` is `]` in a URL.
    let closed = after.trim_start_matches("%5D").trim_start_matches(['\\', '"', '\'', ']']);
    let is_quoted_name = closed.len() < after.len();
    let rest = closed.trim_start_matches(' ');
    // An error may say "Incorrect API key provided: VALUE".
    if let Some(rest) = rest.trim_start_matches("provided").strip_prefix([':', '=']) {
        let rest = rest.trim_start_matches(['=', '>']).trim_start();
        // In `-H 'Cookie: a=1; b=2'`, the value ends with the quotation that the name is in.
        match before.chars().next_back().filter(|quote| QUOTES.contains(quote)) {
            Some(quote) if after.starts_with(':') => {
                Some(until(rest, |letter| letter == quote || letter == '\n').trim_end_matches('\\'))
            }
            _ => value(rest),
        }
    } else if let Some(rest) = rest.strip_prefix("%3D") {
        // A URL in the query of another URL.
        Some(until(rest, |letter| !is_word_letter(letter) && letter != '%')).filter(|value| !value.is_empty())
    } else if before.ends_with('<') {
        Some(until(rest.strip_prefix('>')?, |letter| letter == '<'))
    } else if is_quoted_name {
        quoted(rest.strip_prefix(',')?.trim_start())
    } else if after.starts_with(' ') {
        // With only a space between them, most words after a name are prose.
        let rest = rest.strip_prefix("is ").unwrap_or(rest);
        quoted(rest).or_else(|| value(rest).filter(|word| looks_random(word) && !word.contains("://")))
    } else {
        None
    }
}

/// The quotation, list or word that a text starts with. A scheme takes the next word, and a cookie the next cookies.
pub(super) fn value(text: &str) -> Option<&str> {
    // The literals of Python and Bash may have a prefix.
    if let Some(inside) = quoted(text).or_else(|| quoted(text.strip_prefix(['f', 'b', 'r', '$'])?)) {
        // A shell joins what directly follows the closing mark, as in `"$USER":password`.
        let from_inside = &text[offset(text, inside)..];
        let after = from_inside.get(inside.len() + 1..).unwrap_or_default();
        let is_joined = after.starts_with(|letter: char| letter.is_alphanumeric() || letter == ':');
        let joined = if is_joined { 1 + until(after, char::is_whitespace).trim_end_matches(QUOTES).len() } else { 0 };
        return Some(&from_inside[..inside.len() + joined]);
    }

    if let Some(list) = text.strip_prefix("$(").or(text.strip_prefix(['(', '[', '{']))
        && !text.starts_with(MASK_START)
    {
        return Some(until(list, |letter| ")]}".contains(letter)));
    }

    let mut length = bare_word(text).len();
    if is_scheme(&text[..length]) && text[length..].starts_with(' ') {
        length += 1 + bare_word(&text[length + 1..]).len();
    }
    while let Some(cookie) = text[length..].strip_prefix("; ").map(bare_word)
        && text[..length].contains('=')
        && cookie.contains('=')
    {
        length += "; ".len() + cookie.len();
    }
    (length > 0).then(|| &text[..length])
}

/// The unquoted word that a text starts with, without the punctuation after it.
pub(super) fn bare_word(text: &str) -> &str {
    let is_end = |(at, letter): &(usize, char)| match letter {
        ' ' => !text[..*at].ends_with('\\'),
        // In a query, another name follows.
        '&' => {
            until(&text[at + 1..], |letter| letter == '&' || letter.is_whitespace()).contains('=')
                || text[at + 1..].starts_with(['&', ' '])
        }
        _ => letter.is_whitespace() || QUOTES.contains(letter) || ";<".contains(*letter),
    };
    let word = &text[..text.char_indices().find(is_end).map_or(text.len(), |(at, _)| at)];
    word.trim_end_matches([',', '.', ')', '}', '\\'])
}

/// The inside of the quotation that a text starts with. In JSON that is itself quoted, backslashes precede both marks.
pub(super) fn quoted(text: &str) -> Option<&str> {
    let inside = text.trim_start_matches('\\').strip_prefix(QUOTES)?;
    let mark = &text[..text.len() - inside.len()];
    let is_escaped = |at: usize| (at - inside[..at].trim_end_matches('\\').len()) % 2 == 1;
    let end = inside.match_indices(mark).map(|(at, _)| at).find(|at| !is_escaped(*at));
    Some(&inside[..end.unwrap_or(inside.len())])
}

/// The start of a text, before the first character that `is_end` accepts.
pub(super) fn until(text: &str, is_end: impl Fn(char) -> bool) -> &str {
    &text[..text.find(is_end).unwrap_or(text.len())]
}
