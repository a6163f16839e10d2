//! Prepares a charge request of the mock payment API for the lab's engine, which injects faults and records effects.
//!
//! Two charges for one task are a duplicate, so the [`Engine`] must know which requests belong to the same task. This
//! file only collects the clues, in an [`Identity`]. The strongest clue comes first:
//!
//! 1. The value of the *task field*, if the user has named one, as with `--key order_id`.
//! 2. The customer.
//! 3. The idempotency key and the other arguments.

use hyper::header::HeaderMap;
use retryscope_core::model::task::Args;
use retryscope_core::trace::Response;
use serde_json::{Map, Value};

use crate::evidence::{Identity, fields, payload};
use crate::lab::engine::call::Call;
use crate::lab::engine::{CallEnd, CallError, CallHooks, CallResult, ChargeResponse, Engine};

/// The arguments in which a request can name its card.
const CARD_FIELDS: [&str; 4] = ["source", "card", "payment_method", "payment_method_data"];

/// [`Identity`] lets a retry change the value of a field with this name, as it would change a single-use card token.
const FIELD_THAT_RETRY_MAY_CHANGE: &str = "card_token";

/// Who pays for a charge.
///
/// A Stripe client that retries its whole checkout may create the same person twice, as `cus_1` and `cus_2`. So the
/// Stripe mock recognises the customers that it has created by their email addresses.
#[derive(Debug)]
pub(super) enum Payer {
    Customer {
        /// A name that stays the same on a retry. It is the email address if the Stripe mock created this customer, and
        /// otherwise the `customer` argument of the request.
        stable_name: String,
    },
    /// A customer that the Stripe mock has created, but cannot recognise in a retry.
    CustomerWithoutEmail,
    NoCustomer,
}

impl Payer {
    /// The payer of a request to the lab's own API. Clients cannot create customers there, so the `customer` argument
    /// is already a stable name.
    pub(super) fn from_args(args: &Args) -> Self {
        match args.map().get("customer").and_then(Value::as_str) {
            Some(name) => Self::Customer { stable_name: name.to_owned() },
            None => Self::NoCustomer,
        }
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
    let operation_id =
        task_field.and_then(|field| find_operation_id(field, headers, idempotency_key.as_deref(), &args));
    let customer = if let Payer::Customer { stable_name } = payer { Some(stable_name.as_str()) } else { None };
    let identity = Identity::new("charge", &comparable_payload(&args, payer))
        .with_key(idempotency_key.as_deref())
        .with_name(operation_id.as_deref())
        .with_customer(customer);
    Call::mock_charge(idempotency_key, args, identity)
}

/// The arguments, in the form in which a retry is compared with its first attempt.
fn comparable_payload(args: &Args, payer: &Payer) -> Value {
    let mut payload = args.map().clone();
    // A retried checkout may create a new payment intent, so its ID is never compared.
    payload.remove("payment_intent");

    // A retried checkout may also change the payer's ID from `cus_1` to `cus_2`. The ID is still kept as a weak clue,
    // because a new ID can also mean another person.
    let payer_id = take_payer_id(&mut payload, payer);
    payload.insert(FIELD_THAT_RETRY_MAY_CHANGE.to_owned(), payer_id);
    payload.into()
}

/// Removes the customer and the card from the payload. Returns the customer's ID, or the card if there is no customer.
fn take_payer_id(payload: &mut Map<String, Value>, payer: &Payer) -> Value {
    let customer_id = payload.remove("customer").unwrap_or_default();
    let card_values: Value = CARD_FIELDS.iter().filter_map(|field| payload.remove(*field)).collect();
    match payer {
        Payer::Customer { .. } | Payer::CustomerWithoutEmail => customer_id,
        Payer::NoCustomer => card_values,
    }
}

/// The value of the task field, such as "A-17" under `--key order_id`. Headers are searched before arguments.
fn find_operation_id(
    task_field: &str,
    headers: &HeaderMap,
    idempotency_key: Option<&str>,
    args: &Args,
) -> Option<String> {
    // With `--key Idempotency-Key`, the key itself names the task.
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
