//! Deprecated in favour of `advise`: finds the smallest strategy change that makes one run correct.
//!
//! Tries every change of one field, then of two. Results are ranked by outcome, by the number of other faults they
//! survive, by report time, and finally by field order.
//!
//! For example, `naive-retry` charges twice under `lost-ack`. One remedy is the single change `key: per-intent`.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]

use crate::model::strategy::{
    Attempts, Backoff, KeyPolicy, OnExhausted, Reaction, Strategy, SuccessCache, Survival, Verify,
};
use crate::model::{Fault, Scenario, SimDuration, Time};
use crate::sim::{Prepared, Simulator, TooManyEvents, simulate};
use crate::trace::{EventKind, Outcome, OutcomeKind, Tally, Trace};

/// A change to one field of a strategy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Sets `key`.
    Key(KeyPolicy),
    /// Sets `verify`.
    Verify(Verify),
    /// Sets `maxAttempts`.
    MaxAttempts(Attempts),
    /// Sets `timeout`.
    Timeout(SimDuration),
    /// Sets `backoff`.
    Backoff(SimDuration),
    /// Sets `verifyAfter`.
    VerifyAfter(SimDuration),
    /// Sets `onRefused`.
    OnRefused(Reaction),
    /// Sets `onTimeout`.
    OnTimeout(Reaction),
    /// Sets `onServerError`.
    OnServerError(Reaction),
    /// Sets `onUnverified`, the reaction to a lookup that fails.
    OnUnverified(Reaction),
    /// Sets `onExhausted`.
    OnExhausted(OnExhausted),
    /// Sets `memo`, the client's cache of successes.
    Memo(SuccessCache),
    /// Sets `transport.repeatsKey`.
    TransportRepeatsKey(bool),
    /// Sets `crash.key`.
    CrashKey(Survival),
    /// Sets `crash.progress`.
    CrashProgress(Survival),
}

/// A set of changes that makes the run correct.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remedy {
    /// At most one change per field.
    pub changes: Vec<Change>,
    /// The worst resulting outcome of any agent.
    pub kind: OutcomeKind,
    /// The result for the first agent.
    pub outcome: Outcome,
    /// The number of given faults under which the changed strategy is right.
    pub holds_under: usize,
}

/// The result of [`search`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// The number of candidates tried.
    pub tried: usize,
    /// The number of fields changed: 1, or 2 if no single change worked.
    pub fields: usize,
    /// The number of faults that each remedy was also tested under.
    pub faults: usize,
    /// The remedies, best first.
    pub remedies: Vec<Remedy>,
}

/// The maximum number of values tried for a duration.
const DURATIONS_MAX: usize = 16;

/// Searches for remedies and tests each under `faults`. Fails if the unchanged run has too many events.
pub fn search(scenario: &Scenario, faults: &[Fault]) -> Result<Search, TooManyEvents> {
    let trace = simulate(scenario)?;
    let changes = candidates(&trace);
    let mut tester = RemedyTester { simulator: Simulator::default(), scenario, faults };

    let singles: Vec<Vec<Change>> = changes.iter().map(|change| vec![*change]).collect();
    let remedies = tester.ranked_remedies(&singles);
    if !remedies.is_empty() {
        return Ok(Search { tried: singles.len(), fields: 1, faults: faults.len(), remedies });
    }

    let mut pairs = Vec::new();
    for (index, first) in changes.iter().enumerate() {
        let to_other_fields = changes[index + 1..].iter().filter(|second| second.field() != first.field());
        pairs.extend(to_other_fields.map(|second| vec![*first, *second]));
    }
    let remedies = tester.ranked_remedies(&pairs);
    Ok(Search { tried: singles.len() + pairs.len(), fields: 2, faults: faults.len(), remedies })
}

struct RemedyTester<'a> {
    simulator: Simulator,
    scenario: &'a Scenario,
    faults: &'a [Fault],
}

impl RemedyTester<'_> {
    /// The candidates that work, best first.
    fn ranked_remedies(&mut self, sets: &[Vec<Change>]) -> Vec<Remedy> {
        let mut remedies: Vec<Remedy> = sets.iter().filter_map(|changes| self.try_changes(changes)).collect();
        // The sort is stable, so ties stay in field order.
        remedies.sort_by_key(|remedy| {
            let reported_at = remedy.outcome.report.map(|(at, _)| at);
            (remedy.kind, std::cmp::Reverse(remedy.holds_under), reported_at)
        });
        remedies
    }

    /// Simulates the changed scenario. `None` if it is invalid, too long or still wrong.
    fn try_changes(&mut self, changes: &[Change]) -> Option<Remedy> {
        let mut candidate = self.scenario.clone();
        for change in changes {
            change.apply(&mut candidate.strategy);
        }
        candidate.check().ok()?;

        let prepared = Prepared::new(&candidate);
        let tally = self.simulator.count(&candidate).ok()?;
        let kind = tally.worst(&prepared);
        // Outcomes are ordered from best to worst. An honest unknown does no harm, so it still counts as a remedy.
        if kind > OutcomeKind::HonestUnknown {
            return None;
        }

        let mut holds_under = 0;
        for fault in self.faults {
            let mut under_fault = Tally::default();
            let ended = self.simulator.run_under(&prepared, &fault.plan, candidate.seed, &mut under_fault);
            if ended.is_ok() && under_fault.worst(&prepared) == OutcomeKind::Right {
                holds_under += 1;
            }
        }
        Some(Remedy { changes: changes.to_vec(), kind, outcome: tally.outcome(), holds_under })
    }
}

