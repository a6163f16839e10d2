//! The rules for the whole window: its smallest size, and ASCII mode.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines;

/// The smallest supported terminal, in columns and rows.
pub const SIZE_MIN: (u16, u16) = (44, 16);

/// Draws the notice that replaces every screen in a window below `SIZE_MIN`.
pub(crate) fn draw_too_small_notice(frame: &mut Frame<'_>, area: Rect, appearance: Appearance) {
    let (columns_min, rows_min) = SIZE_MIN;
    let words = [
        format!("Too small: {}x{}.", area.width, area.height),
        format!("Needs {columns_min}x{rows_min}."),
        "q quits.".to_owned(),
    ];
    lines::write_all(frame, area, words.map(|line| Line::styled(line, appearance.style(StyleRole::Text))));
}

/// In ASCII mode, replaces the symbols in text that does not come from the theme.
pub(crate) fn replace_non_ascii_if_needed(frame: &mut Frame<'_>, appearance: Appearance) {
    if !appearance.ascii {
        return;
    }
    let glyphs = [("\u{d7}", appearance.glyph(Glyph::Times)), ("\u{2026}", appearance.glyph(Glyph::Ellipsis))];
    // The signs of the euro, the pound and the yen.
    let currencies = [("\u{20ac}", "E"), ("\u{a3}", "L"), ("\u{a5}", "Y")];
    for (symbol, fallback) in glyphs.into_iter().chain(currencies) {
        for cell in &mut frame.buffer_mut().content {
            if cell.symbol() == symbol {
                cell.set_symbol(fallback);
            }
        }
    }
}
