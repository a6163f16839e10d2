//! Stores in a pinned key's record what each attempt has proved, and checks the agent's report against that record.
//!
//! For example, attempt 1 times out, so the record becomes `Unknown`. Attempt 2 is rejected, and the agent wants to
//! report "failed". But attempt 1 may have charged, so the report becomes "unknown".
//!
//! A [`Run`] is the simulation in progress. These methods update the record of its current agent's operation.
//! They do nothing if that agent does not pin its key.
//!
//! `log_step` adds such a change to the trace, so that the screen can show it. The `Recorder` collects the run's
//! events, and has nothing to do with a pinned key's record.

use crate::model::spec::PinOptions;
use crate::sim::Run;
use crate::sim::record::AttemptResult;
use crate::trace::steps::{RecordState, StepKind};
use crate::trace::{Recorder, Refusal, Report, Response};

impl<R: Recorder> Run<'_, R> {
    /// Stores the current attempt's response. Returns the record's new state, if the agent pins its key.
    #[inline]
    pub(in crate::sim) fn store_response_in_record(&mut self, response: Response) -> Option<RecordState> {
        let pin = self.pin_options()?;
        self.finish_attempt(Some(response), pin)
    }

    /// Like `store_response_in_record`, for an attempt that got no response.
    #[inline]
    pub(in crate::sim) fn store_timeout_in_record(&mut self) -> Option<RecordState> {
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
    pub(in crate::sim) fn mark_record_completed(&mut self) {
        if self.pin_options().is_some()
            && let Some(record) = &mut self.operation_mut().record
        {
            record.state = RecordState::Completed;
            self.log_step(StepKind::Confirms);
            self.wake_waiting_agents();
        }
    }

    /// Corrects a report of failure if the record shows that the operation took effect, or may have.
    #[inline]
    pub(in crate::sim) fn checked_against_record(&mut self, report: Report) -> Report {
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
            Refusal::KeyReused | Refusal::KeyMissing | Refusal::KeyNotTaken | Refusal::Status { .. },
        )) => AttemptResult::Rejected,
        _ => AttemptResult::Unclear,
    }
}
