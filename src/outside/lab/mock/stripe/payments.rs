//! Requests that authorise a card. Each is a call of the run, and each success is a charge in the ledger.

use hyper::header::HeaderMap;
use retryscope_core::model::Contract;
use retryscope_core::model::task::Args;
use retryscope_core::sim::live::CONFIRMATION;
use retryscope_core::trace::{Refusal, Response};

use super::account::Account;
use super::error::StripeError;
use super::params::Params;
use super::settlement::Settlement;
use super::{Stripe, cards, objects};
use crate::http::{ApiError, BufferedResponse};
use crate::lab::engine::CallHooks;
use crate::lab::engine::key::KeyPlace;
use crate::lab::engine::key::STANDARD_HEADER;
use crate::lab::error_format::mark_replayed;
use crate::lab::mock::api::{self, ApiResponse};
use crate::lab::mock::identity::{Payer, identify};

/// The ledger's `customer` for a guest.
pub(super) const GUEST: &str = "no customer";
/// The ledger's `object` for a payment intent that was created with `confirm=true`.
pub(super) const CONFIRMED_ON_CREATION: &str = "payment_intent";

const ERROR_NOT_STORED: &str = "Stripe stores a 500 under its key and replays it to every retry. The default contract \
    does not, so pass --contract stripe-v1 to test that.";

/// A valid payment with a card that will be accepted.
#[derive(Debug)]
pub(super) struct Payment {
    args: Args,
    payer: Payer,
    /// The existing payment intent that it confirms.
    intent: Option<String>,
}

impl Account {
    pub(super) fn prepare_charge(&self, params: &Params) -> Result<Payment, StripeError> {
        params.validate_charge()?;
        if !self.has_card(params) {
            return Err(match params.text("customer") {
                Some(_) => StripeError::coded("missing", "This customer has no card to charge.").with("param", "card"),
                None => StripeError::missing("source"),
            });
        }
        self.prepare("charge", params)
    }

    /// `POST /v1/payment_intents` with `confirm=true`. After a decline the intent exists, and can be confirmed again.
    pub(super) fn prepare_intent(&mut self, params: &Params) -> Result<Payment, StripeError> {
        params.validate_intent()?;
        if !self.has_card(params) {
            let message = "This PaymentIntent cannot be confirmed without a payment method.";
            return Err(StripeError::coded("payment_intent_unexpected_state", message));
        }
        match self.prepare(CONFIRMED_ON_CREATION, params) {
            Err(error) if error.is_decline() => {
                let id = self.intents.next_id();
                self.create_intent(params)?;
                self.decline_intent(&id, error)
            }
            result => result,
        }
    }

    pub(super) fn prepare_confirmation(&mut self, id: &str, params: &Params) -> Result<Payment, StripeError> {
        params.refuse(&["amount", "confirm", "currency", "customer"])?;
        let current = self.intent(id)?;
        // An intent that exists but is not stored was already confirmed when it was created.
        let Ok(intent) = self.intents.get(id) else { return Err(StripeError::unexpected_state("confirm", current)) };
        let mut params = intent.params.updated(params);
        params.validate_intent()?;
        params.0.insert("payment_intent".to_owned(), id.into());
        if self.card(&params).is_none() {
            return Err(StripeError::unexpected_state("confirm", current));
        }

        // The engine checks the state of a valid confirmation on arrival, because it may be delayed or be a replay.
        match self.prepare(CONFIRMATION, &params) {
            Err(_) if !self.is_open(id) => Err(StripeError::unexpected_state("confirm", current)),
            Err(error) if error.is_decline() => self.decline_intent(id, error),
            result => result,
        }
    }

    fn prepare(&self, object: &str, params: &Params) -> Result<Payment, StripeError> {
        self.card(params).map_or(Ok(()), cards::authorize)?;
        // A retry must repeat the endpoint and every parameter, so all of them go into the arguments.
        let mut fields = params.0.clone();
        fields.remove("amount");
        fields.insert("object".to_owned(), object.into());
        fields.insert("customer".to_owned(), params.text("customer").unwrap_or(GUEST).into());
        fields.insert("amountCents".to_owned(), params.payment_amount()?.into());
        let args = Args::new(fields).map_err(ApiError::bad)?;
        Ok(Payment { args, payer: self.payer(params), intent: params.text("payment_intent").map(str::to_owned) })
    }
}

impl Stripe {
    pub(super) async fn pay(
        &self,
        payment: Payment,
        key: Option<String>,
        headers: &HeaderMap,
        params: &Params,
    ) -> Result<BufferedResponse, StripeError> {
        let has_key = key.is_some();
        if has_key {
            self.engine.record_key_place(KeyPlace::Header(STANDARD_HEADER.to_owned()));
        }
        let call = identify(&self.engine, headers, &payment.payer, key, payment.args);
        let (result, charge) =
            self.engine.submit(call, CallHooks::default()).await?.ok_or(StripeError::ConnectionReset)?;
        if matches!(result, Response::Error { .. })
            && has_key
            && self.engine.setup().scenario.contract == Contract::default()
        {
            self.engine.warn(ERROR_NOT_STORED);
        }

        let replayed = match (result, payment.intent) {
            (Response::Success { replayed, .. }, _) => replayed,
            (Response::Refused(Refusal::Status { .. }), Some(id)) => {
                // Not an `Err`: the engine has recorded this refusal, and it must not be counted again.
                let error = StripeError::unexpected_state("confirm", self.account().intent(&id)?);
                return error.response().ok_or(StripeError::ConnectionReset);
            }
            _ => return Err(StripeError::Service(ApiError::from_service(result))),
        };

        // A replay repeats the original response, even after a capture or a refund.
        let object = match charge {
            Some(charge) if objects::intent_id(&charge).is_some() => {
                self.account().render_intent(&charge, Settlement::initial(&charge))
            }
            Some(charge) => self.account().render_charge(&charge, Settlement::initial(&charge)),
            // A crash has stored the key without its charge.
            None => api::body(&ApiResponse::Made(None, replayed)),
        };
        let mut response = self.respond(object, params);
        if replayed {
            mark_replayed(&mut response);
        }
        Ok(response)
    }
}
