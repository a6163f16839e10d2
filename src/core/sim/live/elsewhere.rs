//! A live run whose service is elsewhere: a real one, that is handed each request when it arrives, and whose answers come
//! in when they do. The faults are the run's own.

use std::collections::{BTreeMap, BTreeSet};

use super::{Entry, Live, Name, Outgoing};
use crate::model::fault::ServiceOutcome;
use crate::model::json::plain;
use crate::model::{AgentId, TaskId};
use crate::trace::{Answer, ChargeId, MessageId, Refusal, What};

const MAY_HAVE_DONE: &str = "The service failed on a request, or did not answer it, and may have done it all the same.";
const MAY_REPEAT: &str = "The service succeeded again on one key, and did not say that this was a repeat: it may have done the \
    same twice, or not.";
const UNCLEAR: &str = "Whether the service did what it was asked for, or did the same twice, is not known: it gave the same \
    answer to the same request again, or a redirect (301, 302).";

const OTHERS_MAY_ORDER: &str = "A charge came while nothing was in hand that lacked one: if anybody else orders at the service \
    meanwhile, it may be theirs.";
const MAY_BE_TRIED_AGAIN: &str = "A request that failed for its client took effect, and so did a later one that asks for something \
    else: whether that is another task, or a second attempt at the same in other words, is not known.";
const MAY_BE_OF_OTHERS: &str = "Some of what was made late may be of one request or of another: for which of them it was made, and \
    whether for one of them twice, is not known.";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Served {
    Done,
    /// That as well, and its answer is none that the same request had before.
    New,
    /// So it seems: the answer is the same that the same request had before, or a redirect.
    Unclear,
    /// It knows the request, and says again what came of it.
    Replayed,
    Refused(Refusal),
    /// It failed, or its answer never came.
    Failed,
}

impl Served {
    pub const fn is_success(self) -> bool {
        matches!(self, Self::Done | Self::New | Self::Unclear)
    }
}

impl Live {
    #[must_use]
    pub fn served_elsewhere(mut self, is_counted: bool) -> Self {
        self.book.trace.amend(|observed| observed.promise_known = false);
        Self { elsewhere: Some(BTreeMap::new()), is_counted, ..self }
    }

    /// How many requests the service elsewhere works on.
    pub fn at_work(&self) -> usize {
        self.elsewhere.as_ref().map_or(0, BTreeMap::len)
    }

    /// For how many requests no charge was counted, and the service elsewhere may have made one: it may have been no order, or
    /// the charge is still to come.
    pub const fn owed(&self) -> usize {
        self.owed.len()
    }

    /// Whether more may come for what was answered with a success, or may have been done.
    pub fn may_grow(&self) -> bool {
        !(self.owed.is_empty() && self.repeats.is_empty())
    }

    /// Takes down what a success says to a request in work and what that names, both hashed. Whether the same was said before
    /// to what asks for the same, or has the same key.
    pub fn said_before(&mut self, request: MessageId, said: u64, named: Option<u64>) -> bool {
        let Some(call) = self.elsewhere.as_ref().and_then(|at_work| at_work.get(&request.number()).copied()) else {
            return false;
        };
        self.named.extend(named.map(|named| (call, named)));
        self.names_of(call).into_iter().fold(false, |before, name| before | !self.said.insert((name, said)))
    }

    /// Whether successes tell of more than was counted: of several things for a task that has fewer charges, or of anything
    /// where there is none.
    pub fn tells_of_more(&self) -> bool {
        let mut named: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
        for (call, name) in &self.named {
            if let Some(task) = self.charged_task(*call) {
                named.entry((task, self.kind(*call))).or_default().insert(*name);
            }
        }
        named.iter().any(|((task, _), names)| names.len() > self.charged_each()[task.index()] as usize)
            || (self.charges().is_empty() && self.owed.iter().any(|(.., is_open)| !is_open))
    }

    /// What a call has in common with others of its kind: its tool, or method and path, without what may number the task.
    fn kind(&self, call: u32) -> String {
        let tool = self.book.trace.args(self.state.calls[call as usize - 1].args).map().get("tool").map(plain);
        let is_said = |part: &&str| !part.contains(|letter: char| letter.is_ascii_digit());
        tool.unwrap_or_default().split('/').filter(is_said).collect()
    }

