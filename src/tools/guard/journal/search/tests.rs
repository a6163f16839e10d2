//! Counts the steps of `SQLite`'s virtual machine, which do not depend on the machine's load as a time would.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use rusqlite::{Connection, StatementStatus};

use super::{AFFECTING, AWAITING_FIX, AWAITING_OTHER_CALL};
use crate::effort::sampled;
use crate::guard::clock::Clock;
use crate::guard::coordinator::{CancellationReason, Coordinator, ProxyAction, ReplyContent, Settings};
use crate::guard::decision::{NewRequest, SafetyOptions};
use crate::guard::journal::liveness::Liveness;
use crate::guard::journal::{CallsTable, ServerIdentity};
use crate::guard::record::{Client, SECOND, SendOutcome, Timestamp};
use crate::guard::store::{Durability, JournalStore, JournalTable, Result};
use crate::guard::tool_kind::ToolKind;

/// A clock that advances by a microsecond at each reading, so that no time limit passes on a slow machine.
fn now() -> Timestamp {
    static TIME: AtomicI64 = AtomicI64::new(3_600 * SECOND);
    TIME.fetch_add(1, Ordering::Relaxed)
}

#[derive(Debug)]
struct TickingClock;

impl Clock for TickingClock {
    fn now(&self) -> Timestamp {
        now()
    }

    fn timeout(&self, limit: Duration) -> Duration {
        limit
    }
}

/// The real table, in memory. Only guard 0 is alive.
struct Store {
    connection: Connection,
    liveness: Liveness,
}

impl Store {
    fn table<'a>(&'a self, server: &'a ServerIdentity) -> CallsTable<'a> {
        CallsTable { connection: &self.connection, server, liveness: &self.liveness, clock: &TickingClock }
    }

    /// The steps of all searches since the last call of this method.
    fn take_steps(&self) -> i32 {
        let steps = |query: &str| self.connection.prepare_cached(query).unwrap().reset_status(StatementStatus::VmStep);
        steps(&AFFECTING) + steps(&AWAITING_OTHER_CALL) + steps(&AWAITING_FIX)
    }
}

impl JournalStore for Store {
    fn transaction<T>(&mut self, _: Durability, work: impl FnOnce(&mut dyn JournalTable) -> Result<T>) -> Result<T> {
        work(&mut self.table(&ServerIdentity::default()))
    }

    fn read<T>(&self, work: impl FnOnce(&dyn JournalTable) -> Result<T>) -> Option<T> {
        Some(work(&self.table(&ServerIdentity::default())).unwrap())
    }
}

#[derive(Clone, Copy, Debug)]
enum Calls {
    Different,
    Identical,
    WithIdentity,
    WithIdentityUnderStrict,
    /// The client starts a new guard for each call.
    ThroughNewGuards,
}

struct Session {
    store: Store,
    guard: Coordinator<()>,
    calls: Calls,
    count: i64,
}

impl Session {
    fn start(calls: Calls) -> Self {
        let connection = Connection::open_in_memory().unwrap();
        connection.set_prepared_statement_cache_capacity(200);
        connection.execute_batch(include_str!("../schema.sql")).unwrap();
        let store = Store { connection, liveness: Liveness::alive_without_file(0) };
        Self { store, guard: start_guard(0, calls), calls, count: 0 }
    }

    /// Makes a call until it is sent, with a read after each warning. Without an `outcome`, a person stops it.
    fn call(&mut self, outcome: Option<&SendOutcome>) {
        self.count += 1;
        if matches!(self.calls, Calls::ThroughNewGuards) {
            self.store.liveness = Liveness::alive_without_file(self.count);
            self.guard = start_guard(self.count, self.calls);
        }
        let has_identity = matches!(self.calls, Calls::WithIdentity | Calls::WithIdentityUnderStrict);
        let arguments = if matches!(self.calls, Calls::Identical) { 0 } else { self.count };
        let Self { store, guard, count, .. } = self;

        for _ in 0..2 {
            let request = NewRequest {
                arguments_digest: arguments.to_string(),
                identity_digest: has_identity.then(|| arguments.to_string()),
                arrived_at: now(),
                ..NewRequest::default()
            };
            match guard.submit(store, count.to_string(), (), request, now()) {
                Some(ProxyAction::Send { send_id, .. }) => {
                    let Some(outcome) = outcome else {
                        guard.cancel(store, &count.to_string(), CancellationReason::Other, now());
                        return;
                    };
                    for reply in guard.finish_send(store, send_id, ToolKind::Other, outcome.clone(), Some("{}"), now())
                    {
                        let ProxyAction::Reply { receipt, .. } = reply else { panic!("{reply:?}") };
                        guard.note_reply_written(store, receipt, now());
                    }
                    return;
                }
                Some(ProxyAction::Reply { answer: ReplyContent::WithheldWithWarning(_), receipt, .. }) => {
                    guard.note_reply_written(store, receipt, now());
                    guard.note_relayed_call(store, now());
                }
                other => panic!("{other:?}"),
            }
        }
        panic!("the call was never sent");
    }

    /// The steps of one more such call, a read and a relayed write's success, after `total` calls.
    fn steps_after(&mut self, total: i64, outcome: Option<&SendOutcome>) -> i32 {
        while self.count < total {
            self.call(outcome);
        }
        self.guard.note_relayed_success(&mut self.store, now(), ToolKind::Other);
        self.call(outcome);
        self.store.take_steps();

        self.call(outcome);
        self.guard.note_relayed_call(&mut self.store, now());
        self.guard.note_relayed_success(&mut self.store, now(), ToolKind::Other);
        self.store.take_steps()
    }
}

fn start_guard(process: i64, calls: Calls) -> Coordinator<()> {
    Coordinator::new(Settings {
        client: Client { process, ..Client::default() },
        safety: SafetyOptions { trust_keys: false, is_strict: matches!(calls, Calls::WithIdentityUnderStrict) },
        client_timeout_micros: 3_600 * SECOND,
        assumes_late_replies_are_read: true,
    })
}

#[test]
fn the_cost_of_a_call_does_not_grow_with_the_number_of_failed_calls() {
    let outcomes = [
        Some(SendOutcome::Success),
        Some(SendOutcome::SuccessButSdkMayThrow),
        Some(SendOutcome::RepliedStillRunning),
        Some(SendOutcome::Rejected),
        Some(SendOutcome::Failed),
        Some(SendOutcome::ReadsLikeTimeout),
        Some(SendOutcome::ErrorWithoutCause),
        Some(SendOutcome::VagueError),
        Some(SendOutcome::Unknown),
        None,
    ];
    let all_calls = [
        Calls::Different,
        Calls::Identical,
        Calls::WithIdentity,
        Calls::WithIdentityUnderStrict,
        Calls::ThroughNewGuards,
    ];
    let cases = outcomes.iter().flat_map(|outcome| all_calls.map(|calls| (outcome, calls)));
    for (outcome, calls) in sampled(cases, 4) {
        // The repeat of an unknown call is refused.
        if matches!((calls, outcome), (Calls::Identical, Some(SendOutcome::Unknown))) {
            continue;
        }
        let mut session = Session::start(calls);

        let few = session.steps_after(5, outcome.as_ref());
        let many = session.steps_after(40, outcome.as_ref());

        // Each record that a search reads takes several steps. The end of an index can save one.
        assert!(0 < many && many < few + 10, "{calls:?} with {outcome:?}: {few} steps, and then {many}");
    }
}
