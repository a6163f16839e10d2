//! Finds the *wording* of a call, and says whether it has changed.
//!
//! The wording is the part of a call that the model can change on a retry. It is usually free text, but it can be any
//! argument. It comes from the run's arguments, unless a lesson page has a *script*, which lists a text per attempt.
//!
//! | Source | Attempt 1 | Attempt 2 |
//! |---|---|---|
//! | A script | `memo: "May"` | `memo: "June"` |
//! | A run in which the model rewords | `description: "March invoice"` | `description: "Bill for March"` |
//! | A run with drift | `amount: $49.00` | `amount: $59.00` |

use retryscope_core::internal::spec::{HasSpec as _, changes_only_prose};
use retryscope_core::model::{AgentId, Text};

use super::arguments::{self, ChangeableArgument};
use super::call_text::ArgumentText;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::ModelCall;
use crate::stage::sequence::difference::forms_showing_difference;

impl Stage<'_> {
    /// The value of a call's wording, in full and then shortened. If several arguments can change, the first is used.
    ///
    /// A shortened text still shows the change. If attempt 1 says "will arrive on Monday" and attempt 2 says "will
    /// arrive on Tuesday", they shorten to "…Monday" and "…Tuesday". Each is the other's *contrasting value*.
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
            // Only another attempt has this argument, so this call reads `no memo`.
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
        // A script and a rewording always count as free text. A drift may change either kind of argument.
        self.scripted_text(agent, call).is_some()
            || trace.spec().rewording().is_some()
            || trace.strategy_of(agent).drift.as_ref().is_some_and(changes_only_prose)
    }

    /// The lesson page's texts for an agent's calls, which are stored in `staging.model`. Only the first agent has any.
    pub(super) fn script(&self, agent: AgentId) -> &[Text] {
        if agent.index() == 0 { &self.scene.staging.model } else { &[] }
    }

    pub(super) fn scripted_text(&self, agent: AgentId, call: ModelCall) -> Option<&Text> {
        // Attempts count from 1.
        self.script(agent).get(call.attempt as usize - 1)
    }

    /// Finds a text of the script that differs from `text`, and returns its value. For the script in the table above,
    /// `memo: "May"` gives `"June"`.
    pub(super) fn contrasting_scripted_value(&self, agent: AgentId, text: &Text) -> Option<&str> {
        let other = self.script(agent).iter().find(|other| *other != text)?;
        Some(ArgumentText::parse(other).value)
    }
}
