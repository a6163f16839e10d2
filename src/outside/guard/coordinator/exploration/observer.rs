//! Checks the promises from what a client, a server and a person can observe. It never reads the journal.

use super::Setup;
use crate::guard::coordinator::Answer;
use crate::guard::decision::Relation;
use crate::guard::record::{CallId, Resolution, Timestamp};

pub(super) type Checked = Result<(), &'static str>;
/// A set of writes, by index.
type Writes = u8;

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

    /// The text of a response is one digit for its kind and one for its write.
    fn parse(text: &str) -> (Self, Writes) {
        let digit = |index: usize| text.as_bytes()[index] - b'0';
        (Self::ALL[usize::from(digit(0))], 1 << digit(1))
    }
}

#[derive(Clone, Copy, Default, Hash)]
struct Knowledge {
    /// The client has their results.
    results: Writes,
    /// It got an ordinary error or a late reply. A reworded retry of these is outside the promise.
    errors: Writes,
    /// It has a reason to retry them.
    doubts: Writes,
    warnings: Writes,
    /// The warning answered a repeat of the same operation.
    repeat_warnings: Writes,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Status {
    Waiting,
    /// It has a reply, and no call has been made since.
    JustAnswered,
    /// The client gave up without saying so.
    TimedOut,
    Done,
}

impl Status {
    pub(super) const fn is_open(self) -> bool {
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
    stale_when_made: Writes,
    /// Whether the server has run the tool for this request, and not only looked up its key.
    has_executed: bool,
    learned: Knowledge,
}

/// An execution at a server that honours keys.
#[derive(Clone, Hash)]
pub(super) struct Write {
    pub(super) call: CallId,
    pub(super) resolution: Option<Resolution>,
    operation: usize,
    directory: usize,
    environment: usize,
    key: Option<String>,
    sends: u8,
    is_rejected: bool,
    /// The errors that had been delivered in its directory when it was sent.
    follows: Writes,
}

impl Write {
    fn may_have_effect(&self) -> bool {
        !self.is_rejected && self.resolution != Some(Resolution::NotApplied)
    }
}

#[derive(Clone, Hash)]
pub(super) struct Observer {
    promised: Setup,
    pub(super) requests: Vec<Request>,
    pub(super) writes: Vec<Write>,
    stopped: Writes,
    /// Their result read like a timeout.
    guessed: Writes,
    /// The server has not responded to them.
    running: Writes,
    /// Another write has been sent or has ended since, or a warning has shown their result.
    stale: Writes,
    /// A later write has succeeded since their errors.
    superseded: Writes,
    /// Whether there has been a timeout, an ambiguous error, a crash or a person's resolution.
    has_had_trouble: bool,
}

impl Observer {
    pub(super) const fn new(promised: Setup) -> Self {
        Self {
            promised,
            requests: vec![],
            writes: vec![],
            stopped: 0,
            guessed: 0,
            running: 0,
            stale: 0,
            superseded: 0,
            has_had_trouble: false,
        }
    }

    fn select(&self, condition: impl Fn(&Write) -> bool) -> Writes {
        self.writes.iter().enumerate().filter(|(_, write)| condition(write)).map(|(index, _)| 1 << index).sum()
    }

    const fn directory(&self, guard: usize) -> usize {
        if self.promised.has_two_directories { guard } else { 0 }
    }

    const fn environment(&self, guard: usize) -> usize {
        if self.promised.has_two_environments { guard } else { 0 }
    }

    /// The writes of a request's operation in its directory, from any environment.
    fn same_writes(&self, request: usize) -> Writes {
        let Request { operation, guard, .. } = self.requests[request];
        self.select(|write| write.operation == operation && write.directory == self.directory(guard))
    }

    /// The writes of a request's operation in its directory and its environment.
    fn own_writes(&self, request: usize) -> Writes {
        self.same_writes(request) & !self.foreign_writes(self.requests[request].guard)
    }

    /// The writes from another environment than the guard's.
    fn foreign_writes(&self, guard: usize) -> Writes {
        self.select(|write| write.environment != self.environment(guard))
    }

    /// The writes that the guard names by this id. There are two if a person found that the first had no effect.
    fn writes_of(&self, call: CallId) -> Writes {
        self.select(|write| write.call == call)
    }

    /// A send or the end of a write may have undone every other.
    fn make_others_stale(&mut self, call: CallId) {
        self.stale |= self.select(|write| write.call != call);
    }

    /// Clients count as one user. But a warning only informs its own directory, and one in another environment does not
    /// protect the retry of a write in that write's own environment.
    fn knowledge(&self, guard: usize) -> Knowledge {
        let mut known = Knowledge::default();
        for Request { learned, guard: other, .. } in &self.requests {
            known.results |= learned.results;
            known.errors |= learned.errors;
            known.doubts |= learned.doubts;
            if self.directory(*other) == self.directory(guard) {
                let is_foreign = self.environment(*other) != self.environment(guard);
                let covered = if is_foreign { self.foreign_writes(guard) } else { Writes::MAX };
                known.warnings |= learned.warnings & covered;
                known.repeat_warnings |= learned.repeat_warnings & covered;
            }
        }
        known
    }

