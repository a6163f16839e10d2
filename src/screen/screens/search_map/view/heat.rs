//! Renders the map tab. Each cell is one run, shown with its outcome's colour and glyph.
//!
//! ```text
//!  The outcome depends on the client timeout and the commit delay.
//!  Each cell is one run. Up: commit delay. Across: client timeout.
//!     150 s ×××××××××××××××××✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓
//!      90 s ××××××××●××××××✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓
//!           1 s       30 s      60 s      90 s
//!  Selected: client timeout 30 s, commit delay 90 s
//!  × 2 charges, 1 timeout; the agent reports "completed" at 00:39.
//!  × duplicate, reported completed   ✓ done exactly once   ● current run
//! ```
//!
//! Each axis varies one setting. The [map's state](crate::screens::search_map::state::heat) defines the terms. [`plot`]
//! draws the cells and the axes, and this file has the text around them.

mod plot;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::judgement::caveat;
use retryscope_core::model::number::counted;
use retryscope_core::search::map::{self, Map};
use retryscope_core::trace::{OutcomeKind, Trace};

use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::search_map::state::SearchScreen;
use crate::screens::search_map::state::heat::{HeatMap, current_cell};
use crate::screens::search_map::state::heat_layout::MapAreas;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{
    self, LineBuilder, flow_into_lines, join_values, percent, width_inside_margins, wrap_styled, write_paragraph,
};
use crate::widgets::outcome::{
    OutcomeStyle, WITH_CAVEAT, effect_count_text, map_cell_style, outcome_label, outcome_style,
};

/// Where the shares start in the legend.
const SHARE_COLUMN: usize = 32;
/// An outcome's glyph and a space.
const GLYPH_COLUMNS: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
enum LegendPlace {
    /// One entry per line, with each outcome's share of the map.
    BesideMap,
    /// The entries are packed into as few lines as possible.
    BelowMap,
}

/// Returns the area that is free for a run's preview. A map leaves none. But if all its runs end the same way, the map
/// is *uniform*, and only a few lines of text replace it.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, state: &SearchScreen, input: &ViewInput<'_>) -> Rect {
    let appearance = input.appearance;
    let heat = &state.heat;
    let Some(map) = &heat.task.latest else { return Rect::ZERO };
    if let Some(kinds) = heat.uniform_outcomes() {
        // Draw nothing until all runs are simulated, because a later one may still differ.
        let is_complete = heat.task.is_result_complete();
        return if is_complete { draw_uniform(frame, area, appearance, map, &kinds) } else { Rect::ZERO };
    }

    let areas = MapAreas::new(area);
    let columns = width_inside_margins(area);
    draw_heading(frame, areas.headline, appearance, map, columns);
    plot::draw(frame, &areas, appearance, heat, map);

    let selected = state.selected_trace(input.spec());
    write_paragraph(frame, areas.description, &describe_cell(appearance, heat, map, selected.as_ref(), columns));
    let place = if areas.legend.y < areas.description.y { LegendPlace::BesideMap } else { LegendPlace::BelowMap };
    write_paragraph(frame, areas.legend, &legend(appearance, map, place, width_inside_margins(areas.legend)));
    Rect::ZERO
}

/// Draws two rows: the headline, and the names of the axes. If there is a spare row, it goes above them.
fn draw_heading(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, map: &Map, columns: usize) {
    let area = if area.height > 2 { lines::skip_rows(area, 1) } else { area };
    let headline = lines::best_fit(appearance, &headlines(map), chrome::headline_columns(area));
    // `draw_headline` pads the headline with spare rows. Say that all rows are needed, so that it adds none.
    let rows_needed_below = area.height.into();
    let below_headline = chrome::draw_headline(frame, area, appearance, &headline, rows_needed_below);

    let axes = format!("Up: {}. Across: {}.", map.y.parameter.title, map.x.parameter.title);
    let axes = lines::best_fit(appearance, &[format!("Each cell is one run. {axes}"), axes], columns);
    let axes_row = [Line::styled(axes, appearance.style(StyleRole::Text))];
    write_paragraph(frame, Rect { height: 1, ..below_headline }, &axes_row);
}

/// Says which of the two settings change the outcome, in a long and a short form.
fn headlines(map: &Map) -> [String; 2] {
    // The cells are stored row by row, so the cell below another is one row's length further on.
    let row_length = map.x.values.len();
    let x_matters = map.cells.chunks(row_length).any(|row| outcomes_differ_at_distance(row, 1));
    let y_matters = outcomes_differ_at_distance(&map.cells, row_length);

    let [x, y] = [map.x.parameter.title, map.y.parameter.title];
    match (x_matters, y_matters) {
        (true, true) => {
            [format!("The outcome depends on the {x} and the {y}."), "Both settings change the outcome.".to_owned()]
        }
        (true, false) => {
            [format!("The outcome depends on the {x}, not on the {y}."), format!("The outcome depends on the {x}.")]
        }
        (false, true) => {
            [format!("The outcome depends on the {y}, not on the {x}."), format!("The outcome depends on the {y}.")]
        }
        (false, false) => [format!("Varying the {x} and the {y}."), "Varying two settings.".to_owned()],
    }
}

/// Whether any two cells that are `distance` apart have different outcomes. A run without a verdict is `None`.
fn outcomes_differ_at_distance(cells: &[Option<map::Cell>], distance: usize) -> bool {
    let mut pairs = cells.iter().zip(cells.iter().skip(distance));
    pairs.any(|(one, other)| one.map(|run| run.kind) != other.map(|run| run.kind))
}

