//! Renders the map tab. Each cell is one run, shown with its outcome's colour and glyph.
//!
//! ```text
//!  The outcome depends on the client timeout and the commit delay.
//!  Each cell is a run. Up: commit delay. Across: client timeout.
//!     150 s ×××××××××××××××××✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓
//!      90 s ××××××××●××××××✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓
//!           1 s       30 s      60 s      90 s
//!  Selected: client timeout 30 s, commit delay 90 s
//!  × 2 charges, 1 timeout; the agent reports "completed" at 00:39.
//!  × duplicate, reported completed   ✓ done exactly once   ● current run
//! ```
//!
//! Each axis varies one setting. The *current run* has the scenario's own settings, and the *cursor* is the cell that
//! the user has selected. Positions are `(column, row)`.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use ratatui::text::Line;
use retryscope_core::internal::caveat;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;
use retryscope_core::search::map::{self, Map};
use retryscope_core::trace::{OutcomeKind, Trace};

use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::search_map::state::Evidence;
use crate::screens::search_map::state::heat::{HeatMap, current_cell};
use crate::screens::search_map::state::heat_layout::MapAreas;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{
    self, LineBuilder, capped_u16, columns_in, diff_option, flow, join_values, paragraph, percent, put, replacing,
    wrapped,
};
use crate::widgets::outcome::{OutcomeStyle, WITH_CAVEAT, charged, filled, outcome_label, outcome_style};

/// Where the shares start in the legend.
const SHARE_COLUMN: usize = 32;
const TEN_MINUTES_MS: u64 = 600_000;

/// Renders the tab. Returns the remaining area.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, state: &Evidence, input: &ViewInput<'_>) -> Rect {
    let appearance = input.appearance;
    let heat = &state.heat;
    let Some(map) = &heat.task.latest else { return Rect::ZERO };
    let MapAreas { headline, y_axis, cells, x_axis, description, legend: legend_area } = MapAreas::new(area);
    if let Some(kinds) = heat.uniform_outcomes() {
        // The cells that are still being computed may have another outcome.
        if !heat.task.is_whole() {
            return Rect::ZERO;
        }
        return draw_uniform(frame, area, appearance, map, &kinds);
    }

    let conclusion = lines::best_fit(appearance, &headlines(map), columns_in(area) - 2);
    let heading = lines::skip_rows(headline, usize::from(headline.height > 2));
    let axes_row = chrome::headline(frame, heading, appearance, &conclusion, heading.height.into());
    let axes = format!("Up: {}. Across: {}.", map.y.parameter.title, map.x.parameter.title);
    let axes = lines::best_fit(appearance, &[format!("Each cell is one run. {axes}"), axes], columns_in(area));
    paragraph(frame, Rect { height: 1, ..axes_row }, &[Line::styled(axes, appearance.style(StyleRole::Text))]);

    if heat.per_row(appearance) == 1 {
        draw_cells(frame, cells, appearance, heat, map);
    } else {
        draw_halves(frame, cells, appearance, heat, map);
    }
    draw_y_axis(frame, y_axis, appearance, heat, map);
    draw_x_axis(frame, x_axis, appearance, heat, map);

    let selected = state.selected_trace(input.spec());
    paragraph(frame, description, &describe_cell(appearance, heat, map, selected.as_ref(), columns_in(area)));
    let is_beside_map = legend_area.y < description.y;
    paragraph(frame, legend_area, &legend(appearance, map, legend_area, is_beside_map));
    Rect::ZERO
}

/// Says which of the two settings change the outcome, in a long and a short form.
fn headlines(map: &Map) -> [String; 2] {
    let columns = map.x.values.len();
    let differ = |one: &Option<map::Cell>, other: &Option<map::Cell>| outcome_index(*one) != outcome_index(*other);
    let x_matters = map.cells.chunks(columns).any(|row| row.windows(2).any(|pair| differ(&pair[0], &pair[1])));
    let y_matters = map.cells.iter().zip(map.cells.iter().skip(columns)).any(|(above, below)| differ(above, below));

    let [x, y] = [map.x.parameter.title, map.y.parameter.title];
    let only = |one: &str, other: &str| {
        [format!("The outcome depends on the {one}, not on the {other}."), format!("The outcome depends on the {one}.")]
    };
    match (x_matters, y_matters) {
        (true, true) => {
            [format!("The outcome depends on the {x} and the {y}."), "Both settings change the outcome.".to_owned()]
        }
        (true, false) => only(x, y),
        (false, true) => only(y, x),
        (false, false) => [format!("Varying the {x} and the {y}."), "Varying two settings.".to_owned()],
    }
}

