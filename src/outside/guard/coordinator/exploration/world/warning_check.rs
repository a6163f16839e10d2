//! The model checker's test that a warning does not block a client for ever.
//!
//! A guard *withholds* a possible retry, and answers with a warning that names earlier calls, its *obstacles*. Each
//! obstacle says what must happen before the request is sent. If that is only `Warned`, trying again must be enough.

use super::{ARGUMENTS, World};
use crate::guard::coordinator::exploration::observer::Checked;
use crate::guard::coordinator::{Action, Answer};
use crate::guard::decision::{NewCall, WithheldUntil};

impl World {
    /// A client that reads a warning and repeats its call gets through. A warning after the client's timeout may
    /// have gone unread (`WarnedAgain`), so the first repeat is then warned too, and the second must get through.
    pub(super) fn check_repeat_gets_through(&self, request_index: usize, answer: &Answer) -> Checked {
        let Answer::Withheld(obstacles) = answer else { return Ok(()) };
        let all_withheld_until = |event| obstacles.iter().all(|obstacle| obstacle.reason.withheld_until == event);
        let repeats_needed = if all_withheld_until(WithheldUntil::Warned) {
            1
        } else if all_withheld_until(WithheldUntil::WarnedAgain) {
            2
        } else {
            // Some obstacle needs a person, or the end of a call. One reply never mixes the two kinds above.
            return Ok(());
        };

        // The repeats run on copies, so that they do not become part of the explored world.
        let request = &self.observer.requests[request_index];
        let mut guard = self.guards[request.guard].clone();
        let mut journal = self.journal.clone();
        let call =
            NewCall { operation: ARGUMENTS[request.arguments].into(), arrived_at: self.now, ..NewCall::default() };
        let mut still_blocking: Vec<_> = obstacles.iter().map(|obstacle| obstacle.reason.call).collect();
        for repeat in 1..=repeats_needed {
            let Some(Action::Reply { answer: Answer::Withheld(again), receipt, .. }) =
                guard.submit(&mut journal, "repeat".into(), request_index, call.clone(), self.now)
            else {
                // The repeat was not withheld.
                return Ok(());
            };
            // A call that was made while the first request waited may be a new reason for a warning. So only the calls
            // that every warning so far has named count against the guard.
            still_blocking.retain(|id| again.iter().any(|obstacle| obstacle.reason.call == *id));
            if repeat == repeats_needed && !still_blocking.is_empty() {
                return Err("a client was withheld again after it had read the warning");
            }
            guard.note_reply_written(&mut journal, receipt, self.now);
        }
        Ok(())
    }
}
