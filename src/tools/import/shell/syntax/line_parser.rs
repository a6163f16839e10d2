//! Goes through the tokens of one line, and through the body of a function at each of its calls.

use std::collections::HashMap;
use std::mem;
use std::ops::Range;

use super::command::{Command, Destination, ErrorStream, Separator, Streams, UsedValue};
use super::functions::{self, FunctionCall, Functions};
use super::loops::{LoopEnd, Source, Value};
use super::partial_line::{Group, PartialLine};
use super::values::{self, Values};
use super::{PREFIXES, Parser, assignment, prefix_length};
use crate::evidence::{Fingerprint, words};
use crate::import::limit::{Limit, SHELL_DEPTH_MAX};
use crate::import::shell::resend;
use crate::import::shell::tokens::{Token, Word, WordPiece};

/// A space-separated list of the reserved words that give a line nesting.
const NESTING: &str = "if while until for case function { !";

pub(super) fn parse<'a>(parser: &'a mut Parser, tokens: &'a [Token<'a>]) -> Vec<Command> {
    LineParser { parser, functions: Functions::default(), arrays: HashMap::new() }.read_line(tokens)
}

/// Reads one line for a [`Parser`]. It borrows that line's tokens, which are the bodies of its functions.
struct LineParser<'a> {
    parser: &'a mut Parser,
    functions: Functions<'a>,
    arrays: HashMap<&'a str, Vec<ExpandedWord>>,
}

/// A word's text, and the values that went into it, each with its place.
type ExpandedWord = (String, Vec<(Range<usize>, Value)>);

