//! Rearranges a finished frame for a terminal that can draw a line in double size.
//!
//! Such a line takes two rows, which must hold the same text, and only the left half of their cells is visible. So 120
//! columns hold a headline of 58 characters, with a cell of padding on each side. Views always lay a headline out in
//! normal size, and only mark its cells. Nothing else moves when the headline is enlarged.
//!
//! ```text
//! before                  after, for the terminal to stretch
//! |                |      |  Hello         |
//! |   Hello        |      |  Hello         |
//! ```

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};
use retryscope_core::model::text::width;

use crate::widgets::lines::capped_u16;

/// Marks the cells of a headline until [`take_headline_area`] removes it. ratatui has no use for this bit.
pub(super) const MARK: Modifier = Modifier::from_bits_retain(1 << 15);

/// Removes the marks from a frame, and returns the area of its headline.
pub(crate) fn take_headline_area(buffer: &mut Buffer) -> Option<Rect> {
    let mut headline: Option<Rect> = None;
    for (position, cell) in buffer.area.positions().zip(&mut buffer.content) {
        if cell.modifier.contains(MARK) {
            cell.modifier.remove(MARK);
            let area = Rect::new(position.x, position.y, 1, 1);
            headline = Some(headline.map_or(area, |others| others.union(area)));
        }
    }
    headline
}

/// Moves a headline to the left half of two rows, and returns the `y` of the upper row.
///
/// Changes nothing if the headline has several lines, is too long, or would displace anything else.
pub(crate) fn enlarge(buffer: &mut Buffer, headline: Rect, background: Style) -> Option<u16> {
    let words = single_row_of_words(buffer, headline)?;
    let visible_columns = buffer.area.width / 2;
    // One cell of the headline's background stays on each side of the words.
    let last_start = visible_columns.checked_sub(words.width + 2)?;
    // The terminal doubles every distance, so halving `x` keeps the headline in its place.
    let start = headline.x.div_ceil(2).min(last_start);

    // Prefer a pair of rows that starts above the words, and otherwise one that starts at the words. Both rows must
    // hold nothing but the headline.
    let mut blank = Cell::EMPTY;
    blank.set_style(background);
    let is_row_free = |y: u16| {
        let mut row = (0..buffer.area.width).map(|x| Position::new(x, y));
        row.all(|position| headline.contains(position) || buffer.cell(position) == Some(&blank))
    };
    let upper_row_candidates = [words.y.checked_sub(1)?, words.y];
    let upper = upper_row_candidates.into_iter().find(|y| is_row_free(*y) && is_row_free(y + 1))?;

    let padding_cell = buffer[headline.as_position()].clone();
    let mut line = vec![blank.clone(); start.into()];
    line.push(padding_cell.clone());
    line.extend(words.positions().map(|position| buffer[position].clone()));
    line.push(padding_cell);
    line.resize(visible_columns.into(), blank.clone());
    // A write beyond the visible half would wrap. `Cell::EMPTY` matches a cleared screen, so it is never written.
    line.resize(buffer.area.width.into(), Cell::EMPTY);

    for position in headline.positions() {
        buffer[position] = blank.clone();
    }
    for y in [upper, upper + 1] {
        for (x, cell) in (0..).zip(&line) {
            buffer[(x, y)] = cell.clone();
        }
    }
    Some(upper)
}

/// The area of the headline's words, if they are all in one row.
fn single_row_of_words(buffer: &Buffer, headline: Rect) -> Option<Rect> {
    let letters = headline.positions().filter(|position| buffer[*position].symbol() != " ");
    let areas = letters.map(|at| Rect::new(at.x, at.y, capped_u16(width(buffer[at].symbol())), 1));
    areas.reduce(Rect::union).filter(|words| words.height == 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rows after the headline in `area` has been enlarged, or `None` if it has not.
    fn enlarged<const N: usize>(rows: [&str; N], area: Rect) -> Option<(u16, Buffer)> {
        let mut buffer = Buffer::with_lines(rows);
        let upper = enlarge(&mut buffer, area, Style::new());
        assert!(upper.is_some() || buffer == Buffer::with_lines(rows));
        upper.map(|upper| (upper, buffer))
    }

    #[test]
    fn the_words_move_to_the_left_half_of_two_rows() {
        let rows = ["title         ", "", "    ab 日", "", "text"];
        let expected = Buffer::with_lines(["title         ", " ab 日", " ab 日", "", "text"]);
        assert_eq!(enlarged(rows, Rect::new(2, 1, 9, 3)), Some((1, expected)));
    }

    #[test]
    fn a_headline_of_one_row_takes_a_blank_row_beside_it() {
        let area = Rect::new(0, 1, 4, 1);
        let upper = |rows: [&str; 3]| enlarged(rows, area).map(|(upper, _)| upper);
        assert_eq!(upper(["", " ab", "the text"]), Some(0));
        assert_eq!(upper(["my title", " ab", ""]), Some(1));
        assert_eq!(upper(["my title", " ab", "the text"]), None);
    }

    #[test]
    fn a_headline_stays_if_it_is_too_long_has_two_lines_or_shares_its_row() {
        assert_eq!(enlarged(["         ", " abc", ""], Rect::new(0, 1, 5, 1)), None);
        assert_eq!(enlarged(["         ", " a", " b"], Rect::new(0, 1, 3, 2)), None);
        assert_eq!(enlarged(["         ", " a   code", ""], Rect::new(0, 1, 3, 1)), None);
    }
}
