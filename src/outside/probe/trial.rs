//! The probe's observations, as plain data. All text is redacted and safe to print.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use super::Check;
use crate::evidence::{self, Outcome};

/// A response from the service.
#[derive(Clone, Debug)]
pub(super) struct Reply {
    pub(super) status: u16,
    pub(super) evidence: evidence::Response,
    /// Whether it has a header such as `Idempotent-Replayed: true`.
    pub(super) is_marked_replay: bool,
    pub(super) location: Option<String>,
    pub(super) excerpt: String,
}

impl Reply {
    pub(super) const fn is_success(&self) -> bool {
        self.evidence.outcome.looks_successful()
    }

    pub(super) fn is_readable(&self) -> bool {
        self.evidence.outcome != Outcome::Unreadable
    }

    /// Whether id and body are equal, apart from volatile fields. The status may differ.
    pub(super) fn has_same_content(&self, other: &Self) -> bool {
        self.evidence.same_body(&other.evidence) && !self.names_other_object(other)
    }

    pub(super) fn names_other_object(&self, other: &Self) -> bool {
        self.evidence.same_object(&other.evidence) == Some(false)
    }

    /// Whether this is the same kind of response, possibly about another object.
    pub(super) fn resembles(&self, other: &Self) -> bool {
        self.status == other.status && (self.has_same_content(other) || self.evidence.is_distinct_from(&other.evidence))
    }
}

/// How a request ended for the probe.
#[derive(Clone, Debug)]
pub(super) enum Ending {
    Reply(Reply),
    /// The probe closed the connection on purpose.
    HungUp,
    TimedOut,
    /// The connection failed after the request may have arrived.
    Broken(String),
    /// No connection was made.
    NotSent(String),
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reply(reply) => {
                let marker = if reply.is_marked_replay { " (replay)" } else { "" };
                let location = reply.location.as_ref().map(|location| format!("Location: {location}"));
                let content = if reply.excerpt.is_empty() { &location.unwrap_or_default() } else { &reply.excerpt };
                f.write_str(format!("{}{marker} {content}", reply.status).trim_end())
            }
            Self::HungUp => f.write_str("the probe hung up"),
            Self::TimedOut => f.write_str("no response within --timeout"),
            Self::Broken(problem) | Self::NotSent(problem) => f.write_str(problem),
        }
    }
}

/// A request's part in a trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub(super) enum Role {
    First,
    Retry,
    Copy,
    /// Sent in full, without waiting for the response.
    Abandoned,
    /// Cut off in the middle of its body.
    Truncated,
    NewKey,
    OtherBody,
    OtherUser,
    OtherUrl,
    /// A request under a fresh key, to show that it is valid and that its effect is counted.
    Control,
}

/// One request and its result.
#[derive(Clone, Debug)]
pub(super) struct Exchange {
    pub(super) role: Role,
    /// Method and path.
    pub(super) route: String,
    pub(super) key: Option<String>,
    pub(super) body: String,
    /// Times since the probe started.
    pub(super) sent: Duration,
    pub(super) ended: Duration,
    pub(super) ending: Ending,
    /// The increase since the previous count, if one was taken after this request.
    pub(super) counted: Option<u64>,
}

impl Exchange {
    pub(super) const fn reply(&self) -> Option<&Reply> {
        if let Ending::Reply(reply) = &self.ending { Some(reply) } else { None }
    }

    pub(super) fn success(&self) -> Option<&Reply> {
        self.reply().filter(|reply| reply.is_success())
    }

    pub(super) fn status(&self) -> Option<u16> {
        self.reply().map(|reply| reply.status)
    }

    pub(super) fn is_marked_replay(&self) -> bool {
        self.reply().is_some_and(|reply| reply.is_marked_replay)
    }

    /// Whether the service definitely refused the request, for a reason other than a rate limit.
    pub(super) fn is_refused(&self) -> bool {
        self.reply().is_some_and(|reply| !reply.is_success() && reply.status < 500 && reply.status != 429)
    }

    /// The status, for use in a sentence.
    pub(super) fn brief(&self) -> String {
        match self.reply() {
            Some(reply) if reply.status < 300 && !reply.is_success() => format!("{} with an error body", reply.status),
            Some(reply) => reply.status.to_string(),
            None => "no response".to_owned(),
        }
    }
}

/// One experiment: a fresh operation and the requests that follow it. A finished trial has at least one exchange.
#[derive(Clone, Debug, Default)]
pub(super) struct Trial {
    pub(super) exchanges: Vec<Exchange>,
    /// Why the trial could not be carried out as planned.
    pub(super) problem: Option<String>,
}

impl Trial {
    pub(super) fn first(&self) -> &Exchange {
        &self.exchanges[0]
    }

    pub(super) fn last(&self) -> &Exchange {
        &self.exchanges[self.exchanges.len() - 1]
    }

    /// The total increase of the count.
    pub(super) fn counted(&self) -> Option<u64> {
        self.exchanges.iter().filter_map(|exchange| exchange.counted).reduce(u64::saturating_add)
    }

    pub(super) fn successes(&self) -> impl Iterator<Item = &Reply> {
        self.exchanges.iter().filter_map(Exchange::success)
    }
}

/// How far the count can be trusted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Counting {
    #[default]
    Off,
    /// One operation raises the count by `unit`.
    Reliable { unit: u64 },
    /// The first successful request did not raise it.
    Blind,
    /// It changed while the probe was idle.
    Noisy,
}

#[derive(Debug, Default)]
pub(super) struct Observations {
    pub(super) trials: BTreeMap<Check, Vec<Trial>>,
    pub(super) counting: Counting,
    /// The shortest response time of a new operation.
    pub(super) latency: Duration,
}

impl Observations {
    pub(super) fn of(&self, check: Check) -> &[Trial] {
        self.trials.get(&check).map_or(&[], Vec::as_slice)
    }

    /// A trial's effects in operations, if the count is reliable. A partial operation counts as one.
    pub(super) fn effects(&self, trial: &Trial) -> Option<u64> {
        let Counting::Reliable { unit } = self.counting else { return None };
        trial.counted().map(|counted| counted.div_ceil(unit))
    }

    /// Whether the service answers every completed repeat like this. Some use 409 instead of replaying.
    pub(super) fn is_usual_refusal(&self, exchange: &Exchange) -> bool {
        let usual = self.of(Check::Replay).first().and_then(|trial| trial.last().reply());
        exchange.is_refused() && usual.zip(exchange.reply()).is_some_and(|(usual, reply)| reply.resembles(usual))
    }
}
