//! Runs a policy under every combination of *moves* (faults and circumstances) that a challenge allows.
//!
//! In a `break` challenge, the player makes a policy fail, and this search finds the par. In a `mend` challenge, the
//! player fixes the policy, and this search tests the fix.
//!
//! Each choice of circumstances gets one *sweep* over the fault plans. For example, the rules allow two moves and offer
//! a restart. One sweep tries up to two faults, and another tries the restart with up to one fault.

use rayon::prelude::*;

use super::spec::ChallengeSpec;
use super::{Kind, Score};
use crate::model::circumstance::Circumstance;
use crate::model::spec::{KeySource, Policy, RunSpec};
use crate::model::{FaultPlan, SimDuration, Task};
use crate::search::bounds::{Bounds, Delays};
use crate::search::fix::{SweepResult, Until, candidates, is_wrong, run_plans};
use crate::trace::OutcomeKind;

/// Faults are injected into this many calls, plus one for each additional agent.
const FAULTY_CALLS: u32 = 2;

/// The moves of one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moves {
    pub plan: FaultPlan,
    pub circumstances: Vec<Circumstance>,
}

impl Moves {
    pub fn count(&self) -> usize {
        self.plan.len() + self.circumstances.len()
    }

    /// One clause for each move.
    pub(super) fn describe(&self, task: &Task) -> String {
        let mut clauses: Vec<String> =
            self.circumstances.iter().map(|circumstance| circumstance.describe(task)).collect();
        // Mention the absence of faults only if there is nothing else to say.
        if clauses.is_empty() || !self.plan.is_empty() {
            clauses.push(self.plan.describe());
        }
        clauses.join("; ")
    }
}

/// The results of a policy over all combinations of moves.
pub(super) struct MoveSearch {
    /// Only three fields are filled in: the runs (`plans`), those with too many events (`too_long`), and whether the
    /// policy fails without any move (`never_works`).
    pub(super) totals: SweepResult,
    /// The fewest moves that break the policy, and their outcome.
    pub(super) shortest_failure: Option<(Moves, OutcomeKind)>,
}

impl ChallengeSpec {
    /// The bounds of the search that grades a fix, or the claim that nothing breaks a policy, before any circumstance
    /// is chosen.
    pub fn search_bounds(&self) -> Bounds {
        self.bounds_for(&self.initial_run(), &[])
    }

    /// The fewest moves that earn the best mark of a `break` challenge. `None` if nothing within its rules does.
    pub(super) fn shortest_solution(&self) -> Option<Moves> {
        // The faults in `best_without` do not earn the best mark, so exclude them too.
        let mut strict = self.clone();
        strict.rules.without.extend(&self.rules.best_without);
        strict.search_all_moves(&self.initial_run()).shortest_failure.map(|(moves, _)| moves)
    }

    /// The player's run in the challenge's fixed circumstances, and under these moves.
    pub fn run_with_moves(&self, run: &RunSpec, moves: &Moves) -> RunSpec {
        self.in_circumstances(run, &moves.circumstances)
            .with(|parts| parts.base_scenario.fault.plan = moves.plan.clone())
    }

    /// The player's run in the challenge's fixed circumstances, and in the `chosen` ones, which cost a move each.
    pub(super) fn in_circumstances(&self, run: &RunSpec, chosen: &[Circumstance]) -> RunSpec {
        let circumstances = [self.initial_run().circumstances(), chosen].concat();
        run.with(|parts| parts.circumstances = circumstances)
    }

    pub(super) fn search_all_moves(&self, run: &RunSpec) -> MoveSearch {
        let sweep = |chosen: Vec<Circumstance>| (self.sweep(run, &chosen, self.rules.move_limit, Until::End), chosen);
        let sweeps: Vec<_> = self.circumstance_sets().into_par_iter().map(sweep).collect();

        let mut totals = SweepResult::default();
        let mut failures = Vec::new();
        for (results, circumstances) in sweeps {
            totals.plans += results.plans;
            totals.too_long += results.too_long;
            if circumstances.is_empty() {
                totals.never_works = results.never_works;
            }
            if let Some((plan, outcome)) = results.wrong {
                failures.push((Moves { plan, circumstances }, outcome));
            }
        }
        MoveSearch { totals, shortest_failure: failures.into_iter().min_by_key(|(moves, _)| moves.count()) }
    }

    /// Whether a policy works without faults, and is correct in every run.
    pub(super) fn is_correct(&self, policy: &RunSpec) -> bool {
        let MoveSearch { totals, shortest_failure } = self.search_all_moves(policy);
        shortest_failure.is_none() && totals.is_right()
    }

    /// Whether no single move breaks a policy. That rules out most policies, and is much faster than the full search.
    pub(super) fn survives_one_move(&self, policy: &RunSpec) -> bool {
        let max_moves = 1;
        let mut small_sets = self.circumstance_sets().into_iter().filter(|chosen| chosen.len() <= 1);
        small_sets.all(|chosen| self.sweep(policy, &chosen, max_moves, Until::FirstFailure).wrong.is_none())
    }

