//! Renders the Odds tab: how often each strategy goes wrong, at assumed fault rates.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::model::number::exactness;
use crate::search::odds::Odds;
use crate::trace::OutcomeKind;
use crate::tui::app::App;
use crate::tui::maps::chance::Row;
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::view::lines::{LineBuilder, columns_in, flow, lower, paragraph, wrapped};
use crate::tui::view::outcome::outcome_label;
use crate::tui::view::{chrome, list, write};
use crate::tui::wording;

/// Probabilities are shown per this many tasks.
const TASKS: f64 = 10_000.0;
const NAME_COLUMNS: usize = 22;
const FIGURE_COLUMNS: usize = 12;
/// A narrow screen drops these columns from the right.
const HEADINGS: [&str; 4] = ["duplicated", "misreported", "escalated", "mean time"];

/// Renders the list and the selected strategy's details. Returns the remaining area.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let appearance = app.appearance();
    let tab = &app.evidence.chance;
    let rows = tab.rows();
    let selected = rows.get(tab.choice);
    let details = details(appearance, selected, columns_in(area));
    let figure_count = (columns_in(area).saturating_sub(NAME_COLUMNS) / FIGURE_COLUMNS).min(HEADINGS.len());
    let headings = HEADINGS.map(|heading| format!("{heading:>FIGURE_COLUMNS$}"))[..figure_count].concat();
    let heading = format!(" {:<NAME_COLUMNS$}{headings}", "Of 10,000 tasks");
    write(frame, area, &Line::styled(heading, appearance.style(StyleRole::Dim)));
    let [list, rule, text] = list::above(lower(area, 1), rows.len(), details.len(), usize::from(area.height / 3));
    list::draw(frame, list, appearance, (tab.choice, rows.len()), |index, _| {
        row(appearance, &rows[index], figure_count)
    });
    let title = selected.map_or_else(String::new, |row| row.strategy.title());
    chrome::rule(frame, rule, appearance, &[(0, &title)], Glyph::TeeDown);
    paragraph(frame, text, &details)
}

fn row(appearance: Appearance, row: &Row, figure_count: usize) -> LineBuilder {
    let name = LineBuilder::new(appearance).cut(StyleRole::Title, &row.strategy.title(), NAME_COLUMNS);
    let line = name.pad_to(NAME_COLUMNS);
    let odds = match &row.odds {
        None => return line.glyph(StyleRole::Dim, Glyph::Ellipsis),
        Some(None) => return line.text(StyleRole::Dim, "  not possible with this service"),
        Some(Some(odds)) => odds,
    };
    let harm =
        |probability: f64| (if probability > 0.0 { StyleRole::Bad } else { StyleRole::Good }, tasks(probability));
    let figures = [
        harm(odds.of(OutcomeKind::QuietDuplicate) + odds.of(OutcomeKind::LoudDuplicate)),
        harm(odds.of(OutcomeKind::FalseFailure) + odds.of(OutcomeKind::FalseSuccess)),
        (StyleRole::Text, tasks(odds.escalations)),
        (StyleRole::Text, figure(odds.reported_after_ms / 1_000.0) + " s"),
    ];
    let figures = figures.into_iter().take(figure_count);
    figures.fold(line, |line, (role, figure)| line.text(role, format!("{figure:>FIGURE_COLUMNS$}")))
}

fn tasks(probability: f64) -> String {
    let tasks = probability * TASKS;
    if probability > 0.0 && tasks < 0.01 { "<0.01".to_owned() } else { figure(tasks) }
}

fn figure(value: f64) -> String {
    if value < 100.0 { format!("{value:.2}") } else { format!("{value:.0}") }
}

fn details(appearance: Appearance, row: Option<&Row>, columns: usize) -> Vec<Line<'static>> {
    let mut lines = match row.and_then(|row| row.odds) {
        Some(Some(odds)) => outcomes(appearance, &odds, columns),
        Some(None) => wrapped(appearance, StyleRole::Dim, "Not possible with this service.", columns),
        None => wrapped(appearance, StyleRole::Dim, "Not computed yet.", columns),
    };
    let assumptions = "The fault rates are assumed, and leave out crashes and reworded retries. retryscope odds lists \
                       them, and accepts yours.";
    lines.extend(wrapped(appearance, StyleRole::Dim, assumptions, columns));
    lines
}

fn outcomes(appearance: Appearance, odds: &Odds, columns: usize) -> Vec<Line<'static>> {
    let label = |kind| outcome_label(appearance, kind, format!("{} {}", tasks(odds.of(kind)), wording::outcome(kind)));
    let labels = OutcomeKind::ALL.into_iter().filter(|kind| odds.of(*kind) > 0.0).map(label);
    let mut lines = flow(appearance, labels.collect(), columns);
    let precision = match exactness(odds.error) {
        Some(exactness) => format!("Each figure is {exactness}."),
        None => "Inconclusive: almost no run could be enumerated exactly.".to_owned(),
    };
    lines.extend(wrapped(appearance, StyleRole::Text, &precision, columns));
    lines
}
