//! The engine's mutable state, and how a call enters it. `responses` passes the results back to the clients.
//!
//! A *call* is one write request. `Live`, the simulator that injects the faults, numbers calls from 1. The `Ledger`,
//! which decides the verdict, numbers them from 0, hence each `call - 1`.
//!
//! The ledger groups calls into tasks by their *identity*: the caller, route, key and payload, such as Ann's
//! `POST /orders` with the key `k1`. A fault is *armed* if the user has chosen it for the next call while the lab runs.

mod responses;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use retryscope_core::internal::live::declare_next_write;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::sim::live::{Charge, Full, Live};
use retryscope_core::trace::{ChargeId, MessageId, Refusal, Report, Response};
use tokio::sync::oneshot;

use super::aim::{self, Aim, WriteEvidence};
use super::attempts::Attempts;
use super::call::Call;
use super::diagnostics::Diagnostics;
use super::judgement::Evidence;
use super::key::KeyPlaces;
use super::masking::Secrets;
use super::puts::UrlWrite;
use super::reach::Baseline;
use super::upstream::{Forwarded, LONG_QUIET, UpstreamLink};
use super::{CallError, CallHooks, ChargeResponse, Dispatch, EVENTS_KEPT, LookupResponse, Setup, Ticket};
use crate::evidence::{Counting, Expectation, Fingerprint, Ledger};
use crate::http::broken::Breaker;
use crate::lab::config::faults::{LostResponseSubstitute, substitute, with_overlapping_copies};
use crate::lab::config::options::Options;

/// The settings and counters that last from run to run, and the current run in `live`, `evidence` and `current`.
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct State {
    pub setup: Arc<Setup>,
    pub live: Live,
    /// `None` only under the deprecated `Engine::work_elsewhere`, where `live` judges by itself.
    pub evidence: Option<Evidence>,
    pub current: RunState,
    /// Replaces the wall clock if set.
    pub manual_time: Option<Time>,
    /// When the clock task wakes next.
    pub alarm: Option<Time>,
    /// The number of the current run.
    pub run: u32,
    /// How many request IDs have been given out, in all runs.
    pub requests: u64,
    /// The real service behind the proxy. `None` if a mock responds.
    pub upstream: Option<UpstreamLink>,
    /// Whether the user has asked the program to exit.
    pub is_interrupted: bool,
    /// What replaces a lost response, such as a gateway's 502, in the latest fault that was added while the lab ran.
    pub armed_substitute: Option<LostResponseSubstitute>,
    /// The number of effects that every run expects at its start, from `--expect`.
    default_expected_effects: Option<NonZeroU32>,
    /// Whether the user passed `--any-path`, so that the mock accepts requests to every path.
    pub is_any_path: bool,
    /// Whether the user gave no `--match`.
    pub has_default_match: bool,
    /// Whether any earlier run had a write request.
    pub has_earlier_write: bool,
    pub streaming: Streaming,
}

/// Whether the mock answers MCP tool calls with event streams.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Streaming {
    Unused,
    Used,
    /// The mock uses JSON from now on.
    Stopped,
}

/// The state that a reset discards.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct RunState {
    started: Option<Instant>,
    pub started_unix_s: u64,
    /// The clients that wait for a response, by call.
    waiters: BTreeMap<u32, Waiter>,
    pub lookups: BTreeMap<MessageId, oneshot::Sender<LookupResponse>>,
    /// The forwarding hooks of calls that may still be delivered.
    pub forwarders: BTreeMap<u32, Box<dyn Fn(Dispatch) + Send>>,
    /// The forwarded requests, indexed by the ledger's delivery id.
    pub deliveries: Vec<Forwarded>,
    /// Steers the fault past requests that write nothing, such as a login.
    pub aim: Aim,
    /// What the same client did without a fault, if that is known.
    pub baseline: Option<Baseline>,
    /// The kinds of request, such as `POST /login`, that were taken for writes although `--match` did not name them.
    pub undeclared_kinds: HashSet<Fingerprint>,
    /// The calls whose client stopped waiting before a response.
    pub abandoned: BTreeSet<u32>,
    /// The latest call whose client gave up before the scenario's latency allowed any response.
    pub abandoned_within_latency: Option<u32>,
    /// How long the client waited for each delayed call whose response it received.
    pub outlasted_delays: BTreeMap<u32, SimDuration>,
    /// Whether every delayed request had reached the service when the client reported.
    pub has_reported_after_arrivals: bool,
    /// Whether the lab started the client again, after a run in which it had sent a write.
    pub follows_run_with_writes: bool,
    /// Whether the run is ending, and refuses new calls.
    pub is_closed: bool,
    /// The arrival time of the delayed request that the end of the run is waiting for.
    pub awaited_arrival: Option<Time>,
    pub diagnostics: Diagnostics,
    /// Whether the client has called an MCP tool.
    pub has_tool_call: bool,
    pub key_places: KeyPlaces,
    /// The latest refusal of a key by the mock's contract.
    pub key_refusal: Option<Refusal>,
    /// The latest call that was answered with an error.
    pub last_error_call: Option<u32>,
    pub attempts: Attempts,
    /// The URL and body of each call that is a PUT with a query, under `--any-path`.
    pub puts_with_query: BTreeMap<u32, Fingerprint>,
    secrets: Secrets,
}

