//! The variants of a retry policy among which a search looks for a fix.

use crate::model::strategy::{Attempts, KeyPolicy, OnExhausted, Reaction, SuccessCache, Transport, Verify};
use crate::model::{Scenario, Strategy};

/// The candidates: the scenario's policy combined with each key, lookup, attempt limit from 1 to 3 and honest final
/// report. An SDK's retries (`transport`) are also tried with a repeated key and turned off.
pub(crate) fn candidates(scenario: &Scenario) -> Vec<Strategy> {
    let original = &scenario.strategy;
    let mut all = vec![original.clone()];
    if let Some(transport) = &original.transport {
        let with_same_key = Transport { repeats_key: true, ..transport.clone() };
        let others = [Some(with_same_key), None].map(|transport| Strategy { transport, ..original.clone() });
        all.extend(others.into_iter().filter(|other| other != original));
    }

    // Each of the following steps multiplies the list.
    for policy in all.clone() {
        push_if_new(&mut all, without_defects(&policy));
    }
    // A `Strategy` cannot hold a record, so `PerIntent` stands in for the pinned key.
    vary(&mut all, &[KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::PerIntent], |policy, key| policy.key = key);
    vary(&mut all, &[Verify::None, Verify::LookAlike, Verify::ByKey], |policy, verify| {
        // A candidate with a new lookup asks a person if that lookup fails.
        if verify != Verify::None && verify != policy.verify {
            policy.on_unverified = Reaction::Escalate;
        }
        policy.verify = verify;
    });
    vary(&mut all, &[1, 2, 3].map(Attempts::new), |policy, attempts| policy.max_attempts = attempts);
    vary(&mut all, &[OnExhausted::Failed, OnExhausted::Escalate], |policy, end| policy.on_exhausted = end);

    // A lookup by key needs a key and a service that supports it. The original policy always stays.
    all.retain(|policy| {
        let can_look_up_key = policy.key != KeyPolicy::None && scenario.contract.reads.by_key;
        policy.verify != Verify::ByKey || can_look_up_key || policy == original
    });
    all
}

/// Extends `all` with every variation of one setting.
fn vary<T: Copy>(all: &mut Vec<Strategy>, values: &[T], set: fn(&mut Strategy, T)) {
    for policy in all.clone() {
        for value in values {
            let mut variant = policy.clone();
            set(&mut variant, *value);
            push_if_new(all, variant);
        }
    }
}

fn push_if_new(all: &mut Vec<Strategy>, policy: Strategy) {
    if !all.contains(&policy) {
        all.push(policy);
    }
}

/// Removes the defects that no idempotency key can fix: errors reported as success, caching by arguments, and
/// arguments that change between attempts.
fn without_defects(original: &Strategy) -> Strategy {
    let mut policy = original.clone();
    let Strategy { on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, .. } = &mut policy;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable] {
        if *reaction == Reaction::Completed {
            *reaction = Reaction::Retry;
        }
    }
    if policy.on_unverified == Reaction::Completed {
        policy.on_unverified = Reaction::Escalate;
    }
    if policy.memo == SuccessCache::ByArguments {
        policy.memo = SuccessCache::ByTask;
    }
    Strategy { drift: None, ..policy }
}
