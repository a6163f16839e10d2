//! The types that two parts of the guard exchange. The *proxy* reads and writes the messages of the MCP client and
//! server. The *coordinator* decides what to do with each request, and records that in the journal.
//!
//! A *request* is one message from the client, and a *send* is one message to the server. If a request is sent, and its
//! retry gets the stored result, their call has two requests and one send.
//!
//! An ordinary request takes three steps:
//!
//! 1. For a new request, the coordinator gives the proxy a [`ProxyAction::Send`] with a [`SendId`].
//! 2. The proxy passes the server's response back with that id, and gets a [`ProxyAction::Reply`].
//! 3. The proxy writes the [`ReplyContent`] to the client, and returns the [`ReplyReceipt`], which marks the result as
//!    seen.

use crate::guard::decision::{EarlierCall, RelationToEarlierCall, SafetyOptions, WithheldUntil, WithholdReason};
use crate::guard::record::{
    CallId, Client, END_OF_TIME, MessageNumber, RecordChange, SECOND, SendOutcome, State, Timestamp,
};
use crate::guard::store::{CallPayload, JournalUpdate, RecordSelector};

/// Once the client stops waiting, the server has this multiple of the client's timeout to respond, or at least
/// `OVERDUE_MIN`.
const OVERDUE_FACTOR: i64 = 10;
const OVERDUE_MIN: i64 = 10 * SECOND;
/// How long a request waits for the end of another call. The shortest default timeout of a known client is 5 s.
const WAIT_MAX: i64 = 4 * SECOND;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Settings {
    pub(in crate::guard) client: Client,
    pub(in crate::guard) safety: SafetyOptions,
    pub(in crate::guard) client_timeout_micros: i64,
    /// Whether to assume that the client still reads a reply that comes after `client_timeout_micros`, as long as it
    /// has not cancelled the request.
    pub(in crate::guard) assumes_late_replies_are_read: bool,
}

impl Settings {
    /// When to stop expecting the server's response, if the client stops waiting at `now`. With a client timeout of
    /// 60 s, that is 10 minutes later.
    pub(in crate::guard) fn response_overdue_at(&self, now: Timestamp) -> Timestamp {
        now + (OVERDUE_FACTOR * self.client_timeout_micros).max(OVERDUE_MIN)
    }

    /// How long a request may wait for another call to end, before it gets a warning instead. The wait ends well before
    /// the client's timeout, because a warning is of no use after that.
    pub(in crate::guard) fn wait_max_micros(&self) -> i64 {
        WAIT_MAX.min(self.client_timeout_micros / 2)
    }
}

/// Identifies one send of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct SendId {
    pub(in crate::guard) call: CallId,
    /// The number of the send, from 1.
    pub(in crate::guard) send_number: u32,
}

/// How a task (MCP's background job) ended.
#[derive(Debug)]
pub(in crate::guard) struct BackgroundTaskEnd {
    pub(in crate::guard) outcome: SendOutcome,
    /// What the tool call would have returned without a task.
    pub(in crate::guard) response: String,
}

/// The reason that a client gives when it cancels a request. What the guard concludes depends on whether it has
/// already replied:
///
/// | Reason | If there is no reply yet | Just after the reply |
/// |---|---|---|
/// | `TimeoutOrBrokenConnection` | The client has timed out. | The client has discarded the reply. |
/// | `CallerGotNoResult` | A person has pressed Stop. | The client has discarded the reply. |
/// | `Other` | A person has pressed Stop. | The client has read the reply. |
///
/// After the client's deadline, every reason is treated like `TimeoutOrBrokenConnection`, because some clients send the
/// same text for a timeout as for a Stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::guard) enum CancellationReason {
    /// A text that names a timeout or a broken connection.
    TimeoutOrBrokenConnection,
    /// A text that an SDK sends only if its caller got no result, such as "caller cancelled". A cancellation without
    /// any text is treated in the same way.
    CallerGotNoResult,
    /// Any other text, such as `AbortError`. It differs from `CallerGotNoResult` only after a reply, because some
    /// clients send this text even if they have read that reply.
    Other,
}

/// What the proxy must do next. `message` is the client's request.
#[derive(Clone, Debug)]
pub(in crate::guard) enum ProxyAction<Message> {
    /// Send these arguments and this key to the server, and pass its response to `finish_send`.
    Send { message: Message, send_id: SendId, arguments: String, key: Option<String> },
    /// Reply to the client, and then pass the receipt to `note_reply_written`.
    Reply { message: Message, answer: ReplyContent, receipt: ReplyReceipt },
}

/// The id and the time by which a reply refers to a call, as in "Call 7 at 2026-12-25T09:30:00Z".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct CallLabel {
    pub(in crate::guard) call: CallId,
    pub(in crate::guard) sent_at: Timestamp,
}

