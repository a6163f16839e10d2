//! Why a task reached the service more than once.
//!
//! Given two effects of one task, it looks at their requests. One request was delivered twice, two agents each sent
//! one, or one agent retried. A retry is explained by its [`Interval`]: the agent's events since its previous request.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps;
use retryscope_core::model::{AgentId, SimDuration};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{Event, EventKind, Message, MessageId};

use super::initiator::{Initiator, Interval};
use super::lookup::LookupMiss;
use super::wait::{Obstacle, Problem};
use super::{Cause, History, Place};
use crate::explain::wording::{agent_name, message_name};

/// Why a task reached the service once more.
pub(super) struct Repeat {
    pub(super) reason: Reason,
    /// In time order.
    pub(super) causes: Vec<Cause>,
}

impl Repeat {
    /// For a recording that lacks one of the requests.
    fn unexplained() -> Self {
        let clause = "the task was sent again".to_owned();
        Self { reason: Reason { agent: AgentId::default(), trigger: Trigger::Unknown, clause }, causes: Vec::new() }
    }
}

/// The cause that says most about a repeat.
#[derive(Clone)]
pub(super) struct Reason {
    pub(super) agent: AgentId,
    pub(super) trigger: Trigger,
    /// Such as `response 1 was lost, so the agent retried`.
    pub(super) clause: String,
}

/// A reason in a form that can be compared: the retries after losing response 1 and response 2 have the same trigger.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Trigger {
    Unknown,
    Redelivery { deliveries: usize },
    OtherAgent,
    Restart,
    Person,
    Lookup(LookupMiss),
    Obstacle { problem: Problem, is_sdk_retry: bool },
    NeedlessRepeat { has_succeeded: bool },
}

impl<'a> History<'a> {
    pub(super) fn explain_repeat(self, original: &Charge, duplicate: &Charge) -> Repeat {
        let Some((one, other)) = original.request.zip(duplicate.request) else {
            return Repeat::unexplained();
        };
        // `as_sent` maps a copy to the request that the agent sent, so equal IDs mean one request delivered twice.
        let mut requests = [self.as_sent(one), self.as_sent(other)];
        requests.sort_by_key(|request| request.id);
        let [first, second] = requests;
        if first.id == second.id {
            self.redelivery(first, one.max(other))
        } else if first.agent == second.agent {
            let effect = if self.as_sent(one).id == first.id { original } else { duplicate };
            self.explain_retry(first, effect, second, self.has_outlived_key(original, duplicate))
        } else {
            let task = &self.trace.task_of(second.agent).id;
            let clause = format!("{} and {} both worked on {task}", first.agent, second.agent);
            let causes = vec![Cause::of_sender(second, &clause)];
            Repeat { reason: Reason { agent: second.agent, trigger: Trigger::OtherAgent, clause }, causes }
        }
    }

    fn redelivery(self, request: &Message, copy: MessageId) -> Repeat {
        // Only a request that goes through a queue has a lease: the time after which the queue delivers it again.
        let lease = self.trace.lease_of(request);
        // The network makes all its copies at once. A queue can make another at any later time.
        let last = if lease.is_some() { self.world.at } else { self.trace.message(copy).sent_at };
        let sent = self.trace.sent_since(request.sent_at).take_while(|message| message.sent_at <= last);
        let is_delivery = |message: &&Message| self.as_sent(message.id).id == request.id && self.has_arrived(message);
        let deliveries = sent.filter(is_delivery).count();
        let times = times(deliveries);
        let name = message_name(self.trace, request);
        let clause = match lease {
            Some(lease) => format!("no response came within {}, so the queue delivered {name} {times}", lease.human()),
            None => format!("the network delivered {name} {times}"),
        };
        let causes = vec![Cause::new(self.trace.message(copy).sent_at, Place::Arrow(copy), &clause)];
        Repeat { reason: Reason { agent: request.agent, trigger: Trigger::Redelivery { deliveries }, clause }, causes }
    }

    /// Why an agent went on after `first`, which led to `effect`. `trusts_key` says that its harness overstated the
    /// key's lifetime.
    fn explain_retry(self, first: &'a Message, effect: &Charge, second: &Message, trusts_key: bool) -> Repeat {
        let mut intervals = self.intervals_after(first).take_while(|interval| interval.request.id <= second.id);
        let Some(next) = intervals.next() else { return Repeat::unexplained() };
        let mut repeat = self.explain_interval(first, effect, &next, trusts_key);

        // `second` may not be the next request. For example, the agent's retry is lost, and a restart then sends the
        // request that takes effect. Both reasons are given.
        if let Some(later) = intervals.last().filter(|later| later.initiator != next.initiator) {
            let mut last = self.explain_interval(first, effect, &later, trusts_key);
            repeat.causes.extend(last.causes.pop());
            repeat.reason.clause = format!("{}; later, {}", repeat.reason.clause, last.reason.clause);
        }
        repeat
    }

