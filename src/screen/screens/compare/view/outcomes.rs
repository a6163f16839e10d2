//! Compare's headline, which says which runs are right.
//!
//! For example: `Under late-commit, only "pinned key" ends with exactly one charge.`
//!
//! A run is *right* if it has one effect and reports that, and *wrong* if it has a duplicate or a false report. A run
//! that truthfully reports "failed" or "unknown" is neither: it is *honest*. Some runs cannot be judged at all, such as
//! a recording that shows too little.
//!
//! Compare can also show one strategy under several faults: `This strategy goes wrong under lost-ack and redelivery.`

use retryscope_core::judgement::{self, Judgement};
use retryscope_core::model::Fault;
use retryscope_core::model::text::capital;
use retryscope_core::search::fix::is_unsafe;
use retryscope_core::trace::OutcomeKind;

use crate::explain::wording::{self, join_with_and};
use crate::frame::input::ViewInput;
use crate::runs::grid::Grid;
use crate::runs::side_by_side::{Row, Runs};
use crate::screens::compare::state::{Compare, CompareBy};
use crate::stage::comparison;

/// The most runs that a headline names.
const NAMED_MAX: usize = 3;

/// The runs that can be judged, with the phrases that every sentence about them uses.
struct Outcomes<'a> {
    runs: Vec<JudgedRun<'a>>,
    /// Such as "4 runs", or "3 judged runs" if one is left out.
    run_count_phrase: String,
    /// Such as "exactly one charge".
    one_effect: String,
}

struct JudgedRun<'a> {
    /// Its number on screen.
    number: usize,
    row: &'a Row,
    kind: OutcomeKind,
}

/// Says which runs are right or wrong. While they still play, it counts their duplicates instead.
pub(super) fn headline(input: &ViewInput<'_>, compare: &Compare) -> String {
    if input.clock.at < input.clock.end {
        return duplicates_so_far(input, &compare.runs);
    }
    let outcomes = Outcomes::new(input, &compare.runs);
    if compare.by == CompareBy::Faults {
        return outcomes.headline_about_faults(input.grid);
    }

    let fault = &input.grid.faults[compare.base().fault];
    let condition = if !fault.plan.is_empty() {
        format!("Under {}", shared_fault_name(fault))
    } else if input.grid.has_circumstances() {
        // The line below the headline names the circumstances.
        "In this case".to_owned()
    } else {
        "Without a fault".to_owned()
    };

    // "Only run 4 ends with exactly one charge" needs proof that the other runs have several charges, or none.
    let all_are_judged = outcomes.runs.len() == compare.runs.rows.len();
    let mut other_runs = outcomes.runs.iter().filter(|run| run.kind != OutcomeKind::Right);
    // `is_unsafe` means a duplicate or a false success. The latter has no charge, or a single unintended one.
    let has_one_charge =
        |run: &JudgedRun<'_>| run.row.trace.as_ref().is_some_and(|it| it.unintended_success().is_some());
    let others_have_wrong_count = other_runs.all(|run| is_unsafe(run.kind) && !has_one_charge(run));
    if all_are_judged && others_have_wrong_count {
        format!("{condition}, {}.", outcomes.which_are_right())
    } else {
        // Another run may have charged once too, and then reported "failed" or "unknown".
        format!("{condition}, {}.", outcomes.which_go_wrong())
    }
}

fn duplicates_so_far(input: &ViewInput<'_>, runs: &Runs) -> String {
    let duplicated = runs.traces().filter(|trace| comparison::scene(input, trace).snapshot.is_duplicate()).count();
    let total = runs.traces().count();
    match duplicated {
        0 => "No run has a duplicate so far.".to_owned(),
        1 => format!("1 of the {total} runs has a duplicate so far."),
        _ => format!("{duplicated} of the {total} runs have a duplicate so far."),
    }
}

/// The fault that all runs share, in words that can follow "under".
pub(super) fn shared_fault_name(fault: &Fault) -> String {
    if wording::is_named(fault) { fault.name.to_string() } else { "the same fault".to_owned() }
}

impl<'a> Outcomes<'a> {
    fn new(input: &ViewInput<'_>, compared: &'a Runs) -> Self {
        let runs: Vec<JudgedRun<'_>> = (1..)
            .zip(&compared.rows)
            .filter_map(|(number, row)| {
                Some(JudgedRun { number, row, kind: judgement::outcome_of_run(row.trace.as_deref()?)? })
            })
            .collect();
        let qualifier = if runs.len() < compared.rows.len() { " judged" } else { "" };
        let run_count_phrase = format!("{}{qualifier} runs", runs.len());

        let scenario = input.trace().scenario();
        let per_operation = if scenario.tasks().len() > 1 { " per operation" } else { "" };
        let one_effect = format!("exactly one {}{per_operation}", scenario.task.effect().noun);
        Self { runs, run_count_phrase, one_effect }
    }

