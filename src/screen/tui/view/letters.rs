//! Large letters for the back row: the dots of an 8 by 8 font, one, two or four of them to a cell.

use font8x8::{BASIC_FONTS, GREEK_FONTS, LATIN_FONTS, UnicodeFonts as _};
use ratatui::Frame;
use ratatui::layout::{Rect, Size};

use super::lines::{columns_in, extent, indented, lower, paragraph, wrap, wrapped};
use crate::tui::theme::{Look, StyleRole};

// The sizes of a letter: one, two or four of its dots share a cell.
pub(super) const FULL: Size = Size::new(8, 8);
pub(super) const HALF_WIDTH: Size = Size::new(4, 8);
pub(super) const QUARTER: Size = Size::new(4, 4);

/// Writes a line of large letters from the left of an area; what does not fit is cut.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, look: Look, size: Size, text: &str, role: StyleRole) {
    let across = 8 / size.width;
    let down = 8 / size.height;
    let buffer = frame.buffer_mut();
    for (sign, left) in text.chars().zip((area.left()..area.right()).step_by(size.width.into())) {
        let letter = Rect { x: left, width: size.width, height: size.height, ..area }.intersection(area);
        buffer.set_style(letter, look.style(role));
        let Some(glyph) = glyph(sign) else { continue };
        for cell in letter.positions() {
            let x = (cell.x - letter.x) * across;
            let y = (cell.y - letter.y) * down;
            // A cell with fewer than four dots shows each of them larger.
            let set = |dx: u16, dy: u16| glyph[usize::from(y + dy.min(down - 1))] >> (x + dx.min(across - 1)) & 1;
            let quarters = set(0, 0) | set(1, 0) << 1 | set(0, 1) << 2 | set(1, 1) << 3;
            buffer[cell].set_char(look.quarters(quarters));
        }
    }
}

/// The rows and columns of a letter among words.
pub(super) const SMALL_LETTER: u16 = QUARTER.height;

/// Whether large words have room and can be read. A narrow screen would break a sentence into single words, of ASCII alone no
/// small letter can be made, and a sign that the font lacks would be missing.
pub(super) fn is_large(area: Rect, look: Look, text: &str) -> bool {
    area.width >= 30 * SMALL_LETTER && !look.ascii && is_spelled(text)
}

pub(super) fn is_spelled(text: &str) -> bool {
    text.chars().all(|sign| glyph(sign).is_some())
}

pub(super) fn large_rows(text: &str, columns: usize) -> u16 {
    SMALL_LETTER * extent(wrap(text, columns / usize::from(SMALL_LETTER)).len())
}

/// Writes lines of such letters below each other from the top of an area.
pub(super) fn stack(frame: &mut Frame<'_>, area: Rect, look: Look, lines: &[String], role: StyleRole) {
    for (line, row) in lines.iter().zip(area.rows().step_by(SMALL_LETTER.into())) {
        draw(frame, Rect { height: SMALL_LETTER, ..row }, look, QUARTER, line, role);
    }
}

/// Writes words from the top of an area, large where they fit and leave `kept` rows; what is left below them.
pub(super) fn words(frame: &mut Frame<'_>, area: Rect, look: Look, text: &str, role: StyleRole, kept: u16) -> Rect {
    let columns = columns_in(area);
    let lines = wrap(text, columns / usize::from(SMALL_LETTER));
    let high = SMALL_LETTER * extent(lines.len());
    let rest = if is_large(area, look, text) && high + kept <= area.height {
        stack(frame, indented(area), look, &lines, role);
        lower(area, high.into())
    } else {
        paragraph(frame, area, &wrapped(look, role, text, columns))
    };
    // A row apart from what follows, where there is one to spare.
    lower(rest, usize::from(kept < rest.height))
}

// A tick and an ellipsis, which the font lacks.
const TICK: [u8; 8] = [0x00, 0xc0, 0x60, 0x31, 0x1b, 0x0e, 0x04, 0x00];
const ELLIPSIS: [u8; 8] = [0x00, 0x00, 0x00, 0x00, 0x00, 0xdb, 0xdb, 0x00];

fn glyph(sign: char) -> Option<[u8; 8]> {
    let sign = match sign {
        '\u{2713}' => return Some(TICK),
        '\u{2026}' => return Some(ELLIPSIS),
        // Dashes and quotation marks, as a typewriter has them.
        '\u{2013}' | '\u{2014}' => '-',
        '\u{2018}'..='\u{201a}' => '\'',
        '\u{201c}'..='\u{201e}' => '"',
        sign => sign,
    };
    BASIC_FONTS.get(sign).or_else(|| LATIN_FONTS.get(sign)).or_else(|| GREEK_FONTS.get(sign))
}
