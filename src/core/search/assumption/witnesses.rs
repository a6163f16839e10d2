//! Lists the runs that test each assumption of a policy.
//!
//! An *assumption* is a condition for safety, such as "a request without a clear response had no effect". A *witness*
//! is a run in which that condition does not hold. `Witness::of(agent).on_call(1, LostResponse)` is one: the agent
//! runs without the file's other agents, crashes or circumstances (`agent.alone`), and the response to call 1 is lost.
//! Calls are numbered from 1 in sending order, and each resend by an SDK is a call of its own. With an SDK
//! that resends twice, `requests_per_attempt()` is 3: attempt 1 makes calls 1 to 3, and attempt 2 makes calls 4 to 6.
//! An SDK does not resend after every fault, so attempt 2 may also begin with call 2. Many lists try both counts.
//!
//! A witness can fail to expose a weakness, for example if the timeout is shorter than a round trip. So most
//! assumptions have several, with the simplest first.
//!
//! A witness is *ordinary* by default: if it breaks the policy, the safety check fails. An `unusual` witness only shows
//! why the verdict says "Safe, if …". `reported_as` chooses the part of the check under which a report lists the run.

use super::AssumptionKind;
use super::profile::{Locking, Profile};
use super::witness::Injection::{
    self, CopyAfter, ErrorAfterEffect, ErrorBeforeEffect, LateRequest, LostRequest, LostResponse, RateLimit,
    RefusedConnection, ResetResponse, ServiceCrash, Unavailable,
};
use super::witness::{Witness, capped};
use crate::model::circumstance::Circumstance;
use crate::model::spec::{KeySource, RunSpec};
use crate::model::strategy::{Crash, Survival};
use crate::model::{AgentId, SimDuration};
use crate::search::extra::Trigger;
use crate::search::extra::ordinary::{slow_processing, usual_delay};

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
        AssumptionKind::NoHiddenEffect => hidden_effects(agent),
        AssumptionKind::StartedOnce => second_starts(agent),
        AssumptionKind::NoCopies => vec![Witness::of(agent).on_call(1, CopyAfter(SECOND))],
        AssumptionKind::SameArguments => changed_retries(agent),
        AssumptionKind::ChangeIntended => changed_first_effects(agent),
        AssumptionKind::UniqueArguments => second_operations(agent),
        AssumptionKind::CompletedIsTrue => runs_without_effect(agent),
        AssumptionKind::FailedIsTrue => runs_without_confirmation(agent),
        AssumptionKind::ResendsConnect => refused_resends(agent),
        AssumptionKind::FailedIsFinal => workers_after_failure(agent),
        AssumptionKind::OneKeySource => rival_workers(agent),
        AssumptionKind::PersonWaits => requests_after_person_decides(agent),
        AssumptionKind::RequestTime | AssumptionKind::KeyRetention => expired_keys(agent),
        AssumptionKind::NoOverlap => vec![slow_service(agent, TWO_SECONDS).on_call(1, CopyAfter(MILLISECOND))],
        AssumptionKind::LockHolds => expired_locks(agent),
        AssumptionKind::NoServiceCrash => service_crashes(agent),
    }
}

/// The runs in which a request takes effect, but the client does not learn that in time.
fn hidden_effects(agent: &Profile) -> Vec<Witness> {
    let run = || Witness::of(agent);
    let mut all = Vec::from(HIDDEN_EFFECT.map(|hidden| run().on_call(1, hidden)));
    all.push(run().on_call(1, LateRequest(usual_delay(agent.alone.settings()))));
    all.push(slow_service(agent, long_processing(agent)));
    all.extend(HIDDEN_EFFECT.map(|hidden| run().on_calls_from(1, hidden).with_lost_lookups()));

    // The first request may be the only one that has a key, so also let the second request be the one to take effect.
    for first in NO_EFFECT {
        all.extend(
            HIDDEN_EFFECT
                .into_iter()
                .chain([CopyAfter(SECOND)])
                .map(|second| run().on_call(1, first).on_call(2, second)),
        );
    }
    all
}

/// The runs in which a restart or a second worker starts the operation again.
fn second_starts(agent: &Profile) -> Vec<Witness> {
    let worker = Witness::of(agent).with(Circumstance::SecondWorker(MILLISECOND)).unusual();
    vec![with_restart(Witness::of(agent), agent), worker.clone(), worker.on_call(1, LateRequest(agent.client.timeout))]
}

