//! Every fault plan within bounds: a certificate, or the smallest counterexample.

use std::ops::ControlFlow;

use rayon::prelude::*;

use super::bounds::{Bounds, Delays, Forbid};
use super::walk::{Node, Step, Walk};
use crate::model::fault::{Fault, FaultPlan, Outage};
use crate::model::number::{counted, thousands};
use crate::model::strategy::Verify;
use crate::model::{Participants, Scenario, Span, Text, Time};
use crate::sim::{EVENTS_MAX, Simulator};
use crate::trace::{Event, Kind, Tally, Verdict, What};

/// How many plans came to what: for each outcome name, in the order of [`Kind::ALL`]. With more than one agent a plan
/// counts by the worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts(pub [u64; Kind::ALL.len()]);

impl Counts {
    pub fn add(&mut self, kind: Kind) {
        self.0[kind as usize] += 1;
    }

    pub const fn of(&self, kind: Kind) -> u64 {
        self.0[kind as usize]
    }

    pub fn all(&self) -> u64 {
        self.0.iter().sum()
    }

    /// Those whose worst outcome is a duplicate.
    pub const fn duplicates(&self) -> u64 {
        self.of(Kind::QuietDuplicate) + self.of(Kind::LoudDuplicate)
    }

    pub fn merge(&mut self, other: &Self) {
        self.0.iter_mut().zip(other.0).for_each(|(mine, more)| *mine += more);
    }
}

/// A plan under which something forbidden happens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    pub plan: FaultPlan,
    /// When it was settled: the last charge or the last report.
    pub at: Time,
    pub forbidden: Forbid,
    pub kind: Kind,
}

impl Counterexample {
    /// As a scenario, which can be written to a file and opened as a run.
    pub fn scenario(&self, of: &Scenario) -> Scenario {
        let name = format!("counterexample: {} under {}", of.strategy.name, of.contract.name);
        let fault = Fault { name: Text::new("found by search"), plan: self.plan.clone() };
        Scenario { name: Text::new(&name), fault, about: None, expect: None, ..of.clone() }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// How many plans of each outcome: only those each fault of which changes the run.
    pub counts: Counts,
    /// How many plans charge some task more than once.
    pub duplicates: u64,
    /// How many plans of each outcome have no charge for some agent's task.
    pub missing: Counts,
    /// How many plans were left out, since they come to the same run without one of their faults.
    pub idle: u64,
    /// How many plans were left out, since their run has too many events.
    pub too_long: u64,
    /// How many plans have so many faults; the index is the number.
    pub by_faults: [u64; Bounds::FAULTS_MAX as usize + 1],
    pub forbidden: u64,
    /// The smallest of them: fewest faults, then settled earliest.
    pub smallest: Option<Counterexample>,
}

impl Findings {
    pub fn plans(&self) -> u64 {
        self.counts.all()
    }

    /// The counts that a certificate tells. What is missing is counted under what was said of it, too.
    pub fn told(&self) -> String {
        let of = |kind| self.counts.of(kind);
        let said: Vec<&str> =
            Kind::ALL.iter().filter(|kind| self.missing.of(**kind) > 0).map(|kind| kind.words()).collect();
        let said = if said.is_empty() { String::new() } else { format!(" (counted as {})", said.join(" and ")) };
        let missing = format!("{} missing{said}", thousands(self.missing.all()));
        let mut told = vec![counted(self.duplicates, "duplicate"), missing];
        if of(Kind::FalseFailure) > 0 {
            told.push(counted(of(Kind::FalseFailure), "false failure"));
        }
        told.push(format!("{} honest unknown", thousands(of(Kind::HonestUnknown))));
        told.join(", ")
    }

    fn count(&mut self, node: &Node, step: Step, walk: &Walk<'_>, forbid: &[Forbid]) {
        let tally = match step {
            Step::Open => return,
            Step::Idle => return self.idle += 1,
            Step::TooLong => return self.too_long += 1,
            Step::Distinct(tally) => tally,
        };
        let participants = walk.prepared;
        let worst = tally.worst(participants);
        self.counts.add(worst);
        self.by_faults[node.plan.len()] += 1;
        let outcomes = || participants.agents().map(|spec| tally.verdict_of(spec.task)).zip(tally.kinds(participants));
        if outcomes().any(|(verdict, _)| verdict == Verdict::Missing) {
            self.missing.add(worst);
        }
        self.duplicates += u64::from(outcomes().any(|(verdict, _)| verdict == Verdict::Duplicate));
        let is_forbidden = |verdict, kind| forbid.iter().copied().find(|forbid| forbid.is(verdict, kind));
        let forbidden = outcomes().find_map(|(verdict, kind)| Some((is_forbidden(verdict, kind)?, kind)));
        let Some((forbidden, kind)) = forbidden else { return };
        self.forbidden += 1;
        let settles = |event: &&Event| matches!(event.what, What::Committed { .. } | What::Reported(_));
        let at = walk.events.iter().rfind(settles).map_or(Time::ZERO, |event| event.at);
        if self.is_smaller(&node.plan, at) {
            self.smallest = Some(Counterexample { plan: node.plan.clone(), at, forbidden, kind });
        }
    }

