//! The *witnesses* of each assumption, from the simplest: runs in which that assumption does not hold.
//!
//! A witness can fail to expose a weakness, for example if the timeout is shorter than a round trip. So most
//! assumptions have several.
//!
//! `Witness::of(agent).on(1, LostResponse)` is the agent alone, with the response to call 1 lost. A witness is
//! *ordinary* by default: if it breaks the policy, the check fails. An `unusual` one only shows why the verdict says
//! "Safe, if …".

use super::AssumptionKind;
use super::profile::{Locking, Profile};
use super::witness::Injection::{
    self, Copy, ErrorAfter, ErrorBefore, LateRequest, LostRequest, LostResponse, RateLimit, RefusedConnection,
    ResetResponse, ServiceCrash, Unavailable,
};
use super::witness::{Witness, capped};
use crate::model::circumstance::Circumstance;
use crate::model::spec::{KeySource, RunSpec};
use crate::model::strategy::{Crash, Survival};
use crate::model::{AgentId, SimDuration};
use crate::search::extra::Trigger;
use crate::search::extra::ordinary::{slow_processing, usual_delay};

const MOMENT: SimDuration = SimDuration::ms(1);
const SECOND: SimDuration = SimDuration::secs(1);

/// The faults after which a call has had no effect.
const NO_EFFECT: [Injection; 5] = [LostRequest, RefusedConnection, ErrorBefore, Unavailable, RateLimit(SECOND)];
/// The faults after which a call has had an effect that the client cannot know of.
const HIDDEN_EFFECT: [Injection; 3] = [LostResponse, ResetResponse, ErrorAfter];

pub(super) fn of(kind: AssumptionKind, agent: &Profile) -> Vec<Witness> {
    match kind {
        AssumptionKind::RequestsAccepted => vec![Witness::of(agent)],
        AssumptionKind::NoHiddenEffect => hidden_effects(agent),
        AssumptionKind::StartedOnce => second_starts(agent),
        AssumptionKind::NoCopies => vec![Witness::of(agent).on(1, Copy(SECOND))],
        AssumptionKind::SameArguments => changed_retries(agent),
        AssumptionKind::ChangeIntended => changed_first_effects(agent),
        AssumptionKind::UniqueArguments => second_operations(agent),
        AssumptionKind::CompletedIsTrue => runs_without_effect(agent),
        AssumptionKind::FailedIsTrue => runs_without_confirmation(agent),
        AssumptionKind::ResendsConnect => refused_resends(agent),
        AssumptionKind::FailedIsFinal => workers_after_failure(agent),
        AssumptionKind::OneKeySource => rival_workers(agent),
        AssumptionKind::PersonWaits => late_requests(agent),
        AssumptionKind::RequestTime | AssumptionKind::KeyRetention => expired_keys(agent),
        AssumptionKind::NoOverlap => vec![slow(agent, SECOND + SECOND).on(1, Copy(MOMENT))],
        AssumptionKind::LockHolds => long_work(agent),
        AssumptionKind::NoServiceCrash => service_crashes(agent),
    }
}

fn hidden_effects(agent: &Profile) -> Vec<Witness> {
    let run = || Witness::of(agent);
    let mut all = Vec::from(HIDDEN_EFFECT.map(|hidden| run().on(1, hidden)));
    all.push(run().on(1, LateRequest(usual_delay(agent.alone.settings()))));
    all.push(slow(agent, usual_work(agent)));
    all.extend(HIDDEN_EFFECT.map(|hidden| run().on_all_from(1, hidden).without_lookups()));
    // The first request may be the only one that has a key.
    for first in NO_EFFECT {
        all.extend(HIDDEN_EFFECT.into_iter().chain([Copy(SECOND)]).map(|second| run().on(1, first).on(2, second)));
    }
    all
}

fn second_starts(agent: &Profile) -> Vec<Witness> {
    let worker = Witness::of(agent).with(Circumstance::SecondWorker(MOMENT)).unusual();
    vec![restarting(agent, &agent.crash), worker.clone(), worker.on(1, LateRequest(agent.client.timeout))]
}

