//! A short timeline of a failing run, for the reports of `explore`, `check` and `advise`.
//!
//! A *moment* is a time at which something happens, and gets one line. The *proof* is the one or two events that show
//! the harm. If a run has too many moments, those of the least [`Importance`] are left out.
//!
//! In this example, the right-hand column gives the importance of each line, and is not printed:
//!
//! ```text
//! 00:00  Attempt 1 starts with no idempotency key and a 30 s timeout.       the start
//! 00:02  The service charges acme $49.00 for request 1: ch_1. …             Proof
//! 00:30  Attempt 1 times out. …                                             Timeout, the first to go if shortened
//! 00:31  Attempt 2 starts with no idempotency key and a 30 s timeout.       Attempt
//! 00:33  The service charges acme $49.00 for request 2: ch_2. …             Proof
//! 00:35  The agent reports: completed.                                      LastReport
//! ```

use std::collections::BTreeMap;

use super::outline::{Cut, Outline};
use crate::model::Time;
use crate::model::text::capital;
use crate::search::safety::Failure;
use crate::trace::steps::{self, StepKind};
use crate::trace::story::brief::screen_sentence;
use crate::trace::story::headline;
use crate::trace::{Event, EventKind, OutcomeKind, Payload, Response, Trace};

/// With this many, the verdict, the run and the fix fit in 20 lines.
const MOMENTS_MAX: usize = 7;
/// The start, the end, the two moments of the proof, and one cause.
const MOMENTS_MIN: usize = 5;
/// Once a line narrates this many events, only those of the proof are added.
const EVENTS_MAX: usize = 3;

/// Why a moment matters. The most important kind comes first, and so compares as the smallest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    Proof,
    LastReport,
    /// A crash, a cached success or a person's decision.
    Cause,
    EffectOrEarlierReport,
    Response,
    Attempt,
    Timeout,
}

/// Adds what goes wrong, followed by the run's main moments.
pub(super) fn add_example(report: &mut Outline, failure: &Failure) {
    report.add_blank_line();
    report.add_line(format!("Example: {}.", failure.describe()));
    if let Ok(run) = failure.spec().simulate() {
        add_run(report, &run, failure.counterexample.kind);
    }
}

/// Like [`add_example`], but a short report shows only the harmful event.
pub(super) fn add_brief_example(report: &mut Outline, failure: &Failure) {
    report.add_line(format!("Example: {}.", failure.describe()));
    if let Ok(run) = failure.spec().simulate() {
        let proof = proof(&run, failure.counterexample.kind);
        report.add_lines(timeline(&run, &proof, MOMENTS_MAX)).when_shortened(Cut::Details, harm_alone(&run, &proof));
    }
}

fn harm_alone(run: &Trace, proof: &[&Event]) -> Option<String> {
    proof.last().map(|event| format!("  {}  {}", event.at, screen_sentence(run, event)))
}

/// Adds one indented line for each of the main moments of a run with the outcome `harm`. If the report gets too
/// long, it falls back to fewer moments, and then to the harmful event alone.
pub(super) fn add_run(report: &mut Outline, run: &Trace, harm: OutcomeKind) {
    let proof = proof(run, harm);
    report
        .add_lines(timeline(run, &proof, MOMENTS_MAX))
        .when_shortened(Cut::MinorTimelineLines, timeline(run, &proof, MOMENTS_MIN))
        .when_shortened(Cut::Timeline, harm_alone(run, &proof));
}

/// At most two events that prove the outcome. The last is the one that does the harm.
///
/// - With several effects: the first two.
/// - With one effect: that effect, and the agent's report.
/// - With none: the event that made the agent believe in an effect, and the agent's report.
/// - With an effect that has the wrong arguments: that effect alone.
fn proof(run: &Trace, harm: OutcomeKind) -> Vec<&Event> {
    let events = run.events();
    let harmed_agent = run.agents().zip(run.kinds()).find(|(_, outcome)| *outcome == harm).map(|(agent, _)| agent);
    // `check` also shows an unintended charge after an honest report, for which no agent has this outcome.
    let Some(agent) = harmed_agent.or_else(|| Some(run.unintended_charges().next()?.agent)) else { return Vec::new() };

    let harmed_task = run.task_id_of(agent);
    let effects =
        events.iter().filter(|event| matches!(event.what, EventKind::Committed { task, .. } if task == harmed_task));
    let mut proof: Vec<&Event> = effects.take(2).collect();
    if proof.is_empty() {
        proof.extend(events.iter().rfind(|event| event.agent == agent && suggests_effect(event)));
    }
    let has_wrong_arguments = harm == OutcomeKind::FalseSuccess && run.tally().is_only_charge_unintended(harmed_task);
    if proof.len() < 2 && !has_wrong_arguments {
        proof.extend(events.iter().rfind(|event| event.agent == agent && matches!(event.what, EventKind::Reported(_))));
    }
    proof
}

