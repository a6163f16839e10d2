//! One defect gives one cause, and it is the right one.

use retryscope_core::recipe;

use crate::probe::differential;
use crate::probe::machine::State::{KeyDone, KeyRunning, Main};
use crate::probe::machine::Step::{
    self, Cancel, ClaimBeforeBody, Commit, ReadAnyBody, ReadBody, Release, SendStored, Store, Work,
};
use crate::probe::machine::{Mutation, Style};
use crate::probe::run::{COUNT, DATA, OPTIONAL, in_parallel, probe, quick_cases, skip_slow};
use crate::probe::service::{Quirk, Service};

/// A service with one defect, and how to probe it.
#[derive(Clone, Copy, Debug)]
struct Subject {
    defect: Defect,
    options: &'static [&'static str],
    /// The slow checks that must run, separated by spaces.
    slow_checks: &'static str,
}

#[derive(Clone, Copy, Debug)]
enum Defect {
    Quirks(&'static [Quirk]),
    Mutation(Mutation),
}

struct Case {
    subject: Subject,
    /// Words that the reported cause must contain.
    cause: &'static str,
}

const fn with_quirks(quirks: &'static [Quirk]) -> Subject {
    Subject { defect: Defect::Quirks(quirks), options: &[], slow_checks: "" }
}

const fn mutant(mutation: Mutation) -> Subject {
    Subject { defect: Defect::Mutation(mutation), options: &[], slow_checks: "" }
}

impl Subject {
    const fn options(self, options: &'static [&'static str]) -> Self {
        Self { options, ..self }
    }

    const fn slow_checks(self, slow_checks: &'static str) -> Self {
        Self { slow_checks, ..self }
    }

    const fn has_cause(self, cause: &'static str) -> Case {
        Case { subject: self, cause }
    }
}

/// The services have similar defects, and each must get its own cause and no other.
fn assert_told_apart(cases: impl Iterator<Item = Case>) {
    in_parallel(cases, |Case { subject, cause }| {
        let skip = skip_slow(subject.slow_checks);
        let skip: &[&str] = if subject.slow_checks == ALL_SLOW { &[] } else { &[&skip] };

        let run = match subject.defect {
            Defect::Quirks(quirks) => {
                let service = Service::new(quirks);
                let run = probe(&service, &[DATA, COUNT, subject.options, skip]);
                assert_eq!(run.json()["effects"], service.rows.lock().len(), "{subject:?}");
                run
            }
            Defect::Mutation(mutation) => {
                differential::probe(mutation, Style::PLAIN, &[COUNT, subject.options, skip].concat())
            }
        };

        let reported = &run.json()["causes"];
        assert_eq!(reported.as_array().unwrap().len(), 1, "{subject:?} {reported}\n{}", run.summary());
        assert!(reported[0]["cause"].as_str().unwrap().contains(cause), "{subject:?} {reported}\n{}", run.summary());
    });
}

const ALL_SLOW: &str = "concurrent disconnect history";

#[test]
fn the_causes_of_a_plain_retry_that_runs_again_are_told_apart() {
    let only_replay = &["--skip=volatile-headers,reordered-json,missing-key", "--settle=1500ms"];
    let cases = [
        with_quirks(&[Quirk::IgnoresKey]).slow_checks("concurrent").has_cause("ignores"),
        with_quirks(&[Quirk::Workers(2)]).slow_checks("concurrent").has_cause("several workers"),
        with_quirks(&[Quirk::Workers(4), Quirk::ConstantResponse, Quirk::NoReplayMarker]).has_cause("several workers"),
        mutant(Mutation(KeyDone, &[Step::Repeat], &[Release, SendStored])).has_cause("after it has been replayed"),
        with_quirks(&[Quirk::ForgetsWhenWritten]).options(only_replay).has_cause("does not point to a single cause"),
        with_quirks(&[Quirk::Workers(3), Quirk::OrderNumbers]).slow_checks(ALL_SLOW).has_cause("several workers"),
        with_quirks(&[Quirk::Workers(2), Quirk::RefusesRepeats]).slow_checks(ALL_SLOW).has_cause("several workers"),
        mutant(Mutation(Main, &[Store], &[Release])).slow_checks("concurrent").has_cause("without a stored response"),
        with_quirks(&[Quirk::WritesOnReplay]).slow_checks(ALL_SLOW).has_cause("handler runs as well"),
        with_quirks(&[Quirk::WritesOnReplay, Quirk::RefusesRepeats]).has_cause("although the key check has failed"),
    ];

    assert_told_apart(quick_cases(4, cases));
}

