//! A page of code, with its numbered steps below it.
//!
//! ```text
//! ╭ retry.py ───────────────────────╮
//! │  1  key = saved_key(id)         │
//! │     for attempt in attempts:    │
//! │  2    send(key, args)           │
//! ╰─────────────────────────────────╯
//!    1  Save the key first.
//!    2  Send it on every attempt.
//! ```
//!
//! A tall page adds blank rows. A short page leaves out the box, and may shorten the steps to `1 Save  2 Send`.
//! A step appears only if its number is in the code.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Line;
use retryscope_core::lesson::staging::Step;

use super::code;
use super::geometry::split_at_column;
use super::lines::{LineBuilder, capped_u16, skip_rows, without_left_margin, write_all};
use super::pane::PaneBorder;
use super::text_block::wrap_prose;
use crate::explain::code::CodeView;
use crate::theme::{Appearance, StyleRole};

/// The columns of a step's number, with the space after it.
const NUMBER_COLUMNS: usize = 4;
/// The columns on each side of the code in its box: the border and a space.
const BOX_SIDE_COLUMNS: u16 = 2;
/// The top and bottom borders of the box.
const BORDER_ROWS: u16 = 2;
/// The page's left margin, which [`without_left_margin`] leaves.
const MARGIN: u16 = 1;
/// The column of the page at which the code starts in its box.
const CODE_INDENT: u16 = MARGIN + BOX_SIDE_COLUMNS;
/// The row above code that has no box.
const TITLE_ROWS: usize = 1;

pub(crate) struct Listing<'a> {
    appearance: Appearance,
    code: &'a CodeView,
    steps: &'a [Step],
    /// The wrapped text of each step, after its number.
    explanations: Vec<Vec<Line<'static>>>,
}

impl<'a> Listing<'a> {
    pub(crate) fn new(appearance: Appearance, code: &'a CodeView, steps: &'a [Step], columns: u16) -> Self {
        let explanations = steps.iter().enumerate().map(|(index, step)| explanation(appearance, index, step, columns));
        Self { appearance, code, steps, explanations: explanations.collect() }
    }

    /// The rows of the code in its box, and of the steps.
    pub(crate) fn boxed_rows(&self) -> u16 {
        capped_u16(self.code.lines.len() + usize::from(BORDER_ROWS) + self.explanation_rows())
    }

    fn explanation_rows(&self) -> usize {
        self.explanations.iter().map(Vec::len).sum()
    }

    pub(crate) fn draw(&self, frame: &mut Frame<'_>, area: Rect) {
        self.shortened_for(area).as_ref().unwrap_or(self).draw_code_and_steps(frame, area);
    }

    /// Whether [`Self::draw`] has a row for every statement. The listing must have steps.
    pub(crate) fn shows_every_statement(&self, area: Rect) -> bool {
        self.shortened_for(area).as_ref().unwrap_or(self).unboxed_lines(without_left_margin(area)).is_some()
    }

    /// The rows of each step, with its number.
    pub(crate) fn explanations(&self) -> &[Vec<Line<'static>>] {
        &self.explanations
    }

    /// This listing with only the verbs of its steps, if the area is too short for their sentences.
    fn shortened_for(&self, area: Rect) -> Option<Self> {
        if self.rows_without_box_or_blanks() <= area.height {
            return None;
        }
        Some(Self { explanations: vec![vec![self.verb_row()?]], ..*self })
    }

    /// The rows of the title, the code without its blank lines, and the steps.
    fn rows_without_box_or_blanks(&self) -> u16 {
        let code_rows = self.code.lines.iter().filter(|line| !line.text.trim().is_empty()).count();
        capped_u16(TITLE_ROWS + code_rows + self.explanation_rows())
    }

    /// The first word of every step in one row, such as `1 Name  2 Pin`. `None` unless every step declares its verb.
    fn verb_row(&self) -> Option<Line<'static>> {
        if self.steps.is_empty() {
            return None;
        }

