//! The inputs and outputs of the coordinator, which takes each guarded request from its arrival to its reply.
//!
//! The client's *request* and its retries belong to one *call* in the journal, which numbers them as *attempts*. Each
//! message to the server is a *send*.
//!
//! 1. For a new request, the coordinator gives the proxy an [`Action::Send`] with a [`SendId`].
//! 2. The proxy passes the server's response back with that id, and gets an [`Action::Reply`].
//! 3. The proxy writes the [`Answer`] to the client, and returns the [`Receipt`], which marks the result as seen.
//!
//! A *warning* is an error reply that tells the client that its request was not sent, because it may repeat an earlier
//! call. A [`WithholdReason`] names that call, and its `withheld_until` says what would let the request through:
//!
//! - `Warned`: the client has read the warning. `WarnedAgain`: it has read a second one, as the first came too late.
//! - `CallEnds`: the earlier call has ended.
//! - `Resolved`: a person has said whether the earlier call took effect.
//! - `Forever`: nothing, because the operation may run only once, and has run.

use crate::guard::decision::{EarlierCall, Policy, Relation, WithheldUntil, WithholdReason};
use crate::guard::record::{CallId, Change, Client, NEVER, Outcome, SECOND, State, Timestamp};
use crate::guard::store::{Payload, Target, Update};

/// Once the client stops waiting, the server has this multiple of the client's timeout to respond, or at least
/// `OVERDUE_MIN`.
const OVERDUE_FACTOR: i64 = 10;
const OVERDUE_MIN: i64 = 10 * SECOND;
/// How long a request waits for the end of another call. The shortest default timeout of a known client is 5 s.
const WAIT_MAX: i64 = 4 * SECOND;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Settings {
    pub(in crate::guard) client: Client,
    pub(in crate::guard) policy: Policy,
    /// In microseconds.
    pub(in crate::guard) client_timeout: i64,
    /// Whether a reply after that timeout counts as seen, unless the client cancels it.
    pub(in crate::guard) trusts_late_replies: bool,
}

impl Settings {
    /// When to stop expecting the server's response, if the client stops waiting at `now`. With a client timeout of
    /// 60 s, that is 10 minutes later.
    pub(in crate::guard) fn overdue_at(&self, now: Timestamp) -> Timestamp {
        now + (OVERDUE_FACTOR * self.client_timeout).max(OVERDUE_MIN)
    }

    /// How long a request may wait for another call to end, before it gets a warning instead. The wait ends well before
    /// the client's timeout, because a warning is of no use after that.
    pub(in crate::guard) fn wait_max(&self) -> i64 {
        WAIT_MAX.min(self.client_timeout / 2)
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
pub(in crate::guard) struct TaskEnd {
    pub(in crate::guard) outcome: Outcome,
    /// What the tool call would have returned without a task.
    pub(in crate::guard) response: String,
}

/// The reason that a client gives for a cancellation. After the client's presumed timeout, all count as `Timeout`.
///
/// | Reason | Before the guard's reply, it means | Just after the reply, it means |
/// |---|---|---|
/// | `Timeout` | The client gave up | The reply was dropped |
/// | `NoResult` | A person pressed Stop | The reply was dropped |
/// | `Other` | A person pressed Stop | Nothing |
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::guard) enum CancellationReason {
    /// The reason names a timeout or a broken connection.
    Timeout,
    /// The reason is missing, or is one that an SDK sends only if its caller got no result, such as "caller cancelled".
    NoResult,
    /// Any other reason, such as `AbortError`.
    Other,
}

/// What the proxy must do next. `message` is the client's request.
#[derive(Clone, Debug)]
pub(in crate::guard) enum Action<M> {
    /// Send these arguments and this key to the server, and pass its response to `finish_send`.
    Send { message: M, send_id: SendId, arguments: String, key: Option<String> },
    /// Reply to the client, and then pass the receipt to `note_reply_written`.
    Reply { message: M, answer: Answer, receipt: Receipt },
}

/// The id and the time by which a reply refers to a call, as in "Call 7 at 2026-12-25T09:30:00Z".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct CallLabel {
    pub(in crate::guard) call: CallId,
    pub(in crate::guard) sent_at: Timestamp,
}

