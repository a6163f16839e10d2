//! Several runs as narrow stages side by side. Time runs down one shared axis.
//!
//! ```text
//! Time   ╭ 1 naive retry ─╮╭ 4 pinned key ──╮
//!        │ Agent   Ledger ││ Agent   Ledger │
//! 00:00  ┃ ●━┓ no key     ││ ●━┓  key 8daa  │
//! 00:30  ┃ ◷ ┃ timed out  ││ ◷ ┃ timed out  │
//! 00:31  ┃ ●─┃─╮ no key   ││ ●─┃─╮ key 8daa │
//! 00:33  ┃   ┃ ╰───▶ ch_1▌││   ┃ ╰───▶ ch_1▌│
//! 00:35  ┃ ✓ ┃ completed ▌││ ✓ ┃ completed ▌│
//! 01:30  ┃   ┗━━━▶ ch_2 ×▌││   ┗━━━━━▶ seen▌│
//!        ╰────────────────╯╰────────────────╯
//!            2 charges          1 charge
//! ```
//!
//! Each run has a [`Diagram`], and so does the axis, which has only times and is drawn in the *gutter* at the left. All
//! have the same rows.

mod rows;
mod words;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::judgement::caveat::Caveat;
use retryscope_core::model::Time;
use retryscope_core::model::kind::words::outcome_words;
use retryscope_core::trace::OutcomeKind;

use super::axis::{self, MARGINS_FROM_WIDTH};
use super::columns::ColumnAreas;
use super::diagram::{AlignedDiagrams, Diagram};
use super::{ROWS_AHEAD, Stage, row_options};
use crate::explain::wording;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::theme::symbols::UP;
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{best_fit, capped_u16, skip_rows, write_centered, write_clipped};
use crate::widgets::outcome::{WITH_CAVEAT, is_wrong, merge_duplicate_kinds, outcome_style, result_bar_style};
use crate::widgets::pane::{PaneBorder, fill};

/// A run's width includes its borders.
const RUN_COLUMNS_MIN: u16 = 13;
const RUN_COLUMNS_MAX: u16 = 40;
/// [`runs_that_fit`] assumes the narrowest gutter. A wider gutter may squeeze the runs, but only down to this width.
const SQUEEZED_COLUMNS_MIN: u16 = RUN_COLUMNS_MIN - 2;
/// Runs at least this wide have a gap between them.
const RUN_COLUMNS_MIN_FOR_GAP: u16 = 24;
/// The rows of a run that are not part of its diagram: two borders, the headings Agent and Ledger, and the count.
const FRAME_ROWS: u16 = 4;
const ROWS_MAX: u16 = 46;

pub(crate) struct NarrowRun<'a> {
    /// Alternative titles, longest first.
    pub(crate) titles: Vec<String>,
    pub(crate) is_selected: bool,
    pub(crate) scene: Scene<'a>,
}

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, runs: &[NarrowRun<'_>]) {
    let Some(longest) = runs.iter().map(|run| &run.scene).max_by_key(|scene| scene.picture_end) else { return };
    let area = Rect { height: area.height.min(ROWS_MAX), ..area };
    let height = usize::from(area.height.saturating_sub(FRAME_ROWS));
    if height == 0 {
        return;
    }

    let AlignedDiagrams { axis: axis_diagram, runs: diagrams } = aligned_diagrams(runs, height, longest.snapshot.at);
    let top = first_row_in_view(&axis_diagram, height, longest.snapshot.at);

    let gutter_width = gutter_width(&axis_diagram, longest, area.width);
    let run_width = (area.width.saturating_sub(gutter_width) / capped_u16(runs.len())).min(RUN_COLUMNS_MAX);
    if run_width < SQUEEZED_COLUMNS_MIN {
        return;
    }

    let gap_width = u16::from(run_width >= RUN_COLUMNS_MIN_FOR_GAP);
    let [_gutter, mut remaining] = split_at_column(area, gutter_width);
    for (run, diagram) in runs.iter().zip(diagrams) {
        let [with_gap, others] = split_at_column(remaining, run_width);
        draw_run(frame, Rect { width: with_gap.width - gap_width, ..with_gap }, run, diagram, top);
        remaining = others;
    }

    // The diagrams of long runs cover only the part near the clock, so even their first row may not be the start.
    let is_scrolled = top > 0 || axis_diagram.starts_midway;
    let axis_columns = ColumnAreas::new(stage_rows(area), gutter_width);
    let axis_stage = Stage::from_diagram(axis_diagram, top, axis_columns, longest);
    axis_stage.draw_axis(frame, area.x + gutter_width);
    let total_width = gutter_width + run_width * capped_u16(runs.len());
    axis_stage.mark_present_row(frame, Rect { width: total_width, ..axis_stage.columns.content_area() });
    if is_scrolled {
        let appearance = longest.appearance;
        write_clipped(frame, (area.x + 2, area.y), appearance.arrowhead(UP), 1, appearance.style(StyleRole::Text));
    }
}

