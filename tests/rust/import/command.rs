//! The command line: several files, exit statuses and outputs.

use std::fs::File;
use std::path::Path;

use retryscope_tools::import::FILE_BYTES_MAX;
use serde_json::{Value, json};

use crate::import::harness::{
    Scratch, assert_contains, assert_refused, calls, fixture, import_json, retryscope, stdout, text,
};
use crate::import::spans::{Attempt, log, lost_ack, otlp, span, success, tool};
use crate::support::effort;

fn duplicate() -> [Attempt; 2] {
    [lost_ack("a1", 0), success("a2", 2_000)]
}

fn possible_duplicate() -> String {
    calls(&["0 sent, 5000 timed-out", "6000 sent, 6050 answered"])
}

fn healthy() -> String {
    log(&[success("c1", 0).path("/notes")], &[])
}

#[test]
fn a_directory_is_listed_worst_first() {
    let scratch = Scratch::new("directory");
    scratch.write("a.jsonl", possible_duplicate());
    scratch.write("b.json", healthy());
    scratch.write("nested/c.json.1", log(&duplicate(), &[]));
    scratch.write("notes.txt", "not a log");
    scratch.write("nested/agent-1.meta.json", r#"{"agentType": "reviewer"}"#);
    let output = stdout(&["import", &scratch.path(""), &scratch.path("a.jsonl")], "");
    let output = output.replace(&scratch.path(""), "").replace('\\', "/");
    insta::assert_snapshot!(output, @r"
    1 duplicate and 1 possible duplicate in 3 tasks from 3 files (1 exactly-once).
    Read 9 spans: 5 calls may write, 2 of those ended ambiguously, and 2 of those were repeated.
    Warning: Skipped 1 file of another type than JSON.

    1. duplicate: POST /pay, 2 attempts, no key
       Where     nested/c.json.1:1, trace a
       Evidence  The log shows 2 effects. A failed call was followed by an indistinguishable one.
       Call 1    timed out
       Call 2    succeeded (201)
       Checked   no read in between
       Reported  not in the log
       Fix       Pin the key: save it and the first arguments, and resend those. If the API takes no
                 Idempotency-Key header, do not retry this request when its outcome is unknown.

    2. possible duplicate: calls, 2 attempts, no key
       Where     a.jsonl:1
       Evidence  2 calls may have taken effect; the log has only the client's side. A failed call was
                 followed by an indistinguishable one.
       Call 1    timed out
       Call 2    succeeded (200)
       Checked   no read in between
       Reported  not in the log
       Next      Check the service for a second effect, or import its spans too.
       Fix       Pin the key: save it and the first arguments, and resend those. For tested code, see
                 `retryscope starter --help`.

    Secrets are masked on a best-effort basis. Read this output before you share it.
    ");
}

#[test]
fn check_fails_on_duplicates_and_unreadable_files_only() {
    let scratch = Scratch::new("check");
    let healthy = scratch.write("healthy.json", healthy());
    let possible = scratch.write("possible.jsonl", possible_duplicate());
    let certain = scratch.write("certain.json", log(&duplicate(), &[]));
    let broken = scratch.write("broken.json", "{");
    let absent = scratch.path("absent.json");
    for (files, plain, checked) in [
        (vec![&healthy], 0, 0),
        (vec![&possible], 0, 1),
        (vec![&healthy, &certain], 0, 1),
        (vec![&healthy, &broken], 2, 2),
        (vec![&absent, &healthy], 2, 2),
        (vec![&broken, &certain], 2, 1),
    ] {
        let status = |flags: &[&str]| {
            let args: Vec<&str> = ["import"]
                .into_iter()
                .chain(files.iter().map(|file| file.as_str()))
                .chain(flags.iter().copied())
                .collect();
            retryscope(&args, "").status
        };
        assert_eq!(
            (status(&[]), status(&["--check"]), status(&["--check", "--format", "json"])),
            (plain, checked, checked),
            "{files:?}"
        );
    }
    let output = retryscope(&["import", &broken, &certain, "--format", "json"], "");
    let json: Value = serde_json::from_str(&output.stdout).unwrap();
    assert_eq!((&json["errors"][0]["file"], &json["findings"][0]["file"]), (&broken.as_str().into(), &certain.into()));
    assert_contains(&output.stderr, &[&format!("error: {broken}: ")]);
}

#[test]
fn a_trace_may_be_spread_over_files_and_a_copy_is_judged_on_its_own() {
    let scratch = Scratch::new("spread");
    let clients = scratch.write("agent.json", otlp(&duplicate().map(|attempt| attempt.client)));
    let service =
        scratch.write("shop.json", otlp(&duplicate().iter().flat_map(Attempt::service_side).collect::<Vec<_>>()));
    assert!(stdout(&["import", &service, &clients], "").starts_with("1 duplicate in 1 task from 2 files."));
    let [first, copy] = ["first.json", "copy.json"].map(|name| scratch.write(name, log(&duplicate(), &[])));
    assert!(stdout(&["import", &first, &copy], "").starts_with("2 duplicates in 2 tasks from 2 files."));
}

#[test]
fn json_has_the_findings_beside_the_fields_of_a_run() {
    let json = import_json(fixture("otlp.json"));
    let run: Value = serde_json::from_str(&stdout(&["run", "--format", "json"], "")).unwrap();
    for field in run.as_object().unwrap().keys() {
        assert!(json.get(field).is_some(), "{field}");
    }
    assert_eq!((&json["charges"], &json["verdict"]), (&2.into(), &"duplicate".into()));
    insta::assert_snapshot!(serde_json::to_string_pretty(&json["findings"]).unwrap(), @r#"
    [
      {
        "attempts": 2,
        "calls": [
          {
            "arguments": null,
            "key": "k-1",
            "line": 20,
            "outcome": "timed out",
            "result": "timeout"
          },
          {
            "arguments": null,
            "key": "k-2",
            "line": 115,
            "outcome": "succeeded (201)",
            "result": null
          }
        ],
        "changedArguments": [],
        "checks": [],
        "effectSource": "observed",
        "effectsMax": 2,
        "effectsMin": 2,
        "evidence": "The log shows 2 effects. A failed call was followed by an indistinguishable one.",
        "file": "standard input",
        "format": "OTLP JSON",
        "identitySource": "inferred",
        "key": "changed",
        "kind": "duplicate",
        "line": 20,
        "remedy": null,
        "reported": null,
        "tool": "POST /charges",
        "trace": "5b8efff798038103d269b633813fc60c"
      }
    ]
    "#);
}

#[test]
fn finding_selects_the_run() {
    let both = log(
        &[duplicate(), [lost_ack("b1", 0), success("b2", 2_000)].map(|attempt| attempt.path("/mail"))].concat(),
        &[],
    );
    let tools = ["1", "2"].map(|number| {
        let json: Value =
            serde_json::from_str(&stdout(&["import", "-", "--format", "json", "--finding", number], &both)).unwrap();
        json["scenario"]["task"]["tool"].clone()
    });
    assert!(tools.contains(&"POST /pay".into()) && tools.contains(&"POST /mail".into()), "{tools:?}");
    assert_contains(&retryscope(&["import", "-", "--finding", "3"], &both).stderr, &["the import has 2 findings"]);
}

#[test]
fn a_selection_without_calls_is_an_error() {
    let reads = otlp(&[span("client", "a1", "GET /pay", 0..1).status(200)]);
    assert_contains(&retryscope(&["import", "-"], reads).stderr, &["found no call that may write in 1 span"]);
    for filter in ["--match", "--trace"] {
        let output = retryscope(&["import", "-", "--check", filter, "nothing"], healthy());
        assert_refused(&output, &format!("found no call that {filter} selects"));
    }
    let scratch = Scratch::new("empty");
    assert_contains(&retryscope(&["import", &scratch.path("")], "").stderr, &["the directory has no JSON file"]);
}

#[test]
fn an_oversized_file_is_refused_unread() {
    let scratch = Scratch::new("oversized");
    let path = scratch.path("huge.json");
    // The file is sparse, so it takes no space.
    File::create(&path).unwrap().set_len(FILE_BYTES_MAX + 1).unwrap();
    assert_contains(&retryscope(&["import", &path], "").stderr, &["larger than 4 GiB", "--trace"]);
}

#[test]
fn the_scenario_and_the_record_can_be_opened() {
    let scratch = Scratch::new("save");
    let samples = crate::import::transcript_formats::samples().into_iter().map(|sample| sample.log);
    let fixtures =
        ["otlp.json", "jaeger.json", "lines.jsonl", "browser.har", "python-sdk.json", "node-sdk.jsonl"].map(fixture);
    for (index, log) in effort::sampled(fixtures.into_iter().chain(samples).enumerate(), 3) {
        let [scenario, record] = ["scenario", "record"].map(|kind| scratch.path(&format!("{kind}-{index}")));
        let imported = stdout(&["import", "-", "--scenario-out", &scenario, "--out", &record], &log);
        let checked = retryscope(&["check", &scenario], "");
        assert!(checked.status < 2, "{}", checked.stderr);
        let opened = stdout(&["run", "--open", &record], "");
        assert!(imported.contains(opened.trim_end()) || imported.contains("no timestamps"), "{imported}\n{opened}");
    }
    let fresh = scratch.path("fresh");
    let refused =
        retryscope(&["import", "-", "--out", &fresh, "--scenario-out", &scratch.path("scenario-0")], healthy());
    assert_refused(&refused, "scenario-0: the file already exists");
    assert!(!Path::new(&fresh).exists());
}

#[test]
fn text_from_a_log_cannot_control_the_terminal() {
    const ESCAPE: &str = "\u{1b}]0;x\u{7}\u{9b}2J";
    let run = |id, at: u64| {
        let arguments =
            json!({"order": 1, "note": format!("{ESCAPE}{at}"), ESCAPE: 1, "idempotency_key": format!("{ESCAPE}{at}")});
        tool(id, &format!("ship{ESCAPE}"), &arguments, at..at + 900)
            .failed(&format!("timed out {ESCAPE}"))
            .service(ESCAPE)
    };
    let log =
        otlp(&[run("a1", 0), run("a2", 2_000)]).replace(r#""traceId":"a""#, &format!(r#""traceId":{}"#, json!(ESCAPE)));
    let refusal = retryscope(&["import", "-"], json!({ESCAPE: 1}).to_string()).stderr;
    for output in [text(&log), stdout(&["import", "-", "--format", "json"], &log), refusal] {
        assert!(output.contains("2J") && !output.contains(['\u{1b}', '\u{7}', '\u{9b}']), "{output:?}");
    }
}

#[test]
fn a_transcript_opens_without_the_subcommand() {
    let scratch = Scratch::new("open");
    for sample in effort::sampled(crate::import::transcript_formats::samples(), 3) {
        let path = scratch.write("log.json", sample.log);
        assert_eq!(stdout(&[&path], ""), stdout(&["import", &path], ""), "{}", sample.format);
    }
}
