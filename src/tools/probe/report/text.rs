//! The text and Markdown reports.
//!
//! The [probe](crate::probe) defines checks, trials and findings.

use retryscope_core::model::text::{fit, wrap};
use retryscope_core::recipe;
use retryscope_core::report::markdown::cell;

use super::Report;
use crate::probe::Check;
use crate::probe::judge::{Defect, Status};
use crate::probe::record::millis;
use crate::probe::trial::{Exchange, Trial};

const COLUMNS: usize = 100;
/// A trial with more requests is shortened to its leading requests, a line such as "(5 more)", and its last request.
const REQUESTS_SHOWN: usize = 5;
const LEADING_REQUESTS: usize = REQUESTS_SHOWN - 2;
/// The `history` check interleaves several keys, so every request matters, and more are shown.
const HISTORY_REQUESTS_SHOWN: usize = 16;

pub(super) fn plain(report: &Report) -> String {
    let mut lines = vec![report.target.clone(), String::new()];
    for (check, finding) in &report.findings {
        lines.extend(wrap_after_label(&format!("{:<9}{check:<18}", finding.status), &finding.summary));
    }
    for (check, explanation) in explanations(report) {
        lines.push(format!("\n{check}: {}", report.findings[&check].status));
        lines.extend(explanation.iter().map(|line| format!("  {line}")));
    }
    lines.extend(advice_for_clients(report));
    lines.extend([String::new(), report.totals(), report.evidence_note()]);
    lines.join("\n") + "\n"
}

pub(super) fn markdown(report: &Report) -> String {
    let mut lines = vec![
        format!("# Idempotency probe of {}\n", cell(&report.target)),
        format!("{} {}\n", report.totals(), report.evidence_note()),
        "| Check | Status | Result |\n|---|---|---|".to_owned(),
    ];
    for (check, finding) in &report.findings {
        lines.push(format!("| `{check}` | {} | {} |", finding.status, cell(&finding.summary)));
    }
    for (check, explanation) in explanations(report) {
        lines.push(format!("\n## {check}: {}\n", report.findings[&check].status));
        // The code block is indented, because backticks in a response could end a fenced one.
        lines.extend(explanation.iter().map(|line| format!("    {line}")));
    }
    lines.extend(advice_for_clients(report));
    lines.join("\n") + "\n"
}

/// Reminds the user that clients must also pin their keys. `None` if no check has failed, or only through a lost
/// write, which no client can prevent.
fn advice_for_clients(report: &Report) -> Option<String> {
    let advice = format!(
        "\nYour clients need the other half of the fix.\n{}\n{}",
        recipe::PINNING_SUMMARY,
        recipe::STARTER_HINT
    );
    let mut defects = report.findings.values().filter_map(|finding| finding.defect);
    defects.any(|defect| defect != Defect::LostWrite).then_some(advice)
}

/// The details to print. Failed checks with the same cause share one entry. Checks whose result is unknown share an
/// entry if they have the same summary.
fn explanations(report: &Report) -> Vec<(Check, Vec<String>)> {
    let mut explanations = Vec::new();
    for (_, checks) in report.grouped_causes() {
        let (&first_check, other_checks) = checks.split_first().expect("a cause comes from a check");
        let mut lines = details(report, first_check);
        let others: Vec<String> = other_checks.iter().map(Check::to_string).collect();
        if !others.is_empty() {
            lines.extend(wrap_after_label("Also fails:  ", &others.join(", ")));
        }
        explanations.push((first_check, lines));
    }

    for (check, finding) in report.findings.iter().filter(|(_, finding)| finding.status == Status::Unknown) {
        let mut earlier_findings = report.findings.range(..check);
        if earlier_findings.all(|(_, earlier)| earlier.summary != finding.summary) {
            explanations.push((*check, details(report, *check)));
        }
    }
    explanations
}

/// The requests and effects of the trial that gave the check its status, and the usual cause and fix.
pub(super) fn details(report: &Report, check: Check) -> Vec<String> {
    let Some(trial) = report.deciding_trial(check) else { return Vec::new() };
    let mut lines = if check == Check::History { history_lines(trial) } else { exchange_lines(trial) };
    let effects = report.observations.counted_effects(trial);
    lines.push(format!("Effects:     {}", effects.map_or("not counted".to_owned(), |effects| effects.to_string())));
    if let Some(cause) = report.causes.get(&check) {
        lines.extend(wrap_after_label("Usual cause: ", cause.description()));
        lines.extend(wrap_after_label("Fix:         ", cause.fix()));
    }
    lines
}

/// The responses of a trial, under a heading whenever the request changes:
///
/// ```text
/// POST /orders  key 3f2a9c1e  {"item":1}
///   first      -> 201 {"id":1}
///   retry      -> 201 {"id":2}
/// ```
fn exchange_lines(trial: &Trial) -> Vec<String> {
    let mut lines = Vec::new();
    let mut previous_request = String::new();
    let is_shown_in_full = trial.exchanges.len() <= REQUESTS_SHOWN;
    let hidden = LEADING_REQUESTS..trial.exchanges.len() - 1;
    for (index, exchange) in trial.exchanges.iter().enumerate() {
        let request = request_line(exchange);
        if request != previous_request {
            lines.push(fit(&request, COLUMNS, "..."));
            previous_request = request;
        }
        if is_shown_in_full || !hidden.contains(&index) {
            lines.push(fit(&format!("  {:<10} -> {}", exchange.role, exchange.result), COLUMNS, "..."));
        } else if index == hidden.start {
            lines.push(format!("  ({} more)", hidden.len()));
        }
    }
    lines
}

/// One line for each request of a history, with the times at which it left and ended.
fn history_lines(trial: &Trial) -> Vec<String> {
    let step = |exchange: &Exchange| {
        let [sent, ended] =
            [exchange.sent_at, exchange.ended_at].map(|time| millis(time.saturating_sub(trial.first().sent_at)));
        let key = short_key(exchange.key.as_deref().unwrap_or_default());
        let line = format!("{sent:>5} to {ended:>5} ms  key {key}  {:<10} -> {}", exchange.role, exchange.result);
        fit(&line, COLUMNS, "...")
    };
    let mut lines: Vec<_> = trial.exchanges.iter().take(HISTORY_REQUESTS_SHOWN).map(step).collect();
    if trial.exchanges.len() > HISTORY_REQUESTS_SHOWN {
        lines.push(format!("({} more; --format json lists them all)", trial.exchanges.len() - HISTORY_REQUESTS_SHOWN));
    }
    lines
}

fn request_line(exchange: &Exchange) -> String {
    let key = exchange.key.as_ref().map_or("no key".to_owned(), |key| format!("key {}", short_key(key)));
    format!("{}  {key}  {}", exchange.route, exchange.body).trim_end().to_owned()
}

/// Shortens a 36-byte key to the first group of a UUID. Others stay whole, as they may share a prefix like `order-`.
fn short_key(key: &str) -> &str {
    const UUID_BYTES: usize = 36;
    if key.len() == UUID_BYTES { &key[..8] } else { key }
}

/// Wraps `text` with a hanging indent after `label`.
fn wrap_after_label(label: &str, text: &str) -> Vec<String> {
    let width = label.len();
    let labels = std::iter::once(label).chain(std::iter::repeat(""));
    labels.zip(wrap(text, COLUMNS - width)).map(|(label, line)| format!("{label:width$}{line}")).collect()
}
