//! Takes each guarded request from its arrival to its reply.
//!
//! It returns [`Action`]s only after the journal has recorded them. The caller passes in the time, and `M`, its own form
//! of a request.

mod admission;
#[cfg(test)]
mod exploration;
mod interface;

use std::collections::VecDeque;

use self::admission::Step;
use self::interface::Content;
pub(super) use self::interface::{Action, Answer, Receipt, Settings, TaskEnd, Ticket};
use super::decision::Call;
use super::record::{BRIEF_RETENTION, CallId, Change, Outcome, Timestamp};
use super::store::{self, Durability, Store, Table, Target, Update};

/// How many replies are remembered, in case a cancellation crosses one.
const RECEIPTS_MAX: usize = 256;

/// A request without a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending<M> {
    id: String,
    message: M,
    call: Call,
    /// 0 once the client has given up.
    deadline: Timestamp,
    /// `None` until it is sent or joins a call.
    binding: Option<Binding>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Binding {
    ticket: Ticket,
    attempt: u32,
    is_sender: bool,
}

impl Binding {
    const fn content(self, is_success: bool) -> Content {
        Content::Result { target: Target::Call(self.ticket.call), attempt: Some(self.attempt), is_success }
    }

    const fn give_up(self) -> Update {
        Update::of_call(self.ticket.call, Change::GiveUp { attempt: Some(self.attempt) })
    }
}

