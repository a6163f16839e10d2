//! Estimates which requests of a trial caused its effects.
//!
//! For example, the count rises by one after three simultaneous copies. Two were refused, so the third gets the effect.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. An *exchange* is one request and how it
//! ended.

use super::task;
use crate::probe::observations::Counting;
use crate::probe::trial::{Exchange, Role, Trial};

/// Keeps a record small if the count jumps.
const EFFECTS_MAX: u64 = 1_000;

/// How well a request explains an effect, best first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum WriterRank {
    /// The first request with its key on which the probe hung up.
    FirstAbandoned,
    NewResult,
    Unclear,
    RefusedOrReplayed,
}

/// The number of effects of each exchange. Without a count, each new result is one.
pub(super) fn attribute_effects(trial: &Trial, counting: Counting) -> Vec<u64> {
    let exchanges = &trial.exchanges;
    let Counting::Reliable { unit } = counting else {
        return (0..exchanges.len())
            .map(|index| is_new_result(&exchanges[index], &exchanges[..index]).into())
            .collect();
    };

    let mut effects = vec![0; exchanges.len()];
    let mut start = 0;
    for (end, exchange) in exchanges.iter().enumerate() {
        let Some(counted) = exchange.counted else { continue };

        // The requests since the previous count, likeliest writer first.
        let mut writers: Vec<usize> = (start..=end).collect();
        writers.sort_by_key(|&index| writer_rank(&exchanges[index], &exchanges[..index]));
        start = end + 1;

        for _ in 0..counted.div_ceil(unit).min(EFFECTS_MAX) {
            // Every task gets its first effect before any gets a second, and so does every request.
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
        .filter(|other| task(other) == task(exchange) && !other.is_marked_replay())
        .filter_map(Exchange::success)
        .all(|other| reply.evidence.is_distinct_from(&other.evidence))
}

/// Whether the exchange at `index`, or another of the same task, has been given an effect.
fn task_has_effect(index: usize, exchanges: &[Exchange], effects: &[u64]) -> bool {
    let own_task = task(&exchanges[index]);
    exchanges.iter().zip(effects).any(|(other, count)| *count > 0 && task(other) == own_task)
}
