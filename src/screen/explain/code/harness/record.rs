//! The lines that a pinned key's record adds to the harness's code.
//!
//! Before an attempt, the record may answer or stop the call. Afterwards, it allows "failed" only if no attempt can
//! have taken effect.

use retryscope_core::internal::circumstance::{CircumstanceKind, Rewording};
use retryscope_core::internal::names::{RATE_LIMITED, REFUSED, RESET};
use retryscope_core::internal::spec::{Pin, RunSpec};
use retryscope_core::internal::steps::patience;
use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::text::{fit, shown};

use super::{LOOKUP_FAILED, Step, after_failed_lookup, after_last_attempt, any_of, exit, results, statement};

const AMOUNT: &str = "amountCents";
/// The most columns of an argument's name.
const NAME_COLUMNS: usize = 16;
/// The condition under which a record allows "failed".
const NO_EFFECT: &str = "nothing can have run";

/// The lines that end the task, other than those for the success of this attempt or lookup.
pub(super) fn exits(run: &RunSpec, pin: &Pin) -> Vec<(Step, String)> {
    [before_attempt(run, pin), after_attempt(run, pin), after_loop(run)].concat()
}

/// Whether a line may be hidden to make room for the pin, the call and the three reports.
pub(super) fn is_detail(step: Step, pin: &Pin) -> bool {
    match step {
        // If a lifetime is stated, its check is the point of the code.
        Step::Expired => pin.key_lifetime == Pin::KEY_LIFETIME,
        Step::Changed | Step::RecordCompleted | Step::RecordFailed | Step::Escalate | Step::Backoff => true,
        _ => false,
    }
}

/// The line that returns if the check at `check` stops the call. After a `break`, that is the last line. If the two
/// checks share a line, as in `if amount changed or key too old`, it has the step `Expired`.
pub(super) fn stop_step(run: &RunSpec, check: Step) -> Step {
    if stops_with_break(run) {
        Step::Exhausted
    } else if can_find_success(run) {
        check
    } else {
        Step::Expired
    }
}

/// Whether the last line returns unknown, so that a check only has to leave the loop.
fn stops_with_break(run: &RunSpec) -> bool {
    after_last_attempt(&run.settings().strategy) != Reaction::Completed
}

/// Whether a call can find its record completed. A lone agent that never restarts has returned by then.
fn can_find_success(run: &RunSpec) -> bool {
    let settings = run.settings();
    let repeats_turn = run.circumstances().iter().any(|one| one.kind() == CircumstanceKind::TurnRepeats);
    repeats_turn || settings.strategy.crash.is_some() || !settings.others.is_empty()
}

fn before_attempt(run: &RunSpec, pin: &Pin) -> Vec<(Step, String)> {
    let stop = if stops_with_break(run) { "break" } else { statement(Reaction::Escalate) };
    let changed = material_name(run, pin).map(|name| format!("{name} changed"));
    let expired = if pin.sends_once() { "already sent" } else { "key too old" };

    let mut lines = Vec::new();
    if can_find_success(run) {
        // The order of the checks matters. A call with another amount is stopped even if the operation has succeeded.
        // An unchanged call gets that success even if its key is too old to resend.
        lines.extend(changed.map(|changed| (Step::Changed, format!("if {changed}: {stop}"))));
        if run.circumstances().iter().any(|one| one.kind() == CircumstanceKind::SecondWorker) {
            let longest = patience(run.settings().strategy.timeout);
            lines.push((Step::InFlight, format!("if op in flight: wait(up to {longest})")));
        }
        lines.push((Step::RecordCompleted, format!("if op has succeeded: {}", statement(Reaction::Completed))));
        lines.push((Step::Expired, format!("if {expired}: {stop}")));
    } else {
        let either = changed.map_or_else(|| expired.to_owned(), |changed| format!("{changed} or {expired}"));
        lines.push((Step::Expired, format!("if {either}: {stop}")));
    }
    // A strategy that fails on a refusal has returned by now, so it needs no such line.
    if run.settings().strategy.on_refused != Reaction::Fail {
        lines.push((Step::RecordFailed, format!("if op was always refused: {}", statement(Reaction::Fail))));
    }
    lines
}

fn after_attempt(run: &RunSpec, pin: &Pin) -> Vec<(Step, String)> {
    let strategy = &run.settings().strategy;
    let failed = statement(Reaction::Fail);
    let mut lines = Vec::new();

    // Only these results can prove that their attempt had no effect.
    let mut proofs = results(strategy, &[Reaction::Fail]);
    proofs.retain(|result| [REFUSED, RESET].contains(result) || (*result == RATE_LIMITED && pin.sends_once()));
    if proofs == [REFUSED] {
        lines.push((Step::Fail, format!("if all attempts {}: {failed}", REFUSED.long)));
    } else if !proofs.is_empty() {
        lines.push((Step::Fail, format!("if {}, and {NO_EFFECT}: {failed}", any_of(&proofs))));
    }
    let endings = results(strategy, &[Reaction::Fail, Reaction::Escalate]);
    if !endings.is_empty() {
        lines.push((Step::Escalate, exit(&endings, Reaction::Escalate)));
    }

    if let Some(reaction) = after_failed_lookup(strategy) {
        if reaction == Reaction::Fail {
            let text = format!("if {}, and {NO_EFFECT}: {failed}", LOOKUP_FAILED.long);
            lines.push((Step::UnverifiedWithoutEffect, text));
        }
        lines.push((Step::Unverified, exit(&[LOOKUP_FAILED], in_doubt(reaction))));
    }
    lines
}

fn after_loop(run: &RunSpec) -> Vec<(Step, String)> {
    let reaction = after_last_attempt(&run.settings().strategy);
    let mut lines = vec![(Step::Exhausted, statement(in_doubt(reaction)).to_owned())];
    if reaction == Reaction::Fail {
        lines.push((Step::ExhaustedWithoutEffect, format!("if {NO_EFFECT}: {}", statement(reaction))));
    }
    lines
}

/// What becomes of a reaction if an attempt may have taken effect.
fn in_doubt(reaction: Reaction) -> Reaction {
    if reaction == Reaction::Fail { Reaction::Escalate } else { reaction }
}

/// A material argument that stands for them all: one that this run changes, or else the amount. `None` if there is
/// none.
fn material_name(run: &RunSpec, pin: &Pin) -> Option<String> {
    // Without a list of material arguments, all of them are material.
    let Some(material) = &pin.material else { return Some("args".to_owned()) };
    // A retry's arguments can change in two ways: by the strategy's `drift` setting, or by the model's rewording.
    let drift = run.settings().strategy.drift.as_ref().map(|drift| &drift.args);
    let patches = [drift, run.rewording().map(Rewording::retry)];
    let changed = material.iter().find(|name| patches.iter().flatten().any(|args| args.contains_key(*name)));

    let name = changed.or_else(|| material.get(AMOUNT)).or_else(|| material.first())?;
    Some(if name == AMOUNT { "amount".to_owned() } else { fit(&shown(name), NAME_COLUMNS, "…") })
}
