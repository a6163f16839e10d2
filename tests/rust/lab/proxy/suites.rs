//! Test suites that use the control API: overlapping tests, and faults that miss the write.

use std::collections::BTreeSet;

use super::*;

/// A service that deduplicates keyed orders, and whose login writes nothing.
fn open_shop() -> (server::Server, Lab) {
    let orders = Mutex::new(Vec::new());
    let server = serve(move |request, stream| {
        let mut orders = orders.lock().expect("no panic");
        let key = request.headers.get("idempotency-key").cloned();
        match request.line.as_str() {
            "GET /count" => respond(stream, 200, "", orders.len().to_string()),
            "POST /login" => respond(stream, 200, "", r#"{"token":"t"}"#),
            _ => {
                let index = orders.iter().position(|known| key.is_some() && *known == key).unwrap_or_else(|| {
                    orders.push(key);
                    orders.len() - 1
                });
                respond(stream, 201, "", json!({ "id": index }).to_string());
            }
        }
    });
    let lab = open_proxy(&server.url(), Count::new("GET /count", "").ok(), setup("none"), synchronous());
    (server, lab)
}

fn control(lab: &Lab, route: &str, body: &str) -> Answer {
    let method = if route == "result" { "GET" } else { "POST" };
    let bytes = request(method, &format!("/retryscope/{route}"), "", body);
    let text = String::from_utf8(bytes).expect("text").replace("host: lab", "host: localhost");
    exchange(lab, text.as_bytes()).expect("a response")
}

/// Runs a script, and returns the failure of each result and of the suite.
///
/// `[` resets with lost-ack, and a digit also states that many effects. `!` arms lost-ack and `?` no fault, `]` reads
/// the result and `@` logs in. A letter is one attempt at that order, with a key if it is in upper case.
fn run(lab: &Lab, path: &str, script: &str) -> (Vec<Value>, Option<String>) {
    let mut failures = Vec::new();
    for step in script.chars() {
        match step {
            '[' => assert_eq!(control(lab, "reset", r#"{"fault":"lost-ack"}"#).status, 200),
            '1'..='9' => {
                assert_eq!(control(lab, "reset", &format!(r#"{{"fault":"lost-ack","expect":{step}}}"#)).status, 200);
            }
            '!' => assert_eq!(control(lab, "fault", r#"{"fault":"lost-ack"}"#).status, 200),
            '?' => assert_eq!(control(lab, "fault", r#"{"fault":"none"}"#).status, 200),
            ']' => failures.push(control(lab, "result", "").body["failure"].clone()),
            '@' => _ = exchange(lab, &request("POST", "/login", "", r#"{"user":"ann"}"#)),
            order => {
                let key = if order.is_uppercase() { format!("idempotency-key: {order}\r\n") } else { String::new() };
                let body = json!({ "customer": order, "amountCents": 1 }).to_string();
                _ = exchange(lab, &request("POST", path, &key, &body));
            }
        }
    }
    (failures, lab.engine.settle().failure(None))
}

fn interleavings(left: &str, right: &str) -> BTreeSet<String> {
    if left.is_empty() || right.is_empty() {
        return [format!("{left}{right}")].into();
    }
    let starting_with = |first: &str, other| {
        let (step, rest) = first.split_at(1);
        interleavings(rest, other).into_iter().map(|tail| format!("{step}{tail}")).collect::<Vec<_>>()
    };
    starting_with(left, right).into_iter().chain(starting_with(right, left)).collect()
}

#[test]
fn every_overlap_of_two_tests_fails_the_suite() {
    for script in interleavings("[aa]", "[BB]") {
        let (failures, suite) = run(&crate::lab::sockets::open(setup("none")), "/charges", &script);
        if script.contains("][") {
            assert_eq!(suite, None, "{script}");
            assert_eq!(failures.iter().filter(|failure| failure.is_null()).count(), 1, "{script}");
        } else {
            assert!(suite.is_some_and(|failure| failure.starts_with("tests overlapped")), "{script}");
            assert!(failures[1].to_string().contains("one lab per worker"), "{script}: {failures:?}");
        }
    }
}

#[test]
fn a_reset_between_a_failure_and_its_retry_fails_both_tests() {
    let (_server, lab) = open_shop();
    let (failures, _) = run(&lab, "/orders", "[a[BaB]][CC]");
    assert_eq!(failures.iter().map(Value::is_null).collect::<Vec<_>>(), [false, false, true], "{failures:?}");
}

#[test]
fn serial_tests_may_skip_or_repeat_commands() {
    for script in ["[AA[BB[CC", "[AA[BB]", "[[AA][[BB]", "[AA]][BB]]", "[A][BB]", "[[AA]!BB]", "[!AA]", "!AA][BB]"] {
        let (failures, suite) = run(&crate::lab::sockets::open(setup("none")), "/charges", script);
        assert!(suite.is_none() && failures.iter().all(Value::is_null), "{script}: {suite:?} {failures:?}");
    }
}

#[test]
fn a_test_passes_only_if_the_fault_touched_a_write() {
    for (script, passes) in [
        ("[@@aa]", false),
        ("[@@AAB]", true),
        ("[@@?a]", false),
        ("[@@!AA]", true),
        ("[AA@]", true),
        ("[AAB]", true),
        ("1@@aa]", false),
        ("1@@?A]", false),
        ("1@@!AA]", true),
        ("2AAB]", true),
    ] {
        let (_server, lab) = open_shop();
        let (failures, _) = run(&lab, "/orders", script);
        assert_eq!(failures[0].is_null(), passes, "{script}: {failures:?}");
    }
}

#[test]
fn each_test_states_its_own_number_of_effects() {
    let script = "2AAB]1CCD]3EEF]1!GGH][IIJ]1kl]";
    let (_server, proxy) = open_shop();
    for (lab, path) in [(proxy, "/orders"), (crate::lab::sockets::open(setup("none")), "/charges")] {
        let (failures, _) = run(&lab, path, script);
        let passed: Vec<bool> = failures.iter().map(Value::is_null).collect();
        assert_eq!(passed, [true, false, false, false, true, false], "{path}: {failures:?}");
    }
}

#[test]
fn an_invalid_expectation_names_its_field() {
    let lab = crate::lab::sockets::open(setup("none"));
    for value in ["0", "-1", "1.5", "null", r#""2""#] {
        let error = control(&lab, "reset", &format!(r#"{{"fault":"concurrent","expect":{value}}}"#));
        assert_eq!((error.status, &error.body["field"]), (400, &json!("expect")), "{value}");
    }
    assert_eq!(control(&lab, "fault", r#"{"fault":"lost-ack","expect":1}"#).body["field"], "expect");
}
