//! Deprecated: guesses which request caused an effect that a real service shows only later.
//!
//! The proxy that calls this API counts the service's effects, for example by listing its orders.
//! A *candidate* is a request that may have an effect which that count does not show yet, perhaps because the listing
//! failed. If the count later grows by one, `made_late` credits the new effect to the likeliest candidate.
//!
//! A wrong guess can hide a duplicate. Suppose that task A has a charge, and task B has none. The new effect is
//! credited to B, but it may be A's second charge. The [`Reason`] of B's request decides two separate questions:
//!
//! | Reason | Is it a *likely* candidate, and so tried first? | Does crediting it make the verdict unknown? |
//! |---|---|---|
//! | `CountUnavailable` | Yes | No |
//! | `SuccessWithoutEffect` | Yes | Yes |
//! | `PossibleReplay` | No | No |
//! | `Fallback` | No | Yes |
//!
//! Whatever the reason, the verdict is also unknown if B has a *rival*: a request of A is still a likely candidate.
//!
//! All these rules are heuristics, kept for compatibility.

use std::collections::BTreeSet;

use super::Heuristics;
use crate::model::TaskId;
use crate::sim::live::Live;
use crate::trace::MessageId;

const UNEXPLAINED_EFFECT: &str =
    "The count grew while no request was pending. Writes by other clients are counted too.";
const TASK_UNCERTAIN: &str = "A late effect may belong to either of two tasks.";

#[derive(Clone, Copy, Debug)]
pub(super) struct Candidate {
    pub(super) request: MessageId,
    /// The number that the request shares with any copies of it.
    pub(super) call: u32,
    pub(super) reason: Reason,
}

/// Why a request is a candidate, from the likeliest cause of a late effect to the least likely.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reason {
    /// The proxy could not count the effects after this request.
    CountUnavailable,
    /// It succeeded, but the count that followed showed no new effect.
    SuccessWithoutEffect,
    /// It succeeded as a repeat of a request that has a charge. The service may have replayed it, or run it again.
    PossibleReplay,
    /// It is the request that was answered last or, until there is a response, the first request. Nothing points to
    /// it, but a trace must name a request for every effect. It is credited only if no other candidate is left.
    Fallback,
}

impl Live {
    /// Credits effects that were counted late to the candidates. `made` is the number of new effects.
    ///
    /// A task without a charge is preferred. If that guess may hide a duplicate, the verdict becomes unknown.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn made_late(&mut self, made: u32) {
        // There is a fallback as soon as any request has been forwarded to the service.
        let Some(fallback) = self.heuristics.fallback else { return };
        let mut credited_tasks = BTreeSet::new();
        let mut may_have_hidden_duplicate = false;
        for _ in 0..made {
            let candidate = self.take_likeliest_candidate().unwrap_or(fallback);
            if candidate.reason == Reason::Fallback {
                self.warn(UNEXPLAINED_EFFECT);
            }

            // Committing charges the candidate's task. So judge the guess before that, and look up the task after it.
            may_have_hidden_duplicate |= self.may_hide_duplicate(candidate);
            self.commit_new_effect(candidate.request, candidate.call);
            if let Some(task) = self.charged_task_of(candidate.call) {
                credited_tasks.insert(task);
            }
        }

        if may_have_hidden_duplicate || credited_tasks.iter().any(|task| self.has_rival(*task)) {
            self.mark_unknown_because(TASK_UNCERTAIN);
        }
    }

    /// Takes a likely candidate or, if none is left, the oldest possible replay.
    fn take_likeliest_candidate(&mut self) -> Option<Candidate> {
        // Prefer a task without a charge (`false` sorts first), and then the likelier reason.
        let likely_candidates = self.heuristics.likely_candidates.iter().enumerate();
        match likely_candidates.min_by_key(|(_, candidate)| (self.is_task_charged(candidate.call), candidate.reason)) {
            Some((index, _)) => Some(self.heuristics.likely_candidates.remove(index)),
            None => self.heuristics.possible_replays.pop_front(),
        }
    }

    /// Whether crediting `candidate` may hide a second charge of another task.
    fn may_hide_duplicate(&self, candidate: Candidate) -> bool {
        // The candidate's own task gets a second charge, so the run shows a duplicate anyway.
        if self.is_task_charged(candidate.call) {
            return false;
        }
        // The first charge of the run cannot be a duplicate.
        if self.charges().is_empty() {
            return false;
        }

        // The candidate's task B has no charge, but some task A has. So the new effect may be A's duplicate.
        #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
        match candidate.reason {
            // Nobody has counted after B's request, so that request may well have made the effect.
            Reason::CountUnavailable => false,
            // The count after B's request showed nothing, so the service may have answered without acting.
            Reason::SuccessWithoutEffect => true,
            // Nothing points to B's request at all.
            Reason::Fallback => true,
            // A repeat's task normally has a charge already. If it has none, this keeps the released behaviour.
            Reason::PossibleReplay => false,
        }
    }

    /// Whether the effect that went to `credited` could be a duplicate in another task. That task must have both a
    /// charge and a likely candidate.
    fn has_rival(&self, credited: TaskId) -> bool {
        let mut charged_tasks =
            self.heuristics.likely_candidates.iter().filter_map(|candidate| self.charged_task_of(candidate.call));
        charged_tasks.any(|task| task != credited)
    }

    fn is_task_charged(&self, call: u32) -> bool {
        self.charged_task_of(call).is_some()
    }

    /// The number of requests that may have an uncounted effect.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub const fn owed(&self) -> usize {
        self.heuristics.likely_candidates.len()
    }

    /// Whether further effects may appear.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_grow(&self) -> bool {
        !(self.heuristics.likely_candidates.is_empty() && self.heuristics.possible_replays.is_empty())
    }
}

impl Heuristics {
    pub(super) fn add_candidate(&mut self, candidate: Candidate) {
        match candidate.reason {
            Reason::CountUnavailable | Reason::SuccessWithoutEffect => self.likely_candidates.push(candidate),
            Reason::PossibleReplay => self.possible_replays.push_back(candidate),
            Reason::Fallback => self.fallback = Some(candidate),
        }
    }

    /// Replaces the fallback. Each request becomes the fallback when it is answered.
    pub(super) fn set_fallback(&mut self, request: MessageId, call: u32) {
        self.add_candidate(Candidate { request, call, reason: Reason::Fallback });
    }

    /// Provides a fallback for an effect that is counted before any response.
    pub(in crate::sim::live) fn remember_first_request(&mut self, request: MessageId, call: u32) {
        if self.fallback.is_none() {
            self.set_fallback(request, call);
        }
    }
}
