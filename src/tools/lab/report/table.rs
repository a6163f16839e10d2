//! The results of one client under several faults, as text, Markdown, JSON or `JUnit` XML.
//!
//! A scenario file can state the outcome that it expects from its own fault. Here, each run has a different fault, so
//! the runs are judged without that expected outcome.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use retryscope_core::model::scenario::Expect;
use retryscope_core::model::text::{fit, width};
use retryscope_core::report::json::pretty;
use retryscope_core::report::junit::{self, Case, Found};
use retryscope_core::report::markdown::cell;
use retryscope_core::trace::{OutcomeKind, Verdict};

use super::advice::Advice;
use super::coverage;
use super::request_facts::RequestFacts;
use super::result::{LabResult, QUIET_DUPLICATE, seconds};
use super::summary::RunSummary;
use crate::lab::config::faults::{EARLY_RESET_SUFFIX, RESET_SUFFIX};
use crate::lab::engine::{InvalidRequests, NEVER_RETRIED, TRY_RESET};

const NO_EXPECTED_OUTCOME: Option<&Expect> = None;

/// A warning about more runs than this gives their number instead of their faults' names.
const FAULTS_NAMED_MAX: usize = 4;
const FAULT_WIDTH_MIN: usize = 13;
const FAULT_WIDTH_MAX: usize = 20;

/// A *rerun* repeats a fault, but resets the connection instead of letting the client time out. An *early* reset comes
/// before the headers of an MCP response.
///
/// A rerun is named after its fault, with a suffix, as in `lost-ack (reset)`. Each pair here is a suffix and the label
/// of its row in the table.
const RERUNS: [(&str, &str); 2] = [(RESET_SUFFIX, "  with reset"), (EARLY_RESET_SUFFIX, "  early reset")];

/// Fits 80 columns unless a fault has a long name. Failed runs start with `!`.
///
/// ```text
///   fault         charges  report     outcome         attempts  keys         time
/// ! lost-ack            2  completed  quiet duplicate        2  2 new each  1.2 s
/// ```
pub fn text(client: &str, runs: &[RunSummary]) -> String {
    let rows = rows(runs);
    let name_width = rows.iter().map(|(name, _)| width(name)).max().unwrap_or(0).max(FAULT_WIDTH_MIN);
    let mut out = format!("{client}\n\n");
    for warning in warnings(runs) {
        _ = writeln!(out, "{warning}\n");
    }
    _ = writeln!(out, "  {:<name_width$} charges  report     outcome         attempts  keys         time", "fault");
    for (name, run) in rows {
        let LabResult { charges, attempts, keys, key_use, wall_ms, .. } = &run.result;
        _ = writeln!(
            out,
            "{} {name}{} {charges:>7}  {:<9}  {:<15} {attempts:>8}  {:<10} {:>6}",
            if run.failure_ignoring_scenario_expect().is_some() { "!" } else { " " },
            " ".repeat(name_width - width(&name)),
            run.report_word(),
            run.outcome_text(),
            format!("{keys} {}", key_use.short_label()),
            seconds(*wall_ms)
        );
    }

    out.push('\n');
    out.extend(evidence_line(runs));
    out.extend(tested_lines(runs).into_iter().map(|line| line + "\n"));
    out.extend(request_facts(runs).lines().map(|line| line + "\n"));
    let at_least = if runs.iter().any(|run| run.result.verdict.is_none()) { "at least " } else { "" };
    _ = writeln!(out, "Duplicates: {at_least}{} of {} {}", duplicates(runs), runs.len(), row_noun(runs));
    _ = writeln!(out, "Quiet duplicates, which the client reported as completed: {at_least}{}", quiet_duplicates(runs));
    for (heading, advice) in failures(runs) {
        _ = write!(out, "\n{heading}\n{}", advice.text());
    }
    out + &coverage::of_table(runs)
}

/// Each run with its label. A rerun follows its original.
fn rows(runs: &[RunSummary]) -> Vec<(String, &RunSummary)> {
    let mut rows = Vec::new();
    for run in runs.iter().filter(|run| !is_rerun(run, runs)) {
        let fault = &run.result.fault;
        rows.push((fit(fault, FAULT_WIDTH_MAX, "..."), run));
        for (suffix, label) in RERUNS {
            if let Some(rerun) = find_by_fault(runs, &format!("{fault}{suffix}")) {
                rows.push((label.to_owned(), rerun));
            }
        }
    }
    rows
}

