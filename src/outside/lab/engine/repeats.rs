//! Finds the write requests (*calls*) of a failed run that repeated an earlier one. The report explains the duplicate
//! by one of them, and does not list them as tasks of their own.
//!
//! There are two sources:
//!
//! - The run's events show two effects for one task.
//! - The lab's [`Ledger`], which groups calls into tasks, suspects a *changed retry*. That differs so much from its
//!   first attempt that it was taken for a new task. For example, two tasks took effect under `--expect 1`.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::fault::RequestDelivery;
use retryscope_core::sim::live::{Entry, Live};
use retryscope_core::trace::Verdict;

use super::ledger_index;
use crate::evidence::{Assessment, ChangedRetry, Doubt, Ledger, NameComparison};

/// Two effects of one task that come from separate deliveries.
#[derive(Clone, Debug)]
pub(crate) struct RepeatedEffect {
    pub first: Entry,
    pub second: Entry,
    /// Whether the two values of the `--key` field are the same. `None` unless both requests have that field, and
    /// neither has an idempotency key.
    pub task_names: Option<NameComparison>,
    pub has_same_caller: bool,
}

#[derive(Default)]
pub(super) struct Repeats {
    /// The calls that the report must not list as tasks of their own, numbered from 0.
    pub calls: BTreeSet<usize>,
    /// The pair by which the report explains a duplicate.
    pub example: Option<RepeatedEffect>,
}

impl Repeats {
    pub(super) fn find(ledger: &Ledger, assessment: &Assessment, live: &Live) -> Self {
        let changed_retries = ledger.changed_retries();
        match assessment.verdict {
            // More tasks took effect than were expected, so some of them must be changed retries.
            Some(Verdict::Duplicate) if ledger.has_surplus_task() => {
                let with_two_effects: Vec<_> = changed_retries.filter(|retry| retry.have_both_taken_effect).collect();
                Self::of_duplicate(&with_two_effects, ledger, live)
            }
            Some(Verdict::Duplicate) => Self::of_duplicate(&[], ledger, live),
            // The verdict is unknown, and a warning already says that such a request may be a retry or a new task.
            None if assessment.doubts.contains(&Doubt::PossibleRetry) => {
                Self { calls: changed_retries.map(|retry| retry.retry_call).collect(), example: None }
            }
            None | Some(Verdict::ExactlyOnce | Verdict::Missing) => Self::default(),
        }
    }

    fn of_duplicate(changed_retries: &[ChangedRetry], ledger: &Ledger, live: &Live) -> Self {
        let in_events = repeats_in_events(live);
        let mut calls: BTreeSet<usize> = changed_retries.iter().map(|retry| retry.retry_call).collect();
        calls.extend(in_events.iter().map(|[_, second]| ledger_index(second.call)));

        // Prefer a changed retry as the example. The events attach a surplus effect to the latest task, which need not
        // be the task that it repeats: after the orders A and B, a changed retry of A can appear as a duplicate of B.
        let pair = changed_retries.first().and_then(|retry| effects_of(*retry, live)).or(in_events.first().copied());
        let example = pair.map(|[first, second]| {
            let both_calls = [ledger_index(first.call), ledger_index(second.call)];
            RepeatedEffect {
                first: *first,
                second: *second,
                task_names: ledger.compare_names(both_calls),
                has_same_caller: ledger.have_same_caller(both_calls),
            }
        });
        Self { calls, example }
    }
}

/// Pairs a task's first effect with each further one. The effects of one delivery, as in a batch, are not repeats.
fn repeats_in_events(live: &Live) -> Vec<[&Entry; 2]> {
    let mut first_by_task = BTreeMap::new();
    let mut pairs = Vec::new();
    for entry in live.charges() {
        let first = *first_by_task.entry(entry.task.index()).or_insert(entry);
        let is_other_delivery = first.call != entry.call || was_redelivered(live, entry.call);
        if first.charge != entry.charge && is_other_delivery {
            pairs.push([first, entry]);
        }
    }
    pairs
}

fn was_redelivered(live: &Live, call: u32) -> bool {
    let fault = live.trace().scenario().fault.plan.call(call);
    fault.is_some_and(|fault| matches!(fault.request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. }))
}

fn effects_of(retry: ChangedRetry, live: &Live) -> Option<[&Entry; 2]> {
    let first = live.charges().iter().find(|entry| ledger_index(entry.call) == retry.first_call)?;
    let second = live.charges().iter().find(|entry| ledger_index(entry.call) == retry.retry_call)?;
    Some([first, second])
}
