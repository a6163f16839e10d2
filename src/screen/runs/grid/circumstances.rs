//! The circumstances that a grid of strategies and faults adds to every one of its runs.
//!
//! Most are chosen as circumstances, in a file or on the "What if" screen. But a crash or a rewording can also be a
//! setting of the user's strategy. For a fair comparison, the grid can *share* such a setting: if the user's strategy
//! crashes after 10 s, every other strategy does too.
//!
//! The user's strategy keeps its setting. The other strategies get the matching circumstance, which is
//! `Circumstance::Restart` for a crash, and `Circumstance::Rewording` for a rewording.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{RunSpec, SpecParts, crash_and_rewording_of_strategy};

use super::Grid;

#[derive(Clone, Debug)]
pub(super) struct GridCircumstances {
    /// From the user's file or the "What if" screen.
    chosen: Vec<Circumstance>,
    /// The settings of the user's strategy that the grid was asked to share, converted to circumstances.
    pub(super) settings_to_share: Vec<Circumstance>,
    /// Whether runs lose their `expect`, the result that the user's file predicts. A change on the What if screen sets
    /// this, because the prediction may no longer hold.
    pub(super) clears_expectation: bool,
}

impl GridCircumstances {
    pub(super) fn of(spec: &RunSpec) -> Self {
        Self { chosen: spec.circumstances().to_vec(), settings_to_share: Vec::new(), clears_expectation: false }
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
            // This run's strategy may have the shared setting itself, and must not get it twice.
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
        !self.clears_expectation && self.in_force().next().is_none()
    }

    pub(super) fn has_rewording(&self) -> bool {
        self.in_force().any(|circumstance| matches!(circumstance, Circumstance::Rewording(_)))
    }

    fn in_force(&self) -> impl Iterator<Item = &Circumstance> {
        self.shared().chain(&self.chosen)
    }

    /// The part of `settings_to_share` that is in force.
    fn shared(&self) -> impl Iterator<Item = &Circumstance> {
        self.settings_to_share.iter().filter(|setting| self.should_share(setting))
    }

    fn should_share(&self, setting: &Circumstance) -> bool {
        let is_overridden = self.chosen.iter().any(|chosen| chosen.kind() == setting.kind());
        if is_overridden {
            return false;
        }

        // The user's strategy keeps its rewording setting, which rewords only retries. The other strategies would get
        // the circumstance, which also rewords the call of an agent that starts over, as after a restart. They would
        // then face a harder test than the user's strategy. So share a rewording only if no agent starts over.
        if matches!(setting, Circumstance::Rewording(_)) {
            let agent_starts_over = self.settings_to_share.iter().chain(&self.chosen).any(starts_operation_over);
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
    /// The circumstances in force: first the shared settings, and then the chosen circumstances.
    pub(crate) fn circumstances(&self) -> Vec<Circumstance> {
        self.circumstances.in_force().cloned().collect()
    }

    pub(crate) fn has_circumstances(&self) -> bool {
        self.circumstances.in_force().next().is_some()
    }

    pub(crate) fn has_rewording(&self) -> bool {
        self.circumstances.has_rewording()
    }
}
