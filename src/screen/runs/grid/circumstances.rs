//! The circumstances that a grid of strategies and faults adds to every one of its runs.
//!
//! They have two sources:
//!
//! - A *chosen* circumstance comes from a file or from the "What if" screen.
//! - A *shared* circumstance copies a crash or a rewording from the user's strategy, so that all strategies face the
//!   same test. If the user's strategy crashes after 10 s, the others get a `Circumstance::Restart` after 10 s.
//!
//! A circumstance is not shared if one of its kind is chosen. Nor is a rewording shared if the operation starts over.

use retryscope_core::model::circumstance::Circumstance;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Fault, Scenario};

use super::Grid;

#[derive(Clone, Debug)]
pub(super) struct GridCircumstances {
    chosen: Vec<Circumstance>,
    /// The candidates for sharing: the crash and the rewording of the user's strategy.
    from_user_strategy: Vec<Circumstance>,
    /// Whether runs lose their `expect`, the result that the user's file predicts. A change on the What if screen sets
    /// this, because the prediction may no longer hold.
    pub(super) clears_expectation: bool,
}

impl GridCircumstances {
    /// Takes the circumstances of `spec` as chosen, and shares nothing.
    pub(super) fn of(spec: &RunSpec) -> Self {
        Self { chosen: spec.circumstances().to_vec(), from_user_strategy: Vec::new(), clears_expectation: false }
    }

    pub(super) fn share_from_strategy_of(&mut self, user_spec: &RunSpec) {
        self.from_user_strategy = user_spec.base_scenario().crash_and_rewording_of_strategy();
    }

    pub(super) const fn has_any_from_user_strategy(&self) -> bool {
        !self.from_user_strategy.is_empty()
    }

    /// Adds a circumstance, in place of any earlier one of its kind.
    pub(super) fn choose(&mut self, circumstance: Circumstance) {
        self.chosen.retain(|earlier| earlier.kind() != circumstance.kind());
        self.chosen.push(circumstance);
    }

    /// Gives these circumstances to one run.
    pub(super) fn add_to(&self, scenario: &mut Scenario) {
        let mut shared: Vec<Circumstance> = self.shared().cloned().collect();
        if !shared.is_empty() {
            // A strategy that already has this crash or rewording, as the user's does, must not get it twice.
            for already_in_strategy in scenario.crash_and_rewording_of_strategy() {
                shared.retain(|circumstance| !is_same_event(&already_in_strategy, circumstance));
            }
        }
        scenario.circumstances = shared;
        scenario.circumstances.extend_from_slice(&self.chosen);

        if self.clears_expectation {
            scenario.expect = None;
        }
    }

    /// Whether [`Self::add_to`] can be skipped.
    pub(super) fn changes_nothing(&self) -> bool {
        !self.clears_expectation && self.shared_and_chosen().next().is_none()
    }

    pub(super) fn has_rewording(&self) -> bool {
        self.shared_and_chosen().any(|circumstance| matches!(circumstance, Circumstance::Rewording(_)))
    }

    fn shared_and_chosen(&self) -> impl Iterator<Item = &Circumstance> {
        self.shared().chain(&self.chosen)
    }

    fn shared(&self) -> impl Iterator<Item = &Circumstance> {
        self.from_user_strategy.iter().filter(|candidate| self.should_share(candidate))
    }

    fn should_share(&self, candidate: &Circumstance) -> bool {
        let is_overridden = self.chosen.iter().any(|chosen| chosen.kind() == candidate.kind());
        if is_overridden {
            return false;
        }

        // Do not share a rewording if an agent starts the operation over, as after a restart. That would be unfair: the
        // user's strategy rewords only its retries, but the other strategies would also have to reword the first call
        // after the restart.
        let is_unfair = matches!(candidate, Circumstance::Rewording(_))
            && self.from_user_strategy.iter().chain(&self.chosen).any(starts_operation_over);
        !is_unfair
    }
}

/// Whether the operation is started a second time, with a new first call.
const fn starts_operation_over(circumstance: &Circumstance) -> bool {
    matches!(circumstance, Circumstance::Restart { .. } | Circumstance::SecondWorker(_) | Circumstance::TurnRepeats(_))
}

/// Whether both describe the same event. Two restarts count as the same if they crash and resume at the same times,
/// even if the agents then go on in different ways.
fn is_same_event(one: &Circumstance, other: &Circumstance) -> bool {
    match (one, other) {
        (Circumstance::Restart { crash: one, .. }, Circumstance::Restart { crash: other, .. }) => {
            (one.at, one.resume_after) == (other.at, other.resume_after)
        }
        _ => one == other,
    }
}

impl Grid {
    pub(crate) fn circumstances(&self) -> Vec<Circumstance> {
        self.circumstances.shared_and_chosen().cloned().collect()
    }

    pub(crate) fn has_circumstances(&self) -> bool {
        self.circumstances.shared_and_chosen().next().is_some()
    }

    /// Whether the runs under this fault meet circumstances, but no fault. A screen must not call them "none": beside
    /// "no response ever comes", that would seem to say that nothing goes wrong.
    pub(crate) fn has_only_circumstances(&self, fault: &Fault) -> bool {
        fault.plan.is_empty() && self.has_circumstances()
    }

    pub(crate) fn has_rewording(&self) -> bool {
        self.circumstances.has_rewording()
    }
}
