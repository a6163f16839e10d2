//! Groups the letters of a screen into *labels*, each of which becomes one SVG `<text>` element.
//!
//! For example, `✓ 1 charge   late` gives three labels. `✓` is separate because it is a symbol, and `late` because more
//! than one space precedes it.

use retryscope_screen::theme::rgb::Rgb;
use retryscope_screen::widgets::picture::ResolvedStyle;

use super::CELL_WIDTH;

/// The distance from the middle of a row to its baseline, in `viewBox` units.
const BASELINE_OFFSET: i32 = 7;

/// Neighbouring words in one style.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::export) struct Label {
    pub(in crate::export) baseline: i32,
    left: i32,
    width: i32,
    /// The number of cells that are not blank.
    cells: usize,
    pub(in crate::export) text: String,
    pub(super) style: TextStyle,
    letter_kind: LetterKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct TextStyle {
    pub(super) colour: Rgb,
    is_bold: bool,
    is_underlined: bool,
    is_struck_out: bool,
}

impl TextStyle {
    pub(super) const fn new(style: ResolvedStyle, is_struck_out: bool) -> Self {
        Self { colour: style.text, is_bold: style.bold, is_underlined: style.underlined, is_struck_out }
    }
}

/// Letters of different kinds never share a label, because they come from fonts with different widths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum LetterKind {
    /// Latin, Greek and Cyrillic letters and punctuation, which monospace fonts have.
    Monospace,
    /// Other letters. They may join up, or run from right to left.
    Proportional,
    /// Symbols and wide letters. A single symbol is centred in its cells. Only equal symbols share a label, as in `●●`.
    Symbol,
}

impl LetterKind {
    fn of(cell_text: &str, width: i32) -> Self {
        if width > CELL_WIDTH {
            return Self::Symbol;
        }
        match cell_text.chars().next() {
            // Everything up to the end of Cyrillic, and the punctuation from `‐` to `…`.
            Some(..'\u{530}' | '\u{2010}'..='\u{2026}') => Self::Monospace,
            Some(letter) if letter.is_alphanumeric() => Self::Proportional,
            _ => Self::Symbol,
        }
    }
}

impl Label {
    fn is_single_symbol(&self) -> bool {
        self.letter_kind == LetterKind::Symbol && self.cells == 1
    }

    /// The `x` attribute: the left edge, or the middle of a single symbol.
    pub(in crate::export) fn x(&self) -> i32 {
        if self.is_single_symbol() { self.left + self.width / 2 } else { self.left }
    }

    /// The `textLength` attribute. A single symbol has none, so that it is not stretched.
    pub(in crate::export) fn text_length(&self) -> Option<i32> {
        if self.is_single_symbol() { None } else { Some(self.width) }
    }

    /// Whether the letters themselves must be stretched to fit. For monospace letters, adjusting the spacing is enough.
    pub(in crate::export) fn needs_stretched_glyphs(&self) -> bool {
        self.letter_kind != LetterKind::Monospace && !self.is_single_symbol()
    }

    /// Its classes in [`STYLE`](super::STYLE), each with a leading space.
    pub(super) fn classes(&self) -> String {
        let TextStyle { is_bold, is_underlined, is_struck_out, .. } = self.style;
        let classes = [(is_bold, " b"), (is_underlined, " u"), (is_struck_out, " x"), (self.is_single_symbol(), " m")];
        classes.into_iter().filter(|(applies, _)| *applies).map(|(_, class)| class).collect()
    }

    /// Whether a cell that starts at `left` may follow. Words may have one space between them, but symbols must be
    /// equal and adjacent.
    fn may_continue_with(&self, cell_text: &str, left: i32) -> bool {
        let gap = left - self.right();
        match self.letter_kind {
            LetterKind::Monospace | LetterKind::Proportional => gap == 0 || gap == CELL_WIDTH,
            LetterKind::Symbol => gap == 0 && self.text.ends_with(cell_text),
        }
    }

    const fn right(&self) -> i32 {
        self.left + self.width
    }
}

#[derive(Default)]
pub(super) struct Labels {
    labels: Vec<Label>,
    /// Whether the last label may grow.
    is_open: bool,
}

impl Labels {
    /// Adds a cell that is not blank. Cells must come in reading order.
    pub(super) fn add(&mut self, cell_text: &str, left: i32, middle_y: i32, width: i32, style: TextStyle) {
        let letter_kind = LetterKind::of(cell_text, width);
        let baseline = middle_y + BASELINE_OFFSET;
        if self.is_open
            && let Some(label) = self.labels.last_mut()
            && label.baseline == baseline
            && label.letter_kind == letter_kind
            && label.style == style
            && label.may_continue_with(cell_text, left)
        {
            let gap = left - label.right();
            if gap > 0 {
                label.text.push(' ');
            }
            label.text.push_str(cell_text);
            label.width += gap + width;
            label.cells += 1;
            return;
        }

        self.is_open = true;
        self.labels.push(Label { baseline, left, width, cells: 1, text: cell_text.to_owned(), style, letter_kind });
    }

    /// Ends the last label, because something else is drawn after it.
    pub(super) const fn end_label(&mut self) {
        self.is_open = false;
    }

    pub(super) fn into_labels(self) -> Vec<Label> {
        self.labels
    }
}
