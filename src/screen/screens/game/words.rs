//! The sentences of a game: its question at each stop, its deadlines, and its result.
//!
//! A *stop* is a moment at which the game waits for a move, such as when a message is halfway.

use retryscope_core::internal::challenge::{DeadlineKind, Game, Move, Played, Stop, Trick, deadlines_at};
use retryscope_core::internal::circumstance::CircumstanceKind;
use retryscope_core::internal::recipe;
use retryscope_core::internal::recipe::fix::RunFix;
use retryscope_core::internal::spec::{KeySource, Pin, RunSpec};
use retryscope_core::model::number::counted;
use retryscope_core::model::text::capital;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::{Event, EventKind, Message, MessageId, Payload, Refusal, Response, Snapshot, Trace};

use super::buttons::{switch_clause, trick_label};
use crate::explain::causes::{History, Place};
use crate::explain::wording::{agent_name, message_name};

/// What has happened since the previous stop, and what the player has to decide.
pub(super) fn question(game: &Game) -> String {
    let trace = game.trace();
    let news = release(game).or_else(|| news(game));
    let question = match game.stop() {
        Stop::Opening => {
            return format!(
                "What else happens in this run? You have {}.",
                counted(game.challenge().rules().moves, "trick")
            );
        }
        Stop::Message(id) if news.is_some() => format!("What happens to {}?", message_name(trace, trace.message(id))),
        Stop::Message(id) => about_message(trace, trace.message(id)),
        Stop::Call(agent) if trace.agents().len() > 1 => {
            format!("Does the model of {} reword the call?", agent_name(trace, agent))
        }
        Stop::Call(_) => "Does the model reword its call?".to_owned(),
        Stop::Timer | Stop::Idle | Stop::End => {
            let held: Vec<String> = game.held().map(|held| message_name(trace, held)).collect();
            if held.is_empty() { "What now?".to_owned() } else { format!("You still hold {}.", held.join(" and ")) }
        }
    };
    news.into_iter().chain([question]).collect::<Vec<_>>().join(" ")
}

fn about_message(trace: &Trace, message: &Message) -> String {
    let name = message_name(trace, message);
    let agent = agent_name(trace, message.agent);
    match message.payload {
        Payload::Response { answer: Response::Success { charge: Some(_), replayed: false }, .. } => {
            let effect = trace.task_of(message.agent).effect();
            format!("The ledger has the {}, but {agent} does not know yet. What happens to {name}?", effect.noun)
        }
        _ if message.is_outbound() => format!("{} is on its way to the service. What happens to it?", capital(&name)),
        _ => format!("{} is on its way back. What happens to it?", capital(&name)),
    }
}

/// A release leaves the clock where it is, so nothing else shows that it has worked.
fn release(game: &Game) -> Option<String> {
    let last = game.played().last().filter(|last| matches!(last.made, Move::Release(_)) && last.at == game.now())?;
    Some(format!("You have released {}.", message_name(game.trace(), game.message_of(last)?)))
}

/// The latest thing that has happened without the player.
fn news(game: &Game) -> Option<String> {
    let trace = game.trace();
    let of_event = |event: &Event| match event.what {
        EventKind::Reported(report) => Some(format!("{} reported \"{report}\"", agent_name(trace, event.agent))),
        EventKind::Began { .. } => Some("the service has started its work".to_owned()),
        EventKind::HarnessCrashed { .. } => Some(format!("{} crashed", agent_name(trace, event.agent))),
        _ => None,
    };
    let of_deadline = |kind| match kind {
        DeadlineKind::Timeout(agent) => Some(format!("{} timed out", agent_name(trace, agent))),
        DeadlineKind::SdkTimeout(_) => Some("the SDK timed out".to_owned()),
        DeadlineKind::Restart(agent) => Some(format!("{} restarted", agent_name(trace, agent))),
        DeadlineKind::WaitEnds(agent) => Some(format!("{} stopped waiting", agent_name(trace, agent))),
        DeadlineKind::PersonLooks => Some("the person has read the ledger".to_owned()),
        DeadlineKind::WorkEnds => Some("the service has finished its work".to_owned()),
        DeadlineKind::LockExpires => Some("the lock has expired".to_owned()),
        DeadlineKind::KeyExpires => Some("the key has expired".to_owned()),
        DeadlineKind::BackoffEnds(_) | DeadlineKind::Start(_) | DeadlineKind::Crash(_) => None,
    };
    let just_now = trace.events_at(game.now()).iter().rev().find_map(of_event);
    let clause = just_now.or_else(|| game.reached_deadlines().iter().rev().find_map(|one| of_deadline(one.kind)))?;
    Some(format!("{}.", capital(&clause)))
}