/// Draws one run, scrolled to the row `top`. `area` includes the border and the count.
fn draw_run(frame: &mut Frame<'_>, area: Rect, run: &NarrowRun<'_>, diagram: Diagram, top: usize) {
    const NO_GUTTER: u16 = 0;

    let inside = draw_border(frame, area, run);
    let stage_area = Rect { x: inside.x, width: inside.width, ..stage_rows(area) };
    let stage = Stage::from_diagram(diagram, top, ColumnAreas::new(stage_area, NO_GUTTER), &run.scene);
    stage.draw_narrow_rows(frame);
    stage.dim_future(frame);

    let last_row = skip_rows(area, usize::from(area.height) - 1);
    draw_count(frame, last_row, &run.scene);
}

/// The rows to give to a stage, which leaves its own first and last rows free:
///
/// ```text
/// ╭ 1 naive retry ─╮                  ┐
/// │ Agent   Ledger │  ┐               │
/// │ the diagram    │  │ return value  │ `area`
/// ╰────────────────╯  ┘               │
///     2 charges                       ┘
/// ```
const fn stage_rows(area: Rect) -> Rect {
    Rect { y: area.y + 1, height: area.height - 2, ..area }
}

/// The width of the time axis, whose margins depend on `area_width`:
///
/// - Below [`MARGINS_FROM_WIDTH`], the axis has no margins.
/// - From there to 99 columns, it gives two columns of its margins to the runs.
/// - From 100, it keeps its full margins.
fn gutter_width(axis_diagram: &Diagram, longest: &Scene<'_>, area_width: u16) -> u16 {
    const FULL_MARGINS_FROM_WIDTH: u16 = 100;

    let usual = axis::width(axis_diagram, longest, area_width);
    let is_medium_width = (MARGINS_FROM_WIDTH..FULL_MARGINS_FROM_WIDTH).contains(&area_width);
    if is_medium_width { usual - 2 } else { usual }
}

pub(crate) const fn runs_that_fit(columns: u16) -> u16 {
    /// The width of the time axis of a short run in a narrow terminal.
    const GUTTER_MIN: u16 = 6;

    columns.saturating_sub(GUTTER_MIN) / RUN_COLUMNS_MIN
}

