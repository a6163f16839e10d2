//! The run that each page of a lesson shows.
//!
//! A *beat* is an entry of the lesson file. It names a run and a *moment*, the simulated time up to which its page
//! plays. A question's answer page has a moment of its own, and may show another run. The beat's *staging* holds the
//! full inputs of those runs, and says how the pages look.

use retryscope_core::internal::circumstance::Rewording;
use retryscope_core::internal::lesson::{self, tried_fix};
use retryscope_core::internal::spec::{RunSpec, rewording_in};
use retryscope_core::lesson::Pane;
use retryscope_core::model::{Text, Time};
use retryscope_core::trace::Trace;

use super::{LessonState, Page, PageKind};

impl LessonState {
    /// A page's run and its moment.
    pub(crate) fn run_and_moment_of(&self, page: Page) -> (RunSpec, Time) {
        let beat = &self.lesson.beats[page.beat];
        let (PageKind::Answer, Some(question)) = (page.kind, &beat.question) else {
            return (self.run_of_beat(page.beat), beat.at);
        };

        // The answer's own run is read from the staging, or without one, from the question's scenario.
        let staged_run = self.beat_stagings.get(page.beat).and_then(lesson::answer_run).cloned();
        let own_run = staged_run.or_else(|| question.reveal_run.clone().map(RunSpec::from_scenario));
        // An answer without its own run continues the question's.
        (own_run.unwrap_or_else(|| self.run_of_beat(page.beat)), question.reveal_at)
    }

    /// The current page's moment, limited to the end of its run's `trace`.
    pub(crate) fn page_end_time(&self, trace: &Trace) -> Time {
        let (_, time) = self.run_and_moment_of(self.page());
        time.min(trace.end())
    }

    /// The run of the current beat.
    pub(crate) fn current_beat_run(&self) -> RunSpec {
        self.run_of_beat(self.page().beat)
    }

    /// The inputs of a beat's run. A lesson that was opened from a bare `Lesson` has no staging, so its scenario is
    /// used.
    pub(super) fn run_of_beat(&self, beat: usize) -> RunSpec {
        let spec = self.beat_stagings.get(beat).and_then(lesson::run);
        spec.cloned().unwrap_or_else(|| RunSpec::from_scenario(self.lesson.beats[beat].scenario.clone()))
    }

    /// The name, run and moment of each remedy that an earlier page has tried, for a header such as `× naive retry  ✓
    /// pinned key`. A page that hides its ledger is left out, because it has not shown whether the remedy works.
    pub(crate) fn earlier_fixes(&self) -> impl Iterator<Item = (&Text, RunSpec, Time)> {
        self.pages[..self.page_index].iter().filter_map(|page| {
            let staging = self.staging_of(*page);
            let name = tried_fix(staging)?;
            if staging.hide.contains(&Pane::Ledger) {
                return None;
            }
            let (run, at) = self.run_and_moment_of(*page);
            Some((name, run, at))
        })
    }

    /// How the model rewords a retry in this lesson, such as "Invoice for March" for "March invoice". It comes from the
    /// first run that calls the current page's tool and has a rewording.
    pub(crate) fn rewording(&self) -> Option<Rewording> {
        let tool = &self.beat().scenario.task.tool;
        let mut runs_of_tool = (0..self.lesson.beats.len())
            .map(|beat| self.run_of_beat(beat))
            .filter(|run| run.base_scenario().task.tool == *tool);
        // A rewording is either a circumstance of the run or a setting of its strategy.
        runs_of_tool.find_map(|run| run.rewording().cloned().or_else(|| rewording_in(run.base_scenario())))
    }
}
