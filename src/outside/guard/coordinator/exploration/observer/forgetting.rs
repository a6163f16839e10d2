//! Speeds up the guard's model checker, a test that tries every order of a few events. The checker skips a state that
//! it has already visited, so erasing facts that no check will read again leaves fewer states to visit.
//!
//! For example, whether a client has had a warning matters only for its next request. If no request will follow, the
//! states with and without that warning can count as one.

use super::{ClientKnowledge, Observer, WriteSet};

impl Observer {
    /// Call this only once the clients have made all their requests.
    pub(in super::super) fn forget_unneeded_knowledge(&mut self, unanswered_requests: &[usize]) {
        for (index, request) in self.requests.iter_mut().enumerate() {
            // Each request has its own copy of what its client knew, so what a reply has taught is no longer needed.
            // The exception is the failures. If a waiting request is sent, `run_tool` looks up which of them it may
            // fix, as "create folder" may fix a failed "write file".
            request.knowledge_gained = ClientKnowledge {
                apparent_failures: request.knowledge_gained.apparent_failures,
                ..ClientKnowledge::default()
            };

            // These fields serve only to judge how the guard answers this request.
            let is_settled = !unanswered_requests.contains(&index);
            if is_settled {
                request.known_when_made = ClientKnowledge::default();
                request.writes_already_outdated = WriteSet::NONE;
                request.has_executed = false;
            }
        }
    }
}
