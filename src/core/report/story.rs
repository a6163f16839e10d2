//! The output of `retryscope run`: one run narrated in plain lines.
//!
//! It is meant to work with screen readers, so nothing depends on column alignment.
//!
//! ```text
//! Fault: lost-ack: call 1: the response is lost.                   the settings
//! 00:02 network: Response 1 is lost. The agent will never see it.  the events
//! Ledger: 2 charges.                                               the ledger, with a line for each charge
//! The agent reported at 00:35: completed.                          the reports
//! Verdict: duplicate: the task took effect 2 times instead of once.
//! Outcome: quiet duplicate. The agent reports success, so the extra charge goes unnoticed.
//! ```

use std::fmt::{self, Write};

use super::gateway::narration_with_screen_names;
use super::{build_string, truncated_name};
use crate::judgement::{self, caveat};
use crate::model::Time;
use crate::model::task::Name;
use crate::model::text::capital;
use crate::sim::details::topics::{Topic, by_topic};
use crate::trace::steps::{self, HarnessStep, StepKind};
use crate::trace::story::Actor;
use crate::trace::world::Charge;
use crate::trace::{Event, OutcomeKind, Trace, Verdict};

/// Whether each event's line starts with its time or with a number.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Order {
    Times,
    /// For a run that has no timestamps.
    Numbers,
}

impl Order {
    /// The words that give a time within a sentence: ` at 00:02`.
    fn time_suffix(self, time: Time) -> String {
        if self == Self::Times { format!(" at {time}") } else { String::new() }
    }
}

/// The settings, the events and the result.
pub fn text(run: &Trace) -> String {
    text_in_order(run, Order::Times)
}

/// Like [`text`], with numbered events, for a run that has no timestamps.
pub fn numbered(run: &Trace) -> String {
    text_in_order(run, Order::Numbers)
}

fn text_in_order(run: &Trace, order: Order) -> String {
    build_string(|out| {
        write_settings(out, run)?;
        write_events(out, run, order)?;
        write_ledger(out, run, order)?;
        write_reports(out, run, order)?;
        if run.unknown_verdict_reason().is_some() {
            return writeln!(out, "Verdict: not known.");
        }
        write_verdicts(out, run)?;
        write_outcomes(out, run)
    })
}

/// The run's details, except for the outcome, which is printed last.
fn write_settings(out: &mut impl Write, run: &Trace) -> fmt::Result {
    let mut heading = "";
    // Include the details that give away how the run ends, such as the fault.
    let includes_spoilers = true;
    for (topic, text) in by_topic(run, includes_spoilers).into_iter().filter(|(topic, _)| *topic != Topic::Outcome) {
        // A continued topic repeats the heading of the line before it.
        if topic != Topic::Continued {
            heading = topic.heading();
        }
        writeln!(out, "{heading}: {text}")?;
    }
    writeln!(out)
}

/// A line for each event. The harness's steps, such as saving a key, are a separate list, and are merged in.
fn write_events(out: &mut impl Write, run: &Trace, order: Order) -> fmt::Result {
    let mut number = 0;
    let mut write = |at: Time, text: String| {
        number += 1;
        match order {
            Order::Times => writeln!(out, "{at} {text}"),
            Order::Numbers => writeln!(out, "{number}. {text}"),
        }
    };

    let mut steps = steps::all(run).iter().peekable();
    for (index, event) in run.events().iter().enumerate() {
        while let Some(step) = steps.next_if(|step| step.events_before as usize <= index) {
            if let Some(text) = step_narration(run, step) {
                write(step.at, text)?;
            }
        }
        write(event.at, event_narration(run, event))?;
    }
    writeln!(out)
}

/// The actor and the sentence of a harness's step. `None` if the line of an event already describes that step.
fn step_narration(run: &Trace, step: &HarnessStep) -> Option<String> {
    let returns_stored_result = matches!(step.kind, StepKind::ReturnsStoredResult(_));
    if returns_stored_result {
        return None;
    }

    let clause = step.present_tense_clause(run)?;
    let sentence = if run.agents().len() > 1 { format!("For {}, {clause}", step.agent) } else { capital(&clause) };
    let is_person = matches!(step.kind, StepKind::WaitsForPerson(_) | StepKind::PersonDecides { .. });
    Some(format!("{}: {sentence}.", if is_person { "person" } else { "agent" }))
}

/// One event: its time, actor and narration.
pub fn line(trace: &Trace, event: &Event) -> String {
    format!("{} {}", event.at, event_narration(trace, event))
}

fn event_narration(trace: &Trace, event: &Event) -> String {
    // Use the same words as the walkthrough's screens, such as "conflict" for a 409.
    let (actor, sentence) = narration_with_screen_names(trace, event);
    let actor = match actor {
        Actor::Wire => "network",
        Actor::World => "run",
        other => other.word(),
    };
    format!("{actor}: {sentence}")
}

