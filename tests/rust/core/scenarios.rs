//! The scenario file format: defaults, errors and round trips.

use retryscope::model::by_name::Preset;
use retryscope::model::fault::{Copies, MessageDelivery, RequestDelivery};
use retryscope::model::strategy::KeySource;
use retryscope::model::{Contract, Fault, Scenario, SimDuration, Strategy};
use retryscope::sim::simulate;
use retryscope::trace::{Belief, Snapshot};
use serde_json::{Value, json};

use crate::support::effort;

/// A scenario with its main parts written in full.
fn full() -> Value {
    json!({
        "name": "everything",
        "task": {"id": "task-7", "tool": "create_charge", "args": {"customer": "acme", "amountCents": 100, "note": [1.5, null]}},
        "strategy": {"name": "mine", "key": "per-attempt", "verify": "look-alike", "maxAttempts": 5, "timeout": "10s",
                     "backoff": "250ms", "onRefused": "fail", "onExhausted": "escalate"},
        "fault": {"name": "bad day", "plan": [
            {"call": 1, "request": "lose"},
            {"call": 2, "request": {"delay": "90s"}, "response": {"delay": "40s"}},
            {"call": 3, "request": {"copies": 3, "apart": "1s"}, "response": "lose"},
        ]},
        "contract": "keyed",
        "network": {"latency": "500ms"},
        "horizon": "24h",
    })
}

/// The error for the full scenario with `value` at the JSON pointer `place`.
fn refusal(place: &str, value: Value) -> String {
    let mut scenario = full();
    let (parent, name) = place.rsplit_once('/').unwrap();
    match scenario.pointer_mut(parent).unwrap() {
        Value::Object(map) => map.insert(name.to_owned(), value).map_or((), drop),
        parent => parent[name.parse::<usize>().unwrap()] = value,
    }
    error_text(&scenario.to_string())
}

fn error_text(text: &str) -> String {
    match Scenario::from_json(text) {
        Ok(scenario) => panic!("taken: {scenario:?}"),
        Err(error) => error.to_string(),
    }
}

