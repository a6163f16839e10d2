//! The editor's words for the fields of a scenario file.

use retryscope_core::model::text::capital;
use serde_json::Value;

use crate::screens::editor::state::{Row, RowKind, ValueKind};

pub(super) fn row_label(row: &Row) -> String {
    match row.kind {
        RowKind::Required | RowKind::Optional => {
            field_label(&row.label).map_or_else(|| capital(&row.label), str::to_owned)
        }
        RowKind::Item | RowKind::Member(_) => capital(&replace_field_names(&row.label)),
        RowKind::Addition => format!("Add {}", added_item(row)),
    }
}

/// Names the item that an "add" button puts in its list, judging by the fields of that item.
fn added_item(row: &Row) -> &'static str {
    const BY_FIELD: [(&str, &str); 4] = [
        ("call", "a fault to a call"),
        ("lookup", "a fault to a lookup"),
        ("pause", "a fixed backoff"),
        ("down", "an outage"),
    ];
    let [ValueKind::Composite(Value::Object(new_item))] = &row.accepts[..] else { return "an entry" };
    // A new item has only its required fields, and an agent is the only item that requires none.
    if new_item.is_empty() {
        return "an agent";
    }
    BY_FIELD.into_iter().find(|(field, _)| new_item.contains_key(*field)).map_or("an entry", |(_, words)| words)
}

/// A row's help text, from the JSON Schema. For the three main parts, the schema describes the file syntax, so the
/// editor has its own help for them.
pub(super) fn help(row: &Row) -> String {
    match row.pointer.as_str() {
        "/strategy" => "How the agent retries. Pick a strategy, or change its settings below.".to_owned(),
        "/fault" => "What goes wrong. Pick a fault, or add your own below.".to_owned(),
        "/contract" => "How the service handles keys. Pick a service, or change its settings below.".to_owned(),
        _ => replace_field_names(&row.help).replace('`', ""),
    }
}

/// Replaces the names that only a file uses, in a value or a sentence: `maxAttempts is 0` becomes `attempts is 0`.
pub(crate) fn replace_field_names(text: &str) -> String {
    let mut reworded = String::with_capacity(text.len());
    for part in text.split_inclusive(|c: char| !c.is_alphanumeric()) {
        let word = part.trim_end_matches(|c: char| !c.is_alphanumeric());
        let separator = &part[word.len()..];
        // Names such as `first` and `key` are also ordinary words, so only names in camel case are replaced.
        if word.contains(char::is_uppercase)
            && let Some(label) = field_label(word)
        {
            reworded += &label.to_lowercase();
        } else if word == "keyed" {
            // The default service is `keyed` in a file, and "standard" on screen.
            reworded += "standard";
        } else {
            reworded += word;
        }
        reworded += separator;
    }
    reworded
}

/// The label of a field whose name is not plain English already.
fn field_label(field: &str) -> Option<&'static str> {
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
