//! Converts a run to tracing spans, for the OTLP and Perfetto exports.
//!
//! Spans refer to each other by their index in the list. A run without a fault gives this tree:
//!
//! ```text
//! task                  Agent
//!   attempt             Agent
//!     request           Transport
//!       its handling    Service
//!         commit        Store
//!         response      Transport
//! ```
//!
//! `Transport` here means the network, and not the SDK.
//!
//! Attempts and lookups are *client spans*, and the service's handling of either is a *server span*. The store is the
//! ledger. Each event, in order, adds spans or completes an earlier span.

use std::collections::BTreeMap;

use retryscope_core::judgement::{self, caveat};
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::event::{agent_event, any_event, attempt_event};
use retryscope_core::trace::story::key_words;
use retryscope_core::trace::world::{Attempt, AttemptEnd, Lookup, LookupEnd};
use retryscope_core::trace::{
    Delivery, Event, EventKind, Key, Message, MessageId, Notice, Payload, Response, Snapshot, Trace,
};
use strum::{IntoStaticStr, VariantArray};

/// The names of the attributes that are HTTP headers in OTLP.
pub(super) const IDEMPOTENCY_KEY: &str = "idempotency.key";
pub(super) const REPLAYED: &str = "replayed";

/// The components that a request passes through, in order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "lowercase", const_into_str)]
pub enum Actor {
    #[default]
    Agent,
    Transport,
    Service,
    Store,
}

/// A tracing span. It may have zero duration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Span {
    pub actor: Actor,
    pub name: String,
    /// The HTTP method and path of a client or server span.
    pub method_and_path: Option<(&'static str, String)>,
    /// The HTTP status of the response.
    pub status: Option<u16>,
    pub from: Time,
    pub to: Time,
    /// The index of the parent span.
    pub parent: Option<usize>,
    /// Indices of related spans: the previous attempt, the original of a copy, or the replayed commit.
    pub links: Vec<usize>,
    /// Attributes, in output order.
    pub facts: Vec<(&'static str, String)>,
    pub error: Option<String>,
}

/// All spans of a run, parents before children. The agents' task spans come first.
pub fn spans(trace: &Trace) -> Vec<Span> {
    let final_state = Snapshot::at(trace, trace.end());
    // The builder takes the next attempt or lookup from these whenever an event starts one.
    let attempts = Box::new(final_state.attempts());
    let lookups = Box::new(final_state.lookups());
    let mut builder = SpanBuilder { trace, attempts, lookups, spans: task_spans(trace), index: SpanIndex::default() };
    for event in trace.events() {
        builder.on_event(event);
    }
    builder.spans
}

/// One span for each agent, from its first event to its report, or else to the end of the run.
fn task_spans(trace: &Trace) -> Vec<Span> {
    let mut spans = Vec::new();
    for (id, agent) in trace.agents().zip(judgement::agent_results(trace)) {
        // A recording of a real client may lack the report, even though the client made one.
        let is_report_unknown = agent.report.is_none() && trace.misses_report();
        let report = if is_report_unknown { "not known".to_owned() } else { agent.report_text() };
        let outcome = if let Some(kind) = agent.kind {
            kind.name().to_owned()
        } else if let Some(caveat) = caveat::of_run(trace) {
            let [long_label, _] = caveat.long_and_short_label();
            long_label.to_owned()
        } else {
            trace.incomplete_outcome().unwrap_or_default()
        };
        spans.push(Span {
            name: format!("task {}", trace.task_of(id).tool),
            from: trace.events().iter().find(|event| event.agent == id).map_or_default(|event| event.at),
            to: agent.report.map_or(trace.end(), |(at, _)| at),
            facts: vec![("task.id", agent.task.to_string()), ("report", report), ("outcome", outcome)],
            ..Span::default()
        });
    }
    spans
}

struct SpanBuilder<'a> {
    trace: &'a Trace,
    /// The attempts that have no span yet, in order. Each says how it ended, which the event of its start cannot.
    attempts: Box<dyn Iterator<Item = Attempt> + 'a>,
    /// Likewise for the lookups.
    lookups: Box<dyn Iterator<Item = Lookup> + 'a>,
    /// The task spans come first, so an agent's index is also the index of its task span.
    spans: Vec<Span>,
    index: SpanIndex,
}

