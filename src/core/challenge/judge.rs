//! Grades a solution: a run by its outcome, and a policy or a claim by a bounded exhaustive search.

use super::spec::ChallengeSpec;
use super::{Kind, built_in};
use crate::model::kind::words::words;
use crate::model::number::{counted, thousands};
use crate::model::spec::RunSpec;
use crate::model::strategy::{KeyPolicy, OnExhausted};
use crate::model::{FaultPlan, Scenario, Strategy, Text};
use crate::search::bounds::{Bounds, FaultKind, Forbid};
use crate::search::fix::{NEVER, SweepResult, all_right_for, is_unsafe, is_wrong, run_plans, with_candidate};
use crate::search::safety::{ExtraRuns, Failure, Trigger};
use crate::trace::{OutcomeKind, Snapshot, Trace};

/// Faults are injected into this many calls, plus one for each additional agent.
const CALLS: u32 = 2;

/// The quality of a solution. Lower is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Score {
    /// For a policy, the number of plans in which it escalates.
    pub escalations: u64,
    /// For a policy, the most calls under any plan. Otherwise the number of faults injected.
    pub cost: u32,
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
    fn unsolved(feedback: String) -> Self {
        Self { score: None, at_par: false, told: feedback, counterexample: None }
    }
}

impl ChallengeSpec {
    /// The bounds of the search that grades a policy or a claim.
    pub fn search_bounds(&self) -> Bounds {
        let others = u32::try_from(self.spec.nearest().others.len()).unwrap_or(0);
        let mut bounds = Bounds { calls: CALLS + others, faults: self.challenge.faults.get(), ..Bounds::default() };
        if built_in::is_fix_without_keys(&self.challenge) {
            bounds.kinds.retain(|kind| *kind != FaultKind::Copied);
        }
        bounds
    }

    /// The outcomes that count as broken. A fixed policy must also avoid false failures. Escalating is always
    /// allowed.
    fn forbidden(&self) -> fn(OutcomeKind) -> bool {
        if self.challenge.kind == Kind::Mend { is_wrong } else { is_unsafe }
    }

    /// Grades the current run of a `break` or `read` challenge. `None` if it does not meet the goal.
    pub fn judge_run(&self, trace: &Trace) -> Option<Grade> {
        let faults = u32::try_from(trace.scenario().fault.plan.len()).unwrap_or(u32::MAX);
        let feedback = match self.challenge.kind {
            Kind::Break if trace.kinds().into_iter().any(self.forbidden()) => {
                format!("You caused {}.", harm(trace.worst()))
            }
            Kind::Read if faults > 0 && facts(trace) == facts(&self.truth()?) => {
                "You reproduced the incident.".to_owned()
            }
            _ => return None,
        };
        let most = self.challenge.faults.get();
        if faults > most {
            return Some(Grade::unsolved(format!("{feedback} But you used {faults} faults, and the limit is {most}.")));
        }
        let par = self.par_of_faults().unwrap_or(faults);
        let feedback = if faults > par { format!("{feedback} It can be done with {par}.") } else { feedback };
        let score = Some(Score { escalations: 0, cost: faults });
        if let Some(restriction) = built_in::ignored_restriction(&self.challenge, &trace.scenario().fault.plan) {
            let excluded = restriction.excluded();
            if restriction.is_binding {
                return Some(Grade::unsolved(format!("That breaks it too. Now do it without {excluded}.")));
            }
            let told = format!("For the best mark, do it without {excluded}.");
            return Some(Grade { score, at_par: false, told, counterexample: None });
        }
        Some(Grade { score, at_par: faults <= par, told: feedback, counterexample: None })
    }

    /// The run that a `read` challenge asks for. `None` if it has too many events.
    pub fn truth(&self) -> Option<Trace> {
        self.spec.simulate().ok()
    }

    /// The fewest faults that solve the challenge. `None` if no plan within the bounds does.
    pub fn par_of_faults(&self) -> Option<u32> {
        match self.challenge.kind {
            Kind::Break => {
                let (plan, _) = self.swept(&built_in::reworded(&self.challenge, &self.start())).wrong?;
                u32::try_from(plan.len()).ok()
            }
            Kind::Read => u32::try_from(self.spec.nearest().fault.plan.len()).ok(),
            Kind::Mend => None,
        }
    }