fn is_rerun(run: &RunSummary, runs: &[RunSummary]) -> bool {
    let mut original_faults = RERUNS.iter().filter_map(|(suffix, _)| run.result.fault.strip_suffix(suffix));
    original_faults.any(|fault| find_by_fault(runs, fault).is_some())
}

fn find_by_fault<'a>(runs: &'a [RunSummary], fault: &str) -> Option<&'a RunSummary> {
    runs.iter().find(|run| run.result.fault == fault)
}

pub fn markdown(client: &str, runs: &[RunSummary]) -> String {
    let mut out = format!("Client: `{}`\n\n", client.replace('`', "'"));
    out.extend(evidence_line(runs).map(|line| line + "\n"));
    out.extend(tested_lines(runs).iter().map(|line| format!("{}\n\n", cell(line))));
    out.extend(request_facts(runs).lines().map(|line| format!("{}\n\n", cell(&line))));
    for warning in warnings(runs) {
        _ = writeln!(out, "{}\n", cell(&warning));
    }

    out.push_str("| fault | charges | verdict | report | outcome | attempts | keys | time |\n");
    out.push_str("|---|--:|---|---|---|--:|---|--:|\n");
    for run @ RunSummary { result, .. } in runs {
        let LabResult { fault, charges, attempts, keys, key_use, wall_ms, .. } = result;
        _ = writeln!(
            out,
            "| {} | {charges} | {} | {} | {} | {attempts} | {keys} ({}) | {} |",
            cell(fault),
            result.verdict_text(),
            cell(result.report_text()),
            run.outcome_text(),
            key_use.label(),
            seconds(*wall_ms)
        );
    }

    if quiet_duplicates(runs) > 0 {
        _ = writeln!(out, "\n{QUIET_DUPLICATE}");
    }
    for (heading, advice) in failures(runs) {
        _ = write!(out, "\n{}:\n\n{}", cell(&heading), advice.markdown());
    }
    out
}

pub fn json(client: &str, runs: &[RunSummary]) -> String {
    pretty(&serde_json::json!({
        "client": client, "runs": runs, "duplicates": duplicates(runs), "quietDuplicates": quiet_duplicates(runs),
    }))
}

/// One test case per fault.
pub fn junit(client: &str, runs: &[RunSummary]) -> String {
    let case = |run: &RunSummary| Case {
        name: run.result.fault.clone(),
        found: match run.failure_ignoring_scenario_expect().map(|reason| reason + &injection_suffix(run)) {
            None => Found::Passed,
            // The lab stopped the client before it finished.
            Some(reason) if run.result.cut_off => Found::Error(reason),
            Some(reason) => Found::Failure(reason),
        },
        out: format!("{client}\n{}", run.text_without_coverage(NO_EXPECTED_OUTCOME)),
        err: String::new(),
    };
    junit::suite("retryscope lab", &runs.iter().map(case).collect::<Vec<_>>())
}

/// Each distinct warning once, with the faults under which it occurred.
fn warnings(runs: &[RunSummary]) -> Vec<String> {
    let mut invalid = InvalidRequests::default();
    let mut faults_by_warning: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for run in runs {
        invalid.add(run.result.refused.requests, &run.result.refused.why);
        // `--strict` fails a run for further reasons, such as a task that no fault touched.
        let strict = run.strict_failure().map(|failure| format!("Failed {failure}."));
        for warning in run.result.notes.iter().map(ToString::to_string).chain(strict) {
            faults_by_warning.entry(warning).or_default().push(&run.result.fault);
        }
    }

    // These two hints are needless if another run has tried a reset, or has shown a retry.
    if runs.iter().any(|run| run.result.fault.ends_with(RESET_SUFFIX)) {
        faults_by_warning.remove(TRY_RESET);
    }
    if runs.iter().any(|run| run.has_possible_retry) {
        faults_by_warning.remove(NEVER_RETRIED);
    }

    let mut lines = Vec::new();
    if let Some(message) = invalid.message() {
        lines.push(format!("Warning: {message} The table omits invalid requests."));
    }
    for (warning, faults) in faults_by_warning {
        lines.push(format!("Warning ({}): {warning}", scope(&faults, runs)));
    }
    lines
}

