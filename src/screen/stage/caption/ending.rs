//! The caption of a run that has ended, which explains its outcome.
//!
//! It has a *headline*, such as "Response 1 was lost, so the agent retried." A *detail* follows, such as "Without an
//! idempotency key, request 2 made a second charge."

use retryscope_core::model::text::capital;
use retryscope_core::trace::Key;

use super::moment::describe_moment;
use super::{Caption, wrong_belief};
use crate::explain::causes::{Explanation, RunHistory};
use crate::explain::wording::message_name;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::outcome::{WITH_CAVEAT, outcome_style};

pub(super) fn caption(scene: &Scene<'_>) -> Caption {
    let Scene { trace, snapshot, .. } = scene;
    if trace.incomplete_outcome().is_some() {
        return for_incomplete_outcome(scene);
    }

    let Explanation { headline, detail, .. } = RunHistory { trace, snapshot }.explain();
    // A caveat is a problem that the count does not show, such as a single charge of the wrong amount.
    let style = if scene.caveat().is_some() { WITH_CAVEAT } else { outcome_style(trace.worst()) };
    // The detail of a duplicate is about keys, so a lesson omits it until the lesson has introduced keys.
    if snapshot.is_duplicate() && !scene.mentions_keys {
        return Caption::from_texts(style.role, &[headline]);
    }
    Caption::from_texts(style.role, &[headline, with_duplicating_request(scene, detail)])
}

/// The caption for a run of a real client whose verdict or report is unknown. Only a duplicate is then certain to be
/// bad.
fn for_incomplete_outcome(scene: &Scene<'_>) -> Caption {
    let Scene { trace, snapshot, .. } = scene;
    let history = RunHistory { trace, snapshot };
    if !snapshot.is_duplicate() {
        // The headline says what is unknown. There is no cause to give as the detail, so say what happened last.
        return Caption::from_texts(StyleRole::Unknown, &[history.explain().headline, describe_moment(scene)]);
    }
    // Even without a report, the responses that the client received show what it believes. If it has missed the
    // duplicate, say so: "The agent believes there is one charge, but the ledger holds 2 charges."
    if let Some(caption) = wrong_belief::caption(scene) {
        return caption;
    }
    let Explanation { headline, detail, .. } = history.explain();
    Caption::from_texts(StyleRole::Bad, &[headline, detail])
}

/// Makes the detail name the request that made the last duplicate. That is usually the retry, but it is request 1 if
/// that arrived late. Without a duplicate, the detail is unchanged.
fn with_duplicating_request(scene: &Scene<'_>, detail: String) -> String {
    let Scene { trace, snapshot, .. } = scene;
    // `nth` counts the effects of one operation from 1.
    let Some(duplicate) = snapshot.ledger.iter().rfind(|effect| effect.nth > 1) else { return detail };
    // An effect has no request if it existed before the run.
    let Some(request) = duplicate.request else { return detail };
    let Some(original) = RunHistory { trace, snapshot }.earlier_effect_to_compare(duplicate) else { return detail };

    let name = message_name(trace, trace.message(request));
    let noun = &trace.task_of(duplicate.agent).effect().noun;
    let result = if duplicate.nth == 2 { format!("a second {noun}") } else { format!("another {noun}") };

    // In the two simplest cases, one sentence that blames the key replaces the detail. That is fair only if the service
    // stores keys, and only a simulation is sure of that.
    let is_known_to_store_keys = !scene.is_real_client() && trace.scenario().contract.stores_keys();
    match (original.key, duplicate.key) {
        (None, None) if is_known_to_store_keys => format!("Without an idempotency key, {name} made {result}."),
        // The strategy makes a new key per attempt.
        (Some(Key::Attempt(..)), Some(Key::Attempt(..))) if is_known_to_store_keys && original.key != duplicate.key => {
            format!("The requests had different keys, so {name} made {result}.")
        }
        // Other cases need the original detail. For example, it says why two hashed keys differ.
        _ => format!("{detail} {} made {result}.", capital(&name)),
    }
}
