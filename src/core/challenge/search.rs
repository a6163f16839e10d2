//! Tries every combination of a challenge's [moves](crate::challenge#terms) against a retry policy, to break the policy
//! or to score it.
//!
//! In a `break` challenge, the player makes a policy fail, and this search finds the par. In a `mend` challenge, the
//! player fixes the policy, and this search tests the fix. Either way, the policy arrives as part of a `RunSpec`.
//!
//! Each set of circumstances gets one [sweep](crate::search#terms). For example, the rules allow two moves and offer a
//! restart. One sweep tries up to two faults. Another tries the restart, which costs a move, with up to one fault.

use rayon::prelude::*;

use super::{Challenge, Kind, Score};
use crate::model::circumstance::Circumstance;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeySource;
use crate::model::{FaultPlan, SimDuration, Task};
use crate::search::bounds::{Bounds, Delays};
use crate::search::fix::{SweepResult, SweepUntil, candidates, is_wrong, run_plans};
use crate::trace::OutcomeKind;

/// Faults are injected only into the first two calls of a run, plus one more call for each additional agent.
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
#[derive(Default)]
pub(super) struct MoveSearch {
    pub(super) run_count: u64,
    /// The runs that were too large to simulate. If there are any, finding no failure proves nothing.
    pub(super) skipped_runs: u64,
    /// A sentence such as "It escalates to a person even without faults."
    pub(super) problem_without_moves: Option<&'static str>,
    /// The fewest moves that break the policy, and their outcome.
    pub(super) shortest_failure: Option<(Moves, OutcomeKind)>,
}

impl Challenge {
    pub(super) fn search_all_moves(&self, run: &RunSpec) -> MoveSearch {
        let sets = self.circumstance_sets();
        let sweeps: Vec<SweepResult> = sets
            .par_iter()
            .map(|chosen| self.sweep(run, chosen, self.rules.move_limit, SweepUntil::LastPlan))
            .collect();

        let mut search = MoveSearch::default();
        let mut failures = Vec::new();
        for (circumstances, sweep) in sets.into_iter().zip(sweeps) {
            if circumstances.is_empty() {
                search.problem_without_moves = sweep.baseline_problem();
            }
            let SweepResult { plans: run_count, too_long: skipped_runs, wrong: failure, .. } = sweep;
            search.run_count += run_count;
            search.skipped_runs += skipped_runs;
            if let Some((plan, outcome)) = failure {
                failures.push((Moves { plan, circumstances }, outcome));
            }
        }
        search.shortest_failure = failures.into_iter().min_by_key(|(moves, _)| moves.count());
        search
    }

    /// Whether the run's policy works without any move, and is proved to survive every combination of moves.
    pub(super) fn is_correct_under_all_moves(&self, run: &RunSpec) -> bool {
        let search = self.search_all_moves(run);
        search.problem_without_moves.is_none() && search.shortest_failure.is_none() && search.skipped_runs == 0
    }

    /// A quick filter before the full search: a single move is enough to break most policies.
    pub(super) fn survives_one_move(&self, run: &RunSpec) -> bool {
        let max_moves = self.rules.move_limit.min(1);
        let mut small_sets = self.circumstance_sets().into_iter().filter(|chosen| chosen.len() <= 1);
        small_sets.all(|chosen| self.sweep(run, &chosen, max_moves, SweepUntil::FirstFailure).wrong.is_none())
    }

    /// The fewest moves that solve a `break` challenge with the top grade, if any do.
    pub(super) fn shortest_solution(&self) -> Option<Moves> {
        // The rules can discourage a fault, such as a late request. A run with that fault can win, but not with the
        // top grade. So this search treats the discouraged faults as forbidden.
        let mut strict = self.clone();
        strict.rules.forbidden_faults.extend(&self.rules.discouraged_faults);
        strict.search_all_moves(&self.initial_run()).shortest_failure.map(|(moves, _)| moves)
    }

    /// The bounds of the sweep that adds no circumstance.
    pub fn search_bounds(&self) -> Bounds {
        self.bounds_for(&self.initial_run(), &[], self.rules.move_limit)
    }

    /// Returns a copy of `run` with the challenge's fixed circumstances and these moves.
    pub fn run_with_moves(&self, run: &RunSpec, moves: &Moves) -> RunSpec {
        self.in_circumstances(run, &moves.circumstances).edited(|scenario| scenario.fault.plan = moves.plan.clone())
    }

    /// Returns a copy of `run` with the challenge's fixed circumstances and the `chosen` ones.
    pub(super) fn in_circumstances(&self, run: &RunSpec, chosen: &[Circumstance]) -> RunSpec {
        let circumstances = [self.initial_run().circumstances(), chosen].concat();
        run.edited(|scenario| scenario.circumstances = circumstances)
    }

