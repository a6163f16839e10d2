//! The questions that an audience asks about a run, and the change that answers each.
//!
//! For example, "What if the agent restarts?" adds a restart to the run's circumstances, and the caller simulates that.
//! If the agent restarts in this run anyway, the question has a [`NoRunReason`] instead.
//!
//! A run can be as a question supposes in two ways. Take "What if the service ignores keys?". An earlier question may
//! have *selected* that circumstance. Or the scenario may *imply* it, because its own contract ignores keys.

use strum::VariantArray;

use crate::model::circumstance::{Circumstance, CircumstanceKind, Rewording};
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::spec::RunSpec;
use crate::model::{AgentId, Fault, Scenario, SimDuration, Task, Time};
use crate::trace::{Event, EventKind, Message, Payload, Trace, steps};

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
    /// The model would reword a retry already, but the run has none.
    NoRetryToReword,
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
    let changed = run.spec().edited(|scenario| {
        // The change may falsify the outcome that the run's file expects.
        scenario.expect = None;
        scenario.add_circumstance(circumstance.clone());
    });

    if let Circumstance::Rewording(_) = circumstance {
        let knows_key_after_rewording =
            run.agents().all(|agent| changed.strategy_of(agent).is_key_known_after_rewording());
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

/// Whether selecting this kind of circumstance would only repeat an earlier selection.
fn repeats_selection(kind: CircumstanceKind, selected: &[Circumstance], run: &Trace) -> bool {
    // A speaker may lengthen the timeout repeatedly.
    if kind == CircumstanceKind::LongerTimeout {
        return false;
    }
    selected.iter().any(|other| other.kind() == kind && has_happened(other, run))
}

/// Whether a selected circumstance has really happened. For example, a run can end before its restart is due, or have
/// too many agents to add a second worker. The question about such a circumstance may be asked again.
fn has_happened(selected: &Circumstance, run: &Trace) -> bool {
    match selected {
        Circumstance::Restart { .. } => has_restart(run),
        _ => !run.spec().unsimulated_circumstances().contains(&selected),
    }
}

/// Whether an agent crashes in this run. An agent that starts over because a step after its tool call has failed
/// (`turn-repeats`) is also logged as `HarnessCrashed`, but does not count.
pub fn has_restart(run: &Trace) -> bool {
    let is_crash = |event: &Event| {
        matches!(event.what, EventKind::HarnessCrashed { .. }) && !steps::repeats_turn(run, event.agent, event.at)
    };
    run.events().iter().any(is_crash)
}

/// Whether the run's own settings or faults have the effect of a circumstance.
///
/// `changed` is the run's spec with that circumstance, and without the outcome that its file expects.
fn is_implied_by_scenario(circumstance: &Circumstance, run: &Trace, changed: &RunSpec) -> bool {
    let spec = run.spec();
    let unchanged_without_expectation = spec.edited(|scenario| scenario.expect = None);
    let has_same_settings = changed.settings().to_bare() == unchanged_without_expectation.settings().to_bare();
    let mut other_tasks = run.agents().skip(1).map(|agent| run.task_of(agent));
    let task = &run.scenario().task;

    match circumstance {
        // A file can also state a rewording as its strategy's `drift`, which changes the arguments of a retry.
        Circumstance::Rewording(_) => spec.base_scenario().rewording_of_strategy().is_some(),
        // The circumstance has two parts: a setting (the service stores errors) and a 500 after the first effect.
        Circumstance::ErrorAfterEffect => has_same_settings && has_error_after_first_effect(run),
        Circumstance::NoResponses => loses_every_response(run),
        // No question asks about these three.
        Circumstance::TurnRepeats(_) | Circumstance::Rejected | Circumstance::PersonDecides(_) => {
            spec.circumstances().contains(circumstance)
        }
        Circumstance::SecondWorker(_) => other_tasks.any(|other| other.id == task.id),
        Circumstance::SecondOperation(_) => other_tasks.any(|other| other.is_second_operation_of(task)),
        // The strategy can plan a crash of its own. The run has this restart already only if the planned crash overlaps
        // the new crash in time. If the agent crashes at 60 s, a short restart at 3 s is still a change.
        Circumstance::Restart { crash, .. } => {
            has_restart(run) && run.scenario().strategy.crash.as_ref().is_some_and(|planned| planned.overlaps(crash))
        }
        Circumstance::LongerTimeout(_)
        | Circumstance::NoRetry
        | Circumstance::IgnoredKeys
        | Circumstance::KeyExpiry(_)
        | Circumstance::SlowService(_) => has_same_settings,
    }
}

/// Whether the service answers the first request that takes effect with an error.
pub fn has_error_after_first_effect(run: &Trace) -> bool {
    let first_committed = run.ledger().iter().find_map(|effect| effect.request);
    run.events()
        .iter()
        .any(|event| matches!(event.what, EventKind::Failed { request, .. } if Some(request) == first_committed))
}

/// Whether the run has several responses, and loses them all. A single lost response is just the fault `lost-ack`.
fn loses_every_response(run: &Trace) -> bool {
    let responses = || run.messages().filter(|message| message.answers().is_some());
    responses().count() > 1 && responses().all(|response| response.arrives_at().is_none())
}
