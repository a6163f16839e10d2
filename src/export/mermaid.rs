//! `--format mermaid`: a [sequence diagram](https://mermaid.js.org/syntax/sequenceDiagram.html).
//!
//! A message with normal latency is one arrow, drawn at its arrival. A lost, late or duplicated message passes through
//! the network participant, so that other events can appear between its departure and arrival.
//!
//! The participants are `A` (agent), `W` (network), `S` (service) and `L` (ledger).
//!
//! | Statement | Meaning |
//! |---|---|
//! | `A->>S: text` | A message arrives on time. |
//! | `A-)W: text`, and later `W->>S: text` | A message enters the network, and arrives late. |
//! | `A-xW: text` | A message is lost. |
//! | `Note over S: text` | Something happens in the service. |
//!
//! In a recording of a real client, a message is *unseen* if only its departure or only its arrival was observed. Only
//! that half is drawn.

use retryscope_core::judgement::caveat::{self, Caveat};
use retryscope_core::model::Time;
use retryscope_core::trace::story::key_words;
use retryscope_core::trace::{Delivery, Event, EventKind, Message, OutcomeKind, Payload, Trace, names, steps};

pub fn diagram(run: &Trace) -> String {
    let mut lines = vec![
        "sequenceDiagram".to_owned(),
        format!("    title {}", escape(&run.title())),
        "    participant A as Agent".to_owned(),
        "    participant W as Network".to_owned(),
        "    participant S as Service".to_owned(),
        "    participant L as Ledger".to_owned(),
    ];
    // Add a note if the run has circumstances, or a pinned or hashed key.
    if !run.spec().is_bare_scenario() {
        lines.push(statement("Note over A,L", &run.spec().describe_setup().to_string()));
    }
    lines.extend(run.events().iter().filter_map(|event| event_statement(run, event)));
    lines.extend(conclusions(run).iter().map(|text| statement("Note over A,L", text)));
    lines.join("\n") + "\n"
}

/// One line of the diagram. `head` is an arrow, or the position of a note.
fn statement(head: &str, text: &str) -> String {
    format!("    {head}: {}", escape(text))
}

/// The closing notes: the effects, the report and the outcome of each agent.
fn conclusions(run: &Trace) -> Vec<String> {
    if let Some(text) = run.incomplete_outcome() {
        return vec![text];
    }

    let mut notes = Vec::new();
    // A caveat, such as "a request still in flight", replaces the outcome.
    let caveat = caveat::of_run(run);
    let agents = run.agent_results();
    let tasks = run.scenario().tasks();
    for (task, effect_count) in tasks.iter().zip(run.tally().charged_each(run.scenario())) {
        let prefix = if tasks.len() == 1 { String::new() } else { format!("{}: ", task.id) };
        let effects = prefix + &task.effect().counted(effect_count);
        for agent in agents.iter().filter(|agent| *agent.task == task.id) {
            let who = if agents.len() == 1 { "the agent".to_owned() } else { format!("agent {}", agent.number) };
            let outcome = match caveat.map(Caveat::long_and_short_label) {
                Some([long_label, _]) => long_label,
                None => agent.kind.map_or("", OutcomeKind::words),
            };
            notes.push(format!("{effects}, {who} reported {}: {outcome}", agent.report_text()));
        }
    }
    notes
}

