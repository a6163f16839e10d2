//! Stripe's dialect, as far as its SDKs need it to pay: charges and confirmed payment intents, made, retrieved and
//! listed; keys and errors as its pages on idempotent requests and errors say.

use hyper::{Method, StatusCode};
use serde_json::{Map, Value, json};

use super::ask::{self, Answered, Ask, Incoming, Said, Unusable};
use super::engine::charge_id;
use super::{form, plain};
use crate::model::json::quote;
use crate::model::task::Args;
use crate::sim::live::{Charge, Newest, Query};
use crate::trace::{Answer, Refusal};

const CHARGES: &str = "/v1/charges";
const INTENTS: &str = "/v1/payment_intents";
/// What a list may be asked with; what would be passed over is refused.
const LISTED_BY: [&str; 4] = ["customer", "limit", "starting_after", "expand"];
/// Who is charged where the client does not say.
const NOBODY: &str = "no customer";

pub(super) fn read(incoming: &Incoming) -> Result<Ask, Unusable> {
    let method = incoming.method();
    let path = incoming.uri().path();
    let post = method == Method::POST;
    let get = method == Method::GET || method == Method::HEAD;
    let one = |prefix: &str| path.strip_prefix(prefix).and_then(|rest| rest.strip_prefix('/'));
    match path {
        CHARGES if post => made(incoming, "charge"),
        INTENTS if post => made(incoming, "payment_intent"),
        CHARGES | INTENTS if get => {
            let fields = fields_of(incoming.uri().query().unwrap_or_default().as_bytes())?;
            if let Some(other) = fields.keys().find(|name| !LISTED_BY.contains(&name.as_str())) {
                let allowed = LISTED_BY.join(", ");
                return Err(Unusable::bad(format!("The lab does not list by {}; allowed: {allowed}.", quote(other))));
            }
            let text = |name: &str| fields.get(name).and_then(Value::as_str);
            let unknown = |id| Unusable::param("starting_after", format!("There is no such object: {}.", quote(id)));
            let after = text("starting_after").map(|id| charge_id(id).ok_or_else(|| unknown(id))).transpose()?;
            let object = (path == INTENTS).then_some("payment_intent");
            let query = Query::Newest(Newest { customer: text("customer").map(str::to_owned), object, after });
            ask::list(query, text("limit"), 10)
        }
        _ => match one(CHARGES).or_else(|| one(INTENTS)).filter(|_| get) {
            Some(number) => ask::one(number),
            None => Err(Unusable::other(
                StatusCode::NOT_FOUND,
                format!(
                    "Unrecognized request URL ({method}: {path}). The lab takes charges and confirmed payment intents: \
                     create, retrieve, list."
                ),
            )),
        },
    }
}

fn fields_of(bytes: &[u8]) -> Result<Map<String, Value>, Unusable> {
    let text = std::str::from_utf8(bytes).map_err(|_| Unusable::bad("found bytes that are no text"))?;
    form::read(text).map_err(Unusable::bad)
}

fn made(incoming: &Incoming, object: &str) -> Result<Ask, Unusable> {
    let key = ask::key(incoming.headers())?;
    let mut fields = fields_of(incoming.body())?;
    let text = |name: &str| fields.get(name).and_then(Value::as_str);
    let missing = |name: &'static str| Unusable::param(name, format!("Missing required param: {name}."));
    let cents: u64 = text("amount").ok_or_else(|| missing("amount"))?.parse().unwrap_or(0);
    if !(1..=Args::AMOUNT_MAX).contains(&cents) {
        let allowed = format!("Invalid integer: amount. Allowed: 1 to {} in the smallest unit.", Args::AMOUNT_MAX);
        return Err(Unusable::param("amount", allowed));
    }
    text("currency").ok_or_else(|| missing("currency"))?;
    if object == "payment_intent" && text("confirm") != Some("true") {
        return Err(Unusable::param("confirm", "The lab makes payment intents with confirm=true only."));
    }
    let who = ["customer", "source", "payment_method"].into_iter().find_map(text);
    let who = who.unwrap_or(NOBODY).to_owned();
    // What the same key must come with again: every parameter, and the endpoint.
    fields.insert("object".to_owned(), object.into());
    fields.remove("amount");
    fields.insert("customer".to_owned(), who.into());
    fields.insert("amountCents".to_owned(), cents.into());
    let args = Args::new(fields).map_err(Unusable::bad)?;
    Ok(Ask::Charge { key, args })
}

