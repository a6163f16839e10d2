//! Makes a [`ClientChange`] in a scenario, so that the advice can be simulated.
//!
//! The recipe defines [lifetime and escalate](crate::recipe#terms).

use super::ClientChange;
use crate::model::spec::PinOptions;
use crate::model::strategy::{Attempts, KeySource, OnExhausted, Reaction, SuccessCache, Survival, Verify};
use crate::model::wording::drift_changes_operation;
use crate::model::{Scenario, SimDuration, Strategy, Task};
use crate::recipe::fix::person;

impl ClientChange {
    /// Makes this change for every agent that has the defect which it corrects. Other agents stay as they are.
    pub(crate) fn apply(self, scenario: &mut Scenario) {
        match self {
            Self::PinKey(lifetime) => pin_keys(scenario, lifetime),
            Self::SendOnce => send_once(scenario),
            Self::ShortenKeyLifetime(lifetime) => {
                change_pin_options(scenario, |pin| pin.key_lifetime = pin.key_lifetime.min(lifetime));
            }
            Self::TreatRewordingAsRetry => treat_rewording_as_retry(scenario),
            Self::KeepArguments => keep_arguments(scenario),
            Self::LetPersonWait(wait) => person::lengthen_wait(scenario, wait),
            Self::RaiseTimeout(timeout) => {
                scenario.change_strategies(|strategy| strategy.timeout = strategy.timeout.max(timeout));
            }
            Self::TurnOffSdkRetries => scenario.change_strategies(|strategy| strategy.transport = None),
            Self::MoveSdkRetriesToHarness => scenario.change_strategies(move_sdk_retries),
            Self::DropArgumentCache => scenario.change_strategies(|strategy| {
                if strategy.memo == SuccessCache::ByArguments {
                    strategy.memo = SuccessCache::None;
                }
            }),
            Self::DropLookupByArguments => scenario.change_strategies(|strategy| {
                let looks_up_by_arguments = strategy.verify.looks_alike();
                if looks_up_by_arguments {
                    drop_lookup(strategy);
                }
            }),
            Self::DropLookupByKey => scenario.change_strategies(|strategy| {
                if strategy.verify == Verify::ByKey {
                    drop_lookup(strategy);
                }
            }),
            Self::StopGuessing(correction) => scenario.change_strategies(|strategy| correction.apply(strategy)),
            Self::EscalateFailedLookup => scenario.change_strategies(|strategy| {
                let guesses_after_failed_lookup =
                    matches!(strategy.on_unverified, Reaction::Fail | Reaction::Completed);
                if strategy.verify == Verify::ByKey && guesses_after_failed_lookup {
                    strategy.on_unverified = Reaction::Escalate;
                }
            }),
            Self::StopRetryingRefusal => scenario.change_strategies(|strategy| {
                if strategy.on_refused == Reaction::Retry {
                    strategy.on_refused = Reaction::Fail;
                }
            }),
            Self::ReportRefusalAsFailed => scenario.change_strategies(|strategy| {
                if strategy.on_refused == Reaction::Completed {
                    strategy.on_refused = Reaction::Fail;
                }
            }),
            Self::EscalateAfterLastAttempt => {
                scenario.change_strategies(|strategy| strategy.on_exhausted = OnExhausted::Escalate);
            }
        }
    }
}

fn pin_keys(scenario: &mut Scenario, key_lifetime: SimDuration) {
    let recommended_pin = PinOptions { key_lifetime, ..PinOptions::recommended_for(scenario) };
    scenario.change_strategies(|strategy| {
        if strategy.key.pin_options().is_none() {
            pin_key(strategy, &recommended_pin);
        }
    });
}

/// A client without a pinned key gets one, sends once, and then asks a person. A client that already has a pinned key
/// changes only the key's lifetime.
fn send_once(scenario: &mut Scenario) {
    let recommended_pin = PinOptions::recommended_for(scenario);
    scenario.change_strategies(|strategy| {
        if strategy.key.pin_options().is_none() {
            pin_key(strategy, &recommended_pin);
            strategy.on_exhausted = OnExhausted::Escalate;
        }
        if let KeySource::Pinned(pin) = &mut strategy.key {
            // A key with a lifetime of zero is not resent after a timeout.
            pin.key_lifetime = SimDuration::ZERO;
        }
    });
}