impl Change {
    /// The field's name in a scenario file.
    pub const fn field(self) -> &'static str {
        match self {
            Self::Key(_) => "key",
            Self::Verify(_) => "verify",
            Self::MaxAttempts(_) => "maxAttempts",
            Self::Timeout(_) => "timeout",
            Self::Backoff(_) => "backoff",
            Self::VerifyAfter(_) => "verifyAfter",
            Self::OnTimeout(_) => "onTimeout",
            Self::OnServerError(_) => "onServerError",
            Self::OnUnverified(_) => "onUnverified",
            Self::OnRefused(_) => "onRefused",
            Self::OnExhausted(_) => "onExhausted",
            Self::Memo(_) => "memo",
            Self::TransportRepeatsKey(_) => "transport.repeatsKey",
            Self::CrashKey(_) => "crash.key",
            Self::CrashProgress(_) => "crash.progress",
        }
    }

    /// Applies the change.
    pub fn apply(self, strategy: &mut Strategy) {
        match self {
            Self::Key(key) => strategy.key = key,
            Self::Verify(verify) => strategy.verify = verify,
            Self::MaxAttempts(attempts) => strategy.max_attempts = attempts,
            Self::Timeout(timeout) => strategy.timeout = timeout,
            Self::Backoff(pause) => strategy.backoff = Backoff::fixed(pause),
            Self::VerifyAfter(duration) => strategy.verify_after = duration,
            Self::OnTimeout(reaction) => strategy.on_timeout = reaction,
            Self::OnServerError(reaction) => strategy.on_server_error = reaction,
            Self::OnUnverified(reaction) => strategy.on_unverified = reaction,
            Self::OnRefused(reaction) => strategy.on_refused = reaction,
            Self::OnExhausted(report) => strategy.on_exhausted = report,
            Self::Memo(memo) => strategy.memo = memo,
            Self::TransportRepeatsKey(repeats) => {
                strategy.transport.iter_mut().for_each(|transport| transport.repeats_key = repeats);
            }
            Self::CrashKey(kept) => strategy.crash.iter_mut().for_each(|crash| crash.key = kept),
            Self::CrashProgress(kept) => strategy.crash.iter_mut().for_each(|crash| crash.progress = kept),
        }
    }

    fn value(self) -> serde_json::Value {
        match self {
            Self::Key(key) => serde_json::json!(key),
            Self::Verify(verify) => serde_json::json!(verify),
            Self::MaxAttempts(attempts) => serde_json::json!(attempts),
            Self::Timeout(duration) | Self::Backoff(duration) | Self::VerifyAfter(duration) => {
                serde_json::json!(duration)
            }
            Self::OnRefused(reaction)
            | Self::OnTimeout(reaction)
            | Self::OnServerError(reaction)
            | Self::OnUnverified(reaction) => serde_json::json!(reaction),
            Self::OnExhausted(report) => serde_json::json!(report),
            Self::Memo(memo) => serde_json::json!(memo),
            Self::TransportRepeatsKey(repeats) => serde_json::json!(repeats),
            Self::CrashKey(kept) | Self::CrashProgress(kept) => serde_json::json!(kept),
        }
    }
}

/// Formats as `key: per-intent`.
impl std::fmt::Display for Change {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let value = self.value();
        match value.as_str() {
            Some(word) => write!(f, "{}: {word}", self.field()),
            None => write!(f, "{}: {value}", self.field()),
        }
    }
}