/// Whether the event can make an agent believe in an effect. `FoundInCache` is a cached success.
const fn suggests_effect(event: &Event) -> bool {
    matches!(event.what, EventKind::Replayed { .. } | EventKind::Read { found: Some(_), .. } | EventKind::FoundInCache)
}

/// A line for the start and for the most important other moments, in order of time.
fn timeline(run: &Trace, proof: &[&Event], moments_max: usize) -> Vec<String> {
    let mut moments = Vec::from_iter(importance_by_moment(run, proof));
    let is_shortened = moments.len() > moments_max;
    moments.sort_by_key(|&(at, importance)| {
        // The start sorts first, so it is always kept.
        let is_after_start = at != Time::ZERO;
        (is_after_start, importance)
    });
    let mut times: Vec<Time> = moments.into_iter().take(moments_max).map(|(at, _)| at).collect();
    times.sort_unstable();

    let width = times.iter().map(|at| at.to_string().len()).max().unwrap_or(0);
    let mut lines: Vec<String> =
        times.into_iter().map(|at| format!("  {:>width$}  {}", at.to_string(), narration(run, proof, at))).collect();
    if is_shortened {
        lines.push("  (Other events are left out.)".to_owned());
    }
    lines
}

/// Each moment is as important as the most important thing that happens in it.
fn importance_by_moment(run: &Trace, proof: &[&Event]) -> BTreeMap<Time, Importance> {
    let events = run.events().iter().filter_map(|event| Some((event.at, importance(run, event)?)));
    let decisions = human_decisions(run).map(|step| (step.at, Importance::Cause));
    let last_report = run.events().iter().rfind(|event| matches!(event.what, EventKind::Reported(_)));
    let last_report = last_report.map(|event| (event.at, Importance::LastReport));
    let proof = proof.iter().map(|event| (event.at, Importance::Proof));

    let mut moments = BTreeMap::new();
    for (at, importance) in events.chain(decisions).chain(last_report).chain(proof) {
        let most_important = moments.entry(at).or_insert(importance);
        *most_important = importance.min(*most_important);
    }
    moments
}

/// `None` for an event that does not deserve a line, such as the arrival of a request.
fn importance(run: &Trace, event: &Event) -> Option<Importance> {
    Some(match event.what {
        EventKind::HarnessCrashed { .. } | EventKind::ServiceCrashed { .. } | EventKind::FoundInCache => {
            Importance::Cause
        }
        EventKind::Committed { .. } | EventKind::Reported(_) => Importance::EffectOrEarlierReport,
        EventKind::Failed { .. }
        | EventKind::Refused { .. }
        | EventKind::Replayed { .. }
        | EventKind::Read { .. }
        | EventKind::ReadFailed { .. } => Importance::Response,
        EventKind::AttemptStarted { .. } | EventKind::Resending { .. } => Importance::Attempt,
        EventKind::TimedOut { .. } | EventKind::LookupTimedOut { .. } => Importance::Timeout,
        // A broken connection ends its attempt, as a timeout does.
        EventKind::Arrived(id)
            if matches!(run.message(id).payload, Payload::Response { answer: Response::Broken { .. }, .. }) =>
        {
            Importance::Timeout
        }
        _ => return None,
    })
}

fn human_decisions(run: &Trace) -> impl Iterator<Item = &steps::HarnessStep> {
    steps::all(run).iter().filter(|step| matches!(step.kind, StepKind::PersonDecides { .. }))
}

/// The text of the line for the moment `at`.
fn narration(run: &Trace, proof: &[&Event], at: Time) -> String {
    let decision = human_decisions(run).find(|step| step.at == at).and_then(|step| step.present_tense_clause(run));

    let mut narrated = Vec::new();
    for event in run.events_at(at) {
        let is_major = matches!(
            importance(run, event),
            Some(Importance::Cause | Importance::EffectOrEarlierReport | Importance::Response)
        );
        // The proof is always narrated. A person's decision leaves no space on the line for other events.
        let has_space = decision.is_none() && narrated.len() < EVENTS_MAX;
        if proof.contains(&event) || (is_major && has_space) {
            narrated.push(event);
        }
    }

    let sentences: Vec<String> = narrated.into_iter().map(|event| screen_sentence(run, event)).collect();
    if let Some(decision) = decision {
        return [vec![capital(&decision) + "."], sentences].concat().join(" ");
    }

    // The headline is the usual summary of a moment. It is better, because it also mentions a lost response. But it
    // describes only one event, so it is used only if it leaves out none of the sentences.
    let headline = headline(run, at);
    if sentences.iter().all(|sentence| headline.contains(sentence)) { headline } else { sentences.join(" ") }
}
