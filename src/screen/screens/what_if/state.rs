//! The list of "What if" questions, such as "the agent restarts", each with the way in which the run would then end.

use std::sync::Arc;

use rayon::prelude::*;
use retryscope_core::judgement::caveat;
use retryscope_core::model::circumstance::Rewording;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::sim::Simulator;
use retryscope_core::trace::Trace;
use retryscope_core::what_if::{NoRunReason, RunChange, WhatIfQuestion};

use crate::explain::what_if::answer::RunEnding;
use crate::explain::what_if::reason;
use crate::explain::wording::has_changed_call;
use crate::runs::grid::Grid;
use crate::runs::message_faults::MessageFaults;
use crate::runs::side_by_side::{Row, Runs};

#[derive(Debug)]
pub(crate) struct WhatIf {
    pub(crate) questions: QuestionList,
    /// The other faults that one message could have. Tab opens them, and they then cover the questions.
    pub(crate) message_faults: Option<MessageFaults>,
}

impl WhatIf {
    pub(crate) fn new(grid: &Grid, rewording: Option<&Rewording>, selected: usize) -> Self {
        Self { questions: QuestionList::new(grid, rewording, selected), message_faults: None }
    }

    /// The runs that are side by side on screen.
    pub(crate) fn runs(&self) -> &Runs {
        self.message_faults.as_ref().map_or(&self.questions.runs, |faults| &faults.runs)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct QuestionList {
    /// For each of [`WhatIfQuestion::ALL`], the changed run, or the reason why there is none.
    pub(crate) variations: Vec<Result<Variation, NoRunReason>>,
    pub(crate) selected: usize,
    /// The current run and the selected question's run, if there is one.
    pub(crate) runs: Runs,
    /// Why the selected question ends as it does, or why it has no run.
    pub(crate) reason: String,
    /// Tab leaves this list, and cycles through the run's messages to offer faults for each. This is the index of the
    /// message at which the cycle started, so that Tab can return to the list after one round.
    pub(crate) tab_cycle_start: usize,
}

/// The current run after the change that a question asks for.
#[derive(Clone, Debug)]
pub(crate) struct Variation {
    pub(crate) change: RunChange,
    pub(crate) spec: RunSpec,
    pub(crate) ending: RunEnding,
}

impl QuestionList {
    /// Simulates every question on the grid's current run, and selects one. Only the selected run is kept as a
    /// trace. `rewording` supplies the new words for the question about a reworded retry.
    pub(crate) fn new(grid: &Grid, rewording: Option<&Rewording>, selected: usize) -> Self {
        let variations =
            WhatIfQuestion::ALL.par_iter().map(|question| Variation::simulate(grid, *question, rewording)).collect();
        let runs = Runs::new(Vec::new(), 0);
        let mut list = Self { variations, selected, runs, reason: String::new(), tab_cycle_start: 0 };
        list.select(grid, selected);
        list
    }

    pub(crate) fn question(&self) -> WhatIfQuestion {
        WhatIfQuestion::ALL[self.selected]
    }

    pub(crate) fn variation(&self) -> Option<&Variation> {
        self.variations[self.selected].as_ref().ok()
    }

    /// How the run of the question at `index` ends.
    pub(crate) fn ending(&self, index: usize) -> Result<&RunEnding, NoRunReason> {
        self.variations[index].as_ref().map(|variation| &variation.ending).map_err(|no_run_reason| *no_run_reason)
    }

    /// Selects a question, and simulates its run again to get the trace.
    pub(crate) fn select(&mut self, grid: &Grid, index: usize) {
        self.selected = index;
        let original = grid.current_run();
        let comparable_original = self.variation().and_then(|variation| original_with_same_task(variation, original));
        let mut rows = vec![Row::of("original", "the original run", comparable_original.as_ref().unwrap_or(original))];

        self.reason = match &self.variations[index] {
            Ok(variation) => {
                // `Variation::simulate` has already run this spec, so it cannot fail now.
                let changed = Arc::new(variation.spec.simulate().expect("the same run was counted"));
                rows.push(Row::of("what if", "the changed run", &changed));
                match caveat::about_count(&changed) {
                    Some(caveat) => reason::of_caveat(caveat, &changed),
                    None => reason::of_run(self.question(), original, &changed),
                }
            }
            Err(no_run_reason) => reason::of_missing_run(*no_run_reason),
        };

        let selected_row = rows.len() - 1;
        self.runs = Runs::new(rows, selected_row);
    }
}

/// The original run, simulated again with the variation's task, so that the two runs on screen start alike.
///
/// For example, "What if the model rewords its retry?" adds a text argument to a task that has none. That alone changes
/// the first request's key, and the audience would blame the rewording for the difference.
///
/// Returns `None` if the tasks are the same already, or if the new task would change the original's outcome.
fn original_with_same_task(variation: &Variation, original: &Trace) -> Option<Arc<Trace>> {
    let task = &variation.spec.settings().task;
    if *task == original.scenario().task {
        return None;
    }
    let run = original.spec().edited(|scenario| scenario.task = task.clone()).simulate().ok()?;
    let has_same_outcomes = run.kinds() == original.kinds();
    has_same_outcomes.then(|| Arc::new(run))
}

impl Variation {
    fn simulate(grid: &Grid, question: WhatIfQuestion, rewording: Option<&Rewording>) -> Result<Self, NoRunReason> {
        let run = grid.current_run();
        let change = match question.change(run, &grid.circumstances(), rewording) {
            Err(NoRunReason::AlreadyTrue) if question == WhatIfQuestion::Rewording && !has_changed_call(run) => {
                return Err(NoRunReason::NoRetryToReword);
            }
            change => change?,
        };
        let spec = grid.spec_after(&change);
        let (tally, outcome) = spec.outcome_with(&mut Simulator::default()).map_err(|_| NoRunReason::TooLarge)?;
        // Finding a caveat or luck takes a full trace, so only runs with an honest outcome are checked. The others are
        // wrong anyway.
        let honest_run = if outcome.is_honest() { spec.simulate().ok() } else { None };
        let ending = RunEnding::new(spec.settings(), &tally, outcome, honest_run.as_ref().and_then(caveat::of_run));
        let ending = match honest_run {
            Some(changed) => ending.answering(question, run, &changed),
            None => ending,
        };
        Ok(Self { change, spec, ending })
    }
}
