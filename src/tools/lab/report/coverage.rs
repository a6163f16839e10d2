//! Says what a pass leaves out: the kinds of fault that no run tried, and how little one burst of copies proves.
//!
//! These lines are no warnings, so they are only in the text report.

use std::collections::BTreeSet;

use retryscope_core::model::fault::{CallFault, RequestDelivery};

use super::summary::RunSummary;
use crate::lab::engine::{Engine, FaultKind, Judgement, is_mock};

const ONE_BURST: &str = "One burst of copies can miss a race in the service. `retryscope probe` sends many.\n";

/// What a run has tried, and what it could have tried.
#[derive(Clone, Debug)]
pub(super) struct Coverage {
    tried: BTreeSet<FaultKind>,
    /// Without keys, no client can make a copy of its request harmless.
    can_survive_copy: bool,
    has_sent_burst_to_real_service: bool,
}

impl Coverage {
    pub(super) fn of(engine: &Engine, judgement: &Judgement) -> Self {
        let may_use_keys =
            !engine.options().at_most_once && !judgement.key_places.describe(judgement.protocol).is_empty();
        let is_burst =
            |fault: &CallFault| matches!(fault.request, RequestDelivery::Copied { apart, .. } if apart.as_ms() == 0);
        engine.inspect(|simulator, _| {
            let scenario = simulator.trace().scenario();
            let has_sent_burst =
                simulator.faulted_calls().filter_map(|call| scenario.fault.plan.call(call)).any(is_burst);
            Self {
                tried: judgement.fault_kinds.clone(),
                can_survive_copy: may_use_keys && (!is_mock(simulator) || scenario.contract.stores_keys()),
                has_sent_burst_to_real_service: has_sent_burst && !is_mock(simulator),
            }
        })
    }
}

/// The closing lines of a table of runs.
pub(super) fn of_table(runs: &[RunSummary]) -> String {
    closing_lines(runs, |untried| {
        let faults: BTreeSet<(bool, &str)> = untried.iter().map(|kind| (kind.loss().is_none(), kind.fault())).collect();
        let faults: Vec<&str> = faults.into_iter().map(|(_, fault)| fault).collect();
        let losses = match untried.iter().filter_map(|kind| kind.loss()).collect::<Vec<_>>()[..] {
            [] => String::new(),
            [loss] => format!(" {loss}"),
            [first, .., second] => format!(", once with {first} and once with {second}"),
        };
        format!("Run again with --faults none,{}{losses}.", faults.join(","))
    })
}

/// The closing lines of a single run, which can have only one fault.
pub(super) fn of_run(run: &RunSummary) -> String {
    closing_lines(std::slice::from_ref(run), |untried| {
        let options =
            untried.iter().map(|kind| format!("--fault {} {}", kind.fault(), kind.loss().unwrap_or_default()));
        let options: Vec<String> = options.map(|options| options.trim_end().to_owned()).collect();
        format!("Run again with {}.", options.join(", then with "))
    })
}

fn closing_lines(runs: &[RunSummary], how_to_try: impl Fn(&[FaultKind]) -> String) -> String {
    let passes =
        runs.iter().filter(|run| run.failure_ignoring_scenario_expect().is_none() && run.result.trouble.is_none());
    // The tests of a suite choose their own faults, and only its last run is known.
    let passes: Vec<&Coverage> =
        passes.filter(|run| run.suite.is_none()).filter_map(|run| run.coverage.as_ref()).collect();
    let burst = if passes.iter().any(|run| run.has_sent_burst_to_real_service) { ONE_BURST } else { "" };

    let untried: Vec<FaultKind> = FaultKind::ALL
        .into_iter()
        .filter(|kind| *kind != FaultKind::Copy || passes.iter().any(|run| run.can_survive_copy))
        .filter(|kind| !passes.iter().any(|run| run.tried.contains(kind)))
        .collect();
    if runs.is_empty() || passes.len() < runs.len() || untried.is_empty() {
        return burst.to_owned();
    }
    let names: Vec<&str> = untried.iter().map(|kind| kind.name()).collect();
    format!("{burst}Not tried: {}. {}\n", names.join(", "), how_to_try(&untried))
}
