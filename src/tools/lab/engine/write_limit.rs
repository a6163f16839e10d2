//! How many of a client's writes the lab tests, and what it advises if there are too many.

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use retryscope_core::model::number::counted;

use super::aim::WriteDetection;
use super::route::{Route, Routes};
use super::state::EngineState;
use crate::evidence::{Ledger, TestGroup};
use crate::lab::config::options::Options;
use crate::lab::config::upstream::Pattern;

/// Each write of a client with at most this many is tested.
const ALL_TESTED_MAX: usize = 10;
/// The most writes that one command tests. Each takes a run under each fault.
const WRITES_MAX: usize = 100;

/// The client has more writes to test than one command takes.
#[derive(Clone, Debug)]
pub struct TooManyWrites {
    count: usize,
    /// The advice on options that select few enough, if there are any.
    selection: Option<String>,
}

impl fmt::Display for TooManyWrites {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { count, selection } = self;
        let selection = selection.as_ref().map_or_default(|selection| format!(", or {selection}"));
        write!(
            f,
            "the client has {count} writes to test, and the limit is {WRITES_MAX}; let the client carry out fewer \
             tasks{selection}"
        )
    }
}

/// All of a few `writes`, and otherwise the first and the last of each kind.
fn select(writes: &[usize], ledger: &Ledger) -> BTreeSet<usize> {
    if writes.len() <= ALL_TESTED_MAX {
        return writes.iter().copied().collect();
    }
    let mut ends_by_kind: HashMap<TestGroup, [usize; 2]> = HashMap::new();
    for &task in writes {
        ends_by_kind.entry(ledger.task_identity(task).test_group()).or_insert([task, task])[1] = task;
    }
    ends_by_kind.into_values().flatten().collect()
}

impl EngineState {
    /// Those of the fault-free run's `writes` that get a run of their own. All are tasks, in order.
    pub(super) fn limit_writes(
        &self,
        writes: &[usize],
        routes: &Routes<'_>,
        options: &Options,
    ) -> Result<BTreeSet<usize>, TooManyWrites> {
        let tested = select(writes, self.ledger());
        if tested.len() <= WRITES_MAX {
            return Ok(tested);
        }
        Err(TooManyWrites { count: tested.len(), selection: self.narrower_selection(writes, routes, options) })
    }

    /// The advice to test only the first route that has few enough writes.
    fn narrower_selection(&self, writes: &[usize], routes: &Routes<'_>, options: &Options) -> Option<String> {
        // The mock payment API has no `--match`.
        if self.is_payment_mock() {
            return None;
        }
        let ledger = self.ledger();
        let writes: Vec<(usize, Route)> = writes.iter().map(|task| (*task, routes.of_task(*task))).collect();
        let mut candidates: Vec<&Route> = Vec::new();
        for (task, route) in &writes {
            let is_proven = ledger.has_effect(*task) && !ledger.was_credited_by_guess(*task);
            if is_proven && candidates.len() < WRITES_MAX && !candidates.contains(&route) {
                candidates.push(route);
            }
        }

        candidates.into_iter().filter(|route| is_within_match(route, options)).find_map(|route| {
            let selected: Vec<usize> =
                writes.iter().filter(|(_, other)| route.selects(other)).map(|(task, _)| *task).collect();
            if select(&selected, ledger).len() > WRITES_MAX {
                return None;
            }
            // A count starts at the first selected write, and covers all later ones.
            let effects: usize = if self.write_detection() == WriteDetection::Count {
                let earlier: usize = (0..selected[0]).map(|task| ledger.effects_of(task)).sum();
                self.simulator.charges().len().saturating_sub(earlier)
            } else {
                selected.iter().map(|task| ledger.effects_of(*task)).sum()
            };
            let pattern = route.pattern(options);
            let left_out = counted(writes.len() - selected.len(), "write");
            Some(format!(
                "replace your selection and expected number with --match \"{pattern}\" --expect {effects}, which leaves \
                 {left_out} untested"
            ))
        })
    }
}

/// Whether the run has shown all the requests that this route's pattern would select.
fn is_within_match(route: &Route, options: &Options) -> bool {
    let covers = |typed: &String| typed.parse::<Pattern>().is_ok_and(|it| it.covers(route.method_and_path()));
    let is_tool = matches!(route, Route::Tool(_));
    !options.has_match_option() || (is_tool && options.is_mcp_stdio) || options.typed_patterns.iter().any(covers)
}