/// Replaces a map with one outcome: what every run ends in, over which values, and what to try next.
/// Returns the remaining area.
fn draw_uniform(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, map: &Map, kinds: &[OutcomeKind]) -> Rect {
    let Some(worst) = kinds.last() else { return Rect::ZERO };
    let glyph = outcome_style(*worst).glyph;
    // A uniform map has several kinds of outcome only if all of them are duplicates.
    let outcome = if kinds.len() == 1 { wording::outcome(*worst) } else { "duplicate" };
    let range = |axis: &map::Axis| {
        let [least, most] = [axis.values.iter().min(), axis.values.iter().max()]
            .map(|value| axis.parameter.human(value.copied().unwrap_or_default()));
        format!("{} ({least} to {most})", axis.parameter.title)
    };

    let runs = counted(map.counts.all(), "run");
    let result = format!("{} All {runs} end the same way: {outcome}.", appearance.glyph(glyph));
    let next = format!(
        "Neither the {} nor the {} changes that. Press X or Y to vary other settings, or s to pick another strategy or fault.",
        range(&map.x),
        range(&map.y)
    );
    let next = wrapped(appearance, StyleRole::Text, &next, columns_in(area));
    let rest = chrome::headline(frame, area, appearance, &result, next.len());
    lines::skip_rows(paragraph(frame, rest, &next), 1)
}

/// A cell's index into [`symbols`]. The last entry is for runs without a verdict.
fn outcome_index(run: Option<map::Cell>) -> usize {
    run.map_or(OutcomeKind::ALL.len(), |run| run.kind as usize)
}

/// The glyph and style role of each outcome.
fn symbols() -> impl Iterator<Item = (Glyph, StyleRole)> {
    let kinds = OutcomeKind::ALL.into_iter().map(outcome_style).map(|OutcomeStyle { glyph, role }| (glyph, role));
    kinds.chain([(WITH_CAVEAT.glyph, StyleRole::Dim)])
}

/// Renders each cell as a glyph on its outcome's colour.
fn draw_cells(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    // Looked up once, and not for each of ten thousand cells.
    let symbols: Vec<_> = symbols().map(|(glyph, role)| (appearance.glyph(glyph), filled(appearance, role))).collect();
    let current = current_cell(map);
    let (cursor_column, cursor_row) = heat.cursor;

    for ((runs, row), row_area) in map.cells.chunks(map.x.values.len()).zip(0..).zip(area.rows()) {
        let shown = lines::cells(frame.buffer_mut(), row_area);
        let shown = &mut shown[..runs.len().min(usize::from(area.width))];
        for (cell, run) in shown.iter_mut().zip(runs) {
            let (symbol, style) = symbols[outcome_index(*run)];
            cell.set_symbol(symbol).set_style(style).set_diff_option(diff_option(appearance.ascii));
        }

        // Invert the cursor's row and column, so that it is visible from a distance.
        let crossed = if row == cursor_row { 0..shown.len() } else { cursor_column..cursor_column + 1 };
        for (column, cell) in shown.iter_mut().enumerate().skip(crossed.start).take(crossed.len()) {
            if (column, row) == heat.cursor {
                cell.set_style(replacing(appearance.selection()));
            } else if current != Some((column, row)) {
                cell.modifier.toggle(Modifier::REVERSED);
            }
        }

        if let Some((column, current_row)) = current
            && current_row == row
            && let Some(cell) = shown.get_mut(column)
        {
            cell.set_symbol(appearance.glyph(Glyph::Own));
        }
    }
}

