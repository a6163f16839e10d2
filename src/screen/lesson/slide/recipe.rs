//! A recipe: its numbered steps, and what follows each kind of response.
//!
//! ```text
//!  1 NAME   the operation with an ID from your own data.
//!  2 PIN    a key and the first arguments to that ID.
//! ╭ After each attempt ───────────────────────╮
//! │ A success ········· ✓ report completed    │
//! │ Anything else ····· ◆ ask a person        │
//! ╰───────────────────────────────────────────╯
//! ```
//!
//! Each row of the box is a *decision*.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Line;
use retryscope_core::lesson::staging::{NextStep, RecipeDecision, Step};
use retryscope_core::model::text::width;
use retryscope_core::trace::OutcomeKind;

use crate::lesson::input::PageInput;
use crate::lesson::page;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::geometry;
use crate::widgets::lines::{
    LineBuilder, capped_u16, skip_rows, width_inside_margins, without_left_margin, wrap, write_all, write_line,
    write_paragraph,
};
use crate::widgets::outcome::outcome_style;
use crate::widgets::pane::PaneBorder;
use crate::widgets::text_block::{TextBlock, wrap_prose};

const TITLE: &str = "After each attempt";
/// In a wider box, it would be hard to see which result belongs to which response.
const COLUMNS_MAX: u16 = 108;
/// The three columns of `" 1 "` before a step's verb, plus one blank column before the rest of its sentence.
const NUMBER_COLUMNS: usize = 4;
const BORDER_ROWS: usize = 2;
/// The border and a space on each side of the table.
const BOX_COLUMNS: u16 = 4;
/// The colours of the verbs, in order. Each is the colour that other screens give to the subject of that step.
const VERB_ROLES: [StyleRole; 4] = [
    StyleRole::Title,          // An operation ID
    StyleRole::IdempotencyKey, // An idempotency key
    StyleRole::Request,        // A request
    StyleRole::Unknown,        // A person
];

