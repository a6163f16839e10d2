//! The advice for a failed run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::{env, fs, thread};

use retryscope_core::recipe;
use serde_json::Value;

use super::{Policy, RESET, Run};
use crate::lab::proxy::server::{Server, respond, serve};
use crate::lab::sockets::in_parallel;
use crate::support::effort;

/// The options that the advice of a table in JSON names, with their values.
fn advised_options(run: &Run) -> BTreeMap<String, Option<String>> {
    let table: Value = serde_json::from_str(&run.text).expect("JSON");
    let mut options = BTreeMap::new();
    for fix in table["runs"].as_array().expect("runs").iter().filter_map(|run| run["advice"]["fix"].as_str()) {
        // The hint names an option of another command.
        let fix = fix.replace(recipe::STARTER_HINT, "");
        let mut words = fix.split(' ').map(|word| word.trim_end_matches([',', '.']).to_owned());
        while let Some(option) = words.find(|word| word.starts_with("--")) {
            let value = if option == "--at-most-once" { None } else { words.next() };
            // That advice is for a client that cannot parse an error, and has a test of its own.
            if option != "--error-body" {
                options.insert(option, value);
            }
        }
    }
    options
}

/// A shortened delay is a problem only under `--at-most-once`, so the advice may come in two steps.
#[test]
#[ignore = "slow: it runs all faults up to three times for each client"]
fn a_correct_client_passes_after_it_follows_the_advice() {
    let keyless = Policy::careful().with_timeout();
    let keyed = Policy { has_key: true, resends_after: vec![RESET, 500, 502, 503, 504], ..keyless.clone() };
    let cases = [
        (&keyed, "--any-path"),
        (&keyed, "--any-path --contract keyed"),
        (&keyed, "--any-path --at-most-once"),
        (&keyed, "--contract stripe-v1"),
        (&keyed, ""),
        (&keyless, "--any-path"),
        (&keyless, "--any-path --at-most-once"),
        (&keyless, "--contract github-create-issue"),
        (&keyless, ""),
    ];
    thread::scope(|scope| {
        scope.spawn(|| with_side_requests(&keyed).iter().for_each(follow_first_advice));
        in_parallel(cases, |(policy, service)| follow_advice(policy, service));
    });
}

fn follow_advice(policy: &Policy, service: &str) {
    let mut advised: BTreeMap<String, Option<String>> = BTreeMap::new();
    for step in 0.. {
        let mut options = vec!["--faults", "all", "--format", "json"];
        options.extend(service.split_whitespace());
        options.extend(
            advised.iter().flat_map(|(name, value)| [Some(name), value.as_ref()]).flatten().map(String::as_str),
        );
        let run = Run::of(&options, policy);
        if run.status == 0 {
            assert!(step > 0, "{options:?} needs no advice");
            let copies = run.faults_where(|run| run["fault"] == "redelivery" || run["fault"] == "concurrent");
            assert_eq!(copies.len() == 2, policy.has_key && !service.contains("--at-most-once"), "{options:?}");
            break;
        }
        assert!(run.status == 1 && step < 2, "{options:?}: {}\n{}", run.text, run.stderr);
        advised.extend(advised_options(&run));
    }
}

fn with_side_requests(client: &Policy) -> Vec<Policy> {
    let mut clients = Vec::new();
    for paths in [&["/queued-logs"][..], &["/logs"], &["/search"], &["/search", "/queued-logs"], &[]] {
        for (logs_in, refreshes) in [(false, true), (true, false), (false, false)] {
            let side_paths = paths.iter().map(ToString::to_string).collect();
            clients.push(Policy { logs_in, refreshes, side_paths, ..client.clone() });
        }
    }
    clients
}

