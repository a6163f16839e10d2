//! Counts a task's effects from the database writes that the service logged for it, or else from the responses.
//!
//! Suppose that `POST /charges` without a key times out, and its retry succeeds:
//!
//! | The log has | Counted effects | Uncertain effects | [`EffectVisibility`] |
//! |---|---|---|---|
//! | Two deliveries, each with an `INSERT` | 2 | 0 | `Observed` |
//! | Two deliveries with status 201, and no writes | 2 | 0 | `Inferred` |
//! | One delivery with status 201, and one with 500, and no writes | 1 | 1 | `Partial` |
//! | Only the client's side | 0 | 2 | `Unobserved` |
//!
//! An *uncertain* effect is possible, but not proven. In the last row, the success implies an effect, but the log does
//! not show which call made it: the first may have been lost, or the retry may have been deduplicated.

mod client;
mod repeated_errors;
mod service;
mod writes;

use std::collections::BTreeMap;

pub(super) use self::repeated_errors::mark_repeated_errors_ambiguous;
use super::access::Access;
use super::task::{Delivery, EffectVisibility, Task};
use crate::evidence::Source;

/// What is known about the completeness of a task's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogCoverage {
    /// Whether every effect is in the log, as in a run that retryscope exported.
    pub shows_every_effect: bool,
    /// Whether sampling may have dropped a part of the task, as when its entries are in several OpenTelemetry traces.
    /// If not, a call that timed out without a logged delivery never arrived.
    pub may_have_sampling_gaps: bool,
}

impl LogCoverage {
    /// An event log may omit effects. It is not sampled, so no part of it is dropped.
    pub(super) const EVENT_LOG: Self = Self { shows_every_effect: false, may_have_sampling_gaps: false };
    /// The same is true of an agent's transcript.
    pub(super) const TRANSCRIPT: Self = Self::EVENT_LOG;
}

/// Counts a task's effects, and returns true. If the task only reads, leaves it alone and returns false.
pub(super) fn count_effects_unless_read_only(task: &mut Task, coverage: LogCoverage) -> bool {
    let log_shows_writes = coverage.shows_every_effect || task.deliveries().any(Delivery::are_writes_logged);
    let only_reads = if log_shows_writes {
        // A call that is named like a read still counts if the log shows that it wrote.
        task.access == Access::Read && !task.deliveries().any(has_certain_or_uncertain_effects)
    } else {
        task.access == Access::Read || is_graphql_query(task)
    };
    if only_reads {
        return false;
    }

    if coverage.shows_every_effect {
        task.effect_source = Some(Source::Observed);
        task.uncertain_effects = task.uncertain_effects_of_deliveries();
    } else if task.deliveries().next().is_none() {
        // This leaves `effect_source` unset if the responses prove too little.
        client::count_from_client(task);
    } else {
        let source = if log_shows_writes { Source::Observed } else { Source::Inferred };
        task.effect_source = Some(source);
        writes::discount_writes_of_replays(task);
        service::count_from_service(task, source, coverage);
    }
    doubt_effects_of_reworded_retries(task);
    task.effect_visibility = effect_visibility(task);
    true
}

/// Sums up whether the count is good enough for a verdict. `Unobserved` and `Partial` are not.
fn effect_visibility(task: &Task) -> EffectVisibility {
    let Some(source) = task.effect_source else { return EffectVisibility::Unobserved };
    if task.uncertain_effects > 0 {
        match task.effect_count() {
            0 => return EffectVisibility::Unobserved,
            1 => return EffectVisibility::Partial,
            // Two effects are a duplicate, however many more there were.
            _ => {}
        }
    }
    match source {
        Source::Observed => EffectVisibility::Observed,
        Source::Inferred => EffectVisibility::Inferred,
    }
}

/// GraphQL sends both queries and mutations with `POST`. The request is taken for a query if each delivery read from
/// the database, and shows no effect.
fn is_graphql_query(task: &Task) -> bool {
    task.operation.ends_with("graphql")
        && task.deliveries().next().is_some()
        && task.deliveries().all(|delivery| delivery.has_database_reads && delivery.effect_source.is_none())
}

const fn has_certain_or_uncertain_effects(delivery: &Delivery) -> bool {
    !delivery.effect_times.is_empty() || delivery.uncertain_effects > 0
}

/// A call and its exact retries certainly belong together, and share a `certain_group` number. A reworded retry starts
/// a new group, because it may really be another task. One effect in each group therefore proves no duplicate. So only
/// the group with the most effects counts, and the other effects become uncertain.
fn doubt_effects_of_reworded_retries(task: &mut Task) {
    if task.calls.iter().all(|call| call.certain_group == task.calls[0].certain_group) {
        return;
    }

    let mut effects_by_group: BTreeMap<usize, usize> = BTreeMap::new();
    for call in &task.calls {
        *effects_by_group.entry(call.certain_group).or_default() += call.effect_count();
    }
    // `max_by_key` returns the last of several equal groups, so reversing makes the first one win.
    let counted_group = effects_by_group.iter().rev().max_by_key(|(_, effects)| **effects).map(|(group, _)| *group);
    let other_calls = task.calls.iter_mut().filter(|call| Some(call.certain_group) != counted_group);
    for delivery in other_calls.flat_map(|call| &mut call.deliveries) {
        let doubted_effects = std::mem::take(&mut delivery.effect_times).len();
        delivery.uncertain_effects += doubted_effects;
        // The task's total has already been summed, so it must be kept in step.
        task.uncertain_effects += doubted_effects;
    }
}
