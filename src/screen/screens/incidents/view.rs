//! The Incidents screen, which lists the [cases](super::state).
//!
//! ```text
//! Side by side                       Stacked, if the terminal is narrow
//!
//! ▸ × name       description         ▸ × name  project
//!     project                          × name  project
//!   × name       stage                legend ────────────
//!     project                         description
//!  legend
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::kind::words::{OutcomeWords, outcome_words};
use retryscope_core::trace::{OutcomeKind, Trace};

use super::state::Cases;
use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::stage::preview;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{
    LineBuilder, best_fit, capped_u16, flow_into_lines, replacing_modifiers, skip_rows, width_inside_margins,
    without_left_margin, wrap_styled, write_all, write_line, write_paragraph,
};
use crate::widgets::list;
use crate::widgets::outcome::{OutcomeStyle, effect_count_text, is_wrong, outcome_label, outcome_style};

/// The headline gets blank rows around it only if this many rows remain for the list and the description.
const ROWS_NEEDED_BELOW_HEADLINE: usize = 18;
/// The height from which the legend describes each outcome in full.
const FULL_LEGEND_FROM: u16 = 24;
/// Below this height, the description omits the incident's name, to leave room for the sources.
const FULL_DESCRIPTION_ROWS: usize = 14;
/// The space before a project.
const GAP: &str = "  ";

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, cases: &Cases, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let listed: Vec<&Trace> = cases.listed().collect();
    let filter = match cases.fault_filter() {
        None => String::new(),
        Some(kind) => format!("{} of {}, filter: {kind}", listed.len(), cases.all.len()),
    };
    let body = chrome::draw_title_and_footer(frame, area, input, "Incidents", &filter);
    let short = format!("It happens: {} public reports.", cases.all.len());
    let long = format!("It happens: {} public reports, each simulated as a run.", cases.all.len());
    let headline = best_fit(appearance, &[long, short], chrome::headline_columns(body));
    let body = chrome::draw_headline(frame, body, appearance, &headline, ROWS_NEEDED_BELOW_HEADLINE);

    // In the stacked layout, this legend is empty and takes no rows.
    let legend = side_by_side_legend(appearance, &cases.all, body);
    let [body, legend_area] =
        Layout::vertical([Constraint::Fill(1), Constraint::Length(capped_u16(legend.len()))]).areas(body);
    write_all(frame, legend_area, &legend);

    let [list_area, description_area] = chrome::list_and_description(frame, body, appearance);
    let is_side_by_side = list_area.y == description_area.y;
    if is_side_by_side {
        draw_tall_list(frame, list_area, appearance, &listed, cases.choice);
    } else {
        list::draw(frame, list_area, appearance, cases.choice, listed.len(), |index, columns| {
            let name = symbol_and_name(appearance, listed[index], columns);
            let project = project(appearance, listed[index], columns.saturating_sub(name.width() + GAP.len()));
            name.text(StyleRole::Dim, format!("{GAP}{project}"))
        });
        // This layout has no row to spare, so the divider between the list and the description carries the legend.
        let divider = Rect { y: list_area.bottom(), height: 1, ..list_area }.intersection(body);
        write_line(frame, divider, &one_row_legend(appearance, &cases.all, width_inside_margins(divider)));
    }

    if let Some(case) = cases.selected_run() {
        let lines =
            description(appearance, case, width_inside_margins(description_area), usize::from(description_area.height));
        preview::draw_text_and_run(frame, description_area, appearance, &lines, Some(case));
    }
}

fn symbol_and_name(appearance: Appearance, case: &Trace, columns: usize) -> LineBuilder {
    outcome_label(appearance, case.worst(), "").truncated_text(StyleRole::Text, &case.scenario().name, columns)
}

/// The repository of a case's first source, such as `stripe/ai`, or only its owner if that does not fit.
fn project(appearance: Appearance, case: &Trace, columns: usize) -> String {
    let source = case.scenario().about.as_ref().and_then(|about| about.sources.first());
    let path = source.and_then(|source| source.strip_prefix("https://github.com/")).unwrap_or_default();
    match path.split('/').collect::<Vec<_>>()[..] {
        [owner, repository, ..] => best_fit(appearance, &[format!("{owner}/{repository}"), owner.to_owned()], columns),
        _ => String::new(),
    }
}

