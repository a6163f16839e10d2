//! How a key is written in the key bar, the bottom line of the screen.
//!
//! Usually that is the binding's main key, as in `space play`. But one hint may cover several keys, such as `1-4` or
//! `←→`.

use crate::app::App;
use crate::keys::{self, Action, Binding, Context, DIGITS};

pub(super) fn key_name(app: &App, binding: &Binding) -> String {
    let ascii = app.appearance().ascii;
    match (binding.main_key(), binding.action) {
        (DIGITS, _) => format!("1-{}", app.selectable_count().min(9)),
        (">", Action::StepClock(_)) => "<>".to_owned(),
        ("→", Action::StepClock(_)) if !ascii => "←→".to_owned(),
        ("→", Action::Move(_)) if app.active_key_context() == Context::FixIt && !ascii => "←→".to_owned(),
        ("→", Action::Move(_)) if app.active_key_context() == Context::Summary => selecting_arrows(app).to_owned(),
        // The summary binds page turns to PgUp and PgDn. If an arrow does the same, show it, as other pages do.
        ("PgUp", Action::PageBack) if app.active_key_context() == Context::Summary => {
            keys::label("←", ascii).to_owned()
        }
        ("PgDn", Action::PageForward) if app.is_page_unfinished() => keys::label("→", ascii).to_owned(),
        (key, _) => keys::label(key, ascii).to_owned(),
    }
}

/// The arrows that move the summary's cursor. In a lesson, `←` and `→` turn the page until the cursor has first moved.
/// After that, `←` still does so from the first column.
fn selecting_arrows(app: &App) -> &'static str {
    let [symbols, words] = if !app.left_arrow_leaves_summary() {
        // No arrow goes back to another page.
        ["←↑↓→", "arrows"]
    } else if app.place.has_moved_summary_cursor {
        // The cursor has moved, and is in the first column.
        ["↑↓→", "Up Down ->"]
    } else {
        // The cursor has not moved yet.
        ["↑↓", "Up Down"]
    };
    if app.appearance().ascii { words } else { symbols }
}
