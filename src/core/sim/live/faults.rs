//! Decides which calls of real clients get a fault.
//!
//! A [`Fault`] is a name, such as `lost-ack`, and a plan. The plan's list `calls` has one *entry* for each call that
//! goes wrong. For example, `lost-ack` has an entry that loses the response to call 1. A plan can also list
//! [outages](crate::model#terms).
//!
//! A *schedule* can move an entry: `Every(3)` applies it to calls 3, 6 and so on. A fault can also be *armed*: chosen
//! during the run, for the next call only.
//!
//! The scenario's plan is therefore only the starting point for two others: the plan that the simulator reads, and
//! the plan that the user sees.

use super::LiveSimulator;
use crate::model::draw::{self, Stream};
use crate::model::fault::{Call, CallFault, FaultIndex, Outage};
use crate::model::number::find_or_push;
use crate::model::{Fault, FaultPlan, Scenario, Text, Time};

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
    /// The plan counts from the run's first call. It was never suspended or restarted, and no call was spared.
    FirstCall,
    /// The plan applies to no call until [`LiveSimulator::restart_faults`].
    Suspended,
    /// The plan skips this many calls. After one login, the plan's call 1 is the real call 2.
    AfterCalls(u32),
}

#[derive(Debug)]
pub(super) struct LiveFaults {
    /// The scenario's entries, followed by the entries that were armed. The simulator finds a call's entry by its
    /// index here, and ignores the entry's own call number. So calls 3 and 6 can share one entry.
    simulator_plan: FaultPlan,
    /// How many of `simulator_plan.calls` come from the scenario.
    scenario_entry_count: usize,
    schedule: FaultSchedule,
    plan_start: PlanStart,
    /// A fault whose first entry overrides the plan for the next call.
    armed: Option<Fault>,
    is_next_call_spared: bool,
    /// The name and the plan that the user sees. Each entry has the real number of its call.
    shown_in_trace: ShownFault,
}

