//! Actions in the list of incidents. Each *case* is one incident, simulated as a run.

use retryscope_core::internal::spec::HasSpec as _;

use super::state::Cases;
use crate::keys::Action;
use crate::screens::reply::Reply;

pub(crate) fn act(cases: &mut Cases, action: Action) -> Reply {
    let count = cases.listed().count();
    match action {
        Action::Tab(way) => {
            cases.cycle_fault_filter(way);
            Reply::Handled
        }
        Action::Open => cases.selected_run().map_or(Reply::Handled, |case| Reply::OpenRun(case.spec().clone())),
        _ => Reply::handled_if(action.move_selection(&mut cases.choice, count)),
    }
}
