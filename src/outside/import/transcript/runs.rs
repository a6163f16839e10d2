//! Langfuse observations and `LangSmith` runs. Each trace is one conversation, ordered by time.
//!
//! Both are called *runs* here: one step of an agent, with its input and output. A tool's run gives a call and a
//! result. Some exports do not *mark* their tools with a type, and then the name and the arguments decide. A *patch* is
//! a second record that completes a run.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value;

use super::content::{self, message_text};
use super::conversation::Conversation;
use super::{Entry, Stamp, unread};
use crate::evidence::words;
use crate::import::access::{self, Access};
use crate::import::format::Format;
use crate::import::input::item::keyword;
use crate::import::input::time;
use crate::import::memory::{self, RUN_WEIGHT, Usage};
use crate::import::options::TrackedOptions;
use crate::import::tool::named_arguments;

const LANGFUSE_TYPES: [&str; 10] =
    ["TOOL", "SPAN", "GENERATION", "EVENT", "AGENT", "CHAIN", "RETRIEVER", "EVALUATOR", "EMBEDDING", "GUARDRAIL"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RunKind {
    Tool,
    /// A general span that is named like a write. If the export marks its tools, it counts as one only if it fails.
    UnmarkedTool,
    /// A general span with arguments. It counts as a tool if a model asked for a tool of that name, or if it fails.
    Function,
    Model,
    Other,
}

#[derive(Debug)]
struct Run {
    format: Format,
    /// `None` while only a patch has been read.
    kind: Option<RunKind>,
    line: usize,
    name: Value,
    trace: Value,
    start: Option<u64>,
    end: Option<u64>,
    error: Value,
    /// Whether its level is `ERROR`.
    has_failed: bool,
    input: JsonText,
    output: JsonText,
}

impl RunKind {
    /// `run_type` is in lower case in `LangSmith`, and in upper case in Langfuse.
    fn of(run_type: &str, record: &Value, options: &TrackedOptions) -> Self {
        match run_type {
            "tool" | "TOOL" => return Self::Tool,
            "llm" | "GENERATION" => return Self::Model,
            _ => {}
        }
        // `--match` makes any other run a tool.
        if let Some(name) = record["name"].as_str()
            && options.names_call(|pattern| pattern.matches_tool(name, &Value::Null))
        {
            return Self::Tool;
        }
        match run_type {
            "SPAN" if is_unmarked_tool(record) => Self::UnmarkedTool,
            // A span that gets the whole conversation is a step of the framework, and no tool.
            "SPAN" if !named_arguments(record["input"].clone()).contains_key("messages") => Self::Function,
            _ => Self::Other,
        }
    }
}

/// A value that is kept until the end of the file. As text, it is many times smaller. Empty for null.
#[derive(Debug, Default)]
struct JsonText(Box<str>);

impl JsonText {
    fn of(value: &Value) -> Self {
        Self(value.to_string().into())
    }

    fn value(&self) -> Value {
        serde_json::from_str(&self.0).unwrap_or_default()
    }
}

/// Takes a field of a run, by its names in Langfuse and `LangSmith`. `None` if it is absent or null.
fn take(record: &mut Value, names: &[&str]) -> Option<Value> {
    names.iter().filter_map(|name| record.get_mut(name).map(Value::take)).find(|value| !value.is_null())
}

#[derive(Debug, Default)]
pub(super) struct Runs {
    all: Vec<Run>,
    /// `LangSmith` sends a run in two parts, `post` and `patch`, with the same id.
    positions: HashMap<String, usize>,
    /// The ids of the calls that models asked for, by the tool's name.
    requested: HashMap<String, HashSet<String>>,
}

impl Runs {
    /// Adds a run and its children. Returns what they take, or `None` if it is not a run.
    pub(super) fn add(&mut self, mut record: Value, line: usize, options: &TrackedOptions) -> Option<Usage> {
        let langfuse_type = record["type"].as_str().map(|kind| keyword(kind).to_uppercase());
        let (format, run_type) = match (record["run_type"].as_str(), langfuse_type.as_deref()) {
            (Some(kind), _) => (Format::LangSmith, Some(kind)),
            (None, Some(kind)) if LANGFUSE_TYPES.contains(&kind) => (Format::Langfuse, Some(kind)),
            (None, Some(_)) => return None,
            // A record without any type is a patch.
            (None, None) => (Format::LangSmith, None),
        };
        let kind = run_type.map(|run_type| RunKind::of(run_type, &record, options));

        let position = match record["id"].as_str() {
            Some(id) => *self.positions.entry(id.to_owned()).or_insert(self.all.len()),
            None => self.all.len(),
        };
        if position == self.all.len() {
            self.all.push(Run::new(format, line));
        }
        let run = &mut self.all[position];
        run.kind = run.kind.or(kind);

        let output = take(&mut record, &["output", "outputs"]);
        match (run.kind, output) {
            (Some(RunKind::Model), Some(output)) => {
                for (name, id) in unread::requested_calls(&output) {
                    self.requested.entry(name).or_default().insert(id);
                }
                run.output = JsonText::of(&reply(&output).into());
            }
            (Some(RunKind::Other), _) | (_, None) => {}
            (_, Some(output)) => run.output = JsonText::of(&output),
        }
        run.update(&mut record);

        let names = [&record["id"], &run.name, &run.trace].into_iter().filter_map(Value::as_str);
        let error_bytes = run.error.to_string().len();
        let text_bytes = run.input.0.len() + run.output.0.len() + error_bytes + memory::name_bytes(names);
        let mut usage = Usage { records: RUN_WEIGHT, text_bytes };

        let trace = if run.trace.is_null() { record["id"].clone() } else { run.trace.clone() };
        if let Some(Value::Array(children)) = record.get_mut("child_runs").map(Value::take) {
            for mut child in children.into_iter().filter(Value::is_object) {
                child["trace_id"] = trace.clone();
                let more = self.add(child, line, options).unwrap_or_default();
                usage.records += more.records;
                usage.text_bytes += more.text_bytes;
            }
        }
        Some(usage)
    }

    pub(super) fn has_tools(&self) -> bool {
        !self.tool_names().is_empty()
    }

    /// How many calls a model asked for, of tools that have no run.
    pub(super) fn untraced_calls(&self) -> usize {
        let names = self.tool_names();
        let is_traced = |tool: &str| names.iter().any(|name| is_named_after(name, tool));
        // A framework runs nothing for `final_result` or `final_answer`.
        self.requested
            .iter()
            .filter(|(tool, _)| !is_traced(tool) && !tool.starts_with("final_"))
            .map(|(_, ids)| ids.len())
            .sum()
    }

    /// The line of each patch that ends a run whose start is missing. Nothing shows whether that run was a tool's.
    pub(super) fn results_without_call(&self, options: &TrackedOptions) -> Vec<usize> {
        let has_result = |run: &Run| run.is_error() || !run.output.0.is_empty();
        let patches = self.all.iter().filter(|run| run.kind.is_none() && has_result(run));
        patches.filter(|run| options.selects_trace(&content::id(&run.trace))).map(|run| run.line).collect()
    }

    /// The names of the runs that count as tool calls.
    fn tool_names(&self) -> HashSet<&str> {
        let marked = self.all.iter().filter(|run| run.kind == Some(RunKind::Tool));
        let mut names: HashSet<&str> = marked.map(Run::name).collect();
        let marks_tools = !names.is_empty();

        let untraced = self.requested.keys().filter(|tool| !names.iter().any(|name| is_named_after(name, tool)));
        let untraced: Vec<&String> = untraced.collect();
        let is_requested = |run: &Run| untraced.iter().any(|tool| is_named_after(run.name(), tool));
        let unmarked = self.all.iter().filter(|run| match run.kind {
            Some(RunKind::UnmarkedTool) => !marks_tools || run.has_failed || is_requested(run),
            Some(RunKind::Function) => is_requested(run) || (!marks_tools && run.is_failed_function()),
            _ => false,
        });
        names.extend(unmarked.map(Run::name));
        names
    }

    pub(super) fn into_conversations(mut self, options: &TrackedOptions) -> Vec<Conversation> {
        let marked = self.all.iter().filter(|run| run.kind == Some(RunKind::Tool));
        let marked: HashSet<&str> = marked.map(Run::name).collect();
        let unmarked: HashSet<String> = self.tool_names().difference(&marked).map(|name| (*name).to_owned()).collect();
        self.all
            .retain(|run| matches!(run.kind, Some(RunKind::Tool | RunKind::Model)) || unmarked.contains(run.name()));

        let mut traces: BTreeMap<String, Vec<Step>> = BTreeMap::new();
        for (number, run) in self.all.iter().enumerate() {
            traces.entry(content::id(&run.trace)).or_default().extend(run.steps(number));
        }
        traces.into_iter().map(|(trace, steps)| self.conversation(&trace, steps, options)).collect()
    }

    fn conversation(&self, trace: &str, mut steps: Vec<Step>, options: &TrackedOptions) -> Conversation {
        // Exports list the newest run first.
        steps.sort_by_key(|step| step.order);
        let mut conversation = Conversation::new(trace, 0);
        for step in steps {
            let run = &self.all[step.run];
            let time = if step.part == Part::Call { run.start } else { run.end };
            let stamp = Stamp { line: run.line, time, ..Stamp::default() };
            conversation.add(run.entry(&step), stamp, Some(run.format), options);
        }
        conversation
    }
}

/// A run's name may wrap its tool's: `execute_tool pay`, `tool.pay`.
fn is_named_after(run: &str, tool: &str) -> bool {
    run.split(|letter: char| !letter.is_alphanumeric() && !"_-".contains(letter)).any(|part| part == tool)
        || run.ends_with(tool)
        || (!run.is_empty() && tool.ends_with(run))
}

/// Whether a general span looks like a tool that writes. A framework's own spans, such as `ChannelWrite<...>` or
/// `agent.update-13`, have no arguments or get the whole conversation, and are not named like a function.
fn is_unmarked_tool(span: &Value) -> bool {
    let full_name = span["name"].as_str().unwrap_or_default();
    let name = full_name.rsplit(['.', ':']).next().unwrap_or_default();
    if full_name.contains(['<', '>']) || !Access::name_writes(name) {
        return false;
    }

    let mut words = words::split(name);
    words.retain(|word| word.starts_with(char::is_alphabetic));
    let arguments = named_arguments(span["input"].clone());
    !arguments.contains_key("messages")
        && (!arguments.is_empty() || (words.len() > 1 && access::starts_with_write(&words)))
}

/// The entry of a conversation that a part of a run gives.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Call,
    Result,
    Reply,
}

