//! The summaries of a lesson, and the runs that their cells open.
//!
//! A *summary* is the table of every strategy under every fault. Each cell links to an HTML `<section>` that plays its
//! run. To *record* a run is to draw its animation into the [film](crate::export::film).

use retryscope_core::model::spec::RunSpec;
use retryscope_core::trace::names;
use retryscope_screen::app::App;
use retryscope_screen::runs::grid::{Cell, Grid};

use super::outcomes::{self, ShowReports};
use super::runs;
use crate::export::film::Film;
use crate::export::markup::{Element, element};

/// The runs of all summaries so far. Summaries that show the same run share its section.
pub(super) struct Summaries {
    ascii: bool,
    /// The inputs of each recorded run, by which a repeat is recognised.
    specs: Vec<RunSpec>,
    /// The section of each run.
    sections: Vec<Element>,
}

impl Summaries {
    pub(super) const fn new(ascii: bool) -> Self {
        Self { ascii, specs: Vec::new(), sections: Vec::new() }
    }

    /// Records the runs of a summary, and returns its table. The runs link back to the section `summary_id`.
    pub(super) fn record_table(&mut self, film: &mut Film, app: &App, summary_id: &str) -> Element {
        let grid = app.grid();
        for cell in grid.cells() {
            self.record_run(film, grid, cell, summary_id);
        }
        let link_of_cell = |cell| {
            let run = grid.run(cell)?;
            self.section_index(run.spec()).map(section_id)
        };
        table(app, link_of_cell)
    }

    pub(super) fn into_sections(self) -> Vec<Element> {
        self.sections
    }

    fn section_index(&self, spec: &RunSpec) -> Option<usize> {
        self.specs.iter().position(|known| known == spec)
    }

    /// Adds a section that plays the cell's run, unless the run already has one.
    fn record_run(&mut self, film: &mut Film, grid: &Grid, cell: Cell, summary_id: &str) {
        let Some(run) = grid.run(cell) else { return };
        let is_recorded = self.section_index(run.spec()).is_some();
        if is_recorded {
            return;
        }

        // A run with too many events gets no section, so its cell is not a link.
        let Ok(section) = runs::render_into_film(film, run, &names::run_title(run), self.ascii) else { return };
        let label = element("span").text("Back to the summary");
        let back = element("a").class("return").attribute("href", format!("#{summary_id}")).child(label);
        self.sections.push(section.attribute("id", section_id(self.sections.len())).class("cell-run").child(back));
        self.specs.push(run.spec().clone());
    }
}

/// The table of the open page. `link` gives the section that a cell leads to.
pub(super) fn table(app: &App, link: impl Fn(Cell) -> Option<String>) -> Element {
    // If the page already says `All 16 runs report "completed"`, a small window need not repeat that in each cell.
    let show_reports = if app.should_state_common_report() { ShowReports::InLargeWindows } else { ShowReports::Always };
    outcomes::table(app.grid(), show_reports, |cell| is_highlighted(app, cell), link)
}

/// Whether the lesson file lists this cell under `mark` for the open page, which highlights it.
fn is_highlighted(app: &App, cell: Cell) -> bool {
    let strategy = &app.grid().strategies[cell.strategy];
    let fault = &app.grid().faults[cell.fault];
    let marks = &app.lesson_state().beat().mark;
    // The names need not be equal: `pinned-key` also selects the column `pinned-intent-key`.
    marks.iter().any(|mark| strategy.is_column_named(&mark.strategy) && mark.fault == fault.name)
}

/// Runs are numbered, because a speaker's own strategies and faults may share a name or have none.
fn section_id(index: usize) -> String {
    format!("run-{}", index + 1)
}
