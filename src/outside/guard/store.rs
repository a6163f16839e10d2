//! Transactions on the records of one server. The journal implements them, and so does the exploration in the tests.

use super::decision::{Call, Earlier};
use super::error::JournalError;
use super::record::{CallId, Change, Client, Outcome, ProcessId, Record, State, Timestamp};

pub(super) type Result<T> = std::result::Result<T, JournalError>;

/// What a commit must survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Durability {
    PowerLoss,
    /// Enough for a change whose loss would only make the guard more cautious. It saves a disk flush.
    ProcessCrash,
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

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Target {
    Call(CallId),
    /// The call that returned this task id to this client. See [`Table::find_task`].
    Task(String, Client),
    /// The calls after which the same operation is withheld once, although their result was seen.
    Held,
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
    fn related(&self, call: &Call) -> Result<Vec<Record>>;
    /// For a task, it returns the calls of all clients that have its id.
    fn select(&self, target: &Target) -> Result<Vec<Record>>;
    fn payload(&self, id: CallId) -> Result<Payload>;
    /// Returns the new id, which was never used before.
    fn insert(&mut self, record: &Record, arguments: &str) -> Result<CallId>;
    /// Saves a record, and restarts its retention.
    fn save(&mut self, record: &Record) -> Result<()>;
    fn set_arguments(&mut self, id: CallId, arguments: &str) -> Result<()>;
    fn set_response(&mut self, id: CallId, response: Option<&str>) -> Result<()>;
    /// Marks the results of this server's other calls as out of date, because the write `own` is about to be sent or
    /// has ended, and may undo them. `own` is `None` for a write without a record.
    fn supersede_all_but(&mut self, own: Option<CallId>) -> Result<()>;
    fn is_alive(&self, process: ProcessId) -> bool;

    fn find(&self, target: &Target) -> Result<Option<Record>> {
        Ok(self.select(target)?.pop())
    }

    /// The call that started a task. Servers may number their tasks, so another client's task can have the same id.
    ///
    /// A client may follow a task after a restart that changed its environment, if the first guard has exited.
    fn find_task(&self, target: &Target, client: &Client) -> Result<Option<Record>> {
        let is_own = |record: &Record| record.sender == client.process;
        let mut records = self.select(target)?;
        records.retain(|record| is_own(record) || record.is_local_to(client) || !self.is_alive(record.sender));
        let mut found = records.into_iter().max_by_key(|it| (is_own(it), it.is_local_to(client), it.id));
        if let Some(record) = found.as_mut().filter(|record| !record.is_local_to(client)) {
            // Its call and its result will come from different places, so the result is shared with neither.
            record.environment = None;
        }
        Ok(found)
    }

    /// Adds the facts that depend on the time and on live processes. For example, a running call whose guard has died
    /// is unknown.
    fn observe(&self, mut record: Record, now: Timestamp) -> Earlier {
        let is_alive = |process| self.is_alive(process);
        // The sender's own client has lost its request, even if a request in another process still waits.
        record.was_abandoned |= !is_alive(record.sender);
        Earlier { state: record.state_at(now, is_alive), is_awaited: record.is_awaited(now, is_alive), record }
    }

    /// Does nothing if the record has expired.
    fn update(&mut self, update: &Update) -> Result<()> {
        let records = match &update.target {
            Target::Task(_, client) => Vec::from_iter(self.find_task(&update.target, client)?),
            target => self.select(target)?,
        };
        // The write has ended, even if its record has expired or no longer takes a response.
        if matches!(update.change, Change::Finish { .. } | Change::LoseTask) {
            self.supersede_all_but(records.first().map(|record| record.id))?;
        }
        for mut record in records {
            let had_succeeded = record.state.is_success() || record.state == State::Applied;
            if !record.apply(&update.change) {
                continue;
            }
            self.save(&record)?;
            match update.change {
                Change::Finish { .. } | Change::LoseTask => self.set_response(record.id, update.response.as_deref())?,
                // An error or a task handle must not be replayed as the result.
                Change::Resolve(_) if !had_succeeded || record.state == State::NotApplied => {
                    self.set_response(record.id, None)?;
                }
                _ => {}
            }
            if matches!(update.change, Change::Finish { outcome: Outcome::Success | Outcome::DisputedSuccess, .. }) {
                let change = Change::LaterWrite { directory: record.directory, sent_at: record.started_at };
                self.update(&Update::new(Target::Held, change))?;
            }
        }
        Ok(())
    }
}