fn changed_retries(agent: &Profile) -> Vec<Witness> {
    let mut all = Vec::new();
    if agent.client.drift.is_some() {
        for calls in calls_before_change(agent) {
            all.extend(HIDDEN_EFFECT.map(|hidden| Witness::of(agent).on_each(1..=calls, hidden)));
        }
    }

    let is_hashed = agent.source().is_hashed();
    // The trigger names the run in a report: "a reworded retry", or just "a test of an assumption".
    let trigger = if is_hashed && agent.rewording.is_none() { Trigger::Rewording } else { Trigger::Witness };
    let is_ordinary = agent.key_follows_arguments() || agent.rewording.is_some();
    all.extend(reworded(agent, &agent.alone).map(|run| run.reported_as(trigger).ordinary_if(is_ordinary)));

    // The file does not say whether this key is computed from the arguments.
    if *agent.source() == KeySource::PerIntent {
        let hashing = agent.alone.with(|parts| parts.set_key(KeySource::Hashed));
        all.extend(reworded(agent, &hashing).map(Witness::unusual));
    }
    all
}

/// The runs in which the model repeats its call in other words, after a fault or a restart.
fn reworded(agent: &Profile, client: &RunSpec) -> impl Iterator<Item = Witness> {
    let run = Witness::of_spec(client.clone()).with(Circumstance::Rewording(agent.any_rewording()));
    let first_attempt = 1..=agent.client.requests_per_attempt();
    let late = LateRequest(usual_delay(client.settings()));

    let mut all = Vec::from(
        [LostResponse, late, ErrorAfter, ResetResponse].map(|fault| run.clone().on_each(first_attempt.clone(), fault)),
    );
    all.push(with_restart(run.clone(), agent, &agent.crash));
    all.extend(HIDDEN_EFFECT.map(|hidden| run.clone().on_all_from(1, hidden).without_lookups()));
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
        all.extend(NO_EFFECT.map(|fault| run.clone().on_each(1..=calls, fault)));
    }
    all.push(with_restart(run, agent, &agent.crash).on(1, LostRequest));
    all
}

/// The number of calls with the first arguments, if an SDK resends none and if it resends all.
fn calls_before_change(agent: &Profile) -> Vec<u32> {
    let drifts_after = agent.client.drift.as_ref().map(|drift| drift.from_attempt.get() - 1);
    // A rewording changes the arguments after one attempt.
    let attempts = agent.rewording.as_ref().map(|_| 1).into_iter().chain(drifts_after);
    let mut counts: Vec<u32> =
        attempts.flat_map(|count| [count, count * agent.client.requests_per_attempt()]).collect();
    counts.dedup();
    counts
}

fn second_operations(agent: &Profile) -> Vec<Witness> {
    let starting = |at| Witness::of(agent).with(Circumstance::SecondOperation(capped(at)));
    let round_trip = round_trip(agent);

    // The earlier starts find a key that the service keeps only briefly.
    let starts = [agent.client.timeout.scaled(4, 1) + agent.service.processing, round_trip, SimDuration::ZERO];
    let trigger = if agent.source().is_hashed() { Trigger::SecondOperation } else { Trigger::Witness };
    let mut all = Vec::from(starts.map(|at| starting(at).reported_as(trigger)));

    // One operation has no effect, and then finds the other's. Call 2 is the second operation's first.
    // A lookup can see the first operation's effect from `visible_at` on.
    let visible_at = round_trip + agent.service.lag + SECOND;
    let is_soon = visible_at <= agent.alone.settings().horizon;
    let last_call = 1 + agent.client.requests_per_attempt();
    // Calls 3 to `last_call` are the SDK's resends of call 1, which have to fail too.
    let first_fails = |fault| starting(MOMENT).on(1, fault).on_each(3..=last_call, fault);
    all.extend(NO_EFFECT.map(first_fails));
    all.push(first_fails(RateLimit(visible_at)).ordinary_if(is_soon));
    all.extend(NO_EFFECT.map(|fault| starting(visible_at).on_each(2..=last_call, fault).ordinary_if(is_soon)));
    all
}

fn runs_without_effect(agent: &Profile) -> Vec<Witness> {
    let mut all = Vec::from(NO_EFFECT.map(|fault| Witness::of(agent).on_all_from(1, fault).without_lookups()));
    all.push(Witness::of(agent).with(Circumstance::Rejected));
    // A retry or a copy gets a 409 for a request that then fails.
    all.push(slow(agent, usual_work(agent)).on_all_from(1, ErrorBefore));
    all.push(slow(agent, brief_work(agent)).on(1, ErrorBefore).on(1, Copy(MOMENT)).on_all_from(2, LostRequest));
    all
}

