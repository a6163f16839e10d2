//! A *caveat* is a reason not to call a simulated run right, although its count of charges looks fine.
//!
//! For example, a copy of a request is due after 25 hours, when its key has expired. With a horizon of one hour, the
//! run ends with one charge. With 25 hours it has two, so the shorter run has the caveat [`LateRequest`].
//!
//! A request that a queue would still redeliver counts as in flight too.

use super::Judgement;
use crate::model::fault::RequestDelivery;
use crate::model::kind::words;
use crate::model::spec::RunSpec;
use crate::model::text::capital;
use crate::model::{SimDuration, Time};
use crate::trace::warnings::other_arguments_warning;
use crate::trace::{ChargeId, EventKind, Message, OutcomeKind, Payload, Trace, Verdict};

/// Longer than any chain of delays in a scenario, and too short to overflow a time.
pub(crate) const ENDLESS: SimDuration = SimDuration::ms(u64::MAX / 4);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caveat {
    LateRequest(LateRequest),
    /// The task took effect once, but with another amount or the like. After "completed", that is a false success.
    OtherArguments(ChargeId),
    /// A circumstance such as `second-worker` was not simulated, because the run has the maximum of eight agents.
    CircumstanceNotSimulated,
}

/// A request that is still in flight at the horizon, and would change the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LateRequest {
    /// A horizon, in whole hours, within which it arrives.
    pub sufficient_horizon: SimDuration,
    /// The outcome once the request has arrived. `None` if the longer run has too many events to tell.
    pub outcome: Option<OutcomeKind>,
}

/// The caveat of a simulated run, if it has one. A run that is wrong anyway has none, and nor has an
/// [observed](crate::trace) run.
pub fn of_run(trace: &Trace) -> Option<Caveat> {
    if trace.observed().is_some() || Judgement::of_outcome(trace.worst()) == Judgement::Wrong {
        return None;
    }
    if !trace.spec().unsimulated_circumstances().is_empty() {
        return Some(Caveat::CircumstanceNotSimulated);
    }
    if let Some(late) = late_request(trace) {
        return Some(Caveat::LateRequest(late));
    }
    trace.unintended_charges().next().map(|charge| Caveat::OtherArguments(charge.id))
}

/// Why the run's count of effects misleads: its caveat, or else the other arguments that make it a false success.
pub fn about_count(trace: &Trace) -> Option<Caveat> {
    if trace.worst() == OutcomeKind::FalseSuccess {
        return trace.unintended_success().map(|charge| Caveat::OtherArguments(charge.id));
    }
    of_run(trace)
}

/// The warning for an output that prints the run's counts, but not its other warnings. Unlike [`of_run`], it also names
/// a late request of a run that is wrong anyway.
pub fn warning(trace: &Trace) -> Option<String> {
    let caveat = late_request(trace).map(Caveat::LateRequest).or_else(|| about_count(trace))?;
    let [statement, detail] = caveat.sentences(trace);
    Some(match caveat {
        Caveat::OtherArguments(charge) => format!("{} {detail}", other_arguments_warning(trace, charge)),
        Caveat::LateRequest(_) | Caveat::CircumstanceNotSimulated => format!("{statement} {detail}"),
    })
}

/// The warnings of `retryscope run`: those of the scenario and its events, and then that of a late request.
pub fn all_warnings(trace: &Trace) -> Vec<String> {
    let mut warnings = trace.all_warnings();
    warnings.extend(late_request(trace).map(|late| late.sentences().join(" ")));
    warnings
}

/// If the horizon has cut off a request, simulates the run again with no horizon to see if the result changes.
///
/// `None` if every request has arrived, or if the late ones change nothing. Also `None` for an observed run, which
/// cannot be simulated again.
pub fn late_request(trace: &Trace) -> Option<LateRequest> {
    if !may_have_cut_off_request(trace) {
        return None;
    }
    let Ok(uncut) = trace.spec().with_horizon_for(ENDLESS).simulate() else {
        return Some(LateRequest { sufficient_horizon: horizon_needed(trace), outcome: None });
    };
    if has_same_result(trace, &uncut) {
        return None;
    }
    Some(LateRequest { sufficient_horizon: horizon_needed(&uncut), outcome: Some(uncut.worst()) })
}

/// The run with a horizon within which all its requests arrive, whether or not they change the verdict.
pub(crate) fn whole_run(spec: &RunSpec) -> RunSpec {
    if !spec.simulate().is_ok_and(|trace| may_have_cut_off_request(&trace)) {
        return spec.clone();
    }
    let endless = spec.with_horizon_for(ENDLESS);
    match endless.simulate() {
        Ok(uncut) if lateness(&uncut) > spec.settings().horizon => spec.with_horizon_for(horizon_needed(&uncut)),
        Ok(_) => spec.clone(),
        // Its caller then finds that the whole run has too many events.
        Err(_) => endless,
    }
}

