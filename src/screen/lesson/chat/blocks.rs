//! Stacks the paragraphs of one column of the chat page, such as the two messages or the ledger's entries.
//!
//! The *chat page* is a lesson page that shows a run as the agent's user sees it. An *amount* is a sum of money, such
//! as `$49.00`.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::text::width;

use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::letters::{self, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{capped_u16, skip_rows, write_all};

/// A paragraph, and an amount to repeat below it in large type if there is room.
pub(super) struct Block {
    pub(super) lines: Vec<Line<'static>>,
    pub(super) amount_in_large_type: Option<(String, StyleRole)>,
    /// A block that is still to come keeps its rows, so that nothing moves when it appears.
    pub(super) is_shown: bool,
}

/// Draws blocks in the middle of an area, with their large amounts and blank lines between them as room allows.
pub(super) fn draw_blocks(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, blocks: &[Block]) {
    let height = usize::from(area.height);
    let text_rows: usize = blocks.iter().map(|block| block.lines.len()).sum();
    let gaps = blocks.len() - 1;
    let has_gaps = text_rows + gaps <= height;
    let spaced_rows = if has_gaps { text_rows + gaps } else { text_rows };

    // Either every large amount is drawn, or none.
    let mut amounts = blocks.iter().filter_map(|block| block.amount_in_large_type.as_ref());
    let rows_with_amounts = spaced_rows + amounts.clone().count() * usize::from(QUARTER_LETTER_SIZE.height);
    let shows_amounts = !scene.appearance.ascii
        && rows_with_amounts <= height
        && amounts.all(|(text, _)| letters::is_supported(text) && large_width(text) <= area.width);
    let rows = if shows_amounts { rows_with_amounts } else { spaced_rows };

    let mut rest = skip_rows(area, height.saturating_sub(rows) / 2);
    for block in blocks.iter().take_while(|block| block.is_shown) {
        write_all(frame, rest, &block.lines);
        rest = skip_rows(rest, block.lines.len());
        if shows_amounts && let Some((text, role)) = &block.amount_in_large_type {
            let amount_area = Rect { width: large_width(text), ..rest };
            let style = scene.appearance.style(*role);
            letters::draw_centered(frame, amount_area, scene.appearance, QUARTER_LETTER_SIZE, text, style);
            rest = skip_rows(rest, QUARTER_LETTER_SIZE.height.into());
        }
        if has_gaps {
            rest = skip_rows(rest, 1);
        }
    }
}

/// The columns of `text` in large type.
fn large_width(text: &str) -> u16 {
    capped_u16(width(text)) * QUARTER_LETTER_SIZE.width
}
