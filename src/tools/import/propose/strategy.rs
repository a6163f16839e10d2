//! Infers the client's retry policy for a `Proposal`, which is the scenario that is being built from a log.
//!
//! An *attempt* is a call together with any resends by its HTTP library, so it is a slice of calls. Each method sets
//! one field of the strategy, and explains how certain that value is. For example, two attempts that each timed out
//! after 30 s give a `strategy.timeout` of 30 s, marked as observed. The log's times are nanoseconds.

use retryscope_core::model::json::unquoted_text;
use retryscope_core::model::number::{WholeNumber, counted};
use retryscope_core::model::strategy::{
    Attempts, Backoff, Factor, KeySource, OnExhausted, Reaction, RetryOn, Transport, Verify,
};
use retryscope_core::model::{SimDuration, Strategy};
use retryscope_core::trace::Report;
use serde_json::json;

use super::{Certainty, Proposal, rounded_duration};
use crate::import::format::LogFormat;
use crate::import::run::refusal_of_status;
use crate::import::task::{Call, Found, LoggedKey, Lookup, Task};

const NO_TIMESTAMPS: &str = "the log has no timestamps";
/// How many irregular delays an explanation quotes.
const LISTED_DELAYS_MAX: usize = 6;
/// Assumed if no resend followed a timeout. It equals a strategy's default timeout.
const DEFAULT_TRANSPORT_TIMEOUT: SimDuration = SimDuration::secs(30);

impl Proposal {
    pub(super) fn infer_strategy(&mut self, task: &Task) {
        let attempts = task.attempts();
        self.infer_max_attempts(task, &attempts);
        if task.has_timestamps {
            self.infer_timeout(&attempts);
            self.infer_backoff(task, &attempts);
        } else {
            self.explain("strategy.timeout", self.scenario.strategy.timeout.human(), Certainty::Default, NO_TIMESTAMPS);
            self.explain("strategy.backoff", self.scenario.strategy.backoff, Certainty::Default, NO_TIMESTAMPS);
        }
        self.infer_transport(&attempts);
        self.infer_key(task);
        self.infer_verify(task);
        self.infer_reaction(task, &attempts);
        self.infer_exhaustion(task);
    }

    /// The log shows the limit only if the client gave up. If it stopped for another reason, it may have had attempts
    /// left.
    fn infer_max_attempts(&mut self, task: &Task, attempts: &[&[Call]]) {
        let default = self.scenario.strategy.max_attempts.get() as usize;
        let last_call_failed = task.calls.last().is_some_and(|call| !call.succeeded());
        let (count, certainty, reason) = if was_satisfied_by_lookup(task) {
            (default.max(attempts.len()), Certainty::Default, "the client stopped after a read")
        } else if last_call_failed {
            (attempts.len(), Certainty::Observed, "no attempt followed the last failure")
        } else if attempts.len() > 1 {
            (attempts.len(), Certainty::Inferred, "the last attempt succeeded, so the limit may be higher")
        } else {
            (default, Certainty::Default, "the first attempt succeeded")
        };

        // `nearest` clamps the count to the range that a scenario allows.
        let limit = Attempts::nearest(count);
        self.scenario.strategy.max_attempts = limit;
        if count > limit.get() as usize {
            let reason = format!("truncated: the log has {}", counted(count, "attempt"));
            self.explain("strategy.maxAttempts", limit, Certainty::Inferred, reason);
        } else {
            self.explain("strategy.maxAttempts", limit, certainty, reason);
        }
    }

