//! The text of `retryscope summary` is a stable format that scripts compare, while the descriptions it quotes may be
//! reworded. Each table here maps a current phrase to the phrase that `summary` prints.
//!
//! The order of the rows matters, because each replacement works on the result of those above it. A phrase must come
//! before any shorter phrase that it contains. Otherwise "an idempotency key" would become "an key" instead of "a key".

use crate::model::{Contract, FaultPlan};

const FAULT: &[(&str, &str)] = &[
    ("the response", "the answer"),
    ("the result", "the finding"),
    ("backoff", "pause"),
    ("returns 503", "says so"),
    ("does not respond", "says nothing"),
    ("redelivers the request", "delivers the request again"),
    ("acknowledged", "answered"),
    ("takes from", "takes something from"),
    ("is reset during", "breaks under"),
    ("the request is rate-limited for", "the service asks to come again after"),
    ("the request is rate-limited", "the service has too many requests"),
];

const CONTRACT: &[(&str, &str)] = &[
    ("an idempotency key", "a key"),
    ("idempotency key", "key"),
    ("lookups lag", "a lookup sees what was there"),
    ("behind the ledger", "ago"),
    ("replays the first response", "gets the first charge again"),
    ("different arguments", "other arguments"),
    ("stored and replayed", "stored and answered again"),
    ("replayed as a success", "answered as success"),
    ("runs concurrently", "runs beside it"),
    ("a retry of a request in progress", "a repeat of a running request"),
    ("locks its key", "keeps its key"),
    ("after which a retry runs", "and then a repeat runs"),
];

const SENTENCE: &[(&str, &str)] = &[
    ("are listed for", "are told of"),
    ("an idempotency key", "a key"),
    ("but the service ignores it", "and the service ignores it"),
    ("but the service has no lookup", "and the service has nothing to read"),
    ("but every lookup fails", "and every read fails"),
    ("but the contract has no way of finding", "and the service says nothing of finding"),
    ("that is already in the ledger", "that stood in the ledger before"),
    ("so verification mistakes it for the agent's own", "and the verify takes it for its own"),
    ("but a timeout does not prove success", "which no timeout can tell"),
    ("The backoff cap is below the first delay,", "The cap of the backoff is below its first pause:"),
    ("so every delay is cut to the cap", "no pause is longer than the cap"),
    ("but only one attempt is allowed", "and there is none"),
    ("but differs from the preset of that name", "and is not what that name stands for"),
];

pub(in crate::report) fn fault(plan: &FaultPlan) -> String {
    translate(plan.describe(), FAULT)
}

pub(in crate::report) fn contract(contract: &Contract) -> String {
    translate(contract.describe(), CONTRACT)
}

/// A scenario warning, or the legend for a run with several agents.
pub(in crate::report) fn sentence(text: &str) -> String {
    translate(text.to_owned(), SENTENCE)
}

fn translate(text: String, phrases: &[(&str, &str)]) -> String {
    phrases.iter().fold(text, |text, (current, stable)| text.replace(current, stable))
}
