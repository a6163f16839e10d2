//! A run of the lab has ended, and the user may save its trace. This file makes sure that the trace of a failed run
//! does not read as a pass.
//!
//! For example, a client intends two orders (`--expect 2`), and a reworded retry makes a third. The `Ledger`, which
//! counts the effects, finds a duplicate. But a saved trace is read without the ledger, and its events may show three
//! separate tasks with one effect each. So the trace gets a warning, and its own verdict is marked as unknown.

use retryscope_core::model::Time;
use retryscope_core::sim::live::LiveSimulator;
use retryscope_core::trace::Verdict;

use super::ledger_facts::LedgerFacts;
use crate::evidence::Assessment;
use crate::lab::config::options::Options;
use crate::lab::engine::RetryDifference;
use crate::lab::engine::attempts::RecentAttempts;
use crate::lab::engine::repeats::RepeatedEffect;
use crate::lab::engine::state::EngineState;

const DUPLICATE_NOT_SHOWN: &str = "The events do not show which task took effect twice.";
const REPEAT_EXPECTED: &str = "The events mark an identical request as a duplicate, but --expect allows for it.";

impl EngineState {
    /// Processes the remaining events up to `simulate_until`, and ends the run.
    pub(in crate::lab::engine) fn conclude(&mut self, simulate_until: Time, options: &Options) {
        if self.simulator.trace().has_ended() {
            return;
        }
        // The user selects the requests to test with `--match`. If no request matched, nothing was tested.
        if let Some(warning) = self.nothing_matched_warning() {
            self.simulator.warn(&warning);
            self.simulator.mark_unknown();
        }

        let ledger_state = &mut self.ledger_state;
        // The closure runs after the last delayed request has landed, and just before the trace ends. It stores the
        // facts, so that every later judgement of this run uses the same ones.
        self.simulator.finish_with(simulate_until, |simulator| {
            let facts = ledger_state.facts(simulator, &self.current_run, &self.setup, options);
            facts.write_to_trace(&self.current_run.http_requests, simulator);
            ledger_state.final_facts = Some(facts);
        });

        // The closure added only the ledger's warnings. Others, such as one about a misplaced key, need the whole
        // state, which the closure could not borrow. `warn` skips any warning that the trace already has.
        if let Some(facts) = ledger_state.final_facts.clone() {
            for warning in self.judge(facts, options).warnings {
                self.simulator.warn(&warning);
            }
        }
    }
}

impl LedgerFacts {
    fn write_to_trace(&self, attempts: &RecentAttempts, simulator: &mut LiveSimulator) {
        for warning in &self.warnings {
            simulator.warn(warning);
        }
        let Assessment { verdict, doubts, missing: missing_tasks, .. } = &self.assessment;
        simulator.mark_missing(*missing_tasks);

        // The events show a duplicate if one task has several charges. The verdict also considers how many effects the
        // client intended, so the two can disagree in either direction. A warning then explains why.
        let is_duplicate = *verdict == Some(Verdict::Duplicate);
        let events_show_duplicate = simulator.charged_each().iter().any(|charges| *charges > 1);
        if is_duplicate && !events_show_duplicate {
            simulator.warn(&hidden_duplicate_warning(self.repeated_effect.as_ref()));
        } else if events_show_duplicate && *verdict == Some(Verdict::ExactlyOnce) {
            simulator.warn(REPEAT_EXPECTED);
        }

        // A defective retry lacks something that its first attempt had, such as its body. It fails the run even if the
        // number of effects is right, and no event shows the defect.
        let has_defective_retry =
            matches!(attempts.retry_difference(self.run_effects(simulator)), Some(RetryDifference::Defective(_)));

        // Mark the trace as unknown if its events hide why the run did not pass. A very long run drops events, which
        // may include the duplicate. The ledger's doubts are not events either.
        let hides_duplicate = is_duplicate && (!events_show_duplicate || simulator.dropped_events() > 0);
        let hides_defect = has_defective_retry && *verdict == Some(Verdict::ExactlyOnce);
        if !doubts.is_empty() || hides_duplicate || hides_defect {
            simulator.mark_unknown();
        }
    }
}

/// For a run whose verdict is a duplicate, although its events show no task with two effects.
fn hidden_duplicate_warning(repeat: Option<&RepeatedEffect>) -> String {
    let Some(RepeatedEffect { first, second, .. }) = repeat else { return DUPLICATE_NOT_SHOWN.to_owned() };
    format!("Request {} is probably a retry of request {}, and both took effect.", second.call, first.call)
}
