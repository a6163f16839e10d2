//! Renders the odds tab: one row per strategy, with a bar of wrong outcomes and the mean costs.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::model::number::exactness;
use crate::model::text;
use crate::search::Chances;
use crate::search::odds::Odds;
use crate::trace::OutcomeKind;
use crate::tui::app::App;
use crate::tui::maps::chance::Row;
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::view::lines::{LineBuilder, columns_in, cut, flow, lower, paragraph, wrapped};
use crate::tui::view::outcome::{OutcomeStyle, filled, outcome_label, outcome_style};
use crate::tui::view::{chrome, list, write};

/// Probabilities are shown per this many tasks.
const TASKS: f64 = 10_000.0;

/// Renders the list and the selected strategy's details. Returns the remaining area.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let appearance = app.appearance();
    let chance = &app.evidence.chance;
    let rows = chance.rows();
    let details = details(appearance, app, columns_in(area), area.height < 18);
    let layout = Columns::of(area.width, rows);
    write(frame, Rect { height: 1.min(area.height), ..area }, &layout.head(appearance));
    let [list, rule, words] = list::above(lower(area, 1), rows.len(), details.len(), usize::from(area.height / 2));
    list::draw(frame, list, appearance, (chance.choice, rows.len()), |n, _| layout.row(appearance, &rows[n]));
    let chosen = rows.get(chance.choice).map(|row| &row.strategy);
    let title = chosen.map_or_else(String::new, |strategy| format!("{}: {}", strategy.title(), strategy.brief()));
    chrome::rule(frame, rule, appearance, &[(0, &title)], Glyph::TeeDown);
    paragraph(frame, words, &details)
}

/// The maximum width of a name.
const NAME_MAX: usize = 24;
/// Bars are to scale up to this probability.
const SCALE_MAX: f64 = 0.05;

/// The probability of any outcome other than `Right`.
fn wrong(odds: &Odds) -> f64 {
    OutcomeKind::ALL.into_iter().filter(|kind| *kind != OutcomeKind::Right).map(|kind| odds.of(kind)).sum()
}

/// The widths of the key and verify columns.
const POLICY: [usize; 2] = [9, 8];
/// Headings and widths of the numeric columns. Narrow screens drop them from the right.
const FIGURES: [(&str, usize); 4] = [("duplicate", 10), ("time", 9), ("calls", 7), ("escalates", 10)];
/// The minimum width of a bar.
const BAR: usize = 8;

struct Columns {
    name: usize,
    bar: usize,
    /// The number of numeric columns that fit.
    figures: usize,
    /// The probability of a full bar.
    most: f64,
}

impl Columns {
    fn of(width: u16, rows: &[Row]) -> Self {
        let names = rows.iter().map(|row| text::width(&row.strategy.title()) + 1);
        let name = names.max().unwrap_or(0).min(NAME_MAX);
        let room = usize::from(width).saturating_sub(3 + name + POLICY.iter().sum::<usize>());
        let taken = |figures: usize| FIGURES[..figures].iter().map(|(_, columns)| columns).sum::<usize>();
        let figures = (1..=FIGURES.len()).rev().find(|figures| taken(*figures) + BAR <= room).unwrap_or(1);
        let known = rows.iter().filter_map(|row| row.odds.flatten());
        let shares: Vec<f64> = known.map(|odds| wrong(&odds)).collect();
        // Truncate an outlier's bar, so that it does not hide the differences between the others.
        let largest_in_scale = shares.iter().copied().filter(|share| *share <= SCALE_MAX).fold(0.0, f64::max);
        let most = if largest_in_scale > 0.0 { largest_in_scale } else { shares.into_iter().fold(0.0, f64::max) };
        Self { name, bar: room.saturating_sub(taken(figures)), figures, most }
    }

