//! Judging: a run by what it came to, a claim and a policy by every fault plan within bounds.

use super::{Challenge, Kind};
use crate::model::number::{counted, thousands};
use crate::model::{FaultPlan, Scenario, Text};
use crate::search::bounds::Bounds;
use crate::search::mend::{NEVER, Swept, all_right, is_unsafe, is_wrong, looks, sweep};
use crate::sim::simulate;
use crate::trace::{Kind as Outcome, Snapshot, Trace};

/// Faults strike among the first so many calls, and one more for each agent beside the first.
const CALLS: u32 = 2;

/// How well something was done; less is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Score {
    /// Of a policy: how many plans leave a person to look.
    pub escalations: u64,
    /// Of a policy: the most calls of any plan. Else: how many faults were placed.
    pub cost: u32,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Judged {
    /// How well it was done; none where it was not.
    pub score: Option<Score>,
    /// Whether nothing better is known.
    pub at_par: bool,
    pub told: String,
    /// A plan under which a policy is wrong, to be looked at.
    pub counterexample: Option<FaultPlan>,
}

impl Judged {
    fn not_yet(told: String) -> Self {
        Self { score: None, at_par: false, told, counterexample: None }
    }
}

impl Challenge {
    fn bounds(&self) -> Bounds {
        let others = u32::try_from(self.scenario.others.len()).unwrap_or(0);
        Bounds { calls: CALLS + others, faults: self.faults.get(), ..Bounds::default() }
    }

    /// What a strategy must not come to. What it leaves to a person is not wrong; of a policy that is mended, a failure
    /// that was none is.
    fn wrong(&self) -> fn(Outcome) -> bool {
        if self.kind == Kind::Mend { is_wrong } else { is_unsafe }
    }

    /// Judges a run as it stands: one to break, or one to read. None where there is nothing to say yet.
    pub fn judge_run(&self, trace: &Trace) -> Option<Judged> {
        let faults = u32::try_from(trace.scenario().fault.plan.len()).unwrap_or(u32::MAX);
        let told = match self.kind {
            Kind::Break if trace.kinds().into_iter().any(self.wrong()) => {
                format!("It breaks: {}.", trace.worst())
            }
            Kind::Read if faults > 0 && facts(trace) == facts(&self.truth()?) => "That is what happened.".to_owned(),
            _ => return None,
        };
        let most = self.faults.get();
        if faults > most {
            return Some(Judged::not_yet(format!("{told} But {faults} faults strike, and at most {most} may.")));
        }
        let par = self.par_of_faults().unwrap_or(faults);
        let told = if faults > par { format!("{told} It can be done with {par}.") } else { told };
        let score = Some(Score { escalations: 0, cost: faults });
        Some(Judged { score, at_par: faults <= par, told, counterexample: None })
    }

    /// The run of a challenge to read; none where it has too many events.
    pub fn truth(&self) -> Option<Trace> {
        simulate(&self.scenario).ok()
    }

    /// The fewest faults with which it is done; none where no plan within bounds does it.
    pub fn par_of_faults(&self) -> Option<u32> {
        match self.kind {
            Kind::Break => self.swept(&self.scenario).wrong.and_then(|(plan, _)| u32::try_from(plan.len()).ok()),
            Kind::Read => u32::try_from(self.scenario.fault.plan.len()).ok(),
            Kind::Mend => None,
        }
    }

    /// Judges what only every plan can tell: that nothing breaks a strategy, or that a policy is right.
    pub fn judge_all(&self, scenario: &Scenario) -> Judged {
        // What is done already stands.
        if let Some(judged) = simulate(scenario).ok().and_then(|trace| self.judge_run(&trace)) {
            return judged;
        }
        let crash = |of: &Scenario| of.strategy.crash.as_ref().map(|crash| (crash.at, crash.resume_after));
        if self.kind == Kind::Mend && crash(scenario) != crash(&self.scenario) {
            return Judged::not_yet("Not yet: when the agent crashes is given, and no part of the policy.".to_owned());
        }
        if self.kind == Kind::Read {
            return Judged::not_yet("Place faults until ledger and reports are those that are given.".to_owned());
        }
        let swept = self.swept(scenario);
        match (self.kind, swept.wrong.clone()) {
            (Kind::Mend, Some((plan, outcome))) => {
                let told = format!("Not yet: {outcome}, where {}. The ladder shows it.", plan.describe());
                Judged { counterexample: Some(plan), ..Judged::not_yet(told) }
            }
            (_, Some((plan, _))) => Judged::not_yet(format!("Not so: {} can break it.", counted(plan.len(), "fault"))),
            (_, None) if swept.too_long > 0 => Judged::not_yet(format!(
                "Not certain: {} left out, since their runs have too many events.",
                counted(swept.too_long, "plan")
            )),
            (Kind::Mend, None) if swept.never_works.is_some() => {
                Judged::not_yet(format!("Not yet. {}", swept.idle().unwrap_or_default()))
            }
            (Kind::Mend, None) => {
                let score = Score::of(&swept);
                let par = self.par().unwrap_or(score).min(score);
                let said =
                    |score: Score| format!("{}, {} at most", looks(score.escalations), counted(score.cost, "call"));
                let mut told = format!("Right under all {} plans: {}.", thousands(swept.plans), said(score));
                if par < score {
                    told = format!("{told} It can be done so that {}.", said(par));
                }
                Judged { score: Some(score), at_par: score <= par, told, counterexample: None }
            }
            (_, None) => {
                let plans = thousands(swept.plans);
                let told =
                    format!("Right: nothing breaks it, in all {plans} plans, {}.", self.bounds().brief(scenario));
                let score = Some(Score { escalations: 0, cost: 0 });
                Judged { score, at_par: true, told, counterexample: None }
            }
        }
    }

    /// The best score of the policies made of the usual parts that are right under every plan; none where none is.
    pub fn par(&self) -> Option<Score> {
        let right = all_right(&self.scenario, &self.bounds(), self.wrong(), &NEVER);
        right.iter().map(|policy| Score::of(&policy.swept)).min()
    }

    fn swept(&self, scenario: &Scenario) -> Swept {
        sweep(scenario, &self.bounds(), self.wrong(), &NEVER)
    }
}

impl Score {
    const fn of(swept: &Swept) -> Self {
        Self { escalations: swept.escalations, cost: swept.calls }
    }
}

/// What is left of a run that nobody watched: the ledger, and what was reported.
pub fn facts(trace: &Trace) -> Vec<Text> {
    let charges = trace.ledger().iter().map(|charge| format!("{} at {}", charge.id, charge.at));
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