    /// How often a policy asks a person, and the most calls that it makes without a circumstance.
    pub(super) fn score(&self, policy: &RunSpec) -> Score {
        // `Delays::Critical` tries one delay for every instant at which something happens. A policy with one more timer
        // would thus get more runs, and so more escalations. One fixed delay gives all policies the same cases.
        let uses_newer_rules = self.rules.offers_circumstances_or_lifetimes();
        let delays = if uses_newer_rules {
            let three_timeouts = self.spec.base_scenario().strategy.timeout.scaled(3, 1);
            Delays::Listed(vec![three_timeouts])
        } else {
            // The challenge may be from an earlier release, whose grades must not change.
            Delays::Critical
        };

        let mut score = Score { escalations: 0, cost: 0 };
        for chosen in self.circumstance_sets() {
            let run = self.in_circumstances(policy, &chosen);
            let bounds = Bounds { delays: delays.clone(), ..self.bounds_for(&run, &chosen) };
            let results = self.run_plans(&run, &bounds, Until::End);
            score.escalations += results.escalations;
            if chosen.is_empty() {
                score.cost = results.calls;
            }
        }
        score
    }

    /// The usual variants of the challenge's strategy. A pinned key comes with each lifetime that the rules offer.
    pub(super) fn standard_policies(&self) -> Vec<RunSpec> {
        let start = self.initial_run();
        let has_circumstance_or_newer_key = !start.is_scenario_only();
        let needs_record = has_circumstance_or_newer_key || self.rules.offers_circumstances_or_lifetimes();
        let mut policies = Vec::new();
        for strategy in candidates(start.base_scenario()) {
            let policy = start.with(|parts| parts.set_policy(Policy::of(strategy)));
            // `candidates` gives the older key `per-intent`, which has no record until it is pinned.
            let policy = if needs_record { policy.with_intent_key_pinned() } else { policy };
            policies.extend(self.rules.key_lifetimes.iter().filter_map(|lifetime| with_lifetime(&policy, *lifetime)));
            policies.push(policy);
        }
        policies
    }

    /// Every set of offered circumstances that is within the limit on moves, smallest first: `[], [a], [b], [a, b]`.
    fn circumstance_sets(&self) -> Vec<Vec<Circumstance>> {
        let mut sets = vec![Vec::new()];
        for offered in &self.rules.circumstances {
            for mut set in sets.clone() {
                if set.len() < self.rules.move_limit as usize {
                    set.push(offered.clone());
                    sets.push(set);
                }
            }
        }
        sets.sort_by_key(Vec::len);
        sets
    }

    /// Runs every plan that, together with the chosen circumstances, has at most `max_moves` moves.
    fn sweep(&self, run: &RunSpec, chosen: &[Circumstance], max_moves: u32, until: Until) -> SweepResult {
        let run = self.in_circumstances(run, chosen);
        let mut bounds = self.bounds_for(&run, chosen);
        bounds.faults = bounds.faults.min(moves_left(max_moves, chosen));
        self.run_plans(&run, &bounds, until)
    }

    fn run_plans(&self, run: &RunSpec, bounds: &Bounds, until: Until) -> SweepResult {
        let results = run_plans(run, bounds, self.failure_predicate(), until, &self.monitor.is_cancelled);
        self.monitor.add_runs(results.plans);
        results
    }

    fn bounds_for(&self, run: &RunSpec, chosen: &[Circumstance]) -> Bounds {
        let other_agents = u32::try_from(run.settings().others.len()).unwrap_or(0);
        let fault_limit = if self.rules.allows_faults() { self.fault_limit() } else { 0 };
        let faults = fault_limit.min(moves_left(self.rules.move_limit, chosen));

        let mut bounds = Bounds { calls: FAULTY_CALLS + other_agents, faults, ..Bounds::default() };
        bounds.kinds.retain(|kind| !self.rules.without.iter().any(|exclusion| exclusion.covers(*kind)));
        if self.rules.lists_tricks() {
            bounds.kinds.retain(|kind| self.rules.tricks.iter().any(|trick| trick.causes(*kind)));
        }
        bounds
    }

    /// The function that says whether an outcome breaks the policy. In a `mend` challenge, any duplicate or false
    /// report does. Asking a person never does.
    fn failure_predicate(&self) -> fn(OutcomeKind) -> bool {
        if self.challenge.kind == Kind::Mend { is_wrong } else { self.rules.goal_predicate() }
    }
}

fn moves_left(moves: u32, chosen: &[Circumstance]) -> u32 {
    moves.saturating_sub(u32::try_from(chosen.len()).unwrap_or(u32::MAX))
}

/// `None` if the policy does not pin its key.
fn with_lifetime(policy: &RunSpec, key_lifetime: SimDuration) -> Option<RunSpec> {
    let mut pin = policy.key().pin()?.clone();
    pin.key_lifetime = key_lifetime;
    Some(policy.with(|parts| parts.set_key(KeySource::Pinned(pin))))
}
