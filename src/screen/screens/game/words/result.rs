//! The sentences about a finished game, in which the player tried to make an agent go wrong, as by charging twice.
//!
//! A win lists the player's [`moves`], the [`cause`] of the outcome, and the [`remedy`] that would have prevented it.
//! After a defeat, [`near_miss`] says how close the player came.

use retryscope_core::challenge::game::deadlines::{DeadlineKind, deadlines_at};
use retryscope_core::challenge::game::{Game, Move, PlayedMove};
use retryscope_core::challenge::trick::Trick;
use retryscope_core::model::circumstance::CircumstanceKind;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::text::capital;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::recipe;
use retryscope_core::recipe::fix::{RunFix, StepRole};
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::{ChargeId, Event, EventKind, MessageId, Refusal, Snapshot, Trace};

use crate::explain::causes::{RunHistory, StageAnchor};
use crate::explain::wording::{agent_name, message_name};
use crate::screens::game::buttons::{circumstance_clause, trick_label};

/// The player's moves, such as `00:01 hold request 1; 00:36 release request 1`.
pub(crate) fn moves(game: &Game) -> String {
    game.played_moves().iter().map(|played| describe_move(game, played)).collect::<Vec<_>>().join("; ")
}

fn describe_move(game: &Game, played: &PlayedMove) -> String {
    let trace = game.trace();
    let message = game.message_of(played).map_or_default(|message| message_name(trace, message));
    let words = match played.player_move {
        Move::Trick(Trick::Crash) => format!("crash {}", agent_name(trace, AgentId::default())),
        Move::Trick(trick) => format!("{} {message}", trick_label(game, trick)),
        // `Proceed` is never among the played moves, and is listed only to complete the match.
        Move::Release(_) | Move::Proceed => format!("release {message}"),
        // A circumstance is chosen before the run starts, so it has no time.
        Move::ToggleCircumstance(index) => return circumstance_clause(game, index).to_owned(),
    };
    format!("{} {}", played.at, words.trim_end())
}

/// Why the run ended as it did: the usual explanation of a run, plus any crash or slow request that it leaves out.
pub(crate) fn cause(trace: &Trace) -> String {
    let snapshot = Snapshot::at(trace, trace.end());
    let explanation = RunHistory { trace, snapshot: &snapshot }.explain();
    let mut sentences = vec![explanation.headline.clone()];

    // Each cause points at a place on the stage: an event in the agent's column, or a message's arrow, for example.
    let mentions_crash = explanation.causes.iter().any(|cause| {
        matches!(cause.anchor, StageAnchor::Agent(Event { what: any_event!(HarnessCrashed | HarnessResumed), .. }))
    });
    if !mentions_crash {
        sentences.extend(describe_first_crash(trace));
    }

    // If a slow request made the last duplicate, say how slow, unless the explanation already points at that request.
    let last_duplicate = snapshot.ledger.iter().rfind(|charge| charge.nth > 1);
    if let Some(request) = last_duplicate.and_then(|charge| charge.request).map(|id| trace.message(id))
        && let Some(arrival) = request.arrives_at()
        && !trace.is_on_time(request)
        && !explanation.causes.iter().any(|cause| cause.anchor == StageAnchor::Arrow(request.id))
    {
        let took = arrival.since(request.sent_at).human();
        sentences.push(format!("{} took {took} to arrive.", capital(&message_name(trace, request))));
    }
    sentences.push(explanation.detail.clone());
    sentences.join(" ").trim_end().to_owned()
}

fn describe_first_crash(trace: &Trace) -> Option<String> {
    trace.events().iter().find_map(|event| {
        let EventKind::HarnessCrashed { until } = event.what else { return None };
        let agent = capital(&agent_name(trace, event.agent));
        Some(format!("{agent} crashed at {}, and restarted at {until}.", event.at))
    })
}

/// The changes that correct this run, and perhaps a closing remark. For example: `After a timeout, retry instead of
/// reporting "completed".`
pub(crate) fn remedy(fix: &RunFix) -> String {
    let mut sentences = Vec::new();
    // Only an operation ID can tell two operations apart. So if the run has a second operation, start with the recipe's
    // first step: "Name the operation".
    if fix.spec.circumstances().iter().any(|circumstance| circumstance.kind() == CircumstanceKind::SecondOperation) {
        sentences.push(recipe::STEPS[0].to_owned());
    }
    sentences.push(fix.describe(&[StepRole::Needed]));
    sentences.extend(closing_remark(fix));
    sentences.join(" ")
}

