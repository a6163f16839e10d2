//! Finds the failure that a text names outright, such as "HTTP 404" or "timed out".
//!
//! An [ambiguous](super::ResponseKind) failure outranks the others. A status in the text counts as
//! [relayed](http::classify_relayed_status).

use super::phrases::{self, PhraseList, PhraseMatches};
use super::{Reason, http};

const NOT_SENT_LISTS: [PhraseList; 2] = [PhraseList::ConnectTimeout, PhraseList::NotConnected];

/// A client that retried may list several failures. The first row that fits decides:
///
/// | Failure | Example | Why it has this rank |
/// |---|---|---|
/// | An ambiguous status, or else phrase | 503, "timed out" | One attempt may have succeeded, whatever the others got. |
/// | A status that refuses the request | 404 | One attempt reached the service, so "not sent" would be wrong. |
/// | A connection that was never made | "connection refused" | It names a cause, unlike the last row. |
/// | Any other error status | 424 Failed Dependency | It is not a known refusal, and only gives `OtherError`. |
///
/// If several statuses fit one row, the highest breaks the tie.
pub(super) fn find(matches: &PhraseMatches) -> Option<Reason> {
    if let Some(ambiguous) = highest_status(matches, Reason::is_ambiguous).or_else(|| ambiguous_phrase(matches)) {
        return Some(ambiguous);
    }
    if let Some(refusal) = highest_status(matches, |reason| matches!(reason, Reason::ToolReports4xx(_))) {
        return Some(refusal);
    }
    if NOT_SENT_LISTS.into_iter().any(|list| matches.has(list)) {
        return Some(Reason::ToolReportsNotSent);
    }
    highest_status(matches, |_| true)
}

/// The reason for the highest status in a text, among the statuses whose reason is wanted.
fn highest_status(matches: &PhraseMatches, is_wanted: fn(Reason) -> bool) -> Option<Reason> {
    let statuses = matches.explicit_error_statuses().filter(|status| is_wanted(http::classify_relayed_status(*status)));
    statuses.max().map(http::classify_relayed_status)
}

/// The lists in which [`find`] looks.
pub(super) fn lists() -> impl Iterator<Item = PhraseList> {
    ambiguous_lists().chain(NOT_SENT_LISTS)
}

/// The lists in which [`find`] looks for an ambiguous failure.
pub(super) fn ambiguous_lists() -> impl Iterator<Item = PhraseList> {
    AMBIGUOUS_PHRASES.into_iter().map(|(list, _)| list).chain([PhraseList::Status])
}

/// All these reasons are ambiguous, so the order only picks the cause to report. For example, "gateway timeout" comes
/// before the less specific "timeout".
const AMBIGUOUS_PHRASES: [(PhraseList, Reason); 6] = [
    (PhraseList::GatewayTimeout, Reason::ServerError(504)),
    (PhraseList::Timeout, Reason::Timeout),
    (PhraseList::Disconnect, Reason::Disconnect),
    (PhraseList::ServerError, Reason::ServerError(500)),
    (PhraseList::Killed, Reason::Killed),
    (PhraseList::UnknownOutcome, Reason::UnknownOutcome),
];

fn ambiguous_phrase(matches: &PhraseMatches) -> Option<Reason> {
    let (list, reason) = AMBIGUOUS_PHRASES.into_iter().find(|(list, _)| matches.has(*list))?;
    let stated_status = if list == PhraseList::ServerError { server_error_status(matches) } else { None };
    Some(stated_status.map_or(reason, Reason::ServerError))
}

/// The first 5xx number anywhere in the text. This finds the bare number in "502 Bad Gateway", while
/// `explicit_error_statuses` finds only labelled numbers, as in "HTTP 502".
fn server_error_status(matches: &PhraseMatches) -> Option<u16> {
    let mut numbers = matches.words.iter().filter_map(|word| phrases::error_status(&word.text));
    numbers.find(|status| *status >= 500)
}
