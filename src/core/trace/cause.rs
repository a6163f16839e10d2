//! Explains a charge as a chain of causes leading back to the fault.
//!
//! An explanation only uses events up to a given instant, so it never reveals the future.

pub use super::deprecated::Kind;
use super::story::{key_words, plain, with_key};
use super::world::{Attempt, AttemptEnd, Charge, Lookup, LookupEnd};
use super::{ChargeId, Event, EventKind, Message, Payload, Response, Snapshot, Trace};
use crate::model::contract::{InProgress, KeyRecording, Keys, Retention};
use crate::model::text::capital;
use crate::model::{AgentId, Effect, SimDuration, Time};

/// One step in a chain of causes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// When it happened.
    pub at: Time,
    /// Its role in the chain.
    pub kind: LinkKind,
    /// A title of up to three words.
    pub title: String,
    /// An explanation of one to three sentences.
    pub sentence: String,
}

/// The role of a [`Link`] in its chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LinkKind {
    /// The service committed the charge.
    Charge,
    /// The request reached the service.
    Arrival,
    /// The request was sent.
    Message,
    /// An attempt started.
    Attempt,
    /// The agent's reason for the attempt.
    Decision,
    /// The root cause.
    Fault,
}

/// The causes of a charge, latest first, using events up to `known`. Empty if the charge does not exist by then.
pub fn chain(trace: &Trace, charge: ChargeId, known: Time) -> Vec<Link> {
    let world = Snapshot::at(trace, known);
    let Some(charge) = world.ledger.get(charge.index()) else { return Vec::new() };
    let mut chain = Chain { trace, world: &world, agent: charge.agent, made_at: charge.at, links: Vec::new() };
    chain.charge(charge);
    if let Some(request) = charge.request {
        chain.request(trace.message(request));
    }
    // The sort is stable, so simultaneous links stay in effect-then-cause order.
    chain.links.sort_by_key(|link| std::cmp::Reverse(link.at));
    chain.links
}

/// Explains the latest duplicate charge in one sentence, if there is one.
pub fn why_again(trace: &Trace, world: &Snapshot<'_>) -> Option<String> {
    let mut made = world.ledger.iter().rev().filter(|charge| charge.request.is_some());
    let (charge, before) = made.find_map(|charge| Some((charge, duplicated_charge(world, charge)?)))?;
    let noun = &trace.task_of(charge.agent).effect().noun;
    let new = |came: &str| format!("it arrived {came}, so the service treated it as a new {noun}");
    let why = match charge.key {
        _ if trace.scenario().contract.keys == Keys::Ignored => "the service ignores idempotency keys".to_owned(),
        None => new("without an idempotency key"),
        Some(key) if before.key == Some(key) => why_not_deduplicated(trace, charge, before),
        // Distinct keys with the same text are placeholders for keys that were not observed.
        Some(key) if trace.key_text(key) == key_words(trace, before.key) => {
            "it is unknown whether it had the same idempotency key".to_owned()
        }
        Some(_) => new("with a new idempotency key"),
    };
    Some(format!("Why {}: {why}.", charge.id))
}

/// The charge that this one duplicates: the task's latest with the same key, or else its latest.
fn duplicated_charge<'a>(world: &Snapshot<'a>, charge: &Charge) -> Option<&'a Charge> {
    let earlier = world.ledger[..charge.id.index()].iter().filter(|other| other.task == charge.task);
    earlier.max_by_key(|other| (charge.key.is_some() && other.key == charge.key, other.id))
}

fn why_not_deduplicated(trace: &Trace, charge: &Charge, before: &Charge) -> String {
    let contract = &trace.scenario().contract;
    if let Some(until) = unlocked_before(trace, charge, before) {
        return format!("the lock on the key expired at {until}, before the first request had finished");
    }
    match contract.retention {
        _ if contract.keys == Keys::Ignored => "the service ignores idempotency keys".to_owned(),
        Retention::For(kept) if charge.at.since(before.at) >= kept => {
            format!("the idempotency key had expired after {}", kept.human())
        }
        _ if contract.in_progress == InProgress::BothRun
            && processing_start(trace, charge).is_none_or(|came| came < before.at) =>
        {
            "the service checked the key before the first request had finished".to_owned()
        }
        _ if contract.recorded == KeyRecording::After => {
            "the service had crashed before it recorded the key".to_owned()
        }
        _ => "the service did not find the key".to_owned(),
    }
}

