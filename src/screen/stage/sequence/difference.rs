//! Shortens a text without hiding how it differs from another text.
//!
//! An ordinary abbreviation keeps the start, so "will arrive on Monday" and "will arrive on Tuesday" would look the
//! same. Here they become "…Monday" and "…Tuesday".

use super::label::abbreviations;
use crate::theme::{Appearance, Glyph};
use crate::widgets::lines::last_chars;

/// Alternative forms of `text`, longest first. Each keeps the first difference from `other` visible.
pub(super) fn forms_showing_difference(appearance: Appearance, text: &str, other: Option<&str>) -> Vec<String> {
    /// A difference within this many bytes of a text's start counts as visible in every abbreviation.
    const ALWAYS_VISIBLE_BYTES: usize = 6;

    let pairs = text.chars().zip(other.unwrap_or_default().chars());
    let common_bytes: usize =
        pairs.take_while(|(left, right)| left == right).map(|(shared, _)| shared.len_utf8()).sum();
    let mut forms = abbreviations(appearance, text);
    let differs_early = common_bytes <= ALWAYS_VISIBLE_BYTES;
    if differs_early || other == Some(text) {
        return forms;
    }

    let common = &text[..common_bytes];
    let start = match common.rfind(' ') {
        // The difference is early in a word, so start with that word: `…Tuesday`.
        Some(space) if common_bytes - space <= ALWAYS_VISIBLE_BYTES => space + 1,
        // The difference is deep in a word. Beside `order-2024-0017`, `order-2024-0018` becomes `…0018`.
        _ => common_bytes - last_chars(common, 3).len(),
    };
    let ending = format!("{}{}", appearance.glyph(Glyph::Ellipsis), &text[start..]);
    // Keep only the uncut form, because the others may end before the difference.
    forms.retain(|form| form == text);
    forms.extend(abbreviations(appearance, &ending));
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_that_differ_late_still_differ_when_shortened() {
        let first = "\"Your order has shipped and will arrive on Monday\"";
        let second = "\"Your order has shipped and will arrive on Tuesday\"";
        let shortest = |text, other| forms_showing_difference(Appearance::default(), text, Some(other)).pop().unwrap();
        assert_eq!([shortest(first, second), shortest(second, first)], ["…Monday\"", "…Tuesday\""]);
    }
}