/// Renders two map cells per terminal cell, using colour only. Correct outcomes have no fill.
fn draw_halves(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    let colours: Vec<_> = symbols()
        .map(|(_, role)| {
            let style = filled(appearance, role);
            if role == StyleRole::Good { None } else { style.bg.or(style.fg) }
        })
        .collect();
    let columns = map.x.values.len();

    // These positions are in terminal cells, each of which holds two rows of the map.
    let cursor = (heat.cursor.0, heat.cursor.1 / 2);
    let current = current_cell(map).map(|(column, row)| (column, row / 2));

    for (row, (runs, row_area)) in map.cells.chunks(2 * columns).zip(area.rows()).enumerate() {
        for (column, cell) in lines::cells(frame.buffer_mut(), row_area).iter_mut().enumerate().take(columns) {
            let Some(&run_above) = runs.get(column) else { return };
            let run_below = runs.get(column + columns).copied().flatten();
            let above = colours[outcome_index(run_above)];
            let below = colours[outcome_index(run_below)];

            let is_current = current == Some((column, row));
            let (symbol, style) = if cursor == (column, row) {
                // The current run keeps its marker under the cursor.
                (if is_current { Glyph::Own } else { Glyph::Chosen }, appearance.style(StyleRole::Cursor))
            } else if is_current {
                (Glyph::Own, appearance.selection())
            } else {
                match (above, below) {
                    (None, None) => (Glyph::Done, appearance.style(StyleRole::Good)),
                    (None, Some(_)) => (Glyph::Level4, Style { fg: below, ..Style::new() }),
                    (Some(_), _) => (Glyph::UpperHalf, Style { fg: above, bg: below, ..Style::new() }),
                }
            };
            cell.set_symbol(appearance.glyph(symbol)).set_style(style).set_diff_option(diff_option(false));
        }
    }
}

/// Labels the y axis at round values and at the cursor.
fn draw_y_axis(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    let values = &map.y.values;
    let cursor = heat.cursor.1;
    let per_row = heat.per_row(appearance);
    let rows_per_label = if values.len() / per_row > 24 { 5 } else { 2 };
    let spacing = round_step(values, rows_per_label * per_row);

    for (first, row) in (0..values.len()).step_by(per_row).zip(area.rows()) {
        let shown = first..(first + per_row).min(values.len());
        let is_cursor = shown.contains(&cursor);
        let round = shown.clone().find(|n| values[*n].is_multiple_of(spacing));
        let Some(n) = (if is_cursor { Some(cursor) } else { round }) else { continue };
        let text = axis_label(&map.y, n);
        let x = row.x + (row.width - 1).saturating_sub(capped_u16(width(&text)));
        let role = if is_cursor { StyleRole::Cursor } else { StyleRole::Dim };
        put(frame, (x, row.y), &text, row.width.into(), appearance.style(role));
    }
}

/// Labels the x axis at the cursor, and at round values that do not overlap it.
fn draw_x_axis(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    let columns = usize::from(row.width).min(map.x.values.len());
    let spacing = round_step(&map.x.values, 10);
    let cursor_label = axis_label(&map.x, heat.cursor.0);
    let cursor_start = heat.cursor.0.min(columns.saturating_sub(width(&cursor_label)));
    let cursor_end = cursor_start + width(&cursor_label);

    for column in (0..columns).filter(|column| map.x.values[*column].is_multiple_of(spacing)) {
        let label = format!("{}{}", appearance.glyph(Glyph::Tick), axis_label(&map.x, column));
        let end = column + width(&label);
        let is_clear_of_cursor = end < cursor_start || cursor_end < column;
        if end <= columns && is_clear_of_cursor {
            put(frame, (row.x + capped_u16(column), row.y), &label, columns - column, appearance.style(StyleRole::Dim));
        }
    }

    let style = appearance.style(StyleRole::Cursor);
    put(frame, (row.x + capped_u16(cursor_start), row.y), &cursor_label, columns - cursor_start, style);
}

/// The distance between labels that are `every` steps apart.
fn round_step(values: &[u64], every: usize) -> u64 {
    // Use the median, because the current run's value makes two steps uneven.
    let mut steps: Vec<u64> = values.windows(2).map(|pair| pair[0].abs_diff(pair[1])).collect();
    steps.sort_unstable();
    steps.get(steps.len() / 2).copied().unwrap_or(1).max(1) * every as u64
}

