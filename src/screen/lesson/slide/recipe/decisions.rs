//! The rows that say what a recipe does after each attempt. Each row has a *response* (the field `after`, with an
//! optional `detail`) and its *next step* (the field `then`). The dots lead the eye across a wide row.
//!
//! ```text
//! A success ········· ✓ report completed
//! Anything else ····· ◆ ask a person
//! ├─ response ┤├ gap┤├─── next step ───┤
//! ```
//!
//! In a narrow box, the next steps are shortened first. Then the details go, and last the responses are truncated.

use ratatui::text::Line;
use retryscope_core::internal::lesson::{NextStep, RecipeDecision};
use retryscope_core::model::text::width;
use retryscope_core::trace::OutcomeKind;

use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::LineBuilder;
use crate::widgets::outcome::outcome_style;

/// A next step starts with its glyph, which has a space on each side.
const GLYPH_COLUMNS: usize = 3;
const GAP_MIN: usize = 1;
const GAP_MAX: usize = 5;

pub(super) fn decision_lines(
    appearance: Appearance,
    decisions: &[RecipeDecision],
    columns: usize,
) -> Vec<Line<'static>> {
    let layout = RowLayout::measure(decisions, columns);
    decisions.iter().map(|decision| layout.line(appearance, decision)).collect()
}

/// The measurements that all rows share.
struct RowLayout {
    response_columns: usize,
    gap_columns: usize,
    has_long_steps: bool,
}

impl RowLayout {
    fn measure(decisions: &[RecipeDecision], columns: usize) -> Self {
        let labels = decisions.iter().map(|decision| decision.then.long_and_short_label());
        let long_step_columns = GLYPH_COLUMNS + widest(labels.clone().map(|[long, _]| width(long)));
        let short_step_columns = GLYPH_COLUMNS + widest(labels.map(|[_, short]| width(short)));
        let text_columns = columns.saturating_sub(GAP_MIN);

        // The responses take what they need, but leave room for the short next steps.
        let response_limit = text_columns.saturating_sub(short_step_columns);
        let widest_response = widest(
            decisions.iter().map(|decision| width(&decision.after) + width(fitting_detail(decision, response_limit))),
        );
        let response_columns = widest_response.min(response_limit);

        let has_long_steps = widest_response + long_step_columns <= text_columns;
        let step_columns = if has_long_steps { long_step_columns } else { short_step_columns };

        // The gap gets half of the remaining columns.
        let spare_columns = text_columns.saturating_sub(response_columns + step_columns);
        let gap_columns = (GAP_MIN + spare_columns / 2).min(GAP_MAX);
        Self { response_columns, gap_columns, has_long_steps }
    }

    fn line(&self, appearance: Appearance, decision: &RecipeDecision) -> Line<'static> {
        let response = LineBuilder::new(appearance)
            .truncated_text(StyleRole::Title, &decision.after, self.response_columns)
            .text(StyleRole::Text, fitting_detail(decision, self.response_columns).to_owned())
            .text(StyleRole::Text, " ");
        let dots = (self.response_columns + self.gap_columns).saturating_sub(response.width());

        let [long_label, short_label] = decision.then.long_and_short_label();
        let label = if self.has_long_steps { long_label } else { short_label };
        let (role, glyph) = next_step_style(decision.then);
        response
            .text(StyleRole::Dim, appearance.glyph(Glyph::Dot).repeat(dots))
            .text(StyleRole::Text, " ")
            .glyph(role, glyph)
            .text(role, format!(" {label}"))
            .into_line()
    }
}

/// The decision's detail, or nothing if it would make the response wider than `columns`.
fn fitting_detail(decision: &RecipeDecision, columns: usize) -> &str {
    if width(&decision.after) + width(&decision.detail) <= columns { &decision.detail } else { "" }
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
        NextStep::Resend => (StyleRole::HIGHLIGHT, Glyph::Resumed),
    }
}
