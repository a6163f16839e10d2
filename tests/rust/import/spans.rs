//! Builds OTLP logs. A span's trace is the first letter of its id, and times are milliseconds.

use std::ops::Range;

use serde_json::{Value, json};

pub(crate) const INSERT: &str = "INSERT INTO charges VALUES ($1)";
pub(crate) const KEY: &str = "http.request.header.idempotency-key";

#[derive(Clone, Debug)]
pub(crate) struct Span {
    pub id: String,
    pub parent: String,
    pub service: String,
    pub kind: &'static str,
    pub name: String,
    pub times: Range<u64>,
    pub attributes: Vec<(String, Value)>,
    pub error: Option<String>,
    pub link: Option<String>,
}

/// A name such as `POST /pay` also sets the HTTP attributes.
pub(crate) fn span(kind: &'static str, id: &str, name: &str, times: Range<u64>) -> Span {
    let service = if ["server", "consumer"].contains(&kind) { "shop" } else { "agent" };
    let span = Span {
        id: id.to_owned(),
        parent: String::new(),
        service: service.to_owned(),
        kind,
        name: name.to_owned(),
        times,
        attributes: Vec::new(),
        error: None,
        link: None,
    };
    match name.split_once(" /") {
        Some((method, path)) => span.with("http.request.method", method).with("url.path", format!("/{path}")),
        None => span,
    }
}

pub(crate) fn query(id: &str, parent: &str, statement: &str, at: u64) -> Span {
    let span = span("client", id, "query", at..at + 1).under(parent).service("shop");
    span.with("db.system.name", "postgresql").with("db.query.text", statement)
}

pub(crate) fn tool(id: &str, name: &str, arguments: &Value, times: Range<u64>) -> Span {
    span("internal", id, &format!("execute_tool {name}"), times)
        .with("gen_ai.operation.name", "execute_tool")
        .with("gen_ai.tool.call.arguments", arguments.to_string())
}

impl Span {
    pub(crate) fn under(self, parent: &str) -> Self {
        Self { parent: parent.to_owned(), ..self }
    }

    pub(crate) fn service(self, service: &str) -> Self {
        Self { service: service.to_owned(), ..self }
    }

    pub(crate) fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.attributes.retain(|(existing, _)| existing != name);
        self.attributes.push((name.to_owned(), value.into()));
        self
    }

    pub(crate) fn status(self, status: u16) -> Self {
        self.with("http.response.status_code", status)
    }

    pub(crate) fn failed(self, message: &str) -> Self {
        Self { error: Some(message.to_owned()), ..self }
    }

    fn to_json(&self) -> Value {
        let attribute = |(name, value): &(String, Value)| json!({"key": name, "value": any_value(value)});
        let nanoseconds = |ms: u64| (1_700_000_000_000 + ms).to_string() + "000000";
        let span = json!({
            "traceId": self.id[..1],
            "spanId": self.id,
            "parentSpanId": self.parent,
            "kind": self.kind,
            "name": self.name,
            "startTimeUnixNano": nanoseconds(self.times.start),
            "endTimeUnixNano": nanoseconds(self.times.end),
            "attributes": self.attributes.iter().map(attribute).collect::<Value>(),
            "links": self.link.iter().map(|link| json!({"traceId": link[..1], "spanId": link})).collect::<Value>(),
            "status": self.error.as_ref().map(|message| json!({"code": 2, "message": message})),
        });
        let service = attribute(&("service.name".to_owned(), self.service.as_str().into()));
        json!({"resource": {"attributes": [service]}, "scopeSpans": [{"spans": [span]}]})
    }
}

fn any_value(value: &Value) -> Value {
    match value {
        Value::Number(number) => json!({"intValue": number.to_string()}),
        Value::Array(values) => json!({"arrayValue": {"values": values.iter().map(any_value).collect::<Value>()}}),
        Value::Object(fields) => {
            let pairs = fields.iter().map(|(name, value)| json!({"key": name, "value": any_value(value)}));
            json!({"kvlistValue": {"values": pairs.collect::<Value>()}})
        }
        other => json!({"stringValue": other}),
    }
}

/// A client span, its server span `{id}s`, and the server's statements.
#[derive(Clone, Debug)]
pub(crate) struct Attempt {
    pub client: Span,
    pub server: Span,
    pub statements: Vec<String>,
}

/// A `POST /pay` that inserts a row and succeeds.
pub(crate) fn success(id: &str, at: u64) -> Attempt {
    Attempt {
        client: span("client", id, "POST /pay", at..at + 100).status(201),
        server: span("server", &format!("{id}s"), "POST /pay", at + 5..at + 95).under(id).status(201),
        statements: vec![INSERT.to_owned()],
    }
}

/// The same, but the response is lost and the client times out after a second.
pub(crate) fn lost_ack(id: &str, at: u64) -> Attempt {
    Attempt { client: span("client", id, "POST /pay", at..at + 1_000).failed("timed out"), ..success(id, at) }
}

impl Attempt {
    pub(crate) fn client(self, change: impl FnOnce(Span) -> Span) -> Self {
        Self { client: change(self.client), ..self }
    }

    pub(crate) fn server(self, change: impl FnOnce(Span) -> Span) -> Self {
        Self { server: change(self.server), ..self }
    }

    pub(crate) fn both(self, change: impl Fn(Span) -> Span) -> Self {
        self.client(&change).server(&change)
    }

    pub(crate) fn under(self, parent: &str) -> Self {
        self.client(|client| client.under(parent))
    }

    pub(crate) fn with(self, name: &str, value: impl Into<Value>) -> Self {
        self.client(|client| client.with(name, value))
    }

    pub(crate) fn key(self, key: &str) -> Self {
        self.both(|span| span.with(KEY, json!([key])))
    }

    pub(crate) fn path(self, path: &str) -> Self {
        self.both(|span| span.with("url.path", path))
    }

    pub(crate) fn status(self, status: u16) -> Self {
        self.both(|span| span.status(status))
    }

    pub(crate) fn running(self, statements: &[&str]) -> Self {
        Self { statements: statements.iter().map(ToString::to_string).collect(), ..self }
    }

    pub(crate) fn service_side(&self) -> Vec<Span> {
        let server = &self.server;
        let queries = self.statements.iter().zip(0..).map(|(statement, index)| {
            query(&format!("{}q{index}", server.id), &server.id, statement, server.times.start + 3 + 2 * index)
                .service(&server.service)
        });
        queries.chain([server.clone()]).collect()
    }

    pub(crate) fn spans(&self) -> Vec<Span> {
        [vec![self.client.clone()], self.service_side()].concat()
    }
}

pub(crate) fn otlp(spans: &[Span]) -> String {
    json!({"resourceSpans": spans.iter().map(Span::to_json).collect::<Value>()}).to_string()
}

/// A log of attempts and further spans.
pub(crate) fn log(attempts: &[Attempt], others: &[Span]) -> String {
    otlp(&attempts.iter().flat_map(Attempt::spans).chain(others.iter().cloned()).collect::<Vec<_>>())
}
