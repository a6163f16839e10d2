//! The names of several agents on the stage: their operation IDs, or their numbers if two work on the same operation.

use retryscope_core::model::AgentId;
use retryscope_core::model::text::width;

use super::label::{Label, Rank};
use super::{COLUMNS_MIN, Stage};
use crate::explain::wording::operation_of;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::tail;

/// The width of the Agent column's text from which agents go by `agent 2`, and not by `#2`.
const FULL_NAMES_FROM: u16 = 34;
/// The fewest and the most columns of an operation ID.
const ID_COLUMNS: std::ops::RangeInclusive<usize> = 7..=24;
/// The columns of an operation ID that has to make room for the words after it, most first.
const ID_ENDING_COLUMNS: [usize; 3] = [4, 3, 2];

impl Stage<'_> {
    /// Starts a label with the name of its agent, if there are several. The name is the same in every column, except
    /// that an operation ID shrinks to its end, such as `…-42`, if the words after it would otherwise be cut.
    pub(super) fn label_of(&self, agent: AgentId) -> Label {
        if self.scene.trace.agents().len() == 1 {
            return self.label();
        }
        let number = format!("#{}", agent.index() + 1);
        match self.operation_name(agent) {
            Some(id) => {
                let ending = |room| self.distinct_id(agent, room).unwrap_or_else(|| number.clone());
                let label = self.label().with(StyleRole::Text, [id]);
                ID_ENDING_COLUMNS.into_iter().map(ending).fold(label, Label::or_as_last_resort)
            }
            None if self.has_full_agent_names() => self.label().with(StyleRole::Text, [format!("{agent}:")]),
            None => self.label().with(StyleRole::Text, [number]),
        }
    }

    pub(super) fn has_full_agent_names(&self) -> bool {
        self.scene.trace.agents().len() > 1 && self.columns.agent_text().width >= FULL_NAMES_FROM
    }

    /// The agent's operation ID, if the IDs tell the agents apart in the room that there is.
    pub(super) fn operation_name(&self, agent: AgentId) -> Option<String> {
        operation_of(self.scene.trace, agent)?;
        // In one of several runs side by side, an ID would be cut to a fragment.
        if self.columns.area.width < COLUMNS_MIN {
            return None;
        }
        let room = self.columns.agent_text().width / 2 + 1;
        let room = usize::from(room).min(*ID_COLUMNS.end());
        if !ID_COLUMNS.contains(&room) {
            return None;
        }
        // An ellipsis that saves only one column is not worth the two letters that it hides.
        let trace = self.scene.trace;
        let almost_fit = trace.agents().all(|other| width(&trace.task_of(other).id) <= room + 1);
        self.distinct_id(agent, room + usize::from(almost_fit))
    }

    /// The agent's operation ID in at most `room` columns, unless two agents would then have the same name.
    fn distinct_id(&self, agent: AgentId, room: usize) -> Option<String> {
        let trace = self.scene.trace;
        // Related IDs, such as `invoice-7` and `invoice-8`, differ at their ends, so the start is cut.
        let name = |agent| match &*trace.task_of(agent).id {
            id if width(id) <= room => id.to_owned(),
            id => format!("{}{}", self.scene.appearance.glyph(Glyph::Ellipsis), tail(id, room - 1)),
        };
        let mut names: Vec<String> = trace.agents().map(name).filter(|name| width(name) <= room).collect();
        names.sort_unstable();
        names.dedup();
        (names.len() == trace.agents().len()).then(|| name(agent))
    }

    /// Adds the ID of an agent's operation, if another agent has a different one and the agents go by their numbers.
    pub(super) fn with_operation(&self, label: Label, agent: AgentId) -> Label {
        let trace = self.scene.trace;
        let has_others = trace.agents().any(|other| trace.task_id_of(other) != trace.task_id_of(agent));
        let is_unnamed = has_others && self.operation_name(agent).is_none();
        label.with_optional(Rank::Medium, StyleRole::Text, is_unnamed.then(|| trace.task_of(agent).id.to_string()))
    }
}
