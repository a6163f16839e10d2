//! Reduces the settings of one agent and its service to the facts that matter for safety.
//!
//! For example, an agent is `Keyless` if it sends no key, or if the service ignores keys. From that fact, `table.rs`
//! derives the *assumption* "the network never delivers a request twice".
//!
//! The patterns here name every field and variant on purpose, so that a new setting does not compile until someone has
//! decided whether it matters for safety. If a pattern ignores a setting, the comment above it says why.

use std::collections::BTreeSet;
use std::mem::discriminant;

use crate::judgement::caveat::is_beyond_rewording;
use crate::model::circumstance::Rewording;
use crate::model::contract::{
    InProgress, KeyRecording, Keys, Mismatch, ReadPath, Reads, Repeat, StoredOutcomes, UnfinishedKey,
};
use crate::model::spec::{KeySource, PinOptions, Policy, RunSpec, rename_changed_presets};
use crate::model::strategy::habit::Setback;
use crate::model::strategy::{Crash, Drift, OnExhausted, Reaction, RetryTrigger, SuccessCache, Transport, Verify};
use crate::model::task::Args;
use crate::model::{AgentId, Contract, Scenario, SimDuration, Strategy, Task};
use crate::search::extra::crash;

/// One agent of a scenario file.
#[derive(Debug)]
pub(super) struct AgentProfile {
    pub(super) spec_with_all_agents: RunSpec,
    /// The run from which witnesses are built: this agent alone, without crashes or circumstances.
    ///
    /// A witness injects a fault by number, such as into call 2. Other agents and restarts would add calls, and so
    /// change which call has that number.
    pub(super) spec_of_agent_alone: RunSpec,
    pub(super) client: ClientProfile,
    pub(super) service: ServiceProfile,
    pub(super) key_scope: KeyScope,
    /// What survives a restart. If the strategy does not say, this is [`crash::DEFAULT_CRASH`], in which nothing does.
    pub(super) crash: Crash,
    /// How the model rewords a retry, if the file says so.
    pub(super) stated_rewording: Option<Rewording>,
    /// How long a person waits before deciding an unknown outcome. `None` without a person, or without a pinned key.
    pub(super) person_wait_time: Option<SimDuration>,
    /// Whether another agent runs the same operation with another source of keys, such as `per-run` beside `pinned`.
    /// The service then sees two different keys, and cannot recognise the repeat.
    pub(super) other_worker_makes_key_differently: bool,
}

/// The requests that the service recognises as repeats of each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyScope {
    /// None: the client sends no key, or the service stores none.
    Keyless,
    /// All but the first attempt, which has no key.
    AfterFirstAttempt,
    /// The requests of one attempt.
    Attempt,
    /// The requests of all attempts of one worker.
    Worker,
    /// All requests of the operation.
    Operation,
}

#[derive(Debug)]
pub(super) struct ClientProfile {
    pub(super) attempts: u32,
    pub(super) timeout: SimDuration,
    /// An upper bound for one attempt with its backoff and its lookup. It leaves out the wait after a 429.
    pub(super) longest_attempt: SimDuration,
    /// `None` if no SDK ever resends.
    pub(super) sdk: Option<SdkProfile>,
    /// The strategy's drift. `None` if it has none, or if the drift would start after the last attempt.
    pub(super) drift: Option<Drift>,
    /// Whether a lookup or a cache treats two calls with equal arguments as one operation.
    pub(super) compares_arguments: bool,
    /// What the client does after each kind of failed attempt that it can meet, such as `(Timeout, Retry)`.
    pub(super) reactions: Vec<(Setback, Reaction)>,
    /// The report after an unsuccessful last attempt.
    pub(super) on_exhausted: Reaction,
}

/// An SDK or HTTP client that resends on its own, within one attempt. It is the strategy's `transport`.
#[derive(Clone, Copy, Debug)]
pub(super) struct SdkProfile {
    pub(super) resends: u32,
    pub(super) repeats_key: bool,
    /// Whether it resends after a failure that may have had an effect. The harness sees only the last result: if a
    /// request charges and times out, and its resend cannot connect, it seems that nothing has happened.
    pub(super) may_resend_after_effect: bool,
}

#[derive(Debug)]
pub(super) struct ServiceProfile {
    /// How long the service keeps a key. `None` if keys never expire. In contrast, a pinned key's *lifetime* is how
    /// long the harness may resend it.
    pub(super) retention: Option<SimDuration>,
    pub(super) locking: KeyLocking,
    pub(super) refuses_changed_arguments: bool,
    /// Whether a crash can leave an effect without its key, or a key that replays a success although it has no effect.
    pub(super) is_hurt_by_crash: bool,
    pub(super) processing: SimDuration,
    pub(super) lookups_work: bool,
    pub(super) read_lag: SimDuration,
}

