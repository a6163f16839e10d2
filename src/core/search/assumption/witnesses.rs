//! Lists the runs that test each assumption of a policy.
//!
//! Each run is a [`Witness`], in which the agent of one [profile](super::profile) runs alone. Calls count from 1. A
//! far-fetched run is only an [illustration](super::witness), and does not affect the verdict.
//!
//! A witness can fail to expose a weakness, for example if the timeout is shorter than a round trip. So most
//! assumptions have several, with the simplest first. The modules build them from the pieces at the end of this file.

mod arguments;
mod key_expiry;
mod refusals;
mod repeats;
mod reports;
mod second_operation;
mod service;

use super::AssumptionKind;
use super::profile::AgentProfile;
use super::witness::InjectedFault::{
    self, CopyAfter, ErrorAfterEffect, ErrorBeforeEffect, LostRequest, LostResponse, RateLimit, RefusedConnection,
    ResetResponse, Unavailable,
};
use super::witness::{Witness, capped_to_max_duration};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::model::strategy::{Crash, KeySource, Survival};
use crate::search::extra::ordinary::slow_processing_time;

const ONE_MS: SimDuration = SimDuration::ms(1);
const ONE_SECOND: SimDuration = SimDuration::secs(1);
const TWO_SECONDS: SimDuration = SimDuration::secs(2);

/// The faults after which a call has had no effect.
const FAULTS_THAT_PREVENT_AN_EFFECT: [InjectedFault; 5] =
    [LostRequest, RefusedConnection, ErrorBeforeEffect, Unavailable, RateLimit(ONE_SECOND)];
/// The faults after which a call has had an effect that the client cannot know of.
const FAULTS_THAT_HIDE_AN_EFFECT: [InjectedFault; 3] = [LostResponse, ResetResponse, ErrorAfterEffect];

/// The witnesses that test one assumption of this agent.
pub(super) fn for_assumption(kind: AssumptionKind, profile: &AgentProfile) -> Vec<Witness> {
    match kind {
        // This assumption is listed only if it is already false, as when a required key is missing. A run without any
        // fault is then enough to show the problem.
        AssumptionKind::RequestsAccepted => vec![Witness::of_profile(profile)],
        AssumptionKind::NoHiddenEffect => repeats::hidden_effects(profile),
        AssumptionKind::StartedOnce => repeats::second_starts(profile),
        AssumptionKind::NoCopies => vec![Witness::of_profile(profile).with_fault_on_call(1, CopyAfter(ONE_SECOND))],
        AssumptionKind::SameArguments => arguments::changed_retries(profile),
        AssumptionKind::ChangeIntended => arguments::only_changed_retry_takes_effect(profile),
        AssumptionKind::UniqueArguments => second_operation::with_same_arguments(profile),
        AssumptionKind::CompletedIsTrue => reports::runs_without_effect(profile),
        AssumptionKind::FailedIsTrue => reports::runs_without_confirmation(profile),
        AssumptionKind::ResendsConnect => refusals::refused_resends(profile),
        AssumptionKind::FailedIsFinal => reports::second_workers_after_failure(profile),
        AssumptionKind::OneKeySource => repeats::workers_with_different_keys(profile),
        AssumptionKind::PersonWaits => repeats::requests_after_person_decides(profile),
        AssumptionKind::RequestTime | AssumptionKind::KeyRetention => key_expiry::expired_keys(profile),
        AssumptionKind::NoOverlap => vec![slow_service(profile, TWO_SECONDS).with_fault_on_call(1, CopyAfter(ONE_MS))],
        AssumptionKind::LockHolds => service::expired_locks(profile),
        AssumptionKind::NoServiceCrash => service::service_crashes(profile),
    }
}

/// Crashes the agent while it waits for its first response. `profile.crash` says how long it is down, and what
/// survives.
fn with_restart(run: Witness, profile: &AgentProfile) -> Witness {
    with_restart_after_downtime(run, profile, profile.crash.resume_after)
}

fn with_restart_after_downtime(run: Witness, profile: &AgentProfile, downtime: SimDuration) -> Witness {
    // A crash can lose only a `PerRun` key, which is random and held in memory. A pinned key is in a database, and a
    // hashed key is computed again, so those survive whatever the profile says.
    let key_survival = if *profile.key_source() == KeySource::PerRun { profile.crash.key } else { Survival::Kept };
    let run = run.with_crash(Crash {
        at: time_until_agent_crash(profile),
        resume_after: downtime,
        key: key_survival,
        ..profile.crash.clone()
    });
    // Without latency, the response could arrive before the crash. Losing the response keeps the agent waiting.
    if profile.latency().is_zero() { run.with_fault_on_call(1, LostResponse) } else { run }
}

/// The agent crashes when its first request arrives, or just before its attempt times out, whichever is first.
fn time_until_agent_crash(profile: &AgentProfile) -> SimDuration {
    profile.latency().min(saturating_sub(profile.client.timeout, ONE_MS)).max(ONE_MS)
}

/// Adds a second worker on the same operation. Not every system has a second worker, so the run only illustrates a
/// risk to the user. It cannot make the verdict "Not safe".
fn with_second_worker_at(run: Witness, starts_at: SimDuration) -> Witness {
    run.with_circumstance(Circumstance::SecondWorker(capped_to_max_duration(starts_at))).for_illustration_only()
}

/// The faults from which a harness with a pinned key concludes that its request has had no effect.
fn refusals_that_prove_no_effect(profile: &AgentProfile) -> &'static [InjectedFault] {
    if profile.treats_429_as_no_effect() { &[RefusedConnection, RateLimit(ONE_SECOND)] } else { &[RefusedConnection] }
}

fn slow_service(profile: &AgentProfile, processing: SimDuration) -> Witness {
    Witness::of_profile(profile).with_circumstance(Circumstance::SlowService(capped_to_max_duration(processing)))
}

/// The processing time of a slow service. It is longer than the client's timeout, unless the service's contract
/// rules that out.
fn longest_plausible_processing(profile: &AgentProfile) -> SimDuration {
    slow_processing_time(profile.spec_of_agent_alone.settings())
}

/// A processing time that lets a copy of the request arrive during the work, but ends before the client times out.
fn processing_within_timeout(profile: &AgentProfile) -> SimDuration {
    let half_timeout = profile.client.timeout.scaled_and_rounded(1, 2);
    half_timeout.min(longest_plausible_processing(profile))
}

fn round_trip(profile: &AgentProfile) -> SimDuration {
    profile.latency() + profile.service.processing + profile.latency()
}

/// An upper bound for the duration of a run, with its backoffs and lookups, but without a restart or a 429.
fn longest_run_duration(profile: &AgentProfile) -> SimDuration {
    SimDuration::ms(profile.client.longest_attempt.as_ms() * u64::from(profile.client.attempts))
}

const fn saturating_sub(time: SimDuration, less: SimDuration) -> SimDuration {
    SimDuration::ms(time.as_ms().saturating_sub(less.as_ms()))
}
