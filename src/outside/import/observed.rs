//! From a task to a trace: what was seen, as the events that a run is made of.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Map, Value};

use super::task::{Call, End, Served, Task, is_success};
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Scenario, TaskId, Text, Time, key};
use crate::trace::observed::Observed;
use crate::trace::{
    Answer, ChargeId, Delivery, Event, Key, Message, MessageId, Payload, Recorder as _, Refusal, Trace, What,
};

/// The trace of a task, with the scenario that it was taken for. `source`: where it was seen.
pub fn trace(task: &Task, scenario: Scenario, source: Text) -> Trace {
    let mut writer = Writer::new(task, scenario);
    let answers: Vec<Answered> = (0..task.calls.len()).flat_map(|place| writer.follow(place)).collect();
    writer.charges();
    for answered in &answers {
        writer.answer(answered);
    }
    writer.attempts();
    writer.write(source)
}

/// The arguments of a call, as far as they are of a form that a task may have.
pub(super) fn args(map: &Map<String, Value>) -> Args {
    Args::new(map.clone()).unwrap_or_else(|_| {
        let mut plain = map.clone();
        plain.retain(|name, _| !["customer", "amountCents"].contains(&name.as_str()));
        Args::new(plain).unwrap_or_else(|_| Args::new(Map::new()).expect("no arguments are arguments"))
    })
}

/// What a refusal says; none where the status is a success or a server error.
pub(super) const fn refusal(status: u16) -> Option<Refusal> {
    match status {
        503 => Some(Refusal::Unavailable),
        100..=199 | 300..=499 => Some(Refusal::Status { status }),
        _ => None,
    }
}

/// What happens first where several things happen at one time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Arrives,
    Acts,
    Answers,
    Hears,
    GivesUp,
    Waits,
    Starts,
    Sends,
    Reports,
}

/// What comes back for a request, as far as it was seen.
struct Answered {
    /// The place of its call in the task.
    call: usize,
    /// The request that it answers.
    to: MessageId,
    /// Whether the service was seen to give it.
    by_service: bool,
    replayed: bool,
    at: u64,
    /// None where it is the news that the connection broke.
    status: Option<u16>,
    heard: Option<u64>,
}

/// What the client heard, or would have, had it not given up: which answer of the service that was, none where it came from
/// somebody else, such as a gateway; when; and its status, none where the connection broke.
pub(super) fn heard(call: &Call) -> Option<(Option<usize>, u64, Option<u16>)> {
    let late = call.late.map(|(at, status)| (at, End::Answered(status)));
    let (at, end) = late.or(call.end)?;
    let (by, status) = match end {
        End::Answered(status) => {
            let same = |served: &Served| served.may_have_said(status);
            // What the service said then, and nothing later, unless the clocks leave nothing else.
            let in_time = |served: &Served| same(served) && served.to.is_none_or(|to| to <= at);
            (call.served.iter().position(in_time).or_else(|| call.served.iter().position(same)), Some(status))
        }
        End::Broke => (None, None),
        End::TimedOut => return None,
    };
    Some((by, at.max(call.sent + 2), status))
}

/// Notes what happened, in any order, and writes it down in the order of time.
struct Writer<'a> {
    task: &'a Task,
    trace: Trace,
    origin: u64,
    /// Which attempt each call is of, and what it carries.
    carried: Vec<(u32, Option<Key>, ArgsId)>,
    /// When each charge was made, for which request, and with which key.
    charges: Vec<(u64, MessageId, Option<Key>)>,
    /// How many messages were noted. Until all are written down, each has the number under which it was noted.
    messages: u32,
    unseen: Vec<MessageId>,
    all: Vec<(u64, Rank, What)>,
}

impl<'a> Writer<'a> {
    fn new(task: &'a Task, scenario: Scenario) -> Self {
        let mut all_args = BTreeMap::from([(key::canonical(&scenario.task.args.to_value()), ArgsId::default())]);
        let mut keys = BTreeMap::new();
        let mut trace = Trace::new(Arc::new(scenario));
        let mut carried = Vec::new();
        let mut attempt = 0;
        for call in &task.calls {
            attempt += u32::from(attempt == 0 || !call.resent);
            let mut learn = |key| Key::Given(trace.learn_key(Text::new(key)));
            let key = match call.key.as_deref() {
                Some(key) => Some(*keys.entry(key).or_insert_with(|| learn(key))),
                // Each is its own: nobody knows whether they are the same.
                None => call.has_unknown_key().then(|| learn("[not known]")),
            };
            let args = Some(args(&call.args)).filter(|args| !args.map().is_empty());
            let args = args.map(|args| {
                *all_args.entry(key::canonical(&args.to_value())).or_insert_with(|| trace.learn_args(args))
            });
            carried.push((attempt, key, args.unwrap_or_default()));
        }
        let origin = task.calls.iter().map(|call| call.sent).min().unwrap_or_default();
        let (charges, unseen, all) = Default::default();
        Self { task, trace, origin, carried, charges, messages: 0, unseen, all }
    }

