//! What has a safety check tested? For example: "up to 3 faults in 4 calls (…); an agent crash".
//!
//! A check searches all faults within its bounds. It then adds several groups of *extra runs*, and a [`Trigger`]
//! identifies each group. For example, one group crashes the agent. Another tries a fixed list of everyday faults, such
//! as a 503, which reports call *ordinary events*.

use crate::model::circumstance::CircumstanceKind;
use crate::model::number::counted;
use crate::model::spec::RunSpec;
use crate::search::bounds::{Bounds, FaultKind, delay_limit};
use crate::search::extra::{Trigger, ordinary};
use crate::search::safety::ExtraRuns;
use crate::trace::OutcomeKind;

/// What a check with these extra runs has tested, as a phrase.
pub fn describe_tested(bounds: &Bounds, extra: &ExtraRuns) -> String {
    std::iter::once(describe_search(bounds)).chain(describe_extra_runs(extra)).collect::<Vec<_>>().join("; ")
}

pub(super) fn describe_search(bounds: &Bounds) -> String {
    let kinds = if bounds.kinds == FaultKind::USUAL && bounds.outages.is_empty() {
        "lost, late or repeated requests, lost responses, errors after a commit".to_owned()
    } else {
        bounds.names().join(", ")
    };
    format!("up to {} in {} ({kinds})", counted(bounds.faults, "fault"), counted(bounds.calls, "call"))
}

/// A noun phrase for each group of extra runs.
pub(crate) fn describe_extra_runs(extra: &ExtraRuns) -> Vec<String> {
    let name = |outcome: ExtraRunOutcome| match outcome.trigger {
        Trigger::OrdinaryEvent => counted(extra.ordinary_coverage.runs, "ordinary event"),
        Trigger::Witness => "tests of its assumptions".to_owned(),
        _ => outcome.trigger_text.to_owned(),
    };
    extra_run_outcomes(extra).into_iter().map(name).collect()
}

/// The complete bounds of a check: those of its search, and its extra runs.
pub fn describe_bounds(spec: &RunSpec, bounds: &Bounds, extra: &ExtraRuns) -> String {
    let searched = bounds.describe_with_delay_limit(spec.settings(), delay_limit(spec));
    let groups = describe_extra_runs(extra);
    if groups.is_empty() { searched } else { format!("{searched}; plus {}", groups.join(", ")) }
}

/// A sentence that says what the ordinary events were. `None` if the check had none.
pub fn describe_ordinary_events(spec: &RunSpec, extra: &ExtraRuns) -> Option<String> {
    let coverage = &extra.ordinary_coverage;
    if coverage.runs == 0 {
        return None;
    }

    let faults: Vec<&str> = coverage.hazards.iter().map(|hazard| hazard.name()).collect();
    let slow = ordinary::slow_processing_time(spec.settings()).human();
    let has_second = coverage.circumstances.contains(&CircumstanceKind::SecondOperation);
    let second = if has_second { ", and with a second operation" } else { "" };
    Some(format!("Ordinary events: {}. Each also ran with a service that takes {slow}{second}.", faults.join(", ")))
}

/// The result of one group of extra runs.
#[derive(Clone, Copy, Debug)]
pub struct ExtraRunOutcome {
    /// The trigger of the group's first run.
    pub trigger: Trigger,
    /// The trigger in words: `an agent crash`.
    pub trigger_text: &'static str,
    /// The worst outcome in the group.
    pub worst_outcome: OutcomeKind,
}

/// The trigger in words, as a noun phrase.
pub const fn describe_trigger(trigger: Trigger) -> &'static str {
    match trigger {
        Trigger::Faults => "a fault plan",
        Trigger::Crash(_) => "an agent crash",
        Trigger::Exhaustion => "every attempt failing",
        Trigger::Rewording => "a reworded retry",
        Trigger::SecondOperation => "a second operation",
        Trigger::ServiceCrash => "a service crash",
        Trigger::LateRestart(_) => "a late restart",
        Trigger::LateRequests => "every request being late",
        Trigger::OrdinaryEvent => "an ordinary event",
        Trigger::Witness => "a test of an assumption",
    }
}

/// The result of each group that has at least one run.
pub fn extra_run_outcomes(extra: &ExtraRuns) -> Vec<ExtraRunOutcome> {
    let describe =
        |(trigger, worst_outcome)| ExtraRunOutcome { trigger, trigger_text: describe_trigger(trigger), worst_outcome };
    extra.worst_outcome_by_trigger().into_iter().map(describe).collect()
}
