//! An agent's *belief*: what it can conclude about its task from what it has seen.
//!
//! The strongest evidence wins, in the rising order `Waiting`, `Refused`, `Unknown`, `Done`, `Several`. So a refusal
//! after a timeout leaves the belief at `Unknown`. For example, this is a naive retry whose first response is lost:
//!
//! | After | Belief | Charges | *Gap* between the two |
//! |---|---|---|---|
//! | Attempt 1 starts. | `Waiting` | 0 | `None` |
//! | The service commits. | `Waiting` | 1 | `Unseen`: the agent does not know of a charge. |
//! | Attempt 1 times out. | `Unknown` | 1 | `Unseen` |
//! | Attempt 2 succeeds. | `Done`, which means one charge | 2 | `Wrong`: the ledger contradicts the belief. |

use crate::trace::event::{ChargeId, Response};
use crate::trace::world::{AttemptEnd, Belief, Gap};

/// What one agent has seen. By default, it has seen nothing and is `Waiting`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Knowledge {
    pub(super) belief: Belief,
    /// The latest charge that a response or a lookup has named.
    last_charge_seen: Option<ChargeId>,
}

impl Knowledge {
    pub(super) fn raise_belief_to(&mut self, belief: Belief) {
        self.belief = self.belief.max(belief);
    }

    pub(super) fn see_attempt_end(&mut self, end: AttemptEnd, has_other_open_attempt: bool) {
        let evidence = match end {
            // A refusal proves nothing while another open attempt could take effect.
            AttemptEnd::Answered(Response::Refused(_)) if has_other_open_attempt => return,
            AttemptEnd::Answered(Response::Refused(_)) => Belief::Refused,
            AttemptEnd::Answered(Response::Success { .. }) => Belief::Done,
            AttemptEnd::Answered(_) | AttemptEnd::TimedOut | AttemptEnd::Abandoned => Belief::Unknown,
        };
        self.raise_belief_to(evidence);
    }

    /// An agent that sees two different charges knows of a duplicate, unless they may belong to different tasks.
    pub(super) fn see_charge(&mut self, charge: ChargeId, may_be_of_other_task: bool) {
        let previous = self.last_charge_seen.replace(charge);
        if !may_be_of_other_task && previous.is_some_and(|previous| previous != charge) {
            self.raise_belief_to(Belief::Several);
        }
    }

    /// The harness has found a success in its cache. Unlike other evidence, this replaces even `Several`.
    pub(super) const fn see_cached_success(&mut self) {
        self.belief = Belief::Done;
    }

    /// How the belief differs from the number of charges that the agent's task really has.
    pub(super) const fn gap_to(self, charges: u32) -> Gap {
        match (self.belief, charges) {
            // `Several` can be right with one charge, because a lookup may also find a similar one from before the run.
            (Belief::Waiting | Belief::Unknown | Belief::Refused, 0) | (Belief::Done, 1) | (Belief::Several, 1..) => {
                Gap::None
            }
            (Belief::Waiting | Belief::Unknown, _) => Gap::Unseen,
            (Belief::Done | Belief::Several | Belief::Refused, _) => Gap::Wrong,
        }
    }
}