    /// Whether a counterexample that is settled then is smaller than what was found.
    fn is_smaller(&self, plan: &FaultPlan, at: Time) -> bool {
        self.smallest.as_ref().is_none_or(|smallest| (plan.len(), at) < (smallest.plan.len(), smallest.at))
    }

    fn merge(&mut self, other: Self) {
        self.counts.merge(&other.counts);
        self.missing.merge(&other.missing);
        self.duplicates += other.duplicates;
        self.idle += other.idle;
        self.too_long += other.too_long;
        self.by_faults.iter_mut().zip(other.by_faults).for_each(|(mine, more)| *mine += more);
        self.forbidden += other.forbidden;
        if other.smallest.as_ref().is_some_and(|theirs| self.is_smaller(&theirs.plan, theirs.at)) {
            self.smallest = other.smallest;
        }
    }
}

/// A search under way, in pieces: [`Exploration::advance`] does some, so that a screen can show how far it is, and stop.
#[derive(Debug)]
pub struct Exploration<'a> {
    prepared: Participants<'a>,
    bounds: Bounds,
    forbid: Vec<Forbid>,
    /// The pieces, once it is cut into them.
    tasks: Option<Vec<Node>>,
    next: usize,
    findings: Findings,
}

/// How many pieces a search is cut into, at least, where it has as many.
const PIECES: usize = 512;

impl<'a> Exploration<'a> {
    /// A search of every plan for the scenario, whatever its own plan is, within bounds.
    pub fn new(scenario: &'a Scenario, bounds: Bounds, forbid: Vec<Forbid>) -> Self {
        let prepared = Participants::new(scenario);
        let findings = Findings::default();
        Self { prepared, bounds, forbid, tasks: None, next: 0, findings }
    }

    /// Does the first small part, and gives what it found and the pieces that are left; nothing where it was stopped.
    fn cut(&self, stopped: &(impl Fn() -> bool + Sync)) -> Option<(Findings, Vec<Node>)> {
        let mut walk = Walk::new(&self.prepared, &self.bounds, stopped);
        let mut findings = Findings::default();
        let mut tasks = vec![Node::default()];
        let mut done = 0;
        while done < tasks.len().min(PIECES) && tasks.len() < done + PIECES && !stopped() {
            let node = tasks[done].clone();
            let step = walk.step(&node, &mut tasks);
            findings.count(&node, step, &walk, &self.forbid);
            done += 1;
        }
        (!stopped()).then(|| (findings, tasks.split_off(done)))
    }

    /// Does as many more pieces as that, on the threads of the caller's pool, asking before every run whether to stop.
    /// Whether there is more to do. A piece that was cut short is not done, nor is any after it: what was found is always
    /// that of the first so many pieces, and is done only when every piece was whole.
    pub fn advance(&mut self, pieces: usize, stopped: impl Fn() -> bool + Sync) -> bool {
        if self.tasks.is_none() {
            let Some((findings, tasks)) = self.cut(&stopped) else { return true };
            (self.findings, self.tasks) = (findings, Some(tasks));
        }
        let tasks = self.tasks.as_deref().unwrap_or_default();
        let end = tasks.len().min(self.next + pieces);
        let piece = |walk: &mut Walk<'_>, node: &Node| {
            let mut to_do = vec![node.clone()];
            let mut findings = Findings::default();
            while let Some((node, step)) = if stopped() { None } else { walk.next(&mut to_do) } {
                findings.count(&node, step, walk, &self.forbid);
            }
            (!stopped()).then_some(findings)
        };
        let walk = || Walk::new(&self.prepared, &self.bounds, &stopped);
        let found: Vec<Option<Findings>> = tasks[self.next..end].par_iter().map_init(walk, piece).collect();
        for found in found.into_iter().map_while(|found| found) {
            self.findings.merge(found);
            self.next += 1;
        }
        !self.is_done()
    }

    pub fn finish(mut self) -> Findings {
        while self.advance(PIECES, || false) {}
        self.findings
    }

    pub fn is_done(&self) -> bool {
        self.tasks.as_ref().is_some_and(|tasks| self.next == tasks.len())
    }

    /// How many pieces are done, and of how many.
    pub fn progress(&self) -> (usize, usize) {
        (self.next, self.tasks.as_ref().map_or(1, Vec::len))
    }

    pub const fn findings(&self) -> &Findings {
        &self.findings
    }

    pub const fn bounds(&self) -> &Bounds {
        &self.bounds
    }

    pub fn forbid(&self) -> &[Forbid] {
        &self.forbid
    }

    pub fn scenario(&self) -> &Scenario {
        self.prepared.scenario
    }
}

/// Whether there are at most [`Bounds::PLANS_MAX`] plans within bounds.
pub fn is_affordable(scenario: &Scenario, bounds: &Bounds) -> bool {
    // Each event of a run may matter to a late message, and the instant after it: then nothing has to be counted.
    let events = 2 * u64::from(EVENTS_MAX);
    at_most(scenario, bounds, events) <= Bounds::PLANS_MAX || estimate(scenario, bounds) <= Bounds::PLANS_MAX
}

