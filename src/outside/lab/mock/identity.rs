//! Describes a charge request, so that [`evidence`](crate::evidence) can decide which task it belongs to.
//!
//! Two charges for one task are a duplicate. The first of these that a request has identifies its task:
//!
//! 1. The value of the field that `--key` names, such as `order_id`.
//! 2. The customer. With `--expect 1`, two charges to `acme` belong to one task, even if their amounts differ.
//! 3. The idempotency key and the other arguments.

use hyper::header::HeaderMap;
use retryscope_core::model::task::Args;
use retryscope_core::trace::Response;
use serde_json::Value;

use crate::evidence::{Identity, fields, payload};
use crate::lab::engine::call::{Call, KeyKind};
use crate::lab::engine::{CallEnd, CallError, CallHooks, CallResult, ChargeResponse, Engine};

/// Card tokens are single-use, so a retry has a new one and they identify no task.
const CARD_FIELDS: [&str; 4] = ["source", "card", "payment_method", "payment_method_data"];

/// Who pays for a charge.
#[derive(Debug)]
pub(super) enum Payer {
    /// A customer with a name, id or email address that stays the same in a retry.
    Customer(String),
    /// A Stripe customer that this run created without an email address. A retry may create it again under a new id.
    Anonymous,
    /// The request names no customer.
    Guest,
}

impl Payer {
    pub(super) fn from_args(args: &Args) -> Self {
        args.map().get("customer").and_then(Value::as_str).map_or(Self::Guest, |name| Self::Customer(name.to_owned()))
    }
}

/// The call to submit to the engine for a charge.
pub(super) fn charge_call(
    engine: &Engine,
    headers: &HeaderMap,
    payer: &Payer,
    key: Option<String>,
    args: Args,
) -> Call {
    let name = engine.options().key.as_deref().and_then(|field| task_name(field, headers, key.as_deref(), &args));
    let customer = if let Payer::Customer(customer) = payer { Some(customer.as_str()) } else { None };
    let identity = Identity::new("charge", &comparable_payload(&args, payer))
        .with_key(key.as_deref())
        .with_name(name.as_deref())
        .with_customer(customer);
    Call {
        key,
        args,
        identity,
        key_kind: KeyKind::Idempotency,
        found_key: None,
        procedure: None,
        credentials: Vec::new(),
        url_write: None,
    }
}

/// The arguments, in the form in which a retry is compared with its first attempt.
fn comparable_payload(args: &Args, payer: &Payer) -> Value {
    // A client that retries its whole checkout may create a new payment intent, customer and card token.
    let mut payload = args.map().clone();
    payload.remove("payment_intent");
    let customer_id = payload.remove("customer").unwrap_or_default();
    let card: Value = CARD_FIELDS.iter().filter_map(|field| payload.remove(*field)).collect();

    // A new customer id is like a new card token: it may mean another payer, or only a retry. `evidence` allows for
    // both if the field is named `card_token`, so either value is stored under that name.
    let payer_id = match payer {
        Payer::Guest => card,
        Payer::Customer(_) | Payer::Anonymous => customer_id,
    };
    payload.insert("card_token".to_owned(), payer_id);
    payload.into()
}

/// The value of `--key FIELD`. The field may be the idempotency key, another header or an argument.
fn task_name(field: &str, headers: &HeaderMap, key: Option<&str>, args: &Args) -> Option<String> {
    if fields::is_key(field) && key.is_some() {
        return key.map(str::to_owned);
    }
    let header = headers.get(field).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    header.or_else(|| payload::find_field(&args.to_value(), field))
}

impl Engine {
    /// Requests a charge and waits for the response, which is `None` if a fault resets the connection. Dropping the
    /// future records a client disconnect.
    pub async fn charge(&self, key: Option<&str>, args: Args, hooks: CallHooks) -> CallResult<ChargeResponse> {
        let call = charge_call(self, &HeaderMap::new(), &Payer::from_args(&args), key.map(str::to_owned), args);
        match self.submit(call, hooks).await {
            Ok(CallEnd::Responded { response, charge }) => Ok(Some((response, charge))),
            Ok(CallEnd::ResetConnection) => Ok(None),
            Err(CallError::Full(full)) => Err(full),
            Err(CallError::Gateway(_)) => Ok(Some((Response::Error { replayed: false }, None))),
        }
    }
}
