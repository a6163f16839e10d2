//! The ledger as the agent's user sees it. Each entry appears when the simulated clock reaches its time.
//!
//! ```text
//! Card statement of acme
//! 00:02  acme $49.00
//! 00:33  acme $49.00
//! ```
//!
//! All the entries of the page are laid out from the start, so that no row moves later. At 00:10, the second entry
//! above already has its rows, but is still hidden.

use ratatui::layout::Rect;
use retryscope_core::internal::{Currency, DisplayedArgument};
use retryscope_core::trace::world::Charge;

use super::blocks::Block;
use super::visible_end;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::lines::{LineBuilder, wrap_beside_heading, wrap_styled, wrap_to_rows};

/// The most entries that are listed.
const ENTRIES_MAX: usize = 4;
/// In a narrow and tall column, as on a phone, an entry is *stacked*: its text goes below its time.
const STACKED_IF_NARROWER_THAN: u16 = 20;
const STACKED_FROM_ROWS: u16 = 14;

/// The ledger's heading, and its entries, which share the remaining rows evenly.
pub(super) fn ledger_blocks(scene: &Scene<'_>, heading: &str, area: Rect) -> Vec<Block> {
    let lines = wrap_styled(scene.appearance, StyleRole::Text, heading, area.width.into());
    let heading = Block { lines, amount_in_large_type: None, is_shown: true };

    let page_end = visible_end(scene);
    let charges = scene.trace.ledger().iter().take_while(|charge| charge.at <= page_end);
    let charges: Vec<&Charge> = charges.take(ENTRIES_MAX).collect();
    let rows_each = usize::from(area.height).saturating_sub(heading.lines.len()) / charges.len().max(1);
    let entries = charges.iter().map(|charge| ledger_entry(scene, charge, area, rows_each.max(1)));
    std::iter::once(heading).chain(entries).collect()
}

/// One entry, such as `00:33  acme $49.00`, shortened to fit `rows`. A duplicate is red.
fn ledger_entry(scene: &Scene<'_>, charge: &Charge, area: Rect, rows: usize) -> Block {
    let columns = usize::from(area.width);
    let text = entry_text(scene, charge, columns * rows);
    let is_duplicate = charge.nth > 1;
    let role = if is_duplicate { StyleRole::Bad } else { StyleRole::Title };

    let time = LineBuilder::new(scene.appearance).text(StyleRole::Text, format!("{}  ", charge.at));
    let indent = time.width();
    let is_stacked = area.width < STACKED_IF_NARROWER_THAN && area.height >= STACKED_FROM_ROWS;
    let lines = if is_stacked {
        let text = truncate_to_rows(scene, &text, columns, (rows - 1).max(1));
        [vec![time.into_line()], wrap_styled(scene.appearance, role, &text, columns)].concat()
    } else {
        let text = truncate_to_rows(scene, &text, columns.saturating_sub(indent).max(1), rows);
        wrap_beside_heading(time, indent, role, &text, columns)
    };

    let args = scene.trace.args_of(charge);
    let amount_in_large_type = args.amount_cents().map(|cents| (Currency::of_call(args).format(cents), role));
    let now = scene.snapshot.at;
    Block { lines, amount_in_large_type, is_shown: charge.at <= now }
}

/// The call's arguments, such as `acme $49.00`. If there are none to show, it names the effect, as in `a charge`.
fn entry_text(scene: &Scene<'_>, charge: &Charge, argument_width_max: usize) -> String {
    let effect_kind = scene.trace.task_of(charge.agent).effect();
    let args = scene.trace.args_of(charge);
    let arguments: Vec<String> = DisplayedArgument::all_truncated_to(effect_kind, args, argument_width_max)
        .iter()
        .map(DisplayedArgument::to_string)
        .collect();
    if arguments.is_empty() { effect_kind.noun_with_article() } else { arguments.join(" ") }
}

/// As much of `text` as fits in `rows` rows of `columns` each. Returns one string, which the caller wraps and styles.
fn truncate_to_rows(scene: &Scene<'_>, text: &str, columns: usize, rows: usize) -> String {
    wrap_to_rows(scene.appearance, text, columns, rows).join(" ")
}
