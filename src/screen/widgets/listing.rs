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

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Line;
use retryscope_core::internal::lesson::Step;

use super::code;
use super::geometry::split;
use super::lines::{LineBuilder, capped_u16, indented, skip_rows, write_all};
use super::pane::Border;
use super::text_block::prose;
use crate::explain::code::CodeView;
use crate::theme::{Appearance, StyleRole};

/// The columns of a step's number, with the space after it.
const NUMBER_COLUMNS: usize = 4;
/// The column at which the code starts in its box.
const CODE_INDENT: u16 = 3;

pub(crate) struct Listing<'a> {
    appearance: Appearance,
    code: &'a CodeView,
    steps: &'a [Step],
    /// The wrapped text of each step, after its number.
    explanations: Vec<Vec<Line<'static>>>,
}

impl<'a> Listing<'a> {
    pub(crate) fn new(appearance: Appearance, code: &'a CodeView, steps: &'a [Step], columns: u16) -> Self {
        Self { appearance, code, steps, explanations: explanations(appearance, steps, columns) }
    }

    /// The rows of the code in its box, and of the steps.
    pub(crate) fn boxed_rows(&self) -> u16 {
        capped_u16(self.code.lines.len() + 2 + self.explanation_rows())
    }

    fn explanation_rows(&self) -> usize {
        self.explanations.iter().map(Vec::len).sum()
    }

    pub(crate) fn draw(&self, frame: &mut Frame<'_>, area: Rect) {
        if self.unboxed_rows() > area.height
            && let Some(verbs) = self.verbs()
        {
            return Self { explanations: vec![vec![verbs]], ..*self }.draw_with_explanations(frame, area);
        }
        self.draw_with_explanations(frame, area);
    }

    /// The rows of the code below its title, and of the steps.
    fn unboxed_rows(&self) -> u16 {
        let code_rows = self.code.lines.iter().filter(|line| !line.text.trim().is_empty()).count();
        capped_u16(1 + code_rows + self.explanation_rows())
    }

    /// The steps in one row, such as `1 Name  2 Pin`, which leaves a small page to the code. Every step needs a verb.
    fn verbs(&self) -> Option<Line<'static>> {
        if self.steps.is_empty() {
            return None;
        }

