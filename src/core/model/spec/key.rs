//! How a harness makes its key.
//!
//! Four kinds of key stay the same on an ordinary retry. They differ once the model rewords "March invoice":
//!
//! | [`KeySource`] | The key comes from | The reworded retry has |
//! |---|---|---|
//! | `Hashed` | This call's tool and arguments | Another key |
//! | `HashedWithId` | The operation ID, and this call's tool and arguments | Another key |
//! | `PerIntent` | The operation ID and the first call | With a `drift`, the first key; else unspecified |
//! | `Pinned` | The record under the operation ID | The first key, with the first words |
//!
//! A strategy's `drift` states which arguments change in a retry.
//!
//! The `key` field of a [`Strategy`] is a [`KeyPolicy`], a released enum that calls all four `PerIntent`. So a
//! [`Policy`] carries the exact source beside the strategy.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Parts, RunSpec};
use crate::model::strategy::{Drift, KeyPolicy};
use crate::model::task::Args;
use crate::model::wording::{self, Wordings};
use crate::model::{SimDuration, Strategy};

/// A strategy, and the source of its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// When to try again.
    pub strategy: Strategy,
    /// The source of its key. It takes precedence over the strategy's `key` field.
    pub key: KeySource,
}

/// How an agent makes its key. A file names it in `strategy.key`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeySource {
    /// It sends no key.
    None,
    /// A new key for each attempt.
    PerAttempt,
    /// The *intent key*, which is computed from the operation ID, the tool and the first arguments. It has no record.
    PerIntent,
    /// A new key for each run of the agent.
    PerRun,
    /// No key on the first attempt, and the intent key from the second on.
    AfterFirst,
    /// A hash of the tool and the arguments of each call, without the operation ID.
    Hashed,
    /// A record under the operation ID, as in the starter's `once`.
    Pinned(#[serde(skip)] Pin),
    /// The intent key, computed again from the arguments of each call. A file states it as `per-intent` with
    /// `drift.keyFollows`.
    #[serde(skip)]
    HashedWithId,
}

/// The options of a pinned key. They and their defaults are those of `once`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pin {
    /// How long the harness assumes that the service keeps a key. Zero means that the service takes no keys.
    pub key_lifetime: SimDuration,
    /// The names of the arguments that must not change. `None` means all of them.
    pub material: Option<BTreeSet<String>>,
}

impl Policy {
    /// The policy whose key is given by the strategy's own fields.
    pub fn of(strategy: Strategy) -> Self {
        Self { key: KeySource::of_strategy(&strategy).clone(), strategy }
    }
}

impl From<KeyPolicy> for KeySource {
    fn from(policy: KeyPolicy) -> Self {
        Self::of_key_policy(policy).clone()
    }
}

impl KeySource {
    /// The source that a strategy describes, which is never `Hashed` or `Pinned`. Its `drift` changes the arguments in
    /// a retry, and `key_follows` says whether the key is then computed again.
    pub(super) fn of_strategy(strategy: &Strategy) -> &'static Self {
        let follows_arguments = strategy.drift.as_ref().is_some_and(|drift| drift.key_follows);
        match strategy.key {
            KeyPolicy::PerIntent if follows_arguments => &Self::HashedWithId,
            policy => Self::of_key_policy(policy),
        }
    }

    const fn of_key_policy(policy: KeyPolicy) -> &'static Self {
        match policy {
            KeyPolicy::None => &Self::None,
            KeyPolicy::PerAttempt => &Self::PerAttempt,
            KeyPolicy::PerIntent => &Self::PerIntent,
            KeyPolicy::PerRun => &Self::PerRun,
            KeyPolicy::AfterFirst => &Self::AfterFirst,
        }
    }

    /// The closest value for a strategy's `key` field.
    pub const fn to_key_policy(&self) -> KeyPolicy {
        match self {
            Self::None => KeyPolicy::None,
            Self::PerAttempt => KeyPolicy::PerAttempt,
            Self::PerRun => KeyPolicy::PerRun,
            Self::AfterFirst => KeyPolicy::AfterFirst,
            Self::PerIntent | Self::Hashed | Self::HashedWithId | Self::Pinned(_) => KeyPolicy::PerIntent,
        }
    }

    /// Whether the fields of a [`Strategy`] can describe this source exactly.
    pub(super) const fn fits_in_strategy(&self) -> bool {
        !matches!(self, Self::Hashed | Self::Pinned(_))
    }

    /// Writes as much of this key into a strategy as that type can hold.
    pub(super) fn write_into(&self, strategy: &mut Strategy) {
        strategy.key = self.to_key_policy();
        // These two have the same `key`, and differ only in `key_follows`.
        match (self, &mut strategy.drift) {
            (Self::HashedWithId, drift) => drift.get_or_insert_with(Drift::unchanged).key_follows = true,
            (Self::PerIntent, Some(drift)) => drift.key_follows = false,
            _ => {}
        }
    }

    /// The options of a pinned key.
    pub const fn pin(&self) -> Option<&Pin> {
        if let Self::Pinned(pin) = self { Some(pin) } else { None }
    }

    /// Whether other words give another key, because it is computed from the arguments of each call.
    pub const fn is_hashed(&self) -> bool {
        matches!(self, Self::Hashed | Self::HashedWithId)
    }

    /// Whether it is known what a harness with this key sends after the model rewords its call. `per-intent` without a
    /// `drift` leaves that open: the harness could resend its first key, or compute another from the new words.
    pub fn defines_reworded_retry(&self, strategy: &Strategy) -> bool {
        *self != Self::PerIntent || strategy.drift.is_some()
    }
}

