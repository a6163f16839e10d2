//! No reader of SQL recognises every write: `SELECT process(id) FROM orders` looks like a read. So SQL that ended
//! ambiguously is [open](super::open_call) if a later call repeats any of its statements, with any tool or host.
//!
//! An unrecognised command, such as `./payroll.sh`, may hide a write too. Each one counts as a statement, but is open
//! only after a timeout or without a result, because agents rerun a script after most other errors.

use std::collections::HashMap;

use super::open_call::OpenCallKind;
use super::spans::sql;
use super::task::CallOutcome;
use crate::evidence::Fingerprint;

/// A hash of each statement that a call sends. Case, spacing and comment lines do not matter.
#[derive(Debug, Default)]
pub(super) struct Statements {
    hashes: Vec<Fingerprint>,
    /// Whether one of them is an `ALTER TABLE`.
    pub alters_table: bool,
    /// False if all of them are unrecognised commands.
    pub has_sql: bool,
}

impl Statements {
    /// The script is split at every semicolon, even inside quotes. A repeat is split at the same places.
    pub(super) fn add(&mut self, script: &str) {
        self.alters_table |= sql::alters_table(script);
        for statement in script.split(';') {
            let lines = statement.lines().filter(|line| !line.trim_start().starts_with("--"));
            let text: String = lines.flat_map(str::split_whitespace).collect();
            if !text.is_empty() {
                self.hashes.push(Fingerprint::of(text.to_lowercase()));
                self.has_sql = true;
            }
        }
    }

    pub(super) fn add_command(&mut self, command: Fingerprint) {
        self.hashes.push(command);
    }

    /// Whether a repeat after this outcome makes the call open.
    pub(super) fn is_left_in_doubt_by(&self, outcome: CallOutcome) -> bool {
        if self.has_sql { outcome.is_ambiguous() } else { outcome == CallOutcome::TimedOut }
    }

    pub(super) const fn open_call_kind(&self) -> OpenCallKind {
        if self.has_sql { OpenCallKind::RepeatedSql } else { OpenCallKind::RepeatedCommand }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.hashes.is_empty()
    }

    /// The memory that counts towards the limit of an import.
    pub(super) const fn counted_bytes(&self) -> usize {
        // Each hash is also in a `StatementHistory`, with a position. That table may be half empty.
        const COPIES: usize = 5;
        COPIES * self.hashes.len() * size_of::<Fingerprint>()
    }
}

/// For each statement, the position of the last call that sent it.
#[derive(Debug, Default)]
pub(super) struct StatementHistory(HashMap<Fingerprint, usize>);

impl StatementHistory {
    /// Calls must be added in their order.
    pub(super) fn add(&mut self, position: usize, statements: &Statements) {
        self.0.extend(statements.hashes.iter().map(|statement| (*statement, position)));
    }

    pub(super) fn is_repeated_after(&self, position: usize, statements: &Statements) -> bool {
        statements.hashes.iter().any(|statement| self.0.get(statement).is_some_and(|last| *last > position))
    }
}
