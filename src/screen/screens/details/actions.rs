//! Actions on the Details screen, which describes a run in words. Its state is the first visible paragraph's index.

use crate::keys::Action;
use crate::screens::reply::ScreenReply;

pub(crate) fn act(first_paragraph: &mut usize, action: Action, paragraph_count: usize) -> ScreenReply {
    if action.move_selection(first_paragraph, paragraph_count) {
        return ScreenReply::Handled;
    }
    match action {
        // The app changes the theme, and the details stay open.
        Action::Theme => ScreenReply::Ignored,
        Action::Close | Action::Details => ScreenReply::Close,
        _ => ScreenReply::CloseAndPassOn,
    }
}
