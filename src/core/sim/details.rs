//! A run's settings, warnings and outcome as labelled paragraphs.

pub mod topics;

use crate::model::Contract;
use crate::sim::{KeyReuse, key_reuse_under};
use crate::trace::Response;

/// Two sentences about the vendor's documentation of a contract: where it was retrieved, and what it leaves open.
/// Each is `None` if there is nothing to say.
pub fn sources(contract: &Contract) -> (Option<String>, Option<String>) {
    let Some(source) = &contract.source else { return (None, None) };
    let retrieved = format!("Retrieved {} from {}", source.read, source.address);
    let gaps: Vec<String> = source.unsaid.iter().map(ToString::to_string).collect();
    let assumptions = if gaps.is_empty() { None } else { Some(format!("Not documented: {}.", gaps.join("; "))) };
    (Some(retrieved), assumptions)
}

/// Describes how the service handles one idempotency key used for two amounts.
pub fn key_reuse(contract: &Contract) -> String {
    let KeyReuse { first, second, .. } = key_reuse_under(contract);
    let second_result = match (first, second) {
        (Response::Refused(refusal), _) => return format!("A request with an idempotency key: refused, {refusal}."),
        (_, Response::Refused(refusal)) => &format!("refused, {refusal}"),
        (_, Response::Success { replayed: true, .. }) => "the first response is replayed, and nothing is charged",
        (_, Response::Success { replayed: false, .. }) => "charged again",
        (_, Response::Error { .. } | Response::Broken { .. }) => "a server error",
    };
    format!("The same idempotency key reused for another amount: {second_result}.")
}