/// A next step starts with its glyph, which has a space on each side.
const GLYPH_COLUMNS: usize = 3;
/// Sets the further lines of a response apart from the next decision.
const INDENT: &str = "  ";
const GAP_MIN: usize = 1;
const GAP_MAX: usize = 5;

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &PageInput<'_>,
    steps: &[Step],
    decisions: &[RecipeDecision],
) {
    let appearance = input.view.appearance;
    let area = geometry::centered_columns(area, COLUMNS_MAX);
    let columns = width_inside_margins(area);
    let steps = step_lines(appearance, steps, columns);

    let mut headline = TextBlock::for_screen(frame.area().height);
    headline.add_optional_space();
    page::add_headline(&mut headline, input, columns);
    let mut sentences = TextBlock::default();
    sentences.add_optional_space();
    page::add_sentences(&mut sentences, input, input.lesson.narration(), StyleRole::Text, columns);

    let step_rows: usize = steps.iter().map(Vec::len).sum();
    let table_columns = without_left_margin(area).width.saturating_sub(BOX_COLUMNS);
    // Without its box, the table needs one more row, for its title.
    let rows_of = |table: &[Vec<Line<'_>>]| 1 + table.iter().map(Vec::len).sum::<usize>();
    let whole_table = decision_lines(appearance, decisions, table_columns.into(), Wrapping::Everything);
    let rows_of_others = headline.required_rows() + step_rows + sentences.required_rows();
    let decisions = if rows_of_others + rows_of(&whole_table) <= usize::from(area.height) {
        whole_table
    } else {
        decision_lines(appearance, decisions, table_columns.into(), Wrapping::OnlyResending)
    };
    let table_rows = rows_of(&decisions);
    // If the speaker's notes leave too few rows, the headline makes way for the conditions in the table.
    if headline.required_rows() + step_rows + table_rows > usize::from(area.height) {
        headline = TextBlock::default();
    }
    let needed = headline.required_rows() + step_rows + table_rows + sentences.required_rows();
    let spacing = Spacing::within(usize::from(area.height).saturating_sub(needed), steps.len(), decisions.len());
    headline.fit_to_height(capped_u16(headline.required_rows() + spacing.around_headline));
    sentences.fit_to_height(capped_u16(sentences.required_rows() + spacing.above_sentences));

    let mut upper_lines: Vec<Line<'static>> = headline.lines().cloned().collect();
    for (index, lines) in steps.into_iter().enumerate() {
        if index > 0 {
            upper_lines.extend(std::iter::repeat_n(Line::default(), spacing.between_steps));
        }
        upper_lines.extend(lines);
    }
    let rest = write_paragraph(frame, skip_rows(area, spacing.above_all), &upper_lines);
    let rest = draw_decisions(frame, skip_rows(rest, spacing.above_decisions), appearance, &decisions, spacing);
    write_paragraph(frame, rest, &sentences.lines().cloned().collect::<Vec<_>>());
}

/// The rows of each step: a coloured label with its number and its verb, and the rest of its sentence beside that.
fn step_lines(appearance: Appearance, steps: &[Step], columns: usize) -> Vec<Vec<Line<'static>>> {
    // The label ends with a space after the verb, as in " 1 NAME ".
    let verb_columns =
        steps.iter().filter_map(|step| step.verb.as_ref()).map(|verb| width(verb) + 1).max().unwrap_or(0);
    let indent = NUMBER_COLUMNS + verb_columns;

    let mut lines_by_step = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let verb = step.verb.as_deref().unwrap_or_default().to_uppercase();
        let role = if step.verb.is_some() { VERB_ROLES[index % VERB_ROLES.len()] } else { StyleRole::Highlight };
        let padding = " ".repeat(verb_columns.saturating_sub(width(&verb)));

        let mut lines = wrap_prose(appearance, StyleRole::Title, &step.text, columns.saturating_sub(indent));
        for (row, line) in lines.iter_mut().enumerate() {
            let mut prefix = LineBuilder::new(appearance);
            if row == 0 {
                prefix = prefix.styled_text(format!(" {} {verb}{padding}", index + 1), appearance.filled(role));
            }
            line.spans.splice(..0, prefix.pad_to(indent).into_line().spans);
        }
        lines_by_step.push(lines);
    }
    lines_by_step
}

