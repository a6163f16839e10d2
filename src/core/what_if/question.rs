//! The questions that an audience asks about a run, and the change that answers each.
//!
//! Every time is derived from the run's own settings. The comments give the values for a timeout of 30 s and a latency
//! of 2 s.

use strum::VariantArray;

use super::{Circumstance, MessageLimits, Rewording, apply, is_hashed};
use crate::model::strategy::{Crash, Survival};
use crate::model::{AgentId, Fault, Scenario, SimDuration, Task, Time};
use crate::trace::{Message, Payload, Trace};

/// The questions, in the order of their list. Speakers learn that order, so it must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub enum Question {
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

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// It is added to the run's fault.
    Circumstance(Circumstance),
    /// It replaces the run's fault.
    Fault(Fault),
}

/// Why a question has no run of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The run is like that already.
    AlreadySo,
    /// A key cannot expire in a service that stores none.
    NoStoredKeys,
    /// The simulated intent key includes the operation ID, so two operations never get the same hash.
    HashIncludesId,
    /// The run would exceed a limit on its agents, faults or events.
    TooLarge,
    /// The change contradicts a setting, as a lookup by key does if keys are ignored.
    Contradiction,
}

impl Question {
    pub const ALL: &[Self] = Self::VARIANTS;

    /// The words after "What if".
    pub fn clause(self, task: &Task) -> String {
        let [long, _] = self.clauses(task);
        long.to_owned()
    }

    /// The words after "What if", in a long form and in one of at most 24 columns.
    pub fn clauses(self, task: &Task) -> [&'static str; 2] {
        let is_payment = &*task.effect().noun == "charge";
        match self {
            Self::Restart => ["the agent restarts"; 2],
            Self::IgnoredKeys => ["the service ignores keys"; 2],
            Self::SlowService => ["the service is still working", "the service is slow"],
            Self::Rewording => ["the model rewords its retry", "the model rewords"],
            Self::KeyExpiry => ["the key expires before the retry", "the key expires first"],
            Self::SecondOperation if is_payment => ["the customer buys it again", "the customer buys again"],
            Self::SecondOperation => ["the user wants the same again", "the user wants another"],
            Self::SecondWorker => ["two workers take the task", "two workers take it"],
            Self::ErrorAfterEffect if is_payment => {
                ["the service charges, then returns 500", "a 500 follows the charge"]
            }
            Self::ErrorAfterEffect => ["the service acts, then returns 500", "a 500 follows the effect"],
            Self::LongerTimeout => ["we wait longer"; 2],
            Self::NoRetry => ["we never retry"; 2],
            Self::NoResponses => ["no response ever comes"; 2],
            Self::LostRequest => ["the request is lost instead", "the request is lost"],
        }
    }

    /// The change that answers this question about `run`, which is in the circumstances `in_force`.
    ///
    /// `rewording` has the words of the lesson's model, if they suit the run's task.
    pub fn change(
        self,
        run: &Trace,
        in_force: &[Circumstance],
        rewording: Option<&Rewording>,
    ) -> Result<Change, Obstacle> {
        let scenario = run.scenario();
        let timeout = scenario.strategy.timeout;
        // Without a latency, there would be no time between a request and its response.
        let latency = Some(scenario.network.latency).filter(|latency| !latency.is_zero());
        let latency = latency.unwrap_or_else(|| scaled(timeout, 1, 15));

        let circumstance = match self {
            Self::Restart => {
                // At 3 s, the first request has arrived and its response has not. The agent is back after 5 s.
                let at = scaled(latency, 3, 2);
                let resume_after = scaled(latency, 5, 2);
                let crash = Crash { at, resume_after, key: Survival::Lost, progress: Survival::Lost };
                Circumstance::Restart { crash, hits_all: false }
            }
            Self::IgnoredKeys => Circumstance::IgnoredKeys,
            // 45 s
            Self::SlowService => Circumstance::SlowService(scaled(timeout, 3, 2)),
            Self::Rewording => {
                Circumstance::Rewording(rewording.cloned().unwrap_or_else(|| Rewording::of(&scenario.task)))
            }
            // 20 s
            Self::KeyExpiry => {
                Circumstance::KeyExpiry(scaled(time_to_retry(run).unwrap_or(timeout).min(timeout), 2, 3))
            }
            // 2 min
            Self::SecondOperation => Circumstance::SecondOperation(scaled(timeout, 4, 1)),
            // 1 s
            Self::SecondWorker => Circumstance::SecondWorker(scaled(latency, 1, 2)),
            Self::ErrorAfterEffect => Circumstance::ErrorAfterEffect,
            // 2 min
            Self::LongerTimeout => Circumstance::LongerTimeout(scaled(timeout, 4, 1)),
            Self::NoRetry => Circumstance::NoRetry,
            Self::NoResponses => Circumstance::NoResponses,
            Self::LostRequest => return lost_request(scenario),
        };
        check(&circumstance, scenario, in_force)?;
        Ok(Change::Circumstance(circumstance))
    }
}

