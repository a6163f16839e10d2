//! Whether a fault mattered, found by simulating the run again without it.
//!
//! For example, response 1 is lost, and the agent later repeats its turn. Without a key, there are two charges with or
//! without that fault, so it is no cause.

use retryscope_core::model::fault::{MessageDelivery, RequestDelivery, ServiceOutcome};
use retryscope_core::trace::{Message, Payload, Trace};

use super::wait::{MessageLeg, ObstacleKind};
use super::{RunHistory, is_duplicate};

/// The part of a fault plan that strikes one request.
#[derive(Clone, Copy)]
pub(super) enum InjectedFault {
    Request,
    Service,
    Response,
    /// A reset of the request, or else of its response.
    Reset,
    Outage,
}

impl ObstacleKind {
    /// `None` if the obstacle comes from a setting, such as a slow service, and not from a fault.
    pub(super) const fn injected_fault(self) -> Option<InjectedFault> {
        match self {
            Self::Lost(MessageLeg::Request)
            | Self::Delayed(MessageLeg::Request, _)
            | Self::StillWorking { request_delay: Some(_) }
            | Self::NoConnection => Some(InjectedFault::Request),
            Self::Lost(MessageLeg::Response) | Self::Delayed(MessageLeg::Response, _) => Some(InjectedFault::Response),
            Self::Error | Self::ErrorAfterEffect | Self::ServiceCrashed | Self::Refused(_) => {
                Some(InjectedFault::Service)
            }
            Self::Reset => Some(InjectedFault::Reset),
            Self::RefusedInOutage | Self::DroppedInOutage => Some(InjectedFault::Outage),
            Self::AgentCrashed
            | Self::StoredError
            | Self::StillWorking { request_delay: None }
            | Self::StillInFlight(_)
            | Self::Unexplained => None,
        }
    }
}

impl RunHistory<'_> {
    /// False for a recorded run, which cannot be simulated again.
    pub(super) fn has_fewer_duplicates_without(self, request: &Message, fault: InjectedFault) -> bool {
        let Payload::Request { call, .. } = request.payload else { return false };
        if self.trace.observed().is_some() {
            return false;
        }

        // A circumstance such as `error-after-effect` is a fault too, once it is written into the plan.
        let without_fault = self.trace.spec().with_circumstances_inlined().edited(|scenario| {
            let plan = &mut scenario.fault.plan;
            match (fault, plan.calls.iter_mut().find(|planned| planned.call.get() == call)) {
                (InjectedFault::Outage, _) => plan.outages.clear(),
                (InjectedFault::Request, Some(planned)) => planned.request = RequestDelivery::default(),
                (InjectedFault::Reset, Some(planned))
                    if planned.request == RequestDelivery::Once(MessageDelivery::Reset) =>
                {
                    planned.request = RequestDelivery::default();
                }
                (InjectedFault::Response | InjectedFault::Reset, Some(planned)) => {
                    planned.response = MessageDelivery::default();
                }
                (InjectedFault::Service, Some(planned)) => planned.service = ServiceOutcome::default(),
                (_, None) => {}
            }
        });
        without_fault.simulate().is_ok_and(|other| duplicate_count(&other) < duplicate_count(self.trace))
    }
}

fn duplicate_count(run: &Trace) -> usize {
    run.ledger().iter().filter(|effect| is_duplicate(effect)).count()
}
