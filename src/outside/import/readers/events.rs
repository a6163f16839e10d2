//! The JSON Lines event log, for programs that write neither spans nor HAR. `docs/reference/import.md` has the format.
//!
//! Each line is an event such as `{"event":"sent","at":0,"call":"a"}`. The events with one `call` make up a call. Calls
//! are grouped by their `task`, or else by their keys, arguments and order.

mod units;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use retryscope_core::model::json::Error;
use retryscope_core::model::number::counted;
use retryscope_core::trace::Report;
use serde_json::{Map, Value};
use strum::EnumString;

use self::units::LoggedTime;
use crate::evidence::history::{self, LinkReason};
use crate::evidence::{Fingerprint, Source, json_size, spelling};
use crate::import::count::{self, LogCoverage};
use crate::import::format::LogFormat;
use crate::import::input::item::{JsonObject, invalid_member, missing_member, trim_punctuation};
use crate::import::input::time::TIMESTAMP_EXAMPLE;
use crate::import::limit;
use crate::import::memory;
use crate::import::options::TrackedOptions;
use crate::import::task::{Call, CallOutcome, Delivery, LoggedKey, Task, TimedOutcome, TimedReport, split_into_tasks};
use crate::import::tool::Payload;

/// The task that the log gives for an event.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum TaskName<'a> {
    Named(&'a str),
    /// All calls without a task are collected under this value, and split into tasks afterwards.
    Unnamed,
}

impl<'a> TaskName<'a> {
    const fn as_str(self) -> &'a str {
        match self {
            Self::Named(name) => name,
            Self::Unnamed => "",
        }
    }
}

/// In the order in which they happen to one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, EnumString)]
#[strum(serialize_all = "kebab-case")]
enum EventKind {
    /// The client sends the request.
    Sent,
    /// The request reaches the service.
    Received,
    Effect,
    /// The service sends its response.
    Replied,
    TimedOut,
    /// The connection breaks.
    Broke,
    /// The response reaches the client.
    Answered,
    /// The client reports how the whole task ended.
    Reported,
}

#[derive(Debug)]
struct Event {
    kind: EventKind,
    /// In nanoseconds. It is final once the whole file has been read.
    at: u64,
    /// The `at` of the line, whose unit may be in doubt: 1772366400 can be seconds or milliseconds.
    logged_at: LoggedTime,
    line: usize,
    /// Only a report may leave it empty.
    call_id: String,
    /// Empty if the line has none.
    task_name: String,
    payload: Payload,
    status: Option<u16>,
    is_replay: bool,
    report: Option<Report>,
}

struct CollectedCall {
    call: Call,
    /// `--task-field order_id` says that calls with the same `order_id` argument are one task. This is a hash of that
    /// argument's value. It is used only if the log gives the call no task name.
    task_field_hash: Option<Fingerprint>,
}

/// The events of one file.
#[derive(Debug, Default)]
pub(in crate::import) struct EventLog {
    events: Vec<Event>,
    /// Log shippers may deliver a line twice.
    seen_lines: HashSet<Fingerprint>,
}

impl Event {
    fn parse(mut object: JsonObject, line: usize, options: &TrackedOptions) -> Result<Self, Error> {
        const KINDS: &str = "sent, received, effect, replied, answered, timed-out, broke or reported";
        let name = object.take_text("event")?;
        // For example, " Sent." is read as "sent".
        let kind = trim_punctuation(&spelling::normalized_text(&name)).to_lowercase().parse();
        let kind = kind.map_err(|_| invalid_member("event", &name.into(), KINDS))?;

        // A report may give a reason after a colon, as in "failed: card declined".
        let report_text = object.take_text("report")?;
        let report = report_text.to_lowercase().split(':').next().and_then(Report::named);
        if kind == EventKind::Reported && report.is_none() {
            return Err(invalid_member("report", &report_text.into(), "completed, failed or unknown"));
        }

        let allowed_times = format!("a number that is not negative, or {TIMESTAMP_EXAMPLE}");
        let at = object.take("at").ok_or_else(|| missing_member("at", &allowed_times))?;
        let logged_at = LoggedTime::parse(&at).ok_or_else(|| invalid_member("at", &at, &allowed_times))?;
        let at = logged_at.provisional_ns();

        let call_id = match kind {
            EventKind::Reported => object.take_text("call")?,
            _ => object.take_required_text("call", "an id that all events of one call share")?,
        };
        let status = take_status(&mut object)?;
        let replayed = object.take("replayed").unwrap_or(false.into());
        let is_replay = replayed.as_bool().ok_or_else(|| invalid_member("replayed", &replayed, "true or false"))?;

        // An event names no tool. Its `key` member takes precedence over a key among its arguments.
        let mut payload = Payload::new("", arguments(&mut object)?, options);
        let mut key = LoggedKey::new(&object.take_text("key")?);
        key.fill_if_missing(&payload.key);
        payload.key = key;
        let task_name = spelling::normalized_text(&object.take_text("task")?).into_owned();
        Ok(Self { kind, at, logged_at, line, call_id, task_name, payload, status, is_replay, report })
    }