/// Draws each case in two rows: its name, and its project.
fn draw_tall_list(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, listed: &[&Trace], selected: usize) {
    const ROWS_PER_CASE: u16 = 2;
    // If the list scrolls, its last row counts the hidden cases.
    let scrolls = usize::from(ROWS_PER_CASE) * listed.len() > area.height.into();
    let list_rows = if scrolls { area.height.saturating_sub(1) } else { area.height };
    let shown = list::visible_range(selected, listed.len(), list_rows / ROWS_PER_CASE);

    let columns = width_inside_margins(area);
    let mut free_area = area;
    for index in shown.clone() {
        let name = symbol_and_name(appearance, listed[index], columns);
        let name_line = LineBuilder::list_row(appearance, index == selected).append(name).into_line();
        let project = project(appearance, listed[index], columns.saturating_sub(GAP.len()));
        let project_line = Line::styled(format!(" {GAP}{project}"), appearance.style(StyleRole::Dim));

        let case_area = Rect { height: free_area.height.min(ROWS_PER_CASE), ..free_area };
        write_all(frame, case_area, [name_line, project_line]);
        if index == selected {
            let highlight = replacing_modifiers(appearance.filled(StyleRole::Highlight));
            frame.buffer_mut().set_style(without_left_margin(case_area), highlight);
        }
        free_area = skip_rows(free_area, ROWS_PER_CASE.into());
    }
    if scrolls {
        let hidden = format!(" {}", list::hidden_items_label(shown.start, listed.len() - shown.end));
        write_paragraph(frame, free_area, &[Line::styled(hidden, appearance.style(StyleRole::Dim))]);
    }
}

/// The outcomes of the cases, worst first.
fn outcomes(cases: &[Trace]) -> Vec<OutcomeKind> {
    OutcomeKind::ALL.into_iter().rev().filter(|kind| cases.iter().any(|case| case.worst() == *kind)).collect()
}

/// The rows that explain the list's symbols. The stacked layout has none.
fn side_by_side_legend(appearance: Appearance, cases: &[Trace], area: Rect) -> Vec<Line<'static>> {
    if area.width < chrome::SIDE_BY_SIDE_COLUMNS_MIN {
        Vec::new()
    } else if area.height < FULL_LEGEND_FROM {
        vec![one_row_legend(appearance, cases, width_inside_margins(area))]
    } else {
        let entries =
            outcomes(cases).into_iter().map(|kind| outcome_label(appearance, kind, wording::outcome_text(kind)));
        let mut lines = flow_into_lines(appearance, entries.collect(), width_inside_margins(area));
        for line in &mut lines {
            line.spans.insert(0, " ".into());
        }
        [vec![Line::default()], lines, vec![Line::default()]].concat()
    }
}

/// Uses shorter labels and smaller gaps if the full ones would not fit.
fn one_row_legend(appearance: Appearance, cases: &[Trace], columns: usize) -> Line<'static> {
    let mut kinds = outcomes(cases);
    // Make outcomes with the same label adjacent, so that they can share one entry.
    kinds.sort_by_key(|kind| full_label(*kind));
    let roomy = join_legend_entries(appearance, &kinds, full_label, "   ");
    if roomy.width() <= columns {
        roomy.into_line()
    } else {
        join_legend_entries(appearance, &kinds, compact_label, " ").into_line()
    }
}

/// Joins entries such as `× duplicate`. Adjacent outcomes with the same wording share one entry, which shows all their
/// symbols.
fn join_legend_entries(
    appearance: Appearance,
    kinds: &[OutcomeKind],
    label: fn(OutcomeKind) -> &'static str,
    gap: &str,
) -> LineBuilder {
    let mut line = LineBuilder::new(appearance).text(StyleRole::Text, " ");
    let grouping_key = |kind: &OutcomeKind| {
        let words = outcome_words(*kind);
        [words.label, words.short_label]
    };
    for group in kinds.chunk_by(|one, other| grouping_key(one) == grouping_key(other)) {
        for OutcomeStyle { role, glyph } in group.iter().map(|kind| outcome_style(*kind)) {
            line = line.glyph(role, glyph);
        }
        line = line.text(StyleRole::Text, format!(" {}{gap}", label(group[0]).to_lowercase()));
    }
    line
}

fn full_label(kind: OutcomeKind) -> &'static str {
    outcome_words(kind).label
}

fn compact_label(kind: OutcomeKind) -> &'static str {
    let OutcomeWords { label, short_label, .. } = outcome_words(kind);
    // The short labels would not tell a false success from a false failure, so every wrong outcome keeps its full
    // label.
    if is_wrong(kind) { label } else { short_label }
}

/// A case's name and outcome, its story and its sources, with blank lines between them if those fit.
fn description(appearance: Appearance, case: &Trace, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let wrap = |role, text: &str| wrap_styled(appearance, role, text, columns);
    let scenario = case.scenario();
    let kind = case.worst();
    let style = outcome_style(kind);
    let outcome =
        format!("{} {}: {}", appearance.glyph(style.glyph), effect_count_text(case), wording::outcome_text(kind));
    let name = if rows < FULL_DESCRIPTION_ROWS { Vec::new() } else { wrap(StyleRole::Title, &scenario.name) };
    let mut paragraphs = vec![[name, wrap(style.role, &outcome)].concat()];
    if let Some(about) = &scenario.about {
        paragraphs.push(wrap(StyleRole::Text, &about.what));
        paragraphs.push(about.sources.iter().flat_map(|source| wrap(StyleRole::Dim, source)).collect());
    }

    let text_rows: usize = paragraphs.iter().map(Vec::len).sum();
    let blank_rows = paragraphs.len() - 1;
    if text_rows + blank_rows <= rows { paragraphs.join(&Line::default()) } else { paragraphs.concat() }
}
