//! The writes of a fault-free run, each of which gets the fault in a run of its own, and how a later run finds them.
//!
//! Requests are of one *kind* if they have the same route without ids and the same field names, and if all or none of
//! them have an idempotency key. A request that leaves the count unchanged, such as a login, is no write.
//! [`write_limit`](super::write_limit) chooses the writes to test. They get names such as `POST /charges (1 of 3)`.
//!
//! Ids and keys change between runs, so a later run finds a write by its [`Position`] among the requests of its kind.
//! The kind can change too, through an optional field or an id without a digit. So a request *stands in* for a write if
//! the fault-free run had none of its kind, and it has the write's route or field names.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::call_index;
use super::route::{Route, Routes};
use super::state::EngineState;
use super::write_limit::TooManyWrites;
use crate::evidence::{Identity, Ledger, TestGroup};
use crate::lab::config::options::Options;

/// A write that gets the fault in a run of its own.
#[derive(Clone, Debug)]
pub struct Write {
    name: String,
    request: Identity,
    /// The kinds of request in the run that showed this write.
    known_kinds: Arc<HashSet<TestGroup>>,
    pub(super) has_key: bool,
    pub(super) evidence: WriteEvidence,
    /// Its place among all tasks, including those that only got a 401. The fault is aimed by this.
    pub(super) among_tasks: Position,
    /// Its place among the tasks that wrote. A finished run is checked by this.
    among_writes: Position,
    /// How many writes of its kind follow it.
    later_writes: usize,
    /// How many of its own attempts were first asked for credentials or input.
    pub(super) challenges: usize,
}

/// What shows that a request writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteEvidence {
    /// Its effect was observed.
    Effect,
    /// It was credited with an effect by a guess, as after a 202.
    Guess,
    /// It was credited with no effect, but may have caused one. It may just as well be a log line.
    Rival,
}

/// How many tasks come before a write.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Position {
    same_kind: usize,
    /// The tasks of other kinds that have its route or its field names. Their stand-ins would pass for its own, as
    /// `/orders/abc/pay` would for `/orders/xyz/refund`, so they are counted off first.
    lookalikes: usize,
}

impl Position {
    /// Counts off the next task of a run, and returns whether that task is `write`.
    pub(super) fn is_reached_by(&mut self, request: &Identity, write: &Write) -> bool {
        let is_same_kind = request.test_group() == write.kind();
        if !is_same_kind && !request.has_route_or_fields_of(&write.request) {
            return false;
        }
        if !is_same_kind && (self.lookalikes > 0 || write.known_kinds.contains(&request.test_group())) {
            self.lookalikes = self.lookalikes.saturating_sub(1);
            return false;
        }

        let is_reached = self.same_kind == 0;
        self.same_kind = self.same_kind.saturating_sub(1);
        is_reached
    }

    fn after(earlier_tasks: impl Iterator<Item = usize>, request: &Identity, ledger: &Ledger) -> Self {
        let mut position = Self::default();
        for earlier in earlier_tasks.map(|task| ledger.task_identity(task)) {
            if earlier.test_group() == request.test_group() {
                position.same_kind += 1;
            } else if earlier.has_route_or_fields_of(request) {
                position.lookalikes += 1;
            }
        }
        position
    }
}

impl WriteEvidence {
    /// Whether a task counts as a write of this sort. A guessed credit may go to another task in the next run.
    fn counts(self, task: usize, ledger: &Ledger) -> bool {
        match self {
            Self::Effect => ledger.has_effect(task),
            Self::Guess | Self::Rival => !ledger.was_only_rejected(task),
        }
    }
}

impl Write {
    /// Its route, followed by its number if the client has several writes on that route.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn kind(&self) -> TestGroup {
        self.request.test_group()
    }

    /// The task that is this write in a later run.
    pub(super) fn find(&self, ledger: &Ledger) -> Option<usize> {
        self.find_at(self.among_writes, |_| false, ledger)
    }

    /// Whether `task` came in this write's place, whether or not it took effect.
    pub(super) fn is_in_place_of(&self, task: usize, ledger: &Ledger) -> bool {
        self.find_at(self.among_writes, |other| other == task, ledger) == Some(task)
    }

    /// Whether a later run has as many writes of this kind as the fault-free run had.
    pub(super) fn is_kind_complete(&self, ledger: &Ledger) -> bool {
        let last = Position { same_kind: self.among_writes.same_kind + self.later_writes, ..self.among_writes };
        self.find_at(last, |task| ledger.may_have_lost_credit(task), ledger).is_some()
    }

    /// The tasks for which `also_counts` holds are taken for writes too.
    fn find_at(&self, mut position: Position, also_counts: impl Fn(usize) -> bool, ledger: &Ledger) -> Option<usize> {
        let is_counted = |task: &usize| self.evidence.counts(*task, ledger) || also_counts(*task);
        ledger.task_indices().filter(is_counted).find(|task| position.is_reached_by(ledger.task_identity(*task), self))
    }
}

