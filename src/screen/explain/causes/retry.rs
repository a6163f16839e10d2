//! Why a task reached the service more than once.
//!
//! The requests behind two effects of one task show one of three cases:
//!
//! | Case | Example |
//! |---|---|
//! | One request arrived twice | `the network delivered request 1 twice` |
//! | Two agents each sent a request | `agent 1 and agent 2 both worked on task-42` |
//! | One agent sent two requests | `response 1 was lost, so the agent retried` |
//!
//! `original` and `duplicate` name the two effects, and `first` and `second` name their requests in the order of
//! sending. These orders can differ: if request 1 is delayed, request 2 makes the original, and request 1 the
//! duplicate.

use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::steps::{self, RecordState, StepKind};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{Event, EventKind, Message, MessageId, Refusal};

use super::counterfactual::InjectedFault;
use super::initiator::{Interval, RetryInitiator};
use super::lookup::LookupMiss;
use super::wait::{ObstacleKind, RequestObstacle};
use super::{Cause, RunHistory, StageAnchor};
use crate::explain::wording::{agent_name, message_name};

/// Why a task reached the service once more.
pub(super) struct Repeat {
    pub(super) reason: RepeatReason,
    /// The steps that led to the repeat, in time order. Each is a clause with a position on the stage.
    pub(super) causes: Vec<Cause>,
}

impl Repeat {
    const fn new(agent: AgentId, kind: RepeatReasonKind, clause: String, causes: Vec<Cause>) -> Self {
        Self { reason: RepeatReason { agent, kind, clause }, causes }
    }

    /// For a recording that lacks one of the requests.
    fn unexplained() -> Self {
        Self::new(AgentId::default(), RepeatReasonKind::Unknown, "the task was sent again".to_owned(), Vec::new())
    }
}

/// The summary of a repeat's causes, in one clause.
#[derive(Clone)]
pub(super) struct RepeatReason {
    pub(super) agent: AgentId,
    pub(super) kind: RepeatReasonKind,
    /// Such as `response 1 was lost, so the agent retried`.
    pub(super) clause: String,
}

/// A reason in a form that can be compared: the retries after losing response 1 and response 2 have the same kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RepeatReasonKind {
    Unknown,
    Redelivery {
        deliveries: usize,
    },
    OtherAgent,
    Restart,
    Person,
    /// A lookup missed the effect.
    Lookup(LookupMiss),
    /// Something went wrong with the previous request. For example, its response was lost.
    Obstacle {
        kind: ObstacleKind,
        is_sdk_retry: bool,
    },
    /// Nothing went wrong. The previous request had succeeded, or the sender did not wait for its response.
    NeedlessRepeat {
        has_succeeded: bool,
    },
}

impl RunHistory<'_> {
    /// Explains two effects of one task.
    pub(super) fn explain_repeat(self, original: &Charge, duplicate: &Charge) -> Repeat {
        // Each effect names the delivery that made it: a request of an agent, or the network's copy of a request.
        let (Some(original_delivery), Some(duplicate_delivery)) = (original.request, duplicate.request) else {
            return Repeat::unexplained();
        };
        // This maps a copy to the request that the agent sent, so `first` and `second` can be the same request.
        let [first, second] = self.requests_in_sending_order(original_delivery, duplicate_delivery);

        if first.id == second.id {
            // Messages are numbered in the order of sending, so the higher ID belongs to a copy.
            let copy = original_delivery.max(duplicate_delivery);
            return self.explain_redelivery(first, copy);
        }
        if first.agent != second.agent {
            let task = &self.trace.task_of(second.agent).id;
            let clause = format!("{} and {} both worked on {task}", first.agent, second.agent);
            let mut causes = Vec::from_iter(self.stale_lookup_cause(second.agent, original, second.sent_at));
            causes.push(Cause::of_sender(second, &clause));
            return Repeat::new(second.agent, RepeatReasonKind::OtherAgent, clause, causes);
        }

        // If the first request was delayed, it may be the one that made the duplicate.
        let effect_of_first_request =
            if self.request_as_sent(duplicate_delivery).id == first.id { duplicate } else { original };
        // If the service forgot a pinned key sooner than the harness assumed, the causes blame that assumption.
        let key_expired_early = self.has_key_expired_early(original, duplicate);
        let first_request = FirstRequest { request: first, effect: effect_of_first_request, key_expired_early };
        let mut repeat = self.explain_retry(&first_request, second);

        // The service may have recognised the request itself, and run only its late copy.
        let sent = self.request_as_sent(duplicate_delivery);
        if sent.id != duplicate_delivery && self.has_fewer_duplicates_without(sent, InjectedFault::Request) {
            let copy = self.explain_redelivery(sent, duplicate_delivery);
            if sent.id == second.id && self.was_recognised(sent) {
                return copy;
            }
            repeat.causes.extend(copy.causes);
            repeat.causes.sort_by_key(|cause| cause.at);
        }
        repeat
    }

    fn explain_redelivery(self, request: &Message, copy: MessageId) -> Repeat {
        // Only a request that goes through a queue has a lease.
        let lease = self.trace.lease_of(request);
        let copies_sent_until = match lease {
            // A queue may have gone on making copies, up to the time on screen.
            Some(_) => self.snapshot.at,
            // The network makes all its copies at the same instant.
            None => self.trace.message(copy).sent_at,
        };
        let deliveries = self.count_deliveries(request, copies_sent_until);

        let times = times_in_words(deliveries);
        let name = message_name(self.trace, request);
        let clause = match lease {
            Some(lease) => format!("no response came within {}, so the queue delivered {name} {times}", lease.human()),
            None => format!("the network delivered {name} {times}"),
        };
        let causes = vec![Cause::new(self.trace.message(copy).sent_at, StageAnchor::Arrow(copy), &clause)];
        Repeat::new(request.agent, RepeatReasonKind::Redelivery { deliveries }, clause, causes)
    }

    /// Counts the arrivals of a request, and of its copies that were sent by `sent_until`.
    fn count_deliveries(self, request: &Message, sent_until: Time) -> usize {
        let messages = self.trace.sent_since(request.sent_at).take_while(|message| message.sent_at <= sent_until);
        messages
            .filter(|message| self.request_as_sent(message.id).id == request.id && self.has_arrived_on_screen(message))
            .count()
    }
}