    /// Why the request that ends an interval was sent, although `first` led to `effect`.
    fn explain_interval(self, first: &Message, effect: &Charge, interval: &Interval<'a>, trusts_key: bool) -> Repeat {
        let Interval { previous, request, initiator, .. } = *interval;
        let agent = agent_name(self.trace, first.agent);
        let name = self.trace.message_label(first.id);
        let is_sdk_retry = initiator == Initiator::Sdk;
        let who = if is_sdk_retry { "the SDK" } else { &agent };
        let obstacle = self.obstacle(previous);
        let retried = |clause: &str| Cause::of_sender(request, clause);
        let mut causes = Vec::from_iter(obstacle.as_ref().map(Obstacle::cause));

        let (trigger, clause) = if let Some(decision) = self.decision_between(previous, request) {
            let clause = format!("the person looked before {name} took effect, and chose \"failed\"");
            causes.push(Cause::new(decision.at, Place::Step(*decision), &clause));
            (Trigger::Person, clause)
        } else if let Some(restart) = interval.restart {
            if self.end_of_wait(previous).is_some_and(|end| matches!(end.what, EventKind::HarnessCrashed { .. })) {
                // The restart's clause stands for the crash, which needs no cause of its own.
                causes.clear();
            }
            let clause = self.restart_clause(restart, &name, trusts_key);
            causes.push(Cause::of_agent(restart, &clause));
            (Trigger::Restart, clause)
        } else if let Some(end) = interval.lookup {
            let miss = self.lookup_miss(end, effect);
            let clause = format!("{}, so {agent} retried", miss.clause(&name, &self.trace.effect_id(effect.id)));
            causes.push(Cause::of_agent(end, &clause));
            (Trigger::Lookup(miss), clause)
        } else if let Some(obstacle) = obstacle {
            let decision = if trusts_key {
                "the harness trusted the service to remember the key, and resent".to_owned()
            } else {
                format!("{agent} could not know whether {name} had taken effect, and retried")
            };
            causes.push(match self.end_of_wait(previous) {
                Some(end) if !is_sdk_retry => Cause::of_agent(end, &decision),
                _ => retried(&format!("the SDK sent the request again, without telling {agent}")),
            });
            let trigger = Trigger::Obstacle { problem: obstacle.problem, is_sdk_retry };
            (trigger, format!("{}, so {who} retried", obstacle.clause))
        } else {
            // There was no obstacle, so a wait that had ended by then had ended in success.
            let has_succeeded = self.end_of_wait(previous).is_some_and(|end| end.at <= request.sent_at);
            let when = if has_succeeded { "although it had succeeded" } else { "without waiting for its response" };
            let clause = format!("{who} repeated {} {when}", self.trace.message_label(previous.id));
            causes.push(retried(&clause));
            (Trigger::NeedlessRepeat { has_succeeded }, clause)
        };
        Repeat { reason: Reason { agent: first.agent, trigger, clause }, causes }
    }

    /// Why an agent that had restarted sent its request again.
    fn restart_clause(self, restart: &Event, request: &str, trusts_key: bool) -> String {
        let agent = agent_name(self.trace, restart.agent);
        let repeats_turn = steps::repeats_turn(self.trace, restart.agent, restart.at);
        if self.trace.spec().key_of(restart.agent).pin().is_none() {
            return if repeats_turn {
                format!("a later step failed, so {agent} ran the operation again")
            } else {
                format!("{agent} crashed and forgot {request}, so it started over")
            };
        }

        let restarted = if repeats_turn { "repeated its turn" } else { "restarted" };
        if trusts_key {
            format!("{agent} {restarted} and resent the key, trusting the service to remember it")
        } else {
            format!("{agent} {restarted}, and its record had no response to {request}")
        }
    }

    /// Whether the service had forgotten a pinned key between two effects, sooner than the harness assumed.
    fn has_outlived_key(self, original: &Charge, duplicate: &Charge) -> bool {
        let Some(pin) = self.trace.spec().key_of(duplicate.agent).pin() else { return false };
        let contract = &self.trace.scenario().contract;
        // How long the service keeps a key. `None` means for ever.
        let kept = if contract.stores_keys() { contract.retention.limit() } else { Some(SimDuration::ZERO) };
        let apart = original.at.max(duplicate.at).since(original.at.min(duplicate.at));
        original.key == duplicate.key && kept.is_some_and(|kept| kept < pin.key_lifetime && kept <= apart)
    }
}

/// How often, in words that can follow the number of a request.
fn times(count: usize) -> String {
    const WORDS: [&str; 8] = ["three", "four", "five", "six", "seven", "eight", "nine", "ten"];
    match count {
        0..=2 => "twice".to_owned(),
        3..=10 => format!("{} times", WORDS[count - 3]),
        _ => format!("a total of {count} times"),
    }
}
