//! Actions in the list of incidents, or [cases](super::state).

use super::state::Cases;
use crate::keys::Action;
use crate::screens::reply::ScreenReply;

pub(crate) fn act(cases: &mut Cases, action: Action) -> ScreenReply {
    let count = cases.listed().count();
    match action {
        Action::Tab(way) => {
            cases.cycle_fault_filter(way);
            ScreenReply::Handled
        }
        Action::Open => {
            cases.selected_run().map_or(ScreenReply::Handled, |case| ScreenReply::OpenRun(case.spec().clone()))
        }
        _ => ScreenReply::handled_if(action.move_selection(&mut cases.choice, count)),
    }
}
