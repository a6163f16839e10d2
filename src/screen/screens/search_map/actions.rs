//! Actions on two tabs: Search, which tries combinations of faults, and Map (`heat`), which varies two settings.

use retryscope_core::model::spec::RunSpec;

use super::state::SearchScreen;
use super::state::heat::{X_AXIS, Y_AXIS};
use crate::keys::step::{StepDirection, wrapping_step};
use crate::keys::{Action, Tab};
use crate::screens::reply::ScreenReply;

/// `current` is the run that both tabs vary.
pub(crate) fn act(tabs: &mut SearchScreen, action: Action, current: &RunSpec) -> ScreenReply {
    match (action, tabs.tab) {
        // The app has already refused a digit that is out of range.
        (Action::Nth(n), _) => tabs.turn_to(Tab::SHOWN[n]),
        (Action::Tab(way), tab) => tabs.turn_to(Tab::SHOWN[wrapping_step(tab as usize, Tab::SHOWN.len(), way)]),
        (Action::XAxis(way), _) => tabs.heat.cycle_axis_parameter(X_AXIS, way),
        (Action::YAxis(way), _) => tabs.heat.cycle_axis_parameter(Y_AXIS, way),
        (Action::MapResolution(way), _) => tabs.heat.fine = way == StepDirection::Forward,
        (Action::Start, Tab::Map) => tabs.heat.move_to_current_run(),
        (Action::Move(direction), Tab::Map) => tabs.heat.step(direction),
        (Action::Open, _) => return tabs.selected_run(current).map_or(ScreenReply::Handled, ScreenReply::OpenRun),
        (Action::Play, Tab::Search) => tabs.search.restart_or_stop(),
        (Action::Move(direction), Tab::Search) => tabs.search.step(direction),
        _ => return ScreenReply::Ignored,
    }
    ScreenReply::Handled
}
