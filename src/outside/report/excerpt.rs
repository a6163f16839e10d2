//! The few lines of a failing run that prove a verdict.

use std::collections::BTreeMap;

use retryscope_core::internal::names::named_sentence;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self, StepKind};

use super::outline::{Cut, Outline};
use crate::model::Time;
use crate::model::text::capital;
use crate::search::safety::Failure;
use crate::trace::story::headline;
use crate::trace::{Event, EventKind, Trace};

/// With this many, the verdict, the run and the fix fit in 20 lines.
const MOMENTS_MAX: usize = 7;
/// The start, the end, and two causes or effects.
const MOMENTS_MIN: usize = 4;

/// Why a moment matters. If a run has too many, the last kinds are left out first. Its start always stays.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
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
        add_run(report, &run);
    }
}

/// Adds one indented line for each of the run's main moments.
pub(super) fn add_run(report: &mut Outline, run: &Trace) {
    report.lines(lines(run, MOMENTS_MAX)).or(Cut::MinorMoments, lines(run, MOMENTS_MIN)).or(Cut::Moments, []);
}

fn lines(run: &Trace, most: usize) -> Vec<String> {
    let mut moments = Vec::from_iter(moments(run));
    let is_shortened = moments.len() > most;
    moments.sort_by_key(|(at, importance)| (*at != Time::ZERO, *importance));
    moments.truncate(most);
    moments.sort_unstable();

    let width = moments.iter().map(|(at, _)| at.to_string().len()).max().unwrap_or(0);
    let line = |(at, _): (Time, _)| format!("  {:>width$}  {}", at.to_string(), narration(run, at));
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

fn narration(run: &Trace, at: Time) -> String {
    if let Some(decision) = decisions(run).find(|step| step.at == at).and_then(|step| step.clause(run)) {
        return capital(&decision) + ".";
    }
    // A headline names one event. It would hide a cause that comes at the instant of an effect or a report.
    let is_main = |event: &&Event| importance(event).is_some_and(|importance| importance <= Importance::Response);
    let main: Vec<&Event> = run.events().iter().filter(|event| event.at == at).filter(is_main).take(3).collect();
    if main.len() < 2 {
        return headline(run, at);
    }
    main.into_iter().map(|event| named_sentence(run, event)).collect::<Vec<_>>().join(" ")
}
