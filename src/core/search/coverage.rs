//! What a [safety check](crate::search#terms) covers.
//!
//! - [`describe_tested`] writes "up to 3 faults in 4 calls (…); an agent crash".
//! - [`describe_untested`] writes "more faults, other crashes, …".
//! - [`without_copies`] narrows the coverage, for the option `--no-copies`.

use std::ops::ControlFlow;

use strum::VariantArray as _;

use super::bounds::{Bounds, Delays, FaultKind, delay_limit};
use super::extra::{Trigger, ordinary};
use super::hazard::{Hazard, single_fault_plan};
use super::probe_notes::resends_after_unmeasured_error;
use super::safety::ExtraRuns;
use super::walk::every_plan_while;
use crate::model::SimDuration;
use crate::model::circumstance::CircumstanceKind;
use crate::model::fault::Call;
use crate::model::number::counted;
use crate::model::spec::RunSpec;
use crate::model::strategy::Verify;
use crate::trace::{EventKind, Message, OutcomeKind, Payload};

/// An item of the list of untested things, which also says how to test it.
pub(crate) const UNMEASURED_ERROR: &str =
    "errors after the effect at this service (probe with --count, and a --failing-data that writes before it fails)";

/// The same bounds without the faults that deliver a request more than once: a copy, or a queue's redelivery
/// (`Leased`).
pub fn without_copies(mut bounds: Bounds) -> Bounds {
    bounds.kinds.retain(|kind| !matches!(kind, FaultKind::Copied | FaultKind::Leased));
    bounds
}

// ── What was tested ──────────────────────────────────────────────────────────────────────────────

/// What a check with these extra runs has tested, as a phrase.
pub fn describe_tested(bounds: &Bounds, extra: &ExtraRuns) -> String {
    std::iter::once(describe_search(bounds)).chain(describe_extra_runs(extra)).collect::<Vec<_>>().join("; ")
}

fn describe_search(bounds: &Bounds) -> String {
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
    let slow = ordinary::slow_processing_time(spec.settings()).readable();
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

// ── What was not tested ──────────────────────────────────────────────────────────────────────────

/// Everything that a check with these extra runs leaves out, as a comma-separated list.
///
/// For `pinned-key`, the default check lists:
///
/// ```text
/// more faults, other crashes, reworded retries,                         the main gaps
/// outages, a queue's redelivery,                                        kinds of fault
/// a second worker, a rerun task, rejections, a person's decision,       circumstances
/// other combinations, delays over 1 h
/// ```
pub fn describe_untested(spec: &RunSpec, bounds: &Bounds, extra: &ExtraRuns) -> String {
    untested_given_stated_fault(StatedFault::NotCovered, spec, bounds, extra)
}

/// Whether a verdict also covers the fault that the user's scenario file states. The safety check replaces that fault
/// with its own, but `retryscope advise` simulates it separately.
///
/// For example, suppose that the file states an outage, and the check tries no outages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StatedFault {
    /// The list of untested things says "outages beyond the file's own".
    Covered,
    /// The list says "outages", and names the command that would run the file's outage.
    NotCovered,
}

