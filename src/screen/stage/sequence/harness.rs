//! The Agent column's texts for a harness that saves each call in a record before sending. Each step is one row.
//!
//! ```text
//! │ model wants a charge           │
//! │ harness saves it, sends        ├── request 1 ──▶
//! │ ◷ timed out: unknown           │
//! │ model asks again for invoice-7 │
//! │ harness BLOCKS the repeat      │
//! ```
//!
//! Each text is a [`Label`], which defines *forms* and *ranks*.

use retryscope_core::internal::steps::{HarnessStep, RecordState, StepKind};
use retryscope_core::model::AgentId;
use retryscope_core::trace::Key;

use super::Stage;
use super::label::{FieldRank, Label};
use crate::theme::StyleRole;

impl Stage<'_> {
    /// Adds `model wants a charge`, or `model asks again` for a repeat. The call's arguments are not shown.
    pub(super) fn asking_label(&self, label: Label, agent: AgentId, is_repeat: bool) -> Label {
        let id = self.fitted_operation_id(agent);
        let effect = self.scene.trace.task_of(agent).effect().noun_with_article();
        let forms = if is_repeat {
            vec![format!("asks again for {id}"), "asks again".to_owned(), "asks".to_owned()]
        } else {
            vec![
                format!("wants {effect} for {id}"),
                format!("wants {effect}: {id}"),
                format!("wants {effect}"),
                "asks".to_owned(),
            ]
        };
        label.with_required(StyleRole::Title, ["model"]).with_optional(FieldRank::High, StyleRole::Text, forms)
    }

    /// Adds the text of an attempt that mentions the record, such as `harness saves and sends`.
    ///
    /// `key` is `None` if the request carries no key. The harness still saves a record, by which it recognises a
    /// repeat.
    pub(super) fn with_record_text(&self, label: Label, key: Option<Key>, is_record_new: bool) -> Label {
        let shows_person = self.columns.person.is_some();
        let forms: &[&str] = if !is_record_new {
            &["finds it, resends", "resends"]
        } else if key.is_some() {
            &["saves and sends", "saves"]
        } else if shows_person {
            // The stage shows a person who decides unknown outcomes. The missing key explains why that person is
            // needed: without a key, the harness cannot safely resend.
            &["sends without a key", "sends, no key", "sends"]
        } else {
            &["saves the call, and sends", "saves it, sends", "sends"]
        };
        self.with_harness_prefix(label).with_required(StyleRole::RECORD, forms.iter().copied())
    }

    /// Adds the text of a step that sends no request, such as `harness BLOCKS the repeat` or `harness waits`.
    pub(super) fn step_label(&self, label: Label, step: &HarnessStep) -> Label {
        let label = self.with_harness_prefix(label);
        // A blocked call decides the outcome of its run, so it gets a solid background, as `DUPLICATE` does.
        let is_block = matches!(step.kind, StepKind::BlocksRepeat | StepKind::BlocksChangedCall(_));
        let appearance = self.scene.appearance;
        let style =
            if is_block { appearance.filled(StyleRole::RECORD) } else { appearance.line_style(StyleRole::RECORD) };

        // If the call is blocked because an argument such as the amount has changed, the text names that argument.
        match step.changed_material_argument(self.scene.trace) {
            Some(name) => {
                let forms = [
                    format!("BLOCKS it: \"{name}\" has changed"),
                    format!("BLOCKS: \"{name}\" changed"),
                    format!("BLOCKS new \"{name}\""),
                    "BLOCKS it".to_owned(),
                ];
                label.with_styled(FieldRank::Required, style, forms)
            }
            None => {
                label.with_styled(FieldRank::Required, style, forms_for_step_without_request(step.kind).iter().copied())
            }
        }
    }

    pub(super) fn with_harness_prefix(&self, label: Label) -> Label {
        // With several agents, the row already starts with the agent's name, so the word `harness` matters less.
        let rank = if self.scene.trace.agents().len() > 1 { FieldRank::Low } else { FieldRank::High };
        label.with_optional(rank, StyleRole::Title, ["harness"])
    }
}

/// The forms for a step after which the harness sends nothing, longest first. In these texts, "it" is the
/// operation. Any other step has no forms.
pub(super) const fn forms_for_step_without_request(step: StepKind) -> &'static [&'static str] {
    const FINDS_IT_DONE: &[&str] = &["finds it done, sends nothing", "finds it done", "is done"];

    match step {
        StepKind::Waits(_) => &["finds it in flight, and waits", "finds it, waits", "waits"],
        // The record was already completed when the model called.
        StepKind::ReturnsStoredResult(RecordState::Completed) => FINDS_IT_DONE,
        // This agent's attempt did not succeed, but another agent has completed the record meanwhile. An agent's own
        // success never gets here, because `DiagramBuilder` gives that step no row.
        StepKind::Stores(_own_response, RecordState::Completed) => FINDS_IT_DONE,
        StepKind::ReturnsStoredResult(_) => &["finds it failed, sends nothing", "finds it failed", "failed"],
        StepKind::BlocksRepeat => &["finds it, and BLOCKS the repeat", "BLOCKS the repeat", "BLOCKS it", "BLOCKS"],
        // These forms do not name the changed argument. Runs side by side use them, because they have little room.
        StepKind::BlocksChangedCall(_) => &["BLOCKS the change", "BLOCKS it", "BLOCKS"],
        StepKind::Called(_)
        | StepKind::Saves(_)
        | StepKind::Sends(..)
        | StepKind::Stores(..)
        | StepKind::Confirms
        | StepKind::Restarts
        | StepKind::RepeatsTurn
        | StepKind::WaitsForPerson(_)
        | StepKind::PersonDecides { .. }
        | StepKind::RunsAgain => &[],
    }
}
