//! The guard has decided not to send a client's request, because it may be a retry of an earlier call. This file
//! gathers the facts for the reply. For example, call 7 sends an email, and its client times out and asks again:
//!
//! - A *refusal* says "A person must first check whether call 7 took effect."
//! - A *warning* says "Call 7 may already have done this. Ask again if you want another email."
//!
//! In both replies, call 7 is the [`Obstacle`]. The reply normally quotes its arguments and response, so that the model
//! can see what has already happened.

use super::{Admission, Step, find_call};
use crate::guard::coordinator::{Answer, ClientLearns, Obstacle};
use crate::guard::decision::{EarlierCall, Relation, WithheldUntil, WithholdReason};
use crate::guard::record::Record;
use crate::guard::store::{Payload, Result};

/// How many earlier calls a warning quotes. It lists the ids of the others.
const QUOTED_CALLS_MAX: usize = 3;

impl<M> Admission<'_, M> {
    /// Answers with a refusal. It stands until a person has *resolved* the call, by saying whether it took effect.
    pub(super) fn refuse(&mut self, earlier: &EarlierCall) -> Result<Step> {
        let reason = WithholdReason {
            call: earlier.record.id,
            relation: Relation::SameOperation,
            withheld_until: WithheldUntil::Resolved,
        };
        let mut obstacle = self.obstacle(reason, earlier);
        self.quote_and_mark_as_shown(&mut obstacle)?;
        Ok(Step::Reply(Answer::Refused(Box::new(obstacle)), ClientLearns::NothingToRecord))
    }

    /// Answers with a warning. Each of the `reasons` names one earlier call, and the warning lists the latest first.
    pub(super) fn warn(&mut self, reasons: Vec<WithholdReason>, earlier_calls: &[EarlierCall]) -> Result<Step> {
        let has_client_timed_out = self.now >= self.request.deadline;
        let mut obstacles = Vec::new();
        for mut reason in reasons.iter().rev().copied() {
            // A warning normally promises that the next try will be sent (`Warned`). But a warning after the client's
            // timeout does not count, as it may never be read. The reply then announces one more (`WarnedAgain`).
            if has_client_timed_out && reason.withheld_until == WithheldUntil::Warned {
                reason.withheld_until = WithheldUntil::WarnedAgain;
            }
            let mut obstacle = self.obstacle(reason, find_call(earlier_calls, reason.call)?);
            // A call from another working directory may belong to another project, so it is never quoted.
            if obstacles.len() < QUOTED_CALLS_MAX && reason.relation != Relation::SameOperationInOtherDirectory {
                self.quote_and_mark_as_shown(&mut obstacle)?;
            }
            obstacles.push(obstacle);
        }

        // The client does not count as warned yet. The journal records that later, if the reply goes out before the
        // client's timeout.
        Ok(Step::Reply(Answer::Warning(obstacles), ClientLearns::Warning(reasons)))
    }

    fn obstacle(&self, reason: WithholdReason, earlier: &EarlierCall) -> Obstacle {
        let is_from_other_environment = !earlier.record.has_environment(&self.settings.client.environment);
        Obstacle { reason, earlier: earlier.clone(), is_from_other_environment, payload: Payload::default() }
    }

    /// Adds the earlier call's arguments and response to `obstacle`. If that shows a result, the journal records it.
    fn quote_and_mark_as_shown(&mut self, obstacle: &mut Obstacle) -> Result<()> {
        let record = &obstacle.earlier.record;
        obstacle.payload = self.journal.payload(record.id)?;
        if obstacle.is_from_other_environment {
            // With other environment variables, the response may belong to another account.
            obstacle.payload.response = None;
            return Ok(());
        }

        // The guard normally answers an identical retry with the call's stored result, such as "email sent". But a
        // client that reads "email sent" in a warning, and still asks again, wants a second email. So once a result is
        // quoted, this flag keeps it from answering a retry.
        if record.state.has_result() && !record.was_shown_in_warning {
            self.journal.save(&Record { was_shown_in_warning: true, ..record.clone() })?;
        }
        Ok(())
    }
}
