//! An event in a few words. No screen uses these.

use crate::trace::{Event, EventKind, Payload, Response, Trace, steps};

/// A short predicate to follow a run's name, as in `naive retry times out`.
pub fn in_short(trace: &Trace, event: &Event) -> String {
    match event.what {
        EventKind::AttemptStarted { attempt: 1, .. } => "starts".to_owned(),
        EventKind::AttemptStarted { .. } => "retries".to_owned(),
        EventKind::Sent(message) => match message.payload {
            Payload::Lookup { .. } => "verifies first".to_owned(),
            Payload::Request { args, .. } => {
                format!("requests {}", trace.task_of(event.agent).effect().asked(trace.args(args)))
            }
            Payload::Response { answer: Response::Broken { refused: true }, .. } => {
                "has its connection refused".to_owned()
            }
            Payload::Response { answer: Response::Broken { refused: false }, .. } => {
                "has its connection reset".to_owned()
            }
            Payload::LookupFailed { .. } => "has its lookup fail".to_owned(),
            Payload::Response { .. } | Payload::Finding { .. } => "is sent a response".to_owned(),
            // A notice only reports progress or a cancellation.
            Payload::Notice { .. } => "continues".to_owned(),
        },
        EventKind::Arrived(id) | EventKind::ArrivedToNobody(id) => match trace.message(id).payload {
            Payload::Request { copy_of: Some(_), .. } => "has a copy arrive".to_owned(),
            Payload::Request { .. } => "has its request arrive".to_owned(),
            Payload::Lookup { .. } => "has its lookup arrive".to_owned(),
            Payload::Notice { .. } => "continues".to_owned(),
            Payload::Response { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. } => {
                "gets a response".to_owned()
            }
        },
        EventKind::Committed { charge, .. } => {
            format!("{} {}", trace.task_of(event.agent).effect().verb, trace.effect_id(charge))
        }
        EventKind::Replayed { .. } => "gets a replay".to_owned(),
        EventKind::Refused { refusal, .. } => format!("has its request refused: {refusal}"),
        EventKind::Read { found: Some(charge), .. } => format!("finds {}", trace.effect_id(charge)),
        EventKind::Read { found: None, .. } => "finds nothing".to_owned(),
        EventKind::TimedOut { .. } | EventKind::LookupTimedOut { .. } => "times out".to_owned(),
        EventKind::Paused { until } => format!("backs off until {until}"),
        EventKind::Began { .. } => "has its request processed".to_owned(),
        EventKind::Held { .. } => "has its request held".to_owned(),
        EventKind::Failed { .. } => "gets a server error".to_owned(),
        EventKind::ServiceCrashed { .. } => "has the service crash".to_owned(),
        EventKind::Unheard { .. } => "finds the service down".to_owned(),
        EventKind::ReadFailed { .. } => "fails to read".to_owned(),
        EventKind::Resending { until, .. } => format!("schedules a resend for {until}"),
        // An agent that starts its work over has no event of its own, and is logged as a crash.
        EventKind::HarnessCrashed { .. } if steps::repeats_turn(trace, event.agent, event.at) => {
            "repeats its turn".to_owned()
        }
        EventKind::HarnessCrashed { until } => format!("crashes until {until}"),
        EventKind::HarnessResumed { progress_kept, .. } => {
            (if progress_kept { "resumes" } else { "starts over" }).to_owned()
        }
        EventKind::Reported(report) => format!("reports {report}"),
        EventKind::NothingToRead { .. } => "cannot verify".to_owned(),
        EventKind::Remembered => {
            // A saved success comes from a pinned key's record or from a cache. Only an answer from the record is
            // logged as an unsent call.
            let is_from_record = steps::call_ended_unsent(trace, event.agent, event.at).is_some();
            (if is_from_record { "answers from its record" } else { "uses a cached success" }).to_owned()
        }
        EventKind::Stood { .. } | EventKind::Ended { .. } => "continues".to_owned(),
    }
}
