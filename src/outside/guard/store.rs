//! The guard's interface to its journal, which has a record of each tool call to a server.
//!
//! A [`Store`] runs transactions, and each transaction reads and writes a [`Table`]. The real journal implements both
//! with `SQLite`, and the tests implement them in memory. Several guard processes can share one journal.
//!
//! A *task* here is MCP's background job, whose id a tool returns in place of a result.

use super::decision::{EarlierCall, NewCall};
use super::error::JournalError;
use super::record::{CallId, Change, Client, Outcome, ProcessId, Record, State, Timestamp};

pub(super) type Result<T> = std::result::Result<T, JournalError>;

/// What a commit must survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Durability {
    SurvivesPowerLoss,
    /// Enough for a change whose loss would only make the guard more cautious. It saves a disk flush.
    SurvivesProcessCrash,
}

pub(super) trait Store {
    /// Runs `work` with exclusive access, and commits if it succeeds.
    fn transaction<T>(&mut self, durability: Durability, work: impl FnOnce(&mut dyn Table) -> Result<T>) -> Result<T>;
}

/// The large fields of a record, as JSON text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Payload {
    pub(super) arguments: String,
    /// The server's latest JSON-RPC response.
    pub(super) response: Option<String>,
}

/// Selects the records to read or update.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Target {
    Call(CallId),
    /// The call that returned this task id to this client. See [`Table::find_task`].
    Task(String, Client),
    /// All calls with a [`Record::warn_until`], such as one whose error has just reached the client.
    WithWarningPeriod,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Update {
    pub(super) target: Target,
    pub(super) change: Change,
    /// The response to store with [`Change::Finish`] or [`Change::LoseTask`].
    pub(super) response: Option<String>,
}

impl Update {
    pub(super) const fn new(target: Target, change: Change) -> Self {
        Self { target, change, response: None }
    }

    pub(super) const fn of_call(id: CallId, change: Change) -> Self {
        Self::new(Target::Call(id), change)
    }
}

pub(super) trait Table {
    /// The records that can affect `call`, oldest first. It may include others of the same tool.
    fn records_affecting(&self, call: &NewCall) -> Result<Vec<Record>>;
    /// For [`Target::Task`], this ignores the client, and returns every call with that task id.
    fn select(&self, target: &Target) -> Result<Vec<Record>>;
    fn payload(&self, id: CallId) -> Result<Payload>;
    /// Returns the new id, which was never used before.
    fn insert(&mut self, record: &Record, arguments: &str) -> Result<CallId>;
    /// Saves a record, and restarts its retention.
    fn save(&mut self, record: &Record) -> Result<()>;
    fn set_arguments(&mut self, id: CallId, arguments: &str) -> Result<()>;
    fn set_response(&mut self, id: CallId, response: Option<&str>) -> Result<()>;
    /// Stops the results of this server's calls from answering retries, except that of `write`. A write may undo other
    /// calls: after "light on" and "light off", another "light on" must not get the first result.
    fn mark_results_outdated_except(&mut self, write: Option<CallId>) -> Result<()>;
    fn is_alive(&self, process: ProcessId) -> bool;

    /// Like [`Self::mark_results_outdated_except`], for a write that has no record.
    fn mark_all_results_outdated(&mut self) -> Result<()> {
        self.mark_results_outdated_except(None)
    }

    fn find(&self, target: &Target) -> Result<Option<Record>> {
        Ok(self.select(target)?.pop())
    }

    /// The call that started a task. Servers may number their tasks, so another client's task can have the same id. The
    /// returned record may have lost its `environment`, which [`Self::update`] then saves.
    fn find_task(&self, task_id: &str, client: &Client) -> Result<Option<Record>> {
        let with_same_id = self.select(&Target::Task(task_id.to_owned(), *client))?;
        // A record is *local* to a client with the same directory and environment variables. A restart may change
        // those, so a client may also follow any task whose guard has exited.
        let candidates = with_same_id.into_iter().filter(|record| {
            record.sender == client.process || record.is_local_to(client) || !self.is_alive(record.sender)
        });
        // Prefer a call that this process sent, then a local call, and then the latest.
        let best =
            candidates.max_by_key(|record| (record.sender == client.process, record.is_local_to(client), record.id));
        let Some(mut record) = best else { return Ok(None) };

        if !record.is_local_to(client) {
            // For example, the task was started in `/a`, and is polled from `/b`. Its result must answer no retry from
            // either directory, and a record without an environment matches no client.
            record.environment = None;
        }
        Ok(Some(record))
    }

    /// Adds the facts that depend on the time and on live processes. For example, a running call whose guard has died
    /// is unknown.
    fn with_current_state(&self, mut record: Record, now: Timestamp) -> EarlierCall {
        let is_alive = |process| self.is_alive(process);
        // If the guard that sent the call has died, its client has lost its request, even if a request in another
        // process still waits.
        record.was_abandoned |= !is_alive(record.sender);
        EarlierCall { state: record.state_at(now, is_alive), is_awaited: record.is_awaited(now, is_alive), record }
    }

    /// Applies a change to each record that its target selects. There may be none, because records expire.
    fn update(&mut self, update: &Update) -> Result<()> {
        let records = match &update.target {
            Target::Task(task_id, client) => Vec::from_iter(self.find_task(task_id, client)?),
            target => self.select(target)?,
        };

        // A write that ends may have undone other calls, even if its own record has expired or ignores this change.
        // `LoseTask` is an end too: the server no longer knows the task.
        if matches!(update.change, Change::Finish { .. } | Change::LoseTask) {
            self.mark_results_outdated_except(records.first().map(|record| record.id))?;
        }

        records.into_iter().try_for_each(|record| self.update_record(record, update))
    }

    fn update_record(&mut self, mut record: Record, update: &Update) -> Result<()> {
        // `Applied` means that a person has confirmed the effect.
        let had_succeeded = record.state.is_success() || record.state == State::Applied;
        let is_change_accepted = record.apply(&update.change);
        if !is_change_accepted {
            return Ok(());
        }
        self.save(&record)?;

        match update.change {
            Change::Finish { outcome: Outcome::Success | Outcome::DisputedSuccess, .. } => {
                self.set_response(record.id, update.response.as_deref())?;
                // After "create folder" succeeds, the repeat of a failed "write file" needs no warning.
                let end_warning_period = Change::LaterWrite { directory: record.directory, sent_at: record.started_at };
                self.update(&Update::new(Target::WithWarningPeriod, end_warning_period))
            }
            Change::Finish { .. } | Change::LoseTask => self.set_response(record.id, update.response.as_deref()),
            Change::Resolve(_) => {
                // A person has checked the call. The stored response is kept only if it and the person agree on a
                // success, because an error or a task id must not be replayed as the result.
                let confirms_success = had_succeeded && record.state == State::Applied;
                if confirms_success { Ok(()) } else { self.set_response(record.id, None) }
            }
            _ => Ok(()),
        }
    }
}
