//! Whether something mattered to a run: the run is simulated again without it.
//!
//! For example, a pinned key whose first request is lost makes one charge. It does so too if the service ignores keys,
//! so no sentence may credit the key.
//!
//! Each check costs a simulation, so it comes last in a condition, after the facts of the trace.

use retryscope_core::internal::circumstance::{Circumstance, CircumstanceKind};
use retryscope_core::internal::recipe::fix;
use retryscope_core::internal::spec::{HasSpec as _, KeySource, Parts};
use retryscope_core::model::AgentId;
use retryscope_core::trace::{OutcomeKind, Trace};

use super::facts::Facts;

/// How a run ends once its harness is told how long the service really keeps a key.
#[derive(Clone, Copy)]
pub(super) struct TrueLifetime {
    pub(super) sends_once: bool,
    pub(super) asks_person: bool,
}

impl Facts<'_> {
    /// Whether the service recognised a key, and the operation would have had more effects otherwise.
    pub(super) fn key_prevents_effect(self) -> bool {
        self.holds_if_keys_are_ignored(|ignoring| ignoring.effects() > self.effects())
    }

    /// Whether the service recognised a key, and this agent would have had an effect only otherwise.
    pub(super) fn key_swallows_effect_of(self, agent: AgentId) -> bool {
        !self.has_effect_of(agent) && self.holds_if_keys_are_ignored(|ignoring| ignoring.has_effect_of(agent))
    }

    /// Whether the operation would have had fewer effects if all its requests had had one key.
    pub(super) fn lacks_one_key(self) -> bool {
        let with_one_key = |parts: &mut Parts| {
            // Remove both ways in which a retry's arguments can change, and derive the key from the first arguments.
            parts.circumstances.retain(|one| one.kind() != CircumstanceKind::Rewording);
            parts.plain.strategy.drift = None;
            parts.set_key(KeySource::PerIntent);
        };
        self.holds_after(with_one_key, |keyed| keyed.effects() < self.effects())
    }

    /// Whether a retry took effect, and the operation would have had fewer effects without it.
    pub(super) fn retry_adds_effect(self) -> bool {
        self.effective_attempts().iter().any(|attempt| *attempt > 1)
            && self.holds_after(|parts| parts.add(Circumstance::NoRetry), |without| without.effects() < self.effects())
    }

    /// Whether the operation would have had more effects with a hash in place of the record.
    pub(super) fn record_prevents_effect(self) -> bool {
        self.holds_without_record(|hashed| hashed.effects() > self.effects())
    }

    /// Whether this agent would have had no effect with a hash in place of the record.
    pub(super) fn record_saves_effect_of(self, agent: AgentId) -> bool {
        self.holds_without_record(|hashed| !hashed.has_effect_of(agent))
    }

    /// Whether more requests would have been sent without the record.
    pub(super) fn record_prevents_request(self) -> bool {
        self.holds_without_record(|hashed| hashed.all_requests() > self.all_requests())
    }

    /// `None` unless the fix that Why plays shortens the key's lifetime, and needs no help from the service.
    pub(super) fn with_true_lifetime(self) -> Option<TrueLifetime> {
        let assumed = self.pin()?.key_lifetime;
        let fix = fix::find(self.0.spec()).filter(|fix| !fix.changes_service)?;
        let pin = fix.spec.key().pin().filter(|pin| pin.key_lifetime < assumed)?;

        let fixed = self.changed(|parts| parts.set_key(KeySource::Pinned(pin.clone())))?;
        let asks_person = fixed.worst() == OutcomeKind::HonestUnknown;
        fixed.worst().is_honest().then_some(TrueLifetime { sends_once: pin.sends_once(), asks_person })
    }

    fn holds_if_keys_are_ignored(self, claim: impl FnOnce(Facts<'_>) -> bool) -> bool {
        self.has_recognised_key() && self.holds_after(|parts| parts.add(Circumstance::IgnoredKeys), claim)
    }

    fn holds_without_record(self, claim: impl FnOnce(Facts<'_>) -> bool) -> bool {
        self.pin().is_some() && self.holds_after(|parts| parts.set_key(KeySource::Hashed), claim)
    }

    /// A run that cannot be simulated supports no claim.
    fn holds_after(self, change: impl FnOnce(&mut Parts), claim: impl FnOnce(Facts<'_>) -> bool) -> bool {
        self.changed(change).is_some_and(|run| claim(Facts(&run)))
    }

    /// Simulates the run again with changed inputs. `Parts` holds them: the scenario as its file states it (`plain`),
    /// and the circumstances that are applied to it.
    fn changed(self, change: impl FnOnce(&mut Parts)) -> Option<Trace> {
        let spec = self.0.spec().with(|parts| {
            parts.plain.expect = None;
            change(parts);
        });
        spec.check().ok()?;
        spec.simulate().ok()
    }
}