    /// Takes down where a client may have tried again in other words what had failed: each of the two has taken effect.
    pub fn mind_new_words(&mut self) {
        let task_of = |(call, is_done, _): &(u32, bool, usize)| self.charged_task(*call).filter(|_| *is_done);
        let done: BTreeSet<TaskId> = self.ended.iter().filter_map(task_of).collect();
        // The last call of each kind that began a task.
        let mut began = BTreeMap::new();
        let mut tasks = BTreeSet::new();
        for (place, call) in (1..=self.calls()).zip(1..) {
            if self.charged_task(call).is_some_and(|task| tasks.insert(task)) {
                began.insert(self.kind(call), place);
            }
        }
        let is_left = |(call, _, then): &(u32, bool, usize)| {
            let task = self.charged_task(*call).filter(|task| !done.contains(task));
            task.is_some() && began.get(&self.kind(*call)).is_some_and(|last| last > then)
        };
        if self.ended.iter().any(is_left) {
            self.mind(MAY_BE_TRIED_AGAIN, true);
        }
    }

    /// What the service elsewhere did with a request, and how many charges it made meanwhile; none where nobody counted, and
    /// its answer alone has to tell, or a later count. Whether it is its own answer that now goes to the client, and not one
    /// of a fault.
    pub fn served(&mut self, request: MessageId, made: Option<u32>, served: Served) -> bool {
        let Some(call) = self.elsewhere.as_mut().and_then(|elsewhere| elsewhere.remove(&request.number())) else {
            return false;
        };
        let agent = AgentId::default();
        let pending = self.state.calls[call as usize - 1];
        let is_done = served.is_success();
        // A success is a charge. To a key that came before it may be the same answer again: few services say which.
        let may_repeat = is_done && self.has_charged_key(call);
        let known = made.or((is_done && served != Served::Unclear && !may_repeat && !self.is_counted).then_some(1));
        if known.is_none() && !self.is_counted {
            let failed = if is_done { UNCLEAR } else { MAY_HAVE_DONE };
            self.mind(if may_repeat { MAY_REPEAT } else { failed }, true);
        }
        let made = known.unwrap_or_default();
        self.made(request, call, made, false);
        if made == 0 && served == Served::Replayed && self.was_made_unseen(call) {
            self.made(request, call, 1, true);
            self.mind(
                "The service knew a request from before, maybe from another run: what it had made counts.",
                false,
            );
        }
        let charge = self.charge_told(call, served).filter(|_| known.is_some() || self.is_counted);
        if self.is_counted && if is_done { charge.is_none() } else { known.is_none() } {
            self.owed.push((request, call, known.is_none()));
        } else if self.is_counted && is_done && made == 0 {
            self.repeats.push_back((request, call, true));
        }
        // A new answer is no repeat of another: what it tells of may still come.
        let charge = charge.filter(|_| made > 0 || served != Served::New);
        self.last_elsewhere = Some((request, call, false));
        let mut own = false;
        self.step(call, |run| {
            let outcome = run.service_outcome(pending);
            if outcome == ServiceOutcome::Crash {
                return run.record(agent, What::ServiceCrashed { request, key_recorded: false });
            }
            own = outcome != ServiceOutcome::ErrorAfter;
            let answer = match served {
                Served::Refused(refusal) if own => return run.refuse(agent, request, call, refusal),
                // It may have made nothing, and nothing may have been asked for: a login is a request as well.
                Served::Done | Served::New | Served::Unclear | Served::Replayed if own => {
                    Answer::Success { charge, replayed: made == 0 && charge.is_some() }
                }
                _ => Answer::Error { replayed: false },
            };
            match answer {
                Answer::Success { replayed: true, .. } => run.record(agent, What::Replayed { charge, request }),
                Answer::Error { .. } => run.record(agent, What::Failed { request, replayed: false }),
                _ => {}
            }
            run.send_response(agent, request, pending, answer);
        });
        self.land(self.now);
        self.tell_over(call);
        own
    }

