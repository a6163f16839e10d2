//! The SQL queries on the `calls` table, which has one row for each tool call that a guard has sent.
//!
//! A row holds a [`Record`], the server that it belongs to, and a [`CallPayload`]: the arguments and the response,
//! which can be large and are loaded separately. [`JournalTable`] documents most of the methods.
//!
//! These columns hold time limits:
//!
//! | Column | Until that time | NULL means |
//! |---|---|---|
//! | `replay_until` | A retry may get the stored result. | The result is outdated, as after a later write. |
//! | `held_until` | A repeat is withheld with a warning. | There is no [warning period](crate::guard). |
//! | `relevant_until` | New calls are compared with this call. | It is never NULL. |
//! | `others_until` | So are calls with other arguments. | It is never NULL. |
//! | `repeated_until` | A repeat gets the repeated warning. | No such warning is in force. |
//! | `expires_at` | The row is kept. | The call is *unresolved*: it awaits its result, or a person's check. |

use rusqlite::types::{ToSql, Value, ValueRef};
use rusqlite::{Connection, OptionalExtension as _, Params, Row, params, params_from_iter};

use super::ServerIdentity;
use super::liveness::Liveness;
use super::row::{self, RECORD_COLUMN_COUNT, RECORD_COLUMNS};
use super::search::{self, FoundRecord};
use crate::guard::clock::Clock;
use crate::guard::decision::{DecisionInput, EarlierCall};
use crate::guard::record::{CallId, Client, FINISHED_CALL_RETENTION, GuardProcessId, Record, Timestamp};
use crate::guard::store::{CallPayload, JournalTable, RecordSelector, Result};

/// The table, within a transaction.
pub(in crate::guard) struct CallsTable<'a> {
    pub(super) connection: &'a Connection,
    /// The MCP server behind this guard. The table also holds other guards' calls to other servers.
    pub(super) server: &'a ServerIdentity,
    pub(super) liveness: &'a Liveness,
    pub(super) clock: &'a dyn Clock,
}

impl CallsTable<'_> {
    /// The unresolved records of all servers, oldest first.
    pub(in crate::guard) fn unresolved(&self) -> Result<Vec<Record>> {
        self.query("expires_at IS NULL ORDER BY id", [])
    }

    pub(in crate::guard) fn server_name(&self, id: CallId) -> Result<String> {
        Ok(self.connection.query_row("SELECT server_name FROM calls WHERE id = ?", [id], |row| row.get(0))?)
    }

    /// Returns the number of deleted records.
    pub(super) fn delete_expired(&self) -> Result<usize> {
        Ok(self.connection.execute("DELETE FROM calls WHERE expires_at <= ?", [self.clock.now()])?)
    }

    /// Deletes an exiting guard's finished calls now, in case no guard is running when they expire.
    ///
    /// A finished call is normally kept for [`FINISHED_CALL_RETENTION`], in case its client cancels late, or a retry in
    /// another guard has yet to read the result. This deletes only the calls for which neither can happen.
    pub(super) fn delete_finished_calls_on_exit(&self, exiting_process: GuardProcessId) -> Result<()> {
        let soon = self.clock.now() + FINISHED_CALL_RETENTION;
        let statement = concat!(
            // A call that expires by `soon` has finished, and nothing needs it for longer.
            "DELETE FROM calls WHERE expires_at <= ?",
            // `waiter` is the guard process that got the call's latest request. Once it exits, nobody can cancel.
            " AND waiter = ?",
            // `attempt` counts the call's requests. If there was only one, and no copy, nothing else is waiting.
            " AND attempt = 1 AND copy_waiter IS NULL",
        );
        self.execute(statement, [soon, exiting_process])
    }

    fn execute(&self, statement: &str, parameters: impl Params) -> Result<()> {
        self.connection.prepare_cached(statement)?.execute(parameters)?;
        Ok(())
    }

    fn query(&self, condition: &str, parameters: impl Params) -> Result<Vec<Record>> {
        let mut statement = self.connection.prepare_cached(&select_statement(condition))?;
        Ok(statement.query_map(parameters, row::read_record)?.collect::<rusqlite::Result<_>>()?)
    }

    /// The columns in which `record` differs from its stored row, with their new values.
    fn changed_columns(&self, record: &Record) -> Result<Vec<(&'static str, Value)>> {
        let compare = |stored: &Row<'_>| {
            let mut changes = Vec::new();
            // The values and the stored row both have the order of `RECORD_COLUMNS`.
            let values = row::record_to_values(record, self.clock.now());
            for (index, (column, value)) in RECORD_COLUMNS.split(", ").zip(values).enumerate() {
                if stored.get_ref(index)? != ValueRef::from(&value) {
                    changes.push((column, value));
                }
            }
            Ok(changes)
        };
        Ok(self.connection.prepare_cached(&select_statement("id = ?"))?.query_row([record.id], compare)?)
    }
}

