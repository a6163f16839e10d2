//! Gathers the facts for the reply to a request that is not sent, because it may be a retry of an earlier call.
//!
//! Usually that reply is a *warning*: an error that says "call 7 may already have done this". A client that has read
//! the warning gets through on its next try.
//!
//! The guard's decision gives a [`WithholdReason`], such as "call 7 has the same arguments, so warn once". An
//! [`Obstacle`] adds call 7's record, arguments and response, so that the reply can quote them to the model.
//!
//! Each reply comes with a [`ClientLearns`], which the journal saves later, if the reply is written in time.

use super::{Admission, Step, find_call};
use crate::guard::coordinator::{Answer, ClientLearns, Obstacle};
use crate::guard::decision::{EarlierCall, Relation, WithheldUntil, WithholdReason};
use crate::guard::record::Record;
use crate::guard::store::{Payload, Result};

/// How many earlier calls a warning quotes. It lists the ids of the others.
const QUOTED_CALLS_MAX: usize = 3;

impl<M> Admission<'_, M> {
    /// Answers that the request repeats a call whose outcome is unknown, and that a person must resolve that call.
    pub(super) fn refuse(&mut self, earlier: &EarlierCall) -> Result<Step> {
        let reason = WithholdReason {
            call: earlier.record.id,
            relation: Relation::SameOperation,
            withheld_until: WithheldUntil::Resolved,
        };
        let mut obstacle = self.obstacle(reason, earlier);
        self.add_quotation(&mut obstacle)?;
        Ok(Step::Reply(Answer::Refused(Box::new(obstacle)), ClientLearns::NothingToRecord))
    }

    /// Answers with a warning about the calls that the request may repeat, latest first.
    pub(super) fn warn(&mut self, reasons: Vec<WithholdReason>, earlier_calls: &[EarlierCall]) -> Result<Step> {
        let has_client_timed_out = self.now >= self.request.deadline;
        let mut obstacles = Vec::new();
        for mut reason in reasons.iter().rev().copied() {
            // Normally one warning is enough. But a client that has timed out may never read this warning, so its next
            // try will be warned too. `WarnedAgain` makes the reply say so.
            if has_client_timed_out && reason.withheld_until == WithheldUntil::Warned {
                reason.withheld_until = WithheldUntil::WarnedAgain;
            }
            let mut obstacle = self.obstacle(reason, find_call(earlier_calls, reason.call)?);
            // A call from another working directory may belong to another project, so it is never quoted.
            if obstacles.len() < QUOTED_CALLS_MAX && reason.relation != Relation::SameOperationInOtherDirectory {
                self.add_quotation(&mut obstacle)?;
            }
            obstacles.push(obstacle);
        }

        Ok(Step::Reply(Answer::Withheld(obstacles), ClientLearns::Warning(reasons)))
    }

    fn obstacle(&self, reason: WithholdReason, earlier: &EarlierCall) -> Obstacle {
        let is_from_other_environment = !earlier.record.has_environment(&self.settings.client.environment);
        Obstacle { reason, earlier: earlier.clone(), is_from_other_environment, payload: Payload::default() }
    }

    /// Adds the earlier call's arguments and response. If the client will thus see a result, the journal notes that.
    fn add_quotation(&mut self, obstacle: &mut Obstacle) -> Result<()> {
        let record = &obstacle.earlier.record;
        obstacle.payload = self.journal.payload(record.id)?;
        if obstacle.is_from_other_environment {
            // With other environment variables, the response may belong to another account.
            obstacle.payload.response = None;
        } else if record.state.has_result() && !record.was_shown_in_warning {
            // If the client reads this result and still calls again, it wants a new write. The flag keeps the guard
            // from answering that next request with the stored result.
            self.journal.save(&Record { was_shown_in_warning: true, ..record.clone() })?;
        }
        Ok(())
    }
}
