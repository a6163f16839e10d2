//! Takes each guarded request from its arrival to its reply.
//!
//! # Terms
//!
//! | Term | Meaning |
//! |---|---|
//! | request | One `tools/call` message from the client. It is [`Pending`] until it has a reply. |
//! | call | One operation in the journal, which all guards share. Several requests can wait for one call. |
//! | send | One message to the server, named by a [`Ticket`]. Only `--trust-keys` or a continued call makes two. |
//! | attempt | The number of a request among those of its call. Only the reply to the latest attempt counts as seen. |
//! | binding | The link from a request to the call that it waits for. See [`Binding`]. |
//! | receipt | What the client learns from a reply. It is recorded once the reply is written. See [`Receipt`]. |
//! | doubt | An earlier call that a request may repeat. An [`Obstacle`] adds the text that a warning quotes. |
//!
//! # Example
//!
//! A client sends an email, times out and retries:
//!
//! 1. Request 1 arrives. [`Coordinator::submit`] finds no earlier call, records call 7 and returns [`Action::Send`].
//!    Request 1 is bound to call 7 as its sender.
//! 2. The client cancels request 1 at its timeout. [`Coordinator::cancel`] drops the request and records that the
//!    client gave up. The server is not told, so call 7 keeps running.
//! 3. Request 2 has the same arguments. `submit` finds call 7, and the rule for sharing allows a join. Request 2 is
//!    bound to call 7 as attempt 2, and nothing is sent.
//! 4. The server responds. [`Coordinator::finish`] records the success and returns [`Action::Reply`] for request 2.
//! 5. The proxy writes the reply and passes its receipt to [`Coordinator::confirm`]. Call 7 now counts as seen, so a
//!    third request with those arguments is a new email.
//!
//! If another write had been sent before step 3, request 2 would still wait, but `finish` would not answer it. The next
//! [`Coordinator::poll`] would decide on it again, and reply with a warning that shows the result.
//!
//! The coordinator returns an [`Action`] only after the journal has recorded it. The caller passes in the time, and
//! `M`, its own form of a request.

mod admission;
mod binding;
mod delivery;
#[cfg(test)]
mod exploration;
mod interface;
mod resolution;
mod tasks;

use std::collections::VecDeque;

use self::admission::Step;
use self::binding::{Binding, Role};
use self::interface::Content;
pub(super) use self::interface::{Action, Answer, Citation, Obstacle, Reason, Receipt, Settings, TaskEnd, Ticket};
pub(super) use self::resolution::SubjectStatus;
use super::decision::Call;
use super::record::{CallId, Change, Outcome, Timestamp};
use super::store::{self, Durability, Store, Table, Target, Update};

/// A request without a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending<M> {
    id: String,
    message: M,
    call: Call,
    /// When the client is presumed to give up. 0 once it has left.
    deadline: Timestamp,
    is_past_deadline: bool,
    /// `None` until it is sent or joins a call.
    binding: Option<Binding>,
}

impl<M> Pending<M> {
    fn is_bound_to(&self, call: CallId) -> bool {
        self.binding.is_some_and(|binding| binding.ticket.call == call)
    }

