//! Checks the guard's three promises from what a client, a server and a person can observe. It never reads the journal.
//!
//! - **No silent repeat:** the tool does not run again for a client that has had neither its result nor a warning.
//! - **No lost write:** a new write is not mistaken for a retry, and answered with an old result.
//! - **No trouble otherwise:** if nothing has gone wrong, a request is forwarded at once, and no person is needed.
//!
//! The model checker reports each event here. A client makes a *request* ([`Observer::call`]), the server runs the
//! tool, which is a *write* ([`Observer::execute`]), and the guard answers ([`Observer::reply`]). Requests and writes
//! are identified by their indexes.
//!
//! For example, request 0 causes write 0, and its client times out. Write 0 is now among the client's
//! [`Knowledge::doubts`]. If request 1 reaches the server before the client has had the result or a warning, the first
//! promise is broken.
//!
//! Requests with the same arguments have the same *operation*. Each guard has one client, a working *directory* and an
//! *environment* of variables. A write from another environment is *foreign*, and may belong to another account.
//!
//! | The guard's [`Answer`] | What the client gets |
//! |---|---|
//! | `Response` | The server's response to this request |
//! | `Joined`, or `Replay` with a text | The server's response to an earlier request |
//! | `Replay` without a text | A statement that an earlier write took effect |
//! | `Withheld` | A *warning* about earlier writes, its *obstacles*. The request was not sent. |
//! | `Refused` | An error, until a person has *resolved* an earlier write by checking its effect |

use super::Setup;
use crate::guard::coordinator::Answer;
use crate::guard::decision::Relation;
use crate::guard::record::{CallId, Resolution, Timestamp};

/// The error describes a broken promise.
pub(super) type Checked = Result<(), &'static str>;
/// A set of writes, with one bit for each index. `a & b` is the intersection, and `a & !b` the difference.
type Writes = u8;
const NO_WRITES: Writes = 0;
const ALL_WRITES: Writes = Writes::MAX;

