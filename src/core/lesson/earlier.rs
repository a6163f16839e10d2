//! Upgrades lesson files of earlier releases, which could not simulate the record in which a harness pins its key.
//!
//! Such a file *imitated* a pinned key. Its run had the key `per-intent`, which sends the same request on every
//! attempt. A reworded retry was only a caption, in the page's `model` field: "March invoice", then "Bill for March".
//!
//! The upgrade gives that run a real record and a real rewording, but only if none of its events changes.

use super::ResolvedBeat;
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::spec::RunSpec;
use crate::model::strategy::KeySource;
use crate::model::{Scenario, Text};

pub(super) fn upgrade_imitated_pins(beats: &mut [ResolvedBeat]) {
    // A caption does not say which argument is reworded, so the upgrade borrows a rewording from another page, whose
    // strategy has a drift such as `{"description": "Bill for March"}`.
    let scenarios = beats.iter().filter_map(|beat| old_format_scenario(&beat.run));
    let mut rewordings: Vec<Rewording> = scenarios.filter_map(Scenario::rewording_of_strategy).collect();
    rewordings.dedup();

    for beat in beats {
        upgrade_run(&mut beat.run, &beat.staging.page.model, &rewordings);
        if let Some(run) = beat.question.as_mut().and_then(|question| question.reveal_run.as_mut()) {
            // An answer page with a separate run has no captions.
            upgrade_run(run, &[], &rewordings);
        }
    }
}

/// The scenario of a run that an earlier release could state: one without circumstances, and without the key `pinned`
/// or `hashed`.
fn old_format_scenario(run: &RunSpec) -> Option<&Scenario> {
    if run.is_bare_scenario() { Some(run.base_scenario()) } else { None }
}

/// Upgrades `run` if it imitates a pinned key. `captions` has the model's words for each attempt.
fn upgrade_run(run: &mut RunSpec, captions: &[Text], rewordings: &[Rewording]) {
    let Some(scenario) = old_format_scenario(run) else { return };

    // An imitation always resends the same request. Its page also presents the key as pinned: either a caption shows
    // the model's retry, or the strategy is a preset such as `pinned-intent-key`.
    let resends_same_request = *run.key_source() == KeySource::PerIntent && scenario.strategy.drift.is_none();
    let has_retry_caption = captions.len() > 1;
    let imitates_pinned_key = resends_same_request && (has_retry_caption || scenario.strategy.is_pinned_key_preset());
    if !imitates_pinned_key {
        return;
    }

    // If the captions show a reworded retry, borrow a rewording whose first call matches this task.
    let captions_differ = captions.iter().any(|caption| *caption != captions[0]);
    let rewording = if captions_differ {
        rewordings.iter().find(|rewording| rewording.starts_from_args_of(&scenario.task)).cloned()
    } else {
        None
    };
    let with_rewording = run.edited(|scenario| scenario.circumstances.extend(rewording.map(Circumstance::Rewording)));
    let upgraded = with_rewording.with_pinned_key();

    // The page must still show the run that its author saw.
    if upgraded.check().is_ok()
        && let (Ok(before), Ok(after)) = (run.simulate(), upgraded.simulate())
        && before.events() == after.events()
    {
        *run = upgraded;
    }
}
