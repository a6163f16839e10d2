//! A recipe: its numbered steps, and what follows each kind of response.
//!
//! ```text
//!  1 NAME   the operation with an ID from your own data.
//!  2 PIN    a key and the first arguments to that ID.
//! ╭ After each attempt ───────────────────────╮
//! │ A success           ✓ report completed    │
//! │ Anything else       ◆ ask a person        │
//! ╰───────────────────────────────────────────╯
//! ```

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Line;
use retryscope_core::internal::lesson::{NextStep, RecipeDecision, Step};
use retryscope_core::model::text::width;
use retryscope_core::trace::OutcomeKind;

use crate::lesson::input::PageInput;
use crate::lesson::page;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::geometry;
use crate::widgets::lines::{LineBuilder, capped_u16, columns_in, indented, paragraph, skip_rows, write, write_all};
use crate::widgets::outcome::outcome_style;
use crate::widgets::pane::Border;
use crate::widgets::text_block::{Priority, TextBlock, prose};

const TITLE: &str = "After each attempt";
/// The width in which a response and its result are still read as one row.
const COLUMNS_MAX: u16 = 100;
/// The columns between a response and its result, with the result's glyph.
const GAP: usize = 4;
/// The colours of the verbs: those of an operation ID, a key, a request and a person.
const VERB_ROLES: [StyleRole; 4] = [StyleRole::Title, StyleRole::Other, StyleRole::Request, StyleRole::Unknown];

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &PageInput<'_>,
    steps: &[Step],
    decisions: &[RecipeDecision],
) {
    let appearance = input.view.appearance;
    let area = geometry::centered_columns(area, COLUMNS_MAX);
    let columns = columns_in(area);
    let steps = step_lines(appearance, steps, columns);

    let mut above = TextBlock::for_screen(frame.area().height);
    above.add_space();
    page::add_headline(&mut above, input, columns);
    let mut below = TextBlock::default();
    below.add_space();
    page::add_sentences(&mut below, input, input.lesson.narration(), StyleRole::Text, columns);

    let step_rows: usize = steps.iter().map(Vec::len).sum();
    let needed = above.required_rows() + step_rows + decisions.len() + 1 + below.required_rows();
    let spacing = Spacing::within(usize::from(area.height).saturating_sub(needed), steps.len(), decisions.len());
    above.fit(capped_u16(above.required_rows() + spacing.around_headline));
    below.fit(capped_u16(below.required_rows() + spacing.above_sentences));

    let mut text = TextBlock::default();
    text.add(Priority::Required, above.lines().cloned());
    for (index, lines) in steps.into_iter().enumerate() {
        let gap = std::iter::repeat_n(Line::default(), if index == 0 { 0 } else { spacing.between_steps });
        text.add(Priority::Required, gap.chain(lines));
    }
    let rest = paragraph(frame, skip_rows(area, spacing.above_all), &text.lines().cloned().collect::<Vec<_>>());
    let rest = draw_decisions(frame, skip_rows(rest, spacing.above_decisions), appearance, decisions, spacing);
    paragraph(frame, rest, &below.lines().cloned().collect::<Vec<_>>());
}

/// The rows of each step: a chip with its number and its verb, and the rest of its sentence beside that.
fn step_lines(appearance: Appearance, steps: &[Step], columns: usize) -> Vec<Vec<Line<'static>>> {
    let verb_columns =
        steps.iter().filter_map(|step| step.verb.as_ref()).map(|verb| width(verb) + 1).max().unwrap_or(0);
    let indent = verb_columns + 4;

    let mut all = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let verb = step.verb.as_deref().unwrap_or_default().to_uppercase();
        let role = if step.verb.is_some() { VERB_ROLES[index % VERB_ROLES.len()] } else { StyleRole::Key };
        let padding = " ".repeat(verb_columns.saturating_sub(width(&verb)));

        let mut lines = prose(appearance, StyleRole::Title, &step.text, columns.saturating_sub(indent));
        for (row, line) in lines.iter_mut().enumerate() {
            let mut start = LineBuilder::new(appearance);
            if row == 0 {
                start = start.styled_text(format!(" {} {verb}{padding}", index + 1), appearance.filled(role));
            }
            line.spans.splice(..0, start.pad_to(indent).line().spans);
        }
        all.push(lines);
    }
    all
}

