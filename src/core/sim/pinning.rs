//! A harness with a pinned key.
//!
//! The strategy decides whether and when to try again. The [`Record`] decides whether that attempt is sent, and with
//! which key and arguments.
//!
//! For example, attempt 1 saves a key and the arguments in the record, and times out. The model rewords its call for
//! attempt 2, but the harness sends what it saved. `once` is the starter's real implementation of these rules.

use super::Run;
use super::agent::Phase;
use super::record::{AttemptResult, OnceCall, PendingAttempt, Record, RecordDecision, patience};
use crate::model::ArgsId;
use crate::model::participants::rules::RunRules;
use crate::model::spec::Pin;
use crate::trace::steps::{RecordState, StepKind};
use crate::trace::{EventKind, Key, Recorder, Refusal, Report, Response};

impl<'a, R: Recorder> Run<'a, R> {
    /// The rules of the run and the current agent's options, if it pins its key.
    fn pin(&self) -> Option<(&'a RunRules<'a>, &'a Pin)> {
        let rules = self.rules?;
        Some((rules, rules.of(self.id).key.pin()?))
    }

    /// Asks the record what to do with the model's latest call, and does it.
    #[cold]
    pub(super) fn consult_record(&mut self) {
        let Some((rules, pin)) = self.pin() else { return };
        let now = self.now;
        let called = rules.args(self.agent.args);
        let is_same_write = |saved: ArgsId| pin.changed_argument(rules.args(saved), called).is_none();
        let call = *self.once_call().get_or_insert(OnceCall { called_at: now, known_key: None });

        let record = match self.operation().record.take() {
            Some(record) if !record.needs_new_key(call, is_same_write(record.args)) => record,
            // The intent key is free unless an earlier record has used it, or an agent without a record sends it.
            old => self.pin_new_key(old.is_none() && !rules.has_derived_key),
        };
        let decision = record.decide(call, pin.key_lifetime, patience(self.spec.strategy.timeout), now);
        let Record { key, args, state, .. } = *self.operation().record.insert(record);
        *self.once_call() = Some(OnceCall { known_key: Some(key), ..call });

        if !is_same_write(args) {
            self.step(StepKind::Refuses(args));
            return self.report(Report::UnknownEscalate);
        }
        match decision {
            RecordDecision::Send => self.send_saved_call(pin, key, args),
            RecordDecision::Wait(until) => {
                self.step(StepKind::Waits(until));
                self.agent.wait(Phase::Waiting, until);
            }
            RecordDecision::Answer if state == RecordState::Completed => {
                self.step(StepKind::Answers(state));
                self.record(self.id, EventKind::Remembered);
                self.report(Report::Completed);
            }
            RecordDecision::Answer => {
                self.step(StepKind::Answers(state));
                self.report(Report::Failed);
            }
            RecordDecision::Block => {
                self.step(StepKind::Blocks);
                self.report(Report::UnknownEscalate);
            }
        }
    }

    /// Starts a record with a key that no other has used. With `is_intent_key`, that is the key computed from the
    /// operation ID and the call. Otherwise, it is named after the attempt. Once saved, both work alike.
    fn pin_new_key(&mut self, is_intent_key: bool) -> Record {
        let args = self.agent.args;
        let key = if is_intent_key { Key::Intent(args) } else { Key::Attempt(self.id, self.agent.attempt + 1) };
        self.step(StepKind::Saves(key));
        Record::new(key, args)
    }

    fn send_saved_call(&mut self, pin: &Pin, key: Key, args: ArgsId) {
        let attempt = PendingAttempt {
            agent: self.id,
            number: self.agent.attempt + 1,
            started_at: self.now,
            in_flight_until: self.now + self.spec.strategy.timeout,
        };
        if let Some(record) = &mut self.operation().record {
            record.begin(attempt);
        }
        self.step(StepKind::Sends(key, args));

        // An API without keys has no place for one.
        let has_no_place = pin.sends_once() && !self.scenario.contract.stores_keys();
        self.agent.args = args;
        self.send_attempt(if has_no_place { None } else { Some(key) });
        self.wake_waiting_agents();
    }

    /// Stores the response to the current attempt, or `None` after a timeout. Returns whether the operation is
    /// completed, perhaps by another agent.
    #[cold]
    pub(super) fn store_result(&mut self, response: Option<Response>) -> bool {
        let Some((_, pin)) = self.pin() else { return false };
        let agent = self.id;
        let number = self.agent.attempt;
        let Some(record) = &mut self.operation().record else { return false };

        record.finish(agent, number, result_of(response, pin));
        let state = record.state;
        self.step(StepKind::Stores(response, state));
        self.wake_waiting_agents();
        state == RecordState::Completed
    }

    /// A lookup has found the effect, which settles the record as a person would.
    #[cold]
    pub(super) fn confirm_record(&mut self) {
        if self.pin().is_some()
            && let Some(record) = &mut self.operation().record
        {
            record.state = RecordState::Completed;
            self.step(StepKind::Confirms);
            self.wake_waiting_agents();
        }
    }

    /// Corrects a report of failure if the record shows that the operation took effect, or may have.
    #[cold]
    pub(super) fn checked_against_record(&mut self, report: Report) -> Report {
        let is_failure = matches!(report, Report::Failed | Report::FailedBecause(_));
        if self.pin().is_none() || !is_failure {
            return report;
        }
        match self.operation().record.as_ref().map(|record| record.state) {
            Some(RecordState::Completed) => Report::Completed,
            Some(RecordState::Sending | RecordState::Unknown) => Report::UnknownEscalate,
            Some(RecordState::Ready | RecordState::Failed) | None => report,
        }
    }

    /// `once` polls the record. Here, a change wakes the agents that wait for it.
    pub(super) fn wake_waiting_agents(&mut self) {
        let task = self.spec.task;
        let parked = self.state.agents.iter_mut().zip(self.participants.agents());
        for (agent, _) in parked.filter(|(agent, spec)| agent.phase == Phase::Waiting && spec.task == task) {
            agent.wait(Phase::Waiting, self.now);
        }
        self.others_wake = self.timer_of_others();
    }
}

/// Reads a response as `once` does with its default `rejections`.
const fn result_of(response: Option<Response>, pin: &Pin) -> AttemptResult {
    match response {
        Some(Response::Success { .. }) => AttemptResult::Success,
        Some(Response::Broken { refused: true }) => AttemptResult::NotYet,
        // An SDK may charge, lose the response, retry unseen and get a 429. So a 429 counts as "no effect" only for a
        // service without keys, where the harness could otherwise never retry.
        Some(Response::Refused(Refusal::RateLimited { .. })) if pin.sends_once() => AttemptResult::NotYet,
        Some(Response::Refused(
            Refusal::KeyReused | Refusal::KeyMissing | Refusal::KeyNotTaken | Refusal::Status { .. },
        )) => AttemptResult::Rejected,
        _ => AttemptResult::Unclear,
    }
}
