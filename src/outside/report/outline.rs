//! Keeps the text of `explore`, `advise` and `check` within [`LINES_MAX`] lines.
//!
//! A report is a list of parts. Some have shorter forms, and each [`Cut`] is made only if the report is still too long.

use strum::VariantArray;

/// The most lines that a command prints for one file, unless the user asks for details.
const LINES_MAX: usize = 30;

/// How much of a report to print.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Length {
    /// At most 30 lines, of which the command itself prints some, such as warnings.
    Short {
        /// The number of those lines.
        other_lines: usize,
    },
    /// Everything, as with `--details`.
    Full,
}

impl Length {
    /// The length that a command's `--details` selects.
    pub const fn new(details: bool, other_lines: usize) -> Self {
        if details { Self::Full } else { Self::Short { other_lines } }
    }
}

/// The ways to shorten a report, from the least loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
pub(super) enum Cut {
    /// Every short report makes this cut.
    Details,
    /// The run keeps only its main moments.
    MinorMoments,
    /// Blank lines go.
    Spacing,
    /// Each list becomes one line.
    Lists,
    /// The run keeps only the moment of its harm.
    Moments,
}

/// The parts of a report, each with its forms from the longest.
#[derive(Debug, Default)]
pub(super) struct Outline(Vec<Part>);

#[derive(Debug)]
pub(super) struct Part {
    full: Vec<String>,
    shorter: Vec<(Cut, Vec<String>)>,
}

impl Part {
    /// Adds the form that it has from this cut on. Cuts must be added in their order.
    pub(super) fn or(&mut self, cut: Cut, lines: impl IntoIterator<Item = String>) -> &mut Self {
        self.shorter.push((cut, lines.into_iter().collect()));
        self
    }

    fn after(&self, cut: Option<Cut>) -> &[String] {
        let Some(cut) = cut else { return &self.full };
        self.shorter.iter().rfind(|(own, _)| *own <= cut).map_or(&self.full, |(_, lines)| lines)
    }
}

impl Outline {
    pub(super) fn lines(&mut self, lines: impl IntoIterator<Item = String>) -> &mut Part {
        let index = self.0.len();
        self.0.push(Part { full: lines.into_iter().collect(), shorter: Vec::new() });
        &mut self.0[index]
    }

    pub(super) fn line(&mut self, line: impl Into<String>) -> &mut Part {
        self.lines([line.into()])
    }

    pub(super) fn blank(&mut self) {
        self.line("").or(Cut::Spacing, []);
    }

    /// Adds lines that only the full report has.
    pub(super) fn details(&mut self, lines: impl IntoIterator<Item = String>) {
        self.lines(lines).or(Cut::Details, []);
    }

    /// Adds a line that only the short report has.
    pub(super) fn instead_of_details(&mut self, line: impl Into<String>) {
        self.lines([]).or(Cut::Details, [line.into()]);
    }

    pub(super) fn text(&self, length: Length) -> String {
        let Length::Short { other_lines } = length else { return self.after(None) };
        let fits = |text: &String| text.lines().count() + other_lines <= LINES_MAX;
        let mut forms = Cut::VARIANTS.iter().map(|cut| self.after(Some(*cut)));
        forms.find(fits).unwrap_or_else(|| self.after(Cut::VARIANTS.last().copied()))
    }

    fn after(&self, cut: Option<Cut>) -> String {
        self.0.iter().flat_map(|part| part.after(cut)).flat_map(|line| [line, "\n"]).collect()
    }
}
