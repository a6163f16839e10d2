//! Actions on the Details screen, which describes a run in words. Its state is the first visible paragraph's index.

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
