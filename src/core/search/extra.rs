//! The *extra runs* of the safety check.
//!
//! The *main search* of the [safety check](crate::search#terms) tries every combination of faults up to a limit, such
//! as at most 3 faults among the first 4 requests. That misses some failures: a policy with 5 attempts may go wrong
//! only if all 5 responses are lost. So the check adds these runs:
//!
//! - [`crash`]: an agent crashes and restarts.
//! - [`exhaustion`]: every attempt fails.
//! - [`ordinary`]: a fixed list of everyday faults, such as a 503.
//! - *Witnesses*: each makes one assumption of the policy false. For example, a hashed key assumes that every retry has
//!   the same arguments, so its witness rewords the retry. They are built in `search::assumption`.
//!
//! If several runs fail, [`priority`] chooses the one to show.

pub(super) mod crash;
pub(super) mod exhaustion;
pub(crate) mod ordinary;
pub(crate) mod priority;

use crate::model::spec::RunSpec;
use crate::model::{AgentId, Fault, FaultPlan, Text};

/// The part of the check that a run belongs to. It decides how a report describes the run's failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// Not an extra run: the faults come from the main search, or from the user's scenario file.
    Faults,
    /// This agent crashes after its request has taken effect, and restarts.
    Crash(AgentId),
    /// Every attempt fails.
    Exhaustion,
    /// A witness: the key is hashed, and the model rewords its retry.
    Rewording,
    /// A witness: the key is hashed, and a second operation has the same arguments.
    SecondOperation,
    /// A witness: the service crashes between storing the key and the effect.
    ServiceCrash,
    /// A witness: this agent restarts after the service has forgotten its key. The agent still trusts the key.
    LateRestart(AgentId),
    /// A witness: every request is late, and may arrive after a person has decided to run the operation again. The
    /// policy assumes that the person waits long enough.
    LateRequests,
    /// One of a fixed list of everyday faults, such as a 503, which is tried on every policy.
    OrdinaryEvent,
    /// Any other witness, such as a run in which two requests with one key overlap.
    Witness,
}

impl Trigger {
    /// Whether two triggers are equal, apart from the agent that they name.
    pub(super) const fn is_same_kind(self, other: Self) -> bool {
        self.order_in_check() == other.order_in_check()
    }

    /// Its place in the order in which the parts of the check run.
    pub(super) const fn order_in_check(self) -> u8 {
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
