//! The earlier explainer, which gives a charge a chain of causes that leads back to the fault.
//!
//! An explanation only uses events up to a given instant, so it never reveals the future.

mod decision;
mod fault;

use crate::model::contract::Keys;
use crate::model::text::capital;
use crate::model::{AgentId, Effect, SimDuration, Time};
use crate::trace::cause::{Link, LinkKind};
use crate::trace::key_miss::why_not_deduplicated;
use crate::trace::story::{key_words, plain, with_key};
use crate::trace::world::{Attempt, AttemptEnd, Charge};
use crate::trace::{ChargeId, Event, EventKind, Message, Payload, Response, Snapshot, Trace};

/// The causes of a charge, latest first, using events up to `known`. Empty if the charge does not exist by then.
#[deprecated(note = "the program explains runs with `tui::why::Why`")]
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
#[deprecated(note = "the program explains runs with `tui::why::Why`")]
pub fn why_again(trace: &Trace, world: &Snapshot<'_>) -> Option<String> {
    let mut made = world.ledger.iter().rev().filter(|charge| charge.request.is_some());
    let (charge, before) = made.find_map(|charge| Some((charge, duplicated_charge(world, charge)?)))?;
    let noun = &trace.task_of(charge.agent).effect().noun;
    let new = |came: &str| format!("it arrived {came}, so the service treated it as a new {noun}");
    let why = match charge.key {
        _ if trace.scenario().contract.keys == Keys::Ignored => "the service ignores idempotency keys".to_owned(),
        None => new("without an idempotency key"),
        Some(key) if before.key == Some(key) => why_not_deduplicated(trace, charge, before),
        // Keys that were not observed each get their own id, but share a placeholder text. They may have been equal.
        Some(key) if trace.key_text(key) == key_words(trace, before.key) => {
            "it is unknown whether it had the same idempotency key".to_owned()
        }
        Some(_) => new("with a new idempotency key"),
    };
    Some(format!("Why {}: {why}.", trace.effect_id(charge.id)))
}

/// The charge that this one duplicates: the task's latest with the same key, or else its latest.
fn duplicated_charge<'a>(world: &Snapshot<'a>, charge: &Charge) -> Option<&'a Charge> {
    let earlier = world.ledger[..charge.id.index()].iter().filter(|other| other.task == charge.task);
    earlier.max_by_key(|other| (charge.key.is_some() && other.key == charge.key, other.id))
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
        let title = format!("{} {}", capital(&self.effect().noun), self.trace.effect_id(charge.id));
        self.link(charge.at, LinkKind::Charge, title, sentence);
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
        let id = self.trace.effect_id(before.id);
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
}
