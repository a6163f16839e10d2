//! The probe has found a duplicate. Does the service recognise the repeats of a completed request at all?
//!
//! The *diagnosis trial* completes a request, which makes order 1. It repeats that request as simultaneous *copies*,
//! and then as *retries*, one after another. A repeat *runs* if the service executes its handler again. A star marks a
//! repeat that ran, and so made a new order. The other numbers are replays.
//!
//! | Orders that the copies get | Orders that the retries get | Pattern |
//! |---|---|---|
//! | 1, 1 | 1, 1, 1 | `NoneRuns` |
//! | 2*, 2 | 2, 2, 2 | `KeyLostOnce` |
//! | 1, 1, and later 2*, 2 | 2, 2, 2 | `KeyLostOnce` |
//! | 1, 1 | 2*, 2, 2 | `KeyLostOnce` |
//! | 2*, 1 | 1, 2, 1 | `OncePerWorker` |
//! | 1, 1 | 2*, 1, 2 | `OncePerWorker` |
//! | 1, 1 | 2*, 2, 3* | `KeyLostRepeatedly` |
//! | 2*, and a 409 | 3*, 4*, 5* | `AllRunUnlessLocked` |
//! | 2*, 3* | 4*, 5*, 6* | `AllRun` |

use super::handler_runs::{are_probably_different, count_handler_runs};
use crate::probe::catalog::COPIES_PER_ROUND;
use crate::probe::comparison::{ResponseComparison, ResultRelation};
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

/// `None` if the trial is missing, or cannot show which repeats ran.
pub(super) fn classify_repeats(observations: &Observations) -> Option<RepeatPattern> {
    let trial = observations.diagnosis_trial.as_ref()?;
    let retries_sent = trial.with_role(Role::Retry).count() as u64;
    // A problem, such as a failed count, leaves the evidence incomplete. Copies alone cannot show a pattern, because
    // they have no known sequence.
    if trial.problem.is_some() || retries_sent == 0 {
        return None;
    }

    // Give up if neither a count nor the responses can tell a run from a replay, as when every response is `{"ok":
    // true}`. `comparison` knows which fields of a response identify an order.
    let comparison = observations.learn_comparison();
    let has_count = observations.counted_effects(trial).is_some();
    let shows_which_ran =
        has_count || comparison.can_tell_results_apart() || any_result_differs_from_first(trial, &comparison);
    if !shows_which_ran {
        return None;
    }

    let copies_that_ran = count_handler_runs(trial, observations, |exchange| exchange.role == Role::Copy);
    let retries_that_ran = count_handler_runs(trial, observations, |exchange| exchange.role == Role::Retry);

    if copies_that_ran == 0 && retries_that_ran == 0 {
        return Some(RepeatPattern::NoneRuns);
    }

    // A key store holds only the latest order for a key. So if order 1 is still replayed once order 2 exists, a second
    // worker seems to have a store of its own.
    let is_any_retry_recognised = retries_that_ran < retries_sent;
    let shows_second_store = if retries_that_ran == 0 {
        // A copy made order 2.
        first_result_may_outlast_new_one(trial, observations, &comparison)
    } else {
        // A retry made order 2. Retries have a sequence, so order 1 must come back afterwards, as when they get the
        // orders 2, 1 and 2.
        is_any_retry_recognised && replays_older_result(trial, &comparison)
    };

    Some(if shows_second_store {
        RepeatPattern::OncePerWorker
    } else if retries_that_ran <= 1 {
        RepeatPattern::KeyLostOnce
    } else if is_any_retry_recognised {
        RepeatPattern::KeyLostRepeatedly
    } else if trial.with_role(Role::Copy).any(|copy| copy.is_refused_with(409)) {
        RepeatPattern::AllRunUnlessLocked
    } else {
        RepeatPattern::AllRun
    })
}

fn any_result_differs_from_first(trial: &Trial, comparison: &ResponseComparison) -> bool {
    trial
        .first()
        .success()
        .is_some_and(|first| trial.successes().any(|reply| are_probably_different(comparison, reply, first)))
}

/// Whether a repeat may have got order 1 during or after the copy that made order 2. If order 1 came only before that, the
/// key may simply have expired in between.
fn first_result_may_outlast_new_one(
    trial: &Trial,
    observations: &Observations,
    comparison: &ResponseComparison,
) -> bool {
    let Some((first, repeats)) = trial.exchanges.split_first() else { return false };
    // Only a clear difference rules the first result out, because even a replay may differ a little.
    let has_new_result = |repeat: &Exchange| match (repeat.success(), first.success()) {
        (Some(reply), Some(original)) => comparison.compare_results(reply, original) == ResultRelation::Different,
        _ => false,
    };
    // A copy that was told to come back later got no order.
    let is_deferred_copy = |repeat: &Exchange| repeat.role == Role::Copy && repeat.is_retry_later_error();
    let first_new = repeats.iter().find(|repeat| has_new_result(repeat));
    let mut candidates = repeats.iter().filter(|repeat| {
        !has_new_result(repeat)
            && !is_deferred_copy(repeat)
            && first_new.is_none_or(|new| repeat.ended_at > new.sent_at)
    });

    // A refusal, or a response such as `{"ok": true}`, may belong to either order. It counts only if the first burst ran,
    // which comes too soon for a key to expire.
    let first_burst_end = trial.with_role(Role::Copy).take(COPIES_PER_ROUND).map(|copy| copy.ended_at).max();
    let is_in_first_burst =
        |exchange: &Exchange| exchange.role == Role::Copy && Some(exchange.ended_at) <= first_burst_end;
    let has_first_burst_run = count_handler_runs(trial, observations, is_in_first_burst) > 0;
    candidates.any(|repeat| has_first_burst_run || (first_new.is_some() && repeat.success().is_some()))
}

/// Whether a result was replayed after a later one had been made.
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
