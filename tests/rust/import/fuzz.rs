//! Damaged logs are read or refused. They never cause a panic or a hang, and what is read can be saved.

use std::sync::LazyLock;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use retryscope::trace::record::{Reader, to_text};
use retryscope_tools::import::Importer;
use serde_json::{Value, json};

use crate::import::formats::zipkin;
use crate::import::harness::{call, fixture};
use crate::import::spans::{INSERT, lost_ack, otlp, query, span, tool};
use crate::import::transcript_formats::samples;

static LOGS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let fixtures =
        ["otlp.json", "jaeger.json", "lines.jsonl", "browser.har", "mlflow.json", "agents.jsonl"].map(fixture);
    let transcripts = samples().into_iter().map(|sample| sample.log);
    fixtures.into_iter().chain(transcripts).chain([zipkin(&lost_ack("a1", 0).spans()).to_string()]).collect()
});

fn exercise(log: &[u8]) -> Result<(), TestCaseError> {
    let mut importer = Importer::default();
    if let Err(error) = importer.read("log", log) {
        prop_assert!(!error.to_string().contains(char::is_control), "{error:?}");
        return Ok(());
    }
    let analysis = importer.finish();
    prop_assert!(!analysis.to_string().replace('\n', "").contains(char::is_control));
    for run in (0..3).filter_map(|index| analysis.run(index)) {
        let record = to_text(&run.trace);
        let mut reader = Reader::default();
        let reread = record.lines().try_for_each(|line| reader.line(line)).and_then(|()| reader.finish());
        prop_assert!(reread.is_ok(), "{reread:?}\n{record}");
        prop_assert!(retryscope::export::spans::spans(&run.trace).iter().all(|span| span.from <= span.to));
        prop_assert!(!retryscope_core::report::story::text(&run.trace).is_empty());
    }
    Ok(())
}

/// The JSON pointer of every value below `value`.
fn pointers(value: &Value, path: &str, found: &mut Vec<String>) {
    let members = value.as_object().into_iter().flatten().map(|(name, member)| (name.replace('/', "~1"), member));
    let items = value.as_array().into_iter().flatten().enumerate().map(|(index, item)| (index.to_string(), item));
    for (step, child) in members.chain(items) {
        found.push(format!("{path}/{step}"));
        pointers(child, &format!("{path}/{step}"), found);
    }
}

fn odd_values() -> impl Strategy<Value = Value> {
    let values = json!([null, true, 0, -1, 1.5, 1e300, u64::MAX, i64::MAX, "", "\u{1b}[2J\u{e9}", "9223372036854775807",
        "2261-12-31T23:59:59Z", [], [[]], [null], {}, {"type": 1}, "{\"a\":", "POST"]);
    select(values.as_array().unwrap().clone())
}

proptest! {
    #![proptest_config(crate::support::generators::times(600))]

    #[test]
    fn bytes_may_be_changed_or_cut(log: Index, edits in prop::collection::vec(any::<(Index, u8)>(), 0..4), cut: Option<Index>) {
        let mut bytes = log.get(&LOGS).clone().into_bytes();
        for (position, byte) in edits {
            *position.get_mut(&mut bytes) = byte;
        }
        bytes.truncate(cut.map_or(bytes.len(), |cut| cut.index(bytes.len())));
        exercise(&bytes)?;
    }

    #[test]
    fn any_value_may_be_replaced(log: Index, edits in prop::collection::vec((any::<Index>(), odd_values()), 1..4)) {
        let mut values: Value = serde_json::Deserializer::from_str(log.get::<String>(&LOGS)).into_iter::<Value>().flatten().collect();
        for (position, replacement) in edits {
            let mut all = Vec::new();
            pointers(&values, "", &mut all);
            *values.pointer_mut(position.get::<String>(&all)).unwrap() = replacement;
        }
        exercise(values.as_array().unwrap().iter().map(Value::to_string).collect::<Vec<_>>().join("\n").as_bytes())?;
    }

    #[test]
    fn spans_may_form_any_graph(
        nodes in prop::collection::vec((0..9_u8, 0..12_u8, 0..12_u8, 0..3_000_u64, 0..3_000_u64, any::<[bool; 2]>()), 1..14),
    ) {
        let spans = nodes.into_iter().map(|(kind, id, parent, start, duration, [has_failed, has_key])| {
            let id = format!("a{id}");
            let times = start..start + duration;
            let span = match kind {
                0 | 1 => span("client", &id, "POST /pay", times).status(201),
                2 | 3 => span("server", &id, "POST /pay", times).status(201),
                4 => span("consumer", &id, "jobs", times),
                5 => span("client", &id, "egress", times),
                6 => tool(&id, "pay", &json!({"order": 1}), times),
                _ => query(&id, "", INSERT, start),
            };
            let span = if has_failed { span.failed("timed out") } else { span };
            if has_key { span.with("idempotency.key", "k") } else { span }.under(&format!("a{parent}"))
        });
        exercise(otlp(&spans.collect::<Vec<_>>()).as_bytes())?;
    }

    #[test]
    fn events_may_come_in_any_order(
        events in prop::collection::vec(
            (
                0..3_000_u32,
                select(vec!["sent", "sent", "received", "effect", "replied", "answered", "timed-out", "broke", "reported"]),
                select(vec!["a", "b", "c"]),
                select(vec![200_u16, 201, 307, 409, 429, 500, 503, 504]),
                select(vec!["", "k1", "k2", "[REDACTED]"]),
            ),
            1..16,
        ),
    ) {
        let lines = events.iter().map(|(at, event, id, status, key)| call(id, &json!({"key": key}), &format!("{at} {event} {status} completed")));
        exercise(lines.collect::<String>().as_bytes())?;
    }
}
