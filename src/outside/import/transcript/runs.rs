//! Turns the exports of the tracing tools Langfuse and `LangSmith` into conversations, one for each trace.
//!
//! A *traced step* is one action of an agent, with its input and output. `LangSmith` calls it a run, and Langfuse an
//! observation. A tool's step, such as `{"run_type": "tool", "name": "pay", ...}`, gives a call and a result. A model's
//! step gives a message. A *patch* is a second record with the same id, which completes a step.
//!
//! Most exports *mark* a tool's step with the type `tool`. Others log it as a general `SPAN`, like the framework's own
//! steps. So all steps are kept until the end of the file, and then [`tools`] decides which are tool calls. A
//! general span can count as one if a model asked for that tool, if it is named like a write, or if it failed.

mod tools;

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value;

use self::tools::is_named_after;
use super::content::{self, message_text};
use super::conversation::Conversation;
use super::unread::requested_calls;
use super::{Entry, EntryOrigin};
use crate::import::format::LogFormat;
use crate::import::input::item::trim_punctuation;
use crate::import::input::time;
use crate::import::memory::{self, MemoryUsage, TRACED_STEP_WEIGHT};
use crate::import::options::TrackedOptions;

const LANGFUSE_TYPES: [&str; 10] =
    ["TOOL", "SPAN", "GENERATION", "EVENT", "AGENT", "CHAIN", "RETRIEVER", "EVALUATOR", "EMBEDDING", "GUARDRAIL"];

/// The rules that choose a kind are in [`tools`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StepKind {
    /// A step with the type of a tool, or one that `--match` names.
    MarkedTool,
    /// A general span that is named like a write, such as `create_order`.
    WriteSpan,
    /// Any other general span that could be a tool, such as `sync_ledger`. It can count as a tool only if a model asked
    /// for it, or if it failed.
    FunctionSpan,
    Model,
    Other,
    /// No record has given the step's type yet. A patch has no type, so a step with only a patch stays unknown.
    Unknown,
}

#[derive(Debug)]
struct TracedStep {
    format: LogFormat,
    kind: StepKind,
    line: usize,
    name: Value,
    trace: Value,
    start: Option<u64>,
    end: Option<u64>,
    /// The error in `LangSmith`. Langfuse may also have a message for a success.
    status_message: Value,
    has_error_level: bool,
    input: JsonText,
    output: JsonText,
}

#[derive(Debug, Default)]
pub(super) struct TracedSteps {
    all: Vec<TracedStep>,
    /// `LangSmith` sends a step in two parts, `post` and `patch`, with the same id.
    index_by_id: HashMap<String, usize>,
    /// The ids of the calls that models asked for, by the tool's name.
    call_ids_by_requested_tool: HashMap<String, HashSet<String>>,
}

impl TracedSteps {
    /// Adds a step and its children. Returns the memory that they take, or `None` if it is not a step.
    pub(super) fn add(&mut self, mut record: Value, line: usize, options: &TrackedOptions) -> Option<MemoryUsage> {
        let (format, kind) = format_and_kind(&record, options)?;
        let index = self.find_or_insert(record["id"].as_str(), format, line);
        let step = &mut self.all[index];
        if step.kind == StepKind::Unknown {
            step.kind = kind;
        }

        // Keep the whole output of a step that may be a tool. Of a model's output, keep the text and requested calls.
        let output = take_field(&mut record, &["output", "outputs"]);
        match (step.kind, output) {
            (StepKind::Model, Some(output)) => {
                for (name, id) in requested_calls(&output) {
                    self.call_ids_by_requested_tool.entry(name).or_default().insert(id);
                }
                step.output = JsonText::of(&reply_text(&output).into());
            }
            (StepKind::Other, _) | (_, None) => {}
            (_, Some(output)) => step.output = JsonText::of(&output),
        }
        step.update(&mut record);

        let mut usage = step.memory_usage(&record["id"]);

        // Nested steps belong to their parent's trace. A parent without a trace id lends them its own id.
        let trace = if step.trace.is_null() { record["id"].clone() } else { step.trace.clone() };
        self.add_children(&mut record, &trace, line, options, &mut usage);
        Some(usage)
    }

    fn add_children(
        &mut self,
        parent: &mut Value,
        trace: &Value,
        line: usize,
        options: &TrackedOptions,
        usage: &mut MemoryUsage,
    ) {
        let Some(Value::Array(children)) = parent.get_mut("child_runs").map(Value::take) else { return };
        for mut child in children.into_iter().filter(Value::is_object) {
            child["trace_id"] = trace.clone();
            let child_usage = self.add(child, line, options).unwrap_or_default();
            usage.base_weight += child_usage.base_weight;
            usage.text_bytes += child_usage.text_bytes;
        }
    }

