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

mod command;

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::rc::Rc;

pub(super) use self::command::{Command, Separator, StandardInput};
use super::budget::ExpansionBudget;
use super::tokens::{self, Token, Word, WordPiece};
use crate::evidence::{Fingerprint, words};
use crate::import::limit::{Limit, TOKENS_MAX};

/// A space-separated list of the reserved words that give a line nesting.
const NESTING: &str = "if while until for case function { !";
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
}

/// The line as parsed so far. Words and redirections collect in `current`, until an operator such as `;`, `|` or `)`
/// moves that command to `finished`.
#[derive(Default)]
struct PartialLine {
    finished: Vec<Command>,
    current: Command,
    /// An operator such as `>`, which is waiting for its file name.
    pending_redirection: Option<&'static str>,
    /// The index in `finished` at which the current pipeline starts.
    pipeline_start: usize,
    /// The subshells, loops, branches and braces that have not ended yet. The innermost comes last.
    open_groups: Vec<Group>,
    /// The group to which the redirection in `(a; b) > out` applies. `None` if the latest closing token, such as `)`,
    /// matched no open group.
    last_closed_group: Option<Group>,
}

/// Groups are tracked because one redirection can apply to a whole group, as in `{ a; b; } > out`.
struct Group {
    /// The index of the first command whose output goes into the group's output. That is `a` in `{ a; b; }`. It is
    /// also `a` in `a | { b; }`, because a command in a pipeline is assumed to pass its input on.
    first_command: usize,
    closing_token: &'static str,
}

impl Parser {
    /// `source` is the whole text that the tool runs.
    pub(super) fn with_budget_for(source: &str) -> Self {
        Self {
            variables: BTreeMap::new(),
            budget: ExpansionBudget::for_source(source),
            limits_reached: BTreeSet::new(),
        }
    }

    /// The variables that the parsed lines have set.
    pub(super) fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        self.variables.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// The commands in the order in which they start. A substitution comes before the command that contains it.
    pub(super) fn parse(&mut self, line: &str) -> Vec<Command> {
        match tokens::tokenize(line) {
            Ok(tokens) => self.group_into_commands(&tokens),
            Err(tokens::TokenizeError::Unclosed) => self.split_roughly(line),
            Err(tokens::TokenizeError::Limit(limit)) => {
                self.limits_reached.insert(limit);
                self.split_roughly(line)
            }
        }
    }

