//! What happened, in plain sentences: one an event, and one for an instant.

use strum::IntoStaticStr;

use super::event::{agent_event, attempt_event, ledger_event, service_event};
use super::{Answer, Charge, ChargeId, Delivery, Event, Key, Message, MessageId, Notice, Payload, Trace, What};
use crate::model::contract::{Retention, Unfinished};
use crate::model::strategy::{KeyPolicy, Memo};
use crate::model::task::Args;
use crate::model::{Effect, Span, Time};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr)]
#[strum(serialize_all = "lowercase", const_into_str)]
pub enum Who {
    /// The agent, by its harness.
    Agent,
    Wire,
    Service,
    /// The world as a whole.
    World,
}

impl Who {
    pub const fn word(self) -> &'static str {
        self.into_str()
    }
}

pub fn who(trace: &Trace, event: &Event) -> Who {
    match event.what {
        attempt_event!() | agent_event!() | What::ArrivedToNobody(_) => Who::Agent,
        What::Sent(message) if trace.is_unseen(message.id) => {
            if message.is_outbound() || message.arrives_at().is_some() { Who::Agent } else { Who::Service }
        }
        What::Sent(
            Message { delivery: Delivery::Lost, .. }
            | Message {
                payload:
                    Payload::Request { copy_of: Some(_), .. } | Payload::Response { answer: Answer::Broken { .. }, .. },
                ..
            },
        ) => Who::Wire,
        What::Sent(message) if message.is_outbound() => Who::Agent,
        What::Arrived(id) if !trace.message(id).is_outbound() => Who::Agent,
        ledger_event!() | service_event!() | What::Sent(_) | What::Arrived(_) => Who::Service,
        What::Ended { .. } => Who::World,
    }
}

pub fn sentence(trace: &Trace, event: &Event) -> String {
    let text = plain(trace, event);
    let speaks_of_agent = !matches!(event.what, What::Stood { .. } | What::Ended { .. });
    if trace.agents().len() > 1 && speaks_of_agent { format!("[{}] {text}", event.agent) } else { text }
}

/// When a request that came `at` no longer keeps others with its key out, where that is limited.
fn locked_until(trace: &Trace, at: Time, request: MessageId) -> Option<Time> {
    let contract = &trace.scenario().contract;
    let has_key = matches!(trace.message(request).payload, Payload::Request { key: Some(_), .. });
    match contract.lock {
        Retention::For(locked) if has_key && contract.locks_keys() => Some(at + locked),
        _ => None,
    }
}

/// When a request reached the service that was dealt with by `at`.
fn arrival(trace: &Trace, request: MessageId, at: Time) -> Time {
    trace.message(request).arrives_at().unwrap_or(at).min(at)
}

/// The arguments that an event is about: of what is committed or stood before, or else the task's.
fn args_of<'a>(trace: &'a Trace, event: &Event) -> &'a Args {
    match event.what {
        What::Committed { charge, .. } | What::Stood { charge } => trace.args_of(&trace.ledger()[charge.index()]),
        _ => &trace.task_of(event.agent).args,
    }
}