/// The set that holds only this write.
const fn only(write: usize) -> Writes {
    1 << write
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Response {
    Success,
    Rejection,
    OrdinaryError,
    GuessedTimeout,
    AmbiguousError,
}

impl Response {
    const ALL: [Self; 5] =
        [Self::Success, Self::Rejection, Self::OrdinaryError, Self::GuessedTimeout, Self::AmbiguousError];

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

/// What a client knows about the writes.
#[derive(Clone, Copy, Default, Hash)]
struct Knowledge {
    /// The writes whose operation the client has seen succeed.
    successes: Writes,
    /// The writes that ended in an ordinary error or a late reply. Their reworded retry is outside the promises.
    errors: Writes,
    /// The writes that the client has a reason to retry, such as a timeout.
    doubts: Writes,
    /// The writes that a warning has named.
    warnings: Writes,
    /// The part of `warnings` for which the warned request had the same operation as the write.
    repeat_warnings: Writes,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Status {
    Waiting,
    /// The request has a reply, and no request has been made since. A cancellation may still cross that reply.
    JustAnswered,
    /// The client gave up without saying so.
    TimedOut,
    Done,
}

impl Status {
    pub(super) const fn can_be_cancelled(self) -> bool {
        matches!(self, Self::Waiting | Self::JustAnswered)
    }
}

#[derive(Clone, Hash)]
pub(super) struct Request {
    pub(super) guard: usize,
    pub(super) operation: usize,
    pub(super) made_at: Timestamp,
    pub(super) status: Status,
    known_when_made: Knowledge,
    /// The writes whose result must not answer this request. See [`Observer::stale`].
    stale_when_made: Writes,
    /// Whether the server has run the tool for this request, and not only looked up its key.
    has_executed: bool,
    /// What the client learned from this request's reply, or from the lack of one.
    learned: Knowledge,
}

/// An execution at a server that honours keys.
#[derive(Clone, Hash)]
pub(super) struct Write {
    /// The guard's id for this write.
    pub(super) call: CallId,
    pub(super) resolution: Option<Resolution>,
    operation: usize,
    directory: usize,
    environment: usize,
    key: Option<String>,
    sends: u8,
    is_rejected: bool,
    /// The writes in this directory whose errors had been delivered when this write was sent.
    earlier_errors: Writes,
}

impl Write {
    fn may_have_effect(&self) -> bool {
        !self.is_rejected && self.resolution != Some(Resolution::NotApplied)
    }
}

#[derive(Clone, Hash)]
pub(super) struct Observer {
    /// The setup whose promises the guards must keep.
    promised: Setup,
    pub(super) requests: Vec<Request>,
    pub(super) writes: Vec<Write>,
    /// The writes that a person has stopped.
    stopped: Writes,
    /// The writes whose result read like a timeout, without being an error.
    guessed_timeouts: Writes,
    /// The writes that the server has not responded to.
    running: Writes,
    /// The writes whose result must no longer answer a new request, because another write was sent or has ended since,
    /// or because a warning has shown the result.
    stale: Writes,
    /// The failed writes whose error was followed by a successful write, which may have fixed the cause.
    possibly_fixed: Writes,
    /// Whether there has been a timeout, an ambiguous error, a crash or a person's resolution.
    has_had_trouble: bool,
}

impl Observer {
    pub(super) const fn new(promised: Setup) -> Self {
        Self {
            promised,
            requests: vec![],
            writes: vec![],
            stopped: NO_WRITES,
            guessed_timeouts: NO_WRITES,
            running: NO_WRITES,
            stale: NO_WRITES,
            possibly_fixed: NO_WRITES,
            has_had_trouble: false,
        }
    }

    fn writes_where(&self, condition: impl Fn(&Write) -> bool) -> Writes {
        self.writes.iter().enumerate().filter(|(_, write)| condition(write)).map(|(index, _)| only(index)).sum()
    }

    const fn directory(&self, guard: usize) -> usize {
        if self.promised.has_two_directories { guard } else { 0 }
    }

    const fn environment(&self, guard: usize) -> usize {
        if self.promised.has_two_environments { guard } else { 0 }
    }

    /// The writes of an operation in the guard's directory, from any environment.
    fn writes_of_operation(&self, guard: usize, operation: usize) -> Writes {
        self.writes_where(|write| write.operation == operation && write.directory == self.directory(guard))
    }

    /// The writes with the same operation, directory and environment as a request.
    fn matching_writes(&self, request: usize) -> Writes {
        let Request { operation, guard, .. } = self.requests[request];
        self.writes_of_operation(guard, operation) & !self.foreign_writes(guard)
    }

    /// The writes that came through a guard with other environment variables, such as another database's address.
    fn foreign_writes(&self, guard: usize) -> Writes {
        self.writes_where(|write| write.environment != self.environment(guard))
    }

    /// The writes that the guard names by this id. There are two if a person found that the first had no effect.
    fn writes_of_call(&self, call: CallId) -> Writes {
        self.writes_where(|write| write.call == call)
    }

    /// A send or the end of a write may have undone every other.
    fn make_others_stale(&mut self, call: CallId) {
        self.stale |= self.writes_where(|write| write.call != call);
    }

    /// What the client of `guard` is taken to know. All clients share their knowledge, except for warnings.
    fn knowledge(&self, guard: usize) -> Knowledge {
        let mut known = Knowledge::default();
        for Request { learned, guard: other, .. } in &self.requests {
            known.successes |= learned.successes;
            known.errors |= learned.errors;
            known.doubts |= learned.doubts;

            let shared = self.writes_with_shared_warnings(*other, guard);
            known.warnings |= learned.warnings & shared;
            known.repeat_warnings |= learned.repeat_warnings & shared;
        }
        known
    }

    /// The writes for which a warning from `warning_guard` also counts for the client of `guard`.
    fn writes_with_shared_warnings(&self, warning_guard: usize, guard: usize) -> Writes {
        if self.directory(warning_guard) != self.directory(guard) {
            NO_WRITES
        } else if self.environment(warning_guard) == self.environment(guard) {
            ALL_WRITES
        } else {
            // The client needs its own warning about a write in its own environment.
            self.foreign_writes(guard)
        }
    }

    /// No trouble otherwise: whether the guard would have no excuse for delaying a new request for this operation.
    pub(super) fn must_forward_at_once(&self, guard: usize, operation: usize) -> bool {
        let has_doubtful_write = self.stopped != NO_WRITES || self.guessed_timeouts != NO_WRITES;
        if self.has_had_trouble || has_doubtful_write || self.promised.policy.is_strict {
            return false;
        }

        let can_join_identical_request = self.requests.iter().any(|request| {
            request.status == Status::Waiting
                && request.operation == operation
                && self.directory(request.guard) == self.directory(guard)
                && self.environment(request.guard) == self.environment(guard)
        });
        if can_join_identical_request {
            return false;
        }

        // The repeat of a failed write may get one warning. The guard need not count a warning to another client.
        let failed = self.writes_of_operation(guard, operation) & self.knowledge(guard).errors;
        let own_requests = self.requests.iter().filter(|request| request.guard == guard);
        let warned = own_requests.fold(NO_WRITES, |warned, request| warned | request.learned.repeat_warnings);
        let may_cause_warning = failed & !self.possibly_fixed & !warned;
        may_cause_warning == NO_WRITES
    }

    /// A client makes a new request.
    pub(super) fn call(&mut self, guard: usize, operation: usize, made_at: Timestamp) {
        let known_when_made = self.knowledge(guard);
        self.close_answered();
        self.requests.push(Request {
            guard,
            operation,
            made_at,
            status: Status::Waiting,
            known_when_made,
            stale_when_made: self.stale,
            has_executed: false,
            learned: Knowledge::default(),
        });
    }

    /// Clears knowledge, so that more states are equal and the model checker has fewer to visit. After the last
    /// request, knowledge matters only to the `undecided` requests, which may still be sent.
    pub(super) fn forget_all_but(&mut self, undecided: &[usize]) {
        for (index, request) in self.requests.iter_mut().enumerate() {
            request.learned = Knowledge { errors: request.learned.errors, ..Knowledge::default() };
            if !undecided.contains(&index) {
                request.known_when_made = Knowledge::default();
                request.stale_when_made = NO_WRITES;
                request.has_executed = false;
            }
        }
    }

    /// Ends the moment in which a cancellation can still cross a reply.
    fn close_answered(&mut self) {
        for request in self.requests.iter_mut().filter(|request| request.status == Status::JustAnswered) {
            request.status = Status::Done;
        }
    }

    /// The client stops waiting for a request, and drops its reply if there was one. A dropped warning still counts as
    /// read, because the promises exclude a client that times out just as a warning arrives.
    fn give_up(&mut self, index: usize, status: Status) {
        let doubts = self.matching_writes(index) & !self.requests[index].known_when_made.successes;
        let request = &mut self.requests[index];
        request.learned = Knowledge { doubts, successes: NO_WRITES, errors: NO_WRITES, ..request.learned };
        request.status = status;
    }

    /// The client times out, and tells the guard.
    pub(super) fn cancel(&mut self, request: usize) {
        self.has_had_trouble = true;
        self.give_up(request, Status::Done);
    }

    /// A person presses Stop, which does not count as trouble.
    pub(super) fn stop(&mut self, request: usize) {
        if self.requests[request].status == Status::Waiting {
            self.stopped |= self.matching_writes(request);
            self.give_up(request, Status::Done);
        }
        self.requests[request].status = Status::Done;
    }

    /// Every waiting client times out, without telling the guard.
    pub(super) fn time_out(&mut self) {
        self.close_answered();
        self.give_up_if(Status::TimedOut, |_| true);
    }

    pub(super) fn crash(&mut self, guard: usize) {
        self.give_up_if(Status::Done, |request| request.guard == guard);
        for request in self.requests.iter_mut().filter(|request| request.guard == guard) {
            request.status = Status::Done;
        }
    }

    fn give_up_if(&mut self, status: Status, condition: impl Fn(&Request) -> bool) {
        self.has_had_trouble = true;
        for index in 0..self.requests.len() {
            if self.requests[index].status == Status::Waiting && condition(&self.requests[index]) {
                self.give_up(index, status);
            }
        }
    }

    pub(super) fn resolve(&mut self, write: usize, resolution: Resolution) {
        self.has_had_trouble = true;
        self.writes[write].resolution.get_or_insert(resolution);
    }

    /// The server responds to the write at `index`. Returns the text of the response.
    pub(super) fn respond(&mut self, index: usize, response: Response) -> String {
        self.running &= !only(index);
        self.make_others_stale(self.writes[index].call);
        let write = &mut self.writes[index];
        // The rejection of a resend says nothing about the first send.
        write.is_rejected = response == Response::Rejection && write.sends == 1;
        self.has_had_trouble |= response == Response::AmbiguousError;
        if response == Response::GuessedTimeout {
            self.guessed_timeouts |= only(index);
        }
        if response == Response::Success {
            self.possibly_fixed |= write.earlier_errors;
        }
        response.text(index)
    }

    /// The guard replies to the request at `index`.
    pub(super) fn reply(&mut self, index: usize, answer: &Answer) -> Checked {
        if answer.call_to_ask_about().is_some() {
            self.check_person_may_be_needed()?;
        }
        self.check_no_lost_write(index, answer)?;
        self.check_and_note_quotes(index, answer)?;

        let conveyed = self.knowledge_from_reply(index, answer)?;
        let request = &mut self.requests[index];
        match request.status {
            Status::Waiting => {
                request.learned = conveyed;
                request.status = Status::JustAnswered;
            }
            // The guard cannot tell that this client has stopped reading. So after a late result, it promises only as
            // much as after an ordinary error. A late warning teaches the client nothing.
            Status::TimedOut if self.promised.trusts_late_replies => {
                let errors = conveyed.errors | conveyed.successes;
                let doubts = request.learned.doubts | conveyed.doubts;
                request.learned = Knowledge { errors, doubts, ..Knowledge::default() };
            }
            _ => {}
        }
        Ok(())
    }

    /// No lost write: a request may get a success only if the tool ran for it, or if the success is from a matching
    /// write that was not stale when the request was made.
    fn check_no_lost_write(&self, index: usize, answer: &Answer) -> Checked {
        let answering_call = match answer {
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                // A guessed timeout may be a success that quotes stored data.
                let (Response::Success | Response::GuessedTimeout, write) = Response::parse(text) else {
                    return Ok(());
                };
                self.writes[write].call
            }
            Answer::Replay(citation, None) => citation.call,
            _ => return Ok(()),
        };
        let request = &self.requests[index];
        let shareable = self.writes_of_call(answering_call) & self.matching_writes(index) & !request.stale_when_made;
        if request.has_executed || shareable != NO_WRITES {
            Ok(())
        } else {
            Err("a write was lost, because another call's result answered it")
        }
    }

    /// Fails if a warning or a refusal quotes a foreign result. Any other result that it quotes becomes stale.
    fn check_and_note_quotes(&mut self, request: usize, answer: &Answer) -> Checked {
        let obstacles = match answer {
            Answer::Withheld(obstacles) => obstacles.as_slice(),
            Answer::Refused(obstacle) => std::slice::from_ref(obstacle.as_ref()),
            _ => &[],
        };
        let foreign = self.foreign_writes(self.requests[request].guard);
        for obstacle in obstacles {
            let writes = self.writes_of_call(obstacle.doubt.call);
            if obstacle.payload.response.is_some() && writes & foreign != NO_WRITES {
                return Err("a result from another environment was quoted");
            }
            // The guard quotes only results from the client's own directory and environment.
            let is_quoted =
                obstacle.doubt.relation != Relation::SameOperationElsewhere && writes & foreign == NO_WRITES;
            if is_quoted && obstacle.earlier.state.has_result() {
                self.stale |= writes;
            }
        }
        Ok(())
    }

    fn knowledge_from_reply(&self, request: usize, answer: &Answer) -> Result<Knowledge, &'static str> {
        let matching = self.matching_writes(request);
        let mut learned = Knowledge::default();
        match answer {
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                let (response, write) = Response::parse(text);
                if only(write) & matching == NO_WRITES {
                    return Err("a client got the result of another operation");
                }
                match response {
                    Response::Success => learned.successes = matching,
                    Response::OrdinaryError if !self.promised.policy.is_strict => learned.errors = only(write),
                    _ => learned.doubts = only(write),
                }
            }
            Answer::Replay(citation, None) => learned.successes = self.writes_of_call(citation.call),
            Answer::Withheld(obstacles) => {
                let repeated = self.writes_where(|write| write.operation == self.requests[request].operation);
                for obstacle in obstacles {
                    let writes = self.writes_of_call(obstacle.doubt.call);
                    learned.warnings |= writes;
                    learned.repeat_warnings |= writes & repeated;
                }
            }
            _ => learned.doubts = matching,
        }
        Ok(learned)
    }

    /// No trouble otherwise: no person is needed unless there has been trouble.
    pub(super) const fn check_person_may_be_needed(&self) -> Checked {
        let is_excused = self.has_had_trouble || self.promised.policy.is_strict;
        if is_excused { Ok(()) } else { Err("a person was needed although nothing had gone wrong") }
    }

    /// The server receives a request. Returns the index of the write, which is an earlier one if the key is recognised.
    pub(super) fn execute(&mut self, request: usize, call: CallId, key: Option<String>) -> Result<usize, &'static str> {
        let Request { operation, guard, .. } = self.requests[request];
        let environment = self.environment(guard);

        // With trusted keys, the server recognises a key that it has seen, and does not run the tool again.
        let has_key = |write: &Write| write.key == key && write.environment == environment && write.may_have_effect();
        if self.promised.policy.trust_keys
            && let Some(index) = self.writes.iter().rposition(has_key)
        {
            self.writes[index].sends += 1;
            self.make_others_stale(self.writes[index].call);
            return Ok(index);
        }
        self.check_no_silent_repeat(request)?;

        // The new write may undo every earlier one.
        self.stale = self.writes_where(|_| true);
        self.running |= only(self.writes.len());
        self.requests[request].has_executed = true;
        let directory = self.directory(guard);
        let earlier_errors = self.knowledge(guard).errors & self.writes_where(|write| write.directory == directory);
        self.writes.push(Write {
            call,
            resolution: None,
            operation,
            directory,
            environment,
            key,
            sends: 1,
            is_rejected: false,
            earlier_errors,
        });
        Ok(self.writes.len() - 1)
    }

    /// No silent repeat: fails if running the tool for this request may duplicate a write without the client's consent.
    fn check_no_silent_repeat(&self, request: usize) -> Checked {
        let Request { operation, guard, known_when_made: known, .. } = self.requests[request];
        let same_directory = self.writes_where(|write| write.directory == self.directory(guard));
        let same_operation = self.writes_where(|write| write.operation == operation);
        let resolved = self.writes_where(|write| write.resolution.is_some());
        // A strict guard has no excuse for a retry until a person has resolved the write.
        let excusable = if self.promised.policy.is_strict { resolved } else { ALL_WRITES };
        let at_risk = self.writes_at_risk(guard, known);

        // Rule 1: a running write is never repeated, unless a person has resolved or stopped it.
        let repeated = at_risk & same_directory & same_operation;
        if repeated & self.running & !resolved & !self.stopped != NO_WRITES {
            return Err("an operation was repeated while it was still running");
        }

        // Rule 2: a repeat needs one of two excuses. Either the guard had no success to share, and has warned about
        // this repeat. Or the write failed, and a later success may have fixed the cause.
        let unshareable = known.errors | self.stopped | self.stale | self.guessed_timeouts | self.foreign_writes(guard);
        let excused_by_warning = unshareable & known.repeat_warnings;
        let excused_by_fix = known.errors & self.possibly_fixed;
        let may_repeat = (excused_by_warning | excused_by_fix) & excusable;
        if repeated & !may_repeat != NO_WRITES {
            return Err("an operation was repeated although the client did not know its outcome");
        }

        // Rule 3: a retry may also be reworded, or come from another directory. So the client must have had a warning
        // or an error about each write that it has a reason to retry.
        let possibly_retried = at_risk & known.doubts & (same_directory | same_operation);
        let warned = (known.warnings & same_directory) | known.repeat_warnings;
        let may_retry = (warned | known.errors) & excusable;
        if possibly_retried & !may_retry != NO_WRITES {
            return Err("a possible retry was sent without a warning");
        }
        Ok(())
    }

    /// The writes that a retry could duplicate: they may have had an effect, and the client has not seen them succeed.
    fn writes_at_risk(&self, guard: usize, known: Knowledge) -> Writes {
        let unconfirmed = self.writes_where(Write::may_have_effect) & !known.successes;

        // A write from another environment counts only if it went wrong, and its own client no longer waits for it.
        let waiting = (0..self.requests.len()).filter(|index| self.requests[*index].status == Status::Waiting);
        let awaited = waiting.fold(NO_WRITES, |writes, index| writes | self.matching_writes(index));
        let abandoned = (known.doubts | known.errors) & !awaited;
        let same_environment = !self.foreign_writes(guard);
        unconfirmed & (same_environment | abandoned)
    }
}
