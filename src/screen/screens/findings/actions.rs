//! Actions in the list of findings.

use super::state::FindingListState;
use crate::keys::Action;

pub(crate) fn act(state: &mut FindingListState, action: Action) {
    match action {
        Action::Theme => state.appearance.theme = state.appearance.theme.next(),
        // Tab scrolls to the next detail, and from the last back to the first.
        Action::Tab(_) => {
            let detail_count = state.entries.get(state.selected).map_or(0, |entry| entry.details.len());
            state.first_visible_detail =
                if detail_count == 0 { 0 } else { (state.first_visible_detail + 1) % detail_count };
        }
        _ => {
            if action.move_selection(&mut state.selected, state.entries.len()) {
                state.first_visible_detail = 0;
            }
        }
    }
}
