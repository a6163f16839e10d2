//! Groups the [tokens] of a shell line into simple commands, and expands their words.
//!
//! For example, `TO=ann; echo hi | mail $TO` gives the commands `echo hi` and `mail ann`, the second with the input
//! "hi". The assignment is remembered, but is not a command.
//!
//! Conditions are not evaluated, so the commands of every branch are returned. Each command keeps the separator before
//! it, such as the `&&` in `cd app && curl URL`. If the log shows that `cd` failed, the importer can then tell that
//! curl did not run.
//!
//! A *group* is a subshell, a loop, a branch or `{ ... }`. A line has *nesting* if it has a group, a function or a `!`.
//! In such a line, the separators alone do not show which commands ran.
//!
//! The body of a [function](functions) is listed at each of its calls. The body of a [loop](loops) is listed once.

mod command;
mod functions;
mod line_parser;
mod loops;
mod partial_line;
mod values;

use std::collections::{BTreeMap, BTreeSet};

pub(super) use self::command::{Command, Separator, StandardInput, Streams};
use self::loops::Loops;
pub(super) use self::loops::{LoopEnd, Position};
use super::budget::ExpansionBudget;
use super::tokens;
use crate::evidence::words;
use crate::import::limit::{Limit, SHELL_DEPTH_MAX, TOKENS_MAX};

/// A space-separated list of the reserved words and built-ins that can come before a command's program. They are
/// collected like any other word, and dropped only when the command is finished.
const PREFIXES: &str = "if then elif else while until do ! { } export local readonly";

/// Parses the lines of one tool call.
#[derive(Debug)]
pub(super) struct Parser {
    variables: BTreeMap<String, String>,
    /// Limits the bytes that variables expand to, because each `A=$A$A` doubles a value.
    budget: ExpansionBudget,
    /// The size limits that stopped the parser from reading a line fully.
    pub limits_reached: BTreeSet<Limit>,
    pub loops: Loops,
}

impl Parser {
    /// `source` is the whole text that the tool runs.
    pub(super) fn with_budget_for(source: &str) -> Self {
        Self {
            variables: BTreeMap::new(),
            budget: ExpansionBudget::for_source(source),
            limits_reached: BTreeSet::new(),
            loops: Loops::default(),
        }
    }

    /// The variables that the parsed lines have set.
    pub(super) fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        self.variables.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// The commands in the order in which they start. A substitution comes before the command that contains it.
    pub(super) fn parse(&mut self, line: &str) -> Vec<Command> {
        match tokens::tokenize(line) {
            Ok(tokens) => line_parser::parse(self, &tokens),
            Err(tokens::TokenizeError::Unclosed) => self.split_roughly(line),
            Err(tokens::TokenizeError::Limit(limit)) => {
                self.limits_reached.insert(limit);
                self.split_roughly(line)
            }
        }
    }

    /// Whether another loop is within the limit on nesting. If not, notes that limit.
    fn has_room_for_loop(&mut self) -> bool {
        let has_room = self.loops.depth() < SHELL_DEPTH_MAX;
        if !has_room {
            self.limits_reached.insert(Limit::ShellDepth);
        }
        has_room
    }

    /// The value of `$NAME` or `${NAME}`. `None` if the line has not set it, or the budget is used up.
    fn expand_variable(&mut self, source: &str) -> Option<&str> {
        let value = self.variables.get(source.trim_matches(['$', '{', '}']))?;
        if !self.budget.try_spend(value.len()) {
            self.limits_reached.insert(Limit::Expansion);
            return None;
        }
        Some(value)
    }

    /// The fallback if tokenising fails, so that an invalid line cannot hide a write. It splits the line at every
    /// separator and space, even inside quotes.
    fn split_roughly(&mut self, line: &str) -> Vec<Command> {
        let mut commands = Vec::new();
        let mut words_left = TOKENS_MAX;
        for part in line.replace("\\\n", " ").split(['\n', ';', '|', '&', '(', ')']) {
            let mut unread = part.split_whitespace().map(|word| word.trim_matches(['\'', '"']).to_owned());
            let mut words: Vec<String> = unread.by_ref().take(words_left).collect();
            words_left -= words.len();
            words.drain(..prefix_length(&words));
            if !words.is_empty() {
                commands.push(Command { words, ..Command::default() });
            }
            if unread.next().is_some() {
                self.limits_reached.insert(Limit::Tokens);
                break;
            }
        }
        commands
    }
}

/// The name and value in `NAME=value`.
pub(super) fn assignment(word: &str) -> Option<(&str, &str)> {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    word.split_once('=').filter(|(name, _)| is_name(name))
}

/// The number of words before the program.
fn prefix_length(command: &[String]) -> usize {
    command.iter().take_while(|word| words::list_contains(PREFIXES, word) || assignment(word).is_some()).count()
}

/// A line that runs these words as one command.
pub(super) fn quote_and_join(words: &[impl AsRef<str>]) -> String {
    words.iter().map(|word| format!("'{}'", word.as_ref().replace('\'', r"'\''"))).collect::<Vec<_>>().join(" ")
}