    fn head(&self, appearance: Appearance) -> Line<'static> {
        let name = self.name;
        let bar = self.bar + 1;
        let [key, verify] = POLICY;
        let scale = format!("wrong, to {:.0}", (self.most * TASKS).ceil());
        let scale = if text::width(&scale) > self.bar { "wrong" } else { &scale };
        let text = format!(" {:<name$}{:<key$}{:<verify$}{scale:<bar$}", "of 10,000 tasks", "key", "verify");
        let figures = FIGURES[..self.figures].iter().map(|(name, columns)| format!("{name:>columns$}"));
        Line::styled(figures.fold(text, |text, figure| text + &figure), appearance.style(StyleRole::Dim))
    }

    fn row(&self, appearance: Appearance, row: &Row) -> LineBuilder {
        let strategy = &row.strategy;
        let [key, verify] = POLICY;
        let words = LineBuilder::new(appearance)
            .text(StyleRole::Title, cut(appearance, &strategy.title(), self.name - 1))
            .pad_to(self.name);
        let policy = format!("{:<key$}{:<verify$}", strategy.key.word(), strategy.verify.word());
        let words = words.text(StyleRole::Text, policy);
        match row.odds {
            None => words.text(StyleRole::Dim, appearance.glyph(Glyph::Ellipsis)),
            Some(None) => words.text(StyleRole::Dim, "not applicable"),
            Some(Some(odds)) => self.figures(self.stack(words, &odds), &odds),
        }
    }

    /// A stacked bar of the wrong outcomes, worst first.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a few cells"
    )]
    fn stack(&self, mut words: LineBuilder, odds: &Odds) -> LineBuilder {
        let appearance = words.appearance;
        let mut left = self.bar;
        for kind in OutcomeKind::ALL.into_iter().rev().filter(|kind| *kind != OutcomeKind::Right) {
            let share = if self.most > 0.0 { odds.of(kind) / self.most } else { 0.0 };
            let cells = (share * self.bar as f64).round() as usize;
            // Give every significant outcome at least one cell.
            let cells = cells.max(usize::from(odds.of(kind) * TASKS >= 0.01)).min(left);
            left -= cells;
            let OutcomeStyle { glyph, role, .. } = outcome_style(kind);
            words = words.styled_text(appearance.glyph(glyph).repeat(cells), filled(appearance, role));
        }
        if wrong(odds) > self.most {
            words = words.glyph(StyleRole::Bad, Glyph::Ellipsis);
        } else {
            left += 1;
        }
        words.text(StyleRole::Text, " ".repeat(left))
    }

    fn figures(&self, words: LineBuilder, odds: &Odds) -> LineBuilder {
        let duplicate = odds.of(OutcomeKind::QuietDuplicate) + odds.of(OutcomeKind::LoudDuplicate);
        let role = if duplicate * TASKS >= 0.005 { StyleRole::Bad } else { StyleRole::Good };
        let figures = [
            (role, tasks(duplicate)),
            (StyleRole::Text, seconds(odds.reported_after_ms)),
            (StyleRole::Text, format!("{:.3}", odds.calls)),
            (StyleRole::Text, tasks(odds.escalations)),
        ];
        let figures = figures.into_iter().zip(FIGURES).take(self.figures);
        figures.fold(words, |words, ((role, figure), (_, columns))| words.text(role, format!("{figure:>columns$}")))
    }
}

fn tasks(chance: f64) -> String {
    let tasks = chance * TASKS;
    if chance > 0.0 && tasks < 0.01 { "<0.01".to_owned() } else { figure(tasks) }
}

fn seconds(ms: f64) -> String {
    figure(ms / 1_000.0) + " s"
}

fn figure(of: f64) -> String {
    if of < 100.0 { format!("{of:.2}") } else { format!("{of:.0}") }
}

/// The selected strategy's figures and the assumptions, shortened on a `low` screen.
fn details(appearance: Appearance, app: &App, columns: usize, low: bool) -> Vec<Line<'static>> {
    let chance = &app.evidence.chance;
    let mut lines = match chance.rows().get(chance.choice).and_then(|row| row.odds) {
        Some(Some(odds)) => outcomes(appearance, &odds, columns, low),
        Some(None) => wrapped(appearance, StyleRole::Dim, "Not applicable under this contract.", columns),
        None => wrapped(appearance, StyleRole::Dim, "Not computed yet.", columns),
    };
    let assumed = if low {
        "Fault rates are assumed; retryscope odds lists them.".to_owned()
    } else {
        format!("Assumed fault rates, {}.", Chances::default().describe().replace('\n', "; "))
    };
    lines.extend(wrapped(appearance, StyleRole::Dim, &assumed, columns));
    lines
}

fn outcomes(appearance: Appearance, odds: &Odds, columns: usize, low: bool) -> Vec<Line<'static>> {
    let kinds = OutcomeKind::ALL.into_iter().filter(|kind| odds.of(*kind) > 0.0);
    let kinds = kinds.map(|kind| outcome_label(appearance, kind, format!("{} {kind}", tasks(odds.of(kind)))));
    let of = LineBuilder::new(appearance).text(StyleRole::Text, "Of 10,000 tasks:");
    let mut lines = flow(appearance, std::iter::once(of).chain(kinds).collect(), columns);
    let how = match exactness(odds.error) {
        None => " Inconclusive: almost no run could be enumerated exactly.".to_owned(),
        Some(_) if low => String::new(),
        Some(how) => format!(" Each figure is {how}."),
    };
    let takes = seconds(odds.reported_after_ms);
    let calls = odds.calls;
    let lookups = odds.lookups;
    let escalations = tasks(odds.escalations);
    let costs =
        format!("A task takes {takes}, {calls:.3} calls, {lookups:.3} lookups; {escalations} tasks escalate.{how}");
    lines.extend(wrapped(appearance, StyleRole::Text, &costs, columns));
    lines
}
