//! The scenario that is inferred from a task.

use retryscope::sim::simulate;
use retryscope::trace::divergence;
use serde_json::{Value, json};

use crate::import::harness::{
    Scratch, analyze, assert_contains, call, calls, fixture, keyed_calls, lost_responses, retryscope, stdout, text,
};
use crate::import::spans::{Span, log, lost_ack, span, success};
use crate::support::effort;

const REPRODUCES_TWO: &str = "A simulation reproduces the log: 2 effects in 2 attempts.";

#[test]
fn the_simulation_follows_the_log_as_far_as_that_goes() {
    for name in ["lines.jsonl", "otlp.json", "chromium.har", "node-sdk.jsonl"] {
        let run = analyze(&fixture(name)).run(0).unwrap();
        assert_eq!(divergence(&run.trace, &simulate(&run.proposal.scenario).unwrap()), None, "{name}");
    }
    assert_contains(&text(fixture("otlp.json")), &["strategy.key = per-attempt (observed"]);
    assert_contains(&text(fixture("jaeger.json")), &["ef_2 at 01:30.020", "strategy.timeout = 30 s (observed"]);
    assert_contains(&text(fixture("lines.jsonl")), &["ch_2 at 00:31.025", "strategy.backoff = 1 s"]);
}

#[test]
fn what_exceeds_a_scenarios_limits_is_truncated() {
    assert_contains(&text(lost_responses(100, "")), &["call 100: the response is lost (observed"]);
    assert_contains(
        &text(lost_responses(150, "")),
        &["truncated: 150 calls had a fault", "maxAttempts = 150 (observed"],
    );
    assert_contains(
        &text(lost_responses(1_001, "")),
        &["maxAttempts = 1000 (inferred: truncated: the log has 1,001 attempts)"],
    );
}

#[test]
fn backoff_is_fixed_or_exponential() {
    assert_contains(&text(lost_responses(3, "")), &["strategy.backoff = 0 s (observed: 2 delays are about equal)"]);
    let doubling = calls(&[
        "0 sent, 10 timed-out",
        "110 sent, 120 timed-out",
        "320 sent, 330 timed-out",
        "730 sent, 740 timed-out",
    ]);
    assert_contains(&text(doubling), &["strategy.backoff = 100 ms, then ×2 (observed"]);
}

#[test]
fn each_kind_of_failure_has_its_fault() {
    let retry = "6000 sent, 6020 effect, 6040 answered 200";
    for (first, expected) in [
        ("0 sent, 5000 broke", "call 1: the connection is reset during the request (observed"),
        ("0 sent, 20 effect, 5000 broke", "call 1: the connection is reset during the response (observed"),
        ("0 sent, 500 timed-out, 1800 received, 1805 effect", "call 1: the request takes 1.8 s"),
        ("0 sent, 20 effect, 25 replied 200, 1000 timed-out, 9025 answered", "call 1: the response takes 9 s"),
    ] {
        assert_contains(&text(calls(&[first, retry])), &[expected, "reproduces the log"]);
    }
    assert_contains(
        &text(calls(&["0 sent, 20 answered 500"])),
        &["call 1: the service fails before the commit (inferred"],
    );
}

#[test]
fn a_retry_after_a_refusal_sets_the_reaction() {
    for (status, setting, is_fault) in [
        (429, "onUnavailable", true),
        (503, "onUnavailable", true),
        (409, "onConflict", false),
        (422, "onRefused", false),
    ] {
        let refused = format!("0 sent, 10 replied {status}, 20 answered {status}");
        let text = text(calls(&[&refused, "5020 sent, 5030 effect, 5040 answered 200"]));
        assert_contains(&text, &[&format!("strategy.{setting} = retry (observed")]);
        assert_eq!(text.contains("fault = call 1") && text.contains("reproduces the log"), is_fault, "{text}");
    }
}

#[test]
fn a_key_that_took_effect_twice_is_explained_by_its_timing() {
    let effect = |at: u64| format!("{at} sent, {} received, {} effect", at + 10, at + 20);
    let replay = "60000 sent, 60010 received, 60020 replied 200 replayed".to_owned();
    for (later, expected) in [
        (vec![effect(60_000)], "contract.keys = ignored (observed"),
        (vec![effect(900_000)], "contract.keys = ignored (inferred"),
        (vec![effect(90_000_000)], "contract.retention = 24 h (inferred"),
        (vec![replay, effect(180_000)], "contract.retention = 2 min (inferred"),
        (vec![effect(5)], "contract.inProgress = both-run (inferred"),
        (vec![effect(5), effect(60_000)], "contract.keys = ignored (observed"),
    ] {
        let steps = [vec![effect(0)], later].concat();
        assert_contains(
            &text(keyed_calls(&steps.iter().map(|steps| ("k", steps.as_str())).collect::<Vec<_>>())),
            &[expected],
        );
    }
    // Two effects of one request say nothing about keys.
    assert_contains(&text(keyed_calls(&[("k", "0 sent, 20 effect, 30 effect")])), &["contract = keyed (default"]);
}