fn runs_without_confirmation(agent: &Profile) -> Vec<Witness> {
    let run = || Witness::of(agent).without_lookups();
    let mut all = Vec::from(HIDDEN_EFFECT.map(|hidden| run().on_all_from(1, hidden)));
    all.extend(HIDDEN_EFFECT.map(|hidden| run().on(1, hidden).on_all_from(2, Unavailable)));
    all.push(slow(agent, usual_work(agent)));
    all.push(slow(agent, brief_work(agent)).on(1, Copy(MOMENT)));
    all.push(restarting(agent, &agent.crash).on_all_from(2, Unavailable));
    all
}

/// The runs in which the record sees only the refusal of a resend, although the first request has taken effect.
fn refused_resends(agent: &Profile) -> Vec<Witness> {
    let mut firsts = Vec::from(HIDDEN_EFFECT.map(|hidden| Witness::of(agent).on(1, hidden)));
    firsts.push(slow(agent, brief_work(agent)).on(1, Copy(MOMENT)));
    let rewording = Circumstance::Rewording(agent.any_rewording());

    let mut all = Vec::new();
    for first in &firsts {
        for refusal in refusals(agent) {
            all.push(first.clone().on_all_from(2, refusal).without_lookups());
            for last_call in first_and_last(2, agent.client.requests_per_attempt()) {
                let refused = first.clone().on_each(2..=last_call, refusal);
                // The record now holds that nothing has happened, so a reworded call may get a new key.
                all.extend([refused.clone(), refused.clone().with(rewording.clone())]);
                all.push(with_worker(refused.with(rewording.clone()), agent.client.timeout + MOMENT));
            }

            // Such a record also restarts the key's lifetime, so a late worker sends a key that has expired.
            let Some(retention) = agent.service.retention else { continue };
            for last_call in first_and_last(agent.client.attempts + 1, most_calls(agent)) {
                all.push(with_worker(first.clone().on_each(2..=last_call, refusal), retention + agent.client.timeout));
            }
        }
    }
    all
}

/// The runs in which the agent is refused until it reports "failed", and a later worker makes that report false.
fn workers_after_failure(agent: &Profile) -> Vec<Witness> {
    // The agent may give up after one attempt or after all, each with or without the SDK's resends.
    let counts = [1, agent.client.requests_per_attempt(), agent.client.attempts, most_calls(agent)];
    let mut all = Vec::new();
    for refusal in refusals(agent) {
        let refused = counts.map(|calls| Witness::of(agent).on_each(1..=calls, refusal).without_lookups());
        all.extend(refused.map(|run| with_worker(run, longest_run(agent))));
    }
    all
}

/// The responses that a record takes as proof of no effect.
fn refusals(agent: &Profile) -> impl Iterator<Item = Injection> {
    std::iter::once(RefusedConnection).chain(agent.sends_once().then_some(RateLimit(SECOND)))
}

/// The runs with all of the file's agents, two of which make different keys for one operation.
fn rival_workers(agent: &Profile) -> Vec<Witness> {
    let file = Witness::of_spec(agent.file.clone());
    vec![file.clone(), file.on(1, LostResponse)]
}

fn late_requests(agent: &Profile) -> Vec<Witness> {
    let Some(wait) = agent.person_waits else { return Vec::new() };
    let late = |delay| Witness::of(agent).with(Circumstance::PersonDecides(wait)).on_all_from(1, LateRequest(delay));
    // The first is just late enough to arrive after the person's decision. The check runs only the second, and cuts its
    // delay to the longest that the search allows.
    let beyond_wait = longest_run(agent) + wait + SECOND;
    vec![late(beyond_wait).unusual(), late(SimDuration::MAX).reported_as(Trigger::LateRequests)]
}

