//! Shows a timeout as the model sees it, if the model goes on to write the retry.
//!
//! ```text
//! │ model reads "Error: timed out" │   this row, in place of `◷ timed out`
//! │ model retries in other words   │
//! ```

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::AgentId;

use super::MODEL;
use crate::stage::sequence::Stage;
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::first_fitting;

/// The error that the model reads after a timeout, longest first.
const TIMEOUT_ERRORS: [&str; 2] = ["reads \"Error: request timed out\"", "reads \"Error: timed out\""];

impl Stage<'_> {
    /// Whether to show the model reading this attempt's timeout. It is shown if the lesson page supplies the text of
    /// the next call, or if that call is the first with changed arguments.
    pub(in crate::stage::sequence) fn shows_model_reading_timeout(&self, agent: AgentId, attempt: u32) -> bool {
        let trace = self.scene.trace;
        let strategy = trace.strategy_of(agent);
        if attempt >= strategy.max_attempts.get() {
            return false;
        }

        let next_attempt = attempt + 1;
        let is_next_scripted = self.script(agent).len() >= next_attempt as usize;
        // The circumstance `model-rewords` always starts at attempt 2, while a drift names its first attempt.
        let rewording_starts_next = next_attempt == 2 && trace.spec().rewording().is_some();
        let drift = strategy.drift.as_ref().filter(|drift| !drift.args.is_empty());
        let drift_starts_next = drift.is_some_and(|drift| drift.from_attempt.get() == next_attempt);
        is_next_scripted || rewording_starts_next || drift_starts_next
    }

    /// `model reads "Error: timed out"`, if that fits after the full text of `label`.
    pub(in crate::stage::sequence) fn timeout_error_label(&self, label: &Label) -> Option<Label> {
        let columns_before_error = label.clone().longest_line().width() + MODEL.len() + " ".len();
        let room = usize::from(self.columns.agent_text().width).saturating_sub(columns_before_error);
        let error = first_fitting(TIMEOUT_ERRORS, room)?;

        let glyph = self.scene.appearance.glyph(Glyph::TimedOut);
        let label = label.clone().with_optional(FieldRank::High, StyleRole::Unknown, [glyph]);
        Some(label.with_required(StyleRole::Title, [MODEL]).with_required(StyleRole::Unknown, [error]))
    }
}
