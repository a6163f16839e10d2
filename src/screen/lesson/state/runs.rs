//! The run that each page of a lesson shows.
//!
//! A [beat](retryscope_core::lesson) names a run, and the simulated time at which its page ends. An answer page has its
//! own end time, and may show another run.
//!
//! Each run is stored twice. The beat has it as a `Scenario`. The beat's staging has the complete `RunSpec`. This
//! module prefers the spec. But a user of the library can open a lesson without any staging, through
//! `LessonState::new`, and then only the scenario exists.

use retryscope_core::internal::circumstance::Rewording;
use retryscope_core::internal::lesson::{self, fix_name};
use retryscope_core::internal::spec::{RunSpec, rewording_in};
use retryscope_core::lesson::Pane;
use retryscope_core::model::{Text, Time};
use retryscope_core::trace::Trace;

use super::{LessonState, Page, PageKind};

impl LessonState {
    /// A page's run, and the simulated time up to which the page plays it.
    pub(crate) fn run_and_end_time_of(&self, page: Page) -> (RunSpec, Time) {
        (self.run_of_page(page), self.end_time_of(page))
    }

    fn run_of_page(&self, page: Page) -> RunSpec {
        let (PageKind::Answer, Some(question)) = (page.kind, &self.lesson.beats[page.beat].question) else {
            return self.run_of_beat(page.beat);
        };

        let answer_spec = self.beat_stagings.get(page.beat).and_then(lesson::answer_run);
        match (answer_spec, &question.reveal_run) {
            (Some(spec), _) => spec.clone(),
            (None, Some(scenario)) => RunSpec::from_scenario(scenario.clone()),
            // The answer has no run of its own, so it continues the run of the question page.
            (None, None) => self.run_of_beat(page.beat),
        }
    }

    fn end_time_of(&self, page: Page) -> Time {
        let beat = &self.lesson.beats[page.beat];
        match (page.kind, &beat.question) {
            (PageKind::Answer, Some(question)) => question.reveal_at,
            _ => beat.at,
        }
    }

    /// The current page's end time, limited to the end of its run's `trace`.
    pub(crate) fn page_end_time(&self, trace: &Trace) -> Time {
        self.end_time_of(self.page()).min(trace.end())
    }

    /// The run of the current beat.
    pub(crate) fn current_beat_run(&self) -> RunSpec {
        self.run_of_beat(self.page().beat)
    }

    /// The spec in a beat's staging, or the beat's scenario if the lesson has no staging.
    pub(super) fn run_of_beat(&self, beat: usize) -> RunSpec {
        let spec = self.beat_stagings.get(beat).and_then(lesson::run);
        spec.cloned().unwrap_or_else(|| RunSpec::from_scenario(self.lesson.beats[beat].scenario.clone()))
    }

    /// The name, run and end time of each fix that an earlier page has tried. A header lists these fixes:
    /// `× naive retry  ✓ pinned key`.
    ///
    /// A page that hides its ledger is left out, because it has not shown whether its fix works.
    pub(crate) fn earlier_fixes(&self) -> impl Iterator<Item = (&Text, RunSpec, Time)> {
        self.pages[..self.page_index].iter().filter_map(|page| {
            let staging = self.staging_of(*page);
            let name = fix_name(staging)?;
            if staging.hide.contains(&Pane::Ledger) {
                return None;
            }
            let (run, end_time) = self.run_and_end_time_of(*page);
            Some((name, run, end_time))
        })
    }

    /// How the model rewords a retry in this lesson, such as "Invoice for March" for "March invoice". It comes from the
    /// first run that calls the current page's tool and has a rewording.
    pub(crate) fn rewording(&self) -> Option<Rewording> {
        let tool = &self.beat().scenario.task.tool;
        let mut runs_of_tool = (0..self.lesson.beats.len())
            .map(|beat| self.run_of_beat(beat))
            .filter(|run| run.base_scenario().task.tool == *tool);
        // A rewording is either a circumstance of the run or a setting of its strategy, which `rewording_in` reads.
        runs_of_tool.find_map(|run| run.rewording().cloned().or_else(|| rewording_in(run.base_scenario())))
    }
}
