//! Interprets the two extra experiments, or *trials*, that the probe makes after it has found a duplicate.
//!
//! A request *runs* if the service executes its handler. The probe knows that a request ran if the service's *count* of
//! effects rises. Without a count, it looks for a new result, such as a new order ID.
//!
//! - The *diagnosis* trial completes a request. It repeats that request as simultaneous *copies*, and then as *retries*
//!   one after another. If the results have the order IDs 1, 2, 1, 2, 1, then two workers each have their own key
//!   store.
//! - A *staggered* trial sends two copies in turn while a request is running. If the first copy is refused and the
//!   second runs, the refusal has freed the key.

use crate::probe::comparison::{Comparison, Relation};
use crate::probe::judge::Cause;
use crate::probe::observations::Observations;
use crate::probe::reply::Reply;
use crate::probe::trial::{Exchange, Role, Trial};

/// How the service treated the repeats in the diagnosis trial. The table has examples of the order IDs that they get,
/// after the first request has got order 1. A `*` marks a repeat that ran, and so made a new order. An ID without a `*`
/// is a replay.
///
/// | Variant              | Copies    | Retries    | Explanation                                                |
/// |----------------------|-----------|------------|------------------------------------------------------------|
/// | `NoneRuns`           | 1, 1      | 1, 1, 1    | The service recognises every repeat.                       |
/// | `OncePerWorker`      | 2*, 1     | 2, 1, 2    | Each worker has its own key store.                         |
/// | `FewRunThenStop`     | 2*, 2     | 2, 2, 2    | A new result replaces the first. At most one retry runs.   |
/// | `SomeKeepRunning`    | 1, 1      | 2*, 2, 3*  | Several retries run, as when each replay deletes the key.  |
/// | `AllRunUnlessLocked` | 2*, a 409 | 3*, 4*, 5* | The key is locked during a request, but not kept after it. |
/// | `AllRun`             | 2*, 3*    | 4*, 5*, 6* | The service ignores the key.                               |
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RepeatPattern {
    NoneRuns,
    OncePerWorker,
    FewRunThenStop,
    SomeKeepRunning,
    AllRunUnlessLocked,
    AllRun,
}

/// `None` if the diagnosis trial is missing, or cannot show which repeats ran.
pub(super) fn classify_repeats(observations: &Observations) -> Option<RepeatPattern> {
    let trial = observations.diagnosis.as_ref()?;
    let retries_sent = trial.with_role(Role::Retry).count() as u64;
    if trial.problem.is_some() || retries_sent == 0 {
        return None;
    }

    // Without a count, the responses must tell a run from a replay. `{"ok": true}` every time does not.
    let comparison = observations.comparison();
    let has_count = observations.effects(trial).is_some();
    let shows_which_ran =
        has_count || comparison.can_tell_results_apart() || any_result_differs_from_first(trial, &comparison);
    if !shows_which_ran {
        return None;
    }

    let copies_that_ran = handler_runs(trial, observations, |exchange| exchange.role == Role::Copy);
    let retries_that_ran = handler_runs(trial, observations, |exchange| exchange.role == Role::Retry);
    let repeats = if copies_that_ran == 0 && retries_that_ran == 0 {
        RepeatPattern::NoneRuns
    } else if retries_that_ran == 0 {
        // Only copies ran. They either replaced the stored result, or reached workers that did not know the key yet.
        if no_repeat_got_first_result(trial, &comparison) {
            RepeatPattern::FewRunThenStop
        } else {
            RepeatPattern::OncePerWorker
        }
    } else if retries_that_ran < retries_sent && replays_older_result(trial, &comparison) {
        // The results 1, 2, 1 show that two stored results exist at once.
        RepeatPattern::OncePerWorker
    } else if retries_that_ran == 1 {
        RepeatPattern::FewRunThenStop
    } else if retries_that_ran < retries_sent {
        RepeatPattern::SomeKeepRunning
    } else if trial.with_role(Role::Copy).any(|copy| copy.is_refused_with(409)) {
        RepeatPattern::AllRunUnlessLocked
    } else {
        RepeatPattern::AllRun
    };
    Some(repeats)
}