/// Indices of the spans created so far.
#[derive(Default)]
struct SpanIndex {
    latest_attempts: BTreeMap<AgentId, usize>,
    /// The transport span of each message, by the message's index.
    transports: Vec<usize>,
    /// The service's handling of each request or lookup.
    servers: BTreeMap<MessageId, usize>,
    /// The span of each effect, in the order of the ledger.
    commits: Vec<usize>,
}

const CRASHED: &str = "the agent crashed";

/// The error message of a response, if it is an error.
fn error_message(answer: Response) -> Option<String> {
    match answer {
        Response::Success { .. } => None,
        Response::Refused(refusal) => Some(refusal.to_string()),
        Response::Error { .. } => Some("server error".to_owned()),
        Response::Broken { .. } => Some("connection broken".to_owned()),
    }
}

impl SpanBuilder<'_> {
    /// Adds a span, and returns its index.
    ///
    /// `to` is raised to at least `from`, because a real client can call again after its task has ended.
    fn add(&mut self, actor: Actor, name: String, (from, to): (Time, Time), parent: Option<usize>) -> usize {
        self.spans.push(Span { actor, name, from, to: to.max(from), parent, ..Span::default() });
        self.spans.len() - 1
    }

    fn on_event(&mut self, event: &Event) {
        let at = event.at;
        let agent = event.agent;
        match event.what {
            EventKind::AttemptStarted { attempt: attempt_number, key, times_out_at } => {
                let span = self.add_attempt(agent, attempt_number, at, times_out_at);
                self.describe_attempt(span, agent, attempt_number, key);
            }
            EventKind::Sent(message) => self.on_sent(agent, &message),
            EventKind::Arrived(id) => self.on_arrived(agent, id, at),
            EventKind::ArrivedToNobody(id) => {
                self.spans[self.index.transports[id.index()]].facts.push(("waited_for", "false".to_owned()));
            }
            EventKind::Committed { charge, request, key, .. } => {
                let span = self.add_store_span(format!("commit {charge}"), at, request);
                self.spans[span].facts = vec![("charge", charge.to_string())];
                self.describe_key(span, key);
                self.index.commits.push(span);
            }
            EventKind::ChargeExisted { charge } => {
                let span = self.add(Actor::Store, format!("{charge} already existed"), (at, at), None);
                self.index.commits.push(span);
            }
            EventKind::Replayed { charge, request } => {
                let what = charge.map_or_else(|| "without effect".to_owned(), |charge| charge.to_string());
                if let Some(server) = self.server_span(request) {
                    self.spans[server].facts.push((REPLAYED, "true".to_owned()));
                }
                let span = self.add_store_span(format!("replay {what}"), at, request);
                self.spans[span].links.extend(charge.map(|charge| self.index.commits[charge.index()]));
            }
            EventKind::Read { lookup, found, lag } => {
                let span = self.add_store_span("read".to_owned(), at, lookup);
                let found = found.map_or_else(|| "nothing".to_owned(), |charge| charge.to_string());
                self.spans[span].facts = vec![("found", found)];
                if !lag.is_zero() {
                    self.spans[span].facts.push(("lag", lag.to_string()));
                }
            }
            EventKind::ReadFailed { lookup } => {
                self.fail_server_span(lookup, at, "the ledger cannot be read".to_owned());
            }
            EventKind::Refused { refusal, request } => self.fail_server_span(request, at, refusal.to_string()),
            EventKind::Failed { request, .. } => self.fail_server_span(request, at, "server error".to_owned()),
            EventKind::ServiceCrashed { request, .. } => {
                self.fail_server_span(request, at, "the service crashed".to_owned());
            }
            EventKind::DroppedInOutage { message } => {
                self.fail_server_span(message, at, "the service is down".to_owned());
            }
            // The other events add nothing. The macros are patterns for groups of events, such as the agent's backoffs
            // and crashes, and may include some that were handled above.
            attempt_event!() | agent_event!() | any_event!(Held | Began | Ended) => {}
        }
    }

    /// Adds the client span of an attempt, with a link to the agent's previous one.
    fn add_attempt(&mut self, agent: AgentId, attempt_number: u32, start: Time, times_out_at: Option<Time>) -> usize {
        let task_end = self.spans[agent.index()].to;
        let (end, status, error) = match self.attempts.next().and_then(|attempt| attempt.ended) {
            Some((at, AttemptEnd::Answered(answer))) => (at, answer.status(), error_message(answer)),
            Some((at, AttemptEnd::TimedOut)) => (at, None, Some(format!("attempt {attempt_number} timed out"))),
            Some((at, AttemptEnd::Abandoned)) => (at, None, Some(CRASHED.to_owned())),
            // The trace has no end for this attempt.
            None => (times_out_at.unwrap_or(task_end).min(task_end), None, None),
        };

        let span = self.add(Actor::Agent, format!("attempt {attempt_number}"), (start, end), Some(agent.index()));
        let previous = self.index.latest_attempts.insert(agent, span);
        self.spans[span].status = status;
        self.spans[span].error = error;
        self.spans[span].links.extend(previous);
        span
    }

    /// Adds the client span of the lookup that follows an attempt.
    fn add_lookup(&mut self, agent: AgentId, attempt_number: u32, start: Time) -> usize {
        let (end, status, error) = match self.lookups.next().and_then(|lookup| lookup.ended) {
            Some((at, LookupEnd::Found(_))) => (at, Some(200), None),
            Some((at, LookupEnd::Failed)) => (at, None, Some("the lookup failed")),
            Some((at, LookupEnd::TimedOut)) => (at, None, Some("the lookup timed out")),
            Some((at, LookupEnd::Abandoned)) => (at, None, Some(CRASHED)),
            None => (self.spans[agent.index()].to, None, None),
        };

        let name = format!("look up after attempt {attempt_number}");
        let span = self.add(Actor::Agent, name, (start, end), Some(agent.index()));
        self.spans[span].status = status;
        self.spans[span].error = error.map(str::to_owned);
        self.spans[span].method_and_path = Some(self.method_and_path("GET", agent));
        span
    }

    /// The HTTP method and path that represent an agent's call or lookup.
    fn method_and_path(&self, method: &'static str, agent: AgentId) -> (&'static str, String) {
        (method, format!("/{}", self.trace.task_of(agent).tool))
    }

    /// Adds the span of a message. For a lookup, this also adds its parent, the client span.
    fn on_sent(&mut self, agent: AgentId, message: &Message) {
        let at = message.sent_at;
        let id = message.id;
        let (name, parent) = match message.payload {
            Payload::Request { copy_of: Some(original), .. } => {
                (format!("copy {id} of {original}"), self.latest_attempt_span(agent))
            }
            Payload::Request { .. } => (format!("request {id}"), self.latest_attempt_span(agent)),
            Payload::Notice { notice: Notice::Progress, .. } => {
                (format!("progress {id}"), self.latest_attempt_span(agent))
            }
            Payload::Notice { notice: Notice::Cancel, .. } => (format!("cancel {id}"), self.latest_attempt_span(agent)),
            Payload::Response { to: request, .. } => (format!("response {id} to {request}"), self.server_span(request)),
            Payload::LookupResult { to: lookup, .. } | Payload::LookupFailed { to: lookup } => {
                (format!("finding {id} to {lookup}"), self.server_span(lookup))
            }
            Payload::Lookup { attempt: attempt_number, .. } => {
                (format!("lookup {id}"), Some(self.add_lookup(agent, attempt_number, at)))
            }
        };

        // A response ends the service's work on its request.
        if let Some(server) = message.answers().and_then(|request| self.server_span(request)) {
            self.spans[server].to = at;
            if let Payload::Response { answer, .. } = message.payload {
                self.spans[server].status = answer.status();
            }
        }

        self.add_transport_span(message, name, parent);
    }

    fn add_transport_span(&mut self, message: &Message, name: String, parent: Option<usize>) {
        let Message { id, sent_at, .. } = *message;
        let run_end = self.trace.end();
        // A lost message has no duration. One that is due after the horizon is cut off at the end of the run.
        let to = message.arrives_at().unwrap_or(sent_at).min(run_end);
        let span = self.add(Actor::Transport, name, (sent_at, to), parent);
        if let Payload::Request { copy_of: Some(original), .. } = message.payload {
            self.spans[span].links.push(self.index.transports[original.index()]);
        }
        self.spans[span].facts = vec![("message", id.number().to_string())];
        self.spans[span].error = match message.delivery {
            // A message is *unseen* if only one of its ends was observed, which does not prove that it was lost.
            Delivery::Lost if !self.trace.is_unseen(id) => Some("lost on the way".to_owned()),
            Delivery::Arrives(arrives) if arrives > run_end => Some("never landed".to_owned()),
            Delivery::Lost | Delivery::Arrives(_) => None,
        };
        self.index.transports.push(span);
    }

    fn on_arrived(&mut self, agent: AgentId, id: MessageId, at: Time) {
        match self.trace.message(id).payload {
            Payload::Request { key, attempt: attempt_number, .. } => {
                let span = self.add_server_span(&self.trace.task_of(agent).effect().noun, id, at);
                self.describe_attempt(span, agent, attempt_number, key);
            }
            Payload::Lookup { .. } => {
                let span = self.add_server_span("find", id, at);
                self.spans[span].method_and_path = Some(self.method_and_path("GET", agent));
            }
            // The result is already on the attempt's or lookup's span.
            Payload::Response { .. }
            | Payload::LookupResult { .. }
            | Payload::LookupFailed { .. }
            | Payload::Notice { .. } => {}
        }
    }

    /// Starts a server span. Its end is set when the response is sent.
    fn add_server_span(&mut self, name: &str, id: MessageId, at: Time) -> usize {
        let parent = self.index.transports[id.index()];
        let span = self.add(Actor::Service, format!("{name} for {id}"), (at, at), Some(parent));
        self.index.servers.insert(id, span);
        span
    }

    fn add_store_span(&mut self, name: String, at: Time, request: MessageId) -> usize {
        self.add(Actor::Store, name, (at, at), self.server_span(request))
    }

    /// Marks the server span of a message as failed. If there is none, it adds one without duration, whose name
    /// says that the service did "nothing" for the message.
    fn fail_server_span(&mut self, id: MessageId, at: Time, error: String) {
        let span = self.server_span(id).unwrap_or_else(|| self.add_server_span("nothing", id, at));
        self.spans[span].error = Some(error);
    }

    fn latest_attempt_span(&self, agent: AgentId) -> Option<usize> {
        self.index.latest_attempts.get(&agent).copied()
    }

    fn server_span(&self, id: MessageId) -> Option<usize> {
        self.index.servers.get(&id).copied()
    }

    /// Adds an attempt's attributes. With several agents they include the task, so that readers can filter by it.
    fn describe_attempt(&mut self, span: usize, agent: AgentId, attempt_number: u32, key: Option<Key>) {
        self.spans[span].method_and_path = Some(self.method_and_path("POST", agent));
        self.spans[span].facts = vec![("attempt", attempt_number.to_string())];
        if self.trace.agents().len() > 1 {
            self.spans[span].facts.push(("task", self.trace.task_of(agent).id.to_string()));
        }
        self.describe_key(span, key);
    }

    fn describe_key(&mut self, span: usize, key: Option<Key>) {
        if key.is_some() {
            self.spans[span].facts.push((IDEMPOTENCY_KEY, key_words(self.trace, key)));
        }
    }
}
