//! Estimates which requests of a *trial*, one experiment of the probe, caused its effects.
//!
//! The probe counts the service's effects only after some of the requests. For example, the count rises by one after
//! three simultaneous copies. Two were refused, so the third gets the effect.

use super::task_of;
use crate::probe::observations::Counting;
use crate::probe::trial::{Exchange, Role, Trial};

/// Keeps a record small if the count jumps.
const EFFECTS_MAX: u64 = 1_000;

/// How well a request explains an effect, best first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum WriterRank {
    /// The probe hung up on this request, and on no earlier request with its key. The probe never saw the result, so a
    /// later replay of that result looks new. That is why this rank comes before `NewResult`.
    FirstAbandoned,
    NewResult,
    Unclear,
    RefusedOrReplayed,
}

/// The number of effects of each request. Without a count, each new result is one.
pub(super) fn attribute_effects(trial: &Trial, counting: Counting) -> Vec<u64> {
    let exchanges = &trial.exchanges;
    let Counting::Reliable { increase_per_effect } = counting else {
        return (0..exchanges.len())
            .map(|index| u64::from(is_new_result(&exchanges[index], &exchanges[..index])))
            .collect();
    };

    let mut effects = vec![0; exchanges.len()];
    let mut start = 0;
    for (end, exchange) in exchanges.iter().enumerate() {
        let Some(increase) = exchange.count_increase else { continue };

        // The requests since the previous count, likeliest writer first.
        let mut writers: Vec<usize> = (start..=end).collect();
        writers.sort_by_key(|&index| writer_rank(&exchanges[index], &exchanges[..index]));
        start = end + 1;

        // If each order writes two rows, `increase_per_effect` is 2, and an increase of 4 is two effects.
        let new_effects = increase.div_ceil(increase_per_effect).min(EFFECTS_MAX);
        for _ in 0..new_effects {
            // Prefer a request whose task has no effect yet, then the request with the fewest effects. In a tie, the
            // likeliest writer wins.
            let next =
                writers.iter().min_by_key(|&&index| (task_has_effect(index, exchanges, &effects), effects[index]));
            if let Some(&writer) = next {
                effects[writer] += 1;
            }
        }
    }
    effects
}

fn writer_rank(exchange: &Exchange, earlier: &[Exchange]) -> WriterRank {
    let is_first_abandoned = exchange.role == Role::Abandoned
        && !earlier.iter().any(|other| other.role == Role::Abandoned && other.key == exchange.key);
    if is_first_abandoned {
        WriterRank::FirstAbandoned
    } else if is_new_result(exchange, earlier) {
        WriterRank::NewResult
    } else if exchange.is_refused() || exchange.is_marked_replay() {
        WriterRank::RefusedOrReplayed
    } else {
        WriterRank::Unclear
    }
}

/// Whether a request succeeded with a result that no earlier request of its task had.
fn is_new_result(exchange: &Exchange, earlier: &[Exchange]) -> bool {
    let Some(reply) = exchange.success() else { return false };
    if reply.is_marked_replay {
        return false;
    }
    earlier
        .iter()
        .filter(|other| task_of(other) == task_of(exchange) && !other.is_marked_replay())
        .filter_map(Exchange::success)
        .all(|other| reply.has_other_id_or_numbers(other))
}

/// Whether the exchange at `index`, or another of the same task, has been given an effect.
fn task_has_effect(index: usize, exchanges: &[Exchange], effects: &[u64]) -> bool {
    let own_task = task_of(&exchanges[index]);
    exchanges.iter().zip(effects).any(|(other, count)| *count > 0 && task_of(other) == own_task)
}
