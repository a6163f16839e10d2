//! HTML pages, such as a gateway's error page. Only the title and the first heading say what happened.

use super::arguments::Arguments;
use super::lines::without_long_middle;
use super::phrases::{self, List, Matches};
use super::{Rule, explicit_failure};

/// Whether the whole text is a page.
pub(super) fn is_html(text: &str) -> bool {
    text.get(..5).is_some_and(|start| start.eq_ignore_ascii_case("<!doc") || start.eq_ignore_ascii_case("<html"))
}

/// The title and the first heading of the first page in `text`, as far as it has them.
pub(super) fn headlines(text: &str) -> Vec<String> {
    let is_title = |name: &str| name.eq_ignore_ascii_case("title");
    let is_heading = |name: &str| matches!(name.as_bytes(), [b'h' | b'H', b'1'..=b'6']);
    [element_text(text, is_title), element_text(text, is_heading)].into_iter().flatten().collect()
}

/// `Rule::ServerError` if an error quotes a page with a 5xx status. A headline from the call's arguments is ignored.
pub(super) fn server_error(error: &str, arguments: &Arguments<'_>) -> Option<Rule> {
    for headline in headlines(error) {
        if let Some(rule) = read_headline(&headline)
            && !arguments.contain_words_of(&headline)
        {
            return Some(rule);
        }
    }
    None
}

/// Reads "502 Bad Gateway", "shop.test | 524: A timeout occurred" or "Service Unavailable", but not "Top 500 songs".
fn read_headline(headline: &str) -> Option<Rule> {
    // In a title, `|` and `-` separate clauses, as a colon does. That shows whether a number starts a clause.
    let split_at_dashes = Matches::new(&headline.replace(['|', '-'], ":"));
    let number =
        split_at_dashes.words.iter().filter_map(|word| phrases::error_status(&word.text)).find(|number| *number >= 500);
    // Phrases are matched in the original, where a hyphen may be part of a word: "Gateway Time-out".
    let failure = explicit_failure::find(&Matches::new(headline));

    // A reason phrase such as "Service Unavailable" is enough, even without a number.
    if let Some(Rule::ServerError(status)) = failure {
        return Some(Rule::ServerError(number.unwrap_or(status)));
    }
    // Otherwise the number needs words such as "timed out", or must stand where a status would: "503 Back soon".
    let is_status = failure.is_some_and(Rule::is_ambiguous) || split_at_dashes.has(List::StatusNumber);
    if is_status { number.map(Rule::ServerError) } else { None }
}

/// The text of the first element whose name `is_wanted` selects, without the tags inside it.
fn element_text(html: &str, is_wanted: impl Fn(&str) -> bool) -> Option<String> {
    // Each piece is a tag and the text after it: `<h1>Bad <b>news` has the pieces `h1>Bad ` and `b>news`.
    let mut pieces = html.split('<').skip(1);
    let opening_piece = pieces.find(|piece| is_wanted(tag_name(piece)))?;
    let until_closing_tag = pieces.take_while(|piece| !tag_name(piece).strip_prefix('/').is_some_and(&is_wanted));

    let words: Vec<_> = std::iter::once(opening_piece)
        .chain(until_closing_tag)
        .filter_map(|piece| piece.split_once('>'))
        .flat_map(|(_tag, text)| text.split_whitespace())
        .collect();
    Some(without_long_middle(&words.join(" ")).into_owned())
}

fn tag_name(piece: &str) -> &str {
    piece.split(|letter: char| letter == '>' || letter.is_whitespace()).next().unwrap_or_default()
}
