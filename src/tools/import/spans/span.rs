//! Reduces a span to the little that the analysis needs, so that millions fit in memory.
//!
//! A [`SpanRecord`] has all attributes as the file gives them. A [`Span`] keeps only its place in the trace and its
//! [`Activity`], such as a request or a database write. A text that is only compared is kept as a hash.
//!
//! Two options affect a span's activity. `--match "POST /charges"` names the only requests to import, and
//! `--effect "INSERT charges"` names the only spans that count as effects. [`TrackedOptions`] remembers which options
//! matched a span, so that the user can be warned about an option that matched nothing.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use retryscope_core::trace::Report;

use super::database::{self, DatabaseId};
use super::record::{SpanId, SpanKind, SpanRecord};
use super::request::{Inclusion, Protocol, Request};
use super::sql::Statement;
use crate::evidence::{Fingerprint, spelling};
use crate::import::format::LogFormat;
use crate::import::limit::{Limit, LimitHit};
use crate::import::memory::{self, CALL_WEIGHT, MemoryUsage};
use crate::import::options::TrackedOptions;
use crate::import::pattern::Pattern;
use crate::import::task::CallOutcome;
use crate::import::unmatched::OptionValue;

#[derive(Debug)]
pub(in crate::import) struct Span {
    pub(super) id: Fingerprint,
    pub(super) parent: Option<Fingerprint>,
    pub(in crate::import) trace_id: Arc<str>,
    pub(in crate::import) service_name: Arc<str>,
    pub(super) name_hash: Fingerprint,
    pub(super) kind: SpanKind,
    pub(super) activity: Activity,
    /// In nanoseconds, like `end`.
    pub(super) start: u64,
    pub(super) end: Option<u64>,
    /// How it ended, if it failed.
    pub(super) failure: Option<CallOutcome>,
    pub(super) annotations: Option<Box<Annotations>>,
    pub(super) format: LogFormat,
    pub(super) file_index: usize,
    pub(super) line: usize,
}

/// What a span does, judged by that span alone.
#[derive(Debug)]
pub(super) enum Activity {
    Other,
    /// A request to a language model. Neither it nor its HTTP requests are checked for duplicates.
    ModelRequest,
    /// The client's side of a request, a message or a tool run.
    Client(Box<Request>),
    /// The server's side of a request, or the processing of a message.
    Handler(Box<Request>),
    Database {
        database: DatabaseId,
        statement: Statement,
    },
    /// A span that `--effect` names, or an effect in a run that retryscope exported.
    Effect {
        database: Option<DatabaseId>,
    },
}

/// The attributes that few spans have.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Annotations {
    /// Identifies the operation that the span and its descendants work on.
    pub operation_id_hash: Option<Fingerprint>,
    pub conversation: Option<Fingerprint>,
    /// The agent's final report, in a run that retryscope exported.
    pub report: Option<Report>,
    /// Whether this is a run that retryscope exported with all its effects.
    pub shows_every_effect: bool,
}

/// Where a span was read.
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct SpanSource {
    pub format: LogFormat,
    pub file_index: usize,
    pub line: usize,
}

impl SpanId {
    fn fingerprint(&self) -> Option<Fingerprint> {
        let is_set = self.span.bytes().any(|byte| byte != b'0');
        // Jaeger drops leading zeros.
        is_set.then(|| Fingerprint::of((self.trace.trim_start_matches('0'), self.span.trim_start_matches('0'))))
    }
}

impl Span {
    pub(in crate::import) fn new(
        record: &SpanRecord,
        source: SpanSource,
        options: &TrackedOptions,
        strings: &mut Interner,
    ) -> Self {
        let has_failed = record.has_failed || record.http_status().is_some_and(|status| status >= 400);
        let annotations = annotations(record, options);
        Self {
            id: record.id.fingerprint().unwrap_or_else(|| Fingerprint::of((&record.name, record.start, record.end))),
            parent: record.parent.fingerprint(),
            trace_id: strings.intern(&record.id.trace),
            service_name: strings.intern(&record.service),
            name_hash: Fingerprint::of(&record.name),
            kind: record.kind,
            activity: activity(record, options, strings),
            start: record.start,
            end: record.end,
            // A failed span that never ended has no outcome. It counts as a lost connection, so it may have had an
            // effect.
            failure: has_failed.then(|| record.outcome_for_caller().unwrap_or(CallOutcome::ConnectionReset)),
            annotations: (annotations != Annotations::default()).then(|| Box::new(annotations)),
            format: source.format,
            file_index: source.file_index,
            line: source.line,
        }
    }

