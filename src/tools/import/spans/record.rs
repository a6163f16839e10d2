//! A span from a log, with accessors for its OpenTelemetry attributes under their old and new names
//! (<https://opentelemetry.io/docs/specs/semconv/>).

use std::borrow::Cow;

use retryscope_core::model::json::Error;
use serde_json::{Map, Value};

use crate::evidence::{self, fields};
use crate::import::failure;
use crate::import::failure::rpc::RpcStatus;
use crate::import::input::item::{Attributes, invalid_member, number_text, trim_punctuation};
use crate::import::input::time::SECOND_NS;
use crate::import::task::{CallOutcome, LoggedResponse, is_success};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::import) enum SpanKind {
    #[default]
    Internal,
    Client,
    Server,
    Producer,
    Consumer,
}

impl SpanKind {
    /// Parses OpenTelemetry's number or name, or the name that Jaeger and Zipkin use. Returns `None` if the span
    /// states no kind.
    pub(in crate::import) fn parse(text: &str) -> Result<Option<Self>, Error> {
        let name = text.to_ascii_lowercase();
        Ok(Some(match name.strip_prefix("span_kind_").unwrap_or(&name) {
            "" | "0" | "unspecified" => return Ok(None),
            "1" | "internal" => Self::Internal,
            "2" | "server" => Self::Server,
            "3" | "client" => Self::Client,
            "4" | "producer" => Self::Producer,
            "5" | "consumer" => Self::Consumer,
            _ => return Err(invalid_member("kind", &text.into(), "0 to 5, or a name such as SPAN_KIND_CLIENT")),
        }))
    }

    /// Whether it handles a request or a message.
    pub(in crate::import) const fn is_server_or_consumer(self) -> bool {
        matches!(self, Self::Server | Self::Consumer)
    }
}

/// A span's id within its trace. An id that is empty or all zeros names no span.
#[derive(Clone, Debug, Default)]
pub(in crate::import) struct SpanId {
    pub trace: String,
    pub span: String,
}

/// A span, or an entry of a browser's network log (HAR). Times are nanoseconds since 1970.
#[derive(Debug, Default)]
pub(in crate::import) struct SpanRecord {
    pub id: SpanId,
    /// Its parent, or else the only span that it links to.
    pub parent: SpanId,
    /// The service's name. If the file gives that outside the span, this is a placeholder that is replaced later.
    pub service: String,
    pub name: String,
    pub kind: SpanKind,
    pub start: u64,
    pub end: Option<u64>,
    pub attributes: Attributes,
    pub has_failed: bool,
    pub status_message: String,
    /// The request body, if it was logged.
    pub body: Option<Map<String, Value>>,
    pub response: Option<LoggedResponse>,
}

/// A scalar as text. A list gives its first item, because headers are recorded as lists.
pub(in crate::import) fn text_of(value: &Value) -> Option<Cow<'_, str>> {
    match value {
        // Jaeger and Zipkin store a list as JSON text.
        Value::String(text) if text.starts_with("[\"") => {
            match evidence::json_size::parse_within_limits::<Vec<String>>(text) {
                Some(list) => list.into_iter().next().map(Cow::Owned),
                None => Some(text.into()),
            }
        }
        Value::String(text) => Some(text.into()),
        Value::Number(number) => Some(number_text(number).into()),
        Value::Bool(flag) => Some(flag.to_string().into()),
        Value::Array(values) => values.first().and_then(text_of),
        Value::Null | Value::Object(_) => None,
    }
}

impl SpanRecord {
    /// The first of these attributes that the span has.
    pub(in crate::import) fn attribute(&self, names: &[&str]) -> Option<&Value> {
        names.iter().find_map(|wanted| self.attributes.iter().find(|(name, _)| name == wanted)).map(|(_, value)| value)
    }

