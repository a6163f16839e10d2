//! The types that the [proxy](crate::guard::proxy) and the [coordinator](super) exchange.
//!
//! An ordinary [request](crate::guard) takes three steps:
//!
//! 1. For a new request, the coordinator gives the proxy a [`ProxyAction::Send`] with a [`SendId`].
//! 2. The proxy passes the server's response back with that id, and gets a [`ProxyAction::Reply`].
//! 3. The proxy writes the [`ReplyContent`] to the client, and returns the [`ReplyReceipt`], which marks the result as
//!    seen.

use super::ReplyReceipt;
use crate::guard::decision::{EarlierCall, WithheldUntil, WithholdReason};
use crate::guard::record::{CallId, RecordChange, SendOutcome, State, Timestamp};
use crate::guard::store::{CallPayload, JournalUpdate, RecordSelector};

/// What the proxy must do next. `message` is the client's request.
#[derive(Clone, Debug)]
pub(in crate::guard) enum ProxyAction<Message> {
    /// Send these arguments and this key to the server, and pass its response to `finish_send`.
    /// `is_resend` is true if `--trust-keys` repeats an earlier send, whose response the server should only replay.
    Send { message: Message, send_id: SendId, arguments: String, key: Option<String>, is_resend: bool },
    /// Reply to the client, and then pass the receipt to `note_reply_written`.
    Reply { message: Message, answer: ReplyContent, receipt: ReplyReceipt },
}

/// Identifies one send of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct SendId {
    pub(in crate::guard) call: CallId,
    /// The number of the send, from 1.
    pub(in crate::guard) send_number: u32,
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
    /// The request was sent, and no usable response will come.
    NoResponse {
        label: CallLabel,
        /// Why the proxy cannot read the response, if there was one.
        why_unreadable: Option<String>,
    },
    /// The request is certainly a repeat of a call whose outcome is unknown, and was not sent. A person must first
    /// [resolve](crate::guard) that call.
    RefusedUntilResolved(Box<BlockingCall>),
    /// The request is possibly a retry of one of these calls, so it gets a warning, and was not sent. The latest call
    /// comes first. Asking again is normally enough, but options such as `--strict` demand a person here too.
    WithheldWithWarning(Vec<BlockingCall>),
    /// The request waited for a call of another guard, which shares the journal. That call was deleted before this
    /// guard saw its result.
    EndedElsewhereAndDeleted,
    /// The journal failed, for this reason.
    JournalUnavailable(String),
}

impl ReplyContent {
    /// The call about which the guard can ask a person "Did this take effect?", so that the request can go on.
    ///
    /// The question shows the call's arguments. It is therefore never about a call from another working directory,
    /// which may belong to another project.
    pub(in crate::guard) fn call_to_ask_about(&self) -> Option<&BlockingCall> {
        match self {
            // Only a repeat from the same directory is ever refused.
            Self::RefusedUntilResolved(blocking) => Some(blocking),
            // A warning can need a person too. With `--strict`, for example, the email "Hi" is withheld until a person
            // has checked the earlier "Hello". The question says that the outcome is unknown, so it does not fit a
            // call that is still running or has a result.
            Self::WithheldWithWarning(calls) => calls.iter().find(|blocking| {
                blocking.reason.withheld_until == WithheldUntil::ResolvedByPerson
                    && blocking.earlier.current_state == State::Unknown
                    && !blocking.reason.relation.is_from_elsewhere()
            }),
            _ => None,
        }
    }
}

/// The id and the time by which a reply refers to a call, as in "Call 7 at 2026-12-25T09:30:00Z".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct CallLabel {
    pub(in crate::guard) call: CallId,
    pub(in crate::guard) sent_at: Timestamp,
}

/// An earlier call that keeps a new request from being sent.
#[derive(Clone, Debug)]
pub(in crate::guard) struct BlockingCall {
    /// How the request is related to the call, and what must happen before the request is sent.
    pub(in crate::guard) reason: WithholdReason,
    pub(in crate::guard) earlier: EarlierCall,
    /// Whether the earlier call may have been made with other environment variables. The call may then belong to
    /// another account, so the warning does not quote its response.
    pub(in crate::guard) is_from_other_environment: bool,
    /// The call's arguments and response. Each is empty unless the reply may quote it.
    pub(in crate::guard) payload: CallPayload,
}

/// How a [task](crate::guard) ended.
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
/// | `CallerGotNoResult` | A person has pressed Stop, or code has timed out. | The client has discarded the reply. |
/// | `NoReason` | A person has pressed Stop. | The client has discarded the reply. |
/// | `Other` | A person has pressed Stop. | The client has read the reply. |
///
/// Once the client's presumed timeout has passed, every reason is treated like `TimeoutOrBrokenConnection`, because
/// some clients send the same text for a timeout as for a Stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::guard) enum CancellationReason {
    /// A text that names a timeout or a broken connection.
    TimeoutOrBrokenConnection,
    /// A text that an SDK sends only if its caller got no result, such as "caller cancelled". Python's
    /// `asyncio.wait_for` causes it at a timeout, so a repeat gets the [repeated warning](crate::guard).
    CallerGotNoResult,
    NoReason,
    /// Any other text, such as `AbortError`. It differs from `NoReason` only after a reply, because some
    /// clients send this text even if they have read that reply.
    Other,
}

impl CancellationReason {
    /// What the journal must record about the reason itself, for the call of the cancelled request.
    pub(super) fn update_if_from_sdk(self, call: &RecordSelector) -> Option<JournalUpdate> {
        (self == Self::CallerGotNoResult).then(|| JournalUpdate::new(call.clone(), RecordChange::CancelledBySdk))
    }
}