    /// Whether it names no parent. A span whose parent is missing from the log is not a root.
    pub(in crate::import) const fn is_root(&self) -> bool {
        self.parent.is_none()
    }

    /// The span's share of the memory that an import may use.
    pub(in crate::import) fn memory_usage(&self) -> MemoryUsage {
        // The unit of memory is one ordinary span. A tool run takes `CALL_WEIGHT` units. So does an entry of a
        // browser's HAR file, which is converted to a span.
        let base_weight = if self.format == LogFormat::Har || self.is_tool() { CALL_WEIGHT } else { 1 };
        let span_names = [&*self.trace_id, &*self.service_name];
        let Some(request) = self.request() else {
            return MemoryUsage { base_weight, text_bytes: memory::bytes_for_long_names(span_names) };
        };

        let request_names = [&*request.operation, &*request.target, request.key.text().unwrap_or_default()];
        let name_bytes = memory::bytes_for_long_names(request_names.into_iter().chain(span_names));
        let argument_bytes = request.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
        let result_bytes = request.result_excerpt.as_deref().map_or(0, str::len);
        let id_bytes = request.response.as_ref().map_or(0, |response| response.counted_bytes());
        let sql_bytes = request.statements.as_ref().map_or(0, |statements| statements.counted_bytes());
        MemoryUsage { base_weight, text_bytes: name_bytes + sql_bytes + argument_bytes + result_bytes + id_bytes }
    }

    pub(super) fn request(&self) -> Option<&Request> {
        if let Activity::Client(request) | Activity::Handler(request) = &self.activity { Some(request) } else { None }
    }

    pub(super) fn is_queue_message(&self) -> bool {
        self.request().is_some_and(|request| request.protocol == Protocol::Message)
    }

    /// Identifies what was called, such as `POST /charges` or the tool `pay`.
    pub(super) fn logged_route(&self) -> Option<Fingerprint> {
        self.request().map(|request| request.route)
    }

    pub(super) fn is_tool(&self) -> bool {
        self.tool_request().is_some()
    }

    /// Its request, if the span is a tool run.
    pub(super) fn tool_request(&self) -> Option<&Request> {
        self.request().filter(|request| request.protocol == Protocol::Tool)
    }

    /// Equal for the spans that handle the same request or message in the same way, as after a redelivery.
    /// The *input* is identified by the message's ID, or else by the parent span, which sent it.
    pub(super) fn handler_and_input_id(&self) -> Fingerprint {
        let request = self.request();
        let input = request.and_then(|request| request.message_id).or(self.parent);
        Fingerprint::of((&self.service_name, request.map(|request| &request.target), input))
    }

    pub(super) const fn limit_hit_here(&self, limit: Limit) -> LimitHit {
        LimitHit { limit, file_index: self.file_index, line: self.line }
    }

    pub(super) fn end_or_start(&self) -> u64 {
        self.end.unwrap_or(self.start)
    }
}

/// Attributes named `retryscope.*` come from retryscope's own export of a run.
fn annotations(record: &SpanRecord, options: &TrackedOptions) -> Annotations {
    let exported_task =
        record.string_attribute(&["retryscope.task.id"]).map(|name| Fingerprint::of((&record.id.trace, name)));
    let named_task = options.given.task_field.as_ref().and_then(|field| record.attribute_as_text(&[field]));
    if named_task.is_some() {
        options.matched.add(OptionValue::TaskField);
    }
    Annotations {
        operation_id_hash: named_task.map(|name| Fingerprint::of(spelling::normalized_text(&name))).or(exported_task),
        conversation: record.conversation().map(Fingerprint::of),
        // Only the status before any colon is read, such as `completed`.
        report: record
            .string_attribute(&["retryscope.report"])
            .and_then(|report| Report::named(report.split(':').next()?)),
        // With `--effect`, other spans count as the effects, and the export does not vouch for those.
        shows_every_effect: !options.has_effect_option() && is_complete_export(record),
    }
}

/// An export that may lack effects has the outcome `not known, REASON`.
fn is_complete_export(record: &SpanRecord) -> bool {
    record.string_attribute(&["retryscope.outcome"]).is_some_and(|outcome| !outcome.starts_with("not known"))
}

