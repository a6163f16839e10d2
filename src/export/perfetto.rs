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

/// The name and category of every arrow, which leads from a span to one of its parts.
const ARROW_LABEL: &str = "part";

pub fn trace(run: &Trace) -> String {
    let spans = spans(run);
    let tids = thread_ids(&spans);

    let mut events: Vec<Value> = Actor::VARIANTS.iter().copied().map(process_event).collect();
    for (index, span) in spans.iter().enumerate() {
        events.push(span_event(span, tids[index]));
        if let Some(parent) = span.parent
            && spans[parent].actor != span.actor
        {
            // An arrow starts in the parent's thread, and finishes in this span's thread at the same time. The viewer
            // pairs the two ends by `id`. A span has only one parent, so its index is unique among the arrows.
            for (ph, endpoint) in [("s", parent), ("f", index)] {
                events.push(json!({
                    "ph": ph, "bp": "e", "pid": pid(spans[endpoint].actor), "tid": tids[endpoint],
                    "id": index, "ts": micros(span.from), "name": ARROW_LABEL, "cat": ARROW_LABEL,
                }));
            }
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
fn thread_ids(spans: &[Span]) -> Vec<usize> {
    let mut tids: Vec<usize> = Vec::new();
    // For each actor, the time until which each of its threads is busy.
    let mut threads_by_actor = [const { Vec::<Time>::new() }; Actor::VARIANTS.len()];
    for span in spans {
        if let Some(parent) = span.parent
            && spans[parent].actor == span.actor
        {
            // Parents come before their children in `spans`, so the parent already has its thread.
            tids.push(tids[parent]);
            continue;
        }

        let busy_until = &mut threads_by_actor[span.actor as usize];
        if let Some(free) = busy_until.iter().position(|until| *until <= span.from) {
            busy_until[free] = span.to;
            tids.push(free + 1);
        } else {
            busy_until.push(span.to);
            tids.push(busy_until.len());
        }
    }
    tids
}

fn process_event(actor: Actor) -> Value {
    json!({ "ph": "M", "pid": pid(actor), "name": "process_name", "args": { "name": actor.into_str() } })
}

fn span_event(span: &Span, tid: usize) -> Value {
    let mut args: Map<String, Value> =
        span.facts.iter().map(|(key, value)| ((*key).to_owned(), json!(value))).collect();
    args.extend(span.error.as_ref().map(|error| ("error".to_owned(), json!(error))));
    let ts = micros(span.from);
    let dur = micros(span.to) - micros(span.from);
    let pid = pid(span.actor);
    let name = &span.name;
    let cat = span.actor.into_str();
    json!({ "ph": "X", "pid": pid, "tid": tid, "ts": ts, "dur": dur, "name": name, "cat": cat, "args": args })
}
