//! The text and Markdown reports.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. A *finding* is the check's result.

use retryscope_core::internal::recipe;
use retryscope_core::model::text::{fit, wrap};

use super::Report;
use crate::probe::Check;
use crate::probe::judge::Status;
use crate::probe::record::millis;
use crate::probe::trial::{Exchange, Trial};
use crate::report::markdown::cell;

const COLUMNS: usize = 100;
/// A longer trial is shown as its first requests and its last one.
const REQUESTS_SHOWN: usize = 5;
/// The same for a history, in which every request matters.
const STEPS_SHOWN: usize = 16;

pub(super) fn plain(report: &Report) -> String {
    let mut lines = vec![report.target.clone(), String::new()];
    for (check, finding) in &report.findings {
        lines.extend(hanging(&format!("{:<9}{check:<18}", finding.status), &finding.summary));
    }
    for (check, explanation) in explanations(report) {
        lines.push(format!("\n{check}: {}", report.findings[&check].status));
        lines.extend(explanation.iter().map(|line| format!("  {line}")));
    }
    lines.extend(advice_for_clients(report));
    lines.extend([String::new(), report.totals(), report.evidence()]);
    lines.join("\n") + "\n"
}

pub(super) fn markdown(report: &Report) -> String {
    let mut lines = vec![
        format!("# Idempotency probe of {}\n", cell(&report.target)),
        format!("{} {}\n", report.totals(), report.evidence()),
        "| Check | Status | Result |\n|---|---|---|".to_owned(),
    ];
    for (check, finding) in &report.findings {
        lines.push(format!("| `{check}` | {} | {} |", finding.status, cell(&finding.summary)));
    }
    for (check, explanation) in explanations(report) {
        lines.push(format!("\n## {check}: {}\n", report.findings[&check].status));
        // No response text can end an indented code block.
        lines.extend(explanation.iter().map(|line| format!("    {line}")));
    }
    lines.extend(advice_for_clients(report));
    lines.join("\n") + "\n"
}

/// The service's fixes are only half of the recipe. `None` if no check has failed.
fn advice_for_clients(report: &Report) -> Option<String> {
    let advice = format!("\nYour clients need the other half of the fix.\n{}\n{}", recipe::SUMMARY, recipe::NEXT_STEP);
    (!report.causes.is_empty()).then_some(advice)
}

/// The details of the first failure with each cause, and of the first unknown check for each reason.
fn explanations(report: &Report) -> Vec<(Check, Vec<String>)> {
    let mut explanations = Vec::new();
    for (_, checks) in report.grouped_causes() {
        let mut lines = details(report, checks[0]);
        let others: Vec<String> = checks[1..].iter().map(Check::to_string).collect();
        if !others.is_empty() {
            lines.extend(hanging("Also fails:  ", &others.join(", ")));
        }
        explanations.push((checks[0], lines));
    }
    for (check, finding) in report.findings.iter().filter(|(_, finding)| finding.status == Status::Unknown) {
        if report.findings.range(..check).all(|(_, earlier)| earlier.summary != finding.summary) {
            explanations.push((*check, details(report, *check)));
        }
    }
    explanations
}

/// The requests and effects of the deciding trial, and the usual cause and fix.
pub(super) fn details(report: &Report, check: Check) -> Vec<String> {
    let Some(trial) = report.trial(check) else { return Vec::new() };
    let mut lines = if check == Check::History { steps(trial) } else { requests(trial) };
    let effects = report.observations.effects(trial);
    lines.push(format!("Effects:     {}", effects.map_or("not counted".to_owned(), |effects| effects.to_string())));
    if let Some(cause) = report.causes.get(&check) {
        lines.extend(hanging("Usual cause: ", cause.description()));
        lines.extend(hanging("Fix:         ", cause.fix()));
    }
    lines
}

fn requests(trial: &Trial) -> Vec<String> {
    let mut lines = Vec::new();
    let mut previous = String::new();
    let hidden = REQUESTS_SHOWN - 2..trial.exchanges.len() - 1;
    for (index, exchange) in trial.exchanges.iter().enumerate() {
        let request = request_line(exchange);
        if request != previous {
            lines.push(fit(&request, COLUMNS, "..."));
            previous = request;
        }
        if trial.exchanges.len() <= REQUESTS_SHOWN || !hidden.contains(&index) {
            lines.push(fit(&format!("  {:<10} -> {}", exchange.role, exchange.ending), COLUMNS, "..."));
        } else if index == hidden.start {
            lines.push(format!("  ({} more)", hidden.len()));
        }
    }
    lines
}

/// One line for each request of a history, with the times at which it left and ended.
fn steps(trial: &Trial) -> Vec<String> {
    let step = |exchange: &Exchange| {
        let [sent, ended] = [exchange.sent, exchange.ended].map(|time| millis(time.saturating_sub(trial.first().sent)));
        let key = short_key(exchange.key.as_deref().unwrap_or_default());
        let line = format!("{sent:>5} to {ended:>5} ms  key {key}  {:<10} -> {}", exchange.role, exchange.ending);
        fit(&line, COLUMNS, "...")
    };
    let mut lines: Vec<_> = trial.exchanges.iter().take(STEPS_SHOWN).map(step).collect();
    if trial.exchanges.len() > STEPS_SHOWN {
        lines.push(format!("({} more; --format json lists them all)", trial.exchanges.len() - STEPS_SHOWN));
    }
    lines
}

fn request_line(exchange: &Exchange) -> String {
    let key = exchange.key.as_ref().map_or("no key".to_owned(), |key| format!("key {}", short_key(key)));
    format!("{}  {key}  {}", exchange.route, exchange.body).trim_end().to_owned()
}

/// The start of a UUID. A key of another form may start with a constant.
fn short_key(key: &str) -> &str {
    const UUID_BYTES: usize = 36;
    if key.len() == UUID_BYTES { &key[..8] } else { key }
}

/// Wraps `text` with a hanging indent after `label`.
fn hanging(label: &str, text: &str) -> Vec<String> {
    let width = label.len();
    let labels = std::iter::once(label).chain(std::iter::repeat(""));
    labels.zip(wrap(text, COLUMNS - width)).map(|(label, line)| format!("{label:width$}{line}")).collect()
}
