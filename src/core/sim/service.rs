//! The simulated service. It commits charges, deduplicates requests by their idempotency key, and answers lookups.
//!
//! For example, a client sends one key twice, because the first response was lost:
//!
//! ```text
//! 00:02  request 1   the key is new: commit ch_1, store it under the key, and respond with ch_1
//! 00:33  request 2   the key is known: commit nothing, and respond with ch_1 again
//! ```
//!
//! Without a key, or with a new one, request 2 would commit a second charge. `store.rs` decides that from the
//! service's contract, and this file carries the decision out.
//!
//! A request first goes through `admit`, which may refuse it, replay a response, or make it wait. Otherwise it goes on
//! to `commit`, `store_result` and `send_response`.
//!
//! The lab also uses this service, as the mock that real clients talk to.
//!
//! The service never reads a request's arguments. It compares their
//! [`ArgsClass`](crate::model::participants::ArgsClass).

use super::Run;
use super::queue::{LookupQuery, LookupResult, ScheduledAction, ScheduledEvent, SentCall};
use super::store::{KeyEntry, KeyState, LedgerRow, StoreDecision};
use crate::model::contract::{KeyRecording, ReadPath, StoredOutcomes};
use crate::model::fault::{LookupOutcome, OutageResponse, ServiceOutcome};
use crate::model::{AgentId, FaultPlan, SimDuration};
use crate::trace::{ChargeId, EventKind, Key, MessageId, Recorder, Refusal, Response};

/// The response of a service that rejects every request, as for a declined card.
const PAYMENT_REQUIRED: Refusal = Refusal::Status { status: 402 };

enum Admission {
    CommitNow,
    /// The request was answered without a charge, or the service is down.
    EndedWithoutCharge,
    /// The request waits for its processing time, or behind an earlier request with its key.
    Waiting,
}