impl LiveSimulator {
    /// Decides which entry of `simulator_plan` applies to a call, if any.
    pub(super) fn choose_fault(&mut self, call: u32) -> FaultIndex {
        let index = FaultIndex::new(if std::mem::take(&mut self.faults.is_next_call_spared) {
            self.faults.leave_out_of_plan(call);
            None
        } else if let Some(fault) = self.faults.armed.take() {
            self.faults.inject_armed(&fault, call)
        } else {
            self.faults.inject_scheduled(call, self.scenario.seed)
        });

        if let Some(shown_in_trace) = self.faults.shown_in_trace.take_update() {
            self.recorder.trace.set_fault(shown_in_trace);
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

    /// Whether an armed fault is still waiting for its call. An empty fault, such as `none`, does not count.
    pub fn is_armed(&self) -> bool {
        self.faults.armed.as_ref().is_some_and(|fault| !fault.plan.is_empty())
    }

    /// Carries over the fault that is armed in `other`.
    #[must_use]
    pub fn armed_as(mut self, other: &Self) -> Self {
        self.faults.armed.clone_from(&other.faults.armed);
        self
    }

    /// Gives the next call no fault, and no number in the plan or the schedule. If call 1 is spared, `Every(2)` hits
    /// calls 3, 5 and so on. An armed fault waits for the call after it. Outages still apply.
    pub const fn spare_next_call(&mut self) {
        self.faults.is_next_call_spared = true;
    }

    /// Suspends the call faults and outages until [`LiveSimulator::restart_faults`]. Call it before the first request.
    ///
    /// The faults of lookups still apply.
    pub fn suspend_faults(&mut self) {
        self.faults.plan_start = PlanStart::Suspended;
        self.faults.simulator_plan.outages.clear();
        self.faults.shown_in_trace.clear_outages();
        self.faults.shown_in_trace.clear_calls();
    }

    /// Applies the scenario's faults again, with the next call as their call 1 and the present as their time 0.
    ///
    /// You can call this repeatedly, and without suspending first. The outages of earlier starts remain in force.
    pub fn restart_faults(&mut self) {
        self.faults.plan_start = PlanStart::AfterCalls(u32::try_from(self.calls()).unwrap_or(u32::MAX));

        let elapsed = self.now.since(Time::ZERO);
        // The length of a plan is limited, so outages that do not fit are dropped.
        let free_entries = self.faults.shown_in_trace.free_entries();
        for outage in self.scenario.fault.plan.outages.iter().take(free_entries) {
            let outage = Outage { from: outage.from + elapsed, until: outage.until + elapsed, ..*outage };
            self.faults.simulator_plan.outages.push(outage);
            self.faults.shown_in_trace.add_outage(outage);
        }
    }
}

impl LiveFaults {
    pub(super) fn new(scenario: &Scenario, schedule: FaultSchedule) -> Self {
        let mut simulator_plan = scenario.fault.plan.clone();
        let mut shown_in_trace = ShownFault::new(scenario.fault.clone());
        // `Every` and `Chance` use only the plan's first entry, and choose their calls during the run.
        if schedule != FaultSchedule::AsPlanned {
            simulator_plan.calls.truncate(1);
            shown_in_trace.clear_calls();
        }
        Self {
            scenario_entry_count: simulator_plan.calls.len(),
            simulator_plan,
            schedule,
            plan_start: PlanStart::FirstCall,
            armed: None,
            is_next_call_spared: false,
            shown_in_trace,
        }
    }

    pub(super) const fn simulator_plan(&self) -> &FaultPlan {
        &self.simulator_plan
    }

    /// Moves the rest of the plan to the calls after this one.
    fn leave_out_of_plan(&mut self, call: u32) {
        self.plan_start = match self.plan_start {
            PlanStart::FirstCall => PlanStart::AfterCalls(1),
            PlanStart::AfterCalls(skipped) => PlanStart::AfterCalls(skipped + 1),
            PlanStart::Suspended => PlanStart::Suspended,
        };
        // These entries return to the trace under their real numbers, once their calls arrive.
        self.shown_in_trace.clear_calls_from(call);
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

        // The trace starts with the scenario's plan. Only a schedule or a restart can move an entry to another call.
        let may_have_moved = self.schedule != FaultSchedule::AsPlanned || self.plan_start != PlanStart::FirstCall;
        if may_have_moved {
            self.shown_in_trace.set_call(call, Some(&entries[index]));
        }
        Some(index)
    }

    /// Gives a call the first entry of an armed fault. Returns its index in `simulator_plan`.
    fn inject_armed(&mut self, fault: &Fault, call: u32) -> Option<usize> {
        self.shown_in_trace.set_armed_call(call, fault);
        // A fault without an entry, such as `none`, spares this call.
        let entry = fault.plan.calls.first()?;
        // Reuse an equal entry, so that the plan does not grow.
        let is_equal_apart_from_call = |other: &CallFault| CallFault { call: entry.call, ..*other } == *entry;
        Some(find_or_push(&mut self.simulator_plan.calls, is_equal_apart_from_call, || *entry))
    }
}

/// A number from 0 to 1, which depends only on the seed and the call.
fn random_fraction(seed: u32, call: u32) -> f64 {
    draw::share(draw::bits(u64::from(seed), Stream::CallFault, u64::from(call)))
}

/// The fault that the trace shows. Its plan grows as the calls come. For example, if every third call loses its
/// response, the plan gains an entry for call 3, and later another for call 6.
#[derive(Debug)]
struct ShownFault {
    fault: Fault,
    /// Whether the trace needs a new copy of `fault`.
    has_changed: bool,
}

impl ShownFault {
    /// Starts with the scenario's fault, which a new trace shows already.
    const fn new(fault: Fault) -> Self {
        Self { fault, has_changed: false }
    }

    /// A copy of the fault, if it has changed since the last copy was taken.
    fn take_update(&mut self) -> Option<Fault> {
        std::mem::take(&mut self.has_changed).then(|| self.fault.clone())
    }

    /// Shows `entry` as the fault of a call. `None` means that the call has no fault.
    ///
    /// A plan limits both its call numbers and its length. An entry that exceeds either limit is not listed.
    fn set_call(&mut self, call: u32, entry: Option<&CallFault>) {
        let Ok(call) = Call::try_from(u64::from(call)) else { return };
        self.fault.plan.calls.retain(|other| other.call != call);
        if self.free_entries() > 0 {
            self.fault.plan.calls.extend(entry.map(|entry| CallFault { call, ..*entry }));
        }
        self.has_changed = true;
    }

    /// Shows a fault that the user has armed for this one call.
    fn set_armed_call(&mut self, call: u32, armed: &Fault) {
        let entry = armed.plan.calls.first();
        self.set_call(call, entry);

        match (entry, self.fault.plan.len()) {
            // The armed fault describes the whole plan.
            (Some(_), 1) | (None, 0) => self.fault.name.clone_from(&armed.name),
            (Some(_), _) => self.fault.name = Text::new("several faults"),
            // The user has armed `none` in a run that has other faults, so their name stays.
            (None, _) => {}
        }
    }

    fn add_outage(&mut self, outage: Outage) {
        self.fault.plan.outages.push(outage);
        self.has_changed = true;
    }

    fn clear_calls(&mut self) {
        self.fault.plan.calls.clear();
        self.has_changed = true;
    }

    fn clear_calls_from(&mut self, first: u32) {
        let count = self.fault.plan.calls.len();
        self.fault.plan.calls.retain(|entry| entry.call.get() < first);
        self.has_changed |= self.fault.plan.calls.len() < count;
    }

    fn clear_outages(&mut self) {
        self.fault.plan.outages.clear();
        self.has_changed = true;
    }

    /// How many more call faults and outages fit in the plan.
    fn free_entries(&self) -> usize {
        Fault::LONGEST_PLAN.saturating_sub(self.fault.plan.len())
    }
}
