//! How many calls can the agents of a run make?

use crate::model::{AgentId, Participants};

/// The number of calls if every agent uses all its attempts, and its SDK all its resends. With 3 attempts, 2
/// resends and one crash, an agent makes at most 3 × (1 + 2) × (1 + 1) = 18 calls.
pub(in crate::search) fn calls_at_most(participants: &Participants<'_>) -> u32 {
    // `rules` holds the circumstances that the simulator has to act out.
    let rules = participants.rules();
    // Under the circumstance `turn-repeats`, an agent finishes its operation and then runs it again.
    let repeats_operation = rules.is_some_and(|rules| rules.turn_repeats_at.is_some());
    let calls = participants.agents().zip((0..).map(AgentId)).map(|(agent, id)| {
        // An agent can crash twice: once as its strategy says, and once under the circumstance `agent-restarts`.
        let crashes_again = rules.is_some_and(|rules| rules.for_agent(id).additional_restart.is_some());
        let strategy = agent.strategy;
        let resends = strategy.transport.as_ref().map_or(0, |transport| transport.retries.get());
        // After each crash, repeated operation or person's decision, the agent may use all its attempts again.
        let reasons_to_restart =
            [strategy.crash.is_some(), crashes_again, repeats_operation, participants.can_person_decide()];
        let restarts: u32 = reasons_to_restart.into_iter().map(u32::from).sum();
        strategy.max_attempts.get() * (1 + resends) * (1 + restarts)
    });
    calls.fold(0, u32::saturating_add)
}