/// When the service started on a charge's request: on arrival, or after holding it.
fn processing_start(trace: &Trace, charge: &Charge) -> Option<Time> {
    let came = trace.message(charge.request?).arrives_at()?;
    let waits = trace.during(came, charge.at).iter().rev().find_map(|event| match event.what {
        EventKind::Held { request, until } if charge.request == Some(request) => until,
        _ => None,
    });
    Some(waits.unwrap_or(came))
}

/// When the earlier request's lock expired, if this charge's request started between then and the earlier commit.
fn unlocked_before(trace: &Trace, charge: &Charge, before: &Charge) -> Option<Time> {
    let contract = &trace.scenario().contract;
    if !contract.locks_keys() {
        return None;
    }
    let locked = contract.lock.limit()?;
    let unlocked = processing_start(trace, before)? + locked;
    let came = processing_start(trace, charge)?;
    (unlocked..before.at).contains(&came).then_some(unlocked)
}

struct Chain<'a> {
    trace: &'a Trace,
    world: &'a Snapshot<'a>,
    agent: AgentId,
    /// The commit time of the charge. No cause is later.
    made_at: Time,
    links: Vec<Link>,
}

impl<'a> Chain<'a> {
    fn link(&mut self, at: Time, kind: LinkKind, title: impl Into<String>, sentence: impl Into<String>) {
        self.links.push(Link { at, kind, title: title.into(), sentence: sentence.into() });
    }

