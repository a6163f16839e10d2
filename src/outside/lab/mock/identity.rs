//! Describes a charge request to [`evidence`](crate::evidence), which decides its task.

use hyper::header::HeaderMap;
use retryscope_core::model::task::Args;
use retryscope_core::trace::Response;
use serde_json::Value;

use crate::evidence::{Identity, fields, payload};
use crate::lab::engine::call::Call;
use crate::lab::engine::{CallError, CallHooks, CallResult, ChargeResponse, Engine};

/// Card tokens are single-use, so a retry has a new one and they identify no task.
const CARD_FIELDS: [&str; 4] = ["source", "card", "payment_method", "payment_method_data"];

/// Who pays for a charge.
#[derive(Debug)]
pub(super) enum Payer {
    Customer(String),
    /// A customer object that a retry may create again under a new id.
    Anonymous,
    Guest,
}

impl Payer {
    pub(super) fn of(args: &Args) -> Self {
        args.map().get("customer").and_then(Value::as_str).map_or(Self::Guest, |name| Self::Customer(name.to_owned()))
    }
}

/// The task is the value of `--key` if the request has one, else the customer, else inferred from key and payload.
pub(super) fn identify(engine: &Engine, headers: &HeaderMap, payer: &Payer, key: Option<String>, args: Args) -> Call {
    let name = engine.options().key.as_deref().and_then(|field| task_name(field, headers, key.as_deref(), &args));
    let mut payload = args.map().clone();
    payload.remove("payment_intent");
    let customer_id = payload.remove("customer").unwrap_or_default();
    let card: Value = CARD_FIELDS.iter().filter_map(|field| payload.remove(*field)).collect();
    // A retry may have a new card token or customer id. `evidence` expects a field named `card_token` to change between
    // attempts, so under that name the new value does not rule out a retry.
    payload.insert("card_token".to_owned(), if let Payer::Guest = payer { card } else { customer_id });
    let customer = if let Payer::Customer(customer) = payer { Some(customer.as_str()) } else { None };
    let identity = Identity::new("charge", &payload.into())
        .with_key(key.as_deref())
        .with_name(name.as_deref())
        .with_customer(customer);
    Call {
        key,
        args,
        identity,
        is_key_a_name: false,
        is_key_secret: false,
        found_key: None,
        action: None,
        credentials: Vec::new(),
        write: None,
    }
}

fn task_name(field: &str, headers: &HeaderMap, key: Option<&str>, args: &Args) -> Option<String> {
    if fields::is_key(field) && key.is_some() {
        return key.map(str::to_owned);
    }
    let header = headers.get(field).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    header.or_else(|| payload::find_field(&args.to_value(), field))
}

impl Engine {
    /// Requests a charge and waits for the response. Dropping the future records a client disconnect.
    pub async fn charge(&self, key: Option<&str>, args: Args, hooks: CallHooks) -> CallResult<ChargeResponse> {
        let call = identify(self, &HeaderMap::new(), &Payer::of(&args), key.map(str::to_owned), args);
        self.submit(call, hooks).await.or_else(|error| match error {
            CallError::Full(full) => Err(full),
            CallError::Gateway(_) => Ok(Some((Response::Error { replayed: false }, None))),
        })
    }
}