/// The runs in which the first arguments take effect unnoticed, and a retry then sends other arguments.
fn changed_retries(agent: &Profile) -> Vec<Witness> {
    let mut all = Vec::new();
    // A `drift` is a change that the strategy itself makes in a later attempt, such as a new timestamp.
    if agent.client.drift.is_some() {
        for calls in calls_before_change(agent) {
            all.extend(HIDDEN_EFFECT.map(|hidden| Witness::of(agent).on_calls(1..=calls, hidden)));
        }
    }

    let is_hashed = agent.key_source().is_hashed();
    // The trigger names the run in a report: "a reworded retry", or just "a test of an assumption".
    let trigger = if is_hashed && agent.rewording.is_none() { Trigger::Rewording } else { Trigger::Witness };
    // A rewording fails the check only if the file states one, or says that other arguments get another key.
    let is_ordinary = agent.key_follows_arguments() || agent.rewording.is_some();
    all.extend(reworded_retries(agent, &agent.alone).map(|run| run.reported_as(trigger).ordinary_if(is_ordinary)));

    // A file does not say whether its `per-intent` key is computed from the arguments. Show what happens if it is.
    if *agent.key_source() == KeySource::PerIntent {
        let hashing = agent.alone.with(|parts| parts.set_key(KeySource::Hashed));
        all.extend(reworded_retries(agent, &hashing).map(Witness::unusual));
    }
    all
}

/// The runs in which the model repeats its call in other words, after a fault or a restart.
fn reworded_retries(agent: &Profile, spec: &RunSpec) -> impl Iterator<Item = Witness> {
    let run = Witness::of_spec(spec.clone()).with(Circumstance::Rewording(agent.rewording_or_default()));
    let first_attempt = 1..=agent.client.requests_per_attempt();
    let late = LateRequest(usual_delay(spec.settings()));

    let mut all = Vec::from(
        [LostResponse, late, ErrorAfterEffect, ResetResponse]
            .map(|fault| run.clone().on_calls(first_attempt.clone(), fault)),
    );
    all.push(with_restart(run.clone(), agent));
    all.extend(HIDDEN_EFFECT.map(|hidden| run.clone().on_calls_from(1, hidden).with_lost_lookups()));
    all.into_iter()
}

/// The runs in which only a changed retry takes effect.
fn changed_first_effects(agent: &Profile) -> Vec<Witness> {
    let mut run = Witness::of(agent);
    if let Some(rewording) = &agent.rewording {
        run = run.with(Circumstance::Rewording(rewording.clone()));
    }

    let mut all = Vec::new();
    for calls in calls_before_change(agent) {
        all.extend(NO_EFFECT.map(|fault| run.clone().on_calls(1..=calls, fault)));
    }
    all.push(with_restart(run, agent).on_call(1, LostRequest));
    all
}

/// How many calls may be sent before the arguments change: the count without any resend by an SDK, and with all of
/// them. If attempt 3 changes the arguments and the SDK resends once, the counts are 2 and 4.
fn calls_before_change(agent: &Profile) -> Vec<u32> {
    let per_attempt = agent.client.requests_per_attempt();
    let mut counts = Vec::new();
    // A rewording changes the arguments after one attempt.
    if agent.rewording.is_some() {
        counts.extend([1, per_attempt]);
    }
    if let Some(drift) = &agent.client.drift {
        let unchanged_attempts = drift.from_attempt.get() - 1;
        counts.extend([unchanged_attempts, unchanged_attempts * per_attempt]);
    }
    counts.dedup();
    counts
}

/// The runs with a second operation that has the same arguments, and may be mistaken for the first.
fn second_operations(agent: &Profile) -> Vec<Witness> {
    let second_starts_at = |at| Witness::of(agent).with(Circumstance::SecondOperation(capped(at)));
    let round_trip = round_trip(agent);

    // Nothing fails. The second operation starts four timeouts after the first, right after it, or at the same time.
    // The earlier starts find a key that the service keeps only briefly.
    let long_after = agent.client.timeout.scaled(4, 1) + agent.service.processing;
    let starts = [long_after, round_trip, SimDuration::ZERO];
    let trigger = if agent.key_source().is_hashed() { Trigger::SecondOperation } else { Trigger::Witness };
    let mut all = Vec::from(starts.map(|at| second_starts_at(at).reported_as(trigger)));

    // The first operation fails, and its lookup finds the effect of the second, which is call 2. Calls 3 to `last_call`
    // are the SDK's resends of call 1, which have to fail too.
    let last_call = 1 + agent.client.requests_per_attempt();
    let first_fails = |fault| second_starts_at(MILLISECOND).on_call(1, fault).on_calls(3..=last_call, fault);
    all.extend(NO_EFFECT.map(first_fails));

    // Lookups may lag behind the ledger, so a 429 makes the first operation wait until the effect is visible. Such a
    // wait is ordinary only within the `horizon`, which is how long a run awaits late messages.
    let visible_at = round_trip + agent.service.lag + SECOND;
    let is_soon = visible_at <= agent.alone.settings().horizon;
    all.push(first_fails(RateLimit(visible_at)).ordinary_if(is_soon));

    // The second operation fails, and its lookup finds the effect of the first. Here call 1 is the whole first
    // operation, and calls 2 to `last_call` are the first attempt of the second.
    let second_fails = |fault| second_starts_at(visible_at).on_calls(2..=last_call, fault);
    all.extend(NO_EFFECT.map(|fault| second_fails(fault).ordinary_if(is_soon)));
    all
}

