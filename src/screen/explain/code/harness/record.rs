//! The lines that a pinned key's record adds to the harness's code.
//!
//! Before an attempt, the record may answer or stop the call. Afterwards, it allows "failed" only if no attempt can
//! have taken effect. For an agent that can restart, this file generates the lines with a `+`:
//!
//! ```text
//!   for attempt in 1 to 3:
//! +   if amount changed: break
//! +   if op has succeeded: return "completed"
//! +   if key too old: break
//!     send(op.key, op.args)  # waits 30 s
//!     if success: return "completed"
//! +   if all attempts refused: return "failed"
//! +   if refused: return "unknown: escalate"
//!     sleep(1s)
//! + return "unknown: escalate"
//! ```
//!
//! Each line comes with a [`LineId`], which names its role. The caller sorts the lines by those IDs.

use retryscope_core::internal::circumstance::{CircumstanceKind, Rewording};
use retryscope_core::internal::names::{RATE_LIMITED, REFUSED, RESET};
use retryscope_core::internal::spec::{Pin, RunSpec};
use retryscope_core::internal::steps::patience;
use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::text::{fit, truncated_name};

use super::{
    LOOKUP_FAILED, LineId, after_failed_lookup, after_last_attempt, any_of, code_for, exit_line, results_leading_to,
};

const AMOUNT: &str = "amountCents";
/// The most columns of an argument's name.
const NAME_COLUMNS: usize = 16;
/// The condition under which a record allows "failed".
const NO_EFFECT: &str = "nothing can have run";

/// All the lines with a `+` in the example above.
pub(super) fn exits(run: &RunSpec, pin: &Pin) -> Vec<(LineId, String)> {
    [before_attempt(run, pin), after_attempt(run, pin), after_loop(run)].concat()
}

fn before_attempt(run: &RunSpec, pin: &Pin) -> Vec<(LineId, String)> {
    let stop = if stops_with_break(run) { "break" } else { code_for(Reaction::Escalate) };
    let changed = material_name(run, pin).map(|name| format!("{name} changed"));
    let cannot_resend = if pin.sends_once() { "already sent" } else { "key too old" };

    let mut lines = Vec::new();
    if can_start_after_success(run) {
        // The order of the checks matters. A call with another amount is stopped even if the operation has succeeded.
        // An unchanged call gets that success even if its key is too old to resend.
        lines.extend(changed.map(|changed| (LineId::ArgsChanged, format!("if {changed}: {stop}"))));
        if has_circumstance(run, CircumstanceKind::SecondWorker) {
            let longest = patience(run.settings().strategy.timeout);
            lines.push((LineId::InFlight, format!("if op in flight: wait(up to {longest})")));
        }
        lines.push((LineId::RecordCompleted, format!("if op has succeeded: {}", code_for(Reaction::Completed))));
        lines.push((LineId::KeyTooOld, format!("if {cannot_resend}: {stop}")));
    } else {
        let either = match changed {
            Some(changed) => format!("{changed} or {cannot_resend}"),
            None => cannot_resend.to_owned(),
        };
        lines.push((LineId::KeyTooOld, format!("if {either}: {stop}")));
    }

    if line_of_stored_failure(run) == LineId::RecordFailed {
        lines.push((LineId::RecordFailed, format!("if op was always refused: {}", code_for(Reaction::Fail))));
    }
    lines
}

fn after_attempt(run: &RunSpec, pin: &Pin) -> Vec<(LineId, String)> {
    let strategy = &run.settings().strategy;
    let failed = code_for(Reaction::Fail);
    let mut lines = Vec::new();

    // Of the results that the strategy calls a failure, keep those that can prove that their attempt had no effect.
    // A timeout cannot. `RESET` can, because it also covers a refused connection. A 429 may answer an SDK's hidden
    // retry of a request that has charged, so only a harness that could otherwise never resend trusts it.
    let mut provable_failures = results_leading_to(strategy, &[Reaction::Fail]);
    provable_failures
        .retain(|result| [REFUSED, RESET].contains(result) || (*result == RATE_LIMITED && pin.sends_once()));
    if provable_failures == [REFUSED] {
        lines.push((LineId::Fail, format!("if all attempts {}: {failed}", REFUSED.long)));
    } else if !provable_failures.is_empty() {
        lines.push((LineId::Fail, format!("if {}, and {NO_EFFECT}: {failed}", any_of(&provable_failures))));
    }

    // Without that proof, a failure is reported as unknown.
    let final_results = results_leading_to(strategy, &[Reaction::Fail, Reaction::Escalate]);
    if !final_results.is_empty() {
        lines.push((LineId::Escalate, exit_line(&final_results, Reaction::Escalate)));
    }

    if let Some(reaction) = after_failed_lookup(strategy) {
        if reaction == Reaction::Fail {
            let text = format!("if {}, and {NO_EFFECT}: {failed}", LOOKUP_FAILED.long);
            lines.push((LineId::LookupFailedWithoutEffect, text));
        }
        lines.push((LineId::LookupFailed, exit_line(&[LOOKUP_FAILED], failure_as_unknown(reaction))));
    }
    lines
}

