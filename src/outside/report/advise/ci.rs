//! The commands with which CI can test the policy that `retryscope advise` recommends.
//!
//! If the scenario `file` is `mine.json`, they are `retryscope check mine.json`, which simulates one run, and
//! `retryscope explore mine.json` with options, which searches for faults.
//!
//! If no policy is safe with today's service, the recommendation is a *stopgap*, which only limits the harm.

use retryscope_core::advise::Remedy;
use retryscope_core::internal::advise::{CiSearch, SpecAdvice};

/// The CI commands that test the recommended policy, joined by `&&`.
pub(super) fn ci_line(advice: &SpecAdvice, file: &str) -> String {
    ci_commands(advice.ci_search().as_ref(), file).join(" && ")
}

/// The CI commands one by one, because not every shell has `&&`. `search` is the widest search for faults that the
/// recommended policy passes, if it passes any.
pub(super) fn ci_commands(search: Option<&CiSearch>, file: &str) -> Vec<String> {
    let file = shell_quoted(file);
    let mut commands = vec![format!("retryscope check {file}")];
    commands.extend(search.map(|search| format!("retryscope explore {file} {}", search.command_options())));
    commands
}

fn shell_quoted(file: &str) -> String {
    let is_safe_unquoted = file.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    if is_safe_unquoted { file.to_owned() } else { format!("'{}'", file.replace('\'', r"'\''")) }
}

/// A warning about the CI commands. A stopgap policy is not safe, so they either fail or leave some faults out.
pub(super) fn ci_caveat(advice: &SpecAdvice, search: Option<&CiSearch>, file: &str) -> Option<String> {
    // `meanwhile` holds the stopgap policy, if one is needed.
    let is_stopgap_policy = advice.results().meanwhile.is_some();
    if !is_stopgap_policy {
        return None;
    }

    let has_no_fix = matches!(advice.results().mend, Remedy::None);
    let until = if has_no_fix { "" } else { " until the service has changed" };

    // `retryscope check` runs the recommended scenario once, without a fault. That can still fail, for example if the
    // scenario crashes the agent.
    if advice.recommended_spec().simulate().is_ok_and(|run| !run.unmet_expectations().is_empty()) {
        return Some(format!("This check fails{until}: the outcome is wrong even without a fault."));
    }
    match search {
        Some(search) => search.describe_omitted_faults(),
        None => Some(format!("This checks only one run. `retryscope explore {file}` fails{until}.")),
    }
}
