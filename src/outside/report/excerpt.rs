//! The few lines of a failing run that prove a verdict.
//!
//! A *moment* is a time at which something happens, and gets one line. The *proof* is the events that show the harm.

use std::collections::BTreeMap;

use retryscope_core::internal::caveat;
use retryscope_core::internal::names::named_sentence;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self, StepKind};
use retryscope_core::model::Time;
use retryscope_core::model::text::capital;
use retryscope_core::search::safety::Failure;
use retryscope_core::trace::story::headline;
use retryscope_core::trace::{Event, EventKind, OutcomeKind, Trace};

use super::outline::{Cut, Outline};

/// With this many, the verdict, the run and the fix fit in 20 lines.
const MOMENTS_MAX: usize = 7;
/// The start, the end, the two moments of the proof, and one cause.
const MOMENTS_MIN: usize = 5;
/// The most events that a line narrates, beside those of the proof.
const EVENTS_MAX: usize = 3;

/// Why a moment matters. If a run has too many, the last kinds are left out first. Its start always stays.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    Proof,
    LastReport,
    Cause,
    Effect,
    Response,
    Attempt,
    Timeout,
}

/// Adds what goes wrong, followed by the run's main moments.
pub(super) fn add_example(report: &mut Outline, failure: &Failure) {
    report.blank();
    report.line(format!("Example: {}.", failure.describe()));
    if let Ok(run) = failure.spec().simulate() {
        add_run(report, &run, failure.counterexample.kind);
    }
}

/// Adds one indented line for each of the main moments of a run with the outcome `harm`.
pub(super) fn add_run(report: &mut Outline, run: &Trace, harm: OutcomeKind) {
    let proof = proof(run, harm);
    let harm_alone = proof.last().map(|event| format!("  {}  {}", event.at, named_sentence(run, event)));
    report
        .lines(lines(run, &proof, MOMENTS_MAX))
        .or(Cut::MinorMoments, lines(run, &proof, MOMENTS_MIN))
        .or(Cut::Moments, harm_alone);
}

/// At most two events that prove the outcome. The last is the one that does the harm.
fn proof(run: &Trace, harm: OutcomeKind) -> Vec<&Event> {
    let events = run.events();
    let Some((agent, _)) = run.agents().zip(run.kinds()).find(|(_, kind)| *kind == harm) else {
        // The counts are right, so an effect has the wrong arguments.
        let wrong = caveat::other_arguments(run);
        return events
            .iter()
            .filter(|event| matches!(event.what, EventKind::Committed { charge, .. } if Some(charge) == wrong))
            .collect();
    };

    let own_task = run.task_id_of(agent);
    let effects =
        events.iter().filter(|event| matches!(event.what, EventKind::Committed { task, .. } if task == own_task));
    let mut proof: Vec<&Event> = effects.take(2).collect();
    // Two effects prove a duplicate. With fewer, the proof is the agent's report, after the only effect or after the
    // event that made the agent believe in one.
    if proof.is_empty() {
        proof.extend(events.iter().rfind(|event| event.agent == agent && suggests_effect(event)));
    }
    if proof.len() < 2 {
        proof.extend(events.iter().rfind(|event| event.agent == agent && matches!(event.what, EventKind::Reported(_))));
    }
    proof
}

/// Whether the event can make an agent believe in an effect.
const fn suggests_effect(event: &Event) -> bool {
    matches!(event.what, EventKind::Replayed { .. } | EventKind::Read { found: Some(_), .. } | EventKind::Remembered)
}

fn lines(run: &Trace, proof: &[&Event], most: usize) -> Vec<String> {
    let mut moments = moments(run);
    moments.extend(proof.iter().map(|event| (event.at, Importance::Proof)));

    let mut moments = Vec::from_iter(moments);
    let is_shortened = moments.len() > most;
    moments.sort_by_key(|(at, importance)| (*at != Time::ZERO, *importance));
    moments.truncate(most);
    moments.sort_unstable();

    let width = moments.iter().map(|(at, _)| at.to_string().len()).max().unwrap_or(0);
    let line = |(at, _): (Time, _)| format!("  {:>width$}  {}", at.to_string(), narration(run, proof, at));
    let mut lines: Vec<String> = moments.into_iter().map(line).collect();
    if is_shortened {
        lines.push("  (Other events are left out.)".to_owned());
    }
    lines
}

fn moments(run: &Trace) -> BTreeMap<Time, Importance> {
    let events = run.events().iter().filter_map(|event| Some((event.at, importance(event)?)));
    let decisions = decisions(run).map(|step| (step.at, Importance::Cause));
    let last_report = run.events().iter().rfind(|event| matches!(event.what, EventKind::Reported(_)));

    let mut moments = BTreeMap::new();
    for (at, importance) in events.chain(decisions).chain(last_report.map(|event| (event.at, Importance::LastReport))) {
        let known = moments.entry(at).or_insert(importance);
        *known = importance.min(*known);
    }
    moments
}

const fn importance(event: &Event) -> Option<Importance> {
    Some(match event.what {
        EventKind::HarnessCrashed { .. } | EventKind::ServiceCrashed { .. } | EventKind::Remembered => {
            Importance::Cause
        }
        EventKind::Committed { .. } | EventKind::Reported(_) => Importance::Effect,
        EventKind::Failed { .. }
        | EventKind::Refused { .. }
        | EventKind::Replayed { .. }
        | EventKind::Read { .. }
        | EventKind::ReadFailed { .. } => Importance::Response,
        EventKind::AttemptStarted { .. } | EventKind::Resending { .. } => Importance::Attempt,
        EventKind::TimedOut { .. } | EventKind::LookupTimedOut { .. } => Importance::Timeout,
        _ => return None,
    })
}

fn decisions(run: &Trace) -> impl Iterator<Item = &steps::HarnessStep> {
    steps::all(run).iter().filter(|step| matches!(step.what, StepKind::PersonDecides { .. }))
}

fn narration(run: &Trace, proof: &[&Event], at: Time) -> String {
    let decision = decisions(run).find(|step| step.at == at).and_then(|step| step.clause(run));
    // A person's decision takes the place of all events but those of the proof.
    let events_max = if decision.is_some() { 0 } else { EVENTS_MAX };

    let mut main = Vec::new();
    for event in run.events_at(at) {
        let is_main = importance(event).is_some_and(|importance| importance <= Importance::Response);
        if proof.contains(&event) || (is_main && main.len() < events_max) {
            main.push(event);
        }
    }

    let sentences: Vec<String> = main.into_iter().map(|event| named_sentence(run, event)).collect();
    if let Some(decision) = decision {
        return [vec![capital(&decision) + "."], sentences].concat().join(" ");
    }
    // A headline also mentions a lost response. But it names only one event, which may not be a main one.
    let headline = headline(run, at);
    if sentences.iter().all(|sentence| headline.contains(sentence)) { headline } else { sentences.join(" ") }
}
