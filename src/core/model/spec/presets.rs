//! The user names a built-in strategy, as in `--strategy hashed-key`. This file finds that *preset*, and puts it into
//! a run.
//!
//! A preset is a [`Policy`]. But the released structs for command-line options can hold only a `Strategy`, which cannot
//! say that a key is hashed or pinned. So the key is lost and then restored:
//!
//! 1. The name `hashed-key` selects a policy whose key is `Hashed`.
//! 2. The command line keeps only the strategy of that policy, whose `key` field says `PerIntent`.
//! 3. When the run is built, the strategy is found among the presets again, and gets `Hashed` back.
//!
//! `pinned-intent-key` is an older, simpler form of the recipe: it sends the same key on every attempt, but saves no
//! record. It gets a record, and so behaves like `pinned-key`, in two cases:
//!
//! - The model rewords "March invoice" as "Invoice for March". Only a record lets the harness resend the first words.
//! - It is shown in a *summary*, such as the table of 16 runs. There, both names share the column "pinned key".
//!
//! A `Strategy` is recognised as a preset if all its fields are equal to the preset's, including the name. So these
//! rules do not apply to a copy that the user has edited.

use std::sync::LazyLock;

use super::{KeySource, PinOptions, Policy, RunSpec, SpecParts, file};
use crate::model::by_name::Preset;
use crate::model::circumstance::Circumstance;
use crate::model::{Scenario, Strategy};

static PINNED_KEY: LazyLock<Policy> =
    LazyLock::new(|| file::built_in_policy(include_str!("../../assets/presets/pinned-key.json")));

static HASHED_KEY: LazyLock<Policy> =
    LazyLock::new(|| file::built_in_policy(include_str!("../../assets/presets/hashed-key.json")));

/// The position of `pinned-intent-key` in `strategies.json`. It follows the talk's first three strategies.
const PINNED_INTENT_KEY_INDEX: usize = 3;

/// Every preset, in display order. `Strategy::all()` lists only those of `strategies.json`, whose keys a `Strategy` can
/// describe. The two policies above are inserted into that list, before `pinned-intent-key`.
static PRESETS: LazyLock<Vec<Policy>> = LazyLock::new(|| {
    let mut all: Vec<Policy> = Strategy::all().into_iter().map(Policy::from_strategy).collect();
    let insert_at = PINNED_INTENT_KEY_INDEX;
    all.insert(insert_at, PINNED_KEY.clone());
    all.insert(insert_at + 1, HASHED_KEY.clone());
    all
});

fn find_preset(strategy: &Strategy) -> Option<&'static Policy> {
    PRESETS.iter().find(|preset| preset.strategy == *strategy)
}

impl Preset for Policy {
    /// The end of the error for an unknown name: "allowed: naive-retry, … or an object".
    const OTHERWISE: &'static str = Strategy::OTHERWISE;

    fn known() -> &'static [Self] {
        &PRESETS
    }

    fn name(&self) -> &str {
        &self.strategy.name
    }
}

impl Policy {
    /// The preset `pinned-key`. Its material arguments depend on the run: see [`PinOptions::recommended_for`].
    pub fn pinned_key_preset() -> &'static Self {
        &PINNED_KEY
    }

    /// The preset `hashed-key`. It retries like `pinned-key`, but hashes the arguments of each call and saves nothing.
    pub fn hashed_key_preset() -> Self {
        HASHED_KEY.clone()
    }

    /// Restores the policy from which `strategy` was taken (step 3 above).
    pub fn restored_from(strategy: &Strategy) -> Self {
        match find_preset(strategy) {
            Some(preset) => preset.clone(),
            // The user wrote or edited this strategy, so its own fields give its key.
            None => Self::from_strategy(strategy.clone()),
        }
    }

    /// Whether a strategy is one of the presets `pinned-key` and `pinned-intent-key`.
    pub fn is_pinned_key_preset(strategy: &Strategy) -> bool {
        *strategy == Self::pinned_key_preset().strategy || is_pinned_intent_key(strategy)
    }

    /// Whether a summary has one column for both strategies.
    pub fn is_same_strategy(one: &Strategy, other: &Strategy) -> bool {
        one == other || (Self::is_pinned_key_preset(one) && Self::is_pinned_key_preset(other))
    }

    /// Whether `name` selects the summary's column for `strategy`. For example, the name `pinned-key` also selects the
    /// column for `pinned-intent-key`.
    pub fn name_selects_column(name: &str, strategy: &Strategy) -> bool {
        *name == *strategy.name
            || Self::named(name).is_some_and(|preset| Self::is_same_strategy(&preset.strategy, strategy))
    }
}

