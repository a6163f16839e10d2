//! Decides which calls of real clients get a fault.
//!
//! A fault comes from the scenario's plan, or is *armed*: chosen during the run, for the next call only.
//!
//! The trace shows the faults that were really *injected*. For example, the plan `lost-ack` loses the response to
//! call 1. Under the schedule `Every(3)`, calls 3 and 6 get that entry instead, so the trace lists those two calls.

use super::Live;
use crate::model::draw::{self, Stream};
use crate::model::fault::{Call, CallFault, Outage};
use crate::model::number::find_or_push;
use crate::model::{Fault, FaultPlan, Scenario, SimDuration, Text, Time};

/// A sent call stores its fault as an index into the plan. This index is beyond every plan.
const NO_FAULT: u32 = u32::MAX;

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

/// Which real call is call 1 for the schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PlanStart {
    /// The first call. The plan was never suspended or restarted.
    FirstCall,
    /// No call is, until [`Faults::restart`].
    Suspended,
    /// The call that follows this many others. After one login, the plan's call 1 is the real call 2.
    AfterCalls(u32),
}

#[derive(Debug)]
pub(super) struct Faults {
    /// The scenario's fault plan, followed by the entries that were armed during the run.
    plan: FaultPlan,
    /// How many of `plan.calls` come from the scenario.
    scenario_entries: usize,
    schedule: FaultSchedule,
    plan_start: PlanStart,
    /// A fault whose first entry overrides the plan for the next call.
    armed: Option<Fault>,
    /// The faults for the trace, by real call number. Under `AsPlanned`, it starts as the scenario's whole plan.
    injected: Fault,
    /// Whether the trace needs a new copy of `injected`.
    is_trace_stale: bool,
}

impl Live {
    /// Decides which entry of the fault plan applies to a call. Returns its index, or [`NO_FAULT`].
    pub(super) fn choose_fault(&mut self, call: u32) -> u32 {
        let index = self.faults.choose_for_call(call, self.scenario.seed);
        // The trace lists the injected faults. An armed or a random fault joins that list only now.
        if let Some(injected_so_far) = self.faults.take_change() {
            self.journal.trace.set_fault(injected_so_far);
        }
        if let Some(entry) = self.faults.plan().call_at_index(index) {
            let injects_something = *entry != CallFault::none(entry.call);
            if injects_something {
                self.faulted_calls.insert(call);
            }
        }
        index
    }

    /// Applies the first entry of `fault` to the next call.
    pub fn arm(&mut self, fault: Fault) {
        self.faults.armed = Some(fault);
    }

    /// Cancels an armed fault.
    pub fn disarm(&mut self) {
        self.faults.armed = None;
    }

    /// Whether an armed fault is still waiting for its call.
    pub fn is_armed(&self) -> bool {
        self.faults.armed.as_ref().is_some_and(|fault| !fault.plan.is_empty())
    }

    /// Carries over the fault that is armed in `other`.
    #[must_use]
    pub fn armed_as(mut self, other: &Self) -> Self {
        self.faults.armed.clone_from(&other.faults.armed);
        self
    }

    /// Applies none of the scenario's faults until [`Live::restart_faults`]. Call it before the first request.
    pub fn suspend_faults(&mut self) {
        self.faults.suspend();
    }

    /// Applies the scenario's faults again, with the next call as their call 1 and the present as their time 0.
    pub fn restart_faults(&mut self) {
        let calls = u32::try_from(self.calls()).unwrap_or(u32::MAX);
        self.faults.restart(&self.scenario.fault.plan.outages, calls, self.now.since(Time::ZERO));
    }
}

impl Faults {
    pub(super) fn new(scenario: &Scenario, schedule: FaultSchedule) -> Self {
        let mut plan = scenario.fault.plan.clone();
        let mut injected = scenario.fault.clone();
        // `Every` and `Chance` use only the plan's first entry. Each call that gets it is added to `injected` later.
        let repeats_first_entry = schedule != FaultSchedule::AsPlanned;
        if repeats_first_entry {
            plan.calls.truncate(1);
            injected.plan.calls.clear();
        }
        Self {
            scenario_entries: plan.calls.len(),
            plan,
            schedule,
            plan_start: PlanStart::FirstCall,
            armed: None,
            injected,
            is_trace_stale: repeats_first_entry,
        }
    }

    /// Stops the plan's outages, and its scheduled call faults, until `restart`. The lab does this if a client
    /// starts with a call that writes nothing, such as a login, so that "call 1" can be the first write.
    fn suspend(&mut self) {
        self.plan_start = PlanStart::Suspended;
        self.plan.outages.clear();
        self.injected.plan.outages.clear();
        self.injected.plan.calls.clear();
        self.is_trace_stale = true;
    }

