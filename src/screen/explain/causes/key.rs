//! Why the service did not recognise a repeat.
//!
//! This compares the idempotency keys of two effects of one task. For example, if neither has a key, the cause is
//! `Without a key, the service could not spot the repeat.`

use retryscope_core::model::strategy::KeySource;
use retryscope_core::trace::key_miss::why_not_deduplicated;
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{EventKind, Key, steps};

use super::{Cause, RunHistory, StageAnchor};

impl RunHistory<'_> {
    pub(super) fn why_unrecognised(self, original: &Charge, duplicate: &Charge) -> Cause {
        Cause::new(duplicate.at, StageAnchor::Duplicate(duplicate.id), &self.clause_about_keys(original, duplicate))
    }

    fn clause_about_keys(self, original: &Charge, duplicate: &Charge) -> String {
        let trace = self.trace;
        let is_observed_run = trace.observed().is_some();
        // The contract of a recorded service may be unknown, and must not be blamed then.
        let is_known_to_ignore_keys = trace.knows_contract() && !trace.scenario().contract.stores_keys();

        let clause = match (original.key, duplicate.key) {
            // Neither request had a key.
            // A recording may have missed a key, so its clause claims less.
            (None, None) if is_observed_run => "no key was seen that would have marked the repeat",
            (None, None) if is_known_to_ignore_keys => {
                "the requests had no key, and this service would not have honoured one"
            }
            (None, None) => "without a key, the service could not spot the repeat",

            // Both requests had the same key.
            (one, other) if one == other => return self.why_same_key_failed(original, duplicate),

            // The requests had no key in common. If the service also ignores keys, both sides need a fix.
            _ if is_known_to_ignore_keys => {
                "the requests had no key in common, and this service would not have honoured one"
            }
            (None, _) | (_, None) if self.has_sdk_dropped_key(original) || self.has_sdk_dropped_key(duplicate) => {
                "the SDK resent without the key, so the service ran both"
            }
            (None, _) | (_, None) => "only one of the requests had a key, so the service ran both",
            // A key that was not observed has a placeholder as its text, so two such keys look alike.
            (Some(one), Some(other)) if trace.key_text(one) == trace.key_text(other) => {
                "the recording does not show whether the keys were the same"
            }
            (Some(_), Some(_)) => self.why_keys_differ(original, duplicate),
        };
        clause.to_owned()
    }

    /// Whether an effect has no key, although its simulated agent gives one to every attempt.
    fn has_sdk_dropped_key(self, effect: &Charge) -> bool {
        let key_source = self.trace.spec().key_source_of(effect.agent);
        let always_has_key = !matches!(key_source, KeySource::None | KeySource::AfterFirst);
        effect.key.is_none() && always_has_key && self.trace.observed().is_none()
    }

    fn why_same_key_failed(self, original: &Charge, duplicate: &Charge) -> String {
        if !self.trace.knows_contract() {
            return "the key was the same, but the service ran both".to_owned();
        }
        if !self.trace.scenario().contract.stores_keys() {
            return "this service does not honour keys, so it could not spot the repeat".to_owned();
        }
        // For example, `the idempotency key had expired after 20 s`.
        why_not_deduplicated(self.trace, duplicate, original)
    }

    fn why_keys_differ(self, original: &Charge, duplicate: &Charge) -> &'static str {
        let is_hash = |charge: &Charge| *self.trace.spec().key_source_of(charge.agent) == KeySource::Hashed;
        let are_hashes = is_hash(original) && is_hash(duplicate);
        if original.agent != duplicate.agent {
            return if are_hashes {
                "the agents used other words, so their hashes gave two keys"
            } else {
                "each agent had its own key, so the service ran both"
            };
        }

        let keys = (original.key, duplicate.key);
        // A `Key::Intent` is made from the operation ID and a hash of the arguments. It normally stays the same for all
        // attempts, but a strategy can compute it anew for each call. Two different ones mean that the arguments
        // changed.
        if are_hashes || matches!(keys, (Some(Key::Intent(_)), Some(Key::Intent(_)))) {
            return "the arguments changed, so their hash gave the retry a new key";
        }
        if self.has_lost_key_in_crash(original, duplicate) {
            return "the key was lost in the crash, so the retry looked like a new task";
        }
        // `Key::Run` lasts until the agent starts over. A crash was ruled out above, which leaves a repeated turn.
        if matches!(keys, (Some(Key::Run(..)), Some(Key::Run(..)))) {
            return "the repeated turn made a new key, so it looked like a new task";
        }

        // If request 1 was delayed, that request made the duplicate, so the clause must not blame the retry. Message
        // IDs are in the order of sending.
        let retry_took_effect_first = duplicate.request < original.request;
        if retry_took_effect_first {
            "the first request had another key than the retry, so it looked new"
        } else {
            "the retry had a new key, so the service could not spot the repeat"
        }
    }

    /// Whether one agent sent the requests of two effects, and lost its key in a crash between them.
    pub(crate) fn has_lost_key_in_crash(self, one: &Charge, other: &Charge) -> bool {
        if one.agent != other.agent {
            return false;
        }
        let (Some(one_request), Some(other_request)) = (one.request, other.request) else { return false };
        let [first, second] = self.requests_in_sending_order(one_request, other_request);

        let between = self.events_after(first).take_while(|event| event.what != EventKind::Sent(*second));
        let mut key_losses =
            between.filter(|event| matches!(event.what, EventKind::HarnessResumed { key_kept: false, .. }));
        // An agent that repeats its turn has the same event without a crash.
        key_losses.any(|loss| !steps::repeats_turn(self.trace, loss.agent, loss.at))
    }
}