    fn find_or_insert(&mut self, id: Option<&str>, format: LogFormat, line: usize) -> usize {
        if let Some(id) = id {
            if let Some(&index) = self.index_by_id.get(id) {
                return index;
            }
            self.index_by_id.insert(id.to_owned(), self.all.len());
        }
        self.all.push(TracedStep::new(format, line));
        self.all.len() - 1
    }

    pub(super) fn has_tools(&self) -> bool {
        !self.tool_names().is_empty()
    }

    /// Counts the calls that a model asked for, but whose tool has no step anywhere in the export.
    pub(super) fn untraced_call_count(&self) -> usize {
        let names = self.tool_names();
        let is_traced = |tool: &str| names.iter().any(|name| is_named_after(name, tool));
        // `final_result` and `final_answer` are pseudo-tools that carry the model's answer, so they have no step.
        self.call_ids_by_requested_tool
            .iter()
            .filter(|(tool, _)| !is_traced(tool) && !tool.starts_with("final_"))
            .map(|(_, ids)| ids.len())
            .sum()
    }

    /// The line of each patch that ends a step whose start is missing. Nothing shows whether that step was a tool's.
    pub(super) fn orphan_result_lines(&self, options: &TrackedOptions) -> Vec<usize> {
        let has_result = |step: &TracedStep| step.is_error() || !step.output.is_empty();
        let patches = self.all.iter().filter(|step| step.kind == StepKind::Unknown && has_result(step));
        patches.filter(|step| options.selects_trace(&content::identifier(&step.trace))).map(|step| step.line).collect()
    }

    pub(super) fn into_conversations(mut self, options: &TrackedOptions) -> Vec<Conversation> {
        // `tool_names` has every tool, and `marked_tool_names` only those with a marked step.
        // A tool may be logged both as a marked step and as a general span. To count its calls only once, keep
        // its general spans only if it has no marked steps.
        let marked_tools = self.marked_tool_names();
        let tools_without_marked_steps: HashSet<String> =
            self.tool_names().difference(&marked_tools).map(|name| (*name).to_owned()).collect();
        self.all.retain(|step| match step.kind {
            StepKind::MarkedTool | StepKind::Model => true,
            StepKind::WriteSpan | StepKind::FunctionSpan | StepKind::Other | StepKind::Unknown => {
                tools_without_marked_steps.contains(step.name())
            }
        });

        let mut traces: BTreeMap<String, Vec<EntrySlot>> = BTreeMap::new();
        for (index, step) in self.all.iter().enumerate() {
            traces.entry(content::identifier(&step.trace)).or_default().extend(step.slots(index));
        }
        traces.into_iter().map(|(trace, slots)| self.conversation(&trace, slots, options)).collect()
    }

    fn conversation(&self, trace: &str, mut slots: Vec<EntrySlot>, options: &TrackedOptions) -> Conversation {
        // Exports list the newest step first, so the order in the file cannot be used.
        slots.sort_by_key(|slot| (slot.time, slot.step_start));
        // No single JSON array holds this conversation, as one would hold the messages of a chat.
        let container_id = None;
        let mut conversation = Conversation::new(trace, container_id);
        for slot in slots {
            let step = &self.all[slot.step_index];
            let time_ns = if slot.kind == EntryKind::Call { step.start } else { step.end };
            let origin = EntryOrigin { line: step.line, time_ns, ..EntryOrigin::default() };
            conversation.add(step.entry(&slot), origin, Some(step.format), options);
        }
        conversation
    }
}