/// A client that waits for a response.
struct Waiter {
    respond: Responder,
    hooks: CallHooks,
    sent_at: Time,
    /// What replaces its response, if that is lost.
    substitute: Option<LostResponseSubstitute>,
    /// Cuts the response's body short, for `broken-response`. `None` outside an HTTP handler, as over stdio.
    breaker: Option<Breaker>,
    /// A response that the client gets only in part. The trace has a broken connection in its place.
    partial_response: Option<Response>,
}

type Responder = oneshot::Sender<Result<ChargeResponse, CallError>>;

impl State {
    pub(super) fn new(setup: Setup, options: &Options) -> Self {
        let mut state = Self {
            live: Live::new(with_overlapping_copies(&setup.scenario), setup.when, EVENTS_KEPT),
            setup: Arc::new(setup),
            evidence: Some(Evidence::default()),
            current: RunState::default(),
            manual_time: None,
            alarm: None,
            run: 0,
            requests: 0,
            upstream: None,
            is_interrupted: false,
            armed_substitute: None,
            default_expected_effects: options.expect,
            is_any_path: options.any_path.is_some(),
            has_default_match: options.has_default_match,
            has_earlier_write: false,
            streaming: Streaming::Unused,
        };
        state.expect_stated(None);
        state
    }

    pub(super) fn reset(&mut self, setup: Option<Setup>) {
        if let Some(setup) = setup {
            self.setup = Arc::new(setup);
        }
        self.run += 1;
        self.has_earlier_write |= self.live.calls() > 0;
        self.current = RunState::default();
        if let Some(link) = &mut self.upstream {
            // `lag` is the longest time that an effect took to appear in the count. It is only an upper bound, so one
            // long pause must not slow down every later run.
            link.lag = link.lag.min(LONG_QUIET);
        }
        self.evidence = self.evidence.take().map(|evidence| Evidence::new(evidence.ledger.next_run()));

        let live =
            Live::new(with_overlapping_copies(&self.setup.scenario), self.setup.when, EVENTS_KEPT).armed_as(&self.live);
        self.live = match &self.upstream {
            None => live,
            Some(_) if self.evidence.is_some() => live.with_upstream(),
            Some(link) => super::deprecated::with_heuristics(live, link.counting == Counting::Total),
        };
        self.expect_stated(None);
    }

    /// Expects `effects`, or else the number from the command line.
    pub(super) fn expect_stated(&mut self, effects: Option<NonZeroU32>) {
        self.set_expectation(
            effects.or(self.default_expected_effects).map(|effects| Expectation::Stated(effects.get() as usize)),
        );
    }

    pub(super) fn set_expectation(&mut self, expectation: Option<Expectation>) {
        if let Some(ledger) = self.ledger() {
            ledger.expect(expectation);
        }
        self.live.limit_tasks(self.task_limit());
    }

    /// How many tasks the client intends. With a limit of 1, the trace shows the effect of a second task as a
    /// duplicate. `None` if that would be a guess.
    fn task_limit(&self) -> Option<usize> {
        let ledger = &self.evidence.as_ref()?.ledger;
        let (Expectation::Stated(tasks) | Expectation::FaultFree(tasks)) = ledger.expectation()? else { return None };
        let is_counted = self.upstream.as_ref().is_none_or(|link| link.counting == Counting::Total);

        // With `--expect 2`, suppose that task A's reworded retry took effect, and was shown as a second task. The
        // third effect is then task B's first, and must not be marked as the duplicate.
        let may_blame_other_task = tasks > 1 && ledger.last_changed_retry_duplicated();
        if is_counted && !may_blame_other_task { Some(tasks) } else { None }
    }

    pub(super) fn ledger(&mut self) -> Option<&mut Ledger> {
        self.evidence.as_mut().map(|evidence| &mut evidence.ledger)
    }

    pub(super) fn now(&self) -> Time {
        let elapsed_ms = self.current.started.map_or(0, |started| started.elapsed().as_millis());
        let wall_time = Time::from_ms(u64::try_from(elapsed_ms).unwrap_or(u64::MAX / 2));
        self.manual_time.unwrap_or(wall_time).max(self.live.now())
    }

