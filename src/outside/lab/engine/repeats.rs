//! Finds the write requests (*calls*) of a failed run that repeated an earlier one. The report explains the duplicate
//! by one of them, and does not list them as tasks of their own.
//!
//! A repeat shows in one of two ways:
//!
//! - The run's events, which `live` holds, show two effects for one task.
//! - A *changed retry* differs so much from its first attempt that it looks like a new task. For example, two tasks
//!   seem to have taken effect, although the user stated with `--expect 1` that there is only one.
//!
//! The type [`Ledger`] finds the changed retries. It is not the service's ledger, but the lab's own record of the
//! calls, grouped into tasks.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::fault::RequestDelivery;
use retryscope_core::sim::live::{Entry, Live};
use retryscope_core::trace::Verdict;

use super::call_index;
use crate::evidence::{Assessment, ChangedRetry, Doubt, Ledger, NameComparison};

/// Two effects of one task that come from separate deliveries.
#[derive(Clone, Debug)]
pub(crate) struct RepeatedEffect {
    pub first: Entry,
    pub second: Entry,
    /// Whether the two requests have the same task name, such as their `order_id` under `--key order_id`. `None` if
    /// either request has no task name, or has an idempotency key.
    pub name_comparison: Option<NameComparison>,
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
            // The verdict is unknown, because a request may be either a changed retry or a new task. A warning already
            // says so, and the report need not list that request again.
            None if assessment.doubts.contains(&Doubt::PossibleRetry) => {
                Self { calls: changed_retries.map(|retry| retry.retry_call).collect(), example: None }
            }
            None | Some(Verdict::ExactlyOnce | Verdict::Missing) => Self::default(),
        }
    }

    fn of_duplicate(changed_retries: &[ChangedRetry], ledger: &Ledger, live: &Live) -> Self {
        let in_events = repeats_in_events(live);
        let mut calls: BTreeSet<usize> = changed_retries.iter().map(|retry| retry.retry_call).collect();
        calls.extend(in_events.iter().map(|[_, second]| call_index(second.call)));

        // Prefer a changed retry as the example, because the events can pair the wrong calls. Under `--expect 2`, the
        // events allow only two tasks, and add any further effect to the latest task. So after the orders A and B, they
        // show a changed retry of A as a duplicate of B.
        let pair = changed_retries.first().and_then(|retry| effects_of(*retry, live)).or(in_events.first().copied());
        let example = pair.map(|[first, second]| {
            let both_calls = [call_index(first.call), call_index(second.call)];
            RepeatedEffect {
                first: *first,
                second: *second,
                name_comparison: ledger.compare_names(both_calls),
                has_same_caller: ledger.have_same_caller(both_calls),
            }
        });
        Self { calls, example }
    }
}

/// Pairs a task's first effect with each further effect. A batch request can have several effects although it was
/// delivered only once, and those effects are not repeats.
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
    let first = live.charges().iter().find(|entry| call_index(entry.call) == retry.first_call)?;
    let second = live.charges().iter().find(|entry| call_index(entry.call) == retry.retry_call)?;
    Some([first, second])
}
