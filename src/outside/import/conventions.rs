//! What spans are, where the caller does not say; and what of them is kept.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use clap::Args;
use serde_json::{Map, Value};

use super::forms;
use super::item::{Item, cut};
use super::lines::Line;
use super::moment::LATEST;
use super::pattern::Pattern;
use super::raw::{BODY, Kind, Raw, hashed, words};
use super::task::{Call, End, Form, Served};
use super::transaction::Turn;
use crate::model::json::Error;
use crate::model::key;
use crate::trace::Report;

/// The most spans that are kept as calls, what serves them, and effects.
const KEPT_MAX: usize = 50_000;
const LINES_MAX: usize = 100_000;
const BYTES_MAX: usize = 64 << 20;
/// The most spans that are kept for what they may tell besides.
const MAYBES_MAX: usize = 5_000;
/// The most spans whose parents are remembered.
const LINKS_MAX: usize = 400_000;

/// Whether an attribute holds the idempotency key by its name: `http.request.header.idempotency-key`, `idempotencyKey`.
fn names_key(attribute: &str) -> bool {
    key::names_key(attribute.strip_prefix("http.request.header.").unwrap_or(attribute))
}

/// What attributes begin with that say how a call was made, and not what it asks for.
const TECHNICAL: &str = "http. url. net. network. server. client. user_agent. db. rpc. otel. thread. code. telemetry. \
    service. process. host. error exception. peer. span. internal. component messaging. retryscope. os. k8s. container. \
    cloud. sampler. sampling. deployment. tls. enduser. session. w3c. zone.";

// Which spans are meant; conventions decide where it says nothing. What stands at a field is the help of its option.
#[derive(Args, Clone, Debug, Default)]
pub struct Asked {
    /// Which spans are calls: 'POST /charges*', a span's name, or attribute=value; may be given several times [default: by
    /// what they look like]
    #[arg(long = "match", value_name = "PATTERN")]
    pub calls: Vec<Pattern>,
    /// Which spans are effects, such as the name of a database span; may be given several times
    #[arg(long = "effect", value_name = "PATTERN")]
    pub effects: Vec<Pattern>,
    /// The attribute that holds the idempotency key; none looks at no key
    #[arg(long = "key-attribute", value_name = "NAME")]
    pub key: Option<String>,
    /// Only the trace whose id begins so, the task of that name, or in a record the agent of that number
    #[arg(long, value_name = "ID")]
    pub trace: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Call,
    /// What serves one.
    Serve,
    Effect,
    /// A read, which a client may make to see what became of its call.
    Read,
}

#[derive(Clone, Debug)]
pub(super) struct Seen {
    pub(super) role: Role,
    /// Whether conventions are not sure that it is meant.
    pub(super) maybe: bool,
    /// Whether it is the run of an agent's tool.
    pub(super) is_tool: bool,
    pub(super) trace: String,
    pub(super) id: u64,
    pub(super) parent: u64,
    pub(super) service: String,
    /// `POST /charges`, or the span's name.
    pub(super) what: String,
    /// What it is as a call; what serves one has its key and arguments as well.
    pub(super) call: Call,
    /// What it is as the work on a request, its effects left out.
    pub(super) served: Served,
}

/// A span and its parent, by the hashes of their ids.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    pub(super) id: u64,
    pub(super) parent: u64,
    pub(super) to: u64,
    /// How it ended, where it failed.
    pub(super) failed: Option<End>,
    /// Whether it asks a model; none where it neither does nor runs a tool.
    pub(super) asks_model: Option<bool>,
    /// What the client said, where the span says that.
    pub(super) said: Option<Report>,
    /// The hash of the task's name, where the span has one; else 0.
    pub(super) task: u64,
    /// The hash of what is done, where it is the work on a request or a message; else 0.
    pub(super) work: u64,
    /// The hash of what that is of: of the message's own name where it has one, else its parent.
    pub(super) job: u64,
    /// Whether that is a request.
    pub(super) serves: bool,
    /// The hash of the database's kind, where it speaks to one; else 0.
    pub(super) db: u64,
    pub(super) turn: Option<Turn>,
}