/// The arrow or note for an event.
fn event_statement(trace: &Trace, event: &Event) -> Option<String> {
    let at = event.at;
    let agent_prefix = match trace.agents().len() {
        1 => String::new(),
        _ => format!("{}: ", event.agent),
    };
    let note = |participant: &str, words: String| {
        Some(statement(&format!("Note over {participant}"), &format!("{at} {agent_prefix}{words}")))
    };
    let name = |message| trace.message_label(message);

    match event.what {
        EventKind::AttemptStarted { attempt, key, .. } => {
            note("A", format!("attempt {attempt}, {}", key_words(trace, key)))
        }
        EventKind::Sent(message) => departure(trace, &message),
        EventKind::Arrived(id) => Some(arrival(trace, trace.message(id), at, "")),
        EventKind::ArrivedToNobody(id) => Some(arrival(trace, trace.message(id), at, ", ignored")),
        EventKind::Committed { charge, request, .. } => {
            let noun = &trace.task_of(event.agent).effect().noun;
            Some(statement("S->>L", &format!("{at} {noun} {} for {}", trace.effect_id(charge), name(request))))
        }
        EventKind::ChargeExisted { charge } => note("L", format!("{} already existed", trace.effect_id(charge))),
        EventKind::Replayed { charge: Some(charge), request } => {
            note("S", format!("replays {} for {}", trace.effect_id(charge), name(request)))
        }
        EventKind::Replayed { charge: None, request } => {
            note("S", format!("replays a success without an effect for {}", name(request)))
        }
        EventKind::Refused { refusal, request } => {
            note("S", format!("answers {} with {}: {refusal}", name(request), names::of_refusal(refusal).long))
        }
        EventKind::Read { lookup, found, lag } => {
            let stale = if lag.is_zero() { String::new() } else { format!(", from a replica {} behind", lag.human()) };
            let found = found.map_or_else(|| "no match".to_owned(), |charge| trace.effect_id(charge));
            note("L", format!("read for {}{stale}: {found}", name(lookup)))
        }
        EventKind::Failed { request, .. } => note("S", format!("server error on {}", name(request))),
        EventKind::ServiceCrashed { request, .. } => note("S", format!("crashes on {}", name(request))),
        EventKind::DroppedInOutage { message } => note("S", format!("is down and drops {}", name(message))),
        EventKind::ReadFailed { lookup } => note("L", format!("read error for {}", name(lookup))),
        EventKind::Held { request, .. } => {
            note("S", format!("{} waits for an earlier request with its key", name(request)))
        }
        EventKind::FoundInCache => {
            // A saved success comes from a pinned key's record or from a cache. Only a record leaves the step that
            // `call_ended_unsent` finds.
            let is_from_record = steps::call_ended_unsent(trace, event.agent, at).is_some();
            note("A", if is_from_record { "answers from its record" } else { "uses a cached success" }.to_owned())
        }
        EventKind::Resending { attempt, .. } => note("A", format!("the HTTP library retries attempt {attempt}")),
        // The simulator also logs a crash if the agent starts over because a step after its tool call has failed.
        EventKind::HarnessCrashed { .. } if steps::repeats_turn(trace, event.agent, at) => {
            note("A", "a later step fails, so the agent repeats its turn".to_owned())
        }
        EventKind::HarnessCrashed { .. } => note("A", "the agent crashes".to_owned()),
        EventKind::HarnessResumed { .. } => note("A", "the agent resumes".to_owned()),
        EventKind::TimedOut { attempt } => note("A", format!("attempt {attempt} times out")),
        EventKind::LookupTimedOut { lookup } => note("A", format!("{} times out", name(lookup))),
        EventKind::Reported(report) => note("A", format!("reports: {report}")),
        // These events are evident from the timestamps.
        EventKind::Began { .. }
        | EventKind::Paused { .. }
        | EventKind::LookupImpossible { .. }
        | EventKind::Ended { .. } => None,
    }
}

const fn sender_and_receiver(message: &Message) -> (&'static str, &'static str) {
    if message.is_outbound() { ("A", "S") } else { ("S", "A") }
}

/// Whether a message is one arrow between the agent and the service, without a halt at the network participant.
fn is_direct(trace: &Trace, message: &Message) -> bool {
    let is_copy = matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
    !is_copy && trace.is_on_time(message) && !trace.is_unseen(message.id)
}

/// For example, `A-xW: 00:00 request 1 is lost`, or `A-)W: 00:00 request 1, takes 90 s`.
fn departure(trace: &Trace, message: &Message) -> Option<String> {
    let (from, _) = sender_and_receiver(message);
    let label = format!("{} {}", message.sent_at, label(trace, message));
    match message.delivery {
        // A message whose arrival was not observed is also stored as `Lost`.
        Delivery::Lost if trace.is_unseen(message.id) => {
            Some(statement(&format!("{from}-)W"), &format!("{label}, then not seen")))
        }
        Delivery::Lost => Some(statement(&format!("{from}-xW"), &format!("{label} is lost"))),
        // These messages are drawn only at their arrival.
        Delivery::Arrives(_) if is_direct(trace, message) || trace.is_unseen(message.id) => None,
        Delivery::Arrives(at) => {
            Some(statement(&format!("{from}-)W"), &format!("{label}, takes {}", (at - message.sent_at).human())))
        }
    }
}

/// For example, `A->>S: 00:00 to 00:02 request 1`, or `W->>S: 01:30 request 1 arrives` after a delay.
fn arrival(trace: &Trace, message: &Message, at: Time, suffix: &str) -> String {
    let (from, to) = sender_and_receiver(message);
    let label = label(trace, message);
    if is_direct(trace, message) {
        statement(&format!("{from}->>{to}"), &format!("{} to {at} {label}{suffix}", message.sent_at))
    } else {
        statement(&format!("W->>{to}"), &format!("{at} {label} arrives{suffix}"))
    }
}

/// The name of a message as on screen, with the agent if there are several.
fn label(trace: &Trace, message: &Message) -> String {
    let result = match message.payload {
        Payload::LookupResult { found: Some(_), .. } => ": found",
        Payload::LookupResult { found: None, .. } => ": no match",
        _ => "",
    };
    let owner = if trace.agents().len() == 1 { String::new() } else { format!(" ({})", message.agent) };
    format!("{}{owner}{result}", trace.message_label(message.id))
}

/// Escapes text for Mermaid: special characters become entity codes such as `#35;`.
fn escape(raw: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || " .,:()$_-".contains(c);
    let safe = raw.chars().map(|c| if is_plain(c) { c.to_string() } else { format!("#{};", u32::from(c)) });
    safe.collect::<Vec<_>>().concat()
}
