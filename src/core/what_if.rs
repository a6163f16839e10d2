//! The questions that an audience asks about a run, and the change that answers each.
//!
//! For example, "What if the agent restarts?" adds a restart to the run's circumstances, and the caller simulates that.
//! If the agent restarts in this run anyway, the question has a [`NoRunReason`] instead.

mod already_true;

use strum::VariantArray;

use crate::model::circumstance::{Circumstance, CircumstanceKind, Rewording};
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::spec::HasSpec as _;
use crate::model::{AgentId, Fault, Scenario, SimDuration, Task, Time};
use crate::trace::{Message, Payload, Trace};
pub use already_true::has_restart;
use already_true::{is_implied_by_scenario, repeats_selection};

/// The questions, in the order of their list. Speakers learn that order, so it must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub enum WhatIfQuestion {
    Restart,
    IgnoredKeys,
    SlowService,
    Rewording,
    KeyExpiry,
    SecondOperation,
    SecondWorker,
    ErrorAfterEffect,
    LongerTimeout,
    NoRetry,
    NoResponses,
    LostRequest,
}

/// The change to a run that answers a question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RunChange {
    /// It is added to the run's circumstances.
    Circumstance(Circumstance),
    /// It replaces the run's fault.
    Fault(Fault),
}

/// Why a question has no run of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoRunReason {
    /// The run is like that already.
    AlreadyTrue,
    /// A key cannot expire in a service that stores none.
    NoStoredKeys,
    /// The strategy's key is `per-intent`, which does not say what the harness sends after a rewording. The harness
    /// could resend its first key, or compute another from the new words.
    KeyUnknownAfterRewording,
    /// The run would exceed a limit on its agents or events.
    TooLarge,
    /// The change contradicts a setting, as a lookup by key does if keys are ignored.
    Contradiction,
}

impl WhatIfQuestion {
    pub const ALL: &[Self] = Self::VARIANTS;

    /// The circumstance that it asks about. `None` if it asks about another fault.
    const fn circumstance_kind(self) -> Option<CircumstanceKind> {
        Some(match self {
            Self::Restart => CircumstanceKind::Restart,
            Self::IgnoredKeys => CircumstanceKind::IgnoredKeys,
            Self::SlowService => CircumstanceKind::SlowService,
            Self::Rewording => CircumstanceKind::Rewording,
            Self::KeyExpiry => CircumstanceKind::KeyExpiry,
            Self::SecondOperation => CircumstanceKind::SecondOperation,
            Self::SecondWorker => CircumstanceKind::SecondWorker,
            Self::ErrorAfterEffect => CircumstanceKind::ErrorAfterEffect,
            Self::LongerTimeout => CircumstanceKind::LongerTimeout,
            Self::NoRetry => CircumstanceKind::NoRetry,
            Self::NoResponses => CircumstanceKind::NoResponses,
            Self::LostRequest => return None,
        })
    }

    /// The words after "What if", in a long form and in one of at most 24 columns.
    pub fn clauses(self, task: &Task) -> [&'static str; 2] {
        match self.circumstance_kind() {
            Some(kind) => kind.long_and_short_clause(task),
            None => ["the request is lost instead", "the request is lost"],
        }
    }

    /// The change that answers this question about `run`.
    ///
    /// `selected` holds the circumstances that were chosen so far, as by earlier questions. The run's own spec may list
    /// fewer. For example, the spec omits a chosen crash if the strategy already includes that crash.
    ///
    /// `rewording` is how the model rewords its call in the lesson. Pass `None` if that does not suit the run's task,
    /// and a default rewording is used.
    pub fn change(
        self,
        run: &Trace,
        selected: &[Circumstance],
        rewording: Option<&Rewording>,
    ) -> Result<RunChange, NoRunReason> {
        let scenario = run.scenario();
        let Some(kind) = self.circumstance_kind() else { return change_to_lost_request(scenario) };
        if kind == CircumstanceKind::KeyExpiry && !scenario.contract.stores_keys() {
            return Err(NoRunReason::NoStoredKeys);
        }
        if repeats_selection(kind, selected, run) {
            return Err(NoRunReason::AlreadyTrue);
        }

        let circumstance = choose_options(kind, run, rewording);
        check_can_add(&circumstance, run)?;
        Ok(RunChange::Circumstance(circumstance))
    }
}

/// A circumstance of this kind, with options that suit the run.
fn choose_options(kind: CircumstanceKind, run: &Trace, rewording: Option<&Rewording>) -> Circumstance {
    if kind == CircumstanceKind::Rewording
        && let Some(rewording) = rewording
    {
        return Circumstance::Rewording(rewording.clone());
    }
    if kind == CircumstanceKind::KeyExpiry
        && let Some(time_until_retry) = time_to_retry(run)
    {
        // The key must expire before the retry arrives. So it lasts two thirds of the time until the retry, or of
        // the timeout if that is shorter. With a retry after 31 s and a 30 s timeout, it lasts 20 s.
        let key_lifetime = time_until_retry.min(run.scenario().strategy.timeout).scaled_and_rounded(2, 3);
        return Circumstance::KeyExpiry(key_lifetime);
    }
    kind.with_default_options(run.scenario())
}

fn change_to_lost_request(scenario: &Scenario) -> Result<RunChange, NoRunReason> {
    let (first_request, _response) = scenario.fault.of_call(1);
    if first_request == RequestDelivery::Once(MessageDelivery::Lost) {
        return Err(NoRunReason::AlreadyTrue);
    }
    Ok(RunChange::Fault(Fault::preset("lost-request").expect("a preset")))
}

/// Refuses a circumstance that adds nothing to the run, or that cannot be simulated truthfully.
fn check_can_add(circumstance: &Circumstance, run: &Trace) -> Result<(), NoRunReason> {
    let changed = run.spec().edited(|parts| {
        // The change may falsify the outcome that the run's file expects.
        parts.base_scenario.expect = None;
        parts.add_circumstance(circumstance.clone());
    });

    if let Circumstance::Rewording(_) = circumstance {
        let knows_key_after_rewording =
            run.agents().all(|agent| changed.key_source_of(agent).is_known_after_rewording(run.strategy_of(agent)));
        if !knows_key_after_rewording {
            return Err(NoRunReason::KeyUnknownAfterRewording);
        }
    }
    // Even if nobody has selected the circumstance, the scenario itself may have the same effect.
    if is_implied_by_scenario(circumstance, run, &changed) {
        return Err(NoRunReason::AlreadyTrue);
    }
    // A circumstance is unsimulated only if it would exceed the limit on agents.
    if !changed.unsimulated_circumstances().is_empty() {
        return Err(NoRunReason::TooLarge);
    }
    changed.check().map_err(|_| NoRunReason::Contradiction)
}

/// How long the service must keep a key to recognise the first agent's retry. `None` unless two of its calls arrive.
fn time_to_retry(run: &Trace) -> Option<SimDuration> {
    let first_agent = AgentId::default();
    let is_first_agents_call = |message: &&Message| {
        message.agent == first_agent && matches!(message.payload, Payload::Request { copy_of: None, .. })
    };
    let mut arrivals: Vec<Time> = run.messages().filter(is_first_agents_call).filter_map(Message::arrives_at).collect();
    arrivals.sort_unstable();
    let [first, second] = arrivals.first_chunk()?;
    Some(second.since(*first))
}