/// Returns the rest of the area.
fn draw_decisions(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    decisions: &[RecipeDecision],
    spacing: Spacing,
) -> Rect {
    let inside = indented(area);
    if !spacing.has_box {
        write(frame, inside, &Line::styled(format!("{TITLE}:"), appearance.style(StyleRole::Dim)));
        write_all(frame, skip_rows(inside, 1), rows(appearance, decisions, inside.width.into()));
        return skip_rows(area, decisions.len() + 1);
    }

    let padding = spacing.between_decisions;
    let height = decisions.len() * (1 + padding) + padding + 2;
    let inner =
        Border::new(appearance, TITLE).draw(frame, Rect { height: capped_u16(height), ..inside }.intersection(area));
    let inner = inner.inner(Margin::new(1, capped_u16(padding)));
    for (index, line) in rows(appearance, decisions, inner.width.into()).iter().enumerate() {
        write(frame, skip_rows(inner, index * (1 + padding)), line);
    }
    skip_rows(area, height)
}

/// One row for each decision, in the longest words that fit all of them.
fn rows(appearance: Appearance, decisions: &[RecipeDecision], columns: usize) -> Vec<Line<'static>> {
    // The results are shortened first. Then the responses lose their details, and last of all they are cut.
    let long_results = widest(decisions, |decision| width(decision.then.labels()[0]));
    let short_results = widest(decisions, |decision| width(decision.then.labels()[1]));
    let detailed = widest(decisions, |decision| width(&decision.after) + width(&decision.detail));
    let has_details = detailed + GAP + short_results <= columns;
    let whole_responses = if has_details { detailed } else { widest(decisions, |decision| width(&decision.after)) };

    let has_long_results = whole_responses + GAP + long_results <= columns;
    let results = if has_long_results { long_results } else { short_results };
    let responses = whole_responses.min(columns.saturating_sub(GAP + results));
    let margin = (columns.saturating_sub(responses + GAP + results) / 2).min(GAP);

    let row = |decision: &RecipeDecision| {
        let [long_label, short_label] = decision.then.labels();
        let label = if has_long_results { long_label } else { short_label };
        let (role, glyph) = mark(decision.then);
        let line = LineBuilder::new(appearance)
            .cut(StyleRole::Title, &decision.after, responses)
            .text(StyleRole::Text, if has_details { decision.detail.to_string() } else { String::new() })
            .text(StyleRole::Text, " ");
        // The dots lead the eye across a wide row.
        let dots = (responses + margin + GAP - 3).saturating_sub(line.width());
        line.text(StyleRole::Dim, appearance.glyph(Glyph::Dot).repeat(dots))
            .text(StyleRole::Text, " ")
            .glyph(role, glyph)
            .text(role, format!(" {label}"))
            .line()
    };
    decisions.iter().map(row).collect()
}

fn widest(decisions: &[RecipeDecision], columns_of: fn(&RecipeDecision) -> usize) -> usize {
    decisions.iter().map(columns_of).max().unwrap_or(0)
}

/// A report looks as its outcome does on the other screens. Resending and asking have the colours of their steps.
const fn mark(step: NextStep) -> (StyleRole, Glyph) {
    let style = outcome_style(match step {
        NextStep::Completed => OutcomeKind::Right,
        NextStep::Failed => OutcomeKind::HonestFailure,
        NextStep::Unknown => return (StyleRole::Unknown, Glyph::Honest),
        NextStep::Resend => return (StyleRole::Key, Glyph::Resumed),
    });
    (style.role, style.glyph)
}

/// The use of the rows that the text does not need. Each number counts the extra rows at that position.
#[derive(Clone, Copy)]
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
    /// Hands out the spare rows to the most useful places first.
    fn within(mut spare: usize, steps: usize, decisions: usize) -> Self {
        // Takes the rows and returns 1 if that many are left. Otherwise it returns 0.
        let mut afford = |rows: usize| {
            let is_affordable = rows <= spare;
            if is_affordable {
                spare -= rows;
            }
            usize::from(is_affordable)
        };
        let has_box = afford(1) == 1;
        let above_decisions = afford(1);
        let below_headline = afford(1);
        let between_steps = afford(steps.saturating_sub(1));
        let above_headline = afford(1);
        let above_sentences = afford(1);
        let between_decisions = afford(decisions + 1);
        let tall_headline = 2 * afford(2);
        Self {
            has_box,
            above_decisions: above_decisions + afford(1),
            around_headline: below_headline + above_headline + tall_headline,
            between_steps: between_steps + afford(steps.saturating_sub(1)),
            above_sentences,
            between_decisions,
            above_all: spare / 3,
        }
    }
}
