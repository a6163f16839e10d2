//! Tells [`Loops`] which values a command reads and assigns.
//!
//! For example, `read id` steps through the variable `id`, `${id%.txt}` reads it, and `> body` assigns a file.

use std::ops::Range;

use super::command::{Command, Destination, UsedValue};
use super::loops::{LoopEnd, Loops, Position, Source, Value};
use super::{assignment, prefix_length};
use crate::evidence::words;
use crate::import::shell::tokens::is_name_char;

/// The shell gives these variables a new value whenever they are read.
const GENERATED_VARIABLES: &str = "RANDOM SRANDOM SECONDS EPOCHSECONDS EPOCHREALTIME";
/// These print the same text for the same input. Any other program is assumed to generate its output.
const DETERMINISTIC_PROGRAMS: &str = "echo printf cat head tail cut tr sed awk grep jq yq base64 basename dirname \
    md5 md5sum sha1sum sha256sum shasum cksum expr seq pwd whoami hostname printenv envsubst";

/// The values of one line, or of one call of a function.
pub(super) struct Values<'a> {
    pub loops: &'a mut Loops,
    /// The position of that call, or 0.
    pub call: Position,
}

impl Values<'_> {
    /// The values in `$name`, `${...}` or `$((...))`.
    pub(super) fn in_parameter(&mut self, source: &str) -> Vec<Value> {
        let is_arithmetic = source.starts_with("$((");
        let mut values = Vec::new();
        for part in source.split('$') {
            // In `${id%.txt}`, only the first word is a name. In `${ids[n]}` and `$((a + b))`, all are.
            let name_count = if is_arithmetic || part.contains('[') { usize::MAX } else { 1 };
            let is_plain = !part.starts_with('(');
            for (index, name) in names(part).take(name_count).enumerate() {
                let is_number = name.starts_with(|letter: char| letter.is_ascii_digit());
                if !is_number || (is_plain && index == 0) {
                    values.push(self.read_variable(name));
                }
            }
        }
        if is_arithmetic {
            self.count(source);
        }
        values
    }

    /// The values in the text of a here-document, which the tokenizer leaves as it is, with the place of each `$`.
    pub(super) fn in_here_document(&mut self, text: &str) -> Vec<(Range<usize>, Value)> {
        let mut values = Vec::new();
        for (at, _) in text.match_indices('$') {
            let after = &text[at + 1..];
            let name = after.trim_start_matches(['{', '(']).split(|letter| !is_name_char(letter)).next().unwrap_or("");
            let value = if after.starts_with('(') && !after.starts_with("((") {
                self.loops.output(&[], !words::list_contains(DETERMINISTIC_PROGRAMS, name))
            } else {
                self.read_variable(name)
            };
            values.push((at..at + 1, value));
        }
        values
    }

    pub(super) fn read_variable(&mut self, name: &str) -> Value {
        if words::list_contains(GENERATED_VARIABLES, name) {
            return self.loops.output(&[], true);
        }
        let is_argument = name.starts_with(|letter: char| letter.is_ascii_digit() || letter == '@');
        self.loops.read(if is_argument { Source::Arguments(self.call) } else { Source::Variable(name.to_owned()) })
    }

    /// Handles arithmetic such as `n++` or `n += 1`, which assigns its first name.
    pub(super) fn count(&mut self, expression: &str) {
        let compares = ["==", "!=", "<=", ">="].iter().any(|operator| expression.contains(operator));
        let assigns = expression.contains("++") || expression.contains("--") || (expression.contains('=') && !compares);
        if assigns && let Some(name) = names(expression).next() {
            let counter = self.read_variable(name);
            self.loops.assign(&counter.source.clone(), &[counter]);
        }
    }

    /// Handles the words before the program, such as `A=$B`. The command's other values then count from its program.
    pub(super) fn assign_prefix(&mut self, command: &mut Command) {
        let length = prefix_length(&command.words);
        let mut inputs_by_word = vec![Vec::new(); length];
        for used in &mut command.values {
            let Destination::Word { index, .. } = &mut used.destination else { continue };
            if let Some(inputs) = inputs_by_word.get_mut(*index) {
                inputs.push(used.value.clone());
                used.destination = Destination::Environment;
            } else {
                *index -= length;
            }
        }

        for (word, inputs) in command.words.iter().zip(inputs_by_word) {
            // `URL=${URL:-default}` has the same result in every round.
            if let Some((name, value)) = assignment(word)
                && !value.strip_prefix("${").and_then(|it| it.strip_prefix(name)).is_some_and(|it| it.starts_with(":-"))
            {
                self.loops.assign(&Source::Variable(name.to_owned()), &inputs);
            }
        }
    }

    /// Handles a command without its prefix, and returns its output.
    pub(super) fn run(&mut self, command: &mut Command) -> Value {
        if !depends_on_surroundings(command) {
            command.values.retain(|used| used.destination != Destination::Environment);
        } else if self.loops.depth() > 0 {
            let value = Value { source: Source::Directory, generated_at: None };
            command.values.push(UsedValue { value, destination: Destination::Environment });
        }
        if self.loops.depth() > 0 {
            // `curl -d @body` and `cat body` read a file that the loop may have written.
            for word in &command.words[1..] {
                let value = self.loops.read(file(word.rsplit('@').next().unwrap_or(word)));
                command.values.push(UsedValue { value, destination: Destination::File });
            }
        }

        let program = command.words[0].as_str();
        let is_generated = !words::list_contains(DETERMINISTIC_PROGRAMS, program)
            || command.words.iter().any(|word| word.contains("random"));
        let inputs: Vec<Value> = command.values.iter().map(|used| used.value.clone()).collect();
        let output = self.loops.output(&inputs, is_generated);
        // What a built-in such as `read` passes on is only what it was given.
        let input = self.loops.output(&inputs, false);
        if let Some(name) = &command.overwritten_file {
            self.loops.assign(&file(name), std::slice::from_ref(&output));
        }

        let arguments = &command.words[1..];
        let exits_with_error = program != "break" && arguments.first().is_some_and(|code| code != "0");
        let end = if command.follows_failure || exits_with_error { LoopEnd::ByCondition } else { LoopEnd::AtSuccess };
        match program {
            "for" => self.open_for_loop(arguments.first(), &input),
            "cd" | "pushd" => self.loops.assign(&Source::Directory, &[input]),
            "done" => self.loops.feed_last_loop(&input),
            "read" => {
                // `read id < file` reads the same line in every round.
                let steps = !command.is_redirected || command.input.is_none();
                let variables = arguments.iter().map(String::as_str).chain(["REPLY"]);
                for variable in variables.map(|name| Source::Variable(name.to_owned())) {
                    self.loops.assign(&variable, std::slice::from_ref(&input));
                    if steps {
                        self.loops.step_through(variable, 0);
                    }
                }
            }
            "shift" => self.loops.step_through(Source::Arguments(self.call), self.call),
            "let" => self.count(&arguments.join(" ")),
            "break" => self.loops.leave(arguments.first().and_then(|count| count.parse().ok()).unwrap_or(1), 0, end),
            "return" => self.loops.leave(usize::MAX, self.call, end),
            "exit" => self.loops.leave(usize::MAX, 0, end),
            _ if program.contains("+=") => self.count(program),
            _ => {}
        }
        output
    }

    /// `variable` is `None` for `for ((...))`.
    fn open_for_loop(&mut self, variable: Option<&String>, list: &Value) {
        let variable = variable.map(|name| Source::Variable(name.clone()));
        if let Some(variable) = &variable {
            self.loops.assign(variable, std::slice::from_ref(list));
        }
        self.loops.open(LoopEnd::AfterLastItem);
        if let Some(variable) = variable {
            self.loops.step_through(variable, 0);
        }
    }
}

/// False for a request whose words say all about it, so that neither its variables nor its directory matter.
fn depends_on_surroundings(command: &Command) -> bool {
    let names_file = |word: &String| word.contains('@') || word.contains("-file");
    !matches!(command.words[0].as_str(), "curl" | "wget") || command.words.iter().any(names_file)
}

pub(super) fn file(path: &str) -> Source {
    Source::File(path.trim_start_matches("./").to_owned())
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter| !is_name_char(letter)).filter(|name| !name.is_empty())
}
