//! Grades a solution: a run by its outcome, and a policy or a claim by a bounded exhaustive search.
//!
//! The player causes harm (`break`), reproduces a target run (`read`), or submits a retry policy as a *fix* (`mend`). A
//! *claim* says that nothing breaks the challenge's strategy. A *plan* is the list of faults in one run. *Par* is the
//! best known score, which earns the *best mark*. *Ordinary events* are the everyday faults that `explore` tries on any
//! policy, such as a reset connection, a 503 or a 429. They count only for the best mark.

use std::cmp::Reverse;

use rayon::prelude::*;

use super::Kind;
use super::rules::Exclusion;
use super::search::{Moves, Search};
use super::spec::ChallengeSpec;
use crate::model::kind::words::words;
use crate::model::number::{counted, thousands};
use crate::model::spec::{HasSpec as _, KeySource, Pin, RunSpec};
use crate::model::strategy::OnExhausted;
use crate::model::{FaultPlan, Scenario, Strategy, Text};
use crate::recipe::lifetime;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::coverage;
use crate::search::fix::{SweepResult, is_unsafe};
use crate::search::safety::{ExtraRuns, Failure, Trigger};
use crate::trace::{OutcomeKind, Snapshot, Trace};

const NO_MARGIN: &str = "But its key lifetime leaves no margin: a slow resend would arrive after the key has expired.";

/// The quality of a solution. Lower is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Score {
    /// For a policy, the number of plans in which it escalates.
    pub escalations: u64,
    /// For a policy, the most calls under any plan. Otherwise the number of faults injected.
    pub cost: u32,
}

/// How well one of the standard policies fixes a challenge.
#[derive(Clone, Copy)]
struct RatedFix {
    score: Score,
    survives_ordinary_events: bool,
}

/// The result of grading a solution.
#[derive(Clone, Debug, PartialEq)]
pub struct Grade {
    /// `None` if the challenge is not solved.
    pub score: Option<Score>,
    /// Whether this equals the best known solution (par).
    pub at_par: bool,
    /// The feedback for the player.
    pub told: String,
    /// A plan under which the policy fails. `None` if it only fails after an agent crash.
    pub counterexample: Option<FaultPlan>,
}

impl Grade {
    pub(super) fn unsolved(feedback: String) -> Self {
        Self { score: None, at_par: false, told: feedback, counterexample: None }
    }
}

/// The result of a search over all moves.
#[derive(Clone, Debug, PartialEq)]
pub struct Submission {
    pub grade: Grade,
    /// The moves under which a fix fails. The public [`Grade`] can only hold their faults.
    pub counterexample: Option<Moves>,
    /// The wrong run that the grade mentions, if no moves describe it: a crash, or an ordinary event.
    pub failure: Option<Failure>,
}

impl From<Grade> for Submission {
    fn from(grade: Grade) -> Self {
        Self { grade, counterexample: None, failure: None }
    }
}

impl ChallengeSpec {
    /// Grades the current run of a `break` or `read` challenge. `None` if it does no harm, or differs from the target.
    pub fn judge_run(&self, trace: &Trace) -> Option<Grade> {
        self.judge_run_against(trace, || self.best_moves().map(|best| best.count()))
    }

    /// Like [`Self::judge_run`]. It asks for the par only if the run is a solution.
    pub fn judge_run_against(&self, trace: &Trace, par: impl FnOnce() -> Option<usize>) -> Option<Grade> {
        let moves = self.rules.moves_in(trace.spec());
        let feedback = match self.challenge.kind {
            Kind::Break => {
                let kinds = trace.kinds();
                let Some(caused) = kinds.iter().copied().filter(|kind| self.forbidden()(*kind)).max() else {
                    return self.missed_goal(&kinds);
                };
                format!("You caused {}.", harm(caused))
            }
            Kind::Read if moves > 0 && facts(trace) == facts(&self.truth()?) => {
                "You reproduced the incident.".to_owned()
            }
            Kind::Read | Kind::Mend => return None,
        };

        let plan = &trace.scenario().fault.plan;
        let has_any = |exclusions: &[Exclusion]| exclusions.iter().any(|exclusion| exclusion.occurs_in(plan));
        if let Some(excess) = self.excess(plan.len(), moves) {
            return Some(Grade::unsolved(format!("{feedback} {excess}")));
        }
        if has_any(&self.rules.without) {
            let excluded = Exclusion::describe(&self.rules.without);
            return Some(Grade::unsolved(format!("That works too. Now do it without {excluded}.")));
        }

        let score = Some(Score { escalations: 0, cost: u32::try_from(plan.len()).unwrap_or(u32::MAX) });
        if has_any(&self.rules.best_without) {
            let told = format!("For the best mark, do it without {}.", Exclusion::describe(&self.rules.best_without));
            return Some(Grade { score, at_par: false, told, counterexample: None });
        }
        let par = par().unwrap_or(moves);
        let told = if moves > par { format!("{feedback} It can be done with {par}.") } else { feedback };
        Some(Grade { score, at_par: moves <= par, told, counterexample: None })
    }