/// The last sentence of the remedy. It is the fix's general remark, unless there is something more specific to say.
fn closing_remark(fix: &RunFix) -> Option<String> {
    if !fix.changes_service
        && let Some(margin) = resend_margin(&fix.spec)
    {
        return Some(format!("That leaves a resend {} to arrive.", margin.human()));
    }
    fix.closing_remark.map(str::to_owned)
}

/// How long a resend can take to arrive before the service has forgotten its key.
///
/// A harness resends a pinned key only during the `key_lifetime`. If that lifetime is 45 s, and the service keeps keys
/// for 60 s, the last resend has 15 s to arrive.
///
/// `None` if there is no such margin: the key is not pinned, is never resent, never expires, or expires too early.
fn resend_margin(fixed: &RunSpec) -> Option<SimDuration> {
    let pin = fixed.key_source().pin_options()?;
    if pin.sends_once() {
        return None;
    }
    let retention = fixed.settings().contract.retention.limit()?;
    retention.as_ms().checked_sub(pin.key_lifetime.as_ms()).map(SimDuration::ms)
}

/// What stopped the last repeat from taking effect, and by how much: "Request 2 arrived 5 s before the key expired."
pub(crate) fn near_miss(trace: &Trace) -> Option<String> {
    trace.events().iter().rev().find_map(|event| match event.what {
        EventKind::Replayed { request, charge } => replay_near_miss(trace, event.at, request, charge),
        EventKind::Refused { refusal: Refusal::InProgress, request } => {
            let gap = time_to_deadline(trace, event.at, DeadlineKind::LockExpires)?;
            Some(format!("{} arrived {gap} before the lock expired.", capitalised_name(trace, request)))
        }
        EventKind::Read { lookup, found: Some(charge), .. } => {
            let gap = event.at.since(trace.ledger().get(charge.index())?.at).human();
            Some(format!("{} found {}, which was {gap} old.", capitalised_name(trace, lookup), trace.effect_id(charge)))
        }
        _ => None,
    })
}

/// The service recognised the key of `request`, and replayed its response. Says whether other timing could have won.
fn replay_near_miss(trace: &Trace, at: Time, request: MessageId, charge: Option<ChargeId>) -> Option<String> {
    // The key has yet to expire, so the player's repeat arrived too early.
    if let Some(gap) = time_to_deadline(trace, at, DeadlineKind::KeyExpires) {
        return Some(format!("{} arrived {gap} before the key expired.", capitalised_name(trace, request)));
    }

    // After a crash, the service may have a key but no charge for it. There is then no near miss to describe.
    let effect = trace.ledger().get(charge?.index())?;
    let id = trace.effect_id(effect.id);
    let name = capitalised_name(trace, request);

    // The key is not due to expire, so a later repeat would not have won. Whether an earlier repeat would have won
    // depends on the lock: while a service works on a request, it locks the key to keep repeats out.
    let contract = &trace.scenario().contract;
    let lock_outlasts_work = contract.lock.holds(contract.processing);
    Some(if lock_outlasts_work {
        // The key was locked until the work ended, so an earlier repeat would not have won either.
        format!("{name} had the same key as {id}, so the service returned that.")
    } else {
        // If the lock lasts 10 s and the work 30 s, a repeat between 10 s and 30 s would have won. The player's repeat
        // arrived after the work had ended.
        format!("{name} arrived {} after {id} was finished.", at.since(effect.at).human())
    })
}

fn capitalised_name(trace: &Trace, message: MessageId) -> String {
    capital(&message_name(trace, trace.message(message)))
}

/// The time from `now` until a timer of this kind fires, such as "5 s". `None` if no such timer is running.
fn time_to_deadline(trace: &Trace, now: Time, kind: DeadlineKind) -> Option<String> {
    let deadline = deadlines_at(trace, now).into_iter().find(|deadline| deadline.kind == kind)?;
    Some(deadline.at.since(now).human())
}
