//! Which layout of the stage's columns does a run need?
//!
//! The usual Agent column suits short entries, such as `attempt 1`. If a run quotes the model, as in
//! `description: "Invoice for March"`, the Agent column takes width from the In flight and Ledger columns.

use ratatui::layout::Rect;
use retryscope_core::internal::spec::{HasSpec as _, PinOptions};

use super::columns::ColumnAreas;
use super::diagram::{Highlight, RowOptions};
use super::model::changes_arguments;
use crate::frame::window::SIZE_MIN;
use crate::stage::scene::Scene;
use crate::widgets::geometry::DESKTOP_COLUMNS_MIN;

pub(super) fn choose_columns(area: Rect, timeline_width: u16, scene: &Scene<'_>, options: RowOptions) -> ColumnAreas {
    let trace = scene.trace;
    let lesson_supplies_model_text = options.scripted_calls > 0;
    let quotes_model = lesson_supplies_model_text || trace.agents().any(|agent| changes_arguments(trace, agent));

    // On a phone, widening the Agent column costs the agents' names on the arrows. A quote is worth that. A pinned
    // key's entries, such as `harness resends`, are not, so they widen the column only if there is a single agent.
    let has_pinned_key = trace.spec().key_source().pin_options().is_some();
    let is_single_pinned_agent = has_pinned_key && trace.agents().len() == 1;
    if is_phone(area) && (quotes_model || is_single_pinned_agent) {
        return ColumnAreas::for_long_entries_on_phone(area, timeline_width, quotes_model);
    }

    // A person who decides unknown outcomes gets a fourth column. `for_person` is `None` if that column does not fit.
    if options.has_deciding_person
        && let Some(columns) = ColumnAreas::for_person(area, timeline_width)
    {
        return columns;
    }

    if quotes_model || has_long_harness_entries(scene, options) {
        return ColumnAreas::for_long_entries(area, timeline_width, options.draws_record_box);
    }
    ColumnAreas::new(area, timeline_width)
}

/// Whether the Agent column shows an operation's arguments or a pinned key's record. Both are wider than `attempt 1`.
fn has_long_harness_entries(scene: &Scene<'_>, options: RowOptions) -> bool {
    let shows_arguments = options.highlight == Highlight::Arguments;
    if shows_arguments || options.draws_record_box {
        return true;
    }
    // With a custom key lifetime, the age of the record can decide whether the harness resends. So each attempt
    // mentions the record, as in `harness saves and sends`.
    let pin_options = scene.trace.spec().key_source().pin_options();
    pin_options.is_some_and(|pin| pin.key_lifetime != PinOptions::DEFAULT_KEY_LIFETIME)
}

/// Guesses from the stage's width whether it fills a very narrow window, such as a phone's.
fn is_phone(area: Rect) -> bool {
    let (window_width_min, _) = SIZE_MIN;
    // No supported window is narrower than that minimum, so a narrower stage must be a pane of a larger window.
    let could_fill_window = area.width >= window_width_min;
    could_fill_window && area.width < DESKTOP_COLUMNS_MIN
}