    /// Returns whether the promise of no trouble demands that the call is forwarded at once.
    pub(super) fn call(&mut self, guard: usize, operation: usize, made_at: Timestamp) -> bool {
        let known = self.knowledge(guard);
        let is_twin = |request: &Request| {
            request.status == Status::Waiting
                && request.operation == operation
                && self.directory(request.guard) == self.directory(guard)
                && self.environment(request.guard) == self.environment(guard)
        };
        let has_twin = self.requests.iter().any(is_twin);
        self.close_answered();
        let learned = Knowledge::default();
        self.requests.push(Request {
            guard,
            operation,
            made_at,
            status: Status::Waiting,
            known_when_made: known,
            stale_when_made: self.stale,
            has_executed: false,
            learned,
        });
        // A warning to another client need not inform this one.
        let own_requests = self.requests.iter().filter(|request| request.guard == guard);
        let warned = own_requests.fold(0, |warned, request| warned | request.learned.repeat_warnings);
        let held = self.same_writes(self.requests.len() - 1) & known.errors & !self.superseded & !warned;
        let is_calm = !self.has_had_trouble && self.stopped | self.guessed == 0 && !self.promised.policy.is_strict;
        is_calm && !has_twin && held == 0
    }

    /// After the last call, knowledge only matters to the requests that may still be sent.
    pub(super) fn forget_all_but(&mut self, undecided: &[usize]) {
        for (index, request) in self.requests.iter_mut().enumerate() {
            request.learned = Knowledge { errors: request.learned.errors, ..Knowledge::default() };
            if !undecided.contains(&index) {
                request.known_when_made = Knowledge::default();
                request.stale_when_made = 0;
                request.has_executed = false;
            }
        }
    }

    fn close_answered(&mut self) {
        for request in self.requests.iter_mut().filter(|request| request.status == Status::JustAnswered) {
            request.status = Status::Done;
        }
    }

    /// The client loses the reply, if there was one. A warning that is lost in this way is outside the promise.
    fn give_up(&mut self, index: usize, status: Status) {
        let doubts = self.own_writes(index) & !self.requests[index].known_when_made.results;
        let request = &mut self.requests[index];
        request.learned = Knowledge { doubts, results: 0, errors: 0, ..request.learned };
        request.status = status;
    }

    pub(super) fn cancel(&mut self, request: usize) {
        self.has_had_trouble = true;
        self.give_up(request, Status::Done);
    }

    pub(super) fn stop(&mut self, request: usize) {
        if self.requests[request].status == Status::Waiting {
            self.stopped |= self.own_writes(request);
            self.give_up(request, Status::Done);
        }
        self.requests[request].status = Status::Done;
    }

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

    /// A refused request goes on after a person's answer.
    pub(super) fn resume(&mut self, request: usize, is_in_time: bool) {
        self.requests[request].status = if is_in_time { Status::Waiting } else { Status::TimedOut };
    }

    /// Returns the text of the response.
    pub(super) fn respond(&mut self, index: usize, response: Response) -> String {
        self.running &= !(1 << index);
        self.make_others_stale(self.writes[index].call);
        let write = &mut self.writes[index];
        write.is_rejected = response == Response::Rejection && write.sends == 1;
        self.has_had_trouble |= response == Response::AmbiguousError;
        if response == Response::GuessedTimeout {
            self.guessed |= 1 << index;
        }
        if response == Response::Success {
            self.superseded |= write.follows;
        }
        format!("{}{index}", response as u8)
    }

    pub(super) fn reply(&mut self, index: usize, answer: &Answer) -> Checked {
        self.check_list(answer.open_question().is_some())?;
        self.check_no_lost_write(index, answer)?;
        self.note_quotes(index, answer)?;
        let lesson = self.lesson(index, answer)?;
        let request = &mut self.requests[index];
        match request.status {
            Status::Waiting => {
                request.learned = lesson;
                request.status = Status::JustAnswered;
            }
            // The guard cannot tell this client from a patient one, so a result holds the retry. A warning is lost.
            Status::TimedOut if self.promised.trusts_late_replies => {
                let errors = lesson.errors | lesson.results;
                let doubts = request.learned.doubts | lesson.doubts;
                request.learned = Knowledge { errors, doubts, ..Knowledge::default() };
            }
            _ => {}
        }
        Ok(())
    }

    /// No lost write: every success has an execution of its own, or is shared under the rule.
    fn check_no_lost_write(&self, index: usize, answer: &Answer) -> Checked {
        let source = match answer {
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                // A guessed timeout may be a success that quotes stored data.
                let (Response::Success | Response::GuessedTimeout, write) = Response::parse(text) else {
                    return Ok(());
                };
                self.writes[write.trailing_zeros() as usize].call
            }
            Answer::Replay(citation, None) => citation.call,
            _ => return Ok(()),
        };
        let request = &self.requests[index];
        let shareable = self.writes_of(source) & self.own_writes(index) & !request.stale_when_made;
        if request.has_executed || shareable != 0 {
            Ok(())
        } else {
            Err("a write was lost, because another call's result answered it")
        }
    }