    /// The grade of a run that does harm, but not the one that the rules ask for.
    pub(super) fn missed_goal(&self, kinds: &[OutcomeKind]) -> Option<Grade> {
        let caused = kinds.iter().copied().filter(|kind| is_unsafe(*kind)).max()?;
        let goal = self.rules.goal?.describe();
        Some(Grade::unsolved(format!("You caused {}. But the goal is {goal}.", harm(caused))))
    }

    /// Says that a run has more faults or more moves than the challenge allows, if it does.
    fn excess(&self, faults: usize, moves: usize) -> Option<String> {
        let (used, limit, noun) = if faults > self.challenge.faults.get() as usize {
            (faults, self.challenge.faults.get(), "fault")
        } else if moves > self.rules.moves as usize {
            (moves, self.rules.moves, "move")
        } else {
            return None;
        };
        Some(format!("But you used {}, and the limit is {limit}.", counted(used, noun)))
    }

    /// A number of moves in words. If the rules offer no circumstance, every move is a fault.
    pub fn counted_moves(&self, moves: usize) -> String {
        if self.rules.is_level() {
            return counted(moves, "trick");
        }
        counted(moves, if self.rules.circumstances.is_empty() { "fault" } else { "move" })
    }

    /// The run that a `read` challenge asks for. `None` if it has too many events.
    pub fn truth(&self) -> Option<Trace> {
        self.spec.simulate().ok()
    }

    /// The solution that earns the best mark. `None` for a fix, and if nothing breaks the strategy.
    pub fn best_moves(&self) -> Option<Moves> {
        match self.challenge.kind {
            Kind::Break => self.shortest_solution(),
            Kind::Read => Some(Moves {
                plan: self.spec.plain().fault.plan.clone(),
                circumstances: self.rules.chosen_in(&self.spec).cloned().collect(),
            }),
            Kind::Mend => None,
        }
    }

    /// Searches all moves to grade a fixed policy, or the claim that nothing breaks a strategy.
    pub fn judge_all(&self, spec: &RunSpec) -> Submission {
        // A run that already meets the goal needs no search.
        if let Ok(trace) = spec.simulate()
            && let Some(grade) = self.judge_run(&trace)
            && grade.score.is_some()
        {
            return grade.into();
        }
        match self.challenge.kind {
            Kind::Break if self.rules.is_level() => self.judge_claim_by_games(self.judge_claim(spec)).into(),
            Kind::Break => self.judge_claim(spec).into(),
            Kind::Mend => self.judge_fix(&self.in_circumstances(spec, &[])),
            Kind::Read => {
                Grade::unsolved("Keep trying until your ledger and reports match the target.".to_owned()).into()
            }
        }
    }

    fn judge_claim(&self, spec: &RunSpec) -> Grade {
        let Search { totals, shortest } = self.search(spec);
        if let Some((moves, _)) = shortest {
            return Grade::unsolved(format!("Keep trying: {} can break it.", self.counted_moves(moves.count())));
        }
        if totals.too_long > 0 {
            return incomplete(&totals);
        }

        let scenario = spec.settings();
        let bounds = if self.rules.circumstances.is_empty() {
            self.search_bounds().brief(scenario)
        } else {
            format!("at most {}", self.counted_moves(self.rules.moves as usize))
        };
        let harm = self.rules.goal.map_or_else(|| "breaks it".to_owned(), |goal| format!("causes {}", goal.describe()));
        let runs = thousands(totals.plans);
        let horizon = scenario.horizon.human();
        let mut feedback = format!("None of {runs} simulated runs {harm} ({bounds}, delays up to {horizon}).");

        // Without `drift`, which changes a retry's arguments, a key derived from the task is the same in every attempt.
        let is_steady = *spec.key() == KeySource::PerIntent && scenario.strategy.drift.is_none();
        let has_one_key = spec.key().pin().is_some() || is_steady;
        if spec.key().pin().is_some_and(Pin::sends_once) {
            feedback.push_str(" The harness saves the call, and sends it only once.");
        } else if has_one_key && scenario.contract.stores_keys() && scenario.strategy.max_attempts.get() > 1 {
            feedback.push_str(" The key is pinned: every attempt resends it with the first arguments.");
        }
        Grade { score: Some(Score { escalations: 0, cost: 0 }), at_par: true, told: feedback, counterexample: None }
    }

