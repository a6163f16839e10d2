//! The steps of a harness with a pinned key, one row each. Under a rewording, [`record`](super::record) draws the
//! saved arguments too.
//!
//! ```text
//! │ model wants a charge           │
//! │ harness saves it, and sends    ├── request 1 ──▶
//! │ ◷ timed out: outcome unknown   │
//! │ model asks again for invoice-7 │
//! │ harness BLOCKS the repeat      │
//! ```

use retryscope_core::internal::steps::{HarnessStep, RecordState, StepKind};
use retryscope_core::model::AgentId;
use retryscope_core::trace::Key;

use super::Stage;
use super::label::{Label, Rank};
use super::record::ROLE;
use crate::theme::StyleRole;

impl Stage<'_> {
    /// The model's call, in a run in which its words do not matter.
    pub(super) fn asking_label(&self, label: Label, agent: AgentId, is_repeat: bool) -> Label {
        let id = self.operation_id(agent);
        let effect = self.scene.trace.task_of(agent).effect().one();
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

    /// An attempt that sends the record. `is_new` if the harness has just saved it.
    pub(super) fn pinned_attempt_label(&self, label: Label, key: Option<Key>, is_new: bool) -> Label {
        let forms: &[&str] = match (is_new, key) {
            (true, None) if self.columns.person.is_some() => &["sends without a key", "sends, no key", "sends"],
            (true, None) => &["saves the call, and sends", "saves it, sends", "sends"],
            (true, Some(_)) => &["saves and sends", "saves"],
            (false, _) => &["finds it, resends", "resends"],
        };
        self.harness(label).with(ROLE, forms.iter().copied())
    }

    /// A step after which the harness sends nothing, at least for now.
    pub(super) fn step_label(&self, label: Label, step: &HarnessStep) -> Label {
        let label = self.harness(label);
        // Blocking a call is what decides such a run, so it gets a solid background, as `DUPLICATE` does.
        let is_block = matches!(step.what, StepKind::Blocks | StepKind::Refuses(_));
        let appearance = self.scene.appearance;
        let style = if is_block { appearance.filled(ROLE) } else { appearance.line_style(ROLE) };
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

    pub(super) fn harness(&self, label: Label) -> Label {
        // With several agents, the agent's name takes that room.
        let rank = if self.scene.trace.agents().len() > 1 { Rank::Low } else { Rank::High };
        label.with_optional(rank, StyleRole::Title, ["harness"])
    }
}

/// What the harness does, longest first.
pub(super) const fn step_words(step: StepKind) -> &'static [&'static str] {
    match step {
        StepKind::Waits(_) => &["finds it in flight, and waits", "finds it, waits", "waits"],
        StepKind::Answers(RecordState::Completed) | StepKind::Stores(_, RecordState::Completed) => {
            &["finds it done, sends nothing", "finds it done", "is done"]
        }
        StepKind::Answers(_) => &["finds it failed, sends nothing", "finds it failed", "failed"],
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
