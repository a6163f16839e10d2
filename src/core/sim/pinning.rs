//! A harness with a pinned key.
//!
//! The strategy decides whether and when to try again. The [`OperationRecord`] decides whether that attempt is sent,
//! and with which key and arguments.
//!
//! For example, attempt 1 saves a key and the arguments in the record, and times out. The model rewords the arguments
//! for attempt 2, but the harness sends what it saved.
//!
//! If several agents pin a key for the same operation, they share one record. Each agent's
//! [invocation](crate::sim#terms) uses that record.
//!
//! The harness then stores what each attempt has proved, and checks the agent's report against the record. Those
//! methods do nothing if the [current agent](crate::sim#terms) does not pin its key.

use super::Run;
use super::agent::Phase;
use super::record::{AttemptResult, Invocation, OperationRecord, PendingAttempt, RecordDecision, wait_before_resend};
use crate::model::ArgsId;
use crate::model::spec::PinOptions;
use crate::model::strategy::KeySource;
use crate::trace::steps::{RecordState, StepKind};
use crate::trace::{EventKind, Key, Recorder, Refusal, Report, Response};

impl<'a, R: Recorder> Run<'a, R> {
    /// The options of the current agent's pinned key. `None` if it does not pin its key.
    #[inline]
    fn pin_options(&self) -> Option<&'a PinOptions> {
        self.rules?.for_agent(self.agent_id).key_source.pin_options()
    }

    /// Asks the record whether the next attempt may be sent, and acts on the answer.
    #[cold]
    pub(super) fn consult_record(&mut self) {
        // Both are `Some` for every agent that pins its key.
        let (Some(rules), Some(pin)) = (self.rules, self.pin_options()) else { return };
        let now = self.now;
        let wait_before_resend = wait_before_resend(self.agent_spec.strategy.timeout);
        let new_args = rules.args(self.agent.args);
        let has_same_material_args =
            |saved: ArgsId| pin.changed_material_argument(rules.args(saved), new_args).is_none();

        let invocation = self.invocation().unwrap_or(Invocation::starting_at(now));
        let record = self.load_or_create_record(invocation, has_same_material_args);
        let OperationRecord { key, args: saved_args, state, .. } = *record;

        // If the record says $49, a call for $99 is not a retry, so a person has to decide.
        if !has_same_material_args(saved_args) {
            self.log_step(StepKind::BlocksChangedCall(saved_args));
            return self.report(Report::UnknownEscalate);
        }

        match record.decide(invocation, pin.key_lifetime, wait_before_resend, now) {
            RecordDecision::Send => self.send_saved_request(pin, key, saved_args),
            // An earlier attempt is still in flight, and its result may settle the operation.
            RecordDecision::WaitUntil(until) => {
                self.log_step(StepKind::Waits(until));
                self.agent.enter_phase(Phase::WaitingForRecord, until);
            }
            RecordDecision::ReturnStoredResult if state == RecordState::Completed => {
                self.log_step(StepKind::ReturnsStoredResult(state));
                self.log_event(self.agent_id, EventKind::FoundInCache);
                self.report(Report::Completed);
            }
            // The stored result is a failure.
            RecordDecision::ReturnStoredResult => {
                self.log_step(StepKind::ReturnsStoredResult(state));
                self.report(Report::Failed);
            }
            // The service may have forgotten the key, so a resend could charge again.
            RecordDecision::KeyExpired => {
                self.log_step(StepKind::BlocksRepeat);
                self.report(Report::UnknownEscalate);
            }
        }
    }

    /// Returns the operation's record, and creates one if there is none.
    ///
    /// An old record is replaced only if it has had no effect. For example, the service rejects a request, and the
    /// agent restarts. The agent then gets a new record with a new key.
    fn load_or_create_record(
        &mut self,
        invocation: Invocation,
        has_same_material_args: impl Fn(ArgsId) -> bool,
    ) -> &OperationRecord {
        let record = match self.operation_mut().record.take() {
            None => self.pin_new_key(self.first_key()),
            // Under the old key, the service might only replay its rejection, or refuse corrected arguments.
            Some(old) if old.needs_new_key(invocation, has_same_material_args(old.args)) => {
                self.pin_new_key(self.unused_key())
            }
            Some(record) => record,
        };

        // Note that this invocation has used the key. Its own retries then keep that key, even after a rejection.
        *self.invocation_mut() = Some(Invocation { known_key: Some(record.key), ..invocation });
        self.operation_mut().record.insert(record)
    }

    /// The key for an operation that has no record yet.
    ///
    /// Any unique value would do. The simulator normally uses the [intent key](crate::model::key).
    fn first_key(&self) -> Key {
        // Another agent may send the intent key without using the record. A real pinned key is random, so it differs
        // from that agent's key. The simulated key must differ too.
        let would_collide = self.rules.is_some_and(|rules| rules.key_sources().any(KeySource::is_unpinned_intent_key));
        if would_collide { self.unused_key() } else { Key::Intent(self.agent.args) }
    }

    /// A key that nobody has sent, because it is named after this agent's next attempt.
    const fn unused_key(&self) -> Key {
        Key::Attempt(self.agent_id, self.agent.attempt + 1)
    }

    fn pin_new_key(&mut self, key: Key) -> OperationRecord {
        self.log_step(StepKind::Saves(key));
        OperationRecord::new(key, self.agent.args)
    }

    /// Notes a new attempt in the record, and sends it with the record's `key` and `args`.
    fn send_saved_request(&mut self, pin: &PinOptions, key: Key, args: ArgsId) {
        let attempt = PendingAttempt {
            agent: self.agent_id,
            number: self.agent.attempt + 1,
            started_at: self.now,
            in_flight_until: self.now + self.agent_spec.strategy.timeout,
        };
        if let Some(record) = &mut self.operation_mut().record {
            record.begin_attempt(attempt);
        }
        self.log_step(StepKind::Sends(key, args));

        // A harness that sends only once is meant for a service without keys. Such a service may reject a request that
        // has a key, so the key is omitted. The simulator assumes that the harness's author has read the contract:
        // if the service does store keys, the key is sent.
        let omits_key = pin.sends_once() && !self.scenario.contract.stores_keys();
        self.agent.args = args;
        self.send_attempt(if omits_key { None } else { Some(key) });

        // The record has a new attempt in flight, which can change how long the other agents should wait.
        self.wake_waiting_agents();
    }

    /// Makes the agents that wait for this operation's record read it again now. The real `once` polls instead.
    pub(super) fn wake_waiting_agents(&mut self) {
        let task = self.agent_spec.task;
        for (agent, spec) in self.state.agents.iter_mut().zip(self.participants.agents()) {
            if agent.phase == Phase::WaitingForRecord && spec.task == task {
                agent.enter_phase(Phase::WaitingForRecord, self.now);
            }
        }
        // The event loop caches the parked agents' earliest timer, so refresh that.
        self.refresh_parked_timer();
    }
}

