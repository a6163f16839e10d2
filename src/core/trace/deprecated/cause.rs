//! Deprecated: explains a charge by a chain of causes that leads back to the fault.
//!
//! A chain is a list of *links*, latest first. For the second charge of `naive-retry` under `lost-ack`, their titles
//! are "Charge `ch_2`", "Arrival", "Request 2", "Attempt 2", "Timed out" and "The fault".
//!
//! An explanation only uses events up to a given instant, so it never reveals the future.

mod decision;
mod fault;

use crate::model::contract::Keys;
use crate::model::text::capital;
use crate::model::{AgentId, Effect, SimDuration, Time};
use crate::trace::cause::{Link, LinkKind};
use crate::trace::key_miss::why_not_deduplicated;
use crate::trace::story::{idempotency_key_phrase, key_words, sentence_without_agent};
use crate::trace::world::{Attempt, AttemptEnd, Charge};
use crate::trace::{ChargeId, Event, EventKind, Key, Message, Payload, Response, Snapshot, Trace};

/// The causes of a charge, latest first, using events up to the time `until`. Empty if it does not exist by then.
#[deprecated(note = "the program explains runs with `tui::why::Why`")]
pub fn chain(trace: &Trace, charge: ChargeId, until: Time) -> Vec<Link> {
    let snapshot = Snapshot::at(trace, until);
    let Some(charge) = snapshot.ledger.get(charge.index()) else { return Vec::new() };
    let mut chain =
        Chain { trace, snapshot: &snapshot, agent: charge.agent, committed_at: charge.at, links: Vec::new() };
    chain.add_charge(charge);
    if let Some(request) = charge.request {
        chain.add_request(trace.message(request));
    }
    // The sort is stable, so simultaneous links stay in effect-then-cause order.
    chain.links.sort_by_key(|link| std::cmp::Reverse(link.at));
    chain.links
}

/// Explains the latest duplicate charge in one sentence, if there is one.
#[deprecated(note = "the program explains runs with `tui::why::Why`")]
pub fn why_again(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<String> {
    let mut charges_of_this_run = snapshot.ledger.iter().rev().filter(|charge| charge.request.is_some());
    let (charge, original) = charges_of_this_run.find_map(|charge| Some((charge, original_of(snapshot, charge)?)))?;
    let noun = &trace.task_of(charge.agent).effect().noun;
    let treated_as_new = |how: &str| format!("it arrived {how}, so the service treated it as a new {noun}");

    let why = if trace.scenario().contract.keys == Keys::Ignored {
        "the service ignores idempotency keys".to_owned()
    } else {
        match compare_keys(trace, charge, original) {
            DuplicateKey::Missing => treated_as_new("without an idempotency key"),
            DuplicateKey::Same => why_not_deduplicated(trace, charge, original),
            DuplicateKey::Unknown => "it is unknown whether it had the same idempotency key".to_owned(),
            DuplicateKey::New(_) => treated_as_new("with a new idempotency key"),
        }
    };
    Some(format!("Why {}: {why}.", trace.effect_id(charge.id)))
}

/// The charge that `charge` duplicates: the latest earlier charge of its task, preferring one with the same key.
fn original_of<'a>(snapshot: &Snapshot<'a>, charge: &Charge) -> Option<&'a Charge> {
    let mut earlier = snapshot.ledger[..charge.id.index()].iter().filter(|other| other.task == charge.task);
    let with_same_key = earlier.clone().rfind(|other| charge.key.is_some() && other.key == charge.key);
    with_same_key.or_else(|| earlier.next_back())
}

/// The key of a duplicate charge, compared with the original's key.
enum DuplicateKey {
    Missing,
    Same,
    Unknown,
    New(Key),
}

fn compare_keys(trace: &Trace, duplicate: &Charge, original: &Charge) -> DuplicateKey {
    let Some(key) = duplicate.key else { return DuplicateKey::Missing };
    if original.key == Some(key) {
        return DuplicateKey::Same;
    }

    // A `Key` is only an id, and `key_words` gives its text. If a log does not show its keys, each gets its own id, but
    // all get the same placeholder as their text. So different ids with the same text may have been the same key.
    let has_same_text = key_words(trace, duplicate.key) == key_words(trace, original.key);
    if has_same_text { DuplicateKey::Unknown } else { DuplicateKey::New(key) }
}

