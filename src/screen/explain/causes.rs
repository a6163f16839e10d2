//! Why a run went as it did, in at most four causes. The Why screen and the run's closing sentences show them.
//!
//! An explanation uses only the events up to its snapshot, so it never reveals the future. A cause of a duplicate is on
//! the way to it (`retry.rs`), or the run has fewer duplicates without it (`counterfactual.rs`).
//!
//! For example: response 1 was lost, so the agent timed out; it retried; and without a key, the service could not spot
//! the repeat.
//!
//! Start at [`RunHistory::explain`]. Each child module adds the methods that answer one question, such as why a lookup
//! missed an effect. They return *clauses*, which have no capital or full stop, so that they can be joined.

mod counterfactual;
pub(super) mod initiator;
mod key;
mod lookup;
mod outcome;
mod repeats;
mod retry;
mod wait;

use retry::Repeat;
use retryscope_core::model::text::capital;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::steps::HarnessStep;
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{ChargeId, Event, EventKind, Message, MessageId, Payload, Snapshot, Trace};

use crate::runs::clock::event_count_until;

const CAUSES_MAX: usize = 4;
/// How many of the service's latest actions are searched, which keeps the cost independent of the run's length.
const ACTIONS_SEARCHED: usize = 32;

#[derive(Debug)]
pub(crate) struct Explanation {
    /// The cause that says most about this run, as a sentence that can stand alone.
    pub(crate) headline: String,
    /// The sentence that completes the headline. It may be empty.
    pub(crate) detail: String,
    /// In time order.
    pub(crate) causes: Vec<Cause>,
}

#[derive(Clone, Debug)]
pub(crate) struct Cause {
    pub(crate) at: Time,
    pub(crate) anchor: StageAnchor,
    pub(crate) sentence: String,
}

/// Where a cause can be seen on the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StageAnchor {
    Arrow(MessageId),
    /// An event's line in the Agent column.
    Agent(Event),
    /// The line of a decision by the harness or a person, such as blocking a repeat.
    Step(HarnessStep),
    /// The line in the Agent column from which a request leaves.
    Sender(MessageId),
    /// The last thing that the service did with a request or a lookup.
    Service(MessageId),
    Duplicate(ChargeId),
}

/// A run up to the time on the clock.
#[derive(Clone, Copy)]
pub(crate) struct RunHistory<'a> {
    pub(crate) trace: &'a Trace,
    /// The run's state at the time on the clock.
    pub(crate) snapshot: &'a Snapshot<'a>,
}

impl<'a> RunHistory<'a> {
    /// Explains the latest duplicate, or the outcome if there is no duplicate. If there are several duplicates, the
    /// headline covers all of them.
    pub(crate) fn explain(self) -> Explanation {
        let Some(duplicate) = self.snapshot.ledger.iter().rfind(|charge| is_duplicate(charge)) else {
            return self.explain_outcome();
        };
        let latest = self.explain_duplicate(duplicate);
        Explanation { headline: self.headline_for_all_duplicates(duplicate).unwrap_or(latest.headline), ..latest }
    }

    /// Answers two questions: why was the task sent again, and why did the service not recognise the repeat?
    ///
    /// Each answer compares the duplicate with one earlier effect of its task. Usually there is only one earlier
    /// effect. If there are several, each question uses the effect that is most relevant to it.
    pub(crate) fn explain_duplicate(self, duplicate: &Charge) -> Explanation {
        // The first question is about the sender, so prefer an effect of the same request or of the same agent.
        let Some(predecessor) = self.likeliest_predecessor(duplicate) else {
            return Explanation::without_causes(format!(
                "{} repeats an earlier entry.",
                self.trace.effect_id(duplicate.id)
            ));
        };

        let Repeat { reason, mut causes } = self.explain_repeat(predecessor, duplicate);

        // The second question is about the key. Prefer an effect with the same key, whoever sent it, because the
        // service could have recognised that key.
        let effect_to_recognise = self.earlier_effect_with_same_key(duplicate).unwrap_or(predecessor);
        let key_cause = self.why_unrecognised(effect_to_recognise, duplicate);

        let detail = key_cause.sentence.clone();
        causes.truncate(CAUSES_MAX - 1);
        causes.push(key_cause);
        Explanation { headline: clause_to_sentence(&reason.clause), detail, causes }
    }