/// The same without the agent that it is about.
pub(super) fn plain(trace: &Trace, event: &Event) -> String {
    let effect = trace.task_of(event.agent).effect();
    let args = args_of(trace, event);
    let Effect { noun, verb, .. } = effect;
    let made = effect.made();
    match event.what {
        What::AttemptStarted { attempt, key, times_out_at } => {
            let key = with_key(trace, key);
            let patience = times_out_at.map(|until| format!(" and waits {} at most", until.since(event.at).human()));
            format!("Attempt {attempt} starts with {key}{}.", patience.unwrap_or_default())
        }
        What::Sent(message) => sent(trace, &message, event),
        What::Arrived(id) => arrived(trace, id, effect),
        What::ArrivedToNobody(id) => {
            let word = trace.message(id).word();
            format!("The {word} {id} reaches the agent, but nobody is waiting for it any more.")
        }
        What::Committed { charge, request, earlier: true, .. } => {
            format!("The service knows request {request} from before: {charge} had been {made} already.")
        }
        What::Committed { charge, request, .. } => {
            let task = match trace.scenario().tasks().len() {
                1 if trace.has_more_tasks() => " for its task".to_owned(),
                1 => String::new(),
                _ => format!(" for {}", trace.task_of(event.agent).id),
            };
            let nth = match trace.ledger().get(charge.index()).map_or(0, |charge| charge.nth) {
                0 | 1 => String::new(),
                n => format!(" This is {noun} number {n}{task}."),
            };
            format!("The service {} for request {request}: {charge}.{nth}", effect.does(args))
        }
        What::Stood { charge } => {
            format!("Before it all begins, {charge} stands in the ledger{}.", effect.in_detail(args))
        }
        What::Began { request, until } => began(trace, event.at, request, until),
        What::Held { request, until: Some(until) } => format!(
            "The service makes request {request} wait until {until}: the first request with its key still holds it."
        ),
        What::Held { request, until: None } => {
            format!("The service makes request {request} wait for the first with its key, which will never end.")
        }
        What::Failed { request, replayed: false } => {
            format!("The service fails on request {request}: a server error.")
        }
        What::Failed { request, replayed: true } => {
            format!("The service knows the key of request {request}: it answers with the stored error again.")
        }
        What::ServiceCrashed { request, key_recorded } => crashed(trace, event, request, key_recorded),
        What::Unheard { message } => format!("The service is down: nobody hears {message}."),
        What::ReadFailed { .. } => "The service cannot read the ledger, and says so.".to_owned(),
        What::NothingToRead { attempt } => {
            format!("The agent would look for the {noun} of attempt {attempt}, but there is nothing it could ask.")
        }
        What::Remembered => match trace.strategy_of(event.agent).memo {
            Memo::ByArguments => "The agent remembers a success with the same arguments, and sends nothing.".to_owned(),
            Memo::ByTask | Memo::None => "The agent remembers that this task was done, and sends nothing.".to_owned(),
        },
        What::Resending { attempt, until } => format!(
            "Beneath the agent, the transport gives up the request of attempt {attempt}; it means to send again at {until}."
        ),
        What::HarnessCrashed { until } => {
            format!("The agent crashes. It resumes at {until}. An answer to what it had sent will reach nobody.")
        }
        What::HarnessResumed { key_kept, progress_kept } => resumed(trace, event, key_kept, progress_kept),
        What::Replayed { charge: None, request } => format!(
            "The service knows the key of request {request}: it answers that it is done, though no {noun} was {made} for it."
        ),
        What::Replayed { charge: Some(charge), request } => format!(
            "The service knows the key of request {request}: it answers with {charge} again and {verb} nothing."
        ),
        What::Refused { refusal, request } => format!("The service refuses request {request}: {refusal}."),
        What::Read { found, lag, .. } => read(trace, event, found, lag),
        What::TimedOut { attempt } => format!(
            "Attempt {attempt} times out. The agent has seen no answer; it cannot know whether the {noun} was {made}."
        ),
        What::LookupTimedOut { lookup } => format!("The lookup {lookup} times out. The agent has learned nothing."),
        What::Paused { until } if until == event.at => "The agent does not pause.".to_owned(),
        What::Paused { until } => format!("The agent pauses until {until}."),
        What::Reported(report) => format!("The agent reports: {report}."),
        What::Ended { never_landed: 0 } => "Nothing is on its way any more. The run is over.".to_owned(),
        What::Ended { never_landed } => {
            format!("The horizon is reached. Messages that never landed: {never_landed}. The run is over.")
        }
    }
}

