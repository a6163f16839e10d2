//! Passes a real service's responses and counts to the evidence ledger, and its conclusions to the trace.

use std::sync::mpsc::Sender;
use std::time::Duration;

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::state::State;
use super::verdict::Evidence;
use super::{Engine, Ticket};
use crate::evidence::{Counting, DeliveryId, Effect, Ledger, Outcome, Response};
use crate::sim::live::UpstreamOutcome;
use crate::trace::{MessageId, Refusal};

/// How long an HTTP upstream may take to respond once the run is ending.
pub(crate) const LAND_TIMEOUT: Duration = Duration::from_secs(30);
/// Without `--settle`, how long the count must stay unchanged if a request may still take effect.
const DEFAULT_QUIET: Duration = Duration::from_secs(2);
/// The same if the service may still be working on a request that timed out or got no response.
pub(super) const LONG_QUIET: Duration = Duration::from_secs(10);

/// One delivery of a call to the upstream.
#[derive(Clone, Copy, Debug)]
pub struct Dispatch {
    pub run: u32,
    pub(super) call: u32,
    pub(in crate::lab) request: MessageId,
}

/// Asks for a final count. The receiver sends on it when the count is recorded.
pub type CountRequest = Sender<()>;

pub(super) struct UpstreamLink {
    pub count_requests: UnboundedSender<CountRequest>,
    pub land_timeout: Duration,
    pub counting: Counting,
}

impl Engine {
    /// Replaces the mock service with an upstream, and starts a new run.
    pub(crate) fn attach_upstream(
        &self,
        land_timeout: Duration,
        counting: Counting,
    ) -> UnboundedReceiver<CountRequest> {
        let (count_requests, receiver) = unbounded_channel();
        let mut state = self.lock();
        state.upstream = Some(UpstreamLink { count_requests, land_timeout, counting });
        state.evidence = Some(Evidence::new(Ledger::new(counting)));
        state.reset(None);
        receiver
    }

    /// Accesses the ledger of `run`, if that is the current run.
    pub(crate) fn with_ledger<T>(&self, run: u32, access: impl FnOnce(&mut Ledger) -> T) -> Option<T> {
        self.update_run(run, |state| state.ledger().map(access))?
    }

    pub(crate) fn start_delivery(&self, dispatch: Dispatch) -> Option<DeliveryId> {
        self.update_run(dispatch.run, |state| {
            state.current.deliveries.push(dispatch);
            Some(state.ledger()?.start_delivery(dispatch.call as usize - 1))
        })?
    }

    /// Records a response and the count after it. Calls `forward` unless a fault replaces the response.
    pub(crate) fn finish_delivery(
        &self,
        dispatch: Dispatch,
        delivery: DeliveryId,
        response: Response,
        total: Option<u64>,
        forward: impl FnOnce(),
    ) {
        self.update_run(dispatch.run, |state| {
            let Some(ledger) = state.ledger() else { return };
            let effects = ledger.finish_delivery(delivery, response, total);
            let has_effect = effects.iter().any(|effect| effect.delivery == delivery && !effect.is_earlier);
            let outcome = match response.outcome {
                Outcome::Rejected => UpstreamOutcome::Refused(refusal(&response)),
                Outcome::Ambiguous if response.status == Some(503) => UpstreamOutcome::Refused(Refusal::Unavailable),
                Outcome::Ambiguous => UpstreamOutcome::Failed,
                _ if has_effect => UpstreamOutcome::Done,
                _ if ledger.is_replay(delivery) => UpstreamOutcome::Replayed,
                _ => UpstreamOutcome::Unclear,
            };
            if response.outcome == Outcome::Interim {
                state.end_call(dispatch.call, false);
            }
            state.commit(&effects);
            if state.live.respond_upstream(dispatch.request, outcome) {
                forward();
            }
        });
    }

    /// Records the response that a client fetched for a call after its stream had broken.
    pub(crate) fn record_resumed(&self, Ticket { run, call }: Ticket, response: Response) {
        self.update_run(run, |state| {
            let effects = state.ledger().map(|ledger| ledger.resume_call(call as usize - 1, response));
            state.commit(&effects.unwrap_or_default());
        });
    }

    pub(crate) fn record_count(&self, run: u32, total: u64) {
        self.update_run(run, |state| {
            let effects = state.ledger().map(|ledger| ledger.record_count(total));
            state.commit(&effects.unwrap_or_default());
        });
    }

    /// How long the count must stay unchanged before it is final. `None` if `run` is no longer the current run.
    pub(crate) fn quiet_period(&self, run: u32) -> Option<Duration> {
        let default = self.update_run(run, |state| {
            let first_effect = Duration::from_millis(state.live.charges().first().map_or(0, |entry| entry.at.as_ms()));
            match state.ledger() {
                Some(ledger) if ledger.has_unanswered_work() => LONG_QUIET,
                // A queued repeat may take as long as the first job did.
                Some(ledger) if ledger.has_queued_work() => (first_effect * 3 / 2).clamp(DEFAULT_QUIET, LONG_QUIET),
                Some(ledger) if ledger.may_grow() => DEFAULT_QUIET,
                _ => Duration::ZERO,
            }
        })?;
        Some(self.options().settle.unwrap_or(default))
    }
}

impl State {
    fn commit(&mut self, effects: &[Effect]) {
        for effect in effects {
            let Dispatch { call, request, .. } = self.current.deliveries[effect.delivery];
            if effect.is_item {
                self.live.commit_upstream_item(request, call);
            } else {
                self.live.commit_upstream(request, call, effect.is_earlier);
            }
        }
    }
}

fn refusal(response: &Response) -> Refusal {
    match (response.status, response.retry_after_s) {
        (Some(429), Some(retry_after_s)) => Refusal::RateLimited { retry_after_s },
        (Some(503), _) => Refusal::Unavailable,
        (Some(status @ 300..), _) => Refusal::Status { status },
        _ => Refusal::Status { status: 400 },
    }
}
