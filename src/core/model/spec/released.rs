//! The bridge to released scenarios, which state a hash, a rewording and a restart inside their strategy.
//!
//! Only this module infers a key's source or a circumstance from a scenario's fields.

use serde_json::Value;

use super::{KeySource, Parts, Pin, RunSpec};
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::fault::{Call, MessageDelivery};
use crate::model::strategy::{Attempts, KeyPolicy, OnExhausted};
use crate::model::wording::is_free_text;
use crate::model::{Fault, Scenario, Strategy, Text};

/// Whether the strategy computes its intent key again from the arguments of every call.
pub fn is_hashed(strategy: &Strategy) -> bool {
    strategy.key == KeyPolicy::PerIntent && strategy.drift.as_ref().is_some_and(|drift| drift.key_follows)
}

/// The circumstances that a scenario states as part of its strategy, although they could happen to any other.
pub fn found_in(scenario: &Scenario) -> Vec<Circumstance> {
    let rewording = rewording_in(scenario).map(Circumstance::Rewording);
    let restart = scenario.strategy.crash.clone().map(|crash| Circumstance::Restart { crash, hits_all: true });
    rewording.into_iter().chain(restart).collect()
}

/// The strategy's `drift`, if it changes only prose, and from the first retry on. Another amount or a timestamp is no
/// rewording.
pub fn rewording_in(scenario: &Scenario) -> Option<Rewording> {
    let drift = scenario.strategy.drift.as_ref()?;
    let is_prose = |(name, value): (&String, &Value)| {
        let Some(text) = value.as_str() else { return false };
        is_free_text(name, text) || (drift.key_follows && name != "customer" && text.contains(' '))
    };
    let is_rewording = drift.from_attempt.get() == 2 && !drift.args.is_empty() && drift.args.iter().all(is_prose);
    is_rewording.then(|| Rewording::to(&scenario.task, drift.args.clone()))
}

impl Parts {
    /// Restates the first strategy's `drift` as a true hash and a rewording, which also hold after a restart and for
    /// another agent.
    pub fn restate_drift(&mut self) {
        if self.key != KeySource::Strategy {
            return;
        }
        let rewording = rewording_in(&self.plain);
        let strategy = &mut self.plain.strategy;
        if is_hashed(strategy) {
            self.key = KeySource::Hashed;
        }

        // The same key with new words is neither pinned nor hashed, so only its `drift` can state it.
        let needs_drift = strategy.key == KeyPolicy::PerIntent && self.key == KeySource::Strategy;
        strategy.drift.take_if(|drift| !needs_drift && (drift.args.is_empty() || rewording.is_some()));
        if self.rewording().is_none() {
            self.circumstances.splice(..0, rewording.map(Circumstance::Rewording));
        }
    }
}

impl RunSpec {
    /// The released scenario that behaves most like this spec, for a released type that cannot hold more. Unlike
    /// [`RunSpec::nearest`], it does not retry if the record would block that, and its fault loses the responses.
    pub fn approximation(&self) -> Scenario {
        let mut scenario = self.nearest().clone();
        if self.key().pin().is_some_and(Pin::sends_once) {
            scenario.strategy.max_attempts = Attempts::new(1);
            scenario.strategy.on_exhausted = OnExhausted::Escalate;
            if !scenario.contract.stores_keys() {
                scenario.strategy.key = KeyPolicy::None;
            }
        }
        for circumstance in self.circumstances() {
            approximate(circumstance, &mut scenario);
        }
        scenario
    }
}

/// Imitates a rule with the settings of a released scenario, if they can.
fn approximate(circumstance: &Circumstance, scenario: &mut Scenario) {
    match circumstance {
        Circumstance::NoResponses => lose_responses(scenario),
        // The nearest scenario has the settings and the rewording already. The other rules have no likeness.
        Circumstance::LongerTimeout(_)
        | Circumstance::NoRetry
        | Circumstance::Rewording(_)
        | Circumstance::IgnoredKeys
        | Circumstance::KeyExpiry(_)
        | Circumstance::SlowService(_)
        | Circumstance::SecondWorker(_)
        | Circumstance::SecondOperation(_)
        | Circumstance::Restart { .. }
        | Circumstance::TurnRepeats(_)
        | Circumstance::ErrorAfterEffect
        | Circumstance::Rejected => {}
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
