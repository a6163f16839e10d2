//! The help screen: keys and symbols.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{LineBuilder, extent, write_all};
use super::outcome::outcome_style;
use super::{chrome, layout};
use crate::model::text::width;
use crate::trace::OutcomeKind;
use crate::tui::app::App;
use crate::tui::keys::{self, Action, Binding, KeyContext};
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// The width of the key names.
const LABELS: usize = 9;
/// The width of an entry with the longest help text.
const COLUMN: u16 = 39;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, page: usize) {
    let appearance = app.appearance();
    let inner = Rect { x: area.x + 1, y: area.y + 1, width: area.width - 2, height: area.height.saturating_sub(1) };
    let rows = usize::from(inner.height).max(1);
    let parts = sections(app, area);
    // Use as many columns as fit without truncation.
    let column_count = (inner.width / COLUMN).clamp(1, 3);
    let columns = if column_count == 3 && parts.iter().all(|part| part.len() <= rows) {
        parts.into()
    } else {
        columns(parts.into_iter().flat_map(|part| std::iter::once(heading("")).chain(part)), rows)
    };
    let pages: Vec<&[Vec<Entry>]> = columns.chunks(column_count.into()).collect();
    let page = page % pages.len().max(1);
    let closes = match pages.len() {
        0 | 1 => "Esc closes".to_owned(),
        all => format!("page {} of {all}, arrows turn, Esc closes", page + 1),
    };
    chrome::bar(frame, Rect { height: 1, ..area }, appearance, "Help", &closes);
    let column_width = inner.width / column_count;
    for (n, column) in pages.get(page).copied().unwrap_or_default().iter().enumerate() {
        let x = inner.x + column_width * extent(n);
        let lines = column.iter().map(|entry| entry.line(appearance, column_width.into()));
        write_all(frame, Rect { x, width: column_width, ..inner }, lines);
    }
}

/// The keys of this screen with the basic ones first, the global keys, and the symbols.
fn sections(app: &App, screen: Rect) -> [Vec<Entry>; 3] {
    let appearance = app.appearance();
    let context = app.key_context();
    let available =
        keys::at(context).filter(|binding| !binding.help.is_empty() && app.refusal(binding.action).is_none());
    let has_basics = keys::at(context).any(|binding| binding.action.is_core_at(context));
    let mut basic = vec![heading("Basics")];
    let mut local = vec![heading("On this screen")];
    let mut global = vec![heading("Everywhere")];
    if app.has_code() && !layout::has_code(screen, app) {
        local.push(key(appearance, keys::CODE_KEYS, keys::CODE_HELP));
    }
    for Binding { places, keys, action, help, .. } in available {
        let section = match action {
            Action::Help | Action::Quit if has_basics => &mut basic,
            _ if action.is_core_at(context) => &mut basic,
            _ if places.contains(&KeyContext::Anywhere) => &mut global,
            _ => &mut local,
        };
        section.push(key(appearance, keys, help));
    }
    if has_basics {
        basic.push(heading(""));
        local.splice(..0, basic);
    }
    global.extend([heading(""), heading("Conventions")]);
    global.extend(keys::RULES.iter().map(|(keys, meaning)| key(appearance, keys, meaning)));
    [local, global, symbols(appearance)]
}

const fn heading(description: &'static str) -> Entry {
    Entry { role: StyleRole::Title, label: String::new(), description }
}

/// Splits entries into columns. No column ends with a heading or starts with a blank line.
fn columns(entries: impl Iterator<Item = Entry>, rows: usize) -> Vec<Vec<Entry>> {
    let mut columns: Vec<Vec<Entry>> = vec![Vec::new()];
    for entry in entries {
        let is_heading = entry.label.is_empty();
        let taken = columns.last().map_or(0, Vec::len);
        if taken + usize::from(is_heading) >= rows {
            columns.push(Vec::new());
        }
        let column = columns.last_mut().expect("there is always a column");
        if !column.is_empty() || !entry.description.is_empty() {
            column.push(entry);
        }
    }
    columns
}

