//! Why did simultaneous *copies* of a new request make two orders?
//!
//! Before a request runs, it must *claim* its key: check that the key is free, and mark it as taken. The service should
//! refuse the other copies meanwhile. Suppose that the copies A and C ran, and B was refused.
//!
//! | Cause | Meaning |
//! |---|---|
//! | `ClaimNotAtomic` | A and C both found the key free, before either had marked it. |
//! | `RefusalFreesOrOverwritesKey` | Refusing B freed the key for C, or overwrote its record. |
//! | `ClaimNotAtomicOrRefusalFreesKey` | No trial has told these two mistakes apart. |

use super::handler_runs::count_handler_runs;
use crate::probe::judge::Cause;
use crate::probe::observations::Observations;
use crate::probe::trial::{Exchange, Role, Trial};

/// `race` is the trial whose copies made the duplicate.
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
    // If the copies overlapped, the service may have handled them in either order. Then the refusal of either one may
    // have freed the key for the other.
    if second_copy.sent_at < first_copy.ended_at {
        return None;
    }

    let has_duplicate = count_handler_runs(trial, observations, |_| true) > 1;
    if !counts_as_refused(first_copy) {
        // The first copy ran before anything was refused, so no refusal was needed for a duplicate.
        let ran_without_refusal = has_duplicate && first_copy.success().is_some();
        return ran_without_refusal.then_some(Cause::ClaimNotAtomic);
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