/// Whether every effect is still in view when the runs have ended.
pub(crate) fn shows_every_effect(rows: u16, runs: &[NarrowRun<'_>]) -> bool {
    let height = usize::from(rows.min(ROWS_MAX).saturating_sub(FRAME_ROWS));
    let Some(end) = runs.iter().map(|run| run.scene.picture_end).max() else { return true };
    if height == 0 {
        return false;
    }
    let AlignedDiagrams { axis: axis_diagram, runs: diagrams } = aligned_diagrams(runs, height, end);
    let top = first_row_in_view(&axis_diagram, height, end);
    diagrams.iter().all(|diagram| diagram.totals_above_row(top).is_none_or(|totals| totals.effects == 0))
}

fn aligned_diagrams(runs: &[NarrowRun<'_>], height: usize, now: Time) -> AlignedDiagrams {
    let traces_and_options: Vec<_> = runs.iter().map(|run| (run.scene.trace, row_options(&run.scene))).collect();
    AlignedDiagrams::fitted(&traces_and_options, height, now)
}

/// Scrolls so that the clock stays near the bottom of the view, but not beyond the end of the runs.
fn first_row_in_view(axis_diagram: &Diagram, height: usize, now: Time) -> usize {
    let wanted_bottom = axis_diagram.first_unfinished_row(now) + ROWS_AHEAD.min(height / 4);
    // If the diagram covers only a part of long runs, its last row is not their end, and must not stop the scrolling.
    let bottom = if axis_diagram.ends_midway { wanted_bottom } else { wanted_bottom.min(axis_diagram.rows.len()) };
    bottom.saturating_sub(height)
}

/// Draws the border, the title and the names of the two sides. Returns the area inside the border.
fn draw_border(frame: &mut Frame<'_>, area: Rect, run: &NarrowRun<'_>) -> Rect {
    /// Two corners, and a space on each side of the title.
    const AROUND_TITLE_COLUMNS: usize = 4;

    let appearance = run.scene.appearance;
    let title = best_fit(appearance, &run.titles, usize::from(area.width) - AROUND_TITLE_COLUMNS);
    let inside = PaneBorder::new(appearance, &title).draw(frame, Rect { height: area.height - 1, ..area });
    if run.is_selected {
        let tab = format!("[{title}]");
        write_clipped(frame, (inside.x, area.y), &tab, inside.width.into(), appearance.style(StyleRole::Highlight));
    }

    let text = inside.inner(Margin::new(rows::padding(inside), 0));
    let agent = if usize::from(text.width) >= "Agent Ledger".len() { "Agent" } else { "" };
    let ledger = "Ledger";
    let style = appearance.style(StyleRole::Dim);
    write_clipped(frame, (text.x, text.y), agent, agent.len(), style);
    write_clipped(frame, (text.right() - capped_u16(ledger.len()), text.y), ledger, ledger.len(), style);
    inside
}

/// The count of effects reads `1 charge` while the run plays, and `✓ 1 charge` on a solid colour once the run can be
/// judged.
fn draw_count(frame: &mut Frame<'_>, row: Rect, scene: &Scene<'_>) {
    let Scene { trace, snapshot, appearance, .. } = scene;
    if trace.unknown_verdict_reason().is_some() {
        return write_centered(frame, row, "unknown", appearance.style(StyleRole::Unknown));
    }

    // Without a margin, the backgrounds of two adjacent counts would merge.
    let row = row.inner(Margin::new(1, 0));
    let outcome_so_far = match scene.outcome() {
        // A duplicate is wrong even before the agent reports. Both kinds of duplicate are drawn alike.
        None if snapshot.is_duplicate() => Some(OutcomeKind::QuietDuplicate),
        outcome => outcome,
    };

    let (forms, style) = if let Some(kind) = outcome_so_far {
        // `✓ 1 charge`
        let style = result_bar_style(*appearance, outcome_style(merge_duplicate_kinds(kind)).role, is_wrong(kind));
        fill(frame, row, " ", style);
        (count_forms_with_outcome(scene, kind), style)
    } else if let Some(caveat) = scene.caveat() {
        // `? 1 charge: not the one intended`
        (count_forms_with_caveat(scene, caveat), appearance.style(WITH_CAVEAT.role))
    } else {
        // `1 charge`
        (effect_count_forms(scene), appearance.style(StyleRole::Title))
    };
    write_centered(frame, row, &best_fit(*appearance, &forms, row.width.into()), style);
}

/// The ways to say how many effects there are so far, longest first.
fn effect_count_forms(scene: &Scene<'_>) -> Vec<String> {
    // If one operation has a duplicate and another has no effect, the total could look right.
    if let Some(forms) = scene.uneven_counts() {
        return forms;
    }

    let effect = scene.trace.scenario().task.effect();
    let total = scene.snapshot.charged();
    let mut forms = vec![scene.effect_count_text()]; // `3 charges for 2 operations`
    if let operations @ 2.. = scene.operation_count() {
        forms.push(format!("{total} for {operations} operations"));
    }
    forms.extend([
        wording::counts_per_operation(effect, &scene.snapshot.charged_each()), // `2 + 1 charges`
        effect.counted(total),                                                 // `3 charges`
        total.to_string(),
    ]);
    forms
}

/// The ways to say the count after the symbol of the run's outcome, such as `✓ 1 charge`.
fn count_forms_with_outcome(scene: &Scene<'_>, kind: OutcomeKind) -> Vec<String> {
    let mut forms = effect_count_forms(scene);
    // `1 charge` looks right even if the agent reported "failed", so such an outcome is named too.
    if kind != OutcomeKind::Right && !scene.snapshot.is_duplicate() {
        let longest = &forms[0];
        let words = outcome_words(kind);
        let labelled = [words.label, words.short_label].map(|label| format!("{longest}: {label}"));
        forms.splice(..0, labelled);
    }

    let symbol = scene.appearance.glyph(outcome_style(merge_duplicate_kinds(kind)).glyph);
    forms.iter().map(|form| format!("{symbol} {form}")).collect()
}

fn count_forms_with_caveat(scene: &Scene<'_>, caveat: Caveat) -> Vec<String> {
    let longest_count = &effect_count_forms(scene)[0];
    let [long, short] = caveat.long_and_short_label();
    let forms = [
        format!("{longest_count}: {long}"),
        format!("{longest_count}: {short}"),
        short.to_owned(),
        scene.snapshot.charged().to_string(),
    ];
    forms.map(|text| format!("{} {text}", scene.appearance.glyph(WITH_CAVEAT.glyph))).into()
}
