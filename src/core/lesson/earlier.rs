//! Upgrades lesson files of earlier releases, which could not simulate the record in which a harness pins its key.
//!
//! Such a file imitated a pinned key with the key `per-intent`, and listed the model's words for each attempt in the
//! page's `model` field. Here its run gets a real record, but only if that changes none of its events. Only a *plain*
//! run can be that old: one without circumstances, and without the key `pinned` or `hashed`.

use super::BeatStaging;
use crate::model::circumstance::{Circumstance, Rewording};
use crate::model::spec::conversion::rewording_in;
use crate::model::spec::{Policy, RunSpec};

pub(super) fn add_records(beats: &mut [BeatStaging]) {
    let runs = beats.iter().filter_map(|beat| beat.run.as_ref()).filter(|run| run.is_plain()).map(RunSpec::plain);
    let mut rewordings: Vec<Rewording> = runs.filter_map(rewording_in).collect();
    rewordings.dedup();

    for beat in beats {
        let model = &beat.page.model;
        let is_reworded = model.iter().any(|words| *words != model[0]);
        if let Some(run) = &mut beat.run {
            add_record(run, model.len() > 1, if is_reworded { &rewordings } else { &[] });
        }
        if let Some(run) = &mut beat.answer_run {
            let draws_record = false;
            add_record(run, draws_record, &[]);
        }
    }
}

/// Pins the key of `run`, if its strategy is the recipe's or its page lists the words of a retry (`draws_record`).
/// `rewordings` come from all runs of the lesson. The first that starts with this run's words is added too.
fn add_record(run: &mut RunSpec, draws_record: bool, rewordings: &[Rewording]) {
    let scenario = run.plain();
    let is_called_pinned = draws_record || Policy::stands_for_recipe(&scenario.strategy);
    if !run.is_plain() || !is_called_pinned || run.key().decides_rewording(&scenario.strategy) {
        return;
    }

    let rewording = rewordings.iter().find(|words| words.is_first_call_of(&scenario.task));
    let reworded = run.with(|parts| parts.circumstances.extend(rewording.cloned().map(Circumstance::Rewording)));
    let pinned = reworded.with_record();
    if let (Ok(()), Ok(before), Ok(after)) = (pinned.check(), run.simulate(), pinned.simulate())
        && before.events() == after.events()
    {
        *run = pinned;
    }
}
