//! The facts about a finished run on which the What if screen bases its sentences.

use std::collections::BTreeMap;

use retryscope_core::internal::names;
use retryscope_core::internal::spec::{HasSpec as _, KeySource, Pin};
use retryscope_core::internal::steps::{self, StepKind};
use retryscope_core::model::strategy::KeyPolicy;
use retryscope_core::model::{AgentId, SimDuration};
use retryscope_core::trace::{EventKind, Key, Message, OutcomeKind, Payload, Refusal, Response, Snapshot, Trace};

use crate::explain::causes::History;
use crate::explain::causes::initiator::Initiator;
use crate::explain::wording::has_changed_call;

/// What can be said about a finished run. The agent is the first one.
#[derive(Clone, Copy)]
pub(super) struct Facts<'a>(pub(super) &'a Trace);

impl<'a> Facts<'a> {
    /// The source of the key on every request. `None` if an SDK retries without it.
    pub(super) fn key(self) -> Option<&'a KeySource> {
        let sdk_drops_key = self.0.scenario().strategy.transport.as_ref().is_some_and(|sdk| !sdk.repeats_key);
        (!sdk_drops_key).then(|| self.0.spec().key())
    }

    pub(super) fn has_no_key(self) -> bool {
        self.0.scenario().strategy.key == KeyPolicy::None
    }

    pub(super) fn has_key_per_attempt(self) -> bool {
        self.key().is_some() && self.0.scenario().strategy.key == KeyPolicy::PerAttempt
    }

    pub(super) fn has_hashed_key(self) -> bool {
        self.key() == Some(&KeySource::Hashed)
    }

    pub(super) fn pin(self) -> Option<&'a Pin> {
        self.key()?.pin()
    }

    /// Whether a later effect of the operation has the same key as the first.
    pub(super) fn has_effects_with_same_key(self) -> bool {
        let keys = self.keys_of_effects();
        keys.iter().skip(1).any(|key| *key == keys[0])
    }

    pub(super) fn has_effects_with_different_keys(self) -> bool {
        let keys = self.keys_of_effects();
        keys.iter().any(|key| *key != keys[0])
    }

    fn keys_of_effects(self) -> Vec<Key> {
        let own = self.0.ledger().iter().filter(|effect| effect.task == Some(self.0.task_id_of(AgentId::default())));
        own.filter_map(|effect| effect.key).collect()
    }

    pub(super) fn has_step(self, is_wanted: impl Fn(StepKind) -> bool) -> bool {
        steps::all(self.0).iter().any(|step| is_wanted(step.what))
    }

    /// The number of requests of all agents, without the network's copies.
    pub(super) fn all_requests(self) -> usize {
        self.0.messages().filter(|message| matches!(message.payload, Payload::Request { copy_of: None, .. })).count()
    }

    /// Whether a model wrote a call with other arguments than its task's, or an agent sent one.
    pub(super) fn has_changed_call(self) -> bool {
        has_changed_call(self.0)
    }

    /// Whether a harness sent its saved arguments in place of the other ones that its model had just written.
    pub(super) fn has_resent_first_words(self) -> bool {
        let mut called = BTreeMap::new();
        steps::all(self.0).iter().any(|step| match step.what {
            StepKind::Called(args) => {
                called.insert(step.agent, args);
                false
            }
            StepKind::Sends(_, saved) => {
                called.get(&step.agent).is_some_and(|args| self.0.args(*args) != self.0.args(saved))
            }
            _ => false,
        })
    }

    /// The name of an effect, such as `charge`.
    pub(super) fn noun(self) -> &'a str {
        &self.0.scenario().task.effect().noun
    }

    pub(super) fn verb(self) -> &'a str {
        names::of_making(self.0.scenario().task.effect())
    }

    /// The effects of the agent's operation.
    pub(super) fn effects(self) -> u16 {
        self.0.tally().by_task[0]
    }

    pub(super) fn has_effect_of(self, agent: AgentId) -> bool {
        self.0.ledger().iter().any(|effect| effect.agent == agent && effect.request.is_some())
    }

    pub(super) fn is_duplicate(self) -> bool {
        self.effects() > 1
    }

    pub(super) fn kind(self) -> OutcomeKind {
        self.0.kinds()[0]
    }

    /// Whether every operation has as many effects as in the other run, and every agent the same outcome.
    pub(super) fn ends_like(self, other: Self) -> bool {
        self.0.tally().by_task == other.0.tally().by_task && self.0.kinds() == other.0.kinds()
    }

    /// The requests that the agent sent, without the network's copies.
    pub(super) fn requests(self) -> impl Iterator<Item = &'a Message> {
        self.0.messages().filter(|message| {
            message.agent == AgentId::default() && matches!(message.payload, Payload::Request { copy_of: None, .. })
        })
    }

    pub(super) fn has_sent(self, agent: AgentId) -> bool {
        self.0.messages().any(|message| message.agent == agent && matches!(message.payload, Payload::Request { .. }))
    }

    pub(super) fn has_retry(self) -> bool {
        self.requests().nth(1).is_some()
    }

    /// The agent's attempts that took effect, in the order of the ledger.
    pub(super) fn effective_attempts(self) -> Vec<u32> {
        let own = self.0.ledger().iter().filter(|effect| effect.agent == AgentId::default());
        let requests = own.filter_map(|effect| Some(self.0.message(effect.request?).payload));
        requests
            .filter_map(|sent| if let Payload::Request { attempt, .. } = sent { Some(attempt) } else { None })
            .collect()
    }

    /// Whether a retry caused a duplicate, and not only a copy or another agent.
    pub(super) fn is_duplicated_by_retry(self) -> bool {
        let attempts = self.effective_attempts();
        attempts.iter().any(|attempt| *attempt != attempts[0])
    }

    /// The requests that reached the service, with the network's copies.
    pub(super) fn arrivals(self) -> impl Iterator<Item = &'a Message> {
        self.0
            .messages()
            .filter(|message| matches!(message.payload, Payload::Request { .. }) && message.arrives_at().is_some())
    }

    /// Whether two effects come from one request and its copy.
    pub(super) fn is_duplicated_by_copy(self) -> bool {
        let mut requests = self.0.ledger().iter().filter_map(|effect| effect.request);
        self.is_duplicate()
            && requests.any(|id| matches!(self.0.message(id).payload, Payload::Request { copy_of: Some(_), .. }))
    }

    /// Whether the agent sent a request while the service was working on one of its earlier ones.
    pub(super) fn retries_during_work(self) -> bool {
        self.0.ledger().iter().filter(|effect| effect.agent == AgentId::default()).any(|effect| {
            let arrival = effect.request.and_then(|id| self.0.message(id).arrives_at());
            arrival.is_some_and(|arrival| self.requests().any(|retry| (arrival..effect.at).contains(&retry.sent_at)))
        })
    }

    /// Who caused the agent's second request.
    pub(super) fn first_initiator(self) -> Option<Initiator> {
        let world = Snapshot::at(self.0, self.0.end());
        let history = History { trace: self.0, world: &world };
        Some(history.intervals_after(self.requests().next()?).next()?.initiator)
    }

    /// Whether this initiator caused any of the agent's requests after its first.
    pub(super) fn has_request_by(self, initiator: Initiator) -> bool {
        let Some(first) = self.requests().next() else { return false };
        let world = Snapshot::at(self.0, self.0.end());
        let history = History { trace: self.0, world: &world };
        history.intervals_after(first).any(|interval| interval.initiator == initiator)
    }

    pub(super) fn has_event(self, is_wanted: impl Fn(EventKind) -> bool) -> bool {
        self.0.events().iter().any(|event| is_wanted(event.what))
    }

    pub(super) fn has_replay(self) -> bool {
        self.0.tally().replays > 0
    }

    pub(super) fn has_replayed_error(self) -> bool {
        self.has_received(|response| response == Response::Error { replayed: true })
    }

    /// Whether the service replayed, held or refused a request because it knew its key.
    pub(super) fn has_recognised_key(self) -> bool {
        let is_known = |refusal| matches!(refusal, Refusal::InProgress | Refusal::AlreadyUsed | Refusal::KeyReused);
        self.has_replayed_error()
            || self.has_event(|event| match event {
                EventKind::Refused { refusal, .. } => is_known(refusal),
                _ => matches!(event, EventKind::Replayed { .. } | EventKind::Held { .. }),
            })
    }

    pub(super) fn has_timeout(self) -> bool {
        self.0.tally().timeouts > 0
    }

    /// Whether an agent received such a response while it waited.
    pub(super) fn has_received(self, is_wanted: impl Fn(Response) -> bool) -> bool {
        self.has_event(|event| {
            let EventKind::Arrived(id) = event else { return false };
            matches!(self.0.message(id).payload, Payload::Response { answer, .. } if is_wanted(answer))
        })
    }

    /// The longest time that a message or the service took.
    pub(super) fn longest_delay(self) -> SimDuration {
        let delays = self.0.messages().filter_map(|message| Some(message.arrives_at()?.since(message.sent_at)));
        delays.fold(self.0.scenario().contract.processing, SimDuration::max)
    }

    /// The general explanation of the run, for when no sentence about the question fits.
    pub(super) fn explanation(self) -> String {
        let world = Snapshot::at(self.0, self.0.end());
        let explanation = History { trace: self.0, world: &world }.explain();
        format!("{} {}", explanation.headline, explanation.detail).trim_end().to_owned()
    }
}