impl<R: Recorder> Run<'_, R> {
    /// Handles a request: checks its key, commits its charge, and responds.
    ///
    /// `request` is one message. If the network copies it, the copies share a `call` number, a key and arguments.
    ///
    /// A request that has to wait comes here again afterwards:
    ///
    /// - After waiting behind an earlier request with its key, it goes through `admit` again.
    /// - After waiting for its own processing time, `has_finished_processing` is true, and it skips `admit`.
    #[inline]
    pub(super) fn serve(&mut self, agent: AgentId, request: MessageId, call: u32, has_finished_processing: bool) {
        let sent = self.sent_call(call);
        let planned = self.planned_outcome(sent);
        if !has_finished_processing {
            match self.admit(agent, request, sent, planned) {
                Admission::CommitNow => {}
                Admission::EndedWithoutCharge | Admission::Waiting => return,
            }
        }

        match self.outcome_at_commit(planned) {
            ServiceOutcome::Works => {
                let charge = self.commit(agent, request, sent);
                self.store_result(request, sent, KeyState::Charged(charge));
                let success = Response::Success { charge: Some(charge), replayed: false };
                self.send_response(agent, request, sent, success);
            }
            fault => self.inject_commit_fault(agent, request, call, fault),
        }
    }

    /// Checks the service's availability and the request's key, and handles every case but an immediate commit.
    ///
    /// The key is checked last, so a service that is down or rejects every request does not even replay a response.
    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    fn admit(&mut self, agent: AgentId, request: MessageId, sent: SentCall, planned: ServiceOutcome) -> Admission {
        let call = sent.call;
        if self.reject_if_unavailable(agent, request, sent, planned) {
            return Admission::EndedWithoutCharge;
        }
        let is_rejected_by_circumstance = self.rules.is_some_and(|rules| rules.rejects_requests);
        if is_rejected_by_circumstance {
            self.refuse(agent, request, call, PAYMENT_REQUIRED);
            return Admission::EndedWithoutCharge;
        }

        let fingerprint = self.args_classes.of(sent.args).fingerprint;
        match self.state.store.decide(&self.scenario.contract, self.now, sent.key, fingerprint) {
            StoreDecision::Process if self.scenario.contract.processing == SimDuration::ZERO => Admission::CommitNow,
            StoreDecision::Process => {
                self.begin_processing(agent, request, call);
                Admission::Waiting
            }
            StoreDecision::Replay(charge) => {
                self.log_event(agent, EventKind::Replayed { charge, request });
                self.send_replay_or_error(agent, request, call, Response::Success { charge, replayed: true });
                Admission::EndedWithoutCharge
            }
            StoreDecision::ReplayError => {
                self.log_event(agent, EventKind::Failed { request, replayed: true });
                self.send_replay_or_error(agent, request, call, Response::Error { replayed: true });
                Admission::EndedWithoutCharge
            }
            StoreDecision::Refuse(refusal) => {
                self.refuse(agent, request, call, refusal);
                Admission::EndedWithoutCharge
            }
            StoreDecision::WaitForKey(until) => {
                // `None` if the earlier request has crashed and its lock never expires. This one then waits forever.
                if let Some(at) = until {
                    let what = ScheduledAction::KeyWaitEnds { call };
                    self.state.queue.push(ScheduledEvent { at, agent, message: request, what });
                }
                self.log_event(agent, EventKind::Held { request, until });
                Admission::Waiting
            }
        }
    }

    /// Adds a request's charge to the ledger.
    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn commit(&mut self, agent: AgentId, request: MessageId, sent: SentCall) -> ChargeId {
        // Only the lab sets `repeated_effect`, for a PUT that repeats an earlier PUT and so adds no charge.
        if let Some(charge) = self.state.repeated_effect.take() {
            return charge;
        }

        let look_alike_id = self.args_classes.of(sent.args).look_alike;
        let task = self.participants.spec(agent).task;
        let key = self.key_to_store(sent);
        let row = LedgerRow { look_alike_id: Some(look_alike_id), committed_at: Some(self.now), key };
        let charge = self.state.store.commit(row);

        // If this run tracks the state of its operations, note the operation's first effect. A simulated person who
        // checks the ledger finds it there.
        if let Some(operation) = self.state.rules_state.operations.get_mut(task.index()) {
            operation.first_effect.get_or_insert(charge);
        }
        // Only the lab fills in `nth` (the charge's number within its task) and `earlier` (whether the charge is known
        // only from a replay).
        let is_unintended = self.participants.is_unintended(agent, sent.args);
        let key = sent.key;
        self.log_event(
            agent,
            EventKind::Committed { charge, request, key, task, nth: None, earlier: false, is_unintended },
        );
        charge
    }

    /// Stores the result of a request under its key, where a retry will find it.
    #[inline]
    fn store_result(&mut self, request: MessageId, sent: SentCall, state: KeyState) {
        if let Some(key) = self.key_to_store(sent) {
            self.state.store.store_result(self.key_entry(key, request, sent, state));
        }
    }

    /// The request's idempotency key, if the service stores keys.
    #[inline]
    fn key_to_store(&self, sent: SentCall) -> Option<Key> {
        if self.scenario.contract.stores_keys() { sent.key } else { None }
    }

    fn key_entry(&self, key: Key, request: MessageId, sent: SentCall, state: KeyState) -> KeyEntry {
        let args_fingerprint = self.args_classes.of(sent.args).fingerprint;
        KeyEntry { key, request, args_fingerprint, stored_at: self.now, state }
    }

    /// Starts processing a request that takes time.
    fn begin_processing(&mut self, agent: AgentId, request: MessageId, call: u32) {
        let sent = self.sent_call(call);
        let until = self.now + self.scenario.contract.processing;
        if let Some(key) = self.key_to_store(sent) {
            self.state.store.insert_key(self.key_entry(key, request, sent, KeyState::Running { until }));
        }
        let what = ScheduledAction::ProcessingEnds { call };
        self.state.queue.push(ScheduledEvent { at: until, agent, message: request, what });
        self.log_event(agent, EventKind::Began { request, until });
    }

    pub(super) fn refuse(&mut self, agent: AgentId, request: MessageId, call: u32, refusal: Refusal) {
        self.log_event(agent, EventKind::Refused { refusal, request });
        self.send_replay_or_error(agent, request, call, Response::Refused(refusal));
    }

    /// `send_response` is always inlined. The rarer responses share this one copy of it, to keep `serve` small.
    #[inline(never)]
    fn send_replay_or_error(&mut self, agent: AgentId, request: MessageId, call: u32, answer: Response) {
        self.send_response(agent, request, self.sent_call(call), answer);
    }

    /// Adds the charges that exist before the run to the ledger, and logs a `ChargeExisted` event for each.
    #[inline]
    pub(super) fn record_prior_charges(&mut self) {
        // A lookup can mistake such a charge for the agent's own if both have the same `look_alike_id`.
        for &look_alike_id in self.participants.priors() {
            let charge = self.state.store.commit(LedgerRow { look_alike_id, committed_at: None, key: None });
            self.log_event(AgentId(0), EventKind::ChargeExisted { charge });
        }
    }

    // ── Lookups ──────────────────────────────────────────────────────────────────────────────────

    /// Reads the ledger for a lookup, and responds with the first matching charge. The response is an error if a fault
    /// or the contract prevents the read, and a silent outage gives no response.
    ///
    /// `number` counts the run's lookups from 1.
    pub(super) fn serve_lookup(&mut self, agent: AgentId, lookup: MessageId, number: u32) {
        let query = self.state.lookups[number as usize - 1];
        self.log_event(agent, EventKind::Arrived(lookup));
        let outage = self.faults.outage(self.now);
        if outage == Some(OutageResponse::Nothing) {
            return self.log_event(agent, EventKind::DroppedInOutage { message: lookup });
        }

        let reads = self.scenario.contract.reads;
        let outcome = self.lookup_outcome(number);
        let lag = lookup_lag(reads.lag, self.faults, number);
        let has_injected_error = outage.is_some() || outcome == LookupOutcome::Error;
        let is_unsupported_query = matches!(query, LookupQuery::Key(_)) && !reads.by_key;
        if has_injected_error || reads.path != ReadPath::Works || is_unsupported_query {
            self.log_event(agent, EventKind::ReadFailed { lookup });
            return self.send_lookup_result(agent, lookup, number, LookupResult::Failed);
        }

        // The lookup sees only the first `visible_count` charges, because the read lag hides the newest ones.
        let visible_count = self.state.store.visible_count(self.now, lag);
        let found = self.state.store.matching_charges(self.args_classes, visible_count, query).next();
        self.log_event(agent, EventKind::Read { lookup, found, lag });
        self.send_lookup_result(agent, lookup, number, LookupResult::Saw(found));
    }

    fn lookup_outcome(&self, number: u32) -> LookupOutcome {
        self.faults.lookup(number).map_or(LookupOutcome::Works, |fault| fault.service)
    }

    // ── Injected faults ──────────────────────────────────────────────────────────────────────────

    /// What the fault plan makes the service do with a call.
    #[inline]
    pub(super) fn planned_outcome(&self, sent: SentCall) -> ServiceOutcome {
        self.faults.call_at_index(sent.fault_index).map_or(ServiceOutcome::Works, |fault| fault.service)
    }

    /// The `planned` outcome, unless a circumstance makes the service respond to its first commit with an error. A
    /// planned fault takes priority over that circumstance.
    #[inline]
    fn outcome_at_commit(&self, planned: ServiceOutcome) -> ServiceOutcome {
        let is_error_due = planned == ServiceOutcome::Works
            && self.rules.is_some_and(|rules| rules.fails_first_effective_request)
            && !self.state.store.has_new_effect();
        if is_error_due { ServiceOutcome::ErrorAfter } else { planned }
    }

    /// Rejects a request for an outage, 503 or 429, before its key is examined. Returns whether it did.
    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn reject_if_unavailable(
        &mut self,
        agent: AgentId,
        request: MessageId,
        sent: SentCall,
        planned: ServiceOutcome,
    ) -> bool {
        // Most plans have no outage. Testing that first only saves time.
        if !self.faults.outages.is_empty()
            && let Some(outage_response) = self.faults.outage(self.now)
        {
            match outage_response {
                OutageResponse::Unavailable => self.refuse(agent, request, sent.call, Refusal::Unavailable),
                OutageResponse::Nothing => self.log_event(agent, EventKind::DroppedInOutage { message: request }),
            }
            return true;
        }

        let Some(refusal) = injected_refusal(planned) else { return false };
        self.refuse(agent, request, sent.call, refusal);
        true
    }

    /// Injects an error or a crash at the commit.
    #[cold]
    fn inject_commit_fault(&mut self, agent: AgentId, request: MessageId, call: u32, outcome: ServiceOutcome) {
        let sent = self.sent_call(call);
        let stores_errors = self.scenario.contract.stores == StoredOutcomes::Everything;
        match outcome {
            ServiceOutcome::Crash => return self.crash(agent, request, sent),
            ServiceOutcome::ErrorAfter => {
                let charge = self.commit(agent, request, sent);
                if self.scenario.contract.loses_key_on_error() {
                    self.state.store.release_key(self.key_to_store(sent), request);
                } else {
                    let stored = if stores_errors { KeyState::Failed } else { KeyState::Charged(charge) };
                    self.store_result(request, sent, stored);
                }
            }
            // `admit` has already answered a 503 or a 429. That leaves `ErrorBefore`, which commits nothing.
            _ => {
                if stores_errors {
                    self.store_result(request, sent, KeyState::Failed);
                } else if self.scenario.contract.keeps_key_on_error() {
                    self.store_result(request, sent, KeyState::WithoutEffect);
                } else {
                    self.state.store.release_key(self.key_to_store(sent), request);
                }
            }
        }
        self.log_event(agent, EventKind::Failed { request, replayed: false });
        self.send_replay_or_error(agent, request, call, Response::Error { replayed: false });
    }

    /// Crashes at the commit. What survives depends on when the service records the key:
    ///
    /// - `Before` the effect: only the key survives.
    /// - `After` the effect: only the effect survives.
    /// - In one transaction with the effect: neither survives.
    fn crash(&mut self, agent: AgentId, request: MessageId, sent: SentCall) {
        let key_recorded = self.scenario.contract.recorded == KeyRecording::Before && self.key_to_store(sent).is_some();
        if key_recorded {
            self.store_result(request, sent, KeyState::WithoutEffect);
        } else {
            self.state.store.release_key(self.key_to_store(sent), request);
        }
        if self.scenario.contract.recorded == KeyRecording::After {
            self.commit(agent, request, sent);
        }
        self.log_event(agent, EventKind::ServiceCrashed { request, key_recorded });
    }
}

/// The 503 or 429 that the fault plan asks for, if any.
#[inline]
fn injected_refusal(planned: ServiceOutcome) -> Option<Refusal> {
    match planned {
        ServiceOutcome::Unavailable => Some(Refusal::Unavailable),
        ServiceOutcome::RateLimited { retry_after } => {
            let secs = retry_after.as_ms().div_ceil(1_000);
            Some(Refusal::RateLimited { retry_after_s: u16::try_from(secs).unwrap_or(u16::MAX) })
        }
        _ => None,
    }
}

/// How far behind the ledger a lookup reads. A fault can replace the service's `usual_lag`.
#[inline]
pub(super) fn lookup_lag(usual_lag: SimDuration, faults: &FaultPlan, lookup_number: u32) -> SimDuration {
    match faults.lookup(lookup_number).map(|fault| fault.service) {
        Some(LookupOutcome::Lag(lag)) => lag,
        _ => usual_lag,
    }
}
