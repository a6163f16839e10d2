//! Reads the tasks in a *record*, which is a run that the lab or the simulator saved.
//!
//! Each agent's events are read back into calls and their deliveries. The calls are then grouped into tasks in a way
//! that keeps the record's verdict. For example, two equal calls that both took effect are one task if the verdict is
//! "duplicate", and two tasks otherwise.
//!
//! Events refer to a call in three ways. A timeout names its *attempt*, which may have several calls. A request has the
//! call's *number*, which the network's copies share. An effect names the *message* of one such copy.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use retryscope_core::model::AgentId;
use retryscope_core::model::task::payee;
use retryscope_core::trace::event::{agent_event, any_event};
use retryscope_core::trace::{self, Event, EventKind, Message, MessageId, Payload, Response, Trace, Verdict};

use crate::evidence::arguments::Arguments;
use crate::evidence::history::{self, LinkReason, LoggedCall};
use crate::evidence::{self, Fingerprint, Source};
use crate::import::format::LogFormat;
use crate::import::input::time::MILLISECOND_NS;
use crate::import::options::TrackedOptions;
use crate::import::task::{
    Call, CallOutcome, Delivery, EffectVisibility, Found, LoggedKey, Lookup, Task, TimedOutcome, TimedReport,
    split_into_tasks,
};

/// The tasks of all agents. In a saved run, an option such as `--trace 2` selects one agent by its number.
pub(in crate::import) fn tasks(trace: &Trace, options: &TrackedOptions) -> Vec<Task> {
    let selected_agent = options.given.selection.trace.as_ref();
    let agents = trace.agents().filter(|agent| selected_agent.is_none_or(|selected| *selected == agent_number(*agent)));
    let unsplit_tasks: Vec<Task> = agents.filter_map(|agent| read_agent(trace, agent)).collect();
    let mut tasks: Vec<Task> = unsplit_tasks.iter().flat_map(|task| split_by_operation(trace, task.clone())).collect();

    // If the record's verdict is "duplicate" but no task has two effects, merge all calls into one task. That happens,
    // for example, if two agents each charged the same invoice once.
    let hides_duplicate = trace.verdict() == Verdict::Duplicate && tasks.iter().all(|task| task.effect_count() <= 1);
    if hides_duplicate && selected_agent.is_none() {
        tasks = merged(unsplit_tasks).into_iter().collect();
    }

    for task in &mut tasks {
        let has_all_effects = trace.knows_ledger();
        if has_all_effects {
            task.effect_visibility = EffectVisibility::Observed;
            task.effect_source = Some(Source::Observed);
        } else {
            let responses: Vec<evidence::Response> = task.calls.iter().map(Call::client_view).collect();
            let most_possible_effects = evidence::estimate(&responses).max as usize;
            task.uncertain_effects = most_possible_effects.saturating_sub(task.effect_count());
        }
    }
    tasks
}

fn agent_number(agent: AgentId) -> String {
    (agent.index() + 1).to_string()
}

fn merged(tasks: Vec<Task>) -> Option<Task> {
    let mut merged = tasks.into_iter().reduce(|mut all, mut next| {
        all.calls.append(&mut next.calls);
        all
    })?;
    merged.calls.sort_by_key(|call| call.sent_at);
    Some(merged)
}

/// Splits one agent's calls into tasks. A simulated agent has one task, but a real client may have had many.
fn split_by_operation(trace: &Trace, mut agent_task: Task) -> Vec<Task> {
    let is_simulated = trace.observed().is_none();
    if is_simulated {
        return vec![agent_task];
    }

    let calls = std::mem::take(&mut agent_task.calls);
    let route = Fingerprint::of(&agent_task.operation);
    // The lab knows the contract only of its own mock service.
    let used_mock_service = trace.knows_contract();
    let logged = calls.iter().map(|call| LoggedCall {
        // At the mock service, all calls that charge the same customer are one task.
        operation_id: used_mock_service.then(|| Fingerprint::of(payee(&call.argument_map()))),
        ..call.grouping_facts(route)
    });
    let memberships = history::group_into_tasks(&logged.collect::<Vec<_>>());

    // The items to split are the calls themselves, so the closure has nothing to unwrap.
    let mut groups = split_into_tasks(calls, &memberships, |call| call);
    // A task with two effects would be a duplicate, which must not contradict the record's own verdict.
    if trace.verdict() != Verdict::Duplicate {
        groups = groups.into_iter().flat_map(split_between_effects).collect();
    }
    groups.into_iter().map(|calls| Task { calls, ..agent_task.clone() }).collect()
}

