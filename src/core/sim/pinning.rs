//! A harness with a pinned key.
//!
//! The strategy decides whether and when to try again. The [`Record`] decides whether that attempt is sent, and with
//! which key and arguments.
//!
//! For example, attempt 1 saves a key and the arguments in the record, and times out. The model rewords its call for
//! attempt 2, but the harness sends what it saved. The library `once` is the real implementation of these rules.
//!
//! All agents that run one operation share its record. For a call with the same material arguments:
//!
//! | Record's state | Reached by, for example | The next attempt |
//! |---|---|---|
//! | `Ready` | A new key, or only refused connections | Is sent |
//! | `Sending`, `Unknown` | A request, a timeout | May wait for one in flight. Is sent only within the key's lifetime |
//! | `Completed` | A success | Reports "completed" without sending |
//! | `Failed` | A rejection, with no possible effect before | Reports "failed", but pins a new key after a restart |

use super::Run;
use super::agent::Phase;
use super::record::{AttemptResult, OnceCall, PendingAttempt, Record, RecordDecision, patience};
use crate::model::ArgsId;
use crate::model::spec::Pin;
use crate::trace::steps::{RecordState, StepKind};
use crate::trace::{EventKind, Key, Recorder, Refusal, Report, Response};

impl<'a, R: Recorder> Run<'a, R> {
    /// The options of the current agent's pinned key. `None` if it does not pin its key.
    fn pin_options(&self) -> Option<&'a Pin> {
        self.rules?.for_agent(self.agent_id).key.pin()
    }

    /// Asks the record what to do with the model's latest call, and does it.
    #[cold]
    pub(super) fn consult_record(&mut self) {
        let (Some(rules), Some(pin)) = (self.rules, self.pin_options()) else { return };
        let now = self.now;
        let new_args = rules.args(self.agent.args);
        // Two calls are the same write if their material arguments, such as the amount, are equal.
        let is_same_write = |saved: ArgsId| pin.changed_argument(rules.args(saved), new_args).is_none();

        // One call of `once` spans all of an agent's retries, until the agent reports or restarts. Its `called_at`
        // limits how long the agent waits for other attempts before it sends its own.
        let once_call = *self.once_call().get_or_insert(OnceCall { called_at: now, known_key: None });
        let record = match self.operation().record.take() {
            // A pinned key is usually simulated by the *intent key*, a hash of the operation ID and the call. If an
            // agent without a record sends that hash too, the service would take the two keys for one.
            None if rules.is_intent_key_taken => self.pin_new_key(self.unused_key()),
            None => self.pin_new_key(Key::Intent(self.agent.args)),
            // For example, the operation runs again after a rejection, which the service may replay for the old key.
            Some(old) if old.needs_new_key(once_call, is_same_write(old.args)) => self.pin_new_key(self.unused_key()),
            Some(record) => record,
        };

        let wait_before_resend = patience(self.spec.strategy.timeout);
        let decision = record.decide(once_call, pin.key_lifetime, wait_before_resend, now);
        let Record { key, args: saved_args, state, .. } = record;
        self.operation().record = Some(record);
        // If this key is rejected, `known_key` makes a retry report that failure instead of pinning another key.
        *self.once_call() = Some(OnceCall { known_key: Some(key), ..once_call });

        // A call for $99 is no retry of a call for $49, so a person has to decide.
        if !is_same_write(saved_args) {
            self.log_step(StepKind::Refuses(saved_args));
            return self.report(Report::UnknownEscalate);
        }
        match decision {
            RecordDecision::Send => self.send_saved_call(pin, key, saved_args),
            RecordDecision::Wait(until) => {
                self.log_step(StepKind::Waits(until));
                self.agent.wait(Phase::WaitingForRecord, until);
            }
            RecordDecision::Answer if state == RecordState::Completed => {
                self.log_step(StepKind::ReturnsStoredResult(state));
                self.log_event(self.agent_id, EventKind::Remembered);
                self.report(Report::Completed);
            }
            RecordDecision::Answer => {
                self.log_step(StepKind::ReturnsStoredResult(state));
                self.report(Report::Failed);
            }
            RecordDecision::Block => {
                self.log_step(StepKind::Blocks);
                self.report(Report::UnknownEscalate);
            }
        }
    }

    /// A key that nobody has sent, because it is named after this agent's next attempt.
    const fn unused_key(&self) -> Key {
        Key::Attempt(self.agent_id, self.agent.attempt + 1)
    }

    fn pin_new_key(&mut self, key: Key) -> Record {
        self.log_step(StepKind::Saves(key));
        Record::new(key, self.agent.args)
    }

    fn send_saved_call(&mut self, pin: &Pin, key: Key, args: ArgsId) {
        let attempt = PendingAttempt {
            agent: self.agent_id,
            number: self.agent.attempt + 1,
            started_at: self.now,
            in_flight_until: self.now + self.spec.strategy.timeout,
        };
        if let Some(record) = &mut self.operation().record {
            record.begin(attempt);
        }
        self.log_step(StepKind::Sends(key, args));

        // `sends_once` means that the harness expects a service without keys. If that is right, no key is sent.
        let omits_key = pin.sends_once() && !self.scenario.contract.stores_keys();
        self.agent.args = args;
        self.send_attempt(if omits_key { None } else { Some(key) });
        self.wake_waiting_agents();
    }

    /// Stores the current attempt's response. Returns the record's new state, if the agent pins its key.
    #[cold]
    pub(super) fn store_response(&mut self, response: Response) -> Option<RecordState> {
        self.finish_attempt(Some(response))
    }

    /// Like `store_response`, for an attempt that got no response.
    #[cold]
    pub(super) fn store_timeout(&mut self) -> Option<RecordState> {
        self.finish_attempt(None)
    }

    fn finish_attempt(&mut self, response: Option<Response>) -> Option<RecordState> {
        let pin = self.pin_options()?;
        let agent = self.agent_id;
        let number = self.agent.attempt;
        let record = self.operation().record.as_mut()?;

        record.finish(agent, number, result_of(response, pin));
        let state = record.state;
        self.log_step(StepKind::Stores(response, state));
        self.wake_waiting_agents();
        Some(state)
    }

    /// A lookup has found the effect, which settles the record as a person would.
    #[cold]
    pub(super) fn confirm_record(&mut self) {
        if self.pin_options().is_some()
            && let Some(record) = &mut self.operation().record
        {
            record.state = RecordState::Completed;
            self.log_step(StepKind::Confirms);
            self.wake_waiting_agents();
        }
    }

    /// Corrects a report of failure if the record shows that the operation took effect, or may have.
    #[cold]
    pub(super) fn checked_against_record(&mut self, report: Report) -> Report {
        let is_failure = matches!(report, Report::Failed | Report::FailedBecause(_));
        if self.pin_options().is_none() || !is_failure {
            return report;
        }
        match self.operation().record.as_ref().map(|record| record.state) {
            Some(RecordState::Completed) => Report::Completed,
            Some(RecordState::Sending | RecordState::Unknown) => Report::UnknownEscalate,
            Some(RecordState::Ready | RecordState::Failed) | None => report,
        }
    }

    /// Makes the agents that wait for this operation's record read it again now. The real `once` polls instead.
    pub(super) fn wake_waiting_agents(&mut self) {
        let task = self.spec.task;
        for (agent, spec) in self.state.agents.iter_mut().zip(self.participants.agents()) {
            if agent.phase == Phase::WaitingForRecord && spec.task == task {
                agent.wait(Phase::WaitingForRecord, self.now);
            }
        }
        // Every agent but the current one is *parked*. The event loop caches their earliest timer, so refresh that.
        self.parked_timer = self.earliest_parked_timer();
    }
}

/// What a response proves, by the default rules of `once`. `None` is a timeout.
const fn result_of(response: Option<Response>, pin: &Pin) -> AttemptResult {
    match response {
        Some(Response::Success { .. }) => AttemptResult::Success,
        // The connection was refused, so the request never reached the service.
        Some(Response::Broken { refused: true }) => AttemptResult::TryLater,
        // A 429 is normally unclear, because it may answer an SDK's hidden retry of a request that has charged. But a
        // harness that sends only once cannot retry after an unclear result, so it trusts that the 429 had no effect.
        Some(Response::Refused(Refusal::RateLimited { .. })) if pin.sends_once() => AttemptResult::TryLater,
        Some(Response::Refused(
            Refusal::KeyReused | Refusal::KeyMissing | Refusal::KeyNotTaken | Refusal::Status { .. },
        )) => AttemptResult::Rejected,
        _ => AttemptResult::Unclear,
    }
}
