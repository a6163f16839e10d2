//! Facts about a grid of runs that the Summary screen states beside its table.
//!
//! For example, the agent reports "completed" in all 16 standard runs, even in those that charge the customer twice.

use retryscope_core::internal::circumstance::CircumstanceKind;
use retryscope_core::internal::spec::Policy;
use retryscope_core::model::Fault;
use retryscope_core::sim::Simulator;
use retryscope_core::trace::{OutcomeKind, Report, Tally};

use super::Grid;

impl Grid {
    /// The outcomes of a hashed and of a pinned key, if a response is lost and the model rewords its retry.
    pub(crate) fn hashed_and_pinned_outcomes(&self) -> Option<&[(Tally, OutcomeKind); 2]> {
        self.hashed_and_pinned_outcomes.get_or_init(|| self.simulate_reworded_retry()).as_ref()
    }

    fn simulate_reworded_retry(&self) -> Option<[(Tally, OutcomeKind); 2]> {
        let lost_response = self.spec_without_circumstances(self.chosen).with_fault(Fault::preset("lost-ack")?);
        let reworded = lost_response.edited(|parts| {
            parts.add_circumstance(CircumstanceKind::Rewording.with_default_options(&parts.base_scenario));
        });
        let hashed = reworded.edited(|parts| parts.set_policy(Policy::hashed_key_preset()));
        // Unlike `set_policy`, this also derives the pinned key's material arguments from the run.
        let pinned_key_strategy = &Policy::pinned_key_preset().strategy;
        let pinned = reworded.with_strategy_adding_record(pinned_key_strategy);

        let [hashed, pinned] = [hashed, pinned].map(|run| run.outcome_with(&mut Simulator::default()).ok());
        Some([hashed?, pinned?])
    }

    /// The status that the agent reports in every run, such as "completed" in the 16 runs. `None` if the reports
    /// differ, if one is missing, or if there are several agents.
    pub(crate) fn common_report(&self) -> Option<Report> {
        let mut reports = self.outcomes.iter().map(|outcome| {
            let (tally, _) = outcome.as_ref()?;
            let [first_agents_report, ..] = tally.reports;
            first_agents_report
        });
        let first = reports.next().flatten()?;
        let has_one_agent = self.current_run().agents().len() == 1;
        (has_one_agent && reports.all(|report| report == Some(first))).then_some(first)
    }
}