fn is_of_intent(charge: &Charge) -> bool {
    charge.args.map().get("object").is_some_and(|object| object == "payment_intent")
}

pub(super) fn body(said: &Said, path: &str, began_unix_s: u64) -> Value {
    // What stands at a path: the charge, or the payment intent that made it.
    let intents = path.starts_with(INTENTS);
    let seen = |charge: &Charge| object(charge, intents, began_unix_s);
    match said {
        Said::Made(Some(charge), _) => object(charge, is_of_intent(charge), began_unix_s),
        Said::One(charge) => seen(charge),
        Said::List(count, first) => {
            let data: Vec<Value> = first.iter().map(seen).collect();
            json!({ "object": "list", "url": path, "has_more": *count > data.len(), "data": data })
        }
        other => plain::body(other),
    }
}

/// A charge, or the payment intent of its number.
fn object(charge: &Charge, is_intent: bool, began_unix_s: u64) -> Value {
    let args = charge.args.to_value();
    let cents = charge.args.amount_cents().unwrap_or_default();
    let id = charge.id.to_string();
    let intent = format!("pi_{}", charge.id.number());
    let mut object = if is_intent {
        json!({
            "id": intent, "object": "payment_intent", "amount_received": cents, "latest_charge": id,
            "client_secret": format!("{intent}_secret_lab"), "confirmation_method": "automatic",
        })
    } else {
        json!({
            "id": id, "object": "charge", "amount_captured": cents, "amount_refunded": 0, "captured": true, "paid": true,
            "refunded": false, "payment_intent": is_of_intent(charge).then_some(intent),
        })
    };
    object["amount"] = cents.into();
    object["created"] = (began_unix_s + charge.at.as_ms() / 1_000).into();
    // Where no customer was given, what is charged stands in its place.
    let is_given = ![&args["source"], &args["payment_method"], &NOBODY.into()].contains(&&args["customer"]);
    object["customer"] = if is_given { args["customer"].clone() } else { Value::Null };
    object["livemode"] = false.into();
    object["metadata"] = if args["metadata"].is_object() { args["metadata"].clone() } else { json!({}) };
    object["status"] = "succeeded".into();
    for name in ["currency", "description", "payment_method"] {
        object[name] = args[name].clone();
    }
    object
}

pub(super) fn error(wrong: &Unusable) -> Answered {
    let usual = if wrong.status.is_server_error() { "api_error" } else { "invalid_request_error" };
    let (kind, code, retry) = match wrong.answer {
        Some(Answer::Refused(Refusal::KeyReused | Refusal::AlreadyUsed)) => ("idempotency_error", None, Some("false")),
        Some(Answer::Refused(Refusal::InProgress)) => {
            ("idempotency_error", Some("idempotency_key_in_use"), Some("true"))
        }
        Some(Answer::Refused(Refusal::RateLimited { .. })) => (usual, Some("rate_limit"), None),
        // The stored error is all that will ever come for this key.
        Some(Answer::Refused(Refusal::KeyMissing | Refusal::KeyNotTaken) | Answer::Error { replayed: true }) => {
            (usual, None, Some("false"))
        }
        _ => (usual, None, None),
    };
    let reused = wrong.answer == Some(Answer::Refused(Refusal::KeyReused));
    let status = if reused { StatusCode::BAD_REQUEST } else { wrong.status };
    let mut error = json!({ "type": kind, "message": wrong.message });
    for (name, value) in [("code", code), ("param", wrong.param)] {
        if let Some(value) = value {
            error[name] = value.into();
        }
    }
    let mut answered = ask::json(status, &json!({ "error": error }));
    if let Some(retry) = retry {
        ask::set(&mut answered, "stripe-should-retry", retry);
    }
    answered
}