    fn infer_timeout(&mut self, attempts: &[&[Call]]) {
        let timeouts_ns = attempt_durations(attempts, Call::timed_out_at);
        let (timeout, certainty, reason) = if let Some(median) = median(&timeouts_ns) {
            // A duration within 20 % of the median counts as the same timeout.
            let near_median = timeouts_ns.iter().filter(|timeout| timeout.abs_diff(median) <= median / 5).count();
            let certainty = if near_median == timeouts_ns.len() { Certainty::Observed } else { Certainty::Inferred };
            let reason = format!("{near_median} of {} took about this long", counted(timeouts_ns.len(), "timeout"));
            (rounded_duration(median).max(SimDuration::ms(1)), certainty, reason)
        } else {
            let longest = attempt_durations(attempts, Call::ended_at).into_iter().max().map(rounded_duration);
            let reason = match longest {
                Some(longest) => format!("no attempt timed out; the longest took {}", longest.human()),
                None => "no attempt has both a start and an end".to_owned(),
            };
            // Keep the default, unless it is shorter than an attempt that the client waited for.
            (longest.unwrap_or_default().max(self.scenario.strategy.timeout), Certainty::Default, reason)
        };
        self.scenario.strategy.timeout = timeout;
        self.explain("strategy.timeout", timeout.human(), certainty, reason);
    }

    fn infer_backoff(&mut self, task: &Task, attempts: &[&[Call]]) {
        let mut delays = Vec::new();
        for (index, attempt) in attempts.iter().enumerate() {
            let Some(last_call) = attempt.last() else { continue };
            let next_start = attempts.get(index + 1).map(|next| next[0].sent_at);
            delays.extend(task.backoff_after(last_call, next_start));
        }
        let Some(median) = median(&delays) else {
            self.explain("strategy.backoff", self.scenario.strategy.backoff, Certainty::Default, "no delay was logged");
            return;
        };

        let fixed = Backoff::fixed(rounded_duration(median));
        let (backoff, certainty, reason) = if delays.len() == 1 {
            (fixed, Certainty::Inferred, "from a single delay".to_owned())
        } else if delays.windows(2).all(|pair| roughly_doubles(pair[0], pair[1])) {
            let doubling = Backoff { factor: Factor::new(2), ..Backoff::fixed(rounded_duration(delays[0])) };
            (doubling, Certainty::Observed, format!("{} delays, each about twice the one before", delays.len()))
        } else if delays.iter().all(|delay| roughly_equals(*delay, median)) {
            (fixed, Certainty::Observed, format!("{} delays are about equal", delays.len()))
        } else {
            let listed: Vec<String> =
                delays.iter().take(LISTED_DELAYS_MAX).map(|delay| rounded_duration(*delay).human()).collect();
            (fixed, Certainty::Inferred, format!("the median of delays such as {}", listed.join(", ")))
        };
        self.scenario.strategy.backoff = backoff;
        self.explain("strategy.backoff", backoff, certainty, reason);
    }

    fn infer_transport(&mut self, attempts: &[&[Call]]) {
        let most_resends = attempts.iter().map(|attempt| attempt.len() - 1).max().unwrap_or(0);
        if most_resends == 0 {
            return;
        }

        let mut delays = Vec::new();
        let mut timeouts_ns = Vec::new();
        let mut repeats_key = true;
        for pair in attempts.iter().flat_map(|attempt| attempt.windows(2)) {
            let [call, resend] = pair else { continue };
            let Some(end) = call.ended_at() else { continue };
            delays.push(resend.sent_at.saturating_sub(end));
            timeouts_ns.extend(call.timed_out_at().map(|at| at.saturating_sub(call.sent_at)));
            repeats_key &= resend.key.text() == call.key.text();
        }

        let retries = WholeNumber::nearest(most_resends);
        let timeout = median(&timeouts_ns).map_or(DEFAULT_TRANSPORT_TIMEOUT, rounded_duration).max(SimDuration::ms(1));
        let backoff = Backoff::fixed(median(&delays).map_or(SimDuration::ZERO, rounded_duration));
        let reason = if most_resends > retries.get() as usize {
            format!("truncated: the transport resent {}", counted(most_resends, "request"))
        } else {
            "there were more requests than attempts".to_owned()
        };
        let value = format!("retries: {retries}, timeout: {}", timeout.human());
        self.explain("strategy.transport", value, Certainty::Inferred, reason);
        self.scenario.strategy.transport =
            Some(Transport { retries, timeout, backoff, repeats_key, retry_on: RetryOn::ALL });
    }

