//! Makes room for *cards*: boxes that show a request's idempotency key in large type, on top of its arrow.
//!
//! No other arrow may cross a card, and a large `=` or `≠` must fit between two cards:
//!
//! ```text
//!    ┌──────┐
//! ───│ 25D8 │──▶
//!    └──────┘
//! ◀─────────────   the previous arrow
//!       ≠          `SIGN_ROWS` rows
//!    ┌──────┐      `CARD_MARGIN` rows, from `earliest_card_top`
//! ───│ 77E0 │──▶   `earliest_request_row`
//!    └──────┘      `CARD_MARGIN` rows
//! ```

use retryscope_core::trace::Payload;

use crate::stage::sequence::diagram::{CARD_MARGIN, Diagram, Gap, Highlight, LayoutInput, Row, RowKind, SIGN_ROWS};

pub(super) fn has_card(diagram: &Diagram, row: &Row, input: LayoutInput<'_>) -> bool {
    // A card would hide a lane, the vertical line down which a slow message runs. So one lane turns off every card.
    if input.options.highlight != Highlight::LargeKeys || !diagram.lanes.is_empty() {
        return false;
    }
    let payload = diagram.message_in(row).map(|id| input.trace.message(id).payload);
    matches!(payload, Some(Payload::Request { key: Some(_), .. }))
}

/// The cards that have been placed so far, from the top down.
#[derive(Default)]
pub(super) struct Cards {
    row_below_latest: Option<usize>,
}

impl Cards {
    /// Places a card on the request in the last row, and moves that request down as far as the card needs.
    pub(super) fn place_on_last_row(&mut self, rows: &mut Vec<Row>) {
        let request_row = rows.len() - 1;
        let below_previous_arrow =
            rows[..request_row].iter().rposition(|row| row.arrow.is_some()).map_or(0, |index| index + 1);
        let earliest_card_top = match self.row_below_latest {
            Some(below_card) => below_card.max(below_previous_arrow) + SIGN_ROWS,
            None => below_previous_arrow,
        };
        let earliest_request_row = earliest_card_top + CARD_MARGIN;

        move_last_exchange_down(rows, earliest_request_row.saturating_sub(request_row));
        self.row_below_latest = Some(rows.len() + CARD_MARGIN);
    }

    pub(super) fn reach_down_to(&self, row_index: usize) -> bool {
        self.row_below_latest.is_some_and(|below_card| row_index < below_card)
    }
}

/// Inserts blank rows above the last *exchange*, the group of rows for one attempt. Moving the whole group keeps a
/// request together with the model's call above it.
///
/// This assumes one card for each exchange. Every attempt and every retry by the SDK has an exchange of its own, but
/// the network's copy of a request does not. The stage never uses cards on a page that shows such a copy.
fn move_last_exchange_down(rows: &mut Vec<Row>, blank_rows: usize) {
    let start = rows.iter().rposition(|row| row.gap == Gap::BeforeExchange).unwrap_or(0);
    let at = if start == 0 { rows[0].at } else { rows[start - 1].until };
    let filler = Row { activities_before: rows[start].activities_before, ..Row::empty(at, RowKind::Filler) };
    rows.splice(start..start, vec![filler; blank_rows]);
}
