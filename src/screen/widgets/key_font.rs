//! A large font for the short name of an idempotency key, such as `25D8`, and for the `=` or `≠` between two keys.
//!
//! The block letters of [`letters`](super::letters) are narrow, so that words fit. These have square pixels, two
//! stacked in each cell, because a key must be read character by character. Serifs tell B from 8, and D from 0.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use super::lines::{capped_u16, write_clipped};
use crate::theme::Appearance;

/// A character is 7 pixels high, which takes 4 rows of cells.
pub(crate) const ROWS: u16 = 4;

/// The rows of pixels, separated by spaces.
fn pixels(character: char) -> &'static str {
    match character {
        '0' => ".###. #...# #...# #...# #...# #...# .###.",
        '1' => "..#.. .##.. ..#.. ..#.. ..#.. ..#.. .###.",
        '2' => ".###. #...# ....# ...#. ..#.. .#... #####",
        '3' => ".###. #...# ....# ..##. ....# #...# .###.",
        '4' => "...#. ..##. .#.#. #..#. ##### ...#. ...#.",
        '5' => "##### #.... ####. ....# ....# #...# .###.",
        '6' => "..##. .#... #.... ####. #...# #...# .###.",
        '7' => "##### ....# ...#. ..#.. .#... .#... .#...",
        '8' => ".###. #...# #...# .###. #...# #...# .###.",
        '9' => ".###. #...# #...# .#### ....# ...#. .##..",
        'A' => ".###. #...# #...# ##### #...# #...# #...#",
        'B' => "####. .#..# .#..# .###. .#..# .#..# ####.",
        'C' => ".###. #...# #.... #.... #.... #...# .###.",
        'D' => "####. .#..# .#..# .#..# .#..# .#..# ####.",
        'E' => "##### #.... #.... ####. #.... #.... #####",
        'F' => "##### #.... #.... ####. #.... #.... #....",
        '=' => "......... ......... ######### ......... ######### ......... .........",
        NOT_EQUAL => ".......#. ......#.. ######### ....#.... ######### ..#...... .#.......",
        _ => ".###. #...# ....# ...#. ..#.. ..... ..#..",
    }
}

pub(crate) const NOT_EQUAL: char = '\u{2260}';

fn has_pixel(character: char, x: usize, y: usize) -> bool {
    pixels(character).split(' ').nth(y).is_some_and(|row| row.chars().nth(x) == Some('#'))
}

fn character_width(character: char) -> u16 {
    capped_u16(pixels(character).find(' ').unwrap_or(0))
}

/// The width of a text, with a blank column between its characters.
pub(crate) fn columns(text: &str) -> u16 {
    text.chars().map(|character| character_width(character) + 1).sum::<u16>().saturating_sub(1)
}

/// Draws a text at the top left of an area, clipped to it. An unknown character is a question mark.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, text: &str, style: Style) {
    // There is one bit for each quarter of a cell.
    const UPPER_HALF: u8 = 0b0011;
    const LOWER_HALF: u8 = 0b1100;
    let style = style.remove_modifier(Modifier::UNDERLINED);
    for (row, line) in area.rows().take(ROWS.into()).enumerate() {
        let mut cells = String::new();
        for character in text.chars() {
            // The last column is the gap after the character.
            for x in 0..=usize::from(character_width(character)) {
                let top = if has_pixel(character, x, 2 * row) { UPPER_HALF } else { 0 };
                let bottom = if has_pixel(character, x, 2 * row + 1) { LOWER_HALF } else { 0 };
                cells.push(appearance.quarters(top | bottom));
            }
        }
        write_clipped(frame, (line.x, line.y), &cells, line.width.min(columns(text)).into(), style);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_character_of_a_key_has_its_own_full_picture() {
        let all: Vec<char> = "0123456789ABCDEF=?".chars().chain([NOT_EQUAL]).collect();
        assert_eq!(all.iter().map(|character| pixels(*character)).collect::<BTreeSet<_>>().len(), all.len());
        for character in all {
            let widths: Vec<u16> = pixels(character).split(' ').map(|row| capped_u16(row.len())).collect();
            assert_eq!(widths, [character_width(character); 7], "{character}");
        }
    }
}