/// `twice` or `three times`. It never starts with a digit, which would read as `delivered request 1 3 times`.
fn times_in_words(count: usize) -> String {
    const THREE_TO_TEN: [&str; 8] = ["three", "four", "five", "six", "seven", "eight", "nine", "ten"];
    match count {
        // Two effects prove two deliveries, so never say fewer.
        0..=2 => "twice".to_owned(),
        3..=10 => format!("{} times", THREE_TO_TEN[count - 3]),
        _ => format!("a total of {count} times"),
    }
}

/// Of two requests that both took effect, the one that the agent sent first.
struct FirstRequest<'a> {
    request: &'a Message,
    effect: &'a Charge,
    /// Whether the service forgot the request's pinned key while the harness still relied on it.
    key_expired_early: bool,
}

impl<'a> RunHistory<'a> {
    /// Why an agent sent `retry` after `first`.
    ///
    /// The answer is in the *interval* between the requests: the agent's events from one request to its next. For
    /// example, the agent sends request 1, times out because the response is lost, and sends request 2. The reason is
    /// then `response 1 was lost, so the agent retried`.
    fn explain_retry(self, first: &FirstRequest<'a>, retry: &Message) -> Repeat {
        let intervals = self.way_to(first.request, retry);
        // A retry that the service recognised did no harm, so only a later one can be to blame.
        let mut harmful = intervals.iter().filter(|interval| {
            interval.retry.id == retry.id || self.is_fresh_start(interval) || !self.was_recognised(interval.retry)
        });
        let Some(opening) = harmful.next() else { return Repeat::unexplained() };
        let mut repeat = self.explain_interval(first, opening);
        if let Some(fault) = self.leading_fault(first.request, opening) {
            repeat.causes.insert(0, fault.cause());
            // The other reasons follow from the fault, but a fresh start does not.
            if self.is_fresh_start(opening) {
                repeat.reason.clause = format!("{}; later, {}", fault.clause, repeat.reason.clause);
            }
        }

        // Other requests can lie between the two. For example, a restart sends request 2, which is lost, and its retry
        // charges again. Give a second reason if the initiator has changed. Also give one if only the later lookup was
        // stale, because a fresh one would have prevented the duplicate.
        let has_stale_lookup = |interval: &Interval<'_>| {
            interval
                .lookup_end
                .is_some_and(|end| matches!(self.lookup_miss(end, first.effect), LookupMiss::StaleData(_)))
        };
        // `max_by_key` returns the last of equal intervals.
        if let Some(closing) = harmful.max_by_key(|interval| interval.initiator == RetryInitiator::Person)
            && (closing.initiator != opening.initiator || (has_stale_lookup(closing) && !has_stale_lookup(opening)))
        {
            let later = self.explain_interval(first, closing);
            repeat.causes.extend(later.causes);
            repeat.reason.clause = format!("{}; later, {}", repeat.reason.clause, later.reason.clause);
        }
        repeat
    }

    /// The intervals that led to `retry`. They go back to `first`, or to the last fresh start after it.
    fn way_to(self, first: &'a Message, retry: &Message) -> Vec<Interval<'a>> {
        let intervals = self.intervals_after(first).take_while(|interval| interval.retry.id <= retry.id);
        // In a recording of several operations, the requests in between may belong to other operations.
        if self.trace.has_more_tasks() {
            return intervals.take(1).collect();
        }

        let mut intervals: Vec<Interval<'a>> = intervals.collect();
        let start = intervals.iter().rposition(|interval| self.is_fresh_start(interval)).unwrap_or(0);
        intervals.split_off(start)
    }

    /// Whether the agent would have started again even after a success, as in a repeated turn.
    fn is_fresh_start(self, interval: &Interval<'a>) -> bool {
        match interval.initiator {
            RetryInitiator::Restart | RetryInitiator::RepeatedTurn => true,
            RetryInitiator::Person => false,
            RetryInitiator::Agent | RetryInitiator::Sdk => {
                interval.lookup_end.is_none() && self.obstacle(interval.previous).is_none()
            }
        }
    }

    /// Whether the service knew the request's key, and so did not run it.
    fn was_recognised(self, request: &Message) -> bool {
        let Some(arrival) = request.arrives_at() else { return false };
        self.trace.events_at(arrival).iter().any(|event| match event.what {
            EventKind::Replayed { request: id, .. } | EventKind::Held { request: id, .. } => id == request.id,
            EventKind::Refused { request: id, refusal } => {
                id == request.id && matches!(refusal, Refusal::InProgress | Refusal::AlreadyUsed | Refusal::KeyReused)
            }
            _ => false,
        })
    }

    /// What went wrong first on the way from `first` to the `opening` interval.
    fn leading_fault(self, first: &'a Message, opening: &Interval<'a>) -> Option<RequestObstacle> {
        // An obstacle before a fresh start matters only if the run needs it. For example, a pinned key's record would
        // have answered a repeated turn, if it had received the response.
        if !self.is_fresh_start(opening) {
            return self.obstacle(first);
        }
        let requests = if opening.previous.id == first.id { &[first][..] } else { &[first, opening.previous] };
        requests.iter().find_map(|request| {
            let obstacle = self.obstacle(request)?;
            self.has_fewer_duplicates_without(request, obstacle.kind.injected_fault()?).then_some(obstacle)
        })
    }

    /// Why the agent sent `interval.retry` after `interval.previous`. The only cause is the decision to send again.
    ///
    /// Several reasons can apply, and the first of these wins: a person's decision, a restart, a lookup, the obstacle
    /// that kept the previous request from getting a successful response. For example, if a request is delayed and a
    /// lookup then misses it, the reason is the lookup. If none applies, the repeat was needless.
    fn explain_interval(self, first: &FirstRequest<'a>, interval: &Interval<'a>) -> Repeat {
        let Interval { previous, retry, initiator, .. } = *interval;
        let agent_id = first.request.agent;
        let agent = agent_name(self.trace, agent_id);

        // `previous` is usually `first`. If they differ, the retry reacts to `previous`, but repeats the effect of
        // `first`. So a clause about the overlooked effect names `first`.
        let first_name = self.trace.message_label(first.request.id);

        // The agent may have reported "unknown", after which a person told it to run the operation again.
        if let Some(decision) = self.person_decision_between(previous, retry) {
            let clause = format!("the person looked before {first_name} took effect, and chose \"failed\"");
            let causes = vec![Cause::new(decision.at, StageAnchor::Step(*decision), &clause)];
            return Repeat::new(agent_id, RepeatReasonKind::Person, clause, causes);
        }

        if let Some(restart) = interval.restart {
            let clause = self.restart_clause(restart, &first_name, first.key_expired_early);
            let causes = vec![Cause::of_agent(restart, &clause)];
            return Repeat::new(agent_id, RepeatReasonKind::Restart, clause, causes);
        }

        // The agent looked for the effect, but the lookup failed or found nothing.
        if let Some(lookup_end) = interval.lookup_end {
            let miss = self.lookup_miss(lookup_end, first.effect);
            let effect_name = self.trace.effect_id(first.effect.id);
            let clause = format!("{}, so {agent} retried", miss.clause(&first_name, &effect_name));
            let causes = vec![Cause::of_agent(lookup_end, &clause)];
            return Repeat::new(agent_id, RepeatReasonKind::Lookup(miss), clause, causes);
        }

        let is_sdk_retry = initiator == RetryInitiator::Sdk;
        let sender = if is_sdk_retry { "the SDK" } else { &agent };
        if let Some(obstacle) = self.obstacle(previous) {
            let causes = Vec::from_iter(self.decision_after_obstacle(first, interval));
            let kind = RepeatReasonKind::Obstacle { kind: obstacle.kind, is_sdk_retry };
            return Repeat::new(agent_id, kind, format!("{}, so {sender} retried", obstacle.clause), causes);
        }

        // The previous request met no obstacle. So if its wait had ended before the retry, it had succeeded.
        let has_succeeded = self.end_of_wait(previous).is_some_and(|end| end.at <= retry.sent_at);
        let when = if has_succeeded { "although it had succeeded" } else { "without waiting for its response" };
        let clause = format!("{sender} repeated {} {when}", self.trace.message_label(previous.id));
        let causes = vec![Cause::of_sender(retry, &clause)];
        Repeat::new(agent_id, RepeatReasonKind::NeedlessRepeat { has_succeeded }, clause, causes)
    }

    /// The decision to retry, as a cause. For an agent, the cause points at the end of the agent's wait. An SDK's
    /// decision is not visible, so that cause points at the sending of the retry.
    fn decision_after_obstacle(self, first: &FirstRequest<'a>, interval: &Interval<'a>) -> Option<Cause> {
        let agent = agent_name(self.trace, first.request.agent);
        if interval.initiator == RetryInitiator::Sdk {
            let clause = format!("the SDK sent the request again, without telling {agent}");
            return Some(Cause::of_sender(interval.retry, &clause));
        }

        let end = self.end_of_wait(interval.previous)?;
        // The harness sees only the last error of its SDK, which may seem to rule out an effect.
        let is_record_ready = steps::at(self.trace, end.agent, end.at)
            .any(|step| matches!(step.kind, StepKind::Stores(_, RecordState::Ready)));
        let clause = if is_record_ready && let Some(obstacle) = self.obstacle(interval.previous) {
            format!("{}, so the harness assumed that nothing had taken effect", obstacle.clause)
        } else if first.key_expired_early {
            "the harness trusted the service to remember the key, and resent".to_owned()
        } else if interval.previous.id != first.request.id
            && let Some(obstacle) = self.obstacle(interval.previous)
        {
            // No other cause says what became of a later request, such as an SDK's resend that got a conflict.
            format!("{}, so {agent} retried", obstacle.clause)
        } else {
            let first_name = self.trace.message_label(first.request.id);
            format!("{agent} could not know whether {first_name} had taken effect, and retried")
        };
        Some(Cause::of_agent(end, &clause))
    }

    /// Why an agent that had restarted sent its request again.
    ///
    /// A restart follows a crash, or is a repeated [turn](retryscope_core::model#terms). Only an agent with a pinned
    /// key keeps a record of its request across a restart.
    fn restart_clause(self, restart: &Event, request_name: &str, key_expired_early: bool) -> String {
        let agent = agent_name(self.trace, restart.agent);
        let repeats_turn = steps::repeats_turn(self.trace, restart.agent, restart.at);
        let has_record = self.trace.spec().key_source_of(restart.agent).pin_options().is_some();
        if !has_record {
            return if repeats_turn {
                format!("a later step failed, so {agent} ran the operation again")
            } else {
                format!("{agent} crashed and forgot {request_name}, so it started over")
            };
        }

        let restarted = if repeats_turn { "repeated its turn" } else { "restarted" };
        if key_expired_early {
            format!("{agent} {restarted} and resent the key, trusting the service to remember it")
        } else {
            format!("{agent} {restarted}, and its record had no response to {request_name}")
        }
    }

    /// Whether the service had forgotten a pinned key between two effects, sooner than the harness assumed.
    ///
    /// For example, the harness assumes that keys last 24 h (`key_lifetime`), and resends after 2 h. The service keeps
    /// them for only 1 h (`retention`). A service that stores no keys counts as forgetting them at once.
    fn has_key_expired_early(self, original: &Charge, duplicate: &Charge) -> bool {
        let Some(pin) = self.trace.spec().key_source_of(duplicate.agent).pin_options() else { return false };
        let contract = &self.trace.scenario().contract;
        let limit = if contract.stores_keys() { contract.retention.limit() } else { Some(SimDuration::ZERO) };
        let Some(retention) = limit else { return false };

        let time_between = original.at.max(duplicate.at).since(original.at.min(duplicate.at));
        let has_expired = retention <= time_between;
        let is_shorter_than_assumed = retention < pin.key_lifetime;
        original.key == duplicate.key && has_expired && is_shorter_than_assumed
    }
}
