//! `retryscope guard` stands between an MCP client and its server. The coordinator takes each of the client's writes
//! from its arrival to its reply, and tells the proxy, which owns the pipes, what to send.
//!
//! A *request* is one message from the client. A request and its retries belong to one *call* in the journal, a
//! database that all guards share. For example, a client sends an email, times out and retries:
//!
//! 1. Request 1 arrives. [`Coordinator::submit`] finds no earlier call, records call 7 and returns [`Action::Send`].
//!    Request 1 is *bound* to call 7 as its sender.
//! 2. The client cancels request 1 at its timeout. [`Coordinator::cancel`] drops the request and records that the
//!    client gave up. The server is not told, so call 7 keeps running.
//! 3. Request 2 has the same arguments. `submit` finds that call 7 is still running. Request 2 *joins* it: the request
//!    is bound to call 7 too, and nothing is sent.
//! 4. The server responds. [`Coordinator::finish_send`] records the success and returns [`Action::Reply`] for request
//!    2.
//! 5. The proxy writes the reply, and passes its *receipt*, which says what the client has learned, to
//!    [`Coordinator::note_reply_written`]. Call 7 now counts as seen, so a third such request is a new email.
//!
//! The option `--trust-keys` says that the server honours idempotency keys. Step 3 then sends call 7 again under its
//! first key. So a call can have several *sends*, each with its own [`SendId`].
//!
//! A request cannot always use the result that it waited for. Suppose that `set_light(on)` is slow, and the client
//! meanwhile requests `set_light(off)` and `set_light(on)` again. The third request is bound to the first call, but
//! must not receive its success, because the light may be off. The request gets a *warning* instead: an error that says
//! that it may repeat an earlier call.
//!
//! A bound request has a [`Role`]: it is a `Sender` if it was sent, and a `Follower` if it has only joined a call.
//!
//! The coordinator returns an [`Action::Send`] only after the journal has recorded it.
//!
//! `M` is the proxy's message type. The coordinator never reads a message, and only hands it back.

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
use self::delivery::EndedRequest;
use self::interface::ClientLearns;
pub(super) use self::interface::{
    Action, Answer, CallLabel, CancellationReason, Obstacle, Receipt, SendId, Settings, TaskEnd,
};
pub(super) use self::resolution::QuestionStatus;
use super::decision::NewCall;
use super::record::{CallId, Change, Outcome, State, Timestamp};
use super::store::{self, Durability, Store, Table, Update};

/// A request without a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingRequest<M> {
    id: String,
    message: M,
    /// The tool and the arguments that the client asks for.
    incoming: NewCall,
    /// When the client is presumed to give up. A disconnection moves this time into the past.
    deadline: Timestamp,
    /// Keeps a passed deadline from being reported to the journal twice.
    is_deadline_handled: bool,
    /// `None` until the request is sent or joins a call.
    binding: Option<Binding>,
}

impl<M> PendingRequest<M> {
    fn is_bound_to(&self, call: CallId) -> bool {
        self.binding.is_some_and(|binding| binding.send_id.call == call)
    }

    /// Whether the guard is holding the request back, without having sent it or joined it to a call.
    #[cfg(test)]
    const fn is_delayed(&self) -> bool {
        self.binding.is_none()
    }

    /// Whether the request has been sent to the server, and waits for the response.
    fn is_in_flight(&self) -> bool {
        self.has_role(Role::Sender)
    }

    fn has_role(&self, role: Role) -> bool {
        self.binding.is_some_and(|binding| binding.role == role)
    }

    fn is_sender_of(&self, send_id: SendId) -> bool {
        self.binding.is_some_and(|binding| {
            binding.send_id == send_id && matches!(binding.role, Role::Sender | Role::FormerSender)
        })
    }

