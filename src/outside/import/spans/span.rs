//! Reduces a span to the little that the analysis needs, so that millions fit in memory.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use retryscope_core::trace::Report;

use super::record::{Kind, SpanId, SpanRecord};
use super::request::{Protocol, Request};
use super::sql::{self, Boundary, Statement};
use crate::evidence::{Fingerprint, spelling};
use crate::import::failure;
use crate::import::format::Format;
use crate::import::limit::{Limit, Reached};
use crate::import::memory::{self, CALL_WEIGHT, Usage};
use crate::import::options::TrackedOptions;
use crate::import::pattern::Pattern;
use crate::import::task::Outcome;
use crate::import::unmatched::OptionValue;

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

#[derive(Debug)]
pub(super) enum Role {
    Other,
    /// A request to a language model. Neither it nor its HTTP requests are calls.
    Model,
    /// The client's side of a request, a message or a tool run.
    Call(Box<Request>),
    /// The server's side of a request, or the processing of a message.
    Handler(Box<Request>),
    Database {
        system: Fingerprint,
        statement: Statement,
    },
    /// A span that `--effect` names, or a commit that retryscope exported. `system` is its database, if any.
    Effect {
        system: Option<Fingerprint>,
    },
}

/// The attributes that few spans have.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Annotations {
    /// The task that the span and its descendants work on.
    pub task: Option<Fingerprint>,
    pub conversation: Option<Fingerprint>,
    pub report: Option<Report>,
    /// Whether this is a run that retryscope exported with all its effects.
    pub has_complete_ledger: bool,
}

#[derive(Debug)]
pub(in crate::import) struct Span {
    pub(super) id: Fingerprint,
    pub(super) parent: Option<Fingerprint>,
    pub(in crate::import) trace: Arc<str>,
    pub(in crate::import) service: Arc<str>,
    pub(super) name: Fingerprint,
    pub(super) kind: Kind,
    pub(super) role: Role,
    pub(super) start: u64,
    pub(super) end: Option<u64>,
    /// How it ended, if it failed.
    pub(super) failure: Option<Outcome>,
    pub(super) annotations: Option<Box<Annotations>>,
    pub(super) format: Format,
    pub(super) file: usize,
    pub(super) line: usize,
}

/// Where a span was read.
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct SpanSource {
    pub format: Format,
    pub file: usize,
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
            trace: strings.intern(&record.id.trace),
            service: strings.intern(&record.service),
            name: Fingerprint::of(&record.name),
            kind: record.kind,
            role: role(record, options, strings),
            start: record.start,
            end: record.end,
            failure: has_failed.then(|| record.outcome().unwrap_or(Outcome::Reset)),
            annotations: (annotations != Annotations::default()).then(|| Box::new(annotations)),
            format: source.format,
            file: source.file,
            line: source.line,
        }
    }

    pub(in crate::import) const fn is_root(&self) -> bool {
        self.parent.is_none()
    }

    /// What the span counts towards the limits of an import.
    pub(in crate::import) fn usage(&self) -> Usage {
        let mut usage = Usage { records: if self.format == Format::Har { CALL_WEIGHT } else { 1 }, text_bytes: 0 };
        let mut request_names = [""; 3];
        if let Some(request) = self.request() {
            if request.protocol == Protocol::Tool {
                usage.records = CALL_WEIGHT;
            }
            usage.text_bytes += request.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
            usage.text_bytes += request.result.as_deref().map_or(0, str::len);
            request_names = [&request.operation, &request.target, request.key.text().unwrap_or_default()];
        }
        usage.text_bytes += memory::name_bytes(request_names.into_iter().chain([&*self.trace, &*self.service]));
        usage
    }

    pub(super) fn request(&self) -> Option<&Request> {
        if let Role::Call(request) | Role::Handler(request) = &self.role { Some(request) } else { None }
    }

    pub(super) const fn reached(&self, limit: Limit) -> Reached {
        Reached { limit, file: self.file, line: self.line }
    }

    pub(super) fn end_or_start(&self) -> u64 {
        self.end.unwrap_or(self.start)
    }
}

fn annotations(record: &SpanRecord, options: &TrackedOptions) -> Annotations {
    let exported_task = record.string(&["retryscope.task.id"]).map(|name| Fingerprint::of((&record.id.trace, name)));
    let named_task = options.given.task_field.as_ref().and_then(|field| record.text(&[field]));
    if named_task.is_some() {
        options.matched.add(OptionValue::TaskField);
    }
    Annotations {
        task: named_task.map(|name| Fingerprint::of(spelling::unified(&name))).or(exported_task),
        conversation: record.conversation().map(Fingerprint::of),
        report: record.string(&["retryscope.report"]).and_then(|report| Report::named(report.split(':').next()?)),
        has_complete_ledger: options.given.selection.effects.is_empty()
            && record.string(&["retryscope.outcome"]).is_some_and(|outcome| !outcome.starts_with("not known")),
    }
}

fn role(record: &SpanRecord, options: &TrackedOptions, strings: &mut Interner) -> Role {
    let selection = &options.given.selection;
    let matches = |pattern: &Pattern| pattern.matches_span(record);
    let system = record.database().map(Fingerprint::of);

    let is_effect = if selection.effects.is_empty() {
        // A commit in a run that retryscope exported.
        record.name.starts_with("commit") && record.attribute(&["retryscope.charge"]).is_some()
    } else {
        options.matched.any(OptionValue::Effect, &selection.effects, matches)
    };
    if is_effect {
        return if record.has_failed { Role::Other } else { Role::Effect { system } };
    }

    let is_matched = options.names_call(matches);
    if !is_matched && let Some(system) = system {
        return statement(record, options).map_or(Role::Other, |statement| Role::Database { system, statement });
    }

    let calls_model = record.calls_model() && !record.runs_tool();
    let is_certain_request = record.kind.receives() || is_matched || record.runs_tool();
    if !is_certain_request {
        if calls_model {
            return Role::Model;
        }
        // An MCP request that runs no tool, such as `tools/list`, is no call.
        if record.kind == Kind::Internal || record.attribute(&["mcp.method.name"]).is_some() {
            return Role::Other;
        }
    }

    let is_selected = is_matched || (selection.calls.is_empty() && !calls_model);
    let request = Box::new(Request { is_selected, ..Request::new(record, is_matched, options, strings) });
    if record.kind.receives() { Role::Handler(request) } else { Role::Call(request) }
}

fn statement(record: &SpanRecord, options: &TrackedOptions) -> Option<Statement> {
    let texts = [record.statement(), record.string(&["db.operation.name", "db.operation"]), Some(&record.name)];
    match texts.into_iter().flatten().find_map(sql::classify)? {
        // A commit that failed may still have been applied.
        Statement::Transaction(Boundary::Commit) if record.has_failed => None,
        // With `--effect`, only the spans that it names count as writes.
        Statement::Write(_) if !options.given.selection.effects.is_empty() => None,
        // A write that timed out or lost its connection may have been applied. After any other error, it wrote nothing.
        write @ Statement::Write(_) if record.has_failed => {
            let outcome = failure::of_span_error(&record.error_message());
            Some(if matches!(outcome, Some(Outcome::TimedOut | Outcome::Reset)) { write } else { Statement::Read })
        }
        statement => Some(statement),
    }
}
