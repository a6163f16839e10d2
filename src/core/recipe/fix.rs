//! The fix for one run: the settings that have to change, and the scenario with exactly those changes.
//!
//! The client always gets every part of [the recipe](super) that it lacks. A smaller change could be right
//! only by luck: a retry without a key corrects a lost request, but duplicates after a lost response. The service gets
//! only the changes without which the run stays wrong.
//!
//! For example, take a client that has a pinned key, but reports a timeout as "completed". Its fix is the one change
//! `After a timeout, retry instead of reporting "completed".`

mod client;
mod service;

use client::ClientChange;
use service::ServiceChange;

use crate::model::by_name::Preset as _;
use crate::model::{Scenario, SimDuration, Strategy, Text, Time};
use crate::sim::simulate;
use crate::trace::{Event, EventKind, OutcomeKind, Refusal, Trace};
use crate::verdict::caveat;

/// Changes after which a run is right, or ends in an honest unknown.
#[derive(Clone, Debug)]
pub struct RunFix {
    /// The changes that correct this run, as sentences. It is empty only if nothing has to change.
    pub needed: Vec<String>,
    /// The rest of the recipe, which other faults would need.
    pub further: Vec<String>,
    /// The sentence that says what the fix depends on.
    pub condition: &'static str,
    pub changes_service: bool,
    /// The same task and faults, with all of these changes and no other.
    pub scenario: Scenario,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Client(ClientChange),
    Service(ServiceChange),
}

/// Prefers a fix that the client can make alone. `None` if no fix could be confirmed by simulation.
pub fn find(run: &Scenario) -> Option<RunFix> {
    let client = |changes: &[ClientChange]| changes.iter().copied().map(Change::Client).collect::<Vec<_>>();
    let with_keys = client(&client::with_keys(run));
    let mut candidates = Vec::new();
    if run.contract.stores_keys() {
        candidates.push(with_keys.clone());
        if let Some(retention) = run.contract.retention.limit() {
            candidates.push([with_keys.clone(), client(&[ClientChange::RetrySooner])].concat());
            candidates.push(client(&client::with_expiring_keys(run, retention)));
        }
    } else {
        candidates.push(client(&client::without_keys(run)));
    }
    let changes = match candidates.into_iter().find(|changes| corrects(run, changes)) {
        Some(changes) => changes,
        None => with_service_changes(run, with_keys)?,
    };
    Some(describe(run, &changes))
}

/// The scenario in which every agent follows the recipe for a service without keys, and the sentences for those changes
/// that go beyond saving the call and sending it once.
pub(crate) fn sending_once(run: &Scenario) -> (Scenario, Vec<String>) {
    use ClientChange::{EscalateAtEnd, RecordCall, SendOnce};
    let changes = client::without_keys(run);
    let further = changes.iter().filter(|change| !matches!(change, SendOnce | RecordCall | EscalateAtEnd));
    let sentences = further.map(|change| change.sentence(run)).collect();
    (applied(run, &changes.into_iter().map(Change::Client).collect::<Vec<_>>()), sentences)
}

/// Adds every change to the service, and then takes back those that this run does not need.
fn with_service_changes(run: &Scenario, mut changes: Vec<Change>) -> Option<Vec<Change>> {
    let service: Vec<Change> = service::lacking(&run.contract).map(Change::Service).collect();
    changes.extend(&service);
    if !corrects(run, &changes) {
        return None;
    }
    for change in service {
        let fewer = without(&changes, change);
        if corrects(run, &fewer) {
            changes = fewer;
        }
    }
    Some(changes)
}

fn without(changes: &[Change], unwanted: Change) -> Vec<Change> {
    changes.iter().copied().filter(|change| *change != unwanted).collect()
}

fn corrects(run: &Scenario, changes: &[Change]) -> bool {
    is_at_worst(&applied(run, changes), OutcomeKind::HonestUnknown)
}

/// A request that is still in flight at the horizon counts too.
fn is_at_worst(scenario: &Scenario, limit: OutcomeKind) -> bool {
    simulate(scenario).is_ok_and(|run| {
        let in_the_end = caveat::late_request(&run).map_or(Some(run.worst()), |late| late.outcome);
        run.worst() <= limit && in_the_end.is_some_and(|kind| kind <= limit)
    })
}

