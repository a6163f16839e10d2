//! Block letters that an audience can read from the back of the room, from an 8 by 8 pixel font.

use font8x8::{BASIC_FONTS, GREEK_FONTS, LATIN_FONTS, UnicodeFonts as _};
use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::style::{Modifier, Style};

use super::lines::{capped_u16, replacing_modifiers};
use crate::theme::Appearance;

/// The size in cells of a letter with one pixel per cell.
pub(crate) const FULL_LETTER_SIZE: Size = Size::new(8, 8);
/// The size in cells of a letter with four pixels per cell.
pub(crate) const QUARTER_LETTER_SIZE: Size = Size::new(4, 4);

/// A letter's pixels. Each byte is a row, with its leftmost pixel in the lowest bit.
type Bitmap = [u8; 8];

/// The font lacks this sign.
const EURO: Bitmap = [0x3c, 0x66, 0x1f, 0x06, 0x1f, 0x66, 0x3c, 0x00];

/// Draws one line of block letters, clipped to the area. `size` is [`FULL_LETTER_SIZE`] or [`QUARTER_LETTER_SIZE`].
pub(crate) fn draw_centered(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    size: Size,
    text: &str,
    style: Style,
) {
    let pixels_per_cell = Size::new(FULL_LETTER_SIZE.width / size.width, FULL_LETTER_SIZE.height / size.height);
    let start = area.x + area.width.saturating_sub(capped_u16(text.chars().count()) * size.width) / 2;
    // An underline would run through every row of a letter.
    let style = style.remove_modifier(Modifier::UNDERLINED);

    let buffer = frame.buffer_mut();
    for (character, left) in text.chars().zip((start..area.right()).step_by(size.width.into())) {
        let letter = Rect { x: left, width: size.width, height: size.height, ..area }.intersection(area);
        buffer.set_style(letter, replacing_modifiers(style));
        let Some(bitmap) = bitmap(character) else { continue };
        for cell in letter.positions() {
            let quadrants = cell_quadrants(bitmap, cell.x - letter.x, cell.y - letter.y, pixels_per_cell);
            buffer[cell].set_char(appearance.quarters(quadrants));
        }
    }
}

/// The filled quadrants of one cell of a letter, as the bits that [`Appearance::quarters`] takes.
///
/// Each quadrant shows the pixel in its corner of the cell. At full size, all four corners are the same pixel.
fn cell_quadrants(bitmap: Bitmap, column: u16, row: u16, pixels_per_cell: Size) -> u8 {
    let left = column * pixels_per_cell.width;
    let right = left + pixels_per_cell.width - 1;
    let top = row * pixels_per_cell.height;
    let bottom = top + pixels_per_cell.height - 1;

    let pixel = |x: u16, y: u16| (bitmap[usize::from(y)] >> x) & 1;
    pixel(left, top) | pixel(right, top) << 1 | pixel(left, bottom) << 2 | pixel(right, bottom) << 3
}

/// Whether the font has every character of `text`.
pub(crate) fn is_supported(text: &str) -> bool {
    text.chars().all(|character| bitmap(character).is_some())
}

fn bitmap(character: char) -> Option<Bitmap> {
    if character == '\u{20ac}' {
        return Some(EURO);
    }
    // The font's slashed zero reads as an 8 from a distance.
    let character = if character == '0' { 'O' } else { character };
    BASIC_FONTS.get(character).or_else(|| LATIN_FONTS.get(character)).or_else(|| GREEK_FONTS.get(character))
}
