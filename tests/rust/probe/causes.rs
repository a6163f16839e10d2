//! One defect gives one cause, and it is the right one.

use retryscope_core::internal::recipe;

use self::Subject::{Mutant, Quirks};
use crate::probe::differential;
use crate::probe::machine::State::{KeyDone, KeyRunning, Main};
use crate::probe::machine::Step::{self, ClaimBeforeBody, ReadAnyBody, ReadBody, Release, SendStored, Store, Work};
use crate::probe::machine::{Body, Busy, Mutation, Repeat, Style};
use crate::probe::run::{COUNT, DATA, OPTIONAL, in_parallel, probe, quick_cases, skip_slow};
use crate::probe::service::{Quirk, Service};

/// A service with one defect.
#[derive(Clone, Copy, Debug)]
enum Subject {
    /// With the options that the defect needs.
    Quirks(&'static [Quirk], &'static [&'static str]),
    Mutant(Mutation),
}

/// Each row has a service, the slow checks that it needs, and words of its cause. The services of one call have similar
/// defects, and each must get its own cause and no other. A quick run tries the first `quick` of them.
fn assert_told_apart(quick: usize, rows: &[(Subject, &str, &str)]) {
    in_parallel(quick_cases(quick, rows), |&(subject, needed, cause)| {
        let skip = skip_slow(needed);
        let skip: &[&str] = if needed == ALL_SLOW { &[] } else { &[&skip] };
        let run = match subject {
            Quirks(quirks, options) => {
                let service = Service::start(quirks);
                let run = probe(&service, &[DATA, COUNT, options, skip]);
                assert_eq!(run.json()["effects"], service.rows.lock().len(), "{subject:?}");
                run
            }
            Mutant(mutation) => {
                let style = Style { busy: Busy::Conflict, repeat: Repeat::Marked, body: Body::Id };
                differential::probe(mutation, style, &[COUNT, skip].concat())
            }
        };
        let causes = &run.json()["causes"];
        assert_eq!(causes.as_array().unwrap().len(), 1, "{subject:?} {causes}\n{}", run.summary());
        assert!(causes[0]["cause"].as_str().unwrap().contains(cause), "{subject:?} {causes}\n{}", run.summary());
    });
}

const ALL_SLOW: &str = "concurrent disconnect history";

#[test]
fn the_causes_of_a_plain_retry_that_runs_again_are_told_apart() {
    let only_replay = &["--skip=volatile-headers,reordered-json,missing-key", "--settle=1500ms"];
    assert_told_apart(
        4,
        &[
            (Quirks(&[Quirk::IgnoresKey], &[]), "concurrent", "ignores"),
            (Quirks(&[Quirk::Workers(2)], &[]), "concurrent", "several workers"),
            (Quirks(&[Quirk::Workers(4), Quirk::ConstantResponse, Quirk::NoReplayMarker], &[]), "", "several workers"),
            (Mutant(Mutation(KeyDone, &[Step::Repeat], &[Release, SendStored])), "", "after it has been replayed"),
            (Quirks(&[Quirk::ForgetsWhenWritten], only_replay), "", "does not point to a single cause"),
            (Quirks(&[Quirk::Workers(3), Quirk::OrderNumbers], &[]), ALL_SLOW, "several workers"),
            (Quirks(&[Quirk::Workers(2), Quirk::RefusesRepeats], &[]), ALL_SLOW, "several workers"),
            (Mutant(Mutation(Main, &[Store], &[Release])), "concurrent", "without a stored response"),
            (Quirks(&[Quirk::WritesOnReplay], &[]), ALL_SLOW, "handler runs as well"),
            (Quirks(&[Quirk::WritesOnReplay, Quirk::RefusesRepeats], &[]), "", "although the key check has failed"),
        ],
    );
}

#[test]
fn the_causes_of_a_race_are_told_apart() {
    assert_told_apart(
        2,
        &[
            (
                Mutant(Mutation(KeyRunning, &[Step::Busy], &[Release, Step::Busy])),
                "concurrent",
                "refused request releases",
            ),
            (Mutant(Mutation(Main, &[ReadBody, Step::Claim], &[ClaimBeforeBody])), "concurrent", "separate steps"),
            (Quirks(&[Quirk::NoLock], &[]), ALL_SLOW, "separate steps"),
            (Mutant(Mutation(Main, &[Store], &[Release, Work, Store])), "history", "neither locked nor stored"),
            // The refusal is so slow that no copy can follow it while the first request runs.
            (
                Mutant(Mutation(KeyRunning, &[Step::Busy], &[Release, Work, Work, Work, Work, Step::Busy])),
                "concurrent",
                "could not tell which",
            ),
        ],
    );
}

#[test]
fn the_causes_of_an_interrupted_request_are_told_apart() {
    assert_told_apart(
        1,
        &[
            (Quirks(&[Quirk::WritesBeforeError], OPTIONAL), "", "the failure releases the key"),
            (Quirks(&[Quirk::StuckOnError], OPTIONAL), "", "skips the cleanup"),
            (Quirks(&[Quirk::StuckOnHangUp], &[]), "disconnect", "skips the cleanup"),
            (Quirks(&[Quirk::ForgetsOnHangUp], &[]), "disconnect", "when the client hangs up"),
            (Quirks(&[Quirk::RollsBackOnHangUp], &[]), "disconnect", "before the effect is committed"),
            (Mutant(Mutation(Main, &[ReadBody], &[ReadAnyBody])), "disconnect", "incomplete body"),
            (Mutant(Mutation(Main, &[Store], &[])), "", "never stored"),
        ],
    );
}

#[test]
fn the_causes_of_a_wrong_response_are_told_apart() {
    let other_data = &[r#"--other-data={"item":"lamp {{unique}}"}"#, "--skip=changed-body"];
    assert_told_apart(
        2,
        &[
            (Quirks(&[Quirk::SharedByUsers], OPTIONAL), "", "All users share"),
            (Quirks(&[Quirk::SharedByRoutes], OPTIONAL), "", "by key alone"),
            (Quirks(&[Quirk::IgnoresBody], OPTIONAL), "", "payload is not compared"),
            (Quirks(&[Quirk::SharesEmptyKey, Quirk::IgnoresBody], other_data), "", "same empty key"),
            (Quirks(&[Quirk::KeyedByPayload], &[]), "", "deduplicated by payload"),
            (Quirks(&[Quirk::EmptyReplay], &[]), ALL_SLOW, "whole response"),
            (Quirks(&[Quirk::ReplaysLatest, Quirk::OrderNumbers], &[]), "history", "state of another key"),
        ],
    );
}

#[test]
fn the_causes_of_a_key_that_is_not_found_again_are_told_apart() {
    assert_told_apart(
        2,
        &[
            (Quirks(&[Quirk::KeepsKeys(1)], &[]), "history", "when other keys arrive"),
            (Quirks(&[Quirk::BytesInKey], &[]), "", "raw bytes"),
            (Quirks(&[Quirk::KeepsKeys(4)], &[]), ALL_SLOW, "when other keys arrive"),
            (Quirks(&[Quirk::FingerprintsTracing], &[]), "", "includes headers"),
            (Quirks(&[Quirk::ShortRetention], &["--retention=4s"]), "", "before the tested time"),
            (Quirks(&[Quirk::KeysInMemory], OPTIONAL), "", "memory of one process"),
        ],
    );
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
    assert!(words.contains(&format!("{} {}", recipe::PINNING_SUMMARY, recipe::STARTER_HINT)), "{}", run.stdout);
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
