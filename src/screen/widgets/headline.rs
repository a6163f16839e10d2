//! The headline: one sentence that states a screen's main point, on a solid background.

pub(crate) mod double;

use ratatui::style::Style;
use ratatui::text::Line;
use retryscope_core::model::text::width;

use super::lines::wrap;
use super::text_block::{SectionPriority, TextBlock};
use crate::theme::{Appearance, StyleRole};

/// Wraps a headline, with a space on each side of every line. Backticks, which mark code in other text, are removed.
pub(crate) fn lines(appearance: Appearance, headline: &str, columns: usize) -> Vec<Line<'static>> {
    let lines = wrap(&headline.replace('`', ""), columns.saturating_sub(2));
    lines.iter().map(|line| Line::styled(format!(" {line} "), appearance.filled(StyleRole::Title))).collect()
}

/// Adds a headline or a question. On a tall screen, its background gets a margin. It may be drawn in [`double`] size.
pub(crate) fn add(block: &mut TextBlock, appearance: Appearance, headline: &str, columns: usize) {
    add_in_style(block, appearance, headline, columns, appearance.filled(StyleRole::Title));
}

/// Adds a sentence in a headline's place, but without its background, so that the eye stays on a moving picture.
pub(crate) fn add_quiet(block: &mut TextBlock, appearance: Appearance, headline: &str, columns: usize) {
    add_in_style(block, appearance, headline, columns, appearance.style(StyleRole::Title));
}

/// Adds a sentence about an earlier moment in a headline's place. It is grey, like the rows that it describes.
pub(crate) fn add_past(block: &mut TextBlock, appearance: Appearance, headline: &str, columns: usize) {
    add_in_style(block, appearance, headline, columns, appearance.style(StyleRole::Dim));
}

fn add_in_style(block: &mut TextBlock, appearance: Appearance, headline: &str, columns: usize, style: Style) {
    // The mark is invisible. It lets `double` find the headline in the finished frame.
    let style = style.add_modifier(double::MARK);
    let compact: Vec<_> = lines(appearance, headline, columns).into_iter().map(|line| line.style(style)).collect();
    if !block.allows_tall_headline {
        return block.add(SectionPriority::Required, compact);
    }
    block.add_expandable(SectionPriority::Required, compact, padded_lines(headline, columns, style));
}

/// Wraps a headline into a rectangle, with a blank row above and below, and two spaces on each side.
fn padded_lines(headline: &str, columns: usize, style: Style) -> Vec<Line<'static>> {
    let mut lines = wrap(&headline.replace('`', ""), columns.saturating_sub(4));
    let longest = lines.iter().map(|line| width(line)).max().unwrap_or(0);
    lines.insert(0, String::new());
    lines.push(String::new());
    let padded = lines.iter().map(|line| format!("  {line}{}  ", " ".repeat(longest - width(line))));
    padded.map(|line| Line::styled(line, style)).collect()
}
