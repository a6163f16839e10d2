//! How a key is written in the key bar, the bottom line of the screen.
//!
//! A hint usually names the first key of its binding, the *main key*, as in `space play`. But one hint may stand for
//! several keys. For example, `←` has no hint of its own on a run, so the hint for `→` is written as `←→`.
//!
//! On the summary, the table of all runs, `←` and `→` have two jobs: moving the cursor, and turning the lesson's page.
//! Each arrow appears in the hint for the job that it has at the moment.

use crate::app::App;
use crate::keys::{self, Action, Binding, Context, DIGITS};

pub(super) fn key_name(app: &App, binding: &Binding) -> String {
    let ascii = app.appearance().ascii;
    let context = app.active_key_context();
    match (binding.main_key(), binding.action) {
        // Name only the digits that select something, such as `1-4` for four strategies.
        (DIGITS, _) => format!("1-{}", app.selectable_count().min(9)),
        // On a lesson page, the arrows turn pages, so `<` and `>` step the clock.
        (">", Action::StepClock(_)) => "<>".to_owned(),
        // On a run, the arrows step the clock. In ASCII, the hint stays `->`, which saves space.
        ("→", Action::StepClock(_)) if !ascii => "←→".to_owned(),
        // `FixIt` is a level in which the player fixes a strategy. The values of a setting are side by side, and these
        // arrows move between them.
        ("→", Action::Move(_)) if context == Context::FixIt && !ascii => "←→".to_owned(),
        ("→", Action::Move(_)) if context == Context::Summary => summary_cursor_arrows(app).to_owned(),
        // Show `← back`, as on the lesson's other pages. The summary has this hint only while `←` turns the page.
        ("PgUp", Action::PageBack) if context == Context::Summary => keys::label("←", ascii).to_owned(),
        // Show `→ skip` while the summary's runs are unfinished. There is no cursor yet, so `→` acts as PgDn.
        ("PgDn", Action::PageForward) if app.is_page_unfinished() => keys::label("→", ascii).to_owned(),
        (key, _) => keys::label(key, ascii).to_owned(),
    }
}

/// The arrows in the hint for moving the summary's cursor.
fn summary_cursor_arrows(app: &App) -> &'static str {
    let [symbols, words] = if !app.left_arrow_leaves_summary() {
        ["←↑↓→", "arrows"]
    } else if app.place.has_moved_summary_cursor {
        // Omit `←`, which leaves the summary.
        ["↑↓→", "Up Down ->"]
    } else {
        // Omit `→` too, because it turns to any next page until the user has moved the cursor.
        ["↑↓", "Up Down"]
    };
    if app.appearance().ascii { words } else { symbols }
}