    /// Searches every plan to grade a fixed policy, or the claim that nothing breaks a strategy.
    pub fn judge_all(&self, spec: &RunSpec) -> Grade {
        // A run that already meets the goal needs no search.
        if let Some(grade) = spec.simulate().ok().and_then(|trace| self.judge_run(&trace)) {
            return grade;
        }
        let spec = &built_in::reworded(&self.challenge, spec);
        let scenario = spec.nearest();
        let crash = |of: &Scenario| of.strategy.crash.as_ref().map(|crash| (crash.at, crash.resume_after));
        let given = crash(self.spec.nearest());
        if self.challenge.kind == Kind::Mend && given.is_some() && crash(scenario) != given {
            return Grade::unsolved("The crash is part of the challenge. Restore its timing.".to_owned());
        }
        if self.challenge.kind == Kind::Read {
            return Grade::unsolved("Inject faults until your ledger and reports match the target.".to_owned());
        }
        let swept = self.swept(spec);
        match (self.challenge.kind, swept.wrong.clone()) {
            (Kind::Mend, Some((plan, outcome))) => {
                let feedback = format!("This run ends in {} ({}).", harm(outcome), plan.describe());
                Grade { counterexample: Some(plan), ..Grade::unsolved(feedback) }
            }
            (_, Some((plan, _))) => {
                let rewording = if built_in::offers_rewording(&self.challenge) { " and a reworded retry" } else { "" };
                Grade::unsolved(format!("Keep trying: {}{rewording} can break it.", counted(plan.len(), "fault")))
            }
            (_, None) if swept.too_long > 0 => {
                Grade::unsolved(format!("Unknown: {} had too many events to simulate.", counted(swept.too_long, "run")))
            }
            (Kind::Mend, None) if swept.never_works.is_some() => {
                Grade::unsolved(swept.baseline_problem().unwrap_or_default().to_owned())
            }
            (Kind::Mend, None) => self.grade_fix(spec, &swept),
            (_, None) => {
                let plans = thousands(swept.plans);
                let bounds = self.search_bounds().brief(scenario);
                let mut feedback = format!("None of {plans} simulated runs breaks it ({bounds}).");
                if scenario.strategy.key == KeyPolicy::PerIntent && scenario.strategy.drift.is_none() {
                    feedback.push_str(" The key is pinned: every attempt resends it with the first arguments.");
                }
                let score = Some(Score { escalations: 0, cost: 0 });
                Grade { score, at_par: true, told: feedback, counterexample: None }
            }
        }
    }

    /// Grades a policy that is correct under every plan within the challenge's bounds.
    ///
    /// A crash is a single fault, so the policy has to survive it. Failing every attempt can take more faults than the
    /// challenge allows, so the policy only has to report that as unknown. Any other harm in that run is mentioned.
    fn grade_fix(&self, spec: &RunSpec, swept: &SweepResult) -> Grade {
        let failure = self.extra_failure(spec);
        if let Some(crash) = failure.as_ref().filter(|failure| is_crash(failure)) {
            let outcome = harm(crash.counterexample.kind);
            return Grade::unsolved(format!("If {}, it ends in {outcome}.", crash.describe()));
        }
        if !ends_honestly(&spec.nearest().strategy) {
            let feedback = "If every attempt times out, the outcome is unknown. Report that, and let a person decide.";
            return Grade::unsolved(feedback.to_owned());
        }
        let score = Score::of(swept);
        let par = self.par().unwrap_or(score).min(score);
        let mut feedback = vec![format!("Correct in all {} runs. It {}.", thousands(swept.plans), score.describe())];
        if par < score {
            feedback.push(format!("The best solution {}.", par.describe()));
        }
        if let Some(failure) = failure {
            feedback.push(format!("But if every attempt fails, it ends in {}.", harm(failure.counterexample.kind)));
        }
        Grade { score: Some(score), at_par: score <= par, told: feedback.join(" "), counterexample: None }
    }

    /// The first wrong run among those that the safety check adds to the search.
    fn extra_failure(&self, spec: &RunSpec) -> Option<Failure> {
        ExtraRuns::of(spec, &self.search_bounds()).failure(&OutcomeKind::ALL.map(Forbid::Kind))
    }

    /// The best score among the standard policy variants. `None` if none of them is correct.
    pub fn par(&self) -> Option<Score> {
        let mut right = all_right_for(&self.spec, &self.search_bounds(), self.forbidden(), &NEVER);
        right.retain(|policy| ends_honestly(&policy.strategy));
        // A lookup would ask a person less often, but it can find another operation's effect.
        if built_in::is_fix_without_keys(&self.challenge) {
            right.retain(|policy| !policy.strategy.verify.looks_alike());
        }
        right.sort_by_key(|policy| Score::of(&policy.swept));
        let best = right.into_iter().find(|policy| {
            !self.extra_failure(&with_candidate(&self.spec, &policy.strategy)).as_ref().is_some_and(is_crash)
        });
        best.map(|policy| Score::of(&policy.swept))
    }

    fn swept(&self, spec: &RunSpec) -> SweepResult {
        run_plans(spec, &self.search_bounds(), self.forbidden(), false, &NEVER)
    }
}

/// A wrong outcome in the lesson's words.
const fn harm(kind: OutcomeKind) -> &'static str {
    words(kind).result
}

/// Whether the policy asks a person after its last attempt. Any other report would be a guess.
fn ends_honestly(strategy: &Strategy) -> bool {
    strategy.on_exhausted == OnExhausted::Escalate
}

const fn is_crash(failure: &Failure) -> bool {
    matches!(failure.trigger, Trigger::Crash(_))
}

impl Score {
    const fn of(swept: &SweepResult) -> Self {
        Self { escalations: swept.escalations, cost: swept.calls }
    }

    /// The score of a policy, as the predicate of a sentence.
    fn describe(self) -> String {
        let asks = match self.escalations {
            0 => "never asks a person".to_owned(),
            runs => format!("asks a person in {}", counted(runs, "run")),
        };
        format!("{asks}, and makes at most {}", counted(self.cost, "call"))
    }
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
