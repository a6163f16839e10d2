//! Decides which calls of real clients get a fault.
//!
//! A [`Fault`] is a name, such as `lost-ack`, and a plan. The plan's list `calls` has one *entry* for each call that
//! goes wrong. For example, `lost-ack` has an entry that loses the response to call 1. A plan can also list *outages*,
//! the periods in which the service is down.
//!
//! A *schedule* can move an entry: `Every(3)` applies it to calls 3, 6 and so on. A fault can also be *armed*: chosen
//! during the run, for the next call only.
//!
//! Finally, the lab can *suspend* the plan and *restart* it later. If the plan is suspended during a login, which is
//! call 1, then `lost-ack` loses the response to call 2.

use super::Live;
use crate::model::draw::{self, Stream};
use crate::model::fault::{Call, CallFault, FaultIndex, Outage};
use crate::model::number::find_or_push;
use crate::model::{Fault, FaultPlan, Scenario, SimDuration, Text, Time};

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

/// Where the plan starts to count calls.
///
/// A client may begin with a call that writes nothing, such as a login. A fault on "call 1" is meant for the first
/// write, so the lab suspends the plan during the login, and restarts it afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PlanStart {
    /// The plan counts from the run's first call. It was never suspended or restarted.
    FirstCall,
    /// The plan applies to no call until [`LiveFaults::restart`].
    Suspended,
    /// The plan skips this many calls. After one login, the plan's call 1 is the real call 2.
    AfterCalls(u32),
}

/// Keeps one plan for the simulator, and another for the user. With `Every(3)`, `simulator_plan` holds the entry once,
/// and calls 3 and 6 both refer to it by its index. `shown_in_trace` has one entry for call 3, and another for call 6.
#[derive(Debug)]
pub(super) struct LiveFaults {
    /// The scenario's entries, followed by the entries that were armed.
    simulator_plan: FaultPlan,
    /// How many of `simulator_plan.calls` come from the scenario.
    scenario_entry_count: usize,
    schedule: FaultSchedule,
    plan_start: PlanStart,
    /// A fault whose first entry overrides the plan for the next call.
    armed: Option<Fault>,
    /// The name and the plan that the user sees. Each entry has the real number of its call.
    shown_in_trace: Fault,
    /// Whether the trace needs a new copy of `shown_in_trace`.
    is_trace_stale: bool,
}