#[derive(Debug, Default)]
pub struct Kept {
    pub(super) asked: Asked,
    pub form: Option<Form>,
    pub(super) lines: Vec<Line>,
    /// The hashes of those lines.
    prints: BTreeSet<u64>,
    pub(super) seen: Vec<Seen>,
    pub(super) links: Vec<Link>,
    bytes: usize,
    maybes: usize,
    pub(super) total: u64,
    /// Whether spans were left out that might have told something.
    pub(super) left_out: bool,
    /// Whether the last line was left out, since it breaks off.
    pub(super) is_torn: bool,
}

impl Asked {
    /// What a span is, and whether conventions are not sure of it.
    fn role(&self, raw: &Raw) -> Option<(Role, bool)> {
        let asks = matches!(raw.kind, Kind::Client | Kind::Producer | Kind::Internal);
        let meets = |patterns: &[Pattern]| patterns.iter().any(|pattern| pattern.is_met_by(raw));
        if meets(&self.effects) {
            return Some((Role::Effect, false));
        }
        if meets(&self.calls) {
            return Some((if asks { Role::Call } else { Role::Serve }, false));
        }
        if raw.db().is_some() {
            return (self.effects.is_empty() && raw.adds_to_db()).then_some((Role::Effect, false));
        }
        if self.effects.is_empty() && raw.facts.contains_key("retryscope.charge") && raw.name.starts_with("commit") {
            return Some((Role::Effect, false));
        }
        if raw.kind == Kind::Client && raw.method().as_deref() == Some("GET") {
            return Some((Role::Read, true));
        }
        if !self.calls.is_empty() {
            return None;
        }
        match (raw.method().as_deref(), raw.kind) {
            (Some("POST" | "PUT" | "PATCH" | "DELETE"), Kind::Client) => Some((Role::Call, false)),
            (Some("POST" | "PUT" | "PATCH" | "DELETE"), Kind::Server) => Some((Role::Serve, false)),
            (None, Kind::Server | Kind::Consumer) => Some((Role::Serve, true)),
            (None, _) if raw.runs_tool() => Some((Role::Call, false)),
            (None, Kind::Client | Kind::Producer) => Some((Role::Call, true)),
            _ => None,
        }
    }

    fn key_of(&self, raw: &Raw) -> Option<String> {
        let is_meant = |name: &String| self.key.as_ref().map_or_else(|| names_key(name), |key| key == name);
        let key = raw.facts.iter().find(|(name, _)| is_meant(name)).and_then(|(_, value)| words(value));
        key.filter(|key| !key.is_empty()).map(|key| cut(&key, 255).to_owned())
    }

    fn seen(&self, raw: Raw, role: Role, maybe: bool) -> Seen {
        let key = self.key_of(&raw);
        let what = raw.what();
        let times = raw.number(&["http.request.resend_count", "http.resend_count", "http.retry_count"]);
        let is_tool = role == Role::Call && raw.method().is_none() && raw.runs_tool();
        let mut args = match raw.facts.get(BODY) {
            Some(Value::Object(body)) => body.clone(),
            _ if is_tool => raw.tool_args().unwrap_or_default(),
            _ if role == Role::Call || role == Role::Serve => {
                let given = raw.tool_args().filter(|_| raw.method().is_none());
                given.unwrap_or_else(|| asked_for(&raw.facts, key.as_deref()))
            }
            _ => Map::new(),
        };
        // Who calls may name the key among what it asks for.
        let name = args.keys().find(|name| names_key(name) || self.key.as_ref() == Some(*name)).cloned();
        let within =
            name.and_then(|name| args.remove(&name).filter(|_| self.key.as_ref().is_none_or(|key| *key == name)));
        let key = key.or_else(|| words(&within?));
        let resent = times.is_some_and(|times| times > 0);
        let mut call = Call { sent: raw.from, by_client: true, end: raw.end(), args, resent, ..Call::default() };
        call.learn_key(&key.unwrap_or_default());
        Seen {
            role,
            maybe,
            is_tool,
            id: hashed(&raw.trace, &raw.id),
            parent: hashed(&raw.parent[0], &raw.parent[1]),
            what: cut(&what, 200).to_owned(),
            call,
            served: raw.served(),
            trace: raw.trace,
            service: raw.service,
        }
    }
}

