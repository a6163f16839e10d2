//! Which of several failing runs to show.
//!
//! A failure that the client can prevent comes first. For example, suppose that the network delivers a request twice to
//! a service that takes no keys. Every client would charge twice, so that run says nothing about the user's client.

use crate::model::fault::{MessageDelivery, RequestDelivery, ServiceOutcome};
use crate::model::{Contract, FaultPlan, Scenario, SimDuration};
use crate::search::fix::is_unsafe;
use crate::trace::OutcomeKind;

/// The failure with the lowest rank is shown: the fields are compared in order, and `false` comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::search) struct FailureRank {
    needs_service_change: bool,
    /// A false failure does less harm than a duplicate or a false success.
    is_minor: bool,
}

impl FailureRank {
    pub(in crate::search) fn of(settings: &Scenario, plan: &FaultPlan, kind: OutcomeKind) -> Self {
        Self { needs_service_change: needs_service_change(settings, plan), is_minor: !is_unsafe(kind) }
    }
}

/// Whether only a change to the service can make this run safe, because even a pinned key does not help. That is so
/// if any row applies:
///
/// | In the run | And the service |
/// |---|---|
/// | The client times out during the work. | Can work on two requests with one key at the same time |
/// | The service crashes. | (any service) |
/// | A request is delivered twice. | Stores no keys, has forgotten the key, or can work on both at the same time |
/// | A request or its copy is late. | Would have forgotten the key, if the recipe's last resend were that late |
pub(crate) fn needs_service_change(settings: &Scenario, plan: &FaultPlan) -> bool {
    let contract = &settings.contract;
    let retries_during_work = contract.processing > settings.strategy.timeout;
    if retries_during_work && runs_repeats_concurrently(contract) {
        return true;
    }
    // Only the service can keep an effect and its key together through its own crash.
    if plan.calls.iter().any(|fault| fault.service == ServiceOutcome::Crash) {
        return true;
    }

    plan.calls.iter().any(|fault| match fault.request {
        // The network or a queue delivers the request again, so only the service can recognise the repeat.
        RequestDelivery::Copied { apart: delay, .. } | RequestDelivery::Leased { lease: delay, .. } => {
            misses_repeat_after(contract, delay)
                || runs_repeats_concurrently(contract)
                || can_last_resend_outlive_key(settings, delay)
        }
        RequestDelivery::Once(MessageDelivery::Delayed(delay)) => can_last_resend_outlive_key(settings, delay),
        RequestDelivery::Once(_) | RequestDelivery::Refused => false,
    })
}

/// Whether the service cannot recognise a repeat that arrives `delay` after the first request.
fn misses_repeat_after(contract: &Contract, delay: SimDuration) -> bool {
    let has_key_expired = !contract.retention.holds(delay);
    !contract.stores_keys() || has_key_expired
}

/// Whether a service with keys can work on two requests with one key at the same time.
pub(crate) fn runs_repeats_concurrently(contract: &Contract) -> bool {
    let is_locked_until_work_ends = contract.locks_keys() && contract.lock.holds(contract.processing);
    contract.stores_keys() && !contract.processing.is_zero() && !is_locked_until_work_ends
}

/// How long before a key expires the recipe stops resending it: one timeout or a 24th of the retention, whichever is
/// longer. With keys kept for 24 h, the recipe resends for 23 h, which leaves 1 h for the last request to arrive.
///
/// `None` if the service has no keys that expire.
pub(crate) fn key_expiry_margin(settings: &Scenario) -> Option<SimDuration> {
    if !settings.contract.stores_keys() {
        return None;
    }
    let fraction_ms = settings.contract.retention.limit()?.as_ms().div_ceil(24);
    // Round a margin of over 1 s up to whole seconds, which are easier to configure.
    let fraction_ms = if fraction_ms > 1_000 { fraction_ms.next_multiple_of(1_000) } else { fraction_ms };
    let timeouts = settings.all_agent_settings().map(|(_, strategy, _)| strategy.timeout);
    Some(timeouts.fold(SimDuration::ms(fraction_ms), SimDuration::max))
}

/// Whether `delay` makes the recipe's last resend arrive after its key has expired. For example, the service keeps keys
/// for 24 h, and a resend at 23 h is delayed by over 1 h.
fn can_last_resend_outlive_key(settings: &Scenario, delay: SimDuration) -> bool {
    let Some(margin) = key_expiry_margin(settings) else { return false };
    // If the margin takes up the whole retention, the recipe sends only once, and a late request is harmless.
    let recipe_resends = settings.contract.retention.holds(margin);
    recipe_resends && delay > margin
}