/// Deduplicates charges by key, and accepts every token that has not expired.
fn upstream() -> Server {
    let keys = Mutex::new(BTreeSet::new());
    serve(move |request, stream| {
        let mut keys = keys.lock().expect("no panic");
        let is_expired = request.headers.get("authorization").is_some_and(|token| token.ends_with("expired"));
        match request.line.as_str() {
            "GET /count" => respond(stream, 200, "", keys.len().to_string()),
            "POST /charges" if is_expired => respond(stream, 401, "", "{}"),
            "POST /charges" => {
                keys.insert(request.headers["idempotency-key"].clone());
                respond(stream, 201, "", format!(r#"{{"id":{}}}"#, keys.len()));
            }
            "POST /queued-logs" => respond(stream, 202, "", "{}"),
            _ => respond(stream, 200, "", r#"{"token":"t"}"#),
        }
    })
}

/// A client with side requests passes at once, or is told to pass `--match` and passes then.
fn follow_first_advice(policy: &Policy) {
    let server = upstream();
    let url = server.url();
    let proxy = ["--upstream", &url, "--count", "GET /count", "--settle", "1ms"];
    let faults =
        if effort::is_thorough() { "none,lost-ack,lost-request,error-after,concurrent" } else { "none,lost-ack" };
    for service in effort::sampled([&proxy[..], &["--any-path", r#"{"token":"t"}"#]], 2) {
        let options = [service, &["--faults", faults, "--expect", "1", "--format", "json"]].concat();
        let first = Run::of(&options, policy);
        if first.status == 0 {
            continue;
        }

        let has_other_advice = |run: &Value| {
            run["advice"]["fix"].as_str().is_some_and(|fix| !fix.starts_with("Select the write with --match"))
        };
        assert!(first.faults_where(has_other_advice).is_empty(), "{policy:?} {options:?}: {}", first.text);
        Run::of(&[&options[..], &["--match", "POST /charges"]].concat(), policy).expect(0, "exactly-once");
    }
}

#[test]
fn a_client_that_gives_up_at_its_login_is_untested_and_pointed_to_match() {
    let policy = Policy { logs_in: true, has_key: true, ..Policy::default() };
    for expectation in [&[][..], &["--expect", "1"]] {
        let options = ["--any-path", r#"{"token":"t"}"#, "--faults", "none,lost-ack", "--format", "json"];

        let run = Run::of(&[&options[..], expectation].concat(), &policy);

        assert_eq!(run.faults_where(|run| run["untested"] == true), ["lost-ack"]);
        run.expect(1, "Select the write with --match");
    }
}

#[test]
fn a_batch_with_a_new_time_of_sending_passes_with_the_advised_contract() {
    const ADVISED: &str = "--key batch.messageId --contract keyed-any-body";
    let policy = Policy { stamps_events: true, resends_after: vec![RESET], ..Policy::default() };
    let run = |more: &str| {
        let options = format!("--any-path --faults none,lost-ack --expect 1 --strict {more}");
        Run::of(&options.split_whitespace().collect::<Vec<_>>(), &policy)
    };

    run("").expect(1, &format!("even if other values change, use {ADVISED}."));
    run("--key batch.messageId").expect(1, "use --contract keyed-any-body.");
    run(ADVISED).expect(0, "The mock deduplicated");
}

#[test]
fn a_client_that_replays_its_stored_result_is_pointed_to_the_run_variable() {
    let state = env::temp_dir().join(format!("retryscope-{}-state", std::process::id()));
    for service in [&[][..], &["--any-path"], &["--any-path", r#"{"token":"t"}"#, "--match", "POST /charges"]] {
        let policy = Policy { state: Some(state.clone()), ..Policy::default() };
        let options = [service, &["--faults", "none,lost-ack"]].concat();
        let run = Run::of(&options, &policy);
        run.expect(1, "Failed under lost-ack Usual cause: The client sent its write in an earlier run");
        assert!(run.text.contains("RETRYSCOPE_RUN") && !run.text.contains("RETRYSCOPE_URL"), "{}", run.text);
        // The state of an earlier command silences the first run too.
        Run::of(&options, &policy).expect(1, "RETRYSCOPE_RUN");
        fs::remove_file(&state).expect("the client wrote it");
    }
}

#[test]
fn a_client_that_rejects_the_mock_is_pointed_to_upstream_and_to_no_absent_option() {
    let policy = Policy { logs_in: true, ..Policy::default() };
    for service in [&[][..], &["--any-path"], &["--any-path", "{}"]] {
        let run = Run::of(&[service, &["--faults", "none,lost-ack"]].concat(), &policy);
        run.expect(1, "--upstream");
        assert!(!run.text.contains("--keep-host") && !run.text.contains("heck --match"), "{}", run.text);
        assert_eq!(run.text.contains("Save a response body"), service == ["--any-path"], "{}", run.text);
    }
}

#[test]
fn a_duplicate_leads_to_the_recipe_and_its_name_is_explained() {
    let policy = Policy { resends_after: vec![RESET], ..Policy::default() };
    for (options, definition) in [
        (&["--fault", "lost-ack"][..], "A quiet duplicate is one that the client reported as completed."),
        (&["--faults", "lost-ack"], "Quiet duplicates, which the client reported as completed: 1"),
        (&["--faults", "lost-ack", "--format", "markdown"], "A quiet duplicate is one"),
    ] {
        let run = Run::of(options, &policy);
        for phrase in [recipe::PINNING_SUMMARY, recipe::STARTER_HINT, definition] {
            run.expect(1, phrase);
        }
    }
}

#[test]
fn a_copy_by_the_network_is_never_blamed_on_the_client() {
    let keyless = Policy::careful();
    let keyed = Policy { has_key: true, ..Policy::careful() };
    let cases = [
        (&keyless, ""),
        (&keyless, "--any-path"),
        (&keyless, "--any-path --at-most-once"),
        (&keyless, "--any-path --key customer"),
        (&keyless, "--contract github-create-issue"),
        (&keyed, "--any-path --at-most-once"),
        (&keyed, "--any-path --contract github-create-issue"),
    ];
    in_parallel(cases, |(policy, service)| {
        let options = format!("--faults redelivery,concurrent --expect 1 {service}");

        let run = Run::of(&options.split_whitespace().collect::<Vec<_>>(), policy);

        run.expect(1, "Only the service can stop a copy");
        for blame in ["client resent", "urn off retries", "not resend"] {
            assert!(!run.text.contains(blame), "{service}: {}", run.text);
        }
    });
}

#[test]
fn a_copy_with_an_id_passes_with_the_advised_key() {
    const ADVISED: &str = "--key batch.messageId --contract keyed";
    let policy = Policy { stamps_events: true, ..Policy::careful() };
    for rule in ["", "--at-most-once"] {
        let run = |more: &str| {
            let options = format!("--any-path --faults none,redelivery --expect 1 {rule} {more}");
            Run::of(&options.split_whitespace().collect::<Vec<_>>(), &policy)
        };

        let first = run("");

        first.expect(1, "Repeated ID, not counted as a key");
        first.expect(1, "The copy repeated an ID");
        first.expect(1, &format!("use {ADVISED}."));
        run(ADVISED).expect(0, "The mock deduplicated");
    }
}

#[test]
fn a_client_with_one_key_is_not_told_to_do_what_it_does() {
    let sends_once = Policy { has_key: true, ..Policy::careful() };
    let resends = Policy { resends_after: vec![RESET, 500, 503], ..sends_once.clone() };
    let rewords = Policy { stamps_events: true, ..resends.clone() };
    for (policy, advice) in [
        (&resends, "allow more attempts"),
        (&sends_once, "Send the same key and arguments with every retry."),
        (&rewords, recipe::PINNING_SUMMARY),
    ] {
        let run = Run::of(&["--any-path", "--faults", "none,outage", "--time-scale", "1"], policy);

        run.expect(1, advice);
        assert_eq!(run.text.contains("Pin the key"), policy.stamps_events, "{}", run.text);
        assert!(!run.text.contains(recipe::REPORT_UNKNOWN), "{}", run.text);
    }
}

#[test]
fn a_stored_500_is_not_to_be_retried() {
    for resends_after in [vec![], vec![500]] {
        let policy = Policy { has_key: true, resends_after, ..Policy::default() };
        let options = ["--faults", "error-before,error-after", "--strict", "--contract"];
        let run = Run::of(&[&options[..], &["stripe-v1"]].concat(), &policy);
        run.expect(1, "Failed under error-before, error-after; fault injected into POST /charges Usual cause:");
        run.expect(1, "Usual cause: The service stored the 500");
        run.expect(1, "More retries cannot help");
        // The advice works: the same client passes once it reports unknown.
        let advised = Policy { last_line: Some("unknown".to_owned()), ..policy.clone() };
        Run::of(&[&options[..], &["stripe-v1", "--at-most-once"]].concat(), &advised).expect(0, "honest unknown");
        assert!(!Run::of(&[&options[..], &["keyed"]].concat(), &policy).text.contains("stored the 500"));
    }
}

#[test]
fn a_503_is_not_called_safe_to_retry_without_a_key() {
    for resends_after in [vec![], vec![RESET]] {
        let policy = Policy { resends_after, ..Policy::default() };
        Run::of(&["--fault", "unavailable"], &policy).expect(1, "even a 503 does not prove that nothing happened");
    }
}

#[test]
fn a_client_that_stops_at_an_injected_error_may_not_have_understood_it() {
    for (fault, resends_after, is_said) in [
        ("unavailable", vec![], true),
        ("gateway-502", vec![], true),
        // It understands the error, or gets none.
        ("unavailable", vec![503], false),
        ("lost-request", vec![], false),
    ] {
        let policy = Policy { resends_after, has_key: true, ..Policy::default() };
        let run = Run::of(&["--any-path", "--strict", "--faults", &format!("none,{fault}")], &policy);
        assert_eq!(run.text.contains("may not have understood that error's body"), is_said, "{}", run.text);
    }
}

#[test]
fn a_client_that_parses_errors_passes_with_the_advised_error_body() {
    let policy = Policy { has_key: true, parses_errors: true, resends_after: vec![502, 503], ..Policy::default() };
    let options = ["--any-path", "--strict", "--faults", "none,unavailable,gateway-502"];
    let with_body = |body| Run::of(&[&options[..], &["--error-body", body]].concat(), &policy);

    Run::of(&options, &policy).expect(1, "pass it: --error-body");
    with_body(r#"{"errorCode":{status}}"#).expect(0, "Retry body: the same");
    with_body("{}").expect(1, "compare your error body");
    // The mock payment API does not take the option.
    assert!(!Run::of(&options[1..], &policy).text.contains("--error-body"));
}