fn may_have_cut_off_request(trace: &Trace) -> bool {
    let scenario = trace.scenario();
    // A redelivery is no event until its lease ends, so only a longer run can show whether one is pending.
    let has_queue = scenario.fault.plan.calls.iter().any(|call| matches!(call.request, RequestDelivery::Leased { .. }));
    let last_event = trace.event_count().checked_sub(1).and_then(|last| trace.event(last));
    let has_message_in_flight =
        last_event.is_some_and(|event| matches!(event.what, EventKind::Ended { never_landed: 1.. }));

    // The message in flight may be a response or a lookup, which cannot add an effect.
    trace.observed().is_none() && (has_queue || (has_message_in_flight && lateness(trace) > scenario.horizon))
}

/// Whether each task has the same verdict in both runs. Two charges and three are the same verdict, a duplicate. But if
/// the scenario file expects exact counts, the counts themselves must be equal.
fn has_same_result(trace: &Trace, uncut: &Trace) -> bool {
    let counts = trace.tally().charged_each(trace.scenario());
    let uncut_counts = uncut.tally().charged_each(uncut.scenario());
    if let Some(expect) = &trace.scenario().expect
        && (expect.charges.is_some() || !expect.tasks.is_empty())
    {
        return counts == uncut_counts;
    }
    counts.into_iter().map(Verdict::of).eq(uncut_counts.into_iter().map(Verdict::of))
}

/// The time from the last report to the arrival of the last request.
fn lateness(trace: &Trace) -> SimDuration {
    let requests = trace.messages().filter(|message| matches!(message.payload, Payload::Request { .. }));
    let arrival = requests.filter_map(Message::arrives_at).max().unwrap_or(Time::ZERO);
    let report = trace.events().iter().rfind(|event| matches!(event.what, EventKind::Reported(_)));
    arrival.since(report.map_or(Time::ZERO, |event| event.at))
}

/// The [`lateness`], rounded up to whole hours.
fn horizon_needed(trace: &Trace) -> SimDuration {
    SimDuration::hours(lateness(trace).as_ms().div_ceil(SimDuration::hours(1).as_ms()))
}

impl Caveat {
    /// The label beside a count, and a shorter form of it.
    pub const fn long_and_short_label(self) -> [&'static str; 2] {
        match self {
            Self::LateRequest(_) => ["a request still in flight", "not final"],
            Self::OtherArguments(_) => ["not the one intended", "differs"],
            Self::CircumstanceNotSimulated => ["an agent is left out", "partial"],
        }
    }

    /// Two sentences: the caveat, and then its details.
    pub fn sentences(self, trace: &Trace) -> [String; 2] {
        match self {
            Self::LateRequest(late) => late.sentences(),
            Self::CircumstanceNotSimulated => {
                let reasons = trace.spec().describe_setup().left_out.join("; ");
                ["This run lacks a part of its file.".to_owned(), capital(&reasons) + "."]
            }
            Self::OtherArguments(id) => {
                let charge = &trace.ledger()[id.index()];
                let task = trace.task_of(charge.agent);
                let [intended, made] =
                    [&task.args, trace.args_of(charge)].map(|args| task.effect().argument_texts_in_sentence(args));
                // The changed argument may not be among those that are shown.
                let detail = if intended == made {
                    "A retry changed its arguments.".to_owned()
                } else {
                    format!("The task was {}, but the ledger holds {}.", intended.join(" "), made.join(" "))
                };
                [format!("There is one {}, but not the one that was intended.", task.effect().noun), detail]
            }
        }
    }
}

impl LateRequest {
    /// Two sentences: the consequence of the late request, and then the horizon to set.
    pub fn sentences(self) -> [String; 2] {
        let consequence = match self.outcome {
            Some(OutcomeKind::LoudDuplicate | OutcomeKind::QuietDuplicate) => "would cause a duplicate".to_owned(),
            Some(kind @ OutcomeKind::FalseFailure) => {
                format!("would lead to {}", words::outcome_words(kind).noun_phrase)
            }
            Some(_) => "would take effect".to_owned(),
            None => "may change the verdict".to_owned(),
        };
        // `MAX` is the longest duration that a file can state. A computed one can be longer.
        let remedy = if self.sufficient_horizon <= SimDuration::MAX {
            format!("Set \"horizon\": \"{}\" to include it.", self.sufficient_horizon)
        } else {
            format!("It arrives after the longest horizon, which is {}.", SimDuration::MAX.human())
        };
        [format!("A request is still in flight at the horizon, and {consequence}."), remedy]
    }
}
