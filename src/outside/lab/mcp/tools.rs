//! The tools, called and answered. How they are told stands in `assets/lab/tools.json`: what a model reads of them is what
//! any payment service would say.

use std::sync::LazyLock;

use serde_json::{Map, Value, json};

use super::rpc::{self, Code, safe};
use super::{Annotations, Errors};
use crate::lab::ask::{Ask, Said, Unusable};
use crate::lab::engine::charge_id;
use crate::lab::plain;
use crate::model::contract::{InProgress, Keys, ReadPath, Recorded, Retention};
use crate::model::json::quote;
use crate::model::task::Args;
use crate::model::{Contract, Span};
use crate::sim::live::{LIST_MAX, Query};
use crate::trace::Report;

const KEY: &str = "idempotencyKey";

/// All tools, as of a service that knows keys and lets its ledger be read.
static TOOLS: LazyLock<Vec<Value>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../assets/lab/tools.json")).expect("what comes along can be read")
});

/// Whether the same call again never has an effect of its own, whenever it comes and whatever the service lives through.
fn is_idempotent(contract: &Contract) -> bool {
    let apart = contract.in_progress != InProgress::BothRun || contract.processing == Span::ZERO;
    let kept = contract.retention == Retention::Forever && contract.recorded != Recorded::After;
    contract.keys == Keys::Required && kept && apart
}

/// The tools of a service that keeps this promise, with their hints or the opposite of each.
pub(super) fn of(contract: &Contract, said: Annotations) -> Vec<Value> {
    let mut tools = TOOLS.clone();
    let charge = &mut tools[0];
    charge["annotations"]["idempotentHint"] = is_idempotent(contract).into();
    let schema = &mut charge["inputSchema"];
    if contract.keys == Keys::Required {
        schema["required"] = json!(["customer", "amountCents", KEY]);
    }
    if let Some(properties) = schema["properties"].as_object_mut().filter(|_| !contract.stores_keys()) {
        properties.remove(KEY);
    }
    tools.retain(|tool| contract.reads.path != ReadPath::None || tool["annotations"]["readOnlyHint"] == false);
    for hint in tools.iter_mut().filter_map(|tool| tool["annotations"].as_object_mut()).flat_map(Map::values_mut) {
        *hint = (*hint == (said == Annotations::True)).into();
    }
    tools
}

/// What is allowed, where an argument is not as its schema says: a word of several, a key, a whole number or any text.
fn amiss(schema: &Value, found: &Value) -> Option<String> {
    let (fits, allowed) = match (schema["enum"].as_array(), schema["maxLength"].as_u64(), schema["maximum"].as_u64()) {
        (Some(words), ..) => {
            (words.contains(found), words.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(", "))
        }
        (_, Some(most), _) => {
            let is_visible = |text: &str| text.bytes().all(|byte| (0x20..0x7f).contains(&byte));
            let fits = |text: &str| (1..=most).contains(&(text.len() as u64)) && is_visible(text);
            (found.as_str().is_some_and(fits), format!("1 to {most} visible ASCII characters"))
        }
        (.., Some(most)) => {
            let fits = found.as_u64().is_some_and(|number| (1..=most).contains(&number));
            (fits, format!("a whole number from 1 to {most}"))
        }
        _ => (found.is_string(), "a string".to_owned()),
    };
    (!fits).then_some(allowed)
}

/// What a call asks for. Whether it may do without a key, the service says by itself.
pub(super) fn read(name: &str, mut given: Map<String, Value>) -> Result<Ask, String> {
    let schema = TOOLS.iter().find(|tool| tool["name"] == name).map_or(&Value::Null, |tool| &tool["inputSchema"]);
    let known = schema["properties"].as_object().ok_or("there is no such tool")?;
    given.retain(|name, found| !(found.is_null() && known.contains_key(name)));
    let mut required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    if let Some(missing) = required.find(|name| !given.contains_key(*name)) {
        return Err(format!("{missing}: it is missing"));
    }
    for (name, found) in &given {
        if !known.contains_key(name) && schema["additionalProperties"] == false {
            let names: Vec<&str> = known.keys().map(String::as_str).collect();
            return Err(format!("found the argument {}, allowed: {}", quote(name), names.join(", ")));
        }
        if let Some(allowed) = known.get(name).and_then(|schema| amiss(schema, found)) {
            return Err(format!("{name}: found {}, allowed: {allowed}", safe(&found.to_string(), 60)));
        }
    }
    let text = |name: &str| given.get(name).and_then(Value::as_str).map(str::to_owned);
    Ok(match name {
        "create_charge" => {
            let key = text(KEY);
            given.remove(KEY);
            Ask::Charge { key, args: Args::new(given)? }
        }
        "list_charges" => {
            let limit = given.get("limit").and_then(Value::as_u64).and_then(|limit| limit.try_into().ok());
            let query = text("customer").map_or(Query::All, Query::Customer);
            Ask::Look { query, limit: limit.or(Some(LIST_MAX)) }
        }
        "get_charge" => {
            let id = text("id").unwrap_or_default();
            let id = charge_id(&id).ok_or_else(|| format!("id: found {}, allowed: ch_1 and the like", quote(&id)))?;
            Ask::Look { query: Query::Charge(id), limit: None }
        }
        _ => Ask::Report(text("status").and_then(|status| Report::named(&status)).ok_or("status: it is missing")?),
    })
}

/// The answer to a call: what the service says, as text for models and as data for programs, and whether it said so before;
/// or what is wrong.
pub(in crate::lab) fn answer(id: &Value, said: Result<Said, Unusable>, errors: Errors) -> Value {
    let said = match said {
        Ok(said) => said,
        Err(unusable) if errors == Errors::Protocol => return rpc::wrong(Code::Internal, id, &unusable.message),
        Err(unusable) => return rpc::result(id, &wrong(&unusable.message)),
    };
    let body =
        if let Said::Reported(report) = said { json!({ "status": report.to_string() }) } else { plain::body(&said) };
    let content = json!([{ "type": "text", "text": body.to_string() }]);
    let mut result = json!({ "content": content, "structuredContent": body, "isError": false });
    if let Said::Made(_, true) = said {
        result["_meta"] = json!({ "idempotentReplayed": true });
    }
    rpc::result(id, &result)
}

/// Agents and servers that speak 2026-07-28 with each other want the type of each result, and others pass it over.
pub(super) fn wrong(message: &str) -> Value {
    json!({ "content": [{ "type": "text", "text": message }], "isError": true, "resultType": "complete" })
}
