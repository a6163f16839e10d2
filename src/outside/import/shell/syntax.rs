//! Groups the [tokens] of a shell line into simple commands, and expands their words.
//!
//! For example, `TO=ann; echo hi | mail $TO` gives the commands `echo hi` and `mail ann`, the second with the input
//! "hi". The assignment is remembered, but is not a command.
//!
//! Conditions are not evaluated, so the commands of every branch are returned. An invalid line is split at white space
//! and separators instead, so that it cannot hide a write.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::budget::Budget;
use super::tokens::{self, Piece, Token, Word};
use crate::evidence::{Fingerprint, words};
use crate::import::limit::{Limit, WORDS_MAX};

/// Reserved words that make the order of commands depend on more than `&&` and `||`.
const NESTING: &str = "if while until for case function { !";
/// Reserved words and built-ins that may come before a command or an assignment.
const PREFIXES: &str = "if then elif else while until do ! { } export local readonly";

/// The operator between a command and the one before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Separator {
    /// `;`, `&`, a line break or nothing.
    Sequence,
    And,
    /// An `&&` that has only an assignment on its left, as in `A=$(cmd) && curl`.
    AndAfterAssignment,
    /// `||`. An unknown separator is treated as `||` too, which assumes the least about which commands ran.
    #[default]
    Or,
    Pipe,
}

impl Separator {
    fn of(operator: &str) -> Self {
        match operator {
            ";" | "&" | "\n" => Self::Sequence,
            "&&" => Self::And,
            "|" | "|&" => Self::Pipe,
            _ => Self::Or,
        }
    }
}

/// A command's standard input.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Input {
    /// Text that the line spells out. It is an `Rc`, so that `echo hi | cat | cat` need not copy the text.
    Text(Rc<str>),
    File(Rc<str>),
    /// The output of other commands, identified by their words and their own input.
    Output(Fingerprint),
}

impl Input {
    pub(super) fn text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Command {
    pub follows: Separator,
    /// Whether its line has a branch, a loop, a group or a subshell.
    pub line_has_nesting: bool,
    /// Whether it is inside `$(...)`, so that its output becomes part of another command.
    pub is_substituted: bool,
    pub is_redirected: bool,
    /// The program and its arguments, without quotes and redirections.
    pub words: Vec<String>,
    /// Its standard input, if the line gives it any.
    pub input: Option<Input>,
    /// The file that the command itself overwrites: `out` in `echo hi > out`.
    pub output_file: Option<String>,
    /// The file in which the command's output ends up. In `curl URL | jq . >> out`, that is `out` for both commands.
    pub final_output_file: Option<Rc<str>>,
    /// Whether its pipeline ends with `&`.
    pub is_detached: bool,
}

/// The most earlier commands that one redirection applies to. This keeps the time linear.
const REDIRECTED_COMMANDS_MAX: usize = 64;

/// Parses the lines of one tool call.
#[derive(Debug)]
pub(super) struct Parser {
    variables: HashMap<String, String>,
    /// Limits the bytes that variables expand to, because each `A=$A$A` doubles a value.
    budget: Budget,
    /// The size limits that stopped the parser from reading a line fully.
    pub limits_reached: BTreeSet<Limit>,
}

impl Parser {
    /// `source` is the whole text that the tool runs.
    pub(super) fn with_budget_for(source: &str) -> Self {
        Self { variables: HashMap::new(), budget: Budget::for_source(source), limits_reached: BTreeSet::new() }
    }

    /// The commands in the order in which they start. A substitution comes before the command that contains it.
    pub(super) fn parse(&mut self, line: &str) -> Vec<Command> {
        match tokens::tokenize(line) {
            Ok(tokens) => self.group_into_commands(&tokens),
            Err(tokens::Error::Unclosed) => self.split_roughly(line),
            Err(tokens::Error::Limit(limit)) => {
                self.limits_reached.insert(limit);
                self.split_roughly(line)
            }
        }
    }