/// A key or symbol with its description, or a heading if the label is empty.
struct Entry {
    role: StyleRole,
    label: String,
    description: &'static str,
}

impl Entry {
    fn line(&self, appearance: Appearance, columns: usize) -> Line<'static> {
        let words = LineBuilder::new(appearance);
        if self.label.is_empty() {
            return words.text(self.role, self.description).line();
        }
        // Keep a space before the next column.
        let words = words.text(self.role, format!("{:>LABELS$}", self.label));
        words.cut(StyleRole::Text, &format!(" {}", self.description), columns.saturating_sub(1)).line()
    }
}

fn key(appearance: Appearance, keys: &'static str, description: &'static str) -> Entry {
    // The first key, and as many aliases as fit.
    let label = keys
        .split(' ')
        .map(|key| keys::label(key, appearance.ascii).to_owned())
        .reduce(|label, key| if width(&label) + 1 + width(&key) <= LABELS { format!("{label} {key}") } else { label });
    Entry { role: StyleRole::Key, label: label.unwrap_or_default(), description }
}

/// The symbols of the timeline and of the outcomes.
fn symbols(appearance: Appearance) -> Vec<Entry> {
    let symbol = |role, label: &str, description| Entry { role, label: label.to_owned(), description };
    let glyph = |role, glyph, description| symbol(role, appearance.glyph(glyph), description);
    let mut symbols = vec![
        symbol(StyleRole::Title, "", "Symbols"),
        symbol(StyleRole::Title, "1 2 3", "an attempt starts"),
        glyph(StyleRole::Unknown, Glyph::TimedOut, "timeout: outcome unknown"),
        glyph(StyleRole::Lost, Glyph::Lost, "a message is lost"),
        glyph(StyleRole::Unknown, Glyph::Unsure, "unknown or not observed"),
        glyph(StyleRole::Lookup, Glyph::Lookup, "a lookup"),
        symbol(StyleRole::Good, "ch_1", "a ledger entry"),
        glyph(StyleRole::Good, Glyph::Holding, "waiting, or committed"),
        symbol(StyleRole::Response, "=ch_1", "replayed, no new effect"),
        glyph(StyleRole::Response, Glyph::Working, "the service is processing"),
        glyph(StyleRole::Lost, Glyph::Down, "the service or agent is down"),
        glyph(StyleRole::Bad, Glyph::Trouble, "refused, or an error"),
        glyph(StyleRole::Bad, Glyph::Crashed, "a crash"),
        glyph(StyleRole::Title, Glyph::Resumed, "restart after a crash"),
        glyph(StyleRole::Late, Glyph::More, "SDK (transport-level) retry"),
        glyph(StyleRole::Late, Glyph::Expired, "a key expires"),
        glyph(StyleRole::Divergence, Glyph::Divergence, "two runs diverge"),
        glyph(StyleRole::Dim, Glyph::Fold, "idle time is compressed"),
        glyph(StyleRole::Title, Glyph::Now, "current time"),
        glyph(StyleRole::Title, Glyph::Fresh, "just happened"),
        glyph(StyleRole::Title, Glyph::Chosen, "selected"),
        symbol(StyleRole::Text, "", ""),
        symbol(StyleRole::Title, "", "Outcomes"),
    ];
    symbols.extend(OutcomeKind::ALL.into_iter().map(|kind| {
        let marks = outcome_style(kind);
        glyph(marks.role, marks.glyph, kind.words())
    }));
    symbols
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timeline_symbols_are_unambiguous() {
        for ascii in [false, true] {
            let mut shown = symbols(Appearance { ascii, ..Appearance::default() });
            shown.truncate(shown.iter().position(|entry| entry.description == "Outcomes").expect("a heading"));
            let mut labels: Vec<String> =
                shown.into_iter().map(|entry| entry.label).filter(|label| !label.is_empty()).collect();
            labels.sort_unstable();
            assert!(labels.windows(2).all(|pair| pair[0] != pair[1]), "{labels:?}");
        }
    }
}