/// Starts a new group after each effect but the last. So "lost, charged, charged, replayed" becomes "lost, charged" and
/// "charged, replayed".
fn split_between_effects(calls: Vec<Call>) -> Vec<Vec<Call>> {
    let last_with_effect = calls.iter().rposition(|call| call.effect_count() > 0);
    let mut groups = Vec::new();
    let mut current = Vec::new();
    for (index, call) in calls.into_iter().enumerate() {
        let ends_group = call.effect_count() > 0 && Some(index) != last_with_effect;
        current.push(call);
        if ends_group {
            groups.push(std::mem::take(&mut current));
        }
    }
    groups.push(current);
    groups
}

/// All of an agent's calls as one provisional task, for [`split_by_operation`]. `None` if the agent made no call.
fn read_agent(trace: &Trace, agent: AgentId) -> Option<Task> {
    let (tool, _) = trace.tool_call_of(agent);
    let mut task = Task::new(LogFormat::SavedRun, tool.into(), Vec::new());
    task.trace_or_session_id = (trace.agents().len() > 1).then(|| agent_number(agent).into());
    let mut reader = Reader {
        trace,
        task,
        last_call_by_attempt: HashMap::new(),
        call_by_number: HashMap::new(),
        delivery_by_request: BTreeMap::new(),
        lookup_by_message: BTreeMap::new(),
    };
    for event in trace.events().iter().filter(|event| event.agent == agent) {
        reader.read(event);
    }
    if reader.task.calls.is_empty() { None } else { Some(reader.task) }
}

#[derive(Clone, Copy)]
struct DeliveryIndex {
    call: usize,
    delivery: usize,
}

/// Builds a task from one agent's events. The maps hold indices into the task's calls, deliveries and lookups.
struct Reader<'a> {
    trace: &'a Trace,
    task: Task,
    last_call_by_attempt: HashMap<u32, usize>,
    call_by_number: HashMap<u32, usize>,
    delivery_by_request: BTreeMap<MessageId, DeliveryIndex>,
    lookup_by_message: BTreeMap<MessageId, usize>,
}

fn outcome(response: Response) -> CallOutcome {
    match response {
        Response::Broken { refused: true } => CallOutcome::NotSent,
        _ => response.status().map_or(CallOutcome::ConnectionReset, CallOutcome::Status),
    }
}

