//! The *extra runs* of the safety check.
//!
//! The check first searches every combination of a few faults, such as 3 faults in 4 calls. Extra runs test what that
//! search cannot reach: an agent's [`crash`], the [`exhaustion`] of all its attempts, and further [`ordinary`] faults.
//! If several runs fail, [`priority`] chooses the one to show.

pub(super) mod crash;
pub(super) mod exhaustion;
pub(crate) mod ordinary;
pub(crate) mod priority;

use crate::model::spec::RunSpec;
use crate::model::{AgentId, Fault, FaultPlan, Text};

/// The part of the check that a run belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Trigger {
    /// A fault plan within the bounds.
    Faults,
    /// This agent crashes after its commit, and restarts.
    Crash(AgentId),
    /// Every attempt fails.
    Exhaustion,
    /// The key is hashed, and the model rewords its retry.
    Rewording,
    /// The key is hashed, and a second operation has the same arguments.
    SecondOperation,
    /// The service crashes between storing the key and the effect.
    ServiceCrash,
    /// This agent restarts after the service has forgotten its key, but still considers the key valid.
    LateRestart(AgentId),
    /// Every request is late, and a person decides whether to run the operation again.
    LateRequests,
    /// One of a fixed list of everyday faults, such as a 503, which is tried on every policy.
    OrdinaryEvent,
    /// Any other run that breaks an assumption of the policy, such as "two requests with one key never overlap".
    Witness,
}

impl Trigger {
    /// Its place in the order in which the parts of the check run.
    pub(super) const fn position(self) -> u8 {
        match self {
            Self::Faults => 0,
            Self::Crash(_) => 1,
            Self::Exhaustion => 2,
            Self::Rewording => 3,
            Self::SecondOperation => 4,
            Self::ServiceCrash => 5,
            Self::LateRestart(_) => 6,
            Self::LateRequests => 7,
            Self::OrdinaryEvent => 8,
            Self::Witness => 9,
        }
    }
}

/// A copy of `spec` with `plan` in place of its own fault.
pub(super) fn with_fault_plan(spec: &RunSpec, plan: FaultPlan) -> RunSpec {
    spec.with_fault(Fault { name: Text::new("found by search"), plan })
}
