//! A span as its file has it, and what its attributes say by OpenTelemetry's semantic conventions, old and new
//! (<https://opentelemetry.io/docs/specs/semconv/>).

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::{Map, Value};

use super::item::wrong;
use super::task::{End, Served, is_hidden, is_success};
use crate::model::json::Error;
use crate::model::key::names_replay;

/// The attribute under which a reader hands on the body of a request.
pub(super) const BODY: &str = "retryscope.body";
/// What says which kind of step a span is: in OpenTelemetry, which has it for MCP as well
/// (<https://github.com/open-telemetry/semantic-conventions-genai>), `OpenInference`
/// (<https://arize-ai.github.io/openinference/spec/semantic_conventions.html>), `OpenLLMetry`, Vercel's AI SDK
/// (<https://ai-sdk.dev/docs/ai-sdk-core/telemetry>), Langfuse, and `MLflow`
/// (<https://mlflow.org/docs/latest/genai/tracing/opentelemetry/attribute-mapping>).
const STEPS: &str = "gen_ai.operation.name mcp.method.name openinference.span.kind traceloop.span.kind ai.operationId \
    langfuse.observation.type mlflow.spanType";
/// What stands there, or behind its last dot, for the run of an agent's tool, and for what asks a model.
const TOOLS: &str = "execute_tool tools/call tool toolcall";
const MODELS: &str = "chat text_completion generate_content embeddings llm embedding chat_model generation dogenerate \
    dostream doembed";
/// What is in the address of a model, where nothing else says that it is asked.
const MODEL_URLS: [&str; 4] = ["/chat/completions", "generatecontent", "api.openai.com", "api.anthropic.com"];
const URLS: &str = "url.full http.url url.path http.target server.address";
/// Where a tool's name stands, and what ends the name of the attribute that has its arguments: the first that there is.
const TOOL_NAMES: [&str; 4] = ["gen_ai.tool.name", "tool.name", "ai.toolCall.name", "traceloop.entity.name"];
const TOOL_ARGS: [&str; 6] = ["arguments", "args", "input.value", "input", "inputs", ARGS_EVENT];
/// The event that has them as its `content`.
pub(super) const ARGS_EVENT: &str = "gen_ai.tool.message";
/// Words with which a statement begins that adds something.
const ADDS: [&str; 6] = ["insert", "insertone", "insertmany", "putitem", "create", "xadd"];
/// With these it adds nothing where that is there already.
const ONCE: [&str; 5] = ["do nothing", "or ignore", "insert ignore", "do update", "on duplicate key"];

/// What errors are called that name the status of an answer, where the client gave up, and where the connection broke.
const ANSWERED: [&str; 5] = ["server error", "client error", "http error", "status code", "error code"];
const GAVE_UP: [&str; 6] = ["timeout", "timed out", "timed_out", "abort", "deadline", "cancel"];
const BROKE: [&str; 7] = ["reset", "refused", "closed", "hang up", "disconnect", "broke", "epipe"];
/// What else errors say where there was no answer, or nobody is to know. Any other words came with one.
const UNANSWERED: [&str; 5] = ["connect", "network", "fetch failed", "unreachable", "error running tool"];
/// From when on a call without an answer may have been given up, in nanoseconds.
const LATE_NS: u64 = 1_000_000_000;

/// What a span is to its neighbours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Kind {
    /// Work within a process.
    #[default]
    Internal,
    Client,
    Server,
    /// What puts a message into a queue.
    Producer,
    /// What takes one out.
    Consumer,
}

/// A span as its file has it.
#[derive(Clone, Debug, Default)]
pub struct Raw {
    pub trace: String,
    pub id: String,
    /// The trace and the id of its parent, or else of the one span that it is linked to; empty where there is none.
    pub parent: [String; 2],
    pub service: String,
    pub name: String,
    /// What it is to its neighbours.
    pub kind: Kind,
    /// When it begins, in nanoseconds since 1970.
    pub from: u64,
    /// When it ends; none where that is not known.
    pub to: Option<u64>,
    pub facts: BTreeMap<String, Value>,
    pub failed: Option<bool>,
    pub message: String,
}

impl Kind {
    /// Whether it takes what others sent, and may have no more of them than a link.
    pub(super) const fn receives(self) -> bool {
        matches!(self, Self::Server | Self::Consumer)
    }

    /// By the number or the name that OpenTelemetry has for it, or by Jaeger's.
    pub(super) fn named(text: &str) -> Result<Self, Error> {
        Ok(match text.trim_start_matches("SPAN_KIND_").to_lowercase().as_str() {
            "" | "0" | "1" | "unspecified" | "internal" => Self::Internal,
            "2" | "server" => Self::Server,
            "3" | "client" => Self::Client,
            "4" | "producer" => Self::Producer,
            "5" | "consumer" => Self::Consumer,
            _ => return Err(wrong("kind", &text.into(), "0 to 5, or a name such as SPAN_KIND_CLIENT")),
        })
    }
}