fn asked_for(facts: &BTreeMap<String, Value>, key: Option<&str>) -> Map<String, Value> {
    let own = facts.iter().filter(|(name, value)| {
        let technical = TECHNICAL.split(' ').any(|head| name.starts_with(head)) || names_key(name);
        let plain = matches!(value, Value::String(_) | Value::Number(_) | Value::Bool(_));
        plain && !technical && value.as_str().is_none_or(|text| Some(text) != key)
    });
    own.take(40).map(|(name, value)| (name.clone(), value.clone())).collect()
}

impl Kept {
    /// What is read is of this form, where its name tells.
    pub(super) fn is_of(&mut self, form: Option<Form>) -> Result<(), Error> {
        if let (Some(before), Some(form)) = (self.form, form)
            && before != form
        {
            return Err(Error::at_path("", format!("found {form} after {before}, allowed: one form in a file")));
        }
        self.form = self.form.or(form);
        Ok(())
    }

    /// Takes in a line of events. `print`: what tells it from others that say the same under names that are ours.
    pub(super) fn take_line(&mut self, line: Item, mut print: DefaultHasher) -> Result<(), Error> {
        if !line.has("event") {
            let message = "found an object of no known form, allowed: one with resourceSpans (OTLP), with data (Jaeger), with \
                           log (HAR), with event (a line of events), or with run first (a record)";
            return Err(Error::at_path("", message));
        }
        self.is_of(Some(Form::Lines))?;
        // Whoever ships logs may write a line twice.
        line.hash(&mut print);
        if !self.prints.insert(print.finish()) {
            return Ok(());
        }
        let line = Line::of(line)?;
        self.weigh(&line.args, line.texts())?;
        self.lines.push(line);
        Ok(())
    }

    /// Takes in a span or an entry, if it may matter.
    pub(super) fn take(&mut self, item: Item) -> Result<(), Error> {
        // MLflow has its spans where Jaeger does, with the names of OTLP.
        let named = [("spanId", Form::Otlp), ("spanID", Form::Jaeger)].into_iter().find(|(id, _)| item.has(id));
        self.is_of(named.map(|(_, form)| form))?;
        let raw = match self.form {
            Some(Form::Otlp) => forms::otlp(item)?,
            Some(Form::Har) => forms::har(item)?,
            _ => forms::jaeger(item)?,
        };
        if raw.from.max(raw.to.unwrap_or_default()) > LATEST {
            return Err(Error::at_path("", "found a time beyond the year 2261, allowed: none"));
        }
        self.total += 1;
        let of_trace = |trace: &String| raw.trace.to_lowercase().starts_with(&trace.to_lowercase());
        if !raw.trace.is_empty() && !self.asked.trace.as_ref().is_none_or(of_trace) {
            return Ok(());
        }
        self.link(&raw);
        let Some((role, maybe)) = self.asked.role(&raw) else { return Ok(()) };
        if role == Role::Effect && raw.failed == Some(true) {
            return Ok(());
        }
        if maybe && self.maybes == MAYBES_MAX {
            self.left_out = true;
            return Ok(());
        }
        self.maybes += usize::from(maybe);
        let seen = self.asked.seen(raw, role, maybe);
        let key = seen.call.key.as_ref().map_or(0, String::len);
        let texts = seen.trace.len() + seen.service.len() + seen.what.len() + key;
        self.weigh(&seen.call.args, texts)?;
        self.seen.push(seen);
        Ok(())
    }

