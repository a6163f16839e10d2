//! Converts a trial into a trace for the run screen.
//!
//! The probe sees when requests leave and responses arrive, and how many effects there were. Times inside the service,
//! and which of several overlapping requests wrote, are estimates.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. An *exchange* is one request and how it
//! ended.

mod attribution;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use retryscope_core::model::task::{Args, Name, Task};
use retryscope_core::model::{AgentId, ArgsId, Fault, Scenario, Strategy, TaskId, Text, Time};
use retryscope_core::trace::{
    self, ChargeId, Delivery, Event, EventKind, Key, Message, MessageId, Observed, Payload, Recorder as _, Refusal,
    Response, Trace,
};

use self::attribution::attribute_effects;
use super::judge::{Defect, Finding};
use super::observations::Observations;
use super::reply::Reply;
use super::trial::{Ending, Exchange, Role, Trial};
use super::{Check, Report};

const ESTIMATES: &str = "Times inside the service, and which of several overlapping requests wrote, are estimates.";

impl Report {
    /// For each check that ran, the trace of the trial that decided it.
    pub fn traces(&self) -> impl Iterator<Item = (Check, Trace)> {
        self.findings.iter().filter_map(|(&check, finding)| {
            Some((check, build(check, finding, self.trial(check)?, &self.observations)))
        })
    }
}

/// A scenario whose task is this request, sent by a client that keeps one key.
pub(super) fn scenario(name: &str, request: &Exchange) -> Scenario {
    let short =
        |text: &str| Name::new(&text.chars().take(Name::LONGEST).collect::<String>()).expect("a short, safe name");
    let task = Task { id: short("probe"), tool: short(&request.route), args: args(request), effect: None };
    let strategy = Strategy::preset("pinned-intent-key").expect("a preset");
    Scenario { name: Text::new(name), task, ..Scenario::new(strategy, Fault::preset("none").expect("a preset")) }
}

pub(super) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

fn args(request: &Exchange) -> Args {
    let mut fields = vec![("body", request.body.as_str()), ("tool", &request.route)];
    if request.role == Role::OtherUser {
        fields.push(("as", "other user"));
    }
    Args::new(fields.into_iter().map(|(name, value)| (name.to_owned(), value.into())).collect())
        .expect("no reserved name")
}

/// Identifies the intended operation of a request within its trial.
#[derive(PartialEq, Eq)]
struct TaskName<'a> {
    key: Option<&'a str>,
    /// Whether another user or endpoint makes it a separate operation under the same key.
    is_other_scope: bool,
    /// Without a key, only the body tells two operations apart.
    is_other_keyless_body: bool,
}

fn task(request: &Exchange) -> TaskName<'_> {
    TaskName {
        key: request.key.as_deref(),
        is_other_scope: matches!(request.role, Role::OtherUser | Role::OtherUrl),
        is_other_keyless_body: request.key.is_none() && request.role == Role::OtherBody,
    }
}

/// The phases of an exchange, in order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Send,
    Arrive,
    Commit,
    Respond,
    End,
}

fn build(check: Check, finding: &Finding, trial: &Trial, observations: &Observations) -> Trace {
    let mut scenario = scenario("", trial.first());
    // The run screen's title is "source × fault".
    scenario.fault.name = Text::new(&check.to_string());
    let mut builder = Builder {
        trace: Trace::new(Arc::new(scenario)),
        trial,
        effects: attribute_effects(trial, observations.counting),
        keys: BTreeMap::new(),
        requests: BTreeMap::new(),
        responses: BTreeMap::new(),
        charges: BTreeMap::new(),
        effects_per_task: Vec::new(),
        now: Time::ZERO,
    };

    let mut steps = Vec::new();
    for index in 0..trial.exchanges.len() {
        for phase in [Phase::Send, Phase::Arrive, Phase::Commit, Phase::Respond, Phase::End] {
            steps.push((builder.offset(index, phase), phase, index));
        }
    }
    steps.sort_unstable();
    for (offset, phase, index) in steps {
        builder.now = Time::from_ms(millis(offset));
        builder.step(index, phase);
    }

    let succeeded = trial.successes().next().is_some();
    let report = if succeeded { trace::Report::Completed } else { trace::Report::UnknownEscalate };
    builder.record(EventKind::Reported(report));
    builder.record(EventKind::Ended { never_landed: 0 });
    builder.trace.observe(Observed {
        ledger_known: observations.effects(trial).is_some() && trial.problem.is_none(),
        promise_known: false,
        tasks_missing: (finding.defect == Some(Defect::WrongReplay)).into(),
        notes: vec![Text::new(&format!("{check}: {}: {}.", finding.status, finding.summary)), Text::new(ESTIMATES)],
        ..Observed::whole(Text::new("probe"))
    });
    builder.trace
}

/// Records phases in time order. Its maps are keyed by exchange index.
struct Builder<'a> {
    trace: Trace,
    trial: &'a Trial,
    effects: Vec<u64>,
    keys: BTreeMap<&'a str, Key>,
    requests: BTreeMap<usize, MessageId>,
    responses: BTreeMap<usize, MessageId>,
    charges: BTreeMap<usize, ChargeId>,
    /// Tasks are numbered in the order of their first effect.
    effects_per_task: Vec<(TaskName<'a>, u32)>,
    now: Time,
}