/// The runs in which nothing takes effect, so that a report of "completed" would be false.
fn runs_without_effect(agent: &Profile) -> Vec<Witness> {
    let mut all = Vec::from(NO_EFFECT.map(|fault| Witness::of(agent).on_calls_from(1, fault).with_lost_lookups()));
    all.push(Witness::of(agent).with(Circumstance::Rejected));

    // A retry or a copy arrives while call 1 is being processed, and gets a 409. A client may take that for "already
    // done", but call 1 then fails.
    all.push(slow_service(agent, long_processing(agent)).on_calls_from(1, ErrorBeforeEffect));
    all.push(
        slow_service(agent, brief_processing(agent))
            .on_call(1, ErrorBeforeEffect)
            .on_call(1, CopyAfter(MILLISECOND))
            .on_calls_from(2, LostRequest),
    );
    all
}

/// The runs in which an effect is not confirmed to the client, so that a report of "failed" would be false.
fn runs_without_confirmation(agent: &Profile) -> Vec<Witness> {
    let run = || Witness::of(agent).with_lost_lookups();
    let mut all = Vec::from(HIDDEN_EFFECT.map(|hidden| run().on_calls_from(1, hidden)));
    all.extend(HIDDEN_EFFECT.map(|hidden| run().on_call(1, hidden).on_calls_from(2, Unavailable)));
    all.push(slow_service(agent, long_processing(agent)));
    all.push(slow_service(agent, brief_processing(agent)).on_call(1, CopyAfter(MILLISECOND)));
    all.push(with_restart(Witness::of(agent), agent).on_calls_from(2, Unavailable));
    all
}

/// The runs in which call 1 takes effect unnoticed, and the SDK's resend is refused. The SDK passes on only that
/// refusal, so the record of the pinned key wrongly says that the attempt had no effect.
fn refused_resends(agent: &Profile) -> Vec<Witness> {
    let mut unnoticed_effects = Vec::from(HIDDEN_EFFECT.map(|hidden| Witness::of(agent).on_call(1, hidden)));
    unnoticed_effects.push(slow_service(agent, brief_processing(agent)).on_call(1, CopyAfter(MILLISECOND)));
    let rewording = Circumstance::Rewording(agent.rewording_or_default());

    let mut all = Vec::new();
    for run in &unnoticed_effects {
        for &refusal in proofs_of_no_effect(agent) {
            // Every later call is refused, so the agent may falsely report "failed".
            all.push(run.clone().on_calls_from(2, refusal).with_lost_lookups());

            // One resend is refused, or all those of the first attempt. A changed call may then get a new key.
            for last_refused in range_ends(2, agent.client.requests_per_attempt()) {
                let refused = run.clone().on_calls(2..=last_refused, refusal);
                let reworded = refused.clone().with(rewording.clone());
                let reworded_with_worker = with_worker(reworded.clone(), agent.client.timeout + MILLISECOND);
                all.extend([refused, reworded, reworded_with_worker]);
            }

            // Every attempt ends in a refusal, so the record starts the key's lifetime again, and a late worker sends
            // an expired key. With 3 attempts, that takes calls 2 to 4, or more if the SDK resends refused calls.
            let Some(retention) = agent.service.retention else { continue };
            for last_refused in range_ends(agent.client.attempts + 1, calls_in_all_attempts(agent)) {
                let refused = run.clone().on_calls(2..=last_refused, refusal);
                all.push(with_worker(refused, retention + agent.client.timeout));
            }
        }
    }
    all
}

/// The runs in which the agent is refused until it reports "failed", and a later worker makes that report false.
fn workers_after_failure(agent: &Profile) -> Vec<Witness> {
    // The agent may give up after one attempt or after all, each with or without the SDK's resends.
    let counts = [1, agent.client.requests_per_attempt(), agent.client.attempts, calls_in_all_attempts(agent)];
    let mut all = Vec::new();
    for &refusal in proofs_of_no_effect(agent) {
        let refused = counts.map(|calls| Witness::of(agent).on_calls(1..=calls, refusal).with_lost_lookups());
        all.extend(refused.map(|run| with_worker(run, longest_run(agent))));
    }
    all
}

