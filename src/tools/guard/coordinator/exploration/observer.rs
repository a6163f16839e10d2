//! The referee of the [model checker](super). It notes what the clients, the server and a person can observe, never
//! reads the guards' journal, and checks three promises:
//!
//! - [`no_silent_repeat`]: the tool does not run again for a client that has had neither its result nor a warning.
//! - [`no_lost_write`]: a request that should run the tool does not get an outdated result instead.
//! - [`no_trouble`]: if nothing has gone wrong, the guard delays nothing and asks nobody.
//!
//! For example, a client sends a [`Request`] to its guard, and the server runs the tool, which is a [`Write`]. The
//! client times out, and asks again. If the tool now runs again without a warning, the first promise is broken.
//!
//! This file holds the observer's notes. [`requests`], [`replies`] and [`server`] fill them in.

mod knowledge;
mod no_lost_write;
mod no_silent_repeat;
mod no_trouble;
mod replies;
mod requests;
mod server;
mod writes;

use self::knowledge::ClientKnowledge;
pub(super) use self::server::ResponseKind;
use self::writes::WriteSet;
use super::Setup;
use crate::guard::record::{CallId, Resolution, Timestamp};
use crate::guard::tool_kind::ToolKind;

/// The error describes a broken promise.
pub(super) type PromiseResult = Result<(), &'static str>;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum RequestStatus {
    Waiting,
    /// The reply is on its way, and the client can still time out and drop it. As a simplification, the reply counts as
    /// read once the next request is made.
    JustAnswered,
    /// The client gave up without saying so, and its guard may still reply.
    TimedOut,
    /// The reply was read, the request was cancelled, or its guard has crashed.
    Done,
}

impl RequestStatus {
    pub(super) const fn can_be_cancelled(self) -> bool {
        matches!(self, Self::Waiting | Self::JustAnswered)
    }
}

/// One message from a client. It causes at most one [`Write`].
#[derive(Clone, Hash)]
pub(super) struct Request {
    /// Each client has its own guard, number 0 or 1.
    pub(super) guard: usize,
    /// The clients choose between just two sets of arguments, like "Hello" and "Hi". This is 0 or 1.
    pub(super) arguments_index: usize,
    pub(super) made_at: Timestamp,
    pub(super) status: RequestStatus,
    /// What the client knew when it made this request.
    known_when_made: ClientKnowledge,
    /// The writes whose results were already too stale to reuse when the client made this request.
    writes_already_outdated: WriteSet,
    /// The writes that were among [`Observer::missed_writes`] when the client made this request, or while it waited.
    missed_writes: WriteSet,
    /// The writes on another server that were running and awaited when the client made this request at the same moment,
    /// or that started while it waited.
    parallel_writes: WriteSet,
    /// Whether the server has run the tool for this request, and not only looked up its key.
    has_executed: bool,
    /// What the client learned from this request's reply, or from the lack of one.
    knowledge_gained: ClientKnowledge,
}

/// One execution of the tool.
#[derive(Clone, Hash)]
pub(super) struct Write {
    /// The write's entry in the guards' journal. If a person finds that a write had no effect, the next identical write
    /// reuses its call.
    pub(super) call: CallId,
    /// Whether the write took effect, according to a person who has checked.
    pub(super) resolution: Option<Resolution>,
    arguments_index: usize,
    /// The guard that sent the write.
    guard: usize,
    /// The working directory of the guard that sent the write, 0 or 1.
    directory: usize,
    /// That guard's set of environment variables, 0 or 1.
    environment: usize,
    key: Option<String>,
    /// Counts the request that ran the tool, and any later ones that the server has recognised by their key.
    requests_received: u8,
    /// Whether the server has rejected the request, so that the write certainly has no effect.
    is_rejected: bool,
    /// The earlier failures whose cause this write may fix, as "create folder" may fix a failed "write file".
    failures_it_may_fix: WriteSet,
}

impl Write {
    fn may_have_effect(&self) -> bool {
        !self.is_rejected && self.resolution != Some(Resolution::NotApplied)
    }
}

#[derive(Clone, Hash)]
pub(super) struct Observer {
    /// The configuration by which the guards are judged.
    setup: Setup,
    pub(super) requests: Vec<Request>,
    pub(super) writes: Vec<Write>,

    /// The writes that have no response yet. They must normally not be repeated.
    running_writes: WriteSet,
    /// The writes for which a person has pressed the client's Stop button. They may be repeated after a warning.
    stopped_by_person: WriteSet,
    /// The writes whose result may stand for a timeout, without saying so. They too may be repeated after a warning.
    writes_that_read_like_timeout: WriteSet,
    /// Those of them that returned a vague error, whose cause a later write may fix.
    vague_failures: WriteSet,
    /// The writes that a client without their result may repeat only after a different call: those that have succeeded,
    /// have hidden the cause of their error, or were cancelled by an SDK.
    needs_other_call: WriteSet,
    /// The writes beside which an identical request has waited that came no later than their own.
    copied_writes: WriteSet,
    /// The writes that a different call has followed.
    followed_writes: WriteSet,
    /// The writes that have ended in an ambiguous error, or whose guard has crashed while they ran.
    unknown_writes: WriteSet,
    /// The writes whose guard has crashed since it sent them.
    writes_of_dead_guards: WriteSet,
    /// With two servers, the writes for which a request has ended without an outcome, unless a later one has got it.
    missed_writes: WriteSet,
    /// The server has responded with a success.
    succeeded_writes: WriteSet,
    /// The failed writes that may be repeated without a warning, like "write file" once "create folder" has succeeded.
    possibly_fixed_failures: WriteSet,