/// An earlier call that keeps a new one from being sent.
#[derive(Clone, Debug)]
pub(in crate::guard) struct Obstacle {
    /// How the two calls are related, and what must happen before the new one is sent.
    pub(in crate::guard) reason: WithholdReason,
    pub(in crate::guard) earlier: EarlierCall,
    /// Whether the call was made with other environment variables, or by a version that did not record them. It may
    /// then belong to another account, so its response is not quoted.
    pub(in crate::guard) is_from_other_environment: bool,
    /// The call's arguments and response. Each is empty unless the reply may quote it.
    pub(in crate::guard) payload: Payload,
}

impl Obstacle {
    /// Whether the guard can ask "Did this call take effect?" about the earlier call.
    fn can_be_put_to_person(&self) -> bool {
        let needs_person =
            self.reason.withheld_until == WithheldUntil::Resolved && self.earlier.state == State::Unknown;
        // The question quotes the call, and a call from another working directory is never quoted.
        needs_person && self.reason.relation != Relation::SameOperationElsewhere
    }
}

/// What to tell the client.
#[derive(Clone, Debug)]
pub(in crate::guard) enum Answer {
    /// The server's response to this request.
    Response(String),
    /// The server's response to the running call that this request joined.
    Joined(CallLabel, String),
    /// The stored response. A call that a person resolved has none.
    Replay(CallLabel, Option<String>),
    /// The request was sent, and no response will come.
    NoResponse(CallLabel),
    /// The request was not sent, because it repeats a call whose outcome is unknown.
    Refused(Box<Obstacle>),
    /// The request gets a warning and is not sent, because it may repeat these calls. The latest call comes first.
    /// Unlike a refusal, this needs a person only under `--strict` or `--identity`.
    Withheld(Vec<Obstacle>),
    /// The call that this request waited for was deleted from the journal before this process saw its result.
    Expired,
    /// The journal failed, for this reason.
    Unavailable(String),
}

impl Answer {
    /// The unknown call that a person must resolve before this request can go on.
    pub(in crate::guard) fn call_to_ask_about(&self) -> Option<&Obstacle> {
        match self {
            Self::Refused(obstacle) => Some(obstacle),
            Self::Withheld(obstacles) => obstacles.iter().find(|obstacle| obstacle.can_be_put_to_person()),
            _ => None,
        }
    }
}

/// What the client learns if a reply reaches it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Receipt {
    pub(super) request_id: String,
    /// When the client is presumed to stop waiting for the reply.
    pub(super) deadline: Timestamp,
    pub(super) client_learns: ClientLearns,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum ClientLearns {
    /// The reply says nothing that the journal tracks. A refusal is an example.
    NothingToRecord,
    /// The reply says that the call `target` ended in `state`. `attempt` is `None` for the latest. `target` names the
    /// call by its id, or by that of its background task.
    Result { target: Target, attempt: Option<u32>, state: State },
    /// The reply warns about these earlier calls.
    Warning(Vec<WithholdReason>),
}

impl Receipt {
    /// The journal updates for a reply that reached the client at `at`.
    pub(super) fn updates_if_delivered(&self, client: Client, at: Timestamp) -> Vec<Update> {
        let is_late = at >= self.deadline;
        match self.client_learns {
            ClientLearns::NothingToRecord => Vec::new(),
            ClientLearns::Result { ref target, attempt, state } => {
                vec![Update::new(target.clone(), Change::ReplyDelivered { attempt, state, is_late, at })]
            }
            // A recorded warning lets the client's next request through. A late warning is not recorded, because the
            // client may have stopped reading.
            ClientLearns::Warning(_) if is_late => Vec::new(),
            ClientLearns::Warning(ref reasons) => reasons
                .iter()
                // A warning that only says "wait, the earlier call is still running" is not recorded either. It tells
                // the client nothing about that call's outcome, so it must not let a later request through.
                .filter(|reason| reason.withheld_until != WithheldUntil::CallEnds)
                .map(|reason| {
                    let is_repeat = reason.relation.is_repeat();
                    Update::of_call(reason.call, Change::ClientWarned { client, is_repeat, at })
                })
                .collect(),
        }
    }

    /// The journal update that marks a result as not seen. A warning is never taken back in this way: a client that
    /// sends a cancellation after every reply would then be warned for ever.
    pub(super) fn update_if_lost(&self) -> Option<Update> {
        let ClientLearns::Result { target, attempt, .. } = &self.client_learns else { return None };
        // `NEVER` leaves the overdue time unchanged.
        Some(Update::new(target.clone(), Change::ClientGaveUp { attempt: *attempt, overdue_at: NEVER }))
    }
}
