//! Actions in the help. Its state is the index of the page.

use crate::keys::Action;
use crate::keys::step::{StepDirection, clamped_step};
use crate::screens::reply::ScreenReply;

/// Any forward or backward key turns the page.
pub(crate) fn act(page: &mut usize, action: Action) -> ScreenReply {
    let way = match action {
        Action::StepClock(way) | Action::JumpToEvent(way) | Action::Tab(way) => way,
        Action::Move(direction) => direction.way(),
        Action::PageForward => StepDirection::Forward,
        Action::PageBack => StepDirection::Back,
        Action::Close | Action::Help => return ScreenReply::Close,
        Action::Lesson => return ScreenReply::CloseAndPassOn,
        _ => return ScreenReply::Handled,
    };
    // The number of pages depends on the terminal's size, so there is no limit here. The view wraps the index around.
    *page = clamped_step(*page, usize::MAX, way);
    ScreenReply::Handled
}
