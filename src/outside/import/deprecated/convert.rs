//! Conversions between the deprecated types and the importer's own.
//!
//! `Task`, `Call` and `End` are the deprecated types here. `task::Task`, `task::Call` and `task::End` are the current
//! ones.

use std::sync::Arc;

use retryscope_core::model::Text;

use super::types::{Call, Effects, End, Form, Look, Served, Task};
use crate::evidence::arguments::Arguments;
use crate::import::format::LogFormat;
use crate::import::task::{self, CallOutcome, Delivery, EffectVisibility, LoggedKey, Lookup, TimedReport};

impl From<LogFormat> for Form {
    fn from(format: LogFormat) -> Self {
        match format {
            LogFormat::Otlp => Self::Otlp,
            LogFormat::Jaeger | LogFormat::Zipkin => Self::Jaeger,
            LogFormat::Har => Self::Har,
            LogFormat::Record => Self::Record,
            _ => Self::Lines,
        }
    }
}

impl From<&task::Task> for Task {
    fn from(task: &task::Task) -> Self {
        let look = |lookup: &Lookup| Look { at: lookup.at, by_key: lookup.is_by_key, found: lookup.found };
        Self {
            form: task.format.into(),
            what: Text::new(&task.operation),
            calls: task.calls.iter().map(Call::from).collect(),
            report: task.report.map(|report| (report.at, report.status)),
            reads: task.lookups.iter().map(look).collect(),
            effects: match task.effect_visibility {
                EffectVisibility::Observed => Effects::Seen,
                EffectVisibility::Inferred => Effects::FromAnswers,
                EffectVisibility::Partial => Effects::SomeSeen,
                EffectVisibility::Unobserved => Effects::NotSeen,
            },
            notes: task.notes.iter().map(|note| Text::new(note).to_string()).collect(),
        }
    }
}

impl From<&Task> for task::Task {
    fn from(task: &Task) -> Self {
        let format = match task.form {
            Form::Otlp => LogFormat::Otlp,
            Form::Jaeger => LogFormat::Jaeger,
            Form::Har => LogFormat::Har,
            Form::Lines => LogFormat::EventLog,
            Form::Record => LogFormat::Record,
        };
        let lookup =
            |look: &Look| Lookup { at: look.at, operation: "read".into(), is_by_key: look.by_key, found: look.found };
        Self {
            lookups: task.reads.iter().map(lookup).collect(),
            report: task.report.map(|(at, status)| TimedReport { at, status }),
            effect_visibility: match task.effects {
                Effects::Seen => EffectVisibility::Observed,
                Effects::FromAnswers => EffectVisibility::Inferred,
                Effects::SomeSeen => EffectVisibility::Partial,
                Effects::NotSeen => EffectVisibility::Unobserved,
            },
            notes: task.notes.clone(),
            ..Self::new(format, task.what.as_str().into(), task.calls.iter().map(task::Call::from).collect())
        }
    }
}

impl From<&task::Call> for Call {
    fn from(call: &task::Call) -> Self {
        let end = |outcome| match outcome {
            CallOutcome::Status(status) => End::Answered(status),
            // An error message gets an invented status: 400 if it is worded like a refusal, and otherwise 500.
            CallOutcome::ApparentRejection => End::Answered(400),
            CallOutcome::UnexplainedError | CallOutcome::AmbiguousError | CallOutcome::Unconfirmed => {
                End::Answered(500)
            }
            CallOutcome::TimedOut => End::TimedOut,
            CallOutcome::ConnectionReset | CallOutcome::NotSent => End::Broke,
        };
        Self {
            sent: call.sent_at,
            by_client: call.is_logged_by_client,
            end: call.end.map(|task::TimedOutcome { at, outcome }| (at, end(outcome))),
            late: call.late_response.and_then(|late| Some((late.at, late.outcome.status()?))),
            key: call.key.text().map(str::to_owned),
            hides_key: call.key == LoggedKey::Unknown,
            args: call.argument_map(),
            resent: call.is_transport_retry,
            served: call.deliveries.iter().map(Served::from).collect(),
        }
    }
}

impl From<&Call> for task::Call {
    fn from(call: &Call) -> Self {
        let outcome = |end| match end {
            End::Answered(status) => CallOutcome::Status(status),
            End::TimedOut => CallOutcome::TimedOut,
            End::Broke => CallOutcome::ConnectionReset,
        };
        Self {
            sent_at: call.sent,
            is_logged_by_client: call.by_client,
            end: call.end.map(|(at, end)| task::TimedOutcome { at, outcome: outcome(end) }),
            late_response: call
                .late
                .map(|(at, status)| task::TimedOutcome { at, outcome: CallOutcome::Status(status) }),
            key: match &call.key {
                Some(key) => LoggedKey::Known(key.as_str().into()),
                None if call.hides_key => LoggedKey::Unknown,
                None => LoggedKey::Absent,
            },
            arguments: Some(Arc::new(Arguments::from_payload(call.args.clone()))),
            is_transport_retry: call.resent,
            deliveries: call.served.iter().map(Delivery::from).collect(),
            ..Self::default()
        }
    }
}

impl From<&Delivery> for Served {
    fn from(delivery: &Delivery) -> Self {
        Self {
            from: delivery.arrived_at,
            to: delivery.responded_at,
            status: delivery.status,
            effects: delivery.effect_times.clone(),
            writes: delivery.write_count,
            open: delivery.uncertain_effects,
            replayed: delivery.is_replay,
            lost: delivery.is_response_lost,
            direct: delivery.is_direct_http,
        }
    }
}

impl From<&Served> for Delivery {
    fn from(served: &Served) -> Self {
        Self {
            arrived_at: served.from,
            responded_at: served.to,
            status: served.status,
            effect_times: served.effects.clone(),
            write_count: served.writes,
            uncertain_effects: served.open,
            is_replay: served.replayed,
            is_response_lost: served.lost,
            is_direct_http: served.direct,
            ..Self::default()
        }
    }
}
