//! Converts between a [`RunSpec`], which has circumstances and pinned or hashed keys, and a [`Scenario`], which has
//! neither. A scenario can only imitate them:
//!
//! | In a `RunSpec` | In a `Scenario` |
//! |---|---|
//! | The agent restarts | The strategy has a `crash`. |
//! | The model rewords its retry | The strategy has a `drift`, which changes arguments on a later attempt. |
//! | A hashed key | The drift has `key_follows`, so the key is computed from the changed arguments. |
//! | A pinned key that is sent only once | The strategy makes one attempt, and then reports unknown. |
//! | No response ever comes | The fault plan loses the response to each attempt. |
//! | A repeated turn, a rejection, an error after the effect, or a person who decides | Not imitated |
//!
//! Only this module infers a circumstance from a scenario's fields.

use serde_json::Value;

use super::{KeySource, Pin, RunSpec};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::fault::{Call, MessageDelivery};
use crate::model::number::WholeNumber;
use crate::model::strategy::{Attempts, Drift, KeyPolicy, OnExhausted};
use crate::model::wording::is_free_text;
use crate::model::{Fault, Scenario, Strategy, Text};

/// The number of the attempt that is the first retry.
const FIRST_RETRY: u32 = 2;

/// The rewording and the restart in a scenario's strategy, as circumstances that can be applied to other strategies.
pub fn circumstances_stated_in(scenario: &Scenario) -> Vec<Circumstance> {
    let rewording = rewording_in(scenario).map(Circumstance::Rewording);
    let restart = scenario.strategy.crash.clone().map(|crash| Circumstance::Restart { crash, all_agents: true });
    rewording.into_iter().chain(restart).collect()
}

/// The strategy's `drift`, if it starts with the first retry and changes only prose. Another amount or a timestamp is
/// no rewording.
pub fn rewording_in(scenario: &Scenario) -> Option<Rewording> {
    let drift = scenario.strategy.drift.as_ref()?;
    let is_rewording = drift.from_attempt.get() == FIRST_RETRY && changes_only_prose(drift);
    is_rewording.then(|| Rewording::with_retry_args(&scenario.task, drift.args.clone()))
}

/// Whether a drift says the same in other words.
pub fn changes_only_prose(drift: &Drift) -> bool {
    let is_prose = |(name, value): (&String, &Value)| {
        let Some(text) = value.as_str() else { return false };
        // Prose is normally known by its argument's name, such as `description`. With `key_follows`, any text of
        // several words also counts, such as `"item": "two chairs"`, but not a customer such as "Acme Ltd". This is a
        // heuristic: a file with a hashed key probably means to show a rewording.
        let is_hashed_phrase = drift.key_follows && name != "customer" && text.contains(' ');
        is_free_text(name, text) || is_hashed_phrase
    };
    !drift.args.is_empty() && drift.args.iter().all(is_prose)
}

impl Drift {
    /// A drift that changes no argument. To mark a strategy's key as hashed, the caller then sets `key_follows`.
    pub(super) fn unchanged() -> Self {
        Self { from_attempt: WholeNumber::new(FIRST_RETRY), args: serde_json::Map::new(), key_follows: false }
    }
}

impl RunSpec {
    /// The scenario that behaves most like this spec. It loses information, so use it only for a public type or a JSON
    /// field that cannot hold a spec.
    pub fn to_scenario(&self) -> Scenario {
        // The settings already include each circumstance that only sets a field, such as a restart.
        let mut scenario = Scenario::clone(self.settings());
        imitate_hash_and_rewording(&mut scenario.strategy, self.key(), self.rewording());
        for (agent, other) in self.agents().skip(1).zip(&mut scenario.others) {
            // An agent without a strategy inherits the first agent's.
            if let Some(strategy) = &mut other.strategy {
                imitate_hash_and_rewording(strategy, self.key_of(agent), self.rewording());
            }
        }

        // If the service is not trusted to keep keys, the record blocks a resend after a timeout, and the agent reports
        // unknown. Only the first agent's strategy imitates that.
        if self.key().pin().is_some_and(Pin::sends_once) {
            scenario.strategy.max_attempts = Attempts::new(1);
            scenario.strategy.on_exhausted = OnExhausted::Escalate;
            // Such a harness sends no key to a service that would not store it.
            if !scenario.contract.stores_keys() {
                scenario.strategy.key = KeyPolicy::None;
            }
        }

        if self.circumstances().contains(&Circumstance::NoResponses) {
            lose_responses(&mut scenario);
        }
        scenario
    }
}

/// Writes a hashed key into `drift.key_follows`, and the new words of a retry into `drift.args`, if they are sent.
fn imitate_hash_and_rewording(strategy: &mut Strategy, key: &KeySource, rewording: Option<&Rewording>) {
    if *key == KeySource::Hashed {
        strategy.drift.get_or_insert_with(Drift::unchanged).key_follows = true;
    }

    let sends_new_words = match key {
        KeySource::Pinned(_) => false,
        // Only a drift in the scenario file lets this key go out with changed arguments.
        KeySource::PerIntent => strategy.drift.is_some(),
        _ => true,
    };
    if sends_new_words && let Some(rewording) = rewording {
        let drift = strategy.drift.get_or_insert_with(Drift::unchanged);
        // A strategy holds only one drift, so the file's own takes precedence over the rewording.
        if drift.args.is_empty() {
            drift.args.clone_from(rewording.retry());
        }
    }
}

/// Loses the response to every attempt, unless the scenario has faults of its own.
fn lose_responses(scenario: &mut Scenario) {
    if !scenario.fault.plan.is_empty() {
        return;
    }
    scenario.fault.name = Text::new("all-responses-lost");
    for call in (1..=scenario.strategy.max_attempts.get()).take(Fault::LONGEST_PLAN) {
        scenario.fault.plan.call_mut(Call::new(call)).response = MessageDelivery::Lost;
    }
}
