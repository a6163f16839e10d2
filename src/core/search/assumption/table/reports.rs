//! What an agent has to [assume](super) if it guesses its report. For example, to report "failed" after a timeout is to
//! assume that "nothing has taken effect after a timeout".

use super::AssumptionRow;
use crate::model::strategy::Reaction;
use crate::model::strategy::habit::Setback;
use crate::search::assumption::AssumptionKind;
use crate::search::assumption::profile::AgentProfile;

pub(super) fn assumption_for_completed(agent: &AgentProfile) -> Option<AssumptionRow> {
    let occasions = describe_if_any(occasions_for(agent, Reaction::Completed))?;
    let clause = format!("the operation has taken effect after {occasions}");
    Some(AssumptionRow::new(AssumptionKind::CompletedIsTrue, clause))
}

pub(super) fn assumption_for_failed(agent: &AgentProfile) -> Option<AssumptionRow> {
    // A pinned key's record turns "failed" into unknown if an effect is possible.
    if agent.pin_options().is_some() {
        return None;
    }
    // A service may reject a retry that has the same key but changed arguments. A false "failed" after that rejection
    // is left out here, because another assumption covers it: that no retry changes the arguments (`SameArguments`).
    let rejection = ReportOccasion::After(Setback::Rejection);
    let occasions = describe_if_any(occasions_for(agent, Reaction::Fail).filter(|occasion| *occasion != rejection))?;
    Some(AssumptionRow::new(AssumptionKind::FailedIsTrue, format!("nothing has taken effect after {occasions}")))
}

/// A moment at which an agent may report a status without having seen a success.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReportOccasion {
    /// After a bad result, such as a timeout or a server error.
    After(Setback),
    OutOfAttempts,
}

/// The occasions on which the agent makes this report.
pub(super) fn occasions_for(agent: &AgentProfile, report: Reaction) -> impl Iterator<Item = ReportOccasion> {
    let after_setbacks =
        agent.client.reactions.iter().map(|&(setback, reaction)| (ReportOccasion::After(setback), reaction));
    let all = after_setbacks.chain([(ReportOccasion::OutOfAttempts, agent.client.on_exhausted)]);
    all.filter(move |(_, reaction)| *reaction == report).map(|(occasion, _)| occasion)
}

/// A phrase such as `a timeout, or an unsuccessful last attempt`. `None` if there are no occasions.
fn describe_if_any(occasions: impl Iterator<Item = ReportOccasion>) -> Option<String> {
    let names: Vec<String> = occasions
        .map(|occasion| match occasion {
            ReportOccasion::After(setback) => setback.subject().to_lowercase(),
            ReportOccasion::OutOfAttempts => "an unsuccessful last attempt".to_owned(),
        })
        .collect();
    if names.is_empty() { None } else { Some(names.join(", or ")) }
}
