//! The referee of the guard's model checker, a test that runs real guards through every order of a few events. It notes
//! what the clients, the server and a person can observe, never reads the guards' journal, and checks three promises:
//!
//! - [`no_silent_repeat`]: the tool does not run again for a client that has had neither its result nor a warning.
//! - [`no_lost_write`]: a request that should run the tool does not get an outdated result instead.
//! - [`no_trouble`]: if nothing has gone wrong, the guard delays nothing and asks nobody.
//!
//! | Term | Seen by | Meaning |
//! |---|---|---|
//! | *request* | a client | One message to its guard |
//! | *write* | the server | One execution of the tool |
//! | *call* | the guards | One entry in the journal, for a request and its retries. It usually has one write. |
//!
//! The promises depend on a client's [`ClientKnowledge`]: the writes for which it has seen a success, an error, no
//! outcome or a warning. For example:
//!
//! 1. [`Observer::make_request`]: a client makes request 0.
//! 2. [`Observer::server_receives`]: the server runs the tool, which is write 0.
//! 3. [`Observer::cancel_on_timeout`]: the client gives up, so write 0 is added to `ever_in_doubt`.
//! 4. The client makes request 1. If the guard answers with a warning, [`Observer::reply`] notes that the client was
//!    `warned_about` write 0. If the guard lets the tool run instead, `server_receives` reports a silent repeat.
//!
//! This file holds the state, and follows the writes. [`requests`] follows the clients' side: steps 1, 3 and 4.
//!
//! Each client has its own guard, number 0 or 1. The two may differ in their working *directory*, as for two projects,
//! or in their *environment* variables, as for two databases.

mod knowledge;
mod no_lost_write;
mod no_silent_repeat;
mod no_trouble;
mod requests;
mod writes;

use self::knowledge::ClientKnowledge;
use self::writes::WriteSet;
use super::Setup;
use crate::guard::record::{CallId, Resolution, Timestamp};

/// The error describes a broken promise.
pub(super) type PromiseResult = Result<(), &'static str>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ResponseKind {
    Success,
    /// An error before any effect, such as invalid arguments.
    Rejection,
    /// An error such as "no such folder", which may have followed an effect.
    OrdinaryError,
    /// A result that mentions a timeout but is not marked as an error, such as "Saved the note 'Request timed out'".
    ReadsLikeTimeout,
    /// An error such as "timed out", which leaves the outcome unknown.
    AmbiguousError,
}

impl ResponseKind {
    const ALL: [Self; 5] =
        [Self::Success, Self::Rejection, Self::OrdinaryError, Self::ReadsLikeTimeout, Self::AmbiguousError];

    /// The text of a response is one digit for its kind and one for its write. "02" is the success of write 2.
    fn text(self, write: usize) -> String {
        format!("{}{write}", self as u8)
    }

    /// The inverse of [`Self::text`].
    fn parse(text: &str) -> (Self, usize) {
        let &[kind, write] = text.as_bytes() else { panic!("expected two digits: {text}") };
        (Self::ALL[usize::from(kind - b'0')], usize::from(write - b'0'))
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum RequestStatus {
    Waiting,
    /// The reply is on its way. Until the next request is made, the client can still time out and drop the reply.
    JustAnswered,
    /// The client gave up without saying so.
    TimedOut,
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
    /// The number of the guard that got the request.
    pub(super) guard: usize,
    /// The clients choose between just two sets of arguments, like "Hello" and "Hi". This is 0 or 1.
    pub(super) arguments_index: usize,
    pub(super) made_at: Timestamp,
    pub(super) status: RequestStatus,
    /// What the client knew when it made this request.
    known_when_made: ClientKnowledge,
    /// A copy of [`Observer::outdated_writes`] from the time at which the client made this request.
    writes_already_outdated: WriteSet,
    /// Whether the server has run the tool for this request, and not only looked up its key.
    has_executed: bool,
    /// What the client learned from this request's reply, or from the lack of one.
    knowledge_gained: ClientKnowledge,
}

/// One execution of the tool.
#[derive(Clone, Hash)]
pub(super) struct Write {
    pub(super) call: CallId,
    /// Whether the write took effect, according to a person who has checked.
    pub(super) resolution: Option<Resolution>,
    arguments_index: usize,
    directory: usize,
    environment: usize,
    key: Option<String>,
    /// The request that ran the tool, plus any later ones that the server has recognised by their key.
    requests_received: u8,
    is_rejected: bool,
    /// The earlier writes in this directory that looked like failures to the client. This write may fix their cause, as
    /// "create folder" does for a failed "write file".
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
    /// The writes for which a person has cancelled a waiting request, with the client's Stop button.
    stopped_by_person: WriteSet,
    /// The writes that got [`ResponseKind::ReadsLikeTimeout`].
    writes_that_read_like_timeout: WriteSet,
    /// The writes that the server has not responded to.
    running_writes: WriteSet,
    /// The writes whose result must no longer answer a new request. There are two causes:
    ///
    /// - Another call has since been sent or has finished, and may have undone the write. After `create(a)`
    ///   and `delete(a)`, the first "created" must not answer another `create(a)`.
    /// - A warning quotes its result. A client that reads the result and still asks again wants a new write.
    outdated_writes: WriteSet,
    /// The failed writes that a client may repeat without a warning, like "write file" once "create folder" has
    /// succeeded.
    possibly_fixed_failures: WriteSet,
    /// Whether there has been a timeout, an ambiguous error, a crash or a person's resolution. Any of these ends the
    /// promise of [`no_trouble`].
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
            running_writes: WriteSet::NONE,
            outdated_writes: WriteSet::NONE,
            possibly_fixed_failures: WriteSet::NONE,
            has_had_trouble: false,
        }
    }

