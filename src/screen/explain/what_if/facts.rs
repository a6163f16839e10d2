//! The facts about a finished run on which the "What if" screen bases its sentences.
//!
//! A run can have several agents. Here, "the agent" is the first one, `AgentId::default()`, and "the operation" is its
//! operation. The core defines a [copy](retryscope_core::model#terms).
//!
//! Some checks find out whether something mattered, by simulating the run again without it. For example, a run with a
//! pinned key loses its first request, and ends with one charge. The run also ends with one charge if the service
//! ignores keys. So the "What if" screen must not say that the key helped.
//!
//! Such a check costs a simulation, so callers put it last in a condition.

use std::collections::BTreeMap;

use retryscope_core::model::circumstance::{Circumstance, CircumstanceKind};
use retryscope_core::model::spec::PinOptions;
use retryscope_core::model::strategy::{KeySource, Verify};
use retryscope_core::model::{AgentId, Fault, Scenario, SimDuration};
use retryscope_core::recipe::fix;
use retryscope_core::trace::steps::{self, StepKind};
use retryscope_core::trace::{
    EventKind, Key, Message, OutcomeKind, Payload, Refusal, Response, Snapshot, Trace, names,
};

use crate::explain::causes::RunHistory;
use crate::explain::causes::initiator::RetryInitiator;
use crate::explain::wording::has_changed_call;

/// What can be said about a finished run.
#[derive(Clone, Copy)]
pub(super) struct RunFacts<'a> {
    pub(super) trace: &'a Trace,
}

