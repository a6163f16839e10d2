//! Narrates events as sentences.

use strum::IntoStaticStr;

pub use super::deprecated::Who;
use super::event::{agent_event, attempt_event, ledger_event, service_event};
use super::{Charge, ChargeId, Delivery, Event, EventKind, Key, Message, MessageId, Notice, Payload, Response, Trace};
use crate::model::contract::{Retention, UnfinishedKey};
use crate::model::strategy::{KeyPolicy, SuccessCache};
use crate::model::task::Args;
use crate::model::text::capital;
use crate::model::{Effect, SimDuration, Time};

/// The party that an event is attributed to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, IntoStaticStr)]
#[strum(serialize_all = "lowercase", const_into_str)]
pub enum Actor {
    /// The agent or its transport.
    Agent,
    /// The network.
    Wire,
    /// The service.
    Service,
    /// The run as a whole.
    World,
}

impl Actor {
    /// The machine-readable name, such as `agent`.
    pub const fn word(self) -> &'static str {
        self.into_str()
    }
}

/// The party that an event is attributed to.
pub fn who(trace: &Trace, event: &Event) -> Actor {
    match event.what {
        attempt_event!() | agent_event!() | EventKind::ArrivedToNobody(_) => Actor::Agent,
        EventKind::Sent(message) if trace.is_unseen(message.id) => {
            if message.is_outbound() || message.arrives_at().is_some() { Actor::Agent } else { Actor::Service }
        }
        EventKind::Sent(
            Message { delivery: Delivery::Lost, .. }
            | Message {
                payload:
                    Payload::Request { copy_of: Some(_), .. } | Payload::Response { answer: Response::Broken { .. }, .. },
                ..
            },
        ) => Actor::Wire,
        EventKind::Sent(message) if message.is_outbound() => Actor::Agent,
        EventKind::Arrived(id) if !trace.message(id).is_outbound() => Actor::Agent,
        ledger_event!() | service_event!() | EventKind::Sent(_) | EventKind::Arrived(_) => Actor::Service,
        EventKind::Ended { .. } => Actor::World,
    }
}

/// Narrates an event. With several agents, it has a prefix such as `[agent 2]`.
pub fn sentence(trace: &Trace, event: &Event) -> String {
    let text = plain(trace, event);
    let speaks_of_agent = !matches!(event.what, EventKind::Stood { .. } | EventKind::Ended { .. });
    if trace.agents().len() > 1 && speaks_of_agent { format!("[{}] {text}", event.agent) } else { text }
}

/// When the lock that a request took at `at` expires, if it does.
fn locked_until(trace: &Trace, at: Time, request: MessageId) -> Option<Time> {
    let contract = &trace.scenario().contract;
    let has_key = matches!(trace.message(request).payload, Payload::Request { key: Some(_), .. });
    match contract.lock {
        Retention::For(locked) if has_key && contract.locks_keys() => Some(at + locked),
        _ => None,
    }
}

/// A request's arrival time, no later than `at`.
fn arrival(trace: &Trace, request: MessageId, at: Time) -> Time {
    trace.message(request).arrives_at().unwrap_or(at).min(at)
}

/// The arguments of the event's charge, or else those of its task.
fn args_of<'a>(trace: &'a Trace, event: &Event) -> &'a Args {
    match event.what {
        EventKind::Committed { charge, .. } | EventKind::Stood { charge } => {
            trace.args_of(&trace.ledger()[charge.index()])
        }
        _ => &trace.task_of(event.agent).args,
    }
}

