//! A journal in memory for the guard's model checker, which clones and hashes it to try every order of events. It
//! stores no arguments. It can be given a deliberate [`Defect`], to test that the checker finds it.

use std::collections::BTreeMap;

use super::Defect;
use crate::guard::decision::NewCall;
use crate::guard::record::{CallId, ProcessId, Record};
use crate::guard::store::{Durability, Payload, Result, Store, Table, Target};

#[derive(Clone, Default, Hash)]
pub(super) struct MemoryJournal {
    pub(super) calls: BTreeMap<CallId, StoredCall>,
    /// The current process id of each of the two guards.
    pub(super) live_processes: [ProcessId; 2],
    pub(super) defect: Option<Defect>,
    /// Tells the end of a write from its start, for [`Defect::IgnoresEndedWrites`].
    pub(super) is_recording_response: bool,
}

#[derive(Clone, Hash)]
pub(super) struct StoredCall {
    pub(super) record: Record,
    payload: Payload,
}

impl Store for MemoryJournal {
    fn transaction<T>(&mut self, _: Durability, work: impl FnOnce(&mut dyn Table) -> Result<T>) -> Result<T> {
        work(self)
    }
}

impl Table for MemoryJournal {
    /// The checker has one server and one tool, so only the time can rule a record out.
    fn records_affecting(&self, call: &NewCall) -> Result<Vec<Record>> {
        let records = self.calls.values().map(|stored| &stored.record);
        Ok(records.filter(|record| record.ignored_from() > call.arrived_at).cloned().collect())
    }

    fn select(&self, target: &Target) -> Result<Vec<Record>> {
        let is_selected = |record: &&Record| match target {
            Target::Call(id) => record.id == *id,
            Target::AllWithWarningPeriod => record.warn_until.is_some(),
            // The checker's server starts no background jobs.
            Target::BackgroundTask(..) => false,
        };
        Ok(self.calls.values().map(|stored| &stored.record).filter(is_selected).cloned().collect())
    }

    fn payload(&self, id: CallId) -> Result<Payload> {
        Ok(self.calls[&id].payload.clone())
    }

    fn insert(&mut self, record: &Record, _: &str) -> Result<CallId> {
        let id = self.calls.keys().last().map_or(1, |last| last + 1);
        self.calls.insert(id, StoredCall { record: Record { id, ..record.clone() }, payload: Payload::default() });
        Ok(id)
    }

    fn save(&mut self, record: &Record) -> Result<()> {
        let stored = &mut self.calls.get_mut(&record.id).unwrap().record;
        stored.clone_from(record);
        for warning in &mut stored.warnings {
            match self.defect {
                // Pretend that the warned request had this call's arguments.
                Some(Defect::CountsWarningToOtherCall) => warning.is_repeat = true,
                // Pretend that the warned client had this call's environment variables.
                Some(Defect::CountsForeignWarning) => warning.has_other_environment = false,
                _ => {}
            }
        }
        if self.defect == Some(Defect::ForgetsWarnings) {
            stored.warnings.clear();
        }
        Ok(())
    }

    fn set_arguments(&mut self, _: CallId, _: &str) -> Result<()> {
        Ok(())
    }

    fn set_response(&mut self, id: CallId, response: Option<&str>) -> Result<()> {
        self.calls.get_mut(&id).unwrap().payload.response = response.map(str::to_owned);
        Ok(())
    }

    fn mark_results_outdated_except(&mut self, spared: Option<CallId>) -> Result<()> {
        let ignores_this_end = self.is_recording_response && self.defect == Some(Defect::IgnoresEndedWrites);
        if ignores_this_end || self.defect == Some(Defect::IgnoresLaterWrites) {
            return Ok(());
        }
        for StoredCall { record, .. } in self.calls.values_mut() {
            if Some(record.id) != spared {
                record.replay_until = None;
            }
        }
        Ok(())
    }

    fn is_alive(&self, process: ProcessId) -> bool {
        self.live_processes.contains(&process)
    }
}
