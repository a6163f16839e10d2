//! Deprecated: records the response of the [upstream](crate::sim::live), and guesses the request's effects.
//!
//! The *caller* is the proxy that uses this API. It may count the service's effects, for example by listing the orders
//! after each response. An order that appears only in a later count is a *late effect*. `self.heuristics` keeps the
//! [candidates](super::late_effects) for such an effect.
//!
//! For example, `POST /orders` succeeds. If the count rises by 1, the ledger gains a charge. If the count stays the
//! same, the ledger gains nothing, and the request becomes a candidate.
//!
//! | [`UpstreamOutcome`] | The response is |
//! |---|---|
//! | `Done` | An ordinary success |
//! | `New` | A success that cannot be a replay, because it names a new order, for example |
//! | `Unclear` | A success that may have had no effect, such as a redirect |
//! | `Replayed` | Marked as the replay of an earlier response |
//! | `Refused`, `Failed` | A rejection, an error, or missing |

use super::late_effects::{Candidate, Reason};
use crate::sim::live::{Entry, Live, TaskIdentity, UpstreamOutcome};
use crate::trace::{ChargeId, MessageId, Response};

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
    /// The caller never counts, and the response is not taken as proof. This makes the verdict unknown.
    InDoubt { reason: &'static str },
}

impl Effects {
    const fn is_at_least_one(self) -> bool {
        matches!(self, Self::Known(1..))
    }
}

/// The charge in the ledger that matches a response.
#[derive(Clone, Copy)]
enum MatchingCharge {
    /// The request has just made this charge.
    Own(ChargeId),
    /// The request has no known effect of its own, but its response may replay this charge.
    Earlier(ChargeId),
    None,
}

impl Live {
    /// Records an upstream response. Returns whether it is sent on to the client. A simulated fault can replace it,
    /// for example with a 500.
    ///
    /// `counted_effects` is how far the count has grown with this request. It is `None` if the caller never counts, or
    /// could not count this time.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn served(&mut self, request: MessageId, counted_effects: Option<u32>, outcome: UpstreamOutcome) -> bool {
        let Some(call) = self.end_forwarding(request) else { return false };
        let effects = match counted_effects {
            Some(count) => Effects::Known(count),
            None if self.heuristics.caller_counts_effects => Effects::CountFailed,
            None => self.infer_effects(call, outcome),
        };
        self.record_effects(request, call, effects);
        // A replay shows that its original took effect, even if the replay's own effects are in doubt.
        if outcome == UpstreamOutcome::Replayed && !effects.is_at_least_one() {
            self.record_original_if_before_run(request, call);
        }
        let charge = self.matching_charge(call, outcome, effects);

        // Only a count can show a late effect.
        if self.heuristics.caller_counts_effects
            && let Some(reason) = reason_for_late_effect(outcome, effects, charge)
        {
            self.heuristics.add_candidate(Candidate { request, call, reason });
        }
        // A late effect without any candidate is credited to the last answered request, which is now this one.
        self.heuristics.set_fallback(request, call);

        let response = response_in_trace(outcome, charge);
        self.send_upstream_response(request, call, response)
    }

    /// The number of new effects, judged by the response alone.
    fn infer_effects(&self, call: u32, outcome: UpstreamOutcome) -> Effects {
        match outcome {
            // Without a count, no response is trusted to prove that nothing happened. These three share one warning.
            UpstreamOutcome::Refused(_) | UpstreamOutcome::Failed | UpstreamOutcome::Replayed => {
                Effects::InDoubt { reason: FAILURE_MAY_HAVE_EFFECT }
            }
            // A second success under one key may be a second effect, or a replay that the service has not marked.
            UpstreamOutcome::Done | UpstreamOutcome::New | UpstreamOutcome::Unclear if self.has_charged_key(call) => {
                Effects::InDoubt { reason: KEY_REPEATED }
            }
            UpstreamOutcome::Unclear => Effects::InDoubt { reason: UNCLEAR },
            // No earlier charge has this request's key, so the success counts as one new effect.
            UpstreamOutcome::Done | UpstreamOutcome::New => Effects::Known(1),
        }
    }

    /// Adds the request's effects to the ledger, or makes the verdict unknown if they are in doubt.
    fn record_effects(&mut self, request: MessageId, call: u32, effects: Effects) {
        match effects {
            Effects::Known(count) => {
                for _ in 0..count {
                    self.commit_new_effect(request, call);
                }
            }
            Effects::InDoubt { reason } => self.mark_unknown_because(reason),
            Effects::CountFailed => {}
        }
    }

    /// Adds the original effect of a replayed call to the ledger, if that effect was made before this run.
    fn record_original_if_before_run(&mut self, request: MessageId, call: u32) {
        if self.original_predates_run(call) {
            let predates_run = true;
            self.commit_upstream(request, call, predates_run);
            self.warn("The service replayed an earlier response. The earlier effect is counted.");
        }
    }

    fn matching_charge(&self, call: u32, outcome: UpstreamOutcome, effects: Effects) -> MatchingCharge {
        // Do not guess at a replay if no later count can reveal a second effect.
        if matches!(effects, Effects::InDoubt { .. }) {
            return MatchingCharge::None;
        }
        match self.own_or_replayed_charge(call, outcome) {
            Some(charge) if effects.is_at_least_one() => MatchingCharge::Own(charge),
            Some(charge) => MatchingCharge::Earlier(charge),
            None => MatchingCharge::None,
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

/// Why a request may still have a late effect. `None` if no such effect is expected.
fn reason_for_late_effect(outcome: UpstreamOutcome, effects: Effects, charge: MatchingCharge) -> Option<Reason> {
    let has_count_failed = effects == Effects::CountFailed;
    let suggests_new_effect =
        matches!(outcome, UpstreamOutcome::Done | UpstreamOutcome::New | UpstreamOutcome::Unclear);
    if !suggests_new_effect {
        // Even a 500 may hide an effect, which only a count would have shown.
        return if has_count_failed { Some(Reason::CountUnavailable) } else { None };
    }
    match charge {
        // The effect has already appeared.
        MatchingCharge::Own(_) => None,
        // The service may have replayed that charge, or made another that is not visible yet.
        MatchingCharge::Earlier(_) => Some(Reason::PossibleReplay),
        MatchingCharge::None if has_count_failed => Some(Reason::CountUnavailable),
        MatchingCharge::None => Some(Reason::SuccessWithoutEffect),
    }
}

/// The response that the trace shows.
fn response_in_trace(outcome: UpstreamOutcome, charge: MatchingCharge) -> Response {
    let can_be_replay = outcome != UpstreamOutcome::New;
    let (named_charge, is_replay) = match charge {
        MatchingCharge::Own(charge) => (Some(charge), false),
        MatchingCharge::Earlier(charge) if can_be_replay => (Some(charge), true),
        MatchingCharge::Earlier(_) | MatchingCharge::None => (None, false),
    };
    outcome.response(named_charge, is_replay)
}