/// Like [`sentence`], without the agent prefix.
pub(super) fn plain(trace: &Trace, event: &Event) -> String {
    let effect = trace.task_of(event.agent).effect();
    let args = args_of(trace, event);
    let Effect { noun, verb, .. } = effect;
    let made = effect.made();
    let label = event.what.message().map(|id| trace.message_label(id)).unwrap_or_default();
    match event.what {
        EventKind::AttemptStarted { attempt, key, times_out_at } => {
            let key = with_key(trace, key);
            let timeout = times_out_at.map(|until| format!(" and a {} timeout", until.since(event.at).human()));
            format!("Attempt {attempt} starts with {key}{}.", timeout.unwrap_or_default())
        }
        EventKind::Sent(message) => sent(trace, &message, event),
        EventKind::Arrived(id) => arrived(trace, id, effect),
        EventKind::ArrivedToNobody(_) => {
            format!("{} arrives, but the agent is no longer waiting for it.", capital(&label))
        }
        EventKind::Committed { charge, earlier: true, .. } => {
            format!("The service recognises {label} as a repeat: {charge} had already been {made}.")
        }
        EventKind::Committed { charge, .. } => {
            let task = match trace.scenario().tasks().len() {
                1 if trace.has_more_tasks() => " for its task".to_owned(),
                1 => String::new(),
                _ => format!(" for {}", trace.task_of(event.agent).id),
            };
            let nth = match trace.ledger().get(charge.index()).map_or(0, |charge| charge.nth) {
                0 | 1 => String::new(),
                n => format!(" This is {noun} number {n}{task}."),
            };
            format!("The service {} for {label}: {charge}.{nth}", effect.does(args))
        }
        EventKind::Stood { charge } => {
            format!("{charge} is already in the ledger at the start{}.", effect.args_suffix(args))
        }
        EventKind::Began { request, until } => began(trace, event.at, request, until),
        EventKind::Held { until: Some(until), .. } => {
            format!("The service holds {label} until {until}: an earlier request has locked its idempotency key.")
        }
        EventKind::Held { until: None, .. } => {
            format!("The service holds {label} forever: the request that locked its key will never finish.")
        }
        EventKind::Failed { replayed: false, .. } => {
            format!("The service fails on {label} with a server error.")
        }
        EventKind::Failed { replayed: true, .. } => {
            format!("The service recognises the idempotency key of {label} and replays the stored error.")
        }
        EventKind::ServiceCrashed { request, key_recorded } => crashed(trace, event, request, key_recorded),
        EventKind::Unheard { .. } => format!("The service is down: {label} gets no response."),
        EventKind::ReadFailed { .. } => "The service cannot read the ledger and returns an error.".to_owned(),
        EventKind::NothingToRead { attempt } => {
            format!("The agent cannot verify attempt {attempt}: there is no way to look up the {noun}.")
        }
        EventKind::Remembered => match trace.strategy_of(event.agent).memo {
            SuccessCache::ByArguments => {
                "The agent has a cached success for the same arguments, and sends nothing.".to_owned()
            }
            SuccessCache::ByTask | SuccessCache::None => {
                "The agent has a cached success for this task, and sends nothing.".to_owned()
            }
        },
        EventKind::Resending { attempt, until } => {
            format!("The transport layer schedules a resend of request {attempt} for {until}, unseen by the agent.")
        }
        EventKind::HarnessCrashed { until } => {
            format!("The agent crashes and will resume at {until}. It will miss any response to earlier requests.")
        }
        EventKind::HarnessResumed { key_kept, progress_kept } => resumed(trace, event, key_kept, progress_kept),
        EventKind::Replayed { charge: None, .. } => format!(
            "The service recognises the idempotency key of {label} and returns success, though no {noun} was {made}."
        ),
        EventKind::Replayed { charge: Some(charge), .. } => {
            format!("The service recognises the idempotency key of {label}: it replays {charge} and {verb} nothing.")
        }
        EventKind::Refused { refusal, .. } => format!("The service refuses {label}: {refusal}."),
        EventKind::Read { found, lag, .. } => read(trace, event, found, lag),
        EventKind::TimedOut { attempt } => format!(
            "Attempt {attempt} times out. With no response, the agent cannot know whether the {noun} was {made}."
        ),
        EventKind::LookupTimedOut { .. } => format!("{} times out. The agent has learned nothing.", capital(&label)),
        EventKind::Paused { until } if until == event.at => "The agent continues without a backoff.".to_owned(),
        EventKind::Paused { until } => format!("The agent backs off until {until}."),
        EventKind::Reported(report) => format!("The agent reports: {report}."),
        EventKind::Ended { never_landed: 0 } => "Nothing is in flight. The run is over.".to_owned(),
        EventKind::Ended { never_landed } => {
            format!("The run ends at its time limit (the horizon). Messages still in flight: {never_landed}.")
        }
    }
}

