//! Renders the policies tab: one contract's grid and, on a wide screen, thumbnails of all contracts.

use std::iter;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::model::Scenario;
use crate::model::number::{counted, thousands};
use crate::search::explore::Findings;
use crate::search::map::{KEYS, VERIFIES};
use crate::trace::OutcomeKind;
use crate::tui::app::App;
use crate::tui::maps::policy::{POLICIES, Policies, bounds, key_and_verify};
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::view::lines::{LineBuilder, cut, extent, lower, paragraph, wrapped};
use crate::tui::view::outcome::filled;
use crate::tui::view::write;

/// The width of the row labels.
const NAMES: u16 = 20;
/// The maximum width of a cell.
const CELL_MAX: u16 = 15;
/// The width and height of a thumbnail.
const THUMBNAIL: (u16, u16) = (12, 7);
/// Below this height a cell has one row instead of two.
const LOW: u16 = 18;

/// Renders the grid, thumbnails and details. Returns the remaining area.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let appearance = app.appearance();
    let policy = &app.evidence.policy;
    let is_narrow = area.width < 76;
    let position = format!("Contract {} of {}.", policy.page + 1, policy.contracts.len());
    let all_else = if is_narrow { "." } else { ". Other settings unchanged." };
    let axes = format!(" Rows: key. Columns: lookup{all_else}");
    let head = LineBuilder::new(appearance).text(StyleRole::Title, position).text(StyleRole::Dim, axes);
    let body = paragraph(frame, area, &[head.line()]);
    let cell_height = if body.height < LOW { 1 } else { 2 };
    let names = if is_narrow { NAMES - 4 } else { NAMES };
    let cell_width = (area.width.saturating_sub(names + 1) / 4).min(CELL_MAX);
    let table = Rect { width: names + 1 + 4 * cell_width, height: 2 + 5 * cell_height, ..body }.intersection(body);
    paragraph(frame, table, &page(appearance, policy, names.into(), cell_width.into(), cell_height.into()));
    let [column, row] = [policy.cursor % VERIFIES.len(), policy.cursor / VERIFIES.len()].map(extent);
    let x = table.x + 1 + names + column * cell_width;
    let y = table.y + 1 + row * cell_height;
    let chosen = Rect { x, y, width: cell_width.saturating_sub(1), height: cell_height }.intersection(table);
    frame.buffer_mut().set_style(chosen, appearance.selection());
    let beside = table.right() + 3;
    let beside = Rect { x: beside, width: body.right().saturating_sub(beside), ..body };
    let pages = draw_thumbnails(frame, beside, appearance, policy);
    // If the thumbnails extend below the grid, keep the details to the grid's width.
    let (taken, width) =
        if pages > table.height + 3 { (table.height, table.width) } else { (table.height.max(pages), area.width) };
    let below = Rect { width, ..lower(body, taken.into()) };
    paragraph(frame, below, &details(appearance, policy, app.trace().scenario(), usize::from(width.saturating_sub(2))))
}

/// How a policy's search result is displayed.
#[derive(Clone, Copy, PartialEq)]
struct Grade {
    glyph: Glyph,
    role: StyleRole,
    word: &'static str,
    short: &'static str,
}

const SAFE: Grade = Grade { glyph: Glyph::Done, role: StyleRole::Good, word: "safe", short: "safe" };
/// Safe, but some plan ends in an escalation.
const UNKNOWN: Grade = Grade { glyph: Glyph::Honest, role: StyleRole::Honest, word: "unknown", short: "unsure" };
const UNSAFE: Grade = Grade { glyph: Glyph::Failed, role: StyleRole::Bad, word: "unsafe", short: "unsafe" };
/// Safe only because no plan ends in a correct success.
const USELESS: Grade = Grade { glyph: Glyph::Never, role: StyleRole::Late, word: "never works", short: "never" };
const INVALID: Grade = Grade { glyph: Glyph::Dot, role: StyleRole::Dim, word: "invalid", short: "n/a" };
const NOT_SEARCHED: Grade = Grade { glyph: Glyph::Ellipsis, role: StyleRole::Dim, word: "", short: "" };

/// `None` means not searched yet, and `Some(None)` an invalid combination.
fn grade(found: Option<&Option<Findings>>) -> Grade {
    match found {
        None => NOT_SEARCHED,
        Some(None) => INVALID,
        Some(Some(found)) if found.forbidden > 0 => UNSAFE,
        Some(Some(found)) if found.counts.of(OutcomeKind::Right) == 0 => USELESS,
        Some(Some(found)) if found.counts.of(OutcomeKind::HonestUnknown) > 0 => UNKNOWN,
        Some(Some(_)) => SAFE,
    }
}