/// An axis label, in seconds if the whole axis is under ten minutes.
fn axis_label(axis: &map::Axis, n: usize) -> String {
    let value = axis.values[n];
    let is_in_seconds = axis.parameter.is_span && axis.values.iter().all(|ms| *ms < TEN_MINUTES_MS);
    if is_in_seconds && value.is_multiple_of(1_000) {
        return format!("{} s", value / 1_000);
    }
    axis.parameter.human(value)
}

/// The legend: a list with each outcome's share of the map, or else wrapped text.
fn legend(appearance: Appearance, map: &Map, area: Rect, is_list: bool) -> Vec<Line<'static>> {
    let columns = columns_in(area);
    let all = map.cells.len() as u64;
    let words = || LineBuilder::new(appearance);
    let kinds = OutcomeKind::ALL.into_iter().filter(|kind| map.counts.of(*kind) > 0);
    let mut symbols: Vec<LineBuilder> = kinds
        .map(|kind| {
            let OutcomeStyle { glyph, role } = outcome_style(kind);
            let symbol = words()
                .styled_text(appearance.glyph(glyph), filled(appearance, role))
                .text(StyleRole::Text, format!(" {}", wording::outcome(kind)));
            if is_list {
                symbol.pad_to(SHARE_COLUMN).text(StyleRole::Text, percent(map.counts.of(kind), all))
            } else {
                symbol
            }
        })
        .collect();

    symbols.push(match current_cell(map) {
        Some(_) => words().glyph(StyleRole::Title, Glyph::Own).text(StyleRole::Text, " current run"),
        None => words().text(StyleRole::Dim, "current run: off the map"),
    });
    if map.counts.all() < all {
        let symbol = words().glyph(StyleRole::Dim, WITH_CAVEAT.glyph);
        symbols.push(symbol.text(StyleRole::Text, " no verdict: select to see why"));
    }
    if is_list {
        symbols.extend([words(), words().text(StyleRole::Dim, "Shares of cells, not probabilities.")]);
    }
    // With a width of 0, each entry gets its own line.
    flow(appearance, symbols, if is_list { 0 } else { columns })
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
        return wrapped(appearance, StyleRole::Dim, "The run under the cursor has too many events.", columns);
    };
    let setting = |axis: &map::Axis, index: usize| {
        format!("{} {}", axis.parameter.title, axis.parameter.human(axis.values[index]))
    };
    let settings = format!("Selected: {}, {}", setting(&map.x, heat.cursor.0), setting(&map.y, heat.cursor.1));

    let kind = run.worst();
    let results = [result_sentence(run), format!("{}: {}.", charged(run), wording::outcome_of(run))];
    // A *caveat* is a problem that a right count hides, such as a request that is still in flight.
    let result = match caveat::of_run(run) {
        Some(_) => lines::LineBuilder::new(appearance).glyph(WITH_CAVEAT.role, WITH_CAVEAT.glyph).cut(
            StyleRole::Text,
            &format!(" {}", results[1]),
            columns,
        ),
        None => outcome_label(appearance, kind, "")
            .text(StyleRole::Text, lines::best_fit(appearance, &results, columns - 2)),
    };
    vec![Line::styled(settings, appearance.style(StyleRole::Text)), result.line()]
}

/// A run's counts and report as a sentence.
fn result_sentence(run: &Trace) -> String {
    let tally = run.tally();
    let scenario = run.scenario();
    let more = |n: u32, what| if n > 0 { format!(", {}", counted(n, what)) } else { String::new() };
    let timeouts = more(tally.timeouts, "timeout");
    let replays = more(tally.replays, "replay");
    let reports = match (tally.report(), tally.said(scenario)) {
        (Some((at, report)), all) if all.len() == 1 => format!("; the agent reports \"{report}\" at {at}"),
        (_, all) => {
            let who = if all.len() == 1 { "the agent reports" } else { "the agents report" };
            let each = all.iter().map(|report| report.map_or("nothing".to_owned(), |report| report.to_string()));
            format!("; {who} {}", join_values(each))
        }
    };
    format!("{}{timeouts}{replays}{reports}.", charged(run))
}
