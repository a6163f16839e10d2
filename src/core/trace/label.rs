//! Names for messages and effects in text and on screen. Attempt 2 sends "request 2" and gets "response 2".
//!
//! A request can be repeated within one attempt, as a [resend or a copy](crate::model#terms). A suffix tells them
//! apart, as in "request 2 (resend)".

use super::{ChargeId, Message, MessageId, Payload, Trace};
use crate::model::AgentId;
use crate::trace::names;

impl Trace {
    /// The id shown for a ledger entry. It follows the task's noun: `ch_1` for a charge, `em_1` for an e-mail.
    ///
    /// JSON output and the lab's routes use [`ChargeId`]'s own `ch_1` form for every task.
    pub fn effect_id(&self, id: ChargeId) -> String {
        let agent = self.ledger().get(id.index()).map_or_default(|entry| entry.agent);
        self.task_of(agent).effect().id(id.number())
    }

    /// Whether the transport layer sent this request, as a further try within one attempt.
    pub(super) fn is_resend(&self, id: MessageId) -> bool {
        self.timeline().repeat_numbering.by_message[id.index()].resend > 0
    }

    /// The number shown for a message: its attempt or, for a lookup and its result, the lookup's number.
    pub fn message_number(&self, id: MessageId) -> u32 {
        match self.message(id).payload {
            Payload::Request { attempt, .. } | Payload::Response { attempt, .. } | Payload::Notice { attempt, .. } => {
                attempt
            }
            Payload::Lookup { number, .. } => number,
            Payload::LookupResult { to, .. } | Payload::LookupFailed { to } => self.message_number(to),
        }
    }

    /// The name shown for a message, such as `request 2`, `response 2` or `lookup 1`.
    ///
    /// An attempt can have several requests. A redelivery is `request 1 (copy)` and a transport-level retry is
    /// `request 1 (resend)`; further ones are numbered, as in `(copy 2)`. A response has its request's suffix.
    pub fn message_label(&self, id: MessageId) -> String {
        let message = self.message(id);
        let noun = names::of_message_kind(message.payload).long;
        let in_reply_to = message.answers();
        let request = in_reply_to.unwrap_or(id);
        let suffix = self.timeline().repeat_numbering.suffix(request);
        format!("{noun} {}{suffix}", self.message_number(id))
    }

    /// Ever shorter forms of a request's label: `req 1 (copy 2)`, `1 (copy 2)`, `copy 2` and `copy`.
    ///
    /// A form with a number names only one request of its agent. Every attempt and every resend counts its own repeats,
    /// so `copy 2` and `resend 2` are kept for the direct repeats of the agent's first request.
    pub(crate) fn request_abbreviations(&self, id: MessageId) -> Vec<String> {
        let number = self.message_number(id);
        let numbering = &self.timeline().repeat_numbering;
        let suffix = numbering.suffix(id);
        let mut forms = vec![format!("{} {number}{suffix}", names::REQUEST.short)];
        if let Some((word, repeat_number)) = numbering.latest_repeat(id) {
            forms.push(format!("{number}{suffix}"));
            if number == 1 && !numbering.is_copy_of_resend(id) {
                forms.extend(numbered(word, repeat_number));
            }
            forms.push(word.to_owned());
            forms.dedup();
        }
        forms
    }
}

/// Numbers the resends and copies of each request as messages are recorded.
#[derive(Clone, Debug, Default)]
pub(super) struct RepeatNumbering {
    by_message: Vec<Repeat>,
    /// For each agent, its attempts in the order of their numbers.
    by_agent: Vec<Vec<AttemptRequests>>,
}

#[derive(Clone, Copy, Debug)]
struct AttemptRequests {
    attempt: u32,
    /// The number of requests so far, not counting copies.
    sent: u32,
}

#[derive(Clone, Copy, Debug, Default)]
struct Repeat {
    /// 0 for an attempt's first request, 1 for its first resend, and so on.
    resend: u32,
    /// 0 for an original, 1 for its first copy, and so on.
    copy: u32,
    /// How many copies of this request exist so far.
    copies_made: u32,
}

impl RepeatNumbering {
    pub(super) fn record(&mut self, message: &Message) {
        let mut repeat = Repeat::default();
        match message.payload {
            Payload::Request { copy_of: Some(original), .. } => {
                let original = &mut self.by_message[original.index()];
                original.copies_made += 1;
                repeat.resend = original.resend;
                repeat.copy = original.copies_made;
            }
            Payload::Request { attempt, .. } => {
                let sent = self.request_count_or_insert(message.agent, attempt);
                repeat.resend = *sent;
                *sent += 1;
            }
            _ => {}
        }
        self.by_message.push(repeat);
    }

    /// The number of requests that an attempt has sent so far. A new attempt is inserted with a count of 0.
    fn request_count_or_insert(&mut self, agent: AgentId, attempt: u32) -> &mut u32 {
        if self.by_agent.len() <= agent.index() {
            self.by_agent.resize_with(agent.index() + 1, Vec::new);
        }
        let attempts = &mut self.by_agent[agent.index()];

        // `is_after_last` is only a fast path, for a request that starts the newest attempt. A resend needs the search,
        // and so does a real client's attempt that comes out of order.
        let is_after_last = attempts.last().is_none_or(|last| last.attempt < attempt);
        let index =
            if is_after_last { attempts.len() } else { attempts.partition_point(|entry| entry.attempt < attempt) };
        if is_after_last || attempts[index].attempt != attempt {
            attempts.insert(index, AttemptRequests { attempt, sent: 0 });
        }
        &mut attempts[index].sent
    }

    /// A suffix such as ` (resend 2, copy)`. Empty for a message that is not a repeat.
    fn suffix(&self, id: MessageId) -> String {
        let Repeat { resend, copy, .. } = self.by_message[id.index()];
        match (numbered(names::RESEND.long, resend), numbered(names::COPY.long, copy)) {
            (None, None) => String::new(),
            (Some(word), None) | (None, Some(word)) => format!(" ({word})"),
            (Some(resend), Some(copy)) => format!(" ({resend}, {copy})"),
        }
    }

    fn is_copy_of_resend(&self, id: MessageId) -> bool {
        let Repeat { resend, copy, .. } = self.by_message[id.index()];
        resend > 0 && copy > 0
    }

    /// The step that made this message a repeat, and its number: `("copy", 2)` for ` (resend, copy 2)`.
    fn latest_repeat(&self, id: MessageId) -> Option<(&'static str, u32)> {
        let Repeat { resend, copy, .. } = self.by_message[id.index()];
        [(names::COPY.long, copy), (names::RESEND.long, resend)].into_iter().find(|(_, number)| *number > 0)
    }
}

/// Names a repeat. For the numbers 0, 1 and 2, the word `copy` gives nothing, `copy` and `copy 2`.
fn numbered(word: &str, number: u32) -> Option<String> {
    match number {
        0 => None,
        1 => Some(word.to_owned()),
        _ => Some(format!("{word} {number}")),
    }
}
