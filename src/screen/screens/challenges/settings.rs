//! The settings that the player can change in a fix-it challenge, whose goal is to repair a retry strategy.
//!
//! A `FixSetting` is a row on screen, such as "Attempts". A `SettingValue` is one of its options, such as 3.

use retryscope_core::challenge::Challenge;
use retryscope_core::model::spec::{PinOptions, RunSpec};
use retryscope_core::model::strategy::{Attempts, KeySource, OnExhausted, Verify};
use retryscope_core::model::{Scenario, SimDuration};
use retryscope_core::recipe;

use crate::explain::wording;
use crate::keys::step::StepDirection;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FixSetting {
    Key,
    /// How long the harness assumes that the service keeps a key. It does not resend after that time.
    KeyLifetime,
    Lookup,
    Attempts,
    /// What the agent reports after its last attempt has failed.
    Exhausted,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SettingValue {
    /// A key that is neither hashed nor pinned, or no key.
    Key(KeySource),
    HashedKey,
    PinnedKey,
    /// A pinned key with a lifetime of zero.
    SendOnce,
    KeyLifetime(SimDuration),
    /// The placeholder in the lifetime's row while the key is not pinned.
    LifetimeUnavailable,
    Lookup(Verify),
    Attempts(Attempts),
    Exhausted(OnExhausted),
}

/// A key lifetime of zero means "never resend". If the challenge offers no other lifetime, the key's row gets the
/// option "save, send once", and there is no row for the lifetime.
fn offers_send_once(challenge: &Challenge) -> bool {
    challenge.rules().key_lifetimes == [SimDuration::ZERO]
}

impl FixSetting {
    pub(crate) fn offered_by(challenge: &Challenge) -> Vec<Self> {
        let has_lifetimes = !challenge.rules().key_lifetimes.is_empty() && !offers_send_once(challenge);
        let all = [Self::Key, Self::KeyLifetime, Self::Lookup, Self::Attempts, Self::Exhausted];
        all.into_iter().filter(|setting| *setting != Self::KeyLifetime || has_lifetimes).collect()
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Key => "Idempotency key",
            Self::KeyLifetime => "Assumed lifetime",
            Self::Lookup => "Lookup",
            Self::Attempts => "Attempts",
            Self::Exhausted => "If all fail",
        }
    }

    pub(crate) fn value_in(self, challenge: &Challenge, run: &RunSpec) -> SettingValue {
        let strategy = &run.base_scenario().strategy;
        match self {
            Self::Key => match run.key_source() {
                KeySource::Pinned(pin) if pin.sends_once() && offers_send_once(challenge) => SettingValue::SendOnce,
                KeySource::Pinned(_) => SettingValue::PinnedKey,
                _ if strategy.hashes_arguments() => SettingValue::HashedKey,
                other => SettingValue::Key(other.clone()),
            },
            Self::KeyLifetime => match run.key_source().pin_options() {
                Some(pin) => SettingValue::KeyLifetime(pin.key_lifetime),
                None => SettingValue::LifetimeUnavailable,
            },
            Self::Lookup => SettingValue::Lookup(strategy.verify),
            Self::Attempts => SettingValue::Attempts(strategy.max_attempts),
            Self::Exhausted => SettingValue::Exhausted(strategy.on_exhausted),
        }
    }

    /// The usual values, followed by any others that the challenge starts with or the player has entered.
    pub(crate) fn values(self, challenge: &Challenge, current: &RunSpec) -> Vec<SettingValue> {
        let mut values = match self {
            Self::Key => {
                let mut keys = vec![SettingValue::Key(KeySource::None), SettingValue::Key(KeySource::PerAttempt)];
                // If the model never rewords its retry, a hashed key never changes, and would wrongly look like a fix.
                if challenge.has_rewording() {
                    keys.push(SettingValue::HashedKey);
                }
                keys.push(SettingValue::PinnedKey);
                if offers_send_once(challenge) {
                    keys.push(SettingValue::SendOnce);
                }
                keys
            }
            Self::KeyLifetime => return lifetimes(challenge, current),
            Self::Lookup => {
                let mut lookups = vec![SettingValue::Lookup(Verify::None), SettingValue::Lookup(Verify::LookAlike)];
                // A service that does not support a lookup by key would answer it with an error.
                if challenge.spec().settings().contract.reads.by_key {
                    lookups.push(SettingValue::Lookup(Verify::ByKey));
                }
                lookups
            }
            Self::Attempts => [1, 2, 3].map(Attempts::new).map(SettingValue::Attempts).to_vec(),
            Self::Exhausted => [OnExhausted::Failed, OnExhausted::Escalate].map(SettingValue::Exhausted).to_vec(),
        };
        let initial_run = challenge.initial_run();
        for value in [self.value_in(challenge, &initial_run), self.value_in(challenge, current)] {
            if !values.contains(&value) {
                values.push(value);
            }
        }
        values
    }

    /// The run with the neighbouring value of this setting. That run may be invalid. `None` at the end of the list.
    pub(crate) fn run_with_adjacent_value(
        self,
        challenge: &Challenge,
        run: &RunSpec,
        direction: StepDirection,
    ) -> Option<RunSpec> {
        let index = self.index_in(challenge, run)?;
        let neighbour = match direction {
            StepDirection::Forward => index + 1,
            StepDirection::Back => index.checked_sub(1)?,
        };
        self.run_with_value_at(challenge, run, neighbour)
    }

    /// The run with the next valid value of this setting. After the last one comes the first.
    pub(crate) fn run_with_next_valid_value(self, challenge: &Challenge, run: &RunSpec) -> Option<RunSpec> {
        let index = self.index_in(challenge, run)?;
        let others = (index + 1..self.values(challenge, run).len()).chain(0..index);
        others.filter_map(|other| self.run_with_value_at(challenge, run, other)).find(|changed| changed.check().is_ok())
    }

    fn index_in(self, challenge: &Challenge, run: &RunSpec) -> Option<usize> {
        let current = self.value_in(challenge, run);
        self.values(challenge, run).iter().position(|value| *value == current)
    }

    /// The run with the value that has this index. That run may be invalid.
    pub(crate) fn run_with_value_at(self, challenge: &Challenge, run: &RunSpec, index: usize) -> Option<RunSpec> {
        let value = self.values(challenge, run).into_iter().nth(index)?;
        Some(run.edited(|scenario| {
            if self == Self::Key {
                // Setting a key can modify `drift.key_follows`, which says whether the key changes with the arguments.
                // Restore the challenge's drift first, so that the result does not depend on which keys the player
                // tried before.
                scenario.strategy.drift.clone_from(&challenge.spec().base_scenario().strategy.drift);
            }
            value.apply_to(scenario);
        }))
    }
}

