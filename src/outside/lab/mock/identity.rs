//! Prepares a charge request of the mock payment API for the lab's engine, which injects faults and records effects.
//!
//! Two charges for one task are a duplicate. So each request gets an [`Identity`], by which the lab assigns the request
//! to a task. The first rule that applies decides:
//!
//! 1. The user can name a *task field*, as with `--key order_id`. The value of that field identifies the task.
//! 2. Two charges to one customer belong to one task, even if their amounts differ. This rule is skipped if the user
//!    expects several effects, as with `--expect 2`, because one customer may have placed both orders.
//! 3. The lab compares the idempotency keys and the other arguments.

use hyper::header::HeaderMap;
use retryscope_core::model::task::Args;
use retryscope_core::trace::Response;
use serde_json::Value;

use crate::evidence::{Identity, fields, payload};
use crate::lab::engine::call::{Call, KeyKind};
use crate::lab::engine::{CallEnd, CallError, CallHooks, CallResult, ChargeResponse, Engine};

/// The arguments in which a request can name its card.
const CARD_FIELDS: [&str; 4] = ["source", "card", "payment_method", "payment_method_data"];

/// Who pays for a charge.
#[derive(Debug)]
pub(super) enum Payer {
    /// A customer whom the lab can recognise in a retry. If this run created the customer, the string is the email
    /// address. Otherwise it is the name or id in the request.
    Customer(String),
    /// A Stripe customer that this run created without an email address. A retry may create it again under a new id.
    CustomerWithoutEmail,
    NoCustomer,
}

impl Payer {
    pub(super) fn from_args(args: &Args) -> Self {
        args.map()
            .get("customer")
            .and_then(Value::as_str)
            .map_or(Self::NoCustomer, |name| Self::Customer(name.to_owned()))
    }
}

/// The call to submit to the engine for a charge.
pub(super) fn charge_call(
    engine: &Engine,
    headers: &HeaderMap,
    payer: &Payer,
    idempotency_key: Option<String>,
    args: Args,
) -> Call {
    let task_field = engine.options().task_field();
    let name = task_field.and_then(|field| task_name(field, headers, idempotency_key.as_deref(), &args));
    let customer = if let Payer::Customer(customer) = payer { Some(customer.as_str()) } else { None };
    let identity = Identity::new("charge", &comparable_payload(&args, payer))
        .with_key(idempotency_key.as_deref())
        .with_name(name.as_deref())
        .with_customer(customer);
    Call {
        shown_key: idempotency_key,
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
///
/// A client that retries its whole checkout may create a new Stripe payment intent, customer and card token. Their new
/// ids must not rule out a retry. So the intent's id is dropped. The payer's id cannot simply be dropped, because a new
/// one may also mean that another person pays.
///
/// [`Identity`] already has a suitable rule for a field called `card_token`: two requests that differ only there are
/// not identical, but the second may be a retry. So the payer's id moves to that field, even if it is not a card's.
/// For example, `{"customer": "cus_2", "amountCents": 500}` becomes `{"card_token": "cus_2", "amountCents": 500}`.
fn comparable_payload(args: &Args, payer: &Payer) -> Value {
    let mut payload = args.map().clone();
    payload.remove("payment_intent");

    let customer_id = payload.remove("customer").unwrap_or_default();
    let card: Value = CARD_FIELDS.iter().filter_map(|field| payload.remove(*field)).collect();
    let payer_id = match payer {
        Payer::NoCustomer => card,
        Payer::Customer(_) | Payer::CustomerWithoutEmail => customer_id,
    };
    payload.insert("card_token".to_owned(), payer_id);
    payload.into()
}

/// The value of the task field. That field may be the idempotency key, another header or an argument.
fn task_name(task_field: &str, headers: &HeaderMap, idempotency_key: Option<&str>, args: &Args) -> Option<String> {
    if fields::is_key(task_field) && idempotency_key.is_some() {
        return idempotency_key.map(str::to_owned);
    }
    let header = headers.get(task_field).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    header.or_else(|| payload::find_field(&args.to_value(), task_field))
}

impl Engine {
    /// Requests a charge directly, without HTTP, and waits for the response.
    ///
    /// Returns `Ok(None)` if a fault resets the connection. Returns an error if the run accepts no more requests,
    /// because it is ending or has reached a size limit. Dropping the future records a client disconnect.
    pub async fn charge(&self, key: Option<&str>, args: Args, hooks: CallHooks) -> CallResult<ChargeResponse> {
        let call = charge_call(self, &HeaderMap::new(), &Payer::from_args(&args), key.map(str::to_owned), args);
        match self.submit(call, hooks).await {
            Ok(CallEnd::Responded { response, charge }) => Ok(Some((response, charge))),
            Ok(CallEnd::ResetConnection) => Ok(None),
            Err(CallError::Full(run_is_full)) => Err(run_is_full),
            // To the client, a gateway's 502 is a response like any other server error.
            Err(CallError::Gateway(_)) => Ok(Some((Response::Error { replayed: false }, None))),
        }
    }
}