impl RunSpec {
    /// The run of a scenario that was put together from the command line.
    pub fn from_command_line(scenario: Scenario) -> Self {
        let policy = Policy::restored_from(&scenario.strategy);
        Self::from_scenario(scenario).edited(|parts| parts.set_key_source(parts.key_for_this_run(&policy)))
    }

    /// The same run with another strategy, and with the restored key of that strategy.
    pub fn with_strategy_and_its_key(&self, strategy: &Strategy) -> Self {
        let policy = Policy::restored_from(strategy);
        self.edited(|parts| {
            parts.base_scenario.strategy = strategy.clone();
            parts.set_key_source(parts.key_for_this_run(&policy));
        })
    }

    /// Gives `pinned-intent-key` its record in advance, if the circumstances that may be added `later` include a
    /// rewording.
    pub(crate) fn with_record_if_needed_by(&self, later: &[Circumstance]) -> Self {
        self.edited(|parts| {
            // The upgrade reads the rewording to choose the material arguments, so add `later` just for that call.
            let original_count = parts.circumstances.len();
            parts.circumstances.extend_from_slice(later);
            parts.upgrade_pinned_intent_key_if_reworded();
            parts.circumstances.truncate(original_count);
        })
    }

    /// The same run with another strategy, as a summary shows it. `pinned-intent-key` gets a record.
    pub fn with_strategy_adding_record(&self, strategy: &Strategy) -> Self {
        let run = self.with_strategy_and_its_key(strategy);
        // `pinned-key` has a record already, so pinning it again does no harm.
        if Policy::is_pinned_key_preset(strategy) { run.edited(SpecParts::pin_key) } else { run }
    }
}

impl SpecParts {
    /// A preset's key, ready for use. A pinned key lists its material arguments, such as `amountCents`. A preset cannot
    /// know their names, so they are taken from this run's tasks.
    pub(super) fn key_for_this_run(&self, preset: &Policy) -> KeySource {
        match &preset.key {
            KeySource::Pinned(_) => KeySource::Pinned(PinOptions::recommended_for(self)),
            key => key.clone(),
        }
    }

    /// The name that a saved file can use for an agent's strategy and key, if both are exactly those of a preset.
    pub(super) fn preset_name_of(&self, agent: usize) -> Option<&'static str> {
        let preset = find_preset(self.strategy_of(agent))?;
        let has_same_key = self.key_for_this_run(preset) == *self.key_source_of(agent);
        if has_same_key { Some(preset.name()) } else { None }
    }

    /// If the model rewords its call, gives a record to each agent that runs `pinned-intent-key`.
    pub(super) fn upgrade_pinned_intent_key_if_reworded(&mut self) {
        if self.rewording().is_none() {
            return;
        }
        // Agents without a policy of their own share the first agent's strategy and key.
        for agent in self.agents_with_own_policy() {
            let lacks_record = *self.key_source_of(agent) == KeySource::PerIntent;
            if lacks_record && is_pinned_intent_key(self.strategy_of(agent)) {
                self.set_key_source_of(agent, KeySource::Pinned(PinOptions::recommended_for(self)));
            }
        }
    }
}

fn is_pinned_intent_key(strategy: &Strategy) -> bool {
    *strategy == Strategy::known()[PINNED_INTENT_KEY_INDEX]
}
