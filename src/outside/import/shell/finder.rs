//! Follows a command line through its wrappers, scripts and inline code, and collects its writes.
//!
//! A *wrapper* is a program that runs another command. In `ssh db1 "sudo psql -c 'INSERT ...'"`, `ssh` and `sudo` are
//! wrappers, `db1` is the *target*, and the write is that of `psql`.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use serde_json::{Map, Value, json};

use super::arguments::Identity;
use super::budget::Budget;
use super::preconditions::{self, Preconditions};
use super::programs::{self, Action};
use super::syntax::{Command, Input, Parser};
use super::wrappers::{self, Inner};
use super::{Source, Write, Writes, code};
use crate::evidence::words;
use crate::import::failure::command::Step;
use crate::import::limit::{Limit, SHELL_DEPTH_MAX, WRITES_MAX};

/// Commands that do not fail, so that an error after them is still that of the command before.
const INFALLIBLE: &str = "echo printf cat head tail tee true sleep date done fi esac";

pub(super) fn find(source: &Source) -> Writes {
    let mut finder = Finder {
        parser: Parser::new(source.text()),
        budget: Budget::for_source(source.text()),
        writes: Vec::new(),
        limits: BTreeSet::new(),
        files: HashMap::new(),
    };
    match source {
        Source::Shell(line) => finder.line(line, None, &Scope::default()),
        Source::Code(code) => finder.code(&code::without_patches(code), "code", &Scope::default()),
    }
    finder.limits.append(&mut finder.parser.limits);
    Writes { writes: finder.writes, limits: finder.limits }
}

/// Where a command runs.
#[derive(Clone, Debug, Default)]
struct Scope {
    /// The hosts and containers that its wrappers name.
    target: Rc<str>,
    depth: usize,
    /// Whether the shell does not wait for it.
    is_detached: bool,
    preconditions: Preconditions,
}

impl Scope {
    fn inside(&self, target: &str) -> Self {
        Self { target: format!("{}{target}", self.target).into(), depth: self.depth + 1, ..self.clone() }
    }
}

struct Finder {
    parser: Parser,
    /// For reading lines and code. A line may run the same text many times.
    budget: Budget,
    writes: Vec<Write>,
    limits: BTreeSet<Limit>,
    /// The files that the line has written, by name.
    files: HashMap<String, Rc<str>>,
}

impl Finder {
    /// `input` is the standard input of the line's first command.
    fn line(&mut self, line: &str, mut input: Option<Input>, scope: &Scope) {
        if !self.may_read(line) {
            return;
        }
        let commands = self.parser.commands(line);
        // After `curl ... & wait`, the shell does wait for the background command.
        let waits = commands.iter().any(|command| command.words[0] == "wait");
        let preconditions = preconditions::of_commands(&commands);
        for (mut command, own) in commands.into_iter().zip(preconditions) {
            // In `echo ready && curl ...`, an output without "ready" shows that curl did not run. Inside a wrapper, the
            // output may be redirected, so only the preconditions of the outermost line count.
            let preconditions = if scope.depth == 0 { own } else { scope.preconditions.clone() };
            command.input = command.input.or(input.take());
            let is_detached = scope.is_detached || (command.is_detached && !waits);
            self.command(command, &Scope { is_detached, preconditions, ..scope.clone() });
        }
    }

    fn command(&mut self, command: Command, scope: &Scope) {
        let Some(program) = command.words.first() else { return };
        if let Some((file, contents)) = command.written_file() {
            self.files.insert(programs::name(file).to_owned(), contents);
        }
        if words::lists(INFALLIBLE, program) {
            return;
        }

        if scope.depth > SHELL_DEPTH_MAX {
            self.limits.insert(Limit::ShellDepth);
            return;
        }
        // The target is copied into the identity of a write, and into the scope of an inner command.
        if !self.may_read(&scope.target) {
            return;
        }
        self.note_later_step();
        if programs::name(program) == "curl" {
            self.writes.iter_mut().for_each(|write| write.step.is_followed_by_request = true);
        }

        if let Some((target, inner)) = wrappers::unwrap(&command) {
            self.inner(inner, command.input, &scope.inside(&target));
        } else if let Some(code) = programs::inline_code(&command) {
            self.code(code, programs::unversioned(programs::name(program)), scope);
        } else if let Some(action) = programs::action(&command) {
            self.add(action, scope);
        } else if let Some((file, script)) = programs::script_file(&command).and_then(|it| self.files.remove_entry(it))
        {
            // The line runs a script that it wrote earlier, as in `cat > a.sh <<EOF ...; sh a.sh`.
            if script.starts_with("#!/bin/") || file.ends_with("sh") {
                self.line(&script, None, &scope.inside(""));
            } else {
                self.code(&script, &file, &scope.inside(""));
            }
        } else {
            match wrappers::embedded_client(&command) {
                Ok(Some(inner)) => self.inner(inner, command.input, &scope.inside("")),
                Ok(None) => {}
                Err(limit) => _ = self.limits.insert(limit),
            }
        }
    }

    /// Pays for reading `text` from the budget.
    fn may_read(&mut self, text: &str) -> bool {
        let is_affordable = self.budget.spend(text.len());
        if !is_affordable {
            self.limits.insert(Limit::Growth);
        }
        is_affordable
    }

    fn inner(&mut self, inner: Inner, input: Option<Input>, scope: &Scope) {
        match inner {
            Inner::Command(words) => self.command(Command { words, input, ..Command::default() }, scope),
            Inner::Line(line) => self.line(&line, input, scope),
            Inner::Input => self.line(input.as_ref().and_then(Input::text).unwrap_or_default(), None, scope),
        }
    }

    fn code(&mut self, code: &str, interpreter: &str, scope: &Scope) {
        if !self.may_read(code) {
            return;
        }
        let literals = code::string_literals(code);
        for line in code::shell_lines(code, &literals) {
            self.line(&line, None, &scope.inside(""));
        }
        // The code goes on after a command, and may fail there.
        self.note_later_step();
        if let Some(action) = code::action(code, &literals, interpreter) {
            self.add(action, scope);
        }
    }

    /// Notes that something that can fail runs after the writes so far. The line's error may then not be theirs.
    fn note_later_step(&mut self) {
        self.writes.iter_mut().for_each(|write| write.step.is_last = false);
    }

    fn add(&mut self, action: Action, scope: &Scope) {
        let Action { program, kind, tool_kind, subcommand, access, identity } = action;
        let Identity { fields, key } = identity;
        let url = fields.get("url").and_then(Value::as_str).and_then(|url| url.split('?').next());
        let operation = format!("{program} {subcommand} {}", url.unwrap_or_default());

        // As the name of a field, the target and subcommand must be equal, but do not make two calls look alike.
        let identity = Value::Object(Map::from_iter([(format!("$ {} {subcommand}", scope.target), json!(fields))]));
        let known = self.writes.iter_mut().find(|write| write.program == program && write.identity == identity);
        if let Some(write) = known {
            // The line has the same write twice. If the first did not run, the second still may have.
            write.step.preconditions = Preconditions::default();
        } else if self.writes.len() < WRITES_MAX {
            let step =
                Step { is_detached: scope.is_detached, preconditions: scope.preconditions.clone(), ..Step::new(kind) };
            self.writes.push(Write { program, operation, tool_kind, access, identity, key, step });
        } else {
            self.limits.insert(Limit::Writes);
        }
    }
}
