//! A retry that the model words differently, and what each kind of strategy then sends.

use serde_json::{Map, Value};

use super::{is_hashed, strategies};
use crate::model::number::WholeNumber;
use crate::model::strategy::{Drift, KeyPolicy};
use crate::model::text::fit;
use crate::model::wording::{Wordings, excerpt, is_free_text};
use crate::model::{Scenario, Task, Text};

/// The widths to which an argument's name and its text are cut, as in the lesson.
const NAME_COLUMNS: usize = 16;
const TEXT_COLUMNS: usize = 44;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rewording {
    /// The words of the first call, for those of the reworded arguments that it has.
    first: Map<String, Value>,
    /// The words of the retry.
    retry: Map<String, Value>,
    from_attempt: WholeNumber<2, 1_000>,
}

impl Rewording {
    /// Rewords the task's free text. A task without any gets a description.
    pub fn of(task: &Task) -> Self {
        let is_payment = &*task.effect().noun == "charge" && task.args.customer().is_some();
        let words = Wordings::of(task, is_payment);
        let mut first = words.patch(&words.first);
        // The lesson trims the text, but an argument that the task has must stay as it is.
        for (name, value) in &mut first {
            if let Some(own) = task.args.map().get(name) {
                value.clone_from(own);
            }
        }
        Self { first, retry: words.patch(&words.retry), from_attempt: WholeNumber::new(2) }
    }

    /// The strategy's `drift`, if it changes only prose. Another amount or a timestamp is no rewording.
    pub fn found_in(scenario: &Scenario) -> Option<Self> {
        let drift = scenario.strategy.drift.as_ref().filter(|drift| !drift.args.is_empty())?;
        let is_prose = |(name, value): (&String, &Value)| {
            let Some(text) = value.as_str() else { return false };
            is_free_text(name, text) || (drift.key_follows && name != "customer" && text.contains(' '))
        };
        if !drift.args.iter().all(is_prose) {
            return None;
        }

        let own = scenario.task.args.map();
        let first = drift.args.keys().filter_map(|name| Some((name.clone(), own.get(name)?.clone()))).collect();
        Some(Self { first, retry: drift.args.clone(), from_attempt: drift.from_attempt })
    }

    /// Whether the task's first call has these words, or lacks the argument.
    pub fn suits(&self, task: &Task) -> bool {
        self.first.iter().all(|(name, value)| task.args.map().get(name).is_none_or(|own| own == value))
    }

    /// Whether the task's first call has exactly these words.
    pub fn is_first_call_of(&self, task: &Task) -> bool {
        self.first.iter().all(|(name, value)| task.args.map().get(name) == Some(value))
    }

    /// What the model writes for each attempt, up to the reworded one, in the form of a lesson page's `model` rows.
    /// The stage needs these to show the words that a pinned key does not send.
    pub fn model_rows(&self) -> Vec<Text> {
        let Some(name) = self.retry.keys().next() else { return Vec::new() };
        let label = fit(&Text::new(name), NAME_COLUMNS, "…");
        let [first, retry] = [&self.first, &self.retry].map(|words| words.get(name).and_then(Value::as_str));
        let row = |text: Option<&str>, other: Option<&str>| match text {
            Some(text) => {
                let shown = excerpt(&Text::new(text), &Text::new(other.unwrap_or_default()), TEXT_COLUMNS);
                Text::new(&format!("{label}: \"{shown}\""))
            }
            None => Text::new(&format!("no {label}")),
        };

        let mut rows = vec![row(first, retry); self.from_attempt.get() as usize - 1];
        rows.push(row(retry, first));
        rows
    }

    pub(super) fn apply(&self, scenario: &mut Scenario) {
        let original = scenario.task.args.clone();
        if let Ok(args) = original.patched(&self.first) {
            let others = scenario.others.iter_mut().filter_map(|other| other.task.as_mut());
            for task in std::iter::once(&mut scenario.task).chain(others).filter(|task| task.args == original) {
                task.args = args.clone();
            }
        }

        for strategy in strategies(scenario) {
            let key_follows = is_hashed(strategy);
            let resends_first_arguments = strategy.key == KeyPolicy::PerIntent && !key_follows;
            let has_own_change = strategy.drift.as_ref().is_some_and(|drift| !drift.args.is_empty());
            if !resends_first_arguments && !has_own_change {
                strategy.drift = Some(Drift { from_attempt: self.from_attempt, args: self.retry.clone(), key_follows });
            }
        }
    }
}
