//! Formats results for people and programs, with one module per output.
//!
//! Every report is a pure function from finished runs to text. User text is sanitised on input. Task arguments must
//! stay exact, so they are only written in full as JSON, which [`json`] escapes.

pub mod advise;
mod assumptions;
pub mod cases;
pub mod check;
mod deprecated;
mod excerpt;
pub mod explore;
pub mod fields;
mod fix;
mod gateway;
pub mod json;
pub mod junit;
pub mod markdown;
pub mod odds;
pub(crate) mod outline;
pub mod story;
pub mod study;
pub mod summary;
pub mod table;

use std::fmt;

use deprecated::stable_wording;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::Contract;
pub use retryscope_core::model::number::thousands;
use retryscope_core::model::text::shown;
use retryscope_core::trace::{OutcomeKind, Trace, Verdict};

/// The number of runs with a duplicate, and how many of those were reported as completed.
pub fn duplicates(runs: &[Trace]) -> (usize, usize) {
    let count = |is: fn(&Trace) -> bool| runs.iter().filter(|run| is(run)).count();
    (count(|run| run.verdict() == Verdict::Duplicate), count(Trace::is_quiet))
}

/// The label of an outcome's total.
const fn total(kind: OutcomeKind) -> &'static str {
    match kind {
        OutcomeKind::Right => "Right",
        OutcomeKind::HonestUnknown => "Honest unknowns, which are right answers",
        OutcomeKind::HonestFailure => "Honest failures: no charge, and the agent says so",
        OutcomeKind::FalseFailure => "False failures: a charge, and the agent says that it failed",
        OutcomeKind::FalseSuccess => "False successes: no charge, and the agent says that it completed",
        OutcomeKind::LoudDuplicate => "Loud duplicates: the agent does not claim success",
        OutcomeKind::QuietDuplicate => "Quiet duplicates",
    }
}

/// The run's outcome, unless it is obvious from the verdict and the report.
fn named(run: &Trace) -> Option<OutcomeKind> {
    Some(run.worst()).filter(|kind| needs_name(*kind))
}

const fn needs_name(kind: OutcomeKind) -> bool {
    !matches!(kind, OutcomeKind::Right | OutcomeKind::QuietDuplicate)
}

/// The lines above a summary: a non-default contract, its source, and the legend for several agents.
fn terms(runs: &[Trace]) -> Vec<String> {
    let Some(run) = runs.first() else { return Vec::new() };
    let contract = &run.scenario().contract;
    let mut lines = Vec::new();
    if *contract != Contract::default() {
        let promise = run.scenario().task.effect().reword(&stable_wording::contract(contract));
        lines.push(format!("Contract {}: {promise}.", contract.name));
    }
    if let Some(source) = &contract.source {
        lines.push(format!("Read {} at {}", source.read, source.address));
        lines.extend(source.unsaid.iter().map(|assumption| format!("Not said there: {assumption}.")));
    }
    let circumstances = run.spec().setup().circumstances;
    if !circumstances.is_empty() {
        lines.push(format!("In every run: {}.", circumstances.join("; ")));
    }
    lines.extend(run.legend().as_deref().map(stable_wording::sentence));
    lines
}

/// The lines below a summary: totals, strategies and warnings, without repeats.
fn totals(runs: &[Trace]) -> Vec<String> {
    let (all, quiet) = duplicates(runs);
    let mut lines = vec![
        format!("Duplicates: {all} of {} runs", runs.len()),
        format!("Duplicates the agent reported as completed: {quiet}"),
    ];
    for kind in OutcomeKind::ALL.into_iter().rev().filter(|kind| needs_name(*kind)) {
        let of_kind: Vec<&Trace> = runs.iter().filter(|run| run.worst() == kind).collect();
        if let Some(first) = of_kind.first() {
            let label = first.scenario().task.effect().reword(total(kind));
            lines.push(format!("{label}: {}", of_kind.len()));
        }
    }

    for line in runs.iter().map(strategy_line).chain(runs.iter().flat_map(warning_lines)) {
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines
}

fn strategy_line(run: &Trace) -> String {
    let strategy = &run.scenario().strategy;
    // A plain scenario has no circumstances and no hashed or pinned key. It keeps its released wording, because scripts
    // compare the text of `summary`.
    let key = if run.spec().is_plain() { strategy.key.words() } else { run.spec().key().phrase() };
    format!("{}: {key}, {}", shown(&strategy.title()), strategy.verify.words())
}

fn warning_lines(run: &Trace) -> Vec<String> {
    let title = shown(&run.scenario().strategy.title());
    run.spec()
        .warnings()
        .iter()
        .map(|warning| format!("Mind, {title}: {}", stable_wording::sentence(warning)))
        .collect()
}

/// A contract's name. The default's is explained, because the lesson does not teach it.
fn service(name: &str) -> String {
    if name == Contract::default().name.as_str() {
        format!("{name} (a service that honours idempotency keys)")
    } else {
        shown(name)
    }
}

/// Collects the output of `write` in a string.
fn written(write: impl FnOnce(&mut String) -> fmt::Result) -> String {
    let mut out = String::new();
    write(&mut out).expect("writing to a String cannot fail");
    out
}
