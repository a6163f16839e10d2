//! `retryscope guard` stands between an MCP client and its server. The coordinator takes a client's write
//! from its arrival to its reply, and tells the proxy, which owns the pipes, what to send.
//!
//! A *request* is one message from the client. A request and its retries belong to one *call* in the journal, a
//! database that all guards share. For example, a client sends an email, times out and retries:
//!
//! 1. Request 1 arrives. [`Coordinator::submit`] finds no earlier call, records call 7 and returns
//!    [`ProxyAction::Send`]. Request 1 is *bound* to call 7 as its sender.
//! 2. The client cancels request 1 at its timeout. [`Coordinator::cancel`] drops the request and records that the
//!    client gave up. The server is not told, so call 7 keeps running.
//! 3. Request 2 has the same arguments. `submit` finds that call 7 is still running. Request 2 *joins* it: the request
//!    is bound to call 7 too, and nothing is sent.
//! 4. The server responds. [`Coordinator::finish_send`] records the success and returns [`ProxyAction::Reply`] for
//!    request 2.
//! 5. The proxy writes the reply, and passes its *receipt*, which says what the client has learned, to
//!    [`Coordinator::note_reply_written`]. Call 7 now counts as seen, so a third such request is a new email.
//!
//! The option `--trust-keys` says that the server honours idempotency keys. Step 3 then sends call 7 again under its
//! first key. So a call can have several *sends*, each with its own [`SendId`].
//!
//! A request cannot always use the response that it waited for, even if it was itself sent. For example:
//!
//! 1. `set_light(on)` times out, and `set_light(off)` follows.
//! 2. With `--trust-keys`, a second `set_light(on)` is resent under the key of the first.
//! 3. The server reports a success, but may only have replayed its first response, with the light still off.
//! 4. That response is *unusable*, so the request stays pending. The coordinator decides on it again, and normally
//!    answers with a warning.
//!
//! A write to an idempotent tool is safe to repeat, so it is *relayed*: the proxy passes it straight to the server.
//! The coordinator is only told when that write starts and ends, because it may undo an earlier call.
//!
//! The coordinator returns a [`ProxyAction::Send`] only after the journal has recorded it.
//!
//! If the journal fails, as on a full disk, updates such as the success of call 7 wait in a *backlog* for the next
//! transaction.

mod admission;
mod binding;
mod delivery;
#[cfg(test)]
mod exploration;
mod interface;
mod resolution;
mod tasks;

use std::collections::VecDeque;

use self::admission::AdmissionStep;
use self::binding::{CallBinding, RequestRole};
use self::delivery::EndedRequest;
use self::interface::ClientLearns;
pub(super) use self::interface::{
    BackgroundTaskEnd, BlockingCall, CallLabel, CancellationReason, ProxyAction, ReplyContent, ReplyReceipt, SendId,
    Settings,
};
pub(super) use self::resolution::QuestionStatus;
use super::decision::NewRequest;
use super::record::{CallId, MessageNumber, RecordChange, SendOutcome, State, Timestamp};
use super::store::{self, Durability, JournalStore, JournalTable, JournalUpdate};

/// A request without a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingRequest<Message> {
    request_id: String,
    client_message: Message,
    /// The tool and the arguments that the client asks for.
    incoming: NewRequest,
    /// When the client is presumed to give up. If the client disconnects, the deadline is set to a past time.
    client_deadline: Timestamp,
    /// Keeps a passed deadline from being reported to the journal twice.
    is_deadline_handled: bool,
    /// The call that the request waits for. This is `None` until the request is sent or joins a call.
    binding: Option<CallBinding>,
}

impl<Message> PendingRequest<Message> {
    fn is_bound_to(&self, call: CallId) -> bool {
        self.binding.is_some_and(|binding| binding.send_id.call == call)
    }

    /// Whether the guard is holding the request back, without having sent it or joined it to a call.
    #[cfg(test)]
    const fn is_waiting_unbound(&self) -> bool {
        self.binding.is_none()
    }

    /// Whether the request has been sent to the server, and waits for the response.
    fn is_in_flight(&self) -> bool {
        self.has_role(RequestRole::Sender)
    }

    fn has_role(&self, role: RequestRole) -> bool {
        self.binding.is_some_and(|binding| binding.role == role)
    }

    /// Whether this request was sent as `send_id`. It may be in flight, or have got an unusable response.
    fn is_sender_of(&self, send_id: SendId) -> bool {
        self.binding.is_some_and(|binding| {
            binding.send_id == send_id
                && matches!(binding.role, RequestRole::Sender | RequestRole::ResentWithoutUsableResponse)
        })
    }

