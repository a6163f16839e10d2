//! Clients that the lab has not tested must not pass.

use std::{env, fs};

use super::{Policy, RESET, Run};
use crate::lab::sockets::{charges, open, setup};
use crate::support::effort;

/// It stops at its login, and never reaches its unsafe retries.
fn needs_token() -> Policy {
    Policy { logs_in: true, resends_after: vec![RESET, 500], ..Policy::default() }
}

#[test]
fn a_client_that_cannot_use_the_response_is_untested() {
    for last_line in effort::sampled([None, Some("unknown".to_owned())], 2) {
        let policy = Policy { last_line, ..needs_token() };
        let option_sets = [
            &["--faults", "none,lost-ack,error-after", "--expect", "1"][..],
            &["--faults", "lost-ack,none"],
            &["--faults", "none,lost-ack", "--match", "POST /charges"],
        ];
        for options in effort::sampled(option_sets, 2) {
            let options = [&["--any-path"], options].concat();
            let run = Run::of(&options, &policy);
            run.expect(1, "Save a response body");
            assert!(!run.text.contains("RETRYSCOPE_URL"), "{}", run.text);
            let table = Run::of(&[&options[..], &["--format", "json"]].concat(), &policy);
            assert_eq!(table.faults_where(|run| run["untested"] == false), [""; 0]);
        }
        Run::of(&["--any-path", "--faults", "lost-ack,error-after"], &policy).expect(1, "include none");
        Run::of(&["--any-path"], &policy).expect(1, "Save a response body");
        Run::of(&["--any-path", "--fault", "late-commit"], &policy).expect(1, "Save a response body");
    }
}

#[test]
fn a_response_body_from_a_file_lets_the_lab_find_the_duplicate() {
    let file = env::temp_dir().join(format!("retryscope-{}-response.json", std::process::id()));
    fs::write(&file, "{\"token\": \"t\"}\r\n").expect("a file");
    let body = format!("@{}", file.display());
    let options = ["--any-path", &body, "--match", "POST /charges", "--faults", "none,lost-ack"];
    Run::of(&options, &needs_token()).expect(1, "Duplicates: 1 of 2 runs");
    fs::remove_file(file).expect("it was there");
    let missing = Run::of(&options, &needs_token());
    assert!(missing.status == 2 && missing.stderr.contains("response.json"), "{}", missing.stderr);
}

#[test]
fn all_faults_include_a_gateway_error_after_the_commit() {
    for status in effort::sampled([502, 503, 504], 3) {
        let policy = Policy { resends_after: vec![status], ..Policy::default() };
        for service in [&["--any-path"][..], &["--contract", "stripe-v1"]] {
            let options = [service, &["--faults", "all", "--format", "json"]].concat();
            let duplicates = Run::of(&options, &policy).faults_where(|run| run["charges"] == 2 && run["attempts"] == 2);
            assert_eq!(duplicates, [format!("gateway-{status}")]);
            // The service stored a success, so a retry under the same key gets it.
            let options = [service, &["--fault", &duplicates[0]]].concat();
            Run::of(&options, &Policy { has_key: true, ..policy.clone() }).expect(0, "replays: 1");
        }
    }
}

#[test]
fn a_client_that_gives_up_passes_only_if_it_completes_without_a_fault() {
    let any_path = ["--any-path", "--match", "POST /charges"];
    for options in [
        &["--fault", "gateway-504"][..],
        &["--fault", "lost-request", "--at-most-once"],
        &["--faults", "lost-ack,error-after"],
        &[&any_path[..], &["--fault", "lost-ack", "--at-most-once"]].concat(),
    ] {
        for last_line in [Some("unknown".to_owned()), None] {
            // Without a last line, the client reports failed, which is true only if its request was lost.
            if last_line.is_none() && !options.contains(&"lost-request") {
                continue;
            }
            let working = Policy { last_line, ..Policy::default() };
            let run = Run::of(options, &working);
            assert!(run.status == 0 && !run.text.contains("not checked"), "{options:?}: {}", run.text);
            assert_eq!(run.stderr.matches("once more").count(), 1, "{}", run.stderr);
            Run::of(options, &Policy { never_completes: true, ..working }).expect(1, "fails even without a fault");
        }
    }
}

#[test]
fn the_added_run_is_not_listed_and_only_added_if_needed() {
    let broken = Policy { never_completes: true, ..Policy::careful() };
    let table = Run::of(&["--faults", "lost-ack,gateway-503", "--format", "json"], &broken);
    assert_eq!(table.faults_where(|_| true), ["lost-ack", "gateway-503"]);
    assert_eq!(table.faults_where(|run| run["untested"] == true && run["charges"] == 1).len(), 2);
    let retrying = Policy { has_key: true, resends_after: vec![RESET], ..Policy::default() };
    for (faults, policy) in [("lost-ack", retrying), ("none,lost-ack", Policy::careful())] {
        let run = Run::of(&["--faults", faults], &policy);
        assert!(run.status == 0 && !run.stderr.contains("once more"), "{faults}: {}", run.stderr);
    }
}

#[test]
fn a_real_service_gets_no_added_run() {
    let service = open(setup("none"));
    let url = service.url();
    let options = ["--upstream", &url, "--count", "GET /charges", "--pointer", "/charges", "--fault", "gateway-504"];
    let run = Run::of(&[&options[..], &["--at-most-once", "--settle", "10ms"]].concat(), &Policy::careful());
    run.expect(0, "it was not checked that it completes without a fault");
    assert_eq!(charges(&service), 1);
}

#[test]
fn a_client_that_never_retries_is_told_about_https() {
    let mentions_https = |faults: &str, resends_after: &[u16]| {
        let policy = Policy { has_key: true, resends_after: resends_after.to_vec(), ..Policy::default() };
        Run::of(&["--any-path", "--faults", faults], &policy).text.contains("pass --https")
    };
    assert!(mentions_https("none,lost-ack,error-after", &[]));
    assert!(!mentions_https("none,lost-ack,error-after", &[500]), "one retry shows that retries apply");
    assert!(!mentions_https("none,redelivery", &[]), "nothing failed");
}

#[cfg(unix)]
#[test]
fn a_command_that_cannot_start_is_not_blamed_on_its_url() {
    for script in ["/no/such/client", "/", "exit 126"] {
        for options in [&[][..], &["--faults", "all"], &["--any-path", "--at-most-once", "--faults", "lost-ack"]] {
            let run = Run::of_command(options, &["sh", "-c", script], &Policy::default());
            assert_eq!(run.status, 2, "{script}: {}", run.stderr);
            assert_eq!(run.stderr.matches("the client's command could not start").count(), 1, "{}", run.stderr);
            assert!(!run.text.contains("URL") && !run.stderr.contains("URL"), "{}", run.text);
        }
    }
}

#[cfg(unix)]
#[test]
fn a_client_that_fails_after_its_request_has_started_but_is_untested() {
    let own = env::current_exe().expect("this program");
    let script = "\"$0\" --ignored --exact lab::scripted::client; exit 127";
    let run = Run::of_command(&[], &["sh", "-c", script, own.to_str().expect("UTF-8")], &Policy::default());
    run.expect(1, "The client fails even without a fault");
}
