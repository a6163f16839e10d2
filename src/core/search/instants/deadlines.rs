//! Lists the times of a run's events and deadlines, at which a late message can change the order of events.
//!
//! For example, a charge commits at 2 s, and the service's reads lag by 10 s. No event happens at 12 s, but a lookup
//! finds the charge only from then on. So both 2 s and 12 s are listed.
//!
//! The search uses this list to [choose delays](super): it tries a late lookup on both sides of 12 s.

use crate::model::contract::Contract;
use crate::model::fault::{FaultPlan, LookupOutcome, RequestDelivery};
use crate::model::strategy::Backoff;
use crate::model::{AgentId, Participants, Scenario, SimDuration, Time};
use crate::sim::record::{SENDING_MARGIN, wait_before_resend};
use crate::trace::event::any_event;
use crate::trace::{Event, EventKind, Payload, Refusal, Response};

/// Collects every time that the simulator compares with another, in milliseconds since the start of the run.
///
/// That includes deadlines that never become events: a lookup sent at 2 s with a timeout of 5 s adds 2 s and 7 s, even
/// if it is answered in time.
///
/// The same events must always add their times in the same order, because two lists are compared entry by entry.
///
/// A needless time only costs a few more runs. A missing time can make the search skip an order of events.
pub(super) fn collect_times(
    participants: &Participants<'_>,
    plan: &FaultPlan,
    events: &[Event],
    times_ms: &mut Vec<u64>,
) {
    let scenario = participants.scenario;
    let contract = &scenario.contract;
    // The length of a backoff depends on the attempts so far, or for an SDK on its resends in the current attempt.
    let mut attempts_by_agent = [0_u32; Scenario::AGENTS_MAX];
    let mut resends_by_agent = [0; Scenario::AGENTS_MAX];

    times_ms.clear();
    for event in events {
        let strategy = participants.spec(event.agent).strategy;
        let at = event.at;
        let attempts = &mut attempts_by_agent[event.agent.index()];
        let resends = &mut resends_by_agent[event.agent.index()];
        let mut add_time = |time: Time| times_ms.push(time.as_ms());

        add_time(at);
        // An event that starts a wait, such as the pause before a retry, says when that wait ends.
        if let Some(scheduled_end) = event.what.until() {
            add_time(scheduled_end);
        }

        match event.what {
            EventKind::AttemptStarted { .. } => {
                *attempts += 1;
                *resends = 0;
                pinned_key_deadlines(participants, event.agent, at).for_each(&mut add_time);
                // A lookup is due `verify_after` after the attempt starts. A client may also wait out the read lag.
                add_time(at + strategy.verify_after);
                add_time(at + strategy.verify_after + contract.reads.lag);
            }
            EventKind::Sent(message) => match message.payload {
                Payload::Request { call, .. } => {
                    // The end of a lease delivers the request again.
                    if let Some(fault) = plan.call(call)
                        && let RequestDelivery::Leased { lease, .. } = fault.request
                        && let Some(arrival) = message.arrives_at()
                    {
                        add_time(arrival + lease);
                    }
                    if let Some(sdk) = &strategy.transport {
                        add_time(at + sdk.timeout);
                    }
                }
                Payload::Lookup { .. } => add_time(at + strategy.timeout),
                // A `Retry-After` can end during a longer wait, and then no event shows its end.
                Payload::Response { answer: Response::Refused(Refusal::RateLimited { retry_after_s }), .. } => {
                    if let Some(arrival) = message.arrives_at() {
                        add_time(arrival + SimDuration::secs(retry_after_s.into()));
                    }
                }
                _ => {}
            },
            // The service stores a request's key when it begins to process the request.
            EventKind::Began { .. } => stored_key_deadlines(contract, at).for_each(&mut add_time),
            EventKind::Committed { .. } | EventKind::Failed { .. } | EventKind::ServiceCrashed { .. } => {
                // If processing takes no time, there is no `Began` event, and the key is stored now.
                stored_key_deadlines(contract, at).for_each(&mut add_time);
                // A lookup sees a change only after the read lag. A fault can give one lookup a lag of its own.
                add_time(at + contract.reads.lag);
                for fault in &plan.lookups {
                    if let LookupOutcome::Lag(lag) = fault.service {
                        add_time(at + lag);
                    }
                }
            }
            // A client may wait for two things at once: its backoff ends at 31 s, and its lookup is due at 60 s. The
            // event's `until()` is then 60 s, so add the end of the backoff too.
            EventKind::Paused { .. } => {
                let earlier_pauses = attempts.saturating_sub(1);
                add_time(at + shortest_pause(&strategy.backoff, earlier_pauses));
            }
            // The SDK starts its own backoff before a resend.
            EventKind::Resending { .. } => {
                if let Some(sdk) = &strategy.transport {
                    add_time(at + shortest_pause(&sdk.backoff, *resends));
                }
                *resends += 1;
            }
            EventKind::HarnessResumed { progress_kept, .. } => {
                if !progress_kept {
                    *attempts = 0;
                }
                pinned_key_deadlines(participants, event.agent, at).for_each(&mut add_time);
            }
            // After the last report, the run awaits late messages only until the horizon.
            EventKind::Reported(_) => add_time(at + scenario.horizon),
            // All other events imply no further deadlines. They are listed so that a new kind has to be classified.
            any_event!(
                ChargeExisted
                    | Arrived
                    | ArrivedToNobody
                    | Replayed
                    | Refused
                    | Held
                    | DroppedInOutage
                    | Read
                    | ReadFailed
            )
            | any_event!(LookupImpossible | FoundInCache | HarnessCrashed)
            | any_event!(TimedOut | LookupTimedOut | Ended) => {}
        }
    }

    add_scheduled_times(participants, plan, times_ms);
}

