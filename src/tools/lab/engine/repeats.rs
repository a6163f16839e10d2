//! Finds the calls of a failed run that repeated an earlier one. The report explains the duplicate by one of them, and
//! does not list them as tasks of their own.
//!
//! The calls are grouped into tasks twice: by the [`Ledger`] for the verdict, and by the simulator for the trace.
//! Suppose that an order times out, the client resends it, and both calls take effect. There are two cases:
//!
//! - The retry is recognised, so both groupings have one task with two effects.
//! - The retry has a new order ID, so the ledger counts a second task. It only *suspects* a retry, because the call
//!   followed a failure. The retry is *confirmed* if more tasks took effect than expected, as with `--expect 1`.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::fault::RequestDelivery;
use retryscope_core::sim::live::{Entry, LiveSimulator};
use retryscope_core::trace::Verdict;

use super::call_index;
use crate::evidence::{Assessment, ChangedRetry, Doubt, EffectsByEndpoint, Ledger, OperationIdComparison, Surplus};

/// Two effects of one task that come from separate deliveries.
#[derive(Clone, Debug)]
pub(crate) struct RepeatedEffect {
    pub first: Entry,
    pub second: Entry,
    /// Whether the service could have recognised the repeat by a task field such as `order_id`. `None` if either
    /// request lacks that field, or has an idempotency key, which the service should have used instead.
    pub operation_id_comparison: Option<OperationIdComparison>,
    pub has_same_caller: bool,
    /// Whether the requests differ in more than their keys, UUIDs and times, so that the second need not be a retry.
    pub has_other_values: bool,
    /// Whether these are two steps of the client, which the trace pairs only because fewer effects were expected.
    pub is_next_step: bool,
}

impl RepeatedEffect {
    fn new([first, second]: [&Entry; 2], ledger: &Ledger) -> Self {
        let both_calls = [call_index(first.call), call_index(second.call)];
        Self {
            first: *first,
            second: *second,
            operation_id_comparison: ledger.compare_operation_ids(both_calls),
            has_same_caller: ledger.have_same_caller(both_calls),
            has_other_values: ledger.have_other_values(both_calls),
            is_next_step: !ledger.has_duplicated_task() && ledger.is_next_step(both_calls),
        }
    }

    /// Whether the client sent one request, and the network delivered it twice.
    pub(crate) const fn is_copy(&self) -> bool {
        self.first.call == self.second.call
    }
}

#[derive(Default)]
pub(super) struct Repeats {
    /// The calls that the report must not list as tasks of their own, numbered from 0.
    pub calls: BTreeSet<usize>,
    /// The pair by which the report explains a duplicate, or a possible one if the verdict is unknown.
    pub example: Option<RepeatedEffect>,
    /// The write behind a duplicate, if it is not the one that got the fault.
    pub surplus: Option<Surplus>,
}

impl Repeats {
    pub(super) fn find(
        ledger: &Ledger,
        assessment: &Assessment,
        simulator: &LiveSimulator,
        fault_free: Option<&EffectsByEndpoint>,
    ) -> Self {
        let suspected_retries = ledger.changed_retries();
        match assessment.verdict {
            Some(Verdict::Duplicate) => {
                let confirmed_retries = if ledger.has_surplus_task() {
                    suspected_retries.filter(|retry| retry.have_both_taken_effect).collect()
                } else {
                    // Every suspect may be a task that the client intended.
                    Vec::new()
                };
                Self::of_duplicate(&confirmed_retries, ledger, simulator, fault_free)
            }
            // The verdict is unknown, because a request may be either a retry or a new task. A warning already says so,
            // and the report need not list that request again.
            None if assessment.doubts.contains(&Doubt::PossibleRetry) => {
                let suspected_retries: Vec<_> = suspected_retries.collect();
                let with_both_effects = suspected_retries.iter().find(|retry| retry.have_both_taken_effect);
                let pair =
                    with_both_effects.and_then(|retry| effects_of([retry.first_call, retry.retry_call], simulator));
                Self {
                    calls: suspected_retries.iter().map(|retry| retry.retry_call).collect(),
                    example: pair.map(|pair| RepeatedEffect::new(pair, ledger)),
                    surplus: None,
                }
            }
            None | Some(Verdict::ExactlyOnce | Verdict::Missing) => Self::default(),
        }
    }

    fn of_duplicate(
        confirmed_retries: &[ChangedRetry],
        ledger: &Ledger,
        simulator: &LiveSimulator,
        fault_free: Option<&EffectsByEndpoint>,
    ) -> Self {
        let pairs_in_trace = repeats_in_trace(simulator);
        let mut calls: BTreeSet<usize> = confirmed_retries.iter().map(|retry| retry.retry_call).collect();
        // The simulator numbers its calls from 1, which `call_index` converts.
        calls.extend(pairs_in_trace.iter().map(|[_, second]| call_index(second.call)));

        // Prefer a confirmed retry as the example, because the simulator can pair the wrong calls. Suppose that the
        // user expects two effects, and the client sends order A, order B, and A again with a new ID. The simulator
        // assigns any surplus effect to the latest task, so it shows that retry as a duplicate of B.
        let confirmed_calls = confirmed_retries.first().map(|retry| [retry.first_call, retry.retry_call]);
        let surplus = if confirmed_calls.is_none() { ledger.surplus_beside_fault(fault_free) } else { None };
        let known_calls = match surplus {
            Some(Surplus::RepeatedWrite(calls)) => Some(calls),
            Some(Surplus::AddedWrite { .. }) | None => confirmed_calls,
        };
        // The report names the write that got the fault, so a pair of that write comes before any other.
        let is_faulted = |entry: &&Entry| ledger.was_faulted(ledger.task_of(call_index(entry.call)));
        let faulted_pair = pairs_in_trace.iter().find(|pair| pair.iter().all(is_faulted));
        let likeliest_pair = faulted_pair.or(pairs_in_trace.first()).copied();
        let pair = known_calls.and_then(|calls| effects_of(calls, simulator)).or(likeliest_pair);
        Self { calls, example: pair.map(|pair| RepeatedEffect::new(pair, ledger)), surplus }
    }
}

/// Pairs a task's first effect with each further effect. A batch request can have several effects although it was
/// delivered only once, and those effects are not repeats.
fn repeats_in_trace(simulator: &LiveSimulator) -> Vec<[&Entry; 2]> {
    let mut first_by_task = BTreeMap::new();
    let mut pairs = Vec::new();
    for entry in simulator.charges() {
        let first = *first_by_task.entry(entry.task.index()).or_insert(entry);
        let is_later_effect = first.charge != entry.charge;
        let is_other_delivery = first.call != entry.call || was_redelivered(simulator, entry.call);
        if is_later_effect && is_other_delivery {
            pairs.push([first, entry]);
        }
    }
    pairs
}

/// Whether the call's fault is one that delivers a request more than once.
pub(super) fn was_redelivered(simulator: &LiveSimulator, call: u32) -> bool {
    let fault = simulator.trace().scenario().fault.plan.call(call);
    fault.is_some_and(|fault| matches!(fault.request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. }))
}

/// The first effect of each call.
fn effects_of(calls: [usize; 2], simulator: &LiveSimulator) -> Option<[&Entry; 2]> {
    let [first, second] = calls.map(|call| simulator.charges().iter().find(|entry| call_index(entry.call) == call));
    Some([first?, second?])
}