/// Narrates a lookup's read, including any charge that it missed.
fn read(trace: &Trace, event: &Event, found: Option<ChargeId>, lag: SimDuration) -> String {
    let task = trace.task_of(event.agent);
    let noun = &task.effect().noun;
    let words = |args: &Args| task.effect().shown(args).join(" and ");
    // A real client's query is not recorded.
    let is_known = trace.observed().is_none();
    let nothing = if is_known { format!("no {noun} for {}", words(&task.args)) } else { "no match".into() };
    let old = if lag.is_zero() {
        String::new()
    } else {
        let at = (lag <= event.at.since(Time::ZERO)).then(|| format!(" (at {})", event.at.back(lag)));
        format!(" as it was {} earlier{}", lag.human(), at.unwrap_or_default())
    };
    if let Some(row) = found.and_then(|charge| trace.ledger().iter().find(|row| row.id == charge)) {
        return format!("The lookup reads the ledger{old} and finds {}, for {}.", row.id, words(trace.args(row.args)));
    }
    let is_missed = |row: &&Charge| is_known && row.at < event.at && *trace.args(row.args) == task.args;
    let missed: Vec<&Charge> = trace.ledger().iter().filter(is_missed).collect();
    // A recent charge is hidden by the lag. An older one did not match the query.
    if let Some(row) = missed.iter().find(|row| row.at + lag > event.at) {
        return format!(
            "The lookup reads the ledger{old} and finds {nothing}. {} has existed since {}, but the read is stale.",
            row.id, row.at
        );
    }
    match missed.first() {
        None => format!("The lookup reads the ledger{old} and finds {nothing}."),
        Some(row) => format!(
            "The lookup reads the ledger{old} and finds no matching {noun}. {} from {} does not match the query.",
            row.id, row.at
        ),
    }
}

fn began(trace: &Trace, at: Time, request: MessageId, until: Time) -> String {
    let lock = locked_until(trace, at, request).filter(|unlocked| *unlocked < until);
    let lock = lock.map_or_else(String::new, |unlocked| format!(" The lock on its key expires at {unlocked}."));
    format!("The service starts processing {} and will finish at {until}.{lock}", trace.message_label(request))
}

fn crashed(trace: &Trace, event: &Event, request: MessageId, key_recorded: bool) -> String {
    let left = if key_recorded {
        let effect = trace.task_of(event.agent).effect();
        let lock = locked_until(trace, arrival(trace, request, event.at), request);
        let keeps_out = trace.scenario().contract.unfinished == UnfinishedKey::InProgress;
        let lock = lock.filter(|until| keeps_out && *until > event.at);
        let lock = lock.map_or_else(String::new, |until| format!(" The key stays locked until {until}."));
        format!("The idempotency key is recorded, but the {} is not {}.{lock}", effect.noun, effect.made())
    } else {
        "No idempotency key is recorded.".to_owned()
    };
    format!("The service crashes on {}. {left} No response is sent.", trace.message_label(request))
}

fn resumed(trace: &Trace, event: &Event, key_kept: bool, progress_kept: bool) -> String {
    let key = match trace.strategy_of(event.agent).key {
        KeyPolicy::PerIntent => "derives the same idempotency key and ",
        KeyPolicy::PerRun if key_kept => "still has its idempotency key and ",
        KeyPolicy::PerRun => "has lost its idempotency key and ",
        KeyPolicy::None | KeyPolicy::PerAttempt | KeyPolicy::AfterFirst => "",
    };
    let progress = if progress_kept { "remembers its earlier attempts" } else { "starts over" };
    format!("The agent resumes: it {key}{progress}.")
}

