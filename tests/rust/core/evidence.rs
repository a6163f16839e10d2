//! Output, input errors and exit codes of `explore`, `odds` and `study`.

use std::process::{Output, Stdio};

use serde_json::{Value, json};

use crate::support::{self, effort};

fn retryscope(args: &[&str]) -> Output {
    support::program().args(args).stdin(Stdio::null()).output().unwrap()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

fn refused(args: &[&str], message: &str) {
    let output = retryscope(args);
    let error = text(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{args:?}: {error}");
    assert!(output.stdout.is_empty(), "{args:?}");
    assert!(error.contains(message), "{args:?}: {error}");
}

/// A temporary path unique to this test.
fn scratch(name: &str) -> String {
    let path = std::env::temp_dir().join(format!("retryscope-{}-{name}", std::process::id()));
    std::fs::remove_file(&path).ok();
    path.to_str().unwrap().to_owned()
}

#[test]
fn a_safe_policy_gets_a_certificate_and_status_0() {
    let output = retryscope(&["explore", "--strategy", "pinned-intent-key", "--contract", "stripe-v1"]);
    let message = text(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{message}");
    assert!(message.contains("Bounds: at most 4 calls and 3 faults"), "{message}");
    assert!(message.contains("Certificate: ") && message.contains(": 0 duplicates, "), "{message}");
}

#[test]
fn an_unsafe_policy_gets_the_smallest_counterexample_as_a_file_and_status_1() {
    let file = scratch("worst.json");
    let args =
        ["explore", "--strategy", "naive-retry", "--outcomes", "request-late", "--format", "json", "--out", &file];
    let output = retryscope(&args);
    assert_eq!(output.status.code(), Some(1));
    let found: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((&found["certificate"], &found["complete"]), (&Value::from(false), &Value::from(true)));
    assert_eq!(found["counterexample"]["faults"], 1);
    let opened: Value = serde_json::from_str(&std::fs::read_to_string(&file).unwrap()).unwrap();
    assert_eq!(opened, found["counterexample"]["scenario"]);
    let run = retryscope(&["run", "--scenario", &file, "--format", "json"]);
    let run: Value = serde_json::from_slice(&run.stdout).unwrap();
    assert_eq!((&run["verdict"], &run["outcome"]), (&"duplicate".into(), &found["counterexample"]["outcome"]));
    refused(&args, "already exists");
    assert_eq!(retryscope(&[&args[..], &["--force"]].concat()).status.code(), Some(1));
    std::fs::remove_file(&file).unwrap();
}

/// The duplicate needs both a lost response and an outage during the lookup.
#[test]
fn an_outage_is_searched_where_it_is_asked_for() {
    let args =
        ["explore", "--strategy", "verify-then-retry", "--outcomes", "response-lost,outage-silent", "--format", "json"];
    let output = retryscope(&args);
    assert_eq!(output.status.code(), Some(1));
    let found: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(found["bounds"]["outcomes"], serde_json::json!(["response-lost", "outage-silent"]));
    assert_eq!(found["counterexample"]["faults"], 2, "{found:#}");
    let plan = &found["counterexample"]["scenario"]["fault"]["plan"];
    assert_eq!(
        plan[1]["down"],
        serde_json::json!({ "from": "33s", "until": "33001ms", "sees": "nothing" }),
        "{plan:#}"
    );
    let alone = retryscope(&["explore", "--strategy", "verify-then-retry", "--outcomes", "outage-silent,outage"]);
    assert_eq!(alone.status.code(), Some(0), "{}", text(&alone.stdout));
    refused(&["explore", "--outcomes", "outge"], "outage, outage-silent, all");
}

#[test]
fn threads_do_not_change_a_byte() {
    let faults = if effort::is_thorough() { "3" } else { "2" };
    for args in effort::sampled(
        [
            &["explore", "--strategy", "verify-then-retry", "--faults", faults, "--format", "json"][..],
            &["odds", "--samples", "20000", "--seed", "7", "--format", "json"],
        ],
        2,
    ) {
        let with = |jobs| text(&retryscope(&[args, &["--jobs", jobs]].concat()).stdout);
        let alone = with("1");
        assert!(alone.len() > 500);
        assert_eq!(alone, with("3"), "{args:?}");
    }
}

#[test]
fn bounds_that_would_take_long_are_refused_with_what_they_need() {
    let args = ["explore", "--strategy", "exponential-backoff", "--outcomes", "all", "--calls", "6", "--faults", "6"];
    refused(&args, "more than 5,000,000 plans. Narrow it with --faults ");
    refused(&["explore", "--calls", "0"], "1..=100");
    refused(&["explore", "--faults", "9"], "0..=8");
    refused(&["explore", "--delays", "soon"], "soon");
    refused(&["explore", "--outcomes", "explosion"], "request-lost");
    refused(&["explore", "--forbid", "bad-luck"], "honest-unknown");
    refused(&["explore", "--jobs", "0"], "1..=1024");
    refused(&["explore", "--strategy", "verify-by-key", "--contract", "github-create-issue"], "strategy.verify");
    refused(&["explore", "--table", "--calls", "3"], "cannot be used with");
}

#[test]
fn invalid_probabilities_are_reported_with_their_position() {
    let file = scratch("chances.json");
    std::fs::write(&file, r#"{"calls": {"request-lost": 1.5}}"#).unwrap();
    refused(&["odds", "--odds", &file], "calls.request-lost: expected a probability from 0 to 1, found 1.5");
    std::fs::write(&file, r#"{"calls": {"delivered": 0.5, "request-lost": 0.4}}"#).unwrap();
    refused(&["odds", "--odds", &file], "calls: probabilities including \"delivered\" must sum to 1, found 0.9");
    std::fs::remove_file(&file).unwrap();
    refused(&["odds", "--samples", "0"], "1..=1000000000");
    refused(&["odds", "--seed", "1"], "--samples");
}

#[test]
fn odds_compares_strategies_and_states_its_method() {
    let exact: Value = serde_json::from_slice(&retryscope(&["odds", "--format", "json"]).stdout).unwrap();
    assert_eq!(exact["strategies"].as_array().unwrap().len(), 4);
    assert_eq!(exact["strategies"][0]["method"], "enumeration");
    assert!(exact["strategies"][0]["reportedAfterMs"].as_f64().unwrap() > 4_000.0);
    let sampled = text(&retryscope(&["odds", "--samples", "1000", "--strategy", "guard"]).stdout);
    assert!(sampled.contains("SAMPLED, 1,000 runs"), "{sampled}");
}

#[test]
fn sampled_odds_agree_with_exact_odds_if_a_circumstance_adds_calls() {
    let chances = scratch("half-lost.json");
    std::fs::write(&chances, r#"{"calls": {"request-lost": 0.5}}"#).unwrap();
    let file = scratch("one-attempt.json");
    let chance_of_right = |options: &[&str]| {
        let output = retryscope(&[&["odds", &file, "--odds", &chances, "--format", "json"], options].concat());
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        report["strategies"][0]["outcomes"]["right"]["probability"].as_f64().unwrap()
    };

    for what_if in [
        json!(["person-decides"]),
        json!(["agent-restarts"]),
        json!(["turn-repeats"]),
        json!(["second-worker"]),
        json!(["person-decides", "second-operation"]),
        json!(["person-decides", "turn-repeats"]),
    ] {
        let scenario = json!({ "strategy": { "key": "pinned", "maxAttempts": 1 }, "fault": "none", "whatIf": what_if });
        std::fs::write(&file, scenario.to_string()).unwrap();
        let exact = chance_of_right(&[]);
        let sampled = chance_of_right(&["--samples", "2000"]);
        assert!((exact - sampled).abs() < 0.04, "{what_if}: {exact} and {sampled}");
    }
}

#[test]
fn the_study_says_what_is_a_model_and_what_was_measured() {
    let message = text(&retryscope(&["study"]).stdout);
    for part in
        ["arXiv 2609.29095", "measured language models", "not its size", "jaxblack/limbo-bench", "repository: 51"]
    {
        assert!(message.contains(part), "{part}");
    }
    let study: Value = serde_json::from_slice(&retryscope(&["study", "--format", "json"]).stdout).unwrap();
    assert_eq!(study["parts"].as_array().unwrap().len(), 4);
}

#[cfg(target_os = "linux")]
#[test]
fn an_interrupted_search_says_that_it_is_partial_and_ends_with_130() {
    use crate::terminal::process::cpu_ticks;
    use crate::terminal::session::wait_for;

    let args = [
        "explore",
        "--strategy",
        "sdk-retries-with-key",
        "--outcomes",
        "all",
        "--calls",
        "8",
        "--faults",
        "8",
        "--force",
    ];
    let search = support::program().args(args).stdout(Stdio::piped()).spawn().unwrap();
    let pid = search.id().cast_signed();
    // The signal handler is installed within a few ticks of processor time, however busy the machine is.
    wait_for("the search to run", || cpu_ticks(pid) >= 30);
    assert!(std::process::Command::new("kill").args(["-INT", &pid.to_string()]).status().unwrap().success());

    let output = search.wait_with_output().unwrap();
    let message = text(&output.stdout);
    assert_eq!(output.status.code(), Some(130), "{message}");
    assert!(
        message.contains("PARTIAL") && message.contains("plans so far") && !message.contains("Certificate"),
        "{message}"
    );
}

/// An incomplete search must not pass in CI.
#[test]
fn an_incomplete_search_fails() {
    let file = scratch("endless.json");
    let policy = r#"{"strategy": {"name": "endless", "key": "per-intent", "verify": "look-alike", "maxAttempts": 1000,
        "timeout": "1ms", "backoff": "0s", "onRefused": "retry", "onExhausted": "failed"}, "fault": "none"}"#;
    std::fs::write(&file, policy).unwrap();
    let output = retryscope(&["explore", "--scenario", &file, "--calls", "1", "--faults", "0"]);
    let message = text(&output.stdout);
    assert!(!message.contains("Certificate"), "{message}");
    assert_eq!(output.status.code(), Some(2), "{message}{}", text(&output.stderr));
    assert!(message.contains("too many events") && message.contains("the search is incomplete"), "{message}");
    std::fs::remove_file(file).unwrap();
}

#[test]
fn a_check_names_what_was_expected() {
    let file = scratch("three.json");
    let run = r#"{"strategy": "naive-retry", "fault": "none", "expect": {"outcome": "right", "charges": 3}}"#;
    std::fs::write(&file, run).unwrap();
    let output = retryscope(&["check", &file]);
    assert_eq!(output.status.code(), Some(1));
    assert!(text(&output.stdout).contains("Why: task-42 has charges=1, expected charges=3"));
    std::fs::remove_file(file).unwrap();
}

/// An unwritable path is reported before the search starts.
#[test]
fn the_output_path_is_checked_first_and_not_damaged() {
    let out = scratch("no-counterexample.json");
    refused(
        &["explore", "--out", "/nowhere/at/all.json"],
        "/nowhere/at/all.json: it cannot be written: there is no such folder",
    );
    let safe = ["explore", "--strategy", "pinned-intent-key", "--calls", "1", "--faults", "1", "--out", &out];
    assert_eq!(retryscope(&safe).status.code(), Some(0));
    assert!(!std::path::Path::new(&out).exists());
    std::fs::write(&out, "mine").unwrap();
    assert_eq!(retryscope(&[&safe[..], &["--force"]].concat()).status.code(), Some(0));
    assert_eq!(std::fs::read_to_string(&out).unwrap(), "mine");
    std::fs::remove_file(&out).unwrap();
}

#[test]
fn several_files_are_searched_each_named_and_one_that_fails_fails_all() {
    let safe = scratch("safe.json");
    let not = scratch("unsafe.json");
    std::fs::write(&safe, r#"{"strategy": "pinned-intent-key", "fault": "none"}"#).unwrap();
    std::fs::write(&not, r#"{"strategy": "naive-retry", "fault": "none"}"#).unwrap();
    let bounds = ["--calls", "2", "--faults", "1"];
    let explore = |args: &[&str]| retryscope(&[&["explore"], args, &bounds].concat());
    assert_eq!(explore(&[&safe]).status.code(), Some(0));
    let both = explore(&[&not, &safe]);
    assert_eq!(both.status.code(), Some(1));
    let message = text(&both.stdout);
    assert!(message.contains(&format!("pass {safe}: ")) && message.starts_with(&format!("FAIL {not}: ")), "{message}");
    let lines = text(&explore(&[&not, &safe, "--format", "json"]).stdout);
    let lines: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!((lines.len(), &lines[0]["certificate"], &lines[1]["certificate"]), (2, &false.into(), &true.into()));
    assert_eq!(lines[1]["file"], Value::from(safe.as_str()));
    refused(&["explore", &safe, &not, "--out", "x.json"], "--out needs a single scenario file");
    refused(&["explore", &safe, "/nowhere.json"], "/nowhere.json");
    // `odds` also takes a file, and labels default probabilities as assumptions.
    let message = text(&retryscope(&["odds", &safe]).stdout);
    assert!(
        message.starts_with(&format!("{safe}: Contract keyed")) && message.contains("are assumptions"),
        "{message}"
    );
    std::fs::remove_file(safe).unwrap();
    std::fs::remove_file(not).unwrap();
}

#[test]
fn explore_writes_junit() {
    let policy = |name: &str, strategy: &str| {
        let file = scratch(name);
        std::fs::write(&file, format!(r#"{{"strategy": "{strategy}", "fault": "none"}}"#)).unwrap();
        file
    };
    let safe = policy("junit-safe.json", "pinned-intent-key");
    let broken = policy("junit-broken.json", "naive-retry");
    let bounds = ["--calls", "2", "--faults", "1"];
    let searched = |files: &[&str]| {
        let args: Vec<&str> =
            ["explore", "--format", "junit"].into_iter().chain(bounds).chain(files.to_vec()).collect();
        let output = retryscope(&args);
        (output.status.code(), text(&output.stdout))
    };
    let (status, xml) = searched(&[&safe, &broken]);
    assert_eq!(status, Some(1));
    assert!(xml.contains(r#"<testsuite name="retryscope explore" tests="2" failures="1" errors="0">"#), "{xml}");
    assert!(xml.contains(r#"<failure message="quiet duplicate: the first "#) && xml.contains("Certificate: "), "{xml}");
    assert_eq!(searched(&[&safe]).0, Some(0));
    for file in [safe, broken] {
        std::fs::remove_file(file).unwrap();
    }
    let refused = retryscope(&["explore", "--table", "--format", "junit"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(text(&refused.stderr).contains("--table does not support --format junit"));
}

#[test]
#[ignore = "slow: its runs have 1,000 attempts"]
fn a_skipped_extra_run_is_unknown_until_the_runs_are_shorter() {
    let explore = |attempts: u32, on_exhausted: &str, format: &str| {
        let strategy = json!({ "key": "pinned", "maxAttempts": attempts, "onExhausted": on_exhausted });
        let file = json!({ "strategy": strategy, "fault": "none", "others": vec![json!({ "startsAt": "1s" }); 7] });
        support::run_on_file(&format!("explore --faults 1 --calls 1 --format {format}"), &file)
    };
    let formats = [("json", r#""certificate": false"#), ("text", "lower maxAttempts"), ("junit", "<error")];
    for (format, expected) in formats {
        let (status, output) = explore(1000, "completed", format);
        assert!(status == 2 && output.contains(expected) && !output.contains("Certificate"), "{output}");
    }
    assert_eq!(explore(3, "completed", "text").0, 1);
    assert_eq!(explore(3, "escalate", "text").0, 0);
}
