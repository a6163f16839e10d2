//! One defect gives one cause, and it is the right one.

use retryscope_core::internal::recipe;

use crate::probe::run::{COUNT, DATA, in_parallel, probe, quick_cases, skip_slow};
use crate::probe::service::{Quirk, Service};
use crate::support::effort::is_thorough;

#[test]
fn one_defect_gives_one_cause() {
    // The defect, the slow checks that the quick run needs, and words of the cause.
    let defects: [(&[Quirk], &str, &str); 10] = [
        (&[Quirk::IgnoresKey], "concurrent", "ignores"),
        (&[Quirk::Workers(2)], "concurrent", "several workers"),
        (&[Quirk::Workers(4), Quirk::ConstantResponse, Quirk::NoReplayMarker], "", "several workers"),
        (&[Quirk::KeepsKeys(1)], "history", "evicted"),
        (&[Quirk::Workers(3), Quirk::OrderNumbers], "", "several workers"),
        (&[Quirk::Workers(2), Quirk::RefusesRepeats], "", "several workers"),
        (&[Quirk::KeepsKeys(4)], "", "evicted"),
        (&[Quirk::NoLock], "", "separate steps"),
        (&[Quirk::WritesOnReplay], "", "handler runs as well"),
        (&[Quirk::EmptyReplay], "", "whole response"),
    ];
    in_parallel(quick_cases(4, defects), |(quirks, needed, cause)| {
        let service = Service::start(quirks);
        let skip = skip_slow(needed);
        let skip: &[&str] = if is_thorough() { &[] } else { &[&skip] };
        let run = probe(&service, &[DATA, COUNT, skip]);
        let causes = &run.json()["causes"];
        assert_eq!(causes.as_array().unwrap().len(), 1, "{quirks:?} {causes}");
        assert!(causes[0]["cause"].as_str().unwrap().contains(cause), "{quirks:?} {causes}");
        run.assert_effects_match(&service);
    });
}

#[test]
fn workers_are_recognised_without_a_count() {
    let run = probe(&Service::start(&[Quirk::Workers(2)]), &[DATA, &[&skip_slow("concurrent")]]);
    assert!(run.check("replay")["cause"].as_str().unwrap().contains("several workers"), "{}", run.stdout);
}

#[test]
fn separate_defects_keep_their_own_causes() {
    let options = ["--header=Authorization: ann", "--other-user=Authorization: bob", &skip_slow("concurrent")];
    let run = probe(&Service::start(&[Quirk::NoLock, Quirk::SharedByUsers]), &[DATA, &options]);
    let checks: Vec<_> =
        run.json()["causes"].as_array().unwrap().iter().map(|cause| cause["checks"].to_string()).collect();
    assert_eq!(checks, [r#"["concurrent"]"#, r#"["user-scope"]"#]);
}

#[test]
fn the_text_shows_a_cause_once_and_the_progress_has_an_estimate() {
    let run = probe(&Service::start(&[Quirk::IgnoresKey]), &[DATA, &["--format", "text"]]);
    assert_eq!(run.stdout.matches("Usual cause").count(), 1, "{}", run.stdout);
    let words = run.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains(&format!("{} {}", recipe::SUMMARY, recipe::NEXT_STEP)), "{}", run.stdout);
    assert!(run.stdout.contains("Also fails:  concurrent, ") && run.stdout.lines().count() <= 36, "{}", run.stdout);
    assert!(run.stderr.contains("3 of 8: concurrent, about "), "{}", run.stderr);
}

#[test]
fn a_retry_that_is_refused_like_a_changed_payload_is_not_blamed_on_a_lock() {
    let options = [r#"--other-data={"item":"lamp"}"#, &skip_slow("")];
    let check = probe(&Service::start(&[Quirk::FingerprintsTime]), &[DATA, &options]).check("replay");
    let summary = check["summary"].to_string();
    assert_eq!(check["status"], "warn", "{check}");
    assert!(summary.contains("exactly as a changed payload") && !summary.contains("lock"), "{summary}");
}

#[test]
fn a_service_that_replays_to_every_payload_is_not_said_to_deduplicate_by_payload() {
    let options = [r#"--other-data={"item":"lamp"}"#, "--key=X-Unread-Key", &skip_slow("")];
    let service = Service::start(&[Quirk::SharesEmptyKey, Quirk::IgnoresBody]);
    let check = probe(&service, &[DATA, &options]).check("new-key");
    assert!(check["cause"].to_string().contains("does not point to a single cause"), "{check}");
}
