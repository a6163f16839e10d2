//! The settings that a fix-it challenge offers: those from which the best solution is built.

use retryscope_core::internal::challenge::ChallengeSpec;
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::{HasSpec as _, KeySource, Parts, Pin, RunSpec, is_hashed};

use super::choice::StepDirection;
use super::wording;
use crate::model::strategy::{Attempts, KeyPolicy, OnExhausted, Verify};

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
    PinnedKey,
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

    pub(super) fn value_in(self, run: &RunSpec) -> Value {
        let strategy = &run.plain().strategy;
        match self {
            Self::Key => match run.key() {
                KeySource::Pinned(_) => Value::PinnedKey,
                KeySource::Hashed => Value::HashedKey,
                KeySource::Strategy if is_hashed(strategy) => Value::HashedKey,
                KeySource::Strategy => Value::Key(strategy.key),
            },
            Self::Lookup => Value::Lookup(strategy.verify),
            Self::Attempts => Value::Attempts(strategy.max_attempts),
            Self::Exhausted => Value::Exhausted(strategy.on_exhausted),
        }
    }

    /// The usual values, followed by any others that the challenge starts with or the player has entered.
    pub(super) fn values(self, challenge: &ChallengeSpec, current: &RunSpec) -> Vec<Value> {
        let mut values = match self {
            Self::Key => {
                // Without a rewording, a hashed key would pass for a fix.
                let hashed = challenge.has_rewording().then_some(Value::HashedKey);
                let others = [KeyPolicy::None, KeyPolicy::PerAttempt].map(Value::Key);
                others.into_iter().chain(hashed).chain([Value::PinnedKey]).collect()
            }
            Self::Lookup => [Verify::None, Verify::LookAlike, Verify::ByKey].map(Value::Lookup).to_vec(),
            Self::Attempts => [1, 2, 3].map(Attempts::new).map(Value::Attempts).to_vec(),
            Self::Exhausted => [OnExhausted::Failed, OnExhausted::Escalate].map(Value::Exhausted).to_vec(),
        };
        for value in [self.value_in(&challenge.start()), self.value_in(current)] {
            if !values.contains(&value) {
                values.push(value);
            }
        }
        values
    }

    /// The run with the neighbouring value of this setting, which may be invalid. `None` at the end of the list.
    pub(super) fn step(self, challenge: &ChallengeSpec, run: &RunSpec, way: StepDirection) -> Option<RunSpec> {
        let values = self.values(challenge, run);
        let index = values.iter().position(|value| *value == self.value_in(run))?;
        let next = if way == StepDirection::Forward { index + 1 } else { index.checked_sub(1)? };
        let value = *values.get(next)?;

        Some(run.with(|parts| {
            if self == Self::Key {
                // A file may state how the arguments change together with its key, so the choice starts from there.
                parts.plain.strategy.drift.clone_from(&challenge.spec().plain().strategy.drift);
            }
            value.set(parts);
        }))
    }
}

impl Value {
    fn set(self, parts: &mut Parts) {
        let strategy = &mut parts.plain.strategy;
        match self {
            Self::Key(key) => {
                strategy.key = key;
                parts.key = KeySource::Strategy;
            }
            Self::HashedKey => {
                strategy.key = KeyPolicy::PerIntent;
                parts.key = KeySource::Hashed;
            }
            Self::PinnedKey => {
                strategy.key = KeyPolicy::PerIntent;
                parts.key = KeySource::Pinned(Pin::for_run(parts));
            }
            Self::Lookup(verify) => strategy.verify = verify,
            Self::Attempts(attempts) => strategy.max_attempts = attempts,
            Self::Exhausted(report) => strategy.on_exhausted = report,
        }
    }

    pub(super) fn label(self) -> String {
        match self {
            Self::Key(key) => wording::key(key).to_owned(),
            Self::HashedKey => "hashed key".to_owned(),
            Self::PinnedKey => "pinned key".to_owned(),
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
            Self::PinnedKey => recipe::SUMMARY,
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
