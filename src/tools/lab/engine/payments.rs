//! What the mock payment API needs from the engine, besides submitting calls and lookups.
//!
//! The simulator holds the mock's charges. A client knows the first one as `ch_1`, and the second as `ch_2`.

use retryscope_core::sim::live::{Charge, LiveSimulator};
use retryscope_core::trace::ChargeId;

use super::Engine;

impl Engine {
    /// A charge of the mock payment API, as its client sees it. The trace has the same charge with secrets masked.
    pub(crate) fn find_charge(&self, select: impl FnOnce(&LiveSimulator) -> Option<ChargeId>) -> Option<Charge> {
        let state = self.lock();
        state.unmasked_charge(select(&state.simulator)?)
    }

    /// Refuses further confirmations of a Stripe `PaymentIntent`. Returns false if it is already charged.
    pub(crate) fn cancel_intent(&self, intent: &str) -> bool {
        self.update(|state| state.simulator.cancel_intent(intent))
    }

    /// Takes the next number for the Stripe mock's `request-id` header. Numbers start at 1, and continue across runs.
    pub fn number_request(&self) -> u64 {
        let mut state = self.lock();
        state.request_ids_issued += 1;
        state.request_ids_issued
    }
}

/// Parses `ch_12`, but not the id of a payment intent.
pub(crate) fn parse_charge_id_only(text: &str) -> Option<ChargeId> {
    if text.starts_with("ch_") { charge_id(text) } else { None }
}

/// Parses `ch_12`, or `pi_12` for a payment intent.
pub fn charge_id(text: &str) -> Option<ChargeId> {
    let digits = text.strip_prefix("ch_").or_else(|| text.strip_prefix("pi_"))?;
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    // The first charge is `ch_1`.
    let index = digits.parse::<u32>().ok()?.checked_sub(1)?;
    Some(ChargeId::from_index(index))
}
