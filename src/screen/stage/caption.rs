//! The caption: a headline and further sentences about the current event or, at the end, about the outcome.
//!
//! The caption changes as the clock moves through a run. These are three moments of a run that loses a response:
//!
//! | Time | Caption |
//! |---|---|
//! | 00:00 | The job is one charge: acme $49.00. The first response will be lost. |
//! | 00:02 | The charge exists, but the agent does not know. The response is lost. |
//! | 00:31 | The agent tries again. |

mod moment;

use retryscope_core::model::effect::argument::DisplayedArgument;
use retryscope_core::model::text::capital;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::names::status_word;
use retryscope_core::trace::world::Gap;
use retryscope_core::trace::{Belief, Key, Payload, Snapshot};

use super::opening;
use super::scene::Scene;
use crate::explain::causes::{Explanation, RunHistory};
use crate::explain::wording::{agent_name, message_name};
use crate::theme::StyleRole;
use crate::widgets::lines::{self, fitting_sentences, wrap};
use crate::widgets::outcome::{WITH_CAVEAT, outcome_style};
use moment::{describe_activity, describe_moment};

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
        return about_outcome(scene);
    }

    let is_lesson_page = scene.page_end.is_some();
    if snapshot.at == Time::ZERO && !scene.is_real_client() && !is_lesson_page {
        let headline = [opening::job_sentence(trace), opening::fault_sentence(trace)].join(" ").trim_end().to_owned();
        return Caption { role: StyleRole::Title, headline, details: vec![opening::strategy_sentence(trace)] };
    }

    about_wrong_belief(scene).or_else(|| about_request_after_report(scene)).unwrap_or_else(|| about_moment(scene))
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
    let amount = DisplayedArgument::names_and_texts(effect, &task.args).find(|(name, _)| *name == "amountCents");
    let of_amount = amount.map_or_default(|(_, amount)| format!(" of {amount}"));
    Some(format!(
        "The ledger already holds {}{of_amount}, which {} cannot see.",
        effect.noun_with_article(),
        agent_name(trace, agent)
    ))
}

/// A sentence about a message that is in flight although the agent no longer waits for it.
fn describe_unawaited_message(scene: &Scene<'_>) -> Option<String> {
    let in_flight = scene.snapshot.wire.iter().find(|in_flight| !in_flight.awaited)?;
    Some(format!("{} is still in flight.", capital(&scene.trace.message_label(in_flight.message.id))))
}

/// The caption of a run that has ended has a *headline*, such as "Response 1 was lost, so the agent retried." A
/// *detail* follows, such as "Without an idempotency key, request 2 made a second charge."
fn about_outcome(scene: &Scene<'_>) -> Caption {
    let Scene { trace, snapshot, .. } = scene;
    if trace.incomplete_outcome().is_some() {
        return for_incomplete_outcome(scene);
    }

    let Explanation { headline, detail, .. } = RunHistory { trace, snapshot }.explain();
    let style = if scene.caveat().is_some() { WITH_CAVEAT } else { outcome_style(trace.worst()) };
    // The detail of a duplicate is about keys, so a lesson omits it until the lesson has introduced keys.
    if snapshot.is_duplicate() && !scene.mentions_keys {
        return Caption::from_texts(style.role, &[headline]);
    }
    Caption::from_texts(style.role, &[headline, with_duplicating_request(scene, detail)])
}

/// The caption for a run of a real client whose verdict or report is unknown. Only a duplicate is then certain to be
/// bad.
fn for_incomplete_outcome(scene: &Scene<'_>) -> Caption {
    let Scene { trace, snapshot, .. } = scene;
    let history = RunHistory { trace, snapshot };
    if !snapshot.is_duplicate() {
        // The headline says what is unknown. There is no cause to give as the detail, so say what happened last.
        return Caption::from_texts(StyleRole::Unknown, &[history.explain().headline, describe_moment(scene)]);
    }
    // Even without a report, the responses that the client received show what it believes. If it has missed the
    // duplicate, say so: "The agent believes there is one charge, but the ledger holds 2 charges."
    if let Some(caption) = about_wrong_belief(scene) {
        return caption;
    }
    let Explanation { headline, detail, .. } = history.explain();
    Caption::from_texts(StyleRole::Bad, &[headline, detail])
}