    fn reply(self, answer: Answer, content: Content) -> Action<M> {
        let receipt = Receipt { request: self.id, deadline: self.deadline, content };
        Action::Reply { message: self.message, answer, receipt }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Coordinator<M> {
    settings: Settings,
    pending: Vec<Pending<M>>,
    /// The latest replies with their times, in case a cancellation shows that the client did not read one.
    receipts: VecDeque<(Receipt, Timestamp)>,
    /// Updates that the journal could not take. No call is admitted until it has.
    backlog: Vec<Update>,
    /// Whether the journal has yet to learn that an unguarded write, as to an idempotent tool, was sent or has ended.
    has_unrecorded_write: bool,
}

impl<M: Clone> Coordinator<M> {
    pub(super) const fn new(settings: Settings) -> Self {
        Self {
            settings,
            pending: Vec::new(),
            receipts: VecDeque::new(),
            backlog: Vec::new(),
            has_unrecorded_write: false,
        }
    }

    pub(super) const fn pending_count(&self) -> usize {
        self.pending.len()
    }

    /// The requests that wait for the result of a call.
    pub(super) fn waiting_for(&self, call: CallId) -> impl Iterator<Item = &M> {
        self.pending.iter().filter(move |pending| pending.is_bound_to(call)).map(|pending| &pending.message)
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
        self.advance(store, Pending { id, message, call, deadline, is_past_deadline: false, binding: None }, now)
    }

    /// Reconsiders the waiting requests. Time, another process or a person may have changed their situation.
    pub(super) fn poll(&mut self, store: &mut impl Store, now: Timestamp) -> Vec<Action<M>> {
        self.pass_deadlines(store, now);
        std::mem::take(&mut self.pending).into_iter().filter_map(|pending| self.advance(store, pending, now)).collect()
    }

    fn advance(&mut self, store: &mut impl Store, mut pending: Pending<M>, now: Timestamp) -> Option<Action<M>> {
        let settings = self.settings;
        let step = match pending.binding {
            // The server has this request, and `finish` will handle its response.
            Some(Binding { role: Role::Sender, .. }) => Ok(Step::Wait),
            _ => {
                self.transaction(store, Durability::PowerLoss, |table| admission::step(table, &pending, settings, now))
            }
        };
        let mut action = None;
        match step {
            Ok(Step::Reply(answer, content)) => return Some(pending.reply(answer, content)),
            // The journal has failed. A request that already waits for a call goes on waiting instead.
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
        let state = outcome.state();
        let is_answered = |binding: Binding| {
            binding.is_ended_by(ticket, state) && (response.is_none() || binding.takes_response(state))
        };
        let answered: Vec<_> =
            self.pending.extract_if(.., |pending| pending.binding.is_some_and(is_answered)).collect();

        // The next poll decides anew on the requests that may not take the response.
        for binding in self.pending.iter_mut().filter_map(|pending| pending.binding.as_mut()) {
            if binding.role == Role::Sender && binding.is_ended_by(ticket, state) {
                binding.role = Role::FormerSender;
            }
        }

        // If no client waits, the journal has the only copy of the result, so it must reach the disk.
        let is_awaited = answered.iter().any(|pending| now < pending.deadline);
        let durability = if is_awaited { Durability::ProcessCrash } else { Durability::PowerLoss };
        let update = Update::of_call(ticket.call, Change::Finish { send: Some(ticket.send), outcome });
        self.record(store, durability, [Update { response: response.map(str::to_owned), ..update }]);

        let mut replies = Vec::new();
        for pending in answered {
            let Some(binding) = pending.binding else { continue };
            let answer = match response {
                Some(response) if binding.role == Role::Sender => Answer::Response(response.to_owned()),
                Some(response) => Answer::Joined(binding.citation(), response.to_owned()),
                None => Answer::NoResponse(binding.citation()),
            };
            replies.push(pending.reply(answer, binding.content(state)));
        }
        replies
    }

    /// Records that a write which is not guarded is about to be sent, or has ended.
    pub(super) fn note_other_write(&mut self, store: &mut impl Store) {
        self.has_unrecorded_write = true;
        self.record(store, Durability::PowerLoss, []);
    }

    /// Records that a write which is not guarded has succeeded.
    pub(super) fn note_success(&mut self, store: &mut impl Store, sent_at: Timestamp) {
        let change = Change::LaterWrite { directory: Some(self.settings.client.directory), sent_at };
        self.record_unless_behind(store, Update::new(Target::Held, change));
    }

    /// Drops the update if there is a backlog, which a client could otherwise grow without limit, as by polling a task.
    /// Use it only for updates whose loss makes the guard more cautious.
    fn record_unless_behind(&mut self, store: &mut impl Store, update: Update) {
        if self.backlog.is_empty() {
            self.record(store, Durability::ProcessCrash, [update]);
        }
    }

    fn record(&mut self, store: &mut impl Store, durability: Durability, updates: impl IntoIterator<Item = Update>) {
        self.backlog.extend(updates);
        if !self.backlog.is_empty() || self.has_unrecorded_write {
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
            if self.has_unrecorded_write {
                table.supersede_all_but(None)?;
            }
            self.backlog.iter().try_for_each(|update| table.update(update))?;
            work(table)
        })?;
        self.backlog.clear();
        self.has_unrecorded_write = false;
        Ok(result)
    }
}
