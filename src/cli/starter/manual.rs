//! The manual of `once` for one language, made from the one source that covers both.
//!
//! In the source, a line such as `<!-- typescript -->` says who reads the text up to the next such line. Text for
//! `both` uses Python's names, so TypeScript's manual replaces them.

use super::Language;

const SOURCE: &str = include_str!("../../../assets/once/manual.md");

/// Each pair is the whole text between two backticks, in Python and in TypeScript.
const NAMES: [(&str, &str); 20] = [
    ("agent.py", "agent.ts"),
    ("once.py", "once.ts"),
    ("service.py", "service.ts"),
    ("test_once.py", "once.test.ts"),
    ("test_rules.py", "rules.test.ts"),
    ("retryscope_once", "retryscope-once"),
    ("psycopg[binary,pool]", "pg"),
    ("create_order", "createOrder"),
    ("decided_at", "decidedAt"),
    ("in_flight", "inFlight"),
    ("key_lifetime_seconds", "keyLifetimeMs"),
    ("max_network_retries", "maxNetworkRetries"),
    ("operation_id", "operationId"),
    ("other_keys", "otherKeys"),
    ("retry_after_seconds", "retryAfterMs"),
    ("attempts=1", "attempts: 1"),
    ("key_lifetime_seconds=0", "keyLifetimeMs: 0"),
    ("None", "undefined"),
    ("get(operation_id, database=...)", "await get(operationId, { database })"),
    ("Response(402, body, final=True)", "{ status: 402, body, final: true }"),
];

pub(super) fn text(language: Language) -> String {
    let own_readers = match language {
        Language::Python => "python",
        Language::Typescript => "typescript",
    };

    let mut manual = String::new();
    let mut readers = "both";
    for line in SOURCE.lines() {
        if let Some(named) = line.strip_prefix("<!-- ").and_then(|rest| rest.strip_suffix(" -->")) {
            readers = named;
        } else if readers == "both" || readers == own_readers {
            manual.extend([line, "\n"]);
        }
    }

    if matches!(language, Language::Typescript) {
        for (python, typescript) in NAMES {
            manual = manual.replace(&format!("`{python}`"), &format!("`{typescript}`"));
        }
    }
    manual.trim_end().to_owned() + "\n"
}