impl Reader<'_> {
    fn read(&mut self, event: &Event) {
        let at = event.at.as_ms().saturating_mul(MILLISECOND_NS);
        match event.what {
            EventKind::Sent(message) => self.read_sent(at, &message),
            EventKind::Arrived(id) => self.read_arrived(at, id),
            EventKind::Committed { request, .. } => {
                if let Some(delivery) = self.delivery(request) {
                    delivery.effect_times.push(at);
                }
            }
            // If the transport resends a call that has no outcome yet, that call counts as timed out too.
            EventKind::TimedOut { attempt } | EventKind::Resending { attempt, .. } => {
                self.end_attempt(attempt, TimedOutcome { at, outcome: CallOutcome::TimedOut });
            }
            EventKind::Reported(status) => self.task.report = Some(TimedReport { at, status }),
            // A response arrived after the client had stopped waiting.
            EventKind::ArrivedToNobody(id) => {
                if let Payload::Response { to, answer, .. } = self.trace.message(id).payload
                    && let Some(index) = self.delivery_by_request.get(&to)
                    && let call = &mut self.task.calls[index.call]
                    && call.timed_out_at().is_some()
                {
                    call.late_response =
                        answer.status().map(|status| TimedOutcome { at, outcome: CallOutcome::Status(status) });
                }
            }
            EventKind::ReadFailed { lookup } => self.end_lookup(lookup, Found::Failed),
            // The service was down, so the message did not reach it after all.
            EventKind::Unheard { message } => {
                self.end_lookup(message, Found::Lost);
                if let Some(index) = self.delivery_by_request.remove(&message) {
                    self.task.calls[index.call].deliveries.pop();
                }
            }
            // These events add nothing to the calls. `agent_event!` matches events such as the agent's pauses and
            // crashes, and `any_event!` matches the listed kinds, whatever their fields.
            agent_event!()
            | any_event!(Refused | Began | Held | Failed | ServiceCrashed | Read)
            | EventKind::Stood { .. }
            | EventKind::AttemptStarted { .. }
            | EventKind::Replayed { .. }
            | EventKind::LookupTimedOut { .. }
            | EventKind::Ended { .. } => {}
        }
    }

    fn delivery(&mut self, request: MessageId) -> Option<&mut Delivery> {
        let index = self.delivery_by_request.get(&request)?;
        self.task.calls[index.call].deliveries.get_mut(index.delivery)
    }

    fn end_lookup(&mut self, lookup: MessageId, found: Found) {
        if let Some(index) = self.lookup_by_message.get(&lookup) {
            self.task.lookups[*index].found = found;
        }
    }

    /// Gives the attempt's latest call its outcome, unless that call already has one.
    fn end_attempt(&mut self, attempt: u32, end: TimedOutcome) {
        if let Some(index) = self.last_call_by_attempt.get(&attempt) {
            self.task.calls[*index].end.get_or_insert(end);
        }
    }

    fn read_sent(&mut self, at: u64, message: &Message) {
        let is_lost = message.delivery == trace::Delivery::Lost;
        match message.payload {
            // Each request is a new call, unless it is a copy that the network made.
            Payload::Request { copy_of: None, attempt, call: number, key, args } => {
                let index = self.task.calls.len();
                let previous = self.last_call_by_attempt.insert(attempt, index);
                let arguments = self.trace.args(args).map();
                self.call_by_number.insert(number, index);
                self.task.calls.push(Call {
                    sent_at: at,
                    is_logged_by_client: true,
                    key: key.map_or(LoggedKey::Absent, |key| LoggedKey::Known(self.trace.key_text(key).into())),
                    arguments: (!arguments.is_empty()).then(|| Arc::new(Arguments::from_payload(arguments.clone()))),
                    // Two calls in a row within one attempt mean that the HTTP library sent the request again.
                    is_transport_retry: previous.is_some_and(|previous| previous + 1 == index),
                    // All calls of a simulated agent belong together, so link them as if they shared an operation ID.
                    // For a real client, `split_by_operation` replaces this reason.
                    link_reason: (index > 0).then_some(LinkReason::SameOperationId),
                    ..Call::default()
                });
            }
            Payload::Response { to, answer, .. } => {
                if let Some(delivery) = self.delivery(to) {
                    delivery.responded_at = Some(at);
                    delivery.status = answer.status();
                    delivery.is_replay |= matches!(answer, Response::Success { replayed: true, .. });
                    delivery.is_response_lost = is_lost;
                }
            }
            // A read before the first call is not a check for that call's effect.
            Payload::Lookup { .. } if !self.task.calls.is_empty() => {
                self.lookup_by_message.insert(message.id, self.task.lookups.len());
                // A later event replaces `Nothing` if the lookup fails or finds an effect.
                let found = if is_lost { Found::Lost } else { Found::Nothing };
                self.task.lookups.push(Lookup { at, operation: "lookup".into(), is_by_key: false, found });
            }
            Payload::Finding { to, .. } | Payload::LookupFailed { to } if is_lost => self.end_lookup(to, Found::Lost),
            _ => {}
        }
    }

    fn read_arrived(&mut self, at: u64, id: MessageId) {
        match self.trace.message(id).payload {
            Payload::Request { call: number, .. } => {
                let Some(&call) = self.call_by_number.get(&number) else { return };
                let deliveries = &mut self.task.calls[call].deliveries;
                self.delivery_by_request.insert(id, DeliveryIndex { call, delivery: deliveries.len() });
                deliveries.push(Delivery { arrived_at: at, ..Delivery::default() });
            }
            Payload::Response { attempt, answer, .. } => {
                self.end_attempt(attempt, TimedOutcome { at, outcome: outcome(answer) });
            }
            Payload::Finding { to, found: Some(_), .. } => self.end_lookup(to, Found::Something),
            _ => {}
        }
    }
}
