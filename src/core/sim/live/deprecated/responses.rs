//! Deprecated: records the response of a real service, the *upstream*, and guesses the request's effects.
//!
//! The caller of [`Live::served`] may count the service's effects, for example by listing its orders after each
//! response. If the caller does not count, the response is the only evidence. Each effect that is recorded becomes a
//! *charge* in the run's ledger.
//!
//! For example, `POST /orders` succeeds, but the list of orders has not grown. No effect is recorded yet. The order may
//! still appear, as a *late effect*, so the request is remembered as a *candidate* for the cause of such an effect.
//!
//! The caller classifies each response as an [`UpstreamOutcome`]:
//!
//! | Outcome | The response is |
//! |---|---|
//! | `Done` | An ordinary success. If its key was used before, it may be a replay that the service has not marked. |
//! | `New` | A success that looks new. For example, it names an order that no earlier response named. |
//! | `Unclear` | A success that may have had no effect, such as a redirect |
//! | `Replayed` | A replay of an earlier response |
//! | `Refused` | A rejection |
//! | `Failed` | An error, or missing altogether |

use super::late_effects::{Candidate, Reason};
use crate::sim::live::{Entry, Live, TaskIdentity, UpstreamOutcome};
use crate::trace::{ChargeId, MessageId};

const FAILURE_MAY_HAVE_EFFECT: &str = "A request failed or got no response, but may have taken effect.";
const KEY_REPEATED: &str = "A key succeeded twice without a replay marker, so it may have taken effect twice.";
const UNCLEAR: &str = "A repeated response or a redirect does not show whether the request took effect.";

/// How many new effects a request has had.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effects {
    /// The caller counted this many, or the response implies the number.
    Known(u32),
    /// The caller counts effects, but could not this time. A later count can still show them.
    CountFailed,
    /// The caller never counts, and the response does not tell.
    InDoubt { reason: &'static str },
}

impl Live {
    /// Records an upstream response. Returns whether it is sent on to the client. A simulated fault can replace it,
    /// for example with a 500.
    ///
    /// `counted_effects` is how far the count has grown with this request. It is `None` if the caller never counts, or
    /// could not count this time.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn served(&mut self, request: MessageId, counted_effects: Option<u32>, outcome: UpstreamOutcome) -> bool {
        // A request shares its `call` number with any copies that the network has made of it.
        let Some(call) = self.end_forwarding(request) else { return false };
        let caller_counts_effects = self.heuristics.caller_counts_effects;
        let effects = match counted_effects {
            Some(count) => Effects::Known(count),
            None if caller_counts_effects => Effects::CountFailed,
            None => self.infer_effects(call, outcome),
        };

        match effects {
            Effects::Known(count) => {
                for _ in 0..count {
                    self.commit_new_effect(request, call);
                }
            }
            Effects::InDoubt { reason } => self.mark_unknown_because(reason),
            Effects::CountFailed => {}
        }

        let has_new_effect = matches!(effects, Effects::Known(1..));
        // If the service replays its response to a request from before this run, the ledger lacks the original effect.
        if !has_new_effect && outcome == UpstreamOutcome::Replayed && self.original_predates_run(call) {
            let predates_run = true;
            self.commit_upstream(request, call, predates_run);
            self.warn("The service replayed an earlier response. The earlier effect is counted.");
        }

        // If the count grows later, this request may be the cause.
        if caller_counts_effects && let Some(reason) = self.reason_for_late_effect(call, effects, outcome) {
            self.heuristics.add_candidate(Candidate { request, call, reason });
        }
        // A late effect without any candidate is credited to the last answered request, which is now this one.
        self.heuristics.set_fallback(request, call);