struct Step {
    /// Its time, and then its run's start.
    order: [Option<u64>; 2],
    /// The index of its run.
    run: usize,
    part: Part,
}

impl Run {
    fn new(format: Format, line: usize) -> Self {
        Self {
            format,
            kind: None,
            line,
            name: Value::Null,
            trace: Value::Null,
            start: None,
            end: None,
            error: Value::Null,
            has_failed: false,
            input: JsonText::default(),
            output: JsonText::default(),
        }
    }

    /// Takes over the fields that a record has, except for the output.
    fn update(&mut self, record: &mut Value) {
        if let Some(name) = take(record, &["name"]) {
            self.name = name;
        }
        if let Some(trace) = take(record, &["traceId", "trace_id"]) {
            self.trace = trace;
        }
        if let Some(error) = take(record, &["statusMessage", "status_message", "error"]) {
            self.error = error;
        }
        if let Some(start) = take(record, &["startTime", "start_time"]) {
            self.start = time::any_timestamp(&start);
        }
        if let Some(end) = take(record, &["endTime", "end_time"]) {
            self.end = time::any_timestamp(&end);
        }
        if let Some(level) = take(record, &["level"]) {
            self.has_failed = level == "ERROR";
        }
        if !matches!(self.kind, Some(RunKind::Model | RunKind::Other))
            && let Some(input) = take(record, &["input", "inputs"])
        {
            self.input = JsonText::of(&input);
        }
    }

