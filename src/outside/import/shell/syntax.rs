//! Splits a shell line into simple commands, with `brush-parser`'s tokenizer and word parser.
//!
//! Any command in the line may have run, unless its [preconditions](super::preconditions) rule that out. A line that is invalid, or beyond the limits,
//! is split at white space and separators instead, so that it cannot hide a write.

use std::collections::HashMap;

use brush_parser::word::{self, WordPiece, WordPieceWithSource};
use brush_parser::{ParserOptions, Token, TokenizerOptions, uncached_tokenize_str};

use super::DEPTH_MAX;
use super::here_documents::HereDocuments;
use crate::evidence::words;

/// How many bytes are parsed or expanded for one tool call, nested lines included.
const WORK_BYTES_MAX: usize = 256 << 10;
/// The tokenizer recurses once for each `$(` or `${`.
const EXPANSIONS_MAX: usize = 64;
/// The word parser backtracks, in time exponential in the number of open brackets.
const BRACKET_DEPTH_MAX: usize = 4;
/// Words and operators that make the order of commands depend on more than `&&` and `||`.
const NESTING: &str = "if while until for case function ( { !";
/// Reserved words and built-ins that may come before a command or an assignment.
const PREFIXES: &str = "if then elif else while until do ! { } export local readonly";

/// What comes before a command.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Separator {
    /// `;`, `&`, a line break or nothing.
    Sequence,
    And,
    /// `&&` after an assignment that starts a chain. Assignments are not kept as commands.
    FirstAnd,
    /// `||`, or anything that is not known.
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

#[derive(Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Command {
    pub follows: Separator,
    /// Whether its line has a branch, a loop, a group or a subshell.
    pub is_nested: bool,
    /// Whether its output becomes part of another command.
    pub is_substituted: bool,
    pub is_redirected: bool,
    /// The program and its arguments, without quotes and redirections.
    pub words: Vec<String>,
    /// Its standard input, if the line spells that out.
    pub input: Option<String>,
    /// The file that its standard output goes to.
    pub output_file: Option<String>,
    /// Whether its pipeline ends with `&`.
    pub is_detached: bool,
}

/// Parses the lines of one tool call.
#[derive(Debug, Default)]
pub(super) struct Parser {
    documents: HereDocuments,
    variables: HashMap<String, String>,
    work_bytes: usize,
    depth: usize,
}

impl Parser {
    /// The commands in the order in which they start. A substitution comes before the command that contains it.
    pub(super) fn commands(&mut self, line: &str) -> Vec<Command> {
        let line = self.documents.extract(line);
        let is_simple = line.matches("$(").count() + line.matches("${").count() <= EXPANSIONS_MAX;
        let tokens = (is_simple && self.depth < DEPTH_MAX && self.spend(line.len()))
            .then(|| uncached_tokenize_str(&line, &TokenizerOptions::default()).ok())
            .flatten();
        self.depth += 1;
        let commands = tokens.map_or_else(|| split_roughly(&line), |tokens| self.group(&tokens));
        self.depth -= 1;
        commands
    }

    const fn spend(&mut self, bytes: usize) -> bool {
        self.work_bytes = self.work_bytes.saturating_add(bytes);
        self.work_bytes <= WORK_BYTES_MAX
    }

    fn group(&mut self, tokens: &[Token]) -> Vec<Command> {
        let mut commands = Vec::new();
        let is_nested = tokens.iter().any(|token| words::lists(NESTING, token.to_str()));
        let is_substituted = self.depth > 1;
        let start = |follows, input| Command { follows, is_nested, is_substituted, input, ..Command::default() };
        let mut command = start(Separator::Sequence, None);
        let mut redirection = None;
        let mut pipeline_start = 0;
        for (index, token) in tokens.iter().enumerate() {
            match token {
                Token::Operator(operator, _) if is_redirection(token) => {
                    redirection = Some(operator.as_str());
                    command.is_redirected = true;
                }
                // A line break after `&&` or `|` continues the line.
                Token::Operator(operator, _) if operator == "\n" && command.words.is_empty() => redirection = None,
                Token::Operator(operator, _) => {
                    redirection = None;
                    let is_pipe = operator.starts_with('|') && operator != "||";
                    let is_assignment = prefix_length(&command.words) == command.words.len();
                    let follows = match (Separator::of(operator), command.follows) {
                        (Separator::And, Separator::Sequence) if is_assignment => Separator::FirstAnd,
                        (Separator::And, before) if is_assignment => before,
                        (follows, _) => follows,
                    };
                    let next = start(follows, if is_pipe { command.output() } else { None });
                    self.finish(std::mem::replace(&mut command, next), &mut commands);
                    // The tokenizer splits `&>file` in two.
                    if operator == "&" && !tokens.get(index + 1).is_some_and(is_redirection) {
                        commands[pipeline_start..].iter_mut().for_each(|command| command.is_detached = true);
                    }
                    if !is_pipe {
                        pipeline_start = commands.len();
                    }
                }
                Token::Word(..) if tokens.get(index + 1).is_some_and(|next| is_descriptor(token, next)) => {}
                Token::Word(word, _) => {
                    let word = self.expand(word, &mut commands);
                    match redirection.take() {
                        Some("<<<") => command.input = Some(self.documents.get(&word).unwrap_or(&word).to_owned()),
                        Some(">") => command.output_file = Some(word),
                        Some(_) => {}
                        None => command.words.push(word),
                    }
                }
            }
        }
        self.finish(command, &mut commands);
        commands
    }

