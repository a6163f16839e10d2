//! Which earlier replies may a guard assume that its client has read? The guard's model checker, a test with simulated
//! clients, must not demand more than a guard can know.
//!
//! There are two clients, 0 and 1, and each has a guard with the same number. The guards share a journal:
//!
//! - The journal does not say who got a result. If the client in `/shop` reads "sent", the client in `/blog` is taken
//!   to know that result too.
//! - The journal does store the working directory of a warning. If the client in `/shop` gets a warning, the client in
//!   `/blog` still needs its own.
//! - Within one directory, a guard tells clients apart by their *environment* variables. That is only a guess, because
//!   a real client may get new variables whenever it restarts.
//!
//! [`ClientKnowledge`] holds a set of *writes*, or executions of the tool, for each kind of outcome and warning.

use super::{ClientKnowledge, Observer};

impl Observer {
    /// What the client of `guard` is taken to know, from the replies to both clients so far.
    pub(super) fn client_knowledge(&self, guard: usize) -> ClientKnowledge {
        let mut known = ClientKnowledge::default();
        for request in &self.requests {
            // Each request holds what its client learned from the reply, or from a timeout.
            let knowledge_gained = request.knowledge_gained;
            // A success, a failure or a missing outcome counts for both clients.
            known.successes.extend(knowledge_gained.successes);
            known.apparent_failures.extend(knowledge_gained.apparent_failures);
            known.ever_in_doubt.extend(knowledge_gained.ever_in_doubt);

            // A warning always counts for the client that got it, and sometimes for the other client.
            let warning_guard = request.guard;
            let counts_for_this_client = |write| self.does_warning_count(guard, warning_guard, write);
            known.warned_about.extend(knowledge_gained.warned_about.filter(counts_for_this_client));
            known
                .warned_with_same_arguments
                .extend(knowledge_gained.warned_with_same_arguments.filter(counts_for_this_client));
        }
        known
    }

    /// Whether a warning about `write`, which `warning_guard` gave, counts for the client of `guard`.
    ///
    /// Suppose that the write was made with `SESSION=x`, and that both clients are in one directory:
    ///
    /// | The warned client has | This client has | Does the warning count? |
    /// |---|---|---|
    /// | `x` | `x` | Yes, as they look like one client. |
    /// | `y` | `y` | Yes, for the same reason. |
    /// | `x` | `y` | Yes, as this may be the warned client after a restart. |
    /// | `y` | `x` | No. This client has kept its value since the write, so someone else was warned. |
    fn does_warning_count(&self, guard: usize, warning_guard: usize, write: usize) -> bool {
        if self.directory(warning_guard) != self.directory(guard) {
            return false;
        }
        if self.environment(warning_guard) == self.environment(guard) {
            return true;
        }

        let has_kept_environment_since_write = self.is_same_environment(write, guard);
        !has_kept_environment_since_write
    }
}
