//! Passes the upstream's responses and counts to the lab's [`Ledger`], and the ledger's conclusions to the simulator.
//!
//! For example, a delivery of `POST /orders` gets a 201, and the count rises from 4 to 5. The ledger credits one effect
//! to that delivery. The simulator then *commits* the effect, which adds it to the trace.

use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

use retryscope_core::sim::live::UpstreamOutcome;
use retryscope_core::sim::live::input::break_off_upstream;
use retryscope_core::trace::{MessageId, Refusal};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::judgement::LedgerState;
use super::state::EngineState;
use super::{Engine, Ticket, call_index};
use crate::evidence::{Counting, DeliveryId, Doubt, Effect, Ledger, Outcome, Response};

/// The engine's instruction to deliver a call to the upstream once.
#[derive(Clone, Copy, Debug)]
pub struct Dispatch {
    pub run: u32,
    pub(super) call: u32,
    pub(in crate::lab) request: MessageId,
}

/// A delivery that has started. Its [`DeliveryId`] is its index, both in the ledger and in `current_run.deliveries`.
pub(super) struct StartedDelivery {
    dispatch: Dispatch,
    responded_at: Option<Instant>,
}

/// Asks for a final count. Whoever takes the count replies through this channel after recording it.
pub type CountRequest = Sender<()>;

pub(super) struct UpstreamLink {
    pub count_request_sender: UnboundedSender<CountRequest>,
    /// How long to wait for the responses that are still in flight when a run ends.
    pub in_flight_timeout: Duration,
    pub counting: Counting,
    /// The longest time from a response to the count that showed its effect. It is kept from run to run.
    pub longest_effect_lag: Duration,
}

impl Engine {
    /// Replaces the mock service with an upstream, and starts a new run.
    pub(crate) fn attach_upstream(
        &self,
        in_flight_timeout: Duration,
        counting: Counting,
    ) -> UnboundedReceiver<CountRequest> {
        let (count_request_sender, receiver) = unbounded_channel();
        let mut state = self.lock();
        state.upstream = Some(UpstreamLink {
            count_request_sender,
            in_flight_timeout,
            counting,
            longest_effect_lag: Duration::ZERO,
        });
        state.ledger_state = LedgerState::new(Ledger::new(counting));
        // Start a new run with the same setup.
        let new_setup = None;
        state.reset(new_setup);
        receiver
    }

    /// Accesses the ledger of `run`, if that is the current run.
    pub(crate) fn with_ledger<T>(&self, run: u32, access: impl FnOnce(&mut Ledger) -> T) -> Option<T> {
        self.update_if_current_run(run, |state| access(state.ledger_mut()))
    }

    pub(crate) fn start_delivery(&self, dispatch: Dispatch) -> Option<DeliveryId> {
        self.update_if_current_run(dispatch.run, |state| {
            state.current_run.deliveries.push(StartedDelivery { dispatch, responded_at: None });
            state.ledger_mut().start_delivery(call_index(dispatch.call))
        })
    }

    /// Records a response and the count after it. Calls `send_to_client` unless a fault replaces the response.
    pub(crate) fn finish_delivery(
        &self,
        dispatch: Dispatch,
        delivery: DeliveryId,
        response: Response,
        count: Option<u64>,
        send_to_client: impl FnOnce(),
    ) {
        self.update_if_current_run(dispatch.run, |state| {
            state.current_run.deliveries[delivery].responded_at = Some(Instant::now());
            let ledger = state.ledger_mut();
            let effects = ledger.finish_delivery(delivery, response, count);
            let outcome_unless_broken = outcome_in_trace(&response, delivery, &effects, ledger);

            // For example, an MCP tool asks "Confirm?" before it acts.
            let service_needs_more_input = response.outcome == Outcome::Interim;
            if service_needs_more_input {
                // The client still gets this response, and will send the input in a new call.
                state.end_call_without_success(dispatch.call);
            }

            state.add_effects_to_trace(&effects);
            let reaches_client = state.pass_response_to_simulator(dispatch, &response, outcome_unless_broken);
            if reaches_client {
                send_to_client();
            }
        });
    }

    /// Records the response that a client fetched for a call after its stream had broken.
    pub(crate) fn record_resumed(&self, Ticket { run, call }: Ticket, response: Response) {
        self.update_if_current_run(run, |state| {
            let effects = state.ledger_mut().resume_call(call_index(call), response);
            state.add_effects_to_trace(&effects);
        });
    }

