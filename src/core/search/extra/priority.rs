//! Which of several failing runs to show. This affects no verdict.
//!
//! A run that the client can prevent comes first. For example, if a service takes no keys, a copy made by the network
//! breaks every client, and so it says nothing about this one.

use crate::model::fault::{MessageDelivery, RequestDelivery, ServiceOutcome};
use crate::model::{Contract, FaultPlan, Scenario, SimDuration};
use crate::search::fix::is_unsafe;
use crate::trace::OutcomeKind;

/// The rank of a failing run. The lowest is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::search) struct Rank {
    needs_service: bool,
    /// A false failure does less harm than a duplicate or a false success.
    is_minor: bool,
}

impl Rank {
    pub(in crate::search) fn of(settings: &Scenario, plan: &FaultPlan, kind: OutcomeKind) -> Self {
        Self { needs_service: needs_service(settings, plan), is_minor: !is_unsafe(kind) }
    }
}

/// Whether the run meets a weakness of the service against which a pinned key does not help.
pub(crate) fn needs_service(settings: &Scenario, plan: &FaultPlan) -> bool {
    let contract = &settings.contract;
    // With keys kept for 24 h, the recipe resends for 23 h, so a delay beyond the 1 h margin can outlive the key. If
    // the margin is the whole retention or more, the recipe sends once, and a late request is harmless.
    let outlives_key =
        |delay| margin(settings).is_some_and(|margin| delay > margin && contract.retention.holds(margin));
    let retry_overlaps = runs_repeats_at_once(contract) && contract.processing > settings.strategy.timeout;

    retry_overlaps
        || plan.calls.iter().any(|fault| fault.service == ServiceOutcome::Crash)
        || plan.calls.iter().any(|fault| match fault.request {
            RequestDelivery::Copied { apart, .. } | RequestDelivery::Leased { lease: apart, .. } => {
                !contract.stores_keys()
                    || runs_repeats_at_once(contract)
                    || !contract.retention.holds(apart)
                    || outlives_key(apart)
            }
            RequestDelivery::Once(MessageDelivery::Delayed(delay)) => outlives_key(delay),
            RequestDelivery::Once(_) | RequestDelivery::Refused => false,
        })
}

/// Whether a service with keys can work on two requests with one key at the same time.
pub(crate) fn runs_repeats_at_once(contract: &Contract) -> bool {
    let is_locked = contract.locks_keys() && contract.lock.holds(contract.processing);
    contract.stores_keys() && !contract.processing.is_zero() && !is_locked
}

/// The delay that the recommended key lifetime allows for: one timeout or a 24th of the retention, whichever is longer.
/// `None` if the service has no keys that expire.
pub(crate) fn margin(settings: &Scenario) -> Option<SimDuration> {
    if !settings.contract.stores_keys() {
        return None;
    }
    let share = settings.contract.retention.limit()?.as_ms().div_ceil(24);
    // Nobody configures a lifetime of minutes to the millisecond.
    let share = if share > 1_000 { share.next_multiple_of(1_000) } else { share };
    let timeouts = settings.all_agent_settings().map(|(_, strategy, _)| strategy.timeout);
    Some(timeouts.fold(SimDuration::ms(share), SimDuration::max))
}
