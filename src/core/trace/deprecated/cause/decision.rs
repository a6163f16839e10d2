//! Deprecated: explains why the agent retried. Each reason becomes one link in a [chain of causes](super).
//!
//! For example, `verify-then-retry` under `late-commit` gets two: "Timed out" for attempt 1, and "Lookup too early",
//! because request 1 was still in flight when the lookup read the ledger.
//!
//! The links are sorted by time afterwards. The chain leads back from one charge, made at `self.committed_at`.

use super::{Chain, LinkKind};
use crate::model::Time;
use crate::model::text::capital;
use crate::trace::story::sentence_without_agent;
use crate::trace::world::{Attempt, AttemptEnd, Charge, Lookup, LookupEnd};
use crate::trace::{EventKind, Message, Payload, Response, Snapshot};

impl<'a> Chain<'a> {
    /// Adds the reasons for the retry after `attempt`: an unhelpful lookup, a restart, and how the attempt ended.
    pub(super) fn add_retry_decision(&mut self, attempt: &Attempt) {
        let number = attempt.number;
        let lookup = self.lookup_that_verifies(number);
        if let Some(lookup) = lookup {
            self.add_lookup(&lookup, number);
        }

        let retried_at = self.attempt(number.saturating_add(1)).map_or(self.committed_at, |next| next.started_at);
        // A lookup is impossible if the service offers none, or if the agent searches by key and has sent no key.
        let impossible_lookup = self
            .agent_events(attempt.started_at, retried_at)
            .find(|event| event.what == EventKind::NothingToRead { attempt: number });
        if let Some(event) = impossible_lookup {
            self.add_link(event.at, LinkKind::Decision, "No lookup", sentence_without_agent(self.trace, event));
        }

        // A crash that loses progress restarts the agent, however the attempt ended.
        let restart = self
            .agent_events(attempt.started_at, retried_at)
            .find(|event| matches!(event.what, EventKind::HarnessResumed { progress_kept: false, .. }));
        if let Some(event) = restart {
            let sentence = format!("After a crash the agent has no record of attempt {number}, and starts over.");
            self.add_link(event.at, LinkKind::Decision, "Restarted", sentence);
        }

        let ambiguity =
            format!("which does not reveal whether the {} was {}", self.effect().noun, self.effect().made());
        let Some((at, end)) = attempt.ended else { return };
        let (title, sentence) = match end {
            AttemptEnd::TimedOut => {
                let waited = (at - attempt.started_at).human();
                let why_suffix = self.why_no_response(attempt, at);
                // After a restart, the next attempt is a fresh start, and not a retry that the strategy chose.
                let skips_verification = lookup.is_none() && impossible_lookup.is_none() && restart.is_none();
                let note = if skips_verification { " The strategy retries without verifying." } else { "" };
                ("Timed out", format!("Attempt {number} has no response after {waited}{why_suffix}.{note}"))
            }
            AttemptEnd::Answered(Response::Refused(refusal)) => {
                let retries = if restart.is_none() { ", and the strategy retries" } else { "" };
                ("Refused", format!("Attempt {number} is refused ({refusal}){retries}."))
            }
            AttemptEnd::Answered(Response::Error { .. }) => {
                ("Server error", format!("Attempt {number} gets a server error, {ambiguity}."))
            }
            AttemptEnd::Answered(Response::Broken { .. }) => {
                ("Disconnected", format!("Attempt {number} gets a connection error, {ambiguity}."))
            }
            AttemptEnd::Abandoned => ("Crashed", format!("The agent crashes during attempt {number}, {ambiguity}.")),
            // A retry can follow a success, for example if a restart made the agent forget it.
            AttemptEnd::Answered(Response::Success { .. }) => {
                return self.add_link(at, LinkKind::Decision, "Done", format!("Attempt {number} had succeeded."));
            }
        };
        self.add_link(at, LinkKind::Decision, title, sentence + &self.summarise_failures_before(number));
    }

    fn lookup_that_verifies(&self, attempt_number: u32) -> Option<Lookup> {
        self.snapshot.lookups().filter(|lookup| lookup.agent == self.agent).find(|lookup| {
            let payload = self.trace.message(lookup.message).payload;
            matches!(payload, Payload::Lookup { attempt, .. } if attempt == attempt_number)
        })
    }