    fn judge_fix(&self, spec: &RunSpec) -> Submission {
        let crash = |of: &Scenario| of.strategy.crash.as_ref().map(|crash| (crash.at, crash.resume_after));
        let given = crash(self.spec.settings());
        // Otherwise the player could pass by removing the crash, or by moving it to a harmless moment.
        if given.is_some() && crash(spec.settings()) != given {
            return Grade::unsolved("The crash is part of the challenge. Restore its timing.".to_owned()).into();
        }

        let Search { totals, shortest } = self.search(spec);
        if let Some((moves, outcome)) = shortest {
            let feedback = format!("This run ends in {} ({}).", harm(outcome), moves.describe(&spec.plain().task));
            let grade = Grade { counterexample: Some(moves.plan.clone()), ..Grade::unsolved(feedback) };
            return Submission { grade, counterexample: Some(moves), failure: None };
        }
        if totals.too_long > 0 {
            return incomplete(&totals).into();
        }
        match totals.baseline_problem() {
            Some(problem) => Grade::unsolved(problem.to_owned()).into(),
            None => self.grade_fix(spec, &totals),
        }
    }

    /// Grades a policy that is correct under every plan within the challenge's bounds.
    ///
    /// A crash is a single fault, so the policy has to survive it. Failing every attempt can take more faults than the
    /// challenge allows, so the policy only has to report that as unknown. Any other harm in that run is mentioned.
    fn grade_fix(&self, spec: &RunSpec, swept: &SweepResult) -> Submission {
        let failure = self.extra_failure(spec);
        if let Some(crash) = &failure
            && is_crash(crash)
        {
            let outcome = harm(crash.counterexample.kind);
            let grade = Grade::unsolved(format!("If {}, it ends in {outcome}.", crash.describe()));
            return Submission { failure, ..grade.into() };
        }
        if !ends_honestly(&spec.settings().strategy) {
            let is_overruled =
                spec.key().pin().is_some() && spec.settings().strategy.on_exhausted == OnExhausted::Failed;
            let feedback = if is_overruled {
                "If every attempt times out, \"failed\" may be false, so the harness overrules it. Choose to ask a person."
            } else {
                "If every attempt times out, the outcome is unknown. Report that, and let a person decide."
            };
            return Grade::unsolved(feedback.to_owned()).into();
        }

        let score = self.score(spec);
        let best = self.best_fix();
        let par = best.map_or(score, |best| best.score.min(score));
        // If no standard policy survives the ordinary events, the best mark cannot depend on them.
        let is_required = best.is_some_and(|best| best.survives_ordinary_events);
        let lacks_margin = self.lacks_margin(spec);
        let ordinary_failure = if is_required && !lacks_margin { self.ordinary_failure(spec) } else { None };

        let mut feedback =
            vec![format!("Correct in all {} runs. It {}.", thousands(swept.plans), self.describe(score))];
        if lacks_margin {
            feedback.push(NO_MARGIN.to_owned());
        } else if let Some(failure) = &ordinary_failure {
            let outcome = harm(failure.counterexample.kind);
            feedback.push(format!("But an ordinary event ends in {outcome} ({}).", failure.describe()));
        } else if par < score {
            feedback.push(format!("The best solution {}.", self.describe(par)));
        }
        if let Some(failure) = failure {
            feedback.push(format!("But if every attempt fails, it ends in {}.", harm(failure.counterexample.kind)));
        }

        let at_par = score <= par && !lacks_margin && ordinary_failure.is_none();
        let grade = Grade { score: Some(score), at_par, told: feedback.join(" "), counterexample: None };
        Submission { failure: ordinary_failure, ..grade.into() }
    }

    /// Whether a pinned key is resent too close to its expiry, although the rules offer a lifetime that is not.
    ///
    /// Such a resend causes a duplicate only if it is slow. If the challenge excludes late requests, no run shows that,
    /// and without this check the longest lifetime would get the best score.
    fn lacks_margin(&self, policy: &RunSpec) -> bool {
        let is_offered = |longest| self.rules.key_lifetimes.iter().any(|offered| *offered <= longest);
        lifetime::lacks_margin(policy) && lifetime::longest(policy).is_some_and(is_offered)
    }

    /// The first wrong run among those that are tried beside the search: an agent crashes, or every attempt fails.
    fn extra_failure(&self, spec: &RunSpec) -> Option<Failure> {
        ExtraRuns::for_challenge(spec, &self.search_bounds()).failure(&OutcomeKind::ALL.map(Forbid::Kind))
    }

