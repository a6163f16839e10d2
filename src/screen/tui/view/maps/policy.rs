//! The tab that maps policies: keys down, verifies across, a page a contract; on a wide screen all pages small beside.

use std::iter;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::model::Scenario;
use crate::model::number::{counted, thousands};
use crate::search::explore::Findings;
use crate::search::map::{KEYS, VERIFIES};
use crate::trace::Kind;
use crate::tui::app::App;
use crate::tui::maps::policy::{POLICIES, Policies, bounds, key_and_verify};
use crate::tui::theme::{Glyph, Look, StyleRole};
use crate::tui::view::lines::{Words, cut, extent, lower, paragraph, wrapped};
use crate::tui::view::outcome::filled;
use crate::tui::view::write;

/// The columns of the keys' names.
const NAMES: u16 = 20;
/// The widest that a policy's cell is.
const CELL_MAX: u16 = 15;
/// The columns and rows of a small page beside.
const SMALL: (u16, u16) = (12, 7);
/// Below so many rows a policy has one row, else two.
const LOW: u16 = 18;

/// Paints the open page, all pages small beside it, and the policy under the cursor in words; what is left below them is for
/// its run.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let look = app.look;
    let policy = &app.evidence.policy;
    let is_narrow = area.width < 76;
    let place = format!("Contract {} of {}.", policy.page + 1, policy.contracts.len());
    let all_else = if is_narrow { "." } else { ", all else as in the open run." };
    let axes = format!(" Keys down, verifies across{all_else}");
    let head = Words::new(look).say(StyleRole::Title, place).say(StyleRole::Dim, axes);
    let body = paragraph(frame, area, &[head.line()]);
    let high = if body.height < LOW { 1 } else { 2 };
    let names = if is_narrow { NAMES - 4 } else { NAMES };
    let wide = (area.width.saturating_sub(names + 1) / 4).min(CELL_MAX);
    let table = Rect { width: names + 1 + 4 * wide, height: 2 + 5 * high, ..body }.intersection(body);
    paragraph(frame, table, &page(look, policy, (names.into(), wide.into(), high.into())));
    let [column, row] = [policy.cursor % VERIFIES.len(), policy.cursor / VERIFIES.len()].map(extent);
    let x = table.x + 1 + names + column * wide;
    let y = table.y + 1 + row * high;
    let chosen = Rect { x, y, width: wide.saturating_sub(1), height: high }.intersection(table);
    frame.buffer_mut().set_style(chosen, look.chosen());
    let beside = table.right() + 3;
    let beside = Rect { x: beside, width: body.right().saturating_sub(beside), ..body };
    let pages = draw_small(frame, beside, look, policy);
    // Where the pages go on below the table, the words have its width.
    let (taken, width) =
        if pages > table.height + 3 { (table.height, table.width) } else { (table.height.max(pages), area.width) };
    let below = Rect { width, ..lower(body, taken.into()) };
    paragraph(frame, below, &foot(look, policy, app.trace().scenario(), usize::from(width.saturating_sub(2))))
}

/// How a policy stands under all searched plans: its sign, its role, its word, and a short word.
type Grade = (Glyph, StyleRole, &'static str, &'static str);

const SAFE: Grade = (Glyph::Done, StyleRole::Good, "safe", "safe");
/// Under some plan the agent has to say that it does not know.
const UNKNOWN: Grade = (Glyph::Honest, StyleRole::Honest, "unknown", "unsure");
const UNSAFE: Grade = (Glyph::Failed, StyleRole::Bad, "unsafe", "unsafe");
/// Nothing forbidden happens, since under no plan is the task done and known to be.
const USELESS: Grade = (Glyph::Never, StyleRole::Late, "never works", "never");
const SENSELESS: Grade = (Glyph::Dot, StyleRole::Dim, "no sense", "n/a");
const NOT_SEARCHED: Grade = (Glyph::Ellipsis, StyleRole::Dim, "", "");

/// By what a search found, once it did; nothing inside where the policy makes no sense.
fn grade(found: Option<&Option<Findings>>) -> Grade {
    match found {
        None => NOT_SEARCHED,
        Some(None) => SENSELESS,
        Some(Some(found)) if found.forbidden > 0 => UNSAFE,
        Some(Some(found)) if found.counts.of(Kind::Right) == 0 => USELESS,
        Some(Some(found)) if found.counts.of(Kind::HonestUnknown) > 0 => UNKNOWN,
        Some(Some(_)) => SAFE,
    }
}