/// Collects the links for one charge, which `agent` requested.
struct Chain<'a> {
    trace: &'a Trace,
    snapshot: &'a Snapshot<'a>,
    agent: AgentId,
    /// The commit time of the charge. No cause is later.
    committed_at: Time,
    links: Vec<Link>,
}

impl<'a> Chain<'a> {
    fn add_link(&mut self, at: Time, kind: LinkKind, title: impl Into<String>, sentence: impl Into<String>) {
        self.links.push(Link { at, kind, title: title.into(), sentence: sentence.into() });
    }

    fn effect(&self) -> &'a Effect {
        self.trace.task_of(self.agent).effect()
    }

    /// The agent's attempt with this number.
    fn attempt(&self, number: u32) -> Option<Attempt> {
        self.snapshot.attempts().rfind(|attempt| attempt.agent == self.agent && attempt.number == number)
    }

    /// The agent's events between two instants, inclusive.
    fn agent_events(&self, from: Time, until: Time) -> impl DoubleEndedIterator<Item = &'a Event> + use<'a> {
        let agent = self.agent;
        self.trace.during(from, until).iter().filter(move |event| event.agent == agent)
    }

    // ── The charge, and why it was not recognised ────────────────────────────────────────────────

    fn add_charge(&mut self, charge: &Charge) {
        let sentence = match charge.request {
            Some(request) => {
                // For example: "The service charges acme $49.00 for request 2."
                let action_phrase = self.effect().action_phrase(self.trace.args(charge.args));
                let label = self.trace.message_label(request);
                format!("The service {action_phrase} for {label}. {}", self.why_treated_as_new(charge))
            }
            None => "It was in the ledger before the run began.".to_owned(),
        };
        let title = format!("{} {}", capital(&self.effect().noun), self.trace.effect_id(charge.id));
        self.add_link(charge.at, LinkKind::Charge, title, sentence);
    }

    fn why_treated_as_new(&self, charge: &Charge) -> String {
        let Some(original) = original_of(self.snapshot, charge) else {
            let of_task = if self.trace.has_more_tasks() { " for its task" } else { "" };
            return match charge.key {
                None => {
                    format!("It is the first {}{of_task}, and has no idempotency key.", self.effect().noun)
                }
                Some(key) => format!("It is the first with idempotency key {}.", self.trace.key_text(key)),
            };
        };

        let requester =
            if original.agent == self.agent { String::new() } else { format!(", which {} requested,", original.agent) };
        let id = self.trace.effect_id(original.id);
        let at = original.at;
        match compare_keys(self.trace, charge, original) {
            DuplicateKey::Missing => {
                format!(
                    "It has no idempotency key, so the service cannot tell that {id} at {at}{requester} was for the same task."
                )
            }
            DuplicateKey::Same => {
                // For example: "It has the same key as ch_1 but is charged again: …"
                let past_participle = &self.effect().done;
                let why = why_not_deduplicated(self.trace, charge, original);
                format!("It has the same key as {id}{requester} but is {past_participle} again: {why}.")
            }
            DuplicateKey::Unknown => {
                format!("It is unknown whether it has the same idempotency key as {id}{requester} from {at}.")
            }
            DuplicateKey::New(key) => {
                let key = self.trace.key_text(key);
                let other = key_words(self.trace, original.key);
                format!("Its idempotency key {key} is new to the service, which made {id} at {at} with {other}.")
            }
        }
    }

    // ── The request and its attempt ──────────────────────────────────────────────────────────────

    /// Adds the request that made the charge, from its arrival back to its causes.
    fn add_request(&mut self, request: &Message) {
        let Payload::Request { attempt: number, copy_of, .. } = request.payload else { return };
        let label = capital(&self.trace.message_label(request.id));
        let attempt = self.attempt(number);
        self.add_arrival(request, &label, attempt);

        let sentence = format!("{label} was sent at {}, for attempt {number}.", request.sent_at);
        self.add_link(request.sent_at, LinkKind::Message, format!("Request {number}"), sentence);
        if let Some(attempt) = attempt {
            let original_request = copy_of.map_or(request, |id| self.trace.message(id));
            self.add_transport_retry(original_request, &attempt);
            self.add_attempt(&attempt);
        }
        self.links.extend(self.network_fault(request));
    }

    /// Adds the arrival of a request, and any retry that the agent started while the request was in flight.
    fn add_arrival(&mut self, request: &Message, label: &str, attempt: Option<Attempt>) {
        // The request made the charge, so it arrived by the commit at the latest, even if the trace gives no time or a
        // later one. It arrived earlier if the service took time to process it.
        let arrived_at = request.arrives_at().unwrap_or(self.committed_at).min(self.committed_at);
        let took = match arrived_at - request.sent_at {
            SimDuration::ZERO => "immediately".to_owned(),
            took => format!("{} after it was sent", took.human()),
        };
        let end_before_arrival = attempt.and_then(|attempt| attempt.ended).filter(|(at, _)| *at < arrived_at);
        let note = match end_before_arrival {
            Some((at, AttemptEnd::TimedOut | AttemptEnd::Abandoned)) => {
                format!(" The agent stopped waiting for it at {at}.")
            }
            Some((at, AttemptEnd::Answered(Response::Broken { .. }))) => {
                format!(" The connection had failed at {at}.")
            }
            Some((at, AttemptEnd::Answered(_))) => format!(" The agent already had a response at {at}."),
            None => String::new(),
        };
        self.add_link(arrived_at, LinkKind::Arrival, "Arrival", format!("{label} reaches the service, {took}.{note}"));

        if end_before_arrival.is_some()
            && let Some(attempt) = attempt
            && let Some(retry) = self.attempt(attempt.number.saturating_add(1))
            && retry.started_at < arrived_at
        {
            let Attempt { number, started_at: at, .. } = retry;
            let sentence = format!("While it was in flight, the agent retried: attempt {number} started at {at}.");
            self.add_link(at, LinkKind::Attempt, format!("Attempt {number}"), sentence);
            self.add_retry_decision(&attempt);
        }
    }

    /// If `request` is not the first of its attempt, a transport such as an SDK resent it. Adds that and its cause.
    fn add_transport_retry(&mut self, request: &Message, attempt: &Attempt) {
        let Some(previous) = self.requests_of(attempt).take_while(|other| other.id < request.id).last() else { return };
        let mut events_between = self.agent_events(previous.sent_at, request.sent_at);
        if let Some(event) = events_between.rfind(|event| matches!(event.what, EventKind::Resending { .. })) {
            self.add_link(event.at, LinkKind::Decision, "Transport retry", sentence_without_agent(self.trace, event));
            self.add_missing_response_cause(previous, event.at);
        }
    }

    /// Adds an attempt and its cause: the previous attempt, or the task itself.
    fn add_attempt(&mut self, attempt: &Attempt) {
        let number = attempt.number;
        let at = attempt.started_at;
        let sentence = format!("Attempt {number} starts with {}.", idempotency_key_phrase(self.trace, attempt.key));
        self.add_link(at, LinkKind::Attempt, format!("Attempt {number}"), sentence);
        // There is no attempt 0, so the first attempt has no previous one.
        let Some(previous) = self.attempt(number.saturating_sub(1)) else {
            let task = self.trace.task_of(self.agent);
            // The first agent goes unnamed.
            let of_agent = match self.agent.index() {
                0 => String::new(),
                n => format!(" of agent {}", n + 1),
            };
            let (tool, _) = self.trace.tool_call_of(self.agent);
            let sentence = format!("It is the first attempt{of_agent}: {} needs one {tool} call.", task.id);
            self.add_link(at, LinkKind::Decision, "The task", sentence);
            return;
        };

        self.add_retry_decision(&previous);
        if let Some(request) = self.requests_of(&previous).last()
            && let Some((ended_at, _)) = previous.ended
        {
            self.add_missing_response_cause(request, ended_at);
        }
    }
}
