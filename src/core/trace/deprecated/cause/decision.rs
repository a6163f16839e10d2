//! Links that explain why the agent retried.

use super::{Chain, LinkKind};
use crate::model::Time;
use crate::model::text::capital;
use crate::trace::story::plain;
use crate::trace::world::{Attempt, AttemptEnd, Charge, Lookup, LookupEnd};
use crate::trace::{Event, EventKind, Message, Payload, Response, Snapshot};

impl<'a> Chain<'a> {
    pub(super) fn add_retry_decision(&mut self, attempt: &Attempt) {
        let number = attempt.number;
        let is_after =
            |message: &Message| matches!(message.payload, Payload::Lookup { attempt, .. } if attempt == number);
        let mut lookups = self.world.lookups().filter(|lookup| lookup.agent == self.agent);
        let lookup = lookups.find(|lookup| is_after(self.trace.message(lookup.message)));
        if let Some(lookup) = lookup {
            self.add_lookup(&lookup, number);
        }
        // A crash that loses progress restarts the agent, however the attempt ended.
        let until = self.attempt(number.saturating_add(1)).map_or(self.made_at, |next| next.started_at);
        let is_unread =
            |event: &&Event| matches!(event.what, EventKind::NothingToRead { attempt } if attempt == number);
        let unread = self.agent_events(attempt.started_at, until).find(is_unread);
        if let Some(event) = unread {
            self.link(event.at, LinkKind::Decision, "No lookup", plain(self.trace, event));
        }
        let forgets = |event: &&Event| matches!(event.what, EventKind::HarnessResumed { progress_kept: false, .. });
        let forgot = self.agent_events(attempt.started_at, until).find(forgets);
        if let Some(event) = forgot {
            let sentence = format!("After a crash the agent has no record of attempt {number}, and starts over.");
            self.link(event.at, LinkKind::Decision, "Restarted", sentence);
        }
        let ambiguity =
            format!("which does not reveal whether the {} was {}", self.effect().noun, self.effect().made());
        let Some((at, end)) = attempt.ended else { return };
        let (title, sentence) = match end {
            AttemptEnd::TimedOut => {
                let waited = (at - attempt.started_at).human();
                let why = self.why_no_response(attempt, at);
                let is_blind = lookup.is_none() && unread.is_none() && forgot.is_none();
                let blind = if is_blind { " The strategy retries without verifying." } else { "" };
                ("Timed out", format!("Attempt {number} has no response after {waited}{why}.{blind}"))
            }
            AttemptEnd::Answered(Response::Refused(refusal)) => {
                let retries = if forgot.is_none() { ", and the strategy retries" } else { "" };
                ("Refused", format!("Attempt {number} is refused ({refusal}){retries}."))
            }
            AttemptEnd::Answered(Response::Error { .. }) => {
                ("Server error", format!("Attempt {number} gets a server error, {ambiguity}."))
            }
            AttemptEnd::Answered(Response::Broken { .. }) => {
                ("Disconnected", format!("Attempt {number} gets a connection error, {ambiguity}."))
            }
            AttemptEnd::Abandoned => ("Crashed", format!("The agent crashes during attempt {number}, {ambiguity}.")),
            AttemptEnd::Answered(Response::Success { .. }) => {
                return self.link(at, LinkKind::Decision, "Done", format!("Attempt {number} had succeeded."));
            }
        };
        // Earlier attempts are only summarised.
        let failed = |one: &Attempt| !matches!(one.ended, Some((_, AttemptEnd::Answered(Response::Success { .. }))));
        let earlier = self.world.attempts().filter(|one| one.agent == self.agent && one.number < number).filter(failed);
        let mut earlier = earlier.filter_map(|one| Some((one.number, one.ended?.0)));
        let before = match (earlier.next(), earlier.count()) {
            (Some((first, at)), 0) => format!(" Attempt {first} had also ended without success at {at}."),
            (Some((_, at)), more) => {
                format!(" The {} earlier attempts had also ended without success, the first at {at}.", more + 1)
            }
            (None, _) => String::new(),
        };
        self.link(at, LinkKind::Decision, title, sentence + &before);
    }

    /// Adds a lookup that failed to prevent the retry.
    fn add_lookup(&mut self, lookup: &Lookup, attempt: u32) {
        let noun = &self.effect().noun;
        let Some((ended_at, end)) = lookup.ended else { return };
        let (at, title, sentence) = match end {
            LookupEnd::Found(None) => {
                let is_read =
                    |event: &&Event| matches!(event.what, EventKind::Read { lookup: id, .. } if id == lookup.message);
                let Some(at) = self.agent_events(lookup.asked_at, ended_at).find(is_read).map(|event| event.at) else {
                    return;
                };
                let task = self.trace.task_id_of(self.agent);
                let made = self.world.ledger.iter().find(|charge| charge.task == Some(task) && charge.at <= at);
                let (title, why) = match (made, self.pending_request(at)) {
                    (Some(made), _) => (
                        "Lookup missed it",
                        format!(
                            "{} had existed since {}, but the lookup did not return it.",
                            self.trace.effect_id(made.id),
                            made.at
                        ),
                    ),
                    (None, Some(message)) => ("Lookup too early", self.describe_early_lookup(message, at)),
                    (None, None) => ("Lookup", "No request was in flight either.".to_owned()),
                };
                (at, title, format!("The lookup read the ledger at {at} and found nothing. {why}"))
            }
            LookupEnd::TimedOut => {
                let sentence = format!("The lookup for the {noun} timed out, so the agent learned nothing.");
                (ended_at, "Lookup timed out", sentence)
            }
            LookupEnd::Failed => {
                let sentence = format!("After attempt {attempt} the lookup failed, so the agent learned nothing.");
                (ended_at, "Lookup failed", sentence)
            }
            LookupEnd::Found(Some(_)) | LookupEnd::Abandoned => return,
        };
        self.link(at, LinkKind::Decision, title, sentence);
    }

    /// Explains a lookup that ran before the commit.
    fn describe_early_lookup(&self, message: &Message, read_at: Time) -> String {
        let is_on_its_way = message.arrives_at().is_some_and(|at| at > read_at);
        let state = if is_on_its_way { "in flight" } else { "being processed" };
        let then = match self.charge_of(message) {
            Some(Charge { at, .. }) => {
                let early = (*at - read_at).human();
                format!(" and committed at {at}: the lookup ran {early} before the commit")
            }
            None => ", and a lookup cannot see a future commit".to_owned(),
        };
        format!("{} was still {state}{then}.", capital(&self.trace.message_label(message.id)))
    }

    pub(super) fn charge_of(&self, request: &Message) -> Option<&'a Charge> {
        self.world.ledger.iter().find(|charge| charge.request == Some(request.id))
    }

    /// A request that is in flight or being processed at `at`. Prefers one that is known to have committed later.
    fn pending_request(&self, at: Time) -> Option<&'a Message> {
        let in_flight = Snapshot::at(self.trace, at).wire;
        let ids = in_flight.into_iter().map(|sent| sent.message.id);
        let being_processed = self.agent_events(Time::ZERO, at).filter_map(|event| match event.what {
            EventKind::Began { request, until } if until > at => Some(request),
            _ => None,
        });
        let may_still = ids.chain(being_processed).map(|id| self.trace.message(id)).filter(|message| {
            matches!(message.payload, Payload::Request { .. })
                && message.agent == self.agent
                && message.sent_at < at
                && message.arrives_at().is_some()
        });
        may_still.min_by_key(|message| self.charge_of(message).is_none())
    }
}
