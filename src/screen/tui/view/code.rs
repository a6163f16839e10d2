//! The Code pane: the strategy as pseudocode, with the current line highlighted and changed lines marked.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use super::layout::split;
use super::lines::{LineBuilder, extent, lower, write};
use super::{Scene, list, pane};
use crate::model::Strategy;
use crate::tui::pseudocode::{self, Change, CodeLine};
use crate::tui::theme::{Appearance, StyleRole};

/// The width of the longest first line. Without a border, the title goes to its right.
const FIRST_LINE_MAX: u16 = 40;

/// The height of the pane, with its border, if it shows no changes.
pub(super) fn rows(scene: &Scene<'_>) -> u16 {
    let scenario = scene.trace.scenario();
    extent(pseudocode::diff(&scenario.strategy, None, &scenario.task).len() + 2)
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, previous: Option<&Strategy>) {
    let appearance = scene.appearance;
    let scenario = scene.trace.scenario();
    let mut lines = pseudocode::diff(&scenario.strategy, previous, &scenario.task);
    if lines.len() > area.height.into() {
        lines.retain(|line| line.change != Change::Removed);
    }
    let title = match previous {
        Some(previous) if lines.iter().any(|line| line.change != Change::Same) => {
            format!("Code: changes from {}", previous.title())
        }
        _ => "Code".to_owned(),
    };
    // A line of code is worth more than the border.
    let border =
        pane::Border { is_open: lines.len() + 2 > area.height.into(), ..pane::Border::new(appearance, &title) };
    let inner = if lines.len() >= area.height.into() {
        let [_, corner] = split(area, area.width.saturating_sub(extent(title.len() + 1)).max(FIRST_LINE_MAX));
        write(frame, corner, &LineBuilder::new(appearance).text(StyleRole::Dim, title.clone()).line());
        area
    } else {
        let inner = pane::padded(border.draw(frame, area));
        lower(inner, usize::from(lines.len() + 2 <= inner.height.into()))
    };
    let step = pseudocode::current_step(scene.trace, &scene.world);
    let current = lines.iter().position(|line| Some(line.step) == step);
    for (index, row) in list::window(current.unwrap_or(0), lines.len(), inner.height).zip(inner.rows()) {
        let is_current = current == Some(index);
        let line = LineBuilder::list_row(appearance, is_current).append(highlight(appearance, &lines[index])).line();
        write(frame, row, &line);
        if is_current {
            frame.buffer_mut().set_style(split(row, extent(line.width() + 1))[0], appearance.selection());
        }
    }
}

/// The diff marker and the line, with the key and the keywords highlighted.
fn highlight(appearance: Appearance, line: &CodeLine) -> LineBuilder {
    let words = LineBuilder::new(appearance);
    let (marker, role) = match line.change {
        Change::Same => ("  ", StyleRole::Text),
        Change::Added => ("+ ", StyleRole::Good),
        Change::Removed => {
            let style = appearance.style(StyleRole::Lost).add_modifier(Modifier::CROSSED_OUT);
            let code = line.text.trim_start();
            return words
                .text(StyleRole::Bad, "-")
                .pad_to(2 + line.text.len() - code.len())
                .styled_text(code.to_owned(), style);
        }
    };
    line.text.split_inclusive(' ').fold(words.text(role, marker), |words, token| match token {
        "key " | "key, " => words.styled_text(token.to_owned(), appearance.code()),
        "for " | "in " | "to " | "if " | "or " | "return " if line.change == Change::Same => {
            words.text(StyleRole::Request, token.to_owned())
        }
        _ => words.text(role, token.to_owned()),
    })
}