impl Builder<'_> {
    /// The time of a phase since the trial began. Each direction is drawn as a fifth of the round trip.
    fn offset(&self, index: usize, phase: Phase) -> Duration {
        let exchange = &self.trial.exchanges[index];
        let fifths = match phase {
            Phase::Send => 0,
            Phase::Arrive => 1,
            Phase::Commit => 3,
            Phase::Respond => 4,
            Phase::End => 5,
        };
        exchange.sent.saturating_sub(self.trial.first().sent)
            + exchange.ended.saturating_sub(exchange.sent) * fifths / 5
    }

    fn step(&mut self, index: usize, phase: Phase) {
        let exchange = &self.trial.exchanges[index];
        let attempt = number(index + 1);
        let key = exchange
            .key
            .as_deref()
            .map(|text| *self.keys.entry(text).or_insert_with(|| Key::Given(self.trace.learn_key(Text::new(text)))));

        match phase {
            Phase::Send => {
                let is_changed = task(exchange).is_other_scope || exchange.body != self.trial.first().body;
                let args = if is_changed { self.trace.learn_args(args(exchange)) } else { ArgsId::default() };
                self.record(EventKind::AttemptStarted { attempt, key, times_out_at: None });
                let payload = Payload::Request { attempt, call: attempt, copy_of: None, key, args };
                let id = self.send(payload, self.offset(index, Phase::Arrive));
                self.requests.insert(index, id);
            }
            Phase::Arrive => self.record(EventKind::Arrived(self.requests[&index])),
            Phase::Commit => {
                for _ in 0..self.effects[index] {
                    self.commit(index, key);
                }
            }
            Phase::Respond => {
                if let Some(answer) = self.answer(index) {
                    let payload = Payload::Response { to: self.requests[&index], attempt, call: attempt, answer };
                    let id = self.send(payload, self.offset(index, Phase::End));
                    self.responses.insert(index, id);
                }
            }
            Phase::End => match self.responses.get(&index) {
                Some(&response) => self.record(EventKind::Arrived(response)),
                None => self.record(EventKind::TimedOut { attempt }),
            },
        }
    }

    fn commit(&mut self, index: usize, key: Option<Key>) {
        let name = task(&self.trial.exchanges[index]);
        let charge = ChargeId::from_index(self.effects_per_task.iter().map(|(_, effects)| effects).sum());
        let task = self.effects_per_task.iter().position(|(known, _)| *known == name).unwrap_or_else(|| {
            self.effects_per_task.push((name, 0));
            self.effects_per_task.len() - 1
        });
        self.effects_per_task[task].1 += 1;
        self.charges.insert(index, charge);

        let nth = Some(self.effects_per_task[task].1);
        let request = self.requests[&index];
        self.record(EventKind::Committed {
            charge,
            request,
            key,
            task: TaskId::from_index(number(task)),
            nth,
            earlier: false,
        });
    }

    /// Records the service's decision, and returns the response if the probe saw one.
    fn answer(&mut self, index: usize) -> Option<Response> {
        let request = self.requests[&index];
        let reply = match &self.trial.exchanges[index].ending {
            Ending::Reply(reply) => reply,
            Ending::HungUp | Ending::TimedOut => return None,
            Ending::Broken(_) => return Some(Response::Broken { refused: false }),
            Ending::NotSent(_) => return Some(Response::Broken { refused: true }),
        };

        if reply.is_success() {
            let own = self.charges.get(&index).copied();
            let charge = own.or_else(|| self.likeliest_original(&self.trial.exchanges[index], reply));
            let replayed = own.is_none() && charge.is_some();
            if replayed {
                self.record(EventKind::Replayed { charge, request });
            }
            Some(Response::Success { charge, replayed })
        } else if let Some(status @ 300..500) = reply.status {
            let refusal = Refusal::Status { status };
            self.record(EventKind::Refused { refusal, request });
            Some(Response::Refused(refusal))
        } else {
            self.record(EventKind::Failed { request, replayed: reply.is_marked_replay });
            Some(Response::Error { replayed: reply.is_marked_replay })
        }
    }

    /// The effect that a replay most likely reports. The same key counts most, then the same response, then the order.
    fn likeliest_original(&self, repeat: &Exchange, reply: &Reply) -> Option<ChargeId> {
        let (_, charge) = self.charges.iter().min_by_key(|(index, _)| {
            let writer = &self.trial.exchanges[**index];
            let has_same_response = writer.success().is_some_and(|original| original.has_same_content(reply));
            (writer.key != repeat.key, !has_same_response)
        })?;
        Some(*charge)
    }

    fn send(&mut self, payload: Payload, arrives: Duration) -> MessageId {
        let id = MessageId::from_index(number(self.trace.messages().len()));
        let delivery = Delivery::Arrives(Time::from_ms(millis(arrives)));
        self.record(EventKind::Sent(Message { id, agent: AgentId::default(), sent_at: self.now, delivery, payload }));
        id
    }

    fn record(&mut self, what: EventKind) {
        self.trace.record(Event { at: self.now, agent: AgentId::default(), what });
    }
}

fn number(index: usize) -> u32 {
    u32::try_from(index).expect("a trial has few requests")
}
