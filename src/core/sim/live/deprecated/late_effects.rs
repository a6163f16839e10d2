//! Deprecated: guesses which request caused an effect that a real service shows only later.
//!
//! For example, a request times out, and so becomes a *candidate*. If the service's count of effects later grows by
//! one, `made_late` attributes that effect to the request. All these rules are heuristics, kept for compatibility.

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
    /// Nothing points to it, but every effect in a trace needs a request.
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

    /// Attributes `made` effects that were counted late, giving each task one before any gets two.
    ///
    /// That can hide a duplicate: an effect that goes to task B may really be task A's second. Either of two signs of
    /// this mistake makes the verdict unknown.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn made_late(&mut self, made: u32) {
        let Some(fallback) = self.heuristics.fallback else { return };
        let mut credited_tasks = BTreeSet::new();
        let mut may_hide_duplicate = false;
        for _ in 0..made {
            let candidate = self.take_likeliest_candidate().unwrap_or(fallback);
            if candidate.reason == Reason::Fallback {
                self.warn(UNEXPLAINED_EFFECT);
            }
            may_hide_duplicate |= self.is_weak_guess_beside_charged_task(candidate);
            self.commit_new_effect(candidate.request, candidate.call);
            credited_tasks.extend(self.task_if_charged(candidate.call));
        }

        if may_hide_duplicate || credited_tasks.iter().any(|task| self.other_charged_task_awaits_count(*task)) {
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

    /// The first sign: B gets its first charge although A has one, and B's request was counted as having no effect, or
    /// is only the fallback.
    fn is_weak_guess_beside_charged_task(&self, candidate: Candidate) -> bool {
        let are_only_others_charged = !self.is_task_charged(candidate.call) && !self.charges().is_empty();
        are_only_others_charged && matches!(candidate.reason, Reason::UncountedSuccess | Reason::Fallback)
    }

    /// The second sign: after B was `credited`, A has a charge and also a request that could have caused the effect.
    fn other_charged_task_awaits_count(&self, credited: TaskId) -> bool {
        let mut awaiting_tasks =
            self.heuristics.awaiting_count.iter().filter_map(|candidate| self.task_if_charged(candidate.call));
        awaiting_tasks.any(|task| task != credited)
    }

    fn is_task_charged(&self, call: u32) -> bool {
        self.task_if_charged(call).is_some()
    }
}