impl<R: Recorder> Run<'_, R> {
    // ── After an attempt ─────────────────────────────────────────────────────────────────────────

    /// Stores the current attempt's response. Returns the record's new state, if the agent pins its key.
    #[inline]
    pub(super) fn store_response_in_record(&mut self, response: Response) -> Option<RecordState> {
        let pin = self.pin_options()?;
        self.finish_attempt(Some(response), pin)
    }

    /// Like `store_response_in_record`, for an attempt that got no response.
    #[inline]
    pub(super) fn store_timeout_in_record(&mut self) -> Option<RecordState> {
        let pin = self.pin_options()?;
        self.finish_attempt(None, pin)
    }

    #[cold]
    fn finish_attempt(&mut self, response: Option<Response>, pin: &PinOptions) -> Option<RecordState> {
        let agent = self.agent_id;
        let number = self.agent.attempt;
        let record = self.operation_mut().record.as_mut()?;

        record.finish_attempt(agent, number, result_of(response, pin));
        let state = record.state;
        self.log_step(StepKind::Stores(response, state));
        self.wake_waiting_agents();
        Some(state)
    }

    /// Marks the record as completed, because a lookup has found the effect.
    #[cold]
    pub(super) fn mark_record_completed(&mut self) {
        if self.pin_options().is_some()
            && let Some(record) = &mut self.operation_mut().record
        {
            record.state = RecordState::Completed;
            self.log_step(StepKind::Confirms);
            self.wake_waiting_agents();
        }
    }

    /// Corrects a report of failure if the record shows that the operation took effect, or may have.
    ///
    /// For example, attempt 1 times out, so the record becomes `Unknown`. Attempt 2 is rejected, and the agent wants to
    /// report "failed". But attempt 1 may have charged, so the report becomes "unknown".
    #[inline]
    pub(super) fn checked_against_record(&mut self, report: Report) -> Report {
        let is_failure = matches!(report, Report::Failed | Report::FailedBecause(_));
        if self.pin_options().is_none() || !is_failure {
            return report;
        }
        match self.operation_mut().record.as_ref().map(|record| record.state) {
            Some(RecordState::Completed) => Report::Completed,
            Some(RecordState::Sending | RecordState::Unknown) => Report::UnknownEscalate,
            Some(RecordState::Ready | RecordState::Failed) | None => report,
        }
    }
}

/// What a response proves, by the default rules of `once`. `None` is a timeout.
///
/// `TryLater` means that the attempt had no effect, so it is safe to send the request again.
const fn result_of(response: Option<Response>, pin: &PinOptions) -> AttemptResult {
    match response {
        Some(Response::Success { .. }) => AttemptResult::Success,
        // The connection was refused, so the request never reached the service.
        Some(Response::Broken { refused: true }) => AttemptResult::TryLater,
        // A 429 is normally `Unclear`, because it may answer an SDK's hidden retry of a request that has charged.
        //
        // The exception is a harness for a service without keys (`sends_once`). Such a harness never resends after an
        // unclear result, so every rate limit would need a person. It therefore assumes that the 429 had no effect,
        // which is true if the SDK does not retry.
        Some(Response::Refused(Refusal::RateLimited { .. })) if pin.sends_once() => AttemptResult::TryLater,
        // `Status` is a refusal such as the 402 for a declined card.
        Some(Response::Refused(
            Refusal::KeyReused | Refusal::KeyMissing | Refusal::KeysUnsupported | Refusal::Status { .. },
        )) => AttemptResult::Rejected,
        _ => AttemptResult::Unclear,
    }
}
