//! The engine's mutable state, and the delivery of responses to waiting clients.
//!
//! A *call* is one write request. `Live`, the simulator that injects the faults, numbers calls from 1. The `Ledger`,
//! which decides the verdict, numbers them from 0, hence each `call - 1`.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use hyper::StatusCode;
use retryscope_core::internal::live::{declare_next_write, fail_at_gateway, lost_response};
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::sim::live::{Charge, Full, Live, Outgoing};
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
use super::reach::{Baseline, is_delayed};
use super::upstream::{Forwarded, LONG_QUIET, UpstreamLink};
use super::{CallError, CallHooks, ChargeResponse, Dispatch, EVENTS_KEPT, LookupResponse, LossMode, Setup, Ticket};
use crate::evidence::{Counting, Expectation, Fingerprint, Ledger};
use crate::http::broken::Breaker;
use crate::lab::config::faults::{Substitute, substitute, with_overlapping_copies};
use crate::lab::config::options::Options;

const BROKEN_RESPONSE: &str =
    "The service sent a broken response: its connection ended within the body. The lab passed on the part that it got.";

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
    pub run: u32,
    pub requests: u64,
    /// `None` for the mock service.
    pub upstream: Option<UpstreamLink>,
    /// Whether the user has asked the program to exit.
    pub is_interrupted: bool,
    /// What replaces a lost response, such as a gateway's 502, in the latest fault that was added while the lab ran.
    pub armed_substitute: Option<Substitute>,
    /// `--expect`, with which every run starts.
    stated_effects: Option<NonZeroU32>,
    /// Whether the mock takes every path.
    pub is_any_path: bool,
    /// Whether the user gave no `--match`.
    pub has_default_match: bool,
    /// Whether any earlier run had a write request.
    pub has_earlier_write: bool,
    pub streaming: Streaming,
}

/// Whether the mock answers MCP tool calls with event streams. It only ever moves on to a later variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Streaming {
    Unused,
    Used,
    Stopped,
}