/// The open page: so many columns for the names of the keys and for each policy, and a row or two.
fn page(look: Look, policy: &Policies, (names, wide, high): (usize, usize, usize)) -> Vec<Line<'static>> {
    let own = policy.own();
    let room = wide.saturating_sub(1);
    let head = VERIFIES.into_iter().enumerate().fold(Words::new(look), |head, (n, verify)| {
        let words = verify.words();
        let short = words.rsplit([' ', '-']).next().unwrap_or(words);
        head.upto(names + n * wide)
            .say(StyleRole::Title, cut(look, if words.len() > room { short } else { words }, room))
    });
    let mut lines = vec![head.line()];
    for (key, name) in KEYS.into_iter().enumerate() {
        let mut rows = [Words::new(look).say(StyleRole::Title, cut(look, name.words(), names - 1)), Words::new(look)];
        for (n, column) in (key * VERIFIES.len()..).zip(0..VERIFIES.len()) {
            let found = policy.shown().get(n);
            let (glyph, role, word, short) = grade(found);
            let is_own = found.is_some() && own == Some((policy.page, n));
            let word = if word.len() + 2 > room { short } else { word };
            let [first, second] = rows.map(|words| words.upto(names + column * wide));
            let first =
                first.glyph(role, glyph).say(StyleRole::Title, if is_own { look.glyph(Glyph::Own) } else { " " });
            rows = [
                first.say(role, cut(look, word, room.saturating_sub(2))),
                second.say(StyleRole::Dim, cut(look, &detail(found), room)),
            ];
        }
        lines.extend(rows.map(Words::line).into_iter().take(high));
    }
    lines
}

fn detail(found: Option<&Option<Findings>>) -> String {
    match found {
        Some(Some(Findings { smallest: Some(smallest), .. })) => {
            format!("by {}", counted(smallest.plan.len(), "fault"))
        }
        Some(Some(found)) => counted(found.plans(), "plan"),
        _ => String::new(),
    }
}

/// All pages small, the open one among them where not all have room; and how many rows all of them take.
fn draw_small(frame: &mut Frame<'_>, area: Rect, look: Look, policy: &Policies) -> u16 {
    let across = usize::from(area.width / SMALL.0);
    let down = usize::from((area.height + 1) / SMALL.1);
    let shown = across * down;
    if shown == 0 {
        return 0;
    }
    let pages = policy.pages().iter().enumerate().skip(policy.page / shown * shown).take(shown);
    for ((n, page), at) in pages.zip(0..) {
        let x = area.x + SMALL.0 * extent(at % across);
        let y = area.y + SMALL.1 * extent(at / across);
        let is_open = n == policy.page;
        let name = cut(look, &policy.contracts[n].name, usize::from(SMALL.0) - 1);
        let name = Words::new(look).say(if is_open { StyleRole::Cursor } else { StyleRole::Dim }, name);
        let signs = (0..POLICIES).step_by(VERIFIES.len()).map(|first| {
            (first..first + VERIFIES.len()).fold(Words::new(look), |words, n| {
                let (glyph, role, ..) = grade(page.get(n));
                let is_chosen = is_open && policy.cursor == n;
                let style = if is_chosen { look.style(StyleRole::Cursor) } else { filled(look, role) };
                words.swatch(format!("{} ", look.glyph(glyph)), style)
            })
        });
        let rows = Rect { x, y, width: SMALL.0, height: SMALL.1 }.intersection(area).rows();
        for (row, words) in rows.zip(iter::once(name).chain(signs)) {
            write(frame, row, &words.line());
        }
    }
    extent(policy.pages().len().div_ceil(across)).saturating_mul(SMALL.1)
}

/// The policy under the cursor in words, what it comes to under the other contracts, and the bounds.
fn foot(look: Look, policy: &Policies, scenario: &Scenario, columns: usize) -> Vec<Line<'static>> {
    let (key, verify) = key_and_verify(policy.cursor);
    let name = format!("{}, {}: ", key.words(), verify.words().replace("by key", "verify by key"));
    let (_, role, ..) = grade(policy.found());
    let mut lines = wrapped(look, role, &(name + &in_words(policy.found())), columns);
    lines.truncate(2);
    lines.push(Line::styled(cut(look, &elsewhere(policy), columns), look.style(StyleRole::Text)));
    let bounds = format!("Bounds: {}.", bounds().describe(scenario));
    lines.extend(wrapped(look, StyleRole::Dim, &bounds, columns));
    lines
}

fn in_words(found: Option<&Option<Findings>>) -> String {
    let Some(found) = found else { return "not searched yet.".to_owned() };
    let Some(found) = found else { return "makes no sense under this contract.".to_owned() };
    if let Some(smallest) = &found.smallest {
        return format!("{}, where {}.", smallest.kind.words(), smallest.plan.describe());
    }
    let kinds = Kind::ALL.into_iter().filter(|kind| found.counts.of(*kind) > 0 && *kind != Kind::Right);
    let others = kinds.map(|kind| format!("{} {}", thousands(found.counts.of(kind)), kind.words()));
    let counts: Vec<String> = std::iter::once(counted(found.plans(), "plan")).chain(others).collect();
    format!("no duplicate and no false success in {}.", counts.join(", "))
}

/// How the policy under the cursor stands under all contracts.
fn elsewhere(policy: &Policies) -> String {
    let known = policy.pages().iter().filter_map(|page| page.get(policy.cursor));
    let grades: Vec<Grade> = known.map(|found| grade(Some(found))).collect();
    if grades.is_empty() {
        return String::new();
    }
    let each = [SAFE, UNKNOWN, UNSAFE, USELESS, SENSELESS];
    let each = each.map(|grade| (grades.iter().filter(|known| **known == grade).count(), grade.2));
    let each = each.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{word} in {count}"));
    format!("Under {}: {}.", counted(grades.len() as u64, "contract"), each.collect::<Vec<_>>().join(", "))
}