/// The shortest length of a backoff, which is its exact length if it has no jitter.
///
/// Only that case matters here. A backoff with jitter gets an event at its real end from [`super::simulate_for_sweep`].
fn shortest_pause(backoff: &Backoff, earlier_pauses: u32) -> SimDuration {
    backoff.pause(earlier_pauses, |shortest, _longest| shortest)
}

/// Adds the times that are known before the run: when each agent starts or crashes, and the outages.
fn add_scheduled_times(participants: &Participants<'_>, plan: &FaultPlan, times_ms: &mut Vec<u64>) {
    let rules = participants.rules();
    // The circumstance `turn-repeats` makes the first agent run its operation again.
    times_ms.extend(rules.and_then(|rules| rules.turn_repeats_at).map(Time::as_ms));
    for (settings, agent) in participants.agents().zip((0..).map(AgentId)) {
        times_ms.push(settings.starts_at.as_ms());
        times_ms.extend(pinned_key_deadlines(participants, agent, settings.starts_at).map(Time::as_ms));
        times_ms.extend(settings.strategy.crash.as_ref().map(|crash| crash.at.as_ms()));
        // The circumstance `agent-restarts` can make the agent crash a second time.
        let additional_restart = rules.and_then(|rules| rules.for_agent(agent).additional_restart);
        times_ms.extend(additional_restart.map(|crash| crash.at.as_ms()));
    }
    times_ms.extend(plan.outages.iter().flat_map(|outage| [outage.from.as_ms(), outage.until.as_ms()]));
}

/// The service's deadlines for a key that it has stored: the ends of its retention and of its lock. Either period can
/// be unlimited.
fn stored_key_deadlines(contract: &Contract, stored_at: Time) -> impl Iterator<Item = Time> {
    [contract.retention.limit(), contract.lock.limit()].into_iter().flatten().map(move |period| stored_at + period)
}

/// The three deadlines of a pinned key, measured from `start`. Other keys have none.
///
/// Before a harness resends, it waits for any attempt in flight, but only if that leaves a margin of 1 s before the key
/// expires. Suppose that a key is first sent at 0 s, and a second worker starts at 45 s:
///
/// | Deadline | Measured from | Time |
/// |---|---|---|
/// | `end_of_wait` | 45 s | 55 s, if the wait is 10 s |
/// | `end_of_margin` | 45 s | 56 s |
/// | `key_expiry` | 0 s | 60 s, if the key may be resent for 1 min |
///
/// The worker may wait, because 56 s is before 60 s. For simplicity, every start, restart and attempt gets all three
/// deadlines, although some of them are needless.
fn pinned_key_deadlines(participants: &Participants<'_>, agent: AgentId, start: Time) -> impl Iterator<Item = Time> {
    let agent_settings = participants.spec(agent);
    let timeout = agent_settings.strategy.timeout;
    let pin = participants.rules().and_then(|rules| rules.for_agent(agent).key_source.pin_options());
    pin.into_iter().flat_map(move |pin| {
        let end_of_wait = start + wait_before_resend(timeout);
        let end_of_margin = end_of_wait + SENDING_MARGIN;
        let key_expiry = start + pin.key_lifetime;
        [end_of_wait, end_of_margin, key_expiry]
    })
}