fn expired_keys(agent: &Profile) -> Vec<Witness> {
    let Some(retention) = agent.service.retention else { return Vec::new() };
    let restart_after = |down: SimDuration| restarting(agent, &Crash { resume_after: down, ..agent.crash.clone() });
    let crash_time = crash_time(agent);
    let lifetime = agent.pin().map(|pin| pin.key_lifetime);

    // The agent resends an expired key after a restart. Being down for exactly the retention reads best in a report.
    // Restarting just as the key expires also catches a lifetime that is only slightly longer than the retention.
    let is_too_long = lifetime.is_some_and(|lifetime| lifetime > retention);
    let late_restart = |down| restart_after(down).reported_as(Trigger::LateRestart(AgentId::default()));
    let mut all =
        Vec::from([retention, minus(retention, crash_time)].map(|down| late_restart(down).ordinary_if(is_too_long)));

    // A copy arrives after the key has expired, unless the search's limit on delays is shorter than that.
    all.push(Witness::of(agent).on(1, Copy(retention + agent.service.processing)));

    // The last resend that the record allows is slow.
    if let Some(lifetime) = lifetime.filter(|lifetime| !lifetime.is_zero() && !is_too_long) {
        let margin = minus(retention, lifetime);
        let restart = restart_after(minus(lifetime, crash_time + SECOND + SECOND));
        let delay = margin + agent.latency() + SECOND + SECOND;
        all.push(restart.on(2, LateRequest(delay)).ordinary_if(margin < agent.client.timeout));
    }
    all
}

/// The run in which a copy arrives as the lock on its key expires, while the original is still being processed.
fn long_work(agent: &Profile) -> Vec<Witness> {
    let Locking::For(lock) = agent.service.locking else { return Vec::new() };
    vec![slow(agent, lock + SECOND).on(1, Copy(lock)).ordinary_if(usual_work(agent) > lock)]
}

fn service_crashes(agent: &Profile) -> Vec<Witness> {
    let crash = || Witness::of(agent).on(1, ServiceCrash);
    vec![
        crash().reported_as(Trigger::ServiceCrash),
        crash().on(1, Copy(agent.service.processing + SECOND)),
        with_restart(crash(), agent, &agent.crash),
        with_worker(crash(), round_trip(agent) + MOMENT),
    ]
}

/// The agent crashes while it waits for its first response.
fn restarting(agent: &Profile, crash: &Crash) -> Witness {
    with_restart(Witness::of(agent), agent, crash)
}

/// Uses everything of `crash` but its time.
fn with_restart(run: Witness, agent: &Profile, crash: &Crash) -> Witness {
    // A pinned key is in a database, and a derived one is computed again.
    let key = if *agent.source() == KeySource::PerRun { crash.key } else { Survival::Kept };
    let run = run.with_crash(Crash { at: crash_time(agent), key, ..crash.clone() });
    // Without latency, there is no moment between the effect and its response.
    if agent.latency().is_zero() { run.on(1, LostResponse) } else { run }
}

/// When the first request arrives, or just before its attempt times out.
fn crash_time(agent: &Profile) -> SimDuration {
    agent.latency().min(minus(agent.client.timeout, MOMENT)).max(MOMENT)
}

/// Adds a second worker on the same operation. Not every system has one, so this witness never fails the check.
fn with_worker(run: Witness, starts_at: SimDuration) -> Witness {
    run.with(Circumstance::SecondWorker(capped(starts_at))).unusual()
}

fn slow(agent: &Profile, work: SimDuration) -> Witness {
    Witness::of(agent).with(Circumstance::SlowService(capped(work)))
}

/// The work of the ordinary slow service, which outlasts an attempt unless the contract rules that out.
fn usual_work(agent: &Profile) -> SimDuration {
    slow_processing(agent.alone.settings())
}

/// Work that a copy can overlap, but that ends within an attempt.
fn brief_work(agent: &Profile) -> SimDuration {
    agent.client.timeout.scaled(1, 2).min(usual_work(agent))
}

fn round_trip(agent: &Profile) -> SimDuration {
    agent.latency() + agent.service.processing + agent.latency()
}

/// No run takes longer, unless it has a restart or a 429.
fn longest_run(agent: &Profile) -> SimDuration {
    SimDuration::ms(agent.client.longest_attempt.as_ms() * u64::from(agent.client.attempts))
}

fn most_calls(agent: &Profile) -> u32 {
    agent.client.attempts * agent.client.requests_per_attempt()
}

fn first_and_last(first: u32, last: u32) -> impl Iterator<Item = u32> {
    std::iter::once(first).chain((last > first).then_some(last))
}

const fn minus(time: SimDuration, less: SimDuration) -> SimDuration {
    SimDuration::ms(time.as_ms().saturating_sub(less.as_ms()))
}