/// Replaces the strategy's key by a pinned key. The model may still change the arguments, but the key stays the same.
fn pin_key(strategy: &mut Strategy, pin: &PinOptions) {
    strategy.key = KeySource::Pinned(pin.clone());

    // A pinned key is not recomputed when the arguments drift.
    if let Some(drift) = &mut strategy.drift {
        drift.key_follows = false;
        // A drift that changed only the key now changes nothing.
        let retry_equals_first_call = drift.args.is_empty();
        if retry_equals_first_call {
            strategy.drift = None;
        }
    }

    // A restarted agent finds the key in its record.
    if let Some(crash) = &mut strategy.crash {
        crash.key = Survival::Kept;
    }
}

/// Raises a lifetime of zero to `period`.
pub(crate) fn allow_resends(scenario: &mut Scenario, period: SimDuration) {
    change_pin_options(scenario, |pin| {
        if pin.sends_once() {
            pin.key_lifetime = period;
        }
    });
}

/// The harness may send as many requests as it and its SDK did together. For example, one attempt with two SDK retries
/// becomes three attempts.
fn move_sdk_retries(strategy: &mut Strategy) {
    let Some(sdk) = strategy.transport.take() else { return };
    let requests = strategy.max_attempts.get() * (sdk.retries.get() + 1);
    strategy.max_attempts = Attempts::nearest(requests as usize);

    // A harness that left retrying to its SDK would now ask a person after the first lost message.
    for reaction in [&mut strategy.on_timeout, &mut strategy.on_reset, &mut strategy.on_unavailable] {
        if *reaction == Reaction::Escalate {
            *reaction = Reaction::Retry;
        }
    }
}

fn change_pin_options(scenario: &mut Scenario, change: impl Fn(&mut PinOptions)) {
    scenario.change_strategies(|strategy| {
        if let KeySource::Pinned(pin) = &mut strategy.key {
            change(pin);
        }
    });
}

fn drop_lookup(strategy: &mut Strategy) {
    strategy.verify = Verify::None;
    strategy.verify_after = SimDuration::ZERO;
    strategy.verify_knows_lag = false;
    strategy.on_unverified = Reaction::default();
}

/// Removes each value of a strategy's `drift` that [changes the operation](drift_changes_operation), such as another
/// amount or recipient. A mere rewording stays.
fn keep_arguments(scenario: &mut Scenario) {
    let tasks: Vec<Task> = scenario.tasks().into_iter().cloned().collect();
    scenario.change_strategies(|strategy| {
        let Some(drift) = &mut strategy.drift else { return };
        if drift.args.is_empty() {
            // Any edit makes this fix appear in the advice, so leave a drift that was already empty as it is.
            return;
        }
        let material = strategy.key.listed_material();
        drift.args.retain(|name, value| !tasks.iter().any(|task| drift_changes_operation(task, material, name, value)));
        if drift.args.is_empty() {
            strategy.drift = None;
        }
    });
}

/// Stops each pinned key from treating wording as material.
///
/// Suppose that the first call charges $49 for "March invoice", and that the user has made every argument material. The
/// model retries with "Invoice for March", so the harness asks a person instead of resending. After the fix, the
/// customer and the amount are still material, but the description is not.
fn treat_rewording_as_retry(scenario: &mut Scenario) {
    let Some(rewording) = scenario.rewording() else { return };

    // Find the arguments that are mere wording. Suppose that the retry changes `description` and `amount`. The recipe
    // calls `amount` material, so only `description` is wording.
    let recipe_options = PinOptions::recommended_for(scenario);
    let wording_arguments: Vec<String> =
        rewording.retry_arguments().keys().filter(|name| !recipe_options.is_material(name)).cloned().collect();

    change_pin_options(scenario, |user_options| {
        let treats_wording_as_material = wording_arguments.iter().any(|name| user_options.is_material(name));
        if treats_wording_as_material {
            match &mut user_options.material {
                Some(names) => names.retain(|name| !wording_arguments.contains(name)),
                // The user gave no list, which makes every argument material. Use the recipe's list instead.
                None => user_options.material.clone_from(&recipe_options.material),
            }
        }
    });
}
