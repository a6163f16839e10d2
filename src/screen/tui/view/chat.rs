//! A run as its user experienced it: the conversation, next to the entries that it left.
//!
//! ```text
//! ╭ Chat ─────────────────────────────────────╮╭ Card statement of acme ──╮
//! │  User   Please charge acme $49.00.        ││  00:02  acme $49.00      │
//! │  Agent  Done! I've charged acme $49.00.   ││  00:33  acme $49.00      │
//! ╰───────────────────────────────────────────╯╰──────────────────────────╯
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{LineBuilder, beside, columns_in, extent, lower, paragraph};
use super::pane::Border;
use super::{Scene, layout};
use crate::lesson::Chat;
use crate::trace::world::Charge;
use crate::tui::theme::StyleRole;

/// An area of this height has room for one pane above the other.
const STACKED_MIN: u16 = 12;
const NAME_COLUMNS: usize = 8;
/// The most entries that are listed.
const ENTRIES_MAX: usize = 4;
const ENTRY_ROWS_MAX: usize = 2;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, chat: &Chat) {
    let [messages, records] = if area.height >= STACKED_MIN {
        let height = area.height * 3 / 5;
        [Rect { height, ..area }, lower(area, height.into())]
    } else {
        layout::split(area, area.width * 11 / 20)
    };

    let inner = draw_border(frame, messages, scene, "Chat");
    let message = |name: &str, role, text: &str| {
        let name =
            LineBuilder::new(scene.appearance).styled_text(format!(" {name:<5} "), scene.appearance.filled(role));
        beside(name, NAME_COLUMNS, StyleRole::Title, text, columns_in(inner))
    };
    let messages = [message("User", StyleRole::Request, &chat.user), message("Agent", StyleRole::Good, &chat.agent)];
    draw_spaced(frame, inner, &messages);

    let inner = draw_border(frame, records, scene, &chat.records);
    let entries = scene.world.ledger.iter().take(ENTRIES_MAX);
    let entries: Vec<_> = entries.map(|charge| entry(scene, charge, columns_in(inner))).collect();
    draw_spaced(frame, inner, &entries);
}

fn draw_border(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, title: &str) -> Rect {
    Border { is_highlighted: true, is_open: area.height < 6, ..Border::new(scene.appearance, title) }.draw(frame, area)
}

/// `00:33  acme $49.00`, in red if it repeats an earlier entry.
fn entry(scene: &Scene<'_>, charge: &Charge, columns: usize) -> Vec<Line<'static>> {
    let effect = scene.trace.task_of(charge.agent).effect();
    let shown = effect.shown(scene.trace.args_of(charge));
    let text = if shown.is_empty() { effect.one() } else { shown.join(" ") };
    let role = if charge.nth > 1 { StyleRole::Bad } else { StyleRole::Title };
    let time = LineBuilder::new(scene.appearance).text(StyleRole::Text, format!("{}  ", charge.at));
    let indent = time.width();
    let mut lines = beside(time, indent, role, &text, columns);
    lines.truncate(ENTRY_ROWS_MAX);
    lines
}

/// Draws paragraphs in the middle of an area, with blank lines between them if there is room.
fn draw_spaced(frame: &mut Frame<'_>, area: Rect, paragraphs: &[Vec<Line<'static>>]) {
    let spaced = paragraphs.join(&Line::default());
    let lines = if extent(spaced.len()) <= area.height { spaced } else { paragraphs.concat() };
    paragraph(frame, lower(area, usize::from(area.height).saturating_sub(lines.len()) / 2), &lines);
}
