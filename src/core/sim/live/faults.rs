//! Decides which calls of a live run get a fault.
//!
//! A fault comes from the scenario's plan, or is *armed*: chosen during the run, for the next call only.

use crate::model::draw::{self, Stream};
use crate::model::fault::{Call, CallFault, Outage};
use crate::model::number::place;
use crate::model::{Fault, FaultPlan, Scenario, SimDuration, Text};

/// Selects the calls that get a fault.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum FaultSchedule {
    /// The calls that the plan names.
    #[default]
    AsPlanned,
    /// Every n-th call gets the plan's first entry.
    Every(u32),
    /// Each call gets the plan's first entry with this probability (0 to 1), drawn from the scenario's seed.
    Chance(f64),
}

/// The scenario's fault plan, followed by the entries that were armed during the run.
#[derive(Debug)]
pub(super) struct Faults {
    plan: FaultPlan,
    /// The number of entries from the scenario.
    planned: usize,
    when: FaultSchedule,
    /// The number of calls that precede the plan's call 1. `None` while the plan is suspended.
    calls_before: Option<u32>,
    /// A fault whose first entry overrides the plan for the next call.
    pub(super) armed: Option<Fault>,
    /// The faults that were actually injected, for the trace.
    injected: Fault,
    changed: bool,
}

impl Faults {
    pub(super) fn new(scenario: &Scenario, when: FaultSchedule) -> Self {
        let mut plan = scenario.fault.plan.clone();
        let mut injected = scenario.fault.clone();
        // Such a schedule uses only the first entry, and which calls get it is known only as they come.
        if when != FaultSchedule::AsPlanned {
            plan.calls.truncate(1);
            injected.plan.calls.clear();
        }
        let changed = when != FaultSchedule::AsPlanned;
        Self { planned: plan.calls.len(), plan, when, calls_before: Some(0), armed: None, injected, changed }
    }

    pub(super) fn suspend(&mut self) {
        self.calls_before = None;
        self.plan.outages.clear();
        self.injected.plan.outages.clear();
        self.injected.plan.calls.clear();
        self.changed = true;
    }

    /// Applies the plan as if the run had started after `calls` calls and `elapsed` time.
    pub(super) fn restart(&mut self, outages: &[Outage], calls: u32, elapsed: SimDuration) {
        self.calls_before = Some(calls);
        for outage in outages.iter().take(Fault::LONGEST_PLAN.saturating_sub(self.injected.plan.len())) {
            let outage = Outage { from: outage.from + elapsed, until: outage.until + elapsed, ..*outage };
            self.plan.outages.push(outage);
            self.injected.plan.outages.push(outage);
            self.changed = true;
        }
    }

    pub(super) const fn plan(&self) -> &FaultPlan {
        &self.plan
    }

    /// The injected faults, if they have changed since the last call.
    pub(super) fn take_change(&mut self) -> Option<Fault> {
        if !self.changed {
            return None;
        }
        self.changed = false;
        Some(self.injected.clone())
    }

    /// The index of the plan entry for a call, or `u32::MAX` if it gets no fault.
    pub(super) fn index_of(&mut self, call: u32, seed: u32) -> u32 {
        if let Some(fault) = self.armed.take() {
            // `None` if the armed fault has no entry for a call, as with `none`. This call is then spared.
            let entry = fault.plan.calls.first();
            self.record(call, entry);
            let has_no_other_fault = self.injected.plan.len() == usize::from(entry.is_some());
            if has_no_other_fault {
                self.injected.name.clone_from(&fault.name);
            } else if entry.is_some() {
                self.injected.name = Text::new("several faults");
            }
            return entry.map_or(u32::MAX, |entry| self.index_for(entry));
        }

        let applies = |fault: &CallFault| match self.when {
            FaultSchedule::AsPlanned => self.calls_before.is_some_and(|before| fault.call.get() + before == call),
            FaultSchedule::Every(n) => call.is_multiple_of(n.max(1)),
            FaultSchedule::Chance(p) => {
                draw::share(draw::bits(u64::from(seed), Stream::CallFault, u64::from(call))) < p
            }
        };
        let Some(place) = self.plan.calls[..self.planned].iter().position(applies) else { return u32::MAX };

        // A plan that runs as it is written has been in `injected` from the start.
        let is_recorded = self.when == FaultSchedule::AsPlanned && self.calls_before == Some(0);
        if !is_recorded {
            let entry = self.plan.calls[place];
            self.record(call, Some(&entry));
        }
        u32::try_from(place).unwrap_or(u32::MAX)
    }

    /// The index of an equivalent entry, which is added if necessary.
    fn index_for(&mut self, entry: &CallFault) -> u32 {
        let like = |other: &CallFault| CallFault { call: entry.call, ..*other } == *entry;
        u32::try_from(place(&mut self.plan.calls, like, || *entry)).unwrap_or(u32::MAX)
    }

    /// Records a call's fault, within the limits of a plan.
    fn record(&mut self, call: u32, entry: Option<&CallFault>) {
        let Ok(call) = Call::try_from(u64::from(call)) else { return };
        self.injected.plan.calls.retain(|other| other.call != call);
        if self.injected.plan.len() < Fault::LONGEST_PLAN {
            self.injected.plan.calls.extend(entry.map(|entry| CallFault { call, ..*entry }));
        }
        self.changed = true;
    }
}
