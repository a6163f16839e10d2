//! Every kind of fault that the simulator can inject. A user can select only some for a search: see [`FaultKind`].
//!
//! No `match` here has a wildcard. A new kind of fault therefore does not compile until it has a [`Hazard`]. If a check
//! never injects a hazard, its report lists that hazard under "Not tested".

use strum::VariantArray;

use super::bounds::FaultKind;
use crate::model::fault::{
    Call, CallFault, LookupFault, LookupOutcome, MessageDelivery, RequestDelivery, ServiceOutcome,
};
use crate::model::{FaultPlan, SimDuration};

/// A kind of fault. Unlike [`FaultKind`], it covers every fault that a fault plan can state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
pub(super) enum Hazard {
    LostRequest,
    ResetRequest,
    RefusedConnection,
    LateRequest,
    Copy,
    LostResponse,
    ResetResponse,
    LateResponse,
    ErrorBeforeEffect,
    ErrorAfterEffect,
    Unavailable,
    RateLimit,
    LostLookup,
    FailedLookup,
    OtherLookupFault,
    ServiceCrash,
    Outage,
    /// A queue delivers the request again, because no response came in time.
    ExpiredLease,
}

impl Hazard {
    /// Its name under "Not tested".
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::LostRequest => "lost requests",
            Self::ResetRequest => "reset requests",
            Self::RefusedConnection => "failed connections",
            Self::LateRequest => "late requests",
            Self::Copy => "copied requests",
            Self::LostResponse => "lost responses",
            Self::ResetResponse => "reset responses",
            Self::LateResponse => "late responses",
            Self::ErrorBeforeEffect => "a 500 before the effect",
            Self::ErrorAfterEffect => "a 500 after the effect",
            Self::Unavailable => "a 503",
            Self::RateLimit => "a 429",
            Self::LostLookup => "lost lookups",
            Self::FailedLookup => "failed lookups",
            Self::OtherLookupFault => "other faults of lookups",
            Self::ServiceCrash => "crashes",
            Self::Outage => "outages",
            Self::ExpiredLease => "a queue's redelivery",
        }
    }

    pub(super) const fn is_of_lookup(self) -> bool {
        matches!(self, Self::LostLookup | Self::FailedLookup | Self::OtherLookupFault)
    }

    /// The hazards in a plan.
    pub(super) fn all_in(plan: &FaultPlan) -> impl Iterator<Item = Self> {
        // `pauses` holds the lengths of jittered backoffs, which are not faults.
        let FaultPlan { calls, lookups, outages, pauses: _ } = plan;
        let of_messages = calls.iter().flat_map(Self::of_call).chain(lookups.iter().flat_map(Self::of_lookup));
        of_messages.chain(outages.iter().map(|_| Self::Outage))
    }

    fn of_call(fault: &CallFault) -> impl Iterator<Item = Self> {
        let request = match fault.request {
            RequestDelivery::Once(delivery) => match delivery {
                MessageDelivery::Delivered => None,
                MessageDelivery::Lost => Some(Self::LostRequest),
                MessageDelivery::Reset => Some(Self::ResetRequest),
                MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. } => Some(Self::LateRequest),
            },
            RequestDelivery::Copied { .. } => Some(Self::Copy),
            RequestDelivery::Leased { .. } => Some(Self::ExpiredLease),
            RequestDelivery::Refused => Some(Self::RefusedConnection),
        };
        let service = match fault.service {
            ServiceOutcome::Works => None,
            ServiceOutcome::ErrorBefore => Some(Self::ErrorBeforeEffect),
            ServiceOutcome::ErrorAfter => Some(Self::ErrorAfterEffect),
            ServiceOutcome::Unavailable => Some(Self::Unavailable),
            ServiceOutcome::RateLimited { .. } => Some(Self::RateLimit),
            ServiceOutcome::Crash => Some(Self::ServiceCrash),
        };
        let response = match fault.response {
            MessageDelivery::Delivered => None,
            MessageDelivery::Lost => Some(Self::LostResponse),
            MessageDelivery::Reset => Some(Self::ResetResponse),
            MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. } => Some(Self::LateResponse),
        };
        [request, service, response].into_iter().flatten()
    }

    fn of_lookup(fault: &LookupFault) -> impl Iterator<Item = Self> {
        let [request, response] = [fault.request, fault.response].map(|delivery| match delivery {
            MessageDelivery::Delivered => None,
            MessageDelivery::Lost => Some(Self::LostLookup),
            MessageDelivery::Reset | MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. } => {
                Some(Self::OtherLookupFault)
            }
        });
        let service = match fault.service {
            LookupOutcome::Works => None,
            LookupOutcome::Error => Some(Self::FailedLookup),
            LookupOutcome::Lag(_) => Some(Self::OtherLookupFault),
        };
        [request, service, response].into_iter().flatten()
    }
}

/// The plan with one fault on a call or a lookup. `delay` applies to a late message or a copy.
pub(super) fn single_fault_plan(kind: FaultKind, target: Call, delay: SimDuration) -> FaultPlan {
    let late = MessageDelivery::Delayed(delay);
    if kind.is_of_lookup() {
        FaultPlan { lookups: vec![kind.of_lookup(target, late)], ..FaultPlan::default() }
    } else {
        let copies_apart = delay;
        FaultPlan { calls: vec![kind.of_call(target, late, copies_apart)], ..FaultPlan::default() }
    }
}