impl Live {
    /// Decides which entry of `simulator_plan` applies to a call, if any.
    pub(super) fn choose_fault(&mut self, call: u32) -> FaultIndex {
        let index = self.faults.choose_for_call(call, self.scenario.seed);
        // Choosing a fault may have added this call to `shown_in_trace`.
        if let Some(shown_in_trace) = self.faults.take_update_for_trace() {
            self.journal.trace.set_fault(shown_in_trace);
        }
        if let Some(entry) = self.faults.simulator_plan().call_at_index(index) {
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

    /// Suspends the call faults and outages until [`Live::restart_faults`]. Call it before the first request.
    pub fn suspend_faults(&mut self) {
        self.faults.suspend();
    }

    /// Applies the scenario's faults again, with the next call as their call 1 and the present as their time 0.
    pub fn restart_faults(&mut self) {
        let calls = u32::try_from(self.calls()).unwrap_or(u32::MAX);
        self.faults.restart(&self.scenario.fault.plan.outages, calls, self.now.since(Time::ZERO));
    }
}

impl LiveFaults {
    pub(super) fn new(scenario: &Scenario, schedule: FaultSchedule) -> Self {
        let mut simulator_plan = scenario.fault.plan.clone();
        let mut shown_in_trace = scenario.fault.clone();
        // `Every` and `Chance` use only the plan's first entry, and choose their calls during the run.
        let repeats_first_entry = schedule != FaultSchedule::AsPlanned;
        if repeats_first_entry {
            simulator_plan.calls.truncate(1);
            shown_in_trace.plan.calls.clear();
        }
        Self {
            scenario_entry_count: simulator_plan.calls.len(),
            simulator_plan,
            schedule,
            plan_start: PlanStart::FirstCall,
            armed: None,
            shown_in_trace,
            is_trace_stale: repeats_first_entry,
        }
    }

    /// Suspends the scenario's call faults and outages until `restart`. The faults of lookups still apply.
    fn suspend(&mut self) {
        self.plan_start = PlanStart::Suspended;
        self.simulator_plan.outages.clear();
        self.shown_in_trace.plan.outages.clear();
        self.shown_in_trace.plan.calls.clear();
        self.is_trace_stale = true;
    }

    /// Applies the plan as if the run had started after `calls` calls and `elapsed` time. `outages` are the
    /// scenario's, which `suspend` has dropped.
    fn restart(&mut self, outages: &[Outage], calls: u32, elapsed: SimDuration) {
        self.plan_start = PlanStart::AfterCalls(calls);
        // The length of a plan is limited, so outages that do not fit are dropped.
        let free_entries = Fault::LONGEST_PLAN.saturating_sub(self.shown_in_trace.plan.len());
        for outage in outages.iter().take(free_entries) {
            let outage = Outage { from: outage.from + elapsed, until: outage.until + elapsed, ..*outage };
            self.simulator_plan.outages.push(outage);
            self.shown_in_trace.plan.outages.push(outage);
            self.is_trace_stale = true;
        }
    }

    pub(super) const fn simulator_plan(&self) -> &FaultPlan {
        &self.simulator_plan
    }

    /// A copy of `shown_in_trace`, if it has changed since the last copy was taken.
    fn take_update_for_trace(&mut self) -> Option<Fault> {
        if !self.is_trace_stale {
            return None;
        }
        self.is_trace_stale = false;
        Some(self.shown_in_trace.clone())
    }

    fn choose_for_call(&mut self, call: u32, seed: u32) -> FaultIndex {
        let index = match self.armed.take() {
            Some(fault) => self.inject_armed(&fault, call),
            None => self.inject_scheduled(call, seed),
        };
        FaultIndex::new(index)
    }

    /// Gives a call the scenario's entry that the schedule selects, if any. Returns its index in `simulator_plan`.
    fn inject_scheduled(&mut self, call: u32, seed: u32) -> Option<usize> {
        let call_in_plan = match self.plan_start {
            PlanStart::FirstCall => call,
            PlanStart::Suspended => return None,
            PlanStart::AfterCalls(skipped) => call - skipped,
        };

        let entries = &self.simulator_plan.calls[..self.scenario_entry_count];
        if entries.is_empty() {
            return None;
        }
        let index = match self.schedule {
            FaultSchedule::AsPlanned => entries.iter().position(|entry| entry.call.get() == call_in_plan)?,
            FaultSchedule::Every(n) if call_in_plan.is_multiple_of(n.max(1)) => 0,
            FaultSchedule::Chance(probability) if random_fraction(seed, call_in_plan) < probability => 0,
            FaultSchedule::Every(_) | FaultSchedule::Chance(_) => return None,
        };

        // If the plan runs as it is written, `new` has already copied its entries to `shown_in_trace`.
        let runs_as_written = self.schedule == FaultSchedule::AsPlanned && self.plan_start == PlanStart::FirstCall;
        if !runs_as_written {
            let entry = self.simulator_plan.calls[index];
            self.show_in_trace(call, Some(&entry));
        }
        Some(index)
    }

    /// Gives a call the first entry of an armed fault. Returns its index in `simulator_plan`.
    fn inject_armed(&mut self, fault: &Fault, call: u32) -> Option<usize> {
        let entry = fault.plan.calls.first();
        self.show_in_trace(call, entry);
        self.rename_trace_fault(fault);

        // A fault without an entry, such as `none`, spares this call.
        let entry = entry?;

        // Add the entry to the simulator's plan, unless the plan has it already. The entry's call number does not
        // matter, because the simulator finds the entry by its index.
        let is_equal_apart_from_call = |other: &CallFault| CallFault { call: entry.call, ..*other } == *entry;
        Some(find_or_push(&mut self.simulator_plan.calls, is_equal_apart_from_call, || *entry))
    }

    /// Updates the name of `shown_in_trace`, whose plan already includes the `armed` fault's entry, if it has one.
    fn rename_trace_fault(&mut self, armed: &Fault) {
        let shown = &mut self.shown_in_trace;
        let injects_something = !armed.plan.calls.is_empty();
        let is_only_fault = injects_something && shown.plan.len() == 1;
        let is_fault_free_run = !injects_something && shown.plan.is_empty();
        if is_only_fault || is_fault_free_run {
            shown.name.clone_from(&armed.name);
        } else if injects_something {
            shown.name = Text::new("several faults");
        }
    }

    /// Shows `entry` as the fault of a call. `None` means that the call has no fault.
    ///
    /// A plan limits both its call numbers and its length. An entry that exceeds either limit is not listed.
    fn show_in_trace(&mut self, call: u32, entry: Option<&CallFault>) {
        let Ok(call) = Call::try_from(u64::from(call)) else { return };
        self.shown_in_trace.plan.calls.retain(|other| other.call != call);
        if self.shown_in_trace.plan.len() < Fault::LONGEST_PLAN {
            self.shown_in_trace.plan.calls.extend(entry.map(|entry| CallFault { call, ..*entry }));
        }
        self.is_trace_stale = true;
    }
}

/// A number from 0 to 1, which depends only on the seed and the call.
fn random_fraction(seed: u32, call: u32) -> f64 {
    draw::share(draw::bits(u64::from(seed), Stream::CallFault, u64::from(call)))
}
