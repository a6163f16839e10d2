//! The bar at the top, the rules between panes, and the footer made from the table of keys.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{columns_in, cut, extent, first, paragraph, styled};
use super::{footer, pane, write};
use crate::model::text::width;
use crate::tui::app::{App, Screen, Told};

use crate::tui::theme::{Glyph, Look, StyleRole};

/// What stands between the parts of a title, and between two entries of the footer.
const GAP: &str = "  ";
/// The least columns in which a list and the words about its choice stand side by side.
const SIDE_BY_SIDE: u16 = 76;
/// The most columns of the list beside the words.
const LIST_MAX: u16 = 48;
const LIST_ROWS: u16 = 6;
/// The most rows of what is told in place of the keys.
const TOLD_ROWS: usize = 4;

/// The bar: what is shown on the left, in parts that are two blanks apart, the clock on the right, on a rule like those between panes.
pub(in crate::tui) fn bar(frame: &mut Frame<'_>, row: Rect, look: Look, mut left: &str, right: &str) {
    let room = usize::from(row.width).saturating_sub(width(right) + 6);
    // Where not all has room, the parts at the end go first.
    while width(left) > room
        && let Some((head, _)) = left.rsplit_once(GAP)
    {
        left = head;
    }
    rule(frame, row, look, &[(0, &cut(look, left, room))], Glyph::TeeDown);
    if !right.is_empty() {
        let right = Line::styled(format!(" {right} "), look.style(StyleRole::Title));
        let columns = [Constraint::Fill(1), Constraint::Length(extent(right.width() + 1))];
        let [_, corner] = Layout::horizontal(columns).areas(row);
        write(frame, corner, &right);
    }
}

/// What every screen has: the bar with what it shows, below the keys, and between them the area that is left.
pub(in crate::tui) fn page(frame: &mut Frame<'_>, area: Rect, app: &App, title: &str, says: &str) -> Rect {
    let [top, body, keys] = parts(area, app);
    // As long as it is so: what is wrong with it was told once, and gave way to the next key.
    let is_stale = app.file_is_wrong && app.lesson().is_none();
    let mark = if is_stale { format!("saved file not shown{GAP}") } else { String::new() };
    bar(frame, top, app.look, &(mark + title), says);
    match told(app, area) {
        told if told.is_empty() => footer::draw(frame, keys, app),
        told => {
            pane::fill(frame, keys, " ", app.look.ground());
            paragraph(frame, keys, &told);
        }
    }
    body
}

/// The bar, what is left between, and the keys or what is told in their place.
pub(super) fn parts(area: Rect, app: &App) -> [Rect; 3] {
    let below = extent(told(app, area).len().max(1));
    Layout::vertical([Constraint::Length(1), Constraint::Fill(1), Constraint::Length(below)]).areas(area)
}

/// What is told once, in place of the keys and in as many rows as it needs; nothing on a run, whose caption tells it.
fn told(app: &App, area: Rect) -> Vec<Line<'static>> {
    let (role, text) = match &app.told {
        Some(Told::Elsewhere(text)) => (StyleRole::Late, text),
        Some(Told::Problem(text)) if !has_caption(app) => (StyleRole::Bad, text),
        Some(Told::News(text)) if !has_caption(app) => (StyleRole::Title, text),
        _ => return Vec::new(),
    };
    styled(app.look, role, first(app.look, text, columns_in(area), TOLD_ROWS)).collect()
}

fn has_caption(app: &App) -> bool {
    app.screen == Screen::Run && app.overlay.is_none()
}

/// The clock and how the run plays: `00:37 ▮▮`.
pub(in crate::tui) fn clock(app: &App) -> String {
    // A lesson is turned and not played.
    if app.lesson().is_some() && !app.player.playing && !app.is_kiosk() {
        return app.at().to_string();
    }
    if let Some(left) = app.turns_in() {
        let left = left.as_millis().div_ceil(1_000);
        return format!("{}  {}auto, next in {left} s", app.at(), app.look.glyph(Glyph::Playing));
    }
    let plays = app.look.glyph(Glyph::Playing);
    let state = match app.live.as_ref().map(|live| live.follows) {
        Some(true) => format!("{plays}live"),
        Some(false) => format!("{} frozen", app.look.glyph(Glyph::Paused)),
        None if app.player.playing => format!("{plays}{}/s", app.player.speed()),
        None if app.at() >= app.end_on_screen() => format!("{}end", app.look.glyph(Glyph::AtEnd)),
        None => format!("{} paused", app.look.glyph(Glyph::Paused)),
    };
    format!("{}  {state}", app.at())
}

/// A horizontal rule with titles at given columns; where a title begins after the first, a joint.
pub(in crate::tui) fn rule(frame: &mut Frame<'_>, row: Rect, look: Look, titles: &[(u16, &str)], joint: Glyph) {
    fill(frame, row, look, Glyph::Horizontal);
    for (n, (x, title)) in titles.iter().enumerate().filter(|(_, (x, _))| *x < row.width) {
        if n > 0 {
            fill(frame, Rect { x: row.x + x - 1, width: 1, ..row }, look, joint);
        }
        if !title.is_empty() {
            let until = titles.get(n + 1).map_or(row.width, |(next, _)| next.saturating_sub(1)).min(row.width);
            let room = usize::from(until.saturating_sub(*x + 1));
            let title = cut(look, &format!(" {title}"), room) + " ";
            let title = Line::styled(title, look.style(StyleRole::Title));
            write(frame, Rect { x: row.x + x + 1, width: extent(room), ..row }, &title);
        }
    }
}

fn fill(frame: &mut Frame<'_>, area: Rect, look: Look, glyph: Glyph) {
    pane::fill(frame, area, look.glyph(glyph), look.style(StyleRole::Dim));
}

/// Areas side by side, with a line between each two.
pub(super) fn side_by_side<const N: usize>(
    frame: &mut Frame<'_>,
    area: Rect,
    look: Look,
    widths: [Constraint; N],
) -> [Rect; N] {
    let layout = Layout::horizontal(widths).spacing(1);
    for line in layout.split_with_spacers(area).1.iter() {
        fill(frame, *line, look, Glyph::Vertical);
    }
    layout.areas(area)
}

/// A list and the words about what is chosen of it: side by side, or below each other where that is too narrow, with a line
/// between them.
pub(super) fn list_and_words(frame: &mut Frame<'_>, area: Rect, look: Look) -> [Rect; 2] {
    if area.width >= SIDE_BY_SIDE {
        let list = Constraint::Length((area.width * 9 / 20).min(LIST_MAX));
        return side_by_side(frame, area, look, [list, Constraint::Fill(1)]);
    }
    let rows = [LIST_ROWS, 1].map(Constraint::Length).into_iter().chain([Constraint::Fill(1)]);
    let [list, line, words] = Layout::vertical(rows).areas(area);
    rule(frame, line, look, &[], Glyph::TeeUp);
    [list, words]
}