#[test]
fn a_race_is_reproduced() {
    for [slow, fast] in [
        ["0 sent, 900 timed-out, 1800 effect", "1000 sent, 1300 effect, 1400 answered 200"],
        [
            "0 sent, 10 received, 1000 timed-out, 2000 effect",
            "1500 sent, 1510 received, 1518 effect, 1530 answered 200",
        ],
    ] {
        assert_contains(
            &text(keyed_calls(&[("k", slow), ("k", fast)])),
            &["contract.inProgress = both-run", REPRODUCES_TWO],
        );
    }
}

#[test]
fn a_scenario_that_misses_the_duplicate_fails_its_check() {
    let scratch = Scratch::new("expect");
    let scenario = scratch.path("scenario.json");
    let log = calls(&["0 received, 20 effect, 25 effect, 30 answered 200"]);
    assert_contains(&stdout(&["import", "-", "--scenario-out", &scenario], log), &["The scenario expects 2 effects"]);
    let checked = retryscope(&["check", &scenario], "");
    assert_eq!(checked.status, 1);
    assert_contains(&checked.stdout, &["charges=1, expected charges=2"]);
}

/// Saves the scenario of a log's first finding, which `check` must fail. Returns the output of both commands.
fn save_and_check(scratch: &Scratch, log: &str) -> (String, String) {
    let scenario = scratch.path("scenario.json");
    let imported = stdout(&["import", "-", "--scenario-out", &scenario], log);
    let checked = retryscope(&["check", &scenario], "");
    assert_eq!(checked.status, 1, "{imported}\n{}{}", checked.stdout, checked.stderr);
    std::fs::remove_file(scenario).unwrap();
    (imported, checked.stdout)
}

#[test]
fn the_scenario_of_every_sample_reproduces_its_duplicate() {
    let scratch = Scratch::new("reproduce");
    let files = crate::support::folders::entries(crate::support::data("logs"));
    let files = files.iter().map(|path| std::fs::read_to_string(path).unwrap());
    let transcripts = crate::import::transcript_formats::samples().into_iter().map(|sample| sample.log);
    let retry = "6000 sent, 6050 answered 200";
    let firsts = ["0 sent, 20 answered 500", "0 sent, 20 answered 504", "0 sent, 20 broke", "0 sent"];
    let logs = files.chain(transcripts).chain(firsts.map(|first| calls(&[first, retry])));

    let duplicates: Vec<String> = logs.filter(|log| analyze(log).has_duplicates()).collect();
    assert!(duplicates.len() > 20, "{}", duplicates.len());
    for log in effort::sampled(duplicates, 8) {
        let (imported, checked) = save_and_check(&scratch, &log);
        assert_contains(&imported, &["A simulation reproduces"]);
        assert_contains(&checked, &["duplicate, charges=2"]);
    }
}

#[test]
fn a_possible_duplicate_that_the_simulation_misses_fails_its_check() {
    let log = keyed_calls(&[("[REDACTED]", "0 sent, 5000 timed-out"), ("[REDACTED]", "6000 sent, 6050 answered 200")]);
    let (imported, checked) = save_and_check(&Scratch::new("missed"), &log);
    assert_contains(&imported, &["does not reproduce the possible duplicate", "The scenario expects 2 effects"]);
    assert_contains(&checked, &["charges=1, expected charges=2"]);
    assert_contains(&text(fixture("browser.har")), &["The log does not show the effects, so it cannot confirm that."]);
}

/// As with Celery's `task_acks_late`, `BullMQ` and SQS: the first run succeeded, or is still in progress.
#[test]
fn a_redelivered_job_becomes_a_request_that_arrives_again() {
    for &apart in effort::either(&[1, 6_100, 43_200_000][..], &[6_100]) {
        for duration in [20, 21_000] {
            for (keys, is_replay, effects) in [
                (["", ""], false, "2 effects"),
                (["k", "k"], false, "2 effects"),
                (["k", "l"], false, "2 effects"),
                (["k", "k"], true, "1 effect"),
            ] {
                let run = |id: &str, at: u64, key: &str, is_replay: bool| {
                    let (arrival, marker) = if is_replay { ("received", "replayed") } else { ("effect", "") };
                    let end = at + duration;
                    let steps =
                        format!("{at} sent, {} {arrival}, {end} replied 200 {marker}, {} answered", at + 10, end + 9);
                    call(id, &json!({"task": "a", "key": key}), &steps)
                };
                let text = text(run("a", 0, keys[0], false) + &run("b", apart, keys[1], is_replay));
                assert_contains(
                    &text,
                    &["a queue redelivers a job", &format!("reproduces the log: {effects} in 1 attempt.")],
                );
            }
        }
    }
}

#[test]
fn a_retry_after_a_read_means_that_the_read_missed_the_effect() {
    for status in [200, 404, 500] {
        let read = span("client", "a9", "GET /pay", 1_100..1_110).status(status);
        let text = text(log(&[lost_ack("a1", 0), success("a2", 1_500)], &[read]));
        assert_contains(&text, &["Checked   GET /pay", "strategy.verify = look-alike", "lookup 1: ", REPRODUCES_TWO]);
    }
}