    fn into_reply(self, answer: Answer, client_learns: ClientLearns) -> Action<M> {
        let receipt = Receipt { request_id: self.id, deadline: self.deadline, client_learns };
        Action::Reply { message: self.message, answer, receipt }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Coordinator<M> {
    settings: Settings,
    pending: Vec<PendingRequest<M>>,
    /// The requests that ended last, in case a cancellation shows that the client did not read a reply.
    ended_requests: VecDeque<EndedRequest>,
    /// Updates that could not be committed, for example because the disk was full. Every transaction starts with them,
    /// so no request is sent until they are in the journal.
    backlog: Vec<Update>,
    /// A write to an idempotent tool is *relayed*: the proxy passes it to the server unchecked. The journal must still
    /// learn when a relayed write starts or ends. This flag is set until that news is committed.
    has_unrecorded_relayed_write: bool,
}

impl<M: Clone> Coordinator<M> {
    pub(super) const fn new(settings: Settings) -> Self {
        Self {
            settings,
            pending: Vec::new(),
            ended_requests: VecDeque::new(),
            backlog: Vec::new(),
            has_unrecorded_relayed_write: false,
        }
    }

    pub(super) const fn pending_count(&self) -> usize {
        self.pending.len()
    }

    /// The requests that wait for the result of a call.
    pub(super) fn waiting_for(&self, call: CallId) -> impl Iterator<Item = &M> {
        self.pending.iter().filter(move |pending| pending.is_bound_to(call)).map(|pending| &pending.message)
    }

    /// Takes a new request with the JSON-RPC id `id`. Returns `None` if the request has to wait.
    pub(super) fn submit(
        &mut self,
        store: &mut impl Store,
        id: String,
        message: M,
        incoming: NewCall,
        now: Timestamp,
    ) -> Option<Action<M>> {
        let deadline = incoming.arrived_at + self.settings.client_timeout;
        let pending = PendingRequest { id, message, incoming, deadline, is_deadline_handled: false, binding: None };
        self.advance(store, pending, now)
    }

    /// Reconsiders the waiting requests. Time, another process or a person may have changed their situation.
    pub(super) fn poll(&mut self, store: &mut impl Store, now: Timestamp) -> Vec<Action<M>> {
        self.note_passed_deadlines(store, now);
        std::mem::take(&mut self.pending).into_iter().filter_map(|pending| self.advance(store, pending, now)).collect()
    }

    /// Takes a request one step further. Puts it into `self.pending` unless that step is its reply.
    fn advance(&mut self, store: &mut impl Store, mut pending: PendingRequest<M>, now: Timestamp) -> Option<Action<M>> {
        if pending.is_in_flight() {
            // The server has this request, and `finish_send` will handle its response.
            self.pending.push(pending);
            return None;
        }

        let settings = self.settings;
        let committed = self.transaction(store, Durability::SurvivesPowerLoss, |table| {
            admission::next_step(table, &pending, settings, now)
        });
        let step = match committed {
            Ok(step) => step,
            // If the journal fails, a request that already waits for a call goes on waiting. Any other is refused.
            Err(_) if pending.binding.is_some() => Step::Wait,
            Err(error) => Step::Reply(Answer::Unavailable(error.to_string()), ClientLearns::NothingToRecord),
        };

        let action = match step {
            Step::Reply(answer, client_learns) => return Some(pending.into_reply(answer, client_learns)),
            Step::Wait => None,
            Step::Join(binding) => {
                pending.binding = Some(binding);
                None
            }
            Step::Send { binding, arguments, key } => {
                pending.binding = Some(binding);
                Some(Action::Send { message: pending.message.clone(), send_id: binding.send_id, arguments, key })
            }
        };
        self.pending.push(pending);
        action
    }

    /// Records the end of an [`Action::Send`], and returns the replies to the requests that waited for it, even if the
    /// journal fails. `response` is `None` if there will be none, for example because the server has exited.
    pub(super) fn finish_send(
        &mut self,
        store: &mut impl Store,
        send_id: SendId,
        outcome: Outcome,
        response: Option<&str>,
        now: Timestamp,
    ) -> Vec<Action<M>> {
        let state = outcome.state();
        let requests_to_answer = self.take_requests_to_answer(send_id, state, response);
        self.release_unanswered_senders(send_id, state);

        // If no client waits, the journal has the only copy of the result, so it must survive a power loss.
        let is_awaited = requests_to_answer.iter().any(|pending| now < pending.deadline);
        let durability = if is_awaited { Durability::SurvivesProcessCrash } else { Durability::SurvivesPowerLoss };
        let update = Update::of_call(send_id.call, Change::SendEnded { send: Some(send_id.send_number), outcome });
        self.commit_or_queue(store, durability, [Update { response: response.map(str::to_owned), ..update }]);

        let mut replies = Vec::new();
        for pending in requests_to_answer {
            let Some(binding) = pending.binding else { continue };
            let answer = match response {
                Some(response) if binding.role == Role::Sender => Answer::Response(response.to_owned()),
                Some(response) => Answer::Joined(binding.call_label(), response.to_owned()),
                None => Answer::NoResponse(binding.call_label()),
            };
            replies.push(pending.into_reply(answer, binding.what_client_learns(state)));
        }
        replies
    }

    /// Removes and returns the requests that get their reply now that a send has ended in `state`.
    ///
    /// A request that is not allowed to receive the response stays pending. The next [`Self::poll`] answers it,
    /// normally with a warning.
    fn take_requests_to_answer(
        &mut self,
        send_id: SendId,
        state: State,
        response: Option<&str>,
    ) -> Vec<PendingRequest<M>> {
        let ready = self.pending.extract_if(.., |pending| {
            let Some(binding) = pending.binding else { return false };
            // "No response will come" claims no success, so every request can be told that.
            let is_reply_allowed = response.is_none() || binding.is_allowed_to_receive(state);
            binding.is_wait_ended_by(send_id, state) && is_reply_allowed
        });
        ready.collect()
    }

    /// A request has the role `Sender` while it waits for the server's response. If it cannot use that response, it
    /// would wait for ever. This makes it a `FormerSender`, which [`Self::poll`] will answer. For example:
    ///
    /// 1. `set_light(on)` times out, and `set_light(off)` follows.
    /// 2. With `--trust-keys`, a second `set_light(on)` is sent under the key of the first.
    /// 3. The server reports a success. That may be a replay with the light still off, so the request stays pending.
    fn release_unanswered_senders(&mut self, send_id: SendId, state: State) {
        for binding in self.pending.iter_mut().filter_map(|pending| pending.binding.as_mut()) {
            if binding.role == Role::Sender && binding.is_wait_ended_by(send_id, state) {
                binding.role = Role::FormerSender;
            }
        }
    }

    /// Records that a relayed write is about to be sent, or has ended. That write may undo earlier calls, so their
    /// stored results become out of date.
    pub(super) fn note_relayed_write(&mut self, store: &mut impl Store) {
        self.has_unrecorded_relayed_write = true;
        self.flush_backlog(store, Durability::SurvivesPowerLoss);
    }

    /// Records that a relayed write has succeeded, which may have fixed the cause of an earlier error. The repeat of a
    /// failed "write file" normally gets a warning, but needs none after "create folder" has succeeded in the same
    /// working directory.
    pub(super) fn note_relayed_success(&mut self, store: &mut impl Store, sent_at: Timestamp) {
        let update = Update::end_warning_periods_after_write(Some(self.settings.client.directory), sent_at);
        self.commit_unless_backlogged(store, update);
    }

    /// Commits the update, but drops it if there is already a backlog. This keeps frequent updates from growing the
    /// backlog without limit. Use it only for updates whose loss makes the guard more cautious.
    fn commit_unless_backlogged(&mut self, store: &mut impl Store, update: Update) {
        if self.backlog.is_empty() {
            self.commit_or_queue(store, Durability::SurvivesProcessCrash, [update]);
        }
    }

    /// Commits the updates. If the journal fails, they stay in the backlog for the next transaction.
    fn commit_or_queue(
        &mut self,
        store: &mut impl Store,
        durability: Durability,
        updates: impl IntoIterator<Item = Update>,
    ) {
        self.backlog.extend(updates);
        self.flush_backlog(store, durability);
    }

    /// Tries to write everything that the journal has missed. Every transaction starts by doing that, so an empty
    /// transaction is enough.
    fn flush_backlog(&mut self, store: &mut impl Store, durability: Durability) {
        if !self.backlog.is_empty() || self.has_unrecorded_relayed_write {
            _ = self.transaction(store, durability, |_| Ok(()));
        }
    }

    /// Writes everything that the journal has missed, and then runs `work`, in one transaction.
    fn transaction<T>(
        &mut self,
        store: &mut impl Store,
        durability: Durability,
        work: impl FnOnce(&mut dyn Table) -> store::Result<T>,
    ) -> store::Result<T> {
        let result = store.transaction(durability, |table| {
            if self.has_unrecorded_relayed_write {
                table.mark_all_results_outdated()?;
            }
            self.backlog.iter().try_for_each(|update| table.update(update))?;
            work(table)
        })?;
        self.backlog.clear();
        self.has_unrecorded_relayed_write = false;
        Ok(result)
    }
}