impl Raw {
    pub(super) fn text(&self, names: &[&str]) -> Option<String> {
        names.iter().find_map(|name| self.facts.get(*name)).and_then(words)
    }

    pub(super) fn number(&self, names: &[&str]) -> Option<u64> {
        self.text(names)?.parse().ok()
    }

    /// The method of the HTTP request that it is. Some libraries write it as their caller did.
    pub(super) fn method(&self) -> Option<String> {
        self.text(&["http.request.method", "http.method"]).map(|method| method.to_uppercase())
    }

    /// The path of the HTTP request that it is, without its query.
    pub(super) fn path(&self) -> Option<String> {
        let from_url = |url: String| {
            let rest = url.split_once("://").map_or(url.as_str(), |(_, rest)| rest);
            rest.find('/').map_or_else(|| "/".to_owned(), |at| rest[at..].to_owned())
        };
        let path = self.text(&["url.path", "http.target"]);
        let path = path.or_else(|| self.text(&["url.full", "http.url"]).map(from_url));
        path.map(|path| path.split(['?', '#']).next().unwrap_or_default().to_owned())
    }

    /// `POST /charges`, or its name.
    pub(super) fn what(&self) -> String {
        match (self.method(), self.text(&["http.route"]).or_else(|| self.path())) {
            (Some(method), Some(path)) => format!("{method} {path}"),
            // Without a name of its own, the tool's ends that of the span: `tools/call create_charge`.
            _ if self.runs_tool() => {
                let last = || self.name.rsplit(' ').next().unwrap_or_default().to_owned();
                self.text(&TOOL_NAMES).unwrap_or_else(last)
            }
            _ => self.name.clone(),
        }
    }

    pub(super) fn runs_tool(&self) -> bool {
        self.is_step(TOOLS)
    }

    /// Whether it asks a model; none where it neither does nor runs a tool.
    pub(super) fn asks_model(&self) -> Option<bool> {
        let is_model = |url: String| MODEL_URLS.iter().any(|part| url.contains(part));
        let is_asked = || self.is_step(MODELS) || self.all(URLS).any(is_model);
        if self.runs_tool() { Some(false) } else { is_asked().then_some(true) }
    }

    fn is_step(&self, of: &str) -> bool {
        // MLflow has it in quotes.
        self.all(STEPS).any(|step| of.split(' ').any(|one| step.trim_matches('"').rsplit('.').next() == Some(one)))
    }

    /// What these attributes say, in small letters.
    fn all(&self, names: &'static str) -> impl Iterator<Item = String> {
        names.split(' ').filter_map(|name| self.text(&[name])).map(|text| text.to_lowercase())
    }

    /// What a tool is run with. Some have that among what differs from run to run, as Python passes it or as `LangChain` does.
    pub(super) fn tool_args(&self) -> Option<Map<String, Value>> {
        let ending = |end: &&str| self.facts.iter().find(|(name, _)| name.to_lowercase().ends_with(end));
        let said =
            TOOL_ARGS.iter().find_map(ending).and_then(|(_, said)| words(said)).filter(|said| !is_hidden(said))?;
        let Ok(args) = serde_json::from_str::<Map<String, Value>>(&said) else {
            return Some(Map::from_iter([("input".to_owned(), said.into())]));
        };
        let within = if args.contains_key("input_str") { "inputs" } else { "kwargs" };
        let by_place = args.get("args").and_then(Value::as_array).is_some_and(|args| !args.is_empty());
        Some(match args.get(within) {
            Some(Value::Object(named)) if !by_place => named.clone(),
            _ => args,
        })
    }

    pub(super) fn status(&self) -> Option<u16> {
        let status = self.number(&["http.response.status_code", "http.status_code"])?;
        u16::try_from(status).ok().filter(|status| *status > 0)
    }

