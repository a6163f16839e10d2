//! Describes an imported run, and checks its inferred policy by simulating it.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::number::counted;
use retryscope_core::model::scenario::{Charges, Expect};
use retryscope_core::trace::{EventKind, OutcomeKind, Payload, Trace, Verdict};
use retryscope_outside::internal::numbered_story;

use crate::cli::input;
use crate::import::{FindingKind, ImportedRun};
use crate::report;

pub(super) struct Explanation {
    pub run: ImportedRun,
    logged: LoggedEffects,
    /// The run of the inferred scenario. `None` if it cannot be simulated.
    simulated: Option<Trace>,
}

/// What the log says about the number of effects.
#[derive(Clone, Copy)]
enum LoggedEffects {
    Counted(usize),
    /// The log allows more than one, but does not show how many.
    PossibleDuplicate,
    Unknown,
}

impl LoggedEffects {
    fn of(logged: &Trace, finding: Option<FindingKind>) -> Self {
        match finding {
            Some(FindingKind::PossibleDuplicate) => Self::PossibleDuplicate,
            Some(_) => Self::Counted(effect_count(logged)),
            None if logged.knows_ledger() => Self::Counted(effect_count(logged)),
            None => Self::Unknown,
        }
    }

    /// The number of effects that a simulation should have had, if it misses what the log says.
    fn missed_by(self, simulated: &Trace) -> Option<usize> {
        match self {
            Self::Counted(count) => (count != effect_count(simulated)).then_some(count),
            Self::PossibleDuplicate => (effect_count(simulated) < 2).then_some(2),
            Self::Unknown => None,
        }
    }
}

impl Explanation {
    /// `finding` is the kind of the run's finding, if it has one.
    pub(super) fn new(mut run: ImportedRun, finding: Option<FindingKind>) -> Self {
        let logged = LoggedEffects::of(&run.task_trace, finding);
        let simulated = RunSpec::of(run.proposal.scenario.clone()).simulate().ok();
        if let Some(simulated) = &simulated
            && let Some(effects) = logged.missed_by(simulated)
        {
            run.proposal.scenario.expect = Some(expectation(effects, &run.task_trace, simulated));
        }
        Self { run, logged, simulated }
    }

    /// The run as text. Without timestamps, its events are numbered instead.
    pub(super) fn story(&self) -> String {
        if self.run.is_timed { report::story::text(&self.run.trace) } else { numbered_story(&self.run.trace) }
    }

    /// The inferred policy, how well it reproduces the log, and what to do next.
    pub(super) fn policy(&self, saved_to: Option<&Path>) -> String {
        let mut text = String::from("Inferred policy:\n");
        for setting in &self.run.proposal.parts {
            _ = writeln!(text, "  {setting}");
        }
        if let Some(simulated) = &self.simulated {
            text += &self.comparison(simulated);
        }
        _ = match saved_to.map(input::shown) {
            Some(file) => writeln!(text, "Saved to {file}. Test it against every fault: retryscope explore {file}"),
            None => writeln!(text, "Save it with --scenario-out FILE, then test it with retryscope explore FILE."),
        };
        text
    }

    fn comparison(&self, simulated: &Trace) -> String {
        let logged = &self.run.task_trace;
        let has_report = logged.tally().reports.iter().any(Option::is_some);

        // To the simulator, a redelivered job is one attempt with the same number of requests.
        let has_same_calls =
            attempt_count(logged) == attempt_count(simulated) || request_count(logged) == request_count(simulated);
        let has_same_outcome = !has_report || logged.worst() == simulated.worst();
        let is_reproduced = effect_count(logged) == effect_count(simulated) && has_same_calls && has_same_outcome;

        let effects = simulated.scenario().task.effect().counted(effect_count(simulated));
        let counts = format!("{effects} in {}", counted(attempt_count(simulated), "attempt"));
        let result = if has_report { format!("{counts}, {}", simulated.worst()) } else { counts };

        let missed = self.logged.missed_by(simulated);
        let mut text = match self.logged {
            LoggedEffects::Counted(_) if is_reproduced => format!("A simulation reproduces the log: {result}.\n"),
            LoggedEffects::Counted(_) => {
                format!("A simulation differs from the log: {result}. The scenario lacks some cause.\n")
            }
            LoggedEffects::PossibleDuplicate if missed.is_none() => {
                format!("A simulation reproduces the possible duplicate: {result}.\n")
            }
            LoggedEffects::PossibleDuplicate => {
                format!("A simulation does not reproduce the possible duplicate: {result}.\n")
            }
            LoggedEffects::Unknown => {
                format!("A simulation gives {result}. The log does not show the effects, so it cannot confirm that.\n")
            }
        };
        if let Some(count) = missed {
            let expected = logged.scenario().task.effect().counted(count);
            _ = writeln!(text, "The scenario expects {expected}, so retryscope check fails until it gives that.");
        }
        text
    }
}

fn attempt_count(trace: &Trace) -> usize {
    trace.events().iter().filter(|event| matches!(event.what, EventKind::AttemptStarted { .. })).count()
}

fn request_count(trace: &Trace) -> usize {
    trace.messages().filter(|message| matches!(message.payload, Payload::Request { .. })).count()
}

/// The effects of the run itself, without any from before it.
fn effect_count(trace: &Trace) -> usize {
    trace.ledger().iter().filter(|charge| charge.request.is_some()).count()
}

/// The `expect` field for a scenario whose simulation differs from the log. If the log has two charges and the
/// simulation one, the scenario expects two. Otherwise `check` would pass a policy that caused a duplicate.
fn expectation(effects: usize, logged: &Trace, simulated: &Trace) -> Expect {
    let charges = Charges::nearest(effects);
    // There is one report per agent. Take the first agent's.
    let report = logged.tally().reports[0].or(simulated.tally().reports[0]);
    let outcome = OutcomeKind::of(Verdict::of(charges.get()), report);
    Expect { outcome, charges: Some(charges), agents: Vec::new(), tasks: BTreeMap::new() }
}
