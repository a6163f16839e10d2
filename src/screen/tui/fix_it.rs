//! The settings that a fix-it challenge offers: those from which the best solution is built.

use retryscope_core::internal::challenge::{reworded, rewording};
use retryscope_core::internal::circumstance::{hashed_key, is_hashed};
use retryscope_core::internal::recipe;

use super::choice::StepDirection;
use super::wording;
use crate::challenge::Challenge;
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
    HashedKey,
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

    pub(super) fn value_in(self, strategy: &Strategy) -> Value {
        match self {
            Self::Key if is_hashed(strategy) => Value::HashedKey,
            Self::Key => Value::Key(strategy.key),
            Self::Lookup => Value::Lookup(strategy.verify),
            Self::Attempts => Value::Attempts(strategy.max_attempts),
            Self::Exhausted => Value::Exhausted(strategy.on_exhausted),
        }
    }

    /// The usual values, followed by any others that the challenge starts with or the player has entered.
    pub(super) fn values(self, challenge: &Challenge, current: &Strategy) -> Vec<Value> {
        let mut values = match self {
            // Without a rewording, a hashed key would pass for a fix.
            Self::Key if rewording(challenge).is_some() => {
                let [none, new, pinned] =
                    [KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::PerIntent].map(Value::Key);
                vec![none, new, Value::HashedKey, pinned]
            }
            Self::Key => [KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::PerIntent].map(Value::Key).to_vec(),
            Self::Lookup => [Verify::None, Verify::LookAlike, Verify::ByKey].map(Value::Lookup).to_vec(),
            Self::Attempts => [1, 2, 3].map(Attempts::new).map(Value::Attempts).to_vec(),
            Self::Exhausted => [OnExhausted::Failed, OnExhausted::Escalate].map(Value::Exhausted).to_vec(),
        };
        for value in [self.value_in(&challenge.scenario.strategy), self.value_in(current)] {
            if !values.contains(&value) {
                values.push(value);
            }
        }
        values
    }

    /// The scenario with the neighbouring value of this setting, which may be invalid. `None` at the end of the list.
    pub(super) fn step(self, challenge: &Challenge, scenario: &Scenario, way: StepDirection) -> Option<Scenario> {
        let values = self.values(challenge, &scenario.strategy);
        let index = values.iter().position(|value| *value == self.value_in(&scenario.strategy))?;
        let next = if way == StepDirection::Forward { index + 1 } else { index.checked_sub(1)? };
        let mut changed = scenario.clone();
        match *values.get(next)? {
            Value::Key(key) => {
                // What a rewording does depends on the key, so it is applied anew.
                if is_hashed(&changed.strategy) || rewording(challenge).is_some() {
                    changed.strategy.drift = None;
                }
                changed.strategy.key = key;
            }
            Value::HashedKey => {
                let start = &challenge.scenario.strategy;
                changed.strategy.key = KeyPolicy::PerIntent;
                changed.strategy.drift = if is_hashed(start) { start.drift.clone() } else { hashed_key().drift };
            }
            Value::Lookup(verify) => changed.strategy.verify = verify,
            Value::Attempts(attempts) => changed.strategy.max_attempts = attempts,
            Value::Exhausted(report) => changed.strategy.on_exhausted = report,
        }
        Some(reworded(challenge, &changed))
    }
}

impl Value {
    pub(super) fn label(self) -> String {
        match self {
            Self::Key(key) => wording::key(key).to_owned(),
            Self::HashedKey => "hashed key".to_owned(),
            Self::Lookup(verify) => wording::lookup(verify).to_owned(),
            Self::Attempts(attempts) => attempts.to_string(),
            Self::Exhausted(OnExhausted::Failed) => "report failed".to_owned(),
            Self::Exhausted(OnExhausted::Escalate) => "ask a person".to_owned(),
            Self::Exhausted(OnExhausted::Completed) => "report completed".to_owned(),
        }
    }

    /// The label for a narrow terminal.
    pub(super) fn short_label(self) -> String {
        if self == Self::Key(KeyPolicy::PerAttempt) { "new key".to_owned() } else { self.label() }
    }

    /// One sentence, in terms of the built-in task.
    pub(super) const fn explanation(self) -> &'static str {
        match self {
            Self::Key(KeyPolicy::PerIntent) => recipe::SUMMARY,
            Self::Key(key) => key.describe(),
            Self::HashedKey => "The harness computes the key from the arguments of each call.",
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
