//! The editor's words for the fields of a scenario file.

use retryscope_core::model::text::capital;
use serde_json::Value;

use crate::screens::editor::state::{Row, RowKind, ValueKind};

/// The label of a field whose name is not plain English already.
fn label(field: &str) -> Option<&'static str> {
    Some(match field {
        "alike" => "Lookup compares",
        "amountCents" => "Amount in cents",
        "args" => "Arguments",
        "byKey" => "Lookup by key",
        "cap" => "Longest delay",
        "contract" => "Service",
        "crash" => "Agent crashes",
        "done" => "Past participle",
        "drift" => "Reworded retry",
        "effect" => "Words for the effect",
        "first" => "First delay",
        "fromAttempt" => "From attempt",
        "horizon" => "Time after the report",
        "id" => "Operation ID",
        "inProgress" => "Retry while in progress",
        "key" => "Idempotency key",
        "keyFollows" => "Key changes too",
        "keys" => "Idempotency keys",
        "ledger" => "Ledger at the start",
        "lock" => "Key is locked for",
        "maxAttempts" => "Attempts",
        "memo" => "Remembers successes",
        "mismatch" => "Same key, new arguments",
        "onConflict" => "After a conflict",
        "onExhausted" => "Out of attempts",
        "onRefused" => "After a refusal",
        "onReset" => "After a broken connection",
        "onServerError" => "After a server error",
        "onTimeout" => "After a timeout",
        "onUnavailable" => "After a 503 or 429",
        "onUnverified" => "After a failed lookup",
        "others" => "Other agents",
        "path" => "Availability",
        "plan" => "Faults injected",
        "processing" => "Processing time",
        "reads" => "Lookups",
        "recorded" => "Key is stored",
        "keyLifetime" => "Key lifetime",
        "material" => "Material arguments",
        "whatIf" => "Circumstances",
        "repeat" => "Same key again",
        "repeatsKey" => "Resends the key",
        "resumeAfter" => "Restarts after",
        "retention" => "Keys are kept for",
        "retryAfter" => "Retry after",
        "retryOn" => "Retries after",
        "seed" => "Random seed",
        "sees" => "Response",
        "startsAt" => "Starts at",
        "stores" => "Stored outcomes",
        "transport" => "SDK retries",
        "unfinished" => "Key without an effect",
        "verify" => "Lookup before a retry",
        "verifyAfter" => "Wait before the lookup",
        "verifyKnowsLag" => "Wait out the lookup lag",
        _ => return None,
    })
}

pub(super) fn of(row: &Row) -> String {
    match row.kind {
        RowKind::Required | RowKind::Optional => label(&row.label).map_or_else(|| capital(&row.label), str::to_owned),
        RowKind::Item | RowKind::Member(_) => capital(&in_text(&row.label)),
        RowKind::Addition => format!("Add {}", addition(row)),
    }
}

/// What a row adds to its list, judged by the fields of a new item.
fn addition(row: &Row) -> &'static str {
    const BY_FIELD: [(&str, &str); 4] = [
        ("call", "a fault to a call"),
        ("lookup", "a fault to a lookup"),
        ("pause", "a fixed backoff"),
        ("down", "an outage"),
    ];
    let [ValueKind::Composite(Value::Object(item))] = &row.accepts[..] else { return "an entry" };
    // A new item has only its required fields, and an agent is the only item that requires none.
    if item.is_empty() {
        return "an agent";
    }
    BY_FIELD.into_iter().find(|(field, _)| item.contains_key(*field)).map_or("an entry", |(_, words)| words)
}

/// The explanation of a row. The schema's own is about the file, so the main parts get another.
pub(super) fn help(row: &Row) -> String {
    match row.pointer.as_str() {
        "/strategy" => "How the agent retries. Pick a strategy, or change its settings below.".to_owned(),
        "/fault" => "What goes wrong. Pick a fault, or add your own below.".to_owned(),
        "/contract" => "How the service handles keys. Pick a service, or change its settings below.".to_owned(),
        _ => in_text(&row.help).replace('`', ""),
    }
}

/// Replaces the names that only a file uses, such as `maxAttempts`, in a value or a sentence.
pub(crate) fn in_text(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    for part in text.split_inclusive(|c: char| !c.is_alphanumeric()) {
        let word = part.trim_end_matches(|c: char| !c.is_alphanumeric());
        match label(word).filter(|_| word.contains(char::is_uppercase)) {
            Some(label) => plain += &label.to_lowercase(),
            None if word == "keyed" => plain += "standard",
            None => plain += word,
        }
        plain += &part[word.len()..];
    }
    plain
}
