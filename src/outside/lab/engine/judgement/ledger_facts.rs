//! The first step in judging a run: asks the [`Ledger`], which groups the write requests (*calls*) into tasks and
//! counts each task's effects. `live` is the simulator that injects the faults and runs the mock service.

use std::collections::HashSet;

use retryscope_core::model::Text;
use retryscope_core::model::text::fit;
use retryscope_core::sim::live::Live;
use retryscope_core::trace::Report;

use super::is_mock;
use super::warnings::ledger_warnings;
use crate::evidence::{Assessment, Expectation, Ledger};
use crate::lab::config::options::Options;
use crate::lab::engine::attempts::{Attempts, RunEffects};
use crate::lab::engine::repeats::{RepeatedEffect, Repeats};
use crate::lab::engine::{Setup, ledger_index};

/// How much of a call's arguments a warning shows.
const ARGUMENTS_WIDTH_MAX: usize = 60;

/// The ledger of one run.
#[derive(Default)]
pub(in crate::lab::engine) struct Evidence {
    pub ledger: Ledger,
    /// How many of the mock's charges the ledger has been given.
    synced_charges: usize,
    /// Set when the run ends.
    pub(super) final_facts: Option<LedgerFacts>,
}

/// The ledger's part of a [`super::Judgement`], which documents these fields.
#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct LedgerFacts {
    pub assessment: Assessment,
    pub expectation: Option<Expectation>,
    pub warnings: Vec<String>,
    pub repeated_effect: Option<RepeatedEffect>,
    pub untested_tasks: Vec<String>,
    pub uncounted_tasks: Vec<String>,
    pub count_stuck_at_page_size: Option<u64>,
    pub has_resent_task: bool,
    pub may_have_retry: bool,
    pub has_stuck_key: bool,
    pub is_fully_acknowledged: bool,
    /// Whether a task neither succeeded for the client nor took effect.
    has_abandoned_task: bool,
}

impl LedgerFacts {
    pub(super) const fn effects<'a>(&self, live: &'a Live) -> RunEffects<'a> {
        RunEffects { verdict: self.assessment.verdict, has_abandoned_task: self.has_abandoned_task, live }
    }
}

impl Evidence {
    pub(in crate::lab::engine) fn new(ledger: Ledger) -> Self {
        Self { ledger, ..Self::default() }
    }

    /// Gives the ledger the charges that the mock has made since the last time.
    pub(in crate::lab::engine) fn sync_mock_effects(&mut self, live: &Live) {
        if is_mock(live) {
            for entry in &live.charges()[self.synced_charges..] {
                self.ledger.record_effect(ledger_index(entry.call));
            }
            self.synced_charges = live.charges().len();
        }
    }

    fn update_ledger(&mut self, live: &Live) {
        self.sync_mock_effects(live);
        for call in live.faulted_calls() {
            self.ledger.mark_tested(ledger_index(call));
        }
        if live.report_so_far().is_some_and(|(_, report)| report != Report::Completed) {
            self.ledger.mark_client_failed();
        }
    }

    pub(super) fn facts(&mut self, live: &Live, attempts: &Attempts, setup: &Setup, options: &Options) -> LedgerFacts {
        if let Some(facts) = &self.final_facts {
            return facts.clone();
        }
        self.update_ledger(live);
        let assessment = self.ledger.assess();
        let has_abandoned_task = self.ledger.has_abandoned_task();

        // The ledger may take a retry for a new task, if it was reworded or has lost a part of its request.
        let repeats = Repeats::find(&self.ledger, &assessment, live);
        let effects = RunEffects { verdict: assessment.verdict, has_abandoned_task, live };
        let defective_retries = attempts.suspicions.defective_calls(effects);

        // A task is *untested* if no fault touched it. The list has each task's first call, so remove those retries.
        let has_fault = !setup.scenario.fault.plan.is_empty() || live.faulted_calls().next().is_some();
        let mut untested = if has_fault { assessment.untested.clone() } else { Vec::new() };
        untested.retain(|call| !repeats.calls.contains(call) && !defective_retries.contains(call));
        let untested_tasks = describe_calls(live, &untested);

        // A task is *uncounted* if its route never changed the number that `--count` reads. Report no call twice.
        let already_reported: HashSet<&usize> = untested.iter().chain(&defective_retries).collect();
        let mut uncounted = assessment.uncounted.clone();
        uncounted.retain(|call| !already_reported.contains(call));
        let uncounted_tasks = describe_calls(live, &uncounted);

        LedgerFacts {
            warnings: ledger_warnings(&assessment, &untested_tasks, &uncounted_tasks, live, setup, options),
            assessment,
            expectation: self.ledger.expectation(),
            repeated_effect: repeats.example,
            untested_tasks,
            uncounted_tasks,
            count_stuck_at_page_size: self.ledger.count_stuck_at_page_size(),
            has_resent_task: self.ledger.has_resent_task(),
            may_have_retry: self.ledger.may_have_retry(),
            has_stuck_key: self.ledger.has_stuck_key(),
            is_fully_acknowledged: self.ledger.is_fully_acknowledged(),
            has_abandoned_task,
        }
    }
}

/// Describes calls by their number and arguments. `indices` count from 0.
fn describe_calls(live: &Live, indices: &[usize]) -> Vec<String> {
    let describe = |call: usize| {
        let arguments = live.trace().scenario().task.effect().argument_texts(live.call_args(call)).join(" ");
        format!("request {call} ({})", fit(&Text::new(&arguments), ARGUMENTS_WIDTH_MAX, "..."))
    };
    indices.iter().map(|index| describe(index + 1)).collect()
}