/// How the service protects a key while its request runs.
#[derive(Clone, Copy, Debug)]
pub(super) enum KeyLocking {
    Never,
    For(SimDuration),
    /// For as long as it keeps the key.
    Always,
}

impl AgentProfile {
    /// The profiles of all agents. Agents with the same task, policy and crash share one profile.
    pub(super) fn all_in(spec: &RunSpec) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for profile in spec.agent_ids().map(|agent| Self::of(spec, agent)) {
            let is_same =
                |known: &Self| known.spec_of_agent_alone == profile.spec_of_agent_alone && known.crash == profile.crash;
            if !all.iter().any(is_same) {
                all.push(profile);
            }
        }
        all
    }

    fn of(spec: &RunSpec, agent: AgentId) -> Self {
        let settings = spec.settings();
        let (task, strategy, _starts_at) = settings.agent_settings(agent.index());
        let source = spec.key_source_of(agent);
        let service = ServiceProfile::of(&settings.contract);
        let key_scope = KeyScope::of(source, settings.contract.keys);

        let shares_task_with_other_key_source = |other: AgentId| {
            let (other_task, _strategy, _starts_at) = settings.agent_settings(other.index());
            other_task.id == task.id && discriminant(spec.key_source_of(other)) != discriminant(source)
        };
        Self {
            spec_with_all_agents: spec.clone(),
            spec_of_agent_alone: run_of_one_agent(spec, agent),
            client: ClientProfile::of(strategy, &service, key_scope),
            service,
            key_scope,
            crash: strategy.crash.clone().unwrap_or(crash::DEFAULT_CRASH),
            stated_rewording: spec.rewording().cloned(),
            person_wait_time: if source.pin_options().is_some() { spec.person_wait_time() } else { None },
            other_worker_makes_key_differently: spec.agent_ids().any(shares_task_with_other_key_source),
        }
    }

    fn task(&self) -> &Task {
        &self.spec_of_agent_alone.settings().task
    }

    pub(super) fn key_source(&self) -> &KeySource {
        self.spec_of_agent_alone.key_source()
    }

    /// Whether the client sends keys, and the service stores them.
    pub(super) fn uses_keys(&self) -> bool {
        self.key_scope != KeyScope::Keyless
    }

    pub(super) fn pin_options(&self) -> Option<&PinOptions> {
        self.key_source().pin_options()
    }

    /// Whether the key is pinned with a lifetime of zero, which tells the harness not to resend after a timeout.
    pub(super) fn sends_once(&self) -> bool {
        self.pin_options().is_some_and(PinOptions::sends_once)
    }

    pub(super) fn latency(&self) -> SimDuration {
        self.spec_of_agent_alone.settings().network.latency
    }

    /// Whether changed arguments get another key.
    pub(super) fn key_follows_arguments(&self) -> bool {
        // An `AfterFirst` key, which only retries carry, may or may not be computed from the arguments. A file says
        // which with the option `drift.keyFollows`.
        if *self.key_source() == KeySource::AfterFirst {
            return self.client.drift.as_ref().is_some_and(|drift| drift.key_follows);
        }
        self.key_source().is_hashed()
    }

    /// The file's own rewording, or else one that is generated from the task.
    pub(super) fn rewording_or_default(&self) -> Rewording {
        self.stated_rewording.clone().unwrap_or_else(|| Rewording::default_for(self.task()))
    }

    /// The changes that a retry makes through drift or rewording, one argument at a time.
    ///
    /// For example, a new amount yields the name `amountCents`, and the task's arguments with only that amount changed.
    fn retry_changes(&self) -> impl Iterator<Item = (&String, Args)> {
        let drifted = self.client.drift.iter().flat_map(|drift| &drift.args);
        let reworded = self.stated_rewording.iter().flat_map(Rewording::retry_arguments);
        drifted.chain(reworded).filter_map(|(name, value)| {
            let patch = serde_json::Map::from_iter([(name.clone(), value.clone())]);
            Some((name, self.task().args.patched(&patch).ok()?))
        })
    }

    /// Whether a retry changes an argument that the user has declared material.
    pub(super) fn changes_material_argument(&self, pin: &PinOptions) -> bool {
        self.retry_changes().any(|(name, retry_args)| retry_args != self.task().args && pin.is_material(name))
    }

    /// The arguments whose change in a retry alters the effect, whatever the user has declared: the customer, the
    /// currency, any value that is not text, and any argument that the task lists for lookups. A description is
    /// normally none of these.
    pub(super) fn arguments_changed_beyond_wording(&self) -> BTreeSet<&String> {
        let changes = self.retry_changes().filter(|(_, retry_args)| is_beyond_rewording(self.task(), retry_args));
        changes.map(|(name, _)| name).collect()
    }
}

