//! Describes an imported run, and checks its inferred policy by simulating it.
//!
//! The importer infers a scenario, the *proposal*, that could have produced the log. If the log shows two charges in
//! two attempts, and a simulation of the proposal does too, the proposal *reproduces* the log. A log may hold several
//! tasks, so the comparison uses `task_trace`, which has only the events of the task in question.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use retryscope_core::model::number::counted;
use retryscope_core::model::scenario::{Charges, Expect};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::report;
use retryscope_core::trace::{EventKind, OutcomeKind, Payload, Trace, Verdict};
use retryscope_tools::import::{FindingKind, ImportedRun};

use crate::cli::input;

pub(super) struct Explanation {
    pub run: ImportedRun,
    logged_effects: LoggedEffects,
    /// The run of the inferred scenario. `None` if it cannot be simulated.
    simulated: Option<Trace>,
}

/// What the log says about the number of effects.
#[derive(Clone, Copy)]
enum LoggedEffects {
    Counted(usize),
    /// There may be more than one effect, but the log does not show how many.
    PossibleDuplicate,
    Unknown,
}

impl LoggedEffects {
    fn of(logged: &Trace, finding: Option<FindingKind>) -> Self {
        match finding {
            Some(FindingKind::PossibleDuplicate) => Self::PossibleDuplicate,
            // The other findings, a duplicate and a missing effect, say how many effects there were.
            Some(_) => Self::Counted(effect_count(logged)),
            None if logged.knows_ledger() => Self::Counted(effect_count(logged)),
            None => Self::Unknown,
        }
    }

    /// The number of effects that the simulation should have had. `None` if the simulation agrees with the log.
    fn unmet_count(self, simulated: &Trace) -> Option<usize> {
        match self {
            Self::Counted(count) if effect_count(simulated) != count => Some(count),
            Self::PossibleDuplicate if effect_count(simulated) < 2 => Some(2),
            Self::Counted(_) | Self::PossibleDuplicate | Self::Unknown => None,
        }
    }
}

impl Explanation {
    /// Simulates the run's inferred scenario. If the simulation and the log have different numbers of effects, the
    /// scenario's `expect` field gets the logged number. Otherwise, if the log has two charges and the simulation one,
    /// `retryscope check` would pass a policy that caused a duplicate.
    pub(super) fn new(mut run: ImportedRun, finding: Option<FindingKind>) -> Self {
        let logged_effects = LoggedEffects::of(&run.task_trace, finding);
        let simulated = RunSpec::from_scenario(run.proposal.scenario.clone()).simulate().ok();
        if let Some(simulated) = &simulated
            && let Some(effects) = logged_effects.unmet_count(simulated)
        {
            run.proposal.scenario.expect = Some(expectation(effects, &run.task_trace, simulated));
        }
        Self { run, logged_effects, simulated }
    }

    /// The run as text. Without timestamps, its events are numbered instead.
    pub(super) fn describe_events(&self) -> String {
        if self.run.is_timed { report::story::text(&self.run.trace) } else { report::story::numbered(&self.run.trace) }
    }

    /// The inferred policy, how well it reproduces the log, and what to do next.
    pub(super) fn describe_policy(&self, saved_to: Option<&Path>) -> String {
        let mut text = String::from("Inferred policy:\n");
        for setting in &self.run.proposal.parts {
            _ = writeln!(text, "  {setting}");
        }
        if let Some(simulated) = &self.simulated {
            text += &self.describe_comparison(simulated);
        }
        _ = match saved_to.map(input::shown) {
            Some(file) => writeln!(text, "Saved to {file}. Test it against every fault: retryscope explore {file}"),
            None => writeln!(text, "Save it with --scenario-out FILE, then test it with retryscope explore FILE."),
        };
        text
    }

    fn describe_comparison(&self, simulated: &Trace) -> String {
        let logged = &self.run.task_trace;
        let has_report = logged.tally().reports.iter().any(Option::is_some);

        // A request that a queue delivered twice is two attempts in the log, but one attempt with two requests in
        // the simulation. So it is enough if either count agrees.
        let has_same_calls =
            attempt_count(logged) == attempt_count(simulated) || request_count(logged) == request_count(simulated);
        // An outcome depends on the agent's report, so a log without reports has none to compare. Each agent has an
        // outcome, and the worst one stands for the run.
        let has_same_outcome = !has_report || logged.worst() == simulated.worst();
        let is_reproduced = effect_count(logged) == effect_count(simulated) && has_same_calls && has_same_outcome;

        let effects = simulated.scenario().task.effect().counted(effect_count(simulated));
        let counts = format!("{effects} in {}", counted(attempt_count(simulated), "attempt"));
        let result = if has_report { format!("{counts}, {}", simulated.worst()) } else { counts };

        let unmet_count = self.logged_effects.unmet_count(simulated);
        let mut text = match self.logged_effects {
            LoggedEffects::Counted(_) if is_reproduced => format!("A simulation reproduces the log: {result}.\n"),
            LoggedEffects::Counted(_) => {
                format!("A simulation differs from the log: {result}. The scenario lacks some cause.\n")
            }
            LoggedEffects::PossibleDuplicate if unmet_count.is_none() => {
                format!("A simulation reproduces the possible duplicate: {result}.\n")
            }
            LoggedEffects::PossibleDuplicate => {
                format!("A simulation does not reproduce the possible duplicate: {result}.\n")
            }
            LoggedEffects::Unknown => {
                format!("A simulation gives {result}. The log does not show the effects, so it cannot confirm that.\n")
            }
        };
        if let Some(count) = unmet_count {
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

/// Counts the effects of the run's own requests. A ledger entry without a request existed before the run.
fn effect_count(trace: &Trace) -> usize {
    trace.ledger().iter().filter(|charge| charge.request.is_some()).count()
}

/// The `expect` field for a scenario whose simulation differs from the log.
fn expectation(effects: usize, logged: &Trace, simulated: &Trace) -> Expect {
    // This clamps the count to the range that a scenario allows.
    let charges = Charges::nearest(effects);
    // There is one report per agent. Take the first agent's, from the simulation if the log does not show it.
    let report = logged.tally().reports[0].or(simulated.tally().reports[0]);
    let outcome = OutcomeKind::of(Verdict::of(charges.get()), report);
    Expect { outcome, charges: Some(charges), agents: Vec::new(), tasks: BTreeMap::new() }
}