fn write_ledger(out: &mut impl Write, run: &Trace, order: Order) -> fmt::Result {
    if !run.knows_ledger() && run.ledger().is_empty() {
        return writeln!(out, "Ledger: not known. It was not observed.");
    }

    let charges_by_task = run.tally().charged_each(run.scenario()).into_iter().zip(run.scenario().tasks());
    let counts = charges_by_task
        .map(|(charges, task)| task.effect().counted(charges) + &task_suffix(run, "for", &task.id))
        .collect::<Vec<_>>()
        .join(", ");
    let qualifier = if run.knows_ledger() { "" } else { "at least " };
    writeln!(out, "Ledger: {qualifier}{counts}.")?;
    for charge in run.ledger() {
        writeln!(out, "{}", ledger_entry(run, charge, order))?;
    }
    Ok(())
}

fn write_reports(out: &mut impl Write, run: &Trace, order: Order) -> fmt::Result {
    let agents = run.agent_results();
    for agent in &agents {
        let name = if agents.len() == 1 { "the agent".to_owned() } else { agent.whose() };
        match agent.report {
            Some((at, report)) => writeln!(out, "{} reported{}: {report}.", capital(&name), order.time_suffix(at))?,
            // A recording of a real client may not show its report.
            None if run.misses_report() => writeln!(out, "The status that {name} reported is not known.")?,
            None => writeln!(out, "{} reported nothing.", capital(&name))?,
        }
    }
    Ok(())
}

/// A line for each task, which says how often it took effect.
fn write_verdicts(out: &mut impl Write, run: &Trace) -> fmt::Result {
    // A recording of a real client can have more tasks than its scenario lists. One verdict then covers all of them.
    let (each_task, some_task) = if run.has_more_tasks() { ("each task", "a task") } else { ("the task", "the task") };

    for task in run.task_results() {
        let has_other_arguments = run.unintended_charges().any(|charge| run.task_of(charge.agent).id == *task.id);
        let meaning = match task.verdict() {
            // A request was still in flight when the simulation stopped.
            Verdict::ExactlyOnce if caveat::late_request(run).is_some() => {
                format!("{each_task} took effect once so far")
            }
            Verdict::ExactlyOnce if has_other_arguments => {
                format!("{each_task} took effect once, but with other arguments")
            }
            Verdict::ExactlyOnce => format!("{each_task} took effect once, as intended"),
            Verdict::Duplicate => {
                format!("{some_task} took effect {} times instead of once", task.charges)
            }
            Verdict::Missing => format!("{some_task} never took effect"),
        };
        writeln!(out, "Verdict{}: {}: {meaning}.", task_suffix(run, "of", task.id), task.verdict().name())?;
    }
    Ok(())
}

/// A line for each agent, which compares its report with the ledger. A single agent that is right needs none.
fn write_outcomes(out: &mut impl Write, run: &Trace) -> fmt::Result {
    // A recording may lack the agent's report. The outcome then reads like "duplicate; the report is not known".
    if let Some(outcome) = run.incomplete_outcome() {
        return writeln!(out, "Outcome: {outcome}.");
    }

    let effect = run.scenario().task.effect();
    let agents = judgement::agent_results(run);
    for (agent_id, agent) in run.agents().zip(&agents) {
        let Some(kind) = agent.kind else { continue };
        if agents.len() == 1 && kind == OutcomeKind::Right {
            continue;
        }

        let whose = match agents.len() {
            1 if run.has_more_tasks() => " of the worst task".to_owned(),
            1 => String::new(),
            _ => format!(" of {}", agent.whose()),
        };
        let meaning = if kind == OutcomeKind::QuietDuplicate {
            format!("The agent reports success, so the extra {} goes unnoticed.", effect.noun)
        } else if kind == OutcomeKind::FalseSuccess && run.tally().is_only_charge_unintended(run.task_id_of(agent_id)) {
            format!("The agent reports success, but the {} is not the one that was intended.", effect.noun)
        } else {
            effect.substitute_nouns(kind.meaning())
        };
        writeln!(out, "Outcome{whose}: {kind}. {meaning}")?;
    }
    Ok(())
}

/// A suffix that names the task, as in ` for invoice-7`. Empty if there is only one task.
fn task_suffix(run: &Trace, preposition: &str, task: &Name) -> String {
    if run.scenario().tasks().len() == 1 { String::new() } else { format!(" {preposition} {}", truncated_name(task)) }
}

/// For example, `ch_1 at 00:02: acme, $49.00, no idempotency key.`
fn ledger_entry(run: &Trace, charge: &Charge, order: Order) -> String {
    let effect = run.task_of(charge.agent).effect();
    let id = run.effect_id(charge.id);
    if charge.task.is_none() {
        return format!("{id} (pre-existing){}.", effect.args_suffix(run.args_of(charge)));
    }

    let mut details = effect.argument_texts(run.args_of(charge));
    let key = match charge.key {
        None => "no idempotency key".to_owned(),
        Some(key) => format!("idempotency key {}", run.key_text(key)),
    };
    details.push(key);
    let for_task = task_suffix(run, "for", &run.task_of(charge.agent).id);
    format!("{id}{}{for_task}: {}.", order.time_suffix(charge.at), details.join(", "))
}
