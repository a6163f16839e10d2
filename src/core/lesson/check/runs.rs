//! Finds and simulates the run that each beat of a lesson shows.
//!
//! For example, the first beat states a naive retry under `lost-ack`. The next two beats state no run, so they inherit
//! that one, and it is simulated only once.
//!
//! The [`Resolver`] visits the beats in order. It keeps each distinct run, and collects errors instead of stopping at
//! the first.

use super::Resolver;
use crate::lesson::Versus;
use crate::lesson::form::Beat;
use crate::lesson::moment::Moment;
use crate::lesson::presentation::versus_run;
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

    pub(super) fn add_stated_run(&mut self, path: &str, file: &SpecFile) -> RunIndex {
        // `resolve` gives a spec even if the run has errors, so the rest of the beat can still be checked.
        let (spec, validation) = file.resolve(&self.task);
        self.add_run(path, spec, validation)
    }

    /// Checks a page's `versus` field, which compares the page's main run with the same run under another fault.
    pub(super) fn check_versus_run(&mut self, path: &str, versus: Option<&Versus>, main_run: RunIndex) {
        if let Some(versus) = versus {
            let spec = versus_run(versus, &self.runs[main_run].spec);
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
