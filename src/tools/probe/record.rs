//! Converts a trial into a trace for the run screen.
//!
//! The probe sees when requests leave and responses arrive, and how many effects there were. Times inside the service,
//! and which of several overlapping requests wrote, are estimates.
//!
//! The [probe](crate::probe) defines checks, trials and findings. An *exchange* is one request and how it
//! ended.
//!
//! Each exchange becomes five phases. For a request that took 100 ms, they are:
//!
//! ```text
//! 0 ms    20 ms     60 ms     80 ms      100 ms
//! Send    Arrive    Commit    Respond    End
//! ```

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
use super::trial::{Exchange, ExchangeResult, Role, Trial};
use super::{Check, Report};

const ESTIMATES: &str = "Times inside the service, and which of several overlapping requests wrote, are estimates.";

impl Report {
    /// For each check that ran, the trace of the trial that decided it.
    pub fn traces(&self) -> impl Iterator<Item = (Check, Trace)> {
        self.findings.iter().filter_map(|(&check, finding)| {
            Some((check, build_trace(check, finding, self.deciding_trial(check)?, &self.observations)))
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
struct TaskIdentity<'a> {
    key: Option<&'a str>,
    /// Whether another user or endpoint makes it a separate operation under the same key.
    is_other_scope: bool,
    /// Without a key, only the body tells two operations apart.
    is_other_keyless_body: bool,
}

fn task_of(request: &Exchange) -> TaskIdentity<'_> {
    TaskIdentity {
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

fn build_trace(check: Check, finding: &Finding, trial: &Trial, observations: &Observations) -> Trace {
    let mut scenario = scenario("", trial.first());
    // The run screen's title is "source × fault". Name the fault after the check, to get "probe × replay".
    scenario.fault.name = Text::new(&check.to_string());
    let mut builder = Builder {
        trace: Trace::new(Arc::new(scenario)),
        trial,
        effects_per_exchange: attribute_effects(trial, observations.count_reliability),
        keys: BTreeMap::new(),
        requests: BTreeMap::new(),
        responses: BTreeMap::new(),
        charges: BTreeMap::new(),
        effects_per_task: Vec::new(),
        now: Time::ZERO,
    };

    // Exchanges may overlap, so their phases are merged by time.
    let mut steps = Vec::new();
    for index in 0..trial.exchanges.len() {
        for phase in [Phase::Send, Phase::Arrive, Phase::Commit, Phase::Respond, Phase::End] {
            steps.push((builder.time_of(index, phase), phase, index));
        }
    }
    steps.sort_unstable();
    for (offset, phase, index) in steps {
        builder.now = Time::from_ms(millis(offset));
        builder.record_phase(index, phase);
    }

    let succeeded = trial.successes().next().is_some();
    let report = if succeeded { trace::Report::Completed } else { trace::Report::UnknownEscalate };
    builder.record(EventKind::Reported(report));
    let messages_still_in_flight = 0;
    builder.record(EventKind::Ended { never_landed: messages_still_in_flight });

    // In a wrong replay, one task got the response of another, and so had no effect.
    let tasks_missing = usize::from(finding.defect == Some(Defect::WrongReplay));
    builder.trace.observe(Observed {
        ledger_known: observations.counted_effects(trial).is_some() && trial.problem.is_none(),
        // The probe does not know what the service promises to do with keys.
        contract_known: false,
        tasks_missing,
        notes: vec![Text::new(&format!("{check}: {}: {}.", finding.status, finding.summary)), Text::new(ESTIMATES)],
        // The remaining fields say that nothing else was hidden from the probe.
        ..Observed::whole(Text::new("probe"))
    });
    builder.trace
}

/// Records phases in time order. Each `index`, and each `usize` key of a map, is a position in `trial.exchanges`.
struct Builder<'a> {
    trace: Trace,
    trial: &'a Trial,
    effects_per_exchange: Vec<u64>,
    keys: BTreeMap<&'a str, Key>,
    requests: BTreeMap<usize, MessageId>,
    responses: BTreeMap<usize, MessageId>,
    charges: BTreeMap<usize, ChargeId>,
    /// Tasks are numbered in the order of their first effect.
    effects_per_task: Vec<TaskEffects<'a>>,
    now: Time,
}

struct TaskEffects<'a> {
    task: TaskIdentity<'a>,
    count: u32,
}

impl<'a> Builder<'a> {
    /// The time of a phase since the trial began. Each direction is drawn as a fifth of the round trip.
    fn time_of(&self, index: usize, phase: Phase) -> Duration {
        let exchange = &self.trial.exchanges[index];
        let fifths = match phase {
            Phase::Send => 0,
            Phase::Arrive => 1,
            Phase::Commit => 3,
            Phase::Respond => 4,
            Phase::End => 5,
        };
        exchange.sent_at.saturating_sub(self.trial.first().sent_at)
            + exchange.ended_at.saturating_sub(exchange.sent_at) * fifths / 5
    }

    fn record_phase(&mut self, index: usize, phase: Phase) {
        let exchange = &self.trial.exchanges[index];
        let attempt = to_u32(index + 1);
        let key = exchange.key.as_deref().map(|text| self.intern_key(text));

        match phase {
            Phase::Send => {
                let is_changed = task_of(exchange).is_other_scope || exchange.body != self.trial.first().body;
                // `learn_args` stores arguments, and returns their id. The default id means those of the first request.
                let args = if is_changed { self.trace.learn_args(args(exchange)) } else { ArgsId::default() };
                self.record(EventKind::AttemptStarted { attempt, key, times_out_at: None });
                let payload = Payload::Request { attempt, call: attempt, copy_of: None, key, args };
                let id = self.send(payload, self.time_of(index, Phase::Arrive));
                self.requests.insert(index, id);
            }
            Phase::Arrive => self.record(EventKind::Arrived(self.requests[&index])),
            Phase::Commit => {
                for _ in 0..self.effects_per_exchange[index] {
                    self.commit(index, key);
                }
            }
            Phase::Respond => {
                if let Some(answer) = self.record_decision(index) {
                    let payload = Payload::Response { to: self.requests[&index], attempt, call: attempt, answer };
                    let id = self.send(payload, self.time_of(index, Phase::End));
                    self.responses.insert(index, id);
                }
            }
            Phase::End => match self.responses.get(&index) {
                Some(&response) => self.record(EventKind::Arrived(response)),
                None => self.record(EventKind::TimedOut { attempt }),
            },
        }
    }

    fn intern_key(&mut self, text: &'a str) -> Key {
        *self.keys.entry(text).or_insert_with(|| Key::Given(self.trace.learn_key(Text::new(text))))
    }

    fn commit(&mut self, index: usize, key: Option<Key>) {
        let effects_so_far = self.effects_per_task.iter().map(|effects| effects.count).sum();
        let charge = ChargeId::from_index(effects_so_far);
        self.charges.insert(index, charge);

        let task_index = self.find_or_add_task(task_of(&self.trial.exchanges[index]));
        self.effects_per_task[task_index].count += 1;

        let task = TaskId::from_index(to_u32(task_index));
        let nth = Some(self.effects_per_task[task_index].count);
        let request = self.requests[&index];
        // `earlier` is false, because the effect was made during this trial and not before it.
        self.record(EventKind::Committed { charge, request, key, task, nth, earlier: false, is_unintended: false });
    }

    /// Returns the task's position in `effects_per_task`.
    fn find_or_add_task(&mut self, task: TaskIdentity<'a>) -> usize {
        if let Some(position) = self.effects_per_task.iter().position(|effects| effects.task == task) {
            return position;
        }
        self.effects_per_task.push(TaskEffects { task, count: 0 });
        self.effects_per_task.len() - 1
    }

    /// Records the service's decision, and returns the response if the probe saw one.
    fn record_decision(&mut self, index: usize) -> Option<Response> {
        let request = self.requests[&index];
        let reply = match &self.trial.exchanges[index].result {
            ExchangeResult::Reply(reply) => reply,
            ExchangeResult::HungUp | ExchangeResult::TimedOut => return None,
            ExchangeResult::Broken(_) => return Some(Response::Broken { refused: false }),
            // Here, `refused` means that the connection was refused.
            ExchangeResult::NotSent(_) => return Some(Response::Broken { refused: true }),
        };

        if reply.is_success() {
            let new_charge = self.charges.get(&index).copied();
            let charge = new_charge.or_else(|| self.likeliest_original(&self.trial.exchanges[index], reply));
            let replayed = new_charge.is_none() && charge.is_some();
            if replayed {
                self.record(EventKind::Replayed { charge, request });
            }
            Some(Response::Success { charge, replayed })
        } else if let Some(status @ 300..500) = reply.status {
            let refusal = Refusal::Status { status };
            self.record(EventKind::Refused { refusal, request });
            Some(Response::Refused(refusal))
        } else {
            // This is any other error, such as a 500 or an MCP error.
            self.record(EventKind::Failed { request, replayed: reply.is_marked_replay });
            Some(Response::Error { replayed: reply.is_marked_replay })
        }
    }

    /// The effect that a replay most likely reports. An effect under the same key is preferred, then one whose request
    /// got the same response, and then that of the earliest request.
    fn likeliest_original(&self, repeat: &Exchange, reply: &Reply) -> Option<ChargeId> {
        let (_, charge) = self.charges.iter().min_by_key(|(index, _)| {
            let writer = &self.trial.exchanges[**index];
            let has_same_response = writer.success().is_some_and(|original| original.has_same_content(reply));
            // `false` sorts first.
            (writer.key != repeat.key, !has_same_response)
        })?;
        Some(*charge)
    }

    fn send(&mut self, payload: Payload, arrives: Duration) -> MessageId {
        let id = MessageId::from_index(to_u32(self.trace.messages().len()));
        let delivery = Delivery::Arrives(Time::from_ms(millis(arrives)));
        self.record(EventKind::Sent(Message { id, agent: AgentId::default(), sent_at: self.now, delivery, payload }));
        id
    }

    fn record(&mut self, what: EventKind) {
        self.trace.record(Event { at: self.now, agent: AgentId::default(), what });
    }
}

fn to_u32(index: usize) -> u32 {
    u32::try_from(index).expect("a trial has few requests")
}
