//! How a harness makes its key: as its strategy says, as a hash of the call, or pinned in a record.

use std::collections::BTreeSet;

use super::{Parts, RunSpec};
use crate::model::strategy::habit::Habit;
use crate::model::strategy::{Drift, KeyPolicy};
use crate::model::task::Args;
use crate::model::text::shown;
use crate::model::wording::Wordings;
use crate::model::{AgentId, SimDuration, Strategy, Text};

/// A strategy, and the source of its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// When to try again. Its `key` is `per-intent`, unless `key` is [`KeySource::Strategy`].
    pub strategy: Strategy,
    /// The source of its key.
    pub key: KeySource,
}

/// The source of a harness's key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum KeySource {
    /// As [`Strategy::key`] says.
    #[default]
    Strategy,
    /// A hash of the tool and the arguments of each call, without the operation ID.
    Hashed,
    /// A record under the operation ID, as in the starter's `once`.
    Pinned(Pin),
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
    /// A released strategy, and nothing else.
    pub const fn of(strategy: Strategy) -> Self {
        Self { strategy, key: KeySource::Strategy }
    }

    /// The summary's fourth strategy, with a hash in place of its record.
    pub fn hashed() -> Self {
        let [.., pinned] = Strategy::presets();
        Self { strategy: Strategy { name: Text::new("hashed-key"), ..pinned }, key: KeySource::Hashed }
    }
}

impl KeySource {
    /// The options of a pinned key.
    pub const fn pin(&self) -> Option<&Pin> {
        if let Self::Pinned(pin) = self { Some(pin) } else { None }
    }

    /// How a strategy with this source makes its key, in sentences.
    pub fn describe(&self, strategy: &Strategy) -> String {
        let pin = match self {
            Self::Strategy => return strategy.key.describe().to_owned(),
            Self::Hashed => {
                return "The idempotency key is a hash of the tool and the arguments of each call.".to_owned();
            }
            Self::Pinned(pin) => pin,
        };
        let lifetime = if pin.sends_once() {
            "The harness saves the call under its operation ID, and sends it only once.".to_owned()
        } else {
            format!("The key is pinned, and the harness resends it for up to {}.", pin.key_lifetime.human())
        };
        let material = match &pin.material {
            None => "Every argument is material.".to_owned(),
            Some(names) if names.is_empty() => "No argument is material.".to_owned(),
            Some(names) => {
                let names: Vec<&str> = names.iter().map(String::as_str).collect();
                format!("Material arguments: {}.", shown(&Text::new(&names.join(", "))))
            }
        };
        format!("{lifetime} {material}")
    }

    /// Whether it is known what a harness with this key does with new words. `per-intent` alone could be pinned or
    /// hashed.
    pub fn decides_rewording(&self, strategy: &Strategy) -> bool {
        *self != Self::Strategy || strategy.key != KeyPolicy::PerIntent || strategy.drift.is_some()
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
    pub fn for_run(parts: &Parts) -> Self {
        let task = &parts.plain.task;
        let usual = Wordings::name_for(task);
        let drift = parts.plain.strategy.drift.as_ref().map(|drift| &drift.args);
        let is_wording = |name: &String| {
            let is_drifting = drift.is_some_and(|drift| drift.contains_key(name)) && !task.is_material(name);
            is_drifting || name == usual || parts.rewording().is_some_and(|words| words.retry().contains_key(name))
        };
        let material = task.args.map().keys().filter(|name| !is_wording(name)).cloned().collect();
        Self { material: Some(material), ..Self::default() }
    }

    /// Whether the harness knows that the service takes no keys.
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
    /// An agent's strategy in its circumstances, in sentences.
    pub fn describe_strategy(&self, agent: AgentId) -> String {
        self.describe_habits(agent, Strategy::habits)
    }

    /// Like [`RunSpec::describe_strategy`], without the number of attempts, the timeout and the backoff.
    pub fn describe_without_timing(&self, agent: AgentId) -> String {
        self.describe_habits(agent, Strategy::habits_without_timing)
    }

    fn describe_habits(&self, agent: AgentId, habits_of: fn(&Strategy) -> Vec<Habit>) -> String {
        let strategy = self.nearest().agent_settings(agent.index()).1;
        // The nearest `drift` only approximates a hash or a rewording.
        let drift = self.parts().map_or(strategy, |parts| parts.strategy_of(agent.index())).drift.clone();
        let key = self.key_of(agent);
        let drift = drift.map(|drift| Drift {
            key_follows: match key {
                KeySource::Strategy => drift.key_follows,
                KeySource::Hashed => true,
                KeySource::Pinned(_) => false,
            },
            ..drift
        });
        Habit::describe_all(&habits_of(&Strategy { drift, ..strategy.clone() }), &key.describe(strategy))
    }

    /// A copy in which the first agent pins its key as the recipe says, if it has the key `per-intent`.
    pub fn with_record(&self) -> Self {
        self.with(|parts| parts.key = KeySource::Pinned(Pin::for_run(parts)))
    }

    /// The same run with another column of a comparison. The summary's fourth strategy gets its record.
    pub fn with_column(&self, strategy: &Strategy) -> Self {
        let [.., pinned] = Strategy::presets();
        let spec = self.with(|parts| parts.set_policy(Policy::of(strategy.clone())));
        if *strategy == pinned { spec.with_record() } else { spec }
    }
}