/// Like [`describe_untested`], for a caller that may also have run the fault in the scenario file.
pub(crate) fn untested_given_stated_fault(
    stated_fault: StatedFault,
    spec: &RunSpec,
    bounds: &Bounds,
    extra: &ExtraRuns,
) -> String {
    let mut names = Vec::new();
    if resends_after_unmeasured_error(spec) {
        names.push(UNMEASURED_ERROR.to_owned());
    }
    names.extend(main_gaps(spec, bounds, extra).into_iter().map(str::to_owned));
    // If the bounds allow no fault, the list starts with "any injected fault", which covers all kinds and delays.
    if bounds.faults > 0 {
        names.extend(untested_faults(spec, bounds, extra).map(|hazard| name_of_fault(hazard, spec, stated_fault)));
    }
    let circumstances = CircumstanceKind::VARIANTS.iter().filter_map(|kind| untested_circumstance(*kind, spec, extra));
    names.extend(circumstances.map(str::to_owned));

    // The ordinary events try a reset and a 503 separately, but never a reset followed by a 503.
    if extra.ordinary_coverage.runs > 0 {
        names.push("other combinations".to_owned());
    }
    // A service may lock a key for a limited time while it works on the request. If the contract says that the work is
    // shorter than the lock, the check trusts the contract, and tries no longer work.
    if let Some(lock) = ordinary::trusted_lock_duration(spec.settings()) {
        names.push(format!("work that outlasts the lock of {}", lock.in_words()));
    }
    if bounds.faults > 0 {
        names.push(untested_delays(spec, bounds));
    }
    names.join(", ")
}

/// Names a `hazard`, or kind of fault, that is untested. If the scenario file states a fault of that kind, the text
/// calls it "the file's own".
fn name_of_fault(hazard: Hazard, spec: &RunSpec, stated_fault: StatedFault) -> String {
    let name = hazard.name();
    let is_in_file = Hazard::all_in(&spec.base_scenario().fault.plan).any(|stated| stated == hazard);
    if !is_in_file {
        return name.to_owned();
    }
    match stated_fault {
        StatedFault::Covered => format!("{name} beyond the file's own"),
        StatedFault::NotCovered => format!("{name} (`retryscope check` runs the file's own)"),
    }
}

/// A short form of [`describe_untested`], for an exercise.
pub(crate) fn untested_in_brief(spec: &RunSpec, bounds: &Bounds, extra: &ExtraRuns) -> String {
    let mut names = main_gaps(spec, bounds, extra);
    if bounds.outages.is_empty() {
        names.push(Hazard::Outage.name());
    }
    format!("{}, {}", names.join(", "), untested_delays(spec, bounds))
}

/// The start of every list: more faults, crashes of the agent or the service, and perhaps reworded retries.
fn main_gaps(spec: &RunSpec, bounds: &Bounds, extra: &ExtraRuns) -> Vec<&'static str> {
    let tried: Vec<Trigger> = extra.worst_outcome_by_trigger().into_iter().map(|(trigger, _)| trigger).collect();

    let tested_agent_crash = tried.iter().any(|trigger| matches!(trigger, Trigger::Crash(_)))
        || spec.settings().all_agent_settings().any(|(_, strategy, _)| strategy.crash.is_some());
    let tested_service_crash = tried.contains(&Trigger::ServiceCrash) || bounds.kinds.contains(&FaultKind::Crash);
    let arguments_drift = spec.settings().strategy.drift.as_ref().is_some_and(|drift| !drift.args.is_empty());
    let tested_rewording = tried.contains(&Trigger::Rewording) || spec.rewording().is_some() || arguments_drift;

    let faults = if bounds.faults == 0 { "any injected fault" } else { "more faults" };
    let crashes = if tested_agent_crash || tested_service_crash { "other crashes" } else { "crashes" };
    let mut names = vec![faults, crashes];
    if !tested_rewording {
        names.push("reworded retries");
    }
    names
}

