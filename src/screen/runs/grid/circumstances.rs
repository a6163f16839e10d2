//! The circumstances that a grid of strategies and faults adds to every one of its runs.
//!
//! Most are *chosen*, in a file or on the "What if" screen. A crash or a rewording can also be *shared* from the user's
//! strategy, to make the comparison fair. For example, if that strategy has a `crash` after 10 s, every other strategy
//! gets a `Circumstance::Restart` after 10 s.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{RunSpec, SpecParts, crash_and_rewording_of_strategy};

use super::Grid;

#[derive(Clone, Debug)]
pub(super) struct GridCircumstances {
    chosen: Vec<Circumstance>,
    /// The crash and the rewording of the user's strategy. `should_share` decides on each.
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
        self.from_user_strategy = crash_and_rewording_of_strategy(user_spec.base_scenario());
    }

    pub(super) const fn has_any_from_user_strategy(&self) -> bool {
        !self.from_user_strategy.is_empty()
    }

    /// Adds a circumstance, in place of any earlier one of its kind.
    pub(super) fn choose(&mut self, circumstance: Circumstance) {
        self.chosen.retain(|earlier| earlier.kind() != circumstance.kind());
        self.chosen.push(circumstance);
    }

    /// Gives these circumstances to one run. `SpecParts` is the editable form of its spec.
    pub(super) fn add_to(&self, parts: &mut SpecParts) {
        let mut shared: Vec<Circumstance> = self.shared().cloned().collect();
        if !shared.is_empty() {
            // A strategy that already has this crash or rewording, as the user's does, must not get it twice.
            for already_in_strategy in crash_and_rewording_of_strategy(&parts.base_scenario) {
                shared.retain(|circumstance| !is_same_event(&already_in_strategy, circumstance));
            }
        }
        parts.circumstances = shared;
        parts.circumstances.extend_from_slice(&self.chosen);

        if self.clears_expectation {
            parts.base_scenario.expect = None;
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

        // A rewording is shared only if no agent starts over. As a circumstance, it would also reword that agent's
        // first call, which the user's strategy does not. The other strategies would then face a harder test.
        if matches!(candidate, Circumstance::Rewording(_)) {
            let agent_starts_over = self.from_user_strategy.iter().chain(&self.chosen).any(starts_operation_over);
            return !agent_starts_over;
        }
        true
    }
}

const fn starts_operation_over(circumstance: &Circumstance) -> bool {
    matches!(circumstance, Circumstance::Restart { .. } | Circumstance::SecondWorker(_) | Circumstance::TurnRepeats(_))
}

/// Whether both describe the same event. Two crashes need only the same timing, because each strategy has its own way
/// to resume.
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

    pub(crate) fn has_rewording(&self) -> bool {
        self.circumstances.has_rewording()
    }
}
