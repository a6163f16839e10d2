//! What is the *wording* of a call, the part that the model can change, and has it changed?
//!
//! | Source | Attempt 1 | Attempt 2 |
//! |---|---|---|
//! | The *script*: a text for the attempt that a lesson page supplies | `memo: "May"` | `memo: "June"` |
//! | Otherwise, the run's arguments | `description: "March invoice"` | `description: "Bill for March"` |

use retryscope_core::internal::spec::{HasSpec as _, changes_only_prose};
use retryscope_core::model::{AgentId, Text};

use super::arguments::{self, ChangeableArgument};
use super::call_text::ArgumentText;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::ModelCall;
use crate::stage::sequence::difference::forms_showing_difference;

impl Stage<'_> {
    /// Alternative texts for the wording's first value, such as `"March invoice"`, longest first. A cut text keeps
    /// the part that differs from the contrasting value, which is the same argument in the other call.
    pub(in crate::stage::sequence) fn quoted_wording_forms(&self, agent: AgentId, call: ModelCall) -> Vec<String> {
        let appearance = self.scene.appearance;
        if let Some(text) = self.scripted_text(agent, call) {
            let contrasting_value = self.contrasting_scripted_value(agent, text);
            return forms_showing_difference(appearance, ArgumentText::parse(text).value, contrasting_value);
        }

        let Some(argument) = arguments::changeable_arguments(self.scene.trace, agent, call.args).next() else {
            return Vec::new();
        };
        let ChangeableArgument { name, value, contrasting_value, needs_name } = argument;
        match &value {
            // A bare `2` would mean nothing, so it becomes `quantity: 2`.
            Some(value) if needs_name => {
                ArgumentText { name: Some(&name), value }.forms(appearance, contrasting_value.as_deref())
            }
            Some(value) => forms_showing_difference(appearance, value, contrasting_value.as_deref()),
            None => vec![format!("no {name}")],
        }
    }

    /// Whether the model's call differs from the first one for its operation, whatever the harness then sends.
    pub(in crate::stage::sequence) fn model_changed_wording(&self, agent: AgentId, call: ModelCall) -> bool {
        let trace = self.scene.trace;
        match self.scripted_text(agent, call) {
            Some(text) => *text != self.script(agent)[0],
            None => *trace.args(call.args) != trace.task_of(agent).args,
        }
    }

    /// Whether a call's wording is free text such as a description, and not a value such as the amount.
    pub(in crate::stage::sequence) fn is_wording_free_text(&self, agent: AgentId, call: ModelCall) -> bool {
        let trace = self.scene.trace;
        // A script and `model-rewords` always count as free text. A drift counts only if it changes nothing but prose.
        self.scripted_text(agent, call).is_some()
            || trace.spec().rewording().is_some()
            || trace.strategy_of(agent).drift.as_ref().is_some_and(changes_only_prose)
    }

    /// The lesson page's texts for an agent's calls, which are stored in `staging.model`. Only the first agent has any.
    pub(super) fn script(&self, agent: AgentId) -> &[Text] {
        if agent.index() == 0 { &self.scene.staging.model } else { &[] }
    }

    pub(super) fn scripted_text(&self, agent: AgentId, call: ModelCall) -> Option<&Text> {
        self.script(agent).get(call.attempt as usize - 1)
    }

    /// The value in the first scripted text that differs from `text`, such as `"June"` for `memo: "May"`.
    pub(super) fn contrasting_scripted_value(&self, agent: AgentId, text: &Text) -> Option<&str> {
        let other = self.script(agent).iter().find(|other| *other != text)?;
        Some(ArgumentText::parse(other).value)
    }
}
