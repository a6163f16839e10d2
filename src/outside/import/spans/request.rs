//! The request details in a client or server span.

use std::sync::Arc;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};

use super::record::{Kind, SpanRecord, text_of};
use super::span::Interner;
use crate::evidence::arguments::{Arguments, LabelKind, is_retry_setting};
use crate::evidence::{self, Fingerprint, fields, spelling, words};
use crate::import::access::Access;
use crate::import::limit::{ATTRIBUTES_MAX, Limit};
use crate::import::options::Options;
use crate::import::pattern::Pattern;
use crate::import::task::{Key, Outcome, excerpt};
use crate::import::tool::{Payload, ToolKind, ToolUse, identified_result};

/// The namespaces of attributes that say how a call was made, not what it asks for.
const TECHNICAL: &str = "http url net network server client user_agent db rpc grpc otel thread code telemetry service \
    process host error exception peer span internal component messaging retryscope os k8s container cloud sampler \
    sampling deployment tls enduser session w3c zone gen_ai mcp graphql";
/// Query parameters that only defeat caches.
const CACHE_BUSTERS: [&str; 4] = ["_", "t", "cb", "rnd"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Http,
    Rpc,
    Message,
    Tool,
    /// A client or server span that follows no convention.
    Unknown,
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Request {
    pub protocol: Protocol,
    pub tool_kind: ToolKind,
    /// The name for display: `POST /orders/{id}`, or a tool.
    pub operation: Arc<str>,
    /// The method and the actual path, or else the same as `operation`.
    pub target: Arc<str>,
    /// The target and the query.
    pub route: Fingerprint,
    pub host: Option<Fingerprint>,
    pub access: Access,
    /// Whether `--match` allows it.
    pub is_selected: bool,
    pub key: Key,
    pub arguments: Option<Arc<Arguments>>,
    /// The value of `--task-field` in the payload.
    pub task_name: Option<Fingerprint>,
    pub message_id: Option<Fingerprint>,
    /// For a server span, `Status` with its response.
    pub outcome: Option<Outcome>,
    pub response: Option<Box<evidence::Response>>,
    pub result: Option<Box<str>>,
    pub is_replay: bool,
    pub is_resend: bool,
    /// Whether it is a tool that runs a command or code.
    pub is_command: bool,
    /// The limits that were reached in reading it.
    pub limits: Box<[Limit]>,
}

impl Request {
    /// `is_matched` says that `--match` names the span, which overrides the guess that it only reads.
    pub(super) fn new(record: &SpanRecord, is_matched: bool, options: &Options, strings: &mut Interner) -> Self {
        let protocol = protocol(record);
        let mut operation = record.operation();
        let mut tool_kind = if protocol == Protocol::Http { ToolKind::Http } else { ToolKind::Other };
        let mut limits = Vec::new();
        let mut is_command = false;
        let (access, payload) = if protocol == Protocol::Tool {
            let input = record.tool_arguments();
            let is_key_hidden = input.is_none() && options.selection.key.is_none();
            let mut all = ToolUse::all(&operation, input.unwrap_or_default(), options);
            limits.extend(all.limits);
            limits.extend((all.uses.len() > 1).then_some(Limit::WritesInSpan));
            let mut tool = all.uses.swap_remove(0);
            is_command = tool.step.is_some();
            if is_key_hidden {
                tool.payload.key = Key::Unknown;
            }
            operation = tool.operation.into();
            tool_kind = if record.attribute(&["mcp.method.name"]).is_some() { ToolKind::Mcp } else { tool.kind };
            (tool.access, tool.payload)
        } else {
            let input = if protocol == Protocol::Unknown { record.tool_arguments() } else { None };
            let body = record.body.clone().or(input);
            (
                access(record, protocol, &operation, options),
                body.map(|body| Payload::new(body, options)).unwrap_or_default(),
            )
        };
        let query = Payload::new(query_parameters(record), options);
        let mut key = key_attribute(record, options);
        key.merge(&payload.key);
        key.merge(&query.key);

        let target = match (record.method(), record.path()) {
            (Some(method), Some(path)) => strings.intern(&format!("{} {path}", method.to_uppercase())),
            _ => strings.intern(operation.trim_start_matches('/')),
        };
        let query_fingerprint = query.arguments.and_then(|query| query.payload).map(|query| query.essential);
        let outcome =
            if record.kind.receives() { record.response_status().map(Outcome::Status) } else { record.outcome() };
        let succeeded = outcome.is_some_and(Outcome::is_success);
        let result = record.tool_result();
        if access >= Access::MayWrite && result.as_ref().is_some_and(|result| result.is_too_deep) {
            limits.push(Limit::ResultDepth);
        }
        let result = result.map(|result| result.text);
        let error = if succeeded { None } else { excerpt(&record.error_message()) };
        let is_get = record.method().is_some_and(|method| Access::of_method(method) == Access::Read);
        Self {
            protocol,
            tool_kind,
            operation: strings.intern(&operation),
            route: Fingerprint::of((
                spelling::unified(&percent_decode_str(&target).decode_utf8().unwrap_or_else(|_| (*target).into())),
                query_fingerprint,
            )),
            target,
            host: record.host().map(Fingerprint::of),
            access: if is_matched && access == Access::Read && (!is_get || names_method(options)) {
                Access::MayWrite
            } else {
                access
            },
            is_selected: true,
            arguments: payload.arguments.or_else(|| own_attributes(record, &key, options, &mut limits)),
            key,
            task_name: payload.task_name.or(query.task_name),
            message_id: record
                .text(&["messaging.message.id", "messaging.message_id", "celery.task_id"])
                .map(Fingerprint::of),
            outcome,
            response: match &result {
                Some(result) if succeeded => identified_result(result),
                _ => record.response.map(Box::new),
            },
            result: error.or_else(|| excerpt(&result?)),
            is_replay: record.is_replay(),
            is_resend: record.is_resend(),
            is_command,
            limits: limits.into(),
        }
    }

    /// Whether its HTTP method rules out a write.
    pub(super) fn is_safe(&self) -> bool {
        let method = self.target.split(' ').next().unwrap_or_default();
        self.access == Access::Read && Access::of_method(method) == Access::Read
    }

    /// The path of an HTTP request.
    pub(super) fn path(&self) -> Option<&str> {
        if self.protocol == Protocol::Http { self.target.split_once(' ').map(|(_, path)| path) } else { None }
    }

    /// Whether `other` may be this request, forwarded by a proxy that adds or removes a path prefix.
    pub(super) fn may_be_forwarded_as(&self, other: &Self) -> bool {
        match (self.target.split_once(" /"), other.target.split_once(" /")) {
            (Some((method, path)), Some((other_method, other_path))) => {
                method == other_method && (path.ends_with(other_path) || other_path.ends_with(path))
            }
            _ => self.target == other.target,
        }
    }
}

/// Whether `--match` asks for `GET` requests explicitly. Otherwise they stay lookups.
fn names_method(options: &Options) -> bool {
    options.selection.calls.iter().any(|pattern| matches!(pattern, Pattern::Http(method, _) if method != "POST"))
}

fn protocol(record: &SpanRecord) -> Protocol {
    if record.attribute(&["rpc.system", "rpc.system.name"]).is_some() && !record.runs_tool() {
        Protocol::Rpc
    } else if record.method().is_some() {
        Protocol::Http
    } else if matches!(record.kind, Kind::Producer | Kind::Consumer) {
        Protocol::Message
    } else if record.runs_tool() {
        Protocol::Tool
    } else {
        Protocol::Unknown
    }
}

fn access(record: &SpanRecord, protocol: Protocol, operation: &str, options: &Options) -> Access {
    if let Some(writes) = options.declares_write(&[operation]) {
        return if writes { Access::Create } else { Access::Read };
    }
    if let Some(kind) = record.string(&["graphql.operation.type"]) {
        return if kind == "mutation" { Access::MayWrite } else { Access::Read };
    }
    match protocol {
        Protocol::Http => {
            let by_payload = record.body.clone().and_then(|body| Access::of_payload(&Value::Object(body)));
            let by_path = || Access::of_request(record.method().unwrap_or_default(), record.path().unwrap_or_default());
            by_payload.unwrap_or_else(by_path)
        }
        Protocol::Message => Access::MayWrite,
        _ if record.attribute(&["mcp.method.name"]).is_some() || operation.contains("opentelemetry.proto") => {
            Access::Read
        }
        Protocol::Rpc | Protocol::Tool | Protocol::Unknown => {
            let method = record.string(&["rpc.method"]).unwrap_or(operation);
            Access::of_name(method.rsplit('/').next().unwrap_or(method)).unwrap_or(Access::MayWrite)
        }
    }
}

/// Whether an attribute holds an idempotency key, such as `http.request.header.idempotency-key`.
fn is_key_attribute(name: &str) -> bool {
    // Most attributes fail the first test, which is much cheaper.
    ["ey", "EY", "en", "EN", "id", "Id", "ID"].iter().any(|ending| name.ends_with(ending))
        && !name.contains("response")
        && (fields::is_key(name) || name.rsplit_once('.').is_some_and(|(_, last)| fields::is_key(last)))
}

/// Whether an attribute is the one that `--key` names, or else has a usual name for a key.
fn holds_key(name: &str, options: &Options) -> bool {
    match &options.selection.key {
        Some(wanted) => {
            name == wanted
                || name.strip_prefix("http.request.header.").is_some_and(|name| name.eq_ignore_ascii_case(wanted))
        }
        None => is_key_attribute(name),
    }
}

fn key_attribute(record: &SpanRecord, options: &Options) -> Key {
    let attribute = record.attributes.iter().filter(|(name, _)| holds_key(name, options)).min_by_key(|(name, _)| name);
    attribute.and_then(|(_, value)| text_of(value)).map_or(Key::Absent, |key| Key::new(&key))
}

fn query_parameters(record: &SpanRecord) -> Map<String, Value> {
    let mut parameters = record.query().map(payload_from_form).unwrap_or_default();
    parameters.retain(|name, _| {
        !CACHE_BUSTERS.contains(&name.as_str()) && !fields::is_credential(name) && !is_retry_setting(name)
    });
    parameters
}

/// Parses `a=1&b=2`. A repeated name gives a list. A form with too many fields is kept as one text, named `body`.
pub(in crate::import) fn payload_from_form(form: &str) -> Map<String, Value> {
    if memchr::memchr_iter(b'&', form.as_bytes()).count() >= evidence::json_size::VALUES_MAX {
        return Map::from_iter([("body".to_owned(), form.into())]);
    }
    payload_from_pairs(form_urlencoded::parse(form.as_bytes()).map(|(name, value)| (name.into_owned(), value.into())))
}

pub(in crate::import) fn payload_from_pairs(pairs: impl Iterator<Item = (String, Value)>) -> Map<String, Value> {
    let mut fields = Map::new();
    for (name, value) in pairs {
        match fields.get_mut(&name) {
            Some(Value::Array(values)) => values.push(value),
            Some(first) => *first = Value::Array(vec![first.take(), value]),
            None => _ = fields.insert(name, value),
        }
    }
    fields
}

impl SpanRecord {
    /// Gives one Unicode form to the texts that say what was called. Arguments keep theirs, because they are shown.
    pub(in crate::import) fn unify_spelling(&mut self, options: &Options) {
        spelling::unify_in_place(&mut self.name);
        spelling::unify_in_place(&mut self.service);
        for (name, value) in &mut self.attributes {
            spelling::unify_in_place(name);
            // In JSON, a full-width quotation mark would become a real one.
            if let Value::String(text) = value
                && !text.is_ascii()
                && !text.starts_with(['{', '['])
                && (is_technical(name) || name.ends_with("name"))
                && !holds_key(name, options)
            {
                spelling::unify_in_place(text);
            }
        }
    }
}

fn is_technical(attribute: &str) -> bool {
    match attribute.split_once('.') {
        Some((namespace, _)) => words::lists(TECHNICAL, namespace),
        None => words::lists("error component", attribute),
    }
}

/// The application's own attributes, which may hint at what the call asks for.
fn own_attributes(
    record: &SpanRecord,
    key: &Key,
    options: &Options,
    limits: &mut Vec<Limit>,
) -> Option<Arc<Arguments>> {
    let own = record.attributes.iter().filter(|(name, value)| {
        let is_scalar = matches!(value, Value::String(_) | Value::Number(_) | Value::Bool(_));
        is_scalar
            && !is_technical(name)
            && !is_key_attribute(name)
            && options.selection.key.as_ref() != Some(name)
            && (key.text().is_none() || value.as_str() != key.text())
    });
    let mut attributes: Map<String, Value> = own.cloned().collect();
    if attributes.len() > ATTRIBUTES_MAX {
        let (identifying, others): (Vec<_>, Vec<_>) =
            attributes.into_iter().partition(|(name, _)| LabelKind::of(name).is_some());
        limits.extend((identifying.len() > ATTRIBUTES_MAX).then_some(Limit::Attributes));
        attributes = identifying.into_iter().chain(others).take(ATTRIBUTES_MAX).collect();
    }
    (!attributes.is_empty()).then(|| Arc::new(Arguments::from_attributes(attributes)))
}