/// Whether the run would be right if the client waited longer, with or without the client's part of `changes`.
fn patience_is_enough(run: &Scenario, changes: &[Change]) -> bool {
    let Ok(duration) = simulate(run).map(|run| run.end().since(Time::ZERO)) else { return false };
    let own: Vec<Change> = changes.iter().copied().filter(|change| matches!(change, Change::Client(_))).collect();
    let with_timeout = |mut scenario: Scenario, timeout: SimDuration| {
        let others = scenario.others.iter_mut().filter_map(|other| other.strategy.as_mut());
        for strategy in std::iter::once(&mut scenario.strategy).chain(others) {
            strategy.timeout = strategy.timeout.max(timeout);
        }
        scenario
    };
    let timeouts = [run.strategy.timeout + run.strategy.timeout, duration].map(|timeout| timeout.min(SimDuration::MAX));
    let mut patient = timeouts
        .into_iter()
        .flat_map(|timeout| [with_timeout(run.clone(), timeout), with_timeout(applied(run, &own), timeout)]);
    patient.any(|scenario| is_at_worst(&scenario, OutcomeKind::Right))
}

/// Whether a run failed, truthfully, only because the service insists on a key or takes none. That has a fix too.
pub fn fails_over_key(trace: &Trace) -> bool {
    let is_about_key = |event: &Event| {
        matches!(event.what, EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeyNotTaken, .. })
    };
    trace.worst() == OutcomeKind::HonestFailure && trace.events().iter().any(is_about_key)
}

fn describe(run: &Scenario, changes: &[Change]) -> RunFix {
    let (mut needed, mut further): (Vec<Change>, Vec<Change>) =
        changes.iter().partition(|change| !corrects(run, &without(changes, **change)));
    // Each of several changes may be enough on its own.
    if needed.is_empty() && !further.is_empty() {
        let enough = further.iter().position(|change| corrects(run, &[*change]));
        needed.push(further.remove(enough.unwrap_or(0)));
    }
    let sentence = |change: Change| match change {
        Change::Client(change) => change.sentence(run),
        Change::Service(change) => change.sentence(&run.contract),
    };
    let changes_service = changes.iter().any(|change| matches!(change, Change::Service(_)));
    let condition = if changes_service && patience_is_enough(run, changes) {
        "A longer timeout helps only until a request is slower still."
    } else if changes_service {
        "The client cannot fix this alone."
    } else if run.contract.stores_keys() {
        "The service must honour the key."
    } else {
        "Without keys, no retry is safe."
    };
    RunFix {
        needed: needed.into_iter().map(sentence).collect(),
        further: further.into_iter().map(sentence).collect(),
        condition,
        changes_service,
        scenario: applied(run, changes),
    }
}

fn applied(run: &Scenario, changes: &[Change]) -> Scenario {
    // The expectation describes the run before the fix.
    let mut fixed = Scenario { expect: None, ..run.clone() };
    let others = fixed.others.iter_mut().filter_map(|other| other.strategy.as_mut());
    for strategy in std::iter::once(&mut fixed.strategy).chain(others) {
        let before = strategy.clone();
        for change in changes {
            if let Change::Client(change) = change {
                change.apply(strategy);
            }
        }
        if *strategy != before {
            strategy.name = name_of(strategy, run);
        }
    }
    for change in changes {
        if let Change::Service(change) = change {
            change.apply(&mut fixed.contract);
        }
    }
    if fixed.contract != run.contract {
        // It is no longer the service that the name and the source describe.
        fixed.contract.name = Text::new("fixed");
        fixed.contract.source = None;
    }
    fixed
}

/// The name of the preset with these settings, if there is one.
fn name_of(strategy: &Strategy, run: &Scenario) -> Text {
    let is_same = |preset: &&Strategy| **preset == Strategy { name: preset.name.clone(), ..strategy.clone() };
    let sends_once = strategy.max_attempts.get() == 1 && !run.contract.stores_keys();
    let own = Text::new(if sends_once { "send-once" } else { "pinned-key" });
    Strategy::known().iter().find(is_same).map_or(own, |preset| preset.name.clone())
}