/// What a lookup saw, how old it was, and what stands there now all the same.
fn read(trace: &Trace, event: &Event, found: Option<ChargeId>, lag: Span) -> String {
    let task = trace.task_of(event.agent);
    let noun = &task.effect().noun;
    let words = |args: &Args| task.effect().shown(args).join(" and ");
    // What a client that was watched looked for is not on record.
    let is_known = trace.observed().is_none();
    let nothing =
        if is_known { format!("no {noun} for {}", words(&task.args)) } else { "nothing that it asks for".into() };
    let old = if lag.is_zero() {
        String::new()
    } else {
        let at = (lag <= event.at.since(Time::ZERO)).then(|| format!(", at {}", event.at.back(lag)));
        format!(" as it was {} before{}", lag.human(), at.unwrap_or_default())
    };
    if let Some(row) = found.and_then(|charge| trace.ledger().iter().find(|row| row.id == charge)) {
        return format!(
            "The service looks in the ledger{old}: {} is there, for {}.",
            row.id,
            words(trace.args(row.args))
        );
    }
    let is_missed = |row: &&Charge| is_known && row.at < event.at && *trace.args(row.args) == task.args;
    let missed: Vec<&Charge> = trace.ledger().iter().filter(is_missed).collect();
    // What came into the ledger since the read was taken is hidden by its age; all else does not match.
    if let Some(row) = missed.iter().find(|row| row.at + lag > event.at) {
        return format!(
            "The service looks in the ledger{old}: {nothing} is found. {} of {} is there now, and this read does not \
             show it.",
            row.id, row.at
        );
    }
    match missed.first() {
        None if lag.is_zero() => format!("The service looks in the ledger: {nothing} is there now."),
        None => format!("The service looks in the ledger{old}: {nothing} was there."),
        Some(row) => format!(
            "The service looks in the ledger{old}: it finds no {noun} that matches. {} of {} is there, and does not \
             match what was asked.",
            row.id, row.at
        ),
    }
}

fn began(trace: &Trace, at: Time, request: MessageId, until: Time) -> String {
    let lock = locked_until(trace, at, request).filter(|unlocked| *unlocked < until);
    let lock = lock.map_or_else(String::new, |unlocked| format!(" Its key keeps others out only until {unlocked}."));
    format!("The service sets to work on request {request}; it will be done at {until}.{lock}")
}

fn crashed(trace: &Trace, event: &Event, request: MessageId, key_recorded: bool) -> String {
    let left = if key_recorded {
        let effect = trace.task_of(event.agent).effect();
        let lock = locked_until(trace, arrival(trace, request, event.at), request);
        let keeps_out = trace.scenario().contract.unfinished == Unfinished::InProgress;
        let lock = lock.filter(|until| keeps_out && *until > event.at);
        let lock = lock.map_or_else(String::new, |until| format!(" It keeps others out until {until}."));
        format!("The key is recorded, and the {} is not {}.{lock}", effect.noun, effect.made())
    } else {
        "No key is recorded.".to_owned()
    };
    format!("The service crashes on request {request}. {left} No answer is sent.")
}

fn resumed(trace: &Trace, event: &Event, key_kept: bool, progress_kept: bool) -> String {
    let key = match trace.strategy_of(event.agent).key {
        KeyPolicy::PerIntent => "derives the same key again, and ",
        KeyPolicy::PerRun if key_kept => "still has its key, and ",
        KeyPolicy::PerRun => "has lost its key, and ",
        KeyPolicy::None | KeyPolicy::PerAttempt | KeyPolicy::AfterFirst => "",
    };
    let progress = if progress_kept { "knows what it had tried" } else { "begins again" };
    format!("The agent resumes: it {key}{progress}.")
}

