//! `--format mermaid`: a [sequence diagram](https://mermaid.js.org/syntax/sequenceDiagram.html).
//!
//! A message with normal latency is one arrow, drawn at its arrival. A lost, late or duplicated message passes through
//! the network participant, so that other events can appear between its departure and arrival.

use crate::model::Time;
use crate::trace::story::key_words;
use crate::trace::{Delivery, Event, EventKind, Message, Notice, OutcomeKind, Payload, Trace};

pub fn diagram(run: &Trace) -> String {
    let mut lines = vec![
        "sequenceDiagram".to_owned(),
        format!("    title {}", escape(&run.title())),
        "    participant A as Agent".to_owned(),
        "    participant W as Wire".to_owned(),
        "    participant S as Service".to_owned(),
        "    participant L as Ledger".to_owned(),
    ];
    for event in run.events() {
        lines.extend(statement(run, event).map(|(arrow, said)| format!("    {arrow}: {}", escape(&said))));
    }
    let ends = |said: &str| format!("    Note over A,L: {}", escape(said));
    if let Some(said) = run.incomplete_outcome() {
        lines.push(ends(&said));
        return lines.join("\n") + "\n";
    }
    let agents = run.agent_results();
    let tasks = run.scenario().tasks();
    for (task, charges) in tasks.iter().zip(run.tally().charged_each(run.scenario())) {
        let whose = if tasks.len() == 1 { String::new() } else { format!("{}: ", task.id) };
        let charges = whose + &task.effect().counted(charges);
        for agent in agents.iter().filter(|agent| *agent.task == task.id) {
            let who = if agents.len() == 1 { "the agent".to_owned() } else { format!("agent {}", agent.number) };
            let kind = agent.kind.map_or("", OutcomeKind::words);
            lines.push(ends(&format!("{charges}, {who} said {}: {kind}", agent.said())));
        }
    }
    lines.join("\n") + "\n"
}

/// The arrow or note for an event, and its label.
fn statement(trace: &Trace, event: &Event) -> Option<(String, String)> {
    let at = event.at;
    let agent = match trace.agents().len() {
        1 => String::new(),
        _ => format!("{}: ", event.agent),
    };
    let note = |whom: &str, words: String| Some((format!("Note over {whom}"), format!("{at} {agent}{words}")));
    match event.what {
        EventKind::AttemptStarted { attempt, key, .. } => {
            note("A", format!("attempt {attempt}, {}", key_words(trace, key)))
        }
        EventKind::Sent(message) => leaves(trace, &message),
        EventKind::Arrived(id) => Some(arrives(trace, trace.message(id), at, "")),
        EventKind::ArrivedToNobody(id) => Some(arrives(trace, trace.message(id), at, ", to nobody")),
        EventKind::Committed { charge, request, .. } => {
            let noun = &trace.task_of(event.agent).effect().noun;
            Some(("S->>L".to_owned(), format!("{at} {noun} {charge} for {request}")))
        }
        EventKind::Stood { charge } => note("L", format!("{charge} stands from before")),
        EventKind::Replayed { charge: Some(charge), request } => {
            note("S", format!("key of {request} is known: {charge} again"))
        }
        EventKind::Replayed { charge: None, request } => {
            note("S", format!("key of {request} is known: done, without effect"))
        }
        EventKind::Refused { refusal, request } => note("S", format!("refuses {request}: {refusal}")),
        EventKind::Read { lookup, found, lag } => {
            let old = if lag.is_zero() { String::new() } else { format!(", in a copy {} old", lag.human()) };
            let found = found.map_or_else(|| "no match".to_owned(), |charge| charge.to_string());
            note("L", format!("read for {lookup}{old}: {found}"))
        }
        EventKind::Failed { request, .. } => note("S", format!("server error on {request}")),
        EventKind::ServiceCrashed { request, .. } => note("S", format!("crashes on {request}")),
        EventKind::Unheard { message } => note("S", format!("is down, {message} comes to nothing")),
        EventKind::ReadFailed { lookup } => note("L", format!("cannot be read for {lookup}")),
        EventKind::Held { request, .. } => note("S", format!("{request} waits for the first with its key")),
        EventKind::Remembered => note("A", "remembers a success".to_owned()),
        EventKind::Resending { attempt, .. } => {
            note("A", format!("the transport gives up attempt {attempt}'s request"))
        }
        EventKind::HarnessCrashed { .. } => note("A", "the agent crashes".to_owned()),
        EventKind::HarnessResumed { .. } => note("A", "the agent resumes".to_owned()),
        EventKind::TimedOut { attempt } => note("A", format!("attempt {attempt} times out")),
        EventKind::LookupTimedOut { lookup } => note("A", format!("lookup {lookup} times out")),
        EventKind::Reported(report) => note("A", format!("reports: {report}")),
        // These events are evident from the timestamps.
        EventKind::Began { .. }
        | EventKind::Paused { .. }
        | EventKind::NothingToRead { .. }
        | EventKind::Ended { .. } => None,
    }
}

const fn ends(message: &Message) -> (&'static str, &'static str) {
    if message.is_outbound() { ("A", "S") } else { ("S", "A") }
}

fn is_direct(trace: &Trace, message: &Message) -> bool {
    let copy = matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
    !copy && trace.is_on_time(message) && !trace.is_unseen(message.id)
}

fn leaves(trace: &Trace, message: &Message) -> Option<(String, String)> {
    let (from, _) = ends(message);
    let named = format!("{} {}", message.sent_at, named(message));
    match message.delivery {
        Delivery::Lost if trace.is_unseen(message.id) => {
            Some((format!("{from}-)W"), format!("{named}, then not seen")))
        }
        Delivery::Lost => Some((format!("{from}-xW"), format!("{named} is lost"))),
        // If only the arrival was observed, there is no departure to draw.
        Delivery::Arrives(_) if is_direct(trace, message) || trace.is_unseen(message.id) => None,
        Delivery::Arrives(at) => {
            Some((format!("{from}-)W"), format!("{named}, takes {}", (at - message.sent_at).human())))
        }
    }
}

fn arrives(trace: &Trace, message: &Message, at: Time, more: &str) -> (String, String) {
    let (from, to) = ends(message);
    let named = named(message);
    if is_direct(trace, message) {
        (format!("{from}->>{to}"), format!("{} to {at} {named}{more}", message.sent_at))
    } else {
        (format!("W->>{to}"), format!("{at} {named} arrives{more}"))
    }
}

fn named(message: &Message) -> String {
    let id = message.id;
    match message.payload {
        Payload::Request { copy_of: Some(original), .. } => format!("{id} copy of {original}"),
        Payload::Request { .. } | Payload::Lookup { .. } => format!("{id} {}", message.word()),
        Payload::Response { to, .. } => format!("{id} {} to {to}", message.word()),
        Payload::Notice { call, notice: Notice::Progress, .. } => format!("{id} progress of call {call}"),
        Payload::Notice { call, notice: Notice::Cancel, .. } => format!("{id} cancel call {call}"),
        Payload::LookupFailed { to } => format!("{id} failed, to {to}"),
        Payload::Finding { to, found: Some(_), .. } => format!("{id} found, to {to}"),
        Payload::Finding { to, found: None, .. } => format!("{id} not found, to {to}"),
    }
}

/// Escapes text for Mermaid: special characters become entity codes such as `#35;`.
fn escape(raw: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || " .,:()$_-".contains(c);
    let safe = raw.chars().map(|c| if is_plain(c) { c.to_string() } else { format!("#{};", u32::from(c)) });
    safe.collect::<Vec<_>>().concat()
}
