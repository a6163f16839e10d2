//! Finds the writes to other systems in a shell line or a piece of code.
//!
//! Agents rerun builds and tests all the time, so a command counts as a write only if it is recognised as one.
//!
//! ```text
//! line ──▶ syntax ──▶ wrappers ──▶ programs, http, code ──▶ Write
//!          commands   the innermost   what it does
//! ```

mod arguments;
mod code;
mod here_documents;
mod http;
mod programs;
mod syntax;
mod wrappers;

use serde_json::{Map, Value, json};

use self::arguments::Identity;
use self::programs::Action;
use self::syntax::{Command, Parser};
use self::wrappers::Inner;
use super::access::Access;
use crate::evidence::words;

/// How many writes in one line are followed.
const WRITES_MAX: usize = 16;
/// How deeply wrappers, inline scripts and command substitutions may be nested.
const DEPTH_MAX: usize = 8;
/// Commands that do not fail, so that an error after them is still that of the command before.
const INFALLIBLE: &str = "echo printf cat head tail tee true sleep date done fi esac";

/// The text that a tool runs.
#[derive(Debug)]
pub(super) enum Source {
    Shell(String),
    /// Python, JavaScript or a similar language.
    Code(String),
}

/// A command that may write.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Write {
    /// The program or script.
    pub program: String,
    pub access: Access,
    /// What it was asked to do, without its idempotency key and the options that a retry may change.
    pub identity: Value,
    pub key: Option<String>,
    /// Whether nothing that can fail runs after it.
    pub is_last: bool,
}

impl Source {
    /// The source in a tool's argument: a string, or a program and its arguments.
    pub(super) fn shell(command: &Value) -> Option<Self> {
        match command {
            Value::String(line) => Some(Self::Shell(line.clone())),
            Value::Array(words) => match words.iter().filter_map(Value::as_str).collect::<Vec<_>>().as_slice() {
                [_, "-c" | "-lc", line] => Some(Self::Shell((*line).to_owned())),
                words => Some(Self::Shell(syntax::join(words))),
            },
            _ => None,
        }
    }

    pub(super) fn text(&self) -> &str {
        let (Self::Shell(text) | Self::Code(text)) = self;
        text
    }

    /// The distinct writes, in the order in which they run.
    pub(super) fn writes(&self) -> Vec<Write> {
        let mut finder = Finder::default();
        match self {
            Self::Shell(line) => finder.line(line, None, &Scope::default()),
            Self::Code(code) => finder.code(code, "code", &Scope::default()),
        }
        finder.writes
    }

    /// Treats the whole source as one write.
    pub(super) fn as_one_write(&self) -> Write {
        let words: Vec<String> = self.text().split_whitespace().map(str::to_owned).collect();
        let Identity { fields, key } = Identity::of_arguments(&words);
        let program = words.first().map(|word| programs::name(word)).unwrap_or_default().to_owned();
        Write { program, access: Access::MayWrite, identity: fields.into(), key, is_last: true }
    }
}

/// Where a command runs.
#[derive(Clone, Debug, Default)]
struct Scope {
    /// The hosts and containers that its wrappers name.
    target: String,
    depth: usize,
}

impl Scope {
    fn inside(&self, target: &str) -> Self {
        Self { target: format!("{}{target}", self.target), depth: self.depth + 1 }
    }
}

#[derive(Default)]
struct Finder {
    parser: Parser,
    writes: Vec<Write>,
}

impl Finder {
    /// `input` is the standard input of the line's first command.
    fn line(&mut self, line: &str, mut input: Option<String>, scope: &Scope) {
        for mut command in self.parser.commands(line) {
            command.input = command.input.or(input.take());
            self.command(command, scope);
        }
    }

    fn command(&mut self, command: Command, scope: &Scope) {
        let Some(program) = command.words.first() else { return };
        if scope.depth > DEPTH_MAX || words::lists(INFALLIBLE, program) {
            return;
        }
        self.note_later_step();
        match wrappers::unwrap(&command) {
            Some((target, Inner::Command(words))) => {
                self.command(Command { words, input: command.input }, &scope.inside(&target));
            }
            Some((target, Inner::Line(line))) => self.line(&line, command.input, &scope.inside(&target)),
            Some((target, Inner::Input)) => self.line(&command.input.unwrap_or_default(), None, &scope.inside(&target)),
            None => match programs::inline_code(&command) {
                Some(code) => self.code(code, programs::name(program), scope),
                None => self.add(programs::action(&command), scope),
            },
        }
    }

    fn code(&mut self, code: &str, interpreter: &str, scope: &Scope) {
        let literals = code::string_literals(code);
        for line in code::shell_lines(code, &literals) {
            self.line(&line, None, &scope.inside(""));
        }
        // The code goes on after a command, and may fail there.
        self.note_later_step();
        self.add(code::action(code, &literals, interpreter), scope);
    }

    fn note_later_step(&mut self) {
        self.writes.iter_mut().for_each(|write| write.is_last = false);
    }

    fn add(&mut self, action: Option<Action>, scope: &Scope) {
        let Some(Action { program, subcommand, access, identity: Identity { fields, key } }) = action else { return };
        // As the name of a field, the target and subcommand must be equal, but do not make two calls look alike.
        let identity = Value::Object(Map::from_iter([(format!("$ {} {subcommand}", scope.target), json!(fields))]));
        let is_known = self.writes.iter().any(|write| write.program == program && write.identity == identity);
        if !is_known && self.writes.len() < WRITES_MAX {
            self.writes.push(Write { program, access, identity, key, is_last: true });
        }
    }
}
