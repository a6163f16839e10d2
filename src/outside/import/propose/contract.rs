//! Infers the service's idempotency contract.
//!
//! The evidence is what the service did with each delivery. For example, a key that took effect twice within seconds
//! was ignored, and one that took effect again after two days had expired.

use std::collections::BTreeMap;

use retryscope_core::model::contract::{InProgress, Keys, Repeat, Retention};
use retryscope_core::model::json::unquoted_text;
use retryscope_core::model::strategy::Verify;
use retryscope_core::model::{SimDuration, Text};
use serde_json::json;

use super::{Certainty, INFERRED_NAME, Proposal, rounded_duration};
use crate::import::format::LogFormat;
use crate::import::task::{Call, Delivery, LoggedKey, Task};

const TYPICAL_RETENTION: SimDuration = SimDuration::hours(24);
/// No service that stores keys forgets them sooner.
const SHORTEST_RETENTION: SimDuration = SimDuration::secs(600);

/// Suppose that a key takes effect at 9:00, is replayed at 10:00, and takes effect again at 12:00. It was
/// `recognised_for` 1 hour and `repeated_after` 3 hours, so the service is assumed to keep keys for 2 hours.
#[derive(Clone, Copy)]
struct SecondEffectOfKey {
    /// How long after the first effect the second request arrived.
    repeated_after: SimDuration,
    /// How long before the first effect the second request arrived. Zero if it arrived afterwards.
    overlap: SimDuration,
    /// How long after the first effect the key was last recognised. `None` if it never was.
    recognised_for: Option<SimDuration>,
    /// Whether the first request got an error. Some services store no key then.
    follows_error: bool,
}

impl Proposal {
    pub(super) fn infer_contract(&mut self, task: &Task) {
        // Faults only add time, so the shortest time from arrival to effect is the normal processing time.
        let durations = task
            .deliveries()
            .filter_map(|delivery| Some(delivery.effect_times.first()?.saturating_sub(delivery.arrived_at)));
        let processing = durations.min().map_or(SimDuration::ZERO, rounded_duration);
        self.scenario.contract.processing = processing;

        let by_key = deliveries_by_key(task);
        if let Some((keys, reason)) = key_requirement(task) {
            self.mark_contract_inferred();
            self.scenario.contract.keys = keys;
            self.explain("contract.keys", unquoted_text(&json!(keys)), Certainty::Inferred, reason);
        } else if let Some(second_effect) = by_key.iter().find_map(|deliveries| SecondEffectOfKey::find(deliveries)) {
            self.mark_contract_inferred();
            self.infer_from_second_effect(&second_effect);
        } else if task.deliveries().any(|delivery| delivery.is_replay) {
            // A run that the lab or the simulator saved states its replays. In other logs, they may be guesses.
            let certainty = if task.format == LogFormat::SavedRun { Certainty::Observed } else { Certainty::Inferred };
            self.explain("contract", "keyed", certainty, "a repeated request had no new effect");
        } else {
            self.explain("contract", "keyed", Certainty::Default, "no repeated key was seen at the service");
        }

        if by_key.iter().any(|deliveries| conflicts(deliveries).next().is_some()) {
            self.mark_contract_inferred();
            self.scenario.contract.repeat = Repeat::Conflict;
            self.explain(
                "contract.repeat",
                "conflict",
                Certainty::Observed,
                "a key that had taken effect got HTTP 409",
            );
        }
        if processing > SimDuration::ZERO {
            self.mark_contract_inferred();
            let reason = "the shortest time from arrival to effect";
            self.explain("contract.processing", processing.human(), Certainty::Observed, reason);
        }
    }

    /// A contract that differs from the default preset must not keep the preset's name.
    fn mark_contract_inferred(&mut self) {
        self.scenario.contract.name = Text::new(INFERRED_NAME);
    }

