//! The Agent column's text for a response, a timeout, a crash or the final report, such as `◷ timed out`.
//!
//! A [`Label`] is a list of fields, each with alternative texts (*forms*), of which the longest that fits is drawn.
//! Optional fields are dropped from a narrow column, lowest [`FieldRank`] first. Methods append to the given `label`.

use retryscope_core::internal::{names, steps};
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::{EventKind, MessageId, Payload, Report, Response};

use crate::stage::sequence::Stage;
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::outcome::{OutcomeStyle, report_style};

impl Stage<'_> {
    pub(super) fn received_label(&self, label: Label, id: MessageId) -> Label {
        let trace = self.scene.trace;
        let payload = trace.message(id).payload;
        let message_names = names::of_message_content(payload);
        match payload {
            Payload::Response { answer: Response::Success { .. }, .. } => {
                label.with_required(StyleRole::Good, self.forms_with_glyph(Glyph::Done, message_names.forms()))
            }
            Payload::Response { .. } | Payload::LookupFailed { .. } => {
                label.with_required(StyleRole::Lost, self.forms_with_glyph(Glyph::Trouble, message_names.forms()))
            }
            Payload::Finding { found: Some(charge), more, .. } => {
                let found = format!("{} {}", message_names.long, trace.effect_id(charge));
                let label = label.with_required(StyleRole::Good, [found]);
                label.with_optional(FieldRank::High, StyleRole::Good, more.then_some("and more"))
            }
            Payload::Finding { found: None, .. } => label.with_required(StyleRole::Text, [message_names.long]),
            Payload::Notice { .. } => label.with_required(StyleRole::Text, message_names.forms()),
            Payload::Request { .. } | Payload::Lookup { .. } => label,
        }
    }

    pub(super) fn event_label(&self, label: Label, agent: AgentId, at: Time, event: EventKind) -> Label {
        // If the model writes the retry, show what it sees: `model reads "Error: timed out"`. A lesson page about the
        // saved record leaves this out, so that it does not compete with the record.
        if let EventKind::TimedOut { attempt, .. } = event
            && self.shows_model_reading_timeout(agent, attempt)
            && !self.is_about_record()
            && let Some(error) = self.timeout_error_label(&label)
        {
            return error;
        }

        // If a later step fails, the agent may repeat its whole turn. The trace records that as a crash and a restart,
        // but `crashes` would mislead.
        if matches!(event, any_event!(HarnessCrashed | HarnessResumed))
            && steps::repeats_turn(self.scene.trace, agent, at)
        {
            let (glyph, role, forms) = repeated_turn_words(event);
            return label.with_required(role, self.forms_with_glyph(glyph, forms.iter().copied()));
        }

        let (glyph, role, forms): (_, _, &[&str]) = match event {
            EventKind::Reported(report) => return self.with_report(label, report),
            // The word "unknown" could give away the answer to a question for the audience.
            EventKind::TimedOut { .. } if self.scene.is_question => {
                (Glyph::TimedOut, StyleRole::Unknown, &["timed out"])
            }
            EventKind::TimedOut { .. } => (Glyph::TimedOut, StyleRole::Unknown, &["timed out: unknown", "timed out"]),
            EventKind::LookupTimedOut { .. } => {
                (Glyph::TimedOut, StyleRole::Unknown, &["lookup timed out", "timed out"])
            }
            // A resend after an error, such as a 500, gets no row, so the cause here is a timeout.
            EventKind::Resending { .. } => (Glyph::TimedOut, StyleRole::Unknown, &["the SDK times out", "SDK timeout"]),
            EventKind::NothingToRead { .. } => (Glyph::Trouble, StyleRole::Lost, &["cannot look it up", "no lookup"]),
            EventKind::Remembered => (Glyph::More, StyleRole::Title, &["skips it as a repeat", "skips it", "skip"]),
            EventKind::HarnessCrashed { .. } => (Glyph::Crashed, StyleRole::Bad, &["crashes"]),
            EventKind::HarnessResumed { key_kept: false, .. } if self.scene.mentions_keys => {
                (Glyph::Resumed, StyleRole::Title, &["restarts, key lost", "restarts"])
            }
            // Of the events in this column, only `HarnessResumed` remains.
            _ => (Glyph::Resumed, StyleRole::Title, &["restarts"]),
        };
        label.with_required(role, self.forms_with_glyph(glyph, forms.iter().copied()))
    }

    fn with_report(&self, label: Label, report: Report) -> Label {
        let OutcomeStyle { role, glyph } = report_style(report);
        let forms = match report {
            Report::UnknownEscalate => {
                ["unknown: asks a person", "reports: unknown", "unknown"].map(str::to_owned).into()
            }
            Report::FailedBecause(_) => vec![report.to_string(), "failed".to_owned()],
            Report::Completed => {
                // An operation ID can take most of a narrow column, so the report then needs a shorter form too.
                let rows_start_with_operation_id = self.operation_id_as_agent_name(AgentId::default()).is_some();
                if rows_start_with_operation_id {
                    vec![report.to_string(), "done".to_owned()]
                } else {
                    vec![report.to_string()]
                }
            }
            Report::Failed => vec![report.to_string()],
        };
        label.with_required(role, self.forms_with_glyph(glyph, forms.iter().map(String::as_str)))
    }
}

/// The words that replace `crashes` and `restarts` if the agent repeats its turn.
pub(in crate::stage::sequence) const fn repeated_turn_words(
    event: EventKind,
) -> (Glyph, StyleRole, &'static [&'static str]) {
    match event {
        EventKind::HarnessCrashed { .. } => (Glyph::Crashed, StyleRole::Bad, &["a later step fails", "step fails"]),
        _ => (Glyph::Resumed, StyleRole::Title, &["the turn repeats", "repeats"]),
    }
}
