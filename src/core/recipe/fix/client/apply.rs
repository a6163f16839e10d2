//! Makes a [`ClientChange`] in the editable [`SpecParts`] of a run, so that the advice can be simulated.
//!
//! A pinned key's *lifetime* is how long the harness may resend it. To *escalate* is to report unknown and ask a
//! person.

use super::ClientChange;
use super::drift::keep_arguments;
use super::material::treat_rewording_as_retry;
use crate::model::spec::{KeySource, PinOptions, SpecParts};
use crate::model::strategy::{KeyPolicy, OnExhausted, Reaction, SuccessCache, Survival, Verify};
use crate::model::{SimDuration, Strategy};
use crate::recipe::fix::person;

impl ClientChange {
    /// Makes this change for every agent that has the defect which it corrects. Other agents stay as they are.
    pub(crate) fn apply(self, parts: &mut SpecParts) {
        match self {
            Self::PinKey => pin_keys(parts),
            Self::SendOnce => send_once(parts),
            Self::ShortenKeyLifetime(lifetime) => {
                change_pin_options(parts, |pin| pin.key_lifetime = pin.key_lifetime.min(lifetime));
            }
            Self::AllowResendsFor(lifetime) => change_pin_options(parts, |pin| {
                if pin.sends_once() {
                    pin.key_lifetime = lifetime;
                }
            }),
            Self::TreatRewordingAsRetry => treat_rewording_as_retry(parts),
            Self::KeepArguments => keep_arguments(parts),
            Self::LetPersonWait(wait) => person::lengthen_wait(parts, wait),
            Self::RepeatKeyInSdk => parts.change_policies(|strategy, _key| {
                if let Some(sdk) = &mut strategy.transport {
                    sdk.repeats_key = true;
                }
            }),
            Self::RaiseTimeout(timeout) => parts.change_policies(|strategy, _key| {
                strategy.timeout = strategy.timeout.max(timeout);
                if let Some(sdk) = &mut strategy.transport {
                    sdk.timeout = sdk.timeout.max(timeout);
                }
            }),
            Self::TurnOffSdkRetries => parts.change_policies(|strategy, _key| strategy.transport = None),
            Self::DropArgumentCache => parts.change_policies(|strategy, _key| {
                if strategy.memo == SuccessCache::ByArguments {
                    strategy.memo = SuccessCache::None;
                }
            }),
            Self::DropLookupByArguments => parts.change_policies(|strategy, _key| {
                let looks_up_by_arguments = strategy.verify.looks_alike();
                if looks_up_by_arguments {
                    drop_lookup(strategy);
                }
            }),
            Self::DropLookupByKey => parts.change_policies(|strategy, _key| {
                if strategy.verify == Verify::ByKey {
                    drop_lookup(strategy);
                }
            }),
            Self::StopGuessing(correction) => parts.change_policies(|strategy, _key| correction.apply(strategy)),
            Self::EscalateFailedLookup => parts.change_policies(|strategy, _key| {
                let guesses_after_failed_lookup =
                    matches!(strategy.on_unverified, Reaction::Fail | Reaction::Completed);
                if strategy.verify == Verify::ByKey && guesses_after_failed_lookup {
                    strategy.on_unverified = Reaction::Escalate;
                }
            }),
            Self::StopRetryingRefusal => parts.change_policies(|strategy, _key| {
                if strategy.on_refused == Reaction::Retry {
                    strategy.on_refused = Reaction::Fail;
                }
            }),
            Self::ReportRefusalAsFailed => parts.change_policies(|strategy, _key| {
                if strategy.on_refused == Reaction::Completed {
                    strategy.on_refused = Reaction::Fail;
                }
            }),
            Self::EscalateAfterLastAttempt => {
                parts.change_policies(|strategy, _key| strategy.on_exhausted = OnExhausted::Escalate);
            }
        }
    }
}

fn pin_keys(parts: &mut SpecParts) {
    let recommended_pin = PinOptions::recommended_for(parts);
    parts.change_policies(|strategy, key| {
        if key.pin_options().is_none() {
            pin_key(strategy, key, &recommended_pin);
        }
    });
}

/// A client without a pinned key gets one, sends once, and then asks a person. A client that already has a pinned key
/// changes only the key's lifetime.
fn send_once(parts: &mut SpecParts) {
    let recommended_pin = PinOptions::recommended_for(parts);
    parts.change_policies(|strategy, key| {
        if key.pin_options().is_none() {
            pin_key(strategy, key, &recommended_pin);
            strategy.on_exhausted = OnExhausted::Escalate;
        }
        if let KeySource::Pinned(pin) = key {
            // A key with a lifetime of zero is not resent after a timeout.
            pin.key_lifetime = SimDuration::ZERO;
        }
    });
}

/// Replaces a policy's `key` by a pinned key. The model may still change the arguments, but the key stays the same.
fn pin_key(strategy: &mut Strategy, key: &mut KeySource, pin: &PinOptions) {
    *key = KeySource::Pinned(pin.clone());
    // `KeyPolicy` has no variant for a pinned key, and `PerIntent` is the closest.
    strategy.key = KeyPolicy::PerIntent;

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

pub(super) fn change_pin_options(parts: &mut SpecParts, change: impl Fn(&mut PinOptions)) {
    parts.change_policies(|_strategy, key| {
        if let KeySource::Pinned(pin) = key {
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
