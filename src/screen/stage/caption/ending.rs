//! The caption of a run that has ended, which explains its outcome.
//!
//! For example: `Response 1 was lost, so the agent retried. Without an idempotency key, request 2 made a second
//! charge.`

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

/// The ledger or the client's report is unknown, so only a duplicate is certain to be bad.
fn for_incomplete_outcome(scene: &Scene<'_>) -> Caption {
    let Scene { trace, snapshot, .. } = scene;
    let history = RunHistory { trace, snapshot };
    if !snapshot.is_duplicate() {
        return Caption::from_texts(StyleRole::Unknown, &[history.explain().headline, describe_moment(scene)]);
    }
    if let Some(caption) = wrong_belief::caption(scene) {
        return caption;
    }
    let Explanation { headline, detail, .. } = history.explain();
    Caption::from_texts(StyleRole::Bad, &[headline, detail])
}

/// Extends or replaces the `reason` for an outcome, to name the request that made the last duplicate, if any:
/// `Without an idempotency key, request 2 made a second charge.` If request 1 arrives late, request 1 is named.
fn with_duplicating_request(scene: &Scene<'_>, reason: String) -> String {
    let Scene { trace, snapshot, .. } = scene;
    // `nth` counts the effects of one operation from 1.
    let Some(duplicate) = snapshot.ledger.iter().rfind(|effect| effect.nth > 1) else { return reason };
    let Some(request) = duplicate.request else { return reason };
    let Some(original) = RunHistory { trace, snapshot }.earlier_effect_to_compare(duplicate) else { return reason };

    let name = message_name(trace, trace.message(request));
    let noun = &trace.task_of(duplicate.agent).effect().noun;
    let result = if duplicate.nth == 2 { format!("a second {noun}") } else { format!("another {noun}") };

    // A missing or different key is to blame only if the service is known to store keys.
    let is_known_to_store_keys = !scene.is_real_client() && trace.scenario().contract.stores_keys();
    match (original.key, duplicate.key) {
        (None, None) if is_known_to_store_keys => format!("Without an idempotency key, {name} made {result}."),
        (Some(Key::Attempt(..)), Some(Key::Attempt(..))) if is_known_to_store_keys && original.key != duplicate.key => {
            format!("The requests had different keys, so {name} made {result}.")
        }
        _ => format!("{reason} {} made {result}.", capital(&name)),
    }
}
