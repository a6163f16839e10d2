//! The footer: the most important keys of the current screen, taken from the key table.

use ratatui::Frame;
use ratatui::layout::Rect;

use super::layout;
use super::lines::{LineBuilder, write};
use crate::model::text::width;
use crate::tui::app::App;
use crate::tui::keys::{self, Action, Binding, KeyContext};
use crate::tui::theme::StyleRole;

/// Entries get their columns in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// Help, back and quit.
    Exit,
    /// The controls that every run shows.
    Core,
    Screen,
    Clock,
    /// Keys that open another screen.
    Global,
}

struct Entry {
    key: String,
    label: &'static str,
    rank: Rank,
}

impl Entry {
    fn width(&self) -> usize {
        width(&self.key) + 1 + self.label.len()
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, row: Rect, app: &App) {
    let mut entries = entries(app, frame.area());
    let columns = usize::from(row.width);
    let essential: usize = entries.iter().filter(|entry| entry.rank <= Rank::Core).map(|entry| entry.width() + 2).sum();
    let is_tight = essential > columns + 1;
    let (margin, gap) = if is_tight { ("", " ") } else { (" ", "  ") };
    if is_tight {
        for entry in &mut entries {
            entry.key = keys::abbreviated(&entry.key).to_owned();
        }
    }
    let mut shown: Vec<usize> = (0..entries.len()).collect();
    shown.sort_by_key(|index| entries[*index].rank);
    let mut room = columns + gap.len() - margin.len();
    shown.retain(|index| {
        let remaining = room.checked_sub(entries[*index].width() + gap.len());
        room = remaining.unwrap_or(room);
        remaining.is_some()
    });
    shown.sort_unstable();
    let mut words = LineBuilder::new(app.appearance()).text(StyleRole::Text, margin);
    for Entry { key, label, .. } in shown.into_iter().map(|index| &entries[index]) {
        words = words.text(StyleRole::Key, key.clone()).text(StyleRole::Text, format!(" {label}{gap}"));
    }
    write(frame, row, &words.line());
}

/// The entries in display order: core controls, other keys, then back, help and quit.
fn entries(app: &App, screen: Rect) -> Vec<Entry> {
    let mut entries: Vec<Entry> = keys::at(app.key_context()).filter_map(|binding| entry(app, binding)).collect();
    if app.has_code() && !layout::has_code(screen, app) {
        let label = if app.shows_code() { "hide" } else { "code" };
        let rank = if app.lesson().is_some() || screen.width >= 80 { Rank::Core } else { Rank::Screen };
        entries.push(Entry { key: keys::CODE_KEYS[..1].to_owned(), label, rank });
    }
    if app.returns_to_findings() {
        entries.insert(0, Entry { key: "Esc".to_owned(), label: "findings", rank: Rank::Exit });
    }
    entries.sort_by_key(|entry| (entry.rank == Rank::Exit, entry.rank != Rank::Core));
    entries
}

fn entry(app: &App, binding: &Binding) -> Option<Entry> {
    let context = app.key_context();
    let label = match binding.action {
        Action::Lock if app.is_locked() => "unlock",
        Action::Nth(_) if context == KeyContext::Ask => "answer",
        _ => binding.footer?,
    };
    if !is_offered(app, binding) {
        return None;
    }
    let key = match binding.keys.split(' ').next()? {
        "1-9" => format!("1-{}", app.selectable_count().min(9)),
        key => keys::footer_label(key, binding.action, app.appearance().ascii).to_owned(),
    };
    let rank = match (binding.places, binding.action) {
        (_, Action::Help | Action::Quit | Action::Close | Action::Lock) => Rank::Exit,
        (_, action) if action.is_core_at(context) => Rank::Core,
        ([KeyContext::Clock], _) if context != KeyContext::Run => Rank::Clock,
        ([KeyContext::Anywhere], _) => Rank::Global,
        _ => Rank::Screen,
    };
    Some(Entry { key, label, rank })
}

fn is_offered(app: &App, binding: &Binding) -> bool {
    use KeyContext::{Ask, Cases, Lesson, Map, Odds, Policies, Search, Summary, Typing};
    match (binding.action, app.key_context()) {
        // A screen does not list the key that opens it, and the lesson has its links on the last page.
        (Action::Lesson | Action::Evidence | Action::Cases, Lesson | Ask)
        | (Action::Evidence, Search | Map | Policies | Odds)
        | (Action::Fault(_), Ask)
        | (Action::Summary, Summary)
        | (Action::Cases, Cases) => false,
        (Action::Nth(_) | Action::Fault(_), Lesson) if !app.selects_runs_from_lesson() => false,
        (Action::Tick(_) | Action::Nth(_) | Action::Fault(_), Lesson) if !app.has_code() => false,
        // While typing, letters are text.
        (_, Typing) => binding.places.contains(&Typing),
        (action, _) => app.refusal(action).is_none() && (!app.is_locked() || action.works_while_locked()),
    }
}
