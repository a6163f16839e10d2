//! Deprecated: guesses which request caused an effect that a real service shows only later.
//!
//! The caller counts the service's effects, for example by listing its orders. A *candidate* is a request that may have
//! an effect which that count does not show yet, such as a request that timed out. If the count later grows by one,
//! `made_late` credits the new effect to the likeliest candidate.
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
    /// Its effects could not be counted.
    UnknownEffects,
    /// It succeeded, but the count did not grow.
    UncountedSuccess,
    /// It succeeded as a repeat of a request that has a charge. The service may have replayed it, or run it again.
    PossibleReplay,
    /// There is no evidence for this request. It is the last resort, because every effect in a trace needs a request.
    Fallback,
}

impl Heuristics {
    pub(super) fn add_candidate(&mut self, candidate: Candidate) {
        match candidate.reason {
            Reason::UnknownEffects | Reason::UncountedSuccess => self.awaiting_count.push(candidate),
            Reason::PossibleReplay => self.possible_replays.push_back(candidate),
            Reason::Fallback => self.fallback = Some(candidate),
        }
    }

    /// Provides a fallback for an effect that is counted before any response.
    pub(in crate::sim::live) fn remember_first_request(&mut self, request: MessageId, call: u32) {
        self.fallback.get_or_insert(Candidate { request, call, reason: Reason::Fallback });
    }
}

impl Live {
    /// The number of requests that may have an uncounted effect.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub const fn owed(&self) -> usize {
        self.heuristics.awaiting_count.len()
    }

    /// Whether further effects may appear.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_grow(&self) -> bool {
        !(self.heuristics.awaiting_count.is_empty() && self.heuristics.possible_replays.is_empty())
    }

    /// Credits effects that were counted late to the candidates. `made` is the number of new effects.
    ///
    /// A task without a charge is preferred. That guess can hide a duplicate, because the effect may really be the
    /// second charge of another task. If there is a sign of such a mistake, the verdict becomes unknown.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn made_late(&mut self, made: u32) {
        let Some(fallback) = self.heuristics.fallback else { return };
        let mut credited_tasks = BTreeSet::new();
        let mut has_doubtful_guess = false;
        for _ in 0..made {
            let candidate = self.take_likeliest_candidate().unwrap_or(fallback);
            if candidate.reason == Reason::Fallback {
                self.warn(UNEXPLAINED_EFFECT);
            }
            has_doubtful_guess |= self.may_belong_to_charged_task(candidate);
            self.commit_new_effect(candidate.request, candidate.call);
            credited_tasks.extend(self.already_charged_task(candidate.call));
        }

        if has_doubtful_guess || credited_tasks.iter().any(|task| self.has_charged_rival(*task)) {
            self.mark_unknown_because(TASK_UNCERTAIN);
        }
    }

    fn take_likeliest_candidate(&mut self) -> Option<Candidate> {
        // Prefer a task without a charge (`false` sorts first), and then the likelier reason.
        let awaiting_count = self.heuristics.awaiting_count.iter().enumerate();
        match awaiting_count.min_by_key(|(_, candidate)| (self.is_task_charged(candidate.call), candidate.reason)) {
            Some((index, _)) => Some(self.heuristics.awaiting_count.remove(index)),
            None => self.heuristics.possible_replays.pop_front(),
        }
    }

    /// Whether an effect that is about to be credited to `candidate` may really be the second charge of another task.
    fn may_belong_to_charged_task(&self, candidate: Candidate) -> bool {
        // The candidate's own task gets a second charge, so the run shows a duplicate anyway.
        if self.is_task_charged(candidate.call) {
            return false;
        }
        // The first charge of the run cannot be a duplicate.
        if self.charges().is_empty() {
            return false;
        }
        // Another task has a charge. The guess is doubtful if there is little evidence for the candidate.
        matches!(candidate.reason, Reason::UncountedSuccess | Reason::Fallback)
    }

    /// Whether a task other than `credited` has a charge, and also a candidate that still awaits its count. If that
    /// candidate caused the late effect, the effect is a duplicate.
    fn has_charged_rival(&self, credited: TaskId) -> bool {
        let mut awaiting_tasks =
            self.heuristics.awaiting_count.iter().filter_map(|candidate| self.already_charged_task(candidate.call));
        awaiting_tasks.any(|task| task != credited)
    }

    fn is_task_charged(&self, call: u32) -> bool {
        self.already_charged_task(call).is_some()
    }
}
