//! The options of a pinned key: how long the harness may resend it, and which arguments are material.

use std::collections::BTreeSet;

use super::RunSpec;
use crate::model::strategy::KeySource;
use crate::model::task::Args;
use crate::model::wording::{self, Wordings};
use crate::model::{Scenario, SimDuration};

/// The options of a pinned key. The library `once` has the same options, but no default lifetime.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PinOptions {
    /// How long the harness assumes that the service keeps a key. Zero means that the service takes no keys.
    pub key_lifetime: SimDuration,
    /// The names of the arguments that must not change. `None` means all of them.
    pub material: Option<BTreeSet<String>>,
}

impl Default for PinOptions {
    fn default() -> Self {
        Self { key_lifetime: Self::DEFAULT_KEY_LIFETIME, material: None }
    }
}

impl PinOptions {
    /// If a service keeps keys for 24 h, this leaves the last resend an hour to arrive.
    pub const DEFAULT_KEY_LIFETIME: SimDuration = SimDuration::hours(23);

    /// The options that the recipe gives this run. Every argument is material, except for the task's free text and any
    /// other argument that a retry only rewords.
    ///
    /// For example, of `customer`, `amountCents` and `description: "March invoice"`, the first two are material.
    pub fn recommended_for(scenario: &Scenario) -> Self {
        let task = &scenario.task;
        let free_text_name = Wordings::free_text_argument(task);
        let names = task.args.map().keys().filter(|name| !scenario.is_wording(name, free_text_name));
        let mut material: BTreeSet<String> = names.cloned().collect();

        // Another agent's task may have extra arguments. They are material too, except for either task's free text.
        for other_task in scenario.others.iter().filter_map(|other| other.task.as_ref()) {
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

    /// Whether a change to this argument means that a call is no longer a retry.
    pub fn is_material(&self, name: &str) -> bool {
        self.material.as_ref().is_none_or(|names| names.contains(name))
    }

    /// The first material argument in which two calls differ.
    pub fn changed_material_argument<'a>(&self, saved: &'a Args, called: &'a Args) -> Option<&'a str> {
        // A search asks this for every retry, and most retries change nothing.
        if saved == called {
            return None;
        }

        let mut names = saved.map().keys().chain(called.map().keys()).map(String::as_str);
        names.find(|name| self.is_material(name) && saved.map().get(*name) != called.map().get(*name))
    }
}

impl RunSpec {
    /// A copy in which the first agent pins its key as the recipe says, if that key is `per-intent`, hashed or already
    /// pinned. With any other key, such as `per-attempt`, the copy is unchanged.
    pub fn with_pinned_key(&self) -> Self {
        if !self.key_source().is_stable() {
            return self.clone();
        }
        self.edited(Scenario::pin_key)
    }
}

impl Scenario {
    /// Makes the first agent pin its key as the recipe says.
    pub fn pin_key(&mut self) {
        self.strategy.key = KeySource::Pinned(PinOptions::recommended_for(self));
    }

    /// Whether this argument of the first agent's task is mere wording. `free_text_name` is the argument that a model
    /// rewords by default.
    fn is_wording(&self, name: &str, free_text_name: &str) -> bool {
        let task = &self.task;

        // A file can also use `model-rewords` for a real change, such as another amount, which does not count here.
        let reworded = self.rewording().and_then(|rewording| rewording.retry_arguments().get(name));
        if reworded.is_some_and(|value| wording::is_rewording(name, &task.args.map()[name], value)) {
            return true;
        }
        match self.strategy.drift.as_ref().and_then(|drift| drift.args.get(name)) {
            Some(value) => wording::is_drift_rewording(task, None, name, value),
            None => name == free_text_name,
        }
    }
}
