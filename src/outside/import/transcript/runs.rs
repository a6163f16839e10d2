//! Langfuse observations and `LangSmith` runs. Each trace is one conversation, ordered by time.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::{Map, Value};

use super::content::{self, message_text};
use super::conversation::Conversation;
use super::{Entry, Stamp, unread};
use crate::evidence::words;
use crate::import::access::{self, Access};
use crate::import::format::Format;
use crate::import::input::item::keyword;
use crate::import::input::time;
use crate::import::options::Options;
use crate::import::tool::named_arguments;

const LANGFUSE_TYPES: [&str; 10] =
    ["TOOL", "SPAN", "GENERATION", "EVENT", "AGENT", "CHAIN", "RETRIEVER", "EVALUATOR", "EMBEDDING", "GUARDRAIL"];

/// Our name for each field, and its names in Langfuse and `LangSmith`.
const FIELDS: [(&str, &[&str]); 8] = [
    ("name", &["name"]),
    ("trace", &["traceId", "trace_id"]),
    ("start", &["startTime", "start_time"]),
    ("end", &["endTime", "end_time"]),
    ("input", &["input", "inputs"]),
    ("output", &["output", "outputs"]),
    ("error", &["statusMessage", "status_message", "error"]),
    ("level", &["level"]),
];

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
    fields: Map<String, Value>,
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
    /// Adds a run and its children. Returns its format, or `None` if it is not a run.
    pub(super) fn add(&mut self, mut record: Value, line: usize, options: &Options) -> Option<Format> {
        let langfuse_type = record["type"].as_str().map(|kind| keyword(kind).to_uppercase());
        let (format, kind) = match (record["run_type"].as_str(), langfuse_type.as_deref()) {
            (Some(kind), _) => (Format::LangSmith, Some(kind)),
            (None, Some(kind)) if LANGFUSE_TYPES.contains(&kind) => (Format::Langfuse, Some(kind)),
            (None, Some(_)) => return None,
            (None, None) => (Format::LangSmith, None),
        };
        let is_matched = |name| options.selection.calls.iter().any(|pattern| pattern.matches_tool(name, &Value::Null));
        let kind = kind.map(|kind| match kind {
            "tool" | "TOOL" => RunKind::Tool,
            "llm" | "GENERATION" => RunKind::Model,
            _ if record["name"].as_str().is_some_and(is_matched) => RunKind::Tool,
            "SPAN" if is_unmarked_tool(&record) => RunKind::UnmarkedTool,
            "SPAN" if !named_arguments(record["input"].clone()).contains_key("messages") => RunKind::Function,
            _ => RunKind::Other,
        });
        let position = match record["id"].as_str() {
            Some(id) => *self.positions.entry(id.to_owned()).or_insert(self.all.len()),
            None => self.all.len(),
        };
        if position == self.all.len() {
            self.all.push(Run { format, kind, line, fields: Map::new() });
        }
        let run = &mut self.all[position];
        run.kind = run.kind.or(kind);
        for (field, names) in FIELDS {
            let value =
                names.iter().filter_map(|name| record.get_mut(name).map(Value::take)).find(|value| !value.is_null());
            match (run.kind, field, value) {
                (Some(RunKind::Model), "output", Some(output)) => {
                    for (name, id) in unread::requested_calls(&output) {
                        self.requested.entry(name).or_default().insert(id);
                    }
                    _ = run.fields.insert(field.into(), reply(&output).into());
                }
                (Some(RunKind::Model | RunKind::Other), "input" | "output", _) | (.., None) => {}
                (.., Some(value)) => _ = run.fields.insert(field.into(), value),
            }
        }
        let trace = run.fields.get("trace").unwrap_or(&record["id"]).clone();
        if let Some(Value::Array(children)) = record.get_mut("child_runs").map(Value::take) {
            for mut child in children.into_iter().filter(Value::is_object) {
                child["trace_id"] = trace.clone();
                self.add(child, line, options);
            }
        }
        Some(format)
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

    /// The names of the runs that count as tool calls.
    fn tool_names(&self) -> HashSet<&str> {
        let marked = self.all.iter().filter(|run| run.kind == Some(RunKind::Tool));
        let mut names: HashSet<&str> = marked.map(Run::name).collect();
        let marks_tools = !names.is_empty();
        let untraced = self.requested.keys().filter(|tool| !names.iter().any(|name| is_named_after(name, tool)));
        let untraced: Vec<&String> = untraced.collect();
        let is_requested = |run: &Run| untraced.iter().any(|tool| is_named_after(run.name(), tool));
        let unmarked = self.all.iter().filter(|run| match run.kind {
            Some(RunKind::UnmarkedTool) => !marks_tools || run.has_failed() || is_requested(run),
            Some(RunKind::Function) => is_requested(run) || (!marks_tools && run.is_failed_function()),
            _ => false,
        });
        names.extend(unmarked.map(Run::name));
        names
    }

    pub(super) fn into_conversations(mut self, options: &Options) -> Vec<Conversation> {
        let marked = self.all.iter().filter(|run| run.kind == Some(RunKind::Tool));
        let marked: HashSet<&str> = marked.map(Run::name).collect();
        let unmarked: HashSet<String> = self.tool_names().difference(&marked).map(|name| (*name).to_owned()).collect();
        self.all
            .retain(|run| matches!(run.kind, Some(RunKind::Tool | RunKind::Model)) || unmarked.contains(run.name()));
        let mut traces: BTreeMap<String, Vec<Step>> = BTreeMap::new();
        for (number, run) in self.all.into_iter().enumerate() {
            let trace = content::id(run.fields.get("trace").unwrap_or(&Value::Null));
            traces.entry(trace).or_default().extend(run.into_steps(number));
        }
        let conversation = |(trace, mut steps): (String, Vec<Step>)| {
            // Exports list the newest run first.
            steps.sort_by_key(|step| step.order);
            let mut conversation = Conversation::new(&trace, 0);
            for step in steps {
                conversation.add(step.entry, step.stamp, Some(step.format), options);
            }
            conversation
        };
        traces.into_iter().map(conversation).collect()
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
    if full_name.contains(['<', '>']) || Access::of_name(name) < Some(Access::MayWrite) {
        return false;
    }
    let mut words = words::split(name);
    words.retain(|word| word.starts_with(char::is_alphabetic));
    let arguments = named_arguments(span["input"].clone());
    !arguments.contains_key("messages")
        && (!arguments.is_empty() || (words.len() > 1 && access::starts_with_write(&words)))
}

struct Step {
    /// Its time, and then its run's start.
    order: [Option<u64>; 2],
    stamp: Stamp,
    format: Format,
    entry: Entry,
}

impl Run {
    fn name(&self) -> &str {
        self.fields.get("name").and_then(Value::as_str).unwrap_or_default()
    }

    fn is_failed_function(&self) -> bool {
        let is_snake_case = self.name().contains('_') && !self.name().contains(['<', ' ']);
        let has_arguments = || self.fields.get("input").is_some_and(|input| !named_arguments(input.clone()).is_empty());
        self.has_failed() && is_snake_case && has_arguments()
    }

    fn has_failed(&self) -> bool {
        self.fields.get("level").is_some_and(|level| level == "ERROR")
    }

    fn into_steps(self, number: usize) -> Vec<Step> {
        let fields = Value::Object(self.fields);
        let start = time::any_timestamp(&fields["start"]);
        let end = time::any_timestamp(&fields["end"]);
        let step = |time: Option<u64>, entry| Step {
            order: [time.max(start), start],
            stamp: Stamp { line: self.line, time, ..Stamp::default() },
            format: self.format,
            entry,
        };
        match self.kind {
            Some(RunKind::Model) => vec![step(end, Entry::Assistant(message_text(&fields["output"])))],
            Some(RunKind::Tool | RunKind::UnmarkedTool | RunKind::Function) => {
                let id = number.into();
                // LangSmith wraps a single input in an object.
                let is_wrapped = self.format == Format::LangSmith
                    && fields["input"].as_object().is_some_and(|input| input.len() == 1);
                let input = fields["input"].get("input").unwrap_or(&fields["input"]);
                let call = Entry::call(&id, &fields["name"], if is_wrapped { input } else { &fields["input"] });
                let has_message = fields["error"].as_str().is_some_and(|message| !message.is_empty());
                let has_failed = fields["level"] == "ERROR" || (has_message && self.format == Format::LangSmith);
                let uses_message = has_message && (has_failed || fields["output"].is_null());
                let output = &fields[if uses_message { "error" } else { "output" }];
                let has_ended = end.is_some() || has_failed || !output.is_null();
                let result = has_ended.then(|| step(end, Entry::result(&id, output, has_failed)));
                [step(start, call)].into_iter().chain(result).collect()
            }
            Some(RunKind::Other) | None => Vec::new(),
        }
    }
}

/// The text in a model's output.
fn reply(output: &Value) -> String {
    let candidates =
        [&output["content"], &output["choices"][0]["message"]["content"], &output["generations"][0], output];
    candidates.into_iter().map(message_text).find(|text| !text.is_empty()).unwrap_or_default()
}
