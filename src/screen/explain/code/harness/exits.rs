//! The lines of the harness's pseudocode that end an operation without a successful response.
//!
//! There are three such exits: after the result of an attempt, after a failed lookup, and after the last attempt. The
//! strategy has a `Reaction` for each. For example, it may react to a refused attempt with `Fail`, which gives the line
//! `if refused: return "failed"`.
//!
//! That report is false if an earlier attempt has charged. So a harness with a pinned key reports "failed" only if its
//! record proves that no attempt took effect. Each `return "failed"` then becomes two lines:
//!
//! ```text
//! if all attempts refused: return "failed"
//! if refused: return "unknown: escalate"
//! ```

use retryscope_core::model::Strategy;
use retryscope_core::model::spec::PinOptions;
use retryscope_core::model::strategy::{Reaction, Verify};
use retryscope_core::trace::names::{MessageNames, RATE_LIMITED, REFUSED, RESET};

use super::{HarnessLineId, after_last_attempt, any_of, code_for, exit_line, results_leading_to, single_name};

const LOOKUP_FAILED: MessageNames = single_name("lookup failed");
/// How the pseudocode says that no attempt can have taken effect.
const NO_EFFECT: &str = "nothing can have run";

/// The exits of a harness without a pinned key, as the ID and the text of each line.
pub(super) fn without_record(strategy: &Strategy) -> Vec<(HarnessLineId, String)> {
    let mut lines = Vec::new();
    for (id, reaction) in [(HarnessLineId::Fail, Reaction::Fail), (HarnessLineId::Escalate, Reaction::Escalate)] {
        let results = results_leading_to(strategy, &[reaction]);
        if !results.is_empty() {
            lines.push((id, exit_line(&results, reaction)));
        }
    }
    if let Some(reaction) = after_failed_lookup(strategy) {
        lines.push((HarnessLineId::LookupFailed, exit_line(&[LOOKUP_FAILED], reaction)));
    }
    lines.push((HarnessLineId::Exhausted, code_for(after_last_attempt(strategy)).to_owned()));
    lines
}

/// The exits of a harness with a pinned key. Each `return "failed"` requires proof that nothing took effect. Without
/// proof, the harness reaches the next line, which *escalates*: it reports "unknown", and asks a person.
pub(super) fn with_record(strategy: &Strategy, pin: &PinOptions) -> Vec<(HarnessLineId, String)> {
    let return_failed = code_for(Reaction::Fail);
    let mut lines = Vec::new();

    if let Some(condition) = proven_failure_condition(strategy, pin) {
        lines.push((HarnessLineId::Fail, format!("if {condition}: {return_failed}")));
    }
    let unknown_results = results_leading_to(strategy, &[Reaction::Fail, Reaction::Escalate]);
    if !unknown_results.is_empty() {
        lines.push((HarnessLineId::Escalate, exit_line(&unknown_results, Reaction::Escalate)));
    }

    if let Some(reaction) = after_failed_lookup(strategy) {
        if reaction == Reaction::Fail {
            let text = format!("if lookup failed, and {NO_EFFECT}: {return_failed}");
            lines.push((HarnessLineId::LookupFailedWithoutEffect, text));
        }
        lines.push((HarnessLineId::LookupFailed, exit_line(&[LOOKUP_FAILED], escalate_instead_of_failing(reaction))));
    }

    let reaction = after_last_attempt(strategy);
    if reaction == Reaction::Fail {
        lines.push((HarnessLineId::ExhaustedWithoutEffect, format!("if {NO_EFFECT}: {return_failed}")));
    }
    lines.push((HarnessLineId::Exhausted, code_for(escalate_instead_of_failing(reaction)).to_owned()));
    lines
}

/// The condition of the first `return "failed"`, such as `refused or reset, and nothing can have run`. Returns `None`
/// if the strategy fails only on results that never prove anything, such as a timeout.
fn proven_failure_condition(strategy: &Strategy, pin: &PinOptions) -> Option<String> {
    let mut results = results_leading_to(strategy, &[Reaction::Fail]);
    results.retain(|result| can_prove_no_effect(*result, pin));

    match results[..] {
        [] => None,
        // The usual case has a shorter wording.
        [REFUSED] => Some("all attempts refused".to_owned()),
        _ => Some(format!("{}, and {NO_EFFECT}", any_of(&results))),
    }
}

/// Whether this result can ever prove that an attempt had no effect.
fn can_prove_no_effect(result: MessageNames, pin: &PinOptions) -> bool {
    match result {
        // A refusal, as of a declined card, is always proof. A reset is proof only if no connection was made, and the
        // printed words "nothing can have run" stand for that check.
        REFUSED | RESET => true,
        // Suppose that an SDK sends a request, which charges. The SDK silently retries, and gets a 429. So a 429 is
        // proof only if the SDK never retries. The harness assumes that if it is set to send only once.
        RATE_LIMITED => pin.sends_once(),
        _ => false,
    }
}

/// How a failed lookup ends the operation, if it does.
fn after_failed_lookup(strategy: &Strategy) -> Option<Reaction> {
    if strategy.verify == Verify::None || strategy.on_unverified == Reaction::Retry {
        return None;
    }
    Some(strategy.on_unverified)
}

fn escalate_instead_of_failing(reaction: Reaction) -> Reaction {
    if reaction == Reaction::Fail { Reaction::Escalate } else { reaction }
}
