//! Writes the lines of the harness's pseudocode that use a pinned key's record. The pseudocode calls the record `op`.
//!
//! Before an attempt, the harness checks the record, and may return a saved result or stop the call. After an attempt,
//! it reports "failed" only with proof that no attempt took effect. Without that proof, the report is "unknown".
//!
//! A check appears only if the run can need it. Here is the pseudocode of an agent that can restart. Each line that
//! this file writes has its [`HarnessLineId`] on the right. The caller sorts all lines by those IDs.
//!
//! ```text
//! for attempt in 1 to 3:
//!   if amount changed: break                     ArgsChanged
//!   if op has succeeded: return "completed"      RecordCompleted
//!   if key too old: break                        CannotResend
//!   send(op.key, op.args)  # waits 30 s
//!   if success: return "completed"
//!   if all attempts refused: return "failed"     Fail
//!   if refused: return "unknown: escalate"       Escalate
//!   sleep(1s)
//! return "unknown: escalate"                     Exhausted
//! ```
//!
//! "Refused" means that the service answered and rejected the request. A key is "too old" once the service may have
//! forgotten it.
//!
//! A `Reaction` is what a strategy does about an attempt's result. It retries, or reports "completed", "failed"
//! (`Fail`) or "unknown" (`Escalate`). `code_for` turns a reaction into pseudocode, such as `return "failed"`.
//!
//! The end of the file says which of these lines the screen hides or highlights.

use retryscope_core::internal::circumstance::{CircumstanceKind, Rewording};
use retryscope_core::internal::names::{MessageNames as AttemptResult, RATE_LIMITED, REFUSED, RESET};
use retryscope_core::internal::spec::{PinOptions, RunSpec};
use retryscope_core::internal::steps::wait_before_resend;
use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::text::{fit, truncated_name};

use super::{
    HarnessLineId, LOOKUP_FAILED, after_failed_lookup, after_last_attempt, any_of, code_for, exit_line,
    results_leading_to,
};

const AMOUNT: &str = "amountCents";
/// The most columns of an argument's name.
const NAME_COLUMNS: usize = 16;
/// How the pseudocode says that no attempt can have taken effect.
const NO_EFFECT: &str = "nothing can have run";

/// `pin` holds the options of the pinned key, such as its lifetime and its material arguments.
pub(super) fn lines(spec: &RunSpec, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    [before_attempt(spec, pin), after_attempt(spec, pin), after_loop(spec)].concat()
}

fn before_attempt(spec: &RunSpec, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    let stop_statement = if stops_with_break(spec) { "break" } else { code_for(Reaction::Escalate) };
    let args_changed = material_name(spec, pin).map(|name| format!("{name} changed"));
    // If the service takes no keys, the harness *sends once*: it never repeats a request that may have taken effect.
    let cannot_resend = if pin.sends_once() { "already sent" } else { "key too old" };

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

    // A strategy that does not fail on a refusal gets a check that the example above lacks:
    // `if op was always refused: return "failed"`
    // Once every attempt so far has been refused, the record holds "failed", so a retry returns that without sending.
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

fn after_attempt(spec: &RunSpec, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    let strategy = &spec.settings().strategy;
    let failed = code_for(Reaction::Fail);
    let mut lines = Vec::new();

    // Suppose that the strategy fails on a refusal or on a connection error ("reset"). The record adds a condition:
    // `if refused or reset, and nothing can have run: return "failed"`
    let mut provable_failures = results_leading_to(strategy, &[Reaction::Fail]);
    provable_failures.retain(|result| may_prove_no_effect(result, pin));
    if provable_failures == [REFUSED] {
        // This is the usual case, which has a shorter wording for "refused, and nothing can have run".
        lines.push((HarnessLineId::Fail, format!("if all attempts refused: {failed}")));
    } else if !provable_failures.is_empty() {
        lines.push((HarnessLineId::Fail, format!("if {}, and {NO_EFFECT}: {failed}", any_of(&provable_failures))));
    }

    // If an attempt may have run, the results on which the strategy fails give "unknown" instead. They share a line
    // with the results on which it escalates:
    // `if refused or reset: return "unknown: escalate"`
    let results_reported_as_unknown = results_leading_to(strategy, &[Reaction::Fail, Reaction::Escalate]);
    if !results_reported_as_unknown.is_empty() {
        lines.push((HarnessLineId::Escalate, exit_line(&results_reported_as_unknown, Reaction::Escalate)));
    }

    // A failed lookup follows the same rule: "failed" needs proof.
    if let Some(reaction) = after_failed_lookup(strategy) {
        if reaction == Reaction::Fail {
            let text = format!("if lookup failed, and {NO_EFFECT}: {failed}");
            lines.push((HarnessLineId::LookupFailedWithoutEffect, text));
        }
        lines.push((HarnessLineId::LookupFailed, exit_line(&[LOOKUP_FAILED], failure_as_unknown(reaction))));
    }
    lines
}

/// Whether this result can ever prove that its attempt had no effect. A timeout, for example, never can.
fn may_prove_no_effect(result: &AttemptResult, pin: &PinOptions) -> bool {
    match *result {
        // A refusal is proof. So is one kind of reset: a failure to connect.
        REFUSED | RESET => true,
        // HTTP 429 is proof only for a harness that sends once, which assumes that its SDK never resends. Otherwise,
        // the SDK's first request may have charged, and only its second request got the 429.
        RATE_LIMITED => pin.sends_once(),
        _ => false,
    }
}

fn after_loop(spec: &RunSpec) -> Vec<(HarnessLineId, String)> {
    let reaction = after_last_attempt(&spec.settings().strategy);
    let mut lines = Vec::new();
    if reaction == Reaction::Fail {
        lines.push((HarnessLineId::ExhaustedWithoutEffect, format!("if {NO_EFFECT}: {}", code_for(reaction))));
    }
    lines.push((HarnessLineId::Exhausted, code_for(failure_as_unknown(reaction)).to_owned()));
    lines
}

/// What becomes of a reaction if an attempt may have taken effect.
fn failure_as_unknown(reaction: Reaction) -> Reaction {
    if reaction == Reaction::Fail { Reaction::Escalate } else { reaction }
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

// ── Hiding and highlighting the lines ──

/// Whether a line is among the first to be hidden if the listing is too long for its area.
pub(super) fn is_hidden_first(id: HarnessLineId, pin: &PinOptions) -> bool {
    match id {
        // If the strategy sets a lifetime other than the default, the reader needs to see where it is checked.
        HarnessLineId::CannotResend => pin.key_lifetime == PinOptions::DEFAULT_KEY_LIFETIME,
        HarnessLineId::ArgsChanged
        | HarnessLineId::RecordCompleted
        | HarnessLineId::RecordFailed
        | HarnessLineId::Escalate
        | HarnessLineId::Backoff => true,
        _ => false,
    }
}

/// The `return` to highlight after `if key too old` or `if already sent` has stopped a call.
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