impl<'a> RunFacts<'a> {
    /// The kind of key that every request carries.
    ///
    /// Returns `None` if an SDK retries without the key, because a sentence such as "the retry has the same key" would
    /// then be false.
    fn key_source_of_all_requests(self) -> Option<&'a KeySource> {
        if self.sdk_drops_key() { None } else { Some(self.trace.spec().key_source()) }
    }

    fn sdk_drops_key(self) -> bool {
        self.trace.scenario().strategy.transport.as_ref().is_some_and(|sdk| !sdk.repeats_key)
    }

    pub(super) fn has_no_key(self) -> bool {
        self.trace.scenario().strategy.key == KeySource::None
    }

    pub(super) fn has_key_per_attempt(self) -> bool {
        !self.sdk_drops_key() && self.trace.scenario().strategy.key == KeySource::PerAttempt
    }

    pub(super) fn has_hashed_key(self) -> bool {
        self.key_source_of_all_requests() == Some(&KeySource::Hashed)
    }

    pub(super) fn has_pinned_key(self) -> bool {
        self.pin().is_some()
    }

    /// Whether the harness keeps a record of each operation, but never resends a request that may have taken effect.
    pub(super) fn harness_sends_once(self) -> bool {
        self.pin().is_some_and(PinOptions::sends_once)
    }

    fn pin(self) -> Option<&'a PinOptions> {
        self.key_source_of_all_requests()?.pin_options()
    }

    pub(super) fn looks_up_before_retry(self) -> bool {
        self.trace.scenario().strategy.verify != Verify::None
    }

    pub(super) fn model_rewords(self) -> bool {
        self.trace.spec().rewording().is_some()
    }

    /// Whether a later effect of the operation has the same key as the first.
    pub(super) fn has_effects_with_same_key(self) -> bool {
        let keys = self.keys_of_effects();
        keys.iter().skip(1).any(|key| *key == keys[0])
    }

    pub(super) fn has_effects_with_different_hashes(self) -> bool {
        if !self.has_hashed_key() {
            return false;
        }
        let keys = self.keys_of_effects();
        keys.iter().any(|key| *key != keys[0])
    }

    fn keys_of_effects(self) -> Vec<Key> {
        let effects =
            self.trace.ledger().iter().filter(|effect| effect.task == Some(self.trace.task_id_of(AgentId::default())));
        effects.filter_map(|effect| effect.key).collect()
    }

    pub(super) fn has_harness_step(self, is_wanted: impl Fn(StepKind) -> bool) -> bool {
        steps::all(self.trace).iter().any(|step| is_wanted(step.kind))
    }

    /// The number of requests of all agents, without the network's copies.
    pub(super) fn total_request_count(self) -> usize {
        self.trace
            .messages()
            .filter(|message| matches!(message.payload, Payload::Request { copy_of: None, .. }))
            .count()
    }

    /// Whether a model wrote a call with other arguments than its task's, or an agent sent such a call.
    pub(super) fn has_changed_call(self) -> bool {
        has_changed_call(self.trace)
    }

    /// Whether a harness sent its saved arguments in place of the other ones that its model had just written.
    pub(super) fn has_resent_saved_args(self) -> bool {
        let mut latest_call_by_agent = BTreeMap::new();
        for step in steps::all(self.trace) {
            if let StepKind::Called(written) = step.kind {
                latest_call_by_agent.insert(step.agent, written);
            }
            if let StepKind::Sends(_, saved) = step.kind
                && let Some(written) = latest_call_by_agent.get(&step.agent)
                && self.trace.args(*written) != self.trace.args(saved)
            {
                return true;
            }
        }
        false
    }

    pub(super) fn effect_noun(self) -> &'a str {
        &self.trace.scenario().task.effect().noun
    }

    /// The verb that goes with the noun: a retry `makes` a charge, but `sends` an e-mail.
    pub(super) fn effect_verb(self) -> &'a str {
        names::verb_for_effect(self.trace.scenario().task.effect())
    }

    /// The number of effects of the agent's operation.
    pub(super) fn effect_count(self) -> u16 {
        let first_operation = 0;
        self.trace.tally().by_task[first_operation]
    }

    pub(super) fn has_effect_of(self, agent: AgentId) -> bool {
        // An effect without a request was in the ledger before the run.
        self.trace.ledger().iter().any(|effect| effect.agent == agent && effect.request.is_some())
    }

    pub(super) fn has_duplicate(self) -> bool {
        self.effect_count() > 1
    }

    pub(super) fn outcome(self) -> OutcomeKind {
        let outcome_per_agent = self.trace.kinds();
        outcome_per_agent[AgentId::default().index()]
    }

    /// Whether every operation has as many effects as in the other run, and every agent the same outcome.
    pub(super) fn has_same_counts_and_outcomes_as(self, other: Self) -> bool {
        self.trace.tally().by_task == other.trace.tally().by_task && self.trace.kinds() == other.trace.kinds()
    }

    /// The network's copies are left out.
    fn requests_of_first_agent(self) -> impl Iterator<Item = &'a Message> {
        self.trace.messages().filter(|message| {
            message.agent == AgentId::default() && matches!(message.payload, Payload::Request { copy_of: None, .. })
        })
    }

    pub(super) fn has_sent(self, agent: AgentId) -> bool {
        self.trace
            .messages()
            .any(|message| message.agent == agent && matches!(message.payload, Payload::Request { .. }))
    }

    pub(super) fn has_retry(self) -> bool {
        self.requests_of_first_agent().nth(1).is_some()
    }

    /// The agent's requests that took effect, in the order of the ledger.
    fn requests_that_took_effect(self) -> impl Iterator<Item = &'a Message> {
        let effects = self.trace.ledger().iter().filter(|effect| effect.agent == AgentId::default());
        effects.filter_map(|effect| Some(self.trace.message(effect.request?)))
    }

    /// The numbers (from 1) of the agent's attempts that took effect, in the order of the ledger.
    pub(super) fn attempts_that_took_effect(self) -> Vec<u32> {
        self.requests_that_took_effect()
            .filter_map(|sent| if let Payload::Request { attempt, .. } = sent.payload { Some(attempt) } else { None })
            .collect()
    }

    /// Whether a retry caused a duplicate, and not only a copy or another agent.
    pub(super) fn is_duplicated_by_retry(self) -> bool {
        let attempts = self.attempts_that_took_effect();
        attempts.iter().any(|attempt| *attempt != attempts[0])
    }

    /// The requests that reached the service, with the network's copies.
    pub(super) fn delivered_requests(self) -> impl Iterator<Item = &'a Message> {
        self.trace
            .messages()
            .filter(|message| matches!(message.payload, Payload::Request { .. }) && message.arrives_at().is_some())
    }

    /// Whether the operation has a duplicate, and a copy has taken effect.
    pub(super) fn is_duplicated_by_copy(self) -> bool {
        let mut requests = self.trace.ledger().iter().filter_map(|effect| effect.request);
        self.has_duplicate()
            && requests.any(|id| matches!(self.trace.message(id).payload, Payload::Request { copy_of: Some(_), .. }))
    }

    /// Whether a request took effect that the agent sent while the service was working on one of its earlier ones.
    pub(super) fn repeats_running_work(self) -> bool {
        self.trace.ledger().iter().filter(|effect| effect.agent == AgentId::default()).any(|effect| {
            let Some(arrival) = effect.request.and_then(|id| self.trace.message(id).arrives_at()) else { return false };
            let working_time = arrival..effect.at;
            self.requests_that_took_effect().any(|retry| working_time.contains(&retry.sent_at))
        })
    }

    /// Whether a request took effect that the agent sent after it had received an error.
    pub(super) fn has_effect_after_error(self) -> bool {
        let errors = self.trace.messages().filter(|message| {
            message.agent == AgentId::default()
                && matches!(message.payload, Payload::Response { answer: Response::Error { .. }, .. })
        });
        let first_arrival = errors.filter_map(Message::arrives_at).min();
        first_arrival.is_some_and(|arrival| self.requests_that_took_effect().any(|retry| retry.sent_at >= arrival))
    }

    /// Whether the agent received a 409 for its last allowed attempt, because the service was still working.
    pub(super) fn runs_out_of_attempts_during_work(self) -> bool {
        let last_attempt = self.trace.scenario().strategy.max_attempts.get();
        let is_last_refused = self.has_event(|event| {
            let EventKind::Refused { request, refusal: Refusal::InProgress, .. } = event else { return false };
            let request = self.trace.message(request);
            request.agent == AgentId::default()
                && matches!(request.payload, Payload::Request { attempt, copy_of: None, .. } if attempt == last_attempt)
        });
        is_last_refused && self.has_received(|response| response == Response::Refused(Refusal::InProgress))
    }

    /// Whether this agent's harness waited for an attempt in flight before it first sent a request.
    pub(super) fn waits_before_sending(self, agent: AgentId) -> bool {
        let kinds = steps::all(self.trace).iter().filter(|step| step.agent == agent).map(|step| step.kind);
        kinds.take_while(|kind| !matches!(kind, StepKind::Sends(..))).any(|kind| matches!(kind, StepKind::Waits(_)))
    }

    /// Who caused the agent's second request, such as the agent itself, its SDK or a person.
    pub(super) fn initiator_of_second_request(self) -> Option<RetryInitiator> {
        let snapshot = Snapshot::at(self.trace, self.trace.end());
        let history = RunHistory { trace: self.trace, snapshot: &snapshot };
        let first_request = self.requests_of_first_agent().next()?;
        history.intervals_after(first_request).next().map(|interval| interval.initiator)
    }

    /// Whether this initiator caused any of the agent's requests after its first.
    pub(super) fn has_request_by(self, initiator: RetryInitiator) -> bool {
        let Some(first) = self.requests_of_first_agent().next() else { return false };
        let snapshot = Snapshot::at(self.trace, self.trace.end());
        let history = RunHistory { trace: self.trace, snapshot: &snapshot };
        history.intervals_after(first).any(|interval| interval.initiator == initiator)
    }

    pub(super) fn has_event(self, is_wanted: impl Fn(EventKind) -> bool) -> bool {
        self.trace.events().iter().any(|event| is_wanted(event.what))
    }

    pub(super) fn has_replay(self) -> bool {
        self.trace.tally().replays > 0
    }

    pub(super) fn has_replayed_error(self) -> bool {
        self.has_received(|response| response == Response::Error { replayed: true })
    }

    /// Whether the service replayed, held or refused a request because it knew its key.
    fn has_recognised_key(self) -> bool {
        self.has_replayed_error()
            || self.has_event(|event| match event {
                EventKind::Replayed { .. } | EventKind::Held { .. } => true,
                EventKind::Refused { refusal, .. } => {
                    matches!(refusal, Refusal::InProgress | Refusal::AlreadyUsed | Refusal::KeyReused)
                }
                _ => false,
            })
    }

    pub(super) fn has_timeout(self) -> bool {
        self.trace.tally().timeouts > 0
    }

    /// Whether an agent received such a response while it waited.
    pub(super) fn has_received(self, is_wanted: impl Fn(Response) -> bool) -> bool {
        self.has_event(|event| {
            let EventKind::Arrived(id) = event else { return false };
            matches!(self.trace.message(id).payload, Payload::Response { answer, .. } if is_wanted(answer))
        })
    }

    /// The longest time that a message or the service took.
    pub(super) fn longest_delay(self) -> SimDuration {
        let delays = self.trace.messages().filter_map(|message| Some(message.arrives_at()?.since(message.sent_at)));
        delays.fold(self.trace.scenario().contract.processing, SimDuration::max)
    }

    /// The general explanation of the run, for when no sentence about the question fits.
    pub(super) fn general_explanation(self) -> String {
        let snapshot = Snapshot::at(self.trace, self.trace.end());
        let explanation = RunHistory { trace: self.trace, snapshot: &snapshot }.explain();
        format!("{} {}", explanation.headline, explanation.detail).trim_end().to_owned()
    }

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
        let with_one_key = |scenario: &mut Scenario| {
            // A retry's arguments can change by the model's rewording, or by the strategy's `drift` setting.
            // Remove both, and derive the key from the first arguments.
            scenario.circumstances.retain(|circumstance| circumstance.kind() != CircumstanceKind::Rewording);
            scenario.strategy.drift = None;
            scenario.strategy.set_key(KeySource::PerIntent);
        };
        self.holds_after(with_one_key, |keyed| keyed.effect_count() < self.effect_count())
    }

    /// Whether a retry took effect, and the operation would have had fewer effects without it.
    pub(super) fn retry_adds_effect(self) -> bool {
        self.attempts_that_took_effect().iter().any(|attempt| *attempt > 1)
            && self.holds_after(
                |scenario| scenario.add_circumstance(Circumstance::NoRetry),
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

    /// A lost response and a late request look like a lost request to the agent. This names the first of those two
    /// faults under which the same run would go wrong.
    pub(super) fn harmful_look_alike(self) -> Option<&'static str> {
        let goes_wrong_under = |preset| {
            let fault = Fault::preset(preset).expect("a preset");
            self.holds_after(|scenario| scenario.fault = fault, |other| !other.trace.worst().is_honest())
        };
        let look_alikes = [("lost-ack", "a lost response"), ("late-commit", "a late request")];
        look_alikes.into_iter().find(|(preset, _)| goes_wrong_under(preset)).map(|(_, words)| words)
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

        let outcome =
            self.simulate_with(|scenario| scenario.strategy.set_key(KeySource::Pinned(true_pin.clone())))?.worst();
        if !outcome.is_honest() {
            return None;
        }
        Some(OutcomeWithTrueLifetime {
            sends_once: true_pin.sends_once(),
            asks_person: outcome == OutcomeKind::HonestUnknown,
        })
    }

    fn holds_if_keys_are_ignored(self, claim: impl FnOnce(RunFacts<'_>) -> bool) -> bool {
        self.has_recognised_key()
            && self.holds_after(|scenario| scenario.add_circumstance(Circumstance::IgnoredKeys), claim)
    }

    fn holds_with_hashed_key(self, claim: impl FnOnce(RunFacts<'_>) -> bool) -> bool {
        self.has_pinned_key() && self.holds_after(|scenario| scenario.strategy.set_key(KeySource::Hashed), claim)
    }

    /// Whether `claim` is true of the run with `change` applied. It is false if that run cannot be simulated.
    fn holds_after(self, change: impl FnOnce(&mut Scenario), claim: impl FnOnce(RunFacts<'_>) -> bool) -> bool {
        self.simulate_with(change).is_some_and(|run| claim(RunFacts { trace: &run }))
    }

    /// Simulates the run again with changed inputs.
    fn simulate_with(self, change: impl FnOnce(&mut Scenario)) -> Option<Trace> {
        let spec = self.trace.spec().edited(|scenario| {
            // A scenario file can state the result that it expects. That applies only to the unchanged run.
            scenario.expect = None;
            change(scenario);
        });
        spec.check().ok()?;
        spec.simulate().ok()
    }
}

/// How a run ends once its harness is told the *true lifetime* of a key: how long the service really keeps it.
#[derive(Clone, Copy)]
pub(super) struct OutcomeWithTrueLifetime {
    /// Whether the true lifetime is zero, so that the harness never resends.
    pub(super) sends_once: bool,
    pub(super) asks_person: bool,
}
