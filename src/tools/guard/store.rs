//! The guard's interface to its journal, which has a record of each tool call to a server.
//!
//! A [`JournalStore`] runs transactions, and each transaction reads and writes a [`JournalTable`]. The real journal
//! implements both with `SQLite`, and the tests implement them in memory. Several guard processes can share one
//! journal.
//!
//! Most changes to the journal are a [`JournalUpdate`], such as "call 7 has finished, with this response". They
//! are applied in the same way for both implementations.

use super::decision::{DecisionInput, EarlierCall, NewRequest};
use super::error::JournalError;
use super::record::{
    CallId, Client, DirectoryId, EXITED_PROCESS, GuardProcessId, Record, RecordChange, Resolution, State, Timestamp,
};
use super::tool_kind::ToolKind;

pub(super) type Result<T> = std::result::Result<T, JournalError>;

/// What a commit must survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Durability {
    SurvivesPowerLoss,
    /// Enough for a change whose loss cannot let a duplicate through. It saves a disk flush.
    SurvivesProcessCrash,
}

pub(super) trait JournalStore {
    /// Runs `work` with exclusive access, and commits if it succeeds.
    fn transaction<T>(
        &mut self,
        durability: Durability,
        work: impl FnOnce(&mut dyn JournalTable) -> Result<T>,
    ) -> Result<T>;

    /// Runs `work` without exclusive access, so that it never waits for another guard. `None` if that fails.
    fn read<T>(&self, work: impl FnOnce(&dyn JournalTable) -> Result<T>) -> Option<T>;
}

/// The large fields of a record, as JSON text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct CallPayload {
    pub(super) arguments: String,
    /// The server's latest JSON-RPC response.
    pub(super) response: Option<String>,
}

/// Selects the records to read or update.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum RecordSelector {
    Call(CallId),
    /// The call that started a [task](crate::guard). Task ids are not unique, so the `client` that asks about the task
    /// helps to find the right call.
    BackgroundTask {
        task_id: String,
        client: Client,
    },
    /// The calls from a directory whose [warning period](crate::guard) a later write can end.
    AwaitingFix(DirectoryId),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct JournalUpdate {
    pub(super) selector: RecordSelector,
    pub(super) change: RecordChange,
    /// The response to store with [`RecordChange::SendEnded`] or [`RecordChange::ServerForgotTask`].
    pub(super) response: Option<String>,
}

impl JournalUpdate {
    pub(super) const fn new(selector: RecordSelector, change: RecordChange) -> Self {
        Self { selector, change, response: None }
    }

    pub(super) const fn for_call(id: CallId, change: RecordChange) -> Self {
        Self::new(RecordSelector::Call(id), change)
    }

    /// Tells earlier calls that a write from this working directory has succeeded, and may have fixed the cause of
    /// their errors. After "create folder", the repeat of a failed "write file" there needs no warning.
    pub(super) const fn end_warning_periods_after_write(
        directory: DirectoryId,
        sent_at: Timestamp,
        tool_kind: ToolKind,
    ) -> Self {
        let change = RecordChange::LaterWriteSucceeded { directory, sent_at, tool_kind };
        Self::new(RecordSelector::AwaitingFix(directory), change)
    }
}