    /// The fallback if tokenising fails. It splits the line at every separator and space, even inside quotes.
    fn split_roughly(&mut self, line: &str) -> Vec<Command> {
        let mut commands = Vec::new();
        let mut words_left = WORDS_MAX;
        for part in line.replace("\\\n", " ").split(['\n', ';', '|', '&', '(', ')']) {
            let mut unread = part.split_whitespace().map(|word| word.trim_matches(['\'', '"']).to_owned());
            let mut words: Vec<String> = unread.by_ref().take(words_left).collect();
            words_left -= words.len();
            words.drain(..prefix_length(&words));
            if !words.is_empty() {
                commands.push(Command { words, ..Command::default() });
            }
            if unread.next().is_some() {
                self.limits_reached.insert(Limit::Words);
                break;
            }
        }
        commands
    }

    fn group_into_commands(&mut self, tokens: &[Token<'_>]) -> Vec<Command> {
        let mut commands = Vec::new();
        let line_has_nesting = tokens.iter().any(starts_nesting);
        let mut command = Command { follows: Separator::Sequence, line_has_nesting, ..Command::default() };
        // An operator such as `>`, which takes the next word.
        let mut pending_redirection = None;
        // The index in `commands` at which the current pipeline starts.
        let mut pipeline_start = 0;
        let mut groups = Groups::default();

        for token in tokens {
            match *token {
                Token::Redirection(operator) => {
                    // In `mail < <(render)`, the first `<` is followed by another `<` instead of a file name. That is
                    // process substitution: `mail` reads the output of `render`.
                    if pending_redirection == Some("<") {
                        // The parser does not track which command supplies this input. It uses a fixed placeholder,
                        // so `< <(render)` and `< <(date)` count as the same input.
                        let placeholder = Fingerprint::of(operator);
                        command.input = Some(Input::Output(placeholder));
                    }
                    pending_redirection = Some(operator);
                    command.is_redirected = true;
                }
                // A line break after `&&` or `|` continues the line.
                Token::Control("\n") if command.words.is_empty() => pending_redirection = None,
                Token::Control(operator) => {
                    pending_redirection = None;
                    let follows = command.separator_after(operator);
                    let input = if follows == Separator::Pipe { command.piped_output() } else { None };
                    self.finish_command(command, &mut commands);
                    command = Command { follows, line_has_nesting, input, ..Command::default() };

                    groups.track(operator, pipeline_start);
                    if operator == "&" {
                        for member in &mut commands[pipeline_start..] {
                            member.is_detached = true;
                        }
                    }
                    if follows != Separator::Pipe {
                        pipeline_start = commands.len();
                    }
                }
                Token::Word(ref word) => {
                    let word = self.expand(word, &mut commands);
                    if let Some(operator) = pending_redirection.take() {
                        let start = if command.ends_group() { groups.last_closed_start } else { pipeline_start };
                        set_final_output_file(&mut commands[start..], &mut command, operator, &word);
                        command.redirect(operator, word);
                    } else {
                        // A word such as `done` is reserved only at the start of a command.
                        if command.words.last().is_none_or(|last| words::list_contains(PREFIXES, last)) {
                            groups.track(&word, pipeline_start);
                        }
                        command.words.push(word);
                    }
                }
            }
        }
        self.finish_command(command, &mut commands);
        commands
    }

    /// Records the command's variables, and adds the rest of it to `commands`.
    fn finish_command(&mut self, mut command: Command, commands: &mut Vec<Command>) {
        let prefix = command.words.drain(..prefix_length(&command.words));
        for word in prefix {
            if let Some((name, value)) = assignment(&word) {
                self.variables.insert(name.to_owned(), value.to_owned());
            }
        }
        match command.words.as_slice() {
            [] => {}
            // After `for id in 1 2`, `$id` becomes `${1,2}`, so loops over different values give different commands.
            [keyword, name, _in, values @ ..] if keyword == "for" => {
                self.variables.insert(name.clone(), format!("${{{}}}", values.join(",")));
            }
            _ => commands.push(command),
        }
    }

    /// Fills in a word's known variables and constant outputs. Adds the commands that it substitutes to `commands`.
    fn expand(&mut self, word: &Word<'_>, commands: &mut Vec<Command>) -> String {
        let mut text = String::new();
        for piece in &word.pieces {
            match piece {
                Piece::Text(part) => text += part,
                Piece::Parameter(source) => text += self.expand_variable(source).unwrap_or(source),
                Piece::Substitution { source, tokens } => {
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
            self.limits_reached.insert(Limit::Growth);
            return None;
        }
        Some(value)
    }
}

impl Command {
    /// Whether this "command" only closes a group, loop or branch, as `done > out` does. A `)` is an operator and not a
    /// word, so `(a; b) > out` ends with a command that has no words.
    fn ends_group(&self) -> bool {
        self.line_has_nesting
            && self.words.first().is_none_or(|word| matches!(word.as_str(), "}" | "done" | "fi" | "esac"))
    }

    /// Applies a redirection such as `< note.txt`.
    fn redirect(&mut self, operator: &str, word: String) {
        match operator {
            "<<<" => self.input = Some(Input::Text(word.into())),
            "<" if word == "/dev/null" => self.input = None,
            "<" => self.input = Some(Input::File(word.into())),
            ">" => self.output_file = Some(word),
            _ => {}
        }
    }

    /// The separator that the next command follows, if `operator` ends this command.
    fn separator_after(&self, operator: &str) -> Separator {
        let separator = Separator::of(operator);
        let has_no_program = prefix_length(&self.words) == self.words.len();
        if separator != Separator::And || !has_no_program {
            return separator;
        }

        // This is an assignment followed by `&&`. Assignments are left out of the list of commands. So in the examples
        // below, the result must say how `curl` relates to `make`.
        match self.follows {
            // `make; A=$(cmd) && curl`. `And` would be wrong, because curl does not depend on make. `Sequence` would be
            // wrong too, because curl is skipped if the assignment fails.
            Separator::Sequence => Separator::AndAfterAssignment,
            // `make || A=1 && curl` is treated as `make || curl`.
            before_assignment => before_assignment,
        }
    }

    /// The name and contents of the file that it writes, if the line spells them out.
    pub(super) fn written_file(&self) -> Option<(&str, Rc<str>)> {
        Some((self.output_file.as_deref()?, self.constant_output()?))
    }

    fn constant_output(&self) -> Option<Rc<str>> {
        if let Input::Text(text) = self.piped_output()? { Some(text) } else { None }
    }

    /// What the next command in its pipeline reads.
    fn piped_output(&self) -> Option<Input> {
        match self.words.as_slice() {
            [program] if program == "cat" => self.input.clone(),
            [program, file] if program == "cat" && file != "-" => Some(Input::File(file.as_str().into())),
            [program, arguments @ ..] if program == "echo" || program == "printf" => {
                Some(Input::Text(arguments.join(" ").into()))
            }
            words => Some(Input::Output(Fingerprint::of((words, &self.input)))),
        }
    }
}

/// Where the subshells, groups, loops and branches of a line start, as indices into its commands.
#[derive(Default)]
struct Groups {
    /// The innermost comes last.
    open_starts: Vec<usize>,
    last_closed_start: usize,
}

impl Groups {
    fn track(&mut self, token: &str, pipeline_start: usize) {
        match token {
            "(" | "{" | "if" | "for" | "while" | "until" | "case" => self.open_starts.push(pipeline_start),
            // A `case` pattern has an unmatched `)`. A group then seems to start earlier than it really does.
            ")" | "}" | "fi" | "done" | "esac" => self.last_closed_start = self.open_starts.pop().unwrap_or(0),
            _ => {}
        }
    }
}

/// If `operator` sends standard output to a file, notes that file in `command` and in the `earlier` commands of its
/// pipeline or group. In both `a | b > out` and `{ a; b; } > out`, the output of `a` ends up in `out`.
fn set_final_output_file(earlier: &mut [Command], command: &mut Command, operator: &str, file: &str) {
    let redirects_output = matches!(operator, ">" | ">>" | ">|" | "&>" | "&>>");
    // Output that goes to `/dev/stdout` or `/dev/stderr` is still printed.
    if !redirects_output || file.starts_with("/dev/std") {
        return;
    }

    let file = Rc::from(file);
    for member in earlier.iter_mut().rev().take(REDIRECTED_COMMANDS_MAX).chain([command]) {
        member.final_output_file.get_or_insert_with(|| Rc::clone(&file));
    }
}

fn starts_nesting(token: &Token<'_>) -> bool {
    match token {
        Token::Word(word) => word.constant().is_some_and(|word| words::list_contains(NESTING, word)),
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