/// The totals count the table's rows, and a row may stand for several runs.
fn row_noun(runs: &[RunSummary]) -> &'static str {
    if runs.iter().any(|run| run.has_further_runs) { "rows" } else { "runs" }
}

fn scope(faults: &[&str], runs: &[RunSummary]) -> String {
    if faults.len() > FAULTS_NAMED_MAX { format!("{} {}", faults.len(), row_noun(runs)) } else { faults.join(", ") }
}

/// The writes that the passing faults have tested, as in `Tested (lost-ack): POST /orders, POST /payments`.
fn tested_lines(runs: &[RunSummary]) -> Vec<String> {
    let passes = runs.iter().filter(|run| run.failure_ignoring_scenario_expect().is_none());
    let groups = faults_by(passes, RunSummary::faulted_writes_text);
    groups.iter().map(|(writes, faults)| format!("Tested ({}): {writes}", scope(faults, runs))).collect()
}

/// Each distinct piece of advice once for each faulted write, under a heading that names the faults and that write.
fn failures(runs: &[RunSummary]) -> Vec<(String, &Advice)> {
    let failed = runs.iter().filter(|run| run.failure_ignoring_scenario_expect().is_some());
    let groups = faults_by(failed, |run| Some((injection_suffix(run), run.advice.as_ref()?)));
    let with_heading =
        |((suffix, advice), faults): (_, Vec<_>)| (format!("Failed under {}{suffix}", faults.join(", ")), advice);
    groups.into_iter().map(with_heading).collect()
}

/// Follows a failure, and names the write that got the fault.
fn injection_suffix(run: &RunSummary) -> String {
    run.faulted_writes_text().map_or_default(|writes| format!("; fault injected into {writes}"))
}

/// Groups the faults of the runs that have a value, in the order of the runs.
fn faults_by<'a, T: PartialEq>(
    runs: impl Iterator<Item = &'a RunSummary>,
    value_of: impl Fn(&'a RunSummary) -> Option<T>,
) -> Vec<(T, Vec<&'a str>)> {
    let mut groups: Vec<(T, Vec<&str>)> = Vec::new();
    for run in runs {
        let Some(value) = value_of(run) else { continue };
        match groups.iter_mut().find(|(other, _)| *other == value) {
            Some((_, faults)) => faults.push(&run.result.fault),
            None => groups.push((value, vec![&run.result.fault])),
        }
    }
    groups
}

/// Says how the lab knows the tasks and the effects, as in "Evidence: tasks identified by key, effects counted".
///
/// The table has only one such line, so it shows the weakest evidence, preferably of a run with an expected count.
fn evidence_line(runs: &[RunSummary]) -> Option<String> {
    let mut candidates: Vec<_> = runs.iter().filter(|run| run.result.attempts > 0).collect();

    // The run without a fault can show how many effects to expect in the other runs. The line should mention that
    // number, so prefer the runs that were checked against it.
    if candidates.iter().any(|run| run.expected_effects.is_some()) {
        candidates.retain(|run| run.expected_effects.is_some());
    }

    // `Inferred` sorts after `Observed`, so the maximum is the run with the weakest evidence about its tasks.
    let weakest = candidates.into_iter().max_by_key(|run| run.evidence.tasks)?;
    Some(format!("Evidence: {}\n", weakest.evidence_text()?))
}

fn request_facts(runs: &[RunSummary]) -> RequestFacts {
    RequestFacts::of_all(runs.iter().map(|run| &run.request_facts))
}

fn duplicates(runs: &[RunSummary]) -> usize {
    runs.iter().filter(|run| run.result.verdict == Some(Verdict::Duplicate)).count()
}

fn quiet_duplicates(runs: &[RunSummary]) -> usize {
    runs.iter().filter(|run| run.result.outcome == Some(OutcomeKind::QuietDuplicate)).count()
}
