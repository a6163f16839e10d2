//! The names that `--strategy` and a file's `"strategy"` accept.
//!
//! Each names a [`Policy`], which is a [`Strategy`] plus the source of its key. The names are those of `Strategy`'s
//! presets, plus `pinned-key` (the recipe) and `hashed-key`, whose keys a `Strategy` alone cannot describe. Lists such
//! as `--strategies all` leave out those two.
//!
//! The recipe's older name, `pinned-intent-key`, sends the same key on every attempt, but normally has no record. This
//! module gives it one in two cases:
//!
//! - The model rewords its call, so the first arguments have to be saved.
//! - It is a column in a comparison, such as the table of 16 runs. Both names of the recipe share that column.

use std::sync::LazyLock;

use super::{KeySource, Parts, Pin, Policy, RunSpec, file};
use crate::model::by_name::Preset;
use crate::model::{Scenario, Strategy};

static PINNED_KEY: LazyLock<Policy> =
    LazyLock::new(|| file::built_in_policy(include_str!("../../assets/presets/pinned-key.json")));

static HASHED_KEY: LazyLock<Policy> =
    LazyLock::new(|| file::built_in_policy(include_str!("../../assets/presets/hashed-key.json")));

/// The index of `pinned-intent-key` among the presets of `Strategy`.
const OLDER_NAME_INDEX: usize = 3;

/// The order is: the talk's first three strategies, `pinned-key`, `hashed-key`, `pinned-intent-key`, and the rest.
static PRESETS: LazyLock<Vec<Policy>> = LazyLock::new(|| {
    let mut all: Vec<Policy> = Strategy::all().into_iter().map(Policy::of).collect();
    all.insert(OLDER_NAME_INDEX, PINNED_KEY.clone());
    all.insert(OLDER_NAME_INDEX + 1, HASHED_KEY.clone());
    all
});

impl Preset for Policy {
    /// Follows the names of the presets in an error: "allowed: a, b or …".
    const OTHERWISE: &'static str = Strategy::OTHERWISE;

    fn known() -> &'static [Self] {
        &PRESETS
    }

    fn name(&self) -> &str {
        &self.strategy.name
    }
}

impl Policy {
    /// The preset `pinned-key`. Its material arguments depend on the run: see [`Pin::for_run`].
    pub fn recipe() -> &'static Self {
        &PINNED_KEY
    }

    /// The preset `hashed-key`: the recipe, with a hash in place of its record.
    pub fn hashed() -> Self {
        HASHED_KEY.clone()
    }

    /// Restores the key of a preset that was passed around as a [`Strategy`]: the strategy of `pinned-key` gets its
    /// pinned key back. A strategy that equals no preset keeps the key in its own fields.
    pub fn of_preset(strategy: &Strategy) -> Self {
        match PRESETS.iter().find(|preset| preset.strategy == *strategy) {
            Some(preset) => preset.clone(),
            None => Self::of(strategy.clone()),
        }
    }

    /// Whether a strategy is that of the recipe, under either name. A comparison shows it with a record.
    pub fn stands_for_recipe(strategy: &Strategy) -> bool {
        *strategy == PINNED_KEY.strategy || strategy == pinned_intent_key()
    }

    /// Whether a comparison has one column for both strategies.
    pub fn is_same_column(one: &Strategy, other: &Strategy) -> bool {
        one == other || (Self::stands_for_recipe(one) && Self::stands_for_recipe(other))
    }

    /// Whether `name` selects the column of `strategy`, as `pinned-key` selects that of `pinned-intent-key`.
    pub fn name_selects_column(name: &str, strategy: &Strategy) -> bool {
        *name == *strategy.name
            || Self::named(name).is_some_and(|named| Self::is_same_column(&named.strategy, strategy))
    }
}

fn pinned_intent_key() -> &'static Strategy {
    &Strategy::known()[OLDER_NAME_INDEX]
}

impl RunSpec {
    /// The run of a scenario whose strategy was chosen by name, as on the command line.
    pub fn of_presets(scenario: Scenario) -> Self {
        let strategy = scenario.strategy.clone();
        Self::from_scenario(scenario).with_preset(&strategy)
    }

    /// The same run with another preset.
    pub fn with_preset(&self, strategy: &Strategy) -> Self {
        let preset = Policy::of_preset(strategy);
        self.with(|parts| {
            parts.base_scenario.strategy = preset.strategy.clone();
            parts.set_key(parts.key_of_preset(&preset));
        })
    }

    /// The same run with a strategy from the summary of 16 runs. The recipe has its record under either name.
    pub fn with_summary_strategy(&self, strategy: &Strategy) -> Self {
        let spec = self.with_preset(strategy);
        if Policy::stands_for_recipe(strategy) { spec.with_intent_key_pinned() } else { spec }
    }
}

impl Parts {
    /// A preset's key. A pinned key gets its material arguments from this run's tasks.
    pub(super) fn key_of_preset(&self, preset: &Policy) -> KeySource {
        match &preset.key {
            KeySource::Pinned(_) => KeySource::Pinned(Pin::for_run(self)),
            key => key.clone(),
        }
    }

    /// The name of the preset that gives an agent exactly its strategy and its key.
    pub(super) fn preset_name_of(&self, agent: usize) -> Option<&'static str> {
        let preset = PRESETS.iter().find(|preset| preset.strategy == *self.strategy_of(agent))?;
        if self.key_of_preset(preset) == *self.key_of(agent) { Some(preset.name()) } else { None }
    }

    /// Under a rewording, gives `pinned-intent-key` a record, so that it resends its first key and arguments.
    pub(super) fn upgrade_pinned_intent_key_if_reworded(&mut self) {
        if self.rewording().is_none() {
            return;
        }
        for agent in self.agents_with_own_policy() {
            if *self.key_of(agent) == KeySource::PerIntent && self.strategy_of(agent) == pinned_intent_key() {
                self.set_key_of(agent, self.key_of_preset(&PINNED_KEY));
            }
        }
    }
}
