//! Which earlier replies may a guard assume that its client has read? The guard's model checker, a test with simulated
//! clients, must not demand more than a guard can know.
//!
//! Each of two clients has its own guard, number 0 or 1. The guards share a journal, in which clients have no ID. For
//! example, if the client in `/shop` reads "sent", the client in `/blog` is taken to know that result too. But if the
//! client in `/shop` gets a warning, the client in `/blog` still needs its own.
//!
//! [`ClientKnowledge`] holds a set of *writes*, or executions of the tool, for each kind of outcome and warning.

use super::{ClientKnowledge, Observer};

impl Observer {
    /// What the client of `guard` is taken to know, from the replies to both clients so far.
    pub(super) fn knowledge(&self, guard: usize) -> ClientKnowledge {
        let mut known = ClientKnowledge::default();
        for request in &self.requests {
            // Each request holds what its client learned from the reply, or from a timeout.
            let knowledge_gained = request.knowledge_gained;
            // The journal says that a result was delivered, but not to whom. So an outcome counts for both clients.
            known.successes.extend(knowledge_gained.successes);
            known.errors_and_late_successes.extend(knowledge_gained.errors_and_late_successes);
            known.ever_in_doubt.extend(knowledge_gained.ever_in_doubt);

            // A warning counts only for a client that may have got it.
            let warning_guard = request.guard;
            let does_warning_apply = |write| self.may_be_warned_client(guard, warning_guard, write);
            known.warned_about.extend(knowledge_gained.warned_about.filter(does_warning_apply));
            known
                .warned_with_same_arguments
                .extend(knowledge_gained.warned_with_same_arguments.filter(does_warning_apply));
        }
        known
    }

    /// Whether the client of `guard` may be the one that `warning_guard` has warned about `write`. The two must have
    /// the same working directory. Their environment variables, A or B, decide the rest. Each simulated client keeps
    /// its variables, but a guard cannot tell two clients from one that has restarted with new variables:
    ///
    /// | The writer has | The warned client has | This client has | Does the warning count? |
    /// |---|---|---|---|
    /// | A | A | A | Yes |
    /// | A | B | A | No. This looks like the writer, so the warning went to someone else. |
    /// | A | A or B | B | Yes, or a client that changes a variable at each restart would never get through. |
    fn may_be_warned_client(&self, guard: usize, warning_guard: usize, write: usize) -> bool {
        if self.directory(warning_guard) != self.directory(guard) {
            return false;
        }
        let differs_from_writer = self.environment(guard) != self.writes[write].environment;
        let matches_warned_client = self.environment(guard) == self.environment(warning_guard);
        matches_warned_client || differs_from_writer
    }
}