    fn into_reply(self, answer: ReplyContent, client_learns: ClientLearns) -> ProxyAction<Message> {
        let receipt =
            ReplyReceipt { request_id: self.request_id, client_deadline: self.client_deadline, client_learns };
        ProxyAction::Reply { message: self.client_message, answer, receipt }
    }
}

/// `Message` is the proxy's form of a request. The coordinator never reads it, and only hands it back.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Coordinator<Message> {
    settings: Settings,
    pending: Vec<PendingRequest<Message>>,
    /// The requests that ended last, in case a cancellation shows that the client did not read a reply.
    ended_requests: VecDeque<EndedRequest>,
    /// Updates that could not be committed, for example because the disk was full. Every transaction starts with them,
    /// so no request is sent until they are in the journal.
    uncommitted_backlog: Vec<JournalUpdate>,
    /// Whether a relayed write has started or ended since the last successful transaction.
    has_unrecorded_relayed_write: bool,
}

impl<Message: Clone> Coordinator<Message> {
    pub(super) const fn new(settings: Settings) -> Self {
        Self {
            settings,
            pending: Vec::new(),
            ended_requests: VecDeque::new(),
            uncommitted_backlog: Vec::new(),
            has_unrecorded_relayed_write: false,
        }
    }

    pub(super) const fn pending_count(&self) -> usize {
        self.pending.len()
    }

    pub(super) fn requests_waiting_for(&self, call: CallId) -> impl Iterator<Item = &Message> {
        self.pending.iter().filter(move |pending| pending.is_bound_to(call)).map(|pending| &pending.client_message)
    }

    /// Takes a new request. Returns `None` if the request has to wait.
    pub(super) fn submit(
        &mut self,
        store: &mut impl JournalStore,
        request_id: String,
        client_message: Message,
        incoming: NewRequest,
        now: Timestamp,
    ) -> Option<ProxyAction<Message>> {
        let client_deadline = incoming.arrived_at + self.settings.client_timeout_micros;
        let pending = PendingRequest {
            request_id,
            client_message,
            incoming,
            client_deadline,
            is_deadline_handled: false,
            binding: None,
        };
        self.advance(store, pending, now)
    }

    /// Decides again on the waiting requests, as time, another guard or a person may have changed their situation.
    pub(super) fn reconsider_waiting_requests(
        &mut self,
        store: &mut impl JournalStore,
        now: Timestamp,
    ) -> Vec<ProxyAction<Message>> {
        self.note_passed_deadlines(store, now);
        std::mem::take(&mut self.pending).into_iter().filter_map(|pending| self.advance(store, pending, now)).collect()
    }

    /// Takes a request one step further. Puts it into `self.pending` unless that step is its reply.
    fn advance(
        &mut self,
        store: &mut impl JournalStore,
        mut pending: PendingRequest<Message>,
        now: Timestamp,
    ) -> Option<ProxyAction<Message>> {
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
            // The journal has failed. A request that waits for a call can still get its response, so it keeps waiting.
            Err(_) if pending.binding.is_some() => AdmissionStep::Wait,
            Err(error) => {
                AdmissionStep::Reply(ReplyContent::JournalUnavailable(error.to_string()), ClientLearns::NothingToRecord)
            }
        };

