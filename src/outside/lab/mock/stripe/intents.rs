//! Payment intents that are created first and confirmed later.
//!
//! One that succeeds with `confirm=true` needs no record here: `pi_3` is a view of the ledger's `ch_3`.

use retryscope_core::sim::live::Charge;
use retryscope_core::trace::ChargeId;
use serde_json::Value;

use super::account::{Account, unix_time_s};
use super::error::StripeError;
use super::objects;
use super::params::Params;
use crate::lab::engine::charge_id;

#[derive(Debug)]
pub(super) struct Intent {
    pub(super) id: String,
    pub(super) params: Params,
    pub(super) created_unix_s: u64,
    /// The id of the next charge at the time of creation. Orders it among the intents that exist only in the ledger.
    pub(super) next_charge: ChargeId,
    pub(super) last_error: Value,
    pub(super) is_canceled: bool,
}

impl Account {
    pub(super) fn create_intent(&mut self, params: &Params) -> Result<Value, StripeError> {
        params.validate_intent()?;
        let last_charge = self.engine.inspect(|live, _| live.charges().last().map(|entry| entry.charge.number()));
        let intent = Intent {
            id: self.intents.next_id(),
            params: params.clone(),
            created_unix_s: unix_time_s(),
            next_charge: ChargeId::from_index(last_charge.unwrap_or_default()),
            last_error: Value::Null,
            is_canceled: false,
        };
        let object = objects::unpaid_intent(&intent);
        self.intents.rows.push(intent);
        Ok(object)
    }

    pub(super) fn update_intent(&mut self, id: &str, changes: &Params) -> Result<Value, StripeError> {
        changes.refuse(&["confirm"])?;
        if !self.is_open(id) {
            return Err(StripeError::unexpected_state("update", self.intent(id)?));
        }
        let intent = self.intents.get_mut(id)?;
        let params = intent.params.updated(changes);
        params.validate_intent()?;
        intent.params = params;
        self.intent(id)
    }

    pub(super) fn cancel_intent(&mut self, id: &str, params: &Params) -> Result<Value, StripeError> {
        params.allow_only(&["cancellation_reason"])?;
        if self.is_open(id) && self.engine.cancel_intent(id) {
            self.intents.get_mut(id)?.is_canceled = true;
        } else {
            let charge = self.uncaptured_charge(id, "cancel")?;
            self.release(&charge);
        }
        self.intent(id)
    }

    /// Detaches the declined card, and fails with the error, which then includes the intent.
    pub(super) fn decline_intent<T>(&mut self, id: &str, error: StripeError) -> Result<T, StripeError> {
        let intent = self.intents.get_mut(id)?;
        intent.params.0.retain(|name, _| !["payment_method", "payment_method_data", "source"].contains(&name.as_str()));
        if let StripeError::Rejected { error, details } = &error {
            intent.last_error = details.clone().into();
            intent.last_error["type"] = "card_error".into();
            intent.last_error["message"] = error.message.clone().into();
        }
        Err(error.with("payment_intent", self.intent(id)?))
    }

    /// Whether an intent can still be confirmed.
    pub(super) fn is_open(&self, id: &str) -> bool {
        self.intents.get(id).is_ok_and(|intent| !intent.is_canceled) && self.intent_charge(id).is_none()
    }

    pub(super) fn intent_charge(&self, id: &str) -> Option<Charge> {
        let charge = self.engine.find_charge(|live| live.intent_charge(id).or_else(|| charge_id(id)));
        charge.filter(|charge| objects::intent_id(charge).as_deref() == Some(id))
    }

    /// An intent in its current state.
    pub(super) fn intent(&self, id: &str) -> Result<Value, StripeError> {
        match self.intent_charge(id) {
            Some(charge) => Ok(self.render_intent(&charge, self.settlement(&charge))),
            None => self.intents.get(id).map(objects::unpaid_intent),
        }
    }
}
