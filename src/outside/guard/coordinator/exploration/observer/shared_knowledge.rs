//! Which earlier replies may a guard assume that its client has read? The guard's model checker, a test with simulated
//! clients, must not demand more than a guard can know.
//!
//! Each of two clients has its own guard, number 0 or 1. The guards share a journal, in which clients have no ID. For
//! example, if a client in `/shop` reads "sent", that also counts for a client in `/blog`. A warning to it does not.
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
            known.apparent_failures.extend(knowledge_gained.apparent_failures);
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
    /// the same working directory, and their environment variables decide the rest:
    ///
    /// | At the write | At the warning | Now | May it be the warned client? |
    /// |---|---|---|---|
    /// | A | A | A | Yes |
    /// | A | B | A | No. This client has kept its variables, so B was someone else. |
    /// | A | Any | Not A | Yes. A client that changes a variable at each restart would otherwise never get through. |
    fn may_be_warned_client(&self, guard: usize, warning_guard: usize, write: usize) -> bool {
        if self.directory(warning_guard) != self.directory(guard) {
            return false;
        }
        let has_changed_since_write = self.environment(guard) != self.writes[write].environment;
        let is_unchanged_since_warning = self.environment(guard) == self.environment(warning_guard);
        is_unchanged_since_warning || has_changed_since_write
    }
}