/// The first row that applies decides. A *request* is a `Handler` in a server or consumer, and otherwise a `Client`.
///
/// | The span | Activity |
/// |---|---|
/// | Is named by `--effect`, or without that option is an exported commit | `Effect`, or `Other` if it was refused |
/// | Is named by `--match` | A request |
/// | Names a database | `Database`, or `Other` if it has no usable [statement](database::statement) |
/// | Runs a tool, or belongs to a server or consumer | A request |
/// | Calls a language model | `ModelRequest` |
/// | Is internal, receives or settles a message, or is an MCP request that runs no tool | `Other` |
/// | Anything else, such as a client's `POST` | A request |
fn activity(record: &SpanRecord, options: &TrackedOptions, strings: &mut Interner) -> Activity {
    let matches = |pattern: &Pattern| pattern.matches_span(record);
    let database = DatabaseId::of(record);

    let is_effect = if options.has_effect_option() {
        options.matched.matches_any_and_record(OptionValue::Effect, &options.given.selection.effects, matches)
    } else {
        // This is how retryscope marks an effect when it exports a run.
        record.name.starts_with("commit") && record.attribute(&["retryscope.charge"]).is_some()
    };
    if is_effect {
        let was_refused = record.has_failed && database::was_refused(record);
        return if was_refused { Activity::Other } else { Activity::Effect { database } };
    }

    // A span that `--match` names is a request, whatever it looks like.
    if options.matches_any_pattern_and_record(matches) {
        return as_request(record, Inclusion::Matched, options, strings);
    }
    if let Some(database) = database {
        return match database::statement(record) {
            // With `--effect`, only the spans that it names count as writes.
            Some(Statement::Write(_)) if options.has_effect_option() => Activity::Other,
            Some(statement) => Activity::Database { database, statement },
            None => Activity::Other,
        };
    }

    // If the user gave `--match`, it did not name this span. The span is still kept as a request, because it may be a
    // lookup, or the server's side of an imported call.
    let inclusion = if options.has_match_option() { Inclusion::Excluded } else { Inclusion::ByDefault };
    if record.runs_tool() {
        return as_request(record, inclusion, options, strings);
    }
    if record.kind.is_server_or_consumer() {
        // The server's side of a request to a model is not imported.
        let inclusion = if record.calls_model() { Inclusion::Excluded } else { inclusion };
        return as_request(record, inclusion, options, strings);
    }
    if record.calls_model() {
        return Activity::ModelRequest;
    }
    // An internal span is work inside one process, and sends nothing itself.
    if record.kind == SpanKind::Internal {
        return Activity::Other;
    }
    // Fetching or acknowledging a message sends none.
    if matches!(
        record.string_attribute(&["messaging.operation.type", "messaging.operation"]),
        Some("receive" | "settle")
    ) {
        return Activity::Other;
    }
    // An MCP request that runs no tool, such as `tools/list`, cannot make a duplicate.
    if record.attribute(&["mcp.method.name"]).is_some() {
        return Activity::Other;
    }
    as_request(record, inclusion, options, strings)
}

fn as_request(record: &SpanRecord, inclusion: Inclusion, options: &TrackedOptions, strings: &mut Interner) -> Activity {
    let request = Box::new(Request::new(record, inclusion, options, strings));
    if record.kind.is_server_or_consumer() { Activity::Handler(request) } else { Activity::Client(request) }
}

/// Shares one allocation among equal strings.
#[derive(Debug, Default)]
pub(in crate::import) struct Interner {
    all: HashSet<Arc<str>>,
    /// Neighbouring spans share most of their strings, and comparing is faster than hashing.
    recent: VecDeque<Arc<str>>,
}

impl Interner {
    pub(in crate::import) fn intern(&mut self, text: &str) -> Arc<str> {
        const RECENT_MAX: usize = 8;
        if let Some(shared) = self.recent.iter().find(|shared| ***shared == *text) {
            return Arc::clone(shared);
        }
        let shared = self.all.get(text).cloned().unwrap_or_else(|| {
            let shared: Arc<str> = text.into();
            self.all.insert(Arc::clone(&shared));
            shared
        });
        self.recent.truncate(RECENT_MAX - 1);
        self.recent.push_front(Arc::clone(&shared));
        shared
    }
}