/// Every single-field change to try.
fn candidates(trace: &Trace) -> Vec<Change> {
    let strategy = &trace.scenario().strategy;
    let attempts = strategy.max_attempts.get();
    let attempt_limits = [1, 2, attempts.saturating_sub(1), attempts + 1, attempts.saturating_mul(2)];
    // Longer-lived keys come first, so that they win ties.
    let keys = [KeyPolicy::PerIntent, KeyPolicy::PerRun, KeyPolicy::AfterFirst, KeyPolicy::PerAttempt, KeyPolicy::None];
    let reactions = [Reaction::Retry, Reaction::Fail, Reaction::Escalate];
    let verify = [Verify::ByKey, Verify::LookAlikeSince, Verify::LookAlike, Verify::None];

    let mut changes: Vec<Change> = Vec::new();
    changes.extend(keys.map(Change::Key));
    changes.extend(verify.map(Change::Verify));
    changes
        .extend(attempt_limits.iter().filter_map(|n| Attempts::try_from(u64::from(*n)).ok()).map(Change::MaxAttempts));
    changes.extend(timeouts(trace).into_iter().map(Change::Timeout));
    changes.extend(backoffs(trace).into_iter().map(Change::Backoff));
    changes.extend(verify_afters(trace).into_iter().map(Change::VerifyAfter));
    changes.extend(reactions.map(Change::OnRefused));
    changes.extend([OnExhausted::Failed, OnExhausted::Escalate].map(Change::OnExhausted));
    changes.extend(reactions.map(Change::OnTimeout));
    changes.extend(reactions.map(Change::OnServerError));
    changes.extend(reactions.map(Change::OnUnverified));
    changes.extend([SuccessCache::ByTask, SuccessCache::ByArguments].map(Change::Memo));
    changes.extend([true, false].map(Change::TransportRepeatsKey));
    changes.extend([Survival::Kept, Survival::Lost].map(Change::CrashKey));
    changes.extend([Survival::Kept, Survival::Lost].map(Change::CrashProgress));

    let mut distinct: Vec<Change> = Vec::new();
    for change in changes {
        let mut other = strategy.clone();
        change.apply(&mut other);
        if other != *strategy && !distinct.contains(&change) {
            distinct.push(change);
        }
    }
    distinct
}

/// The timeouts to try: half the current timeout, twice the current timeout, and each time from the start of an attempt
/// to a later arrival.
fn timeouts(trace: &Trace) -> Vec<SimDuration> {
    let timeout = trace.scenario().strategy.timeout.as_ms();
    let starts = times_of(trace, |what| matches!(what, EventKind::AttemptStarted { .. }));
    let arrivals = times_of(trace, |what| matches!(what, EventKind::Arrived(_) | EventKind::ArrivedToNobody(_)));
    let waits = ordered_pairs(&starts, &arrivals).map(|(start, arrival)| arrival - start);

    let half_and_double = [SimDuration::ms(timeout / 2), SimDuration::ms(timeout.saturating_mul(2))];
    let mut timeouts = sample(half_and_double.into_iter().chain(waits));
    timeouts.retain(|duration| *duration > SimDuration::ZERO);
    timeouts
}

/// The backoffs to try: zero, twice the current backoff, and two values for each commit that follows a timeout.
///
/// For example, the timeout is at 30 s, the commit is at 90 s, and a message takes 2 s. With a backoff of 58 s, the
/// next message arrives exactly at the commit. With 60 s, it is sent exactly at the commit.
fn backoffs(trace: &Trace) -> Vec<SimDuration> {
    let backoff = trace.scenario().strategy.backoff.first.as_ms();
    let latency = trace.scenario().network.latency;
    let timeouts = times_of(trace, |what| matches!(what, EventKind::TimedOut { .. }));
    let commits = times_of(trace, |what| matches!(what, EventKind::Committed { .. }));
    let pauses = ordered_pairs(&timeouts, &commits).flat_map(|(timeout, commit)| {
        // `back` and `since` subtract, and stop at zero.
        let sent_at = commit.back(latency);
        let to_arrive_at_commit = sent_at.since(timeout);
        let to_send_at_commit = commit - timeout;
        [to_arrive_at_commit, to_send_at_commit]
    });
    sample([SimDuration::ZERO, SimDuration::ms(backoff.saturating_mul(2))].into_iter().chain(pauses))
}

/// Waits that make a lookup arrive exactly at a commit.
fn verify_afters(trace: &Trace) -> Vec<SimDuration> {
    let latency = trace.scenario().network.latency;
    let starts = times_of(trace, |what| matches!(what, EventKind::AttemptStarted { .. }));
    let commits = times_of(trace, |what| matches!(what, EventKind::Committed { .. }));
    sample(ordered_pairs(&starts, &commits).map(|(start, commit)| commit.back(latency).since(start)))
}

fn times_of(trace: &Trace, is_wanted: impl Fn(EventKind) -> bool) -> Vec<Time> {
    trace.events().iter().filter(|event| is_wanted(event.what)).map(|event| event.at).collect()
}

/// Every pair of a start and a later end.
fn ordered_pairs(starts: &[Time], ends: &[Time]) -> impl Iterator<Item = (Time, Time)> {
    let pairs = ends.iter().flat_map(move |end| starts.iter().map(move |start| (*start, *end)));
    pairs.filter(|(start, end)| start < end)
}

/// Sorts, deduplicates and limits the candidate durations.
fn sample(durations: impl Iterator<Item = SimDuration>) -> Vec<SimDuration> {
    let mut durations: Vec<SimDuration> = durations.filter(|duration| *duration <= SimDuration::MAX).collect();
    durations.sort_unstable();
    durations.dedup();
    // Keep an evenly spaced sample.
    let last = durations.len().saturating_sub(1);
    if durations.len() > DURATIONS_MAX {
        durations = (0..DURATIONS_MAX).map(|n| durations[n * last / (DURATIONS_MAX - 1)]).collect();
    }
    durations
}