    /// The writes whose result must no longer answer a new request. After `create(a)` and `delete(a)`, for example, the
    /// first "created" must not answer another `create(a)`.
    outdated_writes: WriteSet,
    /// Whether there has been a timeout, an ambiguous error, a crash or a person's resolution. From then on, the guard
    /// may delay requests and ask a person.
    has_had_trouble: bool,
}

impl Observer {
    pub(super) const fn new(setup: Setup) -> Self {
        Self {
            setup,
            requests: vec![],
            writes: vec![],
            stopped_by_person: WriteSet::NONE,
            writes_that_read_like_timeout: WriteSet::NONE,
            vague_failures: WriteSet::NONE,
            needs_other_call: WriteSet::NONE,
            copied_writes: WriteSet::NONE,
            followed_writes: WriteSet::NONE,
            unknown_writes: WriteSet::NONE,
            writes_of_dead_guards: WriteSet::NONE,
            missed_writes: WriteSet::NONE,
            succeeded_writes: WriteSet::NONE,
            running_writes: WriteSet::NONE,
            outdated_writes: WriteSet::NONE,
            possibly_fixed_failures: WriteSet::NONE,
            has_had_trouble: false,
        }
    }

    /// A person says whether a write took effect. Only their first answer counts.
    pub(super) fn resolve(&mut self, write: usize, resolution: Resolution) {
        self.has_had_trouble = true;
        self.writes[write].resolution.get_or_insert(resolution);
    }

    /// A tool call goes to the server. It is a read, unless it has an `arguments_index`.
    pub(super) fn send_other_call(&mut self, guard: usize, arguments_index: Option<usize>) {
        let is_followed =
            |write| self.is_same_directory(write, guard) && arguments_index != Some(self.writes[write].arguments_index);
        self.followed_writes.extend(self.all_writes().filter(is_followed));
    }

    fn may_have_lost_request(&self) -> bool {
        self.has_had_trouble || !self.stopped_by_person.is_empty()
    }

    fn tool_creates(&self) -> bool {
        matches!(self.setup.tool_kind, ToolKind::Creates | ToolKind::Protected)
    }

    fn tool_reads(&self) -> bool {
        self.setup.tool_kind == ToolKind::Reads
    }

    /// Whether the request and this write on another server are one broadcast, whose client has missed no reply.
    fn is_broadcast(request: &Request, write: usize) -> bool {
        request.parallel_writes.contains(write) && !request.missed_writes.contains(write)
    }

    /// Whether one warning is too little for the repeat of this write on another server.
    fn may_server_be_replaced(&self, write: usize) -> bool {
        self.writes_of_dead_guards.contains(write) || self.setup.safety.is_strict
    }

    fn is_same_server(&self, write: usize, guard: usize) -> bool {
        !self.setup.has_two_servers || self.writes[write].guard == guard
    }

    /// The two guards may have different working directories, as for two projects.
    const fn directory(&self, guard: usize) -> usize {
        if self.setup.has_two_directories { guard } else { 0 }
    }

    /// The two guards may have different environment variables, as for two databases.
    const fn environment(&self, guard: usize) -> usize {
        if self.setup.has_two_environments { guard } else { 0 }
    }

    fn is_same_directory(&self, write: usize, guard: usize) -> bool {
        self.writes[write].directory == self.directory(guard)
    }

    fn is_same_environment(&self, write: usize, guard: usize) -> bool {
        self.writes[write].environment == self.environment(guard)
    }

    fn has_arguments(&self, write: usize, arguments_index: usize) -> bool {
        self.writes[write].arguments_index == arguments_index
    }

    fn is_identical(&self, write: usize, request: &Request) -> bool {
        self.has_arguments(write, request.arguments_index)
            && self.is_same_directory(write, request.guard)
            && self.is_same_environment(write, request.guard)
            && self.is_same_server(write, request.guard)
    }

    fn all_writes(&self) -> WriteSet {
        WriteSet::all_below(self.writes.len())
    }

    fn writes_identical_to(&self, request: usize) -> WriteSet {
        self.all_writes().filter(|write| self.is_identical(write, &self.requests[request]))
    }

    fn writes_of_call(&self, call: CallId) -> WriteSet {
        self.all_writes().filter(|write| self.writes[write].call == call)
    }
}