    /// The service elsewhere turns out to have made more charges than was known: they are those of the requests that may
    /// have made one, each task having one before any has two, or else of the request that it answered last.
    pub fn made_late(&mut self, made: u32) {
        let Some(last) = self.last_elsewhere else { return };
        let mut late = BTreeSet::new();
        let mut is_doubtful = false;
        for _ in 0..made {
            let owed = (0..self.owed.len()).min_by_key(|place| {
                let (_, call, is_open) = self.owed[*place];
                (self.charged_task(call).is_some(), !is_open)
            });
            let owed = owed.map(|place| self.owed.remove(place)).or_else(|| self.repeats.pop_front());
            if owed.is_none() {
                self.mind(OTHERS_MAY_ORDER, false);
            }
            let (request, call, is_open) = owed.unwrap_or(last);
            // It may as well be a second one of whoever had one.
            is_doubtful |= !is_open && self.charged_task(call).is_none() && !self.charges().is_empty();
            self.made(request, call, 1, false);
            late.extend(self.charged_task(call));
        }
        let mut left = self.owed.iter().filter_map(|(_, call, _)| self.charged_task(*call));
        if is_doubtful || left.any(|task| late.iter().any(|other| *other != task)) {
            self.mind(MAY_BE_OF_OTHERS, true);
        }
    }

    fn made(&mut self, request: MessageId, call: u32, charges: u32, earlier: bool) {
        let agent = AgentId::default();
        let pending = self.state.calls[call as usize - 1];
        self.book.earlier = earlier;
        for _ in 0..charges {
            self.step(call, |run| {
                run.commit(agent, request, pending);
            });
        }
    }

    /// Whether the service may take two calls for the same: by their keys or, where there is none, by their arguments.
    fn is_repeat(&self, call: u32, other: u32) -> bool {
        let [call, other] = [call, other].map(|call| self.state.calls[call as usize - 1]);
        call.key == other.key && (call.key.is_some() || call.args == other.args)
    }

    /// Whether what the service knows was made before this run, or for a request whose answer did not tell of it: no charge
    /// is known, and none is to come, since nothing else of that kind is in work.
    fn was_made_unseen(&self, call: u32) -> bool {
        let at_work = self.elsewhere.iter().flat_map(BTreeMap::values).copied();
        !self.charges().iter().map(|entry| entry.call).chain(at_work).any(|other| self.is_repeat(call, other))
    }

    /// The charge of which an answer tells: the last that was made for the call or, where that has a key or the service says
    /// that it knows it, for one of which it is a repeat.
    fn charge_told(&self, call: u32, served: Served) -> Option<ChargeId> {
        let is_known = served == Served::Replayed || self.state.calls[call as usize - 1].key.is_some();
        let is_told = |entry: &&Entry| entry.call == call || (is_known && self.is_repeat(call, entry.call));
        self.charges().iter().rev().find(is_told).map(|entry| entry.charge)
    }

    /// Whether a success for a request in work may tell of what was made before, under the same key.
    pub fn may_repeat(&self, request: MessageId) -> bool {
        let call = self.elsewhere.as_ref().and_then(|at_work| at_work.get(&request.number()));
        call.is_some_and(|call| self.has_charged_key(*call))
    }

    fn has_charged_key(&self, call: u32) -> bool {
        self.state.calls[call as usize - 1].key.is_some_and(|key| self.tasks.contains_key(&Name::Key(key)))
    }

    /// A request reaches the service.
    pub(super) fn hand_over(&mut self, agent: AgentId, message: MessageId, call: u32) {
        let pending = self.state.calls[call as usize - 1];
        let mut goes = false;
        self.step(call, |run| {
            run.record(agent, What::Arrived(message));
            let outcome = run.service_outcome(pending);
            if run.turned_away(agent, message, pending, outcome) {
                return;
            }
            if outcome == ServiceOutcome::ErrorBefore {
                run.record(agent, What::Failed { request: message, replayed: false });
                return run.send_response(agent, message, pending, Answer::Error { replayed: false });
            }
            goes = true;
        });
        if goes && let Some(elsewhere) = &mut self.elsewhere {
            elsewhere.insert(message.number(), call);
            self.last_elsewhere.get_or_insert((message, call, false));
            self.outgoing.push_back(Outgoing::Work { call, request: message });
        }
        self.tell_over(call);
    }

    /// Whether anything of a call is on the wire or in work.
    pub(super) fn is_under_way(&self, call: u32) -> bool {
        self.state.queue.holds_call(call) || self.elsewhere.as_ref().is_some_and(|at| at.values().any(|of| *of == call))
    }

    /// Tells that a call is over, where the service is elsewhere.
    pub(super) fn tell_over(&mut self, call: u32) {
        if self.elsewhere.is_some() && !self.open.contains_key(&call) && !self.is_under_way(call) {
            self.outgoing.push_back(Outgoing::Over { call });
        }
    }
}