/// An earlier call that keeps a new one from being sent.
#[derive(Clone, Debug)]
pub(in crate::guard) struct BlockingCall {
    /// How the two calls are related, and what must happen before the new one is sent.
    pub(in crate::guard) reason: WithholdReason,
    pub(in crate::guard) earlier: EarlierCall,
    /// Whether the earlier call may have been made with other environment variables. The call may then belong to
    /// another account, so the warning does not quote its response.
    pub(in crate::guard) is_from_other_environment: bool,
    /// The call's arguments and response. Each is empty unless the reply may quote it.
    pub(in crate::guard) payload: CallPayload,
}

impl BlockingCall {
    /// Whether the guard can ask "Did this call take effect?" about the earlier call.
    fn can_ask_person(&self) -> bool {
        let needs_person = self.reason.withheld_until == WithheldUntil::ResolvedByPerson
            && self.earlier.current_state == State::Unknown;
        // The question would show the call's arguments. A call from another working directory may belong to another
        // project, so its arguments are never shown.
        needs_person && self.reason.relation != RelationToEarlierCall::RepeatInOtherDirectory
    }
}

/// What to tell the client.
#[derive(Clone, Debug)]
pub(in crate::guard) enum ReplyContent {
    /// The server's response to this request.
    ServerResponse(String),
    /// The request waited for an identical call that was already running. This is the server's response to that call.
    JoinedCallResponse(CallLabel, String),
    /// The stored response to an identical earlier call. `None` if there is no response to replay, and a person has
    /// confirmed that the call took effect.
    Replay(CallLabel, Option<String>),
    /// The request was sent, and no response will come.
    NoResponse(CallLabel),
    /// The request is certainly a repeat of a call whose outcome is unknown, and was not sent. A person must first
    /// *resolve* that call, by saying whether it took effect.
    RefusedUntilResolved(Box<BlockingCall>),
    /// The request is possibly a retry of one of these calls, so it gets a warning, and was not sent. The latest call
    /// comes first.
    WithheldWithWarning(Vec<BlockingCall>),
    /// The request waited for a call of another guard, which shares the journal. That call was deleted before this
    /// guard saw its result.
    EndedElsewhereAndDeleted,
    /// The journal failed, for this reason.
    JournalUnavailable(String),
}

impl ReplyContent {
    /// The unknown call that a person must resolve before this request can go on.
    pub(in crate::guard) fn call_to_ask_about(&self) -> Option<&BlockingCall> {
        match self {
            Self::RefusedUntilResolved(blocking) => Some(blocking),
            Self::WithheldWithWarning(calls) => calls.iter().find(|blocking| blocking.can_ask_person()),
            _ => None,
        }
    }
}

/// What the client learns if a reply reaches it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct ReplyReceipt {
    pub(super) request_id: String,
    /// When the client is presumed to stop waiting for the reply.
    pub(super) client_deadline: Timestamp,
    pub(super) client_learns: ClientLearns,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum ClientLearns {
    /// The reply says nothing that the journal tracks. A refusal is an example.
    NothingToRecord,
    /// The reply says that a call has ended in `state`.
    CallResult {
        selector: RecordSelector,
        /// Which of the call's requests the reply answers, counted from 1.
        request_number: MessageNumber,
        state: State,
    },
    /// The reply warns about these earlier calls.
    Warning(Vec<WithholdReason>),
}

impl ReplyReceipt {
    /// The journal updates for a reply that reached the client at `at`.
    pub(super) fn updates_if_delivered(&self, client: Client, at: Timestamp) -> Vec<JournalUpdate> {
        let is_late = at >= self.client_deadline;
        match self.client_learns {
            ClientLearns::NothingToRecord => Vec::new(),
            ClientLearns::CallResult { ref selector, request_number, state } => {
                let change = RecordChange::ReplyDelivered { request_number, state, is_late, at };
                vec![JournalUpdate::new(selector.clone(), change)]
            }
            // A recorded warning lets the client's next request through. A late warning is not recorded, because the
            // client may have stopped reading.
            ClientLearns::Warning(_) if is_late => Vec::new(),
            ClientLearns::Warning(ref reasons) => reasons
                .iter()
                // A warning that only says "wait, the earlier call is still running" is not recorded either. It tells
                // the client nothing about that call's outcome, so it must not let a later request through.
                .filter(|reason| reason.withheld_until != WithheldUntil::EarlierCallEnds)
                .map(|reason| {
                    let is_repeat = reason.relation.is_repeat();
                    JournalUpdate::for_call(reason.earlier_call, RecordChange::ClientWarned { client, is_repeat, at })
                })
                .collect(),
        }
    }

    /// The journal update for a reply that the client has discarded. It marks the result as not seen.
    ///
    /// A warning needs no update. If it was late, it was never recorded. If it was in time, it stays recorded, so that
    /// a client cannot be warned for ever.
    pub(super) fn update_if_discarded(&self) -> Option<JournalUpdate> {
        let ClientLearns::CallResult { selector, request_number, .. } = &self.client_learns else {
            return None;
        };
        // The server has already responded, so there is no need to set a time limit for its response.
        let change = RecordChange::ClientGaveUp { request_number: *request_number, response_overdue_at: END_OF_TIME };
        Some(JournalUpdate::new(selector.clone(), change))
    }
}
