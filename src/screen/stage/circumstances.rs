//! The words that name the circumstances in force, such as a restart or a reworded retry.
//!
//! The circumstances apply to every run of the [grid](crate::runs::grid).

use ratatui::text::Line;
use retryscope_core::model::circumstance::Circumstance;
use retryscope_core::model::text::width;
use retryscope_core::trace::Trace;
use retryscope_core::trace::steps::{self, StepKind};
use retryscope_core::what_if::{has_error_after_first_effect, has_restart};

use crate::explain::wording;
use crate::frame::input::ViewInput;
use crate::frame::titles;
use crate::runs::grid::Cell;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{LineBuilder, best_fit};

/// The title of a run, such as `naive retry × lost-ack`. If the run has circumstances but no fault, it names only the
/// strategy.
pub(crate) fn run_name(input: &ViewInput<'_>) -> String {
    if input.grid.has_only_circumstances(&input.spec().base_scenario().fault) {
        titles::client_name(input, input.trace())
    } else {
        titles::run_name(input, input.trace())
    }
}

/// The circumstances as a clause that fits in `columns`. `None` if there are none.
///
/// It is the first of these forms that fits: all in full, all in brief, or the newest with a count of the others, as in
/// `the agent restarts, and 2 more`.
pub(crate) fn clause(input: &ViewInput<'_>, columns: usize) -> Option<String> {
    fitting_clause(input, columns, |circumstance| usual_clauses(input, circumstance))
}

/// `clauses_of` gives the full and the brief clause of one circumstance.
fn fitting_clause(
    input: &ViewInput<'_>,
    columns: usize,
    clauses_of: impl Fn(&Circumstance) -> [String; 2],
) -> Option<String> {
    let (full_clauses, brief_clauses): (Vec<String>, Vec<String>) =
        wording::simulated_circumstances(input.grid).iter().map(|circumstance| clauses_of(circumstance).into()).unzip();
    if full_clauses.is_empty() {
        return None;
    }

    // The oldest circumstances are omitted first, because the audience has just asked about the newest.
    let partial_lists =
        (1..brief_clauses.len()).map(|omitted| format!("{}, and {omitted} more", brief_clauses[omitted..].join(", ")));
    let complete_lists = [wording::join_with_and(&full_clauses), wording::join_with_and(&brief_clauses)];
    let forms: Vec<String> = complete_lists.into_iter().chain(partial_lists).collect();
    Some(best_fit(input.appearance, &forms, columns))
}

fn usual_clauses(input: &ViewInput<'_>, circumstance: &Circumstance) -> [String; 2] {
    let [_long, brief] = circumstance.kind().long_and_short_clause(&input.grid.base.task);
    [circumstance.describe_in(input.grid.current_spec().settings()), brief.to_owned()]
}

/// A circumstance is a rule, whose event need not happen: a run without a retry has nothing to reword. So this states
/// the event only if each of the `runs` has it, and otherwise says when it would happen.
fn clauses_about(runs: &[&Trace], input: &ViewInput<'_>, circumstance: &Circumstance) -> [String; 2] {
    let runs_with_event = runs.iter().filter(|run| has_happened(circumstance, run)).count();
    if !runs.is_empty() && runs_with_event == runs.len() {
        return usual_clauses(input, circumstance);
    }

    let clauses = match circumstance {
        // Without this, a hashed key would seem to have survived a rewording.
        Circumstance::Rewording(_) if !runs.is_empty() && runs_with_event == 0 => {
            ["the model has no retry to reword", "nothing is reworded"]
        }
        Circumstance::Rewording(_) => ["the model would reword a retry", "the model would reword"],
        Circumstance::Restart { .. } => ["an unfinished agent would restart", "the agent may restart"],
        Circumstance::ErrorAfterEffect => ["a 500 would follow the first effect", "a 500 may follow"],
        Circumstance::PersonDecides(after) => {
            let full = format!("a person would decide an unknown outcome after {}", after.human());
            return [full, "a person would decide".to_owned()];
        }
        _ => return usual_clauses(input, circumstance),
    };
    clauses.map(str::to_owned)
}