    /// The first wrong run among the ordinary events that the rules do not exclude.
    fn ordinary_failure(&self, spec: &RunSpec) -> Option<Failure> {
        let mut bounds = Bounds::default();
        bounds.kinds.retain(|kind| !self.rules.without.iter().any(|exclusion| exclusion.covers(*kind)));
        if !self.rules.allows_faults() {
            bounds.faults = 0;
        }
        spec.ordinary_events(&bounds).failure(&OutcomeKind::ALL.map(Forbid::Kind))
    }

    /// The best score among the standard policy variants. `None` if none of them is correct.
    pub fn par(&self) -> Option<Score> {
        self.best_fix().map(|best| best.score)
    }

    /// The best correct policy that survives the ordinary events, or else the best correct one.
    fn best_fix(&self) -> Option<RatedFix> {
        let policies = self.standard_policies().into_par_iter();
        let mut rated: Vec<(RatedFix, RunSpec)> =
            policies.filter_map(|policy| Some((self.rate(&policy)?, policy))).collect();
        rated.sort_by_key(|(fix, _)| (Reverse(fix.survives_ordinary_events), fix.score));

        // The full search is slow, so it starts with the best policy and stops at the first correct one.
        for (fix, policy) in rated {
            let fails_after_crash = self.extra_failure(&policy).as_ref().is_some_and(is_crash);
            if !fails_after_crash && self.is_correct(&policy) {
                return Some(fix);
            }
        }
        None
    }

    /// Rates a standard policy. `None` if a quick check shows that it cannot be the best fix.
    fn rate(&self, policy: &RunSpec) -> Option<RatedFix> {
        let strategy = &policy.plain().strategy;
        let has_excluded_lookup = self.rules.best_has_no_lookup && strategy.verify.looks_alike();
        if has_excluded_lookup || !ends_honestly(strategy) {
            return None;
        }
        if self.lacks_margin(policy) || !self.survives_one_move(policy) {
            return None;
        }
        Some(RatedFix { score: self.score(policy), survives_ordinary_events: self.ordinary_failure(policy).is_none() })
    }

    /// The score of a policy, as the predicate of a sentence.
    fn describe(&self, score: Score) -> String {
        // If the rules offer circumstances or key lifetimes, the score counts *cases*: combinations of moves.
        let unit = if self.rules.has_choices() { "case" } else { "run" };
        let asks = match score.escalations {
            0 => "never asks a person".to_owned(),
            count => format!("asks a person in {}", counted(count, unit)),
        };
        format!("{asks}, and makes at most {}", counted(score.cost, "call"))
    }

    /// The hazards that the grading of a fix leaves out, as a list in a sentence.
    pub fn untested(&self, fix: &RunSpec) -> String {
        let mut hazards: Vec<String> = self.rules.without.iter().map(|one| one.hazard().to_owned()).collect();
        let bounds = self.search_bounds();
        let under_every_move = self.in_circumstances(fix, &self.rules.circumstances);
        hazards.push(coverage::untested_in_brief(&under_every_move, &bounds, &ExtraRuns::for_challenge(fix, &bounds)));
        hazards.join(", ")
    }
}

fn incomplete(totals: &SweepResult) -> Grade {
    Grade::unsolved(format!("Unknown: {} had too many events to simulate.", counted(totals.too_long, "run")))
}

/// A wrong outcome in the lesson's words.
pub(super) const fn harm(kind: OutcomeKind) -> &'static str {
    words(kind).result
}

/// Whether the policy asks a person after its last attempt. Any other report would be a guess.
fn ends_honestly(strategy: &Strategy) -> bool {
    strategy.on_exhausted == OnExhausted::Escalate
}

const fn is_crash(failure: &Failure) -> bool {
    matches!(failure.trigger, Trigger::Crash(_))
}

/// The ledger entries and reports of a run.
pub fn facts(trace: &Trace) -> Vec<Text> {
    let charges = trace.ledger().iter().map(|charge| format!("{} at {}", trace.effect_id(charge.id), charge.at));
    let end = Snapshot::at(trace, trace.end());
    let several = trace.agents().len() > 1;
    let reports = trace.agents().map(|agent| {
        let who = if several { format!("{agent} ") } else { String::new() };
        match end.report_of(agent) {
            Some((at, report)) => format!("{who}{report} at {at}"),
            None => format!("{who}no report"),
        }
    });
    charges.chain(reports).map(|fact| Text::new(&fact)).collect()
}
