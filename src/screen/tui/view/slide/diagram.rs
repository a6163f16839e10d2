//! The five parties to an operation, and what each provides.
//!
//! ```text
//!        tool call     request + key    one charge
//! ╭ Model ──╮   ╭ Harness ╮   ╭ Service ╮   ╭ Ledger ─╮
//! │         │──▶│         │──▶│         │──▶│         │
//! ╰─────────╯   ╰─────────╯   ╰─────────╯   ╰─────────╯
//!                    │        ╭ Person ─╮        ▲
//!  unknown: escalate ╰───────▶│         │────────╯ checks
//!                             ╰─────────╯
//! ```

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};

use crate::lesson::Roles;
use crate::model::text::width;
use crate::tui::app::App;
use crate::tui::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::tui::theme::{Appearance, StyleRole};
use crate::tui::view::lines::{LineBuilder, centered, extent, lower, put, write, write_all};
use crate::tui::view::pane::{self, Border};
use crate::tui::view::text_block::prose;

const BOX_ROWS: u16 = 7;
/// A row of labels, and two rows of boxes with a gap between them.
pub(super) const ROWS_MAX: u16 = 2 * BOX_ROWS + 2;
/// A smaller area gets a list instead of boxes.
const COLUMNS_MIN: u16 = 76;
/// The width from which the arrows are longer.
const WIDE: u16 = 110;
const NAME_COLUMNS: u16 = 11;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, roles: &Roles) {
    let appearance = app.appearance();
    if area.width < COLUMNS_MIN || area.height < ROWS_MAX {
        return draw_list(frame, area, appearance, roles);
    }
    let boxes = boxes(area);
    for ((name, provides), area) in roles.each().into_iter().zip(boxes) {
        let inner = Border { is_highlighted: name == "Harness", ..Border::new(appearance, name) }.draw(frame, area);
        let inner = inner.inner(Margin::new(1, 0));
        let lines = prose(appearance, StyleRole::Title, provides, inner.width.into());
        write_all(frame, lower(inner, usize::from(lines.len() < inner.height.into())), lines);
    }
    let effect = format!("one {}", app.trace().scenario().task.effect().noun);
    for (pair, label) in boxes.windows(2).zip(["tool call", "request + key", &effect]) {
        draw_arrow(frame, appearance, middle_row(pair[0].right(), pair[1].x, pair[0]), StyleRole::Request);
        let above = Rect { x: center(pair[0]), y: area.y, width: center(pair[1]) - center(pair[0]), height: 1 };
        centered(frame, above, label, appearance.style(StyleRole::Request));
    }
    draw_escalation(frame, appearance, boxes);
}

/// Model, harness, service and ledger in a row, and the person below the service.
fn boxes(area: Rect) -> [Rect; 5] {
    let gap = if area.width >= WIDE { 8 } else { 3 };
    let width = (area.width - 3 * gap) / 4;
    let left = area.x + (area.width - 3 * gap) % 4 / 2;
    let at = |column: u16, row: u16| {
        Rect::new(left + column * (width + gap), area.y + 1 + row * (BOX_ROWS + 1), width, BOX_ROWS)
    };
    [at(0, 0), at(1, 0), at(2, 0), at(3, 0), at(2, 1)]
}

const fn center(area: Rect) -> u16 {
    area.x + area.width / 2
}

/// The cells from `left` up to `right`, level with the middle of a box.
const fn middle_row(left: u16, right: u16, level: Rect) -> Rect {
    Rect { x: left, y: level.y + level.height / 2, width: right - left, height: 1 }
}

fn draw_arrow(frame: &mut Frame<'_>, appearance: Appearance, row: Rect, role: StyleRole) {
    pane::fill(frame, row, appearance.junction(LEFT | RIGHT), appearance.style(role));
    put(frame, (row.right() - 1, row.y), appearance.arrowhead(RIGHT), 1, appearance.style(role));
}

/// The path from the harness down to the person, and from there up to the ledger.
fn draw_escalation(frame: &mut Frame<'_>, appearance: Appearance, [_, harness, _, ledger, person]: [Rect; 5]) {
    const ESCALATE: &str = "unknown: escalate ";
    let style = appearance.style(StyleRole::Unknown);
    let inbound = middle_row(center(harness), person.x, person);
    let outbound = middle_row(person.right(), center(ledger), person);
    draw_arrow(frame, appearance, inbound, StyleRole::Unknown);
    pane::fill(frame, outbound, appearance.junction(LEFT | RIGHT), style);
    for (x, corner) in [(center(harness), UP | RIGHT), (center(ledger), UP | LEFT)] {
        let riser = Rect::new(x, harness.bottom(), 1, inbound.y - harness.bottom());
        pane::fill(frame, riser, appearance.junction(UP | DOWN), style);
        put(frame, (x, inbound.y), appearance.junction(corner), 1, style);
    }
    put(frame, (center(ledger), ledger.bottom()), appearance.arrowhead(UP), 1, style);
    put(frame, (inbound.x - extent(width(ESCALATE)), inbound.y), ESCALATE, width(ESCALATE), style);
    put(frame, (center(ledger) + 2, outbound.y), "checks", "checks".len(), style);
}

fn draw_list(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, roles: &Roles) {
    let columns = area.width.saturating_sub(NAME_COLUMNS);
    let entries = roles.each().map(|(name, text)| (name, prose(appearance, StyleRole::Text, text, columns.into())));
    let rows: usize = entries.iter().map(|(_, lines)| lines.len() + 1).sum();
    let gap = usize::from(rows <= area.height.into());
    let mut rest = lower(area, gap);
    for (name, lines) in entries {
        let name = LineBuilder::list_row(appearance, false)
            .styled_text(format!(" {name:<7} "), appearance.filled(StyleRole::Key));
        write(frame, rest, &name.line());
        write_all(frame, Rect { x: rest.x + NAME_COLUMNS, width: columns, ..rest }, &lines);
        rest = lower(rest, lines.len() + gap);
    }
}
