//! The bar at the top, the rules between panes, and the footer made from the table of keys.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{Words, alone, cells, columns_in, cut, diff_option, extent, first, paragraph, styled};
use super::write;
use crate::model::text::width;
use crate::tui::app::{App, Screen, Told};
use crate::tui::keys::{self, Action, Binding, Place};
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
        told if told.is_empty() => footer(frame, keys, app),
        told => _ = paragraph(frame, keys, &told),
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
        Some(false) => format!("{} held", app.look.glyph(Glyph::Paused)),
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

/// Fills an area with a sign of the lines between panes.
fn fill(frame: &mut Frame<'_>, area: Rect, look: Look, glyph: Glyph) {
    let style = alone(look.style(StyleRole::Dim));
    let diff_option = diff_option(look.ascii);
    for row in area.intersection(frame.area()).rows() {
        for cell in cells(frame.buffer_mut(), row) {
            cell.set_symbol(look.glyph(glyph)).set_style(style).set_diff_option(diff_option);
        }
    }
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

/// The footer: the keys that the table marks for it, as many as have room; help, how to go back and
/// how to quit always. While the lesson is locked, only the keys that hold then, and which one unlocks.
fn footer(frame: &mut Frame<'_>, row: Rect, app: &App) {
    let look = app.look;
    let place = app.place();
    let locked = app.is_locked();
    // A screen does not name the key that opens it, and the lesson says at its end where else one can go.
    let leads_away = |binding: &&Binding| {
        use Place::{Ask, Cases, Lesson, Map, Odds, Policies, Search, Summary};
        matches!(
            (binding.action, place),
            (Action::Lesson | Action::Evidence | Action::Cases, Lesson | Ask)
                | (Action::Evidence, Search | Map | Policies | Odds)
                | (Action::Summary, Summary)
                | (Action::Cases, Cases)
        )
    };
    // What stands for a character now does nothing else.
    let is_typed = |binding: &&Binding| place == Place::Typing && !binding.places.contains(&place);
    let entries = keys::at(place)
        .filter(|binding| !is_typed(binding) && app.refusal(binding.action).is_none())
        .filter(|binding| !leads_away(binding) && (!locked || binding.action.holds_in_a_talk()));
    let entries = entries.zip(0..).filter_map(|(binding, n)| {
        let word = if locked && binding.action == Action::Lock { "unlock" } else { binding.footer? };
        let key = match binding.keys.split(' ').next()? {
            "1-9" => format!("1-{}", app.listed().min(9)),
            key => keys::label(key, look.ascii).to_owned(),
        };
        let words = Words::new(look).say(StyleRole::Key, key).say(StyleRole::Dim, format!(" {word}"));
        Some((rank(binding), n, words.say(StyleRole::Text, GAP)))
    });
    let mut entries: Vec<(u8, u16, Words)> = entries.collect();
    // There is a margin before the first entry, and no gap after the last.
    let mut room = (usize::from(row.width) + GAP.len()).saturating_sub(1);
    entries.sort_by_key(|(rank, ..)| *rank);
    entries.retain(|(rank, _, entry)| {
        let is_shown = *rank == ALWAYS || entry.width() <= room;
        room = room.saturating_sub(if is_shown { entry.width() } else { 0 });
        is_shown
    });
    entries.sort_by_key(|(_, n, _)| *n);
    let margin = Words::new(look).say(StyleRole::Text, " ");
    let words = entries.into_iter().fold(margin, |words, (.., entry)| words.and(entry));
    write(frame, row, &words.line());
}

/// The rank of how to be helped, to go back and to quit.
const ALWAYS: u8 = 0;

/// Who gets the room in the footer, the lowest first.
const fn rank(binding: &Binding) -> u8 {
    match (binding.places, binding.action) {
        (_, Action::Help | Action::Quit | Action::Close) => ALWAYS,
        // The keys of the clock, which the first screen tells as well.
        ([Place::Clock], _) | ([Place::Run], Action::Fault(_)) => 2,
        // Those that open another screen, which the help tells as well.
        ([Place::Anywhere], _) | ([Place::Run], Action::Compare | Action::Edit) => 3,
        // The screen's own.
        _ => 1,
    }
}