    /// Whether the event starts its call, or has something by which to recognise a retry: arguments, a key or a task.
    fn describes_call(&self) -> bool {
        let has_payload = self.payload.arguments.is_some() || self.payload.key.text().is_some();
        matches!(self.kind, EventKind::Sent | EventKind::Received) || has_payload || !self.task_name.is_empty()
    }
}

fn take_status(object: &mut JsonObject) -> Result<Option<u16>, Error> {
    match object.take_integer("status")? {
        None => Ok(None),
        Some(status @ 100..=599) => Ok(u16::try_from(status).ok()),
        Some(other) => Err(invalid_member("status", &other.into(), "100 to 599")),
    }
}

/// An object, which may be JSON in a string, as `OpenAI`'s API writes a call's arguments.
fn arguments(object: &mut JsonObject) -> Result<Map<String, Value>, Error> {
    let Some(Value::String(text)) = object.0.get("args") else { return Ok(object.take_object("args")?.0) };
    if text.trim().is_empty() {
        return Ok(Map::new());
    }
    json_size::parse_within_limits(text).ok_or_else(|| {
        let allowed = format!("an object, or the JSON text of an object with up to {}", limit::json_size_text());
        invalid_member("args", &text.as_str().into(), &allowed)
    })
}

impl EventLog {
    pub(in crate::import) const fn len(&self) -> usize {
        self.events.len()
    }

    /// Adds an event, and returns the bytes of text to count against the import's memory limit.
    pub(in crate::import) fn add(
        &mut self,
        members: Map<String, Value>,
        line: usize,
        options: &TrackedOptions,
    ) -> Result<usize, Error> {
        if !self.seen_lines.insert(Fingerprint::of(&members)) {
            return Ok(0);
        }
        let event = Event::parse(JsonObject(members), line, options)?;
        let names = [&event.call_id, &event.task_name, event.payload.key.text().unwrap_or_default()];
        // The importer adds a fixed size for each event, which covers short names.
        let bytes = memory::bytes_for_long_names(names)
            + event.payload.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
        self.events.push(event);
        Ok(bytes)
    }

    /// The line numbers of results whose call is missing from the log, such as a `timed-out` without a `sent`.
    pub(in crate::import) fn orphan_result_lines(&self, options: &TrackedOptions) -> Vec<usize> {
        // A missing call belongs to no named task, so there is nothing to report if the user selected one.
        if selected_task_name(options).is_some() {
            return Vec::new();
        }

        let mut known_calls: HashSet<&str> =
            self.events.iter().filter(|event| event.describes_call()).map(|event| &*event.call_id).collect();
        let mut lines = Vec::new();
        for event in &self.events {
            let is_result = matches!(event.kind, EventKind::TimedOut | EventKind::Broke | EventKind::Answered);
            // Inserting the call makes it count once, even if it has several results.
            if is_result && known_calls.insert(&event.call_id) {
                lines.push(event.line);
            }
        }
        lines
    }

