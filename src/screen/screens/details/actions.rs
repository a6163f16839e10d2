//! Actions in the details. Their state is the index of the first visible paragraph.

use crate::keys::Action;
use crate::screens::reply::Reply;

pub(crate) fn act(first_paragraph: &mut usize, action: Action, paragraph_count: usize) -> Reply {
    if action.move_selection(first_paragraph, paragraph_count) {
        return Reply::Handled;
    }
    match action {
        // The app changes the theme, and the details stay open.
        Action::Theme => Reply::Ignored,
        Action::Close | Action::Details => Reply::Close,
        _ => Reply::CloseAndPassOn,
    }
}