fn sent(trace: &Trace, message: &Message, event: &Event) -> String {
    let at = event.at;
    let noun = &trace.task_of(event.agent).effect().noun;
    let id = message.id;
    let label = trace.message_label(id);
    let late = late(trace, message);
    if trace.is_unseen(id) {
        return unseen(message, &label);
    }
    match (message.payload, message.delivery) {
        (Payload::Request { copy_of: Some(original), .. }, Delivery::Arrives(arrives)) => {
            let behind = trace.message(original).arrives_at().map_or(arrives - at, |first| arrives.since(first));
            let original = trace.message_label(original);
            match trace.lease_of(message) {
                Some(lease) => format!(
                    "No response to {original} came within its lease of {}, so the queue redelivers it.",
                    lease.human()
                ),
                None => {
                    format!("The network duplicates {original}: the copy is {} behind.", behind.human())
                }
            }
        }
        (Payload::Request { .. }, Delivery::Arrives(_)) => format!("The agent sends {label}{late}."),
        (Payload::Request { .. }, Delivery::Lost) => format!("{} is sent, but never arrives.", capital(&label)),
        (Payload::Response { to, answer: Response::Broken { refused: true }, .. }, _) => {
            format!("The connection for {} is refused.", trace.message_label(to))
        }
        (Payload::Response { to, answer: Response::Broken { refused: false }, .. }, _) => {
            format!("The connection for {} is reset.", trace.message_label(to))
        }
        (Payload::Response { .. } | Payload::Finding { .. }, Delivery::Arrives(_)) => {
            format!("The service sends {label}{late}.")
        }
        (Payload::Response { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. }, Delivery::Lost) => {
            format!("{} is lost. The agent will never see it.", capital(&label))
        }
        (Payload::Notice { attempt, notice: Notice::Progress, .. }, _) => {
            format!("The service sends a progress notification for request {attempt}.")
        }
        (Payload::Notice { attempt, notice: Notice::Cancel, .. }, _) => {
            format!("The agent cancels attempt {attempt}. It cannot know whether the {noun} was already made.")
        }
        (Payload::Lookup { attempt, .. }, delivery) => {
            let looks = match attempt {
                0 => format!("Before its first attempt, the agent looks for the {noun}"),
                _ => format!("The agent checks whether attempt {attempt} made the {noun}"),
            };
            let leaves =
                if delivery == Delivery::Lost { format!("{label} is lost") } else { format!("it sends {label}{late}") };
            format!("{looks}: {leaves}.")
        }
        // A server error or a connection error.
        (Payload::LookupFailed { to }, Delivery::Arrives(_)) => {
            format!("{} fails with an error{late}.", capital(&trace.message_label(to)))
        }
    }
}

/// Narrates a message that was observed at one end only.
fn unseen(message: &Message, label: &str) -> String {
    match (message.payload, message.arrives_at()) {
        (Payload::Request { .. } | Payload::Lookup { .. }, _) => {
            format!("The agent sends {label}. The service's side was not observed.")
        }
        (Payload::Response { .. }, Some(_)) => {
            format!("{} is on its way. The time it was sent was not observed.", capital(label))
        }
        (Payload::Response { .. }, None) => format!("The service sends {label}. Its arrival was not observed."),
        (Payload::Notice { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. }, _) => {
            format!("{} was observed at one end only.", capital(label))
        }
    }
}

/// A suffix for a delayed message, such as `, which will take 90 s to arrive`.
fn late(trace: &Trace, message: &Message) -> String {
    match message.arrives_at() {
        Some(at) if !trace.is_on_time(message) => {
            format!(", which will take {} to arrive", (at - message.sent_at).human())
        }
        _ => String::new(),
    }
}

