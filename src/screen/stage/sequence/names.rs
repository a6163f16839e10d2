//! The names of several agents on the stage: their operation IDs, or their numbers if two work on the same operation.
//!
//! | Agents | Name | If room is short |
//! |---|---|---|
//! | Only one | None | None |
//! | Each has its own operation | `invoice-42` | `…-42`, or `#2` if the endings are equal |
//! | Two share an operation | `agent 2:` | `#2` |

use retryscope_core::model::AgentId;
use retryscope_core::model::text::width;

use super::label::{FieldRank, Label};
use super::{STAGE_WIDTH_MIN, Stage};
use crate::explain::wording::distinguishing_operation_id;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::last_chars;

/// The least width of the Agent column's text for names such as `agent 2`. A narrower column uses `#2`.
const FULL_NAMES_WIDTH_MIN: u16 = 34;
/// With less room than this for an operation ID, agents go by their numbers.
const ID_WIDTH_MIN: usize = 7;
const ID_WIDTH_MAX: usize = 24;
/// The widths to which an operation ID shrinks, step by step, to make room for the words after it.
const ID_ENDING_WIDTHS: [usize; 3] = [4, 3, 2];

impl Stage<'_> {
    /// Starts a label with the name of its agent, if there are several. The name is the same in every column, except
    /// that an operation ID shrinks to its end, such as `…-42`, if the words after it would otherwise be cut.
    pub(super) fn label_with_agent_name(&self, agent: AgentId) -> Label {
        if self.scene.trace.agents().len() == 1 {
            return self.empty_label();
        }
        let number = format!("#{}", agent.index() + 1);
        let Some(id) = self.operation_id_as_agent_name(agent) else {
            let name = if self.has_full_agent_names() { format!("{agent}:") } else { number };
            return self.empty_label().with_required(StyleRole::Text, [name]);
        };

        let mut label = self.empty_label().with_required(StyleRole::Text, [id]);
        // The label tries these ever shorter names in turn, until its words fit.
        for width_max in ID_ENDING_WIDTHS {
            let ending = self.shortened_id_if_unique(agent, width_max).unwrap_or_else(|| number.clone());
            label = label.or_as_last_resort(ending);
        }
        label
    }

    pub(super) fn has_full_agent_names(&self) -> bool {
        self.scene.trace.agents().len() > 1 && self.columns.agent_text().width >= FULL_NAMES_WIDTH_MIN
    }

    /// The operation ID that names an agent. `None` if IDs cannot tell the agents apart in the available width.
    pub(super) fn operation_id_as_agent_name(&self, agent: AgentId) -> Option<String> {
        let trace = self.scene.trace;
        let each_has_own_operation = distinguishing_operation_id(trace, agent).is_some();
        // In one of several runs side by side, an ID would be cut to a fragment.
        let is_narrow_run = self.columns.area.width < STAGE_WIDTH_MIN;
        if !each_has_own_operation || is_narrow_run {
            return None;
        }

        // The ID may take just over half of the Agent column.
        let width_max = usize::from(self.columns.agent_text().width / 2 + 1).min(ID_WIDTH_MAX);
        if width_max < ID_WIDTH_MIN {
            return None;
        }

        // An ellipsis that saves only one column is not worth the two letters that it hides. With 9 columns, show
        // `invoice-42` in 10, and not `…voice-42`.
        let all_fit_in_one_more = trace.agents().all(|other| width(&trace.task_of(other).id) <= width_max + 1);
        self.shortened_id_if_unique(agent, if all_fit_in_one_more { width_max + 1 } else { width_max })
    }

    /// The agent's operation ID in at most `width_max`. `None` if two agents would then have the same name.
    fn shortened_id_if_unique(&self, agent: AgentId, width_max: usize) -> Option<String> {
        let trace = self.scene.trace;
        let mut names: Vec<String> =
            trace.agents().map(|other| self.shortened_operation_id(other, width_max)).collect();
        // An ID with double-width characters can still be too wide.
        if names.iter().any(|name| width(name) > width_max) {
            return None;
        }

        names.sort_unstable();
        names.dedup();

        let each_has_own_name = names.len() == trace.agents().len();
        if each_has_own_name { Some(self.shortened_operation_id(agent, width_max)) } else { None }
    }

    /// Related IDs, such as `invoice-7` and `invoice-8`, differ at their ends, so a long ID loses its start.
    pub(super) fn shortened_operation_id(&self, agent: AgentId, width_max: usize) -> String {
        let id = &self.scene.trace.task_of(agent).id;
        if width(id) <= width_max {
            return id.to_string();
        }
        format!("{}{}", self.scene.appearance.glyph(Glyph::Ellipsis), last_chars(id, width_max - 1))
    }

    /// Adds the ID of an agent's operation, if another agent has a different one and the agents go by their numbers.
    pub(super) fn with_operation_id(&self, label: Label, agent: AgentId) -> Label {
        let trace = self.scene.trace;
        let has_several_operations = trace.agents().any(|other| trace.task_id_of(other) != trace.task_id_of(agent));
        if !has_several_operations || self.operation_id_as_agent_name(agent).is_some() {
            return label;
        }
        label.with_optional(FieldRank::Medium, StyleRole::Text, [trace.task_of(agent).id.to_string()])
    }
}