fn lost_request(scenario: &Scenario) -> Result<Change, Obstacle> {
    let fault = Fault::preset("lost-request").expect("a preset");
    let (lost, _) = fault.of_call(1);
    let (own, _) = scenario.fault.of_call(1);
    if own == lost { Err(Obstacle::AlreadySo) } else { Ok(Change::Fault(fault)) }
}

/// Refuses a circumstance that adds nothing to the scenario, or that cannot be simulated truthfully.
fn check(circumstance: &Circumstance, scenario: &Scenario, in_force: &[Circumstance]) -> Result<(), Obstacle> {
    let is_same_kind = |other| std::mem::discriminant(other) == std::mem::discriminant(circumstance);
    // A speaker may lengthen the timeout again, until it exceeds a delay.
    if in_force.iter().any(is_same_kind) && !matches!(circumstance, Circumstance::LongerTimeout(_)) {
        return Err(Obstacle::AlreadySo);
    }

    let MessageLimits { calls, lookups } = MessageLimits::of(scenario);
    let is_full = scenario.others.len() + 1 == Scenario::AGENTS_MAX;
    let changes_arguments = scenario.strategy.drift.as_ref().is_some_and(|drift| !drift.args.is_empty());
    match circumstance {
        Circumstance::Rewording(_) if changes_arguments => return Err(Obstacle::AlreadySo),
        Circumstance::KeyExpiry(_) if !scenario.contract.stores_keys() => return Err(Obstacle::NoStoredKeys),
        Circumstance::SecondOperation(_) if is_hashed(&scenario.strategy) => return Err(Obstacle::HashIncludesId),
        Circumstance::SecondOperation(_) | Circumstance::SecondWorker(_) if is_full => return Err(Obstacle::TooLarge),
        Circumstance::NoResponses if calls + lookups > Fault::LONGEST_PLAN => return Err(Obstacle::TooLarge),
        _ => {}
    }

    let changed = apply(scenario, std::slice::from_ref(circumstance));
    // A rewording leaves the scenario of a pinned key as it is, but the stage shows it.
    if changed == *scenario && !matches!(circumstance, Circumstance::Rewording(_)) {
        return Err(Obstacle::AlreadySo);
    }
    changed.check().map_err(|_| Obstacle::Contradiction)
}

/// The time between the first two of the first agent's requests that reach the service.
fn time_to_retry(run: &Trace) -> Option<SimDuration> {
    let is_own_request = |message: &&Message| {
        message.agent == AgentId::default() && matches!(message.payload, Payload::Request { copy_of: None, .. })
    };
    let mut arrivals: Vec<Time> = run.messages().filter(is_own_request).filter_map(Message::arrives_at).collect();
    arrivals.sort_unstable();
    let [first, second] = arrivals.first_chunk()?;
    Some(second.since(*first))
}

/// A fraction or multiple of a duration, in whole seconds if it is long enough, and within a scenario's limits.
fn scaled(duration: SimDuration, numerator: u64, denominator: u64) -> SimDuration {
    let ms = duration.as_ms() * numerator / denominator;
    let ms = if ms >= 3_000 { ms - ms % 1_000 } else { ms };
    SimDuration::ms(ms.max(1)).min(SimDuration::MAX)
}
