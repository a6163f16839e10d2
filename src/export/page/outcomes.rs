//! The summary as a table: the ledger and the reported status for every strategy under every fault.
//!
//! ```text
//!            naive retry            pinned key
//! lost-ack   2 charges              ✓ 1 charge
//!            reported: completed    reported: completed
//! ```

use retryscope_core::judgement::caveat;
use retryscope_core::model::fault::presets::summary_descriptions;
use retryscope_core::trace::{OutcomeKind, Report, names};
use retryscope_screen::runs::grid::{Cell, Grid};

use crate::export::film::CellProgress;
use crate::export::markup::{Element, element};

/// When the cells show their line `reported: completed`.
#[derive(Clone, Copy)]
pub(super) enum ShowReports {
    Always,
    /// The line is hidden in a small window. Use this if the line adds little, as when all cells report the same.
    InLargeWindows,
}

/// The table of finished runs. `link` gives the ID of the section that a cell leads to.
pub(super) fn table(
    grid: &Grid,
    show_reports: ShowReports,
    is_highlighted: impl Fn(Cell) -> bool,
    link: impl Fn(Cell) -> Option<String>,
) -> Element {
    layout(grid, show_reports, |cell| {
        let content = match link(cell) {
            Some(section) => element("a").attribute("href", format!("#{section}")),
            None => element("div"),
        };
        element("td")
            .optional_attribute("class", is_highlighted(cell).then_some("marked"))
            .child(with_outcome(content, grid, cell))
    })
}

/// The table while its runs play. `cells` has the progress of each run, row by row. A run that has ended has `None`,
/// and shows its outcome instead.
pub(super) fn table_so_far(grid: &Grid, cells: &[Option<CellProgress>]) -> Element {
    layout(grid, ShowReports::InLargeWindows, |cell| {
        element("td").child(match &cells[cell.fault * grid.strategies.len() + cell.strategy] {
            Some(progress) => element("div")
                .class(progress.tone)
                .child(element("b").text(format!("{} ", progress.count)))
                .child(element("span").text(&progress.noun)),
            None => with_outcome(element("div"), grid, cell),
        })
    })
}

fn layout(grid: &Grid, show_reports: ShowReports, render_cell: impl Fn(Cell) -> Element) -> Element {
    let heading = |scope, name: &str| element("th").attribute("scope", scope).text(name);
    let strategies = grid.strategies.iter().map(|strategy| heading("col", &names::strategy_title(strategy)));
    let rows = grid.faults.iter().enumerate().map(|(row, fault)| {
        let cells = (0..grid.strategies.len()).map(|column| render_cell(Cell { strategy: column, fault: row }));
        let description = summary_descriptions(&fault.plan).map(|[long, _short]| element("small").text(long));
        element("tr").child(heading("row", &fault.name).children(description)).children(cells)
    });
    let classes = match show_reports {
        ShowReports::Always => "outcomes",
        ShowReports::InLargeWindows => "outcomes same-report",
    };
    element("table")
        .class(classes)
        .child(element("thead").child(element("tr").child(element("td")).children(strategies)))
        .child(element("tbody").children(rows))
}

/// A duplicate has no mark, because a cross before its count would read as "times".
const fn class_and_mark(kind: OutcomeKind) -> (&'static str, &'static str) {
    match kind {
        OutcomeKind::Right => ("good", "✓"),
        OutcomeKind::HonestUnknown => ("other", "?"),
        OutcomeKind::HonestFailure | OutcomeKind::FalseFailure => ("other", "!"),
        OutcomeKind::FalseSuccess => ("bad", "○"),
        OutcomeKind::LoudDuplicate | OutcomeKind::QuietDuplicate => ("bad", ""),
    }
}

/// Fills `content` with the result of a cell: `✓ 1 charge, reported: completed`. A run that exceeds the simulator's
/// event limit has no result.
fn with_outcome(content: Element, grid: &Grid, cell: Cell) -> Element {
    let Some((tally, kind)) = grid.outcome(cell) else { return content.class("other").text("too long") };
    // A caveat, such as a request that is still in flight, casts doubt on the outcome.
    let has_caveat = grid.run(cell).is_some_and(|run| caveat::of_run(run).is_some());
    let (class, mark) = if has_caveat { ("other", "?") } else { class_and_mark(kind) };

    // A run with several operations has a count for each. `1/2 charges` means 1 for the first operation, and 2 for the
    // second.
    let counts = tally.charged_each(&grid.base);
    let number = counts.iter().map(u32::to_string).collect::<Vec<_>>().join("/");
    let effect = grid.base.task.effect();
    let noun = if counts == [1] { &effect.noun } else { &effect.plural };

    let describe = |report: Option<Report>| report.map_or_else(|| "nothing".to_owned(), |report| report.to_string());
    let reports: Vec<String> = tally.reports_per_agent(&grid.base).into_iter().map(describe).collect();
    content
        .class(class)
        .child(element("b").text(format!("{mark} {number} ").trim_start()))
        .child(element("span").text(format!("{noun} ")))
        .child(element("small").child(element("i").text("reported: ")).text(reports.join(" / ")))
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::Scenario;

    use retryscope_core::model::spec::RunSpec;

    use super::*;

    #[test]
    fn a_cell_without_a_charge_has_the_plural_noun() {
        let scenario = Scenario::from_json(r#"{ "strategy": "escalate-at-once", "fault": "lost-request" }"#).unwrap();

        let html = table(
            &Grid::with_unchanged_presets(&RunSpec::from_scenario(scenario)),
            ShowReports::Always,
            |_| false,
            |_| None,
        )
        .to_string();

        assert!(html.contains("0 </b><span>charges </span>"), "{html}");
    }
}