    /// The first of these attributes, converted to text if it is a number, a Boolean or a list.
    pub(in crate::import) fn attribute_as_text(&self, names: &[&str]) -> Option<Cow<'_, str>> {
        text_of(self.attribute(names)?)
    }

    /// The first of these attributes, but only if it is a string and not empty.
    pub(in crate::import) fn string_attribute(&self, names: &[&str]) -> Option<&str> {
        self.attribute(names)?.as_str().filter(|text| !text.is_empty())
    }

    /// The HTTP method, without any spaces or punctuation around it.
    pub(in crate::import) fn method(&self) -> Option<&str> {
        self.string_attribute(&["http.request.method", "http.method"]).map(trim_punctuation)
    }

    /// The kind of a span that states none. Ignoring an HTTP request could hide a write, so its attributes decide: the
    /// conventions give a client the full URL, and a server the route or the path.
    pub(in crate::import) fn implied_kind(&self) -> SpanKind {
        if self.method().is_none() {
            return SpanKind::Internal;
        }
        let has_route = self.string_attribute(&["http.route"]).is_some();
        if has_route {
            return SpanKind::Server;
        }
        let has_path_but_no_url =
            self.url_without_scheme().is_none() && self.string_attribute(&["url.path", "http.target"]).is_some();
        if has_path_but_no_url { SpanKind::Server } else { SpanKind::Client }
    }

    fn url_without_scheme(&self) -> Option<&str> {
        let url = self.string_attribute(&["url.full", "http.url"])?;
        match url.split_once("://") {
            // In `/login?next=https://shop.test`, the text before `://` is not a scheme.
            Some((scheme, after_scheme)) if !scheme.contains('/') => Some(after_scheme),
            _ => Some(url),
        }
    }

    pub(super) fn host(&self) -> Option<&str> {
        let from_url = self.url_without_scheme().and_then(|address| address.split(['/', '?']).next());
        from_url.or_else(|| self.string_attribute(&["server.address", "net.peer.name", "http.host"]))
    }

    /// The request's path, without its query.
    pub(in crate::import) fn path(&self) -> Option<&str> {
        let path_and_query = self.string_attribute(&["url.path", "http.target", "http.path"]).or_else(|| {
            let url = self.url_without_scheme()?;
            Some(url.find('/').map_or("/", |path_start| &url[path_start..]))
        })?;
        path_and_query.split(['?', '#']).next()
    }

    pub(super) fn query(&self) -> Option<&str> {
        let query_and_fragment = self.string_attribute(&["url.query"]).or_else(|| {
            let (_, after_path) = self.string_attribute(&["url.full", "http.url", "http.target"])?.split_once('?')?;
            Some(after_path)
        })?;
        query_and_fragment.split('#').next()
    }

    /// `POST /charges`, the name of a tool, or else the span's name.
    pub(super) fn operation(&self) -> Cow<'_, str> {
        match (self.method(), self.string_attribute(&["http.route"]).or_else(|| self.path())) {
            (Some(method), Some(path)) => format!("{} {path}", method.to_uppercase()).into(),
            _ if self.runs_tool() => self.tool_name().into(),
            _ => self.name.as_str().into(),
        }
    }

    /// A logged 0 means that no response arrived, and gives `None`.
    pub(super) fn http_status(&self) -> Option<u16> {
        self.attribute_as_text(&["http.response.status_code", "http.status_code"])?
            .parse()
            .ok()
            .filter(|status| *status > 0)
    }

    fn rpc_outcome(&self) -> Option<CallOutcome> {
        let code = self.attribute_as_text(&[
            "rpc.grpc.status_code",
            "rpc.status_code",
            "rpc.response.status_code",
            "rpc.connect_rpc.error_code",
            "grpc.status_code",
        ])?;
        let status = RpcStatus {
            code: &code,
            message: &self.status_message,
            whole_error: &self.error_message(),
            is_logged_by_server: self.kind.is_server_or_consumer(),
        };
        Some(status.outcome())
    }

    /// Everything that the span says about its error. A bare number, which some libraries log as the type, is
    /// left out.
    pub(super) fn error_message(&self) -> String {
        let names = ["error.type", "exception.type", "exception.message", "error.message"];
        let mut parts: Vec<Cow<'_, str>> = Vec::new();
        let attributes = names.iter().filter_map(|name| self.attribute_as_text(&[name]));
        for part in attributes.chain([self.status_message.as_str().into()]) {
            if !part.is_empty() && part.parse::<i32>().is_err() && !parts.contains(&part) {
                parts.push(part);
            }
        }
        parts.join(": ")
    }

    /// The outcome that the span states, or else a guess from its duration. `None` if the span has not ended.
    pub(super) fn outcome_for_caller(&self) -> Option<CallOutcome> {
        let duration = self.end?.saturating_sub(self.start);
        // Some libraries only say that no response came. After a long wait, that is taken for a timeout.
        let guessed_outcome = if duration > SECOND_NS { CallOutcome::TimedOut } else { CallOutcome::ConnectionReset };
        Some(self.stated_outcome().unwrap_or(guessed_outcome))
    }

    /// `None` if the span shows neither a response nor the reason why none came.
    fn stated_outcome(&self) -> Option<CallOutcome> {
        if let Some(outcome) = self.rpc_outcome() {
            return Some(outcome);
        }
        match self.http_status() {
            // A failed span with a successful status got the headers of the response, but not its whole body.
            Some(status) if is_success(status) && self.has_failed => {
                Some(failure::outcome_of_transport_error(&self.error_message()).unwrap_or(CallOutcome::Status(status)))
            }
            Some(status) => Some(CallOutcome::Status(status)),
            // An HTTP request without a status may have an error from its library, such as "timed out".
            None if self.method().is_some() => failure::outcome_of_transport_error(&self.error_message()),
            None => self.outcome_from_texts(),
        }
    }

    /// The outcome of a span without status codes, such as a tool run, from its error message and its result.
    fn outcome_from_texts(&self) -> Option<CallOutcome> {
        let message = self.error_message();
        // The text of a result may report a failure, even if nothing flags it as an error.
        let outcome_in_result = self.tool_result().map(|result| failure::outcome_of_unflagged_result(&result.text));
        let failure_in_result = outcome_in_result.filter(|outcome| !outcome.is_success());
        if !self.has_failed && message.is_empty() {
            return Some(failure_in_result.unwrap_or(CallOutcome::SUCCESS));
        }
        failure::outcome_of_span_error(&message, failure_in_result)
    }

    /// For a server's or consumer's span. `None` if the span does not show that a response was sent.
    pub(super) fn status_sent_by_server(&self) -> Option<u16> {
        if let Some(outcome) = self.rpc_outcome() {
            // `CANCELLED` and `DEADLINE_EXCEEDED` give no status: the client left, perhaps after the work was done.
            return outcome.status();
        }
        match self.http_status() {
            // nginx logs 499 if the client left before the response, so no status was sent.
            Some(499) => None,
            Some(status) => Some(status),
            // The handler failed, perhaps after an effect, which is what a 500 means.
            None if self.has_failed => Some(500),
            // Outside HTTP, as for a message, ending without an error is a success. An HTTP span must state its status.
            None => (self.end.is_some() && self.method().is_none()).then_some(200),
        }
    }

    /// Whether a response header such as `Idempotent-Replayed: true` says that the service recognised a repeat.
    pub(super) fn is_replay(&self) -> bool {
        self.attributes.iter().any(|(name, value)| {
            let prefixes = [
                "http.response.header.",
                "rpc.response.metadata.",
                "rpc.grpc.response.metadata.",
                "rpc.connect_rpc.response.metadata.",
            ];
            let header = prefixes.iter().find_map(|prefix| name.strip_prefix(prefix));
            header.is_some_and(|header| text_of(value).is_some_and(|value| fields::marks_replay(header, &value)))
        })
    }

    /// Whether an HTTP library sent the request again by itself.
    pub(super) fn is_transport_retry(&self) -> bool {
        let count = self.attribute_as_text(&["http.request.resend_count", "http.resend_count", "http.retry_count"]);
        count.is_some_and(|count| count.parse::<u64>().is_ok_and(|count| count > 0))
    }

    pub(super) fn database(&self) -> Option<&str> {
        self.string_attribute(&["db.system.name", "db.system", "db.type"])
    }

    pub(in crate::import) fn statement(&self) -> Option<&str> {
        self.string_attribute(&["db.query.text", "db.statement", "sql.query"])
    }
}
