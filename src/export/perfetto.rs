//! `--format perfetto`: Chrome trace events, for Perfetto and `chrome://tracing`.
//!
//! Agent, transport, service and store are processes. Overlapping spans get separate threads, and flow arrows link a
//! span to its children in other processes.
//!
//! An event's `ph` is its type: `M` names a process, `X` is a span, and `s` and `f` are the start and the finish of an
//! arrow. `"bp": "e"` attaches an arrow to the enclosing span. `ts` and `dur` are in microseconds.

use retryscope_core::model::Time;
use retryscope_core::trace::Trace;
use serde_json::{Map, Value, json};
use strum::VariantArray as _;

use super::spans::{Actor, Span, spans};

pub fn trace(run: &Trace) -> String {
    let spans = spans(run);
    let threads = lanes(&spans);
    let process = |actor: &Actor| {
        let args = json!({ "name": actor.into_str() });
        json!({ "ph": "M", "pid": pid(*actor), "name": "process_name", "args": args })
    };
    let mut events: Vec<Value> = Actor::VARIANTS.iter().map(process).collect();
    for (n, span) in spans.iter().enumerate() {
        events.push(slice(span, threads[n]));
        if let Some(parent) = span.parent.filter(|parent| spans[*parent].actor != span.actor) {
            let end = |ph: &str, of: usize| {
                let pid = pid(spans[of].actor);
                let tid = threads[of];
                let ts = micros(span.from);
                json!({ "ph": ph, "bp": "e", "pid": pid, "tid": tid, "id": n, "ts": ts, "name": "part", "cat": "part" })
            };
            events.extend([end("s", parent), end("f", n)]);
        }
    }
    let lines: Vec<String> = events.iter().map(Value::to_string).collect();
    format!("{{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{}\n]}}\n", lines.join(",\n"))
}

const fn pid(actor: Actor) -> usize {
    1 + actor as usize
}

const fn micros(at: Time) -> u64 {
    at.as_ms() * 1_000
}

/// Assigns each span a thread ID from 1: its parent's if they share an actor, otherwise the first free one.
fn lanes(spans: &[Span]) -> Vec<usize> {
    let mut lanes: Vec<usize> = Vec::new();
    // The time until which each actor's threads are busy.
    let mut taken = [const { Vec::<Time>::new() }; Actor::VARIANTS.len()];
    for span in spans {
        if let Some(parent) = span.parent.filter(|parent| spans[*parent].actor == span.actor) {
            lanes.push(lanes[parent]);
            continue;
        }
        let taken = &mut taken[span.actor as usize];
        let lane = taken.iter().position(|until| *until <= span.from).unwrap_or(taken.len());
        taken.resize(taken.len().max(lane + 1), span.to);
        taken[lane] = span.to;
        lanes.push(lane + 1);
    }
    lanes
}

fn slice(span: &Span, lane: usize) -> Value {
    let mut args: Map<String, Value> =
        span.facts.iter().map(|(key, value)| ((*key).to_owned(), json!(value))).collect();
    args.extend(span.error.as_ref().map(|error| ("error".to_owned(), json!(error))));
    let ts = micros(span.from);
    let dur = micros(span.to) - micros(span.from);
    let pid = pid(span.actor);
    let name = &span.name;
    let cat = span.actor.into_str();
    json!({ "ph": "X", "pid": pid, "tid": lane, "ts": ts, "dur": dur, "name": name, "cat": cat, "args": args })
}
