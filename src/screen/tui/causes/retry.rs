//! Why a task reached the service more than once.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps;

use super::{Cause, Explanation, History, Place};
use crate::model::text::capital;
use crate::model::{AgentId, SimDuration, Time};
use crate::trace::world::Charge;
use crate::trace::{Event, EventKind, Message, MessageId, Payload};
use crate::tui::wording::{agent_name, message_name};

/// What an agent did between one request and its next.
#[derive(Default)]
struct Interval<'a> {
    /// A restart that lost the agent's progress.
    restart: Option<&'a Event>,
    /// The event that ended the last lookup.
    lookup: Option<&'a Event>,
    is_sdk_retry: bool,
    next_request: Option<Message>,
}

impl<'a> History<'a> {
    pub(super) fn explain_repeat(self, original: &Charge, duplicate: &Charge) -> Explanation {
        let Some((one, other)) = original.request.zip(duplicate.request) else {
            return Explanation::of("The task was sent again.".to_owned());
        };
        let mut requests = [self.as_sent(one), self.as_sent(other)];
        requests.sort_by_key(|request| request.id);
        let [first, second] = requests;
        if first.id == second.id {
            Explanation::of_one(self.redelivery(first, one.max(other)))
        } else if first.agent == second.agent {
            let effect = if self.as_sent(one).id == first.id { original } else { duplicate };
            self.explain_retry(first, effect, second)
        } else {
            let task = &self.trace.task_of(second.agent).id;
            let clause = format!("{} and {} both worked on {task}", first.agent, second.agent);
            Explanation::of_one(Cause::of_sender(second, &clause))
        }
    }

    fn redelivery(self, request: &Message, copy: MessageId) -> Cause {
        let lease = self.trace.lease_of(request);
        // The network makes all its copies at once. A queue can make another at any later time.
        let last = if lease.is_some() { self.world.at } else { self.trace.message(copy).sent_at };
        let sent = self.trace.sent_since(request.sent_at).take_while(|message| message.sent_at <= last);
        let is_delivery = |message: &&Message| self.as_sent(message.id).id == request.id && self.has_arrived(message);
        let times = times(sent.filter(is_delivery).count());
        let name = message_name(self.trace, request);
        let clause = match lease {
            Some(lease) => format!("no response came within {}, so the queue delivered {name} {times}", lease.human()),
            None => format!("the network delivered {name} {times}"),
        };
        Cause::new(self.trace.message(copy).sent_at, Place::Arrow(copy), &clause)
    }

    /// Why an agent went on after `first`, which led to `effect`.
    fn explain_retry(self, first: &'a Message, effect: &Charge, second: &Message) -> Explanation {
        let agent = agent_name(self.trace, first.agent);
        let name = self.trace.message_label(first.id);
        let interval = self.interval_after(first);
        let obstacle = self.obstacle(first);
        let retried = |clause: &str| Cause::of_sender(interval.next_request.as_ref().unwrap_or(second), clause);
        let mut causes = Vec::from_iter(obstacle.as_ref().map(super::wait::Obstacle::cause));
        let mut headline = None;
        if let Some(restart) = interval.restart {
            if self.end_of_wait(first).is_some_and(|end| matches!(end.what, EventKind::HarnessCrashed { .. })) {
                causes.clear();
            }
            causes.push(Cause::of_agent(restart, &self.restart_clause(restart, &name)));
        } else if let Some(end) = interval.lookup {
            let clause = self.failed_lookup(first, end, effect);
            causes.push(Cause::of_agent(end, &format!("{clause}, so {agent} retried")));
        } else if let Some(obstacle) = obstacle {
            let who = if interval.is_sdk_retry { "the SDK" } else { &agent };
            headline = Some(format!("{}, so {who} retried.", capital(&obstacle.clause)));
            let decision = match self.overstated_lifetime(first.agent) {
                Some(lifetime) => format!("the harness assumed that keys last {}, and resent", lifetime.human()),
                None => format!("{agent} could not know whether {name} had taken effect, and retried"),
            };
            causes.push(match self.end_of_wait(first) {
                Some(end) if !interval.is_sdk_retry => Cause::of_agent(end, &decision),
                _ => retried(&format!("the SDK sent the request again, without telling {agent}")),
            });
        } else {
            let has_succeeded = self.end_of_wait(first).is_some_and(|end| end.at <= second.sent_at);
            let when = if has_succeeded { "although it had succeeded" } else { "without waiting for its response" };
            causes.push(retried(&format!("{agent} repeated {name} {when}")));
        }
        let headline = headline.or_else(|| Some(causes.last()?.sentence.clone())).unwrap_or_default();
        Explanation { headline, detail: String::new(), causes }
    }

