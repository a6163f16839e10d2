//! The sentences of a game in progress: its question at each [stop](retryscope_core::challenge#terms), its deadlines,
//! and its new tricks.
//!
//! The question starts with any *news*: "The agent timed out. What happens to request 2?"

pub(super) mod result;

use retryscope_core::challenge::game::deadlines::DeadlineKind;
use retryscope_core::challenge::game::{Game, Move, StopReason};
use retryscope_core::challenge::trick::Trick;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::capital;
use retryscope_core::trace::{Event, EventKind, Message, Payload, Response, Trace};

use crate::explain::wording::{agent_name, message_name};

/// What has happened since the previous stop, and what the player has to decide.
pub(super) fn question(game: &Game) -> String {
    let trace = game.trace();
    let news = news_of_release(game).or_else(|| latest_news(game));
    let question = match game.stop_reason() {
        StopReason::Opening => {
            return format!(
                "What else happens in this run? You have {}.",
                counted(game.level().rules().move_limit, "trick")
            );
        }
        StopReason::MessageInFlight(id) if news.is_some() => {
            format!("What happens to {}?", message_name(trace, trace.message(id)))
        }
        StopReason::MessageInFlight(id) => question_about_message(trace, trace.message(id)),
        StopReason::BeforeSecondCall(agent) if trace.agents().len() > 1 => {
            format!("Does the model of {} reword the call?", agent_name(trace, agent))
        }
        StopReason::BeforeSecondCall(_) => "Does the model reword its call?".to_owned(),
        StopReason::BetweenMessages | StopReason::Idle | StopReason::End => {
            let held: Vec<String> = game.held_messages().map(|held| message_name(trace, held)).collect();
            if held.is_empty() { "What now?".to_owned() } else { format!("You still hold {}.", held.join(" and ")) }
        }
    };
    match news {
        Some(news) => format!("{news} {question}"),
        None => question,
    }
}

fn question_about_message(trace: &Trace, message: &Message) -> String {
    let name = message_name(trace, message);
    let agent = agent_name(trace, message.agent);
    let reports_new_effect = matches!(
        message.payload,
        Payload::Response { answer: Response::Success { charge: Some(_), replayed: false }, .. }
    );
    if reports_new_effect {
        let effect = trace.task_of(message.agent).effect();
        format!("The ledger has the {}, but {agent} does not know yet. What happens to {name}?", effect.noun)
    } else if message.is_outbound() {
        format!("{} is on its way to the service. What happens to it?", capital(&name))
    } else {
        format!("{} is on its way back. What happens to it?", capital(&name))
    }
}

/// Confirms that the player has just released a held message. The clock does not move, so nothing else shows that.
fn news_of_release(game: &Game) -> Option<String> {
    let last = game.played_moves().last()?;
    let has_just_released = matches!(last.player_move, Move::Release(_)) && last.at == game.now();
    if !has_just_released {
        return None;
    }
    Some(format!("You have released {}.", message_name(game.trace(), game.message_of(last)?)))
}

/// The last notable event at this instant, or else the last notable deadline that has just passed.
fn latest_news(game: &Game) -> Option<String> {
    let trace = game.trace();
    let just_now = trace.events_at(game.now()).iter().rev().find_map(|event| news_of_event(trace, event));
    let clause = just_now
        .or_else(|| game.reached_deadlines().iter().rev().find_map(|reached| news_of_deadline(trace, reached.kind)))?;
    Some(format!("{}.", capital(&clause)))
}

fn news_of_event(trace: &Trace, event: &Event) -> Option<String> {
    match event.what {
        EventKind::Reported(report) => Some(format!("{} reported \"{report}\"", agent_name(trace, event.agent))),
        EventKind::Began { .. } => Some("the service has started its work".to_owned()),
        EventKind::HarnessCrashed { .. } => Some(format!("{} crashed", agent_name(trace, event.agent))),
        _ => None,
    }
}

fn news_of_deadline(trace: &Trace, kind: DeadlineKind) -> Option<String> {
    match kind {
        DeadlineKind::Timeout(agent) => Some(format!("{} timed out", agent_name(trace, agent))),
        DeadlineKind::SdkTimeout(_) => Some("the SDK timed out".to_owned()),
        DeadlineKind::Restart(agent) => Some(format!("{} restarted", agent_name(trace, agent))),
        DeadlineKind::WaitEnds(agent) => Some(format!("{} stopped waiting", agent_name(trace, agent))),
        DeadlineKind::PersonChecksLedger => Some("the person has read the ledger".to_owned()),
        DeadlineKind::ProcessingEnds => Some("the service has finished its work".to_owned()),
        DeadlineKind::LockExpires => Some("the lock has expired".to_owned()),
        DeadlineKind::KeyExpires => Some("the key has expired".to_owned()),
        DeadlineKind::BackoffEnds(_) | DeadlineKind::Start(_) | DeadlineKind::Crash(_) => None,
    }
}

/// What will happen at a deadline, such as "the agent times out".
pub(super) fn deadline_clause(trace: &Trace, kind: DeadlineKind) -> String {
    match kind {
        DeadlineKind::Timeout(agent) => format!("{} times out", agent_name(trace, agent)),
        DeadlineKind::BackoffEnds(agent) => format!("{} wakes up", agent_name(trace, agent)),
        DeadlineKind::WaitEnds(agent) => format!("{} stops waiting", agent_name(trace, agent)),
        DeadlineKind::Start(agent) => format!("{} starts", agent_name(trace, agent)),
        DeadlineKind::Crash(agent) => format!("{} crashes", agent_name(trace, agent)),
        DeadlineKind::Restart(agent) => format!("{} restarts", agent_name(trace, agent)),
        DeadlineKind::SdkTimeout(_) => "the SDK times out".to_owned(),
        DeadlineKind::PersonChecksLedger => "the person looks".to_owned(),
        DeadlineKind::ProcessingEnds => "the work ends".to_owned(),
        DeadlineKind::LockExpires => "the lock expires".to_owned(),
        DeadlineKind::KeyExpires => "the key expires".to_owned(),
    }
}

/// Explains a trick that the player meets for the first time. `None` for a trick whose mention would give the solution
/// away.
pub(super) const fn trick_introduction(trick: Trick) -> Option<&'static str> {
    match trick {
        Trick::Lose => Some("New trick: a message that you lose never arrives."),
        Trick::Hold => Some("New trick: a message that you hold waits until you release it."),
        Trick::Copy => Some("New trick: \"copy\" delivers the request, and holds a copy."),
        Trick::Crash => Some("New trick: after a crash, the agent starts over."),
        Trick::SecondWorker => Some("New trick: a second agent works on the same operation."),
        Trick::Reword | Trick::SecondOperation => None,
    }
}