/// How often the handler ran for the selected requests of a trial: by the count, or else by their new results.
pub(super) fn handler_runs(trial: &Trial, observations: &Observations, select: impl Fn(&Exchange) -> bool) -> u64 {
    let selected = trial.exchanges.iter().enumerate().filter(|(_, exchange)| select(exchange));
    let has_count = observations.effects(trial).is_some();
    if has_count {
        // One run of the handler may write several rows.
        return selected
            .filter_map(|(_, exchange)| exchange.count_increase)
            .sum::<u64>()
            .div_ceil(observations.increase_per_effect());
    }

    let comparison = observations.comparison();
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

fn any_result_differs_from_first(trial: &Trial, comparison: &Comparison) -> bool {
    trial
        .first()
        .success()
        .is_some_and(|first| trial.successes().any(|reply| are_probably_different(comparison, reply, first)))
}

/// Whether every repeat got a different result from the first request.
///
/// If each worker had its own key store, some repeats would reach the first request's worker, and get its result.
fn no_repeat_got_first_result(trial: &Trial, comparison: &Comparison) -> bool {
    let Some((first, repeats)) = trial.exchanges.split_first() else { return false };
    // Even a replay may differ a little from the original, so `Relation::Unclear` does not count as another result.
    let is_certainly_other_result = |repeat: &Exchange| {
        let results = repeat.success().zip(first.success());
        results.is_some_and(|(reply, original)| comparison.relation(reply, original) == Relation::Different)
    };
    // A copy that was told to come back later got no result at all, so it did not get the first result either.
    repeats
        .iter()
        .all(|repeat| is_certainly_other_result(repeat) || (repeat.role == Role::Copy && repeat.is_temporary_error()))
}

/// Whether a result was replayed after a later one had been made. A single key store would have replaced it.
fn replays_older_result(trial: &Trial, comparison: &Comparison) -> bool {
    let results: Vec<(&Exchange, &Reply)> =
        trial.exchanges.iter().filter_map(|exchange| Some((exchange, exchange.success()?))).collect();

    // Look for three requests, one after another, with the results A, B and A.
    for (first, result) in &results {
        for (second, other_result) in &results {
            if second.sent < first.ended || !are_probably_different(comparison, other_result, result) {
                continue;
            }
            if results
                .iter()
                .any(|(third, again)| third.sent >= second.ended && !are_probably_different(comparison, again, result))
            {
                return true;
            }
        }
    }
    false
}

fn are_probably_different(comparison: &Comparison, one: &Reply, other: &Reply) -> bool {
    match comparison.relation(one, other) {
        Relation::Same => false,
        Relation::Different => true,
        Relation::Unclear => one.has_other_id_or_numbers(other),
    }
}

/// Explains a duplicate among simultaneous copies. `race` is the ordinary trial that found the duplicate, before the
/// extra trials were made. The possible causes are:
///
/// - `ClaimNotAtomic`: two copies both found the key free.
/// - `RefusalFreesOrOverwritesKey`: refusing one copy freed the key for the next.
/// - `ClaimOrRefusal`: the evidence fits either cause.
pub(super) fn race_cause(race: &Trial, observations: &Observations) -> Cause {
    // If no copy was refused, no refusal can have freed the key.
    if !race.with_role(Role::Copy).any(was_turned_away) {
        return Cause::ClaimNotAtomic;
    }
    let proven_cause = observations.staggered.iter().find_map(|trial| staggered_cause(trial, observations));
    proven_cause.unwrap_or(Cause::ClaimOrRefusal)
}

/// The cause of the race's duplicate, according to one staggered trial.
///
/// `None` if the requests did not overlap as planned, for example because the handler is too fast.
fn staggered_cause(trial: &Trial, observations: &Observations) -> Option<Cause> {
    let [original, first_copy, second_copy] = trial.exchanges.as_slice() else { return None };
    original.success()?;
    let has_duplicate = handler_runs(trial, observations, |_| true) > 1;
    if !was_turned_away(first_copy) {
        // The first copy ran before anything was refused, so no refusal was needed for a duplicate.
        let ran_without_refusal = has_duplicate && first_copy.success().is_some();
        return ran_without_refusal.then_some(Cause::ClaimNotAtomic);
    }

    // The second copy shows what the refusal did only if it was sent afterwards.
    if second_copy.sent < first_copy.ended {
        return None;
    }
    if was_turned_away(second_copy) {
        // The original request stores the key when it ends. A copy would then be refused even if the key had been
        // freed in between, so a late refusal proves nothing.
        if second_copy.ended >= original.ended {
            return None;
        }
        // Both copies were refused while the original ran, so a refusal does not free the key. That leaves a
        // non-atomic claim as the cause of the duplicate in the earlier race.
        return Some(Cause::ClaimNotAtomic);
    }
    // The key was held for the first copy. If the second copy ran, the refusal in between has freed the key.
    has_duplicate.then_some(Cause::RefusalFreesOrOverwritesKey)
}

/// Whether the service's own code turned a request away. A rate limit usually comes before that code.
fn was_turned_away(exchange: &Exchange) -> bool {
    exchange.reply().is_some_and(|reply| !reply.is_success()) && !exchange.is_rate_limited()
}
