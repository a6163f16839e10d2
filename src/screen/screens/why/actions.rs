//! Actions on the Why screen, which lists the causes of an outcome, and its fix.
//!
//! Up and down select a cause. If the run has several duplicates, left and right choose the one to explain.

use retryscope_core::trace::Trace;

use super::state::Why;
use crate::keys::{Action, Direction};
use crate::screens::reply::ScreenReply;

pub(crate) fn act(why: &mut Why, action: Action, trace: &Trace) -> ScreenReply {
    match action {
        Action::Move(direction @ (Direction::Up | Direction::Down)) => why.step(direction.way()),
        Action::Move(direction) => why.switch_duplicate(trace, direction.way()),
        Action::Nth(cause_index) => why.select_cause(cause_index),
        Action::Open => return why.fixed_run(trace).map_or(ScreenReply::Handled, ScreenReply::PlayRun),
        Action::Why => return ScreenReply::Close,
        _ => return ScreenReply::Ignored,
    }
    ScreenReply::Handled
}

/// The number of items that an arrow key moves between: causes for up and down, and otherwise duplicates.
/// `App::empty_list_reason` only asks whether there are several, so duplicates are counted up to 2.
pub(crate) fn selectable_count(why: &Why, action: Action) -> usize {
    match action {
        Action::Move(Direction::Up | Direction::Down) => why.cause_count(),
        _ => why.duplicates().take(2).count(),
    }
}

/// The message to show if Enter has no fix to play.
pub(crate) const fn reason_for_no_fix(why: &Why) -> Option<&'static str> {
    let Why { fix_text: fix, wrong: failure, .. } = why;
    match (fix, failure) {
        (Some(_), _) => None,
        (None, Some(_)) => Some("No fix is known for this run."),
        (None, None) => Some("There is nothing to fix."),
    }
}