fn after_loop(run: &RunSpec) -> Vec<(LineId, String)> {
    let reaction = after_last_attempt(&run.settings().strategy);
    let mut lines = Vec::new();
    if reaction == Reaction::Fail {
        lines.push((LineId::ExhaustedWithoutEffect, format!("if {NO_EFFECT}: {}", code_for(reaction))));
    }
    lines.push((LineId::Exhausted, code_for(failure_as_unknown(reaction)).to_owned()));
    lines
}

/// What becomes of a reaction if an attempt may have taken effect.
fn failure_as_unknown(reaction: Reaction) -> Reaction {
    if reaction == Reaction::Fail { Reaction::Escalate } else { reaction }
}

/// The argument that `if amount changed` names as an example: a material argument that this run changes, or else the
/// amount, or else the first. `None` if no argument is material.
fn material_name(run: &RunSpec, pin: &Pin) -> Option<String> {
    // Without a list of material arguments, all of them are material.
    let Some(material) = &pin.material else { return Some("args".to_owned()) };
    // A retry's arguments can change in two ways: by the strategy's `drift` setting, or by the model's rewording.
    let drift = run.settings().strategy.drift.as_ref().map(|drift| &drift.args);
    let retry_args = [drift, run.rewording().map(Rewording::retry)];
    let changed = material.iter().find(|name| retry_args.iter().flatten().any(|args| args.contains_key(*name)));

    let name = changed.or_else(|| material.get(AMOUNT)).or_else(|| material.first())?;
    Some(if name == AMOUNT { "amount".to_owned() } else { fit(&truncated_name(name), NAME_COLUMNS, "…") })
}

/// Whether a line is among the first to be hidden if the listing is too long for its area.
pub(super) fn is_detail(id: LineId, pin: &Pin) -> bool {
    match id {
        // If the strategy sets a lifetime other than the default, the reader needs to see where it is checked.
        LineId::KeyTooOld => pin.key_lifetime == Pin::KEY_LIFETIME,
        LineId::ArgsChanged | LineId::RecordCompleted | LineId::RecordFailed | LineId::Escalate | LineId::Backoff => {
            true
        }
        _ => false,
    }
}

/// The line to highlight if the record has stopped a call. `check` is `LineId::ArgsChanged` or `LineId::KeyTooOld`.
pub(super) fn line_of_stopped_call(run: &RunSpec, check: LineId) -> LineId {
    if stops_with_break(run) {
        // The `break` leads to the last line.
        LineId::Exhausted
    } else if can_start_after_success(run) {
        // Each check has a line of its own.
        check
    } else {
        // Both checks share the line `if amount changed or key too old`.
        LineId::KeyTooOld
    }
}

/// The line that returns "failed" once the record shows that every attempt was refused. A strategy that gives up on a
/// refusal already has such a line after `send`. Any other strategy needs one before `send`.
pub(super) fn line_of_stored_failure(run: &RunSpec) -> LineId {
    if run.settings().strategy.on_refused == Reaction::Fail { LineId::Fail } else { LineId::RecordFailed }
}

/// Whether a check can stop the call with `break`. It cannot if the line after the loop returns "completed".
fn stops_with_break(run: &RunSpec) -> bool {
    after_last_attempt(&run.settings().strategy) != Reaction::Completed
}

/// Whether an attempt can start although the record already holds a success. That takes a repeated turn, a restart or
/// another agent, because an agent returns as soon as it sees a success itself.
fn can_start_after_success(run: &RunSpec) -> bool {
    let settings = run.settings();
    has_circumstance(run, CircumstanceKind::TurnRepeats)
        || settings.strategy.crash.is_some()
        || !settings.others.is_empty()
}

fn has_circumstance(run: &RunSpec, kind: CircumstanceKind) -> bool {
    run.circumstances().iter().any(|circumstance| circumstance.kind() == kind)
}
