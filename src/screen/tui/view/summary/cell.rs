//! One cell of the summary: the count in the ledger above the reported status.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::caveat::{self, Caveat};
use retryscope_core::internal::outcome::words;

use crate::trace::{OutcomeKind, Report};
use crate::tui::app::App;
use crate::tui::grid::Cell;
use crate::tui::theme::{StyleRole, Theme};
use crate::tui::view::letters::{self, QUARTER};
use crate::tui::view::lines::{best_fit, centered, extent, join_values, lower};
use crate::tui::view::outcome::{WITH_CAVEAT, is_wrong, outcome_style};
use crate::tui::view::{layout, pane};

/// The width that the text keeps next to a count in block letters.
const TEXT_MIN: u16 = 9;

pub(super) fn draw(frame: &mut Frame<'_>, mut area: Rect, app: &App, cell: Cell) {
    let appearance = app.appearance();
    let Some((tally, kind)) = app.grid().outcome(cell) else {
        return centered(frame, area, "too long", appearance.style(StyleRole::Bad));
    };
    let scenario = &app.grid().scenario(cell);
    let caveat = app.grid().run(cell).and_then(|run| caveat::of_run(run));
    let outcome = if caveat.is_some() { WITH_CAVEAT } else { outcome_style(kind) };
    let counts = tally.charged_each(scenario);
    let number = counts.iter().map(u32::to_string).collect::<Vec<_>>().join("/");
    let labels = caveat.map_or(words(kind).labels, Caveat::labels);
    // Without colours, the fill is all that sets a wrong outcome apart.
    let is_alarm = outcome.role == StyleRole::Bad || (appearance.theme == Theme::Mono && is_wrong(kind));
    let style = |role| appearance.style(if is_alarm { StyleRole::Alarm } else { role });
    if is_alarm {
        pane::fill(frame, area, " ", style(outcome.role));
    }
    let [figure, rest] = layout::split(area, QUARTER.width * extent(number.len()) + 2);
    if super::is_large(frame.area(), app) && area.height >= QUARTER.height && rest.width >= TEXT_MIN {
        let figure = lower(figure, usize::from((area.height - QUARTER.height).div_ceil(2)));
        letters::draw_centered(frame, figure, appearance, QUARTER, &number, style(outcome.role));
        area = Rect { width: rest.width - 1, ..rest };
    }

    let columns = usize::from(area.width);
    let glyph = appearance.glyph(outcome.glyph);
    let counted = scenario.task.effect().counted_each(&counts);
    let mut ledger = vec![format!("{glyph} {counted}"), format!("{glyph}{counted}"), format!("{glyph} {number}")];
    let has_verdict_row = area.height >= 3 && area.height % 2 == 1;
    if (kind != OutcomeKind::Right || caveat.is_some()) && !has_verdict_row {
        ledger.splice(..0, labels.map(|word| format!("{glyph} {counted}: {word}")));
    }
    let describe = |report: &Option<Report>| report.map_or_else(|| "nothing".to_owned(), |report| report.to_string());
    let reports: Vec<String> = tally.said(scenario).iter().map(describe).collect();
    let short = join_values(reports.iter().map(|report| report.split(':').next().unwrap_or_default().to_owned()));
    let full = join_values(reports.into_iter());
    let report = [format!("reported: {full}"), full, short];

    area = lower(area, usize::from(area.height.saturating_sub(2) / 2));
    if has_verdict_row {
        centered(frame, area, &best_fit(appearance, &labels, columns), style(StyleRole::Dim));
        area = lower(area, 1);
    }
    centered(frame, area, &best_fit(appearance, &ledger, columns), style(outcome.role));
    centered(frame, lower(area, 1), &best_fit(appearance, &report, columns), style(StyleRole::Text));
}