    /// The server receives a request, which the guard's journal lists as `call`. Returns the index of the write that
    /// will answer it, or fails if running the tool is a silent repeat.
    pub(super) fn server_receives(
        &mut self,
        request: usize,
        call: CallId,
        key: Option<String>,
    ) -> Result<usize, &'static str> {
        let Request { arguments_index, guard, .. } = self.requests[request];
        let environment = self.environment(guard);
        if let Some(index) = self.write_recognised_by_key(key.as_deref(), environment) {
            self.writes[index].requests_received += 1;
            // The tool does not run again, but the guard must assume that the tool did run, and may have undone other
            // calls. So the guard must stop reusing their results.
            self.mark_other_calls_outdated(self.writes[index].call);
            return Ok(index);
        }
        self.check_no_silent_repeat(request)?;

        // The tool runs, and may undo every earlier write.
        self.outdated_writes = self.all_writes();
        self.running_writes.insert(self.writes.len());
        self.requests[request].has_executed = true;
        let directory = self.directory(guard);
        let failures_it_may_fix =
            self.knowledge(guard).apparent_failures.filter(|write| self.is_same_directory(write, guard));
        self.writes.push(Write {
            call,
            resolution: None,
            arguments_index,
            directory,
            environment,
            key,
            requests_received: 1,
            is_rejected: false,
            failures_it_may_fix,
        });
        Ok(self.writes.len() - 1)
    }

    /// The earlier write for which the server has stored this idempotency key. The simulated server honours keys only
    /// in the tests of `--trust-keys`.
    fn write_recognised_by_key(&self, key: Option<&str>, environment: usize) -> Option<usize> {
        if !self.setup.safety.trust_keys {
            return None;
        }
        self.writes.iter().rposition(|write| {
            write.key.as_deref() == key && write.environment == environment && write.may_have_effect()
        })
    }

    /// The server responds to the write at `index`. Returns the text of the response.
    pub(super) fn respond(&mut self, index: usize, response: ResponseKind) -> String {
        self.running_writes.remove(index);
        // The write may have taken effect only now, and so have undone calls that started after it.
        self.mark_other_calls_outdated(self.writes[index].call);

        let write = &mut self.writes[index];
        // If the server has received two requests with this key and rejects one, the other may still take effect.
        let is_only_request = write.requests_received == 1;
        write.is_rejected = response == ResponseKind::Rejection && is_only_request;
        match response {
            ResponseKind::Success => self.possibly_fixed_failures.extend(write.failures_it_may_fix),
            ResponseKind::ReadsLikeTimeout => self.writes_that_read_like_timeout.insert(index),
            ResponseKind::AmbiguousError => self.has_had_trouble = true,
            ResponseKind::Rejection | ResponseKind::OrdinaryError => {}
        }
        response.text(index)
    }

    /// A person says whether a write took effect. Only their first answer counts.
    pub(super) fn resolve(&mut self, write: usize, resolution: Resolution) {
        self.has_had_trouble = true;
        self.writes[write].resolution.get_or_insert(resolution);
    }

    fn mark_other_calls_outdated(&mut self, call: CallId) {
        self.outdated_writes.extend(self.all_writes().filter(|write| self.writes[write].call != call));
    }

    const fn directory(&self, guard: usize) -> usize {
        if self.setup.has_two_directories { guard } else { 0 }
    }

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