    fn name(&self) -> &str {
        self.name.as_str().unwrap_or_default()
    }

    fn is_failed_function(&self) -> bool {
        let is_snake_case = self.name().contains('_') && !self.name().contains(['<', ' ']);
        self.has_failed && is_snake_case && !named_arguments(self.input.value()).is_empty()
    }

    fn has_message(&self) -> bool {
        self.error.as_str().is_some_and(|message| !message.is_empty())
    }

    /// `LangSmith` has no level, and writes a message only for an error.
    fn is_error(&self) -> bool {
        self.has_failed || (self.has_message() && self.format == Format::LangSmith)
    }

    /// `run` is this run's index.
    fn steps(&self, run: usize) -> Vec<Step> {
        let step = |time: Option<u64>, part| Step { order: [time.max(self.start), self.start], run, part };
        match self.kind {
            Some(RunKind::Model) => vec![step(self.end, Part::Reply)],
            Some(RunKind::Tool | RunKind::UnmarkedTool | RunKind::Function) => {
                let has_ended = self.end.is_some() || self.is_error() || !self.output.0.is_empty();
                let call = step(self.start, Part::Call);
                if has_ended { vec![call, step(self.end, Part::Result)] } else { vec![call] }
            }
            Some(RunKind::Other) | None => Vec::new(),
        }
    }

    fn entry(&self, step: &Step) -> Entry {
        let id = step.run.into();
        match step.part {
            Part::Reply => Entry::Assistant(message_text(&self.output.value())),
            Part::Call => {
                let input = self.input.value();
                // LangSmith wraps a single input in an object.
                let is_wrapped =
                    self.format == Format::LangSmith && input.as_object().is_some_and(|input| input.len() == 1);
                Entry::call(&id, &self.name, if is_wrapped { input.get("input").unwrap_or(&input) } else { &input })
            }
            Part::Result => {
                let uses_message = self.has_message() && (self.is_error() || self.output.0.is_empty());
                let output = if uses_message { self.error.clone() } else { self.output.value() };
                Entry::result(&id, &output, self.is_error())
            }
        }
    }
}

/// The text in a model's output.
fn reply(output: &Value) -> String {
    let candidates =
        [&output["content"], &output["choices"][0]["message"]["content"], &output["generations"][0], output];
    candidates.into_iter().map(message_text).find(|text| !text.is_empty()).unwrap_or_default()
}