/// The kinds of fault that neither the search nor an ordinary event has injected. It leaves out service crashes, which
/// [`main_gaps`] lists, and the faults of lookups if no agent makes a lookup.
fn untested_faults(spec: &RunSpec, bounds: &Bounds, extra: &ExtraRuns) -> impl Iterator<Item = Hazard> {
    let mut tested = extra.ordinary_coverage.hazards.clone();
    for kind in &bounds.kinds {
        // To convert a `FaultKind` to a `Hazard`, build a plan with one such fault, and ask which hazards it contains.
        let example_plan = single_fault_plan(*kind, Call::new(1), SimDuration::ZERO);
        tested.extend(Hazard::all_in(&example_plan));
    }
    if !can_redeliver(spec, bounds) {
        tested.remove(&Hazard::ExpiredLease);
    }
    if !bounds.outages.is_empty() {
        tested.insert(Hazard::Outage);
    }
    // This hazard stands for late, reset and stale lookups. A search tries only late ones, so the hazard as a whole
    // counts as untested.
    tested.remove(&Hazard::OtherLookupFault);

    let looks_up = spec.settings().all_agent_settings().any(|(_, strategy, _)| strategy.verify != Verify::None);
    Hazard::VARIANTS.iter().copied().filter(move |hazard| {
        let can_occur = looks_up || !hazard.is_of_lookup();
        let is_already_listed_as_crashes = *hazard == Hazard::ServiceCrash;
        can_occur && !is_already_listed_as_crashes && !tested.contains(hazard)
    })
}

/// Whether a plan of the search has a redelivery. A lease changes a run only if it expires, which takes a slow response
/// or an outage, because no plan has another fault on the same call.
fn can_redeliver(spec: &RunSpec, bounds: &Bounds) -> bool {
    let mut has_redelivery = false;
    if bounds.kinds.contains(&FaultKind::Leased) {
        let leases =
            Bounds { kinds: vec![FaultKind::Leased], faults: bounds.faults.min(2), pauses: 0, ..bounds.clone() };
        every_plan_while(&spec.participants(), &leases, |_, _, events| {
            let is_copy = |message: Message| matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
            has_redelivery = events.iter().any(|event| matches!(event.what, EventKind::Sent(sent) if is_copy(sent)));
            if has_redelivery { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
    }
    has_redelivery
}

/// The name of a circumstance, if no run had it, no other entry covers it, and it can happen to this client and
/// service.
fn untested_circumstance(kind: CircumstanceKind, spec: &RunSpec, extra: &ExtraRuns) -> Option<&'static str> {
    let is_in_file = spec.circumstances().iter().any(|stated| stated.kind() == kind);
    if is_in_file || extra.ordinary_coverage.circumstances.contains(&kind) {
        return None;
    }

    let settings = spec.settings();
    let agents = 1 + settings.others.len();
    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    match kind {
        CircumstanceKind::SlowService if settings.contract.processing.is_zero() => Some("a slow service"),
        CircumstanceKind::SlowService => Some("a slower service"),
        CircumstanceKind::SecondOperation if settings.tasks().len() > 1 => Some("additional operations"),
        CircumstanceKind::SecondOperation => Some("a second operation"),
        // With fewer tasks than agents, two workers already share a task.
        CircumstanceKind::SecondWorker if settings.tasks().len() < agents => Some("additional workers"),
        CircumstanceKind::SecondWorker => Some("a second worker"),
        CircumstanceKind::TurnRepeats => Some("a rerun task"),
        CircumstanceKind::Rejected => Some("rejections"),
        // A person decides about a record, which only a pinned key has.
        CircumstanceKind::PersonDecides => spec.key_source().pin_options().map(|_| "a person's decision"),
        // These describe a different client or service from the one that is being checked.
        CircumstanceKind::LongerTimeout
        | CircumstanceKind::NoRetry
        | CircumstanceKind::IgnoredKeys
        | CircumstanceKind::KeyExpiry => None,
        // The entries "crashes" and "reworded retries" of `main_gaps` cover these.
        CircumstanceKind::Restart | CircumstanceKind::Rewording => None,
        // These inject faults, so the entry "more faults" covers them.
        CircumstanceKind::ErrorAfterEffect | CircumstanceKind::NoResponses => None,
    }
}

fn untested_delays(spec: &RunSpec, bounds: &Bounds) -> String {
    match bounds.delays {
        // The search chose the delays itself, up to the horizon.
        Delays::Critical => format!("delays over {}", spec.settings().horizon.in_words()),
        // The search tried only the delays that the user listed.
        Delays::Listed(_) => "other delays".to_owned(),
    }
}
