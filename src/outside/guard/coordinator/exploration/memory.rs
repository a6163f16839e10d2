//! A journal in memory, which can be cloned and compared. It stores no arguments.

use std::collections::BTreeMap;

use super::Defect;
use crate::guard::decision::Call;
use crate::guard::record::{CallId, ProcessId, Record};
use crate::guard::store::{Durability, Payload, Result, Store, Table, Target};

#[derive(Clone, Default, Hash)]
pub(super) struct Memory {
    pub(super) calls: BTreeMap<CallId, (Record, Payload)>,
    pub(super) alive: [ProcessId; 2],
    pub(super) defect: Option<Defect>,
}

impl Store for Memory {
    fn transaction<T>(&mut self, _: Durability, work: impl FnOnce(&mut dyn Table) -> Result<T>) -> Result<T> {
        work(self)
    }
}

impl Table for Memory {
    fn related(&self, call: &Call) -> Result<Vec<Record>> {
        let records = self.calls.values().map(|(record, _)| record);
        Ok(records.filter(|record| record.relevant_until() > call.arrived_at).cloned().collect())
    }

    fn select(&self, target: &Target) -> Result<Vec<Record>> {
        let is_selected = |record: &&Record| match target {
            Target::Call(id) => record.id == *id,
            Target::Held => record.held_until.is_some(),
            Target::Task(..) => false,
        };
        Ok(self.calls.values().map(|(record, _)| record).filter(is_selected).cloned().collect())
    }

    fn payload(&self, id: CallId) -> Result<Payload> {
        Ok(self.calls[&id].1.clone())
    }

    fn insert(&mut self, record: &Record, _: &str) -> Result<CallId> {
        let id = self.calls.keys().last().map_or(1, |last| last + 1);
        self.calls.insert(id, (Record { id, ..record.clone() }, Payload::default()));
        Ok(id)
    }

    fn save(&mut self, record: &Record) -> Result<()> {
        let mut record = record.clone();
        for warning in &mut record.warnings {
            warning.is_repeat |= self.defect == Some(Defect::CountsWarningToOtherCall);
            warning.is_foreign &= self.defect != Some(Defect::CountsForeignWarning);
        }
        if self.defect == Some(Defect::ForgetsWarnings) {
            record.warnings.clear();
        }
        let (stored, _) = self.calls.get_mut(&record.id).unwrap();
        *stored = record;
        Ok(())
    }

    fn set_arguments(&mut self, _: CallId, _: &str) -> Result<()> {
        Ok(())
    }

    fn set_response(&mut self, id: CallId, response: Option<&str>) -> Result<()> {
        self.calls.get_mut(&id).unwrap().1.response = response.map(str::to_owned);
        Ok(())
    }

    fn supersede_all_but(&mut self, own: Option<CallId>) -> Result<()> {
        for (record, _) in self.calls.values_mut() {
            if Some(record.id) != own && self.defect != Some(Defect::IgnoresLaterWrites) {
                record.replay_until = None;
            }
        }
        Ok(())
    }

    fn is_alive(&self, process: ProcessId) -> bool {
        self.alive.contains(&process)
    }
}