    fn infer_key(&mut self, task: &Task) {
        let (policy, certainty, reason) = key_policy(task);
        self.scenario.strategy.key = policy.clone();
        self.explain("strategy.key", name_in_file(policy), certainty, reason);
    }

    fn infer_verify(&mut self, task: &Task) {
        let reads = counted(task.lookups.len(), "read");
        let (verify, reason) = match task.lookups.as_slice() {
            [] => (Verify::None, "no read was logged between the calls".to_owned()),
            lookups if lookups.iter().all(|lookup| lookup.is_by_key) => {
                (Verify::ByKey, format!("{reads} named a call's key"))
            }
            _ => (Verify::LookAlike, format!("{reads} followed a call")),
        };
        self.scenario.strategy.verify = verify;
        self.explain("strategy.verify", name_in_file(verify), Certainty::Inferred, reason);
    }

    /// Infers what the client does after a refusal, such as HTTP 409 or 429.
    fn infer_reaction(&mut self, task: &Task, attempts: &[&[Call]]) {
        let Some((last, earlier)) = attempts.split_last() else { return };
        if let Some(status) = earlier.iter().find_map(|attempt| refusal_status(attempt)) {
            // `Retry` is the default reaction, so only the explanation is added.
            let (path, _) = reaction_setting(&mut self.scenario.strategy, status);
            self.explain(path, "retry", Certainty::Observed, "a call followed a refusal");
            return;
        }

        // No refusal was retried. If one ended the task, the client's report shows what it took that refusal for.
        let Some(status) = refusal_status(last) else { return };
        let reaction = match task.reported_status() {
            // Here, `Retry` means "look up first, and resend only if nothing is found", because `verify` is set. That
            // fits a client that got a 409, found the order, and reported success. `Completed` would take the 409
            // itself for a success.
            Some(Report::Completed) if was_satisfied_by_lookup(task) => Reaction::Retry,
            Some(Report::Completed) => Reaction::Completed,
            Some(Report::UnknownEscalate) => Reaction::Escalate,
            _ => Reaction::Fail,
        };
        let (path, field) = reaction_setting(&mut self.scenario.strategy, status);
        *field = reaction;
        self.explain(path, name_in_file(reaction), Certainty::Inferred, "the task ended with a refusal");
    }

    /// Infers what the client reports when it has run out of attempts.
    fn infer_exhaustion(&mut self, task: &Task) {
        let saw_success = task.calls.last().is_some_and(Call::succeeded) || was_satisfied_by_lookup(task);
        let (exhausted, certainty, reason) = match task.reported_status() {
            Some(Report::UnknownEscalate) => {
                (OnExhausted::Escalate, Certainty::Observed, "the client reported unknown")
            }
            Some(Report::Failed | Report::FailedBecause(_)) => {
                (OnExhausted::Failed, Certainty::Observed, "the client reported failure")
            }
            Some(Report::Completed) if !saw_success => {
                (OnExhausted::Completed, Certainty::Observed, "the client reported success after a failed attempt")
            }
            _ => (OnExhausted::Failed, Certainty::Default, "the log does not show the client running out of attempts"),
        };
        self.scenario.strategy.on_exhausted = exhausted;
        self.explain("strategy.onExhausted", name_in_file(exhausted), certainty, reason);
    }
}

/// How a scenario file spells the value of a setting.
fn name_in_file(value: impl serde::Serialize) -> String {
    unquoted_text(&json!(value))
}

