//! The status of each check, compared with the service's own rows.

use std::sync::Arc;

use crate::probe::run::{COUNT, DATA, OPTIONAL, in_parallel, probe, quick_cases, skip_slow, skip_slowest};
use crate::probe::service::{Quirk, Service};
use crate::support::effort::{is_thorough, sampled};

const SECOND_URL: &str = "http://127.0.0.1:2";
const DEFAULT_CHECKS: &str = "replay concurrent disconnect new-key volatile-headers reordered-json history";

#[test]
fn a_correct_service_passes_every_run() {
    in_parallel(quick_cases(1, 0..4), |_| {
        let service = Service::new(&[]);
        let run = probe(&service, &[&["--data", r#"{"item":"book"}"#], COUNT]);
        assert_eq!((run.code, &*run.with_status("pass")), (0, DEFAULT_CHECKS), "{}", run.summary());
        run.assert_effects_match(&service);
    });
}

#[test]
fn each_defect_fails_its_check() {
    let cases = [
        (Quirk::EmptyReplay, "replay", "other-result"),
        (Quirk::ForgetsOnHangUp, "disconnect", "duplicate"),
        (Quirk::StuckOnHangUp, "disconnect", "stuck-key"),
        (Quirk::IgnoresBody, "changed-body", "wrong-replay"),
        (Quirk::RollsBackOnHangUp, "disconnect", "lost-write"),
        (Quirk::LeaksInRefusal, "user-scope", "wrong-replay"),
        (Quirk::BodyInKey, "changed-body", "duplicate"),
        (Quirk::FingerprintsTracing, "volatile-headers", "retry-fails"),
        (Quirk::SharedByUsers, "user-scope", "wrong-replay"),
        (Quirk::SharedByRoutes, "route-scope", "wrong-replay"),
        (Quirk::StuckOnError, "after-error", "stuck-key"),
        (Quirk::WritesBeforeError, "after-error", "duplicate"),
        (Quirk::ShortRetention, "retention", "duplicate"),
        (Quirk::KeysInMemory, "restart", "duplicate"),
        (Quirk::NoLock, "concurrent", "duplicate"),
        (Quirk::KeyedByPayload, "new-key", "wrong-replay"),
    ];
    in_parallel(sampled(cases, 5), |(quirk, check, defect)| {
        let extra: &[&str] = match quirk {
            Quirk::ShortRetention => &["--retention=4s"],
            // This defect also causes a real duplicate there.
            Quirk::KeyedByPayload => &["--skip=changed-body"],
            _ => &[],
        };
        let service = Service::new(&[quirk]);
        let run = probe(&service, &[DATA, COUNT, OPTIONAL, extra, &[&skip_slow(check)]]);
        let actual = (run.code, &*run.with_status("fail"), &*run.with_status("unknown"));
        assert_eq!(actual, (1, check, ""), "{quirk:?}\n{}", run.summary());
        assert_eq!(run.check(check)["defect"], defect, "{quirk:?}");
        run.assert_effects_match(&service);
    });
}

#[test]
fn no_defect_passes_its_check_with_weaker_evidence() {
    let defects = [
        (Quirk::IgnoresKey, "replay"),
        (Quirk::SharedByUsers, "user-scope"),
        (Quirk::NoLock, "concurrent"),
        (Quirk::ForgetsOnHangUp, "disconnect"),
        (Quirk::IgnoresBody, "changed-body"),
        (Quirk::KeyedByPayload, "new-key"),
        (Quirk::SharedByRoutes, "route-scope"),
        (Quirk::WritesBeforeError, "after-error"),
        (Quirk::KeysInMemory, "restart"),
    ];
    in_parallel(quick_cases(1, defects), |(defect, check)| {
        let skip = skip_slow(check);
        let status = |quirks: &[Quirk], count| {
            probe(&Service::new(quirks), &[DATA, count, OPTIONAL, &[&skip]]).check(check)["status"].clone()
        };
        let opaque = [defect, Quirk::NoReplayMarker, Quirk::ConstantResponse];
        assert_eq!(status(&opaque, COUNT), "fail", "{defect:?}");
        assert_ne!(status(&opaque, &[]), "pass", "{defect:?}");
        let by_ids = match check {
            "disconnect" | "after-error" | "new-key" => "unknown",
            _ => "fail",
        };
        assert_eq!(status(&[defect, Quirk::NoReplayMarker], &[]), by_ids, "{defect:?}");
    });
}

#[test]
fn correct_variations_pass_and_harmless_deviations_warn() {
    let cases: [(&[Quirk], &[&str], &str); 19] = [
        (&[], &[], ""),
        (&[Quirk::RequiresKey], &[], ""),
        (&[Quirk::WaitsForLock], &[], ""),
        (&[Quirk::Gzip], &[], ""),
        (&[Quirk::NoReplayMarker, Quirk::ConstantResponse], &[], ""),
        (&[Quirk::Queued], &[], ""),
        (&[Quirk::TwoRowsPerOrder], &[], ""),
        (&[Quirk::CountsPerUser], &[], ""),
        (&[Quirk::KeyInBody], &["--key=ref"], ""),
        (&[Quirk::OrderNumbers], &[], ""),
        (&[Quirk::ShortKeys], &["--header=Idempotency-Key: k-{{unique}}"], ""),
        (&[Quirk::RefusesRepeats, Quirk::StoresErrors, Quirk::WritesBeforeError], &[], "replay"),
        (&[Quirk::RawFingerprint], &[], "reordered-json"),
        (&[Quirk::StoresErrors], &[], "after-error"),
        (&[Quirk::AcceptsHalfBody], &[], "disconnect"),
        (&[Quirk::LosesLocation], &[], "replay"),
        (&[Quirk::RefusesRepeats], &[], "replay"),
        (&[Quirk::UniqueItems], &[], "new-key"),
        (&[Quirk::UniqueItems, Quirk::OrderNumbers], &[], "new-key"),
    ];
    let is_quick = |(quirks, ..): &(&[Quirk], _, _)| matches!(quirks, [Quirk::RawFingerprint]);
    in_parallel(cases.into_iter().filter(|case| is_thorough() || is_quick(case)), |(quirks, extra, warnings)| {
        let service = Service::new(quirks);
        // These change how overlapping or abandoned requests look. For the others, the quick checks are enough.
        let overlaps = matches!(
            quirks,
            [] | [Quirk::WaitsForLock
                | Quirk::Queued
                | Quirk::TwoRowsPerOrder
                | Quirk::AcceptsHalfBody
                | Quirk::UniqueItems]
        );
        let (skip, skipped) =
            if overlaps { (&[][..], "") } else { (&["--skip=disconnect,history"][..], "disconnect history") };
        let options = ["--retention=100ms", "--second-url", SECOND_URL];
        let run = probe(&service, &[DATA, COUNT, OPTIONAL, &options, extra, skip]);
        let actual = (run.code, &*run.with_status("warn"), &*run.with_status("skipped"));
        assert_eq!(actual, (0, warnings, skipped), "{quirks:?}\n{}", run.summary());
    });
}

#[test]
fn a_lock_that_looks_like_a_handler_error_does_not_pass() {
    let run =
        probe(&Service::new(&[Quirk::StuckOnError, Quirk::LockIs500]), &[DATA, COUNT, OPTIONAL, &[&skip_slow("")]]);
    assert_eq!(run.check("after-error")["defect"], "stuck-key", "{}", run.summary());
}

#[test]
fn an_error_that_is_replayed_as_a_success_fails_for_its_lost_status() {
    let cases: [(&[Quirk], &[&str], &str); 5] = [
        (&[Quirk::NoReplayMarker], COUNT, "lost-write"),
        (&[], &[], "lost-write"),
        (&[Quirk::ErrorWithoutSign], COUNT, "lost-write"),
        (&[Quirk::ErrorWithoutSign], &[], "lost-write"),
        (&[Quirk::WritesBeforeError], COUNT, "other-result"),
    ];
    in_parallel(sampled(cases, 3), |(quirks, count, defect)| {
        let service = Service::new(&[&[Quirk::StoresErrors, Quirk::LosesStatus], quirks].concat());

        let run = probe(&service, &[DATA, count, OPTIONAL, &[&skip_slow("")]]);

        let check = run.check("after-error");
        assert_eq!(check["defect"], defect, "{quirks:?}\n{}", run.summary());
        assert_eq!(check["summary"], "the retry got the body of the 500, but with the status 200", "{quirks:?}");
        assert!(check["fix"].as_str().unwrap().starts_with("Store the status"), "{check}");
    });
}

#[test]
fn a_second_instance_must_share_the_keys() {
    let service = Service::new(&[Quirk::KeyedByInstance]);
    let run = probe(&service, &[DATA, COUNT, &["--second-url", SECOND_URL, &skip_slow("")]]);
    assert_eq!(run.with_status("fail"), "second-instance", "{}", run.summary());
}

#[test]
fn a_key_in_the_path_passes() {
    let mut service = Service::new(&[Quirk::KeyInPath]);
    Arc::get_mut(&mut service).unwrap().url += "/{{uuid}}";
    let run = probe(&service, &[&["-X", "PUT"], DATA, COUNT, skip_slowest()]);
    assert_eq!((run.code, &*run.with_status("warn")), (0, ""), "{}", run.summary());
}

#[test]
fn a_rate_limit_is_waited_for() {
    in_parallel(quick_cases(1, [true, false]), |is_sequential| {
        let service = Service::new(&[Quirk::RateLimit]);
        let skip: &[&str] = if is_sequential { &["--skip=concurrent,disconnect,history"] } else { &[] };
        let run = probe(&service, &[DATA, COUNT, OPTIONAL, skip]);
        assert_eq!(run.code, 0, "{}", run.summary());
        assert!(!is_sequential || *service.early_requests.lock() == 0);
        run.assert_effects_match(&service);
    });
}

#[test]
fn a_used_up_quota_is_named_and_finished_checks_keep_their_results() {
    struct Case {
        writes: u64,
        status: u16,
        passed: &'static str,
    }
    // `replay` sends 4 requests, `new-key` and `volatile-headers` 2 each, `missing-key` 1, and `reordered-json` 2.
    let cases = [
        Case { writes: 7, status: 429, passed: "replay new-key" },
        // Only the final test of the count is refused.
        Case { writes: 11, status: 429, passed: "replay new-key volatile-headers" },
        Case { writes: 11, status: 503, passed: "replay new-key volatile-headers" },
        Case { writes: 6, status: 429, passed: "replay new-key" },
        Case { writes: 4, status: 429, passed: "replay" },
    ];
    in_parallel(quick_cases(3, cases), |Case { writes, status, passed }| {
        let service = Service::new(&[Quirk::Quota { writes, status }]);

        let run = probe(&service, &[DATA, COUNT, &[&skip_slow("")]]);

        assert_eq!(run.code, 1, "{}", run.summary());
        assert_eq!(run.with_status("pass"), passed, "{}", run.summary());
        assert_eq!(run.with_status("fail"), "", "{}", run.summary());
        for check in run.checks().iter().filter(|check| check["status"] == "unknown") {
            assert!(check["summary"].to_string().contains(&status.to_string()), "{}", run.summary());
        }
    });
}

#[test]
fn a_503_that_a_new_key_gets_too_fails_no_check() {
    // The limit is reached at a retry of `replay`, at that of `volatile-headers`, and at `missing-key`.
    in_parallel([1, 7, 8], |writes| {
        let service = Service::new(&[Quirk::BareLimit(writes)]);

        let run = probe(&service, &[DATA, COUNT, &[&skip_slow("")]]);

        assert_eq!(
            (run.code, run.with_status("fail") + &run.with_status("warn")),
            (1, String::new()),
            "{}",
            run.summary()
        );
        assert!(run.summary().contains("a new key got 503 too"), "{}", run.summary());
    });
}

#[test]
fn a_full_page_is_not_taken_for_a_defect_if_a_rate_limit_prevents_the_test_of_the_count() {
    // The fifth row is from `missing-key`, so its second order is not counted. The next request tests the count.
    let service = Service::new(&[Quirk::PageOfFive, Quirk::ConstantResponse, Quirk::Quota { writes: 10, status: 429 }]);
    let options = [r#"--other-data={"item":"lamp"}"#, "--skip=changed-body", &skip_slow("")];

    let run = probe(&service, &[DATA, COUNT, &options]);

    assert_eq!(run.with_status("fail"), "", "{}", run.summary());
    assert!(run.check("missing-key")["summary"].to_string().contains("rate limit"), "{}", run.summary());
}

#[test]
fn a_leak_is_found_without_an_id_or_a_shared_count() {
    in_parallel([COUNT, &[]], |count| {
        let service = Service::new(&[Quirk::SharedByUsers, Quirk::CountsPerUser, Quirk::OrderNumbers]);
        let run = probe(&service, &[DATA, count, OPTIONAL, &["--skip=concurrent,disconnect,history"]]);
        assert_eq!(run.with_status("fail"), "user-scope", "{}", run.summary());
    });
}

#[test]
fn a_correct_service_passes_without_a_count_if_it_shows_its_replays() {
    let cases = [&[Quirk::StoresErrors][..], &[Quirk::StoresErrors, Quirk::WaitsForLock]];
    in_parallel(quick_cases(1, cases), |quirks| {
        let run = probe(&Service::new(quirks), &[DATA, OPTIONAL, &[&skip_slow("disconnect")]]);

        assert_eq!(run.code, 0, "{quirks:?}\n{}", run.summary());
        assert_eq!(run.json()["evidence"], "responses");
    });
}

#[test]
fn an_interrupted_request_needs_a_count_or_a_replay_marker() {
    let cases = [
        (&[Quirk::NoReplayMarker][..], "disconnect after-error"),
        // The key is released, so the retry runs the failing handler again.
        (&[], "after-error"),
        (&[Quirk::RefusesRepeats], "after-error"),
    ];
    in_parallel(quick_cases(1, cases), |(quirks, unknown)| {
        let options = [DATA, OPTIONAL, &["--skip=concurrent"]].concat();

        let uncounted = probe(&Service::new(quirks), &[&options]);
        let counted = probe(&Service::new(quirks), &[&options, COUNT]);

        assert_eq!((uncounted.code, &*uncounted.with_status("unknown")), (1, unknown), "{}", uncounted.summary());
        for check in unknown.split(' ') {
            assert!(uncounted.check(check)["summary"].to_string().contains("pass --count"), "{}", uncounted.summary());
        }
        assert_eq!(uncounted.check("history")["status"], "warn", "{}", uncounted.summary());
        assert_eq!(counted.code, 0, "{}", counted.summary());
    });
}

#[test]
fn a_hang_up_that_needs_a_count_does_not_end_the_check() {
    let service = Service::new(&[Quirk::NoReplayMarker]);

    let check = probe(&service, &[DATA, &[&skip_slow("disconnect")]]).check("disconnect");

    // The request that breaks off in its body is the last trial.
    assert!(check["trials"].to_string().contains("truncated"), "{check}");
}

#[test]
fn an_identical_retry_must_not_be_refused_as_a_changed_request() {
    struct Case {
        refusal: Quirk,
        options: &'static [&'static str],
        status: &'static str,
    }
    const OTHER_DATA: &[&str] = &[r#"--other-data={"item":"lamp"}"#];
    let case = |code, message, options, status| Case { refusal: Quirk::RefusesUsedKey(code, message), options, status };
    let cases = [
        case(422, "the payload does not match", &[], "fail"),
        case(422, "the key was already used with a different payload", &[], "fail"),
        case(400, "keys can only be used with the same parameters", OTHER_DATA, "fail"),
        case(400, "bad request", OTHER_DATA, "fail"),
        case(400, "bad request", &[], "warn"),
        case(409, "the key was already used with a different payload", OTHER_DATA, "warn"),
        case(422, "the key is already used", OTHER_DATA, "warn"),
        case(422, "the order was already placed, so do not retry", &[], "warn"),
        case(422, "$ORIGINAL", &[], "warn"),
    ];
    in_parallel(cases, |Case { refusal, options, status }| {
        let run = probe(&Service::new(&[refusal]), &[DATA, COUNT, options, &[&skip_slow("")]]);

        assert_eq!(run.check("replay")["status"], status, "{refusal:?}\n{}", run.summary());
        assert_eq!(run.code, i32::from(status == "fail"), "{refusal:?}\n{}", run.summary());
    });
}

#[test]
fn the_count_reveals_duplicates_behind_a_perfect_replay() {
    let cases: [(&[Quirk], &[&str]); 3] = [
        (&[Quirk::WritesOnReplay], &[]),
        (&[Quirk::WritesLateOnReplay], &["--settle=1s"]),
        (&[Quirk::IgnoresKey, Quirk::Queued, Quirk::ConstantResponse], &["--settle=1s"]),
    ];
    in_parallel(quick_cases(1, cases), |(quirks, settle)| {
        let service = Service::new(quirks);
        let run = probe(&service, &[DATA, COUNT, settle, &["--skip=concurrent,disconnect,reordered-json,history"]]);
        assert_eq!(run.with_status("fail"), "replay volatile-headers", "{quirks:?}\n{}", run.summary());
        run.assert_effects_match(&service);
    });
}

#[test]
fn a_late_duplicate_fails_without_settle() {
    let skip = skip_slow("concurrent disconnect");
    assert_eq!(probe(&Service::new(&[Quirk::WritesLateOnReplay]), &[DATA, COUNT, &[&skip]]).code, 1);
}

#[test]
fn an_unusable_setup_is_unknown_and_names_the_option() {
    let fixed_data = &["-d", r#"{"item":"book"}"#][..];
    let cases: [(&[Quirk], &[&[_]], _, _); 10] = [
        (&[Quirk::PageOfFive], &[DATA, COUNT], "concurrent", "--count"),
        (&[Quirk::PageFullAfterError, Quirk::WritesBeforeError], &[DATA, COUNT, OPTIONAL], "after-error", "--count"),
        (&[Quirk::SlowWorker], &[DATA, COUNT], "concurrent", "--settle"),
        (&[Quirk::OtherWriter], &[DATA, COUNT], "replay", "--settle"),
        (&[Quirk::UniqueItems], &[fixed_data, COUNT], "disconnect", "{{unique}}"),
        (&[Quirk::NoReplayMarker, Quirk::ConstantResponse], &[DATA], "replay", "--count"),
        (&[Quirk::IgnoresBody], &[DATA, COUNT, &["--other-data={}"]], "changed-body", "--other-data"),
        (
            &[Quirk::SharedByUsers],
            &[DATA, &["--other-user=Authorization: Bearer expired"]],
            "user-scope",
            "--other-user",
        ),
        (&[], &[DATA, COUNT, &[r#"--failing-data={"item":"fine"}"#]], "after-error", "--failing-data"),
        (&[], &[DATA, COUNT, &["--restart-command=exit 3"]], "restart", "--restart-command"),
    ];
    in_parallel(sampled(cases, 3), |(quirks, args, id, option)| {
        let skip = skip_slow(id);
        let skip: &[&str] = if is_thorough() { &[] } else { &[&skip] };
        let run = probe(&Service::new(quirks), &[&args.concat(), skip]);
        let check = run.check(id);
        assert_eq!((run.code, &*run.with_status("fail")), (1, ""), "{quirks:?}\n{}", run.summary());
        assert!(
            check["status"] == "unknown" && check["summary"].as_str().unwrap().contains(option),
            "{}",
            run.summary()
        );
    });
}

#[test]
fn a_conflict_may_be_a_lock_until_something_shows_otherwise() {
    let cases: [(&str, &str, &[&str], &str, i32); 5] = [
        ("Conflict", "", &[], "unknown", 1),
        ("busy, hold on", "", &[], "unknown", 1),
        ("busy, hold on", "", &["--retention=1s"], "warn", 0),
        ("Conflict", "concurrent", &[], "warn", 0),
        ("already processed", "", &[], "warn", 0),
    ];
    in_parallel(cases, |(message, needed, extra, status, code)| {
        let run = probe(&Service::new(&[Quirk::Conflict(message)]), &[DATA, COUNT, &[&skip_slow(needed)], extra]);
        assert_eq!((run.code, &*run.with_status(status)), (code, "replay"), "{message}: {}", run.summary());
    });
}

#[test]
fn a_lock_is_recognised_behind_a_success_or_another_temporary_error() {
    let cases: [(&[Quirk], &str, &str); 6] = [
        (&[Quirk::FailsAsLocked, Quirk::StuckOnError], "", "after-error"),
        (&[Quirk::FailsAsLocked], "", ""),
        (&[Quirk::LockIsSuccess(200), Quirk::StuckOnHangUp], "disconnect", "disconnect"),
        (&[Quirk::LockIsSuccess(202), Quirk::StuckOnHangUp], "disconnect", "disconnect"),
        (&[Quirk::LockIsSuccess(200)], "concurrent history", ""),
        (&[Quirk::LockIsSuccess(202)], "concurrent history", ""),
    ];
    in_parallel(quick_cases(2, cases), |(quirks, needed, failing)| {
        let run = probe(&Service::new(quirks), &[DATA, COUNT, OPTIONAL, &[&skip_slow(needed)]]);
        let actual = (&*run.with_status("fail"), &*run.with_status("unknown"));
        assert_eq!(actual, (failing, ""), "{quirks:?}\n{}", run.summary());
        assert!(failing.is_empty() || run.check(failing)["defect"] == "stuck-key", "{}", run.summary());
    });
}

#[test]
fn another_operations_result_fails_whatever_its_id_is_called() {
    let service = Service::new(&[Quirk::ReplaysLatest, Quirk::OrderNumbers]);
    let run = probe(&service, &[DATA, COUNT, &[&skip_slow("history")]]);
    assert_eq!(run.with_status("fail"), "history", "{}", run.summary());
}

#[test]
fn an_equal_first_id_proves_no_replay_if_another_id_changes() {
    let duplicates = &[Quirk::TwoIds, Quirk::WritesOnReplay];
    let cases: [(&[Quirk], &[&str], &str); 3] =
        [(duplicates, &[], "unknown"), (duplicates, COUNT, "fail"), (&[Quirk::TwoIds], &[], "pass")];
    in_parallel(cases, |(quirks, count, status)| {
        let run = probe(&Service::new(quirks), &[DATA, count, &[&skip_slow("")]]);
        assert_eq!(run.check("replay")["status"], status, "{}", run.summary());
    });
}

#[test]
fn an_equal_id_proves_no_replay_if_any_other_value_changes() {
    let bodies = [r#"{"cartId": $ID, "number": $ROWS}"#, r#"{"id": $ID, "payment": {"id": "p$ROWS"}}"#];
    in_parallel(bodies, |body| {
        let replay_check = |quirks| probe(&Service::new(quirks), &[DATA, &[&skip_slow("")]]).check("replay");
        let sound = [Quirk::Responds(body)];
        let duplicating = [Quirk::Responds(body), Quirk::WritesOnReplay];

        let doubted = replay_check(&duplicating[..]);

        assert_eq!(doubted["status"], "unknown", "{doubted}");
        assert!(doubted["summary"].as_str().unwrap().starts_with("a repeat changed \""), "{doubted}");
        assert_eq!(replay_check(&sound[..])["status"], "pass", "{body}");
    });
}

#[test]
fn a_failure_under_the_second_key_is_reported_with_its_own_status() {
    let service = Service::new(&[Quirk::UniqueItems, Quirk::UnhandledConflict]);
    let run = probe(&service, &[DATA, COUNT, &[&skip_slow("")]]);
    assert!(run.check("new-key").to_string().contains("a new operation got 500"), "{}", run.summary());
}

#[test]
fn the_order_of_members_is_said_to_be_tested_only_if_there_are_two() {
    let summary = |data| {
        let run = probe(&Service::new(&[]), &[&["-d", data, &skip_slow("")], COUNT]);
        assert_eq!(run.check("reordered-json")["status"], "pass", "{}", run.summary());
        run.check("reordered-json")["summary"].to_string()
    };

    let one_member = summary(r#"{"item":"book"}"#);
    let two_members = summary(r#"{"item":"book","copies":2}"#);

    assert!(one_member.contains("the order was not tested") && !one_member.contains("reordered"), "{one_member}");
    assert!(two_members.contains("with reordered JSON") && !two_members.contains("not tested"), "{two_members}");
}
