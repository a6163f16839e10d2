//! The summaries of a lesson, and the runs that their cells open.
//!
//! A *summary* is the table of every strategy under every fault. Each cell links to an HTML `<section>` that plays its
//! run. The frames of those runs are recorded in the `Film`.

use retryscope_core::internal::names;
use retryscope_core::internal::spec::Policy;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use retryscope_screen::internal::states_common_report;

use super::{outcomes, runs};
use crate::export::film::Film;
use crate::export::markup::{Element, element};
use crate::tui::app::App;
use crate::tui::grid::{Cell, Grid};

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

    /// Records the runs of a summary, and returns its table. `page` is the ID of the summary's section.
    pub(super) fn table(&mut self, film: &mut Film, app: &App, page: &str) -> Element {
        let grid = app.grid();
        for cell in grid.cells() {
            self.record(film, grid, cell, page);
        }
        table(app, |cell| self.index(grid.run(cell)?.spec()).map(section_id))
    }

    pub(super) fn into_sections(self) -> Vec<Element> {
        self.sections
    }

    fn index(&self, spec: &RunSpec) -> Option<usize> {
        self.specs.iter().position(|known| known == spec)
    }

    /// A run with too many events gets no section, so its cell is not a link.
    fn record(&mut self, film: &mut Film, grid: &Grid, cell: Cell, page: &str) {
        let Some(run) = grid.run(cell).filter(|run| self.index(run.spec()).is_none()) else { return };
        let Ok(section) = runs::section(film, run, &names::of_run(run), self.ascii) else { return };
        let label = element("span").text("Back to the summary");
        let back = element("a").class("return").attribute("href", format!("#{page}")).child(label);
        self.sections.push(section.attribute("id", section_id(self.sections.len())).class("cell-run").child(back));
        self.specs.push(run.spec().clone());
    }
}

/// The table of the open page. `link` gives the section that a cell leads to.
pub(super) fn table(app: &App, link: impl Fn(Cell) -> Option<String>) -> Element {
    let grid = app.grid();
    let is_marked = |Cell { strategy, fault }| {
        let mut marks = app.lesson_state().beat().mark.iter();
        marks.any(|run| {
            Policy::names_column(&run.strategy, &grid.strategies[strategy]) && run.fault == grid.faults[fault].name
        })
    };
    outcomes::table(grid, !states_common_report(app), is_marked, link)
}

/// Runs are numbered, because a speaker's own strategies and faults may share a name or have none.
fn section_id(index: usize) -> String {
    format!("run-{}", index + 1)
}