#[test]
fn a_read_that_names_the_key_is_a_lookup_by_key() {
    let read = [span("client", "a9", "GET /pay/k", 1_100..1_110).status(404)];
    for arrival in [5, 1_995] {
        let first = lost_ack("a1", 0).server(|server| Span { times: arrival..arrival + 20, ..server });
        let run = analyze(&log(&[first.key("k"), success("a2", 1_500).key("k")], &read)).run(0).unwrap();
        assert!(run.proposal.parts.iter().any(|part| part.starts_with("strategy.verify = by-key")));
        simulate(&run.proposal.scenario).unwrap();
    }
}

#[test]
fn refusals_reveal_the_contract() {
    let refused = |status| format!("2000 sent, 2020 replied {status}, 2040 answered {status}");
    assert_contains(&text(keyed_calls(&[("k", &refused(400))])), &["contract.keys = refused (inferred"]);
    assert_contains(&text(keyed_calls(&[("", &refused(400))])), &["contract.keys = required (inferred"]);
    let conflict = keyed_calls(&[("k", "0 sent, 20 effect, 1000 timed-out"), ("k", &refused(409))]);
    assert_contains(
        &text(conflict),
        &["contract.repeat = conflict (observed", "reproduces the log: 1 effect in 2 attempts."],
    );
}

/// The first response is lost, and the retry succeeds with other arguments.
fn changed_retry(first: &Value, retry: &Value) -> String {
    call("a", &json!({"task": "t", "args": first}), "0 sent, 20 effect, 1000 timed-out")
        + &call("b", &json!({"task": "t", "args": retry}), "2000 sent, 2020 effect, 2040 answered 200")
}

/// The scenario of a log, after pasting the fix that `check` prints.
fn fixed_scenario(scratch: &Scratch, log: &str) -> Value {
    let mut scenario = json!(analyze(log).run(0).unwrap().proposal.scenario);
    let advice = retryscope(&["check", &scratch.write("seen.json", scenario.to_string())], "").stderr;
    let (_, fix) = advice.split_once("\"strategy\": ").expect(&advice);
    scenario["strategy"] = serde_json::Deserializer::from_str(fix).into_iter().next().unwrap().unwrap();
    scenario
}

#[test]
fn the_fix_for_the_refund_log_completes_its_reworded_retry() {
    let scratch = Scratch::new("refund");
    let fixed = fixed_scenario(&scratch, &fixture("claude-code.jsonl"));

    let checked = retryscope(&["check", &scratch.write("fixed.json", fixed.to_string())], "");

    assert_eq!(fixed["strategy"]["drift"]["args"], json!({"reason": "arrived broken"}));
    assert_contains(&checked.stdout, &["exactly-once, charges=1, agent reported: completed"]);
}

#[test]
fn no_reworded_argument_is_material() {
    let first = json!({"order": 7, "reason": "damaged", "title": "Refund", "body": "It arrived broken."});
    let retry = json!({"order": 7, "reason": "broken", "title": "Refund order 7", "body": "It was damaged."});

    let fixed = fixed_scenario(&Scratch::new("reworded"), &changed_retry(&first, &retry));

    assert_eq!(fixed["strategy"]["material"], json!(["order"]));
}

#[test]
fn a_changed_argument_without_free_text_stays_material() {
    let first = json!({"amount": "49.00", "reason": 1, "to": "Sales team"});
    let retry = json!({"amount": "99.00", "reason": 2, "to": "Support team"});

    let fixed = fixed_scenario(&Scratch::new("changed"), &changed_retry(&first, &retry));

    assert_eq!(fixed["strategy"]["material"], json!(["amount", "reason", "to"]));
}

#[test]
fn a_reworded_retry_under_one_key_shows_whether_the_service_compares_arguments() {
    let fields = |reason: &str| json!({"task": "t", "key": "k", "args": {"order": 7, "reason": reason}});
    let applied = "0 sent, 20 effect, 1000 timed-out";
    for (first, retry, accepts_other_words) in [
        (applied, "2000 sent, 2020 replied 200 replayed, 2040 answered 200", true),
        (applied, "2000 sent, 2020 replied 422, 2040 answered 422", false),
        ("0 sent, 1000 timed-out", "2000 sent, 2020 effect, 2040 answered 200", false),
    ] {
        let text = text(call("a", &fields("damaged"), first) + &call("b", &fields("broken"), retry));

        assert_contains(&text, &["new reason from attempt 2", "reproduces the log: 1 effect in 2 attempts."]);
        assert_eq!(text.contains("contract.mismatch = answer"), accepts_other_words, "{text}");
    }
}

#[test]
fn a_secret_in_a_reworded_retry_is_not_saved() {
    let log = changed_retry(&json!({"note": "Log in"}), &json!({"note": "Use https://ann:hunter2-example@host/"}));

    let scenario = json!(analyze(&log).run(0).unwrap().proposal.scenario);

    assert_eq!(scenario["strategy"]["drift"]["args"]["note"], "Use https://[secret-1]@host/");
}
