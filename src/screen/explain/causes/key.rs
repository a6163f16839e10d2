//! Why the service did not recognise a repeat.

use retryscope_core::internal::spec::{HasSpec as _, KeySource};
use retryscope_core::internal::{steps, why_not_deduplicated};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{EventKind, Key};

use super::{Cause, History, Place};

impl History<'_> {
    pub(super) fn why_unrecognised(self, original: &Charge, duplicate: &Charge) -> Cause {
        let trace = self.trace;
        let is_keyless_service = trace.knows_contract() && !trace.scenario().contract.stores_keys();
        let clause = match (original.key, duplicate.key) {
            (None, None) if trace.observed().is_some() => {
                "no key was seen that would have marked the repeat".to_owned()
            }
            // Name both causes: a key alone would not have helped, and nor would a service that honours keys.
            (None, None) if is_keyless_service => {
                "the requests had no key, and this service would not have honoured one".to_owned()
            }
            (one, other) if is_keyless_service && one != other => {
                "the requests had no key in common, and this service would not have honoured one".to_owned()
            }
            _ if is_keyless_service => "this service does not honour keys, so it could not spot the repeat".to_owned(),
            (None, None) => "without a key, the service could not spot the repeat".to_owned(),
            (None, _) | (_, None) => "only one of the requests had a key, so the service ran both".to_owned(),
            (Some(one), Some(other)) if one == other && trace.knows_contract() => {
                why_not_deduplicated(trace, duplicate, original)
            }
            (Some(one), Some(other)) if one == other => "the key was the same, but the service ran both".to_owned(),
            // Distinct keys with the same text are placeholders for keys that were not observed.
            (Some(one), Some(other)) if trace.key_text(one) == trace.key_text(other) => {
                "the recording does not show whether the keys were the same".to_owned()
            }
            (Some(_), Some(_)) => self.why_keys_differ(original, duplicate).to_owned(),
        };
        Cause::new(duplicate.at, Place::Duplicate(duplicate.id), &clause)
    }

    fn why_keys_differ(self, original: &Charge, duplicate: &Charge) -> &'static str {
        let is_hash = |charge: &Charge| *self.trace.spec().key_of(charge.agent) == KeySource::Hashed;
        let are_hashes = is_hash(original) && is_hash(duplicate);
        if original.agent != duplicate.agent {
            return if are_hashes {
                "the agents used other words, so their hashes gave two keys"
            } else {
                "each agent had its own key, so the service ran both"
            };
        }

        let keys = (original.key, duplicate.key);
        // `Key::Intent` is derived from the arguments, so two of them differ only if those changed.
        if are_hashes || matches!(keys, (Some(Key::Intent(_)), Some(Key::Intent(_)))) {
            return "the arguments changed, so their hash gave the retry a new key";
        }
        if self.has_lost_key_in_crash(original, duplicate) {
            return "the key was lost in the crash, so the retry looked like a new task";
        }
        // `Key::Run` lasts until the agent starts over. Without a crash, that leaves a repeated turn.
        if matches!(keys, (Some(Key::Run(..)), Some(Key::Run(..)))) {
            return "the repeated turn made a new key, so it looked like a new task";
        }

        // Message IDs are in the order of sending.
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
        let (Some(one), Some(other)) = (one.request, other.request) else { return false };
        let mut requests = [self.as_sent(one), self.as_sent(other)];
        requests.sort_by_key(|request| request.id);
        let [first, second] = requests;

        let between = self.events_after(first).take_while(|event| event.what != EventKind::Sent(*second));
        let mut losses =
            between.filter(|event| matches!(event.what, EventKind::HarnessResumed { key_kept: false, .. }));
        // An agent that repeats its turn, because a later step failed, has the same event without a crash.
        losses.any(|loss| !steps::repeats_turn(self.trace, loss.agent, loss.at))
    }
}
