//! The browser for the built-in cases: each incident with its project, sources and outcome.
//!
//! In a narrow terminal, the list is above the description.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::internal::outcome;
use retryscope_core::trace::{OutcomeKind, Trace};

use super::state::Cases;
use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::stage::preview;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{
    LineBuilder, best_fit, capped_u16, columns_in, flow, indented, paragraph, replacing, skip_rows, wrapped, write,
    write_all,
};
use crate::widgets::list;
use crate::widgets::outcome::{OutcomeStyle, charged, is_wrong, outcome_label, outcome_style};

/// The headline gets blank rows around it only if this many rows remain for the list and the description.
const ROWS_MIN: usize = 18;
/// The height from which the legend describes each outcome in full.
const FULL_LEGEND_FROM: u16 = 24;
/// With fewer rows, the description makes room for its sources: it omits the name, which the list shows.
const FULL_DESCRIPTION_ROWS: usize = 14;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, cases: &Cases, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let listed: Vec<&Trace> = cases.listed().collect();
    let filter = match cases.kind() {
        None => String::new(),
        Some(kind) => format!("{} of {}, filter: {kind}", listed.len(), cases.all.len()),
    };
    let body = chrome::page(frame, area, input, "Incidents", &filter);
    let short = format!("It happens: {} public reports.", cases.all.len());
    let long = format!("It happens: {} public reports, each simulated as a run.", cases.all.len());
    let body = chrome::headline(
        frame,
        body,
        appearance,
        &best_fit(appearance, &[long, short], columns_in(body) - 2),
        ROWS_MIN,
    );
    let legend = legend(appearance, &cases.all, body);
    let [body, below] =
        Layout::vertical([Constraint::Fill(1), Constraint::Length(capped_u16(legend.len()))]).areas(body);
    write_all(frame, below, &legend);
    let [left, right] = chrome::list_and_description(frame, body, appearance);
    // The list is beside the description, and not above it.
    if left.y == right.y {
        draw_tall_list(frame, left, appearance, &listed, cases.choice);
    } else {
        list::draw(frame, left, appearance, (cases.choice, listed.len()), |n, room| {
            let name = name(appearance, listed[n], room);
            let project = project(appearance, listed[n], room.saturating_sub(name.width() + 2));
            name.text(StyleRole::Dim, format!("  {project}"))
        });
        // A low screen has no row to spare, so the line between the list and the description carries the legend.
        let line = Rect { y: left.bottom(), height: 1, ..left }.intersection(body);
        write(frame, line, &short_legend(appearance, &cases.all, columns_in(line)));
    }
    if let Some(case) = cases.chosen() {
        let lines = words(appearance, case, columns_in(right), usize::from(right.height));
        preview::below(frame, right, appearance, &lines, Some(case));
    }
}

fn name(appearance: Appearance, case: &Trace, room: usize) -> LineBuilder {
    outcome_label(appearance, case.worst(), "").cut(StyleRole::Text, &case.scenario().name, room)
}

/// The repository of a case's first source, such as `stripe/ai`, or only its owner if room is short.
fn project(appearance: Appearance, case: &Trace, room: usize) -> String {
    let source = case.scenario().about.as_ref().and_then(|about| about.sources.first());
    let path = source.and_then(|source| source.strip_prefix("https://github.com/")).unwrap_or_default();
    match path.split('/').collect::<Vec<_>>()[..] {
        [owner, repository, ..] => best_fit(appearance, &[format!("{owner}/{repository}"), owner.to_owned()], room),
        _ => String::new(),
    }
}