    /// Records the command's variables, and adds the rest of it to `commands`.
    fn finish(&mut self, mut command: Command, commands: &mut Vec<Command>) {
        let prefix = command.words.drain(..prefix_length(&command.words));
        for word in prefix {
            self.variables.extend(assignment(&word).map(|(name, value)| (name.to_owned(), value.to_owned())));
        }
        match command.words.as_slice() {
            [] => {}
            [keyword, name, _, values @ ..] if keyword == "for" => {
                self.variables.insert(name.clone(), format!("${{{}}}", values.join(",")));
            }
            _ => commands.push(command),
        }
    }

    /// Removes a word's quotes and fills in known variables. Adds the commands that it substitutes to `commands`.
    fn expand(&mut self, word: &str, commands: &mut Vec<Command>) -> String {
        if !word.contains(['\'', '"', '\\', '$', '`']) {
            return word.to_owned();
        }
        let is_safe = !(word.contains("$(") || word.contains("${")) || bracket_depth(word) <= BRACKET_DEPTH_MAX;
        if let Some(pieces) = is_safe.then(|| word::parse(word, &ParserOptions::default()).ok()).flatten() {
            return self.expand_pieces(word, &pieces, commands);
        }
        if let Some((_, inner)) = word.split_once("$(") {
            commands.extend(self.commands(inner.trim_end_matches('"')));
        }
        word.trim_matches(['\'', '"']).to_owned()
    }

    fn expand_pieces(&mut self, word: &str, pieces: &[WordPieceWithSource], commands: &mut Vec<Command>) -> String {
        let mut text = String::new();
        for piece in pieces {
            let source = word.get(piece.start_index..piece.end_index).unwrap_or_default();
            match &piece.piece {
                WordPiece::Text(part) | WordPiece::SingleQuotedText(part) | WordPiece::AnsiCQuotedText(part) => {
                    text += part;
                }
                WordPiece::EscapeSequence(escape) => text += escape.strip_prefix('\\').unwrap_or(escape),
                WordPiece::DoubleQuotedSequence(inner) => text += &self.expand_pieces(word, inner, commands),
                WordPiece::CommandSubstitution(line) | WordPiece::BackquotedCommandSubstitution(line) => {
                    let inner = self.commands(line);
                    text += inner.last().and_then(Command::output).as_deref().unwrap_or(source);
                    commands.extend(inner);
                }
                WordPiece::ParameterExpansion(_) => {
                    let name = source.trim_matches(['$', '{', '}']);
                    let length = self.variables.get(name).map(String::len);
                    let is_known = length.is_some_and(|length| self.spend(length));
                    text += if is_known { &self.variables[name] } else { source };
                }
                _ => text += source,
            }
        }
        text
    }
}

impl Command {
    /// The name and contents of the file that it writes, if the line spells them out.
    pub(super) fn written_file(&self) -> Option<(&str, String)> {
        Some((self.output_file.as_deref()?, self.output()?))
    }

    /// Its standard output, if that is a constant.
    fn output(&self) -> Option<String> {
        match self.words.split_first()? {
            (program, []) if program == "cat" => self.input.clone(),
            (program, arguments) if program == "echo" || program == "printf" => Some(arguments.join(" ")),
            _ => None,
        }
    }
}

fn is_redirection(token: &Token) -> bool {
    matches!(token, Token::Operator(operator, _) if operator.contains(['<', '>']))
}

/// Whether `word` is the `2` in `2>&1`.
fn is_descriptor(word: &Token, next: &Token) -> bool {
    is_redirection(next) && matches!(word.to_str(), "0" | "1" | "2")
}

/// The name and value in `NAME=value`.
pub(super) fn assignment(word: &str) -> Option<(&str, &str)> {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    word.split_once('=').filter(|(name, _)| is_name(name))
}

/// The number of words before the program.
fn prefix_length(command: &[String]) -> usize {
    command.iter().take_while(|word| words::lists(PREFIXES, word) || assignment(word).is_some()).count()
}

/// An upper bound on the nesting of brackets. A closing bracket may be quoted, so it only cancels the bracket just before.
fn bracket_depth(word: &str) -> usize {
    let mut depth = 0_usize;
    let mut is_closable = false;
    for letter in word.chars() {
        match letter {
            '(' | '{' | '[' => {
                depth += 1;
                is_closable = true;
            }
            ')' | '}' | ']' if is_closable => {
                depth -= 1;
                is_closable = false;
            }
            '\'' | '"' | '\\' | '`' => is_closable = false,
            _ => {}
        }
    }
    depth
}

fn split_roughly(line: &str) -> Vec<Command> {
    let command = |part: &str| {
        let mut words: Vec<String> =
            part.split_whitespace().map(|word| word.trim_matches(['\'', '"']).to_owned()).collect();
        words.drain(..prefix_length(&words));
        (!words.is_empty()).then_some(Command { words, ..Command::default() })
    };
    line.split(['\n', ';', '|', '&', '(', ')']).filter_map(command).collect()
}

/// A line that runs these words as one command.
pub(super) fn join(words: &[impl AsRef<str>]) -> String {
    words.iter().map(|word| format!("'{}'", word.as_ref().replace('\'', r"'\''"))).collect::<Vec<_>>().join(" ")
}
