//! Takes a [request](crate::guard) for a guarded write from its arrival to its reply. The coordinator records each step
//! in the journal, and then tells the [proxy](super::proxy) what to send.
//!
//! For example, a client sends an email, times out and retries:
//!
//! 1. [`Coordinator::submit`] records request 1 as call 7, and returns [`ProxyAction::Send`].
//! 2. [`Coordinator::cancel`] drops request 1 at its timeout. The server is not told, so call 7 keeps running.
//! 3. `submit` gets request 2, with the same arguments. It sends nothing, and lets the request *join* call 7.
//! 4. [`Coordinator::finish_send`] records the server's success, and returns [`ProxyAction::Reply`] for request 2.
//! 5. [`Coordinator::note_reply_written`] marks that result as seen, so a third such request is a new email.
//!
//! A request is *pending* until it is answered or cancelled. Meanwhile it is at the server like request 1, has joined a
//! call like request 2, or is delayed until the guard can decide. In the first two cases, it has a *binding*, which
//! names the call that it waits for.
//!
//! A [relayed](crate::guard) write skips these steps, and the proxy only notifies the coordinator.

mod admission;
mod backlog;
mod binding;
mod delivery;
#[cfg(test)]
mod exploration;
mod giving_up;
mod interface;
mod receipt;
mod resolution;
mod responses;
mod settings;
mod tasks;

use std::collections::VecDeque;

use self::admission::{AdmissionStep, ParallelCalls};
use self::binding::{CallBinding, RequestRole};
use self::delivery::EndedRequest;
pub(super) use self::interface::{
    BackgroundTaskEnd, BlockingCall, CallLabel, CancellationReason, ProxyAction, ReplyContent, SendId,
};
use self::receipt::ClientLearns;
pub(super) use self::receipt::ReplyReceipt;
pub(super) use self::resolution::QuestionStatus;
use self::settings::EARLY_TIMEOUT;
pub(super) use self::settings::Settings;
use super::decision::NewRequest;
use super::record::{CallId, Timestamp};
use super::store::{Durability, JournalStore, JournalUpdate};
use super::tool_kind::ToolKind;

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
    /// Whether the journal has yet to be told of a relayed write.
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
            parallel_calls: ParallelCalls::default(),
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
        // `advance` puts back each request that gets no reply.
        std::mem::take(&mut self.pending).into_iter().filter_map(|pending| self.advance(store, pending, now)).collect()
    }

    /// Decides whether a request is sent, gets its reply, or has to wait (`None`). Unless the request gets its reply,
    /// it is put into `self.pending`.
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
        let mut parallel_calls = std::mem::take(&mut pending.parallel_calls);
        let committed = self.transaction(store, Durability::SurvivesPowerLoss, |journal| {
            admission::next_step(journal, &pending, &mut parallel_calls, settings, now)
        });
        pending.parallel_calls = parallel_calls;
        let step = match committed {
            Ok(step) => step,
            // The journal has failed. A request that waits for a call can still get its response, so it keeps waiting.
            Err(_) if pending.binding.is_some() => AdmissionStep::Wait,
            // A write must not be sent without a record, or its retry would not be recognised.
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
                let was_copy = pending.binding.is_some_and(CallBinding::is_copy);
                pending.binding = Some(binding);
                if was_copy && binding.role == RequestRole::Joiner {
                    // The copy has taken the place of the first request, whose call may already have ended.
                    return self.advance(store, pending, now);
                }
                self.pending.push(pending);
                None
            }
            AdmissionStep::Send { binding, arguments, key, is_resend } => {
                pending.binding = Some(binding);
                let message = pending.client_message.clone();
                self.pending.push(pending);
                Some(ProxyAction::Send { message, send_id: binding.send_id, arguments, key, is_resend })
            }
        }
    }

    /// Records that a relayed tool call has gone to the server, which ends the [repeated warnings](crate::guard).
    pub(super) fn note_relayed_call(&mut self, store: &mut impl JournalStore, now: Timestamp) {
        let client = self.settings.client;
        // Usually nothing changes, and a read then need not wait for the journal's lock.
        let changed = store.read(|table| table.records_changed_by_call(&client, None, now));
        if changed.is_some_and(|records| !records.is_empty()) {
            // Losing this update only causes needless warnings.
            _ = self
                .transaction(store, Durability::SurvivesProcessCrash, |table| table.note_call_sent(&client, None, now));
        }
    }

    /// Marks the stored results as [outdated](crate::guard), because a relayed write may have undone them.
    ///
    /// The write can take effect at any time while it runs, so the proxy reports both its start and its end.
    pub(super) fn note_relayed_write(&mut self, store: &mut impl JournalStore) {
        // The next successful transaction marks the results as outdated, and clears this flag.
        self.has_unrecorded_relayed_write = true;
        self.flush_backlog(store, Durability::SurvivesPowerLoss);
    }

    /// Records that a relayed write has succeeded, which may have fixed the cause of an earlier error. That ends the
    /// error's [warning period](crate::guard), if both come from the same working directory.
    pub(super) fn note_relayed_success(
        &mut self,
        store: &mut impl JournalStore,
        sent_at: Timestamp,
        tool_kind: ToolKind,
    ) {
        let update = JournalUpdate::end_warning_periods_after_write(self.settings.client.directory, sent_at, tool_kind);
        // Losing this update only causes needless warnings.
        self.commit_or_drop_if_backlogged(store, update);
    }
}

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
    /// The calls to other servers that the client made at the same moment.
    parallel_calls: ParallelCalls,
}

impl<Message> PendingRequest<Message> {
    fn is_bound_to(&self, call: CallId) -> bool {
        self.binding.is_some_and(|binding| binding.send_id.call == call)
    }

    /// Whether the guard is delaying the request, without having sent it or joined it to a call.
    #[cfg(test)]
    const fn is_delayed(&self) -> bool {
        self.binding.is_none()
    }

    /// Whether the request has been sent to the server, and waits for the response.
    fn is_in_flight(&self) -> bool {
        self.has_role(RequestRole::Sender)
    }

    fn has_role(&self, role: RequestRole) -> bool {
        self.binding.is_some_and(|binding| binding.role == role)
    }

    /// Builds the reply, with a [`ReplyReceipt`] for `client_learns`.
    fn into_reply(self, answer: ReplyContent, client_learns: ClientLearns) -> ProxyAction<Message> {
        // Builds and searches are often slow, and are repeated on purpose.
        let has_early_deadline = self.incoming.may_time_out_early && self.incoming.tool_kind != ToolKind::Reads;
        let early_deadline = has_early_deadline.then_some(self.incoming.arrived_at + EARLY_TIMEOUT);
        let receipt = ReplyReceipt {
            request_id: self.request_id,
            client_deadline: self.client_deadline,
            early_deadline,
            client_learns,
        };
        ProxyAction::Reply { message: self.client_message, answer, receipt }
    }
}