/// Says how all the runs end, and what to try next. `kinds` has the worst last. Returns the remaining area.
fn draw_uniform(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, map: &Map, kinds: &[OutcomeKind]) -> Rect {
    let Some(worst) = kinds.last() else { return Rect::ZERO };
    let glyph = outcome_style(*worst).glyph;
    // Duplicates count as the same ending whatever the agent reports, so they can be of several kinds.
    let outcome = if kinds.len() == 1 { wording::outcome_text(*worst) } else { "duplicate" };

    let runs = counted(map.counts.all(), "run");
    let result = format!("{} All {runs} end the same way: {outcome}.", appearance.glyph(glyph));
    let advice = format!(
        "Neither the {} nor the {} changes that. Press X or Y to vary other settings, or s to pick another strategy or fault.",
        title_with_range(&map.x),
        title_with_range(&map.y)
    );
    let advice = wrap_styled(appearance, StyleRole::Text, &advice, width_inside_margins(area));
    let below_headline = chrome::draw_headline(frame, area, appearance, &result, advice.len());
    lines::skip_rows(write_paragraph(frame, below_headline, &advice), 1)
}

/// For example, "client timeout (5 s to 60 s)".
fn title_with_range(axis: &map::Axis) -> String {
    let least = axis.values.iter().copied().min().unwrap_or_default();
    let most = axis.values.iter().copied().max().unwrap_or_default();
    format!("{} ({} to {})", axis.parameter.title, axis.parameter.human(least), axis.parameter.human(most))
}

fn legend(appearance: Appearance, map: &Map, place: LegendPlace, columns: usize) -> Vec<Line<'static>> {
    let cell_count = map.cells.len() as u64;
    let mut entries = Vec::new();
    for kind in OutcomeKind::ALL.into_iter().filter(|kind| map.counts.of(*kind) > 0) {
        let OutcomeStyle { glyph, role } = outcome_style(kind);
        let mut entry = LineBuilder::new(appearance)
            .styled_text(appearance.glyph(glyph), map_cell_style(appearance, role))
            .text(StyleRole::Text, format!(" {}", wording::outcome_text(kind)));
        if place == LegendPlace::BesideMap {
            entry = entry.pad_to(SHARE_COLUMN).text(StyleRole::Text, percent(map.counts.of(kind), cell_count));
        }
        entries.push(entry);
    }

    entries.push(match current_cell(map) {
        Some(_) => LineBuilder::new(appearance)
            .glyph(StyleRole::Title, Glyph::CurrentRun)
            .text(StyleRole::Text, " current run"),
        None => LineBuilder::new(appearance).text(StyleRole::Dim, "current run: off the map"),
    });
    let has_run_without_verdict = map.counts.all() < cell_count;
    if has_run_without_verdict {
        let symbol = LineBuilder::new(appearance).glyph(StyleRole::Dim, WITH_CAVEAT.glyph);
        entries.push(symbol.text(StyleRole::Text, " no verdict: select to see why"));
    }

    match place {
        LegendPlace::BelowMap => flow_into_lines(appearance, entries, columns),
        LegendPlace::BesideMap => {
            entries.push(LineBuilder::new(appearance));
            entries.push(LineBuilder::new(appearance).text(StyleRole::Dim, "Shares of cells, not probabilities."));
            entries.into_iter().map(LineBuilder::into_line).collect()
        }
    }
}

/// Describes the run under the cursor: its two settings, and how it ends.
fn describe_cell(
    appearance: Appearance,
    heat: &HeatMap,
    map: &Map,
    run: Option<&Trace>,
    columns: usize,
) -> Vec<Line<'static>> {
    let Some(run) = run else {
        return wrap_styled(appearance, StyleRole::Dim, "The run under the cursor has too many events.", columns);
    };
    let (column, row) = heat.cursor;
    let settings = format!("Selected: {}, {}", title_with_value(&map.x, column), title_with_value(&map.y, row));

    let short_result = format!("{}: {}.", effect_count_text(run), wording::outcome_of(run));
    let result = if caveat::of_run(run).is_some() {
        let symbol = LineBuilder::new(appearance).glyph(WITH_CAVEAT.role, WITH_CAVEAT.glyph);
        symbol.truncated_text(StyleRole::Text, &format!(" {short_result}"), columns)
    } else {
        let sentence = lines::best_fit(appearance, &[long_result(run), short_result], columns - GLYPH_COLUMNS);
        outcome_label(appearance, run.worst(), "").text(StyleRole::Text, sentence)
    };
    vec![Line::styled(settings, appearance.style(StyleRole::Text)), result.into_line()]
}

/// For example, "client timeout 30 s".
fn title_with_value(axis: &map::Axis, index: usize) -> String {
    format!("{} {}", axis.parameter.title, axis.parameter.human(axis.values[index]))
}

/// For example, `2 charges, 1 timeout; the agent reports "completed" at 00:39.`
fn long_result(run: &Trace) -> String {
    let tally = run.tally();
    let mut counts = vec![effect_count_text(run)];
    if tally.timeouts > 0 {
        counts.push(counted(tally.timeouts, "timeout"));
    }
    if tally.replays > 0 {
        counts.push(counted(tally.replays, "replay"));
    }
    let counts = counts.join(", ");

    let reports = tally.reports_per_agent(run.scenario());
    if reports.len() > 1 {
        let reports = reports.iter().map(|report| report.map_or("nothing".to_owned(), |report| report.to_string()));
        return format!("{counts}; the agents report {}.", join_values(reports));
    }
    match tally.report() {
        Some((at, report)) => format!("{counts}; the agent reports \"{report}\" at {at}."),
        None => format!("{counts}; the agent reports nothing."),
    }
}