    /// Applies the plan as if the run had started after `calls` calls and `elapsed` time. `outages` are the
    /// scenario's, which `suspend` has dropped.
    fn restart(&mut self, outages: &[Outage], calls: u32, elapsed: SimDuration) {
        self.plan_start = PlanStart::AfterCalls(calls);
        let free_entries = Fault::LONGEST_PLAN.saturating_sub(self.injected.plan.len());
        for outage in outages.iter().take(free_entries) {
            let outage = Outage { from: outage.from + elapsed, until: outage.until + elapsed, ..*outage };
            self.plan.outages.push(outage);
            self.injected.plan.outages.push(outage);
            self.is_trace_stale = true;
        }
    }

    pub(super) const fn plan(&self) -> &FaultPlan {
        &self.plan
    }

    /// The injected faults, if they have changed since they were last taken.
    fn take_change(&mut self) -> Option<Fault> {
        if !self.is_trace_stale {
            return None;
        }
        self.is_trace_stale = false;
        Some(self.injected.clone())
    }

    /// Chooses a call's fault, and returns the index of its entry in the plan, or [`NO_FAULT`].
    fn choose_for_call(&mut self, call: u32, seed: u32) -> u32 {
        let index = match self.armed.take() {
            Some(fault) => self.inject_armed(&fault, call),
            None => self.inject_scheduled(call, seed),
        };
        index.and_then(|index| u32::try_from(index).ok()).unwrap_or(NO_FAULT)
    }

    /// Gives a call the scenario's entry that the schedule selects, if any. Returns its index in the plan.
    fn inject_scheduled(&mut self, call: u32, seed: u32) -> Option<usize> {
        let call_in_plan = match self.plan_start {
            PlanStart::FirstCall => call,
            PlanStart::Suspended => return None,
            PlanStart::AfterCalls(skipped) => call - skipped,
        };

        let entries = &self.plan.calls[..self.scenario_entries];
        if entries.is_empty() {
            return None;
        }
        let index = match self.schedule {
            FaultSchedule::AsPlanned => entries.iter().position(|entry| entry.call.get() == call_in_plan)?,
            FaultSchedule::Every(n) if call_in_plan.is_multiple_of(n.max(1)) => 0,
            FaultSchedule::Chance(probability) if random_fraction(seed, call_in_plan) < probability => 0,
            FaultSchedule::Every(_) | FaultSchedule::Chance(_) => return None,
        };

        // If the plan runs as it is written, `new` has already copied its entries to `injected`.
        let runs_as_written = self.schedule == FaultSchedule::AsPlanned && self.plan_start == PlanStart::FirstCall;
        if !runs_as_written {
            let entry = self.plan.calls[index];
            self.set_injected(call, Some(&entry));
        }
        Some(index)
    }

    /// Gives a call the first entry of an armed fault. Returns its index in the plan.
    fn inject_armed(&mut self, fault: &Fault, call: u32) -> Option<usize> {
        let entry = fault.plan.calls.first();
        self.set_injected(call, entry);

        // A fault without an entry, such as `none`, spares this call.
        let Some(entry) = entry else {
            // The trace shows the name `none` only if nothing else was injected.
            if self.injected.plan.is_empty() {
                self.injected.name.clone_from(&fault.name);
            }
            return None;
        };
        let is_only_fault = self.injected.plan.len() == 1;
        self.injected.name = if is_only_fault { fault.name.clone() } else { Text::new("several faults") };

        // A call finds its fault by index, so the call number in the entry does not matter. Reuse an entry that differs
        // only in that number, or else append this one.
        let is_equivalent = |other: &CallFault| CallFault { call: entry.call, ..*other } == *entry;
        Some(find_or_push(&mut self.plan.calls, is_equivalent, || *entry))
    }

    /// Replaces a call's entry in `injected`, or removes it for `None`. An entry beyond a plan's limits is left out.
    fn set_injected(&mut self, call: u32, entry: Option<&CallFault>) {
        let Ok(call) = Call::try_from(u64::from(call)) else { return };
        self.injected.plan.calls.retain(|other| other.call != call);
        if self.injected.plan.len() < Fault::LONGEST_PLAN {
            self.injected.plan.calls.extend(entry.map(|entry| CallFault { call, ..*entry }));
        }
        self.is_trace_stale = true;
    }
}

fn random_fraction(seed: u32, call: u32) -> f64 {
    draw::share(draw::bits(u64::from(seed), Stream::CallFault, u64::from(call)))
}