fn arrived(trace: &Trace, id: MessageId, effect: &Effect) -> String {
    let message = trace.message(id);
    let label = capital(&trace.message_label(id));
    // The transport may retry a failed request, so its failure is not yet the attempt's.
    let transport = trace.strategy_of(message.agent).transport.is_some();
    let asked = |attempt, to| if transport { trace.message_label(to) } else { format!("attempt {attempt}") };
    match message.payload {
        Payload::Request { .. } | Payload::Lookup { .. } => format!("{label} reaches the service."),
        Payload::Notice { attempt, notice: Notice::Progress, .. } => {
            format!("The agent learns that request {attempt} is in progress.")
        }
        Payload::Notice { attempt, notice: Notice::Cancel, .. } => {
            format!("The cancellation of attempt {attempt} reaches the service, which undoes nothing.")
        }
        Payload::Response { attempt, answer: Response::Success { charge, .. }, .. } => {
            let what = match charge {
                Some(charge) => format!("attempt {attempt} succeeded with {charge}"),
                None if trace.is_unseen(id) => format!("attempt {attempt} succeeded"),
                None => format!("attempt {attempt} succeeded, but no {} is named", effect.noun),
            };
            format!("{label} reaches the agent: {what}.")
        }
        Payload::Response { attempt, to, answer: Response::Refused(refusal), .. } => {
            format!("{label} reaches the agent: {} was refused ({refusal}).", asked(attempt, to))
        }
        Payload::Response { attempt, to, answer: Response::Error { .. }, .. } => format!(
            "{label} reaches the agent: {} got a server error. It may still have taken effect.",
            asked(attempt, to)
        ),
        Payload::Response { attempt, to, answer: Response::Broken { refused }, .. } => {
            let who = if transport { "The transport layer" } else { "The agent" };
            let how = if refused { "was refused" } else { "was reset" };
            format!(
                "{who} learns that the connection for {} {how}. It cannot tell whether it took effect.",
                asked(attempt, to)
            )
        }
        Payload::LookupFailed { .. } => "The agent learns that the lookup failed.".to_owned(),
        Payload::Finding { found: Some(charge), more, .. } => {
            let more = if more { ", and that it is not the only one" } else { "" };
            format!("The agent learns that {charge} is in the ledger{more}.")
        }
        Payload::Finding { found: None, .. } => {
            format!("The agent learns that the lookup found no {}.", effect.noun)
        }
    }
}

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
        EventKind::Committed { charge, .. } => format!("{} {charge}", trace.task_of(event.agent).effect().verb),
        EventKind::Replayed { .. } => "gets a replay".to_owned(),
        EventKind::Refused { refusal, .. } => format!("has its request refused: {refusal}"),
        EventKind::Read { found: Some(charge), .. } => format!("finds {charge}"),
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
        EventKind::HarnessCrashed { until } => format!("crashes until {until}"),
        EventKind::HarnessResumed { progress_kept, .. } => {
            (if progress_kept { "resumes" } else { "starts over" }).to_owned()
        }
        EventKind::Reported(report) => format!("reports {report}"),
        EventKind::NothingToRead { .. } => "cannot verify".to_owned(),
        EventKind::Remembered => "uses a cached success".to_owned(),
        EventKind::Stood { .. } | EventKind::Ended { .. } => "continues".to_owned(),
    }
}

/// Ranks simultaneous events. The highest becomes the headline.
const fn weight(event: &Event) -> u8 {
    match event.what {
        EventKind::Ended { .. } => 0,
        EventKind::Paused { .. } | EventKind::Stood { .. } => 1,
        EventKind::Arrived(_) => 2,
        EventKind::Sent(_) => 3,
        EventKind::AttemptStarted { .. } => 4,
        EventKind::ArrivedToNobody(_) => 5,
        EventKind::TimedOut { .. }
        | EventKind::LookupTimedOut { .. }
        | EventKind::Began { .. }
        | EventKind::Resending { .. }
        | EventKind::NothingToRead { .. } => 6,
        EventKind::Read { .. } | EventKind::ReadFailed { .. } | EventKind::Held { .. } | EventKind::Unheard { .. } => 7,
        EventKind::Replayed { .. } | EventKind::Refused { .. } | EventKind::Failed { .. } | EventKind::Remembered => 8,
        EventKind::HarnessCrashed { .. }
        | EventKind::HarnessResumed { .. }
        | EventKind::ServiceCrashed { .. }
        | EventKind::Reported(_) => 9,
        EventKind::Committed { .. } => 10,
    }
}

/// Narrates the most important event at an instant.
pub fn headline(trace: &Trace, at: Time) -> String {
    let fresh = trace.events_at(at);
    let Some(main_event) = fresh.iter().max_by_key(|event| weight(event)) else {
        return "Nothing new happens.".to_owned();
    };
    let mut text = sentence(trace, main_event);
    // A lost response belongs with the charge that it would have confirmed.
    let lost =
        fresh.iter().find(|event| matches!(event.what, EventKind::Sent(Message { delivery: Delivery::Lost, .. })));
    if let Some(lost) = lost.filter(|lost| *lost != main_event) {
        text.push(' ');
        text.push_str(&sentence(trace, lost));
    }
    text
}

/// `no idempotency key`, or `idempotency key` followed by its text.
pub(super) fn with_key(trace: &Trace, key: Option<Key>) -> String {
    key.map_or_else(|| "no idempotency key".to_owned(), |key| format!("idempotency key {}", trace.key_text(key)))
}

/// The key's text, or `no key`.
pub fn key_words(trace: &Trace, key: Option<Key>) -> String {
    key.map_or_else(|| "no key".to_owned(), |key| trace.key_text(key))
}
