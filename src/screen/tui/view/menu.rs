//! The menu: each screen's shortcut, name and description.
//!
//! ```text
//! ─ Menu ─────────────────────────────────────────────────────────────────
//! ▸ l  Lesson      The walkthrough, at the page where you left it
//!   s  Summary     Every strategy against every fault, in one table
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;

use super::lines::{LineBuilder, columns_in, lower, paragraph, wrapped};
use super::{chrome, list};
use crate::model::text::width;
use crate::tui::app::App;
use crate::tui::keymap::{self, Action};
use crate::tui::maps::Tab;
use crate::tui::menu::{ENTRIES, Entry};
use crate::tui::theme::StyleRole;

const NAME_COLUMN: usize = 3;
const DESCRIPTION_COLUMN: usize = 15;
/// The rows below the list that repeat a truncated description.
const DESCRIPTION_ROWS: u16 = 2;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, selected: usize) {
    let appearance = app.appearance();
    let body = chrome::page(frame, area, app, "Menu", "");
    let mut list_area = lower(body, usize::from(usize::from(body.height) > ENTRIES.len() + 2));
    let columns = columns_in(body);
    if ENTRIES.iter().any(|entry| DESCRIPTION_COLUMN + width(entry.description) > columns) {
        list_area.height = list_area.height.saturating_sub(DESCRIPTION_ROWS);
        let below = Rect { y: list_area.bottom(), height: DESCRIPTION_ROWS, ..body }.intersection(body);
        paragraph(frame, below, &wrapped(appearance, StyleRole::Title, ENTRIES[selected].description, columns));
    }
    list::draw(frame, list_area, appearance, (selected, ENTRIES.len()), |index, room| row(app, &ENTRIES[index], room));
}

fn row(app: &App, entry: &Entry, columns: usize) -> LineBuilder {
    let is_available = app.refusal(entry.action).is_none();
    let role = |role| if is_available { role } else { StyleRole::Dim };
    let description = if is_available { entry.description } else { "Not available for this run" };
    // The Explore key opens the first tab.
    let action = if entry.action == Action::ExploreTab(Tab::Search) { Action::Explore } else { entry.action };
    LineBuilder::new(app.appearance())
        .text(role(StyleRole::Key), keymap::key_of(action).unwrap_or_default())
        .pad_to(NAME_COLUMN)
        .text(role(StyleRole::Title), entry.name)
        .pad_to(DESCRIPTION_COLUMN)
        .cut(role(StyleRole::Text), description, columns)
}