/// Makes the detail name the request that made the last duplicate. That is usually the retry, but it is request 1 if
/// that arrived late. Without a duplicate, the detail is unchanged.
fn with_duplicating_request(scene: &Scene<'_>, detail: String) -> String {
    let Scene { trace, snapshot, .. } = scene;
    let Some(duplicate) = snapshot.ledger.iter().rfind(|effect| effect.nth > 1) else { return detail };
    // An effect has no request if it existed before the run.
    let Some(request) = duplicate.request else { return detail };
    let Some(original) = RunHistory { trace, snapshot }.earlier_effect_to_compare(duplicate) else { return detail };

    let name = message_name(trace, trace.message(request));
    let noun = &trace.task_of(duplicate.agent).effect().noun;
    let result = if duplicate.nth == 2 { format!("a second {noun}") } else { format!("another {noun}") };

    // In the two simplest cases, one sentence that blames the key replaces the detail. That is fair only if the service
    // stores keys, and only a simulation is sure of that.
    let is_known_to_store_keys = !scene.is_real_client() && trace.scenario().contract.stores_keys();
    match (original.key, duplicate.key) {
        (None, None) if is_known_to_store_keys => format!("Without an idempotency key, {name} made {result}."),
        (Some(Key::Attempt(..)), Some(Key::Attempt(..))) if is_known_to_store_keys && original.key != duplicate.key => {
            format!("The requests had different keys, so {name} made {result}.")
        }
        // Other cases need the original detail. For example, it says why two hashed keys differ.
        _ => format!("{detail} {} made {result}.", capital(&name)),
    }
}

/// The caption for an agent whose belief contradicts the ledger at the clock's time, if there is one to point out.
fn about_wrong_belief(scene: &Scene<'_>) -> Option<Caption> {
    let Scene { trace, snapshot, .. } = scene;
    let agent = mistaken_agent(scene)?;

    // A live run does not pause at a duplicate, so keep showing the duplicate's cause.
    let shows_cause = scene.is_real_client() && snapshot.is_duplicate();
    let cause = if shows_cause { RunHistory { trace, snapshot }.explain().detail } else { String::new() };
    Some(Caption::from_texts(StyleRole::Bad, &[describe_wrong_belief(scene, agent), cause, describe_moment(scene)]))
}

/// While a simulation plays, a belief counts only at the instant when it becomes wrong. With a real client, or once the
/// run has ended, any wrong belief counts.
fn mistaken_agent(scene: &Scene<'_>) -> Option<AgentId> {
    let Scene { trace, snapshot, .. } = scene;
    let just_before = snapshot.at.as_ms().checked_sub(1).map(|ms| Snapshot::at(trace, Time::from_ms(ms)));
    trace.agents().find(|&agent| {
        let is_wrong = snapshot.gap_of(agent) == Gap::Wrong;
        let was_wrong = just_before.as_ref().is_some_and(|before| before.gap_of(agent) == Gap::Wrong);
        is_wrong && (!was_wrong || snapshot.ended || scene.is_real_client())
    })
}

/// `The agent believes there is one charge, but the ledger holds 2 charges.`
fn describe_wrong_belief(scene: &Scene<'_>, agent: AgentId) -> String {
    let effect = scene.trace.task_of(agent).effect();
    let truth = match scene.snapshot.charged_for(agent) {
        0 => "the ledger holds none".to_owned(),
        n if scene.trace.has_more_tasks() => format!("the ledger holds {} for one operation", effect.counted(n)),
        n => format!("the ledger holds {}", effect.counted(n)),
    };
    let name = capital(&agent_name(scene.trace, agent));
    let believed = match scene.snapshot.belief_of(agent) {
        Belief::Done => "one",
        Belief::Several => "more than one",
        Belief::Waiting | Belief::Unknown | Belief::Refused => "no",
    };
    format!("{name} believes there is {believed} {}, but {truth}.", effect.noun)
}
