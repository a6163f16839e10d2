//! Inputs, output formats, saved files and exit codes.

use std::fs;

use retryscope::trace::Verdict;
use retryscope::trace::record::Reader;
use serde_json::Value;

use crate::probe::run::{
    COUNT, DATA, NO_DEADLINES, OPTIONAL, in_parallel, probe, probe_command, quick_cases, retryscope, skip_slow,
    skip_slowest,
};
use crate::probe::service::{Quirk, Service};
use crate::support::effort::is_thorough;

#[test]
fn a_dry_run_states_the_bound_and_connects_to_nothing() {
    let service = Service::start(&[]);
    let plan = probe_command(&service, &[DATA, COUNT, OPTIONAL, skip_slowest(), &["--dry-run", "--out=records"]]);
    assert_eq!((plan.code, *service.connections.lock(), fs::read_dir(&service.dir).unwrap().count()), (0, 0, 0));
    let run = probe_command(&service, &[DATA, COUNT, OPTIONAL, skip_slowest()]);
    assert!(run.stderr.contains(&format!("at most {} real write", plan.json()["requestsMax"])), "{}", run.stderr);
    run.assert_effects_match(&service);
}

#[test]
fn bad_input_exits_2_before_any_write() {
    let service = Service::start(&[]);
    fs::write(service.dir.join("taken"), "A: b\nsecret-value\n").unwrap();
    let cases: [(&[&str], &str); 14] = [
        (&["-H", "secret-value"], "--header: header 1"),
        (&["-H", "@taken"], "taken: line 2"),
        (&["-X", "GET"], "--request"),
        (&["--key", "a b"], "--key"),
        (&["--other-data", "@missing.json"], "missing.json"),
        (&["--other-data", r#"{ "item": "book {{unique}}" }"#], "must differ"),
        (&["--other-url", "/orders"], "must differ"),
        (&["-H", "X-User: a", "--other-user", "x-user: a"], "must differ"),
        (&["--second-url", "/orders"], "--second-url"),
        (&["-H", "Idempotency-Key: a b {{uuid}}"], "--key"),
        (&["--count", "DELETE /orders"], "--count"),
        (&["--count", "GET /orders", "--pointer", "/nothing"], "cannot count"),
        (&["--scenario-out", "taken"], "--force"),
        (&["--out", "taken"], "cannot create the directory"),
    ];
    for (args, message) in cases {
        let run = probe_command(&service, &[DATA, args]);
        assert!(run.code == 2 && run.stderr.contains(message) && !run.stderr.contains("secret-value"), "{run:?}");
    }
    assert_eq!(*service.writes_received.lock(), 0);
}

#[test]
fn a_rejected_first_request_exits_2_with_its_response() {
    let service = Service::start(&[]);
    let run = probe_command(&service, &[&["-d", "{}", "--scenario-out=contract.json"]]);
    assert!(run.code == 2 && run.stderr.contains(r#"422 {"error":"item is required"}"#), "{run:?}");
    assert_eq!(*service.writes_received.lock(), 1);
    assert!(!service.dir.join("contract.json").exists());
}

#[test]
fn an_unreachable_service_exits_2() {
    // Bound but not listening, so that no other process can own the port.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let run = retryscope(&Service::start(&[]), &["probe", &format!("http://{}/", socket.local_addr().unwrap())]);
    assert!(run.code == 2 && run.stderr.contains("cannot be reached"), "{run:?}");
}

#[test]
fn bodies_and_headers_are_read_from_files() {
    let service = Service::start(&[]);
    fs::write(service.dir.join("body.json"), "\u{feff}{\r\n\"item\": \"bücher\"\r\n}\r\n").unwrap();
    fs::write(service.dir.join("headers"), "\u{feff}X-A: b\r\n\r\nAuthorization: Bearer expired\r\n").unwrap();
    assert_eq!(probe_command(&service, &[&["-d", "@body.json", "-X", "put", &skip_slow("")], COUNT]).code, 0);
    assert!(probe_command(&service, &[DATA, &["-H", "@headers"]]).stderr.contains("bad token"));
}

#[test]
fn the_count_keeps_a_vendors_media_type() {
    let options = ["--header=Content-Type: application/vnd.shop+json", "--count=POST /count {}", &skip_slow("")];
    let run = probe_command(&Service::start(&[Quirk::VendorType]), &[DATA, &options]);
    assert_eq!(run.code, 0, "{run:?}");
}

#[test]
fn a_body_may_start_with_hyphens() {
    let run = probe_command(&Service::start(&[]), &[&["-d", "--boundary", "--other-data", "--other", "--dry-run"]]);
    assert_eq!(run.code, 0, "{run:?}");
}

#[test]
fn every_format_explains_a_failure_without_credentials() {
    let formats = [
        ("text", ["fail     replay", "skipped  retention         needs --retention", "Usual cause:"]),
        ("markdown", ["| `replay` | fail |", "| `retention` | skipped |", "    Fix:"]),
        ("junit", ["<failure message=\"2 effects", "<skipped message=\"needs --retention\"/>", "tests=\"15\""]),
        ("json", ["\"status\": \"fail\"", "needs --retention", "\"defect\": \"duplicate\""]),
    ];
    in_parallel(quick_cases(1, formats), |(format, expected)| {
        let service = Service::start(&[Quirk::IgnoresKey, Quirk::EchoesCredentials]);
        let url = format!("{}?sig=token-of-query", service.url);
        let data = r#"{"item":"<b>\u001b[2J","password":"token-of-body"}"#;
        let args = ["probe", &url, "-d", data, "--format", format, "--out=.", "--scenario-out=contract.json"];
        let args = [&args, NO_DEADLINES, COUNT, OPTIONAL, skip_slowest()].concat();
        let run = retryscope(&service, &args);
        for part in expected.into_iter().chain(["[redacted]"]) {
            assert!(run.code == 1 && run.stdout.contains(part), "{part}\n{}", run.stdout);
        }
        assert!(format != "junit" || !run.stdout.contains("<b>"));
        let plan = retryscope(&service, &[&args[..], &["--dry-run"]].concat());
        let files = fs::read_dir(&service.dir).unwrap().map(|file| fs::read_to_string(file.unwrap().path()).unwrap());
        for text in files.chain([run.stdout, run.stderr, plan.stdout]) {
            assert!(!text.is_empty() && !text.contains("token-of") && !text.contains('\x1b'), "{text}");
        }
    });
}

#[test]
fn the_progress_has_an_estimate() {
    let run = probe_command(&Service::start(&[]), &[DATA, &["--format", "text", "--skip=disconnect,history"]]);
    assert!(run.stderr.contains("3 of 6: concurrent, about "), "{}", run.stderr);
}

#[test]
fn a_count_command_that_never_rises_is_unknown_and_names_the_option() {
    let run = probe_command(&Service::start(&[]), &[DATA, &["--count-command=echo 7", &skip_slow("")]]);

    assert_eq!((run.code, &*run.with_status("fail")), (1, ""), "{}", run.summary());
    assert_eq!(run.check("replay")["status"], "unknown", "{}", run.summary());
    assert!(run.check("replay")["summary"].to_string().contains("--count"), "{}", run.summary());
}

#[test]
fn records_have_the_counted_effects_and_the_same_verdict() {
    let service = Service::new(&[Quirk::NoLock, Quirk::SharedByUsers, Quirk::WritesBeforeError]);
    let run = probe(&service, &[DATA, COUNT, OPTIONAL, skip_slowest(), &["--out=."]]);
    let cases = [
        ("replay", Verdict::ExactlyOnce),
        ("new-key", Verdict::ExactlyOnce),
        ("route-scope", Verdict::ExactlyOnce),
        ("history", Verdict::Duplicate),
        ("concurrent", Verdict::Duplicate),
        ("after-error", Verdict::Duplicate),
        ("user-scope", Verdict::Missing),
    ];
    for (id, verdict) in cases.into_iter().filter(|(id, _)| is_thorough() || *id != "history") {
        let mut reader = Reader::default();
        let record = fs::read_to_string(service.dir.join(format!("{id}.jsonl"))).unwrap();
        record.lines().for_each(|line| reader.line(line).unwrap());
        let trace = reader.finish().unwrap();
        assert_eq!(trace.verdict(), verdict, "{id}");
        assert!(
            run.check(id)["trials"].as_array().unwrap().iter().any(|trial| trial["effects"] == trace.ledger().len())
        );
    }
}

#[test]
fn explore_judges_a_policy_against_the_measured_contract() {
    let cases = [
        (Quirk::RequiresKey, "keys", "required", 0),
        (Quirk::IgnoresKey, "keys", "ignored", 1),
        (Quirk::WaitsForLock, "inProgress", "wait", 0),
        (Quirk::RefusesRepeats, "repeat", "conflict", 0),
        (Quirk::IgnoresBody, "mismatch", "answer", 0),
        (Quirk::StuckOnError, "recorded", "before", 2),
        (Quirk::NoLock, "inProgress", "both-run", 1),
        (Quirk::KeysInMemory, "recorded", "after", 1),
        (Quirk::ShortRetention, "retention", "4s", 1),
    ];
    in_parallel(quick_cases(2, cases), |(quirk, field, value, code)| {
        let service = Service::new(&[quirk]);
        probe(
            &service,
            &[DATA, COUNT, OPTIONAL, &["--retention=4s", "--skip=history,disconnect", "--scenario-out=contract.json"]],
        );
        let scenario: Value = serde_json::from_slice(&fs::read(service.dir.join("contract.json")).unwrap()).unwrap();
        assert_eq!(scenario["contract"][field], value, "{scenario}");
        let is_guess =
            scenario["contract"]["source"]["unsaid"].as_array().unwrap().contains(&"key retention (a guess)".into());
        assert_eq!(is_guess, scenario["contract"]["keys"] != "ignored", "{scenario}");
        let run = retryscope(&service, &["explore", "contract.json", "--faults=1", "--outcomes=all"]);
        assert_eq!(run.code, code, "{quirk:?} {run:?}");
    });
}

#[test]
fn explore_injects_the_crash_that_the_scenario_announces() {
    for (quirk, has_crash) in quick_cases(1, [(Quirk::KeysInMemory, true), (Quirk::IgnoresKey, false)]) {
        let service = Service::new(&[quirk]);
        let options = ["--retention=100ms", "--skip=history,disconnect", "--scenario-out=contract.json"];
        probe(&service, &[DATA, COUNT, OPTIONAL, &options]);
        let scenario = fs::read_to_string(service.dir.join("contract.json")).unwrap();
        assert_eq!(scenario.contains("crash, which explore injects by default"), has_crash, "{scenario}");
        let run = retryscope(&service, &["explore", "contract.json", "--faults=1", "--format=json"]);
        let report = run.json();
        let mut assumptions = report["assumptions"].as_array().unwrap().iter();
        let meets_crash = assumptions.any(|it| it["name"] == "no-service-crash" && it["failed"] == true);
        assert_eq!(meets_crash, has_crash, "{run:?}");
    }
}

#[test]
fn the_scenario_says_if_a_duplicate_after_an_error_is_only_assumed() {
    let cases = [
        (Quirk::KeysInMemory, "--skip=history,disconnect", true),
        (Quirk::KeysInMemory, "--skip=history,disconnect,after-error", true),
        (Quirk::WritesBeforeError, "--skip=history,disconnect", false),
    ];
    in_parallel(quick_cases(1, cases), |(quirk, skip, is_assumed)| {
        let service = Service::new(&[quirk]);

        probe(&service, &[DATA, COUNT, OPTIONAL, &[skip, "--scenario-out=contract.json"]]);

        let scenario: Value = serde_json::from_slice(&fs::read(service.dir.join("contract.json")).unwrap()).unwrap();
        let unsaid = scenario["contract"]["source"]["unsaid"].to_string();
        assert_eq!(scenario["contract"]["recorded"], "after", "{scenario}");
        assert_eq!(unsaid.contains("after-error: no duplicate was seen"), is_assumed, "{unsaid}");
        assert!(!unsaid.contains("after-error: not measured; assumed to pass"), "{unsaid}");
    });
}

#[test]
fn a_resend_is_approved_on_a_condition_unless_an_error_after_the_effect_was_measured() {
    const FAILING: &[&str] = &[r#"--failing-data={"item":"boom"}"#];
    struct Case {
        quirks: &'static [Quirk],
        options: &'static [&'static [&'static str]],
        is_measured: bool,
    }
    let keeps_key = &[Quirk::StoresErrors, Quirk::WritesBeforeError];
    let cases = [
        Case { quirks: &[], options: &[COUNT], is_measured: false },
        Case { quirks: keeps_key, options: &[COUNT, FAILING], is_measured: true },
        Case { quirks: &[], options: &[COUNT, FAILING], is_measured: false },
        Case { quirks: keeps_key, options: &[FAILING], is_measured: false },
    ];
    in_parallel(quick_cases(1, cases), |Case { quirks, options, is_measured }| {
        let service = Service::new(quirks);
        probe(&service, &[DATA, &options.concat(), &["--skip=history,disconnect", "--scenario-out=service.json"]]);

        let advise = retryscope(&service, &["advise", "service.json", "--answer=retention=24h", "--format=text"]);
        let explore = retryscope(&service, &["explore", "service.json", "--faults=1"]);
        let with_guess = retryscope(&service, &["advise", "service.json", "--format=text"]);

        assert_eq!(with_guess.stdout.contains("--failing-data"), !is_measured, "{with_guess:?}");
        for run in [&advise, &explore] {
            let text = run.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
            assert_eq!(run.code, 0, "{run:?}");
            assert_eq!(text.contains("error after the effect never frees the key"), !is_measured, "{text}");
            assert_eq!(text.contains("--failing-data"), !is_measured, "{text}");
            assert!(is_measured || !text.contains("server errors"), "{text}");
        }
    });
}