    pub(super) fn start_clock(&mut self) {
        if self.current.started.is_none() {
            self.current.started = Some(Instant::now());
            self.current.started_unix_s = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs());
        }
    }

    /// How the lab can tell a write, such as `POST /orders`, from another request, such as `POST /login`.
    pub(super) fn write_evidence(&self) -> WriteEvidence {
        match &self.upstream {
            Some(link) if link.counting == Counting::Total => WriteEvidence::Count,
            // A mock with fixed routes knows which requests write. One that takes any path does not.
            None if !self.is_any_path => WriteEvidence::PaymentApiRoutes,
            _ => WriteEvidence::OnlyMatchOption,
        }
    }

    /// Whether the client has reported something other than success.
    pub(super) fn has_client_failed(&self) -> bool {
        self.live.report_so_far().is_some_and(|(_, report)| report != Report::Completed)
    }

    /// What the next call gets if its response is lost.
    pub(super) fn next_substitute(&self) -> Option<LostResponseSubstitute> {
        if self.live.is_armed() { self.armed_substitute } else { substitute(&self.setup.scenario.fault) }
    }

    /// Accepts a write request. Its result is later sent through `respond`.
    pub(super) fn add_call(&mut self, mut call: Call, hooks: CallHooks, respond: Responder) -> Result<Ticket, Full> {
        // This comes first, because sending the call uses up the armed fault that `next_substitute` reads.
        let mut waiter = Waiter {
            respond,
            hooks,
            sent_at: self.live.now(),
            substitute: self.next_substitute(),
            breaker: Breaker::current(),
            partial_response: None,
        };

        if self.current.is_closed {
            return Err(Full);
        }
        let masking = self.mask_secrets(&mut call);
        let key = call.key.as_deref();
        if masking.is_err() || !self.live.accepts(key) {
            if let Some(ledger) = self.ledger() {
                ledger.record_dropped_write();
            }
            return Err(Full);
        }

        self.start_clock();
        if let Some(found) = call.found_key.take() {
            self.current.key_places.add(found);
        }
        self.aim_fault_and_assign_task(&call);

        // Send the call into the simulator.
        if let Some(UrlWrite::Resource(write)) = call.url_write {
            declare_next_write(&mut self.live, write);
        }
        let wants_arrival_notice = waiter.hooks.in_hand.is_some();
        let number = self.live.request(AgentId::default(), key, call.args, wants_arrival_notice)?;
        self.current.attempts.assign_call(number as usize - 1);
        if let Some(UrlWrite::PutWithQuery(request)) = call.url_write {
            self.current.puts_with_query.insert(number, request);
        }

        // Keep the client and its hooks until the simulator emits something for them.
        let ticket = Ticket { run: self.run, call: number };
        _ = waiter.hooks.ticket.set(ticket);
        if let Some(forward) = waiter.hooks.work.take() {
            self.current.forwarders.insert(number, forward);
        }
        self.current.waiters.insert(number, waiter);
        Ok(ticket)
    }

    /// Tells the simulator whether its next call gets the fault, and to which task that call belongs.
    fn aim_fault_and_assign_task(&mut self, call: &Call) {
        let write_evidence = self.write_evidence();
        if write_evidence == WriteEvidence::OnlyMatchOption && !call.identity.is_declared_write() {
            self.current.undeclared_kinds.insert(call.identity.kind());
        }
        if let Some(evidence) = &mut self.evidence {
            if aim::is_aimed(&self.setup) {
                self.current.aim.before_call(&call.identity, write_evidence, &evidence.ledger, &mut self.live);
            }
            self.live.assign_next_call(evidence.ledger.add_call(&call.identity));
            evidence.sync_mock_effects(&self.live);
            self.live.limit_tasks(self.task_limit());
        }
    }

    fn mask_secrets(&mut self, call: &mut Call) -> Result<(), Full> {
        if self.write_evidence() == WriteEvidence::PaymentApiRoutes {
            return self.current.secrets.mask_payment(call);
        }
        self.current.secrets.mask_call(call);
        Ok(())
    }

    /// A charge as the mock returns it to its client.
    pub(super) fn charge(&self, id: ChargeId) -> Option<Charge> {
        self.live.charge(id).map(|charge| self.current.secrets.restore(charge))
    }

    /// Records how a call ended for its client. Only the first ending counts.
    fn end_call(&mut self, call: u32, succeeded: bool) {
        if let Some(evidence) = &mut self.evidence {
            evidence.ledger.end_call(call as usize - 1, succeeded);
        }
    }

    pub(super) fn end_call_without_success(&mut self, call: u32) {
        self.end_call(call, false);
    }

    /// Call this when a client stops waiting. If it waited for less than a round trip, no response could have arrived.
    pub(super) fn record_if_abandoned_within_latency(&mut self, call: u32) {
        let Some(waiter) = self.current.waiters.get(&call) else { return };
        let round_trip_ms = 2 * self.setup.scenario.network.latency.as_ms();
        if self.live.now().since(waiter.sent_at).as_ms() < round_trip_ms {
            self.current.abandoned_within_latency = Some(call);
        }
    }

    pub(super) fn disconnect(&mut self, call: u32) {
        self.record_if_abandoned_within_latency(call);
        if self.current.waiters.remove(&call).is_some() {
            self.current.abandoned.insert(call);
        }
        self.end_call_without_success(call);
        self.live.hang_up(call);
    }
}
