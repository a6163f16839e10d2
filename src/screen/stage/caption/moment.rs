//! Describes what happens at the clock's time. The first case that applies gives the text:
//!
//! 1. A person decides the outcome.
//! 2. The run is at a turning point: `The agent tries again, with the same key.`
//! 3. The clock is between events: `The agent waits for a response to request 1.`
//! 4. Any other events get their usual description, from `headline_in`.

use retryscope_core::model::AgentId;
use retryscope_core::model::text::capital;
use retryscope_core::trace::story::brief::headline_in;
use retryscope_core::trace::story::vocabulary::Vocabulary;
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{Delivery, EventKind, Key, Payload, steps};

use crate::explain::wording::{agent_name, distinguishing_operation_id, key_name, message_name};
use crate::stage::scene::Scene;

/// What happens at the clock's time or, between events, what the agent is doing.
pub(super) fn describe_moment(scene: &Scene<'_>) -> String {
    let Scene { trace, snapshot, .. } = scene;
    let person_decision = trace.agents().find_map(|agent| {
        steps::latest_person_decision(trace, agent, snapshot.at).filter(|step| step.at == snapshot.at)
    });
    if let Some(clause) = person_decision.and_then(|step| step.present_tense_clause(trace)) {
        return format!("{}.", capital(&clause));
    }
    if let Some(words) = describe_turning_point(scene) {
        return words;
    }

    let events_now = trace.events_at(snapshot.at);
    if events_now.is_empty() {
        return describe_activity(scene);
    }

    // The client's last action is more informative than the end of the recording.
    let is_only_the_end = events_now.iter().all(|event| matches!(event.what, EventKind::Ended { .. }));
    let previous_event_time = trace.event_before(snapshot.at);
    match previous_event_time {
        Some(previous_at) if is_only_the_end => headline_in(trace, previous_at, scene),
        _ => headline_in(trace, snapshot.at, scene),
    }
}

/// A sentence for the moments that decide a run: the service recognises a key, the response to a charge is lost, or a
/// retry starts. The last two apply only to a run with one simulated agent.
fn describe_turning_point(scene: &Scene<'_>) -> Option<String> {
    let Scene { trace, snapshot, .. } = scene;
    let events = trace.events_at(snapshot.at);
    let noun = &trace.scenario().task.effect().noun;
    let has_commit = events.iter().any(|event| matches!(event.what, EventKind::Committed { .. }));

    // If another request takes effect at the same instant, "makes no new charge" would contradict the ledger.
    if !has_commit {
        for event in events {
            if let EventKind::Replayed { charge: Some(charge), request } = event.what {
                let name = message_name(trace, trace.message(request));
                let id = trace.effect_id(charge);
                return Some(format!(
                    "The service has seen the key of {name} before. It returns {id}, and makes no new {noun}."
                ));
            }
        }
    }
    if scene.is_real_client() || trace.agents().len() > 1 {
        return None;
    }

    let is_response_lost = events.iter().any(|event| match event.what {
        EventKind::Sent(sent) => sent.delivery == Delivery::Lost && matches!(sent.payload, Payload::Response { .. }),
        _ => false,
    });
    if has_commit && is_response_lost && snapshot.charged() == 1 {
        return Some(format!("The {noun} exists, but the agent does not know. The response is lost."));
    }
    describe_starting_retry(scene)
}

/// Describes a retry that starts at the clock's time: `The agent tries again, with the same key.`
fn describe_starting_retry(scene: &Scene<'_>) -> Option<String> {
    let Scene { trace, snapshot, .. } = scene;
    let mut attempts = snapshot.attempts().rev();
    let retry = attempts.next().filter(|attempt| attempt.started_at == snapshot.at && attempt.ended.is_none())?;
    let previous = attempts.next()?;
    let with_key = match (previous.key, retry.key) {
        (_, None) => "",
        (Some(earlier), Some(key)) if trace.key_text(earlier) == trace.key_text(key) => ", with the same key",
        (_, Some(_)) => ", with a new key",
    };

    let events = trace.events_at(snapshot.at);
    let found_nothing = events.iter().any(|event| match event.what {
        EventKind::Arrived(id) => matches!(trace.message(id).payload, Payload::LookupResult { found: None, .. }),
        _ => false,
    });
    let has_restarted = events.iter().any(|event| matches!(event.what, EventKind::HarnessResumed { .. }));
    let start = match (found_nothing, has_restarted) {
        (true, _) => "The lookup found nothing, so the agent",
        (false, true) => "The agent starts over, and",
        (false, false) => "The agent",
    };
    Some(format!("{start} tries again{with_key}."))
}

/// Between events, describes the first agent that is still active.
pub(super) fn describe_activity(scene: &Scene<'_>) -> String {
    let trace = scene.trace;
    let snapshot = &scene.snapshot;
    let is_idle = |agent: &AgentId| matches!(snapshot.doing_of(*agent), Activity::Reported | Activity::Nothing);
    let agent = trace.agents().find(|agent| !is_idle(agent)).unwrap_or_default();
    let name = capital(&agent_name(trace, agent));
    match snapshot.doing_of(agent) {
        Activity::Attempting(number) => format!("{name} waits for a response to request {number}."),
        Activity::Pausing { until } => format!("{name} backs off until {until}."),
        Activity::LookingUp(_) => format!("{name} is waiting for the result of its lookup."),
        Activity::Reported => match snapshot.report_of(agent) {
            Some((at, report)) => format!("{name} reported at {at}: {report}."),
            None => String::new(),
        },
        Activity::Down { until } => format!("{name} has crashed and restarts at {until}."),
        Activity::Nothing if scene.is_real_client() => {
            trace.event_before(snapshot.at).map_or_default(|previous_at| headline_in(trace, previous_at, scene))
        }
        Activity::Nothing => String::new(),
    }
}

/// Makes `headline_in` name agents and keys as the stage does.
impl Vocabulary for Scene<'_> {
    fn agent(&self, agent: AgentId) -> String {
        distinguishing_operation_id(self.trace, agent).map_or_else(|| agent.to_string(), str::to_owned)
    }

    /// The stage's short name for a key, such as `25D8`. If this returns `None`, the key is quoted in full.
    fn key(&self, key: Key) -> Option<String> {
        // Short names are used only once a lesson has introduced keys. A real client's key is always quoted in full.
        let is_from_real_client = self.is_real_client() && matches!(key, Key::Given(_));
        let has_short_name = self.mentions_keys && !is_from_real_client;
        if has_short_name { Some(key_name(self.trace, key)) } else { None }
    }

    fn mentions_missing_key(&self) -> bool {
        self.mentions_keys
    }
}
