//! Lists the runs that test each assumption of a policy.
//!
//! An *assumption* is a condition for safety, such as "a request without a clear response had no effect". A *witness*
//! is a run in which that condition is false. `Witness::of(agent).on_call(1, LostResponse)` is one: the agent runs
//! alone, and the response to its first request is lost.
//!
//! A witness can fail to expose a weakness, for example if the timeout is shorter than a round trip. So most
//! assumptions have several, with the simplest first. The modules build them from the pieces at the end of this file.

mod arguments;
mod ready_record;
mod repeats;
mod reports;
mod second_operation;
mod service;

use super::AssumptionKind;
use super::profile::Profile;
use super::witness::Injection::{
    self, CopyAfter, ErrorAfterEffect, ErrorBeforeEffect, LostRequest, LostResponse, RateLimit, RefusedConnection,
    ResetResponse, Unavailable,
};
use super::witness::{Witness, capped};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::model::spec::KeySource;
use crate::model::strategy::{Crash, Survival};
use crate::search::extra::ordinary::slow_processing;

const MILLISECOND: SimDuration = SimDuration::ms(1);
const SECOND: SimDuration = SimDuration::secs(1);
const TWO_SECONDS: SimDuration = SimDuration::secs(2);

/// The faults after which a call has had no effect.
const NO_EFFECT: [Injection; 5] = [LostRequest, RefusedConnection, ErrorBeforeEffect, Unavailable, RateLimit(SECOND)];
/// The faults after which a call has had an effect that the client cannot know of.
const HIDDEN_EFFECT: [Injection; 3] = [LostResponse, ResetResponse, ErrorAfterEffect];

pub(super) fn of(kind: AssumptionKind, agent: &Profile) -> Vec<Witness> {
    match kind {
        AssumptionKind::RequestsAccepted => vec![Witness::of(agent)],
        AssumptionKind::NoHiddenEffect => repeats::hidden_effects(agent),
        AssumptionKind::StartedOnce => repeats::second_starts(agent),
        AssumptionKind::NoCopies => vec![Witness::of(agent).on_call(1, CopyAfter(SECOND))],
        AssumptionKind::SameArguments => arguments::changed_retries(agent),
        AssumptionKind::ChangeIntended => arguments::changed_first_effects(agent),
        AssumptionKind::UniqueArguments => second_operation::all(agent),
        AssumptionKind::CompletedIsTrue => reports::runs_without_effect(agent),
        AssumptionKind::FailedIsTrue => reports::runs_without_confirmation(agent),
        AssumptionKind::ResendsConnect => ready_record::refused_resends(agent),
        AssumptionKind::FailedIsFinal => ready_record::workers_after_failure(agent),
        AssumptionKind::OneKeySource => repeats::rival_workers(agent),
        AssumptionKind::PersonWaits => repeats::requests_after_person_decides(agent),
        AssumptionKind::RequestTime | AssumptionKind::KeyRetention => service::expired_keys(agent),
        AssumptionKind::NoOverlap => vec![slow_service(agent, TWO_SECONDS).on_call(1, CopyAfter(MILLISECOND))],
        AssumptionKind::LockHolds => service::expired_locks(agent),
        AssumptionKind::NoServiceCrash => service::service_crashes(agent),
    }
}

/// Crashes the agent while it waits for its first response. `agent.crash` says how long it is down, and what survives.
fn with_restart(run: Witness, agent: &Profile) -> Witness {
    with_restart_after(run, agent, agent.crash.resume_after)
}

fn with_restart_after(run: Witness, agent: &Profile, downtime: SimDuration) -> Witness {
    // Only a `per-run` key can be lost. A pinned key is in a database, and a derived key is computed again.
    let key = if *agent.key_source() == KeySource::PerRun { agent.crash.key } else { Survival::Kept };
    let run = run.with_crash(Crash { at: crash_time(agent), resume_after: downtime, key, ..agent.crash.clone() });
    // Without latency, the response could arrive before the crash, so it has to be lost.
    if agent.latency().is_zero() { run.on_call(1, LostResponse) } else { run }
}

/// When the first request arrives, or just before its attempt times out.
fn crash_time(agent: &Profile) -> SimDuration {
    agent.latency().min(saturating_sub(agent.client.timeout, MILLISECOND)).max(MILLISECOND)
}

/// Adds a second worker on the same operation. Not every system has one, so harm here does not make a policy unsafe.
fn with_worker(run: Witness, starts_at: SimDuration) -> Witness {
    run.with(Circumstance::SecondWorker(capped(starts_at))).unusual()
}

fn slow_service(agent: &Profile, processing: SimDuration) -> Witness {
    Witness::of(agent).with(Circumstance::SlowService(capped(processing)))
}

/// The processing time of an ordinary slow service, which outlasts an attempt unless the contract rules that out.
fn long_processing(agent: &Profile) -> SimDuration {
    slow_processing(agent.alone.settings())
}

/// A processing time during which a copy can arrive, but which ends within an attempt.
fn brief_processing(agent: &Profile) -> SimDuration {
    agent.client.timeout.scaled(1, 2).min(long_processing(agent))
}

fn round_trip(agent: &Profile) -> SimDuration {
    agent.latency() + agent.service.processing + agent.latency()
}

/// An upper bound for the duration of a run without a restart or a 429.
fn longest_run(agent: &Profile) -> SimDuration {
    SimDuration::ms(agent.client.longest_attempt.as_ms() * u64::from(agent.client.attempts))
}

const fn saturating_sub(time: SimDuration, less: SimDuration) -> SimDuration {
    SimDuration::ms(time.as_ms().saturating_sub(less.as_ms()))
}