impl EngineState {
    /// The writes of this fault-free run that each get a run of their own, in the order in which they were sent.
    ///
    /// It is empty if there is only one write, and it is unclear which request made it. One run then searches for it.
    pub(super) fn writes_to_test(&self, routes: &Routes<'_>, options: &Options) -> Result<Vec<Write>, TooManyWrites> {
        let ledger = self.ledger();
        let rivals = ledger.possible_writers_without_credit();
        let credited = ledger.task_indices().filter(|task| ledger.has_effect(*task)).count();
        if credited <= 1 && (!rivals.is_empty() || ledger.write_kinds().is_empty()) {
            return Ok(Vec::new());
        }

        let writes: Vec<usize> =
            ledger.task_indices().filter(|task| ledger.has_effect(*task) || rivals.contains(task)).collect();
        let tested = self.limit_writes(&writes, routes, options)?;

        let mut route_by_kind: HashMap<TestGroup, Route> = HashMap::new();
        for &task in &tested {
            route_by_kind.entry(ledger.task_identity(task).test_group()).or_insert_with(|| routes.of_task(task));
        }
        let route_of = |task| &route_by_kind[&ledger.task_identity(task).test_group()];
        let known_kinds = self.request_kinds();
        let describe = |task: usize| {
            let on_same_route: Vec<usize> =
                writes.iter().copied().filter(|other| route_of(*other) == route_of(task)).collect();
            let name = numbered(route_of(task), task, &on_same_route);
            let evidence = if rivals.contains(&task) && !ledger.has_effect(task) {
                WriteEvidence::Rival
            } else if credited > 1 && ledger.was_credited_by_guess(task) {
                WriteEvidence::Guess
            } else {
                WriteEvidence::Effect
            };
            self.write_at(task, name, evidence, Arc::clone(&known_kinds))
        };
        Ok(tested.into_iter().map(describe).collect())
    }

    /// `write`, at the position that `task` has in this run.
    pub(super) fn moved_to(&self, task: usize, write: &Write) -> Write {
        self.write_at(task, write.name.clone(), write.evidence, self.request_kinds())
    }

    /// The name that a call's write has in the fault-free run, or else its route.
    pub(super) fn name_of_call(&self, call: usize, routes: &Routes<'_>) -> String {
        let ledger = self.ledger();
        let mut writes = self.current_run.earlier_baseline.iter().flat_map(|baseline| &baseline.writes);
        let write = writes.find(|write| write.find(ledger) == Some(ledger.task_of(call)));
        write.map_or_else(|| routes.of_call(call).name(), |write| write.name.clone())
    }

    /// Names a task that got the fault in place of the aimed write.
    pub(super) fn name_of_task(&self, task: usize, routes: &Routes<'_>) -> String {
        let ledger = self.ledger();
        let kind = ledger.task_identity(task).test_group();
        let is_write_of_kind = |other: &usize| {
            (ledger.has_effect(*other) || *other == task) && ledger.task_identity(*other).test_group() == kind
        };
        let writes: Vec<usize> = ledger.task_indices().filter(is_write_of_kind).collect();
        let route = routes.of_task(task);
        if ledger.has_effect(task) { numbered(&route, task, &writes) } else { route.name() }
    }

    fn write_at(&self, task: usize, name: String, evidence: WriteEvidence, kinds: Arc<HashSet<TestGroup>>) -> Write {
        let ledger = self.ledger();
        let request = *ledger.task_identity(task);
        let is_write = |other: &usize| evidence.counts(*other, ledger);
        let later_tasks = ledger.task_indices().skip(task + 1);

        // A challenge whose response the fault has lost is repeated, which the next run need not wait for.
        let challenges: Vec<usize> = ledger.leading_challenges(task).collect();
        let faulted = self.simulator.faulted_calls().filter(|call| challenges.contains(&call_index(*call))).count();
        let repeated = faulted.min(challenges.len().saturating_sub(1));

        Write {
            name,
            request,
            known_kinds: kinds,
            has_key: ledger.has_key(task),
            evidence,
            among_tasks: Position::after(0..task, &request, ledger),
            among_writes: Position::after((0..task).filter(is_write), &request, ledger),
            later_writes: Position::after(later_tasks.filter(is_write), &request, ledger).same_kind,
            challenges: challenges.len() - repeated,
        }
    }

    fn request_kinds(&self) -> Arc<HashSet<TestGroup>> {
        let ledger = self.ledger();
        Arc::new(ledger.task_indices().map(|task| ledger.task_identity(task).test_group()).collect())
    }
}

/// `writes` are in order, and include `task`.
fn numbered(route: &Route, task: usize, writes: &[usize]) -> String {
    if writes.len() <= 1 {
        return route.name();
    }
    let number = writes.partition_point(|other| *other <= task);
    format!("{} ({number} of {})", route.name(), writes.len())
}