/// The file's run with only this agent, and without its crash, the circumstances or the expected outcome.
fn run_of_one_agent(spec: &RunSpec, agent: AgentId) -> RunSpec {
    let settings = spec.settings();
    let (task, strategy, _starts_at) = settings.agent_settings(agent.index());
    spec.edited(|parts| {
        parts.base_scenario =
            Scenario { task: task.clone(), others: Vec::new(), expect: None, ..Scenario::clone(settings) };
        let strategy = Strategy { crash: None, ..strategy.clone() };
        parts.set_policy(Policy { strategy, key: spec.key_source_of(agent).clone() });
        // A preset's name on other settings would be misleading.
        rename_changed_presets(&mut parts.base_scenario);
        // `settings` already has the values that circumstances set, such as a shorter retention. If a witness needs an
        // event, such as a restart, it adds that itself.
        parts.circumstances.clear();
    })
}

impl KeyScope {
    /// Whether every attempt has a key, by which the service recognises a copy of its request.
    pub(super) const fn covers_copies(self) -> bool {
        matches!(self, Self::Attempt | Self::Worker | Self::Operation)
    }

    /// Whether all attempts of one worker have the same key.
    pub(super) const fn covers_all_attempts(self) -> bool {
        matches!(self, Self::Worker | Self::Operation)
    }

    const fn of(source: &KeySource, keys: Keys) -> Self {
        match (keys, source) {
            (Keys::Ignored | Keys::Refused, _) => Self::Keyless,
            // The service rejects the first attempt for having no key. All later attempts have the operation's key.
            (Keys::Required, KeySource::AfterFirst) => Self::Operation,
            (Keys::Stored | Keys::Required, _) => Self::if_service_stores_keys(source),
        }
    }

    const fn if_service_stores_keys(source: &KeySource) -> Self {
        match source {
            KeySource::None => Self::Keyless,
            KeySource::AfterFirst => Self::AfterFirstAttempt,
            KeySource::PerAttempt => Self::Attempt,
            KeySource::PerRun => Self::Worker,
            // A pinned key's options are ignored here, because `table.rs` reads them directly.
            KeySource::Pinned(PinOptions { key_lifetime: _, material: _ })
            | KeySource::PerIntent
            | KeySource::Hashed
            | KeySource::HashedWithId => Self::Operation,
        }
    }
}

impl ClientProfile {
    fn of(strategy: &Strategy, service: &ServiceProfile, key_scope: KeyScope) -> Self {
        let Strategy {
            name: _,
            // `key` is ignored here, because `KeyScope::of` classifies the key.
            key: _,
            verify,
            max_attempts,
            timeout,
            backoff,
            on_refused,
            on_exhausted,
            on_timeout,
            on_server_error,
            on_reset,
            on_conflict,
            on_unavailable,
            on_unverified,
            verify_after,
            // `verify_knows_lag` is ignored, because `longest_lookup` below always allows for the read lag.
            verify_knows_lag: _,
            memo: success_cache,
            transport,
            drift,
            // `crash` is ignored here, because `AgentProfile::of` reads it.
            crash: _,
        } = strategy;

        let lookup_compares = match verify {
            Verify::None | Verify::ByKey => false,
            Verify::LookAlike | Verify::LookAlikeSince => service.lookups_work,
        };
        let cache_compares = match success_cache {
            SuccessCache::None | SuccessCache::ByTask => false,
            SuccessCache::ByArguments => true,
        };

        let mut reactions = vec![
            (Setback::Rejection, *on_refused),
            (Setback::Timeout, *on_timeout),
            (Setback::ServerError, *on_server_error),
            (Setback::ConnectionError, *on_reset),
            (Setback::Unavailable, *on_unavailable),
        ];
        // A conflict (409) is about a key that the service has stored, so it cannot occur without keys.
        if key_scope != KeyScope::Keyless {
            reactions.push((Setback::Conflict, *on_conflict));
        }
        if *verify != Verify::None {
            reactions.push((Setback::InconclusiveLookup, *on_unverified));
        }

        let attempts = max_attempts.get();
        // Pauses never shrink from one attempt to the next, so the pause after the last attempt is the longest. The
        // closure picks the longest pause that jitter allows.
        let earlier_pauses = attempts;
        let longest_backoff = backoff.pause(earlier_pauses, |_shortest, longest| longest);
        let longest_lookup = *verify_after + service.read_lag + *timeout;
        // Arguments that change from attempt 3 on never change in a client with two attempts.
        let reachable_drift =
            drift.clone().filter(|Drift { from_attempt, args: _, key_follows: _ }| from_attempt.get() <= attempts);

        Self {
            attempts,
            timeout: *timeout,
            longest_attempt: *timeout + longest_backoff + longest_lookup,
            sdk: transport.as_ref().and_then(|transport| SdkProfile::of(transport, *timeout)),
            drift: reachable_drift,
            compares_arguments: lookup_compares || cache_compares,
            reactions,
            on_exhausted: match on_exhausted {
                OnExhausted::Failed => Reaction::Fail,
                OnExhausted::Escalate => Reaction::Escalate,
                OnExhausted::Completed => Reaction::Completed,
            },
        }
    }

