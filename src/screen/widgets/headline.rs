//! The headline: one sentence that states a screen's main point, on a solid background.

pub(crate) mod double;

use ratatui::style::Style;
use ratatui::text::Line;
use retryscope_core::model::text::width;

use super::lines::wrap;
use super::text_block::{Priority, TextBlock};
use crate::theme::{Appearance, StyleRole};

pub(crate) fn lines(appearance: Appearance, headline: &str, columns: usize) -> Vec<Line<'static>> {
    let lines = wrap(&headline.replace('`', ""), columns.saturating_sub(2));
    lines.iter().map(|line| Line::styled(format!(" {line} "), appearance.filled(StyleRole::Title))).collect()
}

/// Adds a headline or a question. On a tall screen, its background gets a margin. It may be drawn in [`double`] size.
pub(crate) fn add(text: &mut TextBlock, appearance: Appearance, words: &str, columns: usize) {
    add_in_style(text, appearance, words, columns, appearance.filled(StyleRole::Title));
}

/// Adds a sentence in a headline's place, but without its background, so that the eye stays on a moving picture.
pub(crate) fn add_quiet(text: &mut TextBlock, appearance: Appearance, words: &str, columns: usize) {
    add_in_style(text, appearance, words, columns, appearance.style(StyleRole::Title));
}

/// Adds a sentence about an earlier moment in a headline's place. It is grey, like the rows that it describes.
pub(crate) fn add_past(text: &mut TextBlock, appearance: Appearance, words: &str, columns: usize) {
    add_in_style(text, appearance, words, columns, appearance.style(StyleRole::Dim));
}

fn add_in_style(text: &mut TextBlock, appearance: Appearance, words: &str, columns: usize, style: Style) {
    let style = style.add_modifier(double::MARK);
    let compact: Vec<_> = lines(appearance, words, columns).into_iter().map(|line| line.style(style)).collect();
    if !text.is_tall {
        return text.add(Priority::Required, compact);
    }
    let mut lines = wrap(&words.replace('`', ""), columns.saturating_sub(4));
    let longest = lines.iter().map(|line| width(line)).max().unwrap_or(0);
    lines.insert(0, String::new());
    lines.push(String::new());
    let padded = lines.iter().map(|line| format!("  {line}{}  ", " ".repeat(longest - width(line))));
    let padded = padded.map(|line| Line::styled(line, style));
    text.add_expandable(Priority::Required, compact, padded.collect());
}