impl Default for Pin {
    fn default() -> Self {
        Self { key_lifetime: Self::KEY_LIFETIME, material: None }
    }
}

impl Pin {
    /// The default [`Pin::key_lifetime`].
    pub const KEY_LIFETIME: SimDuration = SimDuration::hours(23);

    /// The options that the recipe gives this run: every argument is material, except for the model's own words.
    /// An amount stays material even if a rewording changes it.
    ///
    /// For example, of `customer`, `amountCents` and `description: "March invoice"`, the first two are material.
    pub fn for_run(parts: &Parts) -> Self {
        let task = &parts.base_scenario.task;
        let free_text_name = Wordings::free_text_argument(task);
        let names = task.args.map().keys().filter(|name| *name != free_text_name && !parts.is_reworded_on_retry(name));
        let mut material: BTreeSet<String> = names.cloned().collect();

        // Another agent's task may have extra arguments. They are material too, except for either task's free text.
        for other_task in parts.base_scenario.others.iter().filter_map(|other| other.task.as_ref()) {
            let extra_names = other_task.args.map().keys().filter(|name| !task.args.map().contains_key(*name));
            let free_text_names = [free_text_name, Wordings::free_text_argument(other_task)];
            material.extend(extra_names.filter(|name| !free_text_names.contains(&name.as_str())).cloned());
        }
        Self { material: Some(material), ..Self::default() }
    }

    /// Whether the harness knows that the service takes no keys, and so does not resend after a timeout.
    pub const fn sends_once(&self) -> bool {
        self.key_lifetime.is_zero()
    }

    /// Whether a call with another value for this argument is another write.
    pub fn is_material(&self, name: &str) -> bool {
        self.material.as_ref().is_none_or(|names| names.contains(name))
    }

    /// The first material argument in which two calls differ.
    pub fn changed_argument<'a>(&self, saved: &'a Args, called: &'a Args) -> Option<&'a str> {
        let mut names = saved.map().keys().chain(called.map().keys()).map(String::as_str);
        names.find(|name| self.is_material(name) && saved.map().get(*name) != called.map().get(*name))
    }
}

impl RunSpec {
    /// A copy in which the first agent pins its key as the recipe says, if that key is `per-intent`, hashed or already
    /// pinned. With any other key, such as `per-attempt`, the copy is unchanged.
    pub fn with_intent_key_pinned(&self) -> Self {
        if self.key().to_key_policy() != KeyPolicy::PerIntent {
            return self.clone();
        }
        self.with(Parts::pin_key)
    }
}

impl Parts {
    /// Makes the first agent pin its key as the recipe says.
    pub fn pin_key(&mut self) {
        self.set_key(KeySource::Pinned(Pin::for_run(self)));
    }

    /// Whether a retry gives this argument of the first task other words with the same meaning. The new words come
    /// from the strategy's `drift`, or from the circumstance `model-rewords`.
    fn is_reworded_on_retry(&self, name: &str) -> bool {
        let task = &self.base_scenario.task;
        let is_drifted = self.base_scenario.strategy.drift.as_ref().is_some_and(|drift| drift.args.contains_key(name));
        if is_drifted && !task.is_material(name) {
            return true;
        }

        let Some(rewording) = self.rewording() else { return false };
        rewording.retry().get(name).is_some_and(|new| wording::is_rewording(name, &task.args.map()[name], new))
    }
}
