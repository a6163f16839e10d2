//! Runs a policy under every combination of moves that a challenge allows.
//!
//! A *move* is a fault or a circumstance. Each set of circumstances gets one *sweep*, which runs every fault plan that
//! fits into the remaining moves. For example, with two moves, a restart is combined with every single fault.

use rayon::prelude::*;

use super::spec::ChallengeSpec;
use super::{Kind, Score};
use crate::model::circumstance::Circumstance;
use crate::model::spec::{KeySource, Policy, RunSpec};
use crate::model::{FaultPlan, SimDuration, Task};
use crate::search::bounds::{Bounds, Delays};
use crate::search::fix::{SweepResult, candidates, is_wrong, run_plans};
use crate::trace::OutcomeKind;

/// Faults are injected into this many calls, plus one for each additional agent.
const CALLS: u32 = 2;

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
        let mut clauses: Vec<String> = self.circumstances.iter().map(|one| one.describe(task)).collect();
        // Mention the absence of faults only if there is nothing else to say.
        if clauses.is_empty() || !self.plan.is_empty() {
            clauses.push(self.plan.describe());
        }
        clauses.join("; ")
    }
}

/// The results of a policy over all combinations of moves.
pub(super) struct Search {
    /// The number of runs, and the outcome without any move.
    pub(super) totals: SweepResult,
    /// The fewest moves that lead to a forbidden outcome, and that outcome.
    pub(super) shortest: Option<(Moves, OutcomeKind)>,
}

/// How far a sweep goes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Until {
    End,
    FirstFailure,
}

impl ChallengeSpec {
    /// The bounds of the search that grades a policy or a claim, before any circumstance is chosen.
    pub fn search_bounds(&self) -> Bounds {
        self.bounds_for(&self.start(), &[])
    }

    /// The fewest moves that earn the best mark of a `break` challenge. `None` if nothing within its rules does.
    pub(super) fn shortest_solution(&self) -> Option<Moves> {
        let mut strict = self.clone();
        strict.rules.without.extend(&self.rules.best_without);
        strict.search(&self.start()).shortest.map(|(moves, _)| moves)
    }

    /// The player's run in the circumstances that the challenge gives, and under these moves.
    pub fn under(&self, run: &RunSpec, moves: &Moves) -> RunSpec {
        self.in_circumstances(run, &moves.circumstances).with(|parts| parts.plain.fault.plan = moves.plan.clone())
    }

    /// The player's run in the circumstances that the challenge gives, and in the `chosen` ones.
    pub(super) fn in_circumstances(&self, run: &RunSpec, chosen: &[Circumstance]) -> RunSpec {
        let circumstances = [self.start().circumstances(), chosen].concat();
        run.with(|parts| parts.circumstances = circumstances)
    }

    pub(super) fn search(&self, run: &RunSpec) -> Search {
        let sweep = |chosen: Vec<Circumstance>| (self.sweep(run, &chosen, self.rules.moves, Until::End), chosen);
        let sweeps: Vec<_> = self.combinations().into_par_iter().map(sweep).collect();

        let mut totals = SweepResult::default();
        let mut failures = Vec::new();
        for (swept, circumstances) in sweeps {
            totals.plans += swept.plans;
            totals.too_long += swept.too_long;
            if circumstances.is_empty() {
                totals.never_works = swept.never_works;
            }
            failures.extend(swept.wrong.map(|(plan, outcome)| (Moves { plan, circumstances }, outcome)));
        }
        Search { totals, shortest: failures.into_iter().min_by_key(|(moves, _)| moves.count()) }
    }

    /// Whether a policy works without faults, and is correct in every run.
    pub(super) fn is_correct(&self, policy: &RunSpec) -> bool {
        let Search { totals, shortest } = self.search(policy);
        shortest.is_none() && totals.is_right()
    }

    /// Whether no single move breaks a policy. That rules out most policies, and is much faster than the full search.
    pub(super) fn survives_one_move(&self, policy: &RunSpec) -> bool {
        let mut single = self.combinations().into_iter().filter(|chosen| chosen.len() <= 1);
        single.all(|chosen| self.sweep(policy, &chosen, 1, Until::FirstFailure).wrong.is_none())
    }

