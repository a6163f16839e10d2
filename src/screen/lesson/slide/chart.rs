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
//!
//! The values are in large type if there is space, and each bar is as thick as that type. A *font* is the size of one
//! letter in cells, such as [`FULL_LETTER_SIZE`].

use ratatui::Frame;
use ratatui::layout::{Margin, Rect, Size};
use retryscope_core::lesson::staging::Bar;
use retryscope_core::model::text::width;

use super::link_lines;
use crate::lesson::input::PageInput;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::letters::{self, FULL_LETTER_SIZE, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{capped_u16, skip_rows, truncate, write_all, write_clipped};
use crate::widgets::pane::fill;
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};

/// The size of a letter in normal type.
const NORMAL: Size = Size::new(1, 1);
// The arguments of `Appearance::quarters`, which has one bit for each quadrant of a cell.
const WHOLE_CELL: u8 = 0b1111;
const LEFT_HALF: u8 = 0b0101;

const LABEL_ROWS: u16 = 1;
/// The most columns between a bar and its value.
const VALUE_GAP_MAX: u16 = 2;
const BAR_ROLE: StyleRole = StyleRole::Request;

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

    let mut title_text = TextBlock::default();
    if let Some(title) = title {
        title_text.add(SectionPriority::Required, wrap_prose(appearance, StyleRole::Text, title, columns));
        title_text.add_optional_space();
    }
    let mut footer_text = TextBlock::default();
    for sentence in input.lesson.narration() {
        footer_text.add(SectionPriority::Required, wrap_prose(appearance, StyleRole::Text, sentence, columns));
    }
    footer_text.add(SectionPriority::Required, link.map_or_default(|link| link_lines(appearance, link, columns)));

    let bar_count = capped_u16(bars.len());
    let chart_rows = area.height.saturating_sub(capped_u16(title_text.required_rows() + footer_text.required_rows()));
    let font = largest_font(appearance, bars, Size::new(area.width, chart_rows / bar_count));
    let spare_rows = chart_rows.saturating_sub(bar_count * (LABEL_ROWS + font.height));
    let blank_rows = BlankRows::within(spare_rows, bar_count, font);

    // `fit_to_height` keeps the blank row from `add_optional_space` only if `below_title` allows a row for it.
    title_text.fit_to_height(capped_u16(title_text.required_rows()) + blank_rows.below_title);
    write_all(frame, area, title_text.lines());

    let largest_value = bars.iter().map(|bar| bar.thousandths).max().unwrap_or(0);
    let full_columns = area.width.saturating_sub(value_columns(bars, font) + VALUE_GAP_MAX);
    let mut remaining = skip_rows(area, title_text.row_count().into());
    for bar in bars {
        let label = truncate(appearance, &bar.label, columns);
        let label_area = Rect { height: remaining.height.min(LABEL_ROWS), ..remaining };
        write_all(frame, label_area, wrap_prose(appearance, StyleRole::Title, &label, columns));
        remaining = skip_rows(remaining, usize::from(LABEL_ROWS + blank_rows.below_label));

        let band = Rect { height: remaining.height.min(font.height), ..remaining };
        draw_bar(frame, band, appearance, bar, font, half_columns(bar.thousandths, largest_value, full_columns));
        remaining = skip_rows(remaining, usize::from(font.height + blank_rows.between_bars));
    }
    write_all(frame, remaining, footer_text.lines());
}

/// The number of blank rows below the title, below each label and below each bar.
struct BlankRows {
    below_title: u16,
    below_label: u16,
    between_bars: u16,
}

impl BlankRows {
    /// Hands out the spare rows to the most useful places first.
    fn within(mut spare: u16, bar_count: u16, font: Size) -> Self {
        let base_gap = (spare / bar_count).min(1);
        spare -= base_gap * bar_count;

        let below_title = spare.min(1);
        spare -= below_title;

        // Large type fills its top row, and would touch the label.
        let below_label = if font == NORMAL { 0 } else { (spare / bar_count).min(1) };
        spare -= below_label * bar_count;

        // The gaps grow by up to two more rows. The `+ 1` reserves the same share for the bottom of the page.
        let extra_gap = (spare / (bar_count + 1)).min(2);
        Self { below_title, below_label, between_bars: base_gap + extra_gap }
    }
}

/// The largest font in which a bar fits in `space` with its label and a blank row. The value may take a third of the
/// width.
fn largest_font(appearance: Appearance, bars: &[Bar], space: Size) -> Size {
    // `QUARTER_LETTER_SIZE` is drawn with quadrant characters, which ASCII lacks.
    let large_fonts: &[Size] =
        if appearance.ascii { &[FULL_LETTER_SIZE] } else { &[FULL_LETTER_SIZE, QUARTER_LETTER_SIZE] };
    for &font in large_fonts {
        let rows = LABEL_ROWS + font.height + 1;
        if rows <= space.height && 3 * value_columns(bars, font) <= space.width {
            return font;
        }
    }
    NORMAL
}

/// The width of the widest value, such as `0.3%`.
fn value_columns(bars: &[Bar], font: Size) -> u16 {
    capped_u16(bars.iter().map(|bar| width(&bar.value_text())).max().unwrap_or(0)) * font.width
}

/// The length of a bar, rounded to the nearest half column, if `largest_value` fills `full_columns`. Only the value 0
/// has no bar at all.
fn half_columns(value: u32, largest_value: u32, full_columns: u16) -> u16 {
    if value == 0 {
        return 0;
    }
    let largest_value = u64::from(largest_value.max(1));
    let halves = (2 * u64::from(full_columns) * u64::from(value) + largest_value / 2) / largest_value;
    u16::try_from(halves).unwrap_or(u16::MAX).max(1)
}

/// Draws a bar of `halves` half columns, and its number to the right. Both are as tall as `font`.
fn draw_bar(frame: &mut Frame<'_>, band: Rect, appearance: Appearance, bar: &Bar, font: Size, halves: u16) {
    let whole = Rect { width: halves / 2, ..band };
    let half = Rect { x: whole.right(), width: halves % 2, ..band };
    fill(frame, whole.intersection(band), &appearance.quarters(WHOLE_CELL).to_string(), appearance.style(BAR_ROLE));
    fill(frame, half.intersection(band), &appearance.quarters(LEFT_HALF).to_string(), appearance.style(BAR_ROLE));

    let value = bar.value_text();
    let style = appearance.style(StyleRole::Title);
    let x = half.right() + font.width.min(VALUE_GAP_MAX);
    let area = Rect { x, width: capped_u16(width(&value)) * font.width, ..band }.intersection(band);
    if font != NORMAL {
        letters::draw_centered(frame, area, appearance, font, &value, style);
    } else if !area.is_empty() {
        write_clipped(frame, (area.x, area.y), &value, area.width.into(), style);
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
