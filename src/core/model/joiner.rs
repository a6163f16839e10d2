//! The two joiners, U+200C and U+200D. They have no width, but words in Persian, Sinhala and other scripts are misspelt
//! without them.

const NON_JOINER: char = '\u{200C}';
const JOINER: char = '\u{200D}';

pub(crate) const fn is_joiner(c: char) -> bool {
    matches!(c, NON_JOINER | JOINER)
}

/// The form in which saved data identifies a [`Text`](super::Text): with every joiner as an escape, such as `\u{200c}`.
///
/// Versions up to 0.1.13 showed all joiners in that way, and their workshops and progress must still be recognised.
pub fn escape_joiners(text: &str) -> String {
    text.replace(NON_JOINER, r"\u{200c}").replace(JOINER, r"\u{200d}")
}