        let mut row = LineBuilder::new(self.appearance);
        for (index, step) in self.steps.iter().enumerate() {
            let verb = step.verb.as_ref()?;
            row = row.append(step_number(self.appearance, Some(index))).text(StyleRole::Title, format!("{verb} "));
        }
        Some(row.into_line())
    }

    fn draw_code_and_steps(&self, frame: &mut Frame<'_>, area: Rect) {
        let has_box = self.boxed_rows() <= area.height
            && self.code_fits(area.width.saturating_sub(CODE_INDENT + BOX_SIDE_COLUMNS));
        let spacing = Spacing::within(area.height.saturating_sub(self.boxed_rows()), self);
        let code_area = without_left_margin(area);
        let code_rows = if has_box {
            self.draw_boxed(frame, code_area, spacing)
        } else if let Some(lines) = self.unboxed_lines(code_area) {
            write_all(frame, code_area, &lines);
            capped_u16(lines.len())
        } else {
            // This can hide more lines and scroll. It has no numbers, so the steps would have nothing to point at.
            let height = area.height.min(capped_u16(self.code.lines.len() + TITLE_ROWS));
            return code::draw(frame, Rect { height, ..code_area }, self.appearance, self.code);
        };

        // The numbers line up with those in the code, if that leaves room for the text.
        let widest = self.explanations.iter().flatten().map(Line::width).max().unwrap_or(0);
        let preferred_indent = if has_box { CODE_INDENT } else { MARGIN };
        let indent = preferred_indent.min(area.width.saturating_sub(capped_u16(widest)));
        let [_, mut steps_area] = split_at_column(skip_rows(area, (code_rows + spacing.above_steps).into()), indent);
        for lines in &self.explanations {
            write_all(frame, steps_area, lines);
            steps_area = skip_rows(steps_area, lines.len() + usize::from(spacing.between_steps));
        }
    }

    /// Returns the height of the box.
    fn draw_boxed(&self, frame: &mut Frame<'_>, area: Rect, spacing: Spacing) -> u16 {
        let mut lines = self.code_lines(area.width.saturating_sub(2 * BOX_SIDE_COLUMNS));
        if spacing.between_lines > 0 {
            lines = double_spaced(lines);
        }
        let height = capped_u16(lines.len()) + BORDER_ROWS + 2 * spacing.padding;
        let title = code::full_title(self.code);
        let inner = PaneBorder::new(self.appearance, &title).draw(frame, Rect { height, ..area });
        write_all(frame, inner.inner(Margin::new(1, spacing.padding)), lines);
        height
    }

    /// The numbered code without a box. `None` if there are no steps to number, or if the code is too tall even though
    /// the steps keep at most half of the area.
    fn unboxed_lines(&self, area: Rect) -> Option<Vec<Line<'static>>> {
        if self.steps.is_empty() {
            return None;
        }
        let free_rows = usize::from(area.height - capped_u16(self.explanation_rows()).min(area.height / 2));

        // If the code is too tall, drop its blank lines, then its comment lines, and last its title.
        let mut lines = self.code_lines(area.width);
        if TITLE_ROWS + lines.len() > free_rows {
            lines.retain(has_text);
        }
        if TITLE_ROWS + lines.len() > free_rows {
            lines.retain(|line| !line.to_string().trim_start().starts_with("# "));
        }
        if TITLE_ROWS + lines.len() <= free_rows {
            lines.insert(0, Line::styled(code::full_title(self.code), self.appearance.style(StyleRole::Dim)));
        }
        (lines.len() <= free_rows).then_some(lines)
    }

    fn code_fits(&self, columns: u16) -> bool {
        self.code_lines(columns).iter().all(|line| line.width() <= columns.into())
    }

    /// The styled code, with each step's number before its line. A line that is wider than `columns` loses its comment.
    pub(crate) fn code_lines(&self, columns: u16) -> Vec<Line<'static>> {
        let lines = self.code.lines.iter().zip(1..).map(|(line, line_number)| {
            let start = if self.steps.is_empty() {
                code::line_markers(self.appearance, self.code, line)
            } else {
                let index = self.steps.iter().position(|step| step.line == line_number);
                code::with_diff_sign(step_number(self.appearance, index), self.code, line)
            };
            code::with_text(start, line, columns).into_line()
        });
        lines.collect()
    }
}

/// The blank rows of a page, each 0 or 1.
#[derive(Clone, Copy)]
struct Spacing {
    above_steps: u16,
    /// Inside the box, above and below the code.
    padding: u16,
    between_steps: u16,
    /// Only a listing with steps is spread out, which keeps their numbers apart.
    between_lines: u16,
}

impl Spacing {
    /// Hands out the `spare` rows in the order of the fields. Each kind of gap gets all its rows, or none.
    fn within(mut spare: u16, listing: &Listing<'_>) -> Self {
        let has_steps = !listing.steps.is_empty();
        if has_steps {
            // One row stays blank, between the last step and the key bar at the bottom of the screen.
            spare = spare.saturating_sub(1);
        }
        Self {
            above_steps: take_one_row_per_gap(1, &mut spare),
            padding: take_one_row_per_gap(2, &mut spare),
            between_steps: take_one_row_per_gap(listing.steps.len().saturating_sub(1), &mut spare),
            between_lines: if has_steps { take_one_row_per_gap(listing.code.lines.len(), &mut spare) } else { 0 },
        }
    }
}

/// Takes one of the `spare` rows for each of `count` gaps. Returns the height of a gap: 1, or 0 if too few are spare.
fn take_one_row_per_gap(count: usize, spare: &mut u16) -> u16 {
    let Some(remaining) = spare.checked_sub(capped_u16(count)) else { return 0 };
    *spare = remaining;
    1
}

/// The wrapped text of a step. The first row starts with the step's number, and the other rows with as many spaces.
fn explanation(appearance: Appearance, index: usize, step: &Step, columns: u16) -> Vec<Line<'static>> {
    let text_columns = usize::from(columns).saturating_sub(NUMBER_COLUMNS);
    let mut lines = wrap_prose(appearance, StyleRole::Title, &step.sentence(), text_columns);
    for (row, line) in lines.iter_mut().enumerate() {
        let prefix = step_number(appearance, if row == 0 { Some(index) } else { None });
        line.spans.splice(..0, prefix.into_line().spans);
    }
    lines
}

/// Puts a blank row before each line of code but the first. A blank line stays, so that it still separates two parts.
fn double_spaced(lines: Vec<Line<'static>>) -> Vec<Line<'static>> {
    let mut spaced = Vec::new();
    for line in lines {
        if !spaced.is_empty() && has_text(&line) {
            spaced.push(Line::default());
        }
        spaced.push(line);
    }
    spaced
}

fn has_text(line: &Line<'_>) -> bool {
    line.spans.iter().any(|span| !span.content.trim().is_empty())
}

/// The number of the step with this index, or as many spaces.
fn step_number(appearance: Appearance, index: Option<usize>) -> LineBuilder {
    let builder = LineBuilder::new(appearance);
    let builder = match index {
        Some(index) => builder.styled_text(format!(" {} ", index + 1), appearance.filled(StyleRole::Highlight)),
        None => builder,
    };
    builder.pad_to(NUMBER_COLUMNS)
}
