//! Describes an imported run, and checks its inferred policy by simulating it.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use retryscope_core::internal::spec::RunSpec;
use retryscope_outside::internal::numbered_story;

use crate::cli::input;
use crate::import::ImportedRun;
use crate::model::number::counted;
use crate::model::scenario::{Charges, Expect};
use crate::report;
use crate::trace::{EventKind, OutcomeKind, Payload, Trace, Verdict};

pub(super) struct Explanation {
    pub run: ImportedRun,
    /// The run of the inferred scenario. `None` if the log shows no effects to compare it with.
    simulated: Option<Trace>,
}

impl Explanation {
    pub(super) fn new(mut run: ImportedRun) -> Self {
        let simulated = if run.task_trace.knows_ledger() {
            RunSpec::of(run.proposal.scenario.clone()).simulate().ok()
        } else {
            None
        };
        run.proposal.scenario.expect = simulated.as_ref().and_then(|simulated| expectation(&run.task_trace, simulated));
        Self { run, simulated }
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
        let effects = |trace: &Trace| trace.scenario().task.effect().counted(effect_count(trace));
        let attempts = |trace: &Trace| {
            trace.events().iter().filter(|event| matches!(event.what, EventKind::AttemptStarted { .. })).count()
        };
        let requests = |trace: &Trace| {
            trace.messages().filter(|message| matches!(message.payload, Payload::Request { .. })).count()
        };

        // To the simulator, a redelivered job is one attempt with the same number of requests.
        let is_reproduced = effect_count(logged) == effect_count(simulated)
            && (attempts(logged) == attempts(simulated) || requests(logged) == requests(simulated))
            && (!has_report || logged.worst() == simulated.worst());

        let counts = format!("{} in {}", effects(simulated), counted(attempts(simulated), "attempt"));
        let result = if has_report { format!("{counts}, {}", simulated.worst()) } else { counts };
        let mut text = if is_reproduced {
            format!("A simulation reproduces the log: {result}.\n")
        } else {
            format!("A simulation differs from the log: {result}. The scenario lacks some cause.\n")
        };
        if self.run.proposal.scenario.expect.is_some() {
            _ = writeln!(
                text,
                "The scenario expects {}, so retryscope check fails until it gives that.",
                effects(logged)
            );
        }
        text
    }
}

/// The effects of the run itself, without any from before it.
fn effect_count(trace: &Trace) -> usize {
    trace.ledger().iter().filter(|charge| charge.request.is_some()).count()
}

/// The logged result, if the simulation misses it. Otherwise `check` would pass a policy that caused a duplicate.
fn expectation(logged: &Trace, simulated: &Trace) -> Option<Expect> {
    if effect_count(logged) == effect_count(simulated) {
        return None;
    }
    let charges = Charges::nearest(effect_count(logged));
    let report = logged.tally().reports[0].or(simulated.tally().reports[0]);
    let outcome = OutcomeKind::of(Verdict::of(charges.get()), report);
    Some(Expect { outcome, charges: Some(charges), agents: Vec::new(), tasks: BTreeMap::new() })
}
