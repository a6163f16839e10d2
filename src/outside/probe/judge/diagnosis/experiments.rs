//! The probe has found a duplicate order, and has made extra experiments, or *trials*, to learn why. This module
//! interprets them, and answers two questions:
//!
//! - [`classify_repeats`]: does the service recognise the repeats of a completed request?
//! - [`race_cause`]: why did simultaneous copies of a new request make two orders?
//!
//! A request *runs* if the service executes its handler. The probe knows that a request ran if the service's count of
//! effects rises. Without a count, it looks for a new result, such as a new order ID.

use crate::probe::comparison::{ResponseComparison, ResultRelation};
use crate::probe::judge::Cause;
use crate::probe::observations::Observations;
use crate::probe::reply::Reply;
use crate::probe::trial::{Exchange, Role, Trial};

/// Which repeats of a completed request ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RepeatPattern {
    /// The service recognises every repeat.
    NoneRuns,
    /// The service has several worker processes, and each knows only the keys that it has seen itself.
    OncePerWorker,
    /// The service forgot the key, but nothing shows that it keeps doing so.
    KeyLostOnce,
    /// The service forgets the key again and again, as when each replay deletes it.
    KeyLostRepeatedly,
    /// The service locks the key while a request runs, and forgets it afterwards.
    AllRunUnlessLocked,
    /// The service ignores the key.
    AllRun,
}

/// Reads the *diagnosis* trial. That trial completes one request, repeats it as simultaneous *copies*, and then repeats
/// it as *retries*, one after another.
///
/// `None` if the trial is missing, or cannot show which repeats ran.
pub(super) fn classify_repeats(observations: &Observations) -> Option<RepeatPattern> {
    let trial = observations.diagnosis_trial.as_ref()?;
    let retries_sent = trial.with_role(Role::Retry).count() as u64;
    if trial.problem.is_some() || retries_sent == 0 {
        return None;
    }

    // Without a count, the responses must tell a run from a replay. `{"ok": true}` every time does not.
    // `learn_comparison` finds out which fields of a response identify a result.
    let comparison = observations.learn_comparison();
    let has_count = observations.counted_effects(trial).is_some();
    let shows_which_ran =
        has_count || comparison.can_tell_results_apart() || any_result_differs_from_first(trial, &comparison);
    if !shows_which_ran {
        return None;
    }

    let copies_that_ran = count_handler_runs(trial, observations, |exchange| exchange.role == Role::Copy);
    let retries_that_ran = count_handler_runs(trial, observations, |exchange| exchange.role == Role::Retry);

    // In each example, the first request has made order 1.
    if retries_that_ran == 0 {
        return Some(if copies_that_ran == 0 {
            RepeatPattern::NoneRuns
        } else if is_first_result_replaced(trial, &comparison) {
            // A copy made order 2, which has replaced order 1 in the key store. Every retry gets a replay of order 2.
            RepeatPattern::KeyLostOnce
        } else {
            // A copy made order 2 at a second worker, while the first worker still replays order 1.
            RepeatPattern::OncePerWorker
        });
    }

    let is_any_retry_recognised = retries_that_ran < retries_sent;
    Some(if is_any_retry_recognised && replays_older_result(trial, &comparison) {
        // A retry made order 2 at a second worker, and the next retry got order 1 from the first worker.
        RepeatPattern::OncePerWorker
    } else if retries_that_ran == 1 {
        // A retry made order 2, and all later retries got a replay of order 2.
        RepeatPattern::KeyLostOnce
    } else if is_any_retry_recognised {
        // A retry made order 2, the next got a replay, and the next made order 3.
        RepeatPattern::KeyLostRepeatedly
    } else if trial.with_role(Role::Copy).any(|copy| copy.is_refused_with(409)) {
        // Every retry made an order, but a copy was refused while another copy ran.
        RepeatPattern::AllRunUnlessLocked
    } else {
        RepeatPattern::AllRun
    })
}

/// How often the handler ran for the selected requests of a trial: by the count, or else by their new results.
pub(super) fn count_handler_runs(
    trial: &Trial,
    observations: &Observations,
    select: impl Fn(&Exchange) -> bool,
) -> u64 {
    let selected = trial.exchanges.iter().enumerate().filter(|(_, exchange)| select(exchange));
    let has_count = observations.counted_effects(trial).is_some();
    if has_count {
        // One run of the handler may write several rows.
        return selected
            .filter_map(|(_, exchange)| exchange.count_increase)
            .sum::<u64>()
            .div_ceil(observations.increase_per_effect());
    }

    let comparison = observations.learn_comparison();
    let mut new_results = 0;
    for (index, exchange) in selected {
        let Some(reply) = exchange.success() else { continue };
        let mut earlier = trial.exchanges[..index].iter().filter_map(Exchange::success);
        if earlier.all(|other| are_probably_different(&comparison, reply, other)) {
            new_results += 1;
        }
    }
    new_results
}