/// Draws each case in two rows: its name, and its project.
fn draw_tall_list(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, listed: &[&Trace], selected: usize) {
    let is_cut = 2 * listed.len() > area.height.into();
    let shown = list::window(selected, listed.len(), area.height.saturating_sub(is_cut.into()) / 2);
    let room = columns_in(area);
    let mut rest = area;
    for index in shown.clone() {
        let project = format!("   {}", project(appearance, listed[index], room.saturating_sub(2)));
        let first = LineBuilder::list_row(appearance, index == selected).append(name(appearance, listed[index], room));
        let rows = Rect { height: rest.height.min(2), ..rest };
        write_all(frame, rows, [first.line(), Line::styled(project, appearance.style(StyleRole::Dim))]);
        if index == selected {
            frame.buffer_mut().set_style(indented(rows), replacing(appearance.filled(StyleRole::Key)));
        }
        rest = skip_rows(rest, 2);
    }
    if is_cut {
        let hidden = format!(" {}", list::beyond(shown.start, listed.len() - shown.end));
        paragraph(frame, rest, &[Line::styled(hidden, appearance.style(StyleRole::Dim))]);
    }
}

/// The outcomes of the cases, worst first.
fn outcomes(cases: &[Trace]) -> Vec<OutcomeKind> {
    OutcomeKind::ALL.into_iter().rev().filter(|kind| cases.iter().any(|case| case.worst() == *kind)).collect()
}

/// The rows that explain the list's symbols, below the list and the description.
fn legend(appearance: Appearance, cases: &[Trace], area: Rect) -> Vec<Line<'static>> {
    if area.width < chrome::SIDE_BY_SIDE {
        Vec::new()
    } else if area.height < FULL_LEGEND_FROM {
        vec![short_legend(appearance, cases, columns_in(area))]
    } else {
        let entries = outcomes(cases).into_iter().map(|kind| outcome_label(appearance, kind, wording::outcome(kind)));
        let mut lines = flow(appearance, entries.collect(), columns_in(area));
        for line in &mut lines {
            line.spans.insert(0, " ".into());
        }
        [vec![Line::default()], lines, vec![Line::default()]].concat()
    }
}

/// The legend in one row. Symbols with the same label share it.
fn short_legend(appearance: Appearance, cases: &[Trace], columns: usize) -> Line<'static> {
    let mut kinds = outcomes(cases);
    kinds.sort_by_key(|kind| outcome::words(*kind).labels[0]);
    let legend = |is_tight: bool| {
        let mut line = LineBuilder::new(appearance).text(StyleRole::Text, " ");
        for same in kinds.chunk_by(|one, other| outcome::words(*one).labels == outcome::words(*other).labels) {
            for OutcomeStyle { role, glyph } in same.iter().map(|kind| outcome_style(*kind)) {
                line = line.glyph(role, glyph);
            }
            let [label, short] = outcome::words(same[0]).labels;
            // The short labels of the two false reports would not tell them apart.
            let label = if is_tight && !is_wrong(same[0]) { short } else { label };
            line =
                line.text(StyleRole::Text, format!(" {}{}", label.to_lowercase(), if is_tight { " " } else { "   " }));
        }
        line
    };
    let roomy = legend(false);
    if roomy.width() <= columns { roomy } else { legend(true) }.line()
}

/// The description of a case, with blank lines if there is room.
fn words(appearance: Appearance, case: &Trace, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let wrap = |role, text: &str| wrapped(appearance, role, text, columns);
    let scenario = case.scenario();
    let kind = case.worst();
    let style = outcome_style(kind);
    let outcome = format!("{} {}: {}", appearance.glyph(style.glyph), charged(case), wording::outcome(kind));
    let name = if rows < FULL_DESCRIPTION_ROWS { Vec::new() } else { wrap(StyleRole::Title, &scenario.name) };
    let mut parts = vec![[name, wrap(style.role, &outcome)].concat()];
    if let Some(about) = &scenario.about {
        parts.push(wrap(StyleRole::Text, &about.what));
        parts.push(about.sources.iter().flat_map(|source| wrap(StyleRole::Dim, source)).collect());
    }
    let has_room = parts.iter().map(Vec::len).sum::<usize>() + parts.len() <= rows + 1;
    parts.join(&[Line::default()][..usize::from(has_room)])
}
