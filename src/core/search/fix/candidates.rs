//! The variants of a retry policy that a search for a fix tries.

use crate::model::strategy::{Attempts, KeySource, OnExhausted, Reaction, SuccessCache, Transport, Verify};
use crate::model::{Scenario, Strategy};

/// The candidates: the scenario's strategy combined with each key, each lookup, 1 to 3 attempts, and a final report of
/// "failed" or "unknown". If the strategy has defects, such as reporting an error as a success, each combination
/// appears with and without those defects.
///
/// If an SDK retries too (`transport`), there are two more variants: the SDK repeats the key, or it does not retry.
pub(crate) fn candidates(scenario: &Scenario) -> Vec<Strategy> {
    let original = &scenario.strategy.with_plain_key();
    let mut all = vec![original.clone()];
    if let Some(transport) = &original.transport {
        let with_same_key = Transport { repeats_key: true, ..transport.clone() };
        let others = [Some(with_same_key), None].map(|transport| Strategy { transport, ..original.clone() });
        all.extend(others.into_iter().filter(|other| other != original));
    }

    // Each of the following steps multiplies the list.
    for strategy in all.clone() {
        push_if_new(&mut all, without_defects(&strategy));
    }
    // The caller may pin a `PerIntent` key, with the material arguments of its run.
    vary(&mut all, &[KeySource::None, KeySource::PerAttempt, KeySource::PerIntent], |strategy, key| strategy.key = key);
    vary(&mut all, &[Verify::None, Verify::LookAlike, Verify::ByKey], |strategy, verify| {
        // A candidate with a new lookup asks a person if that lookup fails.
        if verify != Verify::None && verify != strategy.verify {
            strategy.on_unverified = Reaction::Escalate;
        }
        strategy.verify = verify;
    });
    vary(&mut all, &[1, 2, 3].map(Attempts::new), |strategy, attempts| strategy.max_attempts = attempts);
    vary(&mut all, &[OnExhausted::Failed, OnExhausted::Escalate], |strategy, end| strategy.on_exhausted = end);

    // A lookup by key needs a key and a service that supports it. The original strategy always stays.
    all.retain(|strategy| {
        let can_look_up_key = strategy.key != KeySource::None && scenario.contract.reads.by_key;
        strategy.verify != Verify::ByKey || can_look_up_key || strategy == original
    });
    all
}

/// Extends `all` with every variation of one setting.
fn vary<T: Clone>(all: &mut Vec<Strategy>, values: &[T], set: fn(&mut Strategy, T)) {
    for strategy in all.clone() {
        for value in values {
            let mut variant = strategy.clone();
            set(&mut variant, value.clone());
            push_if_new(all, variant);
        }
    }
}

fn push_if_new(all: &mut Vec<Strategy>, strategy: Strategy) {
    if !all.contains(&strategy) {
        all.push(strategy);
    }
}

/// Removes the defects that no idempotency key can fix: errors reported as success, a cache of results (`memo`) that
/// goes by arguments, and arguments that change between attempts (`drift`).
fn without_defects(original: &Strategy) -> Strategy {
    let mut strategy = original.clone();
    let Strategy { on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, .. } = &mut strategy;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable] {
        if *reaction == Reaction::Completed {
            *reaction = Reaction::Retry;
        }
    }
    if strategy.on_unverified == Reaction::Completed {
        strategy.on_unverified = Reaction::Escalate;
    }
    if strategy.memo == SuccessCache::ByArguments {
        strategy.memo = SuccessCache::ByTask;
    }
    Strategy { drift: None, ..strategy }
}