/// Draws the table of decisions, and returns the area below it.
fn draw_decisions(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    decisions: &[Vec<Line<'static>>],
    spacing: Spacing,
) -> Rect {
    let inside = without_left_margin(area);
    let text_rows: usize = decisions.iter().map(Vec::len).sum();
    if !spacing.has_box {
        write_line(frame, inside, &Line::styled(format!("{TITLE}:"), appearance.style(StyleRole::Dim)));
        write_all(frame, skip_rows(inside, 1), decisions.iter().flatten());
        return skip_rows(area, text_rows + 1);
    }

    let padding = spacing.between_decisions;
    let height = text_rows + (decisions.len() + 1) * padding + BORDER_ROWS;
    let inner = PaneBorder::new(appearance, TITLE)
        .draw(frame, Rect { height: capped_u16(height), ..inside }.intersection(area));
    let mut rest = inner.inner(Margin::new(1, capped_u16(padding)));
    for lines in decisions {
        write_all(frame, rest, lines);
        rest = skip_rows(rest, lines.len() + padding);
    }
    skip_rows(area, height)
}

/// The use of the rows that the text does not need. Each number counts the extra rows at that position.
#[derive(Clone, Copy, Default)]
struct Spacing {
    has_box: bool,
    above_decisions: usize,
    around_headline: usize,
    between_steps: usize,
    above_sentences: usize,
    between_decisions: usize,
    above_all: usize,
}

impl Spacing {
    /// Hands out the spare rows to the most useful places first. Some places get a further share later.
    fn within(spare_rows: usize, steps: usize, decisions: usize) -> Self {
        let mut spare = SpareRows(spare_rows);
        let step_gaps = steps.saturating_sub(1);
        let decision_gaps = decisions + 1;

        // The box costs only its bottom border, because the top border takes the title's row.
        let mut spacing = Self { has_box: spare.take(1) > 0, ..Self::default() };
        spacing.above_decisions += spare.take(1);
        spacing.around_headline += spare.take(1);
        spacing.between_steps += spare.take_one_for_each(step_gaps);
        spacing.around_headline += spare.take(1);
        spacing.above_sentences += spare.take(1);
        spacing.between_decisions += spare.take_one_for_each(decision_gaps);
        // Two more rows let the headline's background grow from one row to three.
        spacing.around_headline += spare.take(2);
        // This row stays blank, between the last sentence and the key bar.
        spare.take(1);
        spacing.above_decisions += spare.take(1);
        spacing.between_steps += spare.take_one_for_each(step_gaps);

        let SpareRows(unused) = spare;
        // Place the recipe a little above the centre.
        Self { above_all: unused / 3, ..spacing }
    }
}

struct SpareRows(usize);

impl SpareRows {
    /// Takes all of `rows` or none, and returns how many it took.
    const fn take(&mut self, rows: usize) -> usize {
        let taken = if rows <= self.0 { rows } else { 0 };
        self.0 -= taken;
        taken
    }

    /// Takes a row for every gap or for none, and returns the rows per gap: 1 or 0.
    fn take_one_for_each(&mut self, gaps: usize) -> usize {
        usize::from(self.take(gaps) == gaps)
    }
}

/// Each row has a *response* (the fields `after` and `detail`) and its *next step* (`then`). The dots lead the eye.
///
/// ```text
/// A success ········· ✓ report completed
/// Anything else ····· ◆ ask a person
/// ├─ response ┤├ gap┤├─── next step ───┤
/// ```
///
/// In a narrow box, the next steps are shortened, and a response that is too wide continues on further lines.
fn decision_lines(
    appearance: Appearance,
    decisions: &[RecipeDecision],
    columns: usize,
    wrapping: Wrapping,
) -> Vec<Vec<Line<'static>>> {
    let layout = RowLayout::measure(decisions, columns);
    decisions.iter().map(|decision| layout.lines(appearance, decision, wrapping)).collect()
}

/// The responses that may take further lines. Any other response that is too wide loses its whole detail, because a
/// part of a list would read like all of it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wrapping {
    Everything,
    /// For a page that is short of rows. The words that lead to a resend are the conditions for safety.
    OnlyResending,
}

/// The measurements that all rows share.
struct RowLayout {
    response_columns: usize,
    /// The most columns that a response could take.
    response_limit: usize,
    gap_columns: usize,
    has_long_steps: bool,
}

impl RowLayout {
    fn measure(decisions: &[RecipeDecision], columns: usize) -> Self {
        let labels = decisions.iter().map(|decision| decision.then.long_and_short_label());
        let long_step_columns = GLYPH_COLUMNS + widest(labels.clone().map(|[long, _]| width(long)));
        let short_step_columns = GLYPH_COLUMNS + widest(labels.map(|[_, short]| width(short)));
        let text_columns = columns.saturating_sub(GAP_MIN);

        // The responses take what they need, but leave room for the short next steps. The examples of an unknown
        // outcome matter less than the long next steps, so they leave room for those.
        let response_limit = text_columns.saturating_sub(short_step_columns);
        let examples_limit = text_columns.saturating_sub(long_step_columns);
        let widest_response = widest(decisions.iter().map(|decision| {
            let limit = if decision.then == NextStep::Unknown { examples_limit } else { response_limit };
            first_line_width(decision, limit)
        }));
        let response_columns = widest_response.min(response_limit);

        let has_long_steps = widest_response + long_step_columns <= text_columns;
        let step_columns = if has_long_steps { long_step_columns } else { short_step_columns };

        // The gap gets half of the remaining columns.
        let spare_columns = text_columns.saturating_sub(response_columns + step_columns);
        let gap_columns = (GAP_MIN + spare_columns / 2).min(GAP_MAX);
        Self { response_columns, response_limit, gap_columns, has_long_steps }
    }