    fn group_into_commands(&mut self, tokens: &[Token<'_>]) -> Vec<Command> {
        let mut line = PartialLine::default();
        // The first command always runs, like one that follows `;`.
        line.current.separator_before = Separator::Sequence;
        line.current.line_has_nesting = tokens.iter().any(starts_nesting);

        for token in tokens {
            match token {
                Token::Redirection(operator) => line.start_redirection(operator),
                Token::Control(operator) => self.start_next_command(&mut line, operator),
                Token::Word(word) => {
                    let word = self.expand(word, &mut line.finished);
                    match line.pending_redirection.take() {
                        Some(operator) => line.finish_redirection(operator, word),
                        None => line.add_word(word),
                    }
                }
            }
        }
        self.finish_command(line.current, &mut line.finished);
        line.finished
    }

    /// Handles an operator that ends the current command, such as `;`, `|` or `)`.
    fn start_next_command(&mut self, line: &mut PartialLine, operator: &str) {
        line.pending_redirection = None;
        // A line break after `&&` or `|` ends nothing, because the command is still to come.
        if operator == "\n" && line.current.words.is_empty() {
            return;
        }

        let separator = separator_after(&line.current, operator);
        let next = Command {
            separator_before: separator,
            line_has_nesting: line.current.line_has_nesting,
            input: if separator == Separator::Pipe { line.current.output() } else { None },
            ..Command::default()
        };
        let ended = mem::replace(&mut line.current, next);
        self.finish_command(ended, &mut line.finished);

        line.open_or_close_group(operator);
        // `a | b &` runs both commands in the background.
        if operator == "&" {
            for command in &mut line.finished[line.pipeline_start..] {
                command.is_detached = true;
            }
        }
        if separator != Separator::Pipe {
            line.pipeline_start = line.finished.len();
        }
    }

    /// Adds `command` to `commands`, without the words before its program. For example, `then A=1 make` is added as
    /// `make`, and the value of `A` is remembered.
    fn finish_command(&mut self, mut command: Command, commands: &mut Vec<Command>) {
        let prefix = command.words.drain(..prefix_length(&command.words));
        for word in prefix {
            if let Some((name, value)) = assignment(&word) {
                self.variables.insert(name.to_owned(), value.to_owned());
            }
        }
        match command.words.as_slice() {
            [] => {}
            // A loop's body is listed only once. After `for id in 1 2`, `$id` expands to the placeholder `${1,2}`, so
            // that loops over different values do not look like repeats of each other.
            [keyword, name, _in, values @ ..] if keyword == "for" => {
                self.variables.insert(name.clone(), format!("${{{}}}", values.join(",")));
            }
            // This also lists a lone `done`, `fi` or `esac`. That is harmless: the search for writes skips them.
            _ => commands.push(command),
        }
    }

    /// Replaces each `$NAME` and `$(...)` whose value is known. Adds the commands inside `$(...)` to `commands`.
    fn expand(&mut self, word: &Word<'_>, commands: &mut Vec<Command>) -> String {
        let mut text = String::new();
        for piece in &word.pieces {
            match piece {
                WordPiece::Text(part) => text += part,
                WordPiece::Parameter(source) => text += self.expand_variable(source).unwrap_or(source),
                WordPiece::Substitution { source, tokens } => {
                    let inner = self.group_into_commands(tokens);
                    // `$(echo a)` becomes `a`, but `$(date)` stays as it is written.
                    let output = inner.last().and_then(Command::constant_output);
                    text += output.as_deref().unwrap_or(source);
                    commands.extend(inner.into_iter().map(|command| Command { is_substituted: true, ..command }));
                }
            }
        }
        text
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

impl PartialLine {
    fn add_word(&mut self, word: String) {
        // `done` closes a loop only at the start of a command, and not in `echo done`.
        let is_at_start_of_command = self.current.words.last().is_none_or(|last| words::list_contains(PREFIXES, last));
        if is_at_start_of_command {
            self.open_or_close_group(&word);
        }
        self.current.words.push(word);
    }

    /// Handles the operator of a redirection, such as `<`. Its file name is still to come.
    fn start_redirection(&mut self, operator: &'static str) {
        // `mail < <(render)` pipes the output of `render` to `mail`. Its tokens are `mail`, `<`, `<`, `(`, `render` and
        // `)`. No file name will follow, so the input is set at the second `<`.
        let follows_input_operator = self.pending_redirection == Some("<");
        if follows_input_operator {
            // Piped input is identified by a hash. `render` has not been read yet, so a placeholder is used.
            // Known limit: `< <(render)` and `< <(date)` therefore count as the same input.
            let placeholder = Fingerprint::of(operator);
            self.current.input = Some(StandardInput::Piped(placeholder));
        }
        self.pending_redirection = Some(operator);
        self.current.is_redirected = true;
    }

    /// Applies a redirection such as `< note.txt`.
    fn finish_redirection(&mut self, operator: &str, word: String) {
        // `2> err` is not among these, because the tokenizer gives other streams an operator of their own.
        let redirects_output = matches!(operator, ">" | ">>" | ">|" | "&>" | "&>>");
        // Output that goes to `/dev/stdout` or `/dev/stderr` is still printed.
        if redirects_output && !word.starts_with("/dev/std") {
            self.set_final_output_file(&word);
        }

        match operator {
            "<<<" => self.current.input = Some(StandardInput::Text(word.into())),
            "<" if word == "/dev/null" => self.current.input = None,
            "<" => self.current.input = Some(StandardInput::File(word.into())),
            // After `echo hi > out`, the file's whole content is known. After `>>`, it is not.
            // Known limit: `>|` and `&>` also overwrite a file, but its content is not remembered.
            ">" => self.current.overwritten_file = Some(word),
            _ => {}
        }
    }

    /// Notes `file` in the current command, and in the earlier commands whose output also ends up there. That
    /// matters because a log has only the output that was printed.
    ///
    /// | Line | Commands whose output ends up in `out` |
    /// |---|---|
    /// | `a; b > out` | `b` |
    /// | `a; b \| c > out` | `b` and `c` |
    /// | `a; { b; c; } > out` or `a; (b; c) > out` | `b` and `c` |
    fn set_final_output_file(&mut self, file: &str) {
        /// Without this limit, a long line with many redirections would take quadratic time.
        const EARLIER_COMMANDS_MAX: usize = 64;

        let start = self.first_command_covered_by_redirection();
        let earlier = &mut self.finished[start..];
        let file = Rc::from(file);
        for command in earlier.iter_mut().rev().take(EARLIER_COMMANDS_MAX).chain([&mut self.current]) {
            command.final_output_file.get_or_insert_with(|| Rc::clone(&file));
        }
    }

    /// The index in `finished` of the first command whose output a redirection at this point captures.
    fn first_command_covered_by_redirection(&self) -> usize {
        if !self.is_just_after_group() {
            // `a | b > out` redirects the pipeline.
            return self.pipeline_start;
        }
        match &self.last_closed_group {
            // `{ a; b; } > out` redirects the group.
            Some(group) => group.first_command,
            // No opening token matched. Cover the whole line, so that no redirected output is taken for printed.
            None => 0,
        }
    }

    /// Whether a group seems to have just ended, with no new program since.
    fn is_just_after_group(&self) -> bool {
        if !self.current.line_has_nesting {
            return false;
        }
        match self.current.words.first() {
            // At the `>` of `{ a; b; } > out`, the only word since the last `;` is `}`.
            Some(word) => matches!(word.as_str(), "}" | "done" | "fi" | "esac"),
            // At the `>` of `(a; b) > out`, there are no words, because `)` is an operator that finishes a command.
            None => true,
        }
    }

    fn open_or_close_group(&mut self, token: &str) {
        match token {
            "(" => self.open_group(")"),
            "{" => self.open_group("}"),
            "if" => self.open_group("fi"),
            "for" | "while" | "until" => self.open_group("done"),
            "case" => self.open_group("esac"),
            ")" | "}" | "fi" | "done" | "esac" => {
                // A group ends only at its own closing token. The `)` in `case x in a) b;; esac` closes nothing.
                self.last_closed_group = self.open_groups.pop_if(|group| group.closing_token == token);
            }
            _ => {}
        }
    }

    fn open_group(&mut self, closing_token: &'static str) {
        self.open_groups.push(Group { first_command: self.pipeline_start, closing_token });
    }
}

/// The separator between `command` and the next command, if `operator` ends `command`.
fn separator_after(command: &Command, operator: &str) -> Separator {
    let separator = Separator::of(operator);
    let has_no_program = prefix_length(&command.words) == command.words.len();
    if separator != Separator::And || !has_no_program {
        return separator;
    }

    // This is an assignment followed by `&&`. An assignment is not listed as a command, so the separators on its
    // two sides must be combined into one.
    match command.separator_before {
        // In `make; A=$(login) && curl`, curl does not depend on make, but does not run if `login` fails.
        Separator::Sequence => Separator::SequenceButMayNotRun,
        // `make || A=1 && curl` is treated as `make || curl`.
        before_assignment => before_assignment,
    }
}

/// True for `(`, and for a reserved word such as `{`, `if` or `for`.
fn starts_nesting(token: &Token<'_>) -> bool {
    match token {
        Token::Word(word) => word.literal_text().is_some_and(|word| words::list_contains(NESTING, word)),
        Token::Control(operator) => *operator == "(",
        Token::Redirection(_) => false,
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
