//! Writes the lines of the harness's pseudocode that use a pinned key's record. The pseudocode calls the record `op`.
//!
//! The record changes the harness in two ways. Before an attempt, it may answer or stop the call. After an attempt, it
//! allows the report "failed" only if no attempt can have taken effect, and otherwise makes that report "unknown".
//!
//! A check appears only if the run can need it. For an agent that can restart, this file writes the lines with a `+`:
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
//! In the pseudocode, "refused" means that the service answered and rejected the request. Any connection error is
//! called "reset". A key is "too old" once the service may have forgotten it.
//!
//! The caller sorts the lines by their [`HarnessLineId`].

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
/// The condition under which a record allows "failed".
const NO_EFFECT: &str = "nothing can have run";

pub(super) fn lines(run: &RunSpec, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    [before_attempt(run, pin), after_attempt(run, pin), after_loop(run)].concat()
}

fn before_attempt(run: &RunSpec, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    let stop = if stops_with_break(run) { "break" } else { code_for(Reaction::Escalate) };
    let args_changed = material_name(run, pin).map(|name| format!("{name} changed"));
    // `sends_once` means that the service takes no keys, so the harness never repeats a request that may have run.
    let cannot_resend = if pin.sends_once() { "already sent" } else { "key too old" };

    let mut lines = Vec::new();
    if can_start_after_success(run) {
        // The order of the checks matters. A call with another amount is stopped even if the operation has succeeded.
        // An unchanged call gets that success even if its key is too old to resend.
        lines.extend(args_changed.map(|changed| (HarnessLineId::ArgsChanged, format!("if {changed}: {stop}"))));
        if has_circumstance(run, CircumstanceKind::SecondWorker) {
            let longest_wait = wait_before_resend(run.settings().strategy.timeout);
            lines.push((HarnessLineId::InFlight, format!("if op in flight: wait(up to {longest_wait})")));
        }
        lines.push((HarnessLineId::RecordCompleted, format!("if op has succeeded: {}", code_for(Reaction::Completed))));
        lines.push((HarnessLineId::CannotResend, format!("if {cannot_resend}: {stop}")));
    } else {
        // There is no success to look for, so one line is enough: `if amount changed or key too old: break`.
        let condition = match args_changed {
            Some(changed) => format!("{changed} or {cannot_resend}"),
            None => cannot_resend.to_owned(),
        };
        lines.push((HarnessLineId::CannotResend, format!("if {condition}: {stop}")));
    }

    // Most strategies return as soon as a request is refused. A strategy that retries instead comes back to the top of
    // the loop. If the service has refused every attempt, the record then ends the call without sending it again.
    if !fails_on_refusal(run) {
        lines.push((HarnessLineId::RecordFailed, format!("if op was always refused: {}", code_for(Reaction::Fail))));
    }
    lines
}

fn after_attempt(run: &RunSpec, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    let strategy = &run.settings().strategy;
    let failed = code_for(Reaction::Fail);
    let mut lines = Vec::new();

    // If the strategy reacts to a result with `Fail`, that result can appear in two lines. The first line returns
    // "failed", but only with proof that no attempt took effect:
    // `if refused or reset, and nothing can have run: return "failed"`
    let mut provable_failures = results_leading_to(strategy, &[Reaction::Fail]);
    provable_failures.retain(|result| may_prove_no_effect(result, pin));
    if provable_failures == [REFUSED] {
        // The usual case gets a shorter wording.
        lines.push((HarnessLineId::Fail, format!("if all attempts refused: {failed}")));
    } else if !provable_failures.is_empty() {
        lines.push((HarnessLineId::Fail, format!("if {}, and {NO_EFFECT}: {failed}", any_of(&provable_failures))));
    }

    // Without that proof, the same result falls through to the second line:
    // `if refused or reset: return "unknown: escalate"`
    let results_reported_as_unknown = results_leading_to(strategy, &[Reaction::Fail, Reaction::Escalate]);
    if !results_reported_as_unknown.is_empty() {
        lines.push((HarnessLineId::Escalate, exit_line(&results_reported_as_unknown, Reaction::Escalate)));
    }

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
        // The service rejected the request, or the connection may never have opened.
        REFUSED | RESET => true,
        // A 429 is normally no proof: the request may have charged, and the 429 may answer the SDK's own retry. A
        // harness that sends once assumes that its SDK does not retry, or every 429 would need a person.
        RATE_LIMITED => pin.sends_once(),
        _ => false,
    }
}

fn after_loop(run: &RunSpec) -> Vec<(HarnessLineId, String)> {
    let reaction = after_last_attempt(&run.settings().strategy);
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
fn material_name(run: &RunSpec, pin: &PinOptions) -> Option<String> {
    // Without a list of material arguments, all of them are material.
    let Some(material) = &pin.material else { return Some("args".to_owned()) };
    let drift = run.settings().strategy.drift.as_ref().map(|drift| &drift.args);
    let retry_args = [drift, run.rewording().map(Rewording::retry_arguments)];
    let changed = material.iter().find(|name| retry_args.iter().flatten().any(|args| args.contains_key(*name)));

    let name = changed.or_else(|| material.get(AMOUNT)).or_else(|| material.first())?;
    if name == AMOUNT {
        return Some("amount".to_owned());
    }
    // `truncated_name` applies the general limit for names on screen. A line of code has even less room.
    Some(fit(&truncated_name(name), NAME_COLUMNS, "…"))
}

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
pub(super) fn line_of_blocked_repeat(run: &RunSpec) -> HarnessLineId {
    return_line_of_check(run, HarnessLineId::CannotResend)
}

/// The `return` to highlight after `if amount changed` has stopped a call.
pub(super) fn line_of_blocked_change(run: &RunSpec) -> HarnessLineId {
    // The check has a line of its own, or is part of `if amount changed or key too old`.
    let has_own_line = can_start_after_success(run);
    let check = if has_own_line { HarnessLineId::ArgsChanged } else { HarnessLineId::CannotResend };
    return_line_of_check(run, check)
}

/// A check either breaks to the `return` after the loop (`Exhausted`), or has its own `return`.
fn return_line_of_check(run: &RunSpec, check: HarnessLineId) -> HarnessLineId {
    if stops_with_break(run) { HarnessLineId::Exhausted } else { check }
}

/// The `return` to highlight after the record has answered "failed". That is `if all attempts refused` (`Fail`), or
/// `if op was always refused` (`RecordFailed`) if the strategy does not fail on a refusal.
pub(super) fn line_of_stored_failure(run: &RunSpec) -> HarnessLineId {
    if fails_on_refusal(run) { HarnessLineId::Fail } else { HarnessLineId::RecordFailed }
}

fn fails_on_refusal(run: &RunSpec) -> bool {
    run.settings().strategy.on_refused == Reaction::Fail
}

/// Whether a check can stop the call with `break`. It cannot if the line after the loop returns "completed".
fn stops_with_break(run: &RunSpec) -> bool {
    after_last_attempt(&run.settings().strategy) != Reaction::Completed
}

/// Whether an attempt can start although the record already holds a success. An agent returns as soon as it sees a
/// success, so this needs a second agent, or an agent that starts over. An agent starts over after a crash, or if a
/// later step fails (`TurnRepeats`).
fn can_start_after_success(run: &RunSpec) -> bool {
    let settings = run.settings();
    has_circumstance(run, CircumstanceKind::TurnRepeats)
        || settings.strategy.crash.is_some()
        || !settings.others.is_empty()
}

fn has_circumstance(run: &RunSpec, kind: CircumstanceKind) -> bool {
    run.circumstances().iter().any(|circumstance| circumstance.kind() == kind)
}
