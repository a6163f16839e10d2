//! Groups the letters of a screen into labels.

use super::CELL_WIDTH;
use crate::tui::picture::ResolvedStyle;
use crate::tui::theme::rgb::Rgb;

/// The distance from the middle of a row to its baseline.
const BASELINE: i32 = 7;

/// Neighbouring words in one style.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::export) struct Label {
    pub(in crate::export) baseline: i32,
    left: i32,
    width: i32,
    /// The number of cells that are not blank.
    cells: usize,
    pub(in crate::export) text: String,
    pub(super) colour: Rgb,
    is_bold: bool,
    is_underlined: bool,
    script: Script,
}

/// Letters of different kinds never share a label, because they come from fonts with different widths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Script {
    /// Latin, Greek and Cyrillic letters and punctuation, which monospace fonts have.
    Monospace,
    /// Other letters. They may join up, or run from right to left.
    Proportional,
    /// Symbols and wide letters. One stands in the middle of its cells, and only its repetitions share its label.
    Symbol,
}

impl Script {
    fn of(symbol: &str, width: i32) -> Self {
        match symbol.chars().next() {
            _ if width > CELL_WIDTH => Self::Symbol,
            Some(..'\u{530}' | '\u{2010}'..='\u{2026}') => Self::Monospace,
            Some(letter) if letter.is_alphanumeric() => Self::Proportional,
            _ => Self::Symbol,
        }
    }
}

impl Label {
    fn is_single_symbol(&self) -> bool {
        self.script == Script::Symbol && self.cells == 1
    }

    /// The `x` attribute: the left edge, or the middle of a single symbol.
    pub(in crate::export) fn x(&self) -> i32 {
        if self.is_single_symbol() { self.left + self.width / 2 } else { self.left }
    }

    /// The `textLength` attribute. A single symbol keeps its shape.
    pub(in crate::export) fn length(&self) -> Option<i32> {
        (!self.is_single_symbol()).then_some(self.width)
    }

    /// Whether adjusting the space between the letters is not enough to make them fit.
    pub(in crate::export) fn is_proportional(&self) -> bool {
        self.script != Script::Monospace && !self.is_single_symbol()
    }

    /// Each with a leading space.
    pub(super) fn classes(&self) -> String {
        let classes = [(self.is_bold, " b"), (self.is_underlined, " u"), (self.is_single_symbol(), " m")];
        classes.into_iter().filter(|(applies, _)| *applies).map(|(_, class)| class).collect()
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
    pub(super) fn add(&mut self, symbol: &str, left: i32, middle: i32, width: i32, style: ResolvedStyle) {
        let script = Script::of(symbol, width);
        let baseline = middle + BASELINE;
        // The cell joins the last label if it has the same row, script and style, and at most one space lies between
        // them.
        if self.is_open
            && let Some(label) = self.labels.last_mut()
            && (label.baseline, label.script) == (baseline, script)
            && (label.colour, label.is_bold, label.is_underlined) == (style.text, style.bold, style.underlined)
            && let gap @ (0 | CELL_WIDTH) = left - label.left - label.width
            && (script != Script::Symbol || (gap == 0 && label.text.ends_with(symbol)))
        {
            label.text.push_str(if gap == 0 { "" } else { " " });
            label.text.push_str(symbol);
            label.width += gap + width;
            label.cells += 1;
            return;
        }
        self.is_open = true;
        self.labels.push(Label {
            baseline,
            left,
            width,
            cells: 1,
            text: symbol.to_owned(),
            colour: style.text,
            is_bold: style.bold,
            is_underlined: style.underlined,
            script,
        });
    }

    /// Ends the last label, because something else is drawn after it.
    pub(super) const fn interrupt(&mut self) {
        self.is_open = false;
    }

    pub(super) fn into_labels(self) -> Vec<Label> {
        self.labels
    }
}
