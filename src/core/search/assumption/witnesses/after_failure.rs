//! Can a second worker make a report of "failed" false, even with a pinned key?
//!
//! Suppose that the agent cannot connect, and correctly reports "failed". Its requests have had no effect, so the
//! key's record allows the operation to be sent again. A second worker does so, and the customer is charged after all.

use super::{longest_run_duration, refusals_that_prove_no_effect, with_second_worker_at};
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::Witness;

/// The runs in which the agent is refused until it gives up, and a second worker then starts.
pub(super) fn second_workers_after_failure(profile: &AgentProfile) -> Vec<Witness> {
    // Calls are numbered across both workers. All of the agent's calls must be refused, and the second worker's call
    // must succeed. The number of the agent's calls is not known in advance, so try each possibility. With up to
    // 2 attempts, and an SDK that sends up to 3 requests in each, there are four:
    //
    //                                  the SDK stops at a refusal    the SDK resends
    //   the agent makes 1 attempt      1 call                        3 calls
    //   the agent makes 2 attempts     2 calls                       2 × 3 = 6 calls
    let attempts = profile.client.attempts;
    let calls_per_attempt = profile.client.requests_per_attempt();
    let counts = [1, calls_per_attempt, attempts, attempts * calls_per_attempt];

    let mut all = Vec::new();
    for &refusal in refusals_that_prove_no_effect(profile) {
        // Lookups are lost too, because some agents report "failed" only after a lookup that gets no answer.
        let refused = counts
            .map(|calls| Witness::of_profile(profile).with_fault_on_calls(1..=calls, refusal).with_lost_lookups());
        all.extend(refused.map(|run| with_second_worker_at(run, longest_run_duration(profile))));
    }
    all
}