/// The refusals that a pinned key's record takes as proof of no effect. A harness *sends once* if it knows that the
/// service takes no keys, and then a 429 counts too.
fn proofs_of_no_effect(agent: &Profile) -> &'static [Injection] {
    if agent.sends_once() { &[RefusedConnection, RateLimit(SECOND)] } else { &[RefusedConnection] }
}

/// The runs with all of the file's agents, two of which make different keys for one operation.
fn rival_workers(agent: &Profile) -> Vec<Witness> {
    let file = Witness::of_spec(agent.file.clone());
    vec![file.clone(), file.on_call(1, LostResponse)]
}

/// The runs in which every request is late, so that a person may read the ledger before any has arrived.
fn requests_after_person_decides(agent: &Profile) -> Vec<Witness> {
    let Some(wait) = agent.person_waits else { return Vec::new() };
    let late_by =
        |delay| Witness::of(agent).with(Circumstance::PersonDecides(wait)).on_calls_from(1, LateRequest(delay));
    let just_after_decision = longest_run(agent) + wait + SECOND;
    vec![
        late_by(just_after_decision).unusual(),
        // The check cuts this delay to the longest that its search allows.
        late_by(SimDuration::MAX).reported_as(Trigger::LateRequests),
    ]
}

/// The runs in which a request arrives after the service has forgotten its key. The service keeps a key for its
/// *retention*, and the harness resends a pinned key for its *lifetime*.
fn expired_keys(agent: &Profile) -> Vec<Witness> {
    let Some(retention) = agent.service.retention else { return Vec::new() };
    let down_for = |downtime| with_restart_after(Witness::of(agent), agent, downtime);
    let crash_time = crash_time(agent);
    let lifetime_exceeds_retention = agent.pin().is_some_and(|pin| pin.key_lifetime > retention);
    let mut all = Vec::new();

    // The agent resends an expired key after a restart. Being down for exactly the retention reads best in a report.
    // Restarting just as the key expires also catches a lifetime that is only slightly longer than the retention.
    for downtime in [retention, saturating_sub(retention, crash_time)] {
        let restart = down_for(downtime).reported_as(Trigger::LateRestart(AgentId::default()));
        all.push(restart.ordinary_if(lifetime_exceeds_retention));
    }

    // A copy arrives after the key has expired, unless the search's limit on delays is shorter than that.
    all.push(Witness::of(agent).on_call(1, CopyAfter(retention + agent.service.processing)));

    // The agent restarts 2 s before the lifetime ends, and its resend is so slow that the key expires on the way. With
    // a lifetime of 23 h and a retention of 24 h, the resend takes just over the margin of 1 h. That is unusual,
    // unless the margin is so small that a request can outlast it without even timing out.
    if let Some(pin) = agent.pin()
        && !pin.sends_once()
        && !lifetime_exceeds_retention
    {
        let margin = saturating_sub(retention, pin.key_lifetime);
        let restart = down_for(saturating_sub(pin.key_lifetime, crash_time + TWO_SECONDS));
        let delay = margin + agent.latency() + TWO_SECONDS;
        all.push(restart.on_call(2, LateRequest(delay)).ordinary_if(margin < agent.client.timeout));
    }
    all
}

/// The run in which a copy arrives as the lock on its key expires, while the original is still being processed.
fn expired_locks(agent: &Profile) -> Vec<Witness> {
    let Locking::For(lock) = agent.service.locking else { return Vec::new() };
    vec![slow_service(agent, lock + SECOND).on_call(1, CopyAfter(lock)).ordinary_if(long_processing(agent) > lock)]
}

/// The runs in which the service crashes during call 1. A retry, a copy, a restart or a worker then repeats the call.
fn service_crashes(agent: &Profile) -> Vec<Witness> {
    let crash = || Witness::of(agent).on_call(1, ServiceCrash);
    vec![
        crash().reported_as(Trigger::ServiceCrash),
        crash().on_call(1, CopyAfter(agent.service.processing + SECOND)),
        with_restart(crash(), agent),
        with_worker(crash(), round_trip(agent) + MILLISECOND),
    ]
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

/// Adds a second worker on the same operation. Not every system has one, so this witness never fails the check.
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

fn calls_in_all_attempts(agent: &Profile) -> u32 {
    agent.client.attempts * agent.client.requests_per_attempt()
}

/// The two ends of a range, or only `first` if `last` is not above it.
fn range_ends(first: u32, last: u32) -> impl Iterator<Item = u32> {
    std::iter::once(first).chain((last > first).then_some(last))
}

const fn saturating_sub(time: SimDuration, less: SimDuration) -> SimDuration {
    SimDuration::ms(time.as_ms().saturating_sub(less.as_ms()))
}