fn any_result_differs_from_first(trial: &Trial, comparison: &ResponseComparison) -> bool {
    trial
        .first()
        .success()
        .is_some_and(|first| trial.successes().any(|reply| are_probably_different(comparison, reply, first)))
}

/// Whether every repeat got a result that clearly differs from the first. A probable difference is not enough, because
/// even a replay may differ a little. A copy that was told to come back later has no result, and is skipped.
fn is_first_result_replaced(trial: &Trial, comparison: &ResponseComparison) -> bool {
    let Some((first, repeats)) = trial.exchanges.split_first() else { return false };
    let is_deferred_copy = |repeat: &Exchange| repeat.role == Role::Copy && repeat.is_temporary_error();
    repeats.iter().filter(|repeat| !is_deferred_copy(repeat)).all(|repeat| {
        let (Some(reply), Some(original)) = (repeat.success(), first.success()) else { return false };
        comparison.compare_results(reply, original) == ResultRelation::Different
    })
}

/// Whether a result was replayed after a later one had been made. A single key store would have replaced it.
fn replays_older_result(trial: &Trial, comparison: &ResponseComparison) -> bool {
    let results: Vec<(&Exchange, &Reply)> =
        trial.exchanges.iter().filter_map(|exchange| Some((exchange, exchange.success()?))).collect();

    // Look for three requests, one after another, with the results A, B and A.
    for (first, result) in &results {
        for (second, other_result) in &results {
            if second.sent_at < first.ended_at || !are_probably_different(comparison, other_result, result) {
                continue;
            }
            if results.iter().any(|(third, again)| {
                third.sent_at >= second.ended_at && !are_probably_different(comparison, again, result)
            }) {
                return true;
            }
        }
    }
    false
}

fn are_probably_different(comparison: &ResponseComparison, one: &Reply, other: &Reply) -> bool {
    match comparison.compare_results(one, other) {
        ResultRelation::ProbablySame => false,
        ResultRelation::Different => true,
        // For example, "Created order 1" and "Created order 2".
        ResultRelation::Unclear => one.has_different_id_or_number(other),
    }
}

/// Explains the duplicate in `race`, a trial that sent simultaneous copies of a new request.
///
/// Before a request runs, it must *claim* its key: check that the key is free, and mark it as taken. The service should
/// refuse the other copies meanwhile. Two mistakes let a second copy run:
///
/// - `ClaimNotAtomic`: two copies both found the key free, before either had marked it.
/// - `RefusalFreesOrOverwritesKey`: refusing one copy freed the key for the next, or overwrote its record.
pub(super) fn race_cause(race: &Trial, observations: &Observations) -> Cause {
    // If no copy was refused, no refusal can have freed the key.
    if !race.with_role(Role::Copy).any(counts_as_refused) {
        return Cause::ClaimNotAtomic;
    }
    let proven_cause = observations.staggered_trials.iter().find_map(|trial| staggered_cause(trial, observations));
    proven_cause.unwrap_or(Cause::ClaimNotAtomicOrRefusalFreesKey)
}

/// A *staggered* trial tells the two mistakes apart. It starts a request, and sends two copies in turn while that
/// original is running.
///
/// `None` if the requests did not overlap as planned, for example because the handler is too fast.
fn staggered_cause(trial: &Trial, observations: &Observations) -> Option<Cause> {
    let [original, first_copy, second_copy] = trial.exchanges.as_slice() else { return None };
    original.success()?;
    let has_duplicate = count_handler_runs(trial, observations, |_| true) > 1;
    if !counts_as_refused(first_copy) {
        // The first copy ran before anything was refused, so no refusal was needed for a duplicate.
        let ran_without_refusal = has_duplicate && first_copy.success().is_some();
        return ran_without_refusal.then_some(Cause::ClaimNotAtomic);
    }

    // The second copy shows what the refusal did only if it was sent afterwards.
    if second_copy.sent_at < first_copy.ended_at {
        return None;
    }
    if counts_as_refused(second_copy) {
        // After the original has ended, a refusal may only mean "already done", which proves nothing.
        if second_copy.ended_at >= original.ended_at {
            return None;
        }
        // The key was still taken after the first refusal. That leaves only the other mistake.
        return Some(Cause::ClaimNotAtomic);
    }
    // The key was held for the first copy. If the second copy ran, the refusal in between has freed the key.
    has_duplicate.then_some(Cause::RefusalFreesOrOverwritesKey)
}

/// Any error response counts as a refusal, except for a rate limit, which usually applies before the key is looked at.
fn counts_as_refused(exchange: &Exchange) -> bool {
    exchange.reply().is_some_and(|reply| !reply.is_success()) && !exchange.is_rate_limited()
}
