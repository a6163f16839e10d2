//! The steps of a harness with a pinned key, one row each. Under a rewording, [`record`](super::record) draws the
//! saved arguments too.
//!
//! ```text
//! │ model wants a charge           │
//! │ harness saves it, sends        ├── request 1 ──▶
//! │ ◷ timed out: unknown           │
//! │ model asks again for invoice-7 │
//! │ harness BLOCKS the repeat      │
//! ```
//!
//! Each list of `forms` has alternative texts, of which the longest that fits is drawn.

use retryscope_core::internal::steps::{HarnessStep, RecordState, StepKind};
use retryscope_core::model::AgentId;
use retryscope_core::trace::Key;

use super::Stage;
use super::label::{Label, Rank};
use super::record::RECORD_ROLE;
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
        label.with(StyleRole::Title, ["model"]).with_optional(Rank::High, StyleRole::Text, forms)
    }

    /// Adds `harness saves and sends` if the record `is_new`, and otherwise `harness finds it, resends`.
    pub(super) fn mentions_record_label(&self, label: Label, key: Option<Key>, is_new: bool) -> Label {
        // The stage has this column if a person is asked about an unknown outcome.
        let has_person_column = self.columns.person.is_some();
        let forms: &[&str] = if !is_new {
            &["finds it, resends", "resends"]
        } else if key.is_some() {
            &["saves and sends", "saves"]
        } else if has_person_column {
            &["sends without a key", "sends, no key", "sends"]
        } else {
            &["saves the call, and sends", "saves it, sends", "sends"]
        };
        self.with_word_harness(label).with(RECORD_ROLE, forms.iter().copied())
    }

    /// A step after which the harness sends nothing, at least for now.
    pub(super) fn step_label(&self, label: Label, step: &HarnessStep) -> Label {
        let label = self.with_word_harness(label);
        // A blocked call decides the outcome of its run, so it gets a solid background, as `DUPLICATE` does.
        let is_block = matches!(step.what, StepKind::Blocks | StepKind::Refuses(_));
        let appearance = self.scene.appearance;
        let style = if is_block { appearance.filled(RECORD_ROLE) } else { appearance.line_style(RECORD_ROLE) };
        match step.changed_argument(self.scene.trace) {
            Some(name) => {
                let forms = [
                    format!("BLOCKS it: \"{name}\" has changed"),
                    format!("BLOCKS: \"{name}\" changed"),
                    format!("BLOCKS new \"{name}\""),
                    "BLOCKS it".to_owned(),
                ];
                label.with_styled(Rank::Required, style, forms)
            }
            None => label.with_styled(Rank::Required, style, step_words(step.what).iter().copied()),
        }
    }

    pub(super) fn with_word_harness(&self, label: Label) -> Label {
        // With several agents, the row starts with the agent's name, so this word is the first to be dropped.
        let rank = if self.scene.trace.agents().len() > 1 { Rank::Low } else { Rank::High };
        label.with_optional(rank, StyleRole::Title, ["harness"])
    }
}

/// The forms for a step after which the harness sends nothing, longest first. Any other step has none.
pub(super) const fn step_words(step: StepKind) -> &'static [&'static str] {
    match step {
        StepKind::Waits(_) => &["finds it in flight, and waits", "finds it, waits", "waits"],
        // `Stores` gets a row only if another agent's attempt has completed the record meanwhile.
        StepKind::ReturnsStoredResult(RecordState::Completed) | StepKind::Stores(_, RecordState::Completed) => {
            &["finds it done, sends nothing", "finds it done", "is done"]
        }
        StepKind::ReturnsStoredResult(_) => &["finds it failed, sends nothing", "finds it failed", "failed"],
        StepKind::Blocks => &["finds it, and BLOCKS the repeat", "BLOCKS the repeat", "BLOCKS it", "BLOCKS"],
        StepKind::Refuses(_) => &["BLOCKS the change", "BLOCKS it", "BLOCKS"],
        StepKind::Called(_)
        | StepKind::Saves(_)
        | StepKind::Sends(..)
        | StepKind::Stores(..)
        | StepKind::Confirms
        | StepKind::Restarts
        | StepKind::RepeatsTurn
        | StepKind::PersonWaits(_)
        | StepKind::PersonDecides { .. }
        | StepKind::RunsAgain => &[],
    }
}
