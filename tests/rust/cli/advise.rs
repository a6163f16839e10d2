//! The options and formats of `retryscope advise`. The advice itself is tested in `core::advise`.

use serde_json::{Value, json};

use super::{parsed, run};
use crate::support::effort;
use crate::support::run_on_file;
use crate::support::text::assert_contains;

fn advice_with(options: &str) -> Value {
    let answers = "advise --format json --answer client-key=per-intent --answer attempts=3-then-escalate";
    parsed(&run(answers.split(' ').chain(options.split_whitespace())).stdout)
}

#[test]
fn an_unanswered_retention_is_a_guess_that_changes_only_the_advice() {
    let advice = advice_with("");

    assert_eq!(advice["safe"], true);
    assert_eq!(advice["answers"]["retention"], "forever");
    assert_eq!(advice["recipe"]["strategy"]["keyLifetime"], "0s");
    assert_eq!(run_on_file("check --strict", &advice["recipe"]).0, 0);
}

#[test]
fn the_json_names_each_answer_as_it_was_given() {
    let answers = ["retention=30m", "retention=not-sure", "concurrent=wait", "lookup=stale", "restarts=state-saved"];
    for answer in effort::sampled(answers, 5) {
        let (question, name) = answer.split_once('=').unwrap();

        assert_eq!(advice_with(&format!("--answer {answer}"))["answers"][question], name);
    }
}

#[test]
fn a_stated_retention_allows_resending() {
    for options in ["--answer retention=24h", "--answer retention=forever", "--contract keyed"] {
        assert_eq!(advice_with(options)["recipe"]["strategy"]["key"], "per-intent", "{options}");
    }
}

fn markdown_before_scenario(file: &Value) -> String {
    let (_, output) = run_on_file("advise --format markdown", file);
    output.split_once("## The scenario file").unwrap().0.to_owned()
}

#[test]
#[ignore = "slow: it gives advice twice"]
fn a_backtick_that_is_not_printed_changes_no_markdown() {
    let plain = json!({ "strategy": "naive-retry", "contract": "stripe-v1", "fault": "lost-ack" });
    let mut described = plain.clone();
    described["about"] = json!({ "what": "We call `pay` twice, not `once`." });

    assert_eq!(markdown_before_scenario(&described), markdown_before_scenario(&plain));
}

#[test]
fn a_printed_backtick_is_escaped_beside_our_own_code_spans() {
    let task = json!({ "id": "job-7", "tool": "pay`now", "args": { "a`b": 1 } });

    let markdown = markdown_before_scenario(&json!({ "task": task, "strategy": "naive-retry", "fault": "lost-ack" }));

    assert_contains(&markdown, r"Operation: pay\`now against");
    assert_contains(&markdown, r"compare these arguments: a\`b.");
    assert_contains(&markdown, "the tested library `once`");
}
