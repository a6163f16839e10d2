//! Finds and simulates the run that each beat of a lesson shows.
//!
//! For example, the first beat states a naive retry under `lost-ack`. The next two beats state no run, so they inherit
//! that one, and it is simulated only once.
//!
//! The [`Resolver`] visits the beats in order. It keeps each distinct run, and collects errors instead of stopping at
//! the first.

use super::Resolver;
use crate::lesson::form::Beat;
use crate::lesson::moment::Moment;
use crate::lesson::run_task::RunTask;
use crate::lesson::{Finding, ResolvedBeat, Versus, View};
use crate::model::spec::RunSpec;
use crate::model::spec::file::SpecFile;
use crate::model::{Fault, Scenario, Strategy, Time, json};
use crate::trace::Trace;

/// An index into [`Resolver::runs`].
pub(super) type RunIndex = usize;

pub(super) struct SimulatedRun {
    pub(super) spec: RunSpec,
    /// `None` if the run has too many events. That error has been reported.
    pub(super) trace: Option<Trace>,
}

/// The run that a beat inherits if it states none.
#[derive(Clone, Copy, Default)]
pub(super) enum InheritedRun {
    #[default]
    NotYetStated,
    /// An earlier beat was unreadable or lacked a run. That error has been reported.
    Invalid,
    Run(RunIndex),
}

impl Resolver {
    /// The run of a beat. If the beat states one, it is simulated, and becomes the run that later beats inherit.
    /// `None` after an error, which has been reported.
    pub(super) fn stated_or_inherited_run(&mut self, path: &str, beat: &Beat) -> Option<RunIndex> {
        if let Some(file) = &beat.run {
            self.inherited_run = InheritedRun::Run(self.add_stated_run(path, file));
        }
        match self.inherited_run {
            InheritedRun::Run(run) => Some(run),
            InheritedRun::Invalid => None,
            // A lesson may open with slides of text, code or diagrams, before it states a run. Give those slides a
            // healthy run, which the user sees on leaving the lesson there.
            InheritedRun::NotYetStated if beat.screen.is_slide() => {
                let [naive_retry, ..] = Strategy::presets();
                let [no_fault, ..] = Fault::presets();
                let healthy = Scenario { task: self.task.clone(), ..Scenario::new(naive_retry, no_fault) };
                Some(self.find_or_simulate(path, RunSpec::from_scenario(healthy)))
            }
            // The first beat that is not a slide must state a run.
            InheritedRun::NotYetStated => {
                self.error(path, "found no run, allowed: a run in the first beat; later beats inherit it");
                // Report this once, not for every later beat.
                self.inherited_run = InheritedRun::Invalid;
                None
            }
        }
    }

    pub(super) fn add_stated_run(&mut self, path: &str, file: &SpecFile<RunTask>) -> RunIndex {
        let file = file.clone().with_complete_tasks(|task_path, task| match task.complete(&self.task) {
            Ok(task) => Some(task),
            Err(error) => {
                self.error(format!("{path}.run.{task_path}.{}", error.path), error.message);
                None
            }
        });
        // `resolve` gives a spec even if the run has errors, so the rest of the beat can still be checked.
        let (spec, validation) = file.resolve(&self.task);
        self.add_run(path, spec, validation)
    }

    /// Checks a page's `versus` field, which compares the page's main run with the same run under another fault.
    pub(super) fn check_versus_run(&mut self, path: &str, versus: Option<&Versus>, main_run: RunIndex) {
        if let Some(versus) = versus {
            let spec = self.runs[main_run].spec.with_fault(versus.fault.clone());
            let validation = spec.check();
            // The run is added only to report its errors.
            self.add_run(&format!("{path}.versus"), spec, validation);
        }
    }

    /// Reports the errors in `validation`, and returns the run's index. If several beats state the same invalid spec,
    /// only the first of them gets the errors.
    fn add_run(&mut self, path: &str, spec: RunSpec, validation: Result<(), json::Errors>) -> RunIndex {
        if let Err(errors) = validation
            && !self.has_reported_as_invalid(&spec)
        {
            self.errors.extend(errors.under(&format!("{path}.run")));
        }
        self.find_or_simulate(path, spec)
    }

    /// Whether an earlier beat had this spec, and the spec is invalid.
    ///
    /// A beat can have an error although its spec is valid. For example, `keyLifetime` without a pinned key is an
    /// error, and is left out of the spec. Such an error must be reported even if an earlier beat had the same spec.
    fn has_reported_as_invalid(&self, spec: &RunSpec) -> bool {
        let is_known = self.runs.iter().any(|run| run.spec == *spec);
        is_known && spec.check().is_err()
    }

    fn find_or_simulate(&mut self, path: &str, spec: RunSpec) -> RunIndex {
        if let Some(index) = self.runs.iter().position(|run| run.spec == spec) {
            return index;
        }

        let trace = spec.simulate();
        if let Err(error) = &trace {
            self.error(format!("{path}.run"), error.to_string());
        }
        self.runs.push(SimulatedRun { spec, trace: trace.ok() });
        self.runs.len() - 1
    }

    /// The time of a moment, such as the end of the run. `None` after an error, which has been reported.
    pub(super) fn resolve_time(&mut self, path: String, moment: Moment, run: RunIndex) -> Option<Time> {
        let trace = self.runs[run].trace.as_ref()?;
        moment.time_in(trace).map_err(|message| self.error(path, message)).ok()
    }
}

// Warnings about runs that the author probably did not mean.
impl Resolver {
    /// A page that is inserted into the earlier chapter would silently change this page's picture. Stating the run
    /// here also settles the chapter's later pages, so they get no warning.
    pub(super) fn warn_if_run_is_borrowed(&mut self, path: &str, beat: &Beat) {
        self.has_chapter_settled_run |= beat.run.is_some();
        if self.has_chapter_settled_run || beat.screen.is_slide() {
            return;
        }
        self.has_chapter_settled_run = true;
        let message = "this page draws the run of an earlier chapter, so an edit there changes it; give it its own run";
        self.warnings.push(Finding::at_path(path, message));
    }

    /// A page without `at` stays at 00:00. That is fine if its answer or a later page plays the same run.
    pub(super) fn warn_of_runs_that_never_play(&mut self) {
        for (path, index) in &self.beats_without_at {
            let beat = &self.beats[*index];
            if !draws_run_up_to_at(beat) {
                continue;
            }

            let mut beats_of_run = self.beats[*index..].iter().take_while(|later| later.run == beat.run);
            if !beats_of_run.any(plays_run) {
                let message = "this page has no at, so its run never plays; add \"at\": \"end\", \
                               or \"at\": \"start\" to stay at 00:00";
                self.warnings.push(Finding::at_path(path, message));
            }
        }
    }
}

/// A summary always plays to its end.
fn draws_run_up_to_at(beat: &ResolvedBeat) -> bool {
    let page = &beat.staging.page;
    beat.screen != View::Summary && page.slide.is_none() && !page.hides_picture()
}

fn plays_run(beat: &ResolvedBeat) -> bool {
    let answer_continues =
        beat.question.as_ref().is_some_and(|question| question.reveal_run.as_ref().is_none_or(|run| *run == beat.run));
    answer_continues || (draws_run_up_to_at(beat) && beat.at > Time::ZERO)
}
