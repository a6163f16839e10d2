//! What a run shows about its *side requests*: the logins, searches and log lines that the lab takes for writes unless
//! `--match` leaves them out.

use std::collections::BTreeSet;

use super::attempts::RunEffects;
use super::route::Routes;
use super::state::EngineState;
use super::write::WriteEvidence;
use crate::evidence::Assessment;
use crate::lab::config::options::Options;

const ROUTES_SHOWN_MAX: usize = 20;
const ENDPOINTS_READ_MAX: usize = 1_000;

#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(crate) struct SideRequests {
    /// The first few routes that were taken for writes, sorted, as patterns of `--match`.
    pub routes: Vec<String>,
    /// Whether the lab took all routes for writes, because it has neither a count nor `--match`.
    pub are_taken_for_effects: bool,
    /// Whether the run without a fault met `--expect` with these routes, so that the user counts them as effects too.
    pub are_confirmed: bool,
    /// Whether a failure of this run may be due to a side request.
    pub may_spoil_run: bool,
    /// Whether the requests that look like defective retries may all be side requests.
    pub may_explain_defect: bool,
    /// Whether the run was aimed at a request that may write only by the lab's guess.
    pub may_be_aimed_at: bool,
}

impl EngineState {
    pub(super) fn side_requests(
        &self,
        assessment: &Assessment,
        effects: RunEffects<'_>,
        routes: &Routes<'_>,
        options: &Options,
    ) -> SideRequests {
        let ledger = self.ledger();
        let routes = self.first_patterns(routes, options).into_iter().collect();
        if !self.may_have_side_requests() {
            return SideRequests { routes, ..SideRequests::default() };
        }

        let run = &self.current_run;
        let defective_retries = run.http_requests.suspicions.defective_retry_calls(effects);
        let has_spoiled_baseline = run.earlier_baseline.as_ref().is_some_and(|it| it.has_counted_side_requests);
        let has_rival =
            run.earlier_baseline.iter().flat_map(|it| &it.writes).any(|it| it.evidence == WriteEvidence::Rival);
        let is_aimed_at_guess = self.aimed_write().is_some_and(|aimed| aimed.write.evidence != WriteEvidence::Effect);
        let are_taken_for_effects = !run.request_kinds_taken_for_writes.is_empty();
        let are_confirmed = are_taken_for_effects
            && run.earlier_baseline.as_ref().is_some_and(|baseline| {
                baseline.has_met_stated_expectation && ledger.effects_by_endpoint().are_all_in(&baseline.effects)
            });
        SideRequests {
            routes,
            may_be_aimed_at: has_rival && is_aimed_at_guess,
            are_taken_for_effects,
            are_confirmed,
            may_spoil_run: !are_confirmed && (assessment.side_requests.may_spoil_run || has_spoiled_baseline),
            may_explain_defect: has_spoiled_baseline || ledger.may_all_be_side_requests(&defective_retries),
        }
    }

    /// Whether a client that has failed may never have reached the write that it sent in the run without a fault.
    pub(super) fn may_have_stopped_at_side_request(&self) -> bool {
        let run = &self.current_run;
        let Some(baseline) = &run.earlier_baseline else { return false };
        if !self.is_match_option_omitted || !self.may_have_side_requests() {
            return false;
        }

        let has_count = run.request_kinds_taken_for_writes.is_empty();
        let mut sent_kinds = (0..self.simulator.calls()).map(|call| self.ledger().kind_of_call(call));
        let has_sent_counted_write = has_count && sent_kinds.any(|kind| baseline.write_kinds.contains(&kind));
        let has_stopped_before_key = baseline.has_sent_key && self.simulator.keys() == 0;
        baseline.has_counted_side_requests || (has_stopped_before_key && !has_sent_counted_write)
    }

    /// The mock payment API knows its writes, and MCP tools say whether they only read.
    pub(super) const fn may_have_side_requests(&self) -> bool {
        (self.upstream.is_some() || self.is_any_path) && !self.current_run.has_tool_call
    }

    /// The client may stop at its first request, so this starts with the routes of the run without a fault.
    pub(super) fn first_patterns(&self, routes: &Routes<'_>, options: &Options) -> BTreeSet<String> {
        // The mock payment API has no `--match`.
        if self.is_payment_mock() {
            return BTreeSet::new();
        }

        let baseline = self.current_run.earlier_baseline.as_ref();
        let mut patterns = baseline.map_or_default(|baseline| baseline.patterns.clone());
        // Ids without a digit give each request an endpoint of its own, and all of them one pattern.
        let calls = self.ledger().first_call_of_each_endpoint().filter(|index| *index < self.simulator.calls());
        for call in calls.take(ENDPOINTS_READ_MAX) {
            if patterns.len() < ROUTES_SHOWN_MAX {
                patterns.insert(routes.of_call(call).pattern(options));
            }
        }
        patterns
    }
}