impl<M> Pending<M> {
    fn reply(self, answer: Answer, content: Content) -> Action<M> {
        let receipt = Receipt { request: self.id, deadline: self.deadline, content };
        Action::Reply { message: self.message, answer, receipt }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Coordinator<M> {
    settings: Settings,
    pending: Vec<Pending<M>>,
    receipts: VecDeque<(Receipt, Timestamp)>,
    /// Updates that the journal could not take. No call is admitted until it has.
    backlog: Vec<Update>,
}

impl<M: Clone> Coordinator<M> {
    pub(super) const fn new(settings: Settings) -> Self {
        Self { settings, pending: Vec::new(), receipts: VecDeque::new(), backlog: Vec::new() }
    }

    pub(super) const fn pending_count(&self) -> usize {
        self.pending.len()
    }

    /// The requests that wait for the result of a call.
    pub(super) fn waiting_for(&self, call: CallId) -> impl Iterator<Item = &M> {
        let is_bound = move |pending: &&Pending<M>| pending.binding.is_some_and(|binding| binding.ticket.call == call);
        self.pending.iter().filter(is_bound).map(|pending| &pending.message)
    }

    /// Takes a new request with the JSON-RPC id `id`.
    pub(super) fn submit(
        &mut self,
        store: &mut impl Store,
        id: String,
        message: M,
        call: Call,
        now: Timestamp,
    ) -> Option<Action<M>> {
        let deadline = call.arrived_at + self.settings.client_timeout;
        self.advance(store, Pending { id, message, call, deadline, binding: None }, now)
    }

    /// Reconsiders the waiting requests. Time, another process or a person may have changed their situation.
    pub(super) fn poll(&mut self, store: &mut impl Store, now: Timestamp) -> Vec<Action<M>> {
        self.give_up(store, now);
        std::mem::take(&mut self.pending).into_iter().filter_map(|pending| self.advance(store, pending, now)).collect()
    }

    fn advance(&mut self, store: &mut impl Store, mut pending: Pending<M>, now: Timestamp) -> Option<Action<M>> {
        let settings = self.settings;
        let step = match pending.binding {
            Some(Binding { is_sender: true, .. }) => Ok(Step::Wait),
            _ => {
                self.transaction(store, Durability::PowerLoss, |table| admission::step(table, &pending, settings, now))
            }
        };
        let mut action = None;
        match step {
            Ok(Step::Reply(answer, content)) => return Some(pending.reply(answer, content)),
            Err(error) if pending.binding.is_none() => {
                return Some(pending.reply(Answer::Unavailable(error.to_string()), Content::Nothing));
            }
            Ok(Step::Wait) | Err(_) => {}
            Ok(Step::Join(binding)) => pending.binding = Some(binding),
            Ok(Step::Send { binding, arguments, key }) => {
                pending.binding = Some(binding);
                action =
                    Some(Action::Send { message: pending.message.clone(), ticket: binding.ticket, arguments, key });
            }
        }
        self.pending.push(pending);
        action
    }

    /// Takes the response to a send, or `None` if there will be none. The client gets it even if the journal fails.
    pub(super) fn finish(
        &mut self,
        store: &mut impl Store,
        ticket: Ticket,
        outcome: Outcome,
        response: Option<&str>,
        now: Timestamp,
    ) -> Vec<Action<M>> {
        let is_success = outcome == Outcome::Success;
        // An error says nothing about a later send.
        let is_answered =
            |binding: Binding| binding.ticket.call == ticket.call && (is_success || binding.ticket.send == ticket.send);
        let answered: Vec<_> =
            self.pending.extract_if(.., |pending| pending.binding.is_some_and(is_answered)).collect();
        let is_awaited = answered.iter().any(|pending| now < pending.deadline);
        let durability = if is_awaited { Durability::ProcessCrash } else { Durability::PowerLoss };
        let update = Update::of_call(ticket.call, Change::Finish { send: Some(ticket.send), outcome });
        self.record(store, durability, [Update { response: response.map(str::to_owned), ..update }]);

        let reply = |pending: Pending<M>| {
            let binding = pending.binding?;
            let answer = match response {
                Some(response) if binding.is_sender => Answer::Response(response.to_owned()),
                Some(response) => Answer::Joined(ticket.call, response.to_owned()),
                None => Answer::NoResponse(ticket.call),
            };
            Some(pending.reply(answer, binding.content(is_success)))
        };
        answered.into_iter().filter_map(reply).collect()
    }

    /// Records that the client asked about a task, which is still running.
    pub(super) fn poll_task(&mut self, store: &mut impl Store, task: String, now: Timestamp) {
        // A client polls without limit, and the backlog must not grow with it.
        if self.backlog.is_empty() {
            let Settings { process, client_timeout, .. } = self.settings;
            let overdue_at = self.settings.overdue_at(now);
            let change = Change::PollTask { process, deadline: now + client_timeout, overdue_at };
            self.record(
                store,
                Durability::ProcessCrash,
                [Update { target: Target::Task(task), change, response: None }],
            );
        }
    }

    /// Records that the client no longer waits for a task.
    pub(super) fn abandon_task(&mut self, store: &mut impl Store, task: String) {
        let update = Update { target: Target::Task(task), change: Change::GiveUp { attempt: None }, response: None };
        if !self.backlog.contains(&update) {
            self.record(store, Durability::PowerLoss, [update]);
        }
    }

    /// Takes the end of a task. Returns the receipt for the reply to `request`, which asked about it.
    pub(super) fn finish_task(
        &mut self,
        store: &mut impl Store,
        task: String,
        end: TaskEnd,
        request: String,
        arrived_at: Timestamp,
    ) -> Receipt {
        let target = Target::Task(task);
        let content =
            Content::Result { target: target.clone(), attempt: None, is_success: end.outcome == Outcome::Success };
        let change = Change::Finish { send: None, outcome: end.outcome };
        self.record(store, Durability::ProcessCrash, [Update { target, change, response: Some(end.response) }]);
        Receipt { request, deadline: arrived_at + self.settings.client_timeout, content }
    }

    /// Records that a reply was written, starting at `at`.
    pub(super) fn confirm(&mut self, store: &mut impl Store, receipt: Receipt, at: Timestamp) {
        if at >= receipt.deadline {
            return;
        }
        self.record(store, Durability::ProcessCrash, receipt.delivery(self.settings.process, at));
        if self.receipts.len() == RECEIPTS_MAX {
            self.receipts.pop_front();
        }
        self.receipts.push_back((receipt, at));
    }

    /// Records that the client did not learn what the receipt describes.
    pub(super) fn retract(&mut self, store: &mut impl Store, receipt: &Receipt) {
        self.record(store, Durability::PowerLoss, receipt.loss());
    }

    /// Takes a cancellation. Returns whether it names a guarded request.
    pub(super) fn cancel(&mut self, store: &mut impl Store, request: &str, now: Timestamp) -> bool {
        if let Some(index) = self.pending.iter().position(|pending| pending.id == request) {
            let binding = self.pending.remove(index).binding;
            self.record(store, Durability::PowerLoss, binding.map(Binding::give_up));
            return true;
        }
        let Some((receipt, at)) = self.take_receipt(request) else { return false };
        // The cancellation crossed the reply, which the client then ignores.
        if now < at + BRIEF_RETENTION {
            self.retract(store, &receipt);
        }
        true
    }

    /// Forgets the reply to an earlier request, if the client uses its id again.
    pub(super) fn reuse_id(&mut self, request: &str) {
        self.take_receipt(request);
    }

    fn take_receipt(&mut self, request: &str) -> Option<(Receipt, Timestamp)> {
        let index = self.receipts.iter().position(|(receipt, _)| receipt.request == request)?;
        self.receipts.remove(index)
    }

    /// Gives up on every request. Those that were sent still get their reply, in case the client reads on.
    pub(super) fn disconnect(&mut self, store: &mut impl Store) {
        self.pending.retain(|pending| pending.binding.is_some());
        self.give_up(store, Timestamp::MAX);
    }

    /// Records, once for each request with a deadline up to `limit`, that the client no longer waits.
    fn give_up(&mut self, store: &mut impl Store, limit: Timestamp) {
        let mut updates = Vec::new();
        for pending in self.pending.iter_mut().filter(|pending| (1..=limit).contains(&pending.deadline)) {
            pending.deadline = 0;
            updates.extend(pending.binding.map(Binding::give_up));
        }
        self.record(store, Durability::PowerLoss, updates);
    }

    fn record(&mut self, store: &mut impl Store, durability: Durability, updates: impl IntoIterator<Item = Update>) {
        self.backlog.extend(updates);
        if !self.backlog.is_empty() {
            _ = self.transaction(store, durability, |_| Ok(()));
        }
    }

    fn transaction<T>(
        &mut self,
        store: &mut impl Store,
        durability: Durability,
        work: impl FnOnce(&mut dyn Table) -> store::Result<T>,
    ) -> store::Result<T> {
        let result = store.transaction(durability, |table| {
            self.backlog.iter().try_for_each(|update| table.update(update))?;
            work(table)
        })?;
        self.backlog.clear();
        Ok(result)
    }
}
