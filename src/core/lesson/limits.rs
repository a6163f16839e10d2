//! The space available to each text of a lesson on the smallest supported screen, 60×18.
//! Only code listings may need a larger screen.
//!
//! Text within these limits is shown in full. Longer text gets a warning and may be truncated. Most limits are
//! named after the field of a lesson file that they apply to.

use crate::model::text::{fit, width, wrap};

/// The space for a text, in terminal cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limit {
    pub rows: usize,
    pub columns: usize,
}

pub const TITLE: Limit = Limit { rows: 1, columns: 40 };
pub const ABOUT: Limit = Limit { rows: 3, columns: 58 };
pub const CHAPTER: Limit = Limit { rows: 1, columns: 34 };
/// The title of an advanced chapter, which is often a whole question.
pub(super) const ADVANCED_CHAPTER: Limit = Limit { rows: 1, columns: 41 };
/// All sentences of one page, together.
pub const SAY: Limit = Limit { rows: 3, columns: 58 };
pub const NOTE: Limit = Limit { rows: 3, columns: 58 };
/// The text of a question.
pub const ASK: Limit = Limit { rows: 2, columns: 56 };
pub const OPTION: Limit = Limit { rows: 1, columns: 50 };
/// Why an option is right or tempting.
pub const WHY: Limit = Limit { rows: 2, columns: 56 };
pub(super) const HEADLINE: Limit = Limit { rows: 2, columns: 56 };

/// The title, paragraphs and link of a text page, together.
pub(super) const TEXT_PAGE: Limit = Limit { rows: 14, columns: 56 };
/// One message of a chat.
pub(super) const CHAT: Limit = Limit { rows: 2, columns: 50 };
/// What one party, such as the harness, provides on a diagram slide.
pub(super) const DIAGRAM_ROLE: Limit = Limit { rows: 2, columns: 48 };
/// The name of a fix in the title row, such as "verify then retry", and the verb that starts a [`STEP`].
pub(super) const NAME: Limit = Limit { rows: 1, columns: 20 };
/// The title of the ledger on a chat page, such as "Card statement", or of one of two runs on a page.
pub(super) const PANE_TITLE: Limit = CHAPTER;
pub(super) const BAR_LABEL: Limit = OPTION;
/// One numbered explanation below a code listing.
pub(super) const STEP: Limit = Limit { rows: 2, columns: 54 };
/// Code above a run: its rows at 80×24, and its columns at 60×18.
pub(super) const CODE_PANE: Limit = Limit { rows: 8, columns: 54 };
/// Code on a page of its own, at 80×24.
pub(super) const CODE_PAGE: Limit = Limit { rows: 18, columns: 76 };
/// The sentences of a question without a picture.
pub(super) const SAY_WITHOUT_PICTURE: Limit = Limit { rows: 7, columns: 58 };

/// The hard limit for any text. It bounds the cost of wrapping text on every frame.
const CHARACTERS_MAX: usize = 2_000;

/// The error message for text that is blank or exceeds the hard limit.
pub(crate) fn text_error(text: &str) -> Option<String> {
    if text.trim().is_empty() {
        return Some("found no words, allowed: text".to_owned());
    }
    let length = text.chars().count();
    (length > CHARACTERS_MAX).then(|| format!("found {length} characters, allowed: at most {CHARACTERS_MAX}"))
}

impl Limit {
    /// The rows that `text` needs, if a word that is too wide continues on the next one.
    pub(super) fn rows_of(self, text: &str) -> usize {
        wrap(text, self.columns).iter().map(|line| width(line).div_ceil(self.columns)).sum()
    }

    /// The warning for text that does not fit.
    pub(crate) fn overflow_warning(self, text: &str) -> Option<String> {
        let Self { rows, columns } = self;
        let lines = wrap(text, columns);
        let problem = if rows == 1 && width(text) > columns {
            format!("{} columns wide, but only {columns} fit", width(text))
        } else if let Some(word) = lines.iter().find(|line| width(line) > columns) {
            format!("the word \"{}\" is wider than {columns} columns", fit(word, 20, "..."))
        } else if lines.len() > rows {
            format!("{} lines of {columns} columns, but only {rows} fit", lines.len())
        } else {
            return None;
        };
        Some(format!("{problem}; it may be truncated"))
    }
}