    /// Names the faults under which the strategy goes wrong. It speaks of runs instead if there are no such faults or
    /// too many, or if the circumstances alone make a run go wrong.
    fn headline_about_faults(&self, grid: &Grid) -> String {
        let wrong = self.with_judgement(Judgement::Wrong);
        let mut wrong_cells = wrong.iter().filter_map(|run| run.row.cell);
        let needs_no_fault = wrong_cells.any(|cell| grid.has_only_circumstances(&grid.faults[cell.fault]));
        if wrong.is_empty() || wrong.len() > NAMED_MAX || needs_no_fault {
            return format!("{}.", capital(&self.which_go_wrong()));
        }
        let faults: Vec<String> = wrong.into_iter().map(fault_name).collect();
        format!("This strategy goes wrong under {}.", join_with_and(&faults))
    }

    /// For example, "only runs 3 and 4 end with exactly one charge". This implies that no other run does.
    fn which_are_right(&self) -> String {
        let Self { runs, run_count_phrase, one_effect } = self;
        let right = self.with_judgement(Judgement::Right);
        match right.len() {
            0 => format!("none of the {run_count_phrase} ends with {one_effect}"),
            count if count == runs.len() => format!("all {run_count_phrase} end with {one_effect}"),
            1 => format!("only \"{}\" ends with {one_effect}", right[0].row.name),
            2..=NAMED_MAX => format!("only runs {} end with {one_effect}", listed_numbers(&right)),
            count => format!("{count} of the {run_count_phrase} end with {one_effect}"),
        }
    }

    /// For example, "runs 1 and 2 go wrong". Unlike [`Self::which_are_right`], this implies no count for the others.
    fn which_go_wrong(&self) -> String {
        let Self { runs, run_count_phrase, .. } = self;
        let wrong = self.with_judgement(Judgement::Wrong);
        match wrong.len() {
            0 => self.clause_without_wrong_runs(),
            1 => format!("run {} goes wrong", wrong[0].number),
            count if count == runs.len() => format!("all {run_count_phrase} go wrong"),
            2..=NAMED_MAX => format!("runs {} go wrong", listed_numbers(&wrong)),
            count => format!("{count} of the {run_count_phrase} go wrong"),
        }
    }

    fn clause_without_wrong_runs(&self) -> String {
        let Self { runs, run_count_phrase, one_effect } = self;
        if runs.is_empty() {
            return "no run can be judged".to_owned();
        }

        let unknowns = runs.iter().filter(|run| run.kind == OutcomeKind::HonestUnknown).count();
        let failures = runs.iter().filter(|run| run.kind == OutcomeKind::HonestFailure).count();
        let mut honest_reports = Vec::new();
        for (count, report) in [(unknowns, "unknown"), (failures, "failed")] {
            match count {
                0 => {}
                1 => honest_reports.push(format!("1 reports \"{report}\"")),
                _ => honest_reports.push(format!("{count} report \"{report}\"")),
            }
        }
        if honest_reports.is_empty() {
            return format!("all {run_count_phrase} end with {one_effect}");
        }

        // A true report of "failed" is not judged wrong. But the task is not done, so avoid "none goes wrong".
        if failures == runs.len() {
            format!("all {run_count_phrase} fail to do the task, and report that")
        } else if failures > 0 {
            format!("no run has a duplicate, but {}", join_with_and(&honest_reports))
        } else {
            format!("none of the {run_count_phrase} goes wrong, but {}", join_with_and(&honest_reports))
        }
    }

    fn with_judgement(&self, judgement: Judgement) -> Vec<&JudgedRun<'a>> {
        self.runs.iter().filter(|run| Judgement::of_outcome(run.kind) == judgement).collect()
    }
}

fn fault_name(run: &JudgedRun<'_>) -> String {
    let is_unnamed = run.row.trace.as_ref().is_some_and(|trace| !wording::is_named(&trace.scenario().fault));
    // `subject` is the row's name, worded for use in a sentence.
    if is_unnamed { format!("the fault of run {}", run.number) } else { run.row.subject.clone() }
}

fn listed_numbers(runs: &[&JudgedRun<'_>]) -> String {
    join_with_and(&runs.iter().map(|run| run.number.to_string()).collect::<Vec<_>>())
}
