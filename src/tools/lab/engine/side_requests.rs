//! What a run shows about its *side requests*: the logins, searches and log lines that the lab takes for writes unless
//! `--match` leaves them out.

use retryscope_core::model::Text;
use retryscope_core::model::text::fit;

use super::attempts::RunEffects;
use super::state::EngineState;
use crate::evidence::{Assessment, Ledger};

const ROUTES_SHOWN_MAX: usize = 6;
const ROUTE_WIDTH_MAX: usize = 60;

#[derive(Clone, Debug, Default)]
pub(crate) struct SideRequests {
    /// The first few routes that were taken for writes, sorted and without their queries.
    pub routes: Vec<String>,
    /// Whether the lab took all routes for writes, because it has neither a count nor `--match`.
    pub are_taken_for_effects: bool,
    /// Whether a failure of this run may be due to a side request.
    pub may_spoil_run: bool,
    /// Whether the requests that look like defective retries may all be side requests.
    pub may_explain_defect: bool,
}

impl EngineState {
    pub(super) fn side_requests(&self, assessment: &Assessment, effects: RunEffects<'_>) -> SideRequests {
        let ledger = self.ledger();
        let routes = self.first_routes(ledger);
        if !self.may_have_side_requests() {
            return SideRequests { routes, ..SideRequests::default() };
        }

        let run = &self.current_run;
        let defective_retries = run.http_requests.suspicions.defective_retry_calls(effects);
        let has_spoiled_baseline = run.earlier_baseline.as_ref().is_some_and(|it| it.has_counted_side_requests);
        SideRequests {
            routes,
            are_taken_for_effects: !run.request_kinds_taken_for_writes.is_empty(),
            may_spoil_run: assessment.side_requests.may_spoil_run || has_spoiled_baseline,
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

    /// These come from the trace, in which secrets are masked.
    fn first_routes(&self, ledger: &Ledger) -> Vec<String> {
        let calls = ledger.first_call_of_each_endpoint().filter(|index| *index < self.simulator.calls());
        let mut routes = Vec::new();
        for index in calls.take(ROUTES_SHOWN_MAX) {
            let route = self.simulator.call_args(index + 1).map().get("tool").and_then(|route| route.as_str());
            let without_query = route.and_then(|route| route.split('?').next());
            routes.extend(without_query.map(|route| fit(&Text::new(route), ROUTE_WIDTH_MAX, "...")));
        }
        routes.sort_unstable();
        routes.dedup();
        routes
    }
}