#[test]
fn the_causes_of_a_race_are_told_apart() {
    let cases = [
        mutant(Mutation(KeyRunning, &[Step::Busy], &[Release, Step::Busy]))
            .slow_checks("concurrent")
            .has_cause("refused request releases"),
        mutant(Mutation(Main, &[ReadBody, Step::Claim], &[ClaimBeforeBody]))
            .slow_checks("concurrent")
            .has_cause("separate steps"),
        with_quirks(&[Quirk::NoLock]).slow_checks(ALL_SLOW).has_cause("separate steps"),
        mutant(Mutation(Main, &[Store], &[Release, Work, Store]))
            .slow_checks("history")
            .has_cause("neither locked nor stored"),
        // The refusal is so slow that no copy can follow it while the first request runs.
        mutant(Mutation(KeyRunning, &[Step::Busy], &[Release, Work, Work, Work, Work, Step::Busy]))
            .slow_checks("concurrent")
            .has_cause("could not tell which"),
    ];

    assert_told_apart(quick_cases(2, cases));
}

#[test]
fn a_copy_that_is_overtaken_does_not_blame_the_claim() {
    let subject = mutant(Mutation(KeyRunning, &[Step::Busy], &[Step::FallBehind, Release, Step::Busy]));
    // The probe may name the refusal alone, or as one of two possible causes.
    assert_told_apart([subject.slow_checks("concurrent").has_cause("refused")].into_iter());
}

#[test]
fn a_history_blames_a_hang_up_only_if_the_duplicate_needs_it() {
    let cases = [
        // With this seed, the first operation to run twice is one on which the probe hangs up.
        with_quirks(&[Quirk::NoLock])
            .options(&["--seed=1"])
            .slow_checks("history")
            .has_cause("neither locked nor stored"),
        mutant(Mutation(Main, &[Cancel, Commit, Work], &[Commit, Work, Cancel]))
            .slow_checks("history")
            .has_cause("when the client hangs up"),
    ];

    assert_told_apart(quick_cases(1, cases));
}

#[test]
fn the_causes_of_an_interrupted_request_are_told_apart() {
    let cases = [
        with_quirks(&[Quirk::WritesBeforeError]).options(OPTIONAL).has_cause("the failure releases the key"),
        with_quirks(&[Quirk::StuckOnError]).options(OPTIONAL).has_cause("skips the cleanup"),
        with_quirks(&[Quirk::StuckOnHangUp]).slow_checks("disconnect").has_cause("skips the cleanup"),
        with_quirks(&[Quirk::ForgetsOnHangUp]).slow_checks("disconnect").has_cause("when the client hangs up"),
        with_quirks(&[Quirk::RollsBackOnHangUp]).slow_checks("disconnect").has_cause("before the effect is committed"),
        mutant(Mutation(Main, &[ReadBody], &[ReadAnyBody])).slow_checks("disconnect").has_cause("incomplete body"),
        mutant(Mutation(Main, &[Store], &[])).has_cause("never stored"),
    ];

    assert_told_apart(quick_cases(1, cases));
}