    /// A space and a sentence about the failed attempts before attempt `number`. Empty if there are none.
    fn summarise_failures_before(&self, number: u32) -> String {
        let earlier = self.snapshot.attempts().filter(|attempt| attempt.agent == self.agent && attempt.number < number);
        let mut failures = earlier.filter_map(|attempt| match attempt.ended? {
            (_, AttemptEnd::Answered(Response::Success { .. })) => None,
            (ended_at, _) => Some((attempt.number, ended_at)),
        });
        let Some((first, at)) = failures.next() else { return String::new() };
        match 1 + failures.count() {
            1 => format!(" Attempt {first} had also ended without success at {at}."),
            count => format!(" The {count} earlier attempts had also ended without success, the first at {at}."),
        }
    }

    /// Adds a lookup that failed to prevent the retry.
    fn add_lookup(&mut self, lookup: &Lookup, attempt: u32) {
        let noun = &self.effect().noun;
        let Some((ended_at, end)) = lookup.ended else { return };
        match end {
            LookupEnd::Found(None) => self.add_empty_lookup(lookup, ended_at),
            LookupEnd::TimedOut => {
                let sentence = format!("The lookup for the {noun} timed out, so the agent learned nothing.");
                self.add_link(ended_at, LinkKind::Decision, "Lookup timed out", sentence);
            }
            LookupEnd::Failed => {
                let sentence = format!("After attempt {attempt} the lookup failed, so the agent learned nothing.");
                self.add_link(ended_at, LinkKind::Decision, "Lookup failed", sentence);
            }
            // Neither causes a retry. If one follows, it has another cause, such as a restart.
            LookupEnd::Found(Some(_)) | LookupEnd::Abandoned => {}
        }
    }

    /// Adds a lookup that found nothing, at the time when the service read the ledger.
    fn add_empty_lookup(&mut self, lookup: &Lookup, ended_at: Time) {
        let read = self
            .agent_events(lookup.asked_at, ended_at)
            .find(|event| matches!(event.what, EventKind::Read { lookup: id, .. } if id == lookup.message));
        let Some(read) = read else { return };

        let task = self.trace.task_id_of(self.agent);
        let missed = self.snapshot.ledger.iter().find(|charge| charge.task == Some(task) && charge.at <= read.at);
        let (title, why) = if let Some(missed) = missed {
            let id = self.trace.effect_id(missed.id);
            ("Lookup missed it", format!("{id} had existed since {}, but the lookup did not return it.", missed.at))
        } else if let Some(request) = self.pending_request(read.at) {
            ("Lookup too early", self.describe_early_lookup(request, read.at))
        } else {
            ("Lookup", "No request was in flight either.".to_owned())
        };
        let sentence = format!("The lookup read the ledger at {} and found nothing. {why}", read.at);
        self.add_link(read.at, LinkKind::Decision, title, sentence);
    }

    /// Explains a lookup that ran before the commit.
    fn describe_early_lookup(&self, message: &Message, read_at: Time) -> String {
        let is_on_its_way = message.arrives_at().is_some_and(|at| at > read_at);
        let state = if is_on_its_way { "in flight" } else { "being processed" };
        let commit_clause = match self.charge_of(message) {
            Some(Charge { at, .. }) => {
                let early = (*at - read_at).human();
                format!(" and committed at {at}: the lookup ran {early} before the commit")
            }
            None => ", and a lookup cannot see a future commit".to_owned(),
        };
        format!("{} was still {state}{commit_clause}.", capital(&self.trace.message_label(message.id)))
    }

    pub(super) fn charge_of(&self, request: &Message) -> Option<&'a Charge> {
        self.snapshot.ledger.iter().find(|charge| charge.request == Some(request.id))
    }

    /// A request that is in flight or being processed at `at`. Prefers one that is known to have committed later.
    fn pending_request(&self, at: Time) -> Option<&'a Message> {
        let in_flight = Snapshot::at(self.trace, at).wire.into_iter().map(|sent| sent.message.id);
        let being_processed = self.agent_events(Time::ZERO, at).filter_map(|event| match event.what {
            EventKind::Began { request, until } if until > at => Some(request),
            _ => None,
        });
        let pending: Vec<&Message> = in_flight
            .chain(being_processed)
            .map(|id| self.trace.message(id))
            .filter(|message| {
                matches!(message.payload, Payload::Request { .. })
                    && message.agent == self.agent
                    && message.sent_at < at
                    && message.arrives_at().is_some()
            })
            .collect();
        let committed_later = pending.iter().find(|request| self.charge_of(request).is_some());
        committed_later.or(pending.first()).copied()
    }
}