    /// Notes where a call went and what it did; what came back is still to be noted, since it may tell of any charge.
    fn follow(&mut self, place: usize) -> Vec<Answered> {
        let call = &self.task.calls[place];
        let key = self.carried[place].1;
        let heard = heard(call);
        let mut first = None;
        let mut answers = Vec::new();
        for (n, served) in call.served.iter().enumerate() {
            let heard = heard.filter(|(by, ..)| *by == Some(n));
            let (heard, status) = (heard.map(|(_, at, _)| at), served.status.or(heard.and_then(|(.., status)| status)));
            // Whatever the clocks say, it came after it was sent, and was done with before the answer was heard.
            let in_time = |at: u64| at.min(heard.unwrap_or(at)).max(call.sent + 1);
            let arrives = in_time(served.from);
            let to = self.ask(place, first, Some(arrives));
            first = first.or(Some(to));
            let left = served.to.or(heard).map(|at| in_time(at).max(arrives));
            let answered =
                |at| Answered { call: place, to, by_service: true, replayed: served.replayed, at, status, heard };
            answers.extend(left.filter(|_| status.is_some()).map(answered));
            // Some answer first, and act then.
            let after = |at: u64| served.to.is_some_and(|to| at > to);
            let acts = |at: u64| if after(at) { at } else { in_time(at).min(left.unwrap_or(at)) };
            self.charges.extend(served.effects.iter().map(|at| (acts(*at).max(arrives), to, key)));
        }
        let to = first.unwrap_or_else(|| self.ask(place, None, None));
        let other = heard.filter(|(by, ..)| by.is_none());
        answers.extend(other.map(|(_, at, status)| {
            let heard = Some(at);
            Answered { call: place, to, by_service: false, replayed: false, at, status, heard }
        }));
        answers
    }

    fn time(&self, at: u64) -> Time {
        Time::from_ms(at.saturating_sub(self.origin) / 1_000_000)
    }

    fn note(&mut self, at: u64, rank: Rank, what: What) {
        self.all.push((at, rank, what));
    }

    fn send(&mut self, (at, rank): (u64, Rank), arrives: Option<u64>, payload: Payload) -> MessageId {
        let id = MessageId::from_index(self.messages);
        self.messages += 1;
        let delivery = arrives.map_or(Delivery::Lost, |arrives| Delivery::Arrives(self.time(arrives)));
        let message = Message { id, agent: AgentId::default(), sent_at: self.time(at), delivery, payload };
        self.note(at, rank, What::Sent(message));
        if let Some(at) = arrives {
            let rank = if rank == Rank::Sends { Rank::Arrives } else { Rank::Hears };
            let late =
                matches!(payload, Payload::Response { call, .. } if self.task.calls[call as usize - 1].late.is_some());
            self.note(at, rank, if late { What::ArrivedToNobody(id) } else { What::Arrived(id) });
        }
        id
    }

    /// A request on its way. A call that was delivered twice crossed the wire twice.
    fn ask(&mut self, place: usize, copy_of: Option<MessageId>, arrives: Option<u64>) -> MessageId {
        let (attempt, key, args) = self.carried[place];
        let call = index(place + 1);
        let payload = Payload::Request { attempt, call, copy_of, key, args };
        let id = self.send((self.task.calls[place].sent, Rank::Sends), arrives, payload);
        self.unseen.extend(Some(id).filter(|_| arrives.is_none()));
        id
    }

    fn answer(&mut self, answered: &Answered) {
        let Answered { call, to: request, by_service, at, status, heard, .. } = *answered;
        let (said, did) = match status.map(|status| (status, refusal(status))) {
            None => (Answer::Broken { refused: false }, None),
            Some((_, Some(refusal))) => (Answer::Refused(refusal), Some(What::Refused { refusal, request })),
            Some((status, None)) if is_success(status) => self.success(answered),
            Some(_) => (Answer::Error { replayed: false }, Some(What::Failed { request, replayed: false })),
        };
        if let Some(did) = did.filter(|_| by_service) {
            self.note(at, Rank::Acts, did);
        }
        let payload =
            Payload::Response { to: request, attempt: self.carried[call].0, call: index(call + 1), answer: said };
        let id = self.send((at, Rank::Answers), heard, payload);
        let is_whole = by_service && heard.is_some() || status.is_none();
        self.unseen.extend(Some(id).filter(|_| !is_whole));
    }

