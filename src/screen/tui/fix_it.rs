//! The settings that a fix-it challenge offers: those from which the best solution is built.

use retryscope_core::internal::recipe;

use super::choice::StepDirection;
use super::wording;
use crate::model::strategy::{Attempts, KeyPolicy, OnExhausted, Verify};
use crate::model::{Scenario, Strategy};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Setting {
    Key,
    Lookup,
    Attempts,
    Exhausted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Value {
    Key(KeyPolicy),
    Lookup(Verify),
    Attempts(Attempts),
    Exhausted(OnExhausted),
}

impl Setting {
    pub(super) const ALL: [Self; 4] = [Self::Key, Self::Lookup, Self::Attempts, Self::Exhausted];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Key => "Idempotency key",
            Self::Lookup => "Lookup",
            Self::Attempts => "Attempts",
            Self::Exhausted => "If all fail",
        }
    }

    pub(super) const fn value_in(self, strategy: &Strategy) -> Value {
        match self {
            Self::Key => Value::Key(strategy.key),
            Self::Lookup => Value::Lookup(strategy.verify),
            Self::Attempts => Value::Attempts(strategy.max_attempts),
            Self::Exhausted => Value::Exhausted(strategy.on_exhausted),
        }
    }

    /// The usual values, followed by any others that the challenge starts with or the player has entered.
    pub(super) fn values(self, start: &Strategy, current: &Strategy) -> Vec<Value> {
        let mut values = match self {
            Self::Key => [KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::PerIntent].map(Value::Key).to_vec(),
            Self::Lookup => [Verify::None, Verify::LookAlike, Verify::ByKey].map(Value::Lookup).to_vec(),
            Self::Attempts => [1, 2, 3].map(Attempts::new).map(Value::Attempts).to_vec(),
            Self::Exhausted => [OnExhausted::Failed, OnExhausted::Escalate].map(Value::Exhausted).to_vec(),
        };
        for value in [self.value_in(start), self.value_in(current)] {
            if !values.contains(&value) {
                values.push(value);
            }
        }
        values
    }

    /// The scenario with the neighbouring value of this setting, which may be invalid. `None` at the end of the list.
    pub(super) fn step(self, start: &Strategy, scenario: &Scenario, way: StepDirection) -> Option<Scenario> {
        let values = self.values(start, &scenario.strategy);
        let index = values.iter().position(|value| *value == self.value_in(&scenario.strategy))?;
        let next = if way == StepDirection::Forward { index + 1 } else { index.checked_sub(1)? };
        let mut changed = scenario.clone();
        match *values.get(next)? {
            Value::Key(key) => changed.strategy.key = key,
            Value::Lookup(verify) => changed.strategy.verify = verify,
            Value::Attempts(attempts) => changed.strategy.max_attempts = attempts,
            Value::Exhausted(report) => changed.strategy.on_exhausted = report,
        }
        Some(changed)
    }
}

impl Value {
    pub(super) fn label(self) -> String {
        match self {
            Self::Key(key) => wording::key(key).to_owned(),
            Self::Lookup(verify) => wording::lookup(verify).to_owned(),
            Self::Attempts(attempts) => attempts.to_string(),
            Self::Exhausted(OnExhausted::Failed) => "report failed".to_owned(),
            Self::Exhausted(OnExhausted::Escalate) => "ask a person".to_owned(),
            Self::Exhausted(OnExhausted::Completed) => "report completed".to_owned(),
        }
    }

    /// One sentence, in terms of the built-in task.
    pub(super) const fn explanation(self) -> &'static str {
        match self {
            Self::Key(KeyPolicy::PerIntent) => recipe::SUMMARY,
            Self::Key(key) => key.describe(),
            Self::Lookup(Verify::None) => "The agent retries without checking the ledger.",
            Self::Lookup(Verify::ByKey) => "Before a retry, the agent looks up the charge by its key.",
            Self::Lookup(_) => "Before a retry, the agent looks for a charge with the same arguments.",
            Self::Attempts(_) => "The most times that the agent sends the request.",
            Self::Exhausted(OnExhausted::Failed) => "After the last attempt, the agent reports that the task failed.",
            Self::Exhausted(OnExhausted::Escalate) => "After the last attempt, the agent asks a person to check.",
            Self::Exhausted(OnExhausted::Completed) => "After the last attempt, the agent reports success anyway.",
        }
    }
}