/// What happens at a deadline, as a clause.
pub(super) fn deadline(trace: &Trace, kind: DeadlineKind) -> String {
    let (agent, predicate) = match kind {
        DeadlineKind::Timeout(agent) => (agent, "times out"),
        DeadlineKind::BackoffEnds(agent) => (agent, "wakes up"),
        DeadlineKind::WaitEnds(agent) => (agent, "stops waiting"),
        DeadlineKind::Start(agent) => (agent, "starts"),
        DeadlineKind::Crash(agent) => (agent, "crashes"),
        DeadlineKind::Restart(agent) => (agent, "restarts"),
        DeadlineKind::SdkTimeout(_) => return "the SDK times out".to_owned(),
        DeadlineKind::PersonLooks => return "the person looks".to_owned(),
        DeadlineKind::WorkEnds => return "the work ends".to_owned(),
        DeadlineKind::LockExpires => return "the lock expires".to_owned(),
        DeadlineKind::KeyExpires => return "the key expires".to_owned(),
    };
    format!("{} {predicate}", agent_name(trace, agent))
}

/// Explains a trick that the player meets for the first time. `None` if its button says enough, and pointing at it
/// would give the solution away.
pub(super) const fn introduction(trick: Trick) -> Option<&'static str> {
    match trick {
        Trick::Lose => Some("New trick: a message that you lose never arrives."),
        Trick::Hold => Some("New trick: a message that you hold waits until you release it."),
        Trick::Copy => Some("New trick: \"copy\" delivers the request, and holds a copy."),
        Trick::Crash => Some("New trick: after a crash, the agent starts over."),
        Trick::SecondWorker => Some("New trick: a second agent works on the same operation."),
        Trick::Reword | Trick::SecondOperation => None,
    }
}

/// The player's moves, such as `00:01 hold request 1; 00:36 release request 1`.
pub(super) fn moves(game: &Game) -> String {
    let trace = game.trace();
    let describe = |played: &Played| {
        let message = game.message_of(played).map(|message| message_name(trace, message)).unwrap_or_default();
        let words = match played.made {
            Move::Trick(Trick::Crash) => format!("crash {}", agent_name(trace, AgentId::default())),
            Move::Trick(trick) => format!("{} {message}", trick_label(game, trick)),
            Move::Release(_) | Move::Proceed => format!("release {message}"),
            Move::Switch(index) => return switch_clause(game, index).to_owned(),
        };
        format!("{} {}", played.at, words.trim_end())
    };
    game.played().iter().map(describe).collect::<Vec<_>>().join("; ")
}

/// The run's own explanation, and any crash or slow request that it leaves out.
pub(super) fn cause(trace: &Trace) -> String {
    let world = Snapshot::at(trace, trace.end());
    let explanation = History { trace, world: &world }.explain();
    let mut sentences = vec![explanation.headline.clone()];

    let mentions_crash = explanation.causes.iter().any(|cause| {
        matches!(cause.place, Place::Agent(Event { what: any_event!(HarnessCrashed | HarnessResumed), .. }))
    });
    if !mentions_crash {
        for event in trace.events() {
            if let EventKind::HarnessCrashed { until } = event.what {
                let agent = capital(&agent_name(trace, event.agent));
                sentences.push(format!("{agent} crashed at {}, and restarted at {until}.", event.at));
                break;
            }
        }
    }

    // If a slow request made the last duplicate, say how slow, unless the explanation already points at that request.
    let duplicate = world.ledger.iter().rfind(|charge| charge.nth > 1);
    if let Some(request) = duplicate.and_then(|charge| charge.request).map(|id| trace.message(id))
        && let Some(arrival) = request.arrives_at()
        && !trace.is_on_time(request)
        && !explanation.causes.iter().any(|cause| cause.place == Place::Arrow(request.id))
    {
        let took = arrival.since(request.sent_at).human();
        sentences.push(format!("{} took {took} to arrive.", capital(&message_name(trace, request))));
    }
    sentences.push(explanation.detail.clone());
    sentences.join(" ").trim_end().to_owned()
}

