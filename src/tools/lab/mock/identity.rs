//! Prepares a charge request of the mock payment API for the lab's engine, which injects faults and records effects.
//!
//! Two charges for one task are a duplicate, so the [`Engine`] must know which requests belong to the same task. This
//! file only collects the clues, in an [`Identity`]. The strongest clue comes first:
//!
//! 1. The operation ID, if the user has named a task field, as with `--key order_id`.
//! 2. The customer's *stable name*, which stays the same on a retry, such as an email address.
//! 3. The idempotency key and the arguments.
//!
//! A request can come through either of the mock's two APIs: the lab's own, or the *Stripe mock*, which imitates
//! Stripe.

use hyper::header::HeaderMap;
use retryscope_core::model::task::Args;
use serde_json::{Map, Value};

use crate::evidence::{Identity, fields, payload};
use crate::lab::engine::Engine;
use crate::lab::engine::call::Call;

/// The arguments in which a request can name its card.
const CARD_FIELDS: [&str; 4] = ["source", "card", "payment_method", "payment_method_data"];
/// [`Identity`] takes a field with this name for a single-use value, which a retry may replace. Requests that differ
/// only in that value are one task if they have the same idempotency key, and otherwise two.
const SINGLE_USE_FIELD: &str = "card_token";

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
    let stable_name = if let Payer::Customer { stable_name } = payer { Some(stable_name.as_str()) } else { None };
    let identity = Identity::new("charge", &comparable_payload(&args, payer))
        .with_key(idempotency_key.as_deref())
        // `Identity` calls the operation ID the "name" of the task.
        .with_operation_id(operation_id.as_deref())
        .with_customer(stable_name);
    Call::mock_charge(idempotency_key, args, identity)
}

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
    /// The request names no customer, so only its card can show who pays.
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

/// The arguments by which requests are compared if neither an operation ID nor a stable name decides.
fn comparable_payload(args: &Args, payer: &Payer) -> Value {
    let mut payload = args.map().clone();
    // A payment intent is Stripe's object for one checkout. A retry may create a new one, so its ID is never compared.
    payload.remove("payment_intent");

    // A payer without a stable name may get a new ID on a retry. For example, the client creates a customer without an
    // email address again, or makes a new token for the same card. So treat that ID as a single-use value.
    let payer_id = take_payer_id(&mut payload, payer);
    payload.insert(SINGLE_USE_FIELD.to_owned(), payer_id);
    payload.into()
}

/// Removes the customer and the card from the payload. Returns the customer's ID, or the card if there is no customer.
fn take_payer_id(payload: &mut Map<String, Value>, payer: &Payer) -> Value {
    let customer_id = payload.remove("customer").unwrap_or_default();
    let card: Value = CARD_FIELDS.iter().filter_map(|field| payload.remove(*field)).collect();
    match payer {
        // The card is ignored, because a customer may retry with another one.
        Payer::Customer { .. } | Payer::CustomerWithoutEmail => customer_id,
        Payer::NoCustomer => card,
    }
}

/// The value of the task field, such as "A-17" under `--key order_id`. Headers are searched before arguments.
fn find_operation_id(
    task_field: &str,
    headers: &HeaderMap,
    idempotency_key: Option<&str>,
    args: &Args,
) -> Option<String> {
    // With `--key Idempotency-Key`, the idempotency key also serves as the operation ID.
    let is_task_field_the_key = fields::is_key(task_field);
    if is_task_field_the_key && idempotency_key.is_some() {
        return idempotency_key.map(str::to_owned);
    }
    let header = headers.get(task_field).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    header.or_else(|| payload::find_field(&args.to_value(), task_field))
}
