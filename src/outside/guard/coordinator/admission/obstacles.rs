//! The guard has decided not to send a client's request, because it may be a retry of an earlier call. This file
//! gathers the facts for the reply. For example, call 7 sends an email, and its client times out and asks again:
//!
//! - A *refusal* says "A person must first check whether call 7 took effect."
//! - A *warning* says "Call 7 may already have done this. Ask again if you want another email."
//!
//! The guard refuses a request that repeats call 7 from the same working directory, if call 7's outcome is unknown. Any
//! other request that it turns down, such as a reworded one, gets a warning.
//!
//! In both replies, call 7 is the [`BlockingCall`]. The reply normally quotes its arguments and response, so that the
//! model can see what has already happened.

use super::{Admission, AdmissionStep, find_call};
use crate::guard::coordinator::{BlockingCall, ClientLearns, ReplyContent};
use crate::guard::decision::{EarlierCall, RelationToEarlierCall, WithheldUntil, WithholdReason};
use crate::guard::record::Record;
use crate::guard::store::{CallPayload, Result};

/// How many earlier calls a warning quotes. It lists the ids of the others.
const QUOTED_CALLS_MAX: usize = 3;

impl<Message> Admission<'_, Message> {
    /// Answers with a refusal. It stands until a person has *resolved* the call, by saying whether it took effect.
    pub(super) fn refuse(&mut self, earlier: &EarlierCall) -> Result<AdmissionStep> {
        let reason = WithholdReason {
            earlier_call: earlier.record.id,
            relation: RelationToEarlierCall::RepeatInSameDirectory,
            withheld_until: WithheldUntil::ResolvedByPerson,
        };
        let mut blocking = self.blocking_call(reason, earlier);
        self.quote_and_mark_as_quoted(&mut blocking)?;
        Ok(AdmissionStep::Reply(ReplyContent::RefusedUntilResolved(Box::new(blocking)), ClientLearns::NothingToRecord))
    }

    /// Answers with a warning. Each of the `reasons` names one earlier call, and the warning lists the latest first.
    ///
    /// A client normally gets through once the journal records that it was warned. The journal records that only after
    /// the reply is written, and only if the client has not timed out by then, as it may have stopped reading.
    pub(super) fn withhold_and_warn(
        &mut self,
        reasons: Vec<WithholdReason>,
        earlier_calls: &[EarlierCall],
    ) -> Result<AdmissionStep> {
        let has_client_timed_out = self.now >= self.request.client_deadline;
        let mut blocking_calls = Vec::new();
        for mut reason in reasons.iter().rev().copied() {
            // A late warning will not be recorded, so its text must not promise that the next try will be sent.
            // `ClientWarnedTwice` makes the text announce one more warning instead.
            if has_client_timed_out && reason.withheld_until == WithheldUntil::ClientWarnedOnce {
                reason.withheld_until = WithheldUntil::ClientWarnedTwice;
            }
            let mut blocking = self.blocking_call(reason, find_call(earlier_calls, reason.earlier_call)?);
            // A call from another working directory may belong to another project, so it is never quoted.
            let may_quote = reason.relation != RelationToEarlierCall::RepeatInOtherDirectory;
            if may_quote && blocking_calls.len() < QUOTED_CALLS_MAX {
                self.quote_and_mark_as_quoted(&mut blocking)?;
            }
            blocking_calls.push(blocking);
        }

        // `blocking_calls` is for the text of the reply. The unchanged `reasons` are for the journal.
        Ok(AdmissionStep::Reply(ReplyContent::WithheldWithWarning(blocking_calls), ClientLearns::Warning(reasons)))
    }

    fn blocking_call(&self, reason: WithholdReason, earlier: &EarlierCall) -> BlockingCall {
        let is_from_other_environment = !earlier.record.has_environment(&self.settings.client.environment);
        BlockingCall { reason, earlier: earlier.clone(), is_from_other_environment, payload: CallPayload::default() }
    }

    /// Adds the earlier call's arguments and response to `blocking`, and notes in the journal if a result was quoted.
    fn quote_and_mark_as_quoted(&mut self, blocking: &mut BlockingCall) -> Result<()> {
        let record = &blocking.earlier.record;
        blocking.payload = self.journal.payload(record.id)?;
        if blocking.is_from_other_environment {
            // With other environment variables, the response may belong to another account.
            blocking.payload.response = None;
            return Ok(());
        }

        // The guard normally answers an identical retry with the call's stored result, such as "email sent". But a
        // client that reads "email sent" in a warning, and still asks again, wants a second email. So once a result is
        // quoted, even in a refusal, this flag keeps it from answering a retry.
        if record.state.has_replayable_result() && !record.was_result_quoted_in_warning {
            self.journal.save(&Record { was_result_quoted_in_warning: true, ..record.clone() })?;
        }
        Ok(())
    }
}