    /// Whether there is room for one more, with such arguments, and so many bytes of text besides.
    fn weigh(&mut self, args: &Map<String, Value>, texts: usize) -> Result<(), Error> {
        self.bytes += size_of::<Seen>() + weight_of(args) + texts;
        if self.seen.len() == KEPT_MAX || self.lines.len() == LINES_MAX || self.bytes > BYTES_MAX {
            let message = "found more calls and effects than can be kept, allowed: 50,000 spans or 100,000 events in 64 MiB; \
                           say which are meant with --match, --effect or --trace";
            return Err(Error::at_path("", message));
        }
        Ok(())
    }

    fn link(&mut self, raw: &Raw) {
        if self.links.len() == LINKS_MAX {
            self.left_out = true;
        } else if !raw.trace.is_empty() {
            let id = hashed(&raw.trace, &raw.id);
            let parent = hashed(&raw.parent[0], &raw.parent[1]);
            let said = raw.text(&["retryscope.report"]).and_then(|said| Report::named(said.split(':').next()?));
            let task = raw.text(&["retryscope.task.id"]).map_or(0, |name| hashed("", &name));
            let work = if raw.kind.receives() { hashed("", &raw.what()) } else { 0 };
            let to = raw.to.unwrap_or(raw.from);
            let serves = raw.kind == Kind::Server;
            let has_failed = raw.failed == Some(true) || raw.status().is_some_and(|status| status >= 400);
            let failed = has_failed.then(|| raw.end().map_or(End::Broke, |(_, end)| end));
            let db = raw.db().map_or(0, |db| hashed("", &db));
            let turn = if db == 0 { None } else { Turn::of(raw) };
            let message = raw.text(&["messaging.message.id", "messaging.message_id", "celery.task_id"]);
            let job = message.map_or(parent, |name| hashed("", &name));
            let asks_model = raw.asks_model();
            self.links.push(Link { id, parent, to, failed, asks_model, said, task, work, job, serves, db, turn });
        }
    }

    /// Gives the services of what was kept since a mark their names.
    pub(super) fn name_services(&mut self, first: usize, of: Item) -> Result<(), Error> {
        let names = forms::services(of)?;
        for seen in &mut self.seen[first..] {
            if let Some(name) = names.get(&seen.service) {
                seen.service.clone_from(name);
            }
        }
        Ok(())
    }

    /// How much is kept of spans.
    pub(super) const fn mark(&self) -> [usize; 2] {
        [self.seen.len(), self.links.len()]
    }

    /// Gives up what was kept since a mark: a line that breaks off does not say whose its spans are.
    pub(super) fn tear(&mut self, [seen, links]: [usize; 2]) {
        self.seen.truncate(seen);
        self.links.truncate(links);
        self.is_torn = true;
    }

    pub(super) fn finish(&mut self) -> Result<(), Error> {
        self.links.sort_by_key(|link| (link.id, link.parent, link.to));
        // Whoever exports a batch once more writes its spans twice.
        let mut known = BTreeSet::new();
        self.seen.retain(|seen| seen.id == 0 || known.insert((seen.id, seen.role)));
        if self.total == 0 && self.lines.is_empty() {
            return Err(Error::at_path("", "found nothing in it, allowed: spans, entries or events"));
        }
        Ok(())
    }
}

fn weight(value: &Value) -> usize {
    size_of::<Value>()
        + match value {
            Value::String(text) => text.len(),
            Value::Array(all) => all.iter().map(weight).sum(),
            Value::Object(all) => weight_of(all),
            _ => 0,
        }
}

fn weight_of(all: &Map<String, Value>) -> usize {
    all.iter().map(|(name, value)| 64 + name.len() + weight(value)).sum()
}