/// The lifetimes that the challenge offers or starts with, the default and the player's current one, shortest first.
fn lifetimes(challenge: &Challenge, current: &RunSpec) -> Vec<SettingValue> {
    let Some(pin) = current.key_source().pin_options() else { return vec![SettingValue::LifetimeUnavailable] };
    let mut all = challenge.rules().key_lifetimes.clone();
    all.extend([PinOptions::DEFAULT_KEY_LIFETIME, pin.key_lifetime]);
    all.extend(challenge.spec().key_source().pin_options().map(|initial| initial.key_lifetime));
    all.sort_unstable();
    all.dedup();
    all.into_iter().map(SettingValue::KeyLifetime).collect()
}

impl SettingValue {
    fn apply_to(self, scenario: &mut Scenario) {
        match self {
            Self::Key(key) => scenario.strategy.set_key(key),
            Self::HashedKey => scenario.strategy.key = KeySource::Hashed,
            Self::PinnedKey => scenario.pin_key(),
            Self::SendOnce => {
                scenario.pin_key();
                Self::KeyLifetime(SimDuration::ZERO).apply_to(scenario);
            }
            Self::LifetimeUnavailable => {}
            Self::KeyLifetime(key_lifetime) => {
                if let KeySource::Pinned(pin) = &mut scenario.strategy.key {
                    pin.key_lifetime = key_lifetime;
                }
            }
            Self::Lookup(verify) => scenario.strategy.verify = verify,
            Self::Attempts(attempts) => scenario.strategy.max_attempts = attempts,
            Self::Exhausted(report) => scenario.strategy.on_exhausted = report,
        }
    }

    pub(crate) fn label(&self) -> String {
        match self {
            Self::Key(key) => wording::key(key).to_owned(),
            Self::HashedKey => "hashed key".to_owned(),
            Self::PinnedKey => "pinned key".to_owned(),
            Self::SendOnce => "save, send once".to_owned(),
            Self::LifetimeUnavailable => "only for a pinned key".to_owned(),
            Self::KeyLifetime(SimDuration::ZERO) => "0: send once".to_owned(),
            Self::KeyLifetime(lifetime) => lifetime.human(),
            Self::Lookup(verify) => wording::lookup(*verify).to_owned(),
            Self::Attempts(attempts) => attempts.to_string(),
            Self::Exhausted(OnExhausted::Failed) => "report failed".to_owned(),
            Self::Exhausted(OnExhausted::Escalate) => "ask a person".to_owned(),
            Self::Exhausted(OnExhausted::Completed) => "report completed".to_owned(),
        }
    }

    /// The label for a narrow terminal.
    pub(crate) fn short_label(&self) -> String {
        match self {
            Self::Key(KeySource::PerAttempt) => "new key".to_owned(),
            Self::SendOnce => "send once".to_owned(),
            _ => self.label(),
        }
    }

    /// The text below the settings. It speaks of a charge. `Effect::substitute_nouns` adapts it to any other task.
    pub(crate) const fn explanation(&self) -> &'static str {
        match self {
            Self::PinnedKey => recipe::PINNING_SUMMARY,
            Self::SendOnce => "Save the call under its operation ID, and send it once.",
            Self::Key(key) => key.describe(),
            Self::HashedKey => "The harness computes the key from the arguments of each call.",
            Self::LifetimeUnavailable => "Only a pinned key has a record, which tells the harness how old the key is.",
            Self::KeyLifetime(SimDuration::ZERO) => {
                "The harness assumes that the service takes no keys. It saves the call, and sends it only once."
            }
            Self::KeyLifetime(_) => {
                "The harness resends for this long, and then asks a person. A resend also needs time to arrive."
            }
            Self::Lookup(Verify::None) => "The agent never checks the ledger.",
            Self::Lookup(Verify::ByKey) => "Before a retry, the agent looks up the charge by its key.",
            Self::Lookup(_) => "Before a retry, the agent looks for a charge with the same arguments.",
            Self::Attempts(_) => "The most times that the agent sends the request.",
            Self::Exhausted(OnExhausted::Failed) => "After the last attempt, the agent reports that the task failed.",
            Self::Exhausted(OnExhausted::Escalate) => "After the last attempt, the agent asks a person to check.",
            Self::Exhausted(OnExhausted::Completed) => "After the last attempt, the agent reports success anyway.",
        }
    }
}