    /// When and how it ended for whoever began it.
    pub(super) fn end(&self) -> Option<(u64, End)> {
        let to = self.to?;
        // Some name an error by its kind, others by a number or the library's one name for all of them, and tell it in words.
        let told =
            ["error.type", "exception.type", "exception.message", "error.message"].map(|name| self.text(&[name]));
        let told = told.into_iter().flatten().chain([self.message.clone()]).map(|text| text.to_lowercase());
        let told: Vec<String> = told.filter(|text| !text.is_empty() && text.parse::<u16>().is_err()).collect();
        let says = |text: &str, words: &[&str]| words.iter().any(|word| text.contains(word));
        let how = told.iter().find_map(|text| {
            let status = status_in(text).filter(|_| says(text, &ANSWERED)).map(End::Answered);
            let broke = says(text, &BROKE).then_some(End::Broke);
            status.or(broke).or_else(|| says(text, &GAVE_UP).then_some(End::TimedOut))
        });
        // A tool's result may say that it is an error: by MCP's name for that, or in words of its own.
        let is_result = self.facts.contains_key("mcp.method.name") && told.iter().any(|text| text == "tool_error")
            || told.iter().any(|text| text.trim().contains(' ')) && !told.iter().any(|text| says(text, &UNANSWERED));
        let is_failed = !told.is_empty() || self.failed == Some(true) || self.method().is_some();
        let is_late = to.saturating_sub(self.from) > LATE_NS;
        let end = match (self.status(), how) {
            // Of such an answer no more came than its beginning.
            (Some(status), Some(how)) if is_success(status) && self.failed == Some(true) => how,
            (Some(status), _) => End::Answered(status),
            (None, _) if !is_failed => End::Answered(200),
            (None, None) if is_result && self.method().is_none() => End::Answered(500),
            // Some say no more than that there was no answer. Where that took long, it is taken for a timeout.
            (None, how) => how.unwrap_or(if is_late { End::TimedOut } else { End::Broke }),
        };
        Some((to, end))
    }

    /// What it is as the work on a request, its effects left out.
    pub(super) fn served(&self) -> Served {
        let status = match self.status() {
            None if self.failed == Some(true) => Some(500),
            None => self.to.filter(|_| self.method().is_none()).map(|_| 200),
            status => status,
        };
        let says_so = |(name, value): (&String, &Value)| {
            name.strip_prefix("http.response.header.").is_some_and(names_replay)
                && words(value).is_some_and(|word| ["true", "1"].contains(&&*word))
        };
        let replayed = self.facts.iter().any(says_so);
        Served { from: self.from, to: self.to, status, replayed, ..Served::default() }
    }

    /// Which kind of database it speaks to.
    pub(super) fn db(&self) -> Option<String> {
        self.text(&["db.system", "db.system.name", "db.type"])
    }

    /// What it has a database do: `INSERT`, with or without the rest.
    pub(super) fn operation(&self) -> String {
        let said = self.text(&["db.operation.name", "db.operation", "db.query.text", "db.statement"]);
        said.unwrap_or_else(|| self.name.clone())
    }

    pub(super) fn adds_to_db(&self) -> bool {
        let said = self.operation();
        let word = said.split_whitespace().next().unwrap_or_default().to_lowercase();
        // `CREATE` alone adds a table.
        let table = said.split_whitespace().nth(1).is_some_and(|word| word.eq_ignore_ascii_case("table"));
        // By what adds nothing the second time a service knows a repeat.
        let statement = self.statement().unwrap_or_default().to_lowercase();
        ADDS.contains(&word.as_str()) && !table && !ONCE.iter().any(|words| statement.contains(words))
    }

    pub(super) fn statement(&self) -> Option<String> {
        self.text(&["db.query.text", "db.statement"])
    }

    /// `INSERT orders`, which conventions call such a span. Some libraries call it `INSERT`, and have the statement beside it.
    pub(super) fn summary(&self) -> Option<String> {
        let statement = self.statement()?.replace(['"', '`', '[', ']'], "");
        let words = || statement.split(|c: char| c.is_whitespace() || c == '(').filter(|word| !word.is_empty());
        let is_before = |word: &str| ["into", "from", "update"].contains(&&*word.to_lowercase());
        Some(format!("{} {}", words().next()?.to_uppercase(), words().skip_while(|word| !is_before(word)).nth(1)?))
    }
}

/// The first number in a text that is the status of an error.
fn status_in(text: &str) -> Option<u16> {
    let numbers = text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok());
    numbers.into_iter().find(|status| (400..=599).contains(status))
}

/// The id of a span in its trace as a number; 0 is none.
pub(super) fn hashed(trace: &str, id: &str) -> u64 {
    if id.bytes().all(|byte| byte == b'0') {
        return 0;
    }
    let mut hasher = DefaultHasher::new();
    (trace.to_lowercase(), id.to_lowercase()).hash(&mut hasher);
    hasher.finish().max(1)
}

/// A plain value in words, or the first of a list: headers are lists of texts. Jaeger has lists as texts.
pub(super) fn words(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if text.starts_with("[\"") => {
            serde_json::from_str(text).map_or_else(|_| Some(text.clone()), |list: Vec<String>| list.into_iter().next())
        }
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        Value::Array(values) => values.first().and_then(words),
        _ => None,
    }
}
