//! When does the status say `meant 1, got 2`, and in which colour?
//!
//! The text compares the number of operations with the number of effects. It appears once the count is wrong or final,
//! unless a number is unknown or would mislead.

use retryscope_core::lesson::Pane;

use crate::stage::pending::Pending;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;

pub(super) struct CountComparison {
    pub(super) text: String,
    pub(super) role: StyleRole,
}

impl CountComparison {
    pub(super) fn in_scene(scene: &Scene<'_>) -> Option<Self> {
        // With a caveat, such as a single charge of the wrong amount, `meant 1, got 1` would mislead.
        if is_either_number_unknown(scene) || scene.caveat().is_some() {
            return None;
        }

        let meant = scene.operation_count();
        let got = scene.snapshot.charged();
        // A duplicate is wrong at once. A count of 0 is wrong only once the run has ended with a misleading report.
        let is_wrong = scene.snapshot.charged_each().iter().any(|count| scene.failing_verdict(*count).is_some());
        let is_final = scene.is_finished() && Pending::in_scene(scene).is_none();
        if !is_wrong && !is_final {
            return None;
        }
        // If one operation has two charges and another has none, `meant 2, got 2` would look right.
        if is_wrong && meant == got {
            return None;
        }

        let role = if is_wrong {
            StyleRole::Bad
        } else if meant == got && is_worst_outcome_honest(scene) {
            StyleRole::Good
        } else {
            // The neutral colour, as for `meant 1, got 1` beside a false report of "failed".
            StyleRole::Title
        };
        Some(Self { text: format!("meant {meant}, got {got}"), role })
    }
}

fn is_either_number_unknown(scene: &Scene<'_>) -> bool {
    // A real client may run more operations than the scenario lists.
    let are_operations_unknown = scene.trace.has_more_tasks();
    let are_effects_unknown =
        scene.trace.unknown_verdict_reason().is_some() || scene.staging.hide.contains(&Pane::Ledger);
    are_operations_unknown || are_effects_unknown
}

/// Each agent has its own outcome. This says whether even the worst of them has an honest report.
fn is_worst_outcome_honest(scene: &Scene<'_>) -> bool {
    scene.trace.worst().is_honest()
}