        match step {
            AdmissionStep::Reply(answer, client_learns) => Some(pending.into_reply(answer, client_learns)),
            AdmissionStep::Wait => {
                self.pending.push(pending);
                None
            }
            AdmissionStep::Join(binding) => {
                pending.binding = Some(binding);
                self.pending.push(pending);
                None
            }
            AdmissionStep::Send { binding, arguments, key } => {
                pending.binding = Some(binding);
                let message = pending.client_message.clone();
                self.pending.push(pending);
                Some(ProxyAction::Send { message, send_id: binding.send_id, arguments, key })
            }
        }
    }

    /// Records the end of a [`ProxyAction::Send`], and returns the replies to the requests that waited for it, even if
    /// the journal fails. `response` is `None` if there will be none, for example because the server has exited.
    pub(super) fn finish_send(
        &mut self,
        store: &mut impl JournalStore,
        send_id: SendId,
        outcome: SendOutcome,
        response: Option<&str>,
        now: Timestamp,
    ) -> Vec<ProxyAction<Message>> {
        let state = outcome.state();
        let requests_to_answer = self.take_requests_to_answer(send_id, state, response);

        // If no client waits, the journal has the only copy of the result, so it must survive a power loss.
        let is_awaited = requests_to_answer.iter().any(|pending| now < pending.client_deadline);
        let durability = if is_awaited { Durability::SurvivesProcessCrash } else { Durability::SurvivesPowerLoss };
        let change = RecordChange::SendEnded { send_number: MessageNumber::Exactly(send_id.send_number), outcome };
        let update = JournalUpdate::for_call(send_id.call, change);
        self.commit_or_queue(store, durability, [JournalUpdate { response: response.map(str::to_owned), ..update }]);

        let mut replies = Vec::new();
        for pending in requests_to_answer {
            let Some(binding) = pending.binding else { continue };
            let answer = match response {
                Some(response) if binding.role == RequestRole::Sender => {
                    ReplyContent::ServerResponse(response.to_owned())
                }
                Some(response) => ReplyContent::JoinedCallResponse(binding.call_label(), response.to_owned()),
                None => ReplyContent::NoResponse(binding.call_label()),
            };
            replies.push(pending.into_reply(answer, binding.what_client_learns(state)));
        }
        replies
    }

    /// A send has ended in `state`. Removes and returns the requests that get their reply now. A request for which the
    /// response is unusable stays pending, until [`Self::reconsider_waiting_requests`] decides on it again.
    fn take_requests_to_answer(
        &mut self,
        send_id: SendId,
        state: State,
        response: Option<&str>,
    ) -> Vec<PendingRequest<Message>> {
        let gets_reply = |pending: &mut PendingRequest<Message>| {
            let Some(binding) = pending.binding else { return false };
            // A request that is barred from sharing its call's result, like the second `set_light(on)`, can use a
            // response only if the request was itself sent, and the response cannot be taken for a success.
            let is_response_unusable = response.is_some() && !binding.can_use_response(state);
            // A success ends the wait of all the call's requests. An error from send 1 does not end a wait for send 2.
            binding.is_wait_ended_by(send_id, state) && !is_response_unusable
        };
        let requests_to_answer = self.pending.extract_if(.., gets_reply).collect();

        // If a sender's wait has ended without a reply, its response was unusable, which happens only after a resend.
        // Change its role, so that it no longer counts as in flight.
        for binding in self.pending.iter_mut().filter_map(|pending| pending.binding.as_mut()) {
            if binding.role == RequestRole::Sender && binding.is_wait_ended_by(send_id, state) {
                binding.role = RequestRole::ResentWithoutUsableResponse;
            }
        }
        requests_to_answer
    }

    /// Records that a relayed write is about to be sent, or has ended. That write may undo earlier calls, so their
    /// stored results become out of date.
    pub(super) fn note_relayed_write(&mut self, store: &mut impl JournalStore) {
        self.has_unrecorded_relayed_write = true;
        self.flush_backlog(store, Durability::SurvivesPowerLoss);
    }

    /// Records that a relayed write has succeeded, which may have fixed the cause of an earlier error.
    ///
    /// After "write file" fails, its repeat gets a warning for 10 minutes, the *warning period*. A successful "create
    /// folder" in the same working directory ends that period early.
    pub(super) fn note_relayed_success(&mut self, store: &mut impl JournalStore, sent_at: Timestamp) {
        let update = JournalUpdate::end_warning_periods_after_write(Some(self.settings.client.directory), sent_at);
        self.commit_unless_backlogged(store, update);
    }

    /// Commits the update, but drops it if there is already a backlog. This keeps frequent updates from growing the
    /// backlog without limit. Use it only if losing the update cannot let a duplicate through.
    fn commit_unless_backlogged(&mut self, store: &mut impl JournalStore, update: JournalUpdate) {
        if self.uncommitted_backlog.is_empty() {
            self.commit_or_queue(store, Durability::SurvivesProcessCrash, [update]);
        }
    }

    /// Commits the updates. If the journal fails, they stay in the backlog for the next transaction.
    fn commit_or_queue(
        &mut self,
        store: &mut impl JournalStore,
        durability: Durability,
        updates: impl IntoIterator<Item = JournalUpdate>,
    ) {
        self.uncommitted_backlog.extend(updates);
        self.flush_backlog(store, durability);
    }

    /// Tries to commit the backlog, and any unrecorded relayed write. Every transaction starts by doing that, so an
    /// empty transaction is enough.
    fn flush_backlog(&mut self, store: &mut impl JournalStore, durability: Durability) {
        if !self.uncommitted_backlog.is_empty() || self.has_unrecorded_relayed_write {
            _ = self.transaction(store, durability, |_| Ok(()));
        }
    }

    /// Runs `work` in a transaction that first records the backlog, and any unrecorded relayed write.
    fn transaction<T>(
        &mut self,
        store: &mut impl JournalStore,
        durability: Durability,
        work: impl FnOnce(&mut dyn JournalTable) -> store::Result<T>,
    ) -> store::Result<T> {
        let result = store.transaction(durability, |table| {
            if self.has_unrecorded_relayed_write {
                table.mark_all_results_outdated()?;
            }
            self.uncommitted_backlog.iter().try_for_each(|update| table.update(update))?;
            work(table)
        })?;
        self.uncommitted_backlog.clear();
        self.has_unrecorded_relayed_write = false;
        Ok(result)
    }
}
