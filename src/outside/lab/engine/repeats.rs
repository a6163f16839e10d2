//! Decides which requests of a failed run were repeats, so that its cause and its list of tasks agree with its events.
//!
//! A *changed retry* differs so much from its first attempt that it was taken for a new task. If `--expect 1` meets two
//! tasks with one effect each, such a pair explains the duplicate.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::fault::RequestDelivery;
use retryscope_core::sim::live::{Entry, Live};
use retryscope_core::trace::Verdict;

use crate::evidence::{Assessment, ChangedRetry, Doubt, Ledger, Names};

/// Two effects of one task that come from separate deliveries.
#[derive(Clone, Debug)]
pub(crate) struct RepeatedEffect {
    pub first: Entry,
    pub second: Entry,
    /// Whether the two values of the `--key` field are the same. `None` unless both requests have that field, and no
    /// idempotency key.
    pub names: Option<Names>,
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
        let retries = ledger.changed_retries();
        match assessment.verdict {
            Some(Verdict::Duplicate) if ledger.has_surplus_task() => {
                let effective: Vec<_> = retries.filter(|retry| retry.have_both_taken_effect).collect();
                Self::of_duplicate(&effective, ledger, live)
            }
            Some(Verdict::Duplicate) => Self::of_duplicate(&[], ledger, live),
            // The doubt already says that such a request may be a retry or a new task.
            None if assessment.doubts.contains(&Doubt::PossibleRetry) => {
                Self { calls: retries.map(|retry| retry.retry_call).collect(), example: None }
            }
            None | Some(Verdict::ExactlyOnce | Verdict::Missing) => Self::default(),
        }
    }

    fn of_duplicate(retries: &[ChangedRetry], ledger: &Ledger, live: &Live) -> Self {
        let shown = shown_in_events(live);
        let mut calls: BTreeSet<usize> = retries.iter().map(|retry| retry.retry_call).collect();
        calls.extend(shown.iter().map(|[_, second]| call_index(second)));

        // The events attach a surplus effect to the latest task, which need not be the one that it repeats.
        let pair = retries.first().and_then(|retry| effects_of(*retry, live)).or(shown.first().copied());
        let example = pair.map(|pair @ [first, second]| RepeatedEffect {
            first: *first,
            second: *second,
            names: ledger.compare_names(pair.map(call_index)),
            has_same_caller: ledger.have_same_caller(pair.map(call_index)),
        });
        Self { calls, example }
    }
}

/// Pairs a task's first effect with each further one. The effects of one delivery, as in a batch, are no repeats.
fn shown_in_events(live: &Live) -> Vec<[&Entry; 2]> {
    let mut first_by_task = BTreeMap::new();
    let mut pairs = Vec::new();
    for entry in live.charges() {
        let first = *first_by_task.entry(entry.task.index()).or_insert(entry);
        let is_other_delivery = first.call != entry.call || was_copied(live, entry.call);
        if first.charge != entry.charge && is_other_delivery {
            pairs.push([first, entry]);
        }
    }
    pairs
}

fn was_copied(live: &Live, call: u32) -> bool {
    let fault = live.trace().scenario().fault.plan.call(call);
    fault.is_some_and(|fault| matches!(fault.request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. }))
}

fn effects_of(retry: ChangedRetry, live: &Live) -> Option<[&Entry; 2]> {
    let calls = [retry.first_call, retry.retry_call];
    let [first, second] = calls.map(|call| live.charges().iter().find(|entry| call_index(entry) == call));
    Some([first?, second?])
}

const fn call_index(entry: &Entry) -> usize {
    entry.call as usize - 1
}
