//! The same log, as different programs write it, gives the same result.

use serde_json::{Value, json};

use crate::import::harness::{analyze, assert_contains, import_json, retryscope, verdicts};
use crate::import::spans::{otlp, span, tool};

const START_MS: u64 = 1_772_366_400_250;

/// A call that times out after 30 s, and its retry. `at` writes a time that is given in milliseconds from the start.
fn event_log(at: impl Fn(u64) -> Value, args: &Value) -> String {
    let events = [
        (0, "sent", "a"),
        (500, "effect", "a"),
        (30_000, "timed-out", "a"),
        (31_000, "sent", "b"),
        (31_500, "effect", "b"),
    ];
    events
        .map(|(ms, event, call)| json!({"at": at(ms), "event": event, "call": call, "args": args}).to_string())
        .join("\n")
}

fn seconds(ms: u64) -> Value {
    serde_json::from_str(&format!("{}.{:03}", ms / 1_000, ms % 1_000)).unwrap()
}

/// The timeout that was inferred, and the warnings.
fn timing(at: impl Fn(u64) -> Value) -> (Value, String) {
    let json = import_json(event_log(at, &Value::Null));
    (json["timeoutsAtMs"][0].clone(), json["ignored"].to_string())
}

#[test]
fn a_date_is_read_in_any_unit_and_in_quotes() {
    let units: [fn(u64) -> Value; 4] =
        [seconds, |ms| ms.into(), |ms| (ms * 1_000).into(), |ms| (ms * 1_000_000).into()];
    for (unit, index) in units.into_iter().zip(0..) {
        for (timeout, warnings) in
            [timing(|ms| unit(START_MS + ms)), timing(|ms| unit(START_MS + ms).to_string().into())]
        {
            assert_eq!(timeout, 30_000);
            assert_eq!(warnings.contains("read as seconds since 1970"), index == 0, "{warnings}");
        }
    }
    // The service writes milliseconds, which show that the client's numbers are dates too.
    let mixed = timing(|ms| if ms % 1_000 == 0 { seconds(START_MS + ms) } else { (START_MS + ms).into() });
    assert_eq!(mixed, (30_000.into(), "[]".to_owned()));
}

#[test]
fn milliseconds_from_any_start_keep_their_meaning() {
    for start in [0, 86_400_000, 946_684_000, 1_772_366_400, 50_000_000_000] {
        let (timeout, warnings) = timing(|ms| (start + ms).into());
        assert_eq!(timeout, 30_000);
        assert_eq!(warnings.contains("ambiguous"), (900_000_000..2_000_000_000).contains(&start), "{warnings}");
    }
}

#[test]
fn elapsed_times_in_another_unit_get_a_warning() {
    for (_, warnings) in [timing(seconds), timing(|ms| (ms * 1_000).into()), timing(|ms| (ms * 1_000_000).into())] {
        assert_contains(&warnings, &["The unit of `at` is ambiguous. It was read as milliseconds"]);
    }
}

#[test]
fn the_arguments_of_an_event_may_be_json_in_a_string() {
    let args = json!({"customer": "acme", "amountCents": 4900, "idempotency_key": "k"});
    let read = |args: &Value| import_json(event_log(Value::from, args));
    assert_eq!(read(&args.to_string().into()), read(&args));
    let refusal = retryscope(&["import", "-"], event_log(Value::from, &"{\"customer\":".into()));
    assert!(refusal.status == 2 && refusal.stderr.contains("args"), "{}", refusal.stderr);
}

/// A request that times out, and a second one. Each is a path and a body.
fn har(requests: [(&str, String); 2]) -> String {
    let responses = [json!({"status": 0, "_error": "net::ERR_TIMED_OUT"}), json!({"status": 201})];
    let entries = requests.into_iter().zip(responses).zip([10, 20]).map(|(((path, body), response), second)| {
        json!({
            "startedDateTime": format!("2026-01-01T10:00:{second}Z"), "time": 5_000, "response": response,
            "request": {"method": "POST", "url": format!("https://shop.test{path}"), "postData": {"text": body}},
        })
    });
    json!({"log": {"entries": entries.collect::<Vec<_>>()}}).to_string()
}

#[test]
fn another_unicode_form_does_not_hide_a_retry() {
    let encoded = |name: &str| name.bytes().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat();
    for (other, is_retry) in [("Jose\u{301}", true), ("\u{ff2a}\u{ff4f}\u{ff53}\u{e9}", true), ("Jos\u{e8}", false)] {
        let names = ["Jos\u{e9}", other];
        let as_tool = |id, name: &str, times| tool(id, "create_charge", &json!({"customer": name}), times);
        let as_label = |id, name: &str, times| span("client", id, "POST /pay", times).with("order.id", name);
        let as_named = |id, name: &str, times| tool(id, &format!("create_{name}"), &json!({"n": 1}), times);
        let logs = [
            otlp(&[as_named("a1", names[0], 0..900).failed("timed out"), as_named("a2", names[1], 1_000..1_100)]),
            [0, 1]
                .map(|call| json!({"at": call, "event": "effect", "call": call, "task": names[call]}).to_string())
                .join("\n"),
            har(names.map(|name| ("/orders", json!({"customer": name}).to_string()))),
            har(names.map(|name| ("/orders", format!("customer={}", encoded(name))))),
            har(names
                .map(|name| format!("/users/{}/orders", encoded(name)))
                .each_ref()
                .map(|path| (&**path, String::new()))),
            otlp(&[as_tool("a1", names[0], 0..900).failed("timed out"), as_tool("a2", names[1], 1_000..1_100)]),
            otlp(&[as_label("a1", names[0], 0..900).failed("timed out"), as_label("a2", names[1], 1_000..1_100)]),
        ];
        for log in logs {
            assert_eq!(analyze(&log).has_duplicates(), is_retry, "{log}");
        }
    }
}

#[test]
fn too_many_rows_are_refused_in_a_record_and_compared_as_text_in_a_body() {
    let rows = format!(r#"{{"rows":[{}{{}}]}}"#, "{},".repeat(250_000));
    let message =
        format!(r#"{{"role":"assistant","content":[{{"type":"tool_use","id":"t","name":"create","input":{rows}}}]}}"#);
    let refusal = retryscope(&["import", "-"], message);
    assert_eq!(refusal.status, 2);
    assert_contains(&refusal.stderr, &["line 1", "more than 250,000 objects"]);
    assert_eq!(verdicts(&har([("/orders", rows.clone()), ("/orders", rows)])), "1 possible");
}