#[test]
fn only_strategy_and_fault_are_required() {
    let short = Scenario::from_json(r#"{"strategy": "naive-retry", "fault": "lost-ack"}"#).unwrap();
    assert_eq!(short, Scenario::presets().nth(4).unwrap());
    assert_eq!(error_text(r#"{"strategy": "naive-retry"}"#), "fault: missing field (line 1, column 1)");
    assert_eq!(error_text(r#"{"fault": "none"}"#), "strategy: missing field (line 1, column 1)");
}

#[test]
fn a_custom_contract_cannot_pass_for_a_preset() {
    let read = |contract: &str| {
        let text = format!(r#"{{"strategy": "naive-retry", "fault": "none", "contract": {contract}}}"#);
        Scenario::from_json(&text).expect("a scenario")
    };
    let own = read(r#"{"retention": "60s"}"#);
    assert_eq!((own.contract.name.as_str(), own.warnings().len()), ("unnamed", 0));
    let borrowed = read(r#"{"name": "stripe-v1", "retention": "60s"}"#);
    assert_eq!(borrowed.warnings(), ["The contract is called stripe-v1, but differs from the preset of that name."]);
    assert_eq!(read(r#""stripe-v1""#).warnings().len(), 0);
}

#[test]
fn every_part_can_be_written_out() {
    let scenario = Scenario::from_json(&full().to_string()).unwrap();
    assert_eq!(scenario.strategy.max_attempts.get(), 5);
    assert_eq!(scenario.strategy.key, KeySource::PerAttempt);
    assert_eq!(scenario.fault.of_call(1), (RequestDelivery::Once(MessageDelivery::Lost), MessageDelivery::Delivered));
    assert_eq!(
        scenario.fault.of_call(2),
        (
            RequestDelivery::Once(MessageDelivery::Delayed(SimDuration::secs(90))),
            MessageDelivery::Delayed(SimDuration::secs(40))
        )
    );
    let copied = RequestDelivery::Copied { copies: Copies::new(3), apart: SimDuration::secs(1) };
    assert_eq!(scenario.fault.of_call(3), (copied, MessageDelivery::Lost));
    assert_eq!(serde_json::to_value(&scenario).unwrap(), full());

    let bare = r#"{"strategy": "naive-retry", "fault": [{"call": 2, "response": "lose"}]}"#;
    let bare = Scenario::from_json(bare).unwrap();
    assert_eq!(bare.fault.of_call(2), (RequestDelivery::Once(MessageDelivery::Delivered), MessageDelivery::Lost));
    assert_eq!(&*bare.fault.name, "custom");
}

#[test]
fn errors_give_the_path_the_value_and_the_allowed_values() {
    let span = "a whole number and a unit, such as 250ms, 90s, 15m, 24h";
    let request = r#"allowed: deliver, lose, reset, refuse or {"delay": "90s"}, {"delay": {"from": "40s", "to": "2h"}}, {"copies": 2, "apart": "1s"} or {"lease": "30s", "deliveries": 3}"#;
    let plans = r#"an array of faults such as {"call": 1, "response": "lose"}"#;
    let amount = "a whole number from 1 to 10000000000";
    let outcomes = "allowed: works, error-before, error-after, unavailable, rate-limited or crash";
    let or_object = |names: &[&str]| format!("{} or an object", names.join(", "));
    let strategies = or_object(&Strategy::names());
    let contracts = or_object(&Contract::names());
    let faults = format!("{} or {plans}", Fault::names().join(", "));
    let fields = "name, task, strategy, fault, contract, network, horizon, seed, others, whatIf, about, expect";
    let mut wrong = Vec::new();
    let empty = "found an empty name, allowed: 1 to 200 characters";
    for (place, value, expected) in [
        // A wrong type.
        ("/name", json!(3), "name: found 3, allowed: a string".to_owned()),
        ("/name", json!(null), "name: found null, allowed: a string".into()),
        ("/task", json!("task-42"), "task: found \"task-42\", allowed: an object".into()),
        ("/task/id", json!(42), "task.id: found 42, allowed: a string".into()),
        ("/task/args/customer", json!(["acme"]), "task.args.customer: found an array, allowed: a string".into()),
        ("/task/args/amountCents", json!("4900"), format!("task.args.amountCents: found \"4900\", allowed: {amount}")),
        ("/task/args/amountCents", json!(49.5), format!("task.args.amountCents: found 49.5, allowed: {amount}")),
        ("/strategy/timeout", json!(30), format!("strategy.timeout: found 30, allowed: {span}")),
        ("/strategy/maxAttempts", json!("3"), "strategy.maxAttempts: found \"3\", allowed: a whole number from 1 to 1000".into()),
        ("/strategy/key", json!(true), "strategy.key: found true, allowed: none, per-attempt, per-intent, per-run, after-first, hashed or pinned".into()),
        ("/strategy/verifyKnowsLag", json!(1), "strategy.verifyKnowsLag: found 1, allowed: true or false".into()),
        ("/fault/plan/0/service", json!(7), format!("fault.plan[0].service: found 7, {outcomes}")),
        ("/fault/plan/0/service", json!("crashs"), format!("fault.plan[0].service: found \"crashs\" (did you mean \"crash\"?), {outcomes}")),
        ("/fault/plan/0/service", json!({"works": 1}), "fault.plan[0].service.works: found 1, allowed: a plain string".into()),
        ("/fault/plan/0/service", json!("rate-limited"), "fault.plan[0].service: found a plain string, allowed: an object".into()),
        ("/fault/plan/0/service", json!({"rate-limited": ["1s"]}), "fault.plan[0].service.rate-limited: found an array, allowed: an object".into()),
        ("/fault/plan/0/service", json!({"rate-limited": {}, "crash": 1}), format!("fault.plan[0].service: found an object, {outcomes}")),
        ("/strategy", json!(null), format!("strategy: found null, allowed: {strategies}")),
        ("/fault", json!(7), format!("fault: found 7, allowed: {faults}")),
        ("/fault/plan/0/request", json!(false), format!("fault.plan[0].request: found false, {request}")),
        ("/fault/plan/1/request/delay", json!(null), format!("fault.plan[1].request.delay: found null, allowed: {span}, or {{\"from\": \"40s\", \"to\": \"2h\"}}")),
        ("/contract", json!(1), format!("contract: found 1, allowed: {contracts}")),
        ("/horizon", json!(null), format!("horizon: found null, allowed: {span}")),
        // An array where an object belongs, and the other way round.
        ("/task", json!(["task-42", "t", {}]), "task: found an array, allowed: an object".into()),
        ("/task/args", json!(["acme", 4900]), "task.args: found an array, allowed: an object".into()),
        ("/strategy", json!(["mine", "none"]), format!("strategy: found an array, allowed: {strategies}")),
        ("/network", json!(["2s"]), "network: found an array, allowed: an object".into()),
        ("/fault/plan", json!({}), "fault.plan: found an object, allowed: an array".into()),
        ("/fault/plan/0", json!([1, "lose"]), "fault.plan[0]: found an array, allowed: an object".into()),
        ("/fault/plan/0/request", json!(["lose"]), format!("fault.plan[0].request: found an array, {request}")),
        ("/contract", json!(["keyed"]), format!("contract: found an array, allowed: {contracts}")),
        // Unknown names.
        ("/strategey", json!("x"), format!("strategey: unknown field (did you mean \"strategy\"?); allowed: {fields}")),
        ("/strategy/retries", json!(3), "strategy.retries: unknown field; allowed: name, key, keyLifetime, material, verify, maxAttempts, timeout, backoff, onRefused, onExhausted, onTimeout, onServerError, onReset, onConflict, onUnavailable, onUnverified, verifyAfter, verifyKnowsLag, memo, transport, drift, crash".into()),
        ("/task/amount", json!(3), "task.amount: unknown field; allowed: id, tool, args, effect".into()),
        ("/network/loss", json!(3), "network.loss: unknown field; allowed: latency".into()),
        ("/fault/plans", json!([]), "fault.plans: unknown field (did you mean \"plan\"?); allowed: name, plan".into()),
        ("/fault/plan/0/reply", json!("lose"), "fault.plan[0].reply: unknown field; allowed: call, request, service, response".into()),
        ("/fault/plan/1/request/by", json!("1s"), "fault.plan[1].request.by: unknown field; allowed: delay, copies, apart, lease, deliveries".into()),
        ("/fault/plan/1/response/copies", json!(2), "fault.plan[1].response.copies: unknown field; allowed: delay".into()),
        ("/strategy", json!("naive"), format!("strategy: found \"naive\", allowed: {strategies}")),
        ("/fault", json!("lost-ac"), format!("fault: found \"lost-ac\" (did you mean \"lost-ack\"?), allowed: {faults}")),
        ("/fault/plan/0/request", json!("lost"), format!("fault.plan[0].request: found \"lost\" (did you mean \"lose\"?), {request}")),
        ("/fault/plan/0/request", json!("rafase"), format!("fault.plan[0].request: found \"rafase\" (did you mean \"refuse\"?), {request}")),
        ("/contract", json!("keyless"), format!("contract: found \"keyless\", allowed: {contracts}")),
        ("/strategy/onRefused", json!("give-up"), "strategy.onRefused: found \"give-up\", allowed: retry, fail, failed, escalate or completed".into()),
        ("/strategy/onExhausted", json!("stop"), "strategy.onExhausted: found \"stop\", allowed: fail, failed, escalate or completed".into()),
        ("/strategy/verify", json!("LOOK-ALIKE"), "strategy.verify: found \"LOOK-ALIKE\" (did you mean \"look-alike\"?), allowed: none, look-alike, look-alike-since or by-key".into()),
        // Numbers and times out of range.
        ("/task/args/amountCents", json!(0), format!("task.args.amountCents: found 0, allowed: {amount}")),
        ("/task/args/amountCents", json!(-1), format!("task.args.amountCents: found -1, allowed: {amount}")),
        ("/task/args/amountCents", json!(10_000_000_001_u64), format!("task.args.amountCents: found 10000000001, allowed: {amount}")),
        ("/strategy/maxAttempts", json!(0), "strategy.maxAttempts: found 0, allowed: a whole number from 1 to 1000".into()),
        ("/strategy/maxAttempts", json!(1001), "strategy.maxAttempts: found 1001, allowed: a whole number from 1 to 1000".into()),
        ("/strategy/maxAttempts", json!(2.5), "strategy.maxAttempts: found 2.5, allowed: a whole number from 1 to 1000".into()),
        ("/strategy/timeout", json!("0s"), "strategy.timeout: found a zero duration, allowed: at least 1ms".into()),
        ("/strategy/backoff", json!("-1s"), format!("strategy.backoff: found \"-1s\", allowed: {span}")),
        ("/strategy/backoff", json!("1.5s"), format!("strategy.backoff: found \"1.5s\", allowed: {span}")),
        ("/network/latency", json!("2 s"), format!("network.latency: found \"2 s\", allowed: {span}")),
        ("/network/latency", json!("99999999999999999999h"), "network.latency: found \"99999999999999999999h\", allowed: at most 8784h".into()),
        ("/horizon", json!("8785h"), "horizon: found \"8785h\", allowed: at most 8784h".into()),
        ("/fault/plan/0/call", json!(0), "fault.plan[0].call: found 0, allowed: a whole number from 1 to 10000".into()),
        ("/fault/plan/2/request/copies", json!(1), "fault.plan[2].request.copies: found 1, allowed: a whole number from 2 to 100".into()),
        ("/fault/plan/2/request/copies", json!(101), "fault.plan[2].request.copies: found 101, allowed: a whole number from 2 to 100".into()),
        ("/task/id", json!(""), format!("task.id: {empty}")),
        ("/task/tool", json!(""), format!("task.tool: {empty}")),
        ("/task/id", json!("x".repeat(201)), "task.id: found 201 characters, allowed: 1 to 200".into()),
        // Contradictory fields.
        ("/fault/plan/1/call", json!(1), "fault.plan: found two entries for call 1, allowed: one per call".into()),
        ("/fault/plan/1/request/copies", json!(2), format!("fault.plan[1].request: found delay and copies, {}", &request[..8]) + r#" {"delay": "90s"}, {"delay": {"from": "40s", "to": "2h"}}, {"copies": 2, "apart": "1s"} or {"lease": "30s", "deliveries": 3}"#),
        ("/fault/plan/1/request", json!({}), r#"fault.plan[1].request: found no fields, allowed: {"delay": "90s"}, {"delay": {"from": "40s", "to": "2h"}}, {"copies": 2, "apart": "1s"} or {"lease": "30s", "deliveries": 3}"#.into()),
        ("/fault/plan/1/response", json!({}), "fault.plan[1].response.delay: missing field".into()),
        ("/fault", json!((1..=101).map(|call| json!({"call": call})).collect::<Vec<_>>()), "fault: found 101 entries, allowed: at most 100".into()),
        // Terminal control characters.
        ("/contract", json!("\u{1b}[31m\u{202e}"), r#"contract: found "\u{1b}[31m\u{202e}", allowed: "#.to_owned() + &contracts),
        ("/\u{1b}[31m", json!(1), r#"["\u{1b}[31m"]: unknown field; allowed: "#.to_owned() + fields),
    ] {
        let error_text = refusal(place, value);
        let (error_text, at) = error_text.rsplit_once(" (line ").unwrap_or_else(|| panic!("no place: {error_text}"));
        if error_text != expected {
            wrong.push(format!("{place}\n  said {error_text}\n  not  {expected}"));
        }
        assert!(at.ends_with(')'), "{at}");
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn type_errors_list_the_allowed_values() {
    for (members, expected) in [
        (r#""task": {"args": 7}"#, "task.args: found 7, allowed: an object"),
        (r#""network": 7"#, "network: found 7, allowed: an object"),
        (
            r#""contract": {"retention": 7}"#,
            "contract.retention: found 7, allowed: forever, or a whole number and a unit",
        ),
        (
            r#""strategy": {"key": "none", "backoff": true}"#,
            "strategy.backoff: found true, allowed: a whole number and a unit",
        ),
        (
            r#""strategy": {"key": "none", "transport": {"retries": 1, "timeout": "1s", "backoff": "1s", "repeatsKey": true, "retryOn": 7}}"#,
            "strategy.transport.retryOn: found 7, allowed: an array",
        ),
        (r#""fault": [{"call": 1, "service": {"crash": null}}]"#, "service: found an object, allowed: "),
        (r#""fault": [{"lookup": 1}, {"lookup": 1}]"#, "found two entries for lookup 1, allowed: one per lookup"),
        (
            r#""fault": [{"down": {"from": "1s", "until": "2s"}, "service": "crash"}]"#,
            "service: not allowed in a \"down\" entry",
        ),
        (
            r#""fault": [{"down": {"from": "1s", "until": "2s"}, "response": "lose"}]"#,
            "response: not allowed in a \"down\" entry",
        ),
    ] {
        let strategy = if members.contains("strategy") { "" } else { r#", "strategy": "naive-retry""# };
        let fault = if members.contains("fault") { "" } else { r#", "fault": "none""# };
        let error_text = error_text(&format!("{{{members}{strategy}{fault}}}"));
        assert!(error_text.contains(expected), "{error_text}\nshould say: {expected}");
    }
    // Defaults can be given explicitly.
    let usual = r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": "deliver", "service": "works", "response": "deliver"}]}"#;
    assert_eq!(Scenario::from_json(usual).unwrap().fault.plan.describe(), "call 1: nothing goes wrong");
}

#[test]
fn an_agent_may_crash_as_it_starts_and_not_before() {
    let crashes = |at: &str| {
        let crash = json!({"at": at, "resumeAfter": "1s", "key": "kept", "progress": "kept"});
        let other = json!({"startsAt": "5s", "strategy": {"key": "none", "crash": crash}});
        json!({"strategy": "naive-retry", "fault": "none", "others": [other]}).to_string()
    };
    assert!(error_text(&crashes("4999ms")).contains("before the start"));
    Scenario::from_json(&crashes("5s")).unwrap();
}

#[test]
fn a_scenario_must_be_one_json_object() {
    for (text, expected) in effort::sampled(
        [
            ("", "found nothing, allowed: a JSON value"),
            ("[]", "found an array, allowed: an object (line 1, column 1)"),
            ("\"naive-retry\"", "found \"naive-retry\", allowed: an object (line 1, column 1)"),
            (
                r#"{"fault": "none", "fault": "none", "strategy": "naive-retry"}"#,
                "fault: duplicate field, allowed: each field once",
            ),
            (
                r#"{"task": {"args": {"customer": "a", "customer": "b", "amountCents": 1}}}"#,
                "task.args.customer: duplicate field",
            ),
            (r#"{"strategy": {"key": "none", "key": "none"}}"#, "strategy.key: duplicate field"),
            (r#"{"strategy": "naive-retry", "fault": "none"} x"#, "(line 1, column 46)"),
            (r#"{"strategy": "naive-retry", "fault": "none"}{}"#, "(line 1, column 45)"),
            (r#"{"strategy": "naive-retry", "fault": "none",}"#, "trailing comma is not allowed in JSON"),
            (r#"{"strategy": NaN}"#, "found NaN, allowed: a number"),
            (r#"{"task": {"args": {"customer": "a", "amountCents": 1, "x": 1e999}}}"#, "task.args.x: found 1e999"),
            (r#"{"strategy": {"name": "x"}, "fault": "none"}"#, "strategy.key: missing field"),
            (r#"{"strategy": "naive-retry", "fault": [{}]}"#, "fault[0]: found none of these fields"),
        ],
        2,
    ) {
        let error_text = error_text(text);
        assert!(error_text.contains(expected), "{text}\n{error_text}\nshould say: {expected}");
    }
    let depth = effort::either(100_000, 1_000);
    let nested = format!(r#"{{"task": {}1{}}}"#, "[".repeat(depth), "]".repeat(depth));
    assert_ne!(error_text(&nested), "");
    assert!(error_text(&" ".repeat(2 << 20)).contains("allowed: at most 1048576 bytes"));
}

#[test]
fn a_cached_success_is_believed() {
    let text = r#"{"strategy": "remember-successes", "fault": "none", "others": [{"startsAt": "10s"}]}"#;
    let trace = simulate(&Scenario::from_json(text).unwrap()).unwrap();
    let world = Snapshot::at(&trace, trace.end());
    assert_eq!(world.ledger.len(), 1, "the second sends nothing");
    let beliefs: Vec<Belief> = trace.agents().map(|agent| world.belief_of(agent)).collect();
    assert_eq!(beliefs, [Belief::Done, Belief::Done]);
}

#[test]
fn all_errors_are_reported_together() {
    let text = r#"{
  "strategy": {"key": "none", "timeout": "30", "onRefsued": "retry"},
  "fault": {"name": "mine", "plan": [
    {"call": 1},
    {"call": 2, "service": {"rate-limited": {"retryAfter": "19h"}}}
  ]},
  "network": {"latency": "2s", "jitter": "1s"}
}"#;
    let error_text = error_text(text);
    let places: Vec<&str> = error_text.lines().map(|line| line.split(": ").next().unwrap()).collect();
    for place in
        ["strategy.timeout", "strategy.onRefsued", "fault.plan[1].service.rate-limited.retryAfter", "network.jitter"]
    {
        assert!(places.contains(&place), "{place}\n{error_text}");
    }
    assert!(error_text.ends_with("unknown field; allowed: latency (line 7, column 32)"), "{error_text}");
    let long = self::error_text(&format!("{{\"\\u001b{}\": 1}}", "x".repeat(5_000)));
    assert!(long.len() < 400 && !long.contains('\u{1b}'), "{long}");
    let many: Value = (0..100).map(|n| (format!("x{n}"), json!(1))).collect();
    assert_eq!(self::error_text(&many.to_string()).lines().count(), 20);
    // An unknown field only suppresses the error for the missing field that it misspells.
    let places = |text: &str| -> Vec<String> {
        self::error_text(text).lines().map(|line| line.split(": ").next().unwrap().to_owned()).collect()
    };
    let odd = places(r#"{"strategy": {"key": "none", "a b": 1, "c d": 2}}"#);
    assert_eq!(odd, ["fault", r#"strategy["a b"]"#, r#"strategy["c d"]"#]);
    assert_eq!(places(r#"{"strategy": "naive-retry", "fautl": "none"}"#), ["fautl"]);
    assert_eq!(places(r#"{"strategy": "naive-retry", "nope": 1}"#), ["fault", "nope"]);
    let kye = r#"{"strategy": {"kye": "none"}, "fault": "none", "others": [{"strategy": {}}]}"#;
    assert_eq!(places(kye), ["strategy.kye", "others[0].strategy.key"]);
    assert_eq!(places(r#"{"strategy": "naive-retry", "fault": [7], "nope": 1}"#), ["fault[0]", "nope"]);
    let unseen = Scenario::from_json("{}").unwrap_err().without_lines().to_string();
    assert!(unseen.contains("missing") && !unseen.contains("line"), "{unseen}");
    // Cross-field errors are also reported together.
    let text = r#"{"strategy": {"name": "s", "key": "none", "verify": "by-key", "maxAttempts": 1, "timeout": "1s",
        "backoff": "1s", "onRefused": "fail", "onExhausted": "failed"}, "fault": "none", "contract": "none-kept",
        "others": [{"task": {"id": "task-42", "tool": "t", "args": {"customer": "a", "amountCents": 1}}}]}"#
        .replace("none-kept", "github-create-issue");
    let error_text = self::error_text(&text);
    let places: Vec<&str> = error_text.lines().map(|line| line.split(": ").next().unwrap()).collect();
    assert_eq!(places, ["strategy.verify", "strategy.verify", "others[0].task"], "{error_text}");
    assert!(error_text.lines().all(|line| line.contains("(line ")), "{error_text}");
}

#[test]
fn no_op_fields_of_older_files_are_accepted() {
    let read = |fault: Value| Scenario::from_json(&json!({"strategy": "guard", "fault": fault}).to_string()).unwrap();
    let down = json!({"from": "1s", "until": "2s"});
    let older = json!([
        {"call": 1, "service": null},
        {"lookup": 1, "service": null},
        {"down": down, "request": "deliver", "service": null, "response": "deliver"},
    ]);
    assert_eq!(read(older), read(json!([{"call": 1}, {"lookup": 1}, {"down": down}])));
}
