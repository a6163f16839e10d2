//! Says what a pass leaves out: the kinds of fault that no run tried, and how little one burst of copies proves.
//!
//! These lines are no warnings, so they are only in the text report.

use super::summary::RunSummary;
use crate::lab::engine::{Coverage, FaultKind};

const ONE_BURST: &str = "One burst of copies can miss a race in the service. `retryscope probe` sends many.\n";

/// The closing lines of a table of runs.
pub(super) fn of_table(runs: &[RunSummary]) -> String {
    closing_lines(runs, |untried| {
        let mut faults: Vec<&str> = untried.iter().map(|kind| kind.fault()).collect();
        faults.dedup();
        let losses = match untried.iter().filter_map(|kind| kind.loss()).collect::<Vec<_>>()[..] {
            [] => String::new(),
            [loss] => format!(" {loss}"),
            [first, .., second] => {
                format!(" {first}, and then with --faults none,{} {second}", FaultKind::Reset.fault())
            }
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
    let passes: Vec<&Coverage> = passes.filter(|run| run.suite.is_none()).map(|run| &run.coverage).collect();
    let burst = if passes.iter().any(|run| run.has_sent_burst_to_real_service) { ONE_BURST } else { "" };

    let is_tried = |kind: &FaultKind| passes.iter().any(|run| run.tried.contains(kind));
    let untried: Vec<FaultKind> = FaultKind::ALL
        .into_iter()
        .filter(|kind| *kind != FaultKind::Copy || passes.iter().any(|run| run.can_survive_copy))
        // "A 5xx" covers the single statuses.
        .filter(|kind| !FaultKind::GATEWAY_STATUSES.contains(kind) || is_tried(&FaultKind::ErrorAfterEffect))
        .filter(|kind| !is_tried(kind))
        .collect();
    if runs.is_empty() || passes.len() < runs.len() || untried.is_empty() {
        return burst.to_owned();
    }
    let names: Vec<&str> = untried.iter().map(|kind| kind.name()).collect();
    format!("{burst}Not tried: {}. {}\n", names.join(", "), how_to_try(&untried))
}
