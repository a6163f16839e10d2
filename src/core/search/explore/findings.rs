//! Counts a search's plans by outcome, and keeps the smallest [counterexample](crate::search#terms).
//!
//! For example, a naive retry charges again after one lost response, and also after two. Both plans are counted, and
//! the plan with one fault is kept.

use crate::model::fault::FaultPlan;
use crate::model::number::{counted, thousands};
use crate::model::{Scenario, Time};
use crate::search::bounds::{Bounds, Forbid};
use crate::search::counterexample::{Counterexample, settled_at};
use crate::search::extra::priority::{FailureRank, gravest_forbidden};
use crate::search::walk::{NodeResult, PlanNode, PlanWalk};
use crate::trace::{OutcomeKind, Tally, Verdict};

/// The result of a search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// Plans per outcome. A plan counts only if each of its faults changes the run.
    pub counts: Counts,
    /// Plans in which some task has more than one effect. This can exceed [`Counts::duplicates`], because `counts`
    /// lists a plan with several agents only under its worst outcome.
    pub duplicates: u64,
    /// Plans in which some task has no effect, per outcome. This is a subset of `counts`.
    pub missing: Counts,
    /// Plans skipped as redundant. One of their faults is *idle*: removing it gives the same run.
    pub idle: u64,
    /// Plans skipped because their run has too many events. If any were, the search proves nothing.
    pub too_long: u64,
    /// Plan counts, indexed by the number of faults.
    pub by_faults: [u64; Bounds::FAULTS_MAX as usize + 1],
    /// Plans with a forbidden outcome.
    pub forbidden: u64,
    /// The best counterexample to show. These rules choose it, in order:
    ///
    /// 1. Prefer a duplicate or a false success to a false "failed".
    /// 2. Prefer harm that the client can prevent, for example by pinning its key.
    /// 3. Prefer fewer faults.
    /// 4. Prefer the run that ends first.
    pub smallest: Option<Counterexample>,
}

impl Findings {
    /// The number of distinct plans that were run.
    pub fn plans(&self) -> u64 {
        self.counts.all()
    }

    /// The main counts in one line: `0 duplicates, 2 missing (counted as honest unknown), 12 honest unknown`.
    ///
    /// In that example, the agent reports "unknown" in 12 plans, and 2 of those 12 have no effect. The line also lists
    /// any *false failures*, in which the agent reports failure although it has charged.
    pub fn summary(&self) -> String {
        let missing = thousands(self.missing.all());
        let missing_outcomes: Vec<&str> =
            OutcomeKind::ALL.iter().filter(|kind| self.missing.of(**kind) > 0).map(|kind| kind.words()).collect();
        let false_failures = self.counts.of(OutcomeKind::FalseFailure);
        let unintended = self.counts.of(OutcomeKind::FalseSuccess) - self.missing.of(OutcomeKind::FalseSuccess);

        let mut parts = vec![counted(self.duplicates, "duplicate")];
        if missing_outcomes.is_empty() {
            parts.push(format!("{missing} missing"));
        } else {
            parts.push(format!("{missing} missing (counted as {})", missing_outcomes.join(" and ")));
        }
        if unintended > 0 {
            parts.push(format!("{} with other arguments (counted as false success)", thousands(unintended)));
        }
        if false_failures > 0 {
            parts.push(counted(false_failures, "false failure"));
        }
        parts.push(format!("{} honest unknown", thousands(self.counts.of(OutcomeKind::HonestUnknown))));
        parts.join(", ")
    }

    /// Counts the plan in `node`. `walk` has just simulated that plan, and still holds the events of the run.
    pub(super) fn count(&mut self, node: &PlanNode, result: NodeResult, walk: &PlanWalk<'_>, forbid: &[Forbid]) {
        match result {
            NodeResult::Distinct(tally) => self.count_distinct(node, &tally, walk, forbid),
            NodeResult::Redundant => self.idle += 1,
            NodeResult::OverLimit => self.too_long += 1,
            // The plan is not complete yet. For example, the search has still to choose how late a message is.
            NodeResult::Undecided => {}
        }
    }

    fn count_distinct(&mut self, node: &PlanNode, tally: &Tally, walk: &PlanWalk<'_>, forbid: &[Forbid]) {
        let participants = walk.participants;
        let worst = tally.worst(participants);
        self.counts.add(worst);
        self.by_faults[node.plan.len()] += 1;

        let verdicts = || participants.agents().map(|agent| tally.verdict_of(agent.task));
        if verdicts().any(|verdict| verdict == Verdict::Missing) {
            self.missing.add(worst);
        }
        if verdicts().any(|verdict| verdict == Verdict::Duplicate) {
            self.duplicates += 1;
        }

        let Some((broken_rule, kind)) = gravest_forbidden(verdicts().zip(tally.kinds(participants)), forbid) else {
            return;
        };
        self.forbidden += 1;
        let ends_at = settled_at(&walk.node_events);
        if self.is_new_smallest(participants.scenario, &node.plan, kind, ends_at) {
            self.smallest = Some(Counterexample { plan: node.plan.clone(), at: ends_at, forbidden: broken_rule, kind });
        }
    }

    /// Whether this counterexample wins by the rules of [`Self::smallest`].
    fn is_new_smallest(&self, scenario: &Scenario, plan: &FaultPlan, kind: OutcomeKind, ends_at: Time) -> bool {
        // The lower tuple wins.
        let rank = |plan: &FaultPlan, kind, ends_at| (FailureRank::of(scenario, plan, kind), plan.len(), ends_at);
        self.smallest.as_ref().is_none_or(|best| rank(plan, kind, ends_at) < rank(&best.plan, best.kind, best.at))
    }

    pub(super) fn merge(&mut self, other: Self, scenario: &Scenario) {
        self.counts.merge(&other.counts);
        self.missing.merge(&other.missing);
        self.duplicates += other.duplicates;
        self.idle += other.idle;
        self.too_long += other.too_long;
        self.by_faults.iter_mut().zip(other.by_faults).for_each(|(total, count)| *total += count);
        self.forbidden += other.forbidden;
        if other
            .smallest
            .as_ref()
            .is_some_and(|example| self.is_new_smallest(scenario, &example.plan, example.kind, example.at))
        {
            self.smallest = other.smallest;
        }
    }
}

/// The number of plans per outcome, indexed like [`OutcomeKind::ALL`]. With several agents, a plan counts under its
/// worst outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts(pub [u64; OutcomeKind::ALL.len()]);

impl Counts {
    /// Counts one plan.
    pub fn add(&mut self, kind: OutcomeKind) {
        self.0[kind as usize] += 1;
    }

    /// The number of plans with this outcome.
    pub const fn of(&self, kind: OutcomeKind) -> u64 {
        self.0[kind as usize]
    }

    /// The total number of plans.
    pub fn all(&self) -> u64 {
        self.0.iter().sum()
    }

    /// The number of plans whose worst outcome is a duplicate.
    pub const fn duplicates(&self) -> u64 {
        self.of(OutcomeKind::QuietDuplicate) + self.of(OutcomeKind::LoudDuplicate)
    }

    /// Adds the counts of `other`.
    pub fn merge(&mut self, other: &Self) {
        self.0.iter_mut().zip(other.0).for_each(|(total, count)| *total += count);
    }
}
