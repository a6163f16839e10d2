//! The state of the Incidents screen. A *case* is a publicly reported incident, simulated as a run.

use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Text, gallery};
use retryscope_core::trace::Trace;

use crate::keys::step::{StepDirection, wrapping_step};

#[derive(Clone, Debug)]
pub(crate) struct Cases {
    /// Every case, regardless of the filter.
    pub all: Vec<Trace>,
    /// The kinds of fault, in order of first appearance.
    fault_kinds: Vec<Text>,
    /// The filter, as an index into `fault_kinds`. `None` lists every case.
    filter: Option<usize>,
    /// The index of the selected case among the listed ones.
    pub choice: usize,
}

impl Default for Cases {
    fn default() -> Self {
        let all: Vec<Trace> =
            gallery::cases().filter_map(|(_, scenario)| RunSpec::from_scenario(scenario).simulate().ok()).collect();
        let mut fault_kinds: Vec<Text> = Vec::new();
        for kind in all.iter().flat_map(kinds_of) {
            if !fault_kinds.contains(kind) {
                fault_kinds.push(kind.clone());
            }
        }
        Self { all, fault_kinds, filter: None, choice: 0 }
    }
}

fn kinds_of(case: &Trace) -> &[Text] {
    case.scenario().about.as_ref().map_or(&[], |about| &about.kinds)
}

impl Cases {
    /// The kind of fault by which the list is filtered, if any.
    pub(crate) fn fault_filter(&self) -> Option<&Text> {
        self.filter.map(|index| &self.fault_kinds[index])
    }

    pub(crate) fn listed(&self) -> impl Iterator<Item = &Trace> {
        let kind = self.fault_filter();
        self.all.iter().filter(move |case| kind.is_none_or(|kind| kinds_of(case).contains(kind)))
    }

    pub(crate) fn selected_run(&self) -> Option<&Trace> {
        self.listed().nth(self.choice)
    }

    /// Cycles the filter. The selected case stays selected if it is still listed.
    pub(crate) fn cycle_fault_filter(&mut self, direction: StepDirection) {
        let chosen = self.selected_run().map(|case| case.scenario().name.clone());

        // Position 0 of the cycle is "no filter", and the kinds follow from position 1.
        let position = self.filter.map_or(0, |index| index + 1);
        self.filter = wrapping_step(position, self.fault_kinds.len() + 1, direction).checked_sub(1);

        let index = self.listed().position(|case| Some(&case.scenario().name) == chosen.as_ref());
        self.choice = index.unwrap_or(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_case_is_listed_under_each_of_its_kinds_and_under_all() {
        let mut cases = Cases::default();
        cases.choice = cases.all.len() - 1;
        let mut listed = 0;
        for _ in 0..cases.fault_kinds.len() {
            cases.cycle_fault_filter(StepDirection::Forward);
            assert!(cases.selected_run().is_some(), "{:?}", cases.fault_filter());
            listed += cases.listed().count();
        }
        assert_eq!(listed, cases.all.iter().flat_map(kinds_of).count());
        cases.cycle_fault_filter(StepDirection::Forward);
        assert_eq!((cases.fault_filter(), cases.listed().count()), (None, cases.all.len()));
    }
}
