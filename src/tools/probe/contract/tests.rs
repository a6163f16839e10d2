//! After a failed check, neither `explore` nor `advise` approves a resend.

use retryscope_core::advise::Advice;
use retryscope_core::advise::questionnaire::{all_questions, retention_answer, spec_with_answers};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::search::fix::NEVER;
use retryscope_core::search::{Bounds, Forbid, probe_notes};
use serde_json::json;
use strum::VariantArray as _;

use super::*;
use crate::probe::judge::Finding;

/// A probe in which only this check has this finding.
fn report(check: Check, finding: Finding) -> Report {
    let mut report = Report::default();
    report.retention = Some(SimDuration::secs(600));
    report.findings = Check::all().map(|check| (check, Finding::new(Status::Pass, "passed"))).collect();
    report.findings.insert(check, finding);
    report
}

fn failure(defect: Defect) -> Finding {
    let mut finding = Finding::new(Status::Fail, "failed");
    finding.defect = Some(defect);
    finding
}

fn probed(check: Check, finding: Finding) -> Contract {
    let report = report(check, finding);
    report.with_notes(report.contract())
}

/// A client with a pinned key, whose user says how long the service keeps keys.
fn client(contract: &Contract, key_lifetime: &str, retention: &str) -> RunSpec {
    let strategy = json!({ "key": "pinned", "keyLifetime": key_lifetime, "onExhausted": "escalate" });
    let file = json!({ "strategy": strategy, "fault": "none", "contract": contract });
    let run = RunSpec::from_json(&file.to_string()).unwrap();
    spec_with_answers(&run, &[&retention_answer(retention).unwrap()]).unwrap()
}

fn passes_explore(run: &RunSpec) -> bool {
    let mut search = run.exploration(Bounds { calls: 2, faults: 1, ..Bounds::default() }, Forbid::USUAL.to_vec());
    while !search.is_done() {
        search.advance(usize::MAX, || false);
    }
    search.failure().is_none() && search.coverage_gap().is_none()
}

/// Whether the recommended client resends.
fn is_resend_advised(run: &RunSpec) -> bool {
    let recommended = Advice::advise(run, &NEVER).recommended_spec();
    recommended.key_source().pin_options().is_none_or(|pin| !pin.sends_once())
}

#[test]
fn no_failure_of_any_check_leaves_a_resend_approved() {
    // Each search takes a while without optimisation, and many pairs give the same fields.
    let mut searched = Vec::new();
    let mut cases = Vec::new();
    for check in Check::all() {
        for &defect in Defect::VARIANTS {
            // A pinned key never comes with another body.
            let is_resend_safe = (check, defect) == (Check::ChangedBody, Defect::WrongReplay);
            let run = client(&probed(check, failure(defect)), "23h", "24h");
            let doubt = probe_notes::doubt_from_probe(&run);
            assert!(doubt.as_ref().is_none_or(|doubt| doubt.contains(&check.to_string())), "{check}: {doubt:?}");
            let kind = (Contract { source: None, ..run.settings().contract.clone() }, doubt.is_some());
            if !searched.contains(&(kind.clone(), is_resend_safe)) {
                searched.push((kind, is_resend_safe));
                cases.push((check, defect, run, is_resend_safe));
            }
        }
    }

    let (safe, unsafe_cases): (Vec<_>, Vec<_>) = cases.into_iter().partition(|(.., is_resend_safe)| *is_resend_safe);
    for (check, defect, run, is_resend_safe) in crate::effort::sampled(unsafe_cases, 5).chain(safe) {
        assert_eq!(passes_explore(&run), is_resend_safe, "{check}: {defect}");
        assert_eq!(is_resend_advised(&run), is_resend_safe, "{check}: {defect}");
    }
}

#[test]
fn a_key_that_is_still_locked_forbids_resending_but_another_unknown_check_does_not() {
    for is_key_still_locked in [true, false] {
        let mut finding = Finding::new(Status::Unknown, "unknown");
        finding.is_key_still_locked = is_key_still_locked;
        let contract = probed(Check::Disconnect, finding);

        assert_eq!(passes_explore(&client(&contract, "23h", "24h")), !is_key_still_locked);
        assert!(passes_explore(&client(&contract, "0s", "24h")));
    }
}

#[test]
fn a_lost_write_beside_a_conflict_forbids_resending() {
    let report = report(Check::AfterError, failure(Defect::LostWrite));

    let contract = report.with_notes(Contract { repeat: Repeat::Conflict, ..report.contract() });

    assert!(!passes_explore(&client(&contract, "23h", "24h")));
}

#[test]
fn only_a_retention_beyond_the_measured_expiry_forbids_resending() {
    let contract = probed(Check::Retention, failure(Defect::Duplicate));
    let too_long = client(&contract, "4m", "24h");

    let corrected = spec_with_answers(&too_long, &[&retention_answer("5m").unwrap()]).unwrap();

    assert!(!is_resend_advised(&too_long));
    assert!(is_resend_advised(&corrected));
}

#[test]
fn no_answer_about_the_service_removes_a_failure_that_0_2_0_saved() {
    let note = "disconnect: failed; approximated as a service crash, which explore injects by default";
    let source = json!({ "address": "POST /orders", "read": "2027-01-05", "unsaid": [note] });
    let contract = serde_json::from_value(json!({ "recorded": "before", "source": source })).unwrap();
    let file = json!({ "strategy": "pinned-key", "fault": "none", "contract": Contract::clone(&contract) });
    let run = RunSpec::from_json(&file.to_string()).unwrap();

    for answer in all_questions().iter().flat_map(|question| &question.answers).filter(|it| it.is_of_service()) {
        let answered = spec_with_answers(&run, &[answer]).unwrap();

        assert!(probe_notes::doubt_from_probe(&answered).is_some(), "{}", answer.id);
    }
}

#[test]
fn no_later_retention_hides_an_expiry_that_0_2_0_saved_without_its_wait() {
    let notes = ["retention: keys may expire sooner than the tested wait"];
    let source = json!({ "address": "POST /orders", "read": "2027-01-05", "unsaid": notes });
    let contract = serde_json::from_value(json!({ "retention": "10m", "source": source })).unwrap();

    assert!(probe_notes::doubt_from_probe(&client(&contract, "4m", "24h")).is_some());
    assert!(probe_notes::doubt_from_probe(&client(&contract, "4m", "10m")).is_none());
}

#[test]
fn every_note_is_saved_as_it_was_read() {
    let notes = json!([
        "key retention (a guess)",
        "key retention (stated by the user)",
        "history: failed in a way that a contract cannot express",
        "restart: failed; approximated as a service crash, which explore injects by default",
        "disconnect: a key was still locked when the probe stopped waiting",
        "retention: keys may expire sooner than the tested wait of 10m",
        "after-error: not measured; assumed to pass",
        "replay: not measured; keys are assumed to be ignored",
    ]);

    let parsed: Vec<Note> = serde_json::from_value(notes.clone()).unwrap();

    assert_eq!(parsed.iter().filter(|note| matches!(note, Note::Remark(_))).count(), 1);
    assert_eq!(json!(parsed), notes);
}
