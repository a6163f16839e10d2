//! A text page with a bar chart: its title, the labelled bars to scale, and below them the sentences and the source.
//!
//! ```text
//!  Runs with a duplicate
//!
//!  Most tools took no key
//!  ██████████████████████████████████████ 23%
//!  Every tool took a key
//!  ▌ 0.3%
//! ```

use ratatui::Frame;
use ratatui::layout::{Margin, Rect, Size};
use retryscope_core::internal::lesson::Bar;
use retryscope_core::model::text::width;

use super::link_lines;
use crate::lesson::input::PageInput;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::letters::{self, FULL, QUARTER};
use crate::widgets::lines::{capped_u16, cut, put, skip_rows, write_all};
use crate::widgets::pane::fill;
use crate::widgets::text_block::{Priority, TextBlock, prose};

/// The size of a letter in normal type.
const NORMAL: Size = Size::new(1, 1);
/// The argument of [`Appearance::quarters`] for the left half of a cell.
const LEFT_HALF: u8 = 0b0101;
const ROLE: StyleRole = StyleRole::Request;

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &PageInput<'_>,
    bars: &[Bar],
    title: Option<&str>,
    link: Option<&str>,
) {
    let appearance = input.view.appearance;
    let area = area.inner(Margin::new(2, 0));
    let columns = usize::from(area.width);

    let mut above = TextBlock::default();
    if let Some(title) = title {
        above.add(Priority::Required, prose(appearance, StyleRole::Text, title, columns));
        above.add_space();
    }
    let mut below = TextBlock::default();
    for sentence in input.lesson.narration() {
        below.add(Priority::Required, prose(appearance, StyleRole::Text, sentence, columns));
    }
    below.add(Priority::Required, link.map(|link| link_lines(appearance, link, columns)).unwrap_or_default());

    let count = capped_u16(bars.len());
    let room = area.height.saturating_sub(capped_u16(above.required_rows() + below.required_rows()));
    let font = largest_font(appearance, bars, Size::new(area.width, room / count));
    let mut spare = room.saturating_sub(count * (1 + font.height));

    // The spare rows become blank rows, the most useful ones first.
    let mut gap = take_rows(&mut spare, count, 1);
    above.fit(capped_u16(above.required_rows()) + take_rows(&mut spare, 1, 1));
    // Large type fills its top row, and would touch the label.
    let below_label = take_rows(&mut spare, count, u16::from(font != NORMAL));
    gap += take_rows(&mut spare, count + 1, 2);

    write_all(frame, area, above.lines());
    let mut rest = skip_rows(area, above.rows().into());
    let longest = bars.iter().map(|bar| bar.thousandths).max().unwrap_or(0);
    let full_columns = area.width.saturating_sub(value_columns(bars, font) + 2);
    for bar in bars {
        let label = cut(appearance, &bar.label, columns);
        write_all(
            frame,
            Rect { height: rest.height.min(1), ..rest },
            prose(appearance, StyleRole::Title, &label, columns),
        );
        let band = skip_rows(rest, usize::from(1 + below_label));
        let band = Rect { height: band.height.min(font.height), ..band };
        draw_bar(frame, band, appearance, bar, font, half_columns(bar.thousandths, longest, full_columns));
        rest = skip_rows(rest, usize::from(1 + below_label + font.height + gap));
    }
    write_all(frame, rest, below.lines());
}

/// Takes the same number of `spare` rows for each of several places, up to `most`. Returns the rows of one place.
fn take_rows(spare: &mut u16, places: u16, most: u16) -> u16 {
    let each = (*spare / places).min(most);
    *spare -= each * places;
    each
}

/// The largest type in which a bar with its label fits in `room`, and keeps most of the width.
fn largest_font(appearance: Appearance, bars: &[Bar], room: Size) -> Size {
    // ASCII has no quadrants for the smaller font.
    let fonts = [FULL, QUARTER].into_iter().filter(|font| *font == FULL || !appearance.ascii);
    let mut fitting =
        fonts.filter(|font| font.height + 2 <= room.height && 3 * value_columns(bars, *font) <= room.width);
    fitting.next().unwrap_or(NORMAL)
}

fn value_columns(bars: &[Bar], font: Size) -> u16 {
    capped_u16(bars.iter().map(|bar| width(&bar.value())).max().unwrap_or(0)) * font.width
}

/// The length of a bar in half columns, if the `longest` value fills `full_columns`. It is at least 1 unless `value` is
/// 0.
fn half_columns(value: u32, longest: u32, full_columns: u16) -> u16 {
    let longest = u64::from(longest.max(1));
    let halves = (2 * u64::from(full_columns) * u64::from(value) + longest / 2) / longest;
    u16::try_from(halves).unwrap_or(u16::MAX).max(u16::from(value > 0))
}

/// Draws a bar of `halves` half columns, and its number to the right. Both are as tall as `font`.
fn draw_bar(frame: &mut Frame<'_>, band: Rect, appearance: Appearance, bar: &Bar, font: Size, halves: u16) {
    let whole = Rect { width: halves / 2, ..band };
    let half = Rect { x: whole.right(), width: halves % 2, ..band };
    fill(frame, whole.intersection(band), &appearance.quarters(u8::MAX).to_string(), appearance.style(ROLE));
    fill(frame, half.intersection(band), &appearance.quarters(LEFT_HALF).to_string(), appearance.style(ROLE));

    let value = bar.value();
    let style = appearance.style(StyleRole::Title);
    let x = half.right() + font.width.min(2);
    let area = Rect { x, width: capped_u16(width(&value)) * font.width, ..band }.intersection(band);
    if font != NORMAL {
        letters::draw_centered(frame, area, appearance, font, &value, style);
    } else if !area.is_empty() {
        put(frame, (area.x, area.y), &value, area.width.into(), style);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_are_to_scale_and_only_zero_is_invisible() {
        let lengths = [23_000, 11_500, 300, 1, 0].map(|value| half_columns(value, 23_000, 60));
        assert_eq!(lengths, [120, 60, 2, 1, 0]);
    }
}
