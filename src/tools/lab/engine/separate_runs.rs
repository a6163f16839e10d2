//! Works out how the user can test each write with a command of its own, which `--match` limits to that write.
//!
//! That is the way to test a client that the lab cannot start twice, or whose writes need different options. A count
//! starts at the selected write, and covers all later ones. So an order and a payment need these options:
//!
//! | Service | The order's run | The payment's run |
//! |---|---|---|
//! | With a count | `--match "POST /orders" --expect 2` | `--match "POST /payments" --expect 1` |
//! | Any other | `--match "POST /orders" --expect 1` | `--match "POST /payments" --expect 1` |

use std::collections::HashSet;

use super::aim::WriteDetection;
use super::route::{Route, Routes};
use super::state::EngineState;
use crate::evidence::TestGroup;

/// Advice with more commands than this is of no use.
const RUNS_MAX: usize = 20;

/// The run that tests one kind of write.
#[derive(Clone, Debug)]
pub(crate) struct SeparateRun {
    pub(super) kind: TestGroup,
    pub route: Route,
    /// Whether the route also selects another kind of write, so that the pattern needs text from the body.
    pub needs_text: bool,
    /// The value for `--expect`.
    pub effects: usize,
    pub has_key: bool,
}

impl EngineState {
    /// The runs to advise, by what the client did without a fault if that is known.
    pub(super) fn advised_separate_runs(&self, routes: &Routes<'_>, has_missed_write: bool) -> Vec<SeparateRun> {
        let Some(baseline) = &self.current_run.earlier_baseline else { return self.separate_runs(routes) };
        let mut runs = baseline.separate_runs.clone();
        if !has_missed_write {
            return runs;
        }

        // If the client has replaced a write with one of a new kind, no pattern is sure to select that write.
        let ledger = self.ledger();
        let writes = ledger.task_indices().filter(|task| ledger.has_effect(*task));
        let kinds: HashSet<TestGroup> = writes.map(|task| ledger.task_identity(task).test_group()).collect();
        let has_new_kind = kinds.iter().any(|kind| runs.iter().all(|run| run.kind != *kind));
        if has_new_kind {
            runs.retain(|run| kinds.contains(&run.kind));
        }
        runs
    }

    /// One run for each kind of write that took effect, in order. It is empty if there is only one kind, if the lab had
    /// to guess which routes write, and for the mock payment API, which has no `--match`.
    pub(super) fn separate_runs(&self, routes: &Routes<'_>) -> Vec<SeparateRun> {
        let ledger = self.ledger();
        if self.is_payment_mock() || ledger.has_guessed_route() {
            return Vec::new();
        }

        let has_count = self.write_detection() == WriteDetection::Count;
        let mut runs: Vec<SeparateRun> = Vec::new();
        for task in ledger.task_indices().filter(|task| ledger.has_effect(*task)) {
            let kind = ledger.task_identity(task).test_group();
            if runs.iter().all(|run| run.kind != kind) {
                let route = routes.of_task(task);
                runs.push(SeparateRun { kind, route, needs_text: false, effects: 0, has_key: ledger.has_key(task) });
            }
            if runs.len() > RUNS_MAX {
                return Vec::new();
            }
            for run in runs.iter_mut().filter(|run| has_count || run.kind == kind) {
                run.effects += ledger.effects_of(task);
            }
        }
        if runs.len() < 2 {
            return Vec::new();
        }

        let all_routes: Vec<Route> = runs.iter().map(|run| run.route.clone()).collect();
        for run in &mut runs {
            run.needs_text = all_routes.iter().filter(|other| run.route.selects(other)).count() > 1;
        }
        runs
    }
}
