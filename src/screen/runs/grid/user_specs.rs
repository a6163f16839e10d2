//! The user's own scenario, which a grid keeps so that its strategy, fault and contract stay selectable.
//!
//! The grid stores it twice. The released field `own` has plain scenarios, which code outside this crate can change.
//! The private `stored_user_specs` adds what a scenario cannot hold, such as a pinned key.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::Scenario;

use super::Grid;

/// The user's scenario, as it was opened and after the latest edit.
#[derive(Clone, Debug)]
pub(super) struct UserSpecs {
    pub(super) opened: RunSpec,
    pub(super) latest: RunSpec,
}

impl UserSpecs {
    pub(super) fn scenarios(&self) -> [&Scenario; 2] {
        [self.opened.base_scenario(), self.latest.base_scenario()]
    }
}

impl Grid {
    /// The user's specs, including any change that was made to `own`.
    pub(super) fn user_specs(&self) -> UserSpecs {
        let [opened, latest] = &self.own;
        UserSpecs {
            opened: self.stored_user_specs.opened.edited(|parts| parts.base_scenario = opened.clone()),
            latest: self.stored_user_specs.latest.edited(|parts| parts.base_scenario = latest.clone()),
        }
    }

    pub(crate) const fn scenario_as_opened(&self) -> &Scenario {
        let [opened, _edited] = &self.own;
        opened
    }

    /// Replaces the opened version of the user's scenario, after its file was reloaded. The latest edit stays.
    pub(crate) fn set_scenario_from_file(&mut self, reloaded: RunSpec) {
        let [opened, _latest] = &mut self.own;
        *opened = reloaded.base_scenario().clone();
        self.stored_user_specs.opened = reloaded;
    }
}
