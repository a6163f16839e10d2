//! The requests and results of one experiment of the probe, as plain data. All text is redacted and safe to print.
//!
//! A [`Trial`] is a list of [`Exchange`]s. For example, a trial of the `disconnect` check has an `Abandoned` request
//! that ends in `HungUp`, and then a `Retry` that gets a 201.

use std::fmt;
use std::time::Duration;

use super::reply::Reply;

/// How a request ended for the probe.
#[derive(Clone, Debug)]
pub(super) enum ExchangeResult {
    Reply(Box<Reply>),
    /// The probe closed the connection or cancelled the call on purpose.
    HungUp,
    TimedOut,
    /// The connection failed after the request may have arrived.
    Broken(String),
    /// No connection was made.
    NotSent(String),
}

/// For example, `201 (replay) {"id":7}`, `201 Location: /orders/7`, or from an MCP tool, `error Out of stock`.
impl fmt::Display for ExchangeResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reply(reply) => {
                // The HTTP status of an MCP response does not say whether the tool succeeded.
                let kind = match reply.status {
                    Some(status) if !reply.is_tool_result => status.to_string(),
                    _ if reply.is_success() => "result".to_owned(),
                    _ => "error".to_owned(),
                };
                let marker = if reply.is_marked_replay { " (replay)" } else { "" };
                let content = match &reply.location {
                    Some(location) if reply.excerpt.is_empty() => &format!("Location: {location}"),
                    _ => &reply.excerpt,
                };
                f.write_str(format!("{kind}{marker} {content}").trim_end())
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
    /// Sent while another request for its operation may be running.
    Copy,
    /// Sent in full, without waiting for the response.
    Abandoned,
    /// Cut off in the middle of its body.
    Truncated,
    /// The first request's payload under another key.
    NewKey,
    /// Sent with the body of `--other-data`.
    OtherBody,
    /// Sent with the headers of `--other-user`.
    OtherUser,
    /// Sent to `--other-url`.
    OtherUrl,
    /// A control experiment under a fresh key, to show that the request is accepted and that its effect is counted.
    Control,
}

/// One request and its result.
#[derive(Clone, Debug)]
pub(super) struct Exchange {
    pub(super) role: Role,
    /// Method and path, or the tool.
    pub(super) route: String,
    pub(super) key: Option<String>,
    pub(super) body: String,
    /// Times since the probe started.
    pub(super) sent_at: Duration,
    pub(super) ended_at: Duration,
    pub(super) result: ExchangeResult,
    /// The increase since the previous count, if one was taken after this request.
    pub(super) count_increase: Option<u64>,
}

impl Exchange {
    pub(super) fn reply(&self) -> Option<&Reply> {
        if let ExchangeResult::Reply(reply) = &self.result { Some(reply) } else { None }
    }

    pub(super) fn success(&self) -> Option<&Reply> {
        self.reply().filter(|reply| reply.is_success())
    }

    pub(super) fn status(&self) -> Option<u16> {
        self.reply()?.status
    }

    pub(super) fn retry_after(&self) -> Option<Duration> {
        self.reply()?.retry_after
    }

    pub(super) const fn duration(&self) -> Duration {
        self.ended_at.saturating_sub(self.sent_at)
    }

    pub(super) fn is_marked_replay(&self) -> bool {
        self.reply().is_some_and(|reply| reply.is_marked_replay)
    }

    pub(super) fn is_refused(&self) -> bool {
        self.reply().is_some_and(Reply::is_refusal)
    }

    /// Whether it was refused with `status`. MCP has no statuses, so any refusal by a tool will do.
    pub(super) fn is_refused_with(&self, status: u16) -> bool {
        self.reply().is_some_and(|reply| reply.status == Some(status) || (reply.is_tool_result && reply.is_refusal()))
    }

    /// Whether the response is an error that asks the client to come back later.
    pub(super) fn is_retry_later_error(&self) -> bool {
        self.reply().is_some_and(Reply::is_retry_later_error)
    }

