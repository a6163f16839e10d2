//! The status band: the status that the agent reported, next to the contents of the ledger.

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::style::Style;

use super::letters::{self, FULL, QUARTER};
use super::lines::{best_fit, centered, extent, join_values, lower};
use super::outcome::reported;
use super::{Scene, layout, pane};
use crate::model::text::width;
use crate::trace::Report;
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// One half of the band.
struct Status {
    /// Alternative texts, longest first.
    texts: Vec<String>,
    /// Alternative texts for block letters, longest first.
    figures: [String; 2],
    role: StyleRole,
    /// Whether it is a result, and so drawn on a solid colour.
    is_filled: bool,
}

impl Status {
    fn style(&self, appearance: Appearance) -> Style {
        if self.is_filled { appearance.filled(self.role) } else { appearance.style(self.role) }
    }

    fn draw(&self, frame: &mut Frame<'_>, area: Rect, appearance: Appearance) {
        if self.is_filled {
            pane::fill(frame, area, " ", self.style(appearance));
        } else if area.height >= 3 {
            pane::Border::new(appearance, "").draw(frame, area);
        }
        let text = best_fit(appearance, &self.texts, area.width.saturating_sub(2).into());
        centered(
            frame,
            lower(area, (area.height.saturating_sub(1) / 2).into()),
            &format!(" {text} "),
            self.style(appearance),
        );
    }

    fn draw_large(&self, frame: &mut Frame<'_>, area: Rect, appearance: Appearance, font: Size) {
        self.draw(frame, Rect { height: 1, ..area }, appearance);
        let fits = |text: &&String| letters::is_supported(text) && extent(width(text)) * font.width <= area.width;
        if let Some(figure) = self.figures.iter().find(fits) {
            letters::draw_centered(frame, lower(area, 1), appearance, font, figure, self.role);
        }
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if area.height > QUARTER.height {
        return draw_large(frame, area, scene);
    }
    let [left, right] = layout::split(area, area.width / 2);
    report(scene).draw(frame, left, scene.appearance);
    ledger(scene).draw(frame, right, scene.appearance);
}

/// The clock, the reported status and the count in block letters. A narrow terminal omits the clock.
fn draw_large(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let font = if area.height > FULL.height { FULL } else { QUARTER };
    let time = scene.world.at.to_string();
    let seconds = time.split('.').next().unwrap_or_default().to_owned();
    let clock_columns = (extent(seconds.len()) * font.width + 2).max(area.width / 5);
    let report_columns = extent("completed".len()) * font.width + 2;
    let has_clock = clock_columns + report_columns + 3 * font.width <= area.width;
    let [clock, rest] = layout::split(area, if has_clock { clock_columns } else { 0 });
    let [left, right] = layout::split(rest, report_columns.max(rest.width / 2).min(rest.width * 4 / 5));
    if has_clock {
        let texts = vec!["Clock".to_owned()];
        let status = Status { texts, figures: [seconds, String::new()], role: StyleRole::Title, is_filled: false };
        status.draw_large(frame, clock, scene.appearance, font);
    }
    report(scene).draw_large(frame, left, scene.appearance, font);
    ledger(scene).draw_large(frame, right, scene.appearance, font);
}

fn report(scene: &Scene<'_>) -> Status {
    let reports: Vec<Option<Report>> =
        scene.trace.agents().map(|agent| Some(scene.world.report_of(agent)?.1)).collect();
    let missing = if scene.misses_report() { "not observed" } else { "nothing yet" };
    let texts = reports.iter().map(|report| report.map_or_else(|| missing.to_owned(), |report| report.to_string()));
    let full = join_values(texts.clone());
    let short = join_values(texts.map(|text| text.split(':').next().unwrap_or_default().to_owned()));
    let worst = reports.iter().flatten().max_by_key(|report| **report != Report::Completed);
    Status {
        texts: vec![format!("Reported: {full}"), format!("Reported: {short}"), short.clone()],
        figures: if worst.is_some() { [short, "mixed".to_owned()] } else { ["...".to_owned(), String::new()] },
        role: worst.map_or(StyleRole::Title, |report| reported(*report).0),
        is_filled: worst.is_some(),
    }
}

fn ledger(scene: &Scene<'_>) -> Status {
    if let Some(reason) = scene.trace.unknown_verdict_reason() {
        let texts = vec![format!("Ledger: unknown, {reason}"), "Ledger: unknown".to_owned()];
        let figures = ["unknown".to_owned(), "?".to_owned()];
        return Status { texts, figures, role: StyleRole::Unknown, is_filled: false };
    }
    let world = &scene.world;
    let counts = world.charged_each();
    let counted = scene.counted();
    let number = counts.iter().map(u32::to_string).collect::<Vec<_>>().join("/");
    let mut texts = vec![format!("Ledger: {counted}"), counted.clone(), number.clone()];
    let mut role = if world.charged() > 0 { StyleRole::Good } else { StyleRole::Title };
    if let Some(verdict) = counts.iter().filter_map(|count| scene.wrong(*count)).max() {
        role = StyleRole::Bad;
        let problem = verdict.word();
        let flag = format!("{} {problem}", scene.appearance.glyph(Glyph::Failed));
        texts = texts.iter().map(|text| format!("{text} {flag}")).chain([flag.clone()]).collect();
        if counts.len() > 1 {
            let tasks = scene.trace.scenario().tasks();
            let affected = tasks.iter().zip(&counts).filter(|(_, count)| scene.wrong(**count) == Some(verdict));
            let names = affected.map(|(task, _)| task.id.to_string()).collect::<Vec<_>>().join(", ");
            texts.splice(..0, [format!("Ledger: {counted}, {names}: {problem}"), format!("{names}: {problem}")]);
        }
    } else if let earlier @ 1.. = world.ledger.len() - world.charged() {
        texts.insert(0, format!("Ledger: {counted}, {earlier} pre-existing"));
    }
    let is_filled = role == StyleRole::Bad || world.report.is_some() || world.ended;
    Status { texts, figures: [counted, number], role, is_filled }
}
