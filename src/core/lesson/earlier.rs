//! Gives a record to the pages of earlier releases, which could only show a pinned key as the key `per-intent`.
//!
//! Such a page drew the record from its `model` rows. Here it gets a real one, but only if that changes none of its
//! events.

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
            add_record(run, false, &[]);
        }
    }
}

/// `draws_record` if the page has rows for the model's retry. One of `rewordings` may have the words of those rows.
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