/// The policy that explains a task's idempotency keys, how certain it is, and why.
///
/// | The calls' keys | Policy |
/// |---|---|
/// | none, none | `None` |
/// | `a`, `a`, or a single call with `a` | `PerIntent` |
/// | none, `a`, `a` | `AfterFirst` |
/// | Any other sequence, such as `a`, `b` or `a`, none | `PerAttempt` |
fn key_policy(task: &Task) -> (KeySource, Certainty, &'static str) {
    // The log hides a key, so the keys cannot be compared. One key for all attempts is only an assumption.
    if task.calls.iter().any(|call| call.key == LoggedKey::Unknown) {
        return (KeySource::PerIntent, Certainty::Default, "the log does not show the keys");
    }
    if task.calls.iter().all(|call| call.key == LoggedKey::Absent) {
        return match task.format {
            // A run that the lab or the simulator saved lists its keys. Other logs may leave them out.
            LogFormat::SavedRun => (KeySource::None, Certainty::Observed, "no call has a key"),
            _ => (KeySource::None, Certainty::Inferred, "no key was logged; --key-attribute names another field"),
        };
    }
    let [first, retry, later @ ..] = task.calls.as_slice() else {
        return (KeySource::PerIntent, Certainty::Inferred, "the only call has a key");
    };

    let retries_share_key = later.iter().all(|call| call.key == retry.key);
    if retries_share_key && first.key == retry.key {
        (KeySource::PerIntent, Certainty::Inferred, "all calls share a key, but a new run may use another")
    } else if retries_share_key && first.key == LoggedKey::Absent {
        (KeySource::AfterFirst, Certainty::Observed, "only the retries have a key")
    } else {
        (KeySource::PerAttempt, Certainty::Observed, "the calls have different keys")
    }
}

/// The nanoseconds from the start of each attempt to the `end` of its last call, if the log has both.
fn attempt_durations(attempts: &[&[Call]], end: fn(&Call) -> Option<u64>) -> Vec<u64> {
    // A server's log does not show how long the client waited.
    let timed = attempts.iter().filter(|attempt| attempt[0].is_logged_by_client);
    timed.filter_map(|attempt| Some(end(attempt.last()?)?.saturating_sub(attempt[0].sent_at))).collect()
}

/// Whether a delay is within 25 % of the median.
const fn roughly_equals(delay_ns: u64, median_ns: u64) -> bool {
    delay_ns.abs_diff(median_ns) <= median_ns / 4
}

/// Whether the next delay is 1.7 to 2.5 times as long.
fn roughly_doubles(delay_ns: u64, next_ns: u64) -> bool {
    // Both sides are multiplied by 10, so that the comparison needs only integers.
    let allowed_tenths = delay_ns.saturating_mul(17)..=delay_ns.saturating_mul(25);
    // Twice zero is zero, so immediate retries would otherwise pass for exponential backoff.
    rounded_duration(delay_ns) > SimDuration::ZERO && allowed_tenths.contains(&next_ns.saturating_mul(10))
}

/// The status with which an attempt ended, if it is a refusal: 503, or a status below 500 that is not a success.
fn refusal_status(attempt: &[Call]) -> Option<u16> {
    attempt.last()?.status().filter(|status| refusal_of_status(*status).is_some())
}

/// The setting that says how to react to a refusal: its path in a scenario file, and its field.
const fn reaction_setting(strategy: &mut Strategy, status: u16) -> (&'static str, &mut Reaction) {
    match status {
        409 => ("strategy.onConflict", &mut strategy.on_conflict),
        429 | 503 => ("strategy.onUnavailable", &mut strategy.on_unavailable),
        _ => ("strategy.onRefused", &mut strategy.on_refused),
    }
}

/// Whether the last call failed, and the client then read something and reported success.
fn was_satisfied_by_lookup(task: &Task) -> bool {
    let Some(last) = task.calls.last().filter(|last| !last.succeeded()) else { return false };
    let end = last.ended_at().unwrap_or(last.sent_at);
    let may_have_found =
        |lookup: &Lookup| lookup.at >= end && matches!(lookup.found, Found::Unknown | Found::Something);
    task.lookups.iter().any(may_have_found) && task.reported_status() == Some(Report::Completed)
}

/// With an even number of values, this is the lower of the middle two.
fn median(values: &[u64]) -> Option<u64> {
    let mut sorted = values.to_vec();
    sorted.sort_unstable();
    sorted.get(sorted.len().checked_sub(1)? / 2).copied()
}
