//! The fault that the trace shows for a run with real clients: a name, and a plan of what goes wrong.
//!
//! Such a run can choose its faults as the calls come, so the plan grows. For example, if every third call loses its
//! response, the plan gains an entry for call 3, and later another for call 6.

use crate::model::fault::{Call, CallFault, Outage};
use crate::model::{Fault, Text};

#[derive(Debug)]
pub(super) struct ShownFault {
    fault: Fault,
    /// Whether the trace needs a new copy of `fault`.
    has_changed: bool,
}

impl ShownFault {
    /// Starts with the scenario's fault, which a new trace shows already.
    pub(super) const fn new(fault: Fault) -> Self {
        Self { fault, has_changed: false }
    }

    /// A copy of the fault, if it has changed since the last copy was taken.
    pub(super) fn take_update(&mut self) -> Option<Fault> {
        std::mem::take(&mut self.has_changed).then(|| self.fault.clone())
    }

    /// Shows `entry` as the fault of a call. `None` means that the call has no fault.
    ///
    /// A plan limits both its call numbers and its length. An entry that exceeds either limit is not listed.
    pub(super) fn set_call(&mut self, call: u32, entry: Option<&CallFault>) {
        let Ok(call) = Call::try_from(u64::from(call)) else { return };
        self.fault.plan.calls.retain(|other| other.call != call);
        if self.free_entries() > 0 {
            self.fault.plan.calls.extend(entry.map(|entry| CallFault { call, ..*entry }));
        }
        self.has_changed = true;
    }

    /// Shows a fault that the user has *armed*: chosen during the run, for this one call.
    pub(super) fn set_armed_call(&mut self, call: u32, armed: &Fault) {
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

    pub(super) fn add_outage(&mut self, outage: Outage) {
        self.fault.plan.outages.push(outage);
        self.has_changed = true;
    }

    pub(super) fn clear_calls(&mut self) {
        self.fault.plan.calls.clear();
        self.has_changed = true;
    }

    pub(super) fn clear_outages(&mut self) {
        self.fault.plan.outages.clear();
        self.has_changed = true;
    }

    /// How many more call faults and outages fit in the plan.
    pub(super) fn free_entries(&self) -> usize {
        Fault::LONGEST_PLAN.saturating_sub(self.fault.plan.len())
    }
}
