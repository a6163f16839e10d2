//! Compare's headline, which says which runs are right.
//!
//! For example: `Under late-commit, only "pinned key" ends with exactly one charge.` The functions share two phrases:
//! `all` is like "4 runs", and `once` is like "exactly one charge".

use retryscope_core::internal::judgement::{self, Judgement};
use retryscope_core::model::Fault;
use retryscope_core::model::text::capital;
use retryscope_core::search::fix::is_unsafe;
use retryscope_core::trace::OutcomeKind;

use crate::explain::wording::{self, listed};
use crate::frame::input::ViewInput;
use crate::runs::side_by_side::Row;
use crate::screens::compare::state::{Compare, CompareBy};
use crate::stage::comparison;

/// The most runs that a headline names.
const NAMED_MAX: usize = 3;

/// A run that can be judged.
struct Judged<'a> {
    /// Its number on screen.
    number: usize,
    row: &'a Row,
    kind: OutcomeKind,
}

/// Which runs are right or wrong or, before their end, how many have a duplicate. It speaks only of these runs.
pub(super) fn headline(input: &ViewInput<'_>, compare: &Compare) -> String {
    let runs = &compare.runs;
    if input.clock.at < input.clock.end {
        let duplicated = runs.traces().filter(|trace| comparison::scene(input, trace).world.is_duplicate()).count();
        let all = runs.traces().count();
        return match duplicated {
            0 => "No run has a duplicate so far.".to_owned(),
            1 => format!("1 of the {all} runs has a duplicate so far."),
            _ => format!("{duplicated} of the {all} runs have a duplicate so far."),
        };
    }

    let judged: Vec<Judged<'_>> = (1..)
        .zip(&runs.rows)
        .filter_map(|(number, row)| Some(Judged { number, row, kind: judgement::of_run(row.trace.as_deref()?)? }))
        .collect();
    let scenario = input.trace().scenario();
    let per_task = if scenario.tasks().len() > 1 { " per task" } else { "" };
    let once = format!("exactly one {}{per_task}", scenario.task.effect().noun);
    let qualifier = if judged.len() < runs.rows.len() { " judged" } else { "" };
    let all = format!("{}{qualifier} runs", judged.len());
    if compare.by == CompareBy::Faults {
        return of_faults(&judged, &all, &once);
    }

    let fault = &input.grid.faults[compare.base().fault];
    let condition = match (fault.plan.is_empty(), input.grid.has_circumstances()) {
        (true, false) => "Without a fault".to_owned(),
        // The next line names the circumstances.
        (true, true) => "In this case".to_owned(),
        (false, _) => format!("Under {}", name_of(fault)),
    };

    // "Only run 4 ends with exactly one charge" would be false if another run charged once, but reported "failed" or
    // "unknown". So that wording needs every run to be right or *unsafe*: a duplicate, or a false "completed".
    let is_count_enough = |run: &Judged<'_>| run.kind == OutcomeKind::Right || is_unsafe(run.kind);
    if judged.len() == runs.rows.len() && judged.iter().all(is_count_enough) {
        format!("{condition}, {}.", which_are_right(&judged, &all, &once))
    } else {
        format!("{condition}, {}.", which_go_wrong(&judged, &all, &once))
    }
}

/// The fault that all runs share, in words that can follow "under".
pub(super) fn name_of(fault: &Fault) -> String {
    if wording::is_named(fault) { fault.name.to_string() } else { "the same fault".to_owned() }
}

fn with_judgement<'a, 'b>(runs: &'a [Judged<'b>], judgement: Judgement) -> Vec<&'a Judged<'b>> {
    runs.iter().filter(|run| Judgement::of(run.kind) == judgement).collect()
}

fn numbers(runs: &[&Judged<'_>]) -> String {
    listed(&runs.iter().map(|run| run.number.to_string()).collect::<Vec<_>>())
}

fn of_faults(runs: &[Judged<'_>], all: &str, once: &str) -> String {
    let wrong = with_judgement(runs, Judgement::Wrong);
    let name = |run: &&Judged<'_>| match &run.row.trace {
        Some(trace) if !wording::is_named(&trace.scenario().fault) => format!("the fault of run {}", run.number),
        _ => run.row.subject.clone(),
    };
    match wrong.len() {
        1..=NAMED_MAX => {
            format!("This strategy goes wrong under {}.", listed(&wrong.iter().map(name).collect::<Vec<_>>()))
        }
        _ => format!("{}.", capital(&which_go_wrong(runs, all, once))),
    }
}

fn which_are_right(runs: &[Judged<'_>], all: &str, once: &str) -> String {
    let right = with_judgement(runs, Judgement::Right);
    match right[..] {
        [] => format!("none of the {all} ends with {once}"),
        _ if right.len() == runs.len() => format!("all {all} end with {once}"),
        [only] => format!("only \"{}\" ends with {once}", only.row.name),
        _ if right.len() <= NAMED_MAX => format!("only runs {} end with {once}", numbers(&right)),
        _ => format!("{} of the {all} end with {once}", right.len()),
    }
}

fn which_go_wrong(runs: &[Judged<'_>], all: &str, once: &str) -> String {
    let wrong = with_judgement(runs, Judgement::Wrong);
    let mut honest = Vec::new();
    for (kind, report) in [(OutcomeKind::HonestUnknown, "unknown"), (OutcomeKind::HonestFailure, "failed")] {
        match runs.iter().filter(|run| run.kind == kind).count() {
            0 => {}
            1 => honest.push(format!("1 reports \"{report}\"")),
            count => honest.push(format!("{count} report \"{report}\"")),
        }
    }

    let failures = runs.iter().filter(|run| run.kind == OutcomeKind::HonestFailure).count();
    match wrong[..] {
        [] if runs.is_empty() => "no run can be judged".to_owned(),
        [] if honest.is_empty() => format!("all {all} end with {once}"),
        // A true report of "failed" is not judged wrong. But the task is not done, so avoid "none goes wrong".
        [] if failures == runs.len() => format!("all {all} fail to do the task, and report that"),
        [] if failures > 0 => format!("no run has a duplicate, but {}", listed(&honest)),
        [] => format!("none of the {all} goes wrong, but {}", listed(&honest)),
        [only] => format!("run {} goes wrong", only.number),
        _ if wrong.len() == runs.len() => format!("all {all} go wrong"),
        _ if wrong.len() <= NAMED_MAX => format!("runs {} go wrong", numbers(&wrong)),
        _ => format!("{} of the {all} go wrong", wrong.len()),
    }
}