    /// What a success says, and what the service did for it besides. A repeat speaks of what was made before: with its key,
    /// or else last. Where neither an effect nor a repeat was seen, it names nothing.
    fn success(&self, answered: &Answered) -> (Answer, Option<What>) {
        let Answered { call, to: request, by_service, replayed, at, .. } = *answered;
        let made = &self.charges[..self.charges.partition_point(|(when, ..)| *when <= at)];
        let charge = |place: usize| Some(ChargeId::from_index(index(place)));
        if let Some(own) = made.iter().position(|(_, of, _)| *of == request).filter(|_| by_service) {
            return (Answer::Success { charge: charge(own), replayed: false }, None);
        }
        let key = self.carried[call].1;
        let same = made.iter().position(|(.., other)| key.is_some() && *other == key);
        match same.or_else(|| made.len().checked_sub(1)).filter(|_| replayed).map(charge) {
            Some(charge) => (Answer::Success { charge, replayed: true }, Some(What::Replayed { charge, request })),
            None => (Answer::Success { charge: None, replayed: false }, None),
        }
    }

    /// Charges are numbered as they come.
    fn charges(&mut self) {
        self.charges.sort_by_key(|(at, ..)| *at);
        for (n, (at, request, key)) in self.charges.clone().into_iter().enumerate() {
            let charge = ChargeId::from_index(index(n));
            let task = TaskId::default();
            self.note(at, Rank::Acts, What::Committed { charge, request, key, task, nth: None, earlier: false });
        }
    }

    fn attempts(&mut self) {
        let task = self.task;
        for (place, call) in task.calls.iter().enumerate() {
            let (attempt, key, _) = self.carried[place];
            let next = task.calls.get(place + 1);
            if place == 0 || !call.resent {
                self.note(call.sent, Rank::Starts, What::AttemptStarted { attempt, key, times_out_at: None });
            }
            let Some((at, end)) = call.end else { continue };
            // Where its start was not seen, it has begun all the same.
            let at = at.max(call.sent + 2);
            if let Some(again) = next.filter(|next| next.resent) {
                // Some do not wait for the end of the first.
                if at <= again.sent {
                    self.note(at, Rank::Waits, What::Resending { attempt, until: self.time(again.sent) });
                }
                continue;
            }
            if end == End::TimedOut {
                self.note(at, Rank::GivesUp, What::TimedOut { attempt });
            }
            if let Some(next) = next.filter(|next| at < next.sent && next.by_client) {
                self.note(at, Rank::Waits, What::Paused { until: self.time(next.sent) });
            }
        }
        if let Some((at, report)) = task.report {
            // The report comes after all that led to it, whatever the clocks say.
            let led = task.calls.iter().filter_map(Call::over).max();
            self.note(at.max(led.unwrap_or_default()), Rank::Reports, What::Reported(report));
        }
    }

    fn write(mut self, source: Text) -> Trace {
        let mut all = std::mem::take(&mut self.all);
        all.sort_by_key(|(at, rank, _)| (*at, *rank));
        // Messages are numbered as they were sent.
        let mut numbers = vec![MessageId::from_index(0); self.messages as usize];
        let sent =
            all.iter().filter_map(|(.., what)| if let What::Sent(message) = what { Some(message.id) } else { None });
        sent.zip(0..).for_each(|(id, n)| numbers[id.index()] = MessageId::from_index(n));
        let renumber = |id: &mut MessageId| *id = numbers[id.index()];
        let end = all.last().map(|(at, ..)| (*at, Rank::Reports, What::Ended { never_landed: 0 }));
        for (at, _, mut what) in all.into_iter().chain(end) {
            what.message_mut().map(renumber);
            if let What::Sent(Message { payload, .. }) = &mut what
                && let Payload::Request { copy_of: Some(of), .. } | Payload::Response { to: of, .. } = payload
            {
                renumber(of);
            }
            let at = self.time(at);
            self.trace.record(Event { at, agent: AgentId::default(), what });
        }
        self.unseen.iter_mut().for_each(renumber);
        self.unseen.sort_unstable();
        let notes = self.task.notes.iter().map(|note| Text::new(note)).collect();
        let ledger_known = self.task.effects.are_known();
        let report_known = self.task.report.is_some();
        let unseen = self.unseen;
        let promise_known = false;
        let seen = Observed { ledger_known, report_known, promise_known, unseen, notes, ..Observed::whole(source) };
        self.trace.observe(seen);
        self.trace
    }
}

/// A place as what is counted in traces.
fn index(place: usize) -> u32 {
    u32::try_from(place).unwrap_or(u32::MAX)
}