    /// Records a count that was taken apart from any response, and measures how late its new effects appeared.
    pub(crate) fn record_count(&self, run: u32, count: u64) {
        self.update_if_current_run(run, |state| {
            let effects = state.ledger_mut().record_count(count);
            let response_times =
                effects.iter().filter_map(|effect| state.current_run.deliveries[effect.delivery].responded_at);
            if let (Some(earliest), Some(link)) = (response_times.min(), &mut state.upstream) {
                link.longest_effect_lag = link.longest_effect_lag.max(earliest.elapsed());
            }
            state.add_effects_to_trace(&effects);
        });
    }

    /// Records that the lab interfered with the test, if a client gave up or resent a call that no fault had hit.
    /// `delay` is how long the lab's own counting held up the response to that call.
    pub(crate) fn record_slow_count(&self, Dispatch { run, call, .. }: Dispatch, delay: Duration) {
        self.update_if_current_run(run, |state| {
            let is_abandoned = state.current_run.abandoned_calls.contains(&call);
            let is_faulted = state.simulator.faulted_calls().any(|faulted| faulted == call);
            if !is_faulted && (is_abandoned || state.ledger().was_resent(call_index(call))) {
                state.ledger_mut().record_interference(Doubt::SlowCount);
                state.current_run.diagnostics.harmful_count_delay.get_or_insert(delay);
            }
        });
    }
}

impl EngineState {
    /// Returns false if a fault replaces the response.
    fn pass_response_to_simulator(
        &mut self,
        dispatch: Dispatch,
        response: &Response,
        outcome_unless_broken: UpstreamOutcome,
    ) -> bool {
        if response.is_broken {
            // The real client gets the part that arrived, while the trace shows only a broken connection.
            self.record_broken_upstream_response(dispatch.call);
            break_off_upstream(&mut self.simulator, dispatch.request)
        } else {
            self.simulator.respond_upstream(dispatch.request, outcome_unless_broken)
        }
    }

    fn add_effects_to_trace(&mut self, effects: &[Effect]) {
        for effect in effects {
            let Dispatch { call, request, .. } = self.current_run.deliveries[effect.delivery].dispatch;
            // A further item of a bulk request must not be shown as a duplicate.
            if effect.may_be_bulk_item {
                self.simulator.commit_upstream_item(request, call);
            } else {
                // An effect `is_earlier` if this delivery did not cause it, but only revealed it by getting a replay.
                self.simulator.commit_upstream(request, call, effect.is_earlier);
            }
        }
    }
}

/// How the trace shows a response. `new_effects` are the effects that the ledger found when the response arrived.
fn outcome_in_trace(
    response: &Response,
    delivery: DeliveryId,
    new_effects: &[Effect],
    ledger: &Ledger,
) -> UpstreamOutcome {
    match response.outcome {
        Outcome::Rejected => UpstreamOutcome::Refused(refusal(response)),
        // `Failed` always appears in the trace as a 500. To show a 503, use `Refused`. The ledger still treats the
        // response as ambiguous.
        Outcome::Ambiguous if response.status == Some(503) => UpstreamOutcome::Refused(Refusal::Unavailable),
        Outcome::Ambiguous => UpstreamOutcome::Failed,
        Outcome::Success | Outcome::Replay | Outcome::Accepted | Outcome::Interim | Outcome::Unreadable => {
            let has_caused_effect = new_effects.iter().any(|effect| effect.delivery == delivery && !effect.is_earlier);
            if has_caused_effect {
                UpstreamOutcome::Done
            } else if ledger.is_replay(delivery) {
                UpstreamOutcome::Replayed
            } else {
                UpstreamOutcome::Unclear
            }
        }
    }
}

fn refusal(response: &Response) -> Refusal {
    match (response.status, response.retry_after_s) {
        (Some(429), Some(retry_after_s)) => Refusal::RateLimited { retry_after_s },
        (Some(503), _) => Refusal::Unavailable,
        (Some(status @ 300..), _) => Refusal::Status { status },
        // A refusal without an HTTP error status, such as a tool's error, appears in the trace as a 400.
        _ => Refusal::Status { status: 400 },
    }
}
