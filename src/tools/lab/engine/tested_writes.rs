//! Which writes did a run test, and did it leave one untested that it should have tested?
//!
//! A run that is aimed at a [`Write`] must hit that write. Suppose that the fault-free run got a 401 before three
//! charges, so that the first charge was the second request. If the next run has no 401, its fault hits the second
//! charge. The first charge has then *moved*, and the run can be repeated with the position that it had this time.
//!
//! Without a fault-free run, the lab looks only for the first write. A later write of another kind stays untested.

use std::collections::HashSet;

use retryscope_core::trace::Verdict;

use super::aim::AimedWrite;
use super::route::Routes;
use super::state::EngineState;
use super::write::{Write, WriteEvidence};
use super::{TestShortfall, call_index};
use crate::evidence::Assessment;

/// A fault with a schedule may hit any number of routes.
const NAMES_MAX: usize = 20;

/// A write that got no fault. It fails a run that nothing else fails, because the report names one problem at a time.
#[derive(Clone, Debug)]
pub(crate) struct UntestedWrite {
    pub name: String,
    pub shortfall: TestShortfall,
}

impl UntestedWrite {
    pub(crate) fn reason(&self) -> String {
        format!("the write {} is untested, because {}", self.name, self.shortfall.reason())
    }
}

impl EngineState {
    /// The names of the requests that got the fault.
    pub(super) fn faulted_writes(&self, assessment: &Assessment, routes: &Routes<'_>) -> Vec<String> {
        if self.simulator.faulted_calls().next().is_none() {
            return Vec::new();
        }
        if let Some(aimed) = self.aimed_write()
            && let Some(task) = aimed.faulted_task()
        {
            let has_hit = self.has_hit_aimed_write(assessment);
            return vec![if has_hit { aimed.write.name().to_owned() } else { self.name_of_task(task, routes) }];
        }

        // The search may have hit a login on its way to the write.
        let ledger = self.ledger();
        let mut kinds = HashSet::new();
        let calls = self.simulator.faulted_calls().map(call_index);
        let first_of_each_kind = calls.filter(|call| kinds.insert(ledger.kind_of_call(*call))).take(NAMES_MAX);
        let (reads, writes): (Vec<_>, Vec<_>) =
            first_of_each_kind.partition(|call| ledger.succeeded_without_effect(*call));

        let mut names = Vec::new();
        for call in if writes.is_empty() { reads } else { writes } {
            let name = routes.of_call(call).name();
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    /// `untested_calls` are the first calls of the tasks that no fault touched.
    pub(super) fn untested_write(
        &self,
        assessment: &Assessment,
        untested_calls: &[usize],
        routes: &Routes<'_>,
    ) -> Option<UntestedWrite> {
        if let Some(AimedWrite { write, .. }) = self.aimed_write() {
            let missed = UntestedWrite { name: write.name().to_owned(), shortfall: TestShortfall::AimedWriteMissed };
            return if self.has_hit_aimed_write(assessment) { None } else { Some(missed) };
        }

        let run = &self.current_run;
        let can_baseline_help =
            run.fault_aim.is_aimed(&self.setup) && run.has_started_client && run.earlier_baseline.is_none();
        if !can_baseline_help {
            return None;
        }
        let call = self.ledger().first_write_of_untested_kind(untested_calls)?;
        Some(UntestedWrite { name: routes.of_call(call).name(), shortfall: TestShortfall::OtherKindUntested })
    }

    /// The aimed write at its position in this run, if the fault missed it.
    pub(super) fn moved_write(&self, assessment: &Assessment) -> Option<Write> {
        let aimed @ AimedWrite { write, .. } = self.aimed_write()?;
        if self.has_hit_aimed_write(assessment) {
            return None;
        }
        let task = write.find(self.ledger())?;
        // The fault may also have hit a challenge that belongs to the write's own task.
        let moved = self.moved_to(task, write);
        let has_moved = aimed.faulted_task() != Some(task) || moved.challenges != write.challenges;
        has_moved.then_some(moved)
    }

    /// False if the run is not aimed at a write.
    pub(super) fn has_hit_aimed_write(&self, assessment: &Assessment) -> bool {
        let Some(aimed @ AimedWrite { write, .. }) = self.aimed_write() else { return false };
        let Some(task) = aimed.faulted_task() else { return false };
        let ledger = self.ledger();
        if !ledger.was_faulted(task) || !write.is_in_place_of(task, ledger) {
            return false;
        }
        if write.evidence != WriteEvidence::Effect || ledger.has_effect(task) || ledger.may_have_lost_credit(task) {
            return true;
        }

        // The task has no effect. It was the write if a retry that looks like another task has taken its place, or if
        // the fault made the client lose it. Otherwise it only read.
        let has_retry_taken_over = ledger.failed_for_client(task) && write.is_kind_complete(ledger);
        let is_lost = assessment.verdict != Some(Verdict::ExactlyOnce)
            && !ledger.succeeded_without_effect(ledger.first_call_of(task));
        has_retry_taken_over || is_lost
    }

    pub(super) fn aimed_write(&self) -> Option<&AimedWrite> {
        self.current_run.fault_aim.aimed_write(&self.setup)
    }
}
