//! The mock service's *payment intents*. As in Stripe's API, a client first creates one, and then *confirms* it to make
//! the charge. It can be charged once, whatever keys its confirmations carry, and never after its cancellation.
//!
//! The rule applies when a confirmation arrives, because a fault may delay or copy it.

use super::LiveSimulator;
use crate::sim::queue::{ScheduledAction, ScheduledEvent};
use crate::sim::store::StoreDecision;
use crate::trace::{ChargeId, EventKind, Refusal};

/// Marks a call as a confirmation, as in `{"object": "confirmation", "payment_intent": "pi_1"}`.
pub const CONFIRMATION: &str = "confirmation";

/// Why an intent can no longer be confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClosedIntent {
    Charged(ChargeId),
    Cancelled,
}

impl LiveSimulator {
    /// The charge that a confirmation of this payment intent created.
    pub fn intent_charge(&self, intent: &str) -> Option<ChargeId> {
        if let ClosedIntent::Charged(charge) = self.closed_intents.get(intent)? { Some(*charge) } else { None }
    }

    /// Refuses all further confirmations of a payment intent. Returns false if it is already charged.
    pub fn cancel_intent(&mut self, intent: &str) -> bool {
        let state = self.closed_intents.entry(intent.to_owned()).or_insert(ClosedIntent::Cancelled);
        *state == ClosedIntent::Cancelled
    }

    /// Lets the mock service start or finish its work on a request. `due` is the request's arrival, the end of its wait
    /// behind another request, or the end of its processing.
    pub(super) fn serve(&mut self, call: u32, due: ScheduledEvent) {
        let intent = self.confirmed_intent(call);
        if intent.as_ref().is_some_and(|intent| self.closed_intents.contains_key(intent)) {
            return self.serve_closed_intent(call, due);
        }

        // If a confirmation makes a charge, that closes its intent.
        let charge = self.process_request(call, due);
        if let (Some(intent), Some(charge)) = (intent, charge) {
            self.closed_intents.insert(intent, ClosedIntent::Charged(charge));
        }
    }

    /// The id of the intent that a call confirms. `None` for any other call.
    fn confirmed_intent(&self, call: u32) -> Option<String> {
        let args = self.call_args(call as usize).map();
        if args.get("object")? == CONFIRMATION { args.get("payment_intent")?.as_str().map(str::to_owned) } else { None }
    }

    /// Handles a confirmation of an intent that is already charged or cancelled. If its idempotency key is known, the
    /// stored response is still replayed. A request that would create a charge is refused.
    fn serve_closed_intent(&mut self, call: u32, due: ScheduledEvent) {
        let request = self.sent_call(call);
        let args_fingerprint = self.interner.args_classes.of(request.args).fingerprint;
        let decision = self.simulator.store.decide(&self.scenario.contract, self.now, request.key, args_fingerprint);
        // A request that finishes processing has passed the key check earlier, and would commit now.
        let would_charge =
            matches!(due.what, ScheduledAction::ProcessingEnds { .. }) || decision == StoreDecision::Process;
        if !would_charge {
            // The service's usual key check will replay, refuse or hold this request.
            return self.run_step(call, |simulator| simulator.dispatch(due));
        }

        self.run_step(call, |simulator| {
            match due.what {
                // Release the key that the request reserved when its processing began.
                ScheduledAction::ProcessingEnds { .. } => simulator.state.store.release_key(request.key, due.message),
                // This path skips `dispatch`, which normally logs the arrival.
                ScheduledAction::Request { .. } => simulator.log_event(due.agent, EventKind::Arrived(due.message)),
                _ => {}
            }
            simulator.refuse(due.agent, due.message, call, Refusal::Status { status: 400 });
        });
    }
}