fn sent(trace: &Trace, message: &Message, event: &Event) -> String {
    let at = event.at;
    let noun = &trace.task_of(event.agent).effect().noun;
    let id = message.id;
    let late = late(trace, message);
    if trace.is_unseen(id) {
        return unseen(message);
    }
    match (message.payload, message.delivery) {
        (Payload::Request { copy_of: Some(original), .. }, Delivery::Arrives(arrives)) => {
            let behind = trace.message(original).arrives_at().map_or(arrives - at, |first| arrives.since(first));
            match trace.lease_of(message) {
                Some(lease) => format!(
                    "No answer to request {original} is back within its lease of {}: the queue delivers it again, as {id}.",
                    lease.human()
                ),
                None => {
                    format!("The wire carries a copy of request {original}: {id} is {} behind.", behind.human())
                }
            }
        }
        (Payload::Request { attempt, .. }, Delivery::Arrives(_)) => {
            format!("Request {id} of attempt {attempt} leaves{late}.")
        }
        (Payload::Request { attempt, .. }, Delivery::Lost) => {
            format!("Request {id} of attempt {attempt} leaves, and never arrives.")
        }
        (Payload::Response { to, answer: Answer::Broken { refused: true }, .. }, _) => {
            format!("Nobody takes the connection for request {to}; {id} tells the agent.")
        }
        (Payload::Response { to, answer: Answer::Broken { refused: false }, .. }, _) => {
            format!("The connection of request {to} breaks; {id} tells the agent.")
        }
        (Payload::Response { to, .. }, Delivery::Arrives(_)) => {
            format!("The service answers request {to} with {id}{late}.")
        }
        (Payload::Response { to, .. }, Delivery::Lost) => {
            format!("The answer {id} to request {to} is lost on the way. The agent will never see it.")
        }
        (Payload::Notice { attempt, notice: Notice::Progress, .. }, _) => {
            format!("The service tells with {id} that it has the request of attempt {attempt} in hand.")
        }
        (Payload::Notice { attempt, notice: Notice::Cancel, .. }, _) => {
            format!("The agent cancels attempt {attempt} with {id}. It cannot know whether the {noun} was made before.")
        }
        (Payload::Lookup { attempt, .. }, delivery) => {
            let looks = match attempt {
                0 => format!("Before its first attempt, the agent looks for the {noun}"),
                _ => format!("Before it goes on, the agent looks for the {noun} of attempt {attempt}"),
            };
            let leaves =
                if delivery == Delivery::Lost { "is lost on the way".to_owned() } else { format!("leaves{late}") };
            format!("{looks}: lookup {id} {leaves}.")
        }
        (Payload::Finding { to, .. }, Delivery::Arrives(_)) => {
            format!("The service answers lookup {to} with {id}{late}.")
        }
        // The service could not look, or the connection broke.
        (Payload::LookupFailed { to }, Delivery::Arrives(_)) => {
            format!("Lookup {to} fails; the agent is told by {id}{late}.")
        }
        (Payload::Finding { to, .. } | Payload::LookupFailed { to }, Delivery::Lost) => {
            format!("The answer {id} to lookup {to} is lost on the way.")
        }
    }
}

/// A message of which one end is not known, as the record of a real run may leave it.
fn unseen(message: &Message) -> String {
    let id = message.id;
    match (message.payload, message.arrives_at()) {
        (Payload::Request { attempt, .. }, _) => {
            format!("Request {id} of attempt {attempt} leaves. What became of it on the other side was not seen.")
        }
        (Payload::Response { to, .. }, Some(_)) => {
            format!("An answer to request {to} comes: {id}. When it left was not seen.")
        }
        (Payload::Response { to, .. }, None) => {
            format!("The service answers request {to} with {id}. The agent was not seen to get it.")
        }
        (Payload::Notice { attempt, .. }, _) => format!("Of notice {id} about attempt {attempt} one end was seen."),
        (Payload::Lookup { attempt, .. }, _) => {
            format!(
                "After attempt {attempt} the agent looks: lookup {id} leaves. What the other side did was not seen."
            )
        }
        (Payload::Finding { to, .. } | Payload::LookupFailed { to }, _) => {
            format!("The answer {id} to lookup {to} was seen at one end only.")
        }
    }
}

/// How a message's journey is out of the ordinary: `, and will take 90 s to arrive` where the message is what the sentence
/// is about.
fn late(trace: &Trace, message: &Message) -> String {
    let link =
        if matches!(message.payload, Payload::Request { .. } | Payload::Lookup { .. }) { "and" } else { "which" };
    match message.arrives_at() {
        Some(at) if !trace.is_on_time(message) => {
            format!(", {link} will take {} to arrive", (at - message.sent_at).human())
        }
        _ => String::new(),
    }
}

