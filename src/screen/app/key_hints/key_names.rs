//! How a key is written in the key bar, the bottom line of the screen.
//!
//! Usually that is the binding's main key, as in `space play`. But one hint may cover several keys, such as `1-4` or
//! `←→`. The key table gives a hint only to the forward key of a pair, so this file adds the key that goes back.

use crate::app::App;
use crate::keys::{self, Action, Binding, Context, DIGITS};

pub(super) fn key_name(app: &App, binding: &Binding) -> String {
    let ascii = app.appearance().ascii;
    match (binding.main_key(), binding.action) {
        // Name only the digits that select something, such as `1-4` for four strategies.
        (DIGITS, _) => format!("1-{}", app.selectable_count().min(9)),
        // On a lesson page, the arrows turn pages, so `<` and `>` step the clock.
        (">", Action::StepClock(_)) => "<>".to_owned(),
        // On a run, the arrows step the clock. ASCII has no one-column arrows, so it shows only `->`.
        ("→", Action::StepClock(_)) if !ascii => "←→".to_owned(),
        // `FixIt` is a level in which the player fixes a strategy. The values of a setting are side by side, and these
        // arrows move between them.
        ("→", Action::Move(_)) if app.active_key_context() == Context::FixIt && !ascii => "←→".to_owned(),
        // The summary is the table of all runs. One hint covers the arrows that move its cursor.
        ("→", Action::Move(_)) if app.active_key_context() == Context::Summary => selecting_arrows(app).to_owned(),
        // The summary's arrows are bound to its cursor, so its main key for turning back is PgUp. But `labels.rs`
        // offers this hint only while `←` turns back too. Name `←`, as the lesson's other pages do.
        ("PgUp", Action::PageBack) if app.active_key_context() == Context::Summary => {
            keys::label("←", ascii).to_owned()
        }
        // PgDn is likewise the main key only on the summary. A page is *unfinished* until its runs have played to the
        // end. Until then there is no cursor to move, so `→` does the same as PgDn.
        ("PgDn", Action::PageForward) if app.is_page_unfinished() => keys::label("→", ascii).to_owned(),
        (key, _) => keys::label(key, ascii).to_owned(),
    }
}

/// The arrows to name for moving the summary's cursor.
///
/// Some speakers' remote controls send only arrows, so `←` and `→` must also be able to turn a lesson's page. The hint
/// leaves each of them out while it may have that job:
///
/// | The cursor | `←` | Hint |
/// |---|---|---|
/// | Has not moved yet | Goes back, and `→` turns to any next page | `↑↓` |
/// | Has moved, and is in the first column | Goes back | `↑↓→` |
/// | Has moved, and is in another column | Moves the cursor | `←↑↓→` |
///
/// If `←` has nowhere to go back to, as when the program starts on the summary, the hint always has all four arrows.
fn selecting_arrows(app: &App) -> &'static str {
    let [symbols, words] = match (app.left_arrow_leaves_summary(), app.place.has_moved_summary_cursor) {
        (true, false) => ["↑↓", "Up Down"],
        (true, true) => ["↑↓→", "Up Down ->"],
        (false, _) => ["←↑↓→", "arrows"],
    };
    if app.appearance().ascii { words } else { symbols }
}
