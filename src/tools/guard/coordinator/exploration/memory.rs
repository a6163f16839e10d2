//! A journal in memory for the [model checker](super), which clones and hashes it to try every order of events. It
//! stores no arguments. It can be given a deliberate [`Defect`], to test that the checker finds it.
//!
//! Several defects concern warnings. A call's record lists the warnings about it, so that a client that has been warned
//! gets through on its next try.

use std::collections::BTreeMap;

use super::Defect;
use super::world::GUARD_COUNT;
use crate::guard::decision::{DecisionInput, EarlierCall};
use crate::guard::record::{CallId, Client, GuardProcessId, Record, Timestamp};
use crate::guard::store::{CallPayload, Durability, JournalStore, JournalTable, RecordSelector, Result};

#[derive(Clone, Default, Hash)]
pub(super) struct MemoryJournal {
    pub(super) calls: BTreeMap<CallId, StoredCall>,
    /// The current process id of each of the two guards.
    pub(super) live_processes: [GuardProcessId; 2],
    pub(super) defect: Option<Defect>,
    /// Whether each guard has a server of its own. A write then still outdates the results of both.
    pub(super) has_two_servers: bool,
    /// The checker sets this while a guard records the server's response to a write.
    pub(super) is_recording_response: bool,
}

#[derive(Clone, Hash)]
pub(super) struct StoredCall {
    pub(super) record: Record,
    payload: CallPayload,
}

impl MemoryJournal {
    /// Of another server's calls, the real journal finds only those that the request repeats.
    fn finds_on_other_server(&self, record: &Record, is_repeat: bool) -> bool {
        let is_overlooked = self.defect == Some(Defect::OverlooksEndedCallsOfOtherServers) && !record.is_unresolved();
        is_repeat && !is_overlooked
    }
}

impl JournalStore for MemoryJournal {
    fn transaction<T>(&mut self, _: Durability, work: impl FnOnce(&mut dyn JournalTable) -> Result<T>) -> Result<T> {
        work(self)
    }

    fn read<T>(&self, work: impl FnOnce(&dyn JournalTable) -> Result<T>) -> Option<T> {
        work(self).ok()
    }
}

impl JournalTable for MemoryJournal {
    /// Leaves out the same records as the real journal, so that the checker notices if one of them mattered.
    fn calls_affecting(&self, input: &DecisionInput<'_>, now: Timestamp) -> Result<Vec<EarlierCall>> {
        let request = input.new_request;
        let mut calls = Vec::new();
        for StoredCall { record, .. } in self.calls.values() {
            let is_on_other_server =
                self.has_two_servers && record.sending_process % GUARD_COUNT != input.client.process % GUARD_COUNT;
            let is_repeat = record.arguments_digest == request.arguments_digest;
            if is_on_other_server && !self.finds_on_other_server(record, is_repeat) {
                continue;
            }
            let is_warned_under_strict = input.safety.is_strict && !record.warnings_given.is_empty();
            let until = if is_repeat || is_warned_under_strict {
                record.relevant_until()
            } else {
                record.relevant_to_others_until()
            };
            let has_same_identity =
                request.identity_digest.is_some() && record.identity_digest == request.identity_digest;
            let may_reword_identity = request.identity_digest.is_none()
                && record.identity_digest.is_some()
                && record.relevant_until() > request.arrived_at;
            let is_found_by_identity = !is_on_other_server && (has_same_identity || may_reword_identity);
            if until > request.arrived_at || is_found_by_identity {
                let mut call = EarlierCall { is_on_other_server, ..self.with_current_state(record.clone(), now) };
                match self.defect {
                    Some(Defect::OverlooksRepliesOfOtherServers) => call.may_client_have_missed_reply = true,
                    Some(Defect::OverlooksCancellationsOnOtherServers) => call.may_client_have_missed_reply = false,
                    _ => {}
                }
                calls.push(call);
            }
        }
        Ok(calls)
    }

    fn records_awaiting_other_call(&self, _: &Client, now: Timestamp) -> Result<Vec<Record>> {
        if self.defect == Some(Defect::MissesOtherCalls) {
            return Ok(Vec::new());
        }
        let records = self.calls.values().map(|stored| &stored.record);
        Ok(records.filter(|record| record.relevant_until() > now).cloned().collect())
    }

    fn select(&self, selector: &RecordSelector) -> Result<Vec<Record>> {
        let is_selected = |record: &&Record| match selector {
            RecordSelector::Call(id) => record.id == *id,
            RecordSelector::AwaitingFix(_) => record.warning_period_ends_at.is_some(),
            // The checker's server starts no background jobs.
            RecordSelector::BackgroundTask { .. } => false,
        };
        Ok(self.calls.values().map(|stored| &stored.record).filter(is_selected).cloned().collect())
    }

    fn payload(&self, id: CallId) -> Result<CallPayload> {
        Ok(self.calls[&id].payload.clone())
    }

    fn insert(&mut self, record: &Record, _arguments: &str) -> Result<CallId> {
        let id = self.calls.keys().last().map_or(1, |last| last + 1);
        self.calls.insert(id, StoredCall { record: Record { id, ..record.clone() }, payload: CallPayload::default() });
        Ok(id)
    }

    fn save(&mut self, record: &Record) -> Result<()> {
        let stored = &mut self.calls.get_mut(&record.id).unwrap().record;
        stored.clone_from(record);
        for warning in &mut stored.warnings_given {
            match self.defect {
                // `is_repeat` says that the warned request had the same arguments as the call. Only such a warning
                // should let an identical retry through. With this defect, any warning does.
                Some(Defect::AcceptsWarningToOtherArguments) => warning.is_repeat = true,
                // The guard tells clients apart by their environment variables. With this defect, a retry gets through
                // even if the only warning went to another client.
                Some(Defect::AcceptsWarningInOtherEnvironment) => warning.has_other_environment = false,
                Some(Defect::SeesOtherCallEverywhere) => warning.awaits_other_call = false,
                _ => {}
            }
        }
        stored.was_followed_by_other_call |= self.defect == Some(Defect::SeesOtherCallEverywhere);
        if self.defect == Some(Defect::ForgetsWarnings) {
            stored.warnings_given.clear();
        }
        Ok(())
    }

    fn delete(&mut self, id: CallId) -> Result<()> {
        self.calls.remove(&id);
        Ok(())
    }

    fn set_arguments(&mut self, _: CallId, _arguments: &str) -> Result<()> {
        Ok(())
    }

    fn set_response(&mut self, id: CallId, response: Option<&str>) -> Result<()> {
        self.calls.get_mut(&id).unwrap().payload.response = response.map(str::to_owned);
        Ok(())
    }

    fn mark_results_outdated_except(&mut self, spared: Option<CallId>) -> Result<()> {
        // A write may undo earlier calls. So the guard marks their results as outdated when the write starts, and again
        // when its response arrives. `ReplaysAfterOtherWriteEnded` skips the second marking.
        // `ReplaysAfterOtherWriteSent` skips both.
        let ignores_this_end = self.is_recording_response && self.defect == Some(Defect::ReplaysAfterOtherWriteEnded);
        if ignores_this_end || self.defect == Some(Defect::ReplaysAfterOtherWriteSent) {
            return Ok(());
        }
        for StoredCall { record, .. } in self.calls.values_mut() {
            if Some(record.id) != spared {
                record.mark_result_outdated();
            }
        }
        Ok(())
    }

    fn is_process_alive(&self, process: GuardProcessId) -> bool {
        self.live_processes.contains(&process)
    }
}