    /// A key that takes effect twice was ignored, had expired, or raced with its first request.
    ///
    /// | The second request arrived | The key was last recognised | Contract |
    /// |---|---|---|
    /// | Before the first effect | | Concurrent requests both run. |
    /// | 3 hours after it | Never | Keys are ignored. If the client looks up by key, they are kept for 1.5 hours instead. |
    /// | 3 hours after it | After 1 hour | Keys are kept for 2 hours, the midpoint. |
    /// | 30 hours after it | Never, or after 1 hour | Keys are kept for the typical 24 hours. |
    fn infer_from_second_effect(&mut self, second_effect: &SecondEffectOfKey) {
        let SecondEffectOfKey { repeated_after, overlap, recognised_for, follows_error } = *second_effect;
        // A service that offers lookups by key stores keys, so it cannot be ignoring them.
        let may_ignore_keys = self.scenario.strategy.verify != Verify::ByKey;
        let contract = &mut self.scenario.contract;

        if overlap > SimDuration::ZERO {
            // The requests raced, which a simulation can show only if processing takes time.
            contract.in_progress = InProgress::BothRun;
            if contract.processing == SimDuration::ZERO {
                contract.processing = overlap;
                self.explain(
                    "contract.processing",
                    overlap.human(),
                    Certainty::Inferred,
                    "the overlap of the two requests",
                );
            }
            let reason = "two concurrent requests with one key both took effect";
            return self.explain("contract.inProgress", "both-run", Certainty::Inferred, reason);
        }

        // The service never recognised the key, and the repeat came too soon for a typical expiry to explain it.
        if recognised_for.is_none() && repeated_after < TYPICAL_RETENTION && may_ignore_keys {
            contract.keys = Keys::Ignored;
            // A short retention would look the same, and so would a service that stores no key after an error.
            let is_only_explanation = repeated_after < SHORTEST_RETENTION && !follows_error;
            let certainty = if is_only_explanation { Certainty::Observed } else { Certainty::Inferred };
            return self.explain("contract.keys", "ignored", certainty, "one key took effect more than once");
        }

        // The key expired between its last recognition and its second effect.
        let kept_at_least = recognised_for.unwrap_or(SimDuration::ZERO);
        let fits_typical_retention = kept_at_least < TYPICAL_RETENTION && TYPICAL_RETENTION <= repeated_after;
        let midpoint = SimDuration::ms(kept_at_least.as_ms().midpoint(repeated_after.as_ms()));
        let retention = if fits_typical_retention { TYPICAL_RETENTION } else { midpoint };
        contract.retention = Retention::For(retention);
        let recognised = match recognised_for {
            None => String::new(),
            Some(duration) => format!(", but was still recognised after {}", duration.human()),
        };
        let reason = format!("a key took effect again after {}{recognised}", repeated_after.human());
        self.explain("contract.retention", retention.human(), Certainty::Inferred, reason);
    }
}

/// Infers from HTTP 400 responses that the service requires keys, or refuses them. Also returns the reason.
fn key_requirement(task: &Task) -> Option<(Keys, &'static str)> {
    if all_got_400(task.calls.iter().filter(|call| call.key == LoggedKey::Absent)) {
        return Some((Keys::Required, "every request without a key got HTTP 400"));
    }
    if all_got_400(task.calls.iter().filter(|call| call.key.text().is_some())) {
        return Some((Keys::Refused, "every request with a key got HTTP 400"));
    }
    None
}

/// Whether the service answered these calls with HTTP 400, and with nothing else but temporary errors.
fn all_got_400<'a>(calls: impl Iterator<Item = &'a Call>) -> bool {
    let mut has_400 = false;
    for delivery in calls.flat_map(|call| &call.deliveries) {
        match delivery.status {
            Some(400) => has_400 = true,
            None | Some(429 | 500..) => {}
            Some(_) => return false,
        }
    }
    has_400
}

/// The deliveries of each key, in order of arrival.
fn deliveries_by_key(task: &Task) -> Vec<Vec<Delivery>> {
    let mut by_key: BTreeMap<&str, Vec<Delivery>> = BTreeMap::new();
    for call in &task.calls {
        let Some(key) = call.key.text() else { continue };
        for delivery in &call.deliveries {
            // If an event log omits the arrival, `arrived_at` is the time of the effect. The request may really have
            // been in progress since it was sent.
            let lacks_arrival = task.format == LogFormat::EventLog
                && call.deliveries.len() == 1
                && delivery.effect_times.contains(&delivery.arrived_at);
            let arrived_at = if lacks_arrival { call.sent_at } else { delivery.arrived_at };
            by_key.entry(key).or_default().push(Delivery { arrived_at, ..delivery.clone() });
        }
    }
    for deliveries in by_key.values_mut() {
        deliveries.sort_by_key(|delivery| delivery.arrived_at);
    }
    by_key.into_values().collect()
}

/// The deliveries of one key that got HTTP 409 after that key had taken effect.
fn conflicts(deliveries: &[Delivery]) -> impl Iterator<Item = &Delivery> {
    let first_effect = deliveries.iter().flat_map(|delivery| &delivery.effect_times).min().copied();
    deliveries.iter().filter(move |delivery| {
        delivery.status == Some(409) && first_effect.is_some_and(|at| at <= delivery.arrived_at)
    })
}

impl SecondEffectOfKey {
    fn find(deliveries: &[Delivery]) -> Option<Self> {
        let mut effective = deliveries.iter().filter(|delivery| !delivery.effect_times.is_empty());
        let first = effective.next()?;
        let first_effect_at = first.effect_times[0];
        // A request that came after the first effect says more than one that raced with it.
        let second =
            effective.clone().find(|delivery| delivery.arrived_at > first_effect_at).or_else(|| effective.next())?;

        // A replay or a conflict shows that the service still knew the key.
        let recognised = deliveries.iter().filter(|delivery| delivery.is_replay).chain(conflicts(deliveries));
        let last_recognised = recognised.map(|delivery| delivery.arrived_at).filter(|at| *at < second.arrived_at).max();
        let recognised_for =
            last_recognised.map(|at| rounded_duration(at.saturating_sub(first_effect_at)).max(SimDuration::ms(1)));

        Some(Self {
            repeated_after: rounded_duration(second.arrived_at.saturating_sub(first_effect_at)),
            overlap: rounded_duration(first_effect_at.saturating_sub(second.arrived_at)),
            recognised_for,
            follows_error: first.status.is_some_and(|status| status >= 400),
        })
    }
}