/// The records of the calls to one server.
pub(super) trait JournalTable {
    /// The calls that can affect the decision, oldest first. It may include others of the same tool, also on other
    /// servers.
    fn calls_affecting(&self, input: &DecisionInput<'_>, now: Timestamp) -> Result<Vec<EarlierCall>>;
    /// At least those records, of any server, that [`RecordChange::OtherCallSent`] from this client can change.
    fn records_awaiting_other_call(&self, client: &Client, now: Timestamp) -> Result<Vec<Record>>;
    /// For [`RecordSelector::BackgroundTask`], this returns every call with that task id. [`Self::update`] then picks
    /// the client's.
    fn select(&self, selector: &RecordSelector) -> Result<Vec<Record>>;
    fn payload(&self, id: CallId) -> Result<CallPayload>;
    /// Returns the new id, which was never used before.
    fn insert(&mut self, record: &Record, arguments: &str) -> Result<CallId>;
    /// Saves a record. The time until the record expires starts again.
    fn save(&mut self, record: &Record) -> Result<()>;
    fn delete(&mut self, id: CallId) -> Result<()>;
    fn set_arguments(&mut self, id: CallId, arguments: &str) -> Result<()>;
    fn set_response(&mut self, id: CallId, response: Option<&str>) -> Result<()>;
    /// Marks the stored result of every call except `spared` as [outdated](crate::guard), so that it is not replayed to
    /// a retry.
    fn mark_results_outdated_except(&mut self, spared: Option<CallId>) -> Result<()>;
    fn is_process_alive(&self, process: GuardProcessId) -> bool;

    fn mark_all_results_outdated(&mut self) -> Result<()> {
        self.mark_results_outdated_except(None)
    }

    /// The record of a selector that names one call. If several records match, as when a task id was reused, this is
    /// the last that [`Self::select`] returns.
    fn find(&self, selector: &RecordSelector) -> Result<Option<Record>> {
        Ok(self.select(selector)?.pop())
    }

    /// Adds the facts that depend on the time and on live processes. For example, a running call whose guard has died
    /// is unknown.
    fn with_current_state(&self, mut record: Record, now: Timestamp) -> EarlierCall {
        let is_alive = |process| self.is_process_alive(process);
        // If the guard that sent the call has died, its client may have got no result, and may send a reworded retry.
        // The flag `client_may_have_given_up` makes such a retry get a warning. A dead guard cannot set the flag, so it
        // is set here. The same holds for a guard in which a copy was waiting.
        let has_lost_copy = record.waiting_copy_process.is_some_and(|process| !is_alive(process));
        let is_sender_alive = is_alive(record.sending_process);
        let is_awaited_by_client = record.is_awaited_by_client(now, is_alive);
        let may_client_have_missed_reply =
            record.client_may_have_given_up || has_lost_copy || (record.has_open_request() && !is_awaited_by_client);
        record.client_may_have_given_up |= !is_sender_alive || has_lost_copy;
        EarlierCall {
            current_state: record.state_at(now, is_alive),
            is_awaited_by_client,
            has_lost_its_request: record.has_lost_its_request(is_alive),
            is_on_other_server: false,
            is_sender_alive,
            may_client_have_missed_reply,
            record,
        }
    }

    /// The records that change because a tool call of `client` goes to the server, in their new form. `request` is that
    /// call, unless it is relayed.
    fn records_changed_by_call(
        &self,
        client: &Client,
        request: Option<&NewRequest>,
        now: Timestamp,
    ) -> Result<Vec<Record>> {
        let change = RecordChange::OtherCallSent { directory: client.directory };
        let mut changed = Vec::new();
        for mut record in self.records_awaiting_other_call(client, now)? {
            let is_same_call =
                request.is_some_and(|request| request.tool == record.tool && request.is_same_operation(&record));
            let state = record.state_at(now, |process| self.is_process_alive(process));
            let has_ended = !matches!(state, State::Running | State::BackgroundTask);
            if has_ended && !is_same_call && record.apply(&change) {
                changed.push(record);
            }
        }
        Ok(changed)
    }

    /// Records that a tool call of `client` goes to the server, which ends the [repeated warnings](crate::guard) about
    /// other calls.
    fn note_call_sent(&mut self, client: &Client, request: Option<&NewRequest>, now: Timestamp) -> Result<()> {
        self.records_changed_by_call(client, request, now)?.iter().try_for_each(|record| self.save(record))
    }

    /// Applies a change to each record that its selector matches. There may be none, because records expire.
    fn update(&mut self, update: &JournalUpdate) -> Result<()> {
        apply(self, update)
    }
}

/// For example, the server reports that call 7, "create folder", has succeeded:
///
/// 1. Call 7 may have undone an earlier "delete folder". So the stored results of other calls become outdated.
/// 2. Call 7's record gets its new state, and its response is stored for a retry.
/// 3. Call 7 may have fixed the cause of a failed "write file". So that call's warning period ends.
///
/// A call that runs as a task also ends if the server forgets the task.
fn apply(journal: &mut (impl JournalTable + ?Sized), update: &JournalUpdate) -> Result<()> {
    let records = records_to_update(journal, &update.selector)?;

    // Whenever a call ends, mark the results of the other calls as outdated. To be safe, do so even if the call was
    // rejected, or has no record to update. A wrong replay would silently lose a write.
    let ends_call = matches!(update.change, RecordChange::SendEnded { .. } | RecordChange::ServerForgotTask);
    if ends_call {
        // Such an update is about a single call, so there is at most one record.
        let ended_call = records.first().map(|record| record.id);
        journal.mark_results_outdated_except(ended_call)?;
    }

    records.into_iter().try_for_each(|record| apply_to_record(journal, record, update))
}

fn apply_to_record(
    journal: &mut (impl JournalTable + ?Sized),
    mut record: Record,
    update: &JournalUpdate,
) -> Result<()> {
    let had_confirmed_effect = record.state.has_confirmed_effect();
    // A guard that has exited needs no warning of its own, so this warning can count for all clients.
    if matches!(update.change, RecordChange::ClientWarned { .. })
        && !journal.is_process_alive(record.latest_request_process)
    {
        record.latest_request_process = EXITED_PROCESS;
    }
    // A record ignores a change that no longer applies, such as an error after a success.
    let is_change_accepted = record.apply(&update.change);
    if !is_change_accepted {
        return Ok(());
    }
    journal.save(&record)?;

    match &update.change {
        RecordChange::SendEnded { outcome, tool_kind, .. } if outcome.state().is_success() => {
            journal.set_response(record.id, update.response.as_deref())?;
            // This write may have fixed the cause of earlier failures, whose repeats then need no warning.
            let Some(directory) = record.directory.id() else { return Ok(()) };
            let tool_kind = tool_kind.unwrap_or_else(|| ToolKind::of_name(&record.tool));
            journal.update(&JournalUpdate::end_warning_periods_after_write(directory, record.started_at, tool_kind))
        }
        RecordChange::SendEnded { .. } | RecordChange::ServerForgotTask => {
            journal.set_response(record.id, update.response.as_deref())
        }
        RecordChange::ResolvedByPerson(resolution) => {
            // A person has checked whether the call took effect. Keep the stored response only if the person confirms
            // a known success. Any other response, such as "timed out", must no longer be replayed.
            let confirms_success = had_confirmed_effect && *resolution == Resolution::Applied;
            if confirms_success { Ok(()) } else { journal.set_response(record.id, None) }
        }
        _ => Ok(()),
    }
}

/// Returns all the selected records, but at most one for a task. A task's ID may match several calls, because guards
/// share the journal, and each guard's server may number its tasks from 1. If the match is doubtful, the returned
/// record is changed to forbid a replay.
fn records_to_update(journal: &(impl JournalTable + ?Sized), selector: &RecordSelector) -> Result<Vec<Record>> {
    let selected = journal.select(selector)?;
    let RecordSelector::BackgroundTask { client, .. } = selector else { return Ok(selected) };

    let Some(mut record) = guess_task_call(journal, selected, client) else { return Ok(Vec::new()) };
    // Never replay the result if the guess is doubtful. For example, task "1" was started in the directory `/a`, but a
    // client in `/b` fetches it, and may mean another task "1".
    if !record.matches_directory_and_environment(client) {
        record.forbid_replay();
    }
    Ok(vec![record])
}

/// The call whose task `client` is most likely asking about. A client is recognised by its directory and environment.
fn guess_task_call(
    journal: &(impl JournalTable + ?Sized),
    records_with_task_id: Vec<Record>,
    client: &Client,
) -> Option<Record> {
    let this_guard = client.process;
    let candidates = records_with_task_id.into_iter().filter(|record| {
        if record.sending_process == this_guard || record.matches_directory_and_environment(client) {
            return true;
        }
        // If the call's guard has exited, its client may have restarted with another directory or environment.
        !journal.is_process_alive(record.sending_process)
    });
    // Prefer a call that this guard sent, then one from the same directory and environment, and then the latest.
    candidates.max_by_key(|record| {
        (record.sending_process == this_guard, record.matches_directory_and_environment(client), record.id)
    })
}