/// `None` if the record is not a step.
fn format_and_kind(record: &Value, options: &TrackedOptions) -> Option<(LogFormat, StepKind)> {
    if let Some(run_type) = record["run_type"].as_str() {
        return Some((LogFormat::LangSmith, StepKind::of(run_type, record, options)));
    }
    let Some(logged_type) = record["type"].as_str() else {
        // A record without any type is a patch.
        return Some((LogFormat::LangSmith, StepKind::Unknown));
    };

    let langfuse_type = trim_punctuation(logged_type).to_uppercase();
    if !LANGFUSE_TYPES.contains(&langfuse_type.as_str()) {
        return None;
    }
    Some((LogFormat::Langfuse, StepKind::of(&langfuse_type, record, options)))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum EntryKind {
    Call,
    Result,
    Reply,
}

/// Stands for a call, a result or a model's reply while they are sorted by time. The [`Entry`] is built afterwards.
struct EntrySlot {
    /// The step's start for a call, and its end otherwise. If the end is missing or too early, the start is used.
    time: Option<u64>,
    /// Orders the entries that have the same time.
    step_start: Option<u64>,
    step_index: usize,
    kind: EntryKind,
}

impl TracedStep {
    fn new(format: LogFormat, line: usize) -> Self {
        Self {
            format,
            kind: StepKind::Unknown,
            line,
            name: Value::Null,
            trace: Value::Null,
            start: None,
            end: None,
            status_message: Value::Null,
            has_error_level: false,
            input: JsonText::default(),
            output: JsonText::default(),
        }
    }

    /// Takes over the fields that a record has, except for the output.
    fn update(&mut self, record: &mut Value) {
        if let Some(name) = take_field(record, &["name"]) {
            self.name = name;
        }
        if let Some(trace) = take_field(record, &["traceId", "trace_id"]) {
            self.trace = trace;
        }
        if let Some(message) = take_field(record, &["statusMessage", "status_message", "error"]) {
            self.status_message = message;
        }
        if let Some(start) = take_field(record, &["startTime", "start_time"]) {
            self.start = time::parse_any_timestamp(&start);
        }
        if let Some(end) = take_field(record, &["endTime", "end_time"]) {
            self.end = time::parse_any_timestamp(&end);
        }
        if let Some(level) = take_field(record, &["level"]) {
            self.has_error_level = level == "ERROR";
        }
        if !matches!(self.kind, StepKind::Model | StepKind::Other)
            && let Some(input) = take_field(record, &["input", "inputs"])
        {
            self.input = JsonText::of(&input);
        }
    }

    /// How much the step counts towards the import's memory limit: its text, and a fixed `base_weight` in units of
    /// about 512 bytes.
    fn memory_usage(&self, id: &Value) -> MemoryUsage {
        let names = [id, &self.name, &self.trace].into_iter().filter_map(Value::as_str);
        let error_bytes = self.status_message.to_string().len();
        let text_bytes = self.input.0.len() + self.output.0.len() + error_bytes + memory::bytes_for_long_names(names);
        MemoryUsage { base_weight: TRACED_STEP_WEIGHT, text_bytes }
    }

    fn name(&self) -> &str {
        self.name.as_str().unwrap_or_default()
    }

    fn has_status_message(&self) -> bool {
        self.status_message.as_str().is_some_and(|message| !message.is_empty())
    }

    /// `LangSmith` has no level, and writes a message only for an error.
    fn is_error(&self) -> bool {
        self.has_error_level || (self.has_status_message() && self.format == LogFormat::LangSmith)
    }

    fn slots(&self, step_index: usize) -> Vec<EntrySlot> {
        let slot = |time: Option<u64>, kind| EntrySlot {
            time: time.max(self.start),
            step_start: self.start,
            step_index,
            kind,
        };
        match self.kind {
            StepKind::Model => vec![slot(self.end, EntryKind::Reply)],
            StepKind::MarkedTool | StepKind::WriteSpan | StepKind::FunctionSpan => {
                let has_ended = self.end.is_some() || self.is_error() || !self.output.is_empty();
                let call = slot(self.start, EntryKind::Call);
                if has_ended { vec![call, slot(self.end, EntryKind::Result)] } else { vec![call] }
            }
            StepKind::Other | StepKind::Unknown => Vec::new(),
        }
    }

    fn entry(&self, slot: &EntrySlot) -> Entry {
        // The step's index serves as the id that pairs its call with its result.
        let id = slot.step_index.into();
        match slot.kind {
            EntryKind::Reply => Entry::AssistantMessage(message_text(&self.output.value())),
            EntryKind::Call => {
                let input = self.input.value();
                // LangSmith wraps a single input in an object: `{"input": ...}`.
                let is_wrapped =
                    self.format == LogFormat::LangSmith && input.as_object().is_some_and(|input| input.len() == 1);
                Entry::call(&id, &self.name, if is_wrapped { input.get("input").unwrap_or(&input) } else { &input })
            }
            EntryKind::Result => {
                // The status message serves as the result if the step failed, or has no output.
                let uses_message = self.has_status_message() && (self.is_error() || self.output.is_empty());
                let output = if uses_message { self.status_message.clone() } else { self.output.value() };
                Entry::result(&id, &output, self.is_error())
            }
        }
    }
}

fn reply_text(output: &Value) -> String {
    let candidates =
        [&output["content"], &output["choices"][0]["message"]["content"], &output["generations"][0], output];
    candidates.into_iter().map(message_text).find(|text| !text.is_empty()).unwrap_or_default()
}

/// JSON that is kept as text, which takes far less memory than a `Value`. It is empty if the field was absent or null.
#[derive(Debug, Default)]
struct JsonText(Box<str>);

impl JsonText {
    fn of(value: &Value) -> Self {
        Self(value.to_string().into())
    }

    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn value(&self) -> Value {
        serde_json::from_str(&self.0).unwrap_or_default()
    }
}

/// Takes a field of a step, by its names in Langfuse and `LangSmith`. `None` if it is absent or null.
fn take_field(record: &mut Value, names: &[&str]) -> Option<Value> {
    names.iter().filter_map(|name| record.get_mut(name).map(Value::take)).find(|value| !value.is_null())
}