    /// Every set of offered circumstances that is within the limit on moves, smallest first: `[], [a], [b], [a, b]`.
    fn circumstance_sets(&self) -> Vec<Vec<Circumstance>> {
        let mut sets = vec![Vec::new()];
        for offered in &self.rules.offered_circumstances {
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

    /// Adds the `chosen` circumstances to `run`, and spends the remaining moves on faults.
    fn sweep(&self, run: &RunSpec, chosen: &[Circumstance], max_moves: u32, until: SweepUntil) -> SweepResult {
        let run = self.in_circumstances(run, chosen);
        self.simulate_plans(&run, &self.bounds_for(&run, chosen, max_moves), until)
    }

    /// How many faults a sweep may inject, of which kinds, and into how many calls.
    fn bounds_for(&self, run: &RunSpec, chosen: &[Circumstance], max_moves: u32) -> Bounds {
        let moves_left = max_moves.saturating_sub(u32::try_from(chosen.len()).unwrap_or(u32::MAX));
        // Besides the limit on all moves, a challenge has one on faults alone.
        let faults = if self.rules.allows_faults() { self.fault_limit().min(moves_left) } else { 0 };
        let other_agents = u32::try_from(run.settings().others.len()).unwrap_or(0);
        let mut bounds = Bounds { calls: FAULTY_CALLS + other_agents, faults, ..Bounds::default() };

        bounds.kinds.retain(|kind| !self.rules.forbidden_faults.iter().any(|forbidden| forbidden.covers(*kind)));
        // A level allows only the faults that its listed tricks can cause.
        if self.rules.lists_tricks() {
            bounds.kinds.retain(|kind| self.rules.tricks.iter().any(|trick| trick.is_graded_with(*kind)));
        }
        bounds
    }

    fn simulate_plans(&self, run: &RunSpec, bounds: &Bounds, until: SweepUntil) -> SweepResult {
        // In a `mend` challenge, any duplicate or false report counts. Other challenges count only the harm that is
        // their goal.
        let breaks_policy = if self.kind == Kind::Fix { is_wrong } else { self.rules.goal_predicate() };
        let result = run_plans(run, bounds, breaks_policy, until, &self.monitor.is_cancelled);
        self.monitor.add_runs(result.plans);
        result
    }

    // ── Scoring a correct fix ────────────────────────────────────────────────────────────────────

    /// Simulates the candidate under every combination of circumstances and faults that the challenge allows.
    ///
    /// - `escalations` is the number of runs in which the candidate asks a person.
    /// - `cost` is the most calls that it makes in one run. Runs with an added circumstance do not count here.
    ///
    /// For example, a policy that sends once and then asks a person never charges twice. But a pinned key with retries
    /// is better, because it asks a person less often.
    pub(super) fn score(&self, candidate: &RunSpec) -> Score {
        let mut score = Score { escalations: 0, cost: 0 };
        for added_circumstances in self.circumstance_sets() {
            let run = self.in_circumstances(candidate, &added_circumstances);
            let allowed_faults = self.bounds_for(&run, &added_circumstances, self.rules.move_limit);
            let bounds = Bounds { delays: self.scoring_delays(), ..allowed_faults };
            let result = self.simulate_plans(&run, &bounds, SweepUntil::LastPlan);

            score.escalations += result.escalations;
            if added_circumstances.is_empty() {
                let most_calls_in_a_run = result.calls;
                score.cost = most_calls_in_a_run;
            }
        }
        score
    }

    /// How long a delayed message takes in the runs that are scored.
    fn scoring_delays(&self) -> Delays {
        if self.rules.offers_circumstances_or_lifetimes() {
            // Every policy gets the same delay, so that their scores are comparable.
            let timeout = self.spec.base_scenario().strategy.timeout;
            let three_timeouts = timeout.scaled_and_rounded(3, /* denominator */ 1);
            Delays::Listed(vec![three_timeouts])
        } else {
            // Try every delay that changes the order of events, as earlier releases did. This is less fair, because a
            // policy with more timers is simulated more often. But existing challenges must keep their grades.
            Delays::Critical
        }
    }

    /// The challenge's own strategy, varied with each usual key, lookup and number of attempts. A variant with a pinned
    /// key is also listed once for each key lifetime that the player can choose.
    pub(super) fn standard_policies(&self) -> Vec<RunSpec> {
        let initial_run = self.initial_run();
        let may_pin_keys = self.may_pin_standard_policies(&initial_run);

        let mut specs = Vec::new();
        for strategy in candidates(initial_run.base_scenario()) {
            let unpinned = initial_run.edited(|scenario| scenario.strategy = strategy);
            // Pinning affects only a `PerIntent` key. For example, a variant without a key stays as it is.
            let spec = if may_pin_keys { unpinned.with_pinned_key() } else { unpinned };
            specs.extend(self.rules.key_lifetimes.iter().filter_map(|lifetime| with_lifetime(&spec, *lifetime)));
            specs.push(spec);
        }
        specs
    }

    /// Earlier releases could not pin a key, and their challenges must keep their grades. So the standard policies pin
    /// their keys only if the challenge uses a feature that those releases lacked.
    fn may_pin_standard_policies(&self, initial_run: &RunSpec) -> bool {
        let rules_use_newer_feature = self.rules.offers_circumstances_or_lifetimes();
        let run_uses_newer_feature = !initial_run.is_bare_scenario();
        rules_use_newer_feature || run_uses_newer_feature
    }
}

/// A copy of `spec` that resends its pinned key for at most `key_lifetime`. `None` if the key is not pinned.
fn with_lifetime(spec: &RunSpec, key_lifetime: SimDuration) -> Option<RunSpec> {
    let mut options = spec.key_source().pin_options()?.clone();
    options.key_lifetime = key_lifetime;
    Some(spec.edited(|scenario| scenario.strategy.key = KeySource::Pinned(options)))
}
