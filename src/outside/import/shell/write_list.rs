//! Collects the distinct writes of a command line, and notes what runs after each.
//!
//! A command line has one output and one exit code. If `curl -d a=1 URL; make` fails, the error may be that of `make`,
//! and then says nothing about the request. So each write has a [`PlaceInCommand`], which later commands update.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use super::CommandWrite;
use super::arguments::ComparedArguments;
use super::preconditions::Preconditions;
use super::programs::ProgramWrite;
use crate::import::failure::command::PlaceInCommand;
use crate::import::limit::{Limit, WRITES_MAX};

#[derive(Debug, Default)]
pub(in crate::import) struct WriteList {
    /// In the order in which they run.
    pub writes: Vec<CommandWrite>,
    /// The part of the command line beyond these limits was not read, and may have further writes.
    pub limits_reached: BTreeSet<Limit>,
}

impl WriteList {
    /// `target` is the host or container on which the write runs, such as `db1` after `ssh db1`. It may be empty.
    pub(super) fn add(&mut self, write: ProgramWrite, target: &str, place_in_command: PlaceInCommand) {
        let ProgramWrite {
            program,
            tool_kind,
            subcommand,
            access,
            compared_arguments: ComparedArguments { fields, key, key_name, credential_headers },
            ..
        } = write;
        let url = fields.get("url").and_then(Value::as_str).and_then(|url| url.split('?').next());
        // What is called, such as `gh issue create`. It is used together with the identity to compare calls.
        let operation = format!("{program} {subcommand} {}", url.unwrap_or_default());
        let identity_json = identity_as_json(target, &subcommand, &fields);

        // Equal writes in one line become one entry. They share one result, which does not show how many of them ran.
        let same_write = self
            .writes
            .iter_mut()
            .find(|earlier| earlier.program == program && earlier.compared_arguments == identity_json);
        if let Some(earlier) = same_write {
            // In `cd app && curl X; curl X`, one entry stands for both requests. A failed `cd` stops only the first, so
            // the entry must no longer depend on it.
            earlier.place_in_command.preconditions = Preconditions::default();
        } else if self.writes.len() < WRITES_MAX {
            self.writes.push(CommandWrite {
                program,
                operation,
                tool_kind,
                access,
                compared_arguments: identity_json,
                key,
                key_name,
                credential_headers,
                place_in_command,
            });
        } else {
            self.limits_reached.insert(Limit::Writes);
        }
    }

    /// Notes that something that can fail runs after the writes so far. The line's error may then not be theirs.
    pub(super) fn note_fallible_step(&mut self) {
        for write in &mut self.writes {
            write.place_in_command.is_last_fallible_step = false;
        }
    }

    /// Notes that curl runs after the writes so far. An error message from curl may then not be theirs.
    pub(super) fn mark_followed_by_curl(&mut self) {
        for write in &mut self.writes {
            write.place_in_command.is_followed_by_curl = true;
        }
    }
}

/// The JSON by which a retry is recognised. `ssh db1 gh issue create --title a` gives
/// `{"$ db1 issue create": {"title": "a"}}`, in which `$` is only a fixed prefix.
///
/// Two calls with enough equal values may be taken for a call and its reworded retry. If the target and subcommand were
/// values, any two new issues would have those in common. So they go into the member's name instead.
fn identity_as_json(target: &str, subcommand: &str, fields: &Map<String, Value>) -> Value {
    Value::Object(Map::from_iter([(format!("$ {target} {subcommand}"), json!(fields))]))
}