fn select_statement(condition: &str) -> String {
    format!("SELECT {RECORD_COLUMNS}, id FROM calls WHERE {condition}")
}

impl JournalTable for CallsTable<'_> {
    fn calls_affecting(&self, input: &DecisionInput<'_>, now: Timestamp) -> Result<Vec<EarlierCall>> {
        let describe = |FoundRecord { record, is_on_other_server }| EarlierCall {
            is_on_other_server,
            ..self.with_current_state(record, now)
        };
        Ok(search::affecting(self.connection, &self.server.digest, input)?.into_iter().map(describe).collect())
    }

    fn records_awaiting_other_call(&self, client: &Client, now: Timestamp) -> Result<Vec<Record>> {
        search::awaiting_other_call(self.connection, client, now)
    }

    fn select(&self, selector: &RecordSelector) -> Result<Vec<Record>> {
        let server = &self.server.digest;
        match selector {
            RecordSelector::Call(id) => self.query("id = ?", [id]),
            RecordSelector::BackgroundTask { task_id, .. } => self.query("server = ? AND task = ?", [server, task_id]),
            RecordSelector::AwaitingFix(directory) => search::awaiting_fix(self.connection, server, *directory),
        }
    }

    fn payload(&self, id: CallId) -> Result<CallPayload> {
        let read = |row: &Row<'_>| Ok(CallPayload { arguments: row.get(0)?, response: row.get(1)? });
        let query = "SELECT arguments, response FROM calls WHERE id = ?";
        Ok(self.connection.query_row(query, [id], read).optional()?.unwrap_or_default())
    }

    fn insert(&mut self, record: &Record, arguments: &str) -> Result<CallId> {
        let placeholders = "?, ".repeat(RECORD_COLUMN_COUNT);
        let statement = format!(
            "INSERT INTO calls ({RECORD_COLUMNS}, server, server_name, arguments) VALUES ({placeholders}?, ?, ?)"
        );
        let values = row::record_to_values(record, self.clock.now());
        let extra_values = params![self.server.digest, self.server.name, arguments];
        let parameters = values.iter().map(|value| value as &dyn ToSql).chain(extra_values.iter().copied());
        self.execute(&statement, params_from_iter(parameters))?;
        Ok(self.connection.last_insert_rowid())
    }

    /// Sets only the columns that have changed, which is faster. `SQLite` would otherwise rewrite a page of every
    /// index, even for a column that keeps its value.
    fn save(&mut self, record: &Record) -> Result<()> {
        let (columns, values): (Vec<_>, Vec<_>) = self.changed_columns(record)?.into_iter().unzip();
        if columns.is_empty() {
            return Ok(());
        }
        // For example, `SET state = ?, seen_at = ?`.
        let assignments = columns.join(" = ?, ") + " = ?";
        let statement = format!("UPDATE calls SET {assignments} WHERE id = ?");
        self.execute(&statement, params_from_iter(values.into_iter().chain([record.id.into()])))
    }

    fn delete(&mut self, id: CallId) -> Result<()> {
        self.execute("DELETE FROM calls WHERE id = ?", [id])
    }

    fn set_arguments(&mut self, id: CallId, arguments: &str) -> Result<()> {
        self.execute("UPDATE calls SET arguments = ? WHERE id = ?", params![arguments, id])
    }

    fn set_response(&mut self, id: CallId, response: Option<&str>) -> Result<()> {
        self.execute("UPDATE calls SET response = ? WHERE id = ?", params![response, id])
    }

    /// Stops replays after a write that may have undone other calls, as `delete(a)` undoes `create(a)`.
    fn mark_results_outdated_except(&mut self, spared: Option<CallId>) -> Result<()> {
        // If no call is spared, the last test is `id IS NOT NULL`, which matches every row. `!=` would match none.
        let statement =
            "UPDATE calls SET replay_until = NULL WHERE server = ? AND replay_until IS NOT NULL AND id IS NOT ?";
        self.execute(statement, params![self.server.digest, spared])
    }

    fn is_process_alive(&self, process: GuardProcessId) -> bool {
        self.liveness.is_alive(process)
    }
}
