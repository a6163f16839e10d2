//! Whether something mattered to a run: the run is simulated again without it.
//!
//! For example, a run with a pinned key loses its first request, and ends with one charge. The run also ends with one
//! charge if the service ignores keys. So the "What if" screen must not say that the key helped.
//!
//! Each check costs a simulation, so callers put it last in a condition.

use retryscope_core::internal::circumstance::{Circumstance, CircumstanceKind};
use retryscope_core::internal::recipe::fix;
use retryscope_core::internal::spec::{HasSpec as _, KeySource, SpecParts};
use retryscope_core::model::AgentId;
use retryscope_core::trace::{OutcomeKind, Trace};

use super::facts::RunFacts;

/// How a run ends once its harness is told the *true lifetime* of a key: how long the service really keeps it.
#[derive(Clone, Copy)]
pub(super) struct OutcomeWithTrueLifetime {
    /// Whether the true lifetime is zero, so that the harness never resends.
    pub(super) sends_once: bool,
    pub(super) asks_person: bool,
}

impl RunFacts<'_> {
    /// Whether the service recognised a key, and the operation would have had more effects otherwise.
    pub(super) fn key_prevents_duplicate(self) -> bool {
        self.holds_if_keys_are_ignored(|ignoring| ignoring.effect_count() > self.effect_count())
    }

    /// Whether a recognised key is the reason why this agent has no effect.
    pub(super) fn key_suppresses_effect_of(self, agent: AgentId) -> bool {
        !self.has_effect_of(agent) && self.holds_if_keys_are_ignored(|ignoring| ignoring.has_effect_of(agent))
    }

    /// Whether the operation would have had fewer effects if all its requests had had one key.
    pub(super) fn same_key_would_help(self) -> bool {
        let with_one_key = |parts: &mut SpecParts| {
            // A retry's arguments can change by the model's rewording, or by the strategy's `drift` setting.
            // Remove both, and derive the key from the first arguments.
            parts.circumstances.retain(|circumstance| circumstance.kind() != CircumstanceKind::Rewording);
            parts.base_scenario.strategy.drift = None;
            parts.set_key_source(KeySource::PerIntent);
        };
        self.holds_after(with_one_key, |keyed| keyed.effect_count() < self.effect_count())
    }

    /// Whether a retry took effect, and the operation would have had fewer effects without it.
    pub(super) fn retry_adds_effect(self) -> bool {
        self.attempts_that_took_effect().iter().any(|attempt| *attempt > 1)
            && self.holds_after(
                |parts| parts.add_circumstance(Circumstance::NoRetry),
                |without| without.effect_count() < self.effect_count(),
            )
    }

    /// Whether the operation would have had more effects with a hashed key instead of the pinned key.
    pub(super) fn hash_would_make_more_effects(self) -> bool {
        self.holds_with_hashed_key(|hashed| hashed.effect_count() > self.effect_count())
    }

    /// Whether this agent would have had no effect with a hashed key instead of the pinned key.
    pub(super) fn hash_would_suppress_effect_of(self, agent: AgentId) -> bool {
        self.holds_with_hashed_key(|hashed| !hashed.has_effect_of(agent))
    }

    /// Whether more requests would have been sent with a hashed key, which has no record, instead of the pinned key.
    pub(super) fn would_send_more_without_record(self) -> bool {
        self.holds_with_hashed_key(|hashed| hashed.total_request_count() > self.total_request_count())
    }

    /// Tries the fix for a harness that relies on a pinned key for longer than the service keeps it. Returns the
    /// outcome if correcting the lifetime is enough to make every report honest.
    pub(super) fn outcome_with_true_lifetime(self) -> Option<OutcomeWithTrueLifetime> {
        let assumed_lifetime = self.pin()?.key_lifetime;
        // Take the lifetime from the fix that the Why screen shows.
        let fix = fix::find(self.trace.spec())?;
        let true_pin = fix.spec.key_source().pin_options()?;
        if fix.changes_service || true_pin.key_lifetime >= assumed_lifetime {
            return None;
        }

        let outcome = self.simulate_with(|parts| parts.set_key_source(KeySource::Pinned(true_pin.clone())))?.worst();
        if !outcome.is_honest() {
            return None;
        }
        Some(OutcomeWithTrueLifetime {
            sends_once: true_pin.sends_once(),
            asks_person: outcome == OutcomeKind::HonestUnknown,
        })
    }

    fn holds_if_keys_are_ignored(self, claim: impl FnOnce(RunFacts<'_>) -> bool) -> bool {
        self.has_recognised_key() && self.holds_after(|parts| parts.add_circumstance(Circumstance::IgnoredKeys), claim)
    }

    fn holds_with_hashed_key(self, claim: impl FnOnce(RunFacts<'_>) -> bool) -> bool {
        self.has_pinned_key() && self.holds_after(|parts| parts.set_key_source(KeySource::Hashed), claim)
    }

    /// Whether `claim` is true of the run with `change` applied. It is false if that run cannot be simulated.
    fn holds_after(self, change: impl FnOnce(&mut SpecParts), claim: impl FnOnce(RunFacts<'_>) -> bool) -> bool {
        self.simulate_with(change).is_some_and(|run| claim(RunFacts { trace: &run }))
    }

    /// Simulates the run again with changed inputs.
    fn simulate_with(self, change: impl FnOnce(&mut SpecParts)) -> Option<Trace> {
        let spec = self.trace.spec().edited(|parts| {
            // A scenario file can state the result that it expects. That applies only to the unchanged run.
            parts.base_scenario.expect = None;
            change(parts);
        });
        spec.check().ok()?;
        spec.simulate().ok()
    }
}