    /// The earlier effect whose key to compare with the duplicate's key. It is the task's latest one with the same key,
    /// or else simply the task's latest one. The callers ask only about keys, so the sender does not matter here.
    pub(crate) fn earlier_effect_to_compare(self, duplicate: &Charge) -> Option<&'a Charge> {
        self.earlier_effect_with_same_key(duplicate).or_else(|| self.earlier_effects_of_task(duplicate).next_back())
    }

    fn earlier_effect_with_same_key(self, duplicate: &Charge) -> Option<&'a Charge> {
        let key = duplicate.key?;
        self.earlier_effects_of_task(duplicate).rfind(|other| other.key == Some(key))
    }

    fn likeliest_predecessor(self, duplicate: &Charge) -> Option<&'a Charge> {
        self.likeliest_predecessor_among(duplicate, self.earlier_effects_of_task(duplicate))
    }

    fn earlier_effects_of_task(self, duplicate: &Charge) -> impl DoubleEndedIterator<Item = &'a Charge> {
        self.snapshot.ledger[..duplicate.id.index()].iter().filter(|other| other.task == duplicate.task)
    }

    /// Chooses the candidate that `effect` most likely repeats. In order of preference, that is:
    ///
    /// 1. An effect of the same request, which was delivered twice.
    /// 2. An effect of the same agent, which retried.
    /// 3. Any other effect.
    ///
    /// For example, agent 1's retry repeats agent 1's first charge, even if agent 2 charged in between.
    fn likeliest_predecessor_among<'c>(
        self,
        effect: &Charge,
        candidates: impl Iterator<Item = &'c Charge>,
    ) -> Option<&'c Charge> {
        candidates.max_by_key(|candidate| {
            let is_same_request = match (candidate.request, effect.request) {
                (Some(one), Some(other)) => self.request_as_sent(one).id == self.request_as_sent(other).id,
                _ => false,
            };
            let is_same_agent = candidate.agent == effect.agent;
            // `true` ranks above `false`, and `max_by_key` returns the last of equal candidates.
            (is_same_request, is_same_agent)
        })
    }

    /// The agents' requests behind two deliveries, in the order in which they were sent.
    fn requests_in_sending_order(self, one: MessageId, other: MessageId) -> [&'a Message; 2] {
        let mut requests = [self.request_as_sent(one), self.request_as_sent(other)];
        requests.sort_by_key(|request| request.id);
        requests
    }

    /// If `id` is a copy that the network made, the request that the agent sent. Otherwise, the message itself.
    fn request_as_sent(self, id: MessageId) -> &'a Message {
        match self.trace.message(id).payload {
            Payload::Request { copy_of: Some(original), .. } => self.trace.message(original),
            _ => self.trace.message(id),
        }
    }

    /// Whether a message has arrived by the time on the clock.
    fn has_arrived_on_screen(self, message: &Message) -> bool {
        // The arrival time alone is not enough. A simulation waits only a limited time for late messages, and a message
        // that is due later stays in flight for ever. `wire` lists the messages in flight.
        let is_in_flight = self.snapshot.wire.binary_search_by_key(&message.id, |sent| sent.message.id).is_ok();
        message.arrives_at().is_some_and(|at| at <= self.snapshot.at) && !is_in_flight
    }

    /// Whether the service was down when a message reached it.
    fn arrived_during_outage(self, id: MessageId) -> bool {
        let arrival = self.trace.message(id).arrives_at().filter(|at| *at <= self.snapshot.at);
        arrival.is_some_and(|at| self.trace.scenario().fault.plan.outage(at).is_some())
    }

    /// The agent's events at the instant of its report.
    fn events_at_report(self, agent: AgentId) -> impl Iterator<Item = &'a Event> {
        let reported_at = self.snapshot.report_of(agent).map(|(at, _)| at);
        reported_at.into_iter().flat_map(|at| self.trace.events_at(at)).filter(move |event| event.agent == agent)
    }

    /// The events of a message's agent, from just after the message was sent up to the time on the clock.
    fn events_after(self, message: &'a Message) -> impl Iterator<Item = &'a Event> {
        // To save time, skip all events before the millisecond in which the message was sent.
        let first_index = if message.sent_at == Time::ZERO {
            0
        } else {
            event_count_until(self.trace, message.sent_at.back(SimDuration::ms(1)))
        };
        (first_index..)
            .map_while(move |index| self.trace.event(index))
            .take_while(move |event| event.at <= self.snapshot.at)
            .skip_while(move |event| !matches!(event.what, EventKind::Sent(sent) if sent.id == message.id))
            .skip(1)
            .filter(move |event| event.agent == message.agent)
    }
}

impl Explanation {
    pub(crate) const fn without_causes(headline: String) -> Self {
        Self { headline, detail: String::new(), causes: Vec::new() }
    }
}

impl Cause {
    fn new(at: Time, anchor: StageAnchor, clause: &str) -> Self {
        Self { at, anchor, sentence: clause_to_sentence(clause) }
    }

    fn of_agent(event: &Event, clause: &str) -> Self {
        Self::new(event.at, StageAnchor::Agent(*event), clause)
    }

    fn of_sender(request: &Message, clause: &str) -> Self {
        Self::new(request.sent_at, StageAnchor::Sender(request.id), clause)
    }
}

/// `nth` numbers the effects of one task, from 1.
const fn is_duplicate(effect: &Charge) -> bool {
    effect.nth > 1
}

/// Whether both effects have a key, and it is the same key.
pub(super) fn have_same_key(one: &Charge, other: &Charge) -> bool {
    one.key.is_some() && one.key == other.key
}

/// Adds a capital and a full stop. Do not start `clause` with the user's own text, or `acme` would become `Acme`.
pub(super) fn clause_to_sentence(clause: &str) -> String {
    format!("{}.", capital(clause))
}