/// The changes that this run needs, and what they depend on.
pub(super) fn remedy(run: &RunSpec, fix: &RunFix) -> String {
    let sends_once = fix.spec.key().pin().is_some_and(Pin::sends_once);
    let condition = if fix.changes_service && is_safe_if_sent_once(run) {
        "Until then, the agent is safe only if it sends once.".to_owned()
    } else if sends_once || fix.changes_service {
        fix.condition.to_owned()
    } else {
        margin(&fix.spec).unwrap_or_else(|| fix.condition.to_owned())
    };
    // With several operations, the ID tells them apart, so start with the recipe's first step: "Name the operation".
    let has_several = fix.spec.circumstances().iter().any(|one| one.kind() == CircumstanceKind::SecondOperation);
    let naming = Vec::from_iter(has_several.then(|| recipe::STEPS[0].to_owned()));
    [&naming[..], &fix.needed, &[condition]].concat().join(" ")
}

/// How slow a resend may be, if the service forgets its keys. If it keeps them for 60 s, and the harness resends for 45
/// s, the last resend has 15 s to arrive.
fn margin(fixed: &RunSpec) -> Option<String> {
    let retention = fixed.settings().contract.retention.limit()?;
    let margin = retention.as_ms().checked_sub(fixed.key().pin()?.key_lifetime.as_ms())?;
    Some(format!("That leaves a resend {} to arrive.", SimDuration::ms(margin).human()))
}

fn is_safe_if_sent_once(run: &RunSpec) -> bool {
    let once = run.with(|parts| {
        // A key with no lifetime is never resent.
        let pin = Pin { key_lifetime: SimDuration::ZERO, ..Pin::for_run(parts) };
        parts.set_key(KeySource::Pinned(pin));
    });
    once.simulate().is_ok_and(|trace| trace.worst().is_honest())
}

/// What stopped the last repeat from taking effect, and by how much.
pub(super) fn near_miss(trace: &Trace) -> Option<String> {
    let name = |id: MessageId| capital(&message_name(trace, trace.message(id)));
    let before = |at: Time, kind| {
        let deadline = deadlines_at(trace, at).into_iter().find(|deadline| deadline.kind == kind)?;
        Some(deadline.at.since(at).human())
    };
    trace.events().iter().rev().find_map(|event| match event.what {
        EventKind::Replayed { request, charge } => {
            if let Some(gap) = before(event.at, DeadlineKind::KeyExpires) {
                return Some(format!("{} arrived {gap} before the key expired.", name(request)));
            }
            let first = trace.ledger().get(charge?.index())?;
            let id = trace.effect_id(first.id);
            let contract = &trace.scenario().contract;
            Some(if contract.lock.holds(contract.processing) {
                format!("{} had the same key as {id}, so the service returned that.", name(request))
            } else {
                format!("{} arrived {} after {id} was finished.", name(request), event.at.since(first.at).human())
            })
        }
        EventKind::Refused { refusal: Refusal::InProgress, request } => {
            let gap = before(event.at, DeadlineKind::LockExpires)?;
            Some(format!("{} arrived {gap} before the lock expired.", name(request)))
        }
        EventKind::Read { lookup, found: Some(charge), .. } => {
            let gap = event.at.since(trace.ledger().get(charge.index())?.at).human();
            Some(format!("{} found {}, which was {gap} old.", name(lookup), trace.effect_id(charge)))
        }
        _ => None,
    })
}
