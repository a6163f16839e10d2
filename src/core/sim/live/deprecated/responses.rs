//! Deprecated: records a real service's response, and guesses its effects.
//!
//! The caller may count the service's effects, for example by listing its orders after each response. If the caller
//! does not count, the response is the only evidence.
//!
//! A *late effect* appears in the count only after the response. A *candidate* is a request that may have such an
//! effect, and its `Reason` says how likely that is. A *call* is a client's request with any copies of it.
//!
//! The real service is the *upstream*, and an `UpstreamOutcome` classifies its response. Three outcomes are
//! *successes*: `Done` had an effect, `New` is certainly not a replay, and `Unclear` does not show what happened. The
//! other outcomes are `Replayed`, `Refused` and `Failed`. Note that a replay does not count as a success.

use super::late_effects::{Candidate, Reason};
use crate::sim::live::{Entry, Live, TaskName, UpstreamOutcome};
use crate::trace::{ChargeId, MessageId};

const FAILURE_MAY_HAVE_EFFECT: &str = "A request failed or got no response, but may have taken effect.";
const KEY_REPEATED: &str = "A key succeeded twice without a replay marker, so it may have taken effect twice.";
const UNCLEAR: &str = "A repeated response or a redirect does not show whether the request took effect.";

impl Live {
    /// Records an upstream response. Returns whether the client gets this response instead of an injected one.
    ///
    /// `made` is the number of effects that the request had, or `None` if that number is unknown. Even a caller that
    /// counts effects may lack the number for one request.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn served(&mut self, request: MessageId, made: Option<u32>, outcome: UpstreamOutcome) -> bool {
        let Some(call) = self.end_forwarding(request) else { return false };
        let caller_counts_effects = self.heuristics.caller_counts_effects;
        let effects = match made {
            Some(made) => Some(made),
            // A later count can still show the effects, so do not guess.
            None if caller_counts_effects => None,
            None => self.infer_effects(call, outcome),
        };

        let known_effects = effects.unwrap_or(0);
        for _ in 0..known_effects {
            self.commit_new_effect(request, call);
        }
        if known_effects == 0 && outcome == UpstreamOutcome::Replayed && self.replays_unseen_effect(call) {
            let predates_run = true;
            self.commit_upstream(request, call, predates_run);
            self.warn("The service replayed an earlier response. The earlier effect is counted.");
        }

        // If the count grows later, this request may be the cause.
        if caller_counts_effects && let Some(reason) = self.reason_for_late_effect(call, effects, outcome) {
            self.heuristics.add_candidate(Candidate { request, call, reason });
        }
        // A late effect needs a request even if no candidate is left. The request that was answered last serves as that
        // fallback, so this request replaces the previous fallback.
        self.heuristics.add_candidate(Candidate { request, call, reason: Reason::Fallback });

        let charge = self.charge_for_response(call, effects, outcome);
        let replayed = known_effects == 0 && charge.is_some();
        self.send_upstream_response(request, call, outcome.response(charge, replayed))
    }

    /// The number of effects that a response proves by itself. If it proves nothing, this marks the verdict unknown.
    fn infer_effects(&mut self, call: u32, outcome: UpstreamOutcome) -> Option<u32> {
        let doubt = if !outcome.is_success() {
            FAILURE_MAY_HAVE_EFFECT
        } else if self.has_charged_key(call) {
            KEY_REPEATED
        } else if outcome == UpstreamOutcome::Unclear {
            UNCLEAR
        } else {
            return Some(1);
        };
        self.mark_unknown_because(doubt);
        None
    }

    /// Why a request may have an effect that is not counted yet. Its known `effects` are already in the ledger.
    fn reason_for_late_effect(&self, call: u32, effects: Option<u32>, outcome: UpstreamOutcome) -> Option<Reason> {
        if !outcome.is_success() {
            return if effects.is_none() { Some(Reason::UnknownEffects) } else { None };
        }
        match (self.matching_charge(call, outcome), effects) {
            // No charge explains this success.
            (None, None) => Some(Reason::UnknownEffects),
            (None, Some(_)) => Some(Reason::UncountedSuccess),
            // Only an earlier request's charge explains it.
            (Some(_), None | Some(0)) => Some(Reason::PossibleReplay),
            // Its own charge explains it.
            (Some(_), Some(1..)) => None,
        }
    }

    /// The charge that the response names in the trace.
    fn charge_for_response(&self, call: u32, effects: Option<u32>, outcome: UpstreamOutcome) -> Option<ChargeId> {
        match effects {
            // Neither a count nor the response shows what happened.
            None if !self.heuristics.caller_counts_effects => None,
            // `New` rules out a replay of an earlier charge, and the request's own charge has not appeared yet.
            None | Some(0) if outcome == UpstreamOutcome::New => None,
            _ => self.matching_charge(call, outcome),
        }
    }

    /// The latest charge that a response can refer to: the call's own, or that of a call which it may replay.
    fn matching_charge(&self, call: u32, outcome: UpstreamOutcome) -> Option<ChargeId> {
        let may_be_replay = outcome == UpstreamOutcome::Replayed || self.sent_call(call).key.is_some();
        let is_match = |entry: &&Entry| entry.call == call || (may_be_replay && self.is_repeat(call, entry.call));
        self.charges().iter().rev().find(is_match).map(|entry| entry.charge)
    }

    /// Whether a replay refers to an effect that this run will never see, as when the key was first used before the
    /// run.
    ///
    /// The run does see the effect if the original call has a charge, or is still being handled by the upstream.
    fn replays_unseen_effect(&self, call: u32) -> bool {
        let charged_calls = self.charges().iter().map(|entry| entry.call);
        !charged_calls.chain(self.forwarded_calls()).any(|other| self.is_repeat(call, other))
    }

    /// Whether two calls have the same key or, without one, the same arguments.
    fn is_repeat(&self, call: u32, other: u32) -> bool {
        let [call, other] = [call, other].map(|call| self.sent_call(call));
        call.key == other.key && (call.key.is_some() || call.args == other.args)
    }

    /// Whether a request's key already has a charge.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_repeat(&self, request: MessageId) -> bool {
        self.forwarded_call(request).is_some_and(|call| self.has_charged_key(call))
    }

    fn has_charged_key(&self, call: u32) -> bool {
        self.sent_call(call).key.is_some_and(|key| self.charged_tasks.contains_key(&TaskName::Key(key)))
    }
}
