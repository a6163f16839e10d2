//! What would have kept a run from going wrong: the smallest change, found by trying.

use std::sync::atomic::AtomicBool;

use super::{Remedy, advise, bounds, changes, fails, holds, is_affordable, judged, todo};
use crate::model::{AgentId, Scenario};
use crate::search::Bounds;
use crate::search::mend::{Mend, Swept, all_right, is_unsafe, is_wrong};
use crate::sim::simulate;
use crate::trace::{Kind, Trace};

#[derive(Clone, Debug)]
pub struct Prevention {
    /// What is changed, each in words.
    pub changes: Vec<String>,
    /// The run with it, which does not go wrong.
    pub run: Trace,
    /// What comes of it under other faults.
    pub swept: Swept,
}

/// The smallest change of the run's policy that is safe under every plan; where there is none, what is advised, or else the
/// policy that goes wrong least often. Only what puts this very run right is told.
pub fn prevent(run: &Scenario, stop: &AtomicBool) -> Option<Prevention> {
    let put_right = |scenario: &Scenario, mend: Mend, todo: Vec<String>| {
        let mended = Scenario { strategy: mend.strategy.clone(), ..scenario.clone() };
        let run = simulate(&mended).ok().filter(|run| !run.kinds().into_iter().any(is_wrong))?;
        // Agents with policies of their own keep them.
        let has_own = |agent: &AgentId| agent.index() > 0 && scenario.others[agent.index() - 1].strategy.is_some();
        let (own, sharing): (Vec<AgentId>, Vec<AgentId>) = run.agents().partition(has_own);
        let whose = if own.is_empty() { String::new() } else { format!("{}: ", AgentId::named(&sharing)) };
        let changes = changes(scenario, &mend).into_iter().map(|change| whose.clone() + &change);
        let changes = todo.into_iter().chain(changes).map(|change| change.trim_end_matches('.').to_owned()).collect();
        Some(Prevention { changes, run, swept: mend.swept })
    };
    // Only where a failure that was none is what went wrong, no other may be left.
    let is_harmed = simulate(run).is_ok_and(|run| run.kinds().into_iter().any(is_unsafe));
    let own = &run.strategy;
    let is_affordable = is_affordable(run);
    // Where every plan would take too long, the run itself is tried all the same.
    let bounds = if is_affordable { bounds(run) } else { Bounds { faults: 0, ..bounds(run) } };
    let mut safe = all_right(&judged(run), &bounds, if is_harmed { is_unsafe } else { is_wrong }, stop);
    // To look for what may be another task's charge is no advice.
    safe.retain(|mend| !mend.strategy.verify.looks_alike() || mend.strategy.verify == own.verify);
    safe.sort_by_cached_key(|mend| mend.size(own));
    let policy = safe.into_iter().find_map(|mend| put_right(run, mend, Vec::new()));
    if policy.is_some() || !is_affordable {
        return policy;
    }
    let advice = advise(run, stop);
    let advised = match advice.mend {
        Remedy::Policy(mend) => put_right(run, mend, Vec::new()),
        Remedy::Answers { answers, scenario, mend } => put_right(&scenario, mend, todo(&answers, &scenario)),
        Remedy::Unneeded | Remedy::None => None,
    };
    advised.or_else(|| put_right(run, advice.meanwhile?, Vec::new()))
}

impl Prevention {
    /// Whether it is known to do well under other faults, too.
    pub const fn is_safe(&self) -> bool {
        self.swept.is_right() && self.swept.plans > 1
    }

    /// What the run then comes to, and how far that holds.
    pub fn told(&self) -> String {
        let scenario = self.run.scenario();
        let reported = match self.run.worst() {
            Kind::Right => "",
            Kind::HonestUnknown => ", and a person looks",
            _ => ", and is reported as failed",
        };
        let ends = scenario.task.effect().counted_each(&self.run.tally().charged_each(scenario));
        let holds = match (fails(&self.swept), self.swept.idle()) {
            (Some(fails), _) => fails,
            _ if self.is_safe() => format!("{}.", holds(&self.swept)),
            (None, idle) => idle.unwrap_or("Not all other faults were tried: that would take too long.").to_owned(),
        };
        format!("The same run then ends in {ends}{reported}. {holds}")
    }
}