    /// How often a policy asks a person, and the most calls that it makes without a circumstance.
    ///
    /// Counting runs would be unfair. The search tries a delay for every instant at which something happens, so a
    /// policy with one more timer gets more runs, even if that timer sends nothing. The score therefore counts *cases*:
    /// combinations of moves, with one delay of three timeouts. A challenge that offers no circumstances or key
    /// lifetimes still counts runs, because the grades of earlier releases must not change.
    pub(super) fn score(&self, policy: &RunSpec) -> Score {
        let late = self.spec.plain().strategy.timeout.scaled(3, 1);
        let delays = if self.rules.has_choices() { Delays::Listed(vec![late]) } else { Delays::Critical };

        let mut score = Score { escalations: 0, cost: 0 };
        for chosen in self.combinations() {
            let run = self.in_circumstances(policy, &chosen);
            let bounds = Bounds { delays: delays.clone(), ..self.bounds_for(&run, &chosen) };
            let swept = self.run_plans(&run, &bounds, Until::End);
            score.escalations += swept.escalations;
            if chosen.is_empty() {
                score.cost = swept.calls;
            }
        }
        score
    }

    /// The usual variants of the challenge's strategy. A pinned key comes with each lifetime that the rules offer.
    pub(super) fn standard_policies(&self) -> Vec<RunSpec> {
        let start = self.start();
        // A candidate is a `Strategy`, whose nearest thing to a pinned key is `per-intent`, without a record. It gets
        // the record if the challenge has circumstances, key lifetimes, or a pinned or hashed key.
        let needs_record = self.rules.has_choices() || !start.is_plain();
        let mut policies = Vec::new();
        for strategy in candidates(start.plain()) {
            let policy = start.with(|parts| parts.set_policy(Policy::of(strategy)));
            let policy = if needs_record { policy.with_record() } else { policy };
            policies.extend(self.rules.key_lifetimes.iter().filter_map(|lifetime| with_lifetime(&policy, *lifetime)));
            policies.push(policy);
        }
        policies
    }

    /// Every set of offered circumstances that fits into the moves, from the smallest.
    fn combinations(&self) -> Vec<Vec<Circumstance>> {
        let mut all = vec![Vec::new()];
        for offered in &self.rules.circumstances {
            let with_room = all.iter().filter(|chosen| chosen.len() < self.rules.moves as usize);
            let extended: Vec<_> =
                with_room.map(|chosen| [&chosen[..], std::slice::from_ref(offered)].concat()).collect();
            all.extend(extended);
        }
        all.sort_by_key(Vec::len);
        all
    }

    /// Runs every plan that, together with the chosen circumstances, has at most this many moves.
    fn sweep(&self, run: &RunSpec, chosen: &[Circumstance], moves: u32, until: Until) -> SweepResult {
        let run = self.in_circumstances(run, chosen);
        let mut bounds = self.bounds_for(&run, chosen);
        bounds.faults = bounds.faults.min(moves_left(moves, chosen));
        self.run_plans(&run, &bounds, until)
    }

    fn run_plans(&self, run: &RunSpec, bounds: &Bounds, until: Until) -> SweepResult {
        let fail_fast = until == Until::FirstFailure;
        let swept = run_plans(run, bounds, self.forbidden(), fail_fast, &self.monitor.is_cancelled);
        self.monitor.count(swept.plans);
        swept
    }

    fn bounds_for(&self, run: &RunSpec, chosen: &[Circumstance]) -> Bounds {
        let others = u32::try_from(run.settings().others.len()).unwrap_or(0);
        let allowed = if self.rules.allows_faults() { self.challenge.faults.get() } else { 0 };
        let faults = allowed.min(moves_left(self.rules.moves, chosen));
        let mut bounds = Bounds { calls: CALLS + others, faults, ..Bounds::default() };
        bounds.kinds.retain(|kind| !self.rules.without.iter().any(|exclusion| exclusion.covers(*kind)));
        if self.rules.is_level() {
            bounds.kinds.retain(|kind| self.rules.tricks.iter().any(|trick| trick.causes(*kind)));
        }
        bounds
    }

    /// The outcomes that count as broken. A fix must also avoid false failures. Escalating is always allowed.
    pub(super) fn forbidden(&self) -> fn(OutcomeKind) -> bool {
        if self.challenge.kind == Kind::Mend { is_wrong } else { self.rules.meets_goal() }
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