/// The state that a reset discards.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct RunState {
    started: Option<Instant>,
    pub started_unix_s: u64,
    calls: BTreeMap<u32, Waiter>,
    pub lookups: BTreeMap<MessageId, oneshot::Sender<LookupResponse>>,
    /// The forwarding hooks of calls that may still be delivered.
    pub forwarders: BTreeMap<u32, Box<dyn Fn(Dispatch) + Send>>,
    /// The forwarded requests, indexed by the ledger's delivery id.
    pub deliveries: Vec<Forwarded>,
    /// Steers the fault past requests that write nothing, such as a login.
    pub aim: Aim,
    /// What the same client did without a fault, if that is known.
    pub baseline: Option<Baseline>,
    /// The kinds of request that `--match` has not named as writes.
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
    substitute: Option<Substitute>,
    /// Cuts the response's body short, for `broken-response`. `None` unless the response is the body of an HTTP
    /// request's own reply.
    breaker: Option<Breaker>,
    /// A response that the client gets only in part. The trace has a broken connection in its place.
    partial_answer: Option<Response>,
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
            stated_effects: options.expect,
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
        // The upstream is the real service behind the proxy.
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
        self.expect(effects.or(self.stated_effects).map(|effects| Expectation::Stated(effects.get() as usize)));
    }

    pub(super) fn expect(&mut self, expectation: Option<Expectation>) {
        if let Some(ledger) = self.ledger() {
            ledger.expect(expectation);
        }
        self.live.limit_tasks(self.task_limit());
    }

    /// The number of tasks beyond which the events call an effect a duplicate. `None` if that would be a guess.
    fn task_limit(&self) -> Option<usize> {
        let ledger = &self.evidence.as_ref()?.ledger;
        let (Expectation::Stated(tasks) | Expectation::FaultFree(tasks)) = ledger.expectation()? else { return None };
        let is_counted = self.upstream.as_ref().is_none_or(|link| link.counting == Counting::Total);

        // With `--expect 2`, suppose that task A's reworded retry took effect, and was shown as a second task. The
        // third effect is then task B's first, and must not be marked as the duplicate.
        let may_blame_other_task = tasks > 1 && ledger.has_earlier_repeat();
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

    pub(super) fn write_evidence(&self) -> WriteEvidence {
        match &self.upstream {
            Some(link) if link.counting == Counting::Total => WriteEvidence::Count,
            // A mock with fixed routes knows which requests write. One that takes any path does not.
            None if !self.is_any_path => WriteEvidence::Known,
            _ => WriteEvidence::None,
        }
    }

    /// Whether the client has reported something other than success.
    pub(super) fn has_client_failed(&self) -> bool {
        self.live.report_so_far().is_some_and(|(_, report)| report != Report::Completed)
    }

    /// What the next call gets if its response is lost.
    pub(super) fn next_substitute(&self) -> Option<Substitute> {
        if self.live.is_armed() { self.armed_substitute } else { substitute(&self.setup.scenario.fault) }
    }

    pub(super) fn add_call(&mut self, mut call: Call, hooks: CallHooks, respond: Responder) -> Result<Ticket, Full> {
        let mut waiter = Waiter {
            respond,
            hooks,
            sent_at: self.live.now(),
            substitute: self.next_substitute(),
            breaker: Breaker::current(),
            partial_answer: None,
        };

        if self.current.is_closed {
            return Err(Full);
        }
        let masking = self.mask(&mut call);
        let key = call.key.as_deref();
        if masking.is_err() || !self.live.accepts(key) {
            if let Some(ledger) = self.ledger() {
                ledger.record_dropped_write();
            }
            return Err(Full);
        }

        self.start_clock();
        if let Some(found) = call.found_key {
            self.current.key_places.add(found);
        }
        let write_evidence = self.write_evidence();
        if write_evidence == WriteEvidence::None && !call.identity.is_declared_write() {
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

        let write = call.write;
        if let Some(UrlWrite::Resource(write)) = write {
            declare_next_write(&mut self.live, write);
        }
        let call = self.live.request(AgentId::default(), key, call.args, waiter.hooks.in_hand.is_some())?;
        self.current.attempts.assign_call(call as usize - 1);
        if let Some(UrlWrite::PutWithQuery(request)) = write {
            self.current.puts_with_query.insert(call, request);
        }

        let ticket = Ticket { run: self.run, call };
        _ = waiter.hooks.ticket.set(ticket);
        if let Some(forward) = waiter.hooks.work.take() {
            self.current.forwarders.insert(call, forward);
        }
        self.current.calls.insert(call, waiter);
        Ok(ticket)
    }

    fn mask(&mut self, call: &mut Call) -> Result<(), Full> {
        if self.write_evidence() == WriteEvidence::Known {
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
    pub(super) fn end_call(&mut self, call: u32, succeeded: bool) {
        if let Some(evidence) = &mut self.evidence {
            evidence.ledger.end_call(call as usize - 1, succeeded);
        }
    }

    /// Call this when a client stops waiting for a response.
    pub(super) fn compare_wait_with_latency(&mut self, call: u32) {
        let Some(waiter) = self.current.calls.get(&call) else { return };
        let round_trip_ms = 2 * self.setup.scenario.network.latency.as_ms();
        if self.live.now().since(waiter.sent_at).as_ms() < round_trip_ms {
            self.current.abandoned_within_latency = Some(call);
        }
    }

    pub(super) fn disconnect(&mut self, call: u32) {
        self.compare_wait_with_latency(call);
        if self.current.calls.remove(&call).is_some() {
            self.current.abandoned.insert(call);
        }
        let succeeded = false;
        self.end_call(call, succeeded);
        self.live.hang_up(call);
    }

    /// Acts on everything that the run has emitted. Dropping a client's sender resets its connection.
    pub(super) fn flush(&mut self) {
        while let Some(outgoing) = self.live.take_outgoing() {
            match outgoing {
                Outgoing::Answer { call, answer, .. } => self.respond(call, answer),
                Outgoing::Found { lookup, found, .. } => {
                    if let Some(respond) = self.current.lookups.remove(&lookup) {
                        let charges = |ids: Vec<_>| ids.into_iter().filter_map(|id| self.charge(id)).collect();
                        _ = respond.send(found.map(|found| (found.count, charges(found.first))));
                    }
                }
                Outgoing::InHand { call } => {
                    if let Some(on_arrival) = self.hooks(call).and_then(|hooks| hooks.in_hand.take()) {
                        on_arrival();
                    }
                }
                Outgoing::Lost { call } => self.lose_response(call),
                // With `--lost hold`, the connection stays open until the client times out.
                Outgoing::LookupLost { .. } if self.setup.lost == LossMode::Hold => {}
                Outgoing::LookupLost { lookup } => {
                    self.live.reset_lookup_connection(lookup);
                    self.current.lookups.remove(&lookup);
                }
                Outgoing::Work { call, request } => {
                    if let Some(forward) = self.current.forwarders.get(&call) {
                        forward(Dispatch { run: self.run, call, request });
                    }
                }
                Outgoing::Over { call } => _ = self.current.forwarders.remove(&call),
            }
        }
    }

    fn hooks(&mut self, call: u32) -> Option<&mut CallHooks> {
        self.current.calls.get_mut(&call).map(|waiter| &mut waiter.hooks)
    }

    /// Shows a client that it will get no response, in the way that the fault or else `--lost` asks for.
    fn lose_response(&mut self, call: u32) {
        let substitute = self.current.calls.get(&call).and_then(|waiter| waiter.substitute);
        if let Some(waiter) = self.current.calls.get_mut(&call) {
            waiter.partial_answer = None;
        }

        match substitute {
            Some(Substitute::GatewayError(status)) => self.fail_at_gateway(call, status),
            Some(Substitute::BrokenResponse) => self.break_response(call),
            None if self.setup.lost == LossMode::Hold => {}
            None => self.end_connection(call),
        }
    }

    fn end_connection(&mut self, call: u32) {
        match self.hooks(call).and_then(|hooks| hooks.cut.take()) {
            Some(cut) => cut(),
            None => self.live.reset_connection(call),
        }
    }

    fn fail_at_gateway(&mut self, call: u32, status: StatusCode) {
        fail_at_gateway(&mut self.live, call);
        if let Some(waiter) = self.current.calls.remove(&call) {
            self.current.last_error_call = Some(call);
            _ = waiter.respond.send(Err(CallError::Gateway(status)));
        }
    }

    /// Without a breaker, the response belongs in an event stream that has begun, so ending the connection breaks it.
    fn break_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.calls.get_mut(&call)
            && let Some(breaker) = &waiter.breaker
        {
            breaker.trip();
            waiter.partial_answer = lost_response(&self.live, call);
        }
        self.end_connection(call);
    }

    /// Lets a client have the part of its response that the upstream sent.
    pub(super) fn pass_on_broken_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.calls.get_mut(&call) {
            waiter.partial_answer = Some(Response::Broken { refused: false });
        }
        self.live.warn(BROKEN_RESPONSE);
    }

    fn respond(&mut self, call: u32, answer: Response) {
        if let (Response::Refused(_), Some(ledger)) = (answer, self.ledger()) {
            ledger.reject_call(call as usize - 1);
        }
        // A response after the client has finished acknowledges nothing, even if the connection is still open.
        self.end_call(call, matches!(answer, Response::Success { .. }) && !self.current.is_closed);

        let Some(waiter) = self.current.calls.remove(&call) else { return };
        match answer {
            Response::Success { .. } => self.current.aim.record_success(),
            Response::Refused(
                refusal @ (Refusal::KeyMissing | Refusal::KeyReused | Refusal::KeyNotTaken | Refusal::AlreadyUsed),
            ) => self.current.key_refusal = Some(refusal),
            _ => {}
        }
        if !self.current.is_closed && is_delayed(&self.live, call) {
            self.current.outlasted_delays.insert(call, self.live.now().since(waiter.sent_at));
        }

        let answer = match (answer, waiter.partial_answer) {
            (Response::Broken { .. }, Some(partial)) => partial,
            // Nothing of the response is left to send. Dropping the waiter resets its connection.
            (Response::Broken { .. }, None) => return,
            (whole, _) => whole,
        };
        let charge = match answer {
            Response::Broken { .. } => None,
            Response::Success { charge, .. } => charge.and_then(|charge| self.charge(charge)),
            _ => {
                self.current.last_error_call = Some(call);
                None
            }
        };
        _ = waiter.respond.send(Ok((answer, charge)));
    }
}