    /// Why an agent that had restarted sent its request again.
    fn restart_clause(self, restart: &Event, request: &str) -> String {
        let agent = agent_name(self.trace, restart.agent);
        let repeats_turn = steps::repeats_turn(self.trace, restart.agent, restart.at);
        match (self.trace.spec().key_of(restart.agent).pin(), repeats_turn) {
            (Some(pin), _) if self.overstated_lifetime(restart.agent).is_some() => {
                format!("{agent} restarted and resent the key, assuming that keys last {}", pin.key_lifetime.human())
            }
            (Some(_), _) => format!("{agent} restarted, and its record had no response to {request}"),
            (None, true) => format!("a later step failed, so {agent} ran the operation again"),
            (None, false) => format!("{agent} crashed and forgot {request}, so it started over"),
        }
    }

    /// The key lifetime that an agent assumes, if the service keeps keys for less or not at all.
    fn overstated_lifetime(self, agent: AgentId) -> Option<SimDuration> {
        let assumed = self.trace.spec().key_of(agent).pin()?.key_lifetime;
        let contract = &self.trace.scenario().contract;
        let kept = if contract.stores_keys() { contract.retention.limit()? } else { SimDuration::ZERO };
        (assumed > kept).then_some(assumed)
    }

    fn interval_after(self, request: &'a Message) -> Interval<'a> {
        let mut interval = Interval::default();
        for event in self.events_after(request) {
            match event.what {
                EventKind::Sent(next @ Message { payload: Payload::Request { copy_of: None, .. }, .. }) => {
                    return Interval { next_request: Some(next), ..interval };
                }
                EventKind::HarnessResumed { progress_kept: false, .. } => interval.restart = Some(event),
                EventKind::Resending { .. } => interval.is_sdk_retry = true,
                EventKind::AttemptStarted { .. } => interval.is_sdk_retry = false,
                EventKind::LookupTimedOut { .. } | EventKind::NothingToRead { .. } => interval.lookup = Some(event),
                EventKind::Arrived(id) => {
                    if let Payload::Finding { found: None, .. } | Payload::LookupFailed { .. } =
                        self.trace.message(id).payload
                    {
                        interval.lookup = Some(event);
                    }
                }
                _ => {}
            }
        }
        interval
    }

    /// Why the lookup that ended with this event did not find `effect`, as a clause.
    fn failed_lookup(self, request: &Message, end: &Event, effect: &Charge) -> String {
        let read = end.what.message().and_then(|result| self.read_behind(self.trace.message(result)));
        let Some((read_at, lag)) = read else {
            return self.lookup_failure(end).unwrap_or("the lookup failed").to_owned();
        };
        let name = self.trace.message_label(request.id);
        let id = self.trace.effect_id(effect.id);
        let arrival = effect.request.and_then(|request| self.trace.message(request).arrives_at());
        if arrival.is_some_and(|at| at > read_at) {
            format!("the lookup ran before {name} arrived")
        } else if effect.at > read_at {
            format!("the lookup ran before {name} had finished")
        } else if effect.at + lag > read_at {
            format!("the lookup missed {id} in data that was {} old", lag.human())
        } else {
            format!("the lookup did not match {id}")
        }
    }

    /// The time and the staleness of the read that gave a lookup's result.
    fn read_behind(self, result: &Message) -> Option<(Time, SimDuration)> {
        let Payload::Finding { to, .. } = result.payload else { return None };
        self.events_after(self.trace.message(to)).take_while(|event| event.at <= result.sent_at).find_map(|event| {
            match event.what {
                EventKind::Read { lookup, lag, .. } if lookup == to => Some((event.at, lag)),
                _ => None,
            }
        })
    }
}

/// How often, in words that can follow the number of a request.
fn times(count: usize) -> String {
    const WORDS: [&str; 8] = ["three", "four", "five", "six", "seven", "eight", "nine", "ten"];
    match count.checked_sub(3).map(|index| WORDS.get(index)) {
        None => "twice".to_owned(),
        Some(Some(word)) => format!("{word} times"),
        Some(None) => format!("a total of {count} times"),
    }
}