/// The current grid, given the label width and the cell size.
fn page(
    appearance: Appearance,
    policy: &Policies,
    names: usize,
    cell_width: usize,
    cell_height: usize,
) -> Vec<Line<'static>> {
    let current = policy.own();
    let room = cell_width.saturating_sub(1);
    let head = VERIFIES.into_iter().enumerate().fold(LineBuilder::new(appearance), |head, (n, verify)| {
        let words = verify.words();
        let short = words.rsplit([' ', '-']).next().unwrap_or(words);
        head.pad_to(names + n * cell_width)
            .text(StyleRole::Title, cut(appearance, if words.len() > room { short } else { words }, room))
    });
    let mut lines = vec![head.line()];
    for (key, name) in KEYS.into_iter().enumerate() {
        let mut rows = [
            LineBuilder::new(appearance).text(StyleRole::Title, cut(appearance, name.words(), names - 1)),
            LineBuilder::new(appearance),
        ];
        for (n, column) in (key * VERIFIES.len()..).zip(0..VERIFIES.len()) {
            let found = policy.shown().get(n);
            let Grade { glyph, role, word, short } = grade(found);
            let is_current = found.is_some() && current == Some((policy.page, n));
            let word = if word.len() + 2 > room { short } else { word };
            let [first, second] = rows.map(|words| words.pad_to(names + column * cell_width));
            let first = first
                .glyph(role, glyph)
                .text(StyleRole::Title, if is_current { appearance.glyph(Glyph::Own) } else { " " });
            rows = [
                first.text(role, cut(appearance, word, room.saturating_sub(2))),
                second.text(StyleRole::Dim, cut(appearance, &detail(found), room)),
            ];
        }
        lines.extend(rows.map(LineBuilder::line).into_iter().take(cell_height));
    }
    lines
}

fn detail(found: Option<&Option<Findings>>) -> String {
    match found {
        Some(Some(Findings { smallest: Some(smallest), .. })) => {
            format!("with {}", counted(smallest.plan.len(), "fault"))
        }
        Some(Some(found)) => counted(found.plans(), "plan"),
        _ => String::new(),
    }
}

/// Renders the thumbnails that fit, including the current page's. Returns the height that all of them need.
fn draw_thumbnails(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, policy: &Policies) -> u16 {
    let across = usize::from(area.width / THUMBNAIL.0);
    let down = usize::from((area.height + 1) / THUMBNAIL.1);
    let shown = across * down;
    if shown == 0 {
        return 0;
    }
    let pages = policy.pages().iter().enumerate().skip(policy.page / shown * shown).take(shown);
    for ((n, page), at) in pages.zip(0..) {
        let x = area.x + THUMBNAIL.0 * extent(at % across);
        let y = area.y + THUMBNAIL.1 * extent(at / across);
        let is_open = n == policy.page;
        let name = cut(appearance, &policy.contracts[n].name, usize::from(THUMBNAIL.0) - 1);
        let name = LineBuilder::new(appearance).text(if is_open { StyleRole::Cursor } else { StyleRole::Dim }, name);
        let symbols = (0..POLICIES).step_by(VERIFIES.len()).map(|first| {
            (first..first + VERIFIES.len()).fold(LineBuilder::new(appearance), |words, n| {
                let Grade { glyph, role, .. } = grade(page.get(n));
                let is_chosen = is_open && policy.cursor == n;
                let style = if is_chosen { appearance.style(StyleRole::Cursor) } else { filled(appearance, role) };
                words.styled_text(format!("{} ", appearance.glyph(glyph)), style)
            })
        });
        let rows = Rect { x, y, width: THUMBNAIL.0, height: THUMBNAIL.1 }.intersection(area).rows();
        for (row, words) in rows.zip(iter::once(name).chain(symbols)) {
            write(frame, row, &words.line());
        }
    }
    extent(policy.pages().len().div_ceil(across)).saturating_mul(THUMBNAIL.1)
}

/// The selected policy's result, its results under all contracts, and the bounds.
fn details(appearance: Appearance, policy: &Policies, scenario: &Scenario, columns: usize) -> Vec<Line<'static>> {
    let (key, verify) = key_and_verify(policy.cursor);
    let name = format!("{}, {}: ", key.words(), verify.words().replace("by key", "verify by key"));
    let Grade { role, .. } = grade(policy.found());
    let mut lines = wrapped(appearance, role, &(name + &describe(policy.found())), columns);
    lines.truncate(2);
    lines.push(Line::styled(cut(appearance, &across_contracts(policy), columns), appearance.style(StyleRole::Text)));
    let bounds = format!("Bounds: {}.", bounds().describe(scenario));
    lines.extend(wrapped(appearance, StyleRole::Dim, &bounds, columns));
    lines
}

fn describe(found: Option<&Option<Findings>>) -> String {
    let Some(found) = found else { return "not searched yet.".to_owned() };
    let Some(found) = found else { return "not applicable under this contract.".to_owned() };
    if let Some(smallest) = &found.smallest {
        return format!("{} if {}.", smallest.kind.words(), smallest.plan.describe());
    }
    let kinds = OutcomeKind::ALL.into_iter().filter(|kind| found.counts.of(*kind) > 0 && *kind != OutcomeKind::Right);
    let others = kinds.map(|kind| format!("{} {}", thousands(found.counts.of(kind)), kind.words()));
    let counts: Vec<String> = std::iter::once(counted(found.plans(), "plan")).chain(others).collect();
    format!("no duplicate and no false success in {}.", counts.join(", "))
}

/// Summarises the selected policy's grades under all contracts.
fn across_contracts(policy: &Policies) -> String {
    let known = policy.pages().iter().filter_map(|page| page.get(policy.cursor));
    let grades: Vec<Grade> = known.map(|found| grade(Some(found))).collect();
    if grades.is_empty() {
        return String::new();
    }
    let each = [SAFE, UNKNOWN, UNSAFE, USELESS, INVALID];
    let each = each.map(|grade| (grades.iter().filter(|known| **known == grade).count(), grade.word));
    let each = each.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{word} in {count}"));
    format!("Under {}: {}.", counted(grades.len() as u64, "contract"), each.collect::<Vec<_>>().join(", "))
}