#[test]
fn the_causes_of_a_wrong_response_are_told_apart() {
    let other_data = &[r#"--other-data={"item":"lamp {{unique}}"}"#, "--skip=changed-body"];
    let cases = [
        with_quirks(&[Quirk::SharedByUsers]).options(OPTIONAL).has_cause("All users share"),
        with_quirks(&[Quirk::SharedByRoutes]).options(OPTIONAL).has_cause("by key alone"),
        with_quirks(&[Quirk::IgnoresBody]).options(OPTIONAL).has_cause("payload is not compared"),
        with_quirks(&[Quirk::SharesEmptyKey, Quirk::IgnoresBody]).options(other_data).has_cause("same empty key"),
        with_quirks(&[Quirk::KeyedByPayload]).has_cause("deduplicated by payload"),
        with_quirks(&[Quirk::EmptyReplay]).slow_checks(ALL_SLOW).has_cause("whole response"),
        with_quirks(&[Quirk::ReplaysLatest, Quirk::OrderNumbers])
            .slow_checks("history")
            .has_cause("state of another key"),
    ];

    assert_told_apart(quick_cases(2, cases));
}

#[test]
fn the_causes_of_a_key_that_is_not_found_again_are_told_apart() {
    let cases = [
        with_quirks(&[Quirk::KeepsKeys(1)]).slow_checks("history").has_cause("when other keys arrive"),
        with_quirks(&[Quirk::BytesInKey]).has_cause("raw bytes"),
        with_quirks(&[Quirk::KeepsKeys(4)]).slow_checks(ALL_SLOW).has_cause("when other keys arrive"),
        with_quirks(&[Quirk::FingerprintsTracing]).has_cause("includes headers"),
        with_quirks(&[Quirk::ShortRetention]).options(&["--retention=4s"]).has_cause("before the tested time"),
        with_quirks(&[Quirk::KeysInMemory]).options(OPTIONAL).has_cause("memory of one process"),
    ];

    assert_told_apart(quick_cases(2, cases));
}

#[test]
fn a_key_that_expires_during_a_stall_does_not_blame_several_workers() {
    const EXPIRY: &[&str] = &["--retention=5s"];
    let stalling = [
        &[Quirk::ShortRetention, Quirk::Stalls][..],
        &[Quirk::ShortRetention, Quirk::Stalls, Quirk::RefusesRepeats],
        &[Quirk::ShortRetention, Quirk::Stalls, Quirk::ConstantResponse, Quirk::NoReplayMarker],
    ];
    in_parallel(stalling, |quirks| {
        let run = probe(&Service::new(quirks), &[DATA, COUNT, EXPIRY, &[&skip_slow("")]]);

        assert_eq!(run.with_status("fail"), "retention", "{quirks:?}\n{}", run.summary());
        assert!(!run.json()["causes"].to_string().contains("worker"), "{quirks:?} {}", run.json()["causes"]);
    });
}

#[test]
fn workers_are_recognised_without_a_count() {
    let run = probe(&Service::new(&[Quirk::Workers(2)]), &[DATA, &[&skip_slow("concurrent")]]);
    assert!(run.check("replay")["cause"].as_str().unwrap().contains("several workers"), "{}", run.stdout);
}

#[test]
fn separate_defects_keep_their_own_causes() {
    let options = ["--header=Authorization: ann", "--other-user=Authorization: bob", &skip_slow("concurrent")];
    let run = probe(&Service::new(&[Quirk::NoLock, Quirk::SharedByUsers]), &[DATA, &options]);
    let checks: Vec<_> =
        run.json()["causes"].as_array().unwrap().iter().map(|cause| cause["checks"].to_string()).collect();
    assert_eq!(checks, [r#"["concurrent"]"#, r#"["user-scope"]"#]);
}

#[test]
fn the_text_shows_a_cause_once() {
    let run = probe(&Service::new(&[Quirk::IgnoresKey]), &[DATA, COUNT, &["--format", "text"]]);
    assert_eq!(run.stdout.matches("Usual cause").count(), 1, "{}", run.stdout);
    let words = run.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains(&format!("{} {}", recipe::PINNING_SUMMARY, recipe::STARTER_HINT)), "{}", run.stdout);
    assert!(run.stdout.contains("Also fails:  concurrent, ") && run.stdout.lines().count() <= 36, "{}", run.stdout);
}

#[test]
fn writes_that_overwrite_each_other_are_named_without_advice_to_pin_a_key() {
    let service = Service::new(&[Quirk::OverwritesRows]);

    let run = probe(&service, &[DATA, COUNT, &["--format", "text", "--seed=1", &skip_slow("history")]]);

    assert_eq!(run.code, 1, "{}", run.stdout);
    assert!(run.stdout.contains("Usual cause: A write is lost because overlapping requests"), "{}", run.stdout);
    assert!(!run.stdout.contains(recipe::PINNING_SUMMARY), "{}", run.stdout);
}

#[test]
fn a_retry_that_is_refused_like_a_changed_payload_is_not_blamed_on_a_lock() {
    let options = [r#"--other-data={"item":"lamp"}"#, &skip_slow("")];
    let check = probe(&Service::new(&[Quirk::FingerprintsTime]), &[DATA, &options]).check("replay");
    assert_eq!(check["defect"], "retry-fails", "{check}");
    assert!(check["cause"].to_string().contains("fingerprint includes a value that changes"), "{check}");
}

#[test]
fn the_fix_for_a_stuck_key_does_not_release_a_key_that_had_an_effect() {
    let service = Service::new(&[Quirk::StuckOnError, Quirk::WritesBeforeError]);

    let check = probe(&service, &[DATA, COUNT, OPTIONAL, &[&skip_slow("")]]).check("after-error");

    assert!(check["fix"].to_string().contains("release the key only if nothing took effect"), "{check}");
}

#[test]
fn a_service_that_replays_to_every_payload_is_not_said_to_deduplicate_by_payload() {
    let options = [r#"--other-data={"item":"lamp"}"#, "--key=X-Unread-Key", &skip_slow("")];
    let service = Service::new(&[Quirk::SharesEmptyKey, Quirk::IgnoresBody]);
    let check = probe(&service, &[DATA, &options]).check("new-key");
    assert!(check["cause"].to_string().contains("does not point to a single cause"), "{check}");
}
