//! The caption for an agent whose belief contradicts the ledger, such as "one charge" when the ledger holds two.

use retryscope_core::model::text::capital;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::world::Gap;
use retryscope_core::trace::{Belief, Snapshot};

use super::Caption;
use super::moment::describe_moment;
use crate::explain::causes::RunHistory;
use crate::explain::wording::agent_name;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;

/// `None` if there is no wrong belief to point out at the clock's time.
pub(super) fn caption(scene: &Scene<'_>) -> Option<Caption> {
    let Scene { trace, snapshot, .. } = scene;
    let agent = mistaken_agent(scene)?;

    // A live run does not pause at a duplicate, so keep showing the duplicate's cause.
    let shows_cause = scene.is_real_client() && snapshot.is_duplicate();
    let cause = if shows_cause { RunHistory { trace, snapshot }.explain().detail } else { String::new() };
    Some(Caption::from_texts(StyleRole::Bad, &[describe_wrong_belief(scene, agent), cause, describe_moment(scene)]))
}

/// While a simulation plays, a belief counts only at the instant when it becomes wrong. With a real client, or once the
/// run has ended, any wrong belief counts.
fn mistaken_agent(scene: &Scene<'_>) -> Option<AgentId> {
    let Scene { trace, snapshot, .. } = scene;
    let just_before = snapshot.at.as_ms().checked_sub(1).map(|ms| Snapshot::at(trace, Time::from_ms(ms)));
    trace.agents().find(|&agent| {
        // The *gap* is the difference between the agent's belief and the ledger.
        let is_wrong = snapshot.gap_of(agent) == Gap::Wrong;
        let was_wrong = just_before.as_ref().is_some_and(|before| before.gap_of(agent) == Gap::Wrong);
        is_wrong && (!was_wrong || snapshot.ended || scene.is_real_client())
    })
}

/// `The agent believes there is one charge, but the ledger holds 2 charges.`
fn describe_wrong_belief(scene: &Scene<'_>, agent: AgentId) -> String {
    let effect = scene.trace.task_of(agent).effect();
    let truth = match scene.snapshot.charged_for(agent) {
        0 => "the ledger holds none".to_owned(),
        n if scene.trace.has_more_tasks() => format!("the ledger holds {} for one operation", effect.counted(n)),
        n => format!("the ledger holds {}", effect.counted(n)),
    };
    let name = capital(&agent_name(scene.trace, agent));
    let believed = match scene.snapshot.belief_of(agent) {
        Belief::Done => "one",
        Belief::Several => "more than one",
        Belief::Waiting | Belief::Unknown | Belief::Refused => "no",
    };
    format!("{name} believes there is {believed} {}, but {truth}.", effect.noun)
}