    fn lines(&self, appearance: Appearance, decision: &RecipeDecision, wrapping: Wrapping) -> Vec<Line<'static>> {
        let RecipeDecision { after, detail, then } = decision;
        if width(after) + width(detail) <= self.response_columns {
            return vec![self.first_line(appearance, after, detail, *then)];
        }
        if wrapping == Wrapping::OnlyResending && *then != NextStep::Resend {
            return vec![self.first_line(appearance, after, "", *then)];
        }

        let further_line = |role, text| Line::styled(format!("{INDENT}{text}"), appearance.style(role));
        let (leading_detail, further_detail) = split_detail(decision, self.response_columns);
        let mut lines = Vec::new();
        if width(after) + width(leading_detail) <= self.response_columns {
            lines.push(self.first_line(appearance, after, leading_detail, *then));
        } else {
            let mut response = wrap(&format!("{after}{leading_detail}"), self.response_columns).into_iter();
            lines.push(self.first_line(appearance, &response.next().unwrap_or_default(), "", *then));
            lines.extend(response.map(|text| further_line(StyleRole::Title, text)));
        }
        if !further_detail.is_empty() {
            let detail_lines = wrap(further_detail, self.response_limit.saturating_sub(INDENT.len()));
            lines.extend(detail_lines.into_iter().map(|text| further_line(StyleRole::Text, text)));
        }
        lines
    }

    fn first_line(&self, appearance: Appearance, after: &str, detail: &str, next_step: NextStep) -> Line<'static> {
        let response = LineBuilder::new(appearance)
            .truncated_text(StyleRole::Title, after, self.response_columns)
            .text(StyleRole::Text, detail.to_owned())
            .text(StyleRole::Text, " ");
        let dots = (self.response_columns + self.gap_columns).saturating_sub(response.width());

        let [long_label, short_label] = next_step.long_and_short_label();
        let label = if self.has_long_steps { long_label } else { short_label };
        let (role, glyph) = next_step_style(next_step);
        response
            .text(StyleRole::Dim, appearance.glyph(Glyph::Dot).repeat(dots))
            .text(StyleRole::Text, " ")
            .glyph(role, glyph)
            .text(role, format!(" {label}"))
            .into_line()
    }
}

/// The columns that a response asks for in the line that has its next step: all its words if they fit in `columns`,
/// and otherwise as few as possible.
fn first_line_width(decision: &RecipeDecision, columns: usize) -> usize {
    let whole = width(&decision.after) + width(&decision.detail);
    if whole <= columns {
        return whole;
    }
    let (punctuation, _) = split_detail(decision, 0);
    width(&decision.after) + width(punctuation)
}

/// Splits a detail into the part that stays in the response's line, and the words that follow below it. The line ends
/// at the last comma within `columns`, or else with the detail's opening punctuation, such as the colon of `: a timeout`.
fn split_detail(decision: &RecipeDecision, columns: usize) -> (&str, &str) {
    let detail: &str = &decision.detail;
    let mut at_commas = detail.rmatch_indices(", ").map(|(index, _)| detail.split_at(index + 1));
    at_commas
        .find(|(leading, _)| width(&decision.after) + width(leading) <= columns)
        .unwrap_or_else(|| detail.split_once(' ').unwrap_or((detail, "")))
}

fn widest(widths: impl Iterator<Item = usize>) -> usize {
    widths.max().unwrap_or(0)
}

/// The colour and the glyph of a next step. "Completed" and "failed" look like those outcomes on the other screens.
const fn next_step_style(next_step: NextStep) -> (StyleRole, Glyph) {
    let completed = outcome_style(OutcomeKind::Right);
    let failed = outcome_style(OutcomeKind::HonestFailure);
    match next_step {
        NextStep::Completed => (completed.role, completed.glyph),
        NextStep::Failed => (failed.role, failed.glyph),
        NextStep::Unknown => (StyleRole::Unknown, Glyph::Honest),
        NextStep::Resend => (StyleRole::Highlight, Glyph::Resumed),
    }
}