fn arrived(trace: &Trace, id: MessageId, effect: &Effect) -> String {
    let message = trace.message(id);
    // What a transport may send again for has not come to the attempt.
    let transport = trace.strategy_of(message.agent).transport.is_some();
    let asked = |attempt, to| if transport { format!("request {to}") } else { format!("attempt {attempt}") };
    match message.payload {
        Payload::Request { copy_of: Some(original), .. } => {
            format!("The copy {id} of request {original} reaches the service.")
        }
        Payload::Request { attempt, .. } => format!("Request {id} of attempt {attempt} reaches the service."),
        Payload::Notice { attempt, notice: Notice::Progress, .. } => {
            format!("The agent hears that the service has the request of attempt {attempt} in hand.")
        }
        Payload::Notice { attempt, notice: Notice::Cancel, .. } => {
            format!("The cancellation {id} of attempt {attempt} reaches the service, which undoes nothing.")
        }
        Payload::Lookup { .. } => format!("Lookup {id} reaches the service."),
        Payload::Response { attempt, answer: Answer::Success { charge, .. }, .. } => {
            let what = match charge {
                Some(charge) => format!("attempt {attempt} succeeded, with {charge}"),
                None if trace.is_unseen(id) => format!("attempt {attempt} succeeded"),
                None => format!("it says that attempt {attempt} is done, and names no {}", effect.noun),
            };
            format!("The answer {id} reaches the agent: {what}.")
        }
        Payload::Response { attempt, to, answer: Answer::Refused(refusal), .. } => {
            format!("The answer {id} reaches the agent: {} was refused, {refusal}.", asked(attempt, to))
        }
        Payload::Response { attempt, to, answer: Answer::Error { .. }, .. } => format!(
            "The answer {id} reaches the agent: {} met a server error. It cannot know what is done.",
            asked(attempt, to)
        ),
        Payload::Response { attempt, to, answer: Answer::Broken { refused }, .. } => {
            let who = if transport { "The transport beneath the agent" } else { "The agent" };
            let how = if refused { "was refused" } else { "broke" };
            format!("{who} learns that the connection of {} {how}. It cannot know what is done.", asked(attempt, to))
        }
        Payload::LookupFailed { .. } => "The agent learns that the lookup failed.".to_owned(),
        Payload::Finding { found: Some(charge), more, .. } => {
            let more = if more { ", and that it is not the only one" } else { "" };
            format!("The agent learns that {charge} is in the ledger{more}.")
        }
        Payload::Finding { found: None, .. } => {
            format!("The agent is told that no such {} was found.", effect.noun)
        }
    }
}