        let mut row = LineBuilder::new(self.appearance);
        for (index, step) in self.steps.iter().enumerate() {
            let verb = step.verb.as_ref()?;
            row = row.append(number(self.appearance, Some(index))).text(StyleRole::Title, format!("{verb} "));
        }
        Some(row.line())
    }

    fn draw_with_explanations(&self, frame: &mut Frame<'_>, area: Rect) {
        let has_box = self.boxed_rows() <= area.height && self.fits(area.width.saturating_sub(CODE_INDENT + 2));
        let spacing = Spacing::within(area.height.saturating_sub(self.boxed_rows()), self);
        let code_rows = if has_box {
            self.draw_boxed(frame, indented(area), spacing)
        } else {
            self.draw_unboxed(frame, indented(area))
        };
        // The numbers line up with those in the code, if that leaves room for the text.
        let widest = self.explanations.iter().flatten().map(Line::width).max().unwrap_or(0);
        let indent = area.width.saturating_sub(capped_u16(widest)).min(if has_box { CODE_INDENT } else { 1 });
        let [_, mut rest] = split(skip_rows(area, (code_rows + spacing.above_steps).into()), indent);
        for lines in &self.explanations {
            write_all(frame, rest, lines);
            rest = skip_rows(rest, lines.len() + usize::from(spacing.between_steps));
        }
    }

    /// Returns the rows of the box.
    fn draw_boxed(&self, frame: &mut Frame<'_>, area: Rect, spacing: Spacing) -> u16 {
        let mut lines = self.lines(area.width.saturating_sub(4));
        if spacing.between_lines > 0 {
            lines = double_spaced(lines);
        }
        let height = capped_u16(lines.len()) + 2 + 2 * spacing.padding;
        let title = code::caption(self.code, self.code.lines.len());
        let inner = Border::new(self.appearance, &title).draw(frame, Rect { height, ..area });
        write_all(frame, inner.inner(Margin::new(1, spacing.padding)), lines);
        height
    }

    /// Draws the code without a box, and returns its rows. The steps keep at most half of the area.
    fn draw_unboxed(&self, frame: &mut Frame<'_>, area: Rect) -> u16 {
        let room = area.height - capped_u16(self.explanation_rows()).min(area.height / 2);
        let area = Rect { height: room.min(capped_u16(self.code.lines.len() + 1)), ..area };
        let title = code::caption(self.code, self.code.lines.len());
        let mut lines = vec![Line::styled(title, self.appearance.style(StyleRole::Dim))];
        lines.extend(self.lines(area.width));
        if lines.len() > area.height.into() {
            lines.retain(is_code);
        }
        if lines.len() > area.height.into() {
            lines.retain(|line| !line.to_string().trim_start().starts_with("# "));
        }
        if self.steps.is_empty() || lines.len() > area.height.into() {
            code::draw(frame, area, self.appearance, self.code);
        } else {
            write_all(frame, area, lines);
        }
        area.height
    }

    fn fits(&self, columns: u16) -> bool {
        self.lines(columns).iter().all(|line| line.width() <= columns.into())
    }

    /// A line that is wider than `columns` loses its comment.
    fn lines(&self, columns: u16) -> Vec<Line<'static>> {
        let lines = self.code.lines.iter().zip(1..).map(|(line, line_number)| {
            let start = if self.steps.is_empty() {
                code::line_start(self.appearance, self.code, line)
            } else {
                let index = self.steps.iter().position(|step| step.line == line_number);
                code::with_marker(number(self.appearance, index), self.code, line)
            };
            code::with_text(start, line, columns).line()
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
    /// Hands out the spare rows in the order of the fields.
    fn within(mut spare: u16, listing: &Listing<'_>) -> Self {
        let mut afford = |rows: usize| {
            let is_affordable = capped_u16(rows) <= spare;
            spare -= if is_affordable { capped_u16(rows) } else { 0 };
            u16::from(is_affordable)
        };
        if !listing.steps.is_empty() {
            // This row stays blank, between the last step and the key bar.
            afford(1);
        }
        Self {
            above_steps: afford(1),
            padding: afford(2),
            between_steps: afford(listing.steps.len().saturating_sub(1)),
            between_lines: if listing.steps.is_empty() { 0 } else { afford(listing.code.lines.len()) },
        }
    }
}

/// The wrapped text of each step, after its number.
fn explanations(appearance: Appearance, steps: &[Step], columns: u16) -> Vec<Vec<Line<'static>>> {
    let columns = usize::from(columns).saturating_sub(NUMBER_COLUMNS);
    let explanation = |(index, step): (usize, &Step)| {
        let mut lines = prose(appearance, StyleRole::Title, &step.sentence(), columns);
        for (row, line) in lines.iter_mut().enumerate() {
            line.spans.splice(..0, number(appearance, (row == 0).then_some(index)).line().spans);
        }
        lines
    };
    steps.iter().enumerate().map(explanation).collect()
}

/// Puts a blank row before each line of code but the first. A blank line stays, so that it still separates two parts.
fn double_spaced(lines: Vec<Line<'static>>) -> Vec<Line<'static>> {
    let mut spaced = Vec::new();
    for line in lines {
        if !spaced.is_empty() && is_code(&line) {
            spaced.push(Line::default());
        }
        spaced.push(line);
    }
    spaced
}

fn is_code(line: &Line<'_>) -> bool {
    line.spans.iter().any(|span| !span.content.trim().is_empty())
}

/// The number of the step with this index, or as many spaces.
fn number(appearance: Appearance, index: Option<usize>) -> LineBuilder {
    let words = LineBuilder::new(appearance);
    let words = match index {
        Some(index) => words.styled_text(format!(" {} ", index + 1), appearance.filled(StyleRole::Key)),
        None => words,
    };
    words.pad_to(NUMBER_COLUMNS)
}
