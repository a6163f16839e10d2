//! Keeps the part of a script that makes a write, so that a report can show that part of a long script.

use super::code;
use super::syntax::{Command, StandardInput};
use crate::import::spans::sql;

#[derive(Clone, Debug)]
pub(in crate::import) struct WriteOrigin(Origin);

#[derive(Clone, Debug)]
enum Origin {
    Command { words: Vec<String>, input: Option<String> },
    Code(String),
}

impl WriteOrigin {
    pub(super) fn command(command: &Command) -> Self {
        let input = command.input.as_ref().and_then(StandardInput::text).map(str::to_owned);
        Self(Origin::Command { words: command.words.clone(), input })
    }

    pub(super) fn code(code: &str) -> Self {
        Self(Origin::Code(code.to_owned()))
    }

    /// A command's words, followed by any statement that writes in its input. For code, the rest of it from the line
    /// that writes.
    pub(in crate::import) fn text(&self) -> String {
        match &self.0 {
            Origin::Command { words, input } => {
                let quoted =
                    words.iter().map(|word| if word.contains(' ') { format!("'{word}'") } else { word.clone() });
                let mut statements = input.iter().flat_map(|input| input.split(';'));
                let statement = statements.find(|statement| sql::is_write(statement));
                quoted.chain(statement.map(|statement| format!("... {statement}"))).collect::<Vec<_>>().join(" ")
            }
            Origin::Code(code) => from_writing_line(code).to_owned(),
        }
    }
}

/// The whole code if no single line is recognised as a write.
fn from_writing_line(code: &str) -> &str {
    let mut rest = code;
    for line in code.split_inclusive(['\n', ';']) {
        let literals = code::string_literals(line);
        if code::direct_write(&code::Code::new(line), "", false).is_some()
            || literals.iter().any(|text| sql::is_write(text))
        {
            return rest;
        }
        rest = &rest[line.len()..];
    }
    code
}
