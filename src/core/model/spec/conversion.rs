//! Approximates a run by a [bare](Scenario::is_bare) scenario, which can only imitate circumstances and pinned or hashed
//! keys:
//!
//! | In the run | In the bare scenario |
//! |---|---|
//! | The agent restarts | The strategy has a `crash`. |
//! | The model rewords its retry | The strategy has a `drift`, which changes arguments on a later attempt. |
//! | A hashed key | The drift has `key_follows`, so the key is computed from the changed arguments. |
//! | A harness that pins its key, but never resends | The strategy makes one attempt, and then reports unknown. |
//! | No response ever comes | The fault plan loses the response to each attempt. |
//! | The agent reruns a finished operation, or a person decides | Not imitated |
//! | The service rejects every request, or fails after the effect | Not imitated |
//!
//! Only this module infers a circumstance from a scenario's fields.

use serde_json::Value;

use super::{PinOptions, RunSpec};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::fault::{Call, MessageDelivery};
use crate::model::number::WholeNumber;
use crate::model::strategy::{Attempts, Drift, KeySource, OnExhausted};
use crate::model::wording::is_free_text;
use crate::model::{Fault, Scenario, Strategy, Text};

/// The number of the attempt that is the first retry.
const FIRST_RETRY: u32 = 2;

impl Scenario {
    /// The rewording and the restart in a scenario's strategy, as circumstances that can be applied to other strategies.
    pub fn crash_and_rewording_of_strategy(&self) -> Vec<Circumstance> {
        let rewording = self.rewording_of_strategy().map(Circumstance::Rewording);
        let restart = self.strategy.crash.clone().map(|crash| Circumstance::Restart { crash, all_agents: true });
        rewording.into_iter().chain(restart).collect()
    }

    /// Reads the strategy's `drift` as a rewording. Returns `None` unless the drift starts with the first retry and changes
    /// only prose. For example, a new amount or a new timestamp is not a rewording.
    pub fn rewording_of_strategy(&self) -> Option<Rewording> {
        let drift = self.strategy.drift.as_ref()?;
        let is_rewording = drift.from_attempt.get() == FIRST_RETRY && drift.changes_only_prose();
        is_rewording.then(|| Rewording::with_retry_args(&self.task, drift.args.clone()))
    }
}

impl Drift {
    /// Whether the drift says the same in other words.
    pub fn changes_only_prose(&self) -> bool {
        let is_prose = |(name, value): (&String, &Value)| {
            let Some(text) = value.as_str() else { return false };
            // The argument's name usually shows that it holds prose, as `description` does.
            if is_free_text(name, text) {
                return true;
            }
            // A file with a hashed key was probably written to show a rewording. In such a file, any text of several words
            // counts as prose, such as `"item": "two chairs"`. The exception is a customer's name, such as "Acme Ltd".
            let has_hashed_key = self.key_follows;
            has_hashed_key && text.contains(' ') && name != "customer"
        };
        !self.args.is_empty() && self.args.iter().all(is_prose)
    }

    /// A drift that changes neither the arguments nor the key. Callers fill in the fields that they need.
    pub(crate) fn unchanged() -> Self {
        Self { from_attempt: WholeNumber::new(FIRST_RETRY), args: serde_json::Map::new(), key_follows: false }
    }
}

impl RunSpec {
    /// The scenario without circumstances, and without a pinned or a hashed key, that behaves most like this run. It
    /// loses information, so it only describes a run to a reader who knows none of those. Never simulate it.
    pub fn approximation(&self) -> Scenario {
        // The settings already include each circumstance that only sets a field, such as a restart.
        let mut scenario = Scenario { circumstances: Vec::new(), ..self.settings().clone() };
        scenario.strategies_mut().for_each(|strategy| imitate_hash_and_rewording(strategy, self.rewording()));

        // A harness that does not trust the service to keep keys sends its call only once. After a timeout, it reports
        // unknown. This is imitated for the first agent only.
        if self.key_source().pin_options().is_some_and(PinOptions::sends_once) {
            scenario.strategy.max_attempts = Attempts::new(1);
            scenario.strategy.on_exhausted = OnExhausted::Escalate;
            // Such a harness sends no key to a service that would not store it.
            if !scenario.contract.stores_keys() {
                scenario.strategy.key = KeySource::None;
            }
        }

        if self.circumstances().contains(&Circumstance::NoResponses) {
            lose_responses(&mut scenario);
        }
        scenario
    }
}

/// Imitates a hashed key by setting `drift.key_follows`, and a rewording by setting `drift.args`.
fn imitate_hash_and_rewording(strategy: &mut Strategy, rewording: Option<&Rewording>) {
    let is_key_known = strategy.is_key_known_after_rewording();
    let key = strategy.key.clone();
    *strategy = strategy.with_plain_key();
    if key == KeySource::Hashed {
        strategy.drift.get_or_insert_with(Drift::unchanged).key_follows = true;
    }

    let Some(rewording) = rewording else { return };
    // A harness that pins its key resends the saved arguments, so the new words never reach the service.
    if matches!(key, KeySource::Pinned(_)) {
        return;
    }
    // On its own, `"key": "per-intent"` could be pinned or hashed, so the key of a reworded retry is unknown. The
    // simulator then ignores the rewording, which leaves nothing to imitate.
    if !is_key_known {
        return;
    }

    // A strategy has room for only one drift. The rewording must not overwrite changes that the file put there.
    let drift = strategy.drift.get_or_insert_with(Drift::unchanged);
    if drift.args.is_empty() {
        drift.args.clone_from(rewording.retry_arguments());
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