    /// A result is only quoted in its own environment, and is not shared after that.
    fn note_quotes(&mut self, request: usize, answer: &Answer) -> Checked {
        let obstacles = match answer {
            Answer::Withheld(obstacles) => obstacles.as_slice(),
            Answer::Refused(obstacle) => std::slice::from_ref(obstacle.as_ref()),
            _ => &[],
        };
        let foreign = self.foreign_writes(self.requests[request].guard);
        for obstacle in obstacles {
            let writes = self.writes_of(obstacle.doubt.call);
            if obstacle.payload.response.is_some() && writes & foreign != 0 {
                return Err("a result from another environment was quoted");
            }
            let is_quoted = obstacle.doubt.relation != Relation::OtherDirectory && writes & foreign == 0;
            if is_quoted && obstacle.earlier.state.has_result() {
                self.stale |= writes;
            }
        }
        Ok(())
    }

    fn lesson(&self, request: usize, answer: &Answer) -> Result<Knowledge, &'static str> {
        let own = self.own_writes(request);
        let mut learned = Knowledge::default();
        match answer {
            Answer::Response(text) | Answer::Joined(_, text) | Answer::Replay(_, Some(text)) => {
                match Response::parse(text) {
                    (_, write) if write & own == 0 => return Err("a client got the result of another operation"),
                    (Response::Success, _) => learned.results = own,
                    (Response::OrdinaryError, write) if !self.promised.policy.is_strict => learned.errors = write,
                    (_, write) => learned.doubts = write,
                }
            }
            Answer::Replay(call, None) => learned.results = self.writes_of(call.call),
            Answer::Withheld(obstacles) => {
                let repeated = self.select(|write| write.operation == self.requests[request].operation);
                for obstacle in obstacles {
                    let writes = self.writes_of(obstacle.doubt.call);
                    learned.warnings |= writes;
                    learned.repeat_warnings |= writes & repeated;
                }
            }
            _ => learned.doubts = own,
        }
        Ok(learned)
    }

    /// No trouble otherwise: no person is needed unless there has been trouble.
    pub(super) const fn check_list(&self, needs_person: bool) -> Checked {
        let is_excused = self.has_had_trouble || self.promised.policy.is_strict;
        if needs_person && !is_excused { Err("a person was needed although nothing had gone wrong") } else { Ok(()) }
    }

    /// The server receives a request. This is where "no silent repeat" is checked. Returns the index of the write.
    pub(super) fn execute(&mut self, request: usize, call: CallId, key: Option<String>) -> Result<usize, &'static str> {
        let Request { operation, guard, known_when_made: known, .. } = self.requests[request];
        let environment = self.environment(guard);
        let has_key = |write: &Write| write.key == key && write.environment == environment && write.may_have_effect();
        if self.promised.policy.trust_keys
            && let Some(index) = self.writes.iter().rposition(has_key)
        {
            self.writes[index].sends += 1;
            self.make_others_stale(self.writes[index].call);
            return Ok(index);
        }
        let directory = self.directory(guard);
        let foreign = self.foreign_writes(guard);
        let waiting = (0..self.requests.len()).filter(|index| self.requests[*index].status == Status::Waiting);
        let awaited = waiting.fold(0, |writes, index| writes | self.own_writes(index));
        // A write in another environment only matters if it went wrong, and its own client no longer waits for it.
        let ignored = foreign & (awaited | !(known.doubts | known.errors));
        let unknown = self.select(Write::may_have_effect) & !known.results & !ignored;
        let local = self.select(|write| write.directory == directory);
        let same = self.select(|write| write.operation == operation);
        let can_be_excused = self.select(|write| !self.promised.policy.is_strict || write.resolution.is_some());

        let unresolved = self.select(|write| write.resolution.is_none());
        if unknown & local & same & self.running & unresolved & !self.stopped != 0 {
            return Err("an operation was repeated while it was still running");
        }
        // A warning is used up only by the retry that it protects: the same operation, whose client read the warning.
        let after_warning = (known.errors | self.stopped | self.stale | self.guessed | foreign) & known.repeat_warnings;
        let may_repeat = (after_warning | (known.errors & self.superseded)) & can_be_excused;
        if unknown & local & same & !may_repeat != 0 {
            return Err("an operation was repeated although the client did not know its outcome");
        }
        let warned = ((known.warnings & local) | known.repeat_warnings | known.errors) & can_be_excused;
        if unknown & known.doubts & (local | same) & !warned != 0 {
            return Err("a possible retry was sent without a warning");
        }
        self.stale = self.select(|_| true);
        self.running |= 1 << self.writes.len();
        self.requests[request].has_executed = true;
        let follows = self.knowledge(guard).errors & local;
        self.writes.push(Write {
            call,
            resolution: None,
            operation,
            directory,
            environment,
            key,
            sends: 1,
            is_rejected: false,
            follows,
        });
        Ok(self.writes.len() - 1)
    }
}