        let charge = self.charge_for_response(call, effects, outcome);
        let is_shown_as_replay = !has_new_effect && charge.is_some();
        self.send_upstream_response(request, call, outcome.response(charge, is_shown_as_replay))
    }

    /// The number of new effects, judged by the response alone.
    fn infer_effects(&self, call: u32, outcome: UpstreamOutcome) -> Effects {
        match outcome {
            // An error may hide an effect. A rejection or a replay normally adds none, but this API was released with
            // the same cautious verdict and warning for all three.
            UpstreamOutcome::Refused(_) | UpstreamOutcome::Failed | UpstreamOutcome::Replayed => {
                Effects::InDoubt { reason: FAILURE_MAY_HAVE_EFFECT }
            }
            // A second success under one key may be a second effect, or a replay that the service has not marked.
            UpstreamOutcome::Done | UpstreamOutcome::New | UpstreamOutcome::Unclear if self.has_charged_key(call) => {
                Effects::InDoubt { reason: KEY_REPEATED }
            }
            // A success such as a redirect may have had no effect.
            UpstreamOutcome::Unclear => Effects::InDoubt { reason: UNCLEAR },
            // No earlier charge has this request's key, so the success counts as one new effect.
            UpstreamOutcome::Done | UpstreamOutcome::New => Effects::Known(1),
        }
    }

    /// Why a request may still have a late effect. `None` if no such effect is expected.
    ///
    /// The first case that applies wins. So a success with a matching charge is a possible replay even if the count
    /// has failed, and a success is "without effect" only if the count has worked.
    fn reason_for_late_effect(&self, call: u32, effects: Effects, outcome: UpstreamOutcome) -> Option<Reason> {
        let count_has_risen = matches!(effects, Effects::Known(1..));
        let has_matching_charge = || self.own_or_replayed_charge(call, outcome).is_some();

        if count_has_risen && has_matching_charge() {
            // This is the ordinary case: the effect was counted, and is in the ledger.
            None
        } else if outcome.is_success() && has_matching_charge() {
            // For example, a retry succeeds under a key that has a charge already, and the count does not rise. The
            // service may have replayed that charge, or made another that is not visible yet.
            Some(Reason::PossibleReplay)
        } else if effects == Effects::CountFailed {
            // Without a count, even a 500 may hide an effect.
            Some(Reason::CountUnavailable)
        } else if outcome.is_success() {
            Some(Reason::SuccessWithoutEffect)
        } else {
            // The response is an error, a rejection or a marked replay, so it promises no new effect.
            None
        }
    }

    /// The charge that the response names in the trace.
    fn charge_for_response(&self, call: u32, effects: Effects, outcome: UpstreamOutcome) -> Option<ChargeId> {
        match effects {
            Effects::InDoubt { .. } => None,
            // A `New` response cannot mean an earlier charge, and its own effect has not been counted yet.
            Effects::CountFailed | Effects::Known(0) if outcome == UpstreamOutcome::New => None,
            _ => self.own_or_replayed_charge(call, outcome),
        }
    }

    /// The latest charge that this call made, or that its response may replay. For example, a retry may replay the
    /// charge of an earlier call with the same key.
    fn own_or_replayed_charge(&self, call: u32, outcome: UpstreamOutcome) -> Option<ChargeId> {
        let may_be_replay = outcome == UpstreamOutcome::Replayed || self.sent_call(call).key.is_some();
        let is_match = |entry: &&Entry| entry.call == call || (may_be_replay && self.is_repeat(call, entry.call));
        self.charges().iter().rev().find(is_match).map(|entry| entry.charge)
    }

    /// Guesses whether the original of a replayed call was sent before this run. An original from this run would either
    /// have a charge by now, or still be waiting for the upstream's response.
    fn original_predates_run(&self, call: u32) -> bool {
        let original_has_charge = self.charges().iter().any(|entry| self.is_repeat(call, entry.call));
        let original_is_waiting = || self.forwarded_calls().any(|other| self.is_repeat(call, other));
        !original_has_charge && !original_is_waiting()
    }

    /// Whether two calls have the same key. If neither has a key, their arguments are compared instead.
    fn is_repeat(&self, call: u32, other: u32) -> bool {
        let [call, other] = [call, other].map(|call| self.sent_call(call));
        if call.key.is_none() && other.key.is_none() { call.args == other.args } else { call.key == other.key }
    }

    /// Whether a request's key already has a charge.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_repeat(&self, request: MessageId) -> bool {
        self.forwarded_call(request).is_some_and(|call| self.has_charged_key(call))
    }

    fn has_charged_key(&self, call: u32) -> bool {
        self.sent_call(call).key.is_some_and(|key| self.grouping.charged_tasks.contains_key(&TaskIdentity::Key(key)))
    }
}