impl<'a> LineParser<'a> {
    fn read_line(mut self, tokens: &'a [Token<'a>]) -> Vec<Command> {
        let mut commands = self.group_into_commands(tokens).finished;

        // A function may also be called in a way that the parser does not follow, as by `trap` or `xargs`.
        while let bodies = self.functions.take_uncalled()
            && !bodies.is_empty()
        {
            for body in bodies {
                let mut of_body = self.read_body(body).finished;
                // The `:` stands for the rest of the line, so that no error seems to be that of the body's last command.
                of_body.push(Command { words: vec![":".to_owned()], line_has_nesting: true, ..Command::default() });
                commands.append(&mut of_body);
            }
        }
        commands
    }

    fn values(&mut self) -> Values<'_> {
        Values { loops: &mut self.parser.loops, call: self.functions.calls.last().map_or(0, |call| call.position) }
    }

    fn group_into_commands(&mut self, tokens: &'a [Token<'a>]) -> PartialLine {
        let mut line = PartialLine::default();
        // The first command always runs, like one that follows `;`.
        line.current.separator_before = Separator::Sequence;
        line.current.line_has_nesting = tokens.iter().any(starts_nesting);
        let loop_depth = self.parser.loops.depth();
        let definitions = functions::definitions(tokens);

        let mut index = 0;
        while let Some(token) = tokens.get(index) {
            if let Some(definition) = definitions.get(&index) {
                self.functions.define(definition.name, &tokens[definition.body.clone()]);
                index = definition.body.end + 1;
                continue;
            }
            if let Some(length) = self.assign_array(&tokens[index..], &mut line) {
                index += length;
                continue;
            }
            match token {
                Token::Redirection(operator) => line.start_redirection(operator),
                Token::Control(operator) => self.start_next_command(&mut line, operator),
                Token::Word(word) => self.add_word(&mut line, word),
            }
            index += 1;
        }

        self.finish_command(Command::default(), &mut line);
        self.parser.loops.close_to(loop_depth);
        line.apply_diversions();
        line
    }

    /// Reads `name=(a b)` or `name+=(c)`, and returns the number of its tokens.
    fn assign_array(&mut self, tokens: &'a [Token<'a>], line: &mut PartialLine) -> Option<usize> {
        let [assignment, Token::Control("("), rest @ ..] = tokens else { return None };
        let target = assignment.literal_text()?.strip_suffix('=')?;
        let items = &rest[..rest.iter().position(|token| !matches!(token, Token::Word(_) | Token::Control("\n")))?];
        if rest[items.len()] != Token::Control(")") {
            return None;
        }

        let name = target.trim_end_matches('+');
        let mut array = if name == target { Vec::new() } else { self.arrays.remove(name).unwrap_or_default() };
        let first_new = array.len();
        for item in items {
            if let Token::Word(word) = item {
                array.push(self.expand(word, line));
            }
        }
        let inputs: Vec<Value> =
            array[first_new..].iter().flat_map(|(_, values)| values).map(|(_, value)| value.clone()).collect();
        self.parser.loops.assign(&Source::Variable(name.to_owned()), &inputs);
        self.arrays.insert(name, array);
        Some(items.len() + "=()".len())
    }

    /// The words of `"${options[@]}"`, or of an unquoted `$OPTIONS` or `$PROGRAM`. Any other value stays one word, as it
    /// does in zsh.
    fn expand_to_words(&mut self, word: &'a Word<'a>, line: &mut PartialLine) -> Vec<ExpandedWord> {
        let (text, values) = self.expand(word, line);
        let [WordPiece::Parameter(source)] = word.pieces.as_slice() else { return vec![(text, values)] };

        let array_name =
            source.strip_prefix("${").and_then(|rest| rest.strip_suffix("[@]}").or(rest.strip_suffix("[*]}")));
        if let Some(array) = array_name.and_then(|name| self.arrays.get(name)) {
            if self.parser.budget.try_spend(array.iter().map(|(text, _)| text.len() + 1).sum()) {
                return array.clone();
            }
            self.parser.limits_reached.insert(Limit::Expansion);
            return vec![(text, values)];
        }

        let is_program = line.current.words.last().is_none_or(|last| words::list_contains(PREFIXES, last));
        let splits = !word.is_quoted && (text.starts_with('-') || (is_program && !text.starts_with('$')));
        if !splits {
            return vec![(text, values)];
        }
        // A change of the variable lies in its unexpanded parts, or else in any part that is no option.
        let may_change = |part: &str| if text.contains('$') { part.contains('$') } else { !part.starts_with('-') };
        let with_values = |part: &str| {
            let values = values.iter().filter(|_| may_change(part)).map(|(_, value)| (0..part.len(), value.clone()));
            (part.to_owned(), values.collect())
        };
        text.split_whitespace().map(with_values).collect()
    }

    fn add_word(&mut self, line: &mut PartialLine, word: &'a Word<'a>) {
        let Some(operator) = line.pending_redirection.take() else {
            for (text, values) in self.expand_to_words(word, line) {
                // Before a group, `time` is a reserved word and no wrapper.
                if line.current.words == ["time"] && words::list_contains(NESTING, &text) {
                    line.current.words.clear();
                }
                // `done` closes a loop only at the start of a command, and not in `echo done`.
                if line.current.words.last().is_none_or(|last| words::list_contains(PREFIXES, last)) {
                    self.open_or_close_group(line, &text);
                }
                let index = line.current.words.len();
                let used = values.into_iter().map(|(bytes, value)| (value, Destination::Word { index, bytes }));
                line.current.values.extend(used.map(|(value, destination)| UsedValue { value, destination }));
                line.current.words.push(text);
            }
            return;
        };

        let (text, mut values) = self.expand(word, line);
        if operator == "<<<" {
            if word.literal_text().is_some() {
                values = self.values().in_here_document(&text);
            }
            let used = values
                .into_iter()
                .map(|(bytes, value)| UsedValue { value, destination: Destination::InputText(bytes) });
            line.current.values.extend(used);
        } else if operator == "<" {
            let contents = self.parser.loops.read(values::file(&text));
            let name_and_contents = values.into_iter().map(|(_, value)| value).chain([contents]);
            line.current
                .values
                .extend(name_and_contents.map(|value| UsedValue { value, destination: Destination::File }));
        }
        line.finish_redirection(operator, text);
    }

    /// Handles an operator that ends the current command, such as `;`, `|` or `)`.
    fn start_next_command(&mut self, line: &mut PartialLine, operator: &str) {
        line.pending_redirection = None;
        // A line break after `&&` or `|` ends nothing, because the command is still to come.
        if operator == "\n" && line.current.words.is_empty() {
            return;
        }
        // The words before the `)` of a `case` are a pattern, and no command.
        if operator == ")" && line.open_groups.last().is_some_and(|group| group.closing_token == "esac") {
            line.current.words.clear();
            line.current.values.clear();
        }

        let separator = separator_after(&line.current, operator);
        line.streams.diverts_output |= separator == Separator::Pipe;
        if operator == "|&" {
            line.streams.errors = ErrorStream::JoinsOutput;
        }
        let next = Command {
            follows_failure: operator == "||" || (matches!(operator, "(" | "|") && line.current.follows_failure),
            separator_before: separator,
            line_has_nesting: line.current.line_has_nesting,
            input: if separator == Separator::Pipe { line.current.output() } else { None },
            ..Command::default()
        };
        self.finish_command(next, line);

        self.open_or_close_group(line, operator);
        // `a | b &` runs both commands in the background.
        if operator == "&" {
            for command in &mut line.finished[line.pipeline_start..] {
                command.is_detached = true;
            }
        }
        if separator == Separator::Pipe {
            let piped = line.outputs.last().cloned();
            line.current.values.extend(piped.map(|value| UsedValue { value, destination: Destination::Pipe }));
        } else {
            line.pipeline_start = line.finished.len();
        }
    }

    fn open_or_close_group(&mut self, line: &mut PartialLine, token: &str) {
        let closing_token = match token {
            "(" => ")",
            "{" => "}",
            "if" => "fi",
            "for" | "while" | "until" => "done",
            "case" => "esac",
            ")" | "}" | "fi" | "done" | "esac" => {
                // A group ends only at its own closing token. The `)` in `case x in a) b;; esac` closes nothing.
                line.last_closed_group = line.open_groups.pop_if(|group| group.closing_token == token);
                if let Some(group) = &line.last_closed_group {
                    self.parser.loops.close_to(group.loop_depth);
                }
                return;
            }
            _ => return line.enter_branch(token),
        };
        line.open_groups.push(Group {
            first_command: line.pipeline_start,
            closing_token,
            loop_depth: self.parser.loops.depth(),
            follows_failure: closing_token != "done" && line.follows_failure(&line.current),
            is_negated: false,
        });

        // The condition of a `while` runs in each round. A `for` opens its loop later, because its list is made once.
        if matches!(token, "while" | "until") && self.parser.has_room_for_loop() {
            self.parser.loops.open(if token == "until" { LoopEnd::AtSuccess } else { LoopEnd::ByCondition });
        }
    }

    /// Adds the current command to the line, without the words before its program, and starts `next`. For example,
    /// `then A=1 make` is added as `make`, and the value of `A` is remembered.
    fn finish_command(&mut self, next: Command, line: &mut PartialLine) {
        let start =
            if line.is_just_after_group() { line.first_command_covered_by_redirection() } else { line.finished.len() };
        let mut command = mem::replace(&mut line.current, next);

        // The tokenizer reads `((n++))` as a command in two subshells.
        let is_in_two_parentheses =
            line.open_groups.iter().rev().take_while(|group| group.closing_token == ")").nth(1).is_some();
        let is_arithmetic = is_in_two_parentheses && looks_like_arithmetic(&command);
        if is_arithmetic {
            self.values().count(&command.words.join(" "));
        }

        // The words after `local` are names, even without a value.
        let mut prefix = command.words.iter().take(prefix_length(&command.words));
        let only_declares = prefix.any(|word| matches!(word.as_str(), "local" | "export" | "readonly"));

        self.values().assign_prefix(&mut command);
        for word in command.words.drain(..prefix_length(&command.words)) {
            if let Some((name, value)) = assignment(&word) {
                self.parser.variables.insert(name.to_owned(), value.to_owned());
            }
        }

        let covers_rest_of_line = command.words == ["exec"];
        command.follows_failure = line.follows_failure(&command);
        if !command.words.is_empty() && !is_arithmetic && !only_declares {
            self.add_command(command, line);
        }
        let streams = mem::take(&mut line.streams);
        if streams != Streams::default() {
            line.diversions.push((start..if covers_rest_of_line { usize::MAX } else { line.finished.len() }, streams));
        }
    }

    fn add_command(&mut self, mut command: Command, line: &mut PartialLine) {
        if command.words[0] == "for" && !self.parser.has_room_for_loop() {
            return;
        }
        command.position = self.parser.loops.advance();
        command.loops = self.parser.loops.enclosing();
        command.context = self.functions.calls.last().and_then(|call| call.arguments);
        let output = self.values().run(&mut command);
        line.outputs.push(output);

        match command.words.as_slice() {
            // A loop's body is listed only once. After `for id in 1 2`, `$id` expands to the placeholder `${1,2}`, so
            // that loops over different values do not look like repeats of each other.
            [keyword, name, _in, values @ ..] if keyword == "for" => {
                self.parser.variables.insert(name.clone(), format!("${{{}}}", values.join(",")));
            }
            [keyword, ..] if keyword == "for" => {}
            // This also lists a lone `done`, `fi` or `esac`. That is harmless: the search for writes skips them.
            _ => self.call_functions(command, line),
        }
    }

    /// Adds the body of the function that the command calls, or else the command itself.
    fn call_functions(&mut self, mut command: Command, line: &mut PartialLine) {
        let first = line.finished.len();
        if self.call_function(&command, 0, line) {
            // A function that runs `"$@"` is a wrapper, so its call is listed too.
            let runs_operands = |inner: &&Command| {
                inner.words[0].starts_with('$') || inner.words.iter().any(|word| word == "$@" || word == "$*")
            };
            let Some(inner) = line.finished[first..].iter().find(runs_operands) else { return };
            command.repeats_its_operands = inner.loops.len() > command.loops.len();
            command.streams = inner.streams;
        }

        // In `retry send`, the operand may be a function too.
        if resend::is_wrapper(&command)
            && let Some(operand) =
                command.words[1..].iter().position(|word| self.functions.by_name.contains_key(&**word))
            && self.parser.has_room_for_loop()
        {
            let depth = self.parser.loops.depth();
            self.parser.loops.open(LoopEnd::ByCondition);
            self.call_function(&command, 1 + operand, line);
            self.parser.loops.close_to(depth);
            return;
        }
        line.finished.push(command);
    }

    /// Returns false unless the word at `name_index` names a function, whose body was added.
    fn call_function(&mut self, call: &Command, name_index: usize, line: &mut PartialLine) -> bool {
        let name = &call.words[name_index];
        let Some(function) = self.functions.by_name.get_mut(name.as_str()) else { return false };
        // A function that calls itself is read twice, which shows that it can repeat its commands.
        if self.functions.calls.iter().filter(|outer| outer.name == *name).count() >= 2 {
            return false;
        }
        function.was_called = true;
        let body = function.body;
        if self.functions.calls.len() == SHELL_DEPTH_MAX {
            self.parser.limits_reached.insert(Limit::ShellDepth);
            return false;
        }

        let position = self.parser.loops.advance();
        let inputs: Vec<Value> = call.values.iter().map(|used| used.value.clone()).collect();
        self.parser.loops.assign(&Source::Arguments(position), &inputs);
        let operands = &call.words[name_index + 1..];
        let has_data = !operands.is_empty() || call.input.is_some();
        let arguments =
            if has_data { Some(Fingerprint::of((call.context, operands, &call.input))) } else { call.context };

        self.functions.calls.push(FunctionCall { name: name.clone(), position, arguments });
        let mut inner = self.read_body(body);
        self.functions.calls.pop();

        if let Some(first) = inner.finished.first_mut().filter(|first| first.input.is_none()) {
            let piped = call.values.iter().filter(|used| used.destination == Destination::Pipe);
            first.values.extend(piped.cloned());
            first.input.clone_from(&call.input);
        }
        for command in &mut inner.finished {
            command.final_output_file = command.final_output_file.take().or(call.final_output_file.clone());
            command.follows_failure |= call.follows_failure;
        }
        line.finished.append(&mut inner.finished);
        true
    }

    fn read_body(&mut self, body: &'a [Token<'a>]) -> PartialLine {
        if !self.parser.budget.try_spend(functions::byte_count(body)) {
            self.parser.limits_reached.insert(Limit::Expansion);
            return PartialLine::default();
        }
        let mut line = self.group_into_commands(body);
        for command in &mut line.finished {
            command.line_has_nesting = true;
        }
        line
    }

    /// Replaces each `$NAME` and `$(...)` whose value is known. Adds the commands inside `$(...)` to the line.
    fn expand(&mut self, word: &'a Word<'a>, line: &mut PartialLine) -> ExpandedWord {
        let mut text = String::new();
        let mut placed_values = Vec::new();
        for piece in &word.pieces {
            let start = text.len();
            let values = match piece {
                WordPiece::Text(part) => {
                    text += part;
                    let has_all_arguments = part.contains("$@") || part.contains("$*");
                    if has_all_arguments { vec![self.values().read_variable("@")] } else { Vec::new() }
                }
                WordPiece::Parameter(source) => {
                    text += self.parser.expand_variable(source).unwrap_or(source);
                    self.values().in_parameter(source)
                }
                WordPiece::Substitution { source, tokens } => {
                    let inner = self.group_into_commands(tokens);
                    // `$(echo a)` becomes `a`, but `$(date)` stays as it is written.
                    let output = inner.finished.last().and_then(Command::constant_output);
                    text += output.as_deref().unwrap_or(source);
                    let follows_failure = line.follows_failure(&line.current);
                    let captured = |command: Command| Command {
                        is_substituted: true,
                        follows_failure: follows_failure || command.follows_failure,
                        streams: command.streams.within(Streams::CAPTURED),
                        ..command
                    };
                    line.finished.extend(inner.finished.into_iter().map(captured));
                    inner.outputs
                }
            };
            placed_values.extend(values.into_iter().map(|value| (start..text.len(), value)));
        }
        (text, placed_values)
    }
}

/// True for `n++`, `n += 1` and `n < 3`, whose `<` was taken for a redirection.
fn looks_like_arithmetic(command: &Command) -> bool {
    match command.words.as_slice() {
        [] => false,
        [word] => word.contains("++") || word.contains("--") || word.contains('=') || command.is_redirected,
        [_, operator, ..] => {
            words::list_contains("= += -= == != ++ -- % + -", operator) || operator.parse::<u64>().is_ok()
        }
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