    /// The most requests of one attempt.
    pub(super) fn requests_per_attempt(&self) -> u32 {
        1 + self.sdk.map_or(0, |sdk| sdk.resends)
    }
}

impl SdkProfile {
    /// `None` if the SDK never resends, for example because the attempt always ends first.
    fn of(transport: &Transport, attempt_timeout: SimDuration) -> Option<Self> {
        let Transport { retries, timeout, backoff, repeats_key, retry_on } = transport;
        let may_hide_effect = |trigger| match trigger {
            // The SDK's timeout causes a resend only if it fires before the attempt ends.
            RetryTrigger::Timeout => *timeout < attempt_timeout,
            RetryTrigger::Reset | RetryTrigger::Conflict | RetryTrigger::ServerError => true,
            // A request that is refused with a 429 has had no effect.
            RetryTrigger::TooMany => false,
        };
        let may_resend_after_effect = retry_on.each().any(may_hide_effect);

        let resends_after_429 = retry_on.has(RetryTrigger::TooMany);
        let has_trigger = may_resend_after_effect || resends_after_429;
        let earlier_pauses = 0;
        let shortest_backoff = backoff.pause(earlier_pauses, |shortest, _longest| shortest);
        let can_resend = retries.get() > 0 && has_trigger && shortest_backoff < attempt_timeout;
        can_resend.then_some(Self { resends: retries.get(), repeats_key: *repeats_key, may_resend_after_effect })
    }
}

impl ServiceProfile {
    fn of(contract: &Contract) -> Self {
        let Contract {
            name: _,
            // `keys` is ignored here, because `KeyScope::of` reads it.
            keys: _,
            retention,
            mismatch,
            in_progress,
            lock,
            unfinished: key_without_effect_counts_as,
            // Both values of `stores` are harmless. A service that also stores errors under a key can leave a task
            // undone, but the client is told of the error.
            stores: StoredOutcomes::Successes | StoredOutcomes::Everything,
            repeat: response_to_repeated_success,
            recorded,
            processing,
            // `by_key` is harmless, because a lookup by key finds only the operation's own effect.
            reads: Reads { path, lag, by_key: _ },
            // `ledger` holds the effects from before the run. It is ignored, because `compares_arguments` already marks
            // each client that could mistake such an effect for its own.
            ledger: _,
            source: _,
        } = contract;

        let locking = match in_progress {
            InProgress::BothRun => KeyLocking::Never,
            InProgress::Conflict | InProgress::Wait => match lock.limit() {
                // A lock's expiry matters only if the service still has the key by then.
                Some(expiry) if retention.holds(expiry) => KeyLocking::For(expiry),
                Some(_) | None => KeyLocking::Always,
            },
        };

        // `recorded` says when the service saves a key: together with the effect, after it, or before it.
        let is_hurt_by_crash = match recorded {
            KeyRecording::WithEffect => false,
            // A crash leaves an effect without its key, so a retry takes effect again.
            KeyRecording::After => true,
            // A crash leaves a key without its effect. That does harm only if the service takes the key for a success,
            // and replays that success to a retry instead of answering with a conflict (409).
            KeyRecording::Before => match (key_without_effect_counts_as, response_to_repeated_success) {
                (UnfinishedKey::Success, Repeat::Replay) => true,
                (UnfinishedKey::Success, Repeat::Conflict) | (UnfinishedKey::InProgress, _) => false,
            },
        };
        Self {
            retention: retention.limit(),
            locking,
            refuses_changed_arguments: match mismatch {
                Mismatch::Refuse => true,
                Mismatch::Answer => false,
            },
            is_hurt_by_crash,
            processing: *processing,
            lookups_work: match path {
                ReadPath::Works => true,
                ReadPath::Fails | ReadPath::None => false,
            },
            read_lag: *lag,
        }
    }
}