/// A plan whose run has more events than this takes as long as several, and counts for as many.
const EVENTS_A_PLAN: u64 = 100;

/// How many plans there can be within bounds, at most, counted from how many delays matter for one late message of the
/// first call: what it would take. Beyond [`Bounds::PLANS_MAX`] it is not counted to its end.
pub fn estimate(scenario: &Scenario, bounds: &Bounds) -> u64 {
    let late = bounds.kinds.iter().copied().filter(|kind| kind.is_late() && bounds.delays == Delays::Critical);
    // What is late may land between any two instants, each of a few events. Of a long run, to try them would take minutes.
    let down = bounds.outages.first().map(|sees| Outage { from: Span::ZERO, until: Span::MAX, sees: *sees });
    let plan = FaultPlan { outages: Vec::from_iter(down), ..FaultPlan::default() };
    let mut events = Vec::new();
    Simulator::default().run_under(&Participants::new(scenario), &plan, scenario.seed, &mut events).ok();
    let mut most = at_most(scenario, bounds, (events.len() as u64 / 4).max(1));
    if most > Bounds::PLANS_MAX {
        return most;
    }
    for kind in late {
        let alone = Bounds { calls: 1, faults: 1, kinds: vec![kind], ..Bounds::default() };
        let mut instants = 0;
        every_plan_while(scenario, &alone, |plan, _, _| {
            instants += plan.len() as u64;
            most = most.max(at_most(scenario, bounds, instants));
            if most > Bounds::PLANS_MAX { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
    }
    // One error that the service stores is the answer to every attempt. A policy of a thousand attempts then makes them
    // all, and whatever is late beside it may land between any two events.
    if let Some(others) = bounds.faults.checked_sub(1).filter(|others| *others > 0) {
        let kinds = bounds.kinds.iter().copied().filter(|kind| !kind.is_late()).collect();
        let alone = Bounds { calls: 1, faults: 1, kinds, pauses: 1, ..Bounds::default() };
        let others = Bounds { faults: others, ..bounds.clone() };
        every_plan(scenario, &alone, |_, _, events| {
            // Of each pause after the first that is left to chance, at least the shortest and the longest is tried.
            let is_pause = |event: &&Event| matches!(event.what, What::Paused { .. } | What::Resending { .. });
            let pauses = if scenario.has_jitter() { events.iter().filter(is_pause).count() } else { 0 };
            let lengths =
                2_u64.saturating_pow(bounds.pauses.min(u32::try_from(pauses).unwrap_or(u32::MAX)).saturating_sub(1));
            let events = events.len() as u64;
            let plans = at_most(scenario, &others, events).saturating_mul(lengths.saturating_mul(bounds.calls.into()));
            most = most.max(plans.saturating_mul(events) / EVENTS_A_PLAN);
        });
    }
    most
}

fn at_most(scenario: &Scenario, bounds: &Bounds, instants: u64) -> u64 {
    let calls = calls_at_most(scenario);
    let looks_up = scenario.players().any(|(_, strategy, _)| strategy.verify != Verify::None);
    let lookups = if looks_up { calls } else { 0 };
    bounds.at_most(bounds.calls.min(calls), bounds.calls.min(lookups), instants)
}

pub(super) fn calls_at_most(scenario: &Scenario) -> u32 {
    let calls = scenario.players().map(|(_, strategy, _)| {
        let per_attempt = strategy.transport.as_ref().map_or(0, |transport| transport.retries.get()) + 1;
        let runs = if strategy.crash.is_some() { 2 } else { 1 };
        strategy.max_attempts.get() * per_attempt * runs
    });
    calls.fold(0, u32::saturating_add)
}

/// Every plan that a search counts, in the order of the walk, with its counts and its events.
pub fn every_plan(scenario: &Scenario, bounds: &Bounds, mut visit: impl FnMut(&FaultPlan, &Tally, &[Event])) {
    every_plan_while(scenario, bounds, |plan, tally, events| {
        visit(plan, tally, events);
        ControlFlow::Continue(())
    });
}

/// The same until `visit` breaks off. How many plans were left out, since their run has too many events.
pub(super) fn every_plan_while(
    scenario: &Scenario,
    bounds: &Bounds,
    mut visit: impl FnMut(&FaultPlan, &Tally, &[Event]) -> ControlFlow<()>,
) -> u64 {
    let prepared = Participants::new(scenario);
    let mut walk = Walk::new(&prepared, bounds, &|| false);
    let mut to_do = vec![Node::default()];
    let mut too_long = 0;
    while let Some((node, step)) = walk.next(&mut to_do) {
        match step {
            Step::Distinct(tally) if visit(&node.plan, &tally, &walk.events).is_break() => break,
            Step::TooLong => too_long += 1,
            Step::Open | Step::Idle | Step::Distinct(_) => {}
        }
    }
    too_long
}
