//! If several runs of a safety check fail, which one does the report show?
//!
//! A failure that the client can prevent is preferred. A failure *needs a service change* if even a pinned key would
//! not help. For example, if a service takes no keys, both a retry and a copy by the network can charge twice. The
//! report shows the retry, because no client can stop the copy.

use super::Exploration;
use crate::model::spec::HasSpec as _;
use crate::search::safety::assumed::Assumptions;
use crate::search::safety::{Failure, Trigger};

#[expect(clippy::elidable_lifetime_names, reason = "the listing of the released API spells out this lifetime")]
impl<'a> Exploration<'a> {
    /// The failure to show, from the fault plans or from the [`extra_runs`](Self::extra_runs).
    ///
    /// It is the first of these that exists:
    ///
    /// 1. A plan's failure that the client can prevent.
    /// 2. An extra run's failure that the client can prevent.
    /// 3. A failure that only the service can prevent, preferably one that the user has asked about. If the fault in
    ///    their scenario file does harm because a key expires, this is a witness in which a key expires.
    /// 4. A run which shows that the service rejects every request.
    pub fn failure(&self) -> Option<Failure> {
        let client_can_prevent = |failure: &Failure| !failure.needs_service_change();

        let plan_failure =
            self.findings.smallest.clone().map(|example| Failure::new(Trigger::Faults, example, &self.spec));
        if plan_failure.as_ref().is_some_and(client_can_prevent) {
            return plan_failure;
        }

        let extra_runs = self.extra_runs();
        let extra_failure = extra_runs.failure(&self.forbid);
        if extra_failure.as_ref().is_some_and(client_can_prevent) {
            return extra_failure;
        }

        let Some(service_failure) = plan_failure.or(extra_failure) else {
            // No run has failed, but perhaps only because the service rejects every request.
            return extra_runs.failure_if_always_rejected(&self.forbid);
        };
        let with_same_cause_as_file = extra_runs.witness_that_fails_like_file(&self.spec, &self.forbid);
        Some(with_same_cause_as_file.unwrap_or(service_failure))
    }
}

impl Assumptions {
    /// The conditions on which a searched policy's safety depends, and which of them are to blame for its failure.
    pub fn of_exploration(search: &Exploration<'_>) -> Self {
        search.extra_runs().judge_assumptions(search.spec(), search.forbid(), search.failure().as_ref())
    }
}