/// A sentence that begins with `start` and names the circumstances, such as `In each run, the agent restarts.` `None`
/// if there are no circumstances.
pub(crate) fn line(input: &ViewInput<'_>, start: &str, columns: usize) -> Option<Line<'static>> {
    fitting_line(input, start, columns, |circumstance| usual_clauses(input, circumstance))
}

/// Like [`line()`], above the picture of some `runs`. It states an event only if each of them has it.
pub(crate) fn line_about(runs: &[&Trace], input: &ViewInput<'_>, start: &str, columns: usize) -> Option<Line<'static>> {
    fitting_line(input, start, columns, |circumstance| clauses_about(runs, input, circumstance))
}

fn fitting_line(
    input: &ViewInput<'_>,
    start: &str,
    columns: usize,
    clauses_of: impl Fn(&Circumstance) -> [String; 2],
) -> Option<Line<'static>> {
    let spaces_and_full_stop = 3;
    let clause = fitting_clause(input, columns.saturating_sub(width(start) + spaces_and_full_stop), clauses_of)?;
    let line = LineBuilder::new(input.appearance).text(StyleRole::Text, format!(" {start} "));
    Some(line.text(StyleRole::WARNING, clause).text(StyleRole::Text, ".").into_line())
}

/// Whether the run has the event that a circumstance causes. A setting, such as a timeout, holds in every run.
fn has_happened(circumstance: &Circumstance, run: &Trace) -> bool {
    match circumstance {
        Circumstance::Rewording(_) => wording::has_changed_call(run),
        Circumstance::Restart { .. } => has_restart(run),
        Circumstance::ErrorAfterEffect => has_error_after_first_effect(run),
        Circumstance::PersonDecides(_) => {
            steps::all(run).iter().any(|step| matches!(step.kind, StepKind::PersonDecides { .. }))
        }
        _ => true,
    }
}

/// `In each run, a second agent starts after 40 s.`, for runs whose scenario lists further agents.
///
/// Without it, a headline such as "Under lost-ack, only …" would seem to be about the runs of the summary. An agent
/// that a circumstance adds is named with that circumstance.
pub(crate) fn further_agents_line(runs: &[&Trace], appearance: Appearance, columns: usize) -> Option<Line<'static>> {
    let simulated: Vec<&Trace> = runs.iter().copied().filter(|run| run.observed().is_none()).collect();
    let others = &simulated.iter().map(|run| &run.spec().base_scenario().others).min_by_key(|others| others.len())?[..];
    let each_run = if simulated.len() < runs.len() { "simulated run" } else { "run" };

    let wordings = match others {
        [] => return None,
        [second] => {
            let start = if second.starts_at.is_zero() {
                "at the same time".to_owned()
            } else {
                format!("after {}", second.starts_at.human())
            };
            vec![
                format!("In each {each_run}, a second agent starts {start}."),
                format!("Each {each_run} has a second agent."),
            ]
        }
        several => vec![format!("Each {each_run} has {} further agents.", several.len())],
    };
    let text = best_fit(appearance, &wordings, columns.saturating_sub(1));
    Some(Line::styled(format!(" {text}"), appearance.style(StyleRole::WARNING)))
}

/// `The arguments change only in the retry of run 2.`, for runs that are shown side by side.
///
/// A strategy can have a `drift`: other arguments that it sends on a retry. Unlike the circumstance of a rewording,
/// that applies to one run only, so the viewer has to be told.
pub(crate) fn changed_arguments_line(input: &ViewInput<'_>, columns: usize) -> Option<Line<'static>> {
    let grid = input.grid;
    let changes_arguments = |index: &usize| {
        grid.strategies[*index].drift.is_some()
            && grid.run(Cell { strategy: *index, ..grid.chosen }).is_some_and(|run| wording::has_changed_call(run))
    };
    let run_numbers: Vec<String> =
        (0..grid.strategies.len()).filter(changes_arguments).map(|index| (index + 1).to_string()).collect();
    // With a rewording, the model changes the arguments in every run, so "only" would be wrong.
    if run_numbers.is_empty() || grid.has_rewording() {
        return None;
    }
    let subject = if run_numbers.len() == 1 { "the retry of run" } else { "the retries of runs" };
    let sentence = format!(" The arguments change only in {subject} {}.", wording::join_with_and(&run_numbers));
    Some(LineBuilder::new(input.appearance).truncated_text(StyleRole::WARNING, &sentence, columns).into_line())
}