    /// Whether this retry found its key still locked, after the request `first` had failed.
    ///
    /// A service *locks* a key while it handles a request, and tells repeats to come back later. A service that forgets
    /// to unlock after a failure might give `first` a 500, and its retry a 409 "in progress".
    pub(super) fn found_key_locked_after(&self, first: &Self) -> bool {
        let Some(reply) = self.reply() else { return false };
        if !reply.is_retry_later_error() {
            return false;
        }
        if !first.is_retry_later_error() {
            // Only the retry was told to come back later, as in the example.
            return true;
        }

        // Both were told to come back later, so the retry may only have got the same error again, such as a 503 with
        // `Retry-After`. A lock shows as a different response with words such as "in progress".
        reply.says_in_progress && first.reply().is_some_and(|first_error| !reply.is_same_kind_as(first_error))
    }

    /// Whether this retry got the body of the error `first` without its error status, or in MCP without `isError`.
    pub(super) fn got_error_body_without_status(&self, first: &Self) -> bool {
        let (Some(error), Some(reply)) = (first.reply(), self.reply()) else { return false };
        let has_lost_status = if reply.is_tool_result {
            !error.is_success() && reply.is_success()
        } else {
            matches!((error.status, reply.status), (Some(400..), Some(200..300)))
        };
        has_lost_status && !reply.excerpt.is_empty() && reply.has_same_content(error)
    }

    pub(super) fn is_rate_limited(&self) -> bool {
        self.status() == Some(429)
    }

    /// Whether the count was read after this request, and had risen since the previous reading.
    pub(super) fn has_raised_count(&self) -> bool {
        self.count_increase.is_some_and(|increase| increase > 0)
    }

    /// The kind of response, for use in a sentence.
    pub(super) fn describe_status(&self) -> String {
        self.reply().map_or_else(|| "no response".to_owned(), Reply::describe_status)
    }
}

/// One experiment: requests with new keys, and their repeats. A finished trial has at least one exchange.
#[derive(Clone, Debug, Default)]
pub(super) struct Trial {
    pub(super) exchanges: Vec<Exchange>,
    /// Requests that got 429 and were sent again. They are not among the exchanges.
    pub(super) resends_after_429: usize,
    /// The increase of the count as `--other-user` sees it.
    pub(super) other_users_count_increase: Option<u64>,
    /// Why the trial could not be carried out as planned.
    pub(super) problem: Option<String>,
}

impl Trial {
    pub(super) fn first(&self) -> &Exchange {
        &self.exchanges[0]
    }

    pub(super) fn first_request_succeeded(&self) -> bool {
        self.first().success().is_some()
    }

    pub(super) fn last(&self) -> &Exchange {
        &self.exchanges[self.exchanges.len() - 1]
    }

    /// The total increase of the count. `None` if no count was taken.
    pub(super) fn count_increase(&self) -> Option<u64> {
        self.exchanges.iter().filter_map(|exchange| exchange.count_increase).reduce(u64::saturating_add)
    }

    pub(super) fn successes(&self) -> impl Iterator<Item = &Reply> {
        self.exchanges.iter().filter_map(Exchange::success)
    }

    pub(super) fn with_role(&self, role: Role) -> impl Iterator<Item = &Exchange> {
        self.exchanges.iter().filter(move |exchange| exchange.role == role)
    }

    pub(super) fn has_role(&self, role: Role) -> bool {
        self.exchanges.iter().any(|exchange| exchange.role == role)
    }

    /// Splits the exchanges into one trial per key, in order of first use.
    pub(super) fn split_by_key(&self) -> Vec<Self> {
        let mut parts: Vec<Self> = Vec::new();
        for exchange in &self.exchanges {
            match parts.iter_mut().find(|part| part.first().key == exchange.key) {
                Some(part) => part.exchanges.push(exchange.clone()),
                None => parts.push(Self { exchanges: vec![exchange.clone()], ..Self::default() }),
            }
        }
        parts
    }
}
