//! The caption: a headline and further sentences about the current event or, at the end, about the outcome.
//!
//! The caption changes as the clock moves through a run. These are three moments of a run that loses a response:
//!
//! | Time | Caption |
//! |---|---|
//! | 00:00 | The job is one charge: acme $49.00. The first response will be lost. |
//! | 00:02 | The charge exists, but the agent does not know. The response is lost. |
//! | 00:31 | The agent tries again. |
//!
//! `snapshot` is the state of the run at the clock's time.

mod ending;
mod moment;
mod wrong_belief;

use moment::{describe_activity, describe_moment};
use retryscope_core::internal::DisplayedArgument;
use retryscope_core::internal::names::status_word;
use retryscope_core::model::text::capital;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::Payload;
use retryscope_core::trace::world::Gap;

use super::opening;
use super::scene::Scene;
use crate::explain::wording::agent_name;
use crate::theme::StyleRole;
use crate::widgets::lines::{self, fitting_sentences, wrap};

pub(crate) struct Caption {
    pub(crate) role: StyleRole,
    /// The point of this moment, usually in one sentence.
    pub(crate) headline: String,
    /// Further sentences, the most important first.
    pub(crate) details: Vec<String>,
}

impl Caption {
    /// Splits the texts into sentences, and makes the first sentence the headline. An empty text adds nothing.
    fn from_texts(role: StyleRole, texts: &[String]) -> Self {
        let mut sentences =
            texts.iter().flat_map(|text| text.split_inclusive(". ")).map(|sentence| sentence.trim_end().to_owned());
        Self { role, headline: sentences.next().unwrap_or_default(), details: sentences.collect() }
    }
}

/// The caption at the current time. The first kind of caption that applies is the only one shown:
///
/// 1. The outcome, once the run has ended.
/// 2. The job and the coming fault, at the start of a simulated run outside a lesson.
/// 3. A wrong belief of the agent.
/// 4. A request that is still in flight after the agent's report.
/// 5. The current event or wait.
pub(crate) fn for_scene(scene: &Scene<'_>) -> Caption {
    let Scene { trace, snapshot, .. } = scene;
    if snapshot.ended {
        return ending::caption(scene);
    }

    let is_lesson_page = scene.page_end.is_some();
    if snapshot.at == Time::ZERO && !scene.is_real_client() && !is_lesson_page {
        let headline = [opening::job_sentence(trace), opening::fault_sentence(trace)].join(" ").trim_end().to_owned();
        return Caption { role: StyleRole::Title, headline, details: vec![opening::strategy_sentence(trace)] };
    }

    wrong_belief::caption(scene).or_else(|| about_request_after_report(scene)).unwrap_or_else(|| about_moment(scene))
}

/// The caption's style, and its text wrapped to at most `rows` lines, with as many whole sentences as fit.
pub(crate) fn lines(scene: &Scene<'_>, columns: usize, rows: usize) -> (StyleRole, Vec<String>) {
    let Caption { role, headline, details } = for_scene(scene);
    let text = [headline, details.join(" ")].join(" ");
    let fitting = fitting_sentences(text.trim_end(), |part| wrap(part, columns).len() <= rows);
    // If not even the first sentence fits, show its start instead of an empty caption.
    let shown = if fitting.is_empty() { &text } else { fitting };
    (role, lines::wrap_to_rows(scene.appearance, shown, columns, rows))
}

/// The caption about a request that is still in flight although the run's only agent has reported.
fn about_request_after_report(scene: &Scene<'_>) -> Option<Caption> {
    let Scene { trace, snapshot, .. } = scene;
    if trace.agents().len() != 1 {
        return None;
    }

    let (reported_at, report) = snapshot.report?;
    let request =
        snapshot.wire.iter().find(|in_flight| matches!(in_flight.message.payload, Payload::Request { .. }))?;
    let name = trace.message_label(request.message.id);
    if snapshot.at == reported_at {
        let text = format!("The agent reports \"{}\", but {name} is still in flight.", status_word(report));
        return Some(Caption::from_texts(StyleRole::Title, &[text]));
    }
    if !trace.events_at(snapshot.at).is_empty() {
        // Another event happens now, and the caption describes that event instead.
        return None;
    }
    let texts = [format!("{} is still in flight.", capital(&name)), describe_activity(scene)];
    Some(Caption::from_texts(StyleRole::Title, &texts))
}

/// The ordinary caption: what happens now, and then anything that the agent overlooks.
fn about_moment(scene: &Scene<'_>) -> Caption {
    let Scene { trace, snapshot, .. } = scene;
    let moment = describe_moment(scene);
    let unawaited_message = describe_unawaited_message(scene).unwrap_or_default();
    let is_between_events = trace.events_at(snapshot.at).is_empty();
    if is_between_events {
        let unseen_effect = describe_unseen_effect(scene).unwrap_or_default();
        Caption::from_texts(StyleRole::Text, &[moment, unseen_effect, unawaited_message])
    } else {
        Caption::from_texts(StyleRole::Title, &[moment, unawaited_message])
    }
}

/// `The ledger already holds a charge of $49.00, which the agent cannot see.`
fn describe_unseen_effect(scene: &Scene<'_>) -> Option<String> {
    let trace = scene.trace;
    // The sentence says "a charge", so it is true only of exactly one.
    let misses_effect =
        |agent: &AgentId| scene.snapshot.gap_of(*agent) == Gap::Unseen && scene.snapshot.charged_for(*agent) == 1;
    let agent = trace.agents().find(misses_effect)?;
    let task = trace.task_of(agent);
    let effect = task.effect();
    let arguments = DisplayedArgument::texts(effect, &task.args);
    // The amount, if there is one, is listed last.
    let of_value = arguments.last().map_or_else(String::new, |last| format!(" of {last}"));
    Some(format!(
        "The ledger already holds {}{of_value}, which {} cannot see.",
        effect.noun_with_article(),
        agent_name(trace, agent)
    ))
}

/// A sentence about a message that is in flight although the agent no longer waits for it.
fn describe_unawaited_message(scene: &Scene<'_>) -> Option<String> {
    let in_flight = scene.snapshot.wire.iter().find(|in_flight| !in_flight.awaited)?;
    Some(format!("{} is still in flight.", capital(&scene.trace.message_label(in_flight.message.id))))
}