    fn effect(&self) -> &'a Effect {
        self.trace.task_of(self.agent).effect()
    }

    /// The agent's attempt with this number.
    fn attempt(&self, number: u32) -> Option<Attempt> {
        self.world.attempts().rfind(|attempt| attempt.agent == self.agent && attempt.number == number)
    }

    /// The agent's events between two instants, inclusive.
    fn agent_events(&self, from: Time, until: Time) -> impl DoubleEndedIterator<Item = &'a Event> + use<'a> {
        let agent = self.agent;
        self.trace.during(from, until).iter().filter(move |event| event.agent == agent)
    }

    // ── The charge, and why it was not recognised ────────────────────────────────────────────────

    fn charge(&mut self, charge: &Charge) {
        let sentence = match charge.request {
            Some(request) => {
                let does = self.effect().does(self.trace.args(charge.args));
                let label = self.trace.message_label(request);
                format!("The service {does} for {label}. {}", self.why_new(charge))
            }
            None => "It was in the ledger before the run began.".to_owned(),
        };
        self.link(charge.at, LinkKind::Charge, format!("{} {}", capital(&self.effect().noun), charge.id), sentence);
    }

    fn why_new(&self, charge: &Charge) -> String {
        let Some(before) = duplicated_charge(self.world, charge) else {
            let of_task = if self.trace.has_more_tasks() { " for its task" } else { "" };
            return match charge.key {
                None => {
                    format!("It is the first {}{of_task}, and has no idempotency key.", self.effect().noun)
                }
                Some(key) => format!("It is the first with idempotency key {}.", self.trace.key_text(key)),
            };
        };
        let whose = match before.agent {
            agent if agent == self.agent => String::new(),
            agent => format!(", which {agent} requested,"),
        };
        let id = before.id;
        let at = before.at;
        match charge.key {
            None => {
                format!(
                    "It has no idempotency key, so the service cannot tell that {id} at {at}{whose} was for the same task."
                )
            }
            Some(key) if before.key == Some(key) => {
                let done = &self.effect().done;
                let why = why_not_deduplicated(self.trace, charge, before);
                format!("It has the same key as {id}{whose} but is {done} again: {why}.")
            }
            Some(key) if self.trace.key_text(key) == key_words(self.trace, before.key) => {
                format!("It is unknown whether it has the same idempotency key as {id}{whose} from {at}.")
            }
            Some(key) => {
                let key = self.trace.key_text(key);
                let other = key_words(self.trace, before.key);
                format!("Its idempotency key {key} is new to the service, which made {id} at {at} with {other}.")
            }
        }
    }

    // ── The request and its attempt ──────────────────────────────────────────────────────────────

    fn request(&mut self, message: &Message) {
        let Payload::Request { attempt: number, copy_of, .. } = message.payload else { return };
        // With processing time, the arrival precedes the commit.
        let arrived_at = message.arrives_at().unwrap_or(self.made_at).min(self.made_at);
        let took = match arrived_at - message.sent_at {
            SimDuration::ZERO => "immediately".to_owned(),
            took => format!("{} after it was sent", took.human()),
        };
        let label = capital(&self.trace.message_label(message.id));
        let attempt = self.attempt(number);
        let given_up = attempt.filter(|attempt| attempt.ended.is_some_and(|(at, _)| at < arrived_at));
        let waited = match given_up.and_then(|attempt| attempt.ended) {
            Some((at, AttemptEnd::TimedOut | AttemptEnd::Abandoned)) => {
                format!(" The agent stopped waiting for it at {at}.")
            }
            Some((at, AttemptEnd::Answered(Response::Broken { .. }))) => {
                format!(" The connection had failed at {at}.")
            }
            Some((at, AttemptEnd::Answered(_))) => format!(" The agent already had a response at {at}."),
            None => String::new(),
        };
        self.link(arrived_at, LinkKind::Arrival, "Arrival", format!("{label} reaches the service, {took}.{waited}"));
        if let Some(given_up) = given_up
            && let Some(Attempt { number, started_at: at, .. }) = self.attempt(number.saturating_add(1))
            && at < arrived_at
        {
            let sentence = format!("While it was in flight, the agent retried: attempt {number} started at {at}.");
            self.link(at, LinkKind::Attempt, format!("Attempt {number}"), sentence);
            self.add_retry_decision(&given_up);
        }
        let sentence = format!("{label} was sent at {}, for attempt {number}.", message.sent_at);
        self.link(message.sent_at, LinkKind::Message, format!("Request {number}"), sentence);
        if let Some(attempt) = attempt {
            // An earlier request in the same attempt means that the transport resent this one.
            let first = copy_of.map_or(message, |first| self.trace.message(first));
            if let Some(given_up) = self.requests_of(&attempt).take_while(|other| other.id < first.id).last() {
                let mut meanwhile = self.agent_events(given_up.sent_at, first.sent_at);
                if let Some(event) = meanwhile.rfind(|event| matches!(event.what, EventKind::Resending { .. })) {
                    self.link(event.at, LinkKind::Decision, "Transport retry", plain(self.trace, event));
                    self.add_missing_response_cause(given_up, event.at);
                }
            }
            self.add_attempt(&attempt);
        }
        self.add_network_fault(message);
    }

    /// Adds an attempt and its cause: the previous attempt, or the task itself.
    fn add_attempt(&mut self, attempt: &Attempt) {
        let number = attempt.number;
        let at = attempt.started_at;
        let sentence = format!("Attempt {number} starts with {}.", with_key(self.trace, attempt.key));
        self.link(at, LinkKind::Attempt, format!("Attempt {number}"), sentence);
        let Some(before) = self.attempt(number.saturating_sub(1)) else {
            let task = self.trace.task_of(self.agent);
            let whose = match self.agent.index() {
                0 => String::new(),
                n => format!(" of agent {}", n + 1),
            };
            let (tool, _) = self.trace.tool_call_of(self.agent);
            let sentence = format!("It is the first attempt{whose}: {} needs one {tool} call.", task.id);
            return self.link(at, LinkKind::Decision, "The task", sentence);
        };
        self.add_retry_decision(&before);
        if let Some((request, (ended_at, _))) = self.requests_of(&before).last().zip(before.ended) {
            self.add_missing_response_cause(request, ended_at);
        }
    }

    // ── The decision to try again ────────────────────────────────────────────────────────────────

    fn add_retry_decision(&mut self, attempt: &Attempt) {
        let number = attempt.number;
        let is_after =
            |message: &Message| matches!(message.payload, Payload::Lookup { attempt, .. } if attempt == number);
        let mut lookups = self.world.lookups().filter(|lookup| lookup.agent == self.agent);
        let lookup = lookups.find(|lookup| is_after(self.trace.message(lookup.message)));
        if let Some(lookup) = lookup {
            self.add_lookup(&lookup, number);
        }
        // A crash that loses progress restarts the agent, however the attempt ended.
        let until = self.attempt(number.saturating_add(1)).map_or(self.made_at, |next| next.started_at);
        let is_unread =
            |event: &&Event| matches!(event.what, EventKind::NothingToRead { attempt } if attempt == number);
        let unread = self.agent_events(attempt.started_at, until).find(is_unread);
        if let Some(event) = unread {
            self.link(event.at, LinkKind::Decision, "No lookup", plain(self.trace, event));
        }
        let forgets = |event: &&Event| matches!(event.what, EventKind::HarnessResumed { progress_kept: false, .. });
        let forgot = self.agent_events(attempt.started_at, until).find(forgets);
        if let Some(event) = forgot {
            let sentence = format!("After a crash the agent has no record of attempt {number}, and starts over.");
            self.link(event.at, LinkKind::Decision, "Restarted", sentence);
        }
        let ambiguity =
            format!("which does not reveal whether the {} was {}", self.effect().noun, self.effect().made());
        let Some((at, end)) = attempt.ended else { return };
        let (title, sentence) = match end {
            AttemptEnd::TimedOut => {
                let waited = (at - attempt.started_at).human();
                let why = self.why_no_response(attempt, at);
                let is_blind = lookup.is_none() && unread.is_none() && forgot.is_none();
                let blind = if is_blind { " The strategy retries without verifying." } else { "" };
                ("Timed out", format!("Attempt {number} has no response after {waited}{why}.{blind}"))
            }
            AttemptEnd::Answered(Response::Refused(refusal)) => {
                let retries = if forgot.is_none() { ", and the strategy retries" } else { "" };
                ("Refused", format!("Attempt {number} is refused ({refusal}){retries}."))
            }
            AttemptEnd::Answered(Response::Error { .. }) => {
                ("Server error", format!("Attempt {number} gets a server error, {ambiguity}."))
            }
            AttemptEnd::Answered(Response::Broken { .. }) => {
                ("Disconnected", format!("Attempt {number} gets a connection error, {ambiguity}."))
            }
            AttemptEnd::Abandoned => ("Crashed", format!("The agent crashes during attempt {number}, {ambiguity}.")),
            AttemptEnd::Answered(Response::Success { .. }) => {
                return self.link(at, LinkKind::Decision, "Done", format!("Attempt {number} had succeeded."));
            }
        };
        // Earlier attempts are only summarised.
        let failed = |one: &Attempt| !matches!(one.ended, Some((_, AttemptEnd::Answered(Response::Success { .. }))));
        let earlier = self.world.attempts().filter(|one| one.agent == self.agent && one.number < number).filter(failed);
        let mut earlier = earlier.filter_map(|one| Some((one.number, one.ended?.0)));
        let before = match (earlier.next(), earlier.count()) {
            (Some((first, at)), 0) => format!(" Attempt {first} had also ended without success at {at}."),
            (Some((_, at)), more) => {
                format!(" The {} earlier attempts had also ended without success, the first at {at}.", more + 1)
            }
            (None, _) => String::new(),
        };
        self.link(at, LinkKind::Decision, title, sentence + &before);
    }

    /// Adds a lookup that failed to prevent the retry.
    fn add_lookup(&mut self, lookup: &Lookup, attempt: u32) {
        let noun = &self.effect().noun;
        let Some((ended_at, end)) = lookup.ended else { return };
        let (at, title, sentence) = match end {
            LookupEnd::Found(None) => {
                let is_read =
                    |event: &&Event| matches!(event.what, EventKind::Read { lookup: id, .. } if id == lookup.message);
                let Some(at) = self.agent_events(lookup.asked_at, ended_at).find(is_read).map(|event| event.at) else {
                    return;
                };
                let task = self.trace.task_id_of(self.agent);
                let made = self.world.ledger.iter().find(|charge| charge.task == Some(task) && charge.at <= at);
                let (title, why) = match (made, self.pending_request(at)) {
                    (Some(made), _) => (
                        "Lookup missed it",
                        format!("{} had existed since {}, but the lookup did not return it.", made.id, made.at),
                    ),
                    (None, Some(message)) => ("Lookup too early", self.describe_early_lookup(message, at)),
                    (None, None) => ("Lookup", "No request was in flight either.".to_owned()),
                };
                (at, title, format!("The lookup read the ledger at {at} and found nothing. {why}"))
            }
            LookupEnd::TimedOut => {
                let sentence = format!("The lookup for the {noun} timed out, so the agent learned nothing.");
                (ended_at, "Lookup timed out", sentence)
            }
            LookupEnd::Failed => {
                let sentence = format!("After attempt {attempt} the lookup failed, so the agent learned nothing.");
                (ended_at, "Lookup failed", sentence)
            }
            LookupEnd::Found(Some(_)) | LookupEnd::Abandoned => return,
        };
        self.link(at, LinkKind::Decision, title, sentence);
    }

    /// Explains a lookup that ran before the commit.
    fn describe_early_lookup(&self, message: &Message, read_at: Time) -> String {
        let is_on_its_way = message.arrives_at().is_some_and(|at| at > read_at);
        let state = if is_on_its_way { "in flight" } else { "being processed" };
        let then = match self.charge_of(message) {
            Some(Charge { at, .. }) => {
                let early = (*at - read_at).human();
                format!(" and committed at {at}: the lookup ran {early} before the commit")
            }
            None => ", and a lookup cannot see a future commit".to_owned(),
        };
        format!("{} was still {state}{then}.", capital(&self.trace.message_label(message.id)))
    }

    fn charge_of(&self, request: &Message) -> Option<&'a Charge> {
        self.world.ledger.iter().find(|charge| charge.request == Some(request.id))
    }

    /// A request that is in flight or being processed at `at`. Prefers one that is known to have committed later.
    fn pending_request(&self, at: Time) -> Option<&'a Message> {
        let wire = Snapshot::at(self.trace, at).wire;
        let on_wire = wire.into_iter().map(|on_wire| on_wire.message.id);
        let in_hand = self.agent_events(Time::ZERO, at).filter_map(|event| match event.what {
            EventKind::Began { request, until } if until > at => Some(request),
            _ => None,
        });
        let may_still = on_wire.chain(in_hand).map(|id| self.trace.message(id)).filter(|message| {
            matches!(message.payload, Payload::Request { .. })
                && message.agent == self.agent
                && message.sent_at < at
                && message.arrives_at().is_some()
        });
        may_still.min_by_key(|message| self.charge_of(message).is_none())
    }

    // ── The fault ────────────────────────────────────────────────────────────────────────────────

    fn why_no_response(&self, attempt: &Attempt, at: Time) -> String {
        let Some(request) = self.requests_of(attempt).last() else { return String::new() };
        let label = |message: &Message| self.trace.message_label(message.id);
        match (request.arrives_at(), self.response_to(request)) {
            _ if self.trace.is_unseen(request.id) => String::new(),
            (None, _) => format!(": {} was lost", label(request)),
            (Some(arrives), _) if arrives > at => format!(": {} was still in flight", label(request)),
            (_, Some(answer)) if answer.sent_at > at => {
                format!(": the service had not yet responded to {}", label(request))
            }
            (_, Some(answer)) if answer.arrives_at().is_none() => {
                let charged = self.charge_of(request);
                let charged = charged.map_or_else(String::new, |charge| format!(", though {} was made", charge.id));
                format!(": {} was lost{charged}", label(answer))
            }
            (_, Some(answer)) => format!(": {} was still in flight", label(answer)),
            (_, None) => format!(": the service did not respond to {}", label(request)),
        }
    }

    /// Adds the fault that left a request without a response when it was abandoned at `until`.
    fn add_missing_response_cause(&mut self, request: &Message, until: Time) {
        // A response sent after the agent stopped waiting is not a cause.
        let answer = self.response_to(request).filter(|answer| answer.sent_at <= until);
        if self.add_network_fault(request)
            || answer.is_some_and(|answer| self.add_network_fault(answer))
            || self.add_service_fault(request, until)
        {
            return;
        }
        if answer.and_then(Message::arrives_at).is_none_or(|at| at > until) {
            let latency = self.trace.scenario().network.latency;
            let processing = self.trace.scenario().contract.processing;
            let works = match processing {
                SimDuration::ZERO => String::new(),
                works => format!(", {} takes {}", self.effect().one(), works.human()),
            };
            let latency = latency.human();
            let waits = until.since(request.sent_at).human();
            let sentence = format!(
                "The timeout is too short: the network takes {latency} each way{works}, and the agent waits {waits}."
            );
            self.link(request.sent_at, LinkKind::Fault, "No fault", sentence);
        }
    }

    /// Adds the service fault that hit a request by `until`. Returns whether there was one.
    fn add_service_fault(&mut self, message: &Message, until: Time) -> bool {
        let fault = self.agent_events(message.sent_at, until).find(|event| match event.what {
            EventKind::Failed { request, .. } | EventKind::ServiceCrashed { request, .. } => request == message.id,
            EventKind::Unheard { message: unheard } => unheard == message.id,
            _ => false,
        });
        if let Some(event) = fault {
            self.link(event.at, LinkKind::Fault, "The fault", plain(self.trace, event));
        }
        fault.is_some()
    }

    /// Adds the network fault that hit a message. Returns whether there was one.
    fn add_network_fault(&mut self, message: &Message) -> bool {
        let Some(fault) = self.describe_network_fault(message) else { return false };
        let name = &self.trace.scenario().fault.name;
        self.link(
            message.sent_at,
            LinkKind::Fault,
            "The fault",
            format!("The network {fault}. This is the {name} fault."),
        );
        true
    }

    fn describe_network_fault(&self, message: &Message) -> Option<String> {
        let latency = self.trace.scenario().network.latency;
        let label = |id| self.trace.message_label(id);
        match (message.payload, message.arrives_at()) {
            (Payload::Request { copy_of: Some(first), .. }, copy) => {
                let behind = self.trace.message(first).arrives_at().zip(copy).map(|(first, copy)| copy.since(first));
                let behind = behind.unwrap_or_default().human();
                let within = self
                    .trace
                    .lease_of(message)
                    .map(|lease| format!(": no response came within the lease of {}", lease.human()));
                let within = within.unwrap_or_default();
                Some(format!("redelivers {}, {behind} after the original{within}", label(first)))
            }
            (Payload::Response { to, answer: Response::Broken { refused }, .. }, _) => {
                Some(format!("{} the connection for {}", if refused { "refuses" } else { "resets" }, label(to)))
            }
            // A lost request only has a reply if that is a connection error.
            (_, None) => self
                .response_to(message)
                .map_or(Some(format!("loses {}", label(message.id))), |broken| self.describe_network_fault(broken)),
            (_, Some(at)) if at - message.sent_at > latency && !self.trace.is_on_time(message) => {
                let took = (at - message.sent_at).human();
                let usual = latency.human();
                Some(format!("takes {took} to deliver {}, instead of {usual}", label(message.id)))
            }
            (_, Some(_)) => None,
        }
    }

    /// An attempt's requests in sending order, including resends but not copies.
    fn requests_of(&self, of: &Attempt) -> impl Iterator<Item = &'a Message> + use<'a> {
        let agent = of.agent;
        let number = of.number;
        let until = of.ended.map_or(self.made_at, |(at, _)| at);
        let meanwhile = self.trace.sent_since(of.started_at).take_while(move |message| message.sent_at <= until);
        meanwhile.filter(move |message| {
            message.agent == agent
                && matches!(message.payload, Payload::Request { attempt, copy_of: None, .. } if attempt == number)
        })
    }

    /// The response to a request, if it was sent by the time of the charge.
    fn response_to(&self, request: &Message) -> Option<&'a Message> {
        let mut later = self.trace.sent_since(request.sent_at).take_while(|message| message.sent_at <= self.made_at);
        later.find(|message| message.answers() == Some(request.id))
    }
}
