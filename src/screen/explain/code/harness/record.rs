//! The lines of the harness's pseudocode that check a pinned key's record, `op`, before each attempt.
//!
//! A check returns a saved result, or stops the call. `CannotResend` always appears, and the others only if the run can
//! need them. For example, an agent that can restart gets three checks.
//!
//! The caller sorts all lines by the [`HarnessLineId`] shown on the right.
//!
//! ```text
//! for attempt in 1 to 3:
//!   if amount changed: break                   ArgsChanged
//!   if op has succeeded: return "completed"    RecordCompleted
//!   if key too old: break                      CannotResend
//!   …
//! return "unknown: escalate"                   Exhausted
//! ```

use retryscope_core::model::circumstance::{CircumstanceKind, Rewording};
use retryscope_core::model::spec::{PinOptions, RunSpec};
use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::text::{fit, truncated_name};
use retryscope_core::sim::record::wait_before_resend;

use super::{HarnessLineId, after_last_attempt, code_for};

const AMOUNT: &str = "amountCents";
/// The most columns of an argument's name.
const NAME_COLUMNS: usize = 16;

pub(super) fn checks_before_attempt(spec: &RunSpec, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    let stop_statement = if stops_with_break(spec) { "break" } else { code_for(Reaction::Escalate) };
    let args_changed = material_name(spec, pin).map(|name| format!("{name} changed"));
    // If the service takes no keys, the harness *sends once*: it never repeats a request that may have taken effect.
    // Otherwise, it resends until the service may have forgotten the key.
    let cannot_resend = if pin.sends_once() { "already tried" } else { "key too old" };

    let mut lines = Vec::new();
    if can_start_after_success(spec) {
        // The order of the checks matters. A call with another amount is stopped even if the operation has succeeded.
        // An unchanged call gets that success even if its key is too old to resend.
        lines.extend(
            args_changed.map(|changed| (HarnessLineId::ArgsChanged, format!("if {changed}: {stop_statement}"))),
        );
        if has_circumstance(spec, CircumstanceKind::SecondWorker) {
            let longest_wait = wait_before_resend(spec.settings().strategy.timeout);
            lines.push((HarnessLineId::InFlight, format!("if op in flight: wait(up to {longest_wait})")));
        }
        lines.push((HarnessLineId::RecordCompleted, format!("if op has succeeded: {}", code_for(Reaction::Completed))));
        lines.push((HarnessLineId::CannotResend, format!("if {cannot_resend}: {stop_statement}")));
    } else {
        // No check for a success comes between the two conditions, so they share a line:
        // `if amount changed or key too old: break`.
        let condition = match args_changed {
            Some(changed) => format!("{changed} or {cannot_resend}"),
            None => cannot_resend.to_owned(),
        };
        lines.push((HarnessLineId::CannotResend, format!("if {condition}: {stop_statement}")));
    }

    // Once every attempt so far has been refused, the record holds "failed", and a retry returns that without sending.
    // A strategy that fails on a refusal already has a line for that case, after its attempt.
    if !fails_on_refusal(spec) {
        lines.push((HarnessLineId::RecordFailed, format!("if op was always refused: {}", code_for(Reaction::Fail))));
    }
    lines
}

fn fails_on_refusal(spec: &RunSpec) -> bool {
    spec.settings().strategy.on_refused == Reaction::Fail
}

/// Whether a check can stop the call with `break`, which leads to the `return` after the loop. Some strategies return
/// "completed" there. That would be wrong for a stopped call, so each check then needs its own `return`.
fn stops_with_break(spec: &RunSpec) -> bool {
    after_last_attempt(&spec.settings().strategy) != Reaction::Completed
}

/// Whether an attempt can start although the record already holds a success. An agent returns as soon as it sees a
/// success, so this needs a second agent, or an agent that starts over. An agent starts over after a crash, or if a
/// later step fails (`TurnRepeats`).
fn can_start_after_success(spec: &RunSpec) -> bool {
    let settings = spec.settings();
    has_circumstance(spec, CircumstanceKind::TurnRepeats)
        || settings.strategy.crash.is_some()
        || !settings.others.is_empty()
}

fn has_circumstance(spec: &RunSpec, kind: CircumstanceKind) -> bool {
    spec.circumstances().iter().any(|circumstance| circumstance.kind() == kind)
}

/// The name to show in a check such as `if amount changed`. `None` if no argument is material.
///
/// The check names only one material argument. It prefers an argument that this run changes, then the amount, and then
/// the first in the list.
fn material_name(spec: &RunSpec, pin: &PinOptions) -> Option<String> {
    // Without a list of material arguments, all of them are material.
    let Some(material) = &pin.material else { return Some("args".to_owned()) };

    // A retry gets new values for its arguments from a drift or from a rewording.
    let drift = spec.settings().strategy.drift.as_ref().map(|drift| &drift.args);
    let retry_args = [drift, spec.rewording().map(Rewording::retry_arguments)];
    let changed = material.iter().find(|name| retry_args.iter().flatten().any(|args| args.contains_key(*name)));

    let name = changed.or_else(|| material.get(AMOUNT)).or_else(|| material.first())?;
    if name == AMOUNT {
        return Some("amount".to_owned());
    }
    // `truncated_name` applies the general limit for names on screen. A line of code has even less room.
    Some(fit(&truncated_name(name), NAME_COLUMNS, "…"))
}

/// The `return` to highlight after `if key too old` or `if already tried` has stopped a call.
pub(super) fn line_of_blocked_repeat(spec: &RunSpec) -> HarnessLineId {
    return_line_of_check(spec, HarnessLineId::CannotResend)
}

/// The `return` to highlight after `if amount changed` has stopped a call.
pub(super) fn line_of_blocked_change(spec: &RunSpec) -> HarnessLineId {
    // The check has a line of its own, or is part of `if amount changed or key too old`.
    let has_own_line = can_start_after_success(spec);
    let check = if has_own_line { HarnessLineId::ArgsChanged } else { HarnessLineId::CannotResend };
    return_line_of_check(spec, check)
}

/// A check either breaks to the `return` after the loop (`Exhausted`), or has its own `return`.
fn return_line_of_check(spec: &RunSpec, check: HarnessLineId) -> HarnessLineId {
    if stops_with_break(spec) { HarnessLineId::Exhausted } else { check }
}

/// The `return` to highlight after the record has answered "failed", because every attempt was refused.
pub(super) fn line_of_stored_failure(spec: &RunSpec) -> HarnessLineId {
    if fails_on_refusal(spec) { HarnessLineId::Fail } else { HarnessLineId::RecordFailed }
}
