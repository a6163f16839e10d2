//! HTML pages, such as a gateway's error page. Only the title and the first heading say what happened.

use super::arguments::Arguments;
use super::lines::ends;
use super::phrases::{self, List, Matches};
use super::{Kind, Rule, error};

/// Whether the whole text is a page.
pub(super) fn is_page(text: &str) -> bool {
    text.get(..5).is_some_and(|start| start.eq_ignore_ascii_case("<!doc") || start.eq_ignore_ascii_case("<html"))
}

/// The title and the first heading of the first page in `text`, as far as it has them.
pub(super) fn headlines(text: &str) -> Vec<String> {
    let is_title = |name: &str| name.eq_ignore_ascii_case("title");
    let is_heading = |name: &str| matches!(name.as_bytes(), [b'h' | b'H', b'1'..=b'6']);
    [element_text(text, is_title), element_text(text, is_heading)].into_iter().flatten().collect()
}

/// The 5xx status of a page that an error quotes. A page from the call's own arguments is only an echo.
pub(super) fn server_error(error: &str, arguments: &Arguments<'_>) -> Option<Rule> {
    for headline in headlines(error) {
        if let Some(rule) = read_headline(&headline)
            && !arguments.contain(&headline)
        {
            return Some(rule);
        }
    }
    None
}

/// Reads "502 Bad Gateway", "shop.test | 524: A timeout occurred" or "Service Unavailable", but not "Top 500 songs".
fn read_headline(headline: &str) -> Option<Rule> {
    let found = Matches::new(&headline.replace(['|', '-'], ":"));
    let status = found.words.iter().filter_map(|word| phrases::error_status(&word.text)).find(|status| *status >= 500);
    match error::read_named(&Matches::new(headline)) {
        Some(Rule::ServerError(named)) => Some(Rule::ServerError(status.unwrap_or(named))),
        Some(rule) if rule.kind() == Kind::AmbiguousError => status.map(Rule::ServerError),
        _ if found.has(List::StatusNumber) => status.map(Rule::ServerError),
        _ => None,
    }
}

/// The text of the first element whose name `is_wanted` selects, without the tags inside it.
fn element_text(text: &str, is_wanted: impl Fn(&str) -> bool) -> Option<String> {
    fn name(tag: &str) -> &str {
        tag.split(|letter: char| letter == '>' || letter.is_whitespace()).next().unwrap_or_default()
    }
    // Each piece is a tag and the text after it.
    let mut pieces = text.split('<').skip(1).skip_while(|piece| !is_wanted(name(piece))).peekable();
    pieces.peek()?;
    let inside = pieces.take_while(|piece| !name(piece).strip_prefix('/').is_some_and(&is_wanted));
    let words: Vec<_> =
        inside.filter_map(|piece| piece.split_once('>')).flat_map(|(_, text)| text.split_whitespace()).collect();
    Some(ends(&words.join(" ")).into_owned())
}