    /// Passes each task to `emit`. Returns warnings.
    pub(in crate::import) fn analyze(mut self, options: &TrackedOptions, emit: &mut dyn FnMut(Task)) -> Vec<String> {
        let mut warnings = Vec::from_iter(units::resolve_ambiguous_times(&mut self.events));
        self.events.sort_by_key(|event| (event.at, event.kind));

        // Tasks keep the order of their first events.
        let mut tasks: Vec<(TaskName<'_>, Vec<&Event>)> = Vec::new();
        let mut positions = HashMap::new();
        let mut ambiguous_reports = 0_usize;
        for (event, name) in self.events.iter().zip(task_names(&self.events)) {
            let Some(name) = name else {
                ambiguous_reports += 1;
                continue;
            };
            if selected_task_name(options).is_some_and(|selected| selected != name.as_str()) {
                continue;
            }
            let position = *positions.entry(name).or_insert_with(|| {
                tasks.push((name, Vec::new()));
                tasks.len() - 1
            });
            let (_, task_events) = &mut tasks[position];
            task_events.push(event);
        }

        for (name, events) in tasks {
            emit_tasks(name, events, emit);
        }
        if ambiguous_reports > 0 {
            warnings
                .push(format!("Ignored {} that could belong to several tasks.", counted(ambiguous_reports, "report")));
        }
        warnings
    }
}

/// An event log has no traces, so `--trace` selects a task by its name.
fn selected_task_name(options: &TrackedOptions) -> Option<&str> {
    options.given.selection.trace.as_deref()
}

/// Assigns each event to a task, because its line may omit `task`. `None` marks an event to ignore: a report that could
/// belong to several tasks.
fn task_names(events: &[Event]) -> Vec<Option<TaskName<'_>>> {
    let mut all_names: BTreeSet<&str> = BTreeSet::new();
    let mut by_call: HashMap<&str, &str> = HashMap::new();
    for event in events.iter().filter(|event| !event.task_name.is_empty()) {
        all_names.insert(&event.task_name);
        if !event.call_id.is_empty() {
            by_call.entry(&event.call_id).or_insert(&event.task_name);
        }
    }

    let mut awaiting_report = BTreeSet::new();
    let mut names = Vec::with_capacity(events.len());
    for event in events {
        let is_report_without_call = event.call_id.is_empty();
        let name = if !event.task_name.is_empty() {
            Some(TaskName::Named(&event.task_name))
        } else if let Some(&task_of_call) = by_call.get(event.call_id.as_str()) {
            // Another event of the same call names the task.
            Some(TaskName::Named(task_of_call))
        } else if all_names.len() == 1 {
            // The whole log names only one task, so every event is taken to belong to that task.
            all_names.first().copied().map(TaskName::Named)
        } else if all_names.len() > 1 && is_report_without_call {
            // The report can be assigned only if exactly one task has sent a call and has not reported yet.
            if awaiting_report.len() == 1 { awaiting_report.first().copied() } else { None }
        } else {
            Some(TaskName::Unnamed)
        };
        match (event.kind, name) {
            (EventKind::Sent, Some(name)) => _ = awaiting_report.insert(name),
            (EventKind::Reported, Some(name)) => _ = awaiting_report.remove(&name),
            _ => {}
        }
        names.push(name);
    }
    names
}

/// The calls that the events describe, in sending order.
fn collect_calls(mut events: Vec<&Event>) -> Vec<CollectedCall> {
    // An `answered` event may take its status from the service's `replied`. If the two clocks differ, `answered` can
    // have the earlier time, so move all such events to the end.
    events.sort_by_key(|event| event.kind == EventKind::Answered);

    let mut positions = HashMap::new();
    let mut calls: Vec<CollectedCall> = Vec::new();
    for event in events {
        if event.kind == EventKind::Reported {
            continue;
        }
        let position = *positions.entry(&event.call_id).or_insert_with(|| {
            calls.push(CollectedCall {
                call: Call { sent_at: event.at, line: event.line, ..Call::default() },
                task_field_hash: None,
            });
            calls.len() - 1
        });
        let CollectedCall { call, task_field_hash } = &mut calls[position];
        *task_field_hash = task_field_hash.or(event.payload.task_field_hash);
        apply_to_call(event, call);
    }
    calls.sort_by_key(|collected| collected.call.sent_at);
    calls
}

