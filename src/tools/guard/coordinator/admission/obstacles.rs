//! Gathers the facts for a [refusal or a warning](crate::guard). The reply normally quotes the arguments and the
//! response of the [`BlockingCall`], so that the model can see what has already happened.
//!
//! Several guards share one journal of calls. So a blocking call with another working directory or other environment
//! variables may be another client's, and less of it is quoted:
//!
//! | The blocking call is from | Quoted |
//! |---|---|
//! | this directory and environment | Its arguments and response |
//! | this directory, with other variables | Its arguments |
//! | another directory or server | Nothing |

use super::{Admission, AdmissionStep, find_call};
use crate::evidence::guard_reply::QUOTED_CALLS_MAX;
use crate::guard::coordinator::{BlockingCall, CallLabel, ClientLearns, ReplyContent};
use crate::guard::decision::{EarlierCall, RelationToEarlierCall, WithheldUntil, WithholdReason};
use crate::guard::record::Record;
use crate::guard::store::{CallPayload, Result};

impl<Message> Admission<'_, Message> {
    /// Refuses the repeat of a call whose outcome is unknown, until a person has said whether that call took effect.
    pub(super) fn refuse(&self, earlier: &EarlierCall) -> Result<AdmissionStep> {
        // The guard refuses only a repeat from the earlier call's own working directory.
        let reason = WithholdReason {
            earlier_call: earlier.record.id,
            relation: RelationToEarlierCall::RepeatInSameDirectory,
            withheld_until: WithheldUntil::ResolvedByPerson,
            is_copy: false,
        };
        let mut blocking = self.blocking_call(reason, earlier);
        blocking.payload = self.quotable_payload(&blocking)?;
        Ok(AdmissionStep::Reply(ReplyContent::RefusedUntilResolved(Box::new(blocking)), ClientLearns::NothingToRecord))
    }

    /// Answers with a warning. Each of the `reasons` names one earlier call, and the warning lists the latest first.
    pub(super) fn withhold_and_warn(
        &mut self,
        reasons: Vec<WithholdReason>,
        earlier_calls: &[EarlierCall],
    ) -> Result<AdmissionStep> {
        let mut blocking_calls = Vec::new();
        for &reason in reasons.iter().rev() {
            let earlier = find_call(earlier_calls, reason.earlier_call)?;
            let withheld_until = self.condition_to_announce(reason.withheld_until);
            let mut blocking = self.blocking_call(WithholdReason { withheld_until, ..reason }, earlier);

            if !reason.relation.is_from_elsewhere() && blocking_calls.len() < QUOTED_CALLS_MAX {
                blocking.payload = self.quotable_payload(&blocking)?;
                self.stop_replaying_quoted_result(&blocking)?;
            }
            blocking_calls.push(blocking);
        }

        Ok(AdmissionStep::Reply(ReplyContent::WithheldWithWarning(blocking_calls), ClientLearns::Warning(reasons)))
    }

    /// Replays a success that can reach the client only as an error. A loop would retry after it, so the reply counts
    /// as the first warning, and the result stays unseen.
    pub(super) fn replay_as_warning(
        &mut self,
        earlier: &EarlierCall,
        response: Option<String>,
    ) -> Result<AdmissionStep> {
        let record = &earlier.record;
        self.journal.save(&Record { was_result_quoted_in_warning: true, ..record.clone() })?;

        let reason = WithholdReason {
            earlier_call: record.id,
            relation: RelationToEarlierCall::RepeatInSameDirectory,
            withheld_until: WithheldUntil::ClientWarnedOnce,
            is_copy: false,
        };
        let label = CallLabel { call: record.id, sent_at: record.started_at };
        Ok(AdmissionStep::Reply(ReplyContent::Replay(label, response), ClientLearns::Warning(vec![reason])))
    }

    /// Chooses what the warning says about the next try. This affects only its text.
    ///
    /// The text normally says "Ask again, and it will be sent". But a warning does not count after the client's
    /// presumed timeout. A client that is in fact still waiting then reads "You will get this warning once more".
    fn condition_to_announce(&self, withheld_until: WithheldUntil) -> WithheldUntil {
        let has_client_timed_out = self.now >= self.request.client_deadline;
        match withheld_until {
            WithheldUntil::ClientWarnedOnce if has_client_timed_out => WithheldUntil::ClientWarnedTwice,
            WithheldUntil::MoreWarnings(count) if has_client_timed_out => WithheldUntil::MoreWarnings(count + 1),
            _ => withheld_until,
        }
    }

    /// Describes the earlier call, without quoting anything yet.
    fn blocking_call(&self, reason: WithholdReason, earlier: &EarlierCall) -> BlockingCall {
        let is_from_other_environment = !earlier.record.has_environment(&self.settings.client.environment);
        BlockingCall { reason, earlier: earlier.clone(), is_from_other_environment, payload: CallPayload::default() }
    }

    /// The earlier call's arguments, and its response if this client may read it.
    fn quotable_payload(&self, blocking: &BlockingCall) -> Result<CallPayload> {
        let mut payload = self.journal.payload(blocking.earlier.record.id)?;
        if blocking.is_from_other_environment {
            // With other environment variables, the response may belong to another account.
            payload.response = None;
        }
        Ok(payload)
    }

    /// Records that a warning has quoted the call's result, so that this result no longer answers a retry. A client
    /// that reads "email sent" in a warning, and still asks again, wants a second email.
    fn stop_replaying_quoted_result(&mut self, blocking: &BlockingCall) -> Result<()> {
        let record = &blocking.earlier.record;
        let is_result_quoted = record.state.has_replayable_result() && !blocking.is_from_other_environment;
        if is_result_quoted && !record.was_result_quoted_in_warning {
            self.journal.save(&Record { was_result_quoted_in_warning: true, ..record.clone() })?;
        }
        Ok(())
    }
}
