//! Deprecated: records the response of a real service, the *upstream*, and guesses the request's effects.
//!
//! The caller may count the service's effects, for example by listing its orders after each response. An order can
//! also appear later. So a request that may still have such a *late effect* is kept as a *candidate* for its cause.
//!
//! For example, `POST /orders` gets an ordinary success, `UpstreamOutcome::Done`:
//!
//! | The count | Its key had a charge | The ledger gains | Candidate | The response names |
//! |---|---|---|---|---|
//! | Rises by 1 | Yes or no | One charge | No | The new charge |
//! | Stays, or fails | Yes | Nothing | `PossibleReplay` | The key's charge, as a replay |
//! | Stays | No | Nothing | `SuccessWithoutEffect` | No charge |
//! | Fails | No | Nothing | `CountUnavailable` | No charge |

use super::late_effects::{Candidate, Reason};
use crate::sim::live::{Live, UpstreamOutcome};
use crate::trace::{MessageId, Response};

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

impl Effects {
    const fn is_at_least_one(self) -> bool {
        matches!(self, Self::Known(1..))
    }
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
        let effects = match counted_effects {
            Some(count) => Effects::Known(count),
            None if self.heuristics.caller_counts_effects => Effects::CountFailed,
            None => self.infer_effects(call, outcome),
        };
        self.record_effects(request, call, effects, outcome);

        if let Some(reason) = self.reason_for_late_effect(call, effects, outcome) {
            self.heuristics.add_candidate(Candidate { request, call, reason });
        }
        // A late effect without any candidate is credited to the last answered request, which is now this one.
        self.heuristics.set_fallback(request, call);

        let response = self.response_in_trace(call, effects, outcome);
        self.send_upstream_response(request, call, response)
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

    /// Adds the request's effects to the ledger, or makes the verdict unknown if they are in doubt.
    fn record_effects(&mut self, request: MessageId, call: u32, effects: Effects, outcome: UpstreamOutcome) {
        match effects {
            Effects::Known(count) => {
                for _ in 0..count {
                    self.commit_new_effect(request, call);
                }
            }
            Effects::InDoubt { reason } => self.mark_unknown_because(reason),
            Effects::CountFailed => {}
        }

        // If the service replays its response to a request from before this run, the ledger lacks the original effect.
        // Adding that effect does not withdraw a doubt, so a caller that never counts gets both warnings.
        if outcome == UpstreamOutcome::Replayed && !effects.is_at_least_one() && self.original_predates_run(call) {
            let predates_run = true;
            self.commit_upstream(request, call, predates_run);
            self.warn("The service replayed an earlier response. The earlier effect is counted.");
        }
    }

    /// Why a request may still have a late effect. `None` if no such effect is expected.
    fn reason_for_late_effect(&self, call: u32, effects: Effects, outcome: UpstreamOutcome) -> Option<Reason> {
        // Only a count can show a late effect.
        if !self.heuristics.caller_counts_effects {
            return None;
        }

        if outcome.is_success() && self.own_or_replayed_charge(call, outcome).is_some() {
            // Unless the count has risen, that charge is an earlier one. The service may have replayed it, or made
            // another that is not visible yet.
            return if effects.is_at_least_one() { None } else { Some(Reason::PossibleReplay) };
        }
        // Without a count, even a 500 may hide an effect.
        if effects == Effects::CountFailed {
            return Some(Reason::CountUnavailable);
        }
        // An error, a rejection or a marked replay promises no new effect.
        outcome.is_success().then_some(Reason::SuccessWithoutEffect)
    }

    /// The response that the trace shows, with the charge that it names.
    fn response_in_trace(&self, call: u32, effects: Effects, outcome: UpstreamOutcome) -> Response {
        let charge = match effects {
            Effects::InDoubt { .. } => None,
            // A `New` response names an object that no earlier response named, and that the ledger does not have yet.
            // Only here does `New` differ from `Done`. As candidates, the two are treated alike.
            Effects::CountFailed | Effects::Known(0) if outcome == UpstreamOutcome::New => None,
            Effects::CountFailed | Effects::Known(_) => self.own_or_replayed_charge(call, outcome),
        };
        let is_replay = charge.is_some() && !effects.is_at_least_one();
        outcome.response(charge, is_replay)
    }
}
