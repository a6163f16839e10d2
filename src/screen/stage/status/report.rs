//! The [status bar](super) below the Agent pane, which says what the agents have reported.
//!
//! | Situation | Longest text |
//! |---|---|
//! | No agent has reported | `Reported: nothing yet` |
//! | Every agent has reported the same | `Reported: completed` |
//! | Two operations differ | `Reported: invoice-7 completed, invoice-8 nothing yet` |
//! | A person has decided | `Reported: unknown; the person chose "failed"` |
//! | The ledger contradicts "failed" | `Reported: failed`, followed by the label of a false failure |

use std::collections::BTreeSet;

use retryscope_core::lesson::Pane;
use retryscope_core::model::kind::words::{OutcomeWords, outcome_words};
use retryscope_core::trace::steps::{self, StepKind};
use retryscope_core::trace::{OutcomeKind, Report, names};

use super::StatusBar;
use crate::explain::wording::distinguishing_operation_id;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::lines::join_values;
use crate::widgets::outcome::{outcome_style, report_style};

pub(super) fn status_bar(scene: &Scene<'_>) -> StatusBar {
    let reports: Vec<Option<Report>> =
        scene.agents_so_far().map(|agent| scene.snapshot.report_of(agent).map(|(_, report)| report)).collect();
    let missing = missing_report_text(scene);
    // Equal reports are said once, as `completed`. Different ones read `completed / failed`.
    let short_reports = join_values(reports.iter().map(|report| report.map_or(missing, names::status_word).to_owned()));
    let choice = choice_of_person(scene);
    let worst = worst_report(&reports);

    let shows_problem = shows_false_failure(scene);
    let (role, texts) = if shows_problem {
        (outcome_style(OutcomeKind::FalseFailure).role, false_failure_texts(&short_reports))
    } else {
        let role = worst.map_or(StyleRole::Dim, |report| report_style(report).role);
        (role, report_texts(scene, &reports, &short_reports, choice))
    };
    let banner_texts = banner_texts(scene, &reports, &short_reports, choice);
    StatusBar { texts, banner_texts, role, is_final: worst.is_some(), shows_problem }
}

/// The last "failed" or "unknown" in the list, or else "completed". `None` if no agent has reported.
fn worst_report(reports: &[Option<Report>]) -> Option<Report> {
    let last_not_completed = reports.iter().flatten().rfind(|report| **report != Report::Completed);
    let first = reports.iter().flatten().next();
    last_not_completed.or(first).copied()
}

/// Whether the ledger visibly contradicts a report of "failed". This bar flags no other problem, because a duplicate or
/// a missing effect is flagged in the ledger's bar.
fn shows_false_failure(scene: &Scene<'_>) -> bool {
    scene.outcome() == Some(OutcomeKind::FalseFailure) && !scene.staging.hide.contains(&Pane::Ledger)
}

fn false_failure_texts(short_reports: &str) -> Vec<String> {
    let OutcomeWords { label, short_label, .. } = outcome_words(OutcomeKind::FalseFailure);
    vec![
        format!("Reported: {short_reports}, {label}"),
        format!("{short_reports}, {label}"),
        format!("{short_reports}, {short_label}"),
        short_label.to_owned(),
    ]
}

/// The word or two that a tall bar adds in block letters. The last of each list fits the smallest window, so that no
/// banner is empty. A single report stands alone only if every agent has made it.
fn banner_texts(
    scene: &Scene<'_>,
    reports: &[Option<Report>],
    short_reports: &str,
    person_choice: Option<&str>,
) -> Vec<String> {
    let statuses: BTreeSet<&str> = reports.iter().flatten().copied().map(names::status_word).collect();
    let texts: &[&str] = match worst_report(reports) {
        None if scene.is_report_unobserved() => &["?"],
        None => &["not yet", "..."],
        Some(_) if statuses.len() > 1 => &[short_reports, "mixed", "mix"],
        Some(_) if reports.contains(&None) => &["not all", "..."],
        Some(_) if person_choice.is_some() => &["resolved", "?"],
        Some(Report::Completed) => &["completed", "done"],
        Some(Report::UnknownEscalate) => &["unknown", "?"],
        Some(Report::Failed | Report::FailedBecause(_)) => &["failed", "fail"],
    };
    texts.iter().map(|text| (*text).to_owned()).collect()
}

fn missing_report_text(scene: &Scene<'_>) -> &'static str {
    if scene.is_report_unobserved() { "not observed" } else { "nothing yet" }
}

/// The ways to state the agents' reports, longest first. `choice` is a person's later decision.
fn report_texts(
    scene: &Scene<'_>,
    reports: &[Option<Report>],
    short_reports: &str,
    choice: Option<&str>,
) -> Vec<String> {
    let missing = missing_report_text(scene);
    let reports_differ = reports.iter().any(|report| *report != reports[0]);
    let mut texts = if reports_differ && let Some(with_ids) = texts_with_operation_ids(scene, missing) {
        with_ids
    } else {
        let long_reports = join_values(reports.iter().map(|report| match report {
            None => missing.to_owned(),
            Some(Report::UnknownEscalate) => "unknown, asks a person".to_owned(),
            Some(report) => report.to_string(),
        }));
        vec![format!("Reported: {long_reports}"), format!("Reported: {short_reports}")]
    };
    texts.push(short_reports.to_owned());

    // Three texts with the decision replace the first text, which may still say "asks a person".
    if let Some(choice) = choice {
        let with_choice = [
            format!("Reported: {short_reports}; the person chose \"{choice}\""),
            format!("Reported: {short_reports}; person: {choice}"),
            format!("{short_reports}; person: {choice}"),
        ];
        texts.splice(..1, with_choice);
    }
    texts
}

/// The reports of several operations, each with its ID. The shorter forms leave out those that are still missing.
/// `None` if IDs cannot name the agents, as when two workers share one operation.
fn texts_with_operation_ids(scene: &Scene<'_>, missing: &str) -> Option<Vec<String>> {
    let mut all = Vec::new();
    let mut reported_only = Vec::new();
    for agent in scene.agents_so_far() {
        let id = distinguishing_operation_id(scene.trace, agent)?;
        let report = scene.snapshot.report_of(agent).map(|(_, report)| names::status_word(report));
        all.push(format!("{id} {}", report.unwrap_or(missing)));
        reported_only.extend(report.map(|report| format!("{id} {report}")));
    }
    let [all, reported_only] = [all, reported_only].map(|reports| reports.join(", "));
    Some(vec![format!("Reported: {all}"), format!("Reported: {reported_only}"), reported_only])
}

/// A person's decision about a report that still says unknown. It is shown beside that report, and does not change it.
/// It counts only if the record accepted it. For example, a record refuses "failed" while an attempt is in flight.
fn choice_of_person(scene: &Scene<'_>) -> Option<&'static str> {
    for agent in scene.trace.agents() {
        if let Some((reported_at, Report::UnknownEscalate)) = scene.snapshot.report_of(agent)
            && let Some(decision) = steps::latest_person_decision(scene.trace, agent, scene.last_complete_instant())
            && let StepKind::PersonDecides { found: effect_in_ledger, is_accepted: true } = decision.kind
            // An earlier decision was about an earlier report, after which the agent ran again.
            && reported_at <= decision.at
        {
            return Some(if effect_in_ledger.is_some() { "completed" } else { "failed" });
        }
    }
    None
}