/// Calls with a task name stay together. Unnamed calls are split into tasks by their keys, arguments and order.
fn group_calls(task: TaskName<'_>, calls: Vec<CollectedCall>) -> Vec<Vec<CollectedCall>> {
    // Calls are compared if they have the same route, such as `POST /orders`. An event log has no routes, so all these
    // calls use the task's name in place of one.
    let placeholder_route = Fingerprint::of(task.as_str());
    let logged_name_hash = match task {
        TaskName::Named(name) => Some(Fingerprint::of(name)),
        TaskName::Unnamed => None,
    };

    let logged: Vec<_> = calls
        .iter()
        .map(|CollectedCall { call, task_field_hash }| {
            // Calls with the same hash end up in one task.
            let operation_id = logged_name_hash.or(*task_field_hash);
            history::LoggedCall { operation_id, ..call.grouping_facts(placeholder_route) }
        })
        .collect();
    let memberships = history::group_into_tasks(&logged);
    split_into_tasks(calls, &memberships, |collected| &mut collected.call)
}

/// Turns the events that were assigned to `name` into tasks.
fn emit_tasks(name: TaskName<'_>, events: Vec<&Event>, emit: &mut dyn FnMut(Task)) {
    let last_report = events.iter().rfind(|event| event.kind == EventKind::Reported);
    let report = last_report.and_then(|event| Some(TimedReport { at: event.at, status: event.report? }));
    let groups = group_calls(name, collect_calls(events));

    let is_only_task = groups.len() == 1;
    for group in groups {
        let label: Arc<str> = if name == TaskName::Unnamed { "calls" } else { name.as_str() }.into();
        let calls = group.into_iter().map(|collected| collected.call).collect();
        let mut task = Task::new(LogFormat::EventLog, Arc::clone(&label), calls);
        task.trace_or_session_id = if name == TaskName::Unnamed { None } else { Some(label) };
        // With several tasks, nothing says which one the report is about.
        task.report = if is_only_task { report } else { None };
        if task.calls.iter().any(|call| call.link_reason == Some(LinkReason::SamePayloadWithoutFailure)) {
            task.add_note("No event names a task. Equal calls are treated as one task, even after a success.");
        }
        count::count_effects_unless_read_only(&mut task, LogCoverage::EVENT_LOG);
        emit(task);
    }
}

fn apply_to_call(event: &Event, call: &mut Call) {
    let at = event.at;
    call.key.fill_if_missing(&event.payload.key);
    if call.arguments.is_none() {
        call.arguments.clone_from(&event.payload.arguments);
    }

    // A log may omit `received`, because an effect or a reply also shows that the request arrived.
    let implies_arrival = matches!(event.kind, EventKind::Effect | EventKind::Replied) && call.deliveries.is_empty();
    if event.kind == EventKind::Received || implies_arrival {
        call.deliveries.push(Delivery { arrived_at: at, ..Delivery::default() });
    }

    match (event.kind, call.deliveries.last_mut()) {
        (EventKind::Sent, _) => {
            call.sent_at = at;
            call.line = event.line;
            call.is_logged_by_client = true;
        }
        (EventKind::Effect, Some(delivery)) => {
            delivery.effect_times.push(at);
            delivery.effect_source = Some(Source::Observed);
            // The log states this effect, so it counts even if the response is marked as a replay.
            delivery.has_explicit_effects = true;
        }
        (EventKind::Replied, Some(delivery)) => {
            delivery.responded_at = Some(at);
            delivery.status = event.status;
            delivery.is_replay = event.is_replay;
        }
        (EventKind::Answered, delivery) => {
            let status = event.status.or(delivery.and_then(|delivery| delivery.status));
            let end = Some(TimedOutcome { at, outcome: status.map_or(CallOutcome::SUCCESS, CallOutcome::Status) });
            match call.timed_out_at() {
                Some(timed_out_at) if timed_out_at < at => call.late_response = end,
                _ => call.end = end,
            }
        }
        (EventKind::TimedOut, _) => call.end = Some(TimedOutcome { at, outcome: CallOutcome::TimedOut }),
        (EventKind::Broke, _) => call.end = Some(TimedOutcome { at, outcome: CallOutcome::ConnectionReset }),
        (EventKind::Received | EventKind::Effect | EventKind::Replied | EventKind::Reported, _) => {}
    }
}
