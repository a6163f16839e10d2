//! A run of the lab has ended, and the user may save its trace. This file keeps that trace from contradicting the lab's
//! verdict.
//!
//! For example, a reworded retry makes a third order under `--expect 2`. The `Ledger`, which counts the effects, finds
//! a duplicate. But a saved trace is read without the ledger, and its events may show three separate tasks. So a
//! warning is added here, through `live`, the simulator that owns the trace.

use retryscope_core::model::Time;
use retryscope_core::sim::live::Live;
use retryscope_core::trace::Verdict;

use super::ledger_facts::LedgerFacts;
use super::warnings::{REPEAT_EXPECTED, hidden_duplicate_warning};
use crate::evidence::Assessment;
use crate::lab::config::options::Options;
use crate::lab::engine::RetryDifference;
use crate::lab::engine::attempts::Attempts;
use crate::lab::engine::state::State;

impl State {
    /// Processes the remaining events up to `end_time`, and ends the run.
    pub(in crate::lab::engine) fn conclude(&mut self, end_time: Time, options: &Options) {
        if self.live.trace().has_ended() {
            return;
        }
        // If `--match "POST /order"` fitted none of the requests, nothing was tested.
        if let Some(warning) = self.unmatched_warning() {
            self.live.warn(&warning);
            self.live.mark_unknown();
        }

        // `evidence` holds the ledger. Only the deprecated `Engine::work_elsewhere` runs without it.
        let Some(evidence) = &mut self.evidence else { return self.live.finish(end_time) };
        // The closure runs after the last delayed request has landed, and just before the trace ends.
        self.live.finish_with(end_time, |live| {
            let facts = evidence.facts(live, &self.current.attempts, &self.setup, options);
            facts.write_to_trace(&self.current.attempts, live);
            evidence.final_facts = Some(facts);
        });

        // The closure added only the ledger's warnings. Others, such as one about a misplaced key, need the whole
        // state, which the closure could not borrow. `warn` skips any warning that the trace already has.
        if let Some(facts) = evidence.final_facts.clone() {
            for warning in self.judge(facts, options).warnings {
                self.live.warn(&warning);
            }
        }
    }
}

impl LedgerFacts {
    fn write_to_trace(&self, attempts: &Attempts, live: &mut Live) {
        for warning in &self.warnings {
            live.warn(warning);
        }
        let Assessment { verdict, doubts, missing: missing_tasks, .. } = &self.assessment;
        live.mark_missing(*missing_tasks);

        // The events show a duplicate if one task has several charges. The verdict also considers how many effects the
        // client intended, so the two can disagree in either direction. A warning then explains why.
        let is_duplicate = *verdict == Some(Verdict::Duplicate);
        let events_show_duplicate = live.charged_each().iter().any(|charges| *charges > 1);
        if is_duplicate && !events_show_duplicate {
            live.warn(&hidden_duplicate_warning(self.repeated_effect.as_ref()));
        } else if events_show_duplicate && *verdict == Some(Verdict::ExactlyOnce) {
            live.warn(REPEAT_EXPECTED);
        }

        // A defective retry lacks something that its first attempt had, such as its body. It fails the run. The effects
        // help to tell such a retry from a correct request for another task.
        let has_defective_retry =
            matches!(attempts.retry_difference(self.effects(live)), Some(RetryDifference::Defective(_)));

        // If the events do not show why the run failed, the trace must not read as a pass. The same holds if there
        // is a doubt: a reason why the verdict is unknown, such as effects that were not counted.
        let hides_duplicate = is_duplicate && (!events_show_duplicate || live.dropped_events() > 0);
        let hides_defect = has_defective_retry && *verdict == Some(Verdict::ExactlyOnce);
        if !doubts.is_empty() || hides_duplicate || hides_defect {
            live.mark_unknown();
        }
    }
}