/// The event in a few words, after the name of its run: `naive retry tries again`. Another run "does not".
pub fn in_short(trace: &Trace, event: &Event) -> String {
    match event.what {
        What::AttemptStarted { attempt: 1, .. } => "starts".to_owned(),
        What::AttemptStarted { .. } => "tries again".to_owned(),
        What::Sent(message) => match message.payload {
            Payload::Lookup { .. } => "looks first".to_owned(),
            Payload::Request { args, .. } => {
                format!("asks for {}", trace.task_of(event.agent).effect().asked(trace.args(args)))
            }
            Payload::Response { answer: Answer::Broken { refused: true }, .. } => {
                "has its connection refused".to_owned()
            }
            Payload::Response { answer: Answer::Broken { refused: false }, .. } => {
                "has its connection break".to_owned()
            }
            Payload::LookupFailed { .. } => "has its lookup fail".to_owned(),
            Payload::Response { .. } | Payload::Finding { .. } => "has its answer leave".to_owned(),
            Payload::Notice { .. } => "goes on".to_owned(),
        },
        What::Arrived(id) | What::ArrivedToNobody(id) => match trace.message(id).payload {
            Payload::Request { copy_of: Some(_), .. } => "has a copy arrive".to_owned(),
            Payload::Request { .. } => "has its request arrive".to_owned(),
            Payload::Lookup { .. } => "has its lookup arrive".to_owned(),
            Payload::Notice { .. } => "goes on".to_owned(),
            Payload::Response { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. } => {
                "has its answer".to_owned()
            }
        },
        What::Committed { charge, .. } => format!("{} {charge}", trace.task_of(event.agent).effect().verb),
        What::Replayed { .. } => "has its key known".to_owned(),
        What::Refused { refusal, .. } => format!("has its request refused: {refusal}"),
        What::Read { found: Some(charge), .. } => format!("finds {charge}"),
        What::Read { found: None, .. } => "finds nothing".to_owned(),
        What::TimedOut { .. } | What::LookupTimedOut { .. } => "times out".to_owned(),
        What::Paused { until } => format!("pauses until {until}"),
        What::Began { .. } => "has its request worked on".to_owned(),
        What::Held { .. } => "has its request wait".to_owned(),
        What::Failed { .. } => "gets a server error".to_owned(),
        What::ServiceCrashed { .. } => "has the service crash".to_owned(),
        What::Unheard { .. } => "finds the service down".to_owned(),
        What::ReadFailed { .. } => "fails to read".to_owned(),
        What::Resending { until, .. } => format!("sends again below at {until}"),
        What::HarnessCrashed { until } => format!("crashes until {until}"),
        What::HarnessResumed { progress_kept, .. } => {
            (if progress_kept { "resumes" } else { "begins anew" }).to_owned()
        }
        What::Reported(report) => format!("reports {report}"),
        What::NothingToRead { .. } => "has nothing to read".to_owned(),
        What::Remembered => "remembers a success".to_owned(),
        What::Stood { .. } | What::Ended { .. } => "goes on".to_owned(),
    }
}

/// How much an event tells about an instant at which several happened; the highest speaks for it.
const fn weight(event: &Event) -> u8 {
    match event.what {
        What::Ended { .. } => 0,
        What::Paused { .. } | What::Stood { .. } => 1,
        What::Arrived(_) => 2,
        What::Sent(_) => 3,
        What::AttemptStarted { .. } => 4,
        What::ArrivedToNobody(_) => 5,
        What::TimedOut { .. }
        | What::LookupTimedOut { .. }
        | What::Began { .. }
        | What::Resending { .. }
        | What::NothingToRead { .. } => 6,
        What::Read { .. } | What::ReadFailed { .. } | What::Held { .. } | What::Unheard { .. } => 7,
        What::Replayed { .. } | What::Refused { .. } | What::Failed { .. } | What::Remembered => 8,
        What::HarnessCrashed { .. } | What::HarnessResumed { .. } | What::ServiceCrashed { .. } | What::Reported(_) => {
            9
        }
        What::Committed { .. } => 10,
    }
}

/// What the screen says of an instant: what happened at it, or that nothing did.
pub fn headline(trace: &Trace, at: Time) -> String {
    let fresh = trace.happening(at);
    let Some(teller) = fresh.iter().max_by_key(|event| weight(event)) else {
        return "Nothing new happens.".to_owned();
    };
    let mut text = sentence(trace, teller);
    // A charge and the loss of its answer are one story.
    let lost = fresh.iter().find(|event| matches!(event.what, What::Sent(Message { delivery: Delivery::Lost, .. })));
    if let Some(lost) = lost.filter(|lost| *lost != teller) {
        text.push(' ');
        text.push_str(&sentence(trace, lost));
    }
    text
}

/// What an attempt starts with: `no key`, or `the key` and its text.
pub(super) fn with_key(trace: &Trace, key: Option<Key>) -> String {
    key.map_or_else(|| "no key".to_owned(), |key| format!("the key {}", trace.key_text(key)))
}

/// The key of an attempt in a few words: `no key`, or the key itself.
pub fn key_words(trace: &Trace, key: Option<Key>) -> String {
    key.map_or_else(|| "no key".to_owned(), |key| trace.key_text(key))
}
