//! A retry must mean the same as the first attempt, even if it has lost no value.

use retryscope_tools::lab::summary::RunSummary;
use serde_json::json;

use super::{FILE, KEY};
use crate::lab::any_path::open;
use crate::lab::sockets::{exchange, request};

/// Sends two attempts under one key. Each is a target, further headers and a body.
fn retry(method: &str, attempts: [[&str; 3]; 2]) -> RunSummary {
    let lab = open("lost-request", |options| options.expect = std::num::NonZeroU32::new(1));
    for [target, headers, body] in attempts {
        _ = exchange(&lab, &request(method, target, &format!("{KEY}\r\n{headers}"), body));
    }
    lab.engine.settle()
}

#[track_caller]
fn assert_failure(summary: &RunSummary, reason: Option<&str>) {
    let failure = summary.failure(None);
    let is_right = failure.as_ref().map_or(reason.is_none(), |failure| reason.is_some_and(|it| failure.contains(it)));
    assert!(is_right, "expected {reason:?}, found {failure:?}");
}

#[test]
fn a_retry_may_add_values_but_not_repeat_its_own() {
    let doubled_file = FILE.repeat(2);
    let to = Some("repeated a value of to in its body");
    for (first, second, reason) in [
        (r#"{"to":["ann"]}"#, r#"{"to":["ann","ann"]}"#, to),
        (r#"{"to":["ann","bob"],"n":1}"#, r#"{"to":["bob","ann","eve","bob"],"n":2}"#, to),
        (r#"{"to":[{"id":1,"ts":1}]}"#, r#"{"to":[{"id":1,"ts":1},{"id":1,"ts":2}]}"#, to),
        (r#"{"to":"ann"}"#, r#"{"to":["ann","ann"]}"#, to),
        (r#"{"to":"ann"}"#, r#"{"to":"ann, ann"}"#, to),
        (r#"{"to":"ann,bob"}"#, r#"{"to":"ann,bob,bob"}"#, to),
        ("to=ann", "to=ann&n=1&to=ann", to),
        ("<m><to>ann</to></m>", "<m><to>ann</to><to>ann</to></m>", to),
        (FILE, &doubled_file, Some("repeated the content of its body")),
        (r#"{"to":["ann","ann"]}"#, r#"{"to":["ann","ann"],"ts":2}"#, None),
        (r#"{"to":["ann"]}"#, r#"{"to":["ann","bob"]}"#, None),
        (r#"{"attempts":["failed"]}"#, r#"{"attempts":["failed","failed"]}"#, None),
        (r#"{"n":"1"}"#, r#"{"n":"11"}"#, None),
    ] {
        assert_failure(&retry("POST", [["/send", "", first], ["/send", "", second]]), reason);
    }

    let summary = retry("POST", [["/send?to=ann", "", FILE], ["/send?to=ann&to=ann", "", FILE]]);
    assert_failure(&summary, Some("repeated a value of to in its query"));
    assert!(json!(summary)["advice"]["cause"].to_string().contains("on top of the first attempt"));
}

#[test]
fn a_patch_must_keep_its_nulls() {
    let bodies = [r#"{"plan":{"name":"pro","coupon":null}}"#, r#"{"plan":{"name":"pro"}}"#];
    let lost = Some("lost coupon from its body");
    for (method, media_type, reason) in [
        ("PATCH", "application/merge-patch+json", lost),
        ("PATCH", "application/json", lost),
        ("POST", "Application/Merge-Patch+JSON; charset=utf-8", lost),
        ("POST", "application/json", None),
    ] {
        let header = format!("content-type: {media_type}\r\n");
        assert_failure(&retry(method, bodies.map(|body| ["/plans", &header, body])), reason);
    }
}

#[test]
fn a_conditional_write_must_stay_conditional() {
    let send = |first: &str, second: &str| retry("POST", [["/files", first, FILE], ["/files", second, FILE]]);
    for name in ["if-match", "if-none-match", "if-unmodified-since", "if", "overwrite", "x-goog-if-generation-match"] {
        let header = format!("{name}: 1\r\n");
        assert_failure(&send(&header, ""), Some(&format!("lost its {name} header")));
        assert_failure(&send(&header, &format!("{name}: 2\r\n")), None);
    }
    assert_failure(&send("if-match: \"1\"\r\n", "if-match: *\r\n"), Some("lost its if-match header"));
    assert_failure(&send("x-notify: 1\r\n", ""), None);
}

#[test]
fn a_retry_to_another_path_is_named_whether_or_not_it_matches() {
    for pattern in ["POST /*", "POST /v1/api/orders"] {
        for path in ["/v1/v1/api/orders", "/v1/api/v1/api/orders", "/orders"] {
            let lab = open("lost-request", |options| {
                options.expect = std::num::NonZeroU32::new(1);
                options.any_path_writes = vec![pattern.parse().unwrap()];
            });
            for path in ["/v1/api/orders", path] {
                _ = exchange(&lab, &request("POST", path, &format!("{KEY}\r\n"), r#"{"item":"pen"}"#));
            }

            let summary = lab.engine.settle();
            let json = summary.json();
            assert!(json!(summary)["advice"]["cause"].to_string().contains("path"), "{json}");
            assert!(json.contains(&format!("went to another path, {path}")), "{json}");
            assert!(!json.contains("never retried") && !json.contains("login"), "{json}");
        }
    }
}
